/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/text.h"
#include "disk.h"

#define CANNOT_RUN 127

int because(int code, const char *format, ...)
{
    char reason[2048];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    fprintf(stderr, "ocf-exit-reason:%.*s\n", (int)strcspn(reason, "\n"), reason);
    return code;
}

void *allocated(void *memory)
{
    if (!memory)
        _exit(because(OCF_ERR_GENERIC, "out of memory"));
    return memory;
}

char *path_format(char ret[PATH_MAX], const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    if (vsnprintf(ret, PATH_MAX, format, arguments) >= PATH_MAX)
        ret[0] = '\0';
    va_end(arguments);
    return ret;
}

bool path_is_below(const char *path, const char *directory)
{
    const char *rest = skip_prefix(path, directory);
    return rest && *rest == '/';
}

bool path_is_same_file(const char *a, const char *b)
{
    struct stat x, y;

    if (stat(a, &x) < 0 || stat(b, &y) < 0)
        return false;
    return x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

int path_create_directories(const char *path)
{
    char part[PATH_MAX];

    for (const char *end = path; *end;) {
        end = strchrnul(end + 1, '/');
        path_format(part, "%.*s", (int)(end - path), path);
        if (mkdir(part, 0777) < 0 && errno != EEXIST)
            return -errno;
    }
    return 0;
}

bool path_read_line(const char *path, char ret[PATH_MAX])
{
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t size = fd < 0 ? -1 : read(fd, ret, PATH_MAX - 1);

    if (size < 0)
        return false;
    ret[size] = '\0';
    ret[strcspn(ret, "\n")] = '\0';
    return true;
}

const char *skip_prefix(const char *string, const char *prefix)
{
    const size_t length = strlen(prefix);
    return strncmp(string, prefix, length) == 0 ? string + length : NULL;
}

bool is_word_of(const char *word, const char *words)
{
    while (*words) {
        const size_t length = strcspn(words, " ");
        if (length == strlen(word) && strncmp(words, word, length) == 0)
            return true;
        words += length + strspn(words + length, " ");
    }
    return false;
}

int program_wait(pid_t pid)
{
    int status;

    if (waitpid(pid, &status, 0) < 0)
        return CANNOT_RUN;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* Returns 0 or an error number, as posix_spawn() does. */
static int spawn_with_output(const char *const argv[], int output, pid_t *ret)
{
    posix_spawn_file_actions_t actions;

    int error = posix_spawn_file_actions_init(&actions);
    if (error != 0)
        return error;
    error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    if (error == 0)
        error = posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    if (error == 0)
        error = posix_spawnp(ret, argv[0], &actions, NULL, (char *const *)argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

int program_run(const char *const argv[], char **output)
{
    /* A pipe would stay open in the daemon of a FUSE file system. */
    _cleanup_close_ int file = memfd_create("output", MFD_CLOEXEC);
    pid_t pid = 0;

    const int error = file < 0 ? errno : spawn_with_output(argv, file, &pid);
    if (error != 0) {
        *output = allocated(text_format("cannot run %s: %s\n", argv[0], strerror(error)));
        return CANNOT_RUN;
    }
    const int code = program_wait(pid);
    const off_t end = lseek(file, 0, SEEK_END);
    const size_t size = (size_t)MAX(end, 0);
    *output = allocated(calloc(size + 1, 1));
    if (pread(file, *output, size, 0) < 0)
        **output = '\0';
    return code;
}
