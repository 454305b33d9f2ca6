/* SPDX-License-Identifier: MIT */
#include <jansson.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "agent/definition.h"
#include "agent/process_find.h"
#include "base/macro.h"
#include "base/text.h"
#include "shipped.h"
#include "support/service.h"
#include "support/test.h"
#include "support/threads.h"

/* The types that are shipped, by their own definition files. */

static void test_script(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = shipped("generic-script");
    char path[256], said[256], line[256];

    path_in(f, "script", path);
    path_in(f, "said", said);
    _cleanup_free_ char *script =
        text_format("#!/bin/sh\necho \"$1\" >%s\n[ \"$1\" != IsAlive ]\n", said);
    write_text(path, script);
    set(f, "ScriptFilepath", path);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_PERMISSION);
    chmod(path, 0755);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_true(read_file(said, line, sizeof(line)));
    assert_string_equal(line, "Online");
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    EXPECT_RUN(f, OPERATION_IS_ALIVE, type, AGENT_GENERIC, "IsAlive gave exit code 1");
    remove_notes(f);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_true(read_file(said, line, sizeof(line)));
    assert_string_equal(line, "Offline");
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
}

/* Starts a script whose daemon keeps the agent's output, which is no file under Pacemaker. Returns
 * whether the search finds that daemon, and fails if it finds another process. */
static bool is_daemon_of_script_found(struct agent_fixture *f, const char *daemon)
{
    char path[256], pid_file[256];
    const char *id = strrchr(f->folder, '-') + 1;
    _cleanup_(process_search_fini) struct process_search s = {
        .ocf_path = strdup(built_path("agents")),
        .scratch = strdup(f->folder),
        .resource_id = strdup(id),
        .agent = strdup("clusport:generic-script"),
        .start_began = time(NULL),
        .pidfd = -1};

    path_in(f, "script", path);
    path_in(f, "daemon", pid_file);
    _cleanup_free_ char *script =
        text_format("#!/bin/sh\n%s sh -c 'echo $$ >%s; exec sleep 1000' &\n", daemon, pid_file);
    write_text(path, script);
    chmod(path, 0755);
    _cleanup_free_ char *start =
        text_format("cd %s; rm -f daemon *.online; HA_RSCTMP=. OCF_RESOURCE_INSTANCE=%s "
                    "OCF_RESKEY_script=%s '%s/clusport/generic-script' start >/dev/null 2>&1",
                    f->folder, id, path, s.ocf_path);
    assert_int_equal(system(start), 0);
    const pid_t pid = read_pid_at(pid_file);
    s.start_ended = time(NULL);
    process_search_run(&s);
    kill(pid, SIGKILL);
    assert_true(is_gone(pid));
    if (s.pidfd >= 0)
        assert_int_equal(s.pid, pid);
    return s.pidfd >= 0;
}

static void test_only_the_daemon_of_a_script_is_watched(void **state)
{
    assert_true(is_daemon_of_script_found(*state, ""));
    assert_false(is_daemon_of_script_found(*state, "env -i"));
}

static void test_network_name(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = shipped("network-name");

    set(f, "Name", "not a name");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_NOT_CONFIGURED);
    set(f, "Name", "FILES-1");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_NOT_RUNNING);
}

/* Pacemaker calls an agent whatever its type requires. */
static void test_missing_properties(void **state)
{
    struct agent_fixture *f = *state;

    EXPECT_RUN(f, OPERATION_START, shipped("network-name"), AGENT_NOT_CONFIGURED,
               "Name is not set");
    EXPECT_RUN(f, OPERATION_START, shipped("ip-address"), AGENT_NOT_CONFIGURED,
               "Address is not set");
    EXPECT_RUN(f, OPERATION_START, shipped("file-share"), AGENT_NOT_CONFIGURED, "Path is not set");
    EXPECT_RUN(f, OPERATION_START, shipped("physical-disk"), AGENT_NOT_CONFIGURED,
               "Device is not set");
    set(f, "Device", "LABEL=none");
    EXPECT_RUN(f, OPERATION_START, shipped("physical-disk"), AGENT_NOT_CONFIGURED,
               "Directory is not set");
    assert_int_equal(run(f, OPERATION_STOP, shipped("physical-disk")), AGENT_OK);
}

/* Another test on this machine may have a disk, too. */
static const char *disk_label(const struct agent_fixture *f)
{
    return f->folder + strlen(f->folder) - 6;
}

/* Makes a disk from a new file. Returns its device, or NULL with the reason printed when this machine has no loop devices. */
static char *make_loop(const struct agent_fixture *f, const char *file)
{
    char command[600];
    char *out = NULL, *error = NULL;

    snprintf(command, sizeof(command),
             "cd %s && truncate -s 16M %s && mkfs.ext4 -q -L %s %s && losetup -f --show %s",
             f->folder, file, disk_label(f), file, file);
    if (run_program((const char *const[]){"sh", "-c", command, NULL}, &out, &error) == 0) {
        out[strcspn(out, "\n")] = '\0';
    } else {
        printf("no loop device: %s\n", error);
        free(out);
        out = NULL;
    }
    free(error);
    return out;
}

static void remove_loop(char *device)
{
    char command[128];

    snprintf(command, sizeof(command), "losetup -d %s", device);
    if (system(command) != 0)
        printf("left behind: %s\n", device);
    free(device);
}

static char *disk_device, disk_folder[256], *other_device; /* for the teardown */

/* The kernel keeps a loop device while any program of the machine has it open, as blkid does for a moment. */
static void remove_other_disk(const struct agent_fixture *f)
{
    char command[400];

    remove_loop(TAKE_PTR(other_device));
    snprintf(command, sizeof(command), "losetup -j %s/other | grep -q .", f->folder);
    WAIT_WHILE(system(command) == 0);
}

static int disk_teardown(void **state)
{
    if (disk_folder[0])
        umount2(disk_folder, MNT_DETACH);
    if (other_device)
        remove_loop(other_device);
    if (disk_device)
        remove_loop(TAKE_PTR(disk_device));
    return agent_fixture_teardown(state);
}

static bool uses_folder(pid_t pid, const char *folder)
{
    char path[64], target[256];
    snprintf(path, sizeof(path), "/proc/%d/cwd", (int)pid);
    ssize_t n = readlink(path, target, sizeof(target) - 1);
    return n > 0 && (size_t)n == strlen(folder) && memcmp(target, folder, (size_t)n) == 0;
}

static pid_t start_user_of(const char *folder)
{
    const pid_t user = fork();
    if (user == 0) {
        if (chdir(folder) == 0)
            execlp("sleep", "sleep", "1000", NULL);
        _exit(127);
    }
    REPEAT_WHILE (!uses_folder(user, folder))
        assert_int_equal(waitpid(user, NULL, WNOHANG), 0);
    return user;
}

static void test_physical_disk(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = shipped("physical-disk");
    struct stat above, inside;

    disk_device = make_loop(f, "disk");
    if (!disk_device)
        skip();
    path_in(f, "mounted", disk_folder);
    assert_int_equal(mkdir(disk_folder, 0755), 0);
    set(f, "Device", disk_device);
    set(f, "Directory", disk_folder);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(stat(f->folder, &above), 0);
    assert_int_equal(stat(disk_folder, &inside), 0);
    assert_true(above.st_dev != inside.st_dev);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_IS_ALIVE, type), AGENT_OK);
    assert_int_equal(f->checks, 0);
    /* As the kernel does it after an error. */
    assert_int_equal(mount(NULL, disk_folder, NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "has become read-only"));
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    set(f, "Options", "ro");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    set(f, "Options", "");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(umount(disk_folder), 0);
    await_check(f, 0);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_NOT_RUNNING);
    assert_non_null(strstr(f->detail, "is no longer mounted"));
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    remove_notes(f);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(stat(disk_folder, &inside), 0);
    assert_true(above.st_dev == inside.st_dev);

    char label[32];
    snprintf(label, sizeof(label), "LABEL=%s", disk_label(f));
    set(f, "Device", label);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_IS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    other_device = make_loop(f, "other");
    assert_non_null(other_device);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_NOT_INSTALLED);
    assert_non_null(strstr(f->detail, "several disks have LABEL="));
    assert_non_null(strstr(f->detail, other_device));
    remove_other_disk(f);
    set(f, "Device", "LABEL=no-such-disk");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_NOT_INSTALLED);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);

    /* A program that has nothing to do with the cluster, such as a shell. */
    set(f, "Device", label);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    const pid_t user = start_user_of(disk_folder);
    set(f, "EndProcesses", "false");
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "stays mounted, because these programs use it: sleep ("));
    assert_int_equal(waitpid(user, NULL, WNOHANG), 0);
    set(f, "EndProcesses", "true");
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_non_null(strstr(f->detail, "and were terminated: sleep ("));
    assert_int_equal(waitpid(user, NULL, 0), user);

    /* After a start that mounted nothing, all programs of the machine are on the file system of the folder. */
    set(f, "FSType", "xfs");
    set(f, "EndProcesses", "false");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "is ext4; set FSType=ext4"));
    EXPECT_RUN(f, OPERATION_STOP, type, AGENT_OK, "");
    set(f, "FSType", "ext4");
    set(f, "EndProcesses", "true");

    /* A mount that the cluster has not made stays. */
    assert_int_equal(mount("none", disk_folder, "tmpfs", 0, NULL), 0);
    set(f, "Device", disk_device);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "is mounted at"));
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(umount(disk_folder), 0);

    /* The stop would unmount the device there too. */
    assert_int_equal(mount(disk_device, disk_folder, "ext4", 0, NULL), 0);
    set(f, "Directory", f->folder);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_NOT_CONFIGURED);
    assert_non_null(strstr(f->detail, "is mounted already, at"));
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(umount(disk_folder), 0);
}

/* The stop of sda1 unmounts sda1 everywhere, and leaves sda10 mounted. */
static void test_disks_with_similar_names(void **state)
{
    static const char *const suffixes[] = {"0", "-part1"};
    struct agent_fixture *f = *state;
    const char *type = shipped("physical-disk");
    char bound[256], others[ARRAY_SIZE(suffixes)][256], name[64];

    disk_device = make_loop(f, "disk");
    if (!disk_device)
        skip();
    path_in(f, "mounted", disk_folder);
    set(f, "Device", disk_device);
    set(f, "Directory", disk_folder);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    path_in(f, "bound", bound);
    assert_int_equal(mkdir(bound, 0755), 0);
    assert_int_equal(mount(disk_folder, bound, NULL, MS_BIND, NULL), 0);
    for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++) {
        snprintf(name, sizeof(name), "%s%s", disk_device, suffixes[i]);
        path_in(f, suffixes[i], others[i]);
        assert_int_equal(mkdir(others[i], 0755), 0);
        assert_int_equal(mount(name, others[i], "tmpfs", 0, NULL), 0);
    }
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_true(umount(disk_folder) < 0 && errno == EINVAL);
    assert_true(umount(bound) < 0 && errno == EINVAL);
    for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
        assert_int_equal(umount(others[i]), 0);
}

/* Returns a folder with a file system of its own, so that a mistaken stop ends no other programs than the test's. */
static const char *mount_parent(struct agent_fixture *f)
{
    static char parent[256];

    path_in(f, "parent", parent);
    assert_int_equal(mkdir(parent, 0755), 0);
    if (mount("none", parent, "tmpfs", 0, NULL) < 0) {
        printf("no mounts: %s\n", strerror(errno));
        skip();
    }
    return parent;
}

/* Checks that a stop ends and names the user of the resource's folder, and leaves that of another one. */
static void stop_beside_user_of(struct agent_fixture *f, const char *other_folder)
{
    const char *type = shipped("physical-disk");
    char expected[64];

    set(f, "Directory", disk_folder);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    const pid_t other = start_user_of(other_folder), user = start_user_of(disk_folder);
    const int code = run(f, OPERATION_STOP, type);
    const bool has_other_ended = waitpid(other, NULL, WNOHANG) != 0;
    kill(other, SIGKILL);
    waitpid(other, NULL, 0);
    assert_false(has_other_ended);
    assert_int_equal(code, AGENT_OK);
    assert_int_equal(waitpid(user, NULL, 0), user);
    snprintf(expected, sizeof(expected), "and were terminated: sleep (%d)", (int)user);
    assert_non_null(strstr(f->detail, "and were terminated: "));
    assert_string_equal(strstr(f->detail, "and were terminated: "), expected);
}

static void test_folder_with_a_blank(void **state)
{
    struct agent_fixture *f = *state;
    const char *parent = mount_parent(f);
    char first_word[256];

    path_in(f, "parent/my", first_word);
    path_in(f, "parent/my data", disk_folder);
    assert_int_equal(mkdir(first_word, 0755), 0);
    set(f, "Device", "none");
    set(f, "FSType", "tmpfs");
    stop_beside_user_of(f, parent);
    assert_int_equal(umount(parent), 0);
}

static void test_bind_mount(void **state)
{
    struct agent_fixture *f = *state;
    const char *parent = mount_parent(f);

    path_in(f, "mounted", disk_folder);
    set(f, "Device", parent);
    set(f, "FSType", "none");
    set(f, "Options", "bind");
    stop_beside_user_of(f, parent);
    assert_int_equal(umount(parent), 0);
}

/* The cache of findfs names a device for two more seconds, whatever it holds by then. */
static void test_disk_that_has_just_left(void **state)
{
    struct agent_fixture *f = *state;
    char label[32], command[128];

    other_device = make_loop(f, "other");
    if (!other_device)
        skip();
    snprintf(label, sizeof(label), "LABEL=%s", disk_label(f));
    snprintf(command, sizeof(command), "findfs %s >/dev/null 2>&1", label);
    WAIT_WHILE(system(command) != 0);
    remove_other_disk(f);
    path_in(f, "mounted", disk_folder);
    set(f, "Device", label);
    set(f, "Directory", disk_folder);
    assert_int_equal(run(f, OPERATION_START, shipped("physical-disk")), AGENT_NOT_INSTALLED);
    assert_non_null(strstr(f->detail, "no disk has LABEL="));
}

static void test_file_share(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = shipped("file-share");
    char folder[300];

    /* The exports are listed in files here, which are the test's own. */
    if (unshare(CLONE_NEWNS) < 0) {
        printf("no mounts of its own: %s\n", strerror(errno));
        skip();
    }
    assert_int_equal(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    assert_int_equal(mount("none", "/var/lib/nfs", "tmpfs", 0, NULL), 0);
    assert_int_equal(system("touch /var/lib/nfs/etab"), 0);
    assert_int_equal(mount("none", "/proc/fs", "tmpfs", 0, NULL),
                     0); /* whether the kernel has nfsd or not */
    assert_int_equal(system("mkdir /proc/fs/nfsd && touch /proc/fs/nfsd/unlock_filesystem"), 0);
    write_text("/proc/fs/nfsd/threads", "8\n");
    snprintf(folder, sizeof(folder), "%s/it's \\my\tdata", f->folder);
    assert_int_equal(mkdir(folder, 0755), 0);
    set(f, "Path", folder);
    set(f, "FileSystemId", "017");
    set(f, "Clients", "192.0.2.0/24 2001:db8::/32 [2001:db8:1::1] no-such-host.invalid");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "is exported to 3 of 4 clients"));
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(system("! grep -q fsid=17 /var/lib/nfs/etab"), 0);
    set(f, "Clients", "192.0.2.0/24 *.example");
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(system("test $(grep -c 'my.*fsid=17' /var/lib/nfs/etab) = 2"), 0);

    set(f, "Path", f->folder);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "the file system id 17 is that of"));

    set(f, "Path", folder);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(system("grep -qx \"/.*/it's\\\\\\\\040\\\\\\\\134my\\\\\\\\011data\" "
                            "/proc/fs/nfsd/unlock_filesystem"),
                     0);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_NOT_RUNNING);
    assert_int_equal(system("! grep -q fsid=17 /var/lib/nfs/etab"), 0);
    assert_int_equal(rmdir(folder), 0);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_NOT_INSTALLED);
    assert_int_equal(umount("/proc/fs"), 0);
    assert_int_equal(umount("/var/lib/nfs"), 0);
}

static bool has_address(const char *address)
{
    char command[128];

    snprintf(command, sizeof(command), "ip -o addr show | grep -qw '%s'", address);
    return system(command) == 0;
}

static void test_ip_address(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = shipped("ip-address");

    if (unshare(CLONE_NEWNET) < 0) {
        printf("no network namespace of its own: %s\n", strerror(errno));
        skip();
    }
    assert_int_equal(system("ip link add clus0 type veth peer name far0 && ip link set clus0 up && "
                            "ip link set far0 up && ip link set lo up"),
                     0);
    set(f, "Address", "192.0.2.7/24");
    EXPECT_RUN(f, OPERATION_START, type, AGENT_GENERIC,
               "no network of this machine includes 192.0.2.7; with Device and "
               "SubnetMask it starts anyway");
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    set(f, "Device", "clus0");
    set(f, "Address", "192.0.2.700");
    EXPECT_RUN(f, OPERATION_START, type, AGENT_NOT_CONFIGURED, "not an IP address: '192.0.2.700'");
    set(f, "Address", "192.0.2.7/24");
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_true(has_address("192.0.2.7/24"));
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(f->checks, 0);
    assert_int_equal(system("ip addr del 192.0.2.7/24 dev clus0"), 0);
    await_check(f, 0);
    assert_int_not_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_string_equal(
        f->detail,
        "this machine no longer has 192.0.2.7; something else than the cluster has removed it");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(f->checks, 1);
    remove_notes(f);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(system("ip link set far0 down"), 0); /* as if the cable was pulled */
    await_check(f, 1);
    EXPECT_RUN(f, OPERATION_LOOKS_ALIVE, type, AGENT_NOT_RUN,
               "the network interface clus0 has no carrier");
    /* A short interruption is no failure. */
    assert_int_equal(begin(f, OPERATION_LOOKS_ALIVE, type, 0), 0);
    assert_int_equal(system("ip link set far0 up"), 0);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_OK);
    await_watched(f, "address 192.0.2.7/24");
    assert_int_equal(system("ip addr del 192.0.2.7/24 dev clus0"), 0);
    await_check(f, 2);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_false(has_address("192.0.2.7/24"));

    /* An address that the machine has without the cluster stays. */
    assert_int_equal(system("ip addr add 192.0.2.7/24 dev clus0"), 0);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "already has 192.0.2.7, on clus0"));
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_true(has_address("192.0.2.7/24"));
}

/* Starts a process with a network of its own, as another machine has it. */
static pid_t start_machine(void)
{
    int ready[2];
    char byte;

    assert_return_code(pipe(ready), errno);
    pid_t pid = fork();
    if (pid == 0) {
        if (unshare(CLONE_NEWNET) < 0 || write(ready[1], "", 1) != 1)
            _exit(1);
        pause();
        _exit(0);
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return pid;
}

static void test_ip_address_of_another_machine(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = shipped("ip-address");
    char command[512];

    if (unshare(CLONE_NEWNET) < 0) {
        printf("no network namespace of its own: %s\n", strerror(errno));
        skip();
    }
    pid_t other = start_machine();
    snprintf(command, sizeof(command),
             "ip link add clus0 type veth peer name far0 netns %d && ip link set clus0 up && "
             "nsenter --net --target %d sh -c 'ip link set far0 up && ip addr add 192.0.2.7/24 dev "
             "far0 && "
             "ip addr add 2001:db8::7/64 dev far0 nodad'",
             (int)other, (int)other);
    assert_int_equal(system(command), 0);
    set(f, "Device", "clus0");
    set(f, "Address", "2001:db8::7/64");
    EXPECT_RUN(f, OPERATION_START, type, AGENT_GENERIC, "another machine has 2001:db8::7");
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    set(f, "Address", "192.0.2.7/24");
    set(f, "DetectConflict", "true");
    EXPECT_RUN(f, OPERATION_START, type, AGENT_GENERIC, "another machine has 192.0.2.7");
    assert_false(has_address("192.0.2.7/24"));
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    kill(other, SIGKILL);
    assert_int_equal(waitpid(other, NULL, 0), other);
}

static void test_anchor_of_a_group(void **state)
{
    static const char type[] = "{\"agent\": \"ocf:clusport:group\"}";
    struct agent_fixture *f = *state;

    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_IS_ALIVE, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
}

/* Each file is what both the model and the runner expect, and names an agent that can be found. */
static void test_every_definition(void **)
{
    static const char *const files[] = {"file-share",      "generic-application", "generic-script",
                                        "generic-service", "ip-address",          "network-name",
                                        "physical-disk"};
    struct property_table none = {0};
    char ocf_path[1024];

    snprintf(ocf_path, sizeof(ocf_path), "%s:/usr/lib/ocf/resource.d", built_path("agents"));
    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        struct model *model = model_create();
        struct model_output out = {0};
        const char *text = shipped(files[i]);
        _cleanup_(definition_fini) struct definition d = {0};
        _cleanup_free_ char *path = NULL, *obstacle = NULL;
        const struct change_actor actor = {.node = "n", .program = "test"};
        const struct model_command inputs[] = {
            {.kind = COMMAND_FORM_CLUSTER, .new_id = "c0", .name = "c"},
            {.kind = COMMAND_DEFINE_TYPE, .data = text, .size = strlen(text)}};

        assert_int_equal(definition_resolve(text, &none, &d), 0);
        if (strcmp(d.agent, "systemd:") != 0)
            assert_int_equal(agent_find(&(struct agent_options){.ocf_path = ocf_path}, d.agent,
                                        &path, &obstacle),
                             0);
        model_begin(model, 1, &actor, &out);
        for (size_t k = 0; k < ARRAY_SIZE(inputs); k++)
            assert_int_equal(model_apply(model, &inputs[k]), 0);
        assert_int_equal(model_end(model), 0);
        assert_int_equal(map_count(model_objects(model, OBJECT_RESOURCE_TYPE)), 1);
        model_output_fini(&out);
        model_destroy(model);
    }
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, agent_fixture_setup, agent_fixture_teardown)
#define DISK_CASE(f) cmocka_unit_test_setup_teardown(f, agent_fixture_setup, disk_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_script),
        CASE(test_only_the_daemon_of_a_script_is_watched),
        CASE(test_network_name),
        CASE(test_missing_properties),
        CASE(test_anchor_of_a_group),
        DISK_CASE(test_physical_disk),
        DISK_CASE(test_disk_that_has_just_left),
        DISK_CASE(test_disks_with_similar_names),
        DISK_CASE(test_folder_with_a_blank),
        DISK_CASE(test_bind_mount),
        CASE(test_ip_address),
        CASE(test_ip_address_of_another_machine),
        CASE(test_file_share),
        CASE(test_every_definition),
    };

    /* This hides our mounts, too. Another test's new namespace would keep a copy of them, and so the disk busy. */
    hide_other_processes();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
