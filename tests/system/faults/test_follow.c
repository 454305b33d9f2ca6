/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "driver.h"
#include "model/model.h"

/* A model follows another one, or says that memory was short and can be thrown away, whichever
 * allocation fails. */

static struct model *leader, *follower;
static struct model_row first[64], second[64]; /* of all steps up to a point, and after it */
static size_t first_count, second_count;
static int result;

static void step(struct model_row *rows, size_t *count, struct model_command in)
{
    struct model_output out = {0};
    in.actor = (struct change_actor){.node = "n1", .program = "test", .reason = REASON_REQUEST};
    model_begin(leader, 1, &in.actor, &out);
    EXPECT_CODE(model_apply(leader, &in), ERR_SUCCESS);
    EXPECT(model_end(leader) == 0, "memory");
    for (size_t i = 0; i < out.stored_count; i++) {
        const struct stored_object *o = &out.stored[i];
        struct buffer json = {0};
        EXPECT(!o->object || model_object_encode(o->object, &json) == 0, "memory");
        rows[(*count)++] = (struct model_row){.type = o->type,
                                              .key = strdup(o->key),
                                              .json = (const char *)json.data,
                                              .size = json.size};
    }
    model_output_fini(&out);
}

#define FIRST(...) step(first, &first_count, (struct model_command){__VA_ARGS__})
#define SECOND(...) step(second, &second_count, (struct model_command){__VA_ARGS__})

static void make_rows(void)
{
    static const char type[] = "{\"name\": \"T\", \"agent\": \"ocf:x:y\"}";
    static const char other[] = "{\"name\": \"T\", \"agent\": \"ocf:x:z\"}";
    leader = model_create();
    EXPECT(leader, "memory");
    FIRST(.kind = COMMAND_FORM_CLUSTER, .new_id = "c0", .name = "lab", .number = 1);
    FIRST(.kind = COMMAND_DEFINE_TYPE, .data = type, .size = strlen(type));
    FIRST(.kind = COMMAND_NODE_STARTED, .object_id = "1", .name = "n1", .new_id = "boot");
    FIRST(.kind = COMMAND_CREATE_GROUP, .new_id = "g", .name = "G");
    FIRST(.kind = COMMAND_CREATE_GROUP, .new_id = "h", .name = "H");
    FIRST(.kind = COMMAND_CREATE_RESOURCE, .new_id = "r", .name = "R", .parent_id = "g",
          .type_name = "T");
    FIRST(.kind = COMMAND_CREATE_RESOURCE, .new_id = "s", .name = "S", .parent_id = "g",
          .type_name = "T");
    FIRST(.kind = COMMAND_CREATE_KEY, .object_id = "A\\B");
    SECOND(.kind = COMMAND_ADD_DEPENDENCY, .object_id = "r", .parent_id = "s");
    SECOND(.kind = COMMAND_CHANGE_RESOURCE_GROUP, .object_id = "r", .parent_id = "h");
    SECOND(.kind = COMMAND_DELETE_GROUP, .object_id = "g");
    SECOND(.kind = COMMAND_RENAME_GROUP, .object_id = "h", .name = "G");
    SECOND(.kind = COMMAND_DEFINE_TYPE, .data = other, .size = strlen(other));
    SECOND(.kind = COMMAND_SET_VALUE, .object_id = "A", .name = "v", .data = "x", .size = 1);
    SECOND(.kind = COMMAND_DELETE_KEY, .object_id = "A\\B");
    SECOND(.kind = COMMAND_CLAIM_READER, .name = "mail", .object_id = "n1/a/1");
}

static void body(void)
{
    follower = model_create();
    result = follower ? model_follow(follower, first, first_count, 1, 1) : -ENOMEM;
    if (result == 0)
        result = model_follow(follower, second, second_count, model_revision(leader), 1);
}

static void after(void)
{
    struct buffer is = {0}, wanted = {0};
    size_t count;
    /* A map can do without growing. */
    EXPECT(result == 0 || (result == -ENOMEM && faults_hit() > 0), "%s", strerror(-result));
    EXPECT(result < 0 || model_snapshot(follower, &is, &count) == 0, "memory");
    EXPECT(model_snapshot(leader, &wanted, &count) == 0, "memory");
    EXPECT(result < 0 ||
               (is.data && is.size == wanted.size && memcmp(is.data, wanted.data, is.size) == 0),
           "it is not as the other one");
    buffer_fini(&is);
    buffer_fini(&wanted);
    model_destroy(follower);
}

static void free_rows(struct model_row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free((void *)rows[i].key);
        free((void *)rows[i].json);
    }
}

int main(int, char *argv[])
{
    static const struct fault_task task = {"follow",           NULL, body, after,
                                           1u << FAULT_MEMORY, 0,    0,    true};
    faults_begin(argv);
    make_rows();
    faults_run(faults_own_page(), &task);
    free_rows(first, first_count);
    free_rows(second, second_count);
    model_destroy(leader);
    return 0;
}
