# SPDX-License-Identifier: MIT
"""The loop of Microsoft's sample, which never sets the size again, in four threads on one port."""

from files import compile_example

PROGRAM = r"""#include <clusapi.h>
#include <stdio.h>
#include <stdlib.h>
#include <windows.h>

static HCHANGE port;

static DWORD WINAPI loop(LPVOID unused)
{
    WCHAR name[256];
    DWORD filter, size = 256;
    DWORD_PTR key;
    for ((void)unused;;) {
        DWORD status = GetClusterNotify(port, &key, &filter, name, &size, 2500);
        if (status == ERROR_SUCCESS)
            wprintf(L"%ls\n", name);
        else if (status != WAIT_TIMEOUT && status != ERROR_MORE_DATA)
            exit(1);
        fflush(stdout);
    }
}

int main(void)
{
    port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, OpenCluster(NULL),
                                   CLUSTER_CHANGE_RESOURCE_ADDED, 1);
    for (int i = 0; i < 3; i++)
        if (!port || !CreateThread(NULL, 0, loop, NULL, 0, NULL))
            return 1;
    wprintf(L"waiting\n");
    fflush(stdout);
    return (int)loop(NULL);
}
"""
# Each name is longer than the size that an earlier one has left, and one thread gets two of them.
DISK_NAMES = ["volume" + "s" * n for n in range(5)]


def compile_sample_loop(folder: str) -> str:
    """Returns a program that prints "waiting", and then the name of each new resource."""
    return compile_example(PROGRAM, f"{folder}/sample-loop")
