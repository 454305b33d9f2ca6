/* SPDX-License-Identifier: MIT */
/* Tests the parts below a client: sockets, deadlines and slow jobs. The test owns both ends of each connection. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/un.h>

#include "base/macro.h"
#include "rpc/client_internal.h"
#include "rpc/slow_job.h"
#include "support/no_memory.h"
#include "support/test.h"

static int lowest_free_descriptor(void)
{
    _cleanup_close_ int fd = eventfd(0, 0);
    return fd;
}

static int64_t now_ms(void)
{
    return client_deadline(1) - 1;
}

static int socket_option(int fd, int level, int name)
{
    int value = -1;
    assert_return_code(getsockopt(fd, level, name, &value, &(socklen_t){sizeof(value)}), errno);
    return value;
}

/* The kernel rounds a limit to its ticks, so the tests use multiples of 100 ms. */
static void assert_blocks_for(const struct rpc_transport *t, long ms)
{
    const int fd = t->methods->fd(t), names[] = {SO_RCVTIMEO, SO_SNDTIMEO};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        struct timeval limit;
        getsockopt(fd, SOL_SOCKET, names[i], &limit, &(socklen_t){sizeof(limit)});
        assert_int_equal(limit.tv_sec * 1000 + limit.tv_usec / 1000, ms);
    }
    assert_int_equal(fcntl(fd, F_GETFL) & O_NONBLOCK, 0);
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
}

static void on_alarm(int)
{
}

/* Lets a signal of the program arrive during the next wait. */
static void interrupt_soon(void)
{
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 3000}, NULL);
}

/* The peer neither reads nor writes. The time limit ends each wait, and a signal does not. */
static void check_stalled_peer(struct rpc_transport *t)
{
    static char bytes[65536];
    const int fd = t->methods->fd(t);
    ssize_t n;

    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){4096}, sizeof(int));
    assert_int_equal(rpc_socket_set_timeout(fd, 20), 0);
    do {
        interrupt_soon();
        n = t->methods->send(t, bytes, sizeof(bytes), -1);
    } while (n > 0);
    assert_int_equal(n, -EAGAIN);
    interrupt_soon();
    assert_int_equal(t->methods->receive(t, bytes, sizeof(bytes)), -EAGAIN);
    interrupt_soon();
    assert_int_equal(
        client_wait_for_input(&(struct client_connection){.fd = fd}, client_deadline(20), -1),
        -EAGAIN);
    setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL);
}

/* Checks a connection whose listener has room for one that waits, and what happens when it has none. */
static void check_connecting(typeof(rpc_transport_tcp_connect) *connect_to, const char *address,
                             int listener)
{
    _cleanup_close_ int cancel = eventfd(1, 0);
    const int lowest = lowest_free_descriptor();
    struct rpc_transport *t, *other;
    char bytes[4];

    assert_int_equal(connect_to(address, 12300, -1, &t), 0);
    assert_blocks_for(t, 12300);
    assert_int_equal(poll(&(struct pollfd){listener, POLLIN, 0}, 1, -1), 1);
    const int64_t begun = now_ms();
    interrupt_soon();
    assert_int_equal(connect_to(address, 60, -1, &other), -EAGAIN);
    assert_true(now_ms() - begun >= 59);
    assert_int_equal(connect_to(address, 0, cancel, &other), -ECANCELED);

    int peer = accept(listener, NULL, NULL);
    assert_int_equal(t->methods->send(t, "abc", 3, -1), 3);
    assert_int_equal(read(peer, bytes, sizeof(bytes)), 3);
    assert_int_equal(write(peer, "de", 2), 2);
    assert_int_equal(t->methods->receive(t, bytes, sizeof(bytes)), 2);
    assert_int_equal(t->methods->take_descriptor(t), -1);
    assert_int_equal(rpc_socket_set_timeout(t->methods->fd(t), 1), 0);
    assert_int_equal(t->methods->receive(t, bytes, sizeof(bytes)), -EAGAIN);
    t->methods->shut_down(t);
    assert_int_equal(read(peer, bytes, sizeof(bytes)), 0);
    assert_int_equal(t->methods->receive(t, bytes, sizeof(bytes)), 0);
    assert_int_equal(t->methods->send(t, "a", 1, -1), -EPIPE); /* there is no signal */
    t->methods->destroy(t);
    close(peer);

    assert_int_equal(connect_to(address, 0, -1, &t), 0);
    peer = accept(listener, NULL, NULL);
    check_stalled_peer(t);
    t->methods->destroy(t);
    close(peer);

    fail_allocation(1);
    assert_int_equal(connect_to(address, 0, -1, &t), -ENOMEM);
    assert_int_equal(lowest_free_descriptor(), lowest);
    assert_int_equal(rpc_socket_set_timeout(cancel, 1), -ENOTSOCK);
}

static void test_connecting_to_a_path(void **)
{
    struct sockaddr_un address = {AF_UNIX, "/tmp/clusport-transports-XXXXXX"};
    char *const path = address.sun_path, longer[sizeof(address.sun_path) + 2];
    _cleanup_close_ int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    struct rpc_transport *t;
    assert_non_null(mkdtemp(path));
    const size_t folder = strlen(path);
    memset(path + folder, 's', sizeof(address.sun_path) - 1 - folder); /* the longest path */
    path[folder] = '/';
    snprintf(longer, sizeof(longer), "%ss", path);
    assert_int_equal(rpc_transport_unix_connect(longer, 0, -1, &t), -ENAMETOOLONG);
    assert_int_equal(rpc_transport_unix_connect(path, 0, -1, &t), -ENOENT);
    assert_return_code(bind(listener, (struct sockaddr *)&address, sizeof(address)), errno);
    assert_int_equal(rpc_transport_unix_connect(path, 0, -1, &t), -ECONNREFUSED);
    listen(listener, 0);
    check_connecting(rpc_transport_unix_connect, path, listener);
    unlink(path);
    path[folder] = '\0';
    rmdir(path);
}

static void test_connecting_to_a_port(void **)
{
    static const char *const wrong[] = {"",     "127.0.0.1",   ":1",
                                        "[]:1", "127.0.0.1:x", "[1.2.3.x]:1"};
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    _cleanup_close_ int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct rpc_transport *t;
    char address[32];
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        assert_int_equal(rpc_transport_tcp_connect(wrong[i], 0, -1, &t), -EINVAL);
    assert_return_code(bind(listener, (struct sockaddr *)&own, sizeof(own)), errno);
    getsockname(listener, (struct sockaddr *)&own, &(socklen_t){sizeof(own)});
    snprintf(address, sizeof(address), "[127.0.0.1]:%u", ntohs(own.sin_port));
    assert_int_equal(rpc_transport_tcp_connect(address, 0, -1, &t), -ECONNREFUSED);

    listen(listener, 0);
    assert_int_equal(rpc_transport_tcp_connect(address, 0, -1, &t), 0);
    const int fd = t->methods->fd(t);
    assert_int_equal(socket_option(fd, IPPROTO_TCP, TCP_NODELAY), 1);
    assert_int_equal(socket_option(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
    assert_int_equal(socket_option(fd, IPPROTO_TCP, TCP_KEEPIDLE), 3);
    assert_int_equal(socket_option(fd, IPPROTO_TCP, TCP_KEEPINTVL), 1);
    assert_int_equal(socket_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT), 6000);
    assert_int_equal(t->methods->send(t, "a", 1, 0), -EOPNOTSUPP);
    assert_int_equal(rpc_transport_tcp_seal(t, NULL, NULL, 4500), 0);
    assert_blocks_for(t, 4500);
    snprintf(address, sizeof(address), "127.0.0.1:%u", ntohs(own.sin_port));
    close(accept(listener, NULL, NULL));
    t->methods->destroy(t);
    check_connecting(rpc_transport_tcp_connect, address, listener);
}

static void test_descriptors_for_a_client(void **)
{
    const int lowest = lowest_free_descriptor();
    struct rlimit usual;
    char bytes[4];
    int ends[2];
    assert_return_code(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), errno);
    struct rpc_transport *service = rpc_transport_unix(ends[0], NULL),
                         *client = rpc_transport_unix(ends[1], NULL);
    const struct rpc_transport_methods *m = client->methods;
    const int sent = eventfd(7, 0);
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(m->send(service, "ab", 2, sent), 2);

    assert_int_equal(m->receive_plain(client, bytes, sizeof(bytes)),
                     -EPROTO); /* it takes nothing */
    assert_int_equal(m->receive(client, bytes, sizeof(bytes)), 2);
    const int got = m->take_descriptor(client);
    assert_int_equal(fcntl(got, F_GETFD), FD_CLOEXEC);
    assert_int_equal(m->take_descriptor(client), -1);
    close(got);

    getrlimit(RLIMIT_NOFILE, &usual);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, usual.rlim_max});
    const ssize_t size = m->receive(client, bytes, sizeof(bytes));
    setrlimit(RLIMIT_NOFILE, &usual);
    assert_int_equal(size, 2);
    assert_int_equal(m->take_descriptor(client), -EMFILE);

    assert_int_equal(m->receive(client, bytes, sizeof(bytes)), 2);
    assert_int_equal(m->receive(client, bytes, sizeof(bytes)),
                     -EPROTO); /* the second is too many */
    assert_int_equal(fcntl(got + 1, F_GETFD), -1);
    assert_int_equal(m->send(service, "abc", 3, -1), 3);
    assert_int_equal(m->receive_plain(client, bytes, sizeof(bytes)), 3);
    assert_int_equal(m->take_descriptor(client), got); /* it has stayed */
    assert_int_equal(m->send(service, "ab", 2, got), 2);
    close(got);
    assert_int_equal(m->receive(client, bytes, sizeof(bytes)), 2);
    rpc_socket_set_timeout(ends[1], 1);
    assert_int_equal(m->receive_plain(client, bytes, sizeof(bytes)), -EAGAIN);
    m->destroy(service);
    assert_int_equal(m->receive_plain(client, bytes, sizeof(bytes)), 0);
    m->destroy(client);
    assert_int_equal(fcntl(got, F_GETFD), -1);
    close(sent);
    assert_int_equal(lowest_free_descriptor(), lowest);
}

static void test_identity_of_the_other_end(void **)
{
    static gid_t groups[1024];
    const int count = getgroups(ARRAY_SIZE(groups), groups);
    char name[32];
    int ends[2];
    assert_return_code(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), errno);
    struct rpc_transport *t = rpc_transport_unix(ends[0], NULL);
    struct principal *p = t->methods->principal(t);
    snprintf(name, sizeof(name), "uid %u", geteuid());
    assert_string_equal(p->name, name);
    assert_string_equal(p->program, "test_transports");
    assert_true(p->local && p->privileged);
    assert_int_equal(p->uid, geteuid());
    assert_int_equal(p->pid, getpid());
    assert_memory_equal(p->user.bytes + 4, &p->uid, sizeof(p->uid));
    assert_memory_equal(p->process.bytes + 4, &p->pid, sizeof(p->pid));
    assert_int_equal(p->group_count, 1 + count);
    assert_int_equal(p->groups[0], getegid());
    assert_memory_equal(p->groups + 1, groups, (size_t)count * sizeof(gid_t));
    principal_unref(p);
    fail_allocation(1);
    assert_null(t->methods->principal(t));
    t->methods->destroy(t);
    close(ends[1]);

    t = rpc_transport_unix(eventfd(0, 0), NULL); /* the kernel names nobody */
    p = t->methods->principal(t);
    assert_false(p->privileged);
    assert_int_equal(p->uid, UINT32_MAX);
    assert_int_equal(p->group_count, 1);
    assert_int_equal(p->groups[0], UINT32_MAX);
    assert_string_equal(p->program, "");
    principal_unref(p);
    t->methods->destroy(t);
}

static void test_deadlines(void **)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    const time_t later = now.tv_sec + 1000;
    assert_true(client_deadline(0) == INT64_MAX);
    assert_true(client_deadline_at(NULL) == INT64_MAX);
    assert_int_equal(client_deadline_at(&now), 0);
    assert_int_equal(client_deadline_at(&(struct timespec){now.tv_sec - 1, 999999999}), 0);
    static const long rounded_up[][2] = {{0, 0}, {1, 1}, {1000000, 1}, {1000001, 2}};
    for (size_t i = 0; i < ARRAY_SIZE(rounded_up); i++)
        assert_int_equal(client_deadline_at(&(struct timespec){later, rounded_up[i][0]}),
                         later * 1000 + rounded_up[i][1]);
    /* The end of this second is still to come, unless it has passed meanwhile. */
    const int64_t end_ms = (now.tv_sec + 1) * 1000;
    assert_true(client_deadline_at(&(struct timespec){now.tv_sec, 999999999}) == end_ms ||
                now_ms() >= end_ms - 1);
    const int left = client_ms_until(later * 1000);
    assert_in_range(left, later * 1000 - now_ms() - 1, 1000000);
    assert_int_equal(client_ms_until(INT64_MAX), -1);
    assert_int_equal(client_ms_until(INT64_MAX - 1), INT32_MAX);
    assert_int_equal(client_ms_until(1), 0);
    assert_true(client_is_past(now_ms()) && !client_is_past(INT64_MAX));
}

static void test_waiting_for_a_condition(void **)
{
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    const int64_t deadline_ms = client_deadline(10);
    pthread_cond_t cond;
    client_cond_init(&cond);
    pthread_mutex_lock(&lock);
    client_cond_wait(&cond, &lock, deadline_ms);
    pthread_mutex_unlock(&lock);
    assert_true(client_is_past(deadline_ms));
    pthread_cond_destroy(&cond);
}

static sem_t may_finish, is_destroyed;
static bool job_takes_signals;

static void run_job(struct slow_job *)
{
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    job_takes_signals = !sigismember(&blocked, SIGTERM);
    sem_wait(&may_finish);
}

static void destroy_job(struct slow_job *)
{
    sem_post(&is_destroyed);
}

static void test_slow_jobs(void **)
{
    static struct slow_job job = {.run = run_job, .destroy = destroy_job};
    _cleanup_close_ int quiet = eventfd(0, 0), cancel = eventfd(1, 0);
    sigset_t blocked;
    sem_init(&may_finish, 0, 1);
    sem_init(&is_destroyed, 0, 0);
    assert_int_equal(slow_job_run(&job, 0, quiet), 0);
    assert_int_equal(sem_trywait(&is_destroyed), -1);
    assert_false(job_takes_signals);
    pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    assert_false(sigismember(&blocked, SIGTERM));
    for (unsigned is_cancelled = 0; is_cancelled < 2; is_cancelled++) {
        assert_int_equal(slow_job_run(&job, is_cancelled ? 5000 : 1, is_cancelled ? cancel : quiet),
                         is_cancelled ? -ECANCELED : -ETIMEDOUT);
        assert_int_equal(sem_trywait(&is_destroyed), -1);
        sem_post(&may_finish);
        assert_return_code(sem_wait(&is_destroyed), errno);
    }
}

static void test_arena(void **)
{
    static const uint8_t zeroes[1100];
    struct quota quota = {.max = 3000};
    struct rpc_arena arena = {.quota = &quota};
    fail_allocation(1);
    assert_null(rpc_arena_text(&arena, "text"));
    assert_null(rpc_arena_text(&arena, NULL));
    assert_int_equal(quota.used, 0);
    const char *text = rpc_arena_text(&arena, "sixteen letters.");
    const uint8_t *empty = rpc_arena_alloc(&arena, 0), *rest = rpc_arena_alloc(&arena, 976);
    assert_ptr_equal(empty, text + 32);
    assert_ptr_equal(rest, empty + 16);
    assert_int_equal(quota.used, 1024); /* the first block is just full */
    assert_memory_equal(rpc_arena_alloc(&arena, sizeof(zeroes)), zeroes, sizeof(zeroes));
    assert_int_equal(quota.used, 1024 + 1104);
    assert_null(rpc_arena_alloc(&arena, 1));
    assert_string_equal(text, "sixteen letters.");
    rpc_arena_fini(&arena);
    assert_int_equal(quota.used, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connecting_to_a_path),
        cmocka_unit_test(test_connecting_to_a_port),
        cmocka_unit_test(test_descriptors_for_a_client),
        cmocka_unit_test(test_identity_of_the_other_end),
        cmocka_unit_test(test_deadlines),
        cmocka_unit_test(test_waiting_for_a_condition),
        cmocka_unit_test(test_slow_jobs),
        cmocka_unit_test(test_arena),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
