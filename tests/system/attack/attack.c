/* SPDX-License-Identifier: MIT */
#include "attack.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define MAX_ARGS 24

const struct person stranger = {"a stranger", "65533", "65533"};
const struct person reader = {"a reader", "65532", "65534"};

struct client attack_start(const char *const extra_args[])
{
    const char *args[MAX_ARGS] = {"--read-group", "nogroup"};
    skip_unless_root();
    for (size_t i = 0; extra_args && extra_args[i]; i++) {
        assert_true(i + 3 < MAX_ARGS);
        args[i + 2] = extra_args[i];
    }
    struct client client = client_of(service_start(args));
    assert_return_code(chmod(service_folder(client.service), 0755), errno);
    return client;
}

char *attack_program(const struct client *client, const char *name)
{
    _cleanup_free_ char *built = text_format("tests/system/attack/%s", name);
    char *copy = text_format("%s/%s", service_folder(client->service), name);
    const char *const argv[] = {"install", built ? built_path(built) : "", copy, NULL};
    assert_non_null(copy);
    assert_int_equal(run_program(argv, NULL, NULL), 0);
    return copy;
}

char *log_of(const struct client *client)
{
    char *text;
    const char *const argv[] = {"cat", service_log(client->service), NULL};
    assert_int_equal(run_program(argv, &text, NULL), 0);
    return text;
}

static void make_arguments(const struct person *who, const char *const argv[],
                           const char *ret[MAX_ARGS])
{
    const char *const prefix[] = {"setpriv", "--reuid", who->uid,
                                  "--regid", who->gid,  "--clear-groups"};
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(prefix); i++)
        ret[n++] = prefix[i];
    for (size_t i = 0; argv[i]; i++) {
        assert_true(n + 1 < MAX_ARGS);
        ret[n++] = argv[i];
    }
    ret[n] = NULL;
}

int run_as(const struct person *who, const char *const argv[], char **ret_output)
{
    const char *args[MAX_ARGS];
    make_arguments(who, argv, args);
    return run_program(args, ret_output, NULL);
}

pid_t begin_as(const struct person *who, const char *const argv[])
{
    const char *args[MAX_ARGS];
    make_arguments(who, argv, args);
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        setpgid(0, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        execvp(args[0], (char *const *)args);
        _exit(127);
    }
    return pid;
}

void end(pid_t pid)
{
    int status;
    kill(pid, SIGKILL);
    assert_int_equal(waitpid(pid, &status, 0), pid);
}
