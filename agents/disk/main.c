/* SPDX-License-Identifier: MIT */
#include <signal.h>

#include "base/text.h"
#include "disk.h"

static void add_system_path(void)
{
    const char *inherited = getenv("PATH");
    if (!inherited || !*inherited)
        inherited = "/usr/bin";
    _cleanup_free_ char *path =
        allocated(text_format("%s:/usr/sbin:/usr/bin:/sbin:/bin", inherited));
    setenv("PATH", path, true);
}

int main(int argc, char **argv)
{
    const char *action = argc > 1 ? argv[1] : "";

    signal(SIGCHLD, SIG_DFL); /* an inherited SIG_IGN would discard exit codes */
    add_system_path();
    const struct disk d = disk_read_parameters();
    if (strcmp(action, "monitor") == 0)
        return disk_monitor(&d);
    if (strcmp(action, "start") == 0)
        return disk_start(&d);
    if (strcmp(action, "stop") == 0)
        return disk_stop(&d);
    if (strcmp(action, "validate-all") == 0)
        return disk_validate(&d);
    if (strcmp(action, "meta-data") == 0)
        return disk_print_metadata();
    return OCF_ERR_UNIMPLEMENTED;
}
