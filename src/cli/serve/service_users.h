/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_SERVICE_USERS_H
#define CLI_SERVE_SERVICE_USERS_H

#include <limits.h>

#include <clusapi.h>

/* Keeps the service's last answer on who may read beside root, so that no request waits for the
 * service. Any thread may call these functions. */

/* A name is "" if the service has none. */
struct service_users {
    char read_group[LOGIN_NAME_MAX], admin_group[LOGIN_NAME_MAX];
    char user[LOGIN_NAME_MAX]; /* the service's own */
};

void service_users_ask(HCLUSTER cluster);
/* Returns the packaged groups before the first answer. */
struct service_users service_users_get(void);

#endif
