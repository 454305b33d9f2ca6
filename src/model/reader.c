/* SPDX-License-Identifier: MIT */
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

/* Gives a reader to a program. The holder may claim it again, because the first answer may have
 * been lost. */
uint32_t handle_claim_reader(struct model *m, const struct model_command *in)
{
    struct cluster_reader *r = (struct cluster_reader *)model_reader(m, in->name);
    const char *holder = text_or_empty(in->object_id);
    uint32_t code = name_check(m, &m->cluster->o, OBJECT_CLUSTER, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (!*holder || strlen(holder) > MAX_HOLDER || in->revision > m->revision)
        return ERR_INVALID_PARAMETER;
    if (r && strcmp(r->holder, holder) == 0)
        return ERR_SUCCESS;
    if (r && *r->holder)
        return ERR_SHARING_VIOLATION;
    if (!r && m->cluster->reader_count >= MAX_READERS)
        return ERR_NOT_ENOUGH_QUOTA;
    CHECKED(m);
    if (!r)
        r = reader_add(m, in->name, in->revision);
    if (!r)
        return ERR_NOT_ENOUGH_MEMORY;
    text_replace(m, &r->holder, holder);
    object_touch(m, &m->cluster->o);
    return ERR_SUCCESS;
}

/* Saves the position of a reader. A program that has lost the reader, because its node seemed to
 * have stopped, must not move it. */
uint32_t handle_save_reader(struct model *m, const struct model_command *in)
{
    struct cluster_reader *r = (struct cluster_reader *)model_reader(m, in->name);
    if (!r || !*r->holder || strcmp(r->holder, text_or_empty(in->object_id)) != 0)
        return ERR_SHARING_VIOLATION;
    if (in->revision > m->revision)
        return ERR_INVALID_PARAMETER;
    if (r->revision == in->revision)
        return ERR_SUCCESS;
    CHECKED(m);
    r->revision = in->revision;
    object_touch(m, &m->cluster->o);
    return ERR_SUCCESS;
}

/* Returns whether a holder begins with whole parts of a name: "node/run" begins with "node", but
 * "node2/run" does not. */
static bool holder_begins_with(const char *holder, const char *beginning)
{
    size_t size = strlen(beginning);
    return strncmp(holder, beginning, size) == 0 &&
           (size == 0 || holder[size] == '/' || holder[size] == '\0');
}

uint32_t handle_end_reader(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    const char *name = text_or_empty(in->name);
    const bool is_forgotten = in->number == END_AND_FORGET;
    size_t kept = 0;
    if (is_forgotten && !*name)
        return ERR_INVALID_PARAMETER;
    CHECKED(m);
    for (size_t i = 0; i < c->reader_count; i++) {
        struct cluster_reader r = c->readers[i];
        const bool is_meant = (!*name || text_equal(r.name, name)) &&
                              holder_begins_with(r.holder, text_or_empty(in->object_id)) &&
                              !(in->new_id && holder_begins_with(r.holder, in->new_id));
        if (is_meant && (is_forgotten || *r.holder))
            object_touch(m, &c->o);
        if (is_meant && is_forgotten) {
            reader_fini(&r);
            continue;
        }
        if (is_meant)
            *r.holder = '\0';
        c->readers[kept++] = r;
    }
    c->reader_count = kept;
    return ERR_SUCCESS;
}
