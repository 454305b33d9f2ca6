/* SPDX-License-Identifier: MIT */
/* Tests what a client says when a login goes wrong. The test plays the node and the Kerberos module; tests/remote/ has
 * the real ones. */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/no_memory.h"
#include "rpc/kerberos_module.h"
#include "rpc/pdu.h"
#include "rpc/rpc.h"

enum step { FIND_CACHE = 1, FIND_PRINCIPAL, BEGIN_LOGIN, FINISH_LOGIN, UNSEAL };

static enum step failing;
static uint32_t failure;
static int listener, node = -1, open_logins;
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

static int unseal(struct kerberos_login *l, uint8_t *fragment, size_t size)
{
    (void)l, (void)fragment;
    return failing == UNSEAL ? -EBADMSG : (int)size;
}

static void end_login(struct kerberos_login *l)
{
    open_logins -= l != NULL;
}

__attribute__((visibility("default"))) const struct kerberos_module clusport_kerberos_1 = {
    find_cache, find_principal, begin_login, finish_login, NULL, unseal, end_login};

/* The module "self" is this program. No other one exists. */
__typeof__(dlopen) __real_dlopen, __wrap_dlopen;
void *__wrap_dlopen(const char *path, int flags)
{
    return __real_dlopen(strcmp(path, "self") == 0 ? NULL : "/nonexistent/module.so", flags);
}

/* ---- the node ---- */

/* Makes an answer of each letter. */
static void write_answers(const char *letters)
{
    const struct pdu_bind_ack ack = {.max_sent = 5840, .max_received = 5840, .count = 2};
    buffer_clear(&answers);
    for (const char *l = letters; *l; l++) {
        const size_t begin = answers.size;
        if (*l == 'a' || *l == 'A')
            pdu_bind_ack_encode(&answers, *l == 'a' ? PDU_BIND_ACK : PDU_ALTER_CONTEXT_RESPONSE, 1,
                                &ack);
        else if (*l == 'n' || *l == 'N')
            pdu_bind_nak_encode(&answers, 1, 0, *l == 'n' ? "too\nlate" : NULL);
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

static uint32_t log_in(struct rpc_login *login)
{
    static const struct kerberos_user ann = {.principal = "ann"};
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

static void test_finding_the_user(void **state)
{
    char reason[RPC_LOGIN_REASON_SIZE];
    struct kerberos_user user;
    (void)state;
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

static void test_answers_of_the_node(void **state)
{
    enum { DENIED = ERR_ACCESS_DENIED, GONE = ERR_RPC_S_SERVER_UNAVAILABLE };
    static const struct {
        const char *answers;
        enum step failing;
        uint32_t error;
        const char *reason;
    } cases[] = {
        {"", 0, GONE, "ended the connection during the login;"},
        {"a", 0, GONE, "ended the connection during the login;"},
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
    (void)state;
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

static void test_without_memory(void **state)
{
    struct rpc_login login;
    uint32_t error;
    (void)state;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_finding_the_user),
        cmocka_unit_test(test_answers_of_the_node),
        cmocka_unit_test(test_without_memory),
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
