/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics_deleted.h"

#include <jansson.h>
#include <pthread.h>

#include "base/macro.h"
#include "cli/text/text.h"

static pthread_mutex_t deleted_lock = PTHREAD_MUTEX_INITIALIZER;
static json_t *deleted_ids[2]; /* a set for each format; NULL while no page is being written */

void metrics_deleted_begin(const struct metrics_page *p)
{
    pthread_mutex_lock(&deleted_lock);
    deleted_ids[p->is_openmetrics] = or_exit(json_object());
    pthread_mutex_unlock(&deleted_lock);
}

void metrics_deleted_end(const struct metrics_page *p)
{
    pthread_mutex_lock(&deleted_lock);
    json_decref(TAKE_PTR(deleted_ids[p->is_openmetrics]));
    pthread_mutex_unlock(&deleted_lock);
}

void metrics_deleted_add(const char *id)
{
    pthread_mutex_lock(&deleted_lock);
    for (size_t i = 0; i < ARRAY_SIZE(deleted_ids); i++)
        if (deleted_ids[i] && json_object_set_new(deleted_ids[i], id, json_true()) < 0)
            or_exit(NULL);
    pthread_mutex_unlock(&deleted_lock);
}

bool metrics_deleted_has(const struct metrics_page *p, const char *id)
{
    pthread_mutex_lock(&deleted_lock);
    const json_t *ids = deleted_ids[p->is_openmetrics];
    const bool is_deleted = json_object_size(ids) > 0 && json_object_get(ids, id);
    pthread_mutex_unlock(&deleted_lock);
    return is_deleted;
}
