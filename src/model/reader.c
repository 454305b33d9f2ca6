/* SPDX-License-Identifier: MIT */
#include "model/reader.h"

#include "model/internal.h"
#include "model/size_limits.h"

/* Named readers of the history, each held by one program of the cluster. A reader has a name, a
 * holder and a position. Readers are no objects, and make no changes: saving a position would be a
 * change after that position. */

#define MAX_HOLDER 1024

void reader_fini(struct cluster_reader *r)
{
    free(r->name);
    free(r->holder);
    free(r->port);
    free(r->local);
}

const struct cluster_reader *model_reader(const struct model *m, const char *name)
{
    const struct cluster *c = m->cluster;
    for (size_t i = 0; c && i < c->reader_count; i++)
        if (text_equal(c->readers[i].name, name))
            return &c->readers[i];
    return NULL;
}

static struct cluster_reader *reader_add(struct model *m, const char *name, uint64_t revision)
{
    struct cluster *c = m->cluster;
    struct cluster_reader *readers =
        check_memory(m, reallocarray(c->readers, c->reader_count + 1, sizeof(*readers)));
    if (!readers)
        return NULL;
    c->readers = readers;
    struct cluster_reader r = {
        .name = text_copy(m, name), .holder = text_copy(m, ""), .revision = revision};
    if (!r.name || !r.holder) {
        reader_fini(&r);
        return NULL;
    }
    readers[c->reader_count] = r;
    return &readers[c->reader_count++];
}

static bool is_valid_claim(const struct model *m, const struct model_command *in)
{
    const char *holder = text_or_empty(in->object_id);
    return *holder && strlen(holder) <= MAX_HOLDER && in->revision <= m->revision &&
           (!in->parent_id || (*in->parent_id && strlen(in->parent_id) < READER_PORT_SIZE)) &&
           strlen(text_or_empty(in->type_name)) <= MAX_HOLDER;
}

static bool continues_reader_turn(const struct cluster_reader *r, const struct model_command *in)
{
    return reader_has_port(r, in->parent_id) &&
           r->turn == strtoull(text_or_empty(in->new_id), NULL, 10);
}

static void set_reader_text(struct model *m, char **field, const char *text)
{
    if (*field && text ? strcmp(*field, text) == 0 : *field == text)
        return;
    if (text)
        text_replace(m, field, text);
    else
        free(TAKE_PTR(*field));
    object_touch(m, &m->cluster->o);
}

/* A turn is at least the time in milliseconds, because a counter would fall back after a restore.
 * Revisions cannot serve: claims make none. */
static void give_reader(struct model *m, struct cluster_reader *r, const struct model_command *in)
{
    const uint32_t wait_ms = in->parent_id ? in->number : 0;
    const bool begins = in->parent_id && !continues_reader_turn(r, in);
    if (begins)
        r->turn = MAX(r->turn + 1, (uint64_t)MAX(m->time_ns, (int64_t)0) / 1000000);
    if (begins || r->wait_ms != wait_ms)
        object_touch(m, &m->cluster->o);
    r->wait_ms = wait_ms;
    set_reader_text(m, &r->holder, in->object_id);
    set_reader_text(m, &r->port, in->parent_id);
    set_reader_text(m, &r->local, in->parent_id ? in->type_name : NULL);
}

/* Gives a reader to a program. The holder may claim it again, because the first answer may have
 * been lost, and so may its port on another connection. */
uint32_t handle_claim_reader(struct model *m, const struct model_command *in)
{
    struct cluster_reader *r = (struct cluster_reader *)model_reader(m, in->name);
    uint32_t code = name_check(m, &m->cluster->o, OBJECT_CLUSTER, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (!is_valid_claim(m, in))
        return ERR_INVALID_PARAMETER;
    if (r && reader_is_taken(r, in->object_id, in->parent_id))
        return ERR_SHARING_VIOLATION;
    if (!r && m->cluster->reader_count >= MAX_READERS)
        return ERR_NOT_ENOUGH_QUOTA;
    CHECKED(m);
    if (!r)
        r = reader_add(m, in->name, in->revision);
    if (!r)
        return ERR_NOT_ENOUGH_MEMORY;
    give_reader(m, r, in);
    return ERR_SUCCESS;
}

/* Saves the position of a reader. A program that has lost the reader must not move it. But a port
 * continues its turn as long as no other has had one. */
uint32_t handle_save_reader(struct model *m, const struct model_command *in)
{
    struct cluster_reader *r = (struct cluster_reader *)model_reader(m, in->name);
    const bool is_holder = r && *r->holder && strcmp(r->holder, text_or_empty(in->object_id)) == 0;
    if (!is_holder && !(r && continues_reader_turn(r, in)))
        return ERR_SHARING_VIOLATION;
    if (!is_valid_claim(m, in))
        return ERR_INVALID_PARAMETER;
    CHECKED(m);
    if (r->revision != in->revision)
        object_touch(m, &m->cluster->o);
    r->revision = in->revision;
    give_reader(m, r, in);
    return ERR_SUCCESS;
}

static bool is_reader_ended_by(const struct cluster_reader *r, const struct model_command *in)
{
    if (in->name && *in->name && !text_equal(r->name, in->name))
        return false;
    if (reader_has_port(r, in->parent_id))
        return true;
    /* A leader of release 1.8 has stored no port. */
    if (in->parent_id && (r->port || !*text_or_empty(in->object_id)))
        return false;
    return reader_holder_begins_with(r->holder, text_or_empty(in->object_id)) &&
           !(in->new_id && reader_holder_begins_with(r->holder, in->new_id));
}

/* Ends a holder. Its wait stays as a reservation, unless the command names the port, and so proves
 * the end of its work. */
uint32_t handle_end_reader(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    const bool is_forgotten = in->number == END_AND_FORGET;
    size_t kept = 0;
    if (is_forgotten && !*text_or_empty(in->name))
        return ERR_INVALID_PARAMETER;
    CHECKED(m);
    for (size_t i = 0; i < c->reader_count; i++) {
        struct cluster_reader r = c->readers[i];
        const bool is_meant = is_reader_ended_by(&r, in);
        if (is_meant && (is_forgotten || *r.holder || (in->parent_id && r.wait_ms > 0)))
            object_touch(m, &c->o);
        if (is_meant && is_forgotten) {
            reader_fini(&r);
            continue;
        }
        if (is_meant)
            *r.holder = '\0';
        if (is_meant && in->parent_id)
            r.wait_ms = 0;
        c->readers[kept++] = r;
    }
    c->reader_count = kept;
    return ERR_SUCCESS;
}
