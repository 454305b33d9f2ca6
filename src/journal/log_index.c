/* SPDX-License-Identifier: MIT */
#include "journal/log_index.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

#include "base/disk.h"
#include "base/macro.h"

#define ENDING "-shm"
/* SQLite's byte for the lock of a user of the file (sqlite.org/walformat.html) */
#define WRITER_BYTE 128
#define READER_BYTE 129
/* The first user of an index truncates it to this size, which no other file of SQLite has. */
#define EMPTIED_SIZE 3
#define FIRST_SIZE (32 << 10) /* enough for a log of about 4,000 pages */
#define PATIENCE_MS 5000
#define STEP_MS 10

struct log_index {
    struct log_index *next;
    int memory_fd;
    int file_fd; /* has the lock, or is -1 if another process has it */
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct log_index *indexes;
static thread_local bool opens_as_writer;

static int lock_bytes(int fd, int command, short type, off_t first, off_t count, pid_t *ret_owner)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = first, .l_len = count};
    int r = fcntl(fd, command, &lock);
    if (ret_owner)
        *ret_owner = r == 0 && lock.l_type != F_UNLCK ? lock.l_pid : 0;
    return r;
}

/* Makes the name of the memory, which identifies the index among those of a process. */
static void name_index_memory(int file, char ret[48])
{
    struct stat st = {0};
    fstat(file, &st);
    snprintf(ret, 48, "clusport-log-%" PRIx64 "-%" PRIx64, (uint64_t)st.st_dev,
             (uint64_t)st.st_ino);
}

static int open_memory_of_writer(pid_t owner, const char *name)
{
    char folder[32], target[96], wanted[96];
    const struct dirent *e;
    int fd = -1;
    snprintf(folder, sizeof(folder), "/proc/%d/fd", (int)owner);
    snprintf(wanted, sizeof(wanted), "/memfd:%s (deleted)", name);
    DIR *d = opendir(folder);
    while (d && fd < 0 && (e = readdir(d))) {
        ssize_t size = readlinkat(dirfd(d), e->d_name, target, sizeof(target) - 1);
        target[MAX(size, 0)] = '\0';
        if (strcmp(target, wanted) == 0)
            fd = openat(dirfd(d), e->d_name, O_RDWR | O_CLOEXEC);
    }
    if (d)
        closedir(d);
    return fd;
}

/* Returns the memory, or -1 if the caller should try again. Sets *ret_has_lock if the lock of the
 * caller's file keeps others out. */
static int try_index_memory(int file, const char *name, bool *ret_has_lock)
{
    pid_t writer = 0;
    if (opens_as_writer) {
        if (lock_bytes(file, F_SETLK, F_WRLCK, WRITER_BYTE, 2, NULL) < 0)
            return -1;
    } else if (lock_bytes(file, F_SETLK, F_RDLCK, READER_BYTE, 1, NULL) < 0) {
        lock_bytes(file, F_GETLK, F_WRLCK, WRITER_BYTE, 1, &writer);
        return writer > 0 ? open_memory_of_writer(writer, name) : -1;
    }
    *ret_has_lock = true;
    return memfd_create(name, MFD_CLOEXEC);
}

/* Opens the memory of an index. If the file has the lock, it must stay open with the memory:
 * *ret_keeps_file. */
static int open_index_memory(int file, int patience_ms, bool *ret_keeps_file)
{
    char name[48];
    struct log_index *x = calloc(1, sizeof(*x));
    if (!x)
        return -1;
    name_index_memory(file, name);
    bool has_lock = false;
    int fd = try_index_memory(file, name, &has_lock);
    for (int waited = 0; fd < 0 && !has_lock && waited < patience_ms; waited += STEP_MS) {
        nanosleep(&(struct timespec){.tv_nsec = STEP_MS * 1000000}, NULL);
        fd = try_index_memory(file, name, &has_lock);
    }
    if (fd < 0) {
        free(x);
        errno = has_lock ? errno : EBUSY;
        return -1;
    }
    *x = (struct log_index){.memory_fd = fd, .file_fd = has_lock ? file : -1};
    pthread_mutex_lock(&mutex);
    x->next = indexes;
    indexes = x;
    pthread_mutex_unlock(&mutex);
    *ret_keeps_file = has_lock;
    return fd;
}

static bool is_index_path(const char *path)
{
    const size_t size = strlen(path), ending = sizeof(ENDING) - 1;
    return size > ending && strcmp(path + size - ending, ENDING) == 0;
}

static int log_index_open(const char *path, int flags, int mode)
{
    int fd = open(path, flags, mode);
    if (fd < 0 || !is_index_path(path) || disk_writes_in_place(path))
        return fd;
    bool keeps_file = false;
    int memory =
        open_index_memory(fd, (flags & O_ACCMODE) == O_RDWR ? PATIENCE_MS : 0, &keeps_file);
    int error = errno;
    if (!keeps_file)
        close(fd);
    errno = error;
    return memory;
}

static int log_index_close(int fd)
{
    int file = -1;
    pthread_mutex_lock(&mutex);
    for (struct log_index **at = &indexes; *at; at = &(*at)->next) {
        struct log_index *x = *at;
        if (x->memory_fd != fd)
            continue;
        file = x->file_fd;
        *at = x->next;
        free(x);
        break;
    }
    pthread_mutex_unlock(&mutex);
    int r = close(fd);
    if (file >= 0)
        close(file);
    return r;
}

/* Writes for SQLite, which would take an exceeded quota for a broken disk instead of a full one. */
static ssize_t log_index_pwrite(int fd, const void *data, size_t size, off_t at)
{
    ssize_t written = pwrite(fd, data, size, at);
    if (written < 0 && errno == EDQUOT)
        errno = ENOSPC;
    return written;
}

/* Maps for SQLite, which gives its index only one block in each 4 KiB. Smaller blocks leave holes
 * between those. It allocates only if there is a hole, because a full XFS refuses that even for
 * blocks that the file has. posix_fallocate() would not do: its substitute writes to the file, and
 * so races with the other users of the index. */
static void *log_index_mmap(void *address, size_t size, int protection, int flags, int fd, off_t at)
{
    if ((protection & PROT_WRITE) && lseek(fd, at, SEEK_HOLE) < at + (off_t)size &&
        fallocate(fd, 0, at, (off_t)size) < 0 && (errno == ENOSPC || errno == EDQUOT)) {
        errno = ENOSPC;
        return MAP_FAILED;
    }
    return mmap(address, size, protection, flags, fd, at);
}

/* Truncates for SQLite, but empties an index by zeros. It keeps its blocks, which it might not get
 * back on a full disk. A new index gets them here, because ext3 has no fallocate(), and nobody else
 * uses the index yet. */
static int log_index_ftruncate(int fd, off_t size)
{
    static const char zeros[4096];
    struct stat st;
    if (size != EMPTIED_SIZE || fstat(fd, &st) < 0)
        return ftruncate(fd, size);
    for (off_t at = 0; at < MAX(st.st_size, FIRST_SIZE);) {
        const ssize_t written =
            log_index_pwrite(fd, zeros, sizeof(zeros) - (size_t)at % sizeof(zeros), at);
        if (written < 0)
            return -1;
        at += written;
    }
    return 0;
}

int log_index_init(void)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find("unix");
    if (!vfs || vfs->iVersion < 3 ||
        vfs->xSetSystemCall(vfs, "open", (sqlite3_syscall_ptr)log_index_open) != SQLITE_OK ||
        vfs->xSetSystemCall(vfs, "close", (sqlite3_syscall_ptr)log_index_close) != SQLITE_OK ||
        vfs->xSetSystemCall(vfs, "mmap", (sqlite3_syscall_ptr)log_index_mmap) != SQLITE_OK ||
        vfs->xSetSystemCall(vfs, "ftruncate", (sqlite3_syscall_ptr)log_index_ftruncate) !=
            SQLITE_OK ||
        vfs->xSetSystemCall(vfs, "pwrite", (sqlite3_syscall_ptr)log_index_pwrite) != SQLITE_OK ||
        vfs->xSetSystemCall(vfs, "pwrite64", (sqlite3_syscall_ptr)log_index_pwrite) != SQLITE_OK)
        return -ENOSYS;
    return 0;
}

void log_index_set_writer(bool is_writer)
{
    opens_as_writer = is_writer;
}

int log_index_stat(const char *path, struct stat *ret)
{
    struct stat st, file;
    if (stat(path, &st) < 0)
        return -1;
    *ret = st;
    pthread_mutex_lock(&mutex);
    for (const struct log_index *x = indexes; x; x = x->next)
        if (x->file_fd >= 0 && fstat(x->file_fd, &file) == 0 && file.st_ino == st.st_ino &&
            file.st_dev == st.st_dev)
            fstat(x->memory_fd, ret);
    pthread_mutex_unlock(&mutex);
    return 0;
}
