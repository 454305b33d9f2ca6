/* SPDX-License-Identifier: MIT */
#include "support/local_files.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "support/service.h"
#include "support/test.h"

void write_text_file(const char *folder, const char *name, const char *text)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0755);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

void remove_folder(const char *folder)
{
    assert_int_equal(run_program((const char *const[]){"rm", "-r", folder, NULL}, NULL, NULL), 0);
}

void fill_disk_with(const char *path)
{
    static const char zeroes[4096];
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    for (size_t size = sizeof zeroes; size > 0; size /= 2)
        while (write(fd, zeroes, size) > 0)
            ;
    assert_int_equal(errno, ENOSPC);
    close(fd);
}

int listen_at(const char *path, int backlog)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0 && strlen(path) < sizeof(address.sun_path));
    strcpy(address.sun_path, path);
    unlink(path);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(fd, backlog), 0);
    return fd;
}
