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
#include "base/json_read.h"
#include "base/log.h"
#include "base/macro.h"

#define DPKG_QUERY "/usr/bin/dpkg-query"
#define DPKG_STATUS "/var/lib/dpkg/status"
#define DPKG_INFO "/var/lib/dpkg/info/"
#define QUERY_LIMIT_US 5000000

/* One query at a time serves all questions. */
struct upgrades {
    sd_event *loop;
    struct upgrade_question *questions; /* those that await a query */
    uint64_t queries;                   /* number of the last one */
    pid_t pid;                          /* 0 if none runs */
    int pidfd;
    FILE *output;
    sd_event_source *exited, *limit;
    int64_t status_written_ns; /* as at the beginning of the query */
};

/* Returns 0 if the file is missing. */
static int64_t read_write_time_ns(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 ? st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec : 0;
}

/* ---- the packages of units ---- */

static bool is_part_of_word(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_';
}

static bool does_file_have_word(const char *path, const char *word)
{
    _cleanup_free_ char *line = NULL;
    FILE *file = fopen(path, "re");
    const size_t length = strlen(word);
    bool is_found = false;
    size_t size = 0;

    if (!file)
        return false;
    while (!is_found && getline(&line, &size, file) > 0)
        for (const char *at = line; !is_found && *at && (at = strstr(at, word)); at++)
            is_found = (at == line || !is_part_of_word(at[-1])) &&
                       (word[length - 1] == '@' || !is_part_of_word(at[length]));
    fclose(file);
    return is_found;
}

/* dpkg-query says NAME:ARCH for a foreign package too, whose files may be named without ARCH. */
static const char *find_package_file(const char *package, const char *kind, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, DPKG_INFO "%s.%s", package, kind);
    if (strchr(package, ':') && access(ret, F_OK) < 0)
        snprintf(ret, PATH_MAX, DPKG_INFO "%.*s.%s", (int)strcspn(package, ":"), package, kind);
    return ret;
}

/* systemctl has the name after the verb, and service and invoke-rc.d have it before. */
static bool does_package_stop(const char *package, const char *name, int length)
{
    static const char *const kinds[] = {"prerm", "preinst", "postinst"};
    char path[PATH_MAX], after[NAME_MAX + 16], before[NAME_MAX + 16];

    snprintf(after, sizeof(after), "stop %.*s", length, name);
    snprintf(before, sizeof(before), "%.*s stop", length, name);
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        find_package_file(package, kinds[i], path);
        if (does_file_have_word(path, after) || does_file_have_word(path, before))
            return true;
    }
    return false;
}

/* The package of a server need not have the unit's file: postgresql-15 stops postgresql@15-main,
 * whose template is in postgresql-common. So a package also owns a unit after which it is named, or
 * which its scripts stop, or name in full before the unpacking. */
static bool does_package_own_unit(const char *package, const char *unit)
{
    static const char *const kinds[] = {"prerm", "preinst", "list"};
    const char *suffix = strrchr(unit, '.'), *instance = strchr(unit, '@');
    char path[PATH_MAX], word[NAME_MAX + 16];

    /* Nearly every unit requires these, which are in systemd's package. */
    if (!suffix || strcmp(suffix, ".slice") == 0 || strcmp(unit, "sysinit.target") == 0)
        return false;
    const int stem = (int)((instance ? instance : suffix) - unit);
    if (strncmp(package, unit, (size_t)stem) == 0 && strchr("-:", package[stem]))
        return true;
    snprintf(word, sizeof(word), "%.*s", instance ? stem + 1 : NAME_MAX, unit);
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        if (does_file_have_word(find_package_file(package, kinds[i], path), word))
            return true;
    snprintf(word, sizeof(word), "/etc/init.d/%.*s", stem, unit);
    return does_file_have_word(find_package_file(package, "list", path), word) ||
           does_package_stop(package, unit, stem);
}

/* A package starts its unit before its triggers, which may wait for the end of dpkg's run. dpkg
 * writes a package's list of files when it has unpacked it. */
static bool is_package_at_work(const char *package, const char *state, int64_t stopped_ns)
{
    char path[PATH_MAX];

    return strncmp(state, "half-", 5) == 0 || strcmp(state, "unpacked") == 0 ||
           (stopped_ns > 0 &&
            read_write_time_ns(find_package_file(package, "list", path)) >= stopped_ns);
}

static enum upgrade_answer read_upgrade_answer(const struct upgrade_question *q, FILE *output)
{
    const json_t *units = q->required.units;
    char package[256], state[32];

    rewind(output);
    while (fscanf(output, "%255s %31s", package, state) == 2) {
        if (!is_package_at_work(package, state, q->stopped_ns))
            continue;
        for (size_t i = 0; i < json_array_size(units); i++)
            if (does_package_own_unit(package, json_text_field(json_array_get(units, i), "Id")))
                return UPGRADE_FOUND;
    }
    return ferror(output) ? UPGRADE_UNKNOWN : UPGRADE_NONE;
}

/* Answers the questions that are older than the query; `output` is NULL if that has failed. Each
 * answer may end or add other questions. */
static void answer_upgrade_questions(struct upgrades *u, FILE *output)
{
    const uint64_t query = u->queries;

    for (struct upgrade_question **at = &u->questions, *q; (q = *at);) {
        if (q->first_query > query) {
            at = &q->next;
            continue;
        }
        *at = q->next;
        q->done(q, output ? read_upgrade_answer(q, output) : UPGRADE_UNKNOWN);
        at = &u->questions;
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

static void ask_dpkg(struct upgrades *u);

static int on_dpkg_answer(sd_event_source *, int, uint32_t, void *userdata)
{
    struct upgrades *u = userdata;
    siginfo_t end;

    child_reap(u->pid, &end);
    if (end.si_code != CLD_EXITED)
        answer_upgrade_questions(u, NULL);
    else if (!is_dpkg_answer_torn(u))
        answer_upgrade_questions(u, end.si_status == 0 ? u->output : NULL);
    close_dpkg_query(u);
    ask_dpkg(u);
    return 0;
}

static int on_dpkg_silence(sd_event_source *, uint64_t, void *userdata)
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
    if (u->pid != 0 || !u->questions)
        return;
    u->queries++;
    int r = spawn_dpkg_query(u);
    if (r >= 0)
        r = follow_dpkg_query(u);
    if (r >= 0)
        return;
    log_debug("dpkg_not_asked error=%s", log_quote(strerror(-r)));
    close_dpkg_query(u);
    answer_upgrade_questions(u, NULL);
}

/* ---- questions ---- */

static void on_required_units_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct upgrade_question *q = container_of(w, struct upgrade_question, required);
    struct upgrades *u = q->upgrades;

    if (error) {
        q->done(q, UPGRADE_UNKNOWN);
        return;
    }
    q->first_query = u->queries + 1;
    q->next = u->questions;
    u->questions = q;
    ask_dpkg(u);
}

void upgrade_ask(struct upgrades *u, struct upgrade_question *q, sd_bus *bus, const char *unit)
{
    /* systemd passes a stop along each of these but the first. */
    static const char *const properties[] = {"Id",     "Requires",           "Requisite", "BindsTo",
                                             "PartOf", "StopPropagatedFrom", NULL};
    static const struct unit_query query = {.properties = properties, .links = properties + 1};

    q->upgrades = u;
    if (unit_walk_begin(&q->required, bus, unit, &query, on_required_units_read) < 0)
        q->done(q, UPGRADE_UNKNOWN);
}

void upgrade_question_fini(struct upgrade_question *q)
{
    unit_walk_fini(&q->required);
    if (!q->upgrades)
        return;
    struct upgrade_question **at = &q->upgrades->questions;
    while (*at && *at != q)
        at = &(*at)->next;
    if (*at)
        *at = q->next;
}

struct upgrades *upgrades_create(sd_event *loop)
{
    struct upgrades *u = malloc(sizeof(*u));

    if (u)
        *u = (struct upgrades){.loop = loop, .pidfd = -1};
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
    free(u);
}
