/* SPDX-License-Identifier: MIT */
#include "model/colocation.h"

#include <errno.h>
#include <stdio.h>

#include "base/json_text.h"
#include "base/map.h"

#define KEY_FORMAT "follows %s"             /* the note is {"group": ID} */
#define FOLLOWERS_KEY_FORMAT "followers %s" /* the note is {"groups": [ID, ...]} */
#define KEY_SIZE 128

void colocation_record(struct model *m, const char *group_id, const char *followed_id)
{
    char key[KEY_SIZE];
    snprintf(key, sizeof(key), KEY_FORMAT, group_id);
    if (!*followed_id) {
        model_record_note(m, key, NULL);
        return;
    }
    json_auto_t *note = json_pack("{s:s}", "group", followed_id);
    model_record_json_note(m, key, note);
}

/* Without memory the group seems to follow none, which is the careful answer. */
static const struct group *read_followed_group(const struct model *m, const struct group *g)
{
    json_auto_t *note = NULL;
    char key[KEY_SIZE];
    snprintf(key, sizeof(key), KEY_FORMAT, g->o.id);
    model_parse_note(m, key, &note);
    const char *id = json_string_value(json_object_get(note, "group"));
    return id ? model_group(m, id) : NULL;
}

const struct group *colocation_find_root(const struct model *m, const struct group *g)
{
    /* The count ends a cycle of colocations. */
    for (size_t left = map_count(model_objects(m, OBJECT_GROUP)); g && left > 0; left--) {
        const struct group *followed = read_followed_group(m, g);
        if (!followed)
            break;
        g = followed;
    }
    return g;
}

void colocation_record_followers(struct model *m, const char *clone_id, const json_t *ids)
{
    char key[KEY_SIZE];
    snprintf(key, sizeof(key), FOLLOWERS_KEY_FORMAT, clone_id);
    if (!ids) {
        model_record_note(m, key, NULL);
        return;
    }
    json_auto_t *note = json_pack("{s:O}", "groups", ids);
    model_record_json_note(m, key, note);
}

json_t *colocation_read_followers(struct model *m, const struct group *clone)
{
    json_auto_t *note = NULL;
    char key[KEY_SIZE];
    snprintf(key, sizeof(key), FOLLOWERS_KEY_FORMAT, clone->o.id);
    if (model_parse_note(m, key, &note) == -ENOMEM)
        model_fail(m);
    return json_incref(json_object_get(note, "groups"));
}
