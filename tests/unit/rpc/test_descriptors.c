/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "raw_client.h"
#include "rpc/pdu.h"
#include "rpc/rpc_interface.h"
#include "rpc/transport.h"
#include "support/connect.h"
#include "support/test.h"

/* Descriptors that programs send without being asked: the server has to close them all. */

static void test_descriptors_unasked(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind bind = a_bind(0);
    struct pdu_header h;
    int ends[2];
    char byte;

    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    do_bind(f->raw, &bind);
    pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_GetClusterName, NULL, 0);
    assert_int_equal(f->raw->methods->send(f->raw, b.data, b.size, ends[1]), b.size);
    close(ends[1]);
    assert_int_equal(hear(f->raw, &b, &h), -1);   /* the server reads no more from the sender */
    assert_int_equal(read(ends[0], &byte, 1), 0); /* the server's copy is closed as well */
    close(ends[0]);
}

/* Returns a socket with unsent data for a peer that does not read. Closing its last descriptor takes ten minutes. */
static int lingering_socket(int *ret_other)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    static const char much[65536];
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_return_code(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_return_code(listen(listener, 1), 0);
    assert_return_code(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    assert_return_code(connect(fd, (struct sockaddr *)&address, size), 0);
    *ret_other = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    assert_true(*ret_other >= 0);
    close(listener);
    assert_return_code(setsockopt(fd, SOL_SOCKET, SO_LINGER,
                                  &(struct linger){.l_onoff = 1, .l_linger = 600},
                                  sizeof(struct linger)),
                       0);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    while (send(fd, much, sizeof(much), MSG_NOSIGNAL) > 0)
        ;
    assert_int_equal(errno, EAGAIN);
    return fd;
}

/* Sends the bytes, and the descriptor with those from `at` on. The server then has its only copy. */
static void give_away(const struct echo_server *s, struct rpc_transport *t, const struct buffer *b,
                      size_t at, int fd)
{
    int status;

    assert_return_code(kill(s->pid, SIGSTOP), 0);
    assert_int_equal(waitpid(s->pid, &status, WUNTRACED), s->pid);
    if (at > 0)
        assert_int_equal(t->methods->send(t, b->data, at, -1), at);
    assert_int_equal(t->methods->send(t, b->data + at, b->size - at, fd), b->size - at);
    close(fd);
    assert_return_code(kill(s->pid, SIGCONT), 0);
}

static void expect_served(const struct echo_server *s)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName name = {0};
    struct rpc_client *other;

    assert_int_equal(connect_unix(s->path, &other), 0);
    assert_int_equal(rpc_client_call(other, &rpc_cmrp, &cmrp_op_GetClusterName, &name, &arena), 0);
    rpc_client_unref(other);
}

/* With a bind, with bytes that begin nothing, with a request, and never read. */
static void test_descriptors_that_linger(void **state)
{
    struct fixture *f = *state;

    for (unsigned i = 0; i < 4; i++) {
        _cleanup_(buffer_fini) struct buffer b = {0}, answer = {0};
        struct pdu_bind bind = a_bind(0);
        struct rpc_transport *t;
        struct pdu_header h;
        int other, fd = lingering_socket(&other);

        assert_int_equal(rpc_transport_unix_connect(f->server.path, 0, -1, &t), 0);
        if (i == 2)
            do_bind(t, &bind);
        if (i == 2)
            pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_GetClusterName, NULL, 0);
        else
            pdu_bind_encode(&b, 1, &bind);
        if (i == 3)
            b.data[0] = 4; /* another protocol: what comes after the header stays unread */
        if (i == 1)
            b.size = 10;
        give_away(&f->server, t, &b, i == 3 ? PDU_HEADER_SIZE : 0, fd);
        assert_int_equal(hear(t, &answer, &h), -1);
        t->methods->destroy(t);
        expect_served(&f->server);
        close(other);
    }
}

#define MAX_SENT 253 /* the kernel's */

/* `b`, and with it `count` descriptors: `first`, then `others`. */
static ssize_t send_many(struct rpc_transport *t, const struct buffer *b, int first, int others,
                         unsigned count)
{
    _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(MAX_SENT * sizeof(int))] = {0};
    struct iovec io = {.iov_base = b->data, .iov_len = b->size};
    struct msghdr message = {.msg_iov = &io,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = CMSG_SPACE(count * sizeof(int))};
    struct cmsghdr *c = CMSG_FIRSTHDR(&message);

    c->cmsg_level = SOL_SOCKET;
    c->cmsg_type = SCM_RIGHTS;
    c->cmsg_len = CMSG_LEN(count * sizeof(int));
    for (unsigned i = 0; i < count; i++)
        memcpy(CMSG_DATA(c) + i * sizeof(int), i == 0 ? &first : &others, sizeof(int));
    return sendmsg(t->methods->fd(t), &message, MSG_NOSIGNAL);
}

/* The server closes what comes after `first` (-1: nothing before), too. */
static void expect_closed(const struct echo_server *s, int first)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind bind = a_bind(0);
    struct rpc_transport *t;
    struct pdu_header h;
    struct pollfd end;
    int ends[2];
    char byte;

    assert_int_equal(rpc_transport_unix_connect(s->path, 0, -1, &t), 0);
    do_bind(t, &bind);
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    pdu_request_encode(&b, 5840, 2, 8, PRIVATE_OPNUM_OpenPortTable, NULL, 0);
    assert_int_equal(send_many(t, &b, first < 0 ? ends[1] : first, ends[1], MAX_SENT), b.size);
    close(ends[1]);
    assert_int_equal(hear(t, &b, &h), -1);
    end = (struct pollfd){.fd = ends[0], .events = POLLIN};
    assert_int_equal(poll(&end, 1, 10000), 1);
    assert_int_equal(read(ends[0], &byte, 1), 0);
    close(ends[0]);
    t->methods->destroy(t);
}

static void test_many_descriptors_end_the_connection(void **state)
{
    struct fixture *f = *state;

    expect_closed(&f->server, -1);
    expect_served(&f->server);
}

/* One in a connection that is never read, itself in one. */
static void test_descriptors_after_one_that_lingers(void **state)
{
    struct fixture *f = *state;
    const struct buffer byte = {.data = (uint8_t *)"x", .size = 1};
    int other, fd = lingering_socket(&other);

    for (unsigned depth = 0; depth < 3; depth++) {
        int ends[2];
        struct rpc_transport *t;

        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
        t = rpc_transport_unix(ends[0], NULL);
        assert_int_equal(t->methods->send(t, byte.data, byte.size, fd), 1);
        close(fd);
        close(ends[0]);
        free(t);
        fd = ends[1];
    }
    give_away(&f->server, f->raw, &byte, 0, fd);
    f->raw->methods->shut_down(f->raw);
    expect_closed(&f->server, -1);
    close(other);
}

/* ---- a file whose program does not let it be closed ---- */

static void answer_fuse(int fuse, const struct fuse_in_header *in)
{
    struct {
        struct fuse_out_header header;
        union {
            struct fuse_init_out init;
            struct fuse_attr_out attr;
            struct fuse_open_out open;
        };
    } out = {.header.unique = in->unique};
    size_t size = 0;

    if (in->opcode == FUSE_INIT) {
        out.init = (struct fuse_init_out){.major = 7, .minor = 31, .max_write = 4096};
        size = sizeof(out.init);
    } else if (in->opcode == FUSE_GETATTR) {
        out.attr.attr = (struct fuse_attr){.ino = 1, .mode = S_IFREG | 0600, .nlink = 1};
        size = sizeof(out.attr);
    } else if (in->opcode == FUSE_OPEN) {
        size = sizeof(out.open);
    } else if (in->opcode == FUSE_FLUSH) {
        return; /* so close() does not */
    } else {
        out.header.error = -ENOSYS;
    }
    out.header.len = (uint32_t)(sizeof(out.header) + size);
    if (write(fuse, &out, out.header.len) < 0 && errno != ENOENT)
        _exit(1);
}

/* The program of the file; -1: the kernel has no such files for us. */
static pid_t serve_file(const char *path)
{
    static char request[65536];
    char options[64];
    int fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);

    snprintf(options, sizeof(options), "fd=%d,rootmode=100000,user_id=0,group_id=0", fuse);
    close(open(path, O_CREAT | O_RDONLY | O_CLOEXEC, 0600));
    if (fuse < 0 || mount("test", path, "fuse", MS_NOSUID | MS_NODEV, options) < 0) {
        print_message("no file system of our own: %s\n", strerror(errno));
        cleanup_close(&fuse);
        unlink(path);
        return -1;
    }
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        while (read(fuse, request, sizeof(request)) > 0)
            answer_fuse(fuse, (const struct fuse_in_header *)request);
        _exit(0);
    }
    close(fuse);
    return pid;
}

/* "fd" or "task" */
static unsigned count_of(const struct echo_server *s, const char *what)
{
    char path[64];
    unsigned count = 0;

    snprintf(path, sizeof(path), "/proc/%d/%s", (int)s->pid, what);
    DIR *d = opendir(path);
    assert_non_null(d);
    while (readdir(d))
        count++;
    closedir(d);
    return count;
}

static bool is_welcome(const struct echo_server *s)
{
    struct rpc_client *c;

    if (connect_unix(s->path, &c) != 0)
        return false;
    rpc_client_unref(c);
    return true;
}

/* Sends it until the server has too many of this process: each takes a thread. */
static void send_unclosable(const struct echo_server *s, int fd)
{
    _cleanup_(buffer_fini) struct buffer b = {0}, answer = {0};
    struct pdu_bind bind = a_bind(0);
    struct rpc_transport *before, *t;
    struct pdu_header h;

    assert_int_equal(rpc_transport_unix_connect(s->path, 0, -1, &before), 0);
    do_bind(before, &bind);
    pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_GetClusterName, NULL, 0);
    expect_closed(s, fd);
    while (count_of(s, "task") < 300) {
        assert_int_equal(rpc_transport_unix_connect(s->path, 0, -1, &t), 0);
        send_many(t, &b, fd, fd, MAX_SENT);
        assert_int_equal(hear(t, &answer, &h), -1);
        t->methods->destroy(t);
    }

    assert_false(is_welcome(s));
    /* It is still heard where it is connected, but may send no more descriptors. */
    say(before, &b);
    assert_int_equal(hear(before, &answer, &h), PDU_RESPONSE);
    assert_int_equal(before->methods->send(before, b.data, b.size, STDIN_FILENO), b.size);
    assert_int_equal(hear(before, &answer, &h), -1);
    before->methods->destroy(before);
}

static void test_descriptors_that_cannot_be_closed(void **state)
{
    const struct fixture *f = *state;
    const struct echo_server *s = &f->server;
    struct pdu_bind bind = a_bind(0);
    int sent[2], ended[2], status;
    char path[64], byte = 0;

    snprintf(path, sizeof(path), "%s/file", s->directory);
    pid_t program = serve_file(path);
    if (program < 0)
        skip();
    do_bind(f->raw, &bind);
    unsigned before = count_of(s, "fd");
    assert_return_code(pipe2(sent, O_CLOEXEC), errno);
    assert_return_code(pipe2(ended, O_CLOEXEC), errno);
    pid_t sender = fork();
    if (sender == 0) {
        close(ended[1]);
        send_unclosable(s, open(path, O_RDONLY | O_CLOEXEC));
        assert_int_equal(write(sent[1], &byte, 1), 1);
        assert_int_equal(read(ended[0], &byte, 1), 0);
        while (!is_welcome(s))
            sched_yield();
        _exit(0);
    }
    close(sent[1]);
    assert_int_equal(read(sent[0], &byte, 1), 1);
    expect_served(s);
    expect_closed(s, -1);
    while (count_of(s, "fd") > before)
        sched_yield();

    kill(program, SIGKILL);
    assert_int_equal(waitpid(program, &status, 0), program);
    close(ended[1]);
    assert_int_equal(waitpid(sender, &status, 0), sender);
    assert_int_equal(status, 0);
    assert_return_code(umount2(path, MNT_DETACH), errno);
    unlink(path);
    close(sent[0]);
    close(ended[0]);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_descriptors_unasked),
        CASE(test_descriptors_that_linger),
        CASE(test_many_descriptors_end_the_connection),
        CASE(test_descriptors_after_one_that_lingers),
        CASE(test_descriptors_that_cannot_be_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
