/* SPDX-License-Identifier: MIT */
/* Tests how the service asks whether the machine shuts down. The test plays systemd, at the other end of a socket pair. */
#include <sys/socket.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include "base/macro.h"
#include "service/shutdown.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"

static sd_event *loop;
static sd_bus *systemd;
static const char *machine_state; /* NULL if systemd refuses the question */
static const char *pacemaker_state;
static int bus_error;
static unsigned holds;

static int on_question(sd_bus_message *m, void *, sd_bus_error *)
{
    const char *interface, *property;
    if (!sd_bus_message_is_method_call(m, "org.freedesktop.DBus.Properties", "Get"))
        return 0;
    assert_string_equal(sd_bus_message_get_destination(m), "org.freedesktop.systemd1");
    assert_true(sd_bus_message_read(m, "ss", &interface, &property) > 0);
    if (strcmp(property, "ActiveState") == 0)
        return sd_bus_reply_method_return(m, "v", "s", pacemaker_state);
    assert_string_equal(sd_bus_message_get_path(m), "/org/freedesktop/systemd1");
    assert_string_equal(interface, "org.freedesktop.systemd1.Manager");
    assert_string_equal(property, "SystemState");
    return machine_state ? sd_bus_reply_method_return(m, "v", "s", machine_state)
                         : sd_bus_reply_method_errorf(m, SD_BUS_ERROR_FAILED, "stopping");
}

WRAP(int, sd_bus_open_system, sd_bus **ret)
{
    int ends[2];
    if (bus_error)
        return bus_error;
    assert_return_code(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), errno);
    assert_true(sd_bus_new(&systemd) >= 0 && sd_bus_set_fd(systemd, ends[0], ends[0]) >= 0 &&
                sd_bus_set_server(systemd, true, (sd_id128_t){{1}}) >= 0 &&
                sd_bus_add_filter(systemd, NULL, on_question, NULL) >= 0 &&
                sd_bus_start(systemd) >= 0 && sd_bus_attach_event(systemd, loop, 0) >= 0);
    assert_true(sd_bus_new(ret) >= 0 && sd_bus_set_fd(*ret, ends[1], ends[1]) >= 0);
    return sd_bus_start(*ret);
}

WRAP(int, sd_notify, int unset, const char *state)
{
    assert_false(unset);
    assert_string_equal(state, "EXTEND_TIMEOUT_USEC=30000000");
    holds++;
    return 1;
}

static void on_answer(void *context, bool shuts_down)
{
    *(int *)context = shuts_down;
}

static void only_a_stopping_machine_shuts_down(void **)
{
    static const char *const states[] = {"running", NULL, "stopping"};
    struct shutdown *s = NULL;
    assert_true(sd_event_new(&loop) >= 0);
    for (size_t i = 0; i < ARRAY_SIZE(states); i++) {
        int answer = -1;
        machine_state = states[i];
        assert_int_equal(shutdown_ask(loop, on_answer, &answer, &s), 0);
        while (answer < 0)
            assert_true(sd_event_run(loop, UINT64_MAX) >= 0);
        assert_int_equal(answer, i == 2);
        if (answer) {
            shutdown_hold(s);
            clock_run_ms(10000);
            assert_true(holds == 3 && clock_has_timer(5000));
        }
        shutdown_free(TAKE_PTR(s));
        sd_bus_close_unref(systemd);
        assert_int_equal(sd_event_run(loop, 0), 0);
        assert_int_equal(clock_count_timers(), 0);
    }
    bus_error = -ENOENT;
    assert_int_equal(shutdown_ask(loop, on_answer, NULL, &s), -ENOENT);
    assert_null(s);
    sd_event_unref(loop);
}

static void on_done(void *context)
{
    *(int *)context = 2;
}

/* Returns whether the wait has ended within the time. */
static bool has_ended_within(const int *answer, const char *state, unsigned ms)
{
    pacemaker_state = state;
    for (unsigned passed = 0; passed < ms; passed += 250) {
        clock_run_ms(250);
        while (sd_event_run(loop, 0) > 0)
            continue;
    }
    return *answer == 2;
}

static void the_wait_lasts_only_while_pacemaker_stops(void **)
{
    static const char *const last_states[] = {"inactive", "failed", "active"};
    assert_true(sd_event_new(&loop) >= 0);
    machine_state = "stopping";
    bus_error = 0;
    for (size_t i = 0; i < ARRAY_SIZE(last_states); i++) {
        struct shutdown *s = NULL;
        int answer = -1;
        assert_int_equal(shutdown_ask(loop, on_answer, &answer, &s), 0);
        while (answer < 0)
            assert_true(sd_event_run(loop, UINT64_MAX) >= 0);
        shutdown_await_pacemaker(s, on_done);
        assert_false(has_ended_within(&answer, "active", 4000));
        if (i < 2)
            assert_false(has_ended_within(&answer, "deactivating", 120000));
        assert_true(has_ended_within(&answer, last_states[i], i < 2 ? 500 : 2000));
        shutdown_free(s);
        sd_bus_close_unref(systemd);
    }
    sd_event_unref(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_stopping_machine_shuts_down),
                                       cmocka_unit_test(the_wait_lasts_only_while_pacemaker_stops)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
