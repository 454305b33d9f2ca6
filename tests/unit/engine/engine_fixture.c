/* SPDX-License-Identifier: MIT */
#include "engine_fixture.h"

#include <ftw.h>
#include <sys/stat.h>

#include "base/error.h"
#include "base/macro.h"
#include "support/service.h"
#include "support/test.h"

static void ready(void *)
{
}

static void store(void *context, struct model_output *out, struct engine_action *actions)
{
    struct engine_fixture *f = context;

    assert_int_equal(buffer_append(&f->changes, out->changes.data, out->changes.size), 0);
    model_output_fini(out);
    for (; actions; actions = actions->next) {
        if (f->last)
            f->last->next = actions;
        else
            f->actions = actions;
        f->last = actions;
    }
}

static void engine_failed(void *)
{
    fail_msg("out of memory");
}

int engine_setup(void **state)
{
    static char ocf_path[1024];
    struct engine_fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    snprintf(f->folder, sizeof(f->folder), "/tmp/clusport-engine-XXXXXX");
    assert_non_null(mkdtemp(f->folder));
    snprintf(f->state_dir, sizeof(f->state_dir), "%s/state", f->folder);
    assert_int_equal(mkdir(f->state_dir, 0700), 0);
    snprintf(f->types_path, sizeof(f->types_path), "%s/types", f->folder);
    assert_int_equal(mkdir(f->types_path, 0755), 0);
    snprintf(ocf_path, sizeof(ocf_path), "%s:/usr/lib/ocf/resource.d", built_path("agents"));
    assert_true(sd_event_new(&f->loop) >= 0);
    f->model = model_create();
    assert_non_null(f->model);
    f->options = (struct engine_options){
        .loop = f->loop,
        .host = {.store = store, .fail = engine_failed, .ready = ready, .context = f},
        .model = f->model,
        .cluster_name = "testcluster",
        .node_name = "node1",
        .node_id = "1",
        .state_dir = f->state_dir,
        .types_path = f->types_path,
        .ocf_path = ocf_path,
        .networks = "",
    };
    *state = f;
    return 0;
}

static void end_engine(struct engine_fixture *f)
{
    if (f->engine)
        f->engine->methods->free(f->engine);
    f->engine = NULL;
    engine_actions_free(f->actions);
    f->actions = f->last = NULL;
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    remove(path);
    return 0;
}

int engine_teardown(void **state)
{
    struct engine_fixture *f = *state;

    if (f->engine)
        f->engine->methods->stop(f->engine);
    end_engine(f);
    model_destroy(f->model);
    sd_event_unref(f->loop);
    buffer_fini(&f->changes);
    nftw(f->folder, remove_one, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    free(f);
    return 0;
}

void engine_start(struct engine_fixture *f)
{
    assert_int_equal(engine_embedded_create(&f->engine), 0);
    assert_int_equal(f->engine->methods->start(f->engine, &f->options), 0);
}

void engine_restart(struct engine_fixture *f)
{
    end_engine(f);
    engine_start(f);
}

void perform_actions(struct engine_fixture *f)
{
    while (f->actions) {
        struct engine_action *a = f->actions;

        f->actions = a->next;
        if (!f->actions)
            f->last = NULL;
        f->engine->methods->perform(f->engine, a);
    }
}

void run_until(struct engine_fixture *f, bool (*done)(struct engine_fixture *f, const void *what),
               const void *what)
{
    for (perform_actions(f); !done(f, what); perform_actions(f))
        assert_true(sd_event_run(f->loop, 30000000) > 0);
}

uint32_t ask_engine(struct engine_fixture *f, struct model_command in)
{
    in.actor = (struct change_actor){.node = "node1", .program = "test", .reason = REASON_REQUEST};
    uint32_t code = f->engine->methods->request(f->engine, 1, &in);

    perform_actions(f);
    return code;
}

uint32_t ask_to_set(struct engine_fixture *f, enum command_kind kind, enum object_type type,
                    const char *id, const char *name, const char *value)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};

    assert_int_equal(property_set_text(&table, name, value), 0);
    assert_int_equal(property_list_encode(&table, &list), 0);
    return ASK(f, .kind = kind, .object_type = type, .object_id = id, .data = list.data,
               .size = list.size);
}

void set_watched_resources(struct engine_fixture *f, const char *names)
{
    assert_int_equal(ask_to_set(f, COMMAND_SET_PRIVATE_PROPERTIES, OBJECT_CLUSTER,
                                model_cluster(f->model)->o.id, "WatchResources", names),
                     ERR_SUCCESS);
}

size_t count_changes(struct engine_fixture *f, enum change_kind kind)
{
    size_t count = 0;

    for (size_t at = 0; at < f->changes.size; at += change_size(f->changes.data + at)) {
        struct change c;

        assert_int_equal(change_decode(f->changes.data + at, f->changes.size - at, &c), 0);
        assert_string_equal(c.actor.node, "node1");
        count += c.kind == kind;
    }
    return count;
}

void write_type(struct engine_fixture *f, const char *name, const char *text)
{
    char path[256];
    FILE *file;

    snprintf(path, sizeof(path), "%s/%s", f->types_path, name);
    file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}
