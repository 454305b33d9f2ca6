/* SPDX-License-Identifier: MIT
 *
 * An OCF agent that costs almost nothing, so that thousands of resources can run. Its files are in
 * the folder that the path of the program begins with: FOLDER/ocf/bench/NAME.
 *
 * As "idle" it starts nothing, and its pid file names the benchmark. As "daemon" it leaves a
 * process and no pid file, so the service has to search for it. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { OCF_SUCCESS, OCF_ERROR, OCF_NOT_RUNNING = 7 };

/* Leaves a `cat` that ends with the benchmark, which holds the other end of the FIFO "alive". */
static int leave_daemon(void)
{
    const pid_t pid = fork();
    if (pid != 0)
        return pid < 0 ? OCF_ERROR : OCF_SUCCESS;
    const int input = open("alive", O_RDONLY | O_NONBLOCK), output = open("/dev/null", O_WRONLY);
    if (setsid() >= 0 && dup2(input, 0) == 0 && fcntl(0, F_SETFL, 0) == 0 && dup2(output, 1) == 1 &&
        dup2(output, 2) == 2)
        execlp("cat", "cat", (char *)NULL);
    return OCF_ERROR;
}

int main(int argc, char **argv)
{
    const char *resource = getenv("OCF_RESOURCE_INSTANCE"), *run_folder = getenv("HA_RSCTMP");
    char mark[PATH_MAX], pid_file[PATH_MAX], own_pid_file[PATH_MAX];
    char *name = strstr(argv[0], "/ocf/bench/");

    if (argc == 2 && strcmp(argv[1], "meta-data") == 0)
        return puts("<resource-agent name=\"bench\"><parameters/><actions/></resource-agent>") < 0;
    if (argc != 2 || !resource || !run_folder || !name)
        return OCF_ERROR;
    const int is_daemon = strcmp(name, "/ocf/bench/daemon") == 0;
    *name = '\0';
    if (chdir(argv[0]) != 0)
        return OCF_ERROR;
    snprintf(mark, sizeof(mark), "marks/%s", resource);
    snprintf(pid_file, sizeof(pid_file), "%s/idle-%s.pid", run_folder, resource);
    snprintf(own_pid_file, sizeof(own_pid_file), "%s/pid", argv[0]);

    if (strcmp(argv[1], "monitor") == 0)
        return access(mark, F_OK) == 0 ? OCF_SUCCESS : OCF_NOT_RUNNING;
    unlink(pid_file);
    if (strcmp(argv[1], "stop") == 0)
        unlink(mark);
    if (strcmp(argv[1], "start") != 0)
        return OCF_SUCCESS;
    if (close(creat(mark, 0600)) != 0)
        return OCF_ERROR;
    return is_daemon ? leave_daemon() : symlink(own_pid_file, pid_file) != 0;
}
