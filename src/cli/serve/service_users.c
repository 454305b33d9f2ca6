/* SPDX-License-Identifier: MIT */
#include "cli/serve/service_users.h"

#include <pthread.h>
#include <stdio.h>

#include "base/json_read.h"
#include "cli/session/answer.h"

#define PACKAGED_USERS {.read_group = "clusport-read", .admin_group = "clusport-admin"}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct service_users last_answer = PACKAGED_USERS;

void service_users_ask(HCLUSTER cluster)
{
    json_auto_t *status = fetch_journal_status(cluster);
    const json_t *access = json_object_get(status, "access");
    struct service_users u;
    if (!access)
        return;
    snprintf(u.read_group, sizeof(u.read_group), "%s", json_text_field(access, "read_group"));
    snprintf(u.admin_group, sizeof(u.admin_group), "%s", json_text_field(access, "admin_group"));
    snprintf(u.user, sizeof(u.user), "%s", json_text_field(access, "user"));
    pthread_mutex_lock(&lock);
    last_answer = u;
    pthread_mutex_unlock(&lock);
}

struct service_users service_users_get(void)
{
    pthread_mutex_lock(&lock);
    const struct service_users u = last_answer;
    pthread_mutex_unlock(&lock);
    return u;
}
