/* SPDX-License-Identifier: MIT */
#include "engine/watching.h"

#include <string.h>

#include "base/buffer.h"
#include "base/shell_words.h"
#include "base/text.h"

enum watching watching_of(const struct model *m, const char *resource_id)
{
    const struct cluster *cluster = model_cluster(m);
    const struct resource *r = model_resource(m, resource_id);
    const struct property *names =
        cluster ? property_find(&cluster->o.private_, WATCH_RESOURCES) : NULL;
    _cleanup_(buffer_fini) struct buffer words = {0};

    if (!names || names->format != PROPERTY_SZ || shell_words_split(names->data, &words) < 0 ||
        words.size == 0)
        return WATCHING_DEFAULT;
    const char *name = (const char *)words.data, *end = name + words.size;
    const bool is_one_word = name + strlen(name) + 1 == end;
    if (is_one_word && text_equal(name, "all"))
        return WATCHING_SELECTED;
    if (is_one_word && text_equal(name, "none"))
        return WATCHING_NONE;
    for (; r && name < end; name += strlen(name) + 1)
        if (text_equal(name, r->o.name) || (r->group && text_equal(name, r->group->o.name)))
            return WATCHING_SELECTED;
    return WATCHING_LEFT_OUT;
}
