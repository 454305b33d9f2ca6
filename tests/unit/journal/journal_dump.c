/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>

#include "dump.h"

/* journal_dump PATH [REVISION]: prints what must be the same in the journals of all nodes, with the
 * changes from that revision on. Works beside the service. */
int main(int argc, char **argv)
{
    const struct journal_options options = {.read_only = true};
    _cleanup_free_ char *error = NULL;
    _cleanup_(buffer_fini) struct buffer out = {0};
    struct journal *j = NULL;

    if (argc < 2 || journal_open(argv[1], &options, &j, &error) < 0) {
        fprintf(stderr, "%s\n", error ? error : "usage: journal_dump PATH [REVISION]");
        return EXIT_FAILURE;
    }
    int r = journal_dump(j, argc > 2 ? strtoull(argv[2], NULL, 10) : 0, &out);
    journal_close(j);
    if (r < 0) {
        fprintf(stderr, "%s: %s\n", argv[1], strerror(-r));
        return EXIT_FAILURE;
    }
    return fwrite(out.data, 1, out.size, stdout) == out.size ? EXIT_SUCCESS : EXIT_FAILURE;
}
