/* SPDX-License-Identifier: MIT */
#include "service/guard/disk_claims.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_text.h"
#include "base/text.h"
#include "model/colocation.h"
#include "model/disk.h"
#include "service/node/disk.h"
#include "service/node/node_memory.h"

/* ---- what the model says ---- */

int disk_read_properties(const struct model *m, const struct resource *r,
                         const struct property_table *changes, struct property_table *ret)
{
    int e = model_properties(m, &r->o, PROPERTIES_PRIVATE, ret);
    for (size_t i = 0; changes && i < changes->count && e == 0; i++) {
        const struct property *p = &changes->items[i];
        property_remove(ret, p->name);
        if (property_asks_for_default(p))
            p = property_find(&r->resource_type->schema, p->name);
        if (p)
            e = property_set(ret, p);
    }
    return e;
}

int disk_read_parameters(const struct model *m, const struct resource *r,
                         const struct property_table *changes, struct definition *ret)
{
    _cleanup_(property_table_fini) struct property_table properties = {0};
    int e = disk_read_properties(m, r, changes, &properties);
    if (e == 0)
        e = definition_resolve(r->resource_type->definition, &properties, ret);
    return e == -ENOMEM ? e : 0;
}

static const char *disk_parameter(const struct definition *d, const char *name)
{
    const char *value = parameters_find(&d->parameters, name);
    return value ? value : "";
}

static int list_claim_nodes(const struct model *m, struct disk_claim *c)
{
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    const struct resource *r = c->resource;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const bool runs_there = r->o.state != RESOURCE_OFFLINE && resource_node(r) == e->value;
        const bool may_go_there = !c->is_of_directory && resource_may_run_on(r, e->value);
        if ((runs_there || may_go_there) && list_append(&c->nodes, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int add_disk_claim(const struct model *m, const struct resource *r,
                          const struct property_table *changes, bool is_of_directory,
                          struct disk_claims *all)
{
    _cleanup_(definition_fini) struct definition d = {0};
    if (disk_read_parameters(m, r, changes, &d) < 0)
        return -ENOMEM;
    const char *device = disk_parameter(&d, "device");
    const char *fstype = disk_parameter(&d, "fstype");
    const char *options = disk_parameter(&d, "options");
    if (!may_mount_block_device(device, fstype, options))
        return 0;
    struct disk_claim *items = reallocarray(all->items, all->count + 1, sizeof(*items));
    if (!items)
        return -ENOMEM;
    all->items = items;
    struct disk_claim *c = &items[all->count++];
    *c = (struct disk_claim){.resource = r,
                             .group = colocation_find_root(m, r->group),
                             .is_of_directory = is_of_directory,
                             .is_on_single_machine = all->is_on_single_machine,
                             .writes = mounts_writable(options),
                             .ignores_writers = is_switch_on(disk_parameter(&d, "ignore_writers")),
                             .is_shareable = is_cluster_file_system(fstype, options)};
    c->name = is_of_directory ? text_format(DISK_MOUNTED_AT "%s", disk_parameter(&d, "directory"))
                              : strdup(device);
    c->device = strdup(device);
    c->directory = strdup(disk_parameter(&d, "directory"));
    return c->name && c->device && c->directory ? list_claim_nodes(m, c) : -ENOMEM;
}

int disk_claims_add_device(const struct model *m, const struct resource *r,
                           const struct property_table *changes, struct disk_claims *all)
{
    return add_disk_claim(m, r, changes, false, all);
}

int disk_claims_list(const struct model *m, struct disk_claims *ret)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    int result = 0;
    for (struct map_entry *e = map_first(resources); e && !result; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (!resource_is_mount(r))
            continue;
        result = disk_claims_add_device(m, r, NULL, ret);
        if (result == 0 && r->o.state != RESOURCE_OFFLINE)
            result = add_disk_claim(m, r, r->may_run ? &r->started_with : NULL, true, ret);
    }
    return result;
}

void disk_claims_fini(struct disk_claims *all)
{
    DISK_CLAIM_FOREACH (c, all) {
        free(c->name);
        free(c->device);
        free(c->directory);
        list_fini(&c->nodes);
    }
    free(all->items);
}

bool disk_claims_could_clash(const struct disk_claim *a, const struct disk_claim *b)
{
    if (a->group == b->group)
        return false;
    /* The stock agent stops whatever is at its directory, and all other mounts of that device. It
     * leaves no note, by which Physical Disks tell their mounts apart. */
    if (a->is_on_single_machine)
        return !resource_is_physical_disk(a->resource) || !resource_is_physical_disk(b->resource);
    if (a->is_shareable && b->is_shareable)
        return false;
    if (!a->writes && !b->writes)
        return false;
    if (a->nodes.count == 1 && b->nodes.count == 1)
        return a->nodes.items[0] != b->nodes.items[0];
    return a->nodes.count > 0 && b->nodes.count > 0;
}

/* ---- what the nodes say ---- */

static json_t *parse_disk_answer(const struct survey_answer *a)
{
    json_t *answer = NULL;
    if (a->code)
        answer = json_integer(a->code);
    else if (json_text_parse(a->data, a->size, NULL, &answer) == -EBADMSG)
        answer = json_integer(ERR_INVALID_DATA);
    return answer;
}

static void on_disks_identified(struct survey *s, const struct survey_answer *a)
{
    survey_note_result(s, json_object_set_new(s->disks, a->node, parse_disk_answer(a)));
}

static void on_mounts_listed(struct survey *s, const struct survey_answer *a)
{
    if (a->code && json_is_array(json_object_get(s->mounts, a->node)))
        return; /* the previous answer stands */
    survey_note_result(s, json_object_set_new(s->mounts, a->node, parse_disk_answer(a)));
    if (!a->code && s->awaits_other_mounts && s->awaits_other_mounts(s, a->node))
        survey_ask(s, a->node, LIST_MOUNTS_AGAIN, a->input, on_mounts_listed);
}

struct claims_question {
    uint32_t code;
    survey_answered *answered;
    json_t *answers;
};

static void ask_node_about_claims(struct survey *s, const struct disk_claims *all,
                                  const struct node *n, const struct claims_question *q)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    json_auto_t *names = json_object();
    DISK_CLAIM_FOREACH (c, all) {
        if (q->code == COMPARE_DISKS && json_is_true(json_object_get(names, c->name)))
            continue;
        if (q->code == COMPARE_DISKS && c->is_requested)
            survey_note_result(s, json_object_set_new(names, c->name, json_true()));
        else if (list_contains(&c->nodes, n))
            survey_note_result(s, json_object_set_new(names, c->name, json_array()));
        if (q->code == LIST_MOUNTS) /* a mount by hand needs no possible owner */
            survey_note_result(s, json_object_set_new(names, c->device, json_array()));
    }
    if (json_object_size(names) == 0 && q->code == IDENTIFY_DISKS)
        return;
    survey_note_result(s, json_object_set_new(q->answers, n->o.name, json_integer(ERR_TIMEOUT)));
    const uint32_t id = (uint32_t)strtoul(n->o.id, NULL, 10);
    if (s->patience_usec &&
        pipeline_find_peer(s->service->pipeline, id).owes_usec >= s->patience_usec)
        return;
    if (!names || json_text_append(names, &text) < 0 || buffer_append(&text, "", 1) < 0)
        s->lacks_memory = true;
    else
        survey_ask(s, n->o.name, q->code, (const char *)text.data, q->answered);
}

static void ask_nodes_about_claims(struct survey *s, const struct disk_claims *all,
                                   struct claims_question q)
{
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    s->lacks_memory = s->lacks_memory || !q.answers;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (survey_can_ask(n)) /* the service may run where Pacemaker does not */
            ask_node_about_claims(s, all, n, &q);
    }
}

void disk_claims_identify(struct survey *s, const struct disk_claims *all)
{
    const uint32_t code = all->is_on_single_machine ? COMPARE_DISKS : IDENTIFY_DISKS;
    s->disks = json_object();
    ask_nodes_about_claims(s, all, (struct claims_question){code, on_disks_identified, s->disks});
}

void disk_claims_ask_for_mounts(struct survey *s, const struct disk_claims *all)
{
    node_memory_forget_former_peers(survey_model(s));
    s->mounts = json_object();
    ask_nodes_about_claims(s, all,
                           (struct claims_question){LIST_MOUNTS, on_mounts_listed, s->mounts});
}

bool disk_claim_heeds_holders(const struct disk_claim *c)
{
    /* The client has accepted no loss for a disk that only waits, and might follow. */
    const bool is_meant = c->is_requested || c->resource->o.state == RESOURCE_ONLINE;
    return c->may_mount && is_meant && !c->is_of_directory &&
           resource_is_physical_disk(c->resource);
}

/* A node that does not answer this will not answer the agent either. */
static void on_holders_accepted(struct survey *, const struct survey_answer *)
{
}

void disk_claims_accept_holders(struct survey *s, const struct disk_claims *all)
{
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    _cleanup_(buffer_fini) struct buffer text = {0};
    json_auto_t *names = json_object();
    DISK_CLAIM_FOREACH (c, all) {
        if (disk_claim_heeds_holders(c))
            survey_note_result(s, json_object_set_new(names, c->device, json_array()));
    }
    if (!names || json_text_append(names, &text) < 0 || buffer_append(&text, "", 1) < 0)
        s->lacks_memory = true;
    for (struct map_entry *e = map_first(nodes); e && !s->lacks_memory; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (survey_can_ask(n))
            survey_ask(s, n->o.name, ACCEPT_DISK_HOLDERS, (const char *)text.data,
                       on_holders_accepted);
    }
}

const json_t *disk_claim_identities(const struct survey *s, const struct disk_claim *c,
                                    const struct node *n)
{
    const json_t *answer = json_object_get(s->disks, n->o.name);
    if (c->is_from_memory)
        answer = json_object_get(answer, DISKS_LAST_KNOWN);
    const json_t *identities = json_object_get(answer, c->name);
    return json_array_size(identities) > 0 ? identities : NULL;
}

static bool have_common_identity(const json_t *a, const json_t *b)
{
    for (size_t i = 0; i < json_array_size(a); i++) {
        const char *here = json_string_value(json_array_get(a, i));
        for (size_t k = 0; here && k < json_array_size(b); k++) {
            const char *there = json_string_value(json_array_get(b, k));
            if (there && is_same_file_system(here, there))
                return true;
        }
    }
    return false;
}

const json_t *disk_claim_expect_identities(const struct survey *s, const struct disk_claim *c,
                                           const struct node *n)
{
    const json_t *expected = disk_claim_identities(s, c, n);
    if (expected)
        return expected;
    for (size_t i = 0; i < c->nodes.count; i++) {
        const json_t *seen = disk_claim_identities(s, c, c->nodes.items[i]);
        if (!expected)
            expected = seen;
        else if (seen && !have_common_identity(expected, seen))
            return NULL; /* each node has its own disk of that name */
    }
    return expected;
}

bool disk_claim_is_identified(const struct survey *s, const struct disk_claim *c)
{
    for (size_t i = 0; i < c->nodes.count; i++)
        if (disk_claim_identities(s, c, c->nodes.items[i]))
            return true;
    return false;
}

bool disk_claim_is_overdue(const struct survey *s, const struct disk_claim *c)
{
    bool is_overdue = false;
    for (size_t i = 0; i < c->nodes.count; i++) {
        const struct node *n = c->nodes.items[i];
        const json_t *answer = json_object_get(s->disks, n->o.name);
        const json_int_t code =
            json_integer_value(json_is_object(answer) ? json_object_get(answer, c->name) : answer);
        if (disk_claim_identities(s, c, n))
            return false;
        if (code == ERR_TIMEOUT || code == ERR_NOT_ENOUGH_QUOTA || code == ERR_NOT_ENOUGH_MEMORY)
            is_overdue = true;
    }
    return is_overdue;
}

/* Returns whether the names alone show that the claims are for one file system. */
static bool have_same_device_name(const struct disk_claim *a, const struct disk_claim *b)
{
    const bool may_be_image = *a->name == '/' && !path_within(a->name, "/dev");
    if (may_be_image || strcmp(a->name, b->name) != 0)
        return false;
    for (size_t i = 0; i < a->nodes.count; i++)
        if (list_contains(&b->nodes, a->nodes.items[i]))
            return true;
    return strcasestr(a->name, "uuid");
}

static bool have_same_directory(const struct disk_claim *a, const struct disk_claim *b)
{
    const char *rest = *a->directory ? path_within(a->directory, b->directory) : NULL;
    return rest && strcmp(rest, ".") == 0;
}

bool disk_claims_clash(const struct survey *s, const struct disk_claim *a,
                       const struct disk_claim *b)
{
    if (!disk_claims_could_clash(a, b))
        return false;
    if (a->is_on_single_machine && have_same_directory(a, b))
        return true;
    if (!disk_claim_is_identified(s, a) || !disk_claim_is_identified(s, b))
        return have_same_device_name(a, b);
    for (size_t i = 0; i < a->nodes.count; i++) {
        const json_t *here = disk_claim_expect_identities(s, a, a->nodes.items[i]);
        for (size_t k = 0; here && k < b->nodes.count; k++) {
            const struct node *other = b->nodes.items[k];
            if ((other != a->nodes.items[i] || a->is_on_single_machine) &&
                have_common_identity(here, disk_claim_expect_identities(s, b, other)))
                return true;
        }
    }
    return false;
}
