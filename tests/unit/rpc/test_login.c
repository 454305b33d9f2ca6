/* SPDX-License-Identifier: MIT */
/* Tests what a client says when a login, or a call after it, goes wrong. The test plays the node and the Kerberos module;
 * tests/system/remote/ has the real ones. */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <poll.h>
#include <sys/resource.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/kerberos_module.h"
#include "rpc/pdu.h"
#include "rpc/rpc_interface.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/wrap.h"

enum step { FIND_CACHE = 1, FIND_PRINCIPAL, BEGIN_LOGIN, FINISH_LOGIN, UNSEAL, SEAL };

static enum step failing;
static uint32_t failure;
static int listener, node = -1, open_logins;
static bool keeps_connection; /* the node stays silent after its answers */
static size_t largest_sealed;
static struct buffer answers;
static char address[32];

/* ---- the module ---- */

static uint32_t result_of(enum step step, char *reason)
{
    if (step != failing)
        return 0;
    snprintf(reason, KERBEROS_REASON_SIZE, "step %d fails", step);
    return failure;
}

static uint32_t find_cache(struct kerberos_user *user, char reason[KERBEROS_REASON_SIZE])
{
    strcpy(user->cache, "cache");
    return result_of(FIND_CACHE, reason);
}

static uint32_t find_principal(struct kerberos_user *user, char reason[KERBEROS_REASON_SIZE])
{
    snprintf(user->principal, sizeof(user->principal), "owner of %.9s", user->cache);
    return result_of(FIND_PRINCIPAL, reason);
}

/* The client is connected by now, so the node writes all its answers. */
static uint32_t begin_login(const struct kerberos_user *user, const char *host, struct buffer *bind,
                            struct kerberos_login **ret, char reason[KERBEROS_REASON_SIZE])
{
    node = accept(listener, NULL, NULL);
    if (strcmp(user->principal, "ann") != 0 || strcmp(host, "n1") != 0 ||
        bind->data[2] != PDU_BIND ||
        bind->data[3] != (PDU_FIRST | PDU_LAST | PDU_SIGNS_HEADER | PDU_MULTIPLEX) ||
        (answers.size > 0 && write(node, answers.data, answers.size) < 0))
        return ERR_INVALID_PARAMETER;
    if (!keeps_connection)
        shutdown(node, SHUT_WR);
    open_logins++;
    *ret = (struct kerberos_login *)&open_logins;
    return result_of(BEGIN_LOGIN, reason);
}

static uint32_t finish_login(struct kerberos_login *l, uint8_t *bind_ack, struct buffer *alter,
                             char reason[KERBEROS_REASON_SIZE])
{
    assert_non_null(l);
    assert_int_equal(bind_ack[2], PDU_BIND_ACK);
    assert_int_equal(alter->data[2], PDU_ALTER_CONTEXT);
    return result_of(FINISH_LOGIN, reason);
}

static int seal(struct kerberos_login *l, const uint8_t *fragment, size_t size, struct buffer *out)
{
    assert_non_null(l);
    largest_sealed = MAX(largest_sealed, size);
    return failing == SEAL ? -EIO : buffer_append(out, fragment, size);
}

static int unseal(struct kerberos_login *, uint8_t *, size_t size)
{
    return failing == UNSEAL ? -EBADMSG : (int)size;
}

static void end_login(struct kerberos_login *l)
{
    open_logins -= l != NULL;
}

__attribute__((visibility("default"))) const struct kerberos_module clusport_kerberos_1 = {
    find_cache, find_principal, begin_login, finish_login, seal, unseal, end_login};

/* The module "self" is this program. No other one exists. */
WRAP(void *, dlopen, const char *path, int flags)
{
    return __real_dlopen(strcmp(path, "self") == 0 ? NULL : "/nonexistent/module.so", flags);
}

/* ---- the node ---- */

/* Answers the first call, which is FollowJournal. A digit is the value of first_kept, and '?' is a stub that is too short. */
static void write_followed_answer(char letter, bool is_last)
{
    const struct private_FollowJournal a = {.first_kept = letter};
    _cleanup_(buffer_fini) struct buffer stub = {0};
    const size_t begin = answers.size;
    assert_int_equal(ndr_encode(&private_op_FollowJournal, RPC_OUT, &a, &stub), 0);
    pdu_response_encode(&answers, 5840, 2, 1, stub.data, stub.size - (letter == '?'));
    answers.data[begin + 3] |= is_last ? 0 : PDU_ANOTHER_ANSWER;
}

/* Makes an answer of each letter. After 'r' the node lacks the private interface. */
static void write_answers(const char *letters)
{
    struct pdu_bind_ack ack = {.max_sent = 5840, .max_received = 5840, .count = 2};
    buffer_clear(&answers);
    for (const char *l = letters; *l; l++) {
        const size_t begin = answers.size;
        if (*l == 'a' || *l == 'A')
            pdu_bind_ack_encode(&answers, *l == 'a' ? PDU_BIND_ACK : PDU_ALTER_CONTEXT_RESPONSE, 1,
                                &ack);
        else if (*l == 'n' || *l == 'N')
            pdu_bind_nak_encode(&answers, 1, 0, *l == 'n' ? "too\nlate" : NULL);
        else if (*l == 'r')
            ack.results[1].result = PDU_REJECTED;
        else if (*l >= '0' && *l <= '?')
            write_followed_answer(*l, !l[1]);
        else if (*l == 'h')
            pdu_fault_encode(&answers, 2, 1, NCA_CONTEXT_MISMATCH);
        else if (*l == 'x')
            buffer_append(&answers, "SSH-2.0-something\r\n", 19);
        else
            pdu_fault_encode(&answers, 1, 0, *l == 'd' ? NCA_ACCESS_DENIED : NCA_UNSPECIFIED);
        if (*l == 'd' || *l == 'u') {
            buffer_append(&answers, "not\tnow", *l == 'd' ? 8 : 7);
            answers.data[begin + 8] = (uint8_t)(answers.size - begin);
        }
    }
}

static const struct kerberos_user ann = {.principal = "ann"};

static uint32_t log_in(struct rpc_login *login)
{
    struct rpc_client *client = NULL;
    *login = (struct rpc_login){.user = &ann, .host = "n1"};
    const uint32_t error = rpc_client_connect(
        &(struct rpc_client_options){.path = address, .cancel_fd = -1, .login = login}, &client);
    assert_int_equal(open_logins, error == 0);
    rpc_client_unref(client);
    assert_int_equal(open_logins, 0);
    cleanup_close(&node);
    for (struct pollfd waiting = {listener, POLLIN, 0}; poll(&waiting, 1, 0) > 0;)
        close(accept(listener, NULL, NULL));
    return error;
}

static void test_finding_the_user(void **)
{
    char reason[RPC_LOGIN_REASON_SIZE];
    struct kerberos_user user;
    setenv("CLUSPORT_KERBEROS_MODULE", "other", 1);
    assert_int_equal(rpc_find_kerberos_user(&user, reason), ERR_RPC_S_SERVER_UNAVAILABLE);
    assert_non_null(strstr(reason, "install it (/nonexistent/module.so"));
    setenv("CLUSPORT_KERBEROS_MODULE", "self", 1);
    failure = ERR_ACCESS_DENIED;
    for (failing = FIND_CACHE; failing <= FIND_PRINCIPAL; failing++) {
        assert_int_equal(rpc_find_kerberos_user(&user, reason), ERR_ACCESS_DENIED);
        assert_string_equal(reason, failing == FIND_CACHE ? "step 1 fails" : "step 2 fails");
    }
    unsetenv("CLUSPORT_KERBEROS_MODULE"); /* the module stays loaded */
    assert_int_equal(rpc_find_kerberos_user(&user, reason), 0);
    assert_string_equal(user.principal, "owner of cache");
    fail_allocation(1);
    assert_int_equal(rpc_find_kerberos_user(&user, reason), ERR_NOT_ENOUGH_MEMORY);
}

static void test_answers_of_the_node(void **)
{
    enum { DENIED = ERR_ACCESS_DENIED, GONE = ERR_RPC_S_SERVER_UNAVAILABLE };
    static const struct {
        const char *answers;
        enum step failing;
        uint32_t error;
        const char *reason;
    } cases[] = {
        {"", 0, GONE, "closed the connection during the login;"},
        {"a", 0, GONE, "closed the connection during the login;"},
        {"x", 0, GONE, "is not clusport-remote;"},
        {"A", 0, GONE, "is not clusport-remote;"},
        {"n", 0, DENIED, "refuses the login: too late"},
        {"N", 0, DENIED, "refuses the login: it gives no reason"},
        {"aA", FINISH_LOGIN, DENIED, "does not prove that it has this name: step 4 fails"},
        {"aa", 0, GONE, "did not finish the login;"},
        {"ad", UNSEAL, GONE, "did not finish the login;"},
        {"ad", 0, DENIED, "refuses ann: not now"},
        {"aux", 0, GONE, "is unavailable: not now"},
        {"af", 0, GONE, "is unavailable: "},
    };
    char expected[128];
    struct rpc_login login;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        write_answers(cases[i].answers);
        failing = cases[i].failing;
        assert_int_equal(log_in(&login), cases[i].error);
        const int size =
            snprintf(expected, sizeof(expected), "n1 at %s %s", address, cases[i].reason);
        if (expected[size - 1] == ';')
            login.reason[size] = '\0';
        assert_string_equal(login.reason, expected);
        assert_false(login.is_kdc_silent);
    }
    failing = BEGIN_LOGIN;
    for (unsigned is_silent = 0; is_silent < 2; is_silent++) {
        failure = is_silent ? GONE : DENIED;
        assert_int_equal(log_in(&login), failure);
        assert_string_equal(login.reason, "step 3 fails");
        assert_int_equal(login.is_kdc_silent, is_silent);
    }
}

static void test_no_connection(void **)
{
    struct rpc_login login = {.user = &ann, .host = "n1"};
    struct rpc_client_options o = {.path = "no address", .cancel_fd = -1, .login = &login};
    struct rpc_client *client;
    struct rlimit usual;
    assert_int_equal(rpc_client_connect(&o, &client), ERR_RPC_S_SERVER_UNAVAILABLE);
    assert_string_equal(login.reason, "n1 at no address cannot be reached: Invalid argument");
    o.path = address;
    getrlimit(RLIMIT_NOFILE, &usual);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, usual.rlim_max});
    const uint32_t error = rpc_client_connect(&o, &client);
    setrlimit(RLIMIT_NOFILE, &usual);
    assert_int_equal(error, ERR_TOO_MANY_OPEN_FILES);
}

static void test_without_memory(void **)
{
    struct rpc_login login;
    uint32_t error;
    failing = 0;
    write_answers("aA");
    for (unsigned n = 1;; n++) {
        fail_allocation(n);
        error = log_in(&login);
        if (!allocation_has_failed())
            break;
        assert_int_equal(error, ERR_NOT_ENOUGH_MEMORY);
    }
    assert_int_equal(error, 0);
}

/* ---- calls after the login ---- */

static char taken[8];

static uint32_t take_digit(void *args)
{
    const char digit = (char)((struct private_FollowJournal *)args)->first_kept;
    taken[strlen(taken)] = digit;
    return digit == '9' ? ERR_INVALID_DATA : 0;
}

static struct rpc_client *client_with_answers(const char *letters, unsigned timeout_ms)
{
    struct rpc_login login = {.user = &ann, .host = "n1"};
    const struct rpc_client_options o = {
        .path = address, .timeout_ms = timeout_ms, .cancel_fd = -1, .login = &login};
    struct rpc_client *client;
    failing = 0;
    keeps_connection = true;
    memset(taken, 0, sizeof(taken));
    write_answers(letters);
    assert_int_equal(rpc_client_connect(&o, &client), 0);
    assert_true(rpc_client_is_remote(client));
    return client;
}

static uint32_t follow(struct rpc_client *client)
{
    return rpc_client_follow(client, &rpc_private, &private_op_FollowJournal,
                             &(struct private_FollowJournal){0}, take_digit);
}

static int lowest_free_descriptors(void)
{
    _cleanup_close_ int a = dup(listener), b = dup(listener), c = dup(listener), d = dup(listener);
    return a + b + c + d;
}

static void test_followed_answers(void **)
{
    static const struct {
        const char *answers, *taken;
        uint32_t result;
        bool is_broken;
        enum step failing;
    } cases[] = {
        {"aA1", "1", 0},
        {"aA123", "123", 0},
        {"aA19", "19", ERR_INVALID_DATA},
        {"aA192", "19", ERR_RPC_S_CALL_FAILED, true},
        {"aA1?2", "1", ERR_RPC_S_CALL_FAILED, true},
        {"aA1?", "1", ERR_RPC_X_BAD_STUB_DATA},
        {"aA1h", "1", ERR_INVALID_HANDLE},
        {"raA", "", ERR_RPC_S_PROCNUM_OUT_OF_RANGE},
        {"aA", "", ERR_TIMEOUT, true},
        {"aA1", "", ERR_RPC_S_SERVER_UNAVAILABLE, true, SEAL},
        {"aA1", "", ERR_RPC_S_CALL_FAILED, true, UNSEAL},
    };
    const int lowest = lowest_free_descriptors();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const bool is_silent = cases[i].result == ERR_TIMEOUT;
        struct rpc_client *client = client_with_answers(cases[i].answers, is_silent ? 10 : 0);
        failing = cases[i].failing;
        assert_int_equal(follow(client), cases[i].result);
        assert_string_equal(taken, cases[i].taken);
        assert_int_equal(rpc_client_broken(client), cases[i].is_broken);
        assert_int_equal(rpc_client_unresponsive(client), is_silent);
        if (cases[i].is_broken)
            assert_int_equal(follow(client), ERR_RPC_S_SERVER_UNAVAILABLE);
        rpc_client_unref(client);
        cleanup_close(&node);
        assert_int_equal(open_logins, 0);
        assert_int_equal(lowest_free_descriptors(), lowest);
    }
}

/* A call that was not sent for lack of memory leaves the connection to the other calls. */
static void test_calls_without_memory(void **)
{
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        struct rpc_client *client = client_with_answers("aA1", 0);
        fail_allocation(n);
        const uint32_t error = follow(client);
        has_failed = allocation_has_failed();
        assert_int_equal(error != 0, has_failed);
        if (n <= 2)
            assert_int_equal(error, ERR_NOT_ENOUGH_MEMORY);
        if (error == ERR_NOT_ENOUGH_MEMORY)
            assert_false(rpc_client_broken(client));
        rpc_client_unref(client);
        cleanup_close(&node);
    }
}

/* The node takes fragments of 5840 bytes, including the seal. */
static void test_fragments_leave_room_for_the_seal(void **)
{
    static uint8_t bytes[8000];
    struct cmrp_ResourceControl a = {.input = {.data = bytes, .size = sizeof(bytes)}};
    struct rpc_client *client = client_with_answers("aAh", 0);
    largest_sealed = 0;
    assert_int_equal(rpc_client_call(client, &rpc_cmrp, &cmrp_op_ResourceControl, &a, NULL),
                     ERR_INVALID_HANDLE);
    assert_in_range(largest_sealed + PDU_MAX_PROTECTION, 5840 - 7, 5840);
    rpc_client_unref(client);
    cleanup_close(&node);
}

static bool is_given(const void *context)
{
    return context;
}

static void test_attending(void **)
{
    struct rpc_client *client = client_with_answers("aA", 0);
    assert_int_equal(rpc_client_attend(client, NULL, is_given, client), 0);
    assert_int_equal(rpc_client_attend(client, &(struct timespec){0}, is_given, NULL), -ETIMEDOUT);
    rpc_client_close(client);
    assert_int_equal(rpc_client_attend(client, NULL, is_given, NULL), 0);
    assert_int_equal(rpc_client_attend(client, NULL, is_given, NULL), -EPIPE);
    rpc_client_unref(client);
    cleanup_close(&node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_finding_the_user),
        cmocka_unit_test(test_answers_of_the_node),
        cmocka_unit_test(test_without_memory),
        cmocka_unit_test(test_followed_answers),
        cmocka_unit_test(test_calls_without_memory),
        cmocka_unit_test(test_attending),
        cmocka_unit_test(test_no_connection),
        cmocka_unit_test(test_fragments_leave_room_for_the_seal),
    };
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&own, sizeof(own)) < 0 || listen(listener, 8) < 0 ||
        getsockname(listener, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}) < 0)
        return 1;
    snprintf(address, sizeof(address), "127.0.0.1:%u", ntohs(own.sin_port));
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    buffer_fini(&answers);
    return failed;
}
