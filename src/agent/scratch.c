/* SPDX-License-Identifier: MIT */
#include "agent/scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <systemd/sd-id128.h>
#include <unistd.h>

#include "agent/container.h"
#include "base/disk.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"

#define KERNEL_BOOT_ID_LENGTH 36
#define SUFFIX_SIZE 22
#define BOOT_ID_SIZE (KERNEL_BOOT_ID_LENGTH + SUFFIX_SIZE)
#define BOOT_ID_LAST_GROUP 24 /* offset of the last 12 digits */
#define MAX_DEPTH 16
#define MEMORY_FOLDER "/run/clusport-agents"

static void close_scratch_folder(DIR **d)
{
    if (*d)
        closedir(*d);
}

static int scratch_read_boot_id(char out[BOOT_ID_SIZE])
{
    _cleanup_close_ int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    ssize_t n;

    if (fd < 0)
        return -errno;
    n = read(fd, out, KERNEL_BOOT_ID_LENGTH);
    if (n != KERNEL_BOOT_ID_LENGTH)
        return n < 0 ? -errno : -EBADMSG;
    out[n] = '\0';
    return 0;
}

/* Returns whether a directory is named after the kernel's boot id alone. `place` follows the state
 * directory's path. */
static bool has_scratch_without_suffix(const char *state, const char *place)
{
    char boot_id[BOOT_ID_SIZE], path[PATH_MAX];

    return scratch_read_boot_id(boot_id) == 0 &&
           snprintf(path, sizeof(path), "%s%s/%s", state, place, boot_id) < (int)sizeof(path) &&
           access(path, F_OK) == 0;
}

/* Writes what follows the kernel's boot id: the time of the start in a container, otherwise "". */
static void scratch_boot_suffix(const char *state_dir, char ret[SUFFIX_SIZE])
{
    const uint64_t started = container_start_ticks();
    char state[PATH_MAX];

    ret[0] = '\0';
    if (started == 0 || !realpath(state_dir, state))
        return;
    /* An older release may have started applications in this container. They keep their pid
     * files. */
    if (container_ends_with_service() || !(has_scratch_without_suffix(state, ".agents") ||
                                           has_scratch_without_suffix(state, "/agents")))
        snprintf(ret, SUFFIX_SIZE, "-%" PRIu64, started);
}

const char *scratch_boot_name(const char *state_dir, char name[SCRATCH_BOOT_NAME_SIZE])
{
    sd_id128_t boot;

    if (sd_id128_get_boot(&boot) < 0)
        return NULL;
    sd_id128_to_string(boot, name);
    scratch_boot_suffix(state_dir, name + strlen(name));
    return name;
}

/* Creates a folder. It may be in a place where others can write, such as /tmp, so one that they
 * have prepared is refused. It looks first, because mkdir() waits for a frozen disk even if the
 * folder exists. */
static int make_trusted_folder(const char *path)
{
    struct stat st;

    if (lstat(path, &st) < 0) {
        if (mkdir(path, 0755) == 0)
            return 0;
        if (errno != EEXIST || lstat(path, &st) < 0)
            return -errno;
    }
    if (!S_ISDIR(st.st_mode))
        return -ENOTDIR;
    return st.st_uid == geteuid() && !(st.st_mode & (S_IWGRP | S_IWOTH)) ? 0 : -EPERM;
}

/* Returns a path whose name encodes the state folder: '/' becomes '-', and '-' becomes "=2D". */
static char *path_in_memory(const char *state, const char *boot_id)
{
    PRE(state);
    _cleanup_(buffer_fini) struct buffer name = {0};

    buffer_printf(&name, MEMORY_FOLDER "/%s", boot_id);
    for (; *state; state++)
        if (*state == '-' || *state == '=')
            buffer_printf(&name, "=%02X", (unsigned)*state);
        else
            buffer_append(&name, *state == '/' ? "-" : state, 1);
    return buffer_append(&name, "", 1) < 0 ? NULL : strdup((const char *)name.data);
}

static int make_folder_in_memory(const char *folder)
{
    const int r = folder ? make_trusted_folder(MEMORY_FOLDER) : -ENOMEM;

    return r < 0 ? r : make_trusted_folder(folder);
}

/* Creates the folder, or a link to one in memory. If a full disk has no room for the link, *scratch
 * becomes the folder in memory. */
static int make_scratch(const char *state, const char *boot_id, char **scratch)
{
    const bool is_there = access(*scratch, W_OK) == 0;
    if (is_there && readlink(*scratch, (char[1]){0}, 1) > 0)
        return 0;
    if (is_there || geteuid() != 0 || disk_writes_in_place(state) || !disk_writes_in_place("/run"))
        return make_trusted_folder(*scratch);
    _cleanup_free_ char *folder = path_in_memory(state, boot_id);

    if (make_folder_in_memory(folder) < 0)
        return make_trusted_folder(*scratch);
    unlink(*scratch); /* a link whose folder is gone */
    if (symlink(folder, *scratch) < 0) {
        free(*scratch);
        *scratch = TAKE_PTR(folder);
    }
    return 0;
}

/* Agents give parts of the tree to other users, who may swap a folder for a link meanwhile. So each
 * name is looked up in the open folder. Files that cannot be removed only take space. */
static void remove_scratch_tree(int parent, const char *name, unsigned depth)
{
    if (unlinkat(parent, name, 0) == 0 || errno != EISDIR || depth == 0)
        return;
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    _cleanup_(close_scratch_folder) DIR *d = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *e;

    if (!d)
        return;
    while ((e = readdir(d)))
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
            remove_scratch_tree(fd, e->d_name, depth - 1);
    unlinkat(parent, name, AT_REMOVEDIR);
}

/* A user may have left any number of files there, so the start does not wait for their removal.
 * Files that are left when the service ends are removed at its next start. */
struct removal {
    DIR *folder;
    char boot_id[BOOT_ID_SIZE];
};

/* Returns whether the name is a boot id, perhaps with the suffix of a container. */
static bool is_boot_name(const char *name)
{
    char id[KERNEL_BOOT_ID_LENGTH + 1];

    if (snprintf(id, sizeof(id), "%s", name) < KERNEL_BOOT_ID_LENGTH)
        return false;
    if (sd_id128_from_string(id, &(sd_id128_t){0}) < 0)
        return false;
    const char *suffix = name + KERNEL_BOOT_ID_LENGTH;
    if (*suffix == '-')
        suffix += 1 + strspn(suffix + 1, "0123456789");
    return *suffix == '\0';
}

static const char *next_earlier_boot(struct removal *r)
{
    const struct dirent *e;

    while ((e = readdir(r->folder)))
        if (e->d_type != DT_REG && is_boot_name(e->d_name) && strcmp(e->d_name, r->boot_id) != 0)
            return e->d_name;
    return NULL;
}

/* Moves the notes of the addresses and mounts that the cluster has made (agents/clusport/.owned and
 * agents/disk/note.c) into this boot's directory.
 * Those can outlive a container that was killed, and would count as foreign without their notes. */
static void keep_ownership_notes(struct removal *r, const char *earlier)
{
    const int boots = dirfd(r->folder);
    const int fd = openat(boots, earlier, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    _cleanup_(close_scratch_folder) DIR *from = fd < 0 ? NULL : fdopendir(fd);
    _cleanup_close_ int to = openat(boots, r->boot_id, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const struct dirent *e;

    while (from && to >= 0 && (e = readdir(from)))
        if (fnmatch("*.started", e->d_name, 0) == 0)
            renameat(fd, e->d_name, to, e->d_name);
}

static void *remove_earlier_boots(void *argument)
{
    struct removal *r = argument;
    const char *name;

    rewinddir(r->folder);
    while ((name = next_earlier_boot(r)))
        remove_scratch_tree(dirfd(r->folder), name, MAX_DEPTH);
    closedir(r->folder);
    free(r);
    return NULL;
}

/* Starts a thread only if there is something to remove, because each control code for an agent
 * leads here. */
static void begin_removal(const char *folder, const char *boot_id)
{
    struct removal *r = calloc(1, sizeof(*r));
    pthread_t thread;
    sigset_t all, before;

    if (!r)
        return;
    r->folder = opendir(folder);
    snprintf(r->boot_id, sizeof(r->boot_id), "%s", boot_id);
    bool has_earlier = false;
    for (const char *name; r->folder && (name = next_earlier_boot(r)); has_earlier = true)
        if (strncmp(name, boot_id, KERNEL_BOOT_ID_LENGTH) == 0)
            keep_ownership_notes(r, name);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool runs = has_earlier && pthread_create(&thread, NULL, remove_earlier_boots, r) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (runs) {
        pthread_detach(thread);
        return;
    }
    close_scratch_folder(&r->folder);
    free(r);
}

/* The places where the folder of this boot can be. */
struct scratch_places {
    char boot_id[BOOT_ID_SIZE];
    char *state;
    char *agents, *scratch;        /* beside the state folder */
    char *former, *former_scratch; /* in it */
    char *memory; /* It is shorter than `scratch`, because agents put sockets there. */
};

static void scratch_places_fini(struct scratch_places *p)
{
    free(p->state);
    free(p->agents);
    free(p->scratch);
    free(p->former);
    free(p->former_scratch);
    free(p->memory);
}

static int scratch_places_init(struct scratch_places *p, const char *state_dir)
{
    p->state = realpath(state_dir, NULL);
    const int r = p->state ? scratch_read_boot_id(p->boot_id) : -errno;

    if (r < 0)
        return r;
    scratch_boot_suffix(p->state, p->boot_id + KERNEL_BOOT_ID_LENGTH);
    p->agents = text_format("%s.agents", p->state);
    p->scratch = text_format("%s.agents/%s", p->state, p->boot_id);
    p->former = text_format("%s/agents", p->state);
    p->former_scratch = text_format("%s/agents/%s", p->state, p->boot_id);
    p->memory = path_in_memory(p->state, p->boot_id + BOOT_ID_LAST_GROUP);
    return p->agents && p->scratch && p->former && p->former_scratch && p->memory ? 0 : -ENOMEM;
}

/* A directory "agents" without this boot may be the user's own. */
static bool is_former_scratch_in_use(const struct scratch_places *p)
{
    return access(p->former_scratch, F_OK) == 0 || has_scratch_without_suffix(p->state, "/agents");
}

/* Returns whether scratch_choose_memory() has chosen. A full disk has no link that says so. */
static bool is_memory_chosen(const struct scratch_places *p)
{
    char target[PATH_MAX] = "";

    if (readlink(p->scratch, target, sizeof(target) - 1) > 0 && strcmp(target, p->memory) == 0)
        return true;
    return access(p->scratch, F_OK) < 0 && access(p->memory, F_OK) == 0;
}

int scratch_choose_memory(const char *state_dir)
{
    _cleanup_(scratch_places_fini) struct scratch_places p = {0};
    struct statfs run;
    const int r = scratch_places_init(&p, state_dir);

    if (r < 0 || access(p.scratch, F_OK) == 0 || is_former_scratch_in_use(&p))
        return r;
    if (statfs("/run", &run) < 0 || run.f_type != TMPFS_MAGIC)
        return 0;
    return make_folder_in_memory(p.memory);
}

/* Links the folder in memory, for people. */
static void link_scratch_in_memory(const struct scratch_places *p)
{
    if (access(p->scratch, F_OK) == 0)
        return;
    unlink(p->scratch); /* a link whose folder is gone */
    if (symlink(p->memory, p->scratch) < 0)
        log_debug("no_link_to_agents error=%s", log_quote(strerror(errno)));
}

static int report_unusable_scratch(const char *path, int error)
{
    log_error("agents_folder_unusable path=%s error=%s", log_quote(path),
              log_quote(error == -EPERM ? "it belongs to another user, or others can write to it"
                                        : strerror(-error)));
    return error;
}

int scratch_prepare(const char *state_dir, char **ret)
{
    _cleanup_(scratch_places_fini) struct scratch_places p = {0};
    int r = scratch_places_init(&p, state_dir);

    if (r < 0)
        return r;
    const bool has_link = readlink(p.former, (char[1]){0}, 1) > 0;
    /* The state folder may be a disk of its own: then it is used until the next boot. */
    if (!has_link && is_former_scratch_in_use(&p) && rename(p.former, p.agents) < 0 &&
        errno == EXDEV && access(p.former_scratch, W_OK) == 0) {
        *ret = TAKE_PTR(p.former_scratch);
        return 0;
    }
    const bool is_in_memory = is_memory_chosen(&p);
    if (is_in_memory && (r = make_folder_in_memory(p.memory)) < 0)
        return report_unusable_scratch(p.memory, r);
    r = make_trusted_folder(p.agents);
    if (r == 0 && is_in_memory)
        link_scratch_in_memory(&p);
    else if (r == 0)
        r = make_scratch(p.state, p.boot_id, &p.scratch);
    if (r < 0 && !is_in_memory)
        return report_unusable_scratch(p.agents, r);
    if (r == 0 && !has_link && symlink(p.agents, p.former) < 0) /* people look for it there */
        log_debug("no_link_to_agents error=%s", log_quote(strerror(errno)));
    if (r == 0)
        begin_removal(p.agents, p.boot_id);
    *ret = is_in_memory ? TAKE_PTR(p.memory) : TAKE_PTR(p.scratch);
    return 0;
}

void scratch_note_service(const char *scratch)
{
    _cleanup_free_ char *path = text_format("%s/service", scratch);
    char line[16];
    /* Written over in place: on a full disk there is no block for a new file. */
    _cleanup_close_ int fd = path ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    const int size = snprintf(line, sizeof(line), "%-10d\n", (int)getpid());

    if (fd < 0 || pwrite(fd, line, (size_t)size, 0) != size)
        log_debug("service_not_noted error=%s", log_quote(strerror(errno)));
}
