/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <clusport.h>
#include <dlfcn.h>
#include <nats/nats.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/buffer.h"

/* The programs of crowd.py, which all wait for the same event: crowd SIDE COUNT CERTIFICATE
 *
 * Each is a process with its own encrypted connection, in which one thread blocks. The first process prints their pids in
 * one line when they wait. For each line of its input it then publishes an event, on a connection of the same kind, and
 * prints the nanoseconds until the last program had it. */

#define ETCD_PORT 2379
#define NATS_PORT 4222
#define LOGINS_AT_A_TIME 32
#define LIMIT_NS 300000000000

static struct {
    _Atomic unsigned ready, told;
    _Atomic int64_t last_told_ns;
} *shared;

static _Noreturn void give_up(const char *what)
{
    fprintf(stderr, "crowd: %s %s\n", what, ClusportGetReason());
    _exit(1);
}

static int64_t monotonic_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* ---- ClusPort ---- */

static HCHANGE cluster_port;
static HKEY cluster_key;

/* One user and one clusport-remote may each have fewer than ten thousand connections, so there are two of both. */
static void clusport_subscribe(unsigned number)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "registry.value"};
    const char *cache = getenv(number % 2 ? "SECOND_CCACHE" : "KRB5CCNAME");
    if (cache)
        setenv("KRB5CCNAME", cache, 1);
    HCLUSTER cluster = OpenCluster(number % 2 ? L"testcluster:12589" : L"testcluster");
    if (!cluster || ClusportCreatePort(cluster, &filter, 1, NULL, &cluster_port) != ERROR_SUCCESS)
        give_up("no port:");
}

static void clusport_receive(void)
{
    CLUSPORT_NOTIFICATION *n;
    if (ClusportGetNotification(cluster_port, INFINITE, &n) != ERROR_SUCCESS || !n->ullRevision)
        give_up("a program lost its connection");
    ClusportFreeNotification(n);
}

static void clusport_join(void)
{
    cluster_key = GetClusterKey(OpenCluster(L"testcluster"), KEY_ALL_ACCESS);
}

static void clusport_publish(void)
{
    static DWORD value;
    value++;
    if (ClusterRegSetValue(cluster_key, L"state", REG_DWORD, (BYTE *)&value, sizeof(value)) != 0)
        give_up("no value was set:");
}

/* ---- TLS ---- */

static SSL_CTX *tls_settings;
static SSL *tls;

static int connect_loopback(uint16_t port)
{
    const struct sockaddr_in to = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0 ||
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) < 0)
        give_up("no connection");
    return fd;
}

static void tls_begin(int fd)
{
    tls = SSL_new(tls_settings);
    if (!tls || SSL_set_fd(tls, fd) != 1 || SSL_connect(tls) != 1)
        give_up("no TLS");
}

static void tls_write(const void *data, size_t size)
{
    if (SSL_write(tls, data, (int)size) != (int)size)
        give_up("cannot write");
}

static void tls_read(uint8_t *data, size_t size)
{
    for (size_t at = 0, n; at < size; at += n)
        if (SSL_read_ex(tls, data + at, size - at, &n) != 1)
            give_up("a program lost its connection");
}

/* ---- NATS ---- */

static void nats_write(const char *text)
{
    tls_write(text, strlen(text));
}

static void nats_wait_for_line(const char *wanted)
{
    static uint8_t input[4096];
    static size_t have;
    for (bool is_found = false; !is_found;) {
        const uint8_t *end;
        for (size_t n; !(end = memchr(input, '\n', have)); have += n)
            if (SSL_read_ex(tls, input + have, sizeof(input) - have, &n) != 1)
                give_up("a program lost its connection");
        if (memcmp(input, "PING", 4) == 0)
            nats_write("PONG\r\n");
        is_found = memcmp(input, wanted, strlen(wanted)) == 0;
        have -= (size_t)(end + 1 - input);
        memmove(input, end + 1, have);
    }
}

static void nats_join(void)
{
    const int fd = connect_loopback(NATS_PORT);
    char greeting[4096]; /* comes before TLS, in one piece */
    if (read(fd, greeting, sizeof(greeting)) <= 0)
        give_up("no greeting");
    tls_begin(fd);
    nats_write("CONNECT {\"verbose\":false,\"pedantic\":false}\r\nPING\r\n");
    nats_wait_for_line("PONG");
}

static void nats_subscribe(unsigned)
{
    nats_join();
    nats_write("SUB state 1\r\nPING\r\n");
    nats_wait_for_line("PONG");
}

static void nats_receive(void)
{
    nats_wait_for_line("event");
}

static void nats_publish(void)
{
    nats_write("PUB state 5\r\nevent\r\n");
}

/* ---- NATS, with its own library in the programs ---- */

static const char *certificate;
static natsSubscription *subscription;

static void libnats_subscribe(unsigned)
{
    natsOptions *options;
    natsConnection *connection;
    if (natsOptions_Create(&options) != NATS_OK ||
        natsOptions_SetURL(options, "tls://127.0.0.1") != NATS_OK ||
        natsOptions_SetSecure(options, true) != NATS_OK ||
        natsOptions_SetTimeout(options, 60000) != NATS_OK ||
        natsOptions_LoadCATrustedCertificates(options, certificate) != NATS_OK ||
        natsOptions_SetExpectedHostname(options, "localhost") != NATS_OK ||
        natsConnection_Connect(&connection, options) != NATS_OK ||
        natsConnection_SubscribeSync(&subscription, connection, "state") != NATS_OK ||
        natsConnection_Flush(connection) != NATS_OK)
        give_up(nats_GetLastError(NULL));
}

static void libnats_receive(void)
{
    natsMsg *message;
    if (natsSubscription_NextMsg(&message, subscription, LIMIT_NS / 1000000) != NATS_OK)
        give_up(nats_GetLastError(NULL));
    natsMsg_Destroy(message);
}

/* ---- etcd: gRPC, with as little of HTTP/2 as it takes (etcd.c has more about it) ---- */

enum { FRAME_DATA = 0, FRAME_HEADERS = 1, FRAME_SETTINGS = 4, FRAME_PING = 6 };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4 };

static void append_frame(struct buffer *b, uint8_t type, uint8_t flags, uint32_t stream,
                         const void *payload, size_t size)
{
    const uint32_t wire_stream = htonl(stream);
    buffer_append(b, (const uint8_t[]){0, 0, (uint8_t)size, type, flags}, 5);
    buffer_append(b, &wire_stream, sizeof(wire_stream));
    buffer_append(b, payload, size);
}

static void etcd_send_frame(uint8_t type, uint8_t flags, const void *payload, size_t size)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    append_frame(&b, type, flags, 0, payload, size);
    tls_write(b.data, b.size);
}

static void etcd_call(const char *method, uint8_t flags, const char *message, size_t size)
{
    static uint32_t stream = UINT32_MAX; /* the first is 1 */
    _cleanup_(buffer_fini) struct buffer headers = {0}, b = {0};
    stream += 2;
    /* POST, https, the path, the authority and the content type. */
    buffer_printf(&headers, "\x83\x87\x04%c%s\x01\x09localhost\x0f\x10\020application/grpc",
                  (int)strlen(method), method);
    append_frame(&b, FRAME_HEADERS, END_HEADERS, stream, headers.data, headers.size);
    append_frame(&b, FRAME_DATA, flags, stream, message, size);
    tls_write(b.data, b.size);
}

/* Waits for a message. One may take two frames, of which the first has only its prefix of five bytes. */
static void etcd_receive(void)
{
    for (;;) {
        uint8_t head[9], payload[1024];
        tls_read(head, sizeof(head));
        const size_t size = (size_t)head[0] << 16 | (size_t)head[1] << 8 | head[2];
        if (size > sizeof(payload))
            give_up("a frame is too long");
        tls_read(payload, size);
        if (head[3] == FRAME_DATA && size > 5)
            return;
        if ((head[3] == FRAME_SETTINGS || head[3] == FRAME_PING) && !(head[4] & ACK))
            etcd_send_frame(head[3], ACK, payload, head[3] == FRAME_PING ? size : 0);
    }
}

static void etcd_join(void)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    SSL_CTX_set_alpn_protos(tls_settings, (const uint8_t *)"\2h2", 3);
    tls_begin(connect_loopback(ETCD_PORT));
    tls_write(preface, sizeof(preface) - 1);
    etcd_send_frame(FRAME_SETTINGS, 0, "", 0);
}

static void etcd_subscribe(unsigned)
{
    static const char watch[] = "\0\0\0\0\x09\x0a\x07\x0a\x05state"; /* create_request { key } */
    etcd_join();
    etcd_call("/etcdserverpb.Watch/Watch", 0, watch, sizeof(watch) - 1);
    etcd_receive();
}

static void etcd_publish(void)
{
    static const char put[] = "\0\0\0\0\x0e\x0a\x05state\x12\005event"; /* key, value */
    etcd_call("/etcdserverpb.KV/Put", END_STREAM, put, sizeof(put) - 1);
    etcd_receive();
}

/* ---- the crowd ---- */

static const struct crowd_side {
    const char *name;
    void (*subscribe)(unsigned number);
    void (*receive)(void);
    void (*join)(void); /* connects the publisher */
    void (*publish)(void);
} sides[] = {{"clusport", clusport_subscribe, clusport_receive, clusport_join, clusport_publish},
             {"etcd", etcd_subscribe, etcd_receive, etcd_join, etcd_publish},
             {"nats", nats_subscribe, nats_receive, nats_join, nats_publish},
             {"libnats", libnats_subscribe, libnats_receive, nats_join, nats_publish}};

static _Noreturn void run_waiting_program(const struct crowd_side *side, unsigned number,
                                          unsigned count)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    side->subscribe(number);
    shared->ready++;
    for (;;) {
        side->receive();
        if (++shared->told == count)
            shared->last_told_ns = monotonic_ns();
    }
}

static void pause_for_programs(int64_t since_ns)
{
    if (waitpid(-1, NULL, WNOHANG) > 0 || monotonic_ns() - since_ns > LIMIT_NS)
        give_up("a program has ended, or does not get on");
    usleep(2000);
}

static void start_crowd(const struct crowd_side *side, unsigned count)
{
    const int64_t since_ns = monotonic_ns();
    for (unsigned i = 0; i < count; i++) {
        while (i - shared->ready >= LOGINS_AT_A_TIME)
            pause_for_programs(since_ns);
        const pid_t pid = fork();
        if (pid == 0)
            run_waiting_program(side, i, count);
        if (pid < 0)
            give_up("no process");
        printf("%d ", pid);
    }
    while (shared->ready < count)
        pause_for_programs(since_ns);
}

int main(int argc, char **argv)
{
    const struct crowd_side *side = NULL;
    const char *module = getenv("CLUSPORT_KERBEROS_MODULE");
    for (size_t i = 0; argc == 4 && i < ARRAY_SIZE(sides); i++)
        if (strcmp(argv[1], sides[i].name) == 0)
            side = &sides[i];
    if (!side || !module)
        give_up("bench/crowd.py runs this program");
    certificate = argv[3];
    const unsigned count = (unsigned)strtoul(argv[2], NULL, 10);
    shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    /* The programs of all sides inherit their libraries already loaded. */
    tls_settings = SSL_CTX_new(TLS_client_method());
    if (shared == MAP_FAILED || !tls_settings || !dlopen(module, RTLD_NOW) ||
        SSL_CTX_load_verify_locations(tls_settings, certificate, NULL) != 1)
        give_up("cannot begin");
    SSL_CTX_set_verify(tls_settings, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_read_ahead(tls_settings, 1);
    start_crowd(side, count);
    side->join();
    for (printf("\n"); fflush(stdout) == 0 && getchar() == '\n';) {
        shared->told = 0;
        shared->last_told_ns = 0;
        const int64_t since_ns = monotonic_ns();
        side->publish();
        while (shared->last_told_ns == 0) {
            usleep(50000); /* checking for ended programs walks the list of all */
            pause_for_programs(since_ns);
        }
        printf("%lld\n", (long long)(shared->last_told_ns - since_ns));
    }
    return 0;
}
