/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "base/macro.h"
#include "fuzz.h"
#include "lib/session/addresses.h"
#include "windows/last_error.h"

/* The input is the file of clusters. Each address that it lists must be one that the library can parse again. */

void reason_printf(const char *, ...)
{
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(address_list_fini) struct address_list nodes = {0};
    _cleanup_close_ int fd = memfd_create("clusters", MFD_CLOEXEC);
    struct host_and_port node;
    char path[32];

    if (write(fd, data, size) != (ssize_t)size)
        abort();
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    setenv("CLUSPORT_CLUSTERS_FILE", path, 1);
    clusters_file_read(&(struct host_and_port){"shop", 1}, &nodes);
    for (size_t i = 0; i < nodes.count; i++)
        if (!host_and_port_parse(nodes.items[i].path, 0, &node) || node.port == 0 ||
            strpbrk(node.host, "/@\\ ") || strcmp(nodes.items[i].host, "shop") != 0)
            abort();
    return 0;
}
