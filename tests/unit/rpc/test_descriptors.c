/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <linux/fuse.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "echo_server.h"
#include "support/connect.h"
#include "support/count.h"
#include "support/threads.h"

/* Descriptors that programs send without being asked: the server has to close them all. */

#define MAX_SENT 253 /* the kernel's limit */

/* Sends the bytes, and with them `count` descriptors: `first`, then `others`. */
static ssize_t send_many(int fd, const struct buffer *b, int first, int others, unsigned count)
{
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(MAX_SENT * sizeof(int))] = {0};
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
    return sendmsg(fd, &message, MSG_NOSIGNAL);
}

static struct buffer *name_request(void)
{
    struct buffer *b = pdu();
    pdu_request_encode(b, 5000, 2, CONTEXT_ID, CMRP_OPNUM_GetClusterName, NULL, 0);
    return b;
}

/* Sends `count` descriptors: `first` unless it is -1, and then those of a pipe. Checks that the server ends the connection
 * and closes the pipe. */
static void expect_closed(int first, unsigned count)
{
    _cleanup_close_ int fd = connect_client(0);
    const struct buffer *b = name_request();
    int ends[2];

    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    assert_int_equal(send_many(fd, b, first < 0 ? ends[1] : first, ends[1], count), b->size);
    close(ends[1]);
    assert_int_equal(hear(fd), ENDED);
    assert_int_equal(poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, 10000), 1);
    assert_int_equal(read(ends[0], &(char){0}, 1), 0);
    close(ends[0]);
}

static void test_descriptors_unasked(void **)
{
    expect_closed(-1, 1);
    expect_closed(-1, MAX_SENT);
    expect_served();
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
static void give_away(int connection, const struct buffer *b, size_t at, int fd)
{
    const struct buffer rest = {.data = b->data + at, .size = b->size - at};

    assert_return_code(kill(echo.pid, SIGSTOP), 0);
    assert_int_equal(waitpid(echo.pid, NULL, WUNTRACED), echo.pid);
    assert_int_equal(send(connection, b->data, at, 0), at);
    assert_int_equal(send_many(connection, &rest, fd, fd, 1), rest.size);
    close(fd);
    assert_return_code(kill(echo.pid, SIGCONT), 0);
}

static void test_descriptors_that_linger(void **)
{
    enum { WITH_BIND, WITH_HALF_A_HEADER, WITH_REQUEST, NEVER_READ, WAYS };
    const struct pdu_bind bind = bind_of(&rpc_cmrp, 0);

    for (unsigned way = 0; way < WAYS; way++) {
        int other, fd = lingering_socket(&other);
        const int connection = way == WITH_REQUEST ? connect_client(0) : connect_only();
        struct buffer *b = way == WITH_REQUEST ? name_request() : pdu();

        if (way != WITH_REQUEST)
            pdu_bind_encode(b, 1, &bind);
        if (way == NEVER_READ)
            b->data[0] = 4; /* another protocol: what comes after the header stays unread */
        if (way == WITH_HALF_A_HEADER)
            b->size = 10;
        give_away(connection, b, way == NEVER_READ ? PDU_HEADER_SIZE : 0, fd);
        assert_int_equal(hear(connection), ENDED);
        close(connection);
        expect_served();
        close(other);
    }
}

/* One in a connection that is never read, itself in one. */
static void test_descriptors_after_one_that_lingers(void **)
{
    _cleanup_close_ int connection = connect_only();
    const struct buffer byte = {.data = (uint8_t *)"x", .size = 1};
    int other, fd = lingering_socket(&other);

    for (unsigned depth = 0; depth < 3; depth++) {
        int ends[2];

        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
        assert_int_equal(send_many(ends[0], &byte, fd, fd, 1), 1);
        close(fd);
        close(ends[0]);
        fd = ends[1];
    }
    give_away(connection, &byte, 0, fd);
    shutdown(connection, SHUT_RDWR);
    expect_closed(-1, MAX_SENT);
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

static bool is_welcome(void)
{
    struct rpc_client *c;

    if (connect_unix(echo.path, &c) != 0)
        return false;
    rpc_client_unref(c);
    return true;
}

/* Counts the server's entries of "fd" or "task". */
static size_t count_of(const char *directory)
{
    char pattern[64];

    snprintf(pattern, sizeof(pattern), "/proc/%d/%s/*", (int)echo.pid, directory);
    return count_paths(pattern);
}

/* Sends the descriptor until the server has too many of this process: each takes a thread. */
static void send_unclosable(int fd)
{
    _cleanup_close_ int before = connect_client(0);

    expect_closed(fd, MAX_SENT);
    REPEAT_WHILE (count_of("task") < 298) {
        _cleanup_close_ int connection = connect_only();
        send_many(connection, name_request(), fd, fd, MAX_SENT);
        assert_int_equal(hear(connection), ENDED);
    }

    assert_false(is_welcome());
    /* The process is still heard where it is connected, but may send no more descriptors. */
    send_pdu(before, name_request());
    assert_int_equal(hear(before), PDU_RESPONSE);
    assert_true(send_many(before, name_request(), STDIN_FILENO, -1, 1) > 0);
    assert_int_equal(hear(before), ENDED);
}

static void test_descriptors_that_cannot_be_closed(void **)
{
    int sent[2], ended[2], status;
    char path[64], byte = 0;

    snprintf(path, sizeof(path), "%s/file", echo.directory);
    pid_t program = serve_file(path);
    if (program < 0)
        skip();
    const int connection = connect_client(0);
    const size_t before = count_of("fd");
    assert_return_code(pipe2(sent, O_CLOEXEC), errno);
    assert_return_code(pipe2(ended, O_CLOEXEC), errno);
    pid_t sender = fork();
    if (sender == 0) {
        close(ended[1]);
        send_unclosable(open(path, O_RDONLY | O_CLOEXEC));
        assert_int_equal(write(sent[1], &byte, 1), 1);
        assert_int_equal(read(ended[0], &byte, 1), 0);
        WAIT_WHILE(!is_welcome());
        _exit(0);
    }
    close(sent[1]);
    assert_int_equal(read(sent[0], &byte, 1), 1);
    expect_served();
    expect_closed(-1, MAX_SENT);
    WAIT_WHILE(count_of("fd") > before);

    kill(program, SIGKILL);
    assert_int_equal(waitpid(program, &status, 0), program);
    close(ended[1]);
    assert_int_equal(waitpid(sender, &status, 0), sender);
    assert_int_equal(status, 0);
    assert_return_code(umount2(path, MNT_DETACH), errno);
    unlink(path);
    close(connection);
    close(sent[0]);
    close(ended[0]);
}

static int set_up(void **)
{
    echo_server_start((struct echo_options){.kernel_passes_descriptors = true});
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, echo_server_stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_descriptors_unasked),
        TEST(test_descriptors_that_linger),
        TEST(test_descriptors_after_one_that_lingers),
        TEST(test_descriptors_that_cannot_be_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
