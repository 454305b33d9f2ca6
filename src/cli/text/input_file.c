/* SPDX-License-Identifier: MIT */
#include "cli/text/input_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

const char *input_file_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

int input_file_read(const struct cli *cli, const char *path, size_t max_mib, struct buffer *out)
{
    constexpr size_t PIECE = 1 << 16;
    _cleanup_close_ int fd =
        strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : 1;
    while (size > 0 && out->size <= max_mib << 20) {
        or_exit(buffer_reserve(out, PIECE) == 0 ? out : NULL);
        size = read(fd, out->data + out->size, PIECE);
        out->size += (size_t)MAX(size, 0);
    }
    if (size < 0)
        return cli_fail(cli, 0, "cannot read %s: %s", input_file_name(path), strerror(errno));
    if (size > 0)
        return cli_fail(cli, 0, "%s has more than %zu MiB", input_file_name(path), max_mib);
    return 0;
}
