/* SPDX-License-Identifier: MIT */
#include "cli/session/host.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* --host reaches services on other machines: for each host, ssh forwards the socket to one in a
 * private folder. The library chooses among these sockets. Login settings in ssh's configuration,
 * such as RemoteCommand, are overridden, and a LocalForward whose port is taken does no harm. A
 * shell runs ssh, and reconnects without prompts when the connection breaks. When this program
 * ends, ssh and `cat` read end of file, and the shell removes the folder. */

/* The arguments of this script are the folder, the remote socket, the host, and a fourth that is
 * not empty if there are several hosts. Then a silent host must not delay the others for long, and
 * a host that is down is tried again. After a refused login `cat` waits for ten minutes or for this
 * program's end, because many refusals get a machine banned. */
static const char forward[] =
    "trap : INT TERM HUP\n"
    "options=\n"
    "while kill -0 $PPID 2>/dev/null && [ -d \"$1\" ]; do\n"
    "    ssh -T $options ${4:+-o ConnectTimeout=5} -o LogLevel=ERROR \\\n"
    "        -o ExitOnForwardFailure=no -o StreamLocalBindUnlink=yes -o ControlPath=none \\\n"
    "        -o RemoteCommand=none -o PermitLocalCommand=no \\\n"
    "        -o IgnoreUnknown=SessionType,StdinNull,ForkAfterAuthentication \\\n"
    "        -o SessionType=default -o StdinNull=no -o ForkAfterAuthentication=no \\\n"
    "        -o ServerAliveInterval=5 -o ServerAliveCountMax=3 \\\n"
    "        -L \"$1/service:$2\" -- \"$3\" 'echo clusport-ready; cat >/dev/null'\n"
    "    status=$?\n"
    "    exec 2>/dev/null\n"
    "    ! grep -q 'Permission denied' \"$1/errors\" || timeout 600 cat >/dev/null\n"
    /* The subshell takes the SIGPIPE if this program has ended. */
    "    [ $status = 255 ] || [ ! -S \"$1/service\" ] || (echo clusport-no-command)\n"
    "    exec >/dev/null\n"
    "    [ $status != 0 ] || break\n"
    "    if [ -S \"$1/service\" ]; then sleep 1\n"
    "    elif [ -n \"$4\" ]; then sleep 5\n" /* ssh has never connected */
    "    else break; fi\n"
    "    options='-o BatchMode=yes'\n"
    "    [ ! -d \"$1\" ] || exec 2>\"$1/errors\"\n"
    "done\n"
    "rm -rf \"$1\"\n";

/* sshd may run a forced command in place of ours. If that prints something and keeps running, the
 * socket works too. */
#define FORCED_COMMAND_MS 2000

enum host_state { HOST_FORWARDS, HOST_UNREACHABLE, HOST_RUNS_NO_COMMAND };

/* Reads the script's output until it tells how the first login went. ssh listens before it runs the
 * remote command. */
static enum host_state wait_for_ssh_login(int output)
{
    char last[32] = ""; /* the end of the output, which a login script may have begun */
    for (int timeout_ms = -1;;) {
        const int ready = poll(&(struct pollfd){.fd = output, .events = POLLIN}, 1, timeout_ms);
        if (ready == 0)
            return HOST_FORWARDS;
        if (ready < 0 && errno == EINTR)
            continue;
        memmove(last, last + 1, sizeof(last) - 1);
        if (read(output, &last[sizeof(last) - 1], 1) != 1)
            return HOST_UNREACHABLE;
        if (memmem(last, sizeof(last), "clusport-ready", strlen("clusport-ready")))
            return HOST_FORWARDS;
        if (memmem(last, sizeof(last), "clusport-no-command", strlen("clusport-no-command")))
            return HOST_RUNS_NO_COMMAND;
        timeout_ms = FORCED_COMMAND_MS;
    }
}

static pid_t start_ssh_forwarding(const struct cli *cli, const char *folder, const char *host,
                                  int input, int output)
{
    pid_t pid = fork();
    if (pid != 0)
        return pid;
    dup2(input, STDIN_FILENO);
    dup2(output, STDOUT_FILENO);
    execl("/bin/sh", "sh", "-c", forward, "clusport", folder,
          cli->socket ? cli->socket : DEFAULT_SOCKET, host,
          cli_has_several_hosts(cli) ? "several" : "", (char *)NULL);
    _exit(127);
}

/* Forwards the socket of one host, and appends its path to *sockets if it may ever work. Prints why
 * the host cannot be used now, and then returns false. */
static bool forward_host_socket(const struct cli *cli, const char *host, char **sockets)
{
    const char *runtime = getenv("XDG_RUNTIME_DIR");
    char *folder = join_two(runtime && *runtime == '/' ? runtime : "/tmp", "/", "clusport-XXXXXX");
    int input[2], output[2];
    pid_t pid = -1;
    if (!mkdtemp(folder) || pipe2(input, O_CLOEXEC) < 0 || pipe2(output, O_CLOEXEC) < 0)
        cli_fail(cli, 0, "cannot create '%s': %s", folder, strerror(errno));
    else if ((pid = start_ssh_forwarding(cli, folder, host, input[0], output[1])) < 0)
        cli_fail(cli, 0, "cannot start ssh: %s", strerror(errno));
    char *path = join_two(folder, "/", "service");
    if (pid < 0) {
        free(folder);
        free(path);
        return false;
    }
    close(input[0]);
    close(output[1]); /* the other ends stay open as long as this program runs */
    enum host_state state = wait_for_ssh_login(output[0]);
    if (state == HOST_FORWARDS && access(path, F_OK) < 0)
        state = HOST_UNREACHABLE;

    const bool is_one_of_several = cli_has_several_hosts(cli);
    if (state == HOST_FORWARDS || (state == HOST_UNREACHABLE && is_one_of_several)) {
        char *all = formatted_text("%s%s%s", *sockets ? *sockets : "", *sockets ? ":" : "", path);
        free(*sockets);
        *sockets = all;
    } else {
        /* The script makes no further attempt without its folder. */
        close(input[1]);
        unlink(path);
        rmdir(folder);
    }
    free(folder);
    free(path);
    if (state == HOST_FORWARDS)
        return true;
    char *text = formatted_text(
        state == HOST_UNREACHABLE
            ? "cannot reach '%s' by ssh"
            : "ssh logs in to '%s', but the account cannot run commands, as with the shell nologin "
              "or a forced command; give it a shell, or forward the socket with 'ssh -N -L' as "
              "'man clusport-clients' shows",
        host);
    if (is_one_of_several)
        cli_note(cli, "%s", text);
    else
        cli_fail(cli, 0, "%s", text);
    free(text);
    return false;
}

bool cli_has_several_hosts(const struct cli *cli)
{
    return cli->host && strchr(cli->host, ',');
}

/* Logs in to one host after the other, so that ssh's prompts do not mix. */
int cli_connect_host(const struct cli *cli)
{
    const char *list = cli->host;
    if (cli_has_several_hosts(cli) &&
        (*list == ',' || list[strlen(list) - 1] == ',' || strstr(list, ",,") || strstr(list, ", ")))
        return cli_usage(cli,
                         "--host needs names with only a comma between them, as in 'node1,node2'");
    char *hosts = or_exit(strdup(list)), *sockets = NULL;
    bool has_host = false;
    for (char *rest = hosts; rest;)
        has_host |= forward_host_socket(cli, strsep(&rest, ","), &sockets);
    if (sockets)
        setenv("CLUSPORT_SOCKET", sockets, 1);
    free(sockets);
    free(hosts);
    if (!has_host && cli_has_several_hosts(cli))
        cli_fail(cli, 0, "none of the hosts '%s' can be used", list);
    return has_host ? EXIT_DONE : EXIT_ERROR;
}
