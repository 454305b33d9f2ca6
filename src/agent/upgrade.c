/* SPDX-License-Identifier: MIT */
#include "agent/upgrade.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/child.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/map.h"

#define DPKG_QUERY "/usr/bin/dpkg-query"
#define DPKG_STATUS "/var/lib/dpkg/status"
#define DPKG_INFO "/var/lib/dpkg/info/%s.%s"
#define QUERY_LIMIT_US 5000000

struct upgrade {
    char word[256]; /* the word by which a package names the unit */
    int64_t stopped_ns;
    uint64_t first_query; /* the queries before it have begun before the stop */
    json_t *packages;     /* names of those that were at work then; empty or NULL until known */
    bool is_over;
};

/* One query at a time serves all resources. */
struct upgrades {
    sd_event *loop;
    struct map *resources; /* resource id → struct upgrade */
    uint64_t queries;      /* number of the last one */
    pid_t pid;             /* 0 if none runs */
    int pidfd;
    FILE *output;
    sd_event_source *exited, *limit;
    int64_t status_written_ns; /* as at the beginning of the query */
};

static void upgrade_free(struct upgrade *upgrade)
{
    if (upgrade)
        json_decref(upgrade->packages);
    free(upgrade);
}

/* Returns 0 if the file is missing. */
static int64_t read_write_time_ns(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 ? st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec : 0;
}

/* ---- answers ---- */

/* Returns an object with the state of each package, or NULL. */
static json_t *read_package_states(FILE *output)
{
    json_auto_t *states = json_object();
    char name[256], state[32];

    rewind(output);
    while (fscanf(output, "%255s %31s", name, state) == 2)
        if (json_object_set_new(states, name, json_string(state)) < 0)
            return NULL;
    return ferror(output) ? NULL : json_incref(states);
}

static bool is_package_at_work(const json_t *state)
{
    return strncmp(json_string_value(state), "half-", 5) == 0;
}

static bool is_package_unfinished(const json_t *state)
{
    return is_package_at_work(state) || strcmp(json_string_value(state), "unpacked") == 0;
}

/* dpkg writes a package's list of files when it has unpacked it. Returns NULL if it has written
 * none since, for a package that is not configured yet. */
static const char *find_first_unpacked(json_t *states, int64_t since_ns)
{
    const char *name, *first = NULL;
    int64_t first_ns = INT64_MAX;
    char path[PATH_MAX];
    json_t *state;

    json_object_foreach (states, name, state) {
        if (!is_package_unfinished(state))
            continue;
        snprintf(path, sizeof(path), DPKG_INFO, name, "list");
        const int64_t written_ns = read_write_time_ns(path);
        if (written_ns >= since_ns && written_ns < first_ns) {
            first = name;
            first_ns = written_ns;
        }
    }
    return first;
}

/* Returns the names of the packages that may have stopped a unit at that time, or NULL. dpkg
 * unpacks a small package faster than it answers, and is then at work on the next one. A package
 * that another one breaks stops its unit before that one is unpacked, and stays half-configured. */
static json_t *list_stopping_packages(json_t *states, int64_t stopped_ns)
{
    const char *name, *first = find_first_unpacked(states, stopped_ns);
    json_auto_t *names = json_array();
    json_t *state;

    json_object_foreach (states, name, state) {
        const bool may_have_stopped =
            first ? name == first || strcmp(json_string_value(state), "half-configured") == 0
                  : is_package_at_work(state);
        if (may_have_stopped && json_array_append_new(names, json_string(name)) < 0)
            return NULL;
    }
    return json_incref(names);
}

static bool is_part_of_word(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_';
}

/* A file that exists, but cannot be read, may have the word. */
static bool may_file_have_word(const char *path, const char *word)
{
    _cleanup_free_ char *line = NULL;
    FILE *file = fopen(path, "re");
    bool is_found = false;
    size_t size = 0;

    if (!file)
        return errno != ENOENT;
    while (!is_found && getline(&line, &size, file) > 0)
        for (const char *at = line; !is_found && *at && (at = strstr(at, word)); at++)
            is_found =
                (at == line || !is_part_of_word(at[-1])) && !is_part_of_word(at[strlen(word)]);
    is_found = is_found || !feof(file);
    fclose(file);
    return is_found;
}

/* Returns whether the scripts or the file list of an unfinished package contain the word. They are
 * the only evidence, because a package's stop of an inactive unit is invisible. A false match only
 * prolongs the wait, at most until dpkg exits. */
static bool is_named_by_unfinished_package(json_t *states, const char *word)
{
    static const char *const kinds[] = {"prerm", "preinst", "postinst", "list"};
    char path[PATH_MAX];
    const char *name;
    json_t *state;

    json_object_foreach (states, name, state)
        for (size_t i = 0; i < ARRAY_SIZE(kinds) && is_package_unfinished(state); i++) {
            snprintf(path, sizeof(path), DPKG_INFO, name, kinds[i]);
            if (may_file_have_word(path, word))
                return true;
        }
    return false;
}

/* Triggers may wait for the end of dpkg's run, and a package starts its unit before them. */
static bool are_packages_configured(const json_t *names, const json_t *states)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const char *state = json_string_value(json_object_get(states, name));

        if (!state || (strcmp(state, "installed") != 0 && strncmp(state, "triggers-", 9) != 0))
            return false;
    }
    return true;
}

static void take_package_states(struct upgrades *u, json_t *states)
{
    for (struct map_entry *e = map_first(u->resources); e; e = map_next(u->resources, e)) {
        struct upgrade *upgrade = e->value;

        if (u->queries < upgrade->first_query)
            continue;
        if (upgrade->stopped_ns == 0 || json_array_size(upgrade->packages) > 0) {
            upgrade->is_over = are_packages_configured(upgrade->packages, states) &&
                               !is_named_by_unfinished_package(states, upgrade->word);
        } else {
            json_decref(upgrade->packages);
            upgrade->packages = list_stopping_packages(states, upgrade->stopped_ns);
        }
    }
}

/* ---- queries ---- */

/* dpkg-query reads the status file, and then dpkg's journal. If dpkg has moved the journal into the
 * file in between, the answer is from before the upgrade, when the package was configured. */
static bool is_dpkg_answer_torn(const struct upgrades *u)
{
    return read_write_time_ns(DPKG_STATUS) != u->status_written_ns;
}

static void close_dpkg_query(struct upgrades *u)
{
    u->exited = sd_event_source_disable_unref(u->exited);
    u->limit = sd_event_source_disable_unref(u->limit);
    if (u->pidfd >= 0)
        close(TAKE_FD(u->pidfd));
    if (u->output)
        fclose(TAKE_PTR(u->output));
    u->pid = 0;
}

static int on_dpkg_answer(_unused_ sd_event_source *source, _unused_ int fd,
                          _unused_ uint32_t events, void *userdata)
{
    struct upgrades *u = userdata;
    siginfo_t end;

    child_reap(u->pid, &end);
    const bool is_clear =
        end.si_code == CLD_EXITED && end.si_status == 0 && !is_dpkg_answer_torn(u);
    json_auto_t *states = is_clear ? read_package_states(u->output) : NULL;
    close_dpkg_query(u);
    if (states)
        take_package_states(u, states);
    return 0;
}

static int on_dpkg_silence(_unused_ sd_event_source *source, _unused_ uint64_t usec, void *userdata)
{
    const struct upgrades *u = userdata;

    kill(-u->pid, SIGKILL);
    return 0;
}

static int spawn_dpkg_query(struct upgrades *u)
{
    char *const argv[] = {(char *)DPKG_QUERY, (char *)"--show",
                          (char *)"--showformat=${binary:Package} ${db:Status-Status}\\n", NULL};
    _cleanup_close_ int fd = memfd_create("dpkg-query", MFD_CLOEXEC);

    u->output = fd < 0 ? NULL : fdopen(fd, "r");
    if (!u->output)
        return -errno;
    u->status_written_ns = read_write_time_ns(DPKG_STATUS);
    return child_spawn(&(struct child_program){.path = DPKG_QUERY,
                                               .argv = argv,
                                               .envp = (char *[]){NULL},
                                               .standard = {-1, TAKE_FD(fd), -1},
                                               .is_detached = true},
                       &u->pid);
}

static int follow_dpkg_query(struct upgrades *u)
{
    u->pidfd = pidfd_open(u->pid, 0);
    int r = u->pidfd < 0
                ? -errno
                : sd_event_add_io(u->loop, &u->exited, u->pidfd, EPOLLIN, on_dpkg_answer, u);
    if (r >= 0)
        r = sd_event_add_time_relative(u->loop, &u->limit, CLOCK_MONOTONIC, QUERY_LIMIT_US, 0,
                                       on_dpkg_silence, u);
    if (r < 0) { /* the service would not see its end */
        kill(-u->pid, SIGKILL);
        child_reap(u->pid, NULL);
    }
    return r;
}

static void ask_dpkg(struct upgrades *u)
{
    if (u->pid != 0)
        return;
    u->queries++;
    int r = spawn_dpkg_query(u);
    if (r >= 0)
        r = follow_dpkg_query(u);
    if (r >= 0)
        return;
    log_debug("dpkg_not_asked error=%s", log_quote(strerror(-r)));
    close_dpkg_query(u);
}

/* ---- resources ---- */

void upgrade_forget(struct upgrades *u, const char *resource_id)
{
    upgrade_free(map_remove(u->resources, resource_id));
}

void upgrade_begin(struct upgrades *u, const char *resource_id, const char *unit,
                   int64_t stopped_ns)
{
    struct upgrade *upgrade = calloc(1, sizeof(*upgrade));

    upgrade_forget(u, resource_id);
    if (!upgrade || map_put(u->resources, resource_id, upgrade) < 0) {
        free(upgrade);
        return;
    }
    /* No package is known to have touched a unit that we have stopped, so a bare "nginx" is too
     * little to keep it down. */
    const size_t length = stopped_ns > 0 ? strcspn(unit, "@.") : strcspn(unit, "@") + 1;
    snprintf(upgrade->word, sizeof(upgrade->word), "%.*s", (int)length, unit);
    upgrade->stopped_ns = stopped_ns;
    upgrade->first_query = u->queries + 1;
    ask_dpkg(u);
}

bool upgrade_poll(struct upgrades *u, const char *resource_id)
{
    const struct upgrade *upgrade = map_get(u->resources, resource_id);

    if (upgrade && !upgrade->is_over)
        ask_dpkg(u);
    return upgrade && upgrade->is_over;
}

struct upgrades *upgrades_create(sd_event *loop)
{
    struct upgrades *u = malloc(sizeof(*u));

    if (!u)
        return NULL;
    *u = (struct upgrades){.loop = loop, .resources = map_create(), .pidfd = -1};
    if (!u->resources)
        free(TAKE_PTR(u));
    return u;
}

/* A query that hangs on a disk would not end, so it is not awaited. */
void upgrades_destroy(struct upgrades *u)
{
    if (!u)
        return;
    if (u->pid != 0)
        kill(-u->pid, SIGKILL);
    close_dpkg_query(u);
    for (struct map_entry *e = map_first(u->resources); e; e = map_next(u->resources, e))
        upgrade_free(e->value);
    map_destroy(u->resources);
    free(u);
}
