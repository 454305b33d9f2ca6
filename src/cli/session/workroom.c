/* SPDX-License-Identifier: MIT */
#include "cli/session/workroom.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/safe_path.h"

/* A child, the keeper, makes the folder and waits for the end of its line to this program. Then it
 * kills the programs and removes the folder. It has a session of its own, so that no signal for
 * this program's process group reaches it. Each program leads a process group, which it tells the
 * keeper before it begins to work. */

#define FOLDER_SIZE 96          /* the path of a socket has at most 107 bytes */
#define LEAST_ROOM (128u << 20) /* a container's /dev/shm has half of that */
#define MAX_PROGRAMS 2
#define REMOVAL_ATTEMPTS 100 /* a program that is being killed may still create a file */

static char workroom_folder[FOLDER_SIZE];
static int keeper_line = -1;
static pid_t keeper, programs[MAX_PROGRAMS];
static size_t program_count;

/* ---- the keeper ---- */

static bool make_folder_in(const char *parent, uint64_t least_room)
{
    _cleanup_free_ char *why = NULL;
    struct statvfs disk;
    /* A colon separates the sockets in CLUSPORT_SOCKET. */
    return parent && *parent == '/' && !strchr(parent, ':') &&
           snprintf(workroom_folder, FOLDER_SIZE, "%s/clusport-XXXXXX", parent) < FOLDER_SIZE &&
           safe_path_check(parent, &why) == 0 && statvfs(parent, &disk) == 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize >= least_room && mkdtemp(workroom_folder);
}

/* The first two places are in memory, so the passwords of a CIB reach no disk. */
static bool make_private_folder(void)
{
    const char *const parents[] = {getenv("XDG_RUNTIME_DIR"), "/dev/shm", getenv("TMPDIR"), "/tmp"};
    for (size_t i = 0; i < 2 * ARRAY_SIZE(parents); i++)
        if (make_folder_in(parents[i % ARRAY_SIZE(parents)],
                           i < ARRAY_SIZE(parents) ? LEAST_ROOM : 0))
            return true;
    return false;
}

static int remove_visited(const char *path, const struct stat *st, int type, struct FTW *at)
{
    remove(path);
    return 0;
}

static void keep_workroom(int line)
{
    pid_t groups[MAX_PROGRAMS + 1];
    size_t count = 0;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    setsid();
    if (!make_private_folder())
        _exit(EXIT_FAILURE);
    send(line, workroom_folder, FOLDER_SIZE, MSG_NOSIGNAL);
    while (recv(line, &groups[count], sizeof(pid_t), 0) == sizeof(pid_t))
        count = MIN(count + 1, (size_t)MAX_PROGRAMS);
    while (count > 0)
        kill(-groups[--count], SIGKILL);
    for (int i = 0; i < REMOVAL_ATTEMPTS && access(workroom_folder, F_OK) == 0; i++)
        nftw(workroom_folder, remove_visited, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    _exit(EXIT_SUCCESS);
}

/* ---- this program ---- */

/* The programs are not waited for before this, so their ids cannot pass to others. */
static void close_workroom(void)
{
    close(keeper_line);
    waitpid(keeper, NULL, 0);
    for (size_t i = 0; i < program_count; i++)
        waitpid(programs[i], NULL, 0);
}

const char *workroom_open(void)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
        return NULL;
    keeper = fork();
    if (keeper == 0) {
        close(ends[0]);
        keep_workroom(ends[1]);
    }
    close(ends[1]);
    keeper_line = ends[0];
    if (keeper < 0)
        return NULL;
    atexit(close_workroom);
    if (recv(keeper_line, workroom_folder, FOLDER_SIZE, 0) == FOLDER_SIZE)
        return workroom_folder;
    errno = EACCES;
    return NULL;
}

int workroom_start(char *const argv[], int input, int output)
{
    const pid_t pid = fork();
    if (pid > 0 && program_count < MAX_PROGRAMS)
        programs[program_count++] = pid;
    if (pid != 0)
        return pid < 0 ? -1 : 0;
    const pid_t group = setsid(); /* as a background job it could not read the terminal */
    if (group > 0 && send(keeper_line, &group, sizeof(group), MSG_NOSIGNAL) == sizeof(group) &&
        dup2(input, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
        setenv("TMPDIR", workroom_folder, 1) == 0)
        execv(argv[0], argv);
    perror(argv[0]);
    _exit(127);
}
