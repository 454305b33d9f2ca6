/* SPDX-License-Identifier: MIT */
#include "cli/session/from.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/paths.h"
#include "cli/session/connection.h"
#include "cli/session/own_program.h"
#include "cli/session/reconstruction.h"
#include "cli/session/workroom.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

#define OWN_INPUTS "/var/lib/pacemaker/pengine"

/* ---- the option ---- */

bool is_from_option(const char *argument)
{
    return strcmp(argument, "--from") == 0 || strncmp(argument, "--from=", strlen("--from=")) == 0;
}

int refuse_from_option(const struct cli *cli)
{
    return cli_usage(cli, "'--from' is not understood here; only " FROM_COMMANDS " read files");
}

static int refuse_other_cluster(const struct cli *cli)
{
    const char *other = cli->name     ? "--cluster"
                        : cli->host   ? "--host"
                        : cli->socket ? "--socket"
                        : cli->state  ? "--state"
                                      : NULL;
    return other ? cli_usage(cli, "--from and %s cannot be combined", other) : 0;
}

/* A pattern of the shell gives one --from several words. No name in Pacemaker has a slash, so the
 * words that have one are paths. */
static void take_further_paths(struct cli *cli, int argc, char **argv, int *at)
{
    while (*at + 1 < argc && *argv[*at + 1] != '-' && strchr(argv[*at + 1], '/'))
        cli->files[cli->file_count++] = argv[++*at];
    const char *next = *at + 1 < argc ? argv[*at + 1] : "";
    if (*next != '-' && strcmp(next, cli->command->name) != 0 && access(next, F_OK) == 0)
        cli_note(cli, "'%s' counts as a name; to read it, write './%s' or '--from %s'", next, next,
                 next);
}

int take_from_options(struct cli *cli, int *argc, char **argv)
{
    int kept = 1, i;
    for (i = 1; i < *argc && strcmp(argv[i], "--") != 0; i++) {
        if (!is_from_option(argv[i])) {
            argv[kept++] = argv[i];
            continue;
        }
        const char *equals = strchr(argv[i], '='), *path = equals ? equals + 1 : argv[++i];
        if (!path || !*path)
            return cli_usage(cli, "--from needs a file, a directory, or - for standard input");
        if (!cli->files)
            cli->files = or_exit(calloc((size_t)*argc, sizeof(*cli->files)));
        cli->files[cli->file_count++] = path;
        take_further_paths(cli, *argc, argv, &i);
    }
    for (; i < *argc; i++)
        argv[kept++] = argv[i];
    argv[kept] = NULL;
    *argc = kept;
    return cli->files ? refuse_other_cluster(cli) : 0;
}

const char *find_path_without_from(const struct cli *cli, int argc, char **argv)
{
    for (int i = 1; i < argc && cli->command->reads_files && !cli->files; i++)
        if (access(argv[i], F_OK) == 0)
            return argv[i];
    return NULL;
}

/* ---- the two programs ---- */

#define MAX_REPLAY_OPTIONS 12
#define REPLAY_NUMBER_SIZE 32

static int replay_line = -1; /* a socket, which is the standard output of clusport-replay */

/* Returns what clusport-replay prints, or NULL if that is no JSON. */
static json_t *run_replay(const struct cli *cli, char *program, const char *folder,
                          const struct from_selection *s)
{
    const struct {
        const char *option;
        uint64_t value;
    } numbers[] = {{"--since", (uint64_t)s->since_ns},
                   {"--until", (uint64_t)s->until_ns},
                   {"--id", s->id},
                   {"--outage", s->outage_id}};
    char digits[ARRAY_SIZE(numbers)][REPLAY_NUMBER_SIZE];
    _cleanup_free_ const char **argv = or_exit(
        calloc(MAX_REPLAY_OPTIONS + 2 * ARRAY_SIZE(numbers) + cli->file_count, sizeof(*argv)));
    const char **next = argv;
    *next++ = program;
    *next++ = "--into";
    *next++ = folder;
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
        if (numbers[i].value == 0)
            continue;
        snprintf(digits[i], sizeof(digits[i]), "%llu",
                 (unsigned long long)MIN(numbers[i].value, (uint64_t)INT64_MAX));
        *next++ = numbers[i].option;
        *next++ = digits[i];
    }
    if (s->name) {
        *next++ = "--name";
        *next++ = s->name;
    }
    if (s->is_newest)
        *next++ = "--newest";
    if (s->has_forecast)
        *next++ = "--forecast";
    if (s->has_logs)
        *next++ = "--logs";
    *next++ = "--";
    memcpy(next, cli->files, cli->file_count * sizeof(*next));

    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return NULL;
    const int r = workroom_start((char *const *)argv, STDIN_FILENO, ends[1]);
    close(ends[1]);
    replay_line = ends[0];
    return r < 0 ? NULL : json_loadfd(replay_line, s->has_logs ? JSON_DISABLE_EOF_CHECK : 0, NULL);
}

json_t *ask_replay(const json_t *incident)
{
    _cleanup_free_ char *text = json_text(incident, JSON_COMPACT);
    send(replay_line, text, strlen(text), MSG_NOSIGNAL);
    shutdown(replay_line, SHUT_WR);
    return json_loadfd(replay_line, 0, NULL);
}

/* The socket listens before its server runs, so there is nothing to wait for. Returns 0, or -1 with
 * errno. */
static int serve_replayed(char *program, const char *folder, bool is_quorate)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", folder);
    _cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
        listen(fd, SOMAXCONN) < 0 || setenv("CLUSPORT_SOCKET", address.sun_path, 1) < 0)
        return -1;
    return workroom_start(
        (char *[]){program, (char *)folder, is_quorate ? "quorate" : "inquorate", NULL}, fd,
        STDERR_FILENO);
}

/* A closed standard descriptor would be taken by one of ours, and then be replaced in the
 * programs. */
static void fill_standard_descriptors(void)
{
    int fd;
    while ((fd = open("/dev/null", O_RDONLY)) >= 0 && fd <= STDERR_FILENO)
        continue;
    if (fd >= 0)
        close(fd);
}

/* Pacemaker's tools are in a folder that the PATH of an ordinary user may lack. */
static void extend_path_by_sbin(void)
{
    const char *given = getenv("PATH");
    _cleanup_free_ char *path = join_two(given && *given ? given : "/usr/bin", ":", "/usr/sbin");
    setenv("PATH", path, 1);
}

static int reconstruct_cluster(const struct cli *cli, const struct from_selection *selection)
{
    _cleanup_free_ char *replay = find_helper_program("replay", "clusport-replay"),
                        *server = find_helper_program("service", "clusport-replayd");
    if (!replay || !server)
        return cli_fail(cli, 0,
                        "--from needs %s/clusport-replay%s; install the package clusport-replay, "
                        "or build ClusPort with Pacemaker's libraries and libarchive",
                        OWN_PROGRAMS, replay ? "d" : "");
    fill_standard_descriptors();
    extend_path_by_sbin();
    const char *folder = workroom_open();
    if (!folder)
        return cli_fail(cli, 0,
                        "cannot create a private directory in $XDG_RUNTIME_DIR, /dev/shm, $TMPDIR "
                        "or /tmp: %s",
                        strerror(errno));
    json_auto_t *answer = run_replay(cli, replay, folder, selection);
    if (!json_is_object(answer))
        return cli_fail(cli, 0, "%s has ended without an answer", replay);
    if (json_object_get(answer, "error"))
        return cli_fail(cli, 0, "%s", json_text_field(answer, "error"));
    if (serve_replayed(server, folder, json_is_true(json_object_get(answer, "quorate"))) < 0)
        return cli_fail(cli, 0, "cannot start %s: %s", server, strerror(errno));
    reconstruction_begin(cli, answer, selection->name);
    return 0;
}

int cli_open_selection(struct cli *cli, const struct from_selection *selection)
{
    const int exit_code = cli->files ? reconstruct_cluster(cli, selection) : 0;
    return exit_code ? exit_code : cli_open(cli);
}

/* ---- this machine's own files ---- */

json_t *ask_for_own_logs(const json_t *incident)
{
    _cleanup_free_ char *replay = find_helper_program("replay", "clusport-replay");
    if (!replay)
        return json_pack("{s:s}", "note",
                         "To have the lines quoted, install the package clusport-replay.");
    fill_standard_descriptors();
    extend_path_by_sbin();
    int ends[2];
    if (!workroom_open() || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return NULL;
    const int r = workroom_start((char *[]){replay, "--own-logs", NULL}, ends[1], ends[1]);
    close(ends[1]);
    replay_line = ends[0];
    return r < 0 ? NULL : ask_replay(incident);
}

void mention_own_inputs(const struct cli *cli)
{
    glob_t found;
    if (cli->files || cli->json || cli->name || cli->host)
        return;
    /* Most users may not look into the folder, which Pacemaker's tools bring to any machine. */
    const bool is_closed = access(OWN_INPUTS, R_OK | X_OK) < 0 && errno == EACCES;
    const bool has_inputs = is_closed ? access("/etc/corosync/corosync.conf", F_OK) == 0
                                      : glob(OWN_INPUTS "/pe-*", GLOB_NOSORT, NULL, &found) == 0;
    if (!is_closed)
        globfree(&found);
    fflush(stdout);
    if (has_inputs)
        cli_note(cli,
                 "Pacemaker's own files may show more, and need no service: %sclusport why --from "
                 "%s",
                 is_closed ? "sudo " : "", OWN_INPUTS);
}
