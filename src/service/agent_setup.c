/* SPDX-License-Identifier: MIT */
#include "service/agent_setup.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/text.h"

int agent_setup_socket(const struct options *o)
{
    char here[PATH_MAX] = "";

    /* A lab has already named the socket of its node. */
    if (o->use_pacemaker || strcmp(o->socket_path, DEFAULT_SOCKET) == 0)
        return getenv("CLUSPORT_LAB") || unsetenv("CLUSPORT_SOCKET") == 0 ? 0 : -errno;
    if (o->socket_path[0] != '/' && !getcwd(here, sizeof(here)))
        return -errno;
    _cleanup_free_ char *path = text_format("%s%s%s", here, *here ? "/" : "", o->socket_path);
    return path && setenv("CLUSPORT_SOCKET", path, 1) == 0 ? 0 : -ENOMEM;
}
