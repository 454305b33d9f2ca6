/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <netdb.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/macro.h"
#include "clusport.h"
#include "lib/session/internal.h"
#include "lib/session/remote_cluster.h"
#include "rpc/rpc_interface.h"
#include "rpc/slow_job.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"
#include "windows/last_error.h"

/* Where the library looks for the nodes of a remote cluster, in which order, and which name each must prove. The
 * clock, DNS and the node's answer are the test's own; tests/system/remote has the real ones. */

static char asked[1024];    /* the names that were looked up, each with a blank */
static unsigned granted_ms; /* the time that the last lookup got */
static const char *told;    /* the node's list of nodes; NULL if the call fails */

/* "nodeN" has the address 10.0.0.N, "twice" has two addresses, and DNS does not answer for "silent". */
WRAP(int, getaddrinfo, const char *name, const char *service, const struct addrinfo *hints,
     struct addrinfo **ret)
{
    const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = hints->ai_socktype};
    char address[16] = "10.0.0.x";

    snprintf(asked + strlen(asked), sizeof(asked) - strlen(asked), "%s ", name);
    if (strcmp(name, "silent") == 0) {
        clock_run_ms(granted_ms);
        return EAI_AGAIN;
    }
    if (strcmp(name, "twice") == 0) /* without a name the result has both loopback addresses */
        return __real_getaddrinfo(NULL, "1", &numeric, ret);
    if (strncmp(name, "node", 4) == 0)
        address[7] = name[4];
    return __real_getaddrinfo(address[7] != 'x' ? address : name, service, &numeric, ret);
}

WRAP(int, slow_job_run, struct slow_job *job, unsigned timeout_ms, int cancel_fd)
{
    granted_ms = timeout_ms;
    if (cancel_fd >= 0) {
        job->destroy(job);
        return -ECANCELED;
    }
    job->run(job);
    return 0;
}

WRAP(uint32_t, rpc_client_call, struct rpc_client *, const struct rpc_interface *,
     const struct rpc_op *, void *args, struct rpc_arena *arena)
{
    ((struct private_ListNodeAddresses *)args)->nodes = told ? rpc_arena_text(arena, told) : NULL;
    return told ? 0 : ERR_RPC_S_CALL_FAILED;
}

/* Returns a list as "PATH=HOST PATH=HOST ". The text is valid until the next call. */
static const char *shown(const struct address_list *l)
{
    static char text[1024];
    size_t at = 0;

    text[0] = '\0';
    for (size_t i = 0; i < l->count; i++)
        at += (size_t)snprintf(text + at, sizeof(text) - at, "%s=%s ", l->items[i].path,
                               l->items[i].host);
    return text;
}

static void write_clusters_file(const void *text, size_t size)
{
    static int fd = -1;
    char path[32];

    cleanup_close(&fd);
    fd = memfd_create("clusters", MFD_CLOEXEC);
    assert_int_equal(write(fd, text, size), size);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    setenv("CLUSPORT_CLUSTERS_FILE", path, 1);
}

static struct remote_cluster *create_cluster(const char *name, const char *file)
{
    struct remote_cluster *c = NULL;

    write_clusters_file(file, strlen(file));
    asked[0] = '\0';
    assert_int_equal(remote_cluster_create(name, &c), 0);
    return c;
}

static void expect_reason(const char *part)
{
    if (!strstr(ClusportGetReason(), part))
        fail_msg("'%s' is not in: %s", part, ClusportGetReason());
}

static void test_hosts_and_ports(void **)
{
    static const char *const cases[][2] = {
        {"AZaz_09-.Example.", "azaz_09-.example.:7= "},
        {"a:1", "a:1= "},
        {"a:65535", "a:65535= "},
        {"::1", "[::1]:7= "},
        {"[2001:db8::1]", "[2001:db8::1]:7= "},
        {"[::1]:00009", "[::1]:9= "},
    };
    static const char *const wrong[] = {"",        ":1",       ".a",   "a b",     "a@b",
                                        "a/b",     "a[b",      "a:",   "a:0",     "a:65536",
                                        "a:65537", "a:000009", "a:1x", "a:+1",    "a:1:2",
                                        "[a]",     "[::1",     "::1]", "[::1]x9", "[10.0.0.1]"};
    char longest[255] = "";
    struct host_and_port h;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(address_list_fini) struct address_list l = {0};
        assert_true(host_and_port_parse(cases[i][0], 7, &h));
        assert_int_equal(address_list_add_host(&l, &h, ""), 0);
        assert_string_equal(shown(&l), cases[i][1]);
    }
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        if (host_and_port_parse(wrong[i], 7, &h))
            fail_msg("'%s' is accepted", wrong[i]);
    memset(longest, 'a', 254);
    assert_false(host_and_port_parse(longest, 7, &h));
    assert_true(host_and_port_parse(longest + 1, 7, &h));
}

static void test_a_list_has_each_path_once_and_an_end(void **)
{
    _cleanup_(address_list_fini) struct address_list l = {0}, copy = {0};

    assert_int_equal(address_list_add_sockets(&l, "/a::/b:/a:/c"), 0);
    assert_int_equal(address_list_add(&l, "/b", "other") | address_list_add(&l, "d:1", "host"), 0);
    assert_int_equal(address_list_add_all(&copy, &l), 0);
    assert_string_equal(shown(&copy), "/a= /b= /c= d:1=host ");
    for (uint16_t port = 1; port <= 300; port++)
        assert_int_equal(address_list_add_host(&l, &(struct host_and_port){"e", port}, ""), 0);
    assert_int_equal(l.count, 256);
}

static uint32_t read_nodes_of_shop(const char **ret)
{
    _cleanup_(address_list_fini) struct address_list l = {0};
    const uint32_t error = clusters_file_read(&(struct host_and_port){"shop", 7}, &l);

    *ret = shown(&l);
    return error;
}

static void test_the_file_of_clusters(void **)
{
    static const struct {
        const char *file, *nodes, *reason;
    } cases[] = {
        {"", ""},
        {"sho a\nshops b\nshap c\n# shop d\nother !\nother=\n", ""},
        {"\tSHOP a,b:1\t[::1] # c\n\nshop d", "a:7=shop b:1=shop [::1]:7=shop d:7=shop "},
        {"\xef\xbb\xbfshop\xc2\xa0"
         "a\xc2\xa0"
         "b\xe2\x80\x8b\rshop c\r\n",
         "a:7=shop b:7=shop c:7=shop "},
        {"\r\n\n\rshop\nshop a", NULL, ", line 4: write the cluster's name and its nodes"},
        {"shop: a", NULL, ", line 1: write"},
        {"shop=a", NULL, ", line 1: write"},
        {"#\nshop a b\xe4", NULL, ", line 2: 'b?' is not a host name"},
    };
    static char large[(1u << 20) + 2048];
    const char *nodes;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        write_clusters_file(cases[i].file, strlen(cases[i].file));
        assert_int_equal(read_nodes_of_shop(&nodes),
                         cases[i].nodes ? 0 : ERR_RPC_S_SERVER_UNAVAILABLE);
        if (cases[i].nodes)
            assert_string_equal(nodes, cases[i].nodes);
        else
            expect_reason(cases[i].reason);
    }
    write_clusters_file("s", 2);
    assert_int_equal(read_nodes_of_shop(&nodes), ERR_RPC_S_SERVER_UNAVAILABLE);
    expect_reason("is not text");
    memset(large, '#', sizeof(large));
    write_clusters_file(large, 1u << 20);
    assert_int_equal(read_nodes_of_shop(&nodes), 0);
    write_clusters_file(large, sizeof(large));
    assert_int_equal(remote_cluster_create("shop", &(struct remote_cluster *){NULL}),
                     ERR_RPC_S_SERVER_UNAVAILABLE);
    expect_reason(strerror(EFBIG));
    setenv("CLUSPORT_CLUSTERS_FILE", "/proc", 1);
    assert_int_equal(read_nodes_of_shop(&nodes), ERR_RPC_S_SERVER_UNAVAILABLE);
    expect_reason("/proc cannot be read");
    setenv("CLUSPORT_CLUSTERS_FILE", "/proc/none", 1);
    assert_int_equal(read_nodes_of_shop(&nodes), 0);
    setenv("CLUSPORT_CLUSTERS_FILE", "", 1);
    assert_string_equal(clusters_file_path(), "/etc/clusport/clusters");
}

static void test_the_first_attempt_needs_few_lookups(void **)
{
    static const struct {
        const char *name, *file, *asked, *addresses, *reason;
    } cases[] = {
        {"Node1.", "", "node1. ", "10.0.0.1:12588=node1 "},
        {"shop.:7", "shop none node2:8 node3", "none node2 ", "10.0.0.2:8=shop "},
        {"shop:7", "shop node1 10.0.0.9 [::2]", "", "10.0.0.9:7=shop [::2]:7=shop "},
        {"shop.", "", "shop. ", "", "the name 'shop.' is unknown; add it to DNS"},
        {"shop", "shop shop12 silent", "shop12 silent ", "",
         "the name 'shop12' is unknown, which /proc/self/fd/"},
        {"shop", "shop a", "a ", "", "lists for 'shop'"},
        {"shop", "shop silent none", "silent none ", "",
         "DNS does not answer for the name 'silent'"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(address_list_fini) struct address_list l = {0};
        struct remote_cluster *c = create_cluster(cases[i].name, cases[i].file);
        assert_int_equal(remote_cluster_find_first_addresses(c, &l),
                         cases[i].reason ? ERR_RPC_S_SERVER_UNAVAILABLE : 0);
        assert_string_equal(asked, cases[i].asked);
        assert_string_equal(shown(&l), cases[i].addresses);
        if (cases[i].reason)
            expect_reason(cases[i].reason);
        remote_cluster_destroy(c);
    }
    assert_int_equal(granted_ms, 200); /* the silent lookup has used up the time of all */
    assert_int_equal(remote_cluster_create("a b", &(struct remote_cluster *){NULL}),
                     ERR_RPC_S_SERVER_UNAVAILABLE);
    expect_reason("'a b' is neither");
}

static void expect_lookups(struct remote_cluster *c, int64_t later_ms, struct address_list *l,
                           const char *names)
{
    clock_run_ms(later_ms);
    asked[0] = '\0';
    remote_cluster_resolve(c, -1, l);
    assert_string_equal(asked, names);
}

static void test_names_are_looked_up_again_after_ten_seconds(void **)
{
    _cleanup_(address_list_fini) struct address_list l = {0}, both = {0};
    struct remote_cluster *c = create_cluster("shop:7", "shop node1 node2");

    assert_int_equal(remote_cluster_find_first_addresses(c, &l), 0);
    assert_int_equal(granted_ms, 7000);
    expect_lookups(c, 0, &l, "node1 node2 ");
    assert_int_equal(granted_ms, 7000);
    assert_string_equal(shown(&l), "10.0.0.1:7=shop 10.0.0.2:7=shop ");
    expect_lookups(c, 9999, &l, "");
    expect_lookups(c, 1, &l, "node1 node2 ");
    clock_run_ms(10000);
    remote_cluster_resolve(c, STDERR_FILENO, &l); /* is cancelled, and keeps what is known */
    told = "node1 10.0.0.1\nnode3";
    remote_cluster_learn_nodes(c, NULL, 0, &l);
    assert_string_equal(shown(&l), "10.0.0.2:7=shop 10.0.0.1:7=shop ");
    expect_lookups(c, 0, &l, "node1 node2 node1 node3 ");
    assert_string_equal(shown(&l), "10.0.0.2:7=shop 10.0.0.1:7=shop 10.0.0.3:7=shop ");
    remote_cluster_destroy(c);

    c = create_cluster("twice", "");
    assert_int_equal(remote_cluster_find_first_addresses(c, &both), 0);
    assert_true(address_list_has(&both, "127.0.0.1:12588") &&
                address_list_has(&both, "[::1]:12588"));
    expect_lookups(c, 0, &both, "");
    remote_cluster_destroy(c);
}

static void test_each_learned_node_proves_the_right_name(void **)
{
    static const struct {
        const char *name, *told, *addresses, *names;
    } cases[] = {
        {"shop", "a 10.0.0.1 ::1\nb.x !bad 10.0.0.2",
         "10.0.0.7:9=old 10.0.0.2:9=shop 10.0.0.1:9=shop [::1]:9=shop ", "a:9=shop b:9=shop "},
        {"a", "A.x 10.0.0.1\nb 10.0.0.2", "10.0.0.7:9=old 10.0.0.2:9=b 10.0.0.1:9=a ",
         "a:9=a b:9=b "},
        {"b.x.y", "a.z 10.0.0.7\nb 10.0.0.2", "10.0.0.7:9=old 10.0.0.2:9=b.x.y ",
         "a.z:9=a.z b.x.y:9=b.x.y "},
        {"ab", "a 10.0.0.7\nabc\nac\nab:1 10.0.0.3\n \n! 10.0.0.4", "10.0.0.7:9=old ",
         "a:9=ab abc:9=ab ac:9=ab "},
        {"shop", NULL, "[::5]:8=old 10.0.0.7:9=old ", ""},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(address_list_fini) struct address_list l = {0};
        struct remote_cluster *c = create_cluster(cases[i].name, "");
        assert_int_equal(
            address_list_add(&l, "[::5]:8", "old") | address_list_add(&l, "10.0.0.7:9", "old"), 0);
        told = cases[i].told;
        remote_cluster_learn_nodes(c, NULL, 1, &l);
        assert_string_equal(shown(&l), cases[i].addresses);
        assert_string_equal(shown(&c->node_names), cases[i].names);
        remote_cluster_destroy(c);
    }
}

static void test_programs_turn_to_each_other_node(void **)
{
    _cleanup_(address_list_fini) struct address_list l = {0}, orders = {0};
    struct remote_cluster *c = create_cluster("shop", "");

    told = "a ::1\nb ::2\nc ::3\nd ::4";
    assert_int_equal(address_list_add(&l, "[::1]:9", "shop"), 0);
    for (int i = 0; i < 500; i++) {
        remote_cluster_learn_nodes(c, NULL, 0, &l);
        assert_int_equal(l.count, 4);
        assert_string_equal(l.items[0].path, "[::1]:9");
        assert_int_equal(address_list_add(&orders, shown(&l), ""), 0);
    }
    assert_int_equal(orders.count, 6);

    /* Both addresses that have worked stay before the others, and the connected one is the second. */
    const struct service_address second = l.items[3];
    told = "z ::9\nb ::2\nc ::3\nd ::4\na ::1";
    remote_cluster_learn_nodes(c, NULL, 3, &l);
    assert_string_equal(l.items[0].path, "[::1]:9");
    assert_string_equal(l.items[1].path, second.path);
    remote_cluster_destroy(c);
}

static void test_a_login_needs_four_descriptors(void **)
{
    struct rlimit limit;
    int fds[4];

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    for (size_t i = 0; i < 4; i++)
        fds[i] = dup(STDERR_FILENO);
    for (size_t i = 0; i < 4; i++)
        close(fds[i]);
    for (size_t round = 0; round < 6; round++) { /* the last rounds show that none stays open */
        const bool has_enough = round >= 3;
        reason_set("the KDC is silent");
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)fds[MIN(round, 3u)] + 1, limit.rlim_max});
        const uint32_t error = blame_missing_descriptors(ERR_TIMEOUT),
                       none = blame_missing_descriptors(0);
        setrlimit(RLIMIT_NOFILE, &limit);
        assert_int_equal(error, has_enough ? ERR_TIMEOUT : ERR_TOO_MANY_OPEN_FILES);
        assert_string_equal(ClusportGetReason(), has_enough ? "the KDC is silent" : "");
        assert_int_equal(none, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hosts_and_ports),
        cmocka_unit_test(test_a_list_has_each_path_once_and_an_end),
        cmocka_unit_test(test_the_file_of_clusters),
        cmocka_unit_test(test_the_first_attempt_needs_few_lookups),
        cmocka_unit_test(test_names_are_looked_up_again_after_ten_seconds),
        cmocka_unit_test(test_each_learned_node_proves_the_right_name),
        cmocka_unit_test(test_programs_turn_to_each_other_node),
        cmocka_unit_test(test_a_login_needs_four_descriptors),
    };
    clock_freeze_system(0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
