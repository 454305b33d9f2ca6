/* SPDX-License-Identifier: MIT */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

/* For LD_PRELOAD: appends '+' to the file TEST_HANDLES for each cluster handle that the program opens, and '-' for each that it
 * closes. The library keeps a list of all handles, so a leak checker does not find a forgotten one. */

__attribute__((visibility("default"))) void *OpenCluster(const wchar_t *name);
__attribute__((visibility("default"))) int CloseCluster(void *cluster);

static void count_handle(const void *cluster, char sign)
{
    FILE *file = cluster ? fopen(getenv("TEST_HANDLES"), "ae") : NULL;
    if (!file)
        return;
    fputc(sign, file);
    fclose(file);
}

void *OpenCluster(const wchar_t *name)
{
    void *(*real)(const wchar_t *);
    *(void **)&real = dlsym(RTLD_NEXT, "OpenCluster");
    void *cluster = real(name);
    count_handle(cluster, '+');
    return cluster;
}

int CloseCluster(void *cluster)
{
    int (*real)(void *);
    *(void **)&real = dlsym(RTLD_NEXT, "CloseCluster");
    count_handle(cluster, '-');
    return real(cluster);
}
