/* SPDX-License-Identifier: MIT */
#include <sched.h>

#include "base/error.h"
#include "base/macro.h"
#include "engine/embedded/link_filter.h"
#include "engine_fixture.h"
#include "support/log_record.h"
#include "support/test.h"

/* Links of a network namespace of the test's own: veth pairs, one end's carrier is the other. */

/* Runs commands of ip, one in each line. */
static void ip(const char *lines)
{
    FILE *batch = popen("ip -batch -", "we");

    assert_non_null(batch);
    fprintf(batch, "%s\n", lines);
    if (pclose(batch) != 0)
        fail_msg("%s", lines);
}

static int links_setup(void **state)
{
    log_take();
    assert_int_equal(unshare(CLONE_NEWNET), 0);
    engine_setup(state);
    ((struct engine_fixture *)*state)->options.networks = "clus*";
    ip("link add clus0 type veth peer name far0\nlink set clus0 up\nlink set far0 up");
    return 0;
}

/* The model has accepted each report. */
static int links_teardown(void **state)
{
    engine_teardown(state);
    assert_null(strstr(log_take(), "report_refused"));
    return 0;
}

struct expected {
    const char *interface;
    uint32_t interface_state, network_state;
    const char *address;
};

static const struct netinterface *find(struct engine_fixture *f, const char *name)
{
    return model_netinterface(f->model, name);
}

static bool is_as(struct engine_fixture *f, const void *what)
{
    const struct expected *x = what;
    const struct netinterface *i = find(f, x->interface);

    return i && i->o.state == x->interface_state && i->network->o.state == x->network_state &&
           (!x->address || strcmp(i->address, x->address) == 0);
}

static bool is_gone(struct engine_fixture *f, const void *name)
{
    return !find(f, name);
}

static void expect_up(struct engine_fixture *f, const char *interface, const char *address)
{
    run_until(f, is_as, &(struct expected){interface, NETINTERFACE_UP, NETWORK_UP, address});
}

static void expect_down(struct engine_fixture *f, const char *interface, const char *address)
{
    run_until(f, is_as, &(struct expected){interface, NETINTERFACE_FAILED, NETWORK_DOWN, address});
}

static void test_up_and_down(void **state)
{
    struct engine_fixture *f = *state;
    const struct netinterface *i;

    engine_start(f);
    expect_up(f, "node1 - clus0", NULL);
    i = find(f, "node1 - clus0");
    assert_string_equal(i->device, "clus0");
    assert_string_equal(i->network->o.name, "Cluster Network 1");
    assert_string_equal(i->node->o.name, "node1");
    ip("link set far0 down");
    expect_down(f, "node1 - clus0", NULL);
    ip("link set far0 up");
    expect_up(f, "node1 - clus0", NULL);
    ip("link set clus0 down");
    expect_down(f, "node1 - clus0", NULL);
}

static void expect_network(struct engine_fixture *f, const char *name, const char *value)
{
    struct property_table t = {0};

    assert_int_equal(model_properties(f->model, &find(f, "node1 - clus0")->network->o,
                                      PROPERTIES_COMMON_READ_ONLY, &t),
                     0);
    assert_string_equal(property_find(&t, name)->data, value);
    property_table_fini(&t);
}

static void test_addresses(void **state)
{
    struct engine_fixture *f = *state;

    ip("addr add 192.0.2.1/24 dev clus0");
    engine_start(f);
    expect_up(f, "node1 - clus0", "192.0.2.1");
    expect_network(f, "Address", "192.0.2.0");
    expect_network(f, "AddressMask", "255.255.255.0");
    expect_network(f, "IPv4PrefixLengths", "24");
    ip("addr add 2001:db8::1/64 dev clus0 nodad");
    ip("addr add 192.0.2.2/24 dev clus0");
    ip("addr del 192.0.2.1/24 dev clus0");
    /* Without promotion the kernel takes the secondary address along. */
    expect_up(f, "node1 - clus0", "2001:db8::1");
    expect_network(f, "IPv6Addresses", "2001:db8::");
    expect_network(f, "AddressMask", "");
    ip("addr add 192.0.2.3/24 dev clus0");
    expect_up(f, "node1 - clus0", "192.0.2.3");
}

/* The kernel has queued its messages when the command returns. */
static void take_events(struct engine_fixture *f)
{
    while (sd_event_run(f->loop, 0) > 0)
        ;
}

static void test_best_address_is_shown(void **state)
{
    static const char *const steps[][3] = {
        {"addr add fe80::5/64 dev clus1", "fe80::5", "fe80::/64"},
        {"addr add 2001:db8:0:ffff::1/57 dev clus1", "2001:db8:0:ffff::1", "2001:db8:0:ff80::/57"},
        {"addr add 192.0.2.255/27 dev clus1", "192.0.2.255", "192.0.2.224/27"},
        {"addr add 10.0.0.1 peer 10.0.0.2 dev clus1\naddr add 10.1.0.1/32 dev clus1", "192.0.2.255",
         "192.0.2.224/27"},
        {"addr change 192.0.2.255/27 dev clus1 valid_lft 999 preferred_lft 999\n"
         "addr del 192.0.2.255/27 dev clus1",
         "10.0.0.1", "10.0.0.1/32"},
        {"addr del 10.0.0.1 peer 10.0.0.2 dev clus1", "10.1.0.1", "10.1.0.1/32"},
        {"addr del 10.1.0.1/32 dev clus1", "2001:db8:0:ffff::1", "2001:db8:0:ff80::/57"},
        {"addr add 10.2.0.1/8 dev clus1\naddr add 10.2.0.2/8 dev clus1 label clus1:a", "10.2.0.1",
         "10.0.0.0/8"},
        {"addr flush dev clus1", "", ""}};
    struct engine_fixture *f = *state;

    /* The link stays down, so that the kernel adds no address of its own. */
    ip("link add clus1 type veth peer name far1");
    engine_start(f);
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        ip(steps[i][0]);
        take_events(f);
        const struct netinterface *found = find(f, "node1 - clus1");
        const struct property *subnet = property_find(&found->network->o.common, "Subnet");
        assert_string_equal(found->address, steps[i][1]);
        assert_string_equal(subnet ? (const char *)subnet->data : "", steps[i][2]);
    }
}

/* An address beyond the limit is not remembered, and neither is its removal. */
static void test_many_addresses(void **state)
{
    struct engine_fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer lines = {0};

    engine_start(f);
    for (int i = 1; i <= 18; i++)
        buffer_printf(&lines, "addr add 10.0.%d.1/24 dev clus0\n", i);
    buffer_printf(&lines, "addr del 10.0.18.1/24 dev clus0\n");
    for (int i = 1; i <= 14; i++)
        buffer_printf(&lines, "addr del 10.0.%d.1/24 dev clus0\n", i);
    buffer_append(&lines, "", 1);
    ip((const char *)lines.data);
    take_events(f);
    assert_string_equal(find(f, "node1 - clus0")->address, "10.0.15.1");
}

/* A link without a carrier of its own is up when it is switched on. */
static void test_link_without_a_carrier(void **state)
{
    struct engine_fixture *f = *state;

    f->options.networks = "lo";
    engine_start(f);
    assert_int_equal(find(f, "node1 - lo")->o.state, NETINTERFACE_FAILED);
    ip("link set lo up");
    expect_up(f, "node1 - lo", "127.0.0.1");
}

static void test_names_of_links_and_networks(void **state)
{
    struct engine_fixture *f = *state;

    ip("link add clus1 type veth peer name clus2");
    engine_start(f);
    assert_int_equal(map_count(model_objects(f->model, OBJECT_NETWORK)), 3);
    assert_int_equal(ASK(f, .kind = COMMAND_RENAME_NETWORK, .object_id = "Cluster Network 1",
                         .name = "Cluster Network 4"),
                     ERR_SUCCESS);
    ip("link add clus3 type veth peer name far3");
    take_events(f);
    assert_string_equal(find(f, "node1 - clus3")->network->o.name, "Cluster Network 5");
    ip("link set clus3 name clus4");
    take_events(f);
    assert_null(find(f, "node1 - clus3"));
    assert_string_equal(find(f, "node1 - clus4")->device, "clus4");
    assert_int_equal(map_count(model_objects(f->model, OBJECT_NETWORK)), 4);
}

static void test_come_and_go(void **state)
{
    struct engine_fixture *f = *state;

    engine_start(f);
    perform_actions(f);
    ip("link add clus1 type veth peer name far1");
    expect_down(f, "node1 - clus1", NULL);
    assert_string_equal(find(f, "node1 - clus1")->network->o.name, "Cluster Network 2");
    ip("link del far0");
    run_until(f, is_gone, "node1 - clus0");
    assert_null(model_network(f->model, "Cluster Network 1"));
    ip("link set far1 name clus9");
    expect_down(f, "node1 - clus9", NULL);
    ip("link set clus9 name other");
    run_until(f, is_gone, "node1 - clus9");
}

static size_t network_changes(struct engine_fixture *f)
{
    size_t count = 0;

    for (enum change_kind k = 1; k < CHANGE_KIND_COUNT; k++)
        if (change_kind_info(k)->object == OBJECT_NETWORK ||
            change_kind_info(k)->object == OBJECT_NETWORK_INTERFACE)
            count += count_changes(f, k);
    return count;
}

static void test_restart(void **state)
{
    struct engine_fixture *f = *state;
    char network[64], interface[64];
    size_t before;

    ip("addr add 192.0.2.1/24 dev clus0");
    engine_start(f);
    /* The kernel reports a new carrier with a delay. */
    expect_up(f, "node1 - clus0", NULL);
    snprintf(network, sizeof(network), "%s", find(f, "node1 - clus0")->network->o.id);
    snprintf(interface, sizeof(interface), "%s", find(f, "node1 - clus0")->o.id);
    before = network_changes(f);
    engine_restart(f);
    perform_actions(f);
    assert_int_equal(network_changes(f), before);
    /* Changes between two engines are found. */
    f->engine->methods->stop(f->engine);
    ip("link set far0 down");
    ip("link add clus1 type veth peer name far1");
    engine_restart(f);
    expect_down(f, "node1 - clus0", NULL);
    assert_string_equal(find(f, "node1 - clus0")->o.id, interface);
    assert_string_equal(find(f, "node1 - clus0")->network->o.id, network);
    assert_string_equal(find(f, "node1 - clus1")->network->o.name, "Cluster Network 2");
    assert_int_equal(
        ASK(f, .kind = COMMAND_RENAME_NETWORK, .object_id = network, .name = "Storage"), 0);
    f->engine->methods->stop(f->engine);
    ip("link del clus1");
    engine_restart(f);
    perform_actions(f);
    assert_null(find(f, "node1 - clus1"));
    /* An interface follows the name of its node, and keeps its id. A renamed network keeps its name. */
    f->engine->methods->stop(f->engine);
    f->options.node_name = "renamed";
    ip("link set far0 up");
    engine_restart(f);
    expect_up(f, "renamed - clus0", NULL);
    assert_string_equal(find(f, "renamed - clus0")->o.id, interface);
    assert_string_equal(find(f, "renamed - clus0")->network->o.name, "Storage");
}

static void test_patterns(void **state)
{
    struct engine_fixture *f = *state;

    ip("link add docker7 type veth peer name eth7");
    f->options.networks = NULL;
    engine_start(f);
    perform_actions(f);
    assert_non_null(find(f, "node1 - eth7"));
    assert_non_null(find(f, "node1 - far0"));
    assert_null(find(f, "node1 - docker7"));
    assert_null(find(f, "node1 - lo"));
    f->options.networks = "!clus* !lo";
    engine_restart(f);
    perform_actions(f);
    assert_non_null(find(f, "node1 - docker7"));
    assert_null(find(f, "node1 - clus0"));
    f->options.networks = "";
    engine_restart(f);
    perform_actions(f);
    assert_int_equal(map_count(model_objects(f->model, OBJECT_NETWORK)), 0);
    assert_int_equal(map_count(model_objects(f->model, OBJECT_NETWORK_INTERFACE)), 0);
}

/* Ends of virtual machines and containers, and bridges that only they use, are no networks. */
static void test_guests(void **state)
{
    struct engine_fixture *f = *state;

    f->options.networks = NULL;
    ip("link add guests type bridge");
    ip("link add guest1 type veth peer name eth7");
    ip("link set guest1 master guests");
    if (access("/dev/net/tun", F_OK) == 0)
        ip("tuntap add guest2 mode tap");
    engine_start(f);
    perform_actions(f);
    assert_non_null(find(f, "node1 - eth7"));
    assert_non_null(find(f, "node1 - far0"));
    assert_null(find(f, "node1 - guests"));
    assert_null(find(f, "node1 - guest1"));
    assert_null(find(f, "node1 - guest2"));
    /* A port that is no guest leads out of the machine. */
    ip("link add link far0 name out0 type macvlan");
    ip("link set out0 master guests");
    expect_down(f, "node1 - guests", NULL);
    ip("link del out0");
    run_until(f, is_gone, "node1 - guests");
}

/* The kernel lists the bridge before its port. The bridge repeats the port's messages, as if it came and went. */
static void test_ports_of_a_bridge(void **state)
{
    struct engine_fixture *f = *state;
    char id[64];

    f->options.networks = NULL;
    ip("link add lan type bridge\nlink add link far0 name out0 type macvlan\n"
       "link set out0 master lan");
    engine_start(f);
    assert_non_null(find(f, "node1 - lan"));
    snprintf(id, sizeof(id), "%s", find(f, "node1 - out0")->o.id);
    ip("link set out0 nomaster\nlink set clus0 master lan\nlink set lan up");
    take_events(f);
    assert_string_equal(find(f, "node1 - out0")->o.id, id);
    assert_null(find(f, "node1 - clus0")); /* it leads to a guest now */
    assert_null(find(f, "node1 - lan"));
    assert_string_equal(log_take(), "");
}

static bool accepts(const struct link_filter *filter, const char *name, const char *kind,
                    int bridge)
{
    return link_filter_accepts(
        filter, &(struct kernel_link){.index = 1, .bridge = bridge, .name = name, .kind = kind});
}

static void test_filter_of_names_and_kinds(void **)
{
    static const char *const left_out[] = {
        "lo",         "docker0",      "podman0",     "veth1",     "ve-a",   "vb-a",
        "br-1",       "virbr0",       "vnet0",       "lxcbr0",    "lxdbr0", "incusbr0",
        "cni0",       "cali1",        "cilium_host", "flannel.1", "weave",  "azv1",
        "kube-ipvs0", "nodelocaldns", "tunl0",       "tap0",      "ifb0"};
    static const char *const kept[] = {"eth0", "enp1s0", "bond0", "br0", "wlan0", "lon0", "vlan7"};
    static const char *const guests[] = {"tun", "macvtap", "vxlan", "geneve"};
    struct link_filter filter = {0};

    for (size_t i = 0; i < ARRAY_SIZE(left_out); i++)
        assert_false(accepts(&filter, left_out[i], "", 0));
    for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
        assert_true(accepts(&filter, kept[i], "", 0) && accepts(&filter, kept[i], "vlan", 7));
    for (size_t i = 0; i < ARRAY_SIZE(guests); i++)
        assert_false(accepts(&filter, "a", guests[i], 0));
    assert_true(accepts(&filter, "a", "veth", 0) && !accepts(&filter, "a", "veth", 7));
    filter.patterns = "a* !ab* abc";
    assert_true(accepts(&filter, "a", "tun", 0) && accepts(&filter, "abc", "bridge", 0));
    assert_false(accepts(&filter, "ab", "", 0) || accepts(&filter, "b", "", 0));
}

static bool update_port(struct link_filter *filter, int index, int bridge)
{
    return link_filter_update(filter,
                              &(struct kernel_link){.index = index, .bridge = bridge, .kind = ""});
}

/* Port i is in bridge 100 + i. */
static void test_filter_of_bridges(void **)
{
    _cleanup_(link_filter_fini) struct link_filter filter = {0};

    assert_false(update_port(&filter, 1, 0));
    for (int i = 1; i <= 20; i++)
        assert_true(update_port(&filter, i, 100 + i) && !update_port(&filter, i, 100 + i));
    assert_true(update_port(&filter, 3, 0) && !update_port(&filter, 3, 0));
    assert_true(update_port(&filter, 5, 121));
    for (int i = 1; i <= 22; i++) {
        const struct kernel_link bridge = {.index = 100 + i, .name = "lan", .kind = "bridge"};
        assert_int_equal(link_filter_accepts(&filter, &bridge), i != 3 && i != 5 && i != 22);
    }
}

/* More events than the kernel keeps for a slow reader: the last state is seen all the same. */
static void test_missed_events(void **state)
{
    struct engine_fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer lines = {0};

    ip("link add clus1 type veth peer name far1\naddr add 192.0.2.1/24 dev clus0");
    engine_start(f);
    perform_actions(f);
    for (int i = 0; i < 3000; i++)
        buffer_printf(&lines, "addr add 10.%d.%d.1/32 dev clus0\n", i / 250, i % 250);
    buffer_append(&lines, "", 1);
    ip((const char *)lines.data);
    ip("addr flush dev clus0\nlink set far0 down\naddr add 192.0.2.9/24 dev clus0\nlink del clus1");
    expect_down(f, "node1 - clus0", "192.0.2.9");
    assert_null(find(f, "node1 - clus1"));
    assert_string_equal(log_take(), "info: links_missed\n");
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, links_setup, links_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_up_and_down),
        CASE(test_addresses),
        CASE(test_come_and_go),
        CASE(test_restart),
        CASE(test_patterns),
        CASE(test_guests),
        CASE(test_missed_events),
        CASE(test_best_address_is_shown),
        CASE(test_many_addresses),
        CASE(test_link_without_a_carrier),
        CASE(test_names_of_links_and_networks),
        CASE(test_ports_of_a_bridge),
        cmocka_unit_test(test_filter_of_names_and_kinds),
        cmocka_unit_test(test_filter_of_bridges),
    };

    if (unshare(CLONE_NEWNET) < 0) {
        printf("no network namespace of its own: %s\n", strerror(errno));
        return 77;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
