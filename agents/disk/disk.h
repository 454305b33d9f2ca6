/* SPDX-License-Identifier: MIT */
#ifndef AGENTS_DISK_H
#define AGENTS_DISK_H

#include <libmount.h>
#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/buffer.h"
#include "base/macro.h"
#include "base/proc.h"

/* This is the OCF agent of a Physical Disk; clusport-disk(7) says what it promises. Each file calls
 * only those that are declared above it here. */

enum {
    OCF_SUCCESS = 0,
    OCF_ERR_GENERIC = 1,
    OCF_ERR_UNIMPLEMENTED = 3,
    OCF_ERR_INSTALLED = 5,  /* Pacemaker tries another node */
    OCF_ERR_CONFIGURED = 6, /* Pacemaker tries no other node */
    OCF_NOT_RUNNING = 7,
    OCF_DEGRADED = 190, /* the resource stays online */
};

#define UDEV_DATABASE "/run/udev/data"
#define TYPE_SIZE 64 /* size of the name of a file system type */

/* ---- util.c ---- */

/* Prints the reason for a result, and returns `code`. */
int because(int code, const char *format, ...) _printf_(2, 3);
/* Returns the result of an allocation, or exits if that has failed. */
void *allocated(void *memory);
/* Appends to an array, and returns the new item with all bytes zero. */
#define APPEND(items, count)                                                                       \
    ({                                                                                             \
        (items) = allocated(reallocarray((items), (count) + 1, sizeof(*(items))));                 \
        memset(&(items)[count], 0, sizeof(*(items)));                                              \
        &(items)[(count)++];                                                                       \
    })
/* Returns `ret`. A path that is too long becomes "", which names no file. */
char *path_format(char ret[PATH_MAX], const char *format, ...) _printf_(2, 3);
bool path_is_below(const char *path, const char *directory);
bool path_is_same_file(const char *a, const char *b);
int path_create_directories(const char *path); /* returns 0 or -errno */
bool path_read_line(const char *path, char ret[PATH_MAX]);
/* Returns the rest of the string, or NULL if it has another beginning. */
const char *skip_prefix(const char *string, const char *prefix);
bool is_word_of(const char *word, const char *words); /* spaces separate the words */
/* Returns the exit code of a child, or 128 and its signal. */
int program_wait(pid_t pid);
/* Runs a program, and returns its exit code or 127. It always returns the malloc'ed output. */
int program_run(const char *const argv[], char **output);

/* ---- parameters.c ---- */

enum disk_kind {
    DISK_BLOCK, /* a block device or an image */
    DISK_BIND,
    DISK_DEVICELESS, /* a network file system, tmpfs and the like */
};

/* A missing string is "". */
struct disk {
    const char *instance, *notes_directory;
    const char *device, *directory, *fstype, *options;
    const char *run_fsck, *statusfile_prefix, *term_signals, *kill_signals;
    const char *clone_number;
    enum disk_kind kind;
    unsigned long flags; /* the MS_ flags among the options */
    int check_level;
    int timeout_ms; /* 0 if the caller has set none */
    bool is_poll, is_clone, is_run_by_pacemaker;
    bool may_end_processes, may_be_cloned, stops_fast, ignores_writers;
};

struct disk disk_read_parameters(void);
int disk_validate(const struct disk *d);
int disk_print_metadata(void);

/* ---- block.c: block devices. A name is the kernel's, such as "dm-3". ---- */

dev_t block_number(const char *path); /* returns 0 for anything but a block device */
/* Finds the node in /dev. Returns false if there is none. */
bool block_find_path(dev_t device, char ret[PATH_MAX]);
int block_open(dev_t device, int flags); /* returns a descriptor or -errno */
int block_read_start(dev_t device);      /* bypasses the cache; returns 0 or -errno */
/* Reads in a child, which is left behind if the device hangs. */
bool block_answers_soon(const char *name);
bool block_is_write_protected(dev_t device);
/* Asks sysfs whether the device is mounted. Only some types of file systems appear there. */
enum superblock { SUPERBLOCK_UNKNOWN, SUPERBLOCK_ABSENT, SUPERBLOCK_PRESENT };
enum superblock block_find_superblock(dev_t device, const char *type);
bool block_is_loop_of(dev_t device, const char *image);
bool block_is_stacked_on(const char *upper_name, const char *lower_name);
bool block_is_snapshot_of(const char *name, const char *origin_name);

/* ---- mounts.c: the mount table. No function waits for a mounted file system. ---- */

struct mount {
    int id, parent_id;
    dev_t filesystem; /* the number of the superblock, which all its mounts share */
    const char *source, *root, *target, *type;
    struct libmnt_fs *entry;
};

struct mounts {
    struct mount *items, *end;
    struct libmnt_table *table;
};

/* A mount point, as a path within its file system. Unlike the path in a mount table, that is the
 * same in all namespaces, and below each bind of a parent directory. */
struct mount_place {
    dev_t filesystem;
    char path[PATH_MAX];
};

bool mounts_parse(int mountinfo, struct mounts *ret); /* closes the file; accepts -1 */
struct mounts mounts_read(void);                      /* of this namespace; exits on failure */
void mounts_fini(struct mounts *all);
const struct mount *mounts_find_id(const struct mounts *all, int id);
const struct mount *mounts_find_target(const struct mounts *all, const char *target);
/* Spells a path as the table does. The path need not exist. The result is "" if it cannot be a
 * disk's mount point: the root, a loop of links, or a path that is empty or too long. */
void mounts_resolve_path(const struct mounts *all, const char *path, char ret[PATH_MAX]);
dev_t mount_block_device(const struct mount *m); /* returns 0 if it has none */
/* Finds the path within the mount's file system. Returns false if `path` is outside the mount. */
bool mount_translate_path(const struct mount *m, const char *path, char ret[PATH_MAX]);
/* Returns false for the root, whose parent is not in the table. */
bool mount_find_place(const struct mounts *all, const struct mount *m, struct mount_place *ret);
bool mount_is_writable(const struct mount *m);
/* Returns a descriptor of our /proc. After one call it works in other namespaces too. */
int own_proc_directory(void);
int mount_id_of_file(int fd); /* returns -1 on failure, like the next */
int mount_id_of_path(const char *path);

/* ---- lookup.c: from the parameter Device to a device ---- */

/* Returns 0, -ENOENT, or -ENOTUNIQ with the paths of all devices that it could mean. */
int lookup_device(const char *device, char ret[PATH_MAX]);
bool lookup_is_tag(const char *device);
/* Returns whether the parameter names this block device. It searches no disks. */
bool lookup_matches(const char *device, dev_t block);
void lookup_format(const char *path, char ret[TYPE_SIZE]); /* "" if it has none */

/* ---- note.c: what the cluster has mounted ---- */

struct note {
    bool exists;
    bool has_details;   /* without them only `type` is set, from the parameters */
    int64_t mounted_ns; /* time at which the details were written */
    dev_t filesystem;
    dev_t block; /* the device that the resource owns, or 0 */
    char type[TYPE_SIZE], device[PATH_MAX], directory[PATH_MAX];
};

char *note_path(const struct disk *d, char ret[PATH_MAX]);
void note_read(const struct disk *d, struct note *ret);
int note_create(const struct disk *d); /* returns 0 or -errno */
void note_record_mount(const struct disk *d, const struct mount *m);
bool note_expects_writes(const struct disk *d);
void note_remove(const struct disk *d);
bool disk_names_mount(const struct disk *d, const struct mount *m);
/* Returns the resource's mount at the directory, even a hidden one, or NULL. This and the next
 * function leave out what another resource has mounted since. */
const struct mount *note_find_mount(const struct disk *d, const struct note *n,
                                    const struct mounts *all, const char *directory);
/* Returns the block device that a stop has to free, or 0. `ours` is NULL if the mount is gone. */
dev_t note_find_block_device(const struct disk *d, const struct note *n, const struct mounts *all,
                             const struct mount *ours);

/* ---- unmount.c: the mounts that a stop removes, in all namespaces ---- */

struct mount_namespace {
    ino_t id;
    pid_t process; /* one of its processes */
    const struct mounts *mounts;
};

ino_t mount_namespace_of(pid_t process); /* returns 0 if the process has exited */
/* Reads the whole table, also if the process is in a chroot. It changes to the directory "/". */
bool mounts_read_namespace(pid_t process, struct mounts *ret);
/* Visits each namespace that has a process, except ours. */
void namespaces_visit_others(void (*visit)(const struct mount_namespace *n, void *data),
                             void *data);

struct unmount {
    int id;
    dev_t filesystem;
    pid_t process; /* a process in its namespace; 0 for our namespace */
    char *target;
    bool must_be_private, needs_force;
    bool has_bystander; /* a mount that stays has the same superblock */
};

/* A mount precedes the one that it is mounted on. */
struct unmounts {
    struct unmount *items;
    size_t count;
};

/* Lists all mounts of `block`, or if that is 0, `ours` and the copies that propagation has made.
 * The mounts below them are included. */
struct unmounts unmounts_list(const struct mounts *own, const struct mount *ours, dev_t block,
                              bool in_all_namespaces);
/* Lists what other namespaces, even private ones, have inherited of a bind mount. */
struct unmounts unmounts_list_copies(const struct mounts *own, const struct mount *ours);
bool unmounts_have_id(const struct unmounts *list, int id);
/* Leaves busy mounts. Forcing a network mount aborts the requests of all mounts of its superblock,
 * so with a bystander that is done only as the last resort. */
void unmounts_run(const struct unmounts *list, bool is_last_resort);
void unmounts_fini(struct unmounts *list);
/* Replaces a directory by an equal one. The kernel then detaches what other namespaces have mounted
 * on it, even where umount(2) cannot. */
void unmount_by_replacing(const char *directory);

/* ---- users.c: the processes that keep mounts busy ---- */

struct user {
    pid_t pid;
    struct proc_stat stat;
    int mount_id; /* 0 if the number of the device has identified the user */
    bool is_protected;
    int64_t hung_up_ms; /* time at which an idle shell got SIGHUP, or 0 */
};

struct users {
    struct user *items;
    size_t count;
};

struct users users_find(const struct unmounts *mounts, dev_t block);
/* Adds all processes of a namespace, unless one is protected: then it is a part of the node. */
void users_add_namespace(struct users *all, ino_t id);
struct user *users_find_same(const struct users *all, const struct user *u); /* or NULL */
/* Returns whether this is an interactive shell, and none of its running jobs is among the users. */
bool user_is_idle_shell(const struct user *u, const struct users *all);
/* Returns the malloc'ed "bash (4711), less (4712)". Of many it names a few, and logs all. */
char *users_summarize(const struct users *all);
void users_fini(struct users *all);
/* Sends the named signals, and `fallback` in place of an unknown one. */
void user_signal(const struct user *u, const char *names, int fallback);
/* Returns whether the device is mounted in any namespace, or after a lazy unmount in none. */
bool device_is_mounted(dev_t block, const char *type);

/* ---- containers.c: the namespaces whose processes are users even without an open file ---- */

struct container_search {
    const struct mounts *original; /* our table at the beginning of the stop */
    const char *directory;
    dev_t block;
    bool includes_holders; /* not only volumes count, but also inherited copies and overlays */
    struct users *users;
};

void containers_add_users(struct container_search search);

/* ---- container_name.c ---- */

/* Returns the malloc'ed name that podman or Docker has given it, or else that of a process. */
char *container_name(const struct mount_namespace *n, const struct mounts *own);

/* ---- beneath.c: the containers that have the directory beneath the disk ---- */

/* Returns OCF_DEGRADED with their names as the reason, or OCF_SUCCESS. It never fails. */
int beneath_check_containers(const struct disk *d, const struct mount *ours);

/* ---- last_owner.c: the node on which the disk was last online ---- */

/* Returns the malloc'ed "e2fsck (4711) holds the device exclusively on node1". Returns NULL if no
 * process there does, and also without an answer. */
char *last_owner_find_holder(const struct disk *d);

/* ---- monitor.c, start.c, stop.c: the actions, which return an OCF code ---- */

int disk_check_mount(const struct disk *d, const struct mounts *all, const struct mount *ours);
int disk_monitor(const struct disk *d);
int disk_start(const struct disk *d);
int disk_stop(const struct disk *d);

#endif
