/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/sockios.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include "base/device_claim.h"
#include "disk.h"

#define OPEN_SOCKET_FILE SIOCPROTOPRIVATE /* SIOCUNIXFILE, whose header conflicts with libc's */
#define NO_USE (-1)
#define MAX_NAMED_USERS 8
#define SHELLS "sh ash bash rbash dash ksh ksh93 mksh zsh csh tcsh fish"

/* The kernel keeps 15 bytes of a name. */
#define CLUSTER_DAEMONS                                                                            \
    "clusportd clusport-pacema clusport-remote clusport-notify corosync corosync-qdevic sbd "      \
    "dlm_controld pacemakerd pacemaker-attrd pacemaker-based pacemaker-contr pacemaker-execd "     \
    "pacemaker-fence pacemaker-remot pacemaker-sched"

/* Reads only cached attributes, because the file may be on a dead server. */
static bool stat_cached(int directory, const char *path, struct statx *ret)
{
    return statx(directory, path, AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, ret) == 0;
}

/* Opens the file to which a Unix socket is bound. `link` is /proc/PID/fd/NUMBER. */
static int open_socket_file(pid_t pid, const char *link)
{
    char protocol[32] = "";

    getxattr(link, "system.sockprotoname", protocol, sizeof(protocol) - 1);
    if (!skip_prefix(protocol, "UNIX"))
        return -1;
    _cleanup_close_ int process = pidfd_open(pid, 0);
    _cleanup_close_ int copy = process < 0 ? -1 : pidfd_getfd(process, atoi(basename(link)), 0);
    return copy < 0 ? -1 : ioctl(copy, OPEN_SOCKET_FILE);
}

static int open_process_link(pid_t pid, const char *link)
{
    char start[sizeof("socket:")] = "";

    if (readlink(link, start, sizeof(start) - 1) > 0 && strcmp(start, "socket:") == 0)
        return open_socket_file(pid, link);
    return open(link, O_PATH | O_CLOEXEC);
}

/* Returns the `mount_id` of struct user, or NO_USE, like each find_use function. */
static int find_use_by_link(pid_t pid, const char *link, const struct unmounts *mounts, dev_t block)
{
    _cleanup_close_ int file = open_process_link(pid, link);
    struct statx st;

    if (file < 0)
        return NO_USE;
    const int id = mount_id_of_file(file);
    if (unmounts_have_id(mounts, id))
        return id;
    /* After a lazy unmount no table has the mount. */
    if (block == 0 || !stat_cached(file, "", &st))
        return NO_USE;
    return makedev(st.stx_dev_major, st.stx_dev_minor) == block ? 0 : NO_USE;
}

static int find_use_by_thread(pid_t pid, const char *thread, const char *links,
                              const struct unmounts *mounts, dev_t block)
{
    _cleanup_(globfree) glob_t found = {0};
    char pattern[PATH_MAX];
    int use = NO_USE;

    glob(path_format(pattern, "/proc/%s/{%s}", thread, links), GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && use == NO_USE; i++)
        use = find_use_by_link(pid, found.gl_pathv[i], mounts, block);
    return use;
}

/* Only the numbers of block devices rule a mapping out: overlay and btrfs may show another one. */
static bool may_be_mapping_of(dev_t filesystem, const struct unmounts *mounts, dev_t block)
{
    if (major(filesystem) == 0 || filesystem == block)
        return true;
    for (size_t i = 0; i < mounts->count; i++)
        if (major(mounts->items[i].filesystem) == 0 || mounts->items[i].filesystem == filesystem)
            return true;
    return false;
}

/* A process has hundreds of mappings, and opening them all would take most of a stop's time. */
static int find_use_by_mapping(pid_t pid, const char *thread, const struct unmounts *mounts,
                               dev_t block)
{
    _cleanup_free_ char *line = NULL;
    char path[PATH_MAX];
    int use = NO_USE;

    FILE *maps = fopen(path_format(path, "/proc/%s/maps", thread), "re");
    if (!maps)
        return NO_USE;
    for (size_t size = 0; use == NO_USE && getline(&line, &size, maps) > 0;) {
        unsigned long start, end;
        unsigned high, low;
        if (sscanf(line, "%lx-%lx %*s %*s %x:%x", &start, &end, &high, &low) != 4)
            continue;
        const dev_t filesystem = makedev(high, low);
        if (filesystem == 0 || !may_be_mapping_of(filesystem, mounts, block))
            continue;
        path_format(path, "/proc/%s/map_files/%lx-%lx", thread, start, end);
        use = find_use_by_link(pid, path, mounts, block);
    }
    fclose(maps);
    return use;
}

/* A thread can have directories of its own, and can outlive the main thread. */
static int find_use_by_process(pid_t pid, const struct unmounts *mounts, dev_t block)
{
    _cleanup_(globfree) glob_t threads = {0};
    bool is_first = true;
    char path[PATH_MAX], first;
    int use = NO_USE;

    glob(path_format(path, "/proc/%d/task/*", pid), GLOB_NOSORT, NULL, &threads);
    for (size_t i = 0; i < threads.gl_pathc && use == NO_USE; i++) {
        path_format(path, "%s/exe", threads.gl_pathv[i]);
        if (readlink(path, &first, 1) < 0) /* it has exited, or is the kernel's */
            continue;
        const char *thread = basename(threads.gl_pathv[i]);
        const char *links = is_first ? "cwd,root,exe,fd/*" : "cwd,root";
        use = find_use_by_thread(pid, thread, links, mounts, block);
        if (use == NO_USE && is_first)
            use = find_use_by_mapping(pid, thread, mounts, block);
        is_first = false;
    }
    return use;
}

/* Fills in the user with this `pid`. Returns false if the process cannot be a user. */
static bool identify_disk_user(struct user *u)
{
    if (u->pid == getpid() || !proc_read_stat(u->pid, &u->stat))
        return false;
    u->is_protected =
        u->pid == 1 || u->pid == getppid() || is_word_of(u->stat.name, CLUSTER_DAEMONS);
    /* The agent of another disk visits every file and namespace for a moment, as this one does. */
    return strcmp(u->stat.name, "physical-disk") != 0;
}

struct users users_find(const struct unmounts *mounts, dev_t block)
{
    _cleanup_(proc_list_close) struct proc_list processes = {0};
    struct users all = {0};

    proc_list_open(&processes);
    for (struct user u = {0}; (u.pid = proc_list_next(&processes));) {
        if (!identify_disk_user(&u))
            continue;
        u.mount_id = find_use_by_process(u.pid, mounts, block);
        if (u.mount_id != NO_USE)
            *APPEND(all.items, all.count) = u;
    }
    return all;
}

void users_add_namespace(struct users *all, ino_t id)
{
    _cleanup_(proc_list_close) struct proc_list processes = {0};
    const size_t former_count = all->count;

    proc_list_open(&processes);
    for (struct user u = {0}; (u.pid = proc_list_next(&processes));) {
        if (mount_namespace_of(u.pid) != id || !identify_disk_user(&u))
            continue;
        if (u.is_protected) {
            all->count = former_count;
            return;
        }
        if (!users_find_same(all, &u))
            *APPEND(all->items, all->count) = u;
    }
}

struct user *users_find_same(const struct users *all, const struct user *u)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].pid == u->pid && all->items[i].stat.start_ticks == u->stat.start_ticks)
            return &all->items[i];
    return NULL;
}

/* A shell ignores SIGTSTP when it controls jobs, and not when it runs a script. */
static bool is_interactive_shell(const struct user *u)
{
    _cleanup_(buffer_fini) struct buffer status = {0};

    if (!u->stat.has_terminal || !is_word_of(u->stat.name, SHELLS))
        return false;
    if (proc_read_file(u->pid, "status", &status) < 0)
        return false;
    const char *field = strstr((const char *)status.data, "\nSigIgn:");
    return field && (strtoull(field + strlen("\nSigIgn:"), NULL, 16) & (1ull << (SIGTSTP - 1)));
}

static bool user_descends_from(const struct user *u, pid_t ancestor)
{
    for (struct proc_stat each = u->stat; each.parent != ancestor;)
        if (!proc_read_stat(each.parent, &each))
            return false;
    return true;
}

bool user_is_idle_shell(const struct user *u, const struct users *all)
{
    if (!is_interactive_shell(u))
        return false;
    for (size_t i = 0; i < all->count; i++)
        if (!all->items[i].stat.is_stopped && user_descends_from(&all->items[i], u->pid))
            return false;
    return true;
}

char *users_summarize(const struct users *all)
{
    struct buffer text = {0};

    for (size_t i = 0; i < all->count; i++) {
        const struct user *u = &all->items[i];
        char name[sizeof(u->stat.name)];
        snprintf(name, sizeof(name), "%s", u->stat.name);
        for (char *c = name; *c; c++) /* a process chooses its own name */
            if (iscntrl((unsigned char)*c))
                *c = '?';
        if (i < MAX_NAMED_USERS)
            buffer_printf(&text, "%s%s (%d)", i > 0 ? ", " : "", name, u->pid);
        if (all->count > MAX_NAMED_USERS)
            fprintf(stderr, "user of the disk: %s (%d)\n", name, u->pid);
    }
    if (all->count > MAX_NAMED_USERS)
        buffer_printf(&text, " and %zu more", all->count - MAX_NAMED_USERS);
    return allocated(buffer_append(&text, "", 1) == 0 ? text.data : NULL);
}

void users_fini(struct users *all)
{
    free(all->items);
}

/* Returns 0 for an unknown name. */
static int parse_signal_name(const char *name)
{
    static const char *const names[] = {[SIGHUP] = "HUP",   [SIGINT] = "INT",   [SIGQUIT] = "QUIT",
                                        [SIGABRT] = "ABRT", [SIGKILL] = "KILL", [SIGUSR1] = "USR1",
                                        [SIGUSR2] = "USR2", [SIGALRM] = "ALRM", [SIGTERM] = "TERM",
                                        [SIGCONT] = "CONT"};

    if (skip_prefix(name, "SIG"))
        name += strlen("SIG");
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (names[i] && strcmp(names[i], name) == 0)
            return (int)i;
    return atoi(name);
}

void user_signal(const struct user *u, const char *names, int fallback)
{
    _cleanup_free_ char *list = allocated(strdup(names));
    struct proc_stat now;

    PRE(!u->is_protected);
    if (!proc_read_stat(u->pid, &now) || now.start_ticks != u->stat.start_ticks)
        return;
    for (const char *name = strtok(list, " "); name; name = strtok(NULL, " ")) {
        const int number = parse_signal_name(name);
        kill(u->pid, number > 0 ? number : fallback);
    }
}

/* Each mount claims its device, so an exclusive open proves that there is none. */
bool device_is_mounted(dev_t block, const char *type)
{
    _cleanup_close_ int claim = block_open(block, O_EXCL);

    if (claim >= 0)
        return false;
    const enum superblock superblock = block_find_superblock(block, type);
    if (claim != -EBUSY)
        return superblock == SUPERBLOCK_PRESENT;
    if (superblock == SUPERBLOCK_PRESENT)
        return true;
    /* The claim is that of a program such as fsck, or of an unmount that still writes. */
    _cleanup_(device_openers_fini) struct device_openers all = {0};
    const struct device_opener *program =
        device_openers_list(&all) == 0 ? device_openers_find(&all, block) : NULL;
    if (!program)
        return true;
    if (superblock == SUPERBLOCK_ABSENT)
        return false;
    /* Other types may be mounted beside a reader, and FUSE by a program that writes. */
    return !program->writes || !*type || skip_prefix(type, "fuse");
}
