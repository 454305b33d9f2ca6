/* SPDX-License-Identifier: MIT */
#include "agent/unit_state.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "base/process_end.h"
#include "base/quote.h"

static int read_text_property(sd_bus_message *m, char *ret, size_t size)
{
    const char *text;
    const int r = sd_bus_message_read(m, "v", "s", &text);

    if (r >= 0)
        snprintf(ret, size, "%s", text);
    return r;
}

static int read_unmet_condition(sd_bus_message *m, char *ret, size_t size)
{
    const char *type, *value;
    int is_trigger, is_negated, state, r;

    r = sd_bus_message_enter_container(m, 'v', "a(sbbsi)");
    if (r >= 0)
        r = sd_bus_message_enter_container(m, 'a', "(sbbsi)");
    while (r >= 0 && (r = sd_bus_message_read(m, "(sbbsi)", &type, &is_trigger, &is_negated, &value,
                                              &state)) > 0)
        if (state < 0 && !ret[0])
            snprintf(ret, size, "%s=%s%s%s is not met", type, is_trigger ? "|" : "",
                     is_negated ? "!" : "", value);
    if (r >= 0)
        r = sd_bus_message_exit_container(m);
    return r < 0 ? r : sd_bus_message_exit_container(m);
}

/* Returns the one that has failed first. A later failure may only be systemd's cleanup. */
static struct unit_process_end choose_first_failure(struct unit_process_end a,
                                                    struct unit_process_end b)
{
    return b.status != 0 && (a.status == 0 || b.at_us < a.at_us) ? b : a;
}

static int read_command_end(sd_bus_message *m, struct unit_process_end *first)
{
    struct unit_process_end end = {0};
    int is_ignored = false;

    int r = sd_bus_message_skip(m, "sas");
    if (r >= 0)
        r = sd_bus_message_read(m, "bttttuii", &is_ignored, NULL, NULL, NULL, &end.at_us, NULL,
                                &end.code, &end.status);
    if (r >= 0 && !is_ignored)
        *first = choose_first_failure(*first, end);
    return r < 0 ? r : sd_bus_message_exit_container(m);
}

static int read_command_ends(sd_bus_message *m, struct unit_process_end *first)
{
    int r = sd_bus_message_enter_container(m, 'v', "a(sasbttttuii)");
    if (r >= 0)
        r = sd_bus_message_enter_container(m, 'a', "(sasbttttuii)");
    while (r >= 0 && (r = sd_bus_message_enter_container(m, 'r', "sasbttttuii")) > 0)
        r = read_command_end(m, first);
    if (r >= 0)
        r = sd_bus_message_exit_container(m);
    return r < 0 ? r : sd_bus_message_exit_container(m);
}

static int read_state_property(struct unit_state *s, const char *name, sd_bus_message *m)
{
    if (strcmp(name, "Id") == 0)
        return read_text_property(m, s->id, sizeof(s->id));
    if (strcmp(name, "ActiveState") == 0)
        return read_text_property(m, s->active, sizeof(s->active));
    if (strcmp(name, "SubState") == 0)
        return read_text_property(m, s->sub, sizeof(s->sub));
    if (strcmp(name, "Result") == 0)
        return read_text_property(m, s->result, sizeof(s->result));
    if (strcmp(name, "Conditions") == 0)
        return read_unmet_condition(m, s->unmet_condition, sizeof(s->unmet_condition));
    if (strcmp(name, "Job") == 0)
        return sd_bus_message_read(m, "v", "(uo)", &s->job, NULL);
    if (strcmp(name, "NRestarts") == 0)
        return sd_bus_message_read(m, "v", "u", &s->restarts);
    if (strcmp(name, "ActiveEnterTimestampMonotonic") == 0)
        return sd_bus_message_read(m, "v", "t", &s->active_since_us);
    if (strcmp(name, "InactiveEnterTimestampMonotonic") == 0)
        return sd_bus_message_read(m, "v", "t", &s->down_since_us);
    if (strcmp(name, "AssertTimestampMonotonic") == 0)
        return sd_bus_message_read(m, "v", "t", &s->asserted_us);
    if (strcmp(name, "AssertResult") == 0)
        return sd_bus_message_read(m, "v", "b", &s->has_passed_assertions);
    if (strcmp(name, "ActiveExitTimestamp") == 0)
        return sd_bus_message_read(m, "v", "t", &s->left_active_us);
    if (strcmp(name, "ExecMainCode") == 0)
        return sd_bus_message_read(m, "v", "i", &s->main.code);
    if (strcmp(name, "ExecMainStatus") == 0)
        return sd_bus_message_read(m, "v", "i", &s->main.status);
    if (strcmp(name, "ExecMainExitTimestampMonotonic") == 0)
        return sd_bus_message_read(m, "v", "t", &s->main.at_us);
    if (strcmp(name, "ExecStartPre") == 0 || strcmp(name, "ExecStart") == 0 ||
        strcmp(name, "ExecStartPost") == 0 || strcmp(name, "ExecMount") == 0)
        return read_command_ends(m, &s->command);
    return sd_bus_message_skip(m, "v");
}

void unit_state_read(struct unit_state *s, sd_bus_message *m)
{
    const char *name;

    if (sd_bus_message_enter_container(m, 'a', "{sv}") < 0)
        return;
    while (sd_bus_message_enter_container(m, 'e', "sv") > 0)
        if (sd_bus_message_read(m, "s", &name) < 0 || read_state_property(s, name, m) < 0 ||
            sd_bus_message_exit_container(m) < 0)
            return;
}

bool unit_state_runs(const struct unit_state *s)
{
    return strcmp(s->active, "active") == 0 || strcmp(s->active, "reloading") == 0 ||
           strcmp(s->active, "refreshing") == 0;
}

bool unit_state_is_down(const struct unit_state *s)
{
    return strcmp(s->active, "inactive") == 0 || strcmp(s->active, "failed") == 0;
}

bool unit_state_awaits_restart(const struct unit_state *s)
{
    return strstr(s->sub, "auto-restart") != NULL;
}

bool unit_state_has_failure(const struct unit_state *s)
{
    return s->result[0] && strcmp(s->result, "success") != 0;
}

/* systemd keeps the result of an earlier failure. So its refusal shows only in that the unit has
 * passed its assertions and then not left its state, which is also true if it lacks resources. */
bool unit_state_is_at_start_limit(const struct unit_state *s, uint64_t asked_us)
{
    if (strcmp(s->active, "failed") != 0 || !s->has_passed_assertions || s->asserted_us < asked_us)
        return false;
    return strcmp(s->result, "start-limit-hit") == 0 ||
           (strcmp(s->result, "resources") != 0 && s->down_since_us < asked_us);
}

void unit_state_explain(const struct unit_state *s, const char *unit, const char *what, char *ret,
                        size_t size)
{
    const struct unit_process_end end = choose_first_failure(s->main, s->command);
    char how[PROCESS_END_TEXT_SIZE] = "", why[128] = "";

    if (end.status != 0)
        process_end_format(end.code == CLD_EXITED ? W_EXITCODE(end.status & 0xff, 0) : end.status,
                           how);
    if (unit_state_has_failure(s))
        snprintf(why, sizeof(why), " (result '%s'%s%s)", s->result, *how ? ", " : "", how);
    snprintf(ret, size, "%s%s; for its log: journalctl -u %s", what, why,
             shell_escaped(s->id[0] ? s->id : unit));
}

void unit_state_read_end(const struct unit_state *s, struct failure *f)
{
    const struct unit_process_end end = choose_first_failure(s->main, s->command);
    if (end.status == 0 || !unit_state_has_failure(s))
        return;
    if (end.code == CLD_EXITED)
        failure_set_exit_code(f, end.status);
    else
        failure_set_signal(f, end.status);
}
