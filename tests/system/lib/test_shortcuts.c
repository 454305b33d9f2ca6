/* SPDX-License-Identifier: MIT */
/* Open, ask and close: how many requests they need, and that no answer is stale or meant for another user.
 * shortcut_model.c tries random changes. */
#include "support/events.h"
#include "support/interpose.h"

#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <windows.h>

#include "rpc/server_internal.h"

#define PROMISED_NS (10 * NS_PER_MS)
#define NOBODY 65534
#define FILESYSTEM L"ocf:heartbeat:Filesystem"
#define APPLICATION L"Generic Application"
#define TYPE CLUSCTL_RESOURCE_GET_RESOURCE_TYPE
#define PRIVATE CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES
#define STATE 0 /* a question that is no control code */

static HGROUP group;
static HCHANGE port;
static thread_local unsigned requests;

INSTEAD_OF_LIBC
ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
    requests++;
    return BEHIND(sendmsg)(fd, m, flags);
}

struct answer {
    DWORD error, size;
    WCHAR data[1024]; /* for the state, the name of the group */
};

static struct answer ask(HRESOURCE r, DWORD question)
{
    struct answer a = {0};
    if (r && question != STATE)
        a.error = control(r, question, NULL, 0, a.data, sizeof(a.data), &a.size);
    else if (!r || GetClusterResourceState(r, NULL, NULL, a.data, &(DWORD){100}) < 0)
        a.error = GetLastError();
    return a;
}

static struct answer ask_by_name(LPCWSTR name, DWORD question)
{
    HRESOURCE r = OpenClusterResource(cluster, name);
    const struct answer a = ask(r, question);
    CloseClusterResource(r);
    return a;
}

/* Gets a sign of life, and makes the next open bring the answer to this question. */
static void ask_another(DWORD question)
{
    assert_ok(ask_by_name(L"another", question).error);
}

static void take_events(void)
{
    while (take_event(port, 0) != WAIT_TIMEOUT)
        ;
}

/* Creates a resource, and takes its event. */
static HRESOURCE make_told(LPCWSTR name, LPCWSTR type)
{
    HRESOURCE r = make_resource(group, name, type);
    take_events();
    return r;
}

static int setup(void **state)
{
    setenv("CLUSPORT_CALL_TIMEOUT", "3", 1);
    cluster_start((const char *const[]){"--read-group", "nogroup", NULL});
    assert_int_equal(chmod(service_folder(service), 0755), 0);
    group = make_group(L"all");
    make_resource(group, L"another", APPLICATION);
    port = watch(CLUSTER_CHANGE_RESOURCE_ADDED | CLUSTER_CHANGE_RESOURCE_PROPERTY, 0);
    return 0;
}

/* ---- requests ---- */

/* Returns the requests of one visit that follows another. A thread that has lost the CPU for 10 ms needs more, so only a
 * quicker attempt is judged. */
static unsigned count_requests(void (*before)(void), void (*visit)(void))
{
    int64_t began_ns;
    bool is_judged = false;
    REPEAT_WHILE (!is_judged) {
        began_ns = clock_now_ns(CLOCK_BOOTTIME);
        assert_true(CloseClusterNode(OpenClusterNode(cluster, L"node1")));
        before();
        requests = 0;
        visit();
        is_judged = clock_now_ns(CLOCK_BOOTTIME) - began_ns < PROMISED_NS;
    }
    return requests;
}

static LPCWSTR id_of_told;

static void visit_told(void)
{
    assert_wide_equal(ask_by_name(L"told", TYPE).data, APPLICATION);
    assert_wide_equal(ask_by_name(L"told", CLUSCTL_RESOURCE_GET_ID).data, id_of_told);
    HRESOURCE r = OpenClusterResourceEx(cluster, id_of_told, GENERIC_READ, NULL);
    assert_wide_equal(ask(r, CLUSCTL_RESOURCE_GET_NAME).data, L"told");
    assert_true(CloseClusterResource(r));
}

static void visit_for_type(void)
{
    assert_wide_equal(ask_by_name(L"another", TYPE).data, APPLICATION);
}

static void visit_for_state(void)
{
    assert_wide_equal(ask_by_name(L"another", STATE).data, L"all");
}

static void visit_for_status(void)
{
    ask_another(CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES);
}

static void visit_for_disk(void)
{
    assert_int_equal(ask_by_name(L"another", CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO).error,
                     ERROR_INVALID_FUNCTION);
}

static void visit_group(void)
{
    HGROUP g = OpenClusterGroupEx(cluster, L"all", GENERIC_ALL, NULL);
    assert_int_equal(GetClusterGroupState(g, NULL, NULL), ClusterGroupOffline);
    assert_true(CloseClusterGroup(g));
}

static void visit_node(void)
{
    HNODE n = OpenClusterNode(cluster, L"node1");
    assert_int_equal(GetClusterNodeState(n), ClusterNodeUp);
    assert_true(CloseClusterNode(n));
}

static void the_event_just_taken_needs_no_request(void **state)
{
    id_of_told = id_of_resource(make_told(L"told", APPLICATION));
    assert_int_equal(count_requests(visit_told, visit_told), 0);
    /* These change no name, id or type. */
    set_common(make_resource(group, L"later", APPLICATION), text_property(L"Description", L"any"));
    set_dword(open_root_key(), L"any", 1);
    assert_int_equal(count_requests(visit_told, visit_told), 0);
}

static void the_same_question_needs_one_request_and_another_two(void **state)
{
    assert_int_equal(count_requests(visit_for_type, visit_for_type), 1);
    assert_int_equal(count_requests(visit_for_state, visit_for_state), 1);
    assert_int_equal(count_requests(visit_group, visit_group), 1);
    assert_int_equal(count_requests(visit_node, visit_node), 1);
    assert_int_equal(count_requests(visit_for_type, visit_for_state), 2);
    assert_int_equal(count_requests(visit_for_type, visit_node), 2);
    /* This answer can change without a transaction. */
    assert_int_equal(count_requests(visit_for_status, visit_for_status), 2);
}

/* These are the open, the context, the question and the close. */
static void a_repeated_question_that_needs_a_context_is_sent_once(void **state)
{
    assert_int_equal(count_requests(visit_for_disk, visit_for_disk), 4);
    assert_int_equal(count_requests(visit_for_type, visit_for_type), 1);
}

static void a_program_without_a_port_gets_there_too(void **state)
{
    for (int i = 0; i < 20; i++)
        visit_node();
    assert_int_equal(count_requests(visit_node, visit_node), 1);
}

/* ---- changes ---- */

static void rename_it(HRESOURCE r)
{
    assert_ok(SetClusterResourceName(r, L"renamed"));
}

static void delete_it(HRESOURCE r)
{
    assert_ok(DeleteClusterResource(r));
}

static void replace_it(HRESOURCE r)
{
    delete_it(r);
    make_resource(group, L"disk", DUMMY);
}

static void make_it_a_share(HRESOURCE r)
{
    set_private(r, text_property(L"device", L"server:/absent"));
}

static void show_disks(LPCWSTR value)
{
    assert_ok(control_set(cluster, CLUSCTL_CLUSTER_SET_PRIVATE_PROPERTIES,
                          text_property(L"ShowPhysicalDisks", value)));
}

static void hide_disks(HRESOURCE)
{
    show_disks(L"false");
}

static void rename_its_group(HRESOURCE)
{
    assert_ok(SetClusterGroupName(group, L"others"));
}

static void expect_answer(struct answer a, DWORD error, LPCWSTR text)
{
    assert_int_equal(a.error, error);
    assert_wide_equal(a.data, text);
}

static void no_change_is_missed(void **state)
{
    static const struct {
        void (*change)(HRESOURCE r);
        DWORD question;
        LPCWSTR by_name, by_handle; /* NULL if the resource is gone */
    } cases[] = {
        {rename_it, CLUSCTL_RESOURCE_GET_NAME, NULL, L"renamed"},
        {delete_it, TYPE, NULL, NULL},
        {delete_it, STATE, NULL, NULL},
        {replace_it, TYPE, DUMMY, NULL},
        {make_it_a_share, TYPE, FILESYSTEM, FILESYSTEM},
        {hide_disks, TYPE, FILESYSTEM, FILESYSTEM},
        {rename_its_group, STATE, L"others", L"others"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const DWORD question = cases[i].question;
        show_disks(L"true");
        HRESOURCE r = make_resource(group, L"disk", FILESYSTEM);
        set_private(r, text_property(L"device", L"/dev/absent"));
        take_events();
        expect_answer(ask_by_name(L"disk", TYPE), 0, L"Physical Disk");
        HRESOURCE by_event = OpenClusterResource(cluster, L"disk");
        ask_another(question);
        HRESOURCE with_answer = OpenClusterResource(cluster, L"DISK");

        cases[i].change(r);

        ask_another(question);
        const LPCWSTR text = cases[i].by_handle, by_name = cases[i].by_name;
        expect_answer(ask(by_event, question), text ? 0 : ERROR_RESOURCE_NOT_AVAILABLE,
                      text ? text : L"");
        expect_answer(ask(with_answer, question), text ? 0 : ERROR_RESOURCE_NOT_AVAILABLE,
                      text ? text : L"");
        expect_answer(ask_by_name(L"disk", question), by_name ? 0 : ERROR_RESOURCE_NOT_FOUND,
                      by_name ? by_name : L"");
        assert_int_equal(DeleteClusterResource(by_event), text ? 0 : ERROR_RESOURCE_NOT_AVAILABLE);
        DeleteClusterResource(OpenClusterResource(cluster, L"disk"));
    }
}

static void an_event_that_was_outdated_before_it_was_taken_tells_nothing(void **state)
{
    HRESOURCE r = make_resource(group, L"early", DUMMY);
    rename_it(r);
    expect_event(port, CLUSTER_CHANGE_RESOURCE_ADDED, 0, L"early");
    ask_another(TYPE);
    assert_fails(OpenClusterResource(cluster, L"early"), ERROR_RESOURCE_NOT_FOUND);
}

static void an_event_of_another_cluster_tells_nothing(void **state)
{
    struct test_service *other_service = service_start(NULL);
    HCLUSTER other = OpenCluster(NULL);
    HCHANGE other_port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, other, CLUSTER_CHANGE_RESOURCE_ADDED, 0);
    make_told(L"told", DUMMY);
    assert_true(CloseClusterNode(OpenClusterNode(other, L"node1")));
    assert_fails(OpenClusterResource(other, L"told"), ERROR_RESOURCE_NOT_FOUND);
    assert_true(CloseClusterNotifyPort(other_port) && CloseCluster(other));
    service_stop(other_service);
}

static atomic_int newest_name, wrong_answers;

static void *read_names(void *unused)
{
    HCHANGE own =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_RESOURCE_PROPERTY, 0);
    for (int before; (before = newest_name) > 0;) {
        WCHAR name[16];
        take_event(own, 1);
        swprintf(name, ARRAY_SIZE(name), L"%d", before - 1);
        wrong_answers += ask_by_name(name, TYPE).error != ERROR_RESOURCE_NOT_FOUND;
        swprintf(name, ARRAY_SIZE(name), L"%d", before);
        HRESOURCE r = OpenClusterResource(cluster, name);
        before = newest_name;
        wrong_answers += r && wcstol(ask(r, CLUSCTL_RESOURCE_GET_NAME).data, NULL, 10) < before;
        CloseClusterResource(r);
    }
    CloseClusterNotifyPort(own);
    return unused;
}

static void no_thread_gets_a_name_that_has_been_replaced(void **state)
{
    HRESOURCE r = make_resource(group, L"1", DUMMY);
    pthread_t threads[3];
    newest_name = 1;
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        threads[i] = start_pthread(read_names, NULL);
    for (int i = 2; i < 300; i++) {
        WCHAR name[16];
        swprintf(name, ARRAY_SIZE(name), L"%d", i);
        assert_ok(SetClusterResourceName(r, name));
        newest_name = i;
    }
    newest_name = 0;
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        join_pthread(threads[i]);
    assert_int_equal(wrong_answers, 0);
}

/* ---- the service fails ---- */

/* Opens a handle that could answer from the event, and one that has brought its answer along. */
static void open_both_ways(HRESOURCE ret[static 2])
{
    make_told(L"told", DUMMY);
    ask_another(TYPE);
    ret[1] = OpenClusterResource(cluster, L"another");
    ret[0] = OpenClusterResource(cluster, L"told");
}

static void a_frozen_service_is_asked_after_10_ms(void **state)
{
    HRESOURCE r[2];
    open_both_ways(r);
    kill(service_pid(service), SIGSTOP);
    assert_int_equal(waitpid(service_pid(service), NULL, WUNTRACED), service_pid(service));
    const int64_t frozen_ns = clock_now_ns(CLOCK_BOOTTIME);
    WAIT_WHILE(clock_now_ns(CLOCK_BOOTTIME) < frozen_ns + PROMISED_NS);
    const DWORD errors[] = {ask(r[0], TYPE).error, ask(r[1], TYPE).error};
    kill(service_pid(service), SIGCONT);
    assert_int_equal(errors[0], ERROR_TIMEOUT);
    assert_int_equal(errors[1], ERROR_TIMEOUT);
}

static void nothing_outlasts_a_restart(void **state)
{
    HRESOURCE r[2];
    open_both_ways(r);
    service_restart(service);
    delete_it(OpenClusterResource(cluster, L"TOLD"));
    delete_it(OpenClusterResource(cluster, L"another"));
    assert_int_equal(ask(r[0], TYPE).error, ERROR_RESOURCE_NOT_FOUND);
    assert_int_equal(ask(r[1], TYPE).error, ERROR_RESOURCE_NOT_FOUND);
    assert_fails(OpenClusterResource(cluster, L"told"), ERROR_RESOURCE_NOT_FOUND);
}

static void a_killed_service_gives_no_answer(void **state)
{
    HRESOURCE r[2];
    open_both_ways(r);
    service_kill(service);
    const DWORD errors[] = {ask(r[0], TYPE).error, ask(r[1], TYPE).error};
    service_again(service);
    assert_int_equal(errors[0], RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(errors[1], RPC_S_SERVER_UNAVAILABLE);
}

/* ---- other processes and users ---- */

/* The child inherits all that this thread has noted. */
static void run_in_child(uid_t user, bool (*check)(HRESOURCE inherited), HRESOURCE inherited)
{
    int status;
    fflush(NULL);
    const pid_t pid = fork();
    if (pid == 0) {
        if (user != 0 && (setgroups(0, NULL) < 0 || setgid(user) < 0 || setuid(user) < 0))
            _exit(2);
        cluster = OpenCluster(NULL);
        _exit(!check(inherited));
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static bool is_refused(HRESOURCE inherited)
{
    return ask(inherited, TYPE).error == ERROR_INVALID_HANDLE;
}

static bool has_secret(struct answer a)
{
    return memmem(a.data, a.size, L"hunter2", wcslen(L"hunter2") * sizeof(WCHAR));
}

static bool may_only_read(HRESOURCE)
{
    for (int i = 0; i < 40; i++) { /* first by the id, later with the open */
        const struct answer a = ask_by_name(L"told", PRIVATE);
        if (a.error || has_secret(a))
            return false;
    }
    return OpenClusterResourceEx(cluster, L"told", GENERIC_READ, NULL) &&
           !OpenClusterResourceEx(cluster, L"told", GENERIC_ALL, NULL) &&
           DeleteClusterResource(OpenClusterResource(cluster, L"told")) == ERROR_ACCESS_DENIED;
}

static void a_child_gets_only_what_it_may_have(void **state)
{
    skip_unless_root();
    set_private(make_told(L"told", DUMMY), text_property(L"password", L"hunter2"));
    take_events();
    ask_another(PRIVATE);
    assert_true(has_secret(ask_by_name(L"TOLD", PRIVATE)));
    run_in_child(0, is_refused, OpenClusterResource(cluster, L"told"));
    run_in_child(NOBODY, may_only_read, NULL);
}

static bool leaves_reused_descriptors_alone(HRESOURCE)
{
    for (int i = 0; i < 20; i++)
        ask_by_name(L"another", TYPE);
    HRESOURCE r = OpenClusterResource(cluster, L"another");
    closefrom(3);
    const int file = open(service_folder(service), O_RDWR | O_TMPFILE, 0600);
    for (int fd = file + 1; fd < 32; fd++)
        dup2(file, fd);
    requests = 0;
    return !ask(r, TYPE).error && requests > 0 && lseek(file, 0, SEEK_END) == 0;
}

/* Without its descriptors the library would not notice that the service has ended. */
static void a_program_that_has_closed_the_connection_asks_again(void **state)
{
    run_in_child(0, leaves_reused_descriptors_alone, NULL);
}

static void handles_count_against_the_quota_until_they_are_closed(void **state)
{
    HNODE last = NULL;
    unsigned count = 0;
    for (HNODE n; count < MAX_CONTEXTS / 2 && (n = OpenClusterNode(cluster, L"node1")); count++)
        last = n;
    assert_int_equal(GetLastError(), ERROR_NOT_ENOUGH_MEMORY);
    assert_in_range(count, MAX_CONTEXTS / 4 - 10, MAX_CONTEXTS / 4 + 64);
    assert_true(CloseClusterNode(last));
    assert_non_null(OpenClusterNode(cluster, L"node1"));
}

static void a_subkey_needs_one_request_and_outlasts_a_restart(void **state)
{
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS), made, opened;
    requests = 0;
    assert_ok(ClusterRegCreateKey(root, L"a", 0, KEY_ALL_ACCESS, NULL, &made, NULL));
    assert_ok(ClusterRegCreateKey(made, L"b", 0, KEY_ALL_ACCESS, NULL, &made, NULL));
    assert_ok(ClusterRegOpenKey(root, L"A\\B", KEY_READ, &opened));
    assert_ok(ClusterRegSetValue(made, L"v", REG_BINARY, (const BYTE *)"x", 1));
    assert_int_equal(requests, 4);
    service_restart(service);
    assert_ok(ClusterRegQueryValue(opened, L"v", NULL, NULL, NULL));
    assert_ok(ClusterRegDeleteKey(root, L"a\\b"));
    assert_int_equal(ClusterRegQueryValue(made, L"v", NULL, NULL, NULL), ERROR_KEY_DELETED);
}

#define SHORTCUT_TEST(test) OWN_CLUSTER_TEST(test, setup)

/* With an argument it runs the cases that take seconds. */
int main(int argc, char **)
{
    const struct CMUnitTest tests[] = {
        SHORTCUT_TEST(the_event_just_taken_needs_no_request),
        SHORTCUT_TEST(the_same_question_needs_one_request_and_another_two),
        SHORTCUT_TEST(a_repeated_question_that_needs_a_context_is_sent_once),
        OWN_CLUSTER_TEST(a_program_without_a_port_gets_there_too, cluster_setup),
        SHORTCUT_TEST(a_subkey_needs_one_request_and_outlasts_a_restart),
        SHORTCUT_TEST(no_change_is_missed),
        SHORTCUT_TEST(an_event_that_was_outdated_before_it_was_taken_tells_nothing),
        SHORTCUT_TEST(an_event_of_another_cluster_tells_nothing),
        SHORTCUT_TEST(no_thread_gets_a_name_that_has_been_replaced),
        SHORTCUT_TEST(a_frozen_service_is_asked_after_10_ms),
        SHORTCUT_TEST(nothing_outlasts_a_restart),
        SHORTCUT_TEST(a_child_gets_only_what_it_may_have),
        SHORTCUT_TEST(a_program_that_has_closed_the_connection_asks_again),
    };
    const struct CMUnitTest slow_tests[] = {
        SHORTCUT_TEST(a_killed_service_gives_no_answer),
        SHORTCUT_TEST(handles_count_against_the_quota_until_they_are_closed),
    };
    return argc > 1 ? cmocka_run_group_tests(slow_tests, NULL, NULL)
                    : cmocka_run_group_tests(tests, NULL, NULL);
}
