/* SPDX-License-Identifier: MIT */
#include "cli/serve/credentials_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macro.h"
#include "cli/text/text.h"

#define MAX_FILE_SIZE (4 << 20)
#define BYTE_ORDER_MARK "\xEF\xBB\xBF"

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
    _cleanup_free_ char *text = or_exit(calloc(1, (size_t)st.st_size + 1));
    if (read(fd, text, (size_t)st.st_size) < 0)
        return NULL;
    /* The mark of an editor would become a part of the first user's name. */
    const size_t mark = strlen(BYTE_ORDER_MARK);
    if (strncmp(text, BYTE_ORDER_MARK, mark) == 0)
        memmove(text, text + mark, strlen(text + mark) + 1);
    return TAKE_PTR(text);
}
