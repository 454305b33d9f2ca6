/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <stdatomic.h>
#include <sys/socket.h>

#include "support/events.h"
#include "support/interpose.h"
#include "support/local_files.h"

/* The connection is lost and comes back at the moments where a port could miss that it did, and
 * sleep for ever. The library's calls of libc go through here, so that the moment is not luck. */

/* ---- a thread that begins late ---- */

static pthread_mutex_t gate_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t gate_moved = PTHREAD_COND_INITIALIZER;
static bool gate_shut;

static void set_gate(bool shut)
{
    pthread_mutex_lock(&gate_lock);
    gate_shut = shut;
    pthread_cond_broadcast(&gate_moved);
    pthread_mutex_unlock(&gate_lock);
}

struct late {
    void *(*start)(void *);
    void *argument;
};

static void *start_late(void *argument)
{
    struct late late = *(struct late *)argument;

    free(argument);
    pthread_mutex_lock(&gate_lock);
    while (gate_shut)
        pthread_cond_wait(&gate_moved, &gate_lock);
    pthread_mutex_unlock(&gate_lock);
    return late.start(late.argument);
}

INSTEAD_OF_LIBC
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*start)(void *),
                   void *argument)
{
    struct late *late = malloc(sizeof(*late));

    *late = (struct late){start, argument};
    return BEHIND(pthread_create)(thread, attributes, start_late, late);
}

static thread_local unsigned connects; /* number of this thread's attempts to connect */

INSTEAD_OF_LIBC
int connect(int fd, const struct sockaddr *address, socklen_t size)
{
    connects++;
    return BEHIND(connect)(fd, address, size);
}

/* ---- something happens before a request, or before this thread waits for another ---- */

static thread_local void (*before_request)(void), (*before_wait)(void); /* once */

static void act_once(void (**action)(void))
{
    void (*act)(void) = *action;

    *action = NULL;
    if (act)
        act();
}

INSTEAD_OF_LIBC
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    act_once(&before_request);
    return BEHIND(sendmsg)(fd, message, flags);
}

INSTEAD_OF_LIBC
int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    act_once(&before_wait);
    return BEHIND(pthread_cond_wait)(condition, mutex);
}

/* ---- no room for a descriptor ---- */

static atomic_uint refused_descriptors;

/* As the kernel does when the process has too many. */
INSTEAD_OF_LIBC
ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    ssize_t n = BEHIND(recvmsg)(fd, message, flags);
    struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(message) : NULL;

    if (c && c->cmsg_type == SCM_RIGHTS && atomic_load(&refused_descriptors) > 0) {
        int received;
        memcpy(&received, CMSG_DATA(c), sizeof received);
        close(received);
        message->msg_controllen = 0;
        message->msg_flags |= MSG_CTRUNC;
        atomic_fetch_sub(&refused_descriptors, 1);
    }
    return n;
}

/* ---- the tests ---- */

/* The connection is lost and made again by a call before the session's thread runs at all. */
static void test_watched_late(void **state)
{
    set_gate(true);
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);
    service_restart(service);
    HGROUP group = make_group(L"Group");
    set_gate(false);
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Group");
    remove_group(group);
    assert_true(CloseClusterNotifyPort(port));
}

static HCHANGE observer;

/* Until the other ports of the session were notified. */
static void restart_and_wait(void)
{
    service_restart(service);
    expect_event(observer, CLUSTER_CHANGE_CLUSTER_RECONNECT, 1, L"testcluster");
}

/* The port's first registration has got its feed; then the service goes, and is back for all other
 * ports before this one belongs to them. */
static void test_registered_meanwhile(void **state)
{
    observer = watch(CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);
    before_request = restart_and_wait;
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_HANDLE_CLOSE, 2);
    assert_null(before_request);
    make_group(L"Group");
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 2, L"Group");
    remove_group_by_name(L"Group");
    assert_true(CloseClusterNotifyPort(observer));
    assert_true(CloseClusterNotifyPort(port));
}

/* The service is back, but its feed cannot be had at first. */
static void test_no_descriptor(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);

    atomic_store(&refused_descriptors, 3);
    service_restart(service);
    expect_event(port, CLUSTER_CHANGE_CLUSTER_RECONNECT, 1, L"testcluster");
    assert_int_equal(atomic_load(&refused_descriptors), 0);
    HGROUP group = make_group(L"Group");
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Group");
    remove_group(group);
    assert_true(CloseClusterNotifyPort(port));
}

/* A change that the port has not seen yet still comes before the close. */
static void test_closed_meanwhile(void **state)
{
    HGROUP group = make_group(L"Group");
    HCHANGE port = watch(0, 0);

    set_gate(true);
    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY | CLUSTER_CHANGE_HANDLE_CLOSE, group, 1);
    service_restart(service);
    assert_ok(SetClusterGroupName(group, L"Renamed"));
    assert_true(CloseClusterGroup(group));
    set_gate(false);
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"Renamed");
    expect_event(port, CLUSTER_CHANGE_HANDLE_CLOSE, 1, L"Group");
    remove_group_by_name(L"Renamed");
    assert_true(CloseClusterNotifyPort(port));
}

static void rename_by_another(const char *from, const char *to)
{
    const char *const argv[] = {built_path("src/cli/clusport"), "group", "rename", from, to, NULL};
    assert_int_equal(run_program(argv, NULL, NULL), 0);
}

/* A service came and went that this program never met, and there is none when the handle is closed:
 * what it did was before the close, and what the next one does is not. */
static void test_closed_without_service(void **state)
{
    HGROUP group = make_group(L"Group");

    set_gate(true);
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_CLUSTER_RECONNECT, 2);
    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY | CLUSTER_CHANGE_HANDLE_CLOSE, group, 1);
    service_restart(service);
    rename_by_another("Group", "Before");
    service_kill(service);
    connects = 0;
    assert_true(CloseClusterGroup(group));
    assert_in_range(connects, 1, 2); /* a close does not wait for a service */
    expect_nothing(port);            /* it is not known yet what comes before */
    service_again(service);
    rename_by_another("Before", "After");
    set_gate(false);
    expect_event(port, CLUSTER_CHANGE_CLUSTER_RECONNECT, 2, L"testcluster");
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"Before");
    expect_event(port, CLUSTER_CHANGE_HANDLE_CLOSE, 1, L"Group");
    remove_group_by_name(L"After");
    remove_group(make_group(L"End"));
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 2, L"End");
    assert_true(CloseClusterNotifyPort(port));
}

static int unanswered; /* another thread's attempt to connect */

static void break_off_attempt(void)
{
    close(unanswered);
}

static void *close_group(void *group)
{
    assert_true(CloseClusterGroup(group));
    return NULL;
}

/* An attempt to connect that began before the service was back fails after a handle was closed: the
 * service is there all the same, and what it does next is from after the close. */
static void test_closed_during_old_attempt(void **state)
{
    HGROUP group = make_group(L"Group"), other = OpenClusterGroup(cluster, L"Group");
    pthread_t closer;

    set_gate(true);
    HCHANGE port = watch(0, 0);
    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY | CLUSTER_CHANGE_HANDLE_CLOSE, group, 1);
    watch_too(port, CLUSTER_CHANGE_GROUP_DELETED, other, 2);
    service_kill(service);
    int listener = listen_at(service_socket(service), 1);
    assert_int_equal(BEHIND(pthread_create)(&closer, NULL, close_group, other), 0);
    unanswered = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    assert_true(unanswered >= 0);
    close(listener);
    unlink(service_socket(service));
    service_again(service);
    before_wait = break_off_attempt;
    assert_true(CloseClusterGroup(group));
    assert_null(before_wait);
    join_pthread(closer);
    rename_by_another("Group", "After");
    set_gate(false);
    expect_event(port, CLUSTER_CHANGE_HANDLE_CLOSE, 1, L"Group");
    remove_group_by_name(L"After");
    expect_nothing(port);
    assert_true(CloseClusterNotifyPort(port));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_closed_meanwhile, cluster_setup),
        OWN_CLUSTER_TEST(test_closed_without_service, cluster_setup),
        OWN_CLUSTER_TEST(test_closed_during_old_attempt, cluster_setup),
        OWN_CLUSTER_TEST(test_watched_late, cluster_setup),
        OWN_CLUSTER_TEST(test_registered_meanwhile, cluster_setup),
        OWN_CLUSTER_TEST(test_no_descriptor, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
