/* SPDX-License-Identifier: MIT */
#include "cli/text/hidden_line.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal)
{
    interrupted = signal;
}

char *read_hidden_line(const char *name)
{
    struct termios shown, hidden;
    struct sigaction action = {.sa_handler = on_interrupt}, before; /* Ctrl-C interrupts the read */
    bool is_terminal = tcgetattr(STDIN_FILENO, &shown) == 0;
    sigaction(SIGINT, &action, &before);
    if (is_terminal) {
        hidden = shown;
        hidden.c_lflag &= ~(tcflag_t)ECHO;
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
        fprintf(stderr, "%s: ", name); /* only now, because earlier input is shown and dropped */
    }
    char *line = NULL;
    size_t size = 0;
    ssize_t length = interrupted ? -1 : getline(&line, &size, stdin);
    if (is_terminal) {
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
        fputc('\n', stderr);
    }
    sigaction(SIGINT, &before, NULL);
    if (interrupted)
        raise(SIGINT);
    if (length < 0) {
        free(line);
        return NULL;
    }
    length = (ssize_t)strcspn(line, "\n");
    line[length - (length > 0 && line[length - 1] == '\r')] = '\0'; /* a file from Windows */
    return line;
}
