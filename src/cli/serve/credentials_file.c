/* SPDX-License-Identifier: MIT */
#include "cli/serve/credentials_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file_text.h"
#include "base/macro.h"
#include "cli/text/text.h"

#define MAX_FILE_SIZE (4 << 20)

char *read_credentials_file(const char *path)
{
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return NULL;
    if (!S_ISREG(st.st_mode) || st.st_size > MAX_FILE_SIZE) {
        errno = S_ISDIR(st.st_mode) ? EISDIR : S_ISREG(st.st_mode) ? EFBIG : EINVAL;
        return NULL;
    }
    _cleanup_free_ char *bytes = or_exit(malloc((size_t)st.st_size + 1));
    const ssize_t size = read(fd, bytes, (size_t)st.st_size);
    char *text = NULL;
    if (size >= 0)
        errno = -file_text_decode(bytes, (size_t)size, &text);
    return text;
}
