/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "agent/log_record.h"
#include "agent/watch.h"
#include "base/macro.h"
#include "base/no_memory.h"
#include "engine/pacemaker/local_watch.h"

/* Checks what the adapter's reports `running` and `ended` become for the watch of agent/watch.h, which the test replaces.
 * test_following.c has the real one. */

static const struct engine_options options = {
    .loop = (sd_event *)"loop", .model = (struct model *)"model", .ocf_path = "/agents"};
static struct watch_options given;
static char calls[512];
static int create_error, live_watches;
static const char *unwatched = "";

#define NOTE(...) snprintf(calls + strlen(calls), sizeof(calls) - strlen(calls), __VA_ARGS__)

static void assert_watch_calls(const char *expected)
{
    assert_string_equal(calls, expected);
    calls[0] = '\0';
}

/* The linker's option --wrap leads the calls here. */
#define WRAP(type, name, ...)                                                                      \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

WRAP(int, watch_create, const struct watch_options *o, struct watch **ret)
{
    if (create_error)
        return create_error;
    assert_ptr_equal(o->loop, options.loop);
    assert_string_equal(o->scratch, "/run/resource-agents");
    assert_string_equal(o->ocf_path, "/agents");
    given = *o;
    live_watches++;
    *ret = (struct watch *)&given;
    return 0;
}

WRAP(void, watch_destroy, struct watch *w)
{
    live_watches -= w != NULL;
}

WRAP(void, watch_begin, struct watch *w, const struct watched_resource *r)
{
    assert_non_null(w);
    NOTE("begin %s %s %lld-%lld", r->id, r->agent, (long long)r->start_began,
         (long long)r->start_ended);
    for (size_t i = 0; i < r->parameters->count; i++)
        NOTE(" %s=%s", r->parameters->items[i].name, r->parameters->items[i].value);
    NOTE(";");
}

WRAP(void, watch_end, struct watch *w, const char *id)
{
    assert_non_null(w);
    NOTE("end %s;", id);
}

WRAP(char *, watch_describe, const struct watch *w, const char *id)
{
    assert_non_null(w);
    return strdup(id);
}

WRAP(bool, watching_includes, const struct model *m, const char *resource_id)
{
    assert_ptr_equal(m, options.model);
    return strcmp(resource_id, unwatched) != 0;
}

static void on_monitor_wanted(void *context, const char *resource_id)
{
    assert_ptr_equal(context, calls);
    NOTE("ask %s;", resource_id);
}

static void report_running(struct local_watch *w, const char *resource, const char *instance)
{
    json_t *report =
        json_pack("{s:s, s:s, s:s, s:I, s:I, s:{s:s, s:i, s:s}}", "resource", resource, "instance",
                  instance, "agent", "a:b", "start_began", (json_int_t)5000000000, "start_ended",
                  (json_int_t)5000000003, "parameters", "ip", "::1", "number", 5, "port", "80");
    local_watch_begin(w, report);
    json_decref(report);
}

static void report_ended(struct local_watch *w, const char *instance)
{
    json_t *report = json_pack("{s:s}", "instance", instance);
    local_watch_end(w, report);
    json_decref(report);
}

static void assert_watched_as(const struct local_watch *w, const char *resource,
                              const char *instance)
{
    _cleanup_free_ char *text = local_watch_describe(w, resource);
    assert_string_equal(text ? text : "nothing", instance);
}

static void lose_support(const char *instance)
{
    given.check(given.context, instance, "process 7 ended");
}

#define BEGIN(instance) "begin " instance " a:b 5000000000-5000000003 ip=::1 port=80;"

static void a_loss_asks_for_the_monitor_of_its_resource(void **state)
{
    struct local_watch *w;
    (void)state;
    assert_int_equal(local_watch_create(&options, on_monitor_wanted, calls, &w), 0);
    report_running(w, "old", "a");
    report_running(w, "web", "a");
    report_running(w, "db", "b");
    assert_watch_calls(BEGIN("a") BEGIN("a") BEGIN("b"));
    assert_watched_as(w, "old", "nothing");
    assert_watched_as(w, "web", "a");
    assert_watched_as(w, "db", "b");
    assert_watched_as(NULL, "db", "nothing");
    log_take();
    unwatched = "db";
    lose_support("a");
    lose_support("b");
    lose_support("c");
    assert_watch_calls("ask web;");
    assert_non_null(
        strstr(log_take(), "resource_checked resource_id=web reason=\"process 7 ended\""));
    assert_watched_as(w, "db", "nothing");
    unwatched = "";
    report_ended(w, "a");
    lose_support("a");
    lose_support("b");
    assert_watch_calls("end a;ask db;");
    assert_watched_as(w, "web", "nothing");
    local_watch_destroy(w);
    assert_int_equal(live_watches, 0);
}

static void a_new_adapter_gets_a_new_watch(void **state)
{
    struct local_watch *w;
    (void)state;
    assert_int_equal(local_watch_create(&options, on_monitor_wanted, calls, &w), 0);
    report_running(w, "web", "a");
    report_running(w, "db", "b");
    local_watch_forget_all(w);
    assert_int_equal(live_watches, 1);
    assert_null(strstr(log_take(), "resources_not_watched"));
    lose_support("a");
    lose_support("b");
    report_running(w, "web", "a");
    assert_watch_calls(BEGIN("a") BEGIN("b") BEGIN("a"));
    create_error = -EMFILE;
    local_watch_forget_all(w);
    assert_non_null(strstr(log_take(), "resources_not_watched"));
    report_running(w, "web", "a");
    assert_watched_as(w, "web", "nothing");
    report_ended(w, "a");
    assert_watch_calls("");
    local_watch_destroy(w);
    w = NULL;
    assert_int_equal(local_watch_create(&options, on_monitor_wanted, calls, &w), -EMFILE);
    assert_null(w);
    local_watch_destroy(w);
    assert_int_equal(live_watches, 0);
    create_error = 0;
}

static void without_memory_a_resource_is_only_polled(void **state)
{
    bool has_failed = true;
    (void)state;
    for (unsigned n = 1; has_failed; n++) {
        struct local_watch *w = NULL;
        fail_allocation(n);
        const int r = local_watch_create(&options, on_monitor_wanted, calls, &w);
        if (r == 0)
            report_running(w, "web", "a");
        has_failed = allocation_has_failed();
        assert_int_equal(r, w ? 0 : -ENOMEM);
        assert_watch_calls(has_failed ? "" : BEGIN("a"));
        assert_watched_as(w, "web", has_failed ? "nothing" : "a");
        local_watch_destroy(w);
        assert_int_equal(live_watches, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_loss_asks_for_the_monitor_of_its_resource),
        cmocka_unit_test(a_new_adapter_gets_a_new_watch),
        cmocka_unit_test(without_memory_a_resource_is_only_polled),
    };
    return cmocka_run_group_tests_name("local_watch", tests, NULL, NULL);
}
