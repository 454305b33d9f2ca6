/* SPDX-License-Identifier: MIT
 *
 * The floor of `watch --pipe`: sends a line to a command and reads it back, COUNT times.
 * Usage: exchange COUNT COMMAND */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    char line[320]; /* about the size of an event */
    int to[2], from[2];

    if (argc != 3)
        errx(2, "usage: exchange COUNT COMMAND");
    memset(line, 'x', sizeof(line) - 1);
    line[sizeof(line) - 1] = '\n';
    const pid_t pid = pipe(to) == 0 && pipe(from) == 0 ? fork() : -1;
    if (pid == 0 && dup2(to[0], 0) == 0 && dup2(from[1], 1) == 1 && close(to[1]) == 0)
        execlp("sh", "sh", "-c", argv[2], (char *)NULL);
    if (pid <= 0)
        err(1, "cannot start the command");
    close(from[1]);
    for (int left = atoi(argv[1]); left > 0; left--)
        if (write(to[1], line, sizeof(line)) != sizeof(line) ||
            read(from[0], line, sizeof(line)) != sizeof(line))
            errx(1, "the command has not answered with the line");
    close(to[1]);
    return waitpid(pid, NULL, 0) != pid;
}
