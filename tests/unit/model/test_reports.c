/* SPDX-License-Identifier: MIT */
/* The reports of engines: each is stored, causes its changes, and costs nothing when it is repeated. */
#include "fixture.h"

#define HOUR (3600 * 1000 * MS)

/* Records a report, which must be stored, and records it again, which must not. */
#define RECORD_TWICE(f, call)                                                                      \
    do {                                                                                           \
        RECORD(f, call);                                                                           \
        assert_true((f)->stored > 0);                                                              \
        RECORD(f, call);                                                                           \
        assert_int_equal((f)->stored, 0);                                                          \
    } while (0)

#define STEP_TWICE(f, ...)                                                                         \
    do {                                                                                           \
        STEP(f, 0, __VA_ARGS__);                                                                   \
        assert_true((f)->stored > 0);                                                              \
        STEP(f, 0, __VA_ARGS__);                                                                   \
        assert_int_equal((f)->stored, 0);                                                          \
    } while (0)

static const char *read_only(const struct fixture *f, const void *object, const char *name)
{
    return property_text(f, object, PROPERTIES_COMMON_READ_ONLY, name);
}

static void expect_ids(struct change c, const char *object, const char *parent, const char *node)
{
    assert_string_equal(c.object_id, object);
    assert_string_equal(c.parent_id, parent);
    assert_string_equal(c.node_id, node);
}

static void expect_detail(struct change c, const char *detail)
{
    assert_int_equal(c.detail_size, strlen(detail));
    assert_memory_equal(c.detail, detail, c.detail_size);
}

static void expect_status_bits(const struct fixture *f, const struct resource *r, uint64_t bits)
{
    assert_int_equal(strtoull(read_only(f, r, "StatusInformation"), NULL, 10), bits);
}

static void test_a_state_has_its_reason_time_and_place(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    assert_int_equal(a->o.state_ns, f->now_ns);
    f->now_ns += MS;
    RECORD_TWICE(f, model_record_state(f->m, a, RESOURCE_FAILED, "no \xff disk", REASON_FAILURE));
    EXPECT(f, "resource.state a Offline>Failed failure", "group.state web Offline>Failed failure");
    assert_true(a->o.state_ns == f->now_ns && a->o.state_sequence == 1);

    f->now_ns -= 2 * MS; /* changes follow a clock that is set back */
    RECORD(f, model_record_state(f->m, a, RESOURCE_FAILED, "", REASON_FAILURE));
    assert_int_equal(last_change(f, 0).kind, CHANGE_RESOURCE_COMMON_PROPERTY);
    assert_true(a->o.state_ns == f->now_ns + 2 * MS && a->o.state_sequence == 1 && !a->o.detail);

    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2", .number = NODE_JOINING,
         .detail = "it boots");
    expect_ids(last_change(f, 0), "2", "", "2");
    expect_detail(last_change(f, 0), "it boots");
    RECORD_TWICE(f, model_record_node(f->m, a, model_node(f->m, "n2")));
    RECORD(f, model_record_state(f->m, a, RESOURCE_OFFLINE, "no \xff disk", REASON_ENGINE));
    expect_ids(last_change(f, 0), a->o.id, a->group->o.id, "2");
    expect_detail(last_change(f, 0), "no ? disk");
    expect_ids(last_change(f, 1), a->group->o.id, "1", "1");
}

static void test_a_new_reason_is_no_change_of_the_quorum(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, SET_QUORUM_RESOURCE, .object_id = "b");
    forget_log(f);
    STEP_TWICE(f, SET_QUORUM_RESOURCE, .object_id = "a");
    EXPECT(f, "cluster.common-property lab QuorumResource=b>QuorumResource=a request",
           "quorum.state a ->Offline request");
    RECORD(f, model_record_state(f->m, model_resource(f->m, "a"), RESOURCE_OFFLINE, "why",
                                 REASON_ENGINE));
    assert_true(last_change(f, 0).last);
    RECORD(f, model_record_state(f->m, model_resource(f->m, "a"), RESOURCE_OFFLINE, "why",
                                 REASON_ENGINE));
    assert_int_equal(f->changes.size, 0);
}

static void test_each_flag_of_a_resource(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    RECORD(f, model_record_verified(f->m, a, false));
    expect_status_bits(f, a, STATUS_BEING_CHECKED);
    assert_string_equal(read_only(f, a, "ResourceSpecificStatus"), "being checked");
    RECORD(f, model_record_verified(f->m, a, true));
    for (int on = 1; on >= 0; on--) {
        RECORD_TWICE(f, model_record_degraded(f->m, a, on));
        expect_status_bits(f, a, on ? STATUS_DEGRADED : STATUS_RESTARTS | STATUS_PROMOTED);
        RECORD_TWICE(f, model_record_restarting(f->m, a, on));
        expect_status_bits(f, a, on ? STATUS_DEGRADED | STATUS_RESTARTS : STATUS_PROMOTED);
        RECORD_TWICE(f, model_record_role(f->m, a, on, REASON_ENGINE));
        RECORD_TWICE(f, model_record_instance(f->m, a, on, false));
        RECORD_TWICE(f, model_record_wanted(f->m, &a->o, on));
        assert_string_equal(property_text(f, &a->group->o, PROPERTIES_COMMON, "PersistentState"),
                            "0");
        RECORD_TWICE(f, model_record_restarts(f->m, a, on ? 2 : 0, on ? 500 : 0));
    }
    expect_status_bits(f, a, 0);
    RECORD_TWICE(f, model_record_wanted(f->m, &a->group->o, true));
    assert_string_equal(property_text(f, &a->group->o, PROPERTIES_COMMON, "PersistentState"), "1");
    assert_null(read_only(f, a, "LastCheck"));
    RECORD(f, model_record_checked(f->m, a));
    assert_string_equal(read_only(f, a, "LastCheck"), "1000000");
}

static void test_maintenance_and_progress_end_with_the_state(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    RECORD(f, model_record_maintenance(f->m, a, true));
    assert_false(a->in_maintenance);
    record_state(f, "a", RESOURCE_ONLINE);
    RECORD_TWICE(f, model_record_maintenance(f->m, a, true));
    RECORD_TWICE(f, model_record_maintenance(f->m, a, false));
    RECORD(f, model_record_maintenance(f->m, a, true));
    model_record_progress(a, "a \xff line");
    record_state(f, "a", RESOURCE_ONLINE);
    assert_true(a->in_maintenance);
    assert_string_equal(a->progress, "a ? line");
    record_state(f, "a", RESOURCE_FAILED);
    assert_true(!a->in_maintenance && !a->progress);
}

static void test_no_report_shows_a_secret(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("Password", "first"));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("Password", "sesame"));
    EXPECT(f, "resource.private-property a >Password= request",
           "resource.private-property a Password=>Password= request");
    RECORD(f, model_record_state(f->m, a, RESOURCE_FAILED, "sesame is wrong", REASON_ENGINE));
    RECORD(f, model_record_failure(f->m, a, "sesame is old", 0));
    model_record_progress(a, "sesame is sent");
    assert_string_equal(a->o.detail, "*** is wrong");
    assert_string_equal(a->failure, "*** is old");
    assert_int_equal(a->failure_time_ns, f->now_ns);
    assert_string_equal(a->progress, "*** is sent");
}

static void test_a_start_keeps_its_properties_until_the_stop(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    RECORD(f, model_record_may_run(f->m, a, true));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("State", "here"));
    assert_true(a->may_run);
    assert_string_equal(property_find(&a->started_with, "State")->data, "there");
    RECORD(f, model_record_may_run(f->m, a, true));
    assert_string_equal(property_find(&a->started_with, "State")->data, "here");
    RECORD_TWICE(f, model_record_may_run(f->m, a, false));
    assert_true(!a->may_run && a->started_with.count == 0);
}

static void test_a_resource_says_why_it_does_not_run(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    RECORD(f, model_record_verified(f->m, a, true));
    RECORD(f, model_record_wanted(f->m, &a->group->o, true));
    RECORD(f, model_record_failure(f->m, a, "first", 0));
    RECORD(f, model_record_failure(f->m, a, "no \xff disk", 2000 * MS));
    assert_int_equal(f->changes.size, 0); /* there is no kind of change for it */
    assert_string_equal(read_only(f, a, "ResourceSpecificStatus"),
                        "last failure at 1970-01-01 00:00:02 UTC: no ? disk");
    RECORD_TWICE(f, model_forget_failure(f->m, a));
    RECORD(f, model_record_wanted(f->m, &a->o, true));

    for (const char *name = "x\0y\0"; *name; name += 2) {
        assert_int_equal(create_group(f, name), 0);
        STEP(f, 0, ADD_START_ORDER, .object_id = "web", .parent_id = name);
    }
    assert_int_equal(create_resource(f, "x", "slow"), 0);
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2", .number = NODE_DOWN);
    assert_string_equal(read_only(f, a, "ResourceSpecificStatus"), "waiting to start");
    record_state(f, "slow", RESOURCE_ONLINE_PENDING);
    assert_string_equal(read_only(f, a, "ResourceSpecificStatus"),
                        "waits until group 'x' is online");
    RECORD(f, model_record_excluded(f->m, a, "1", 2));
    assert_string_equal(read_only(f, a, "ResourceSpecificStatus"), "no node that may run it is up");
    RECORD(f, model_record_state(f->m, a, RESOURCE_OFFLINE, "it is banned", REASON_ENGINE));
    assert_string_equal(read_only(f, a, "ResourceSpecificStatus"), "it is banned");
}

static void expect_failovers(const struct fixture *f, int64_t later_ns, uint32_t left,
                             int64_t period_ns)
{
    const struct failovers allowed =
        model_failovers(f->m, model_group(f->m, "web"), f->now_ns + later_ns);
    assert_int_equal(allowed.left, left);
    assert_int_equal(allowed.period_ns, period_ns);
}

static void test_failovers_count_within_their_period(void **state)
{
    struct fixture *f = *state;
    const struct group *g = model_group(f->m, "web");
    SET(f, 0, SET_COMMON_PROPERTIES, GROUP, "web", DWORD_PROPERTY("FailoverThreshold", 2));
    expect_failovers(f, 0, 2, 6 * HOUR);
    RECORD(f, model_record_failover(f->m, g));
    expect_failovers(f, -HOUR, 1, 6 * HOUR); /* the clock was set back */
    expect_failovers(f, 6 * HOUR - 1, 1, 1);
    expect_failovers(f, 6 * HOUR, 2, 6 * HOUR);
    f->now_ns += 6 * HOUR - 1;
    for (int i = 0; i < 2; i++) {
        RECORD(f, model_record_failover(f->m, g));
        expect_failovers(f, 0, 0, 1);
    }
    f->now_ns++;
    RECORD(f, model_record_failover(f->m, g));
    expect_failovers(f, 0, 1, 6 * HOUR);
    RECORD_TWICE(f, model_forget_failovers(f->m, g));
    expect_failovers(f, 0, 2, 6 * HOUR);
}

static void test_a_group_has_moved_only_to_another_node(void **state)
{
    struct fixture *f = *state;
    const struct group *g = model_group(f->m, "web");
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2");
    RECORD_TWICE(f, model_record_owner(f->m, g, NULL));
    assert_string_equal(property_text(f, &g->o, PROPERTIES_COMMON, "DefaultOwner"), "4294967295");
    RECORD_TWICE(f, model_record_owner(f->m, g, model_node(f->m, "n1")));
    assert_int_equal(g->moved_ns, 0);
    RECORD_TWICE(f, model_record_owner(f->m, g, model_node(f->m, "n2")));
    assert_int_equal(g->moved_ns, f->now_ns);
    assert_string_equal(property_text(f, &g->o, PROPERTIES_COMMON, "DefaultOwner"), "2");

    STEP(f, 0, CREATE_GROUP, .new_id = "g", .name = "there", .actor.node = "n2");
    assert_string_equal(model_group(f->m, "there")->owner->o.id, "2");
    model_report_group_states(f->m);
    STEP(f, 0, CREATE_GROUP, .new_id = "h", .name = "reported", .parent_id = "2");
    STEP(f, 0, CREATE_GROUP, .new_id = "i", .name = "nowhere");
    assert_string_equal(model_group(f->m, "reported")->owner->o.id, "2");
    assert_null(model_group(f->m, "nowhere")->owner);
}

static void test_nodes_start_and_change(void **state)
{
    struct fixture *f = *state;
    const struct node *n = model_node(f->m, "n1");
    STEP(f, 0, NODE_STARTED, .object_id = "1", .name = "n1");
    assert_string_equal(n->boot_id, "boot-0");
    STEP(f, 0, NODE_STARTED, .object_id = "1", .name = "n1", .new_id = "boot-1");
    assert_string_equal(n->boot_id, "boot-1");
    STEP(f, 0, NODE_STARTED, .object_id = "1", .name = "first");
    assert_ptr_equal(model_node(f->m, "first"), n);
    assert_int_equal(model_cluster(f->m)->incarnations, 4);
    forget_log(f);
    STEP_TWICE(f, NODE_SEEN, .object_id = "1", .name = "n1");
    EXPECT(f, "node.common-property n1 NodeName=first>NodeName=n1 engine");
    assert_ptr_equal(model_node(f->m, "n1"), n);

    STEP_TWICE(f, NODE_SEEN, .object_id = "1", .name = "n1", .parent_id = "");
    assert_string_equal(read_only(f, n, "NodeDrainStatus"), "0");
    STEP_TWICE(f, NODE_SEEN, .object_id = "1", .name = "n1", .parent_id = "",
               .number = NODE_PAUSED);
    assert_string_equal(read_only(f, n, "NodeDrainStatus"), "2");
    STEP_TWICE(f, NODE_SEEN, .object_id = "1", .name = "n1", .number = NODE_PAUSED);
    assert_string_equal(read_only(f, n, "NodeDrainStatus"), "0");
    STEP(f, 0, RESUME_NODE, .object_id = "1");
    STEP(f, ERR_CLUSTER_NODE_NOT_PAUSED, RESUME_NODE, .object_id = "1");

    STEP(f, ERR_INVALID_PARAMETER, NODE_SEEN, .object_id = "2", .name = "n2",
         .number = NODE_JOINING + 1);
    STEP(f, ERR_INVALID_PARAMETER, NODE_SEEN, .object_id = "", .name = "n2");
    STEP(f, ERR_INVALID_PARAMETER, NODE_SEEN, .name = "n2");
    STEP(f, ERR_INVALID_PARAMETER, NODE_STARTED, .object_id = "", .name = "n2");
    STEP(f, ERR_INVALID_PARAMETER, NODE_STARTED, .name = "n2");
}

static void test_a_node_describes_only_its_machine(void **state)
{
    struct fixture *f = *state;
    const struct node *n = model_node(f->m, "n1");
    for (size_t again = 0; again < 2; again++) {
        SET(f, 0, DESCRIBE_NODE, NODE, "n1", TEXT_PROPERTY("Unknown", "x"),
            TEXT_PROPERTY("Description", "x"), TEXT_PROPERTY("DynamicWeight", "x"),
            TEXT_PROPERTY("SerialNumber", ""), TEXT_PROPERTY("Model", "M"));
        assert_int_equal(f->stored, !again);
        assert_int_equal(n->o.common.count, 1);
        assert_string_equal(read_only(f, n, "Model"), "M");
    }
    SET(f, 0, DESCRIBE_NODE, NODE, "n1", TEXT_PROPERTY("Model", ""));
    assert_string_equal(read_only(f, n, "Model"), "");
    SET(f, ERR_CLUSTER_NODE_NOT_FOUND, DESCRIBE_NODE, NODE, "n2", TEXT_PROPERTY("Model", "M"));
    STEP(f, ERR_INVALID_PARAMETER, DESCRIBE_NODE, .object_id = "n1", DATA("x"));
}

static void test_the_subnet_of_a_network(void **state)
{
    static const char *const masks[][2] = {
        {"192.0.2.1/32", "255.255.255.255"}, {"0.0.0.0/0", "0.0.0.0"}, {"", ""}};
    struct fixture *f = *state;
    STEP_TWICE(f, NETWORK_SEEN, .new_id = "N", .name = "lan", .number = NETWORK_UP,
               DATA("192.0.2.0/24"));
    STEP_TWICE(f, NETWORK_SEEN, .object_id = "N", .name = "", .number = NETWORK_UP,
               DATA("198.51.100.0/25"));
    STEP_TWICE(f, NETWORK_SEEN, .object_id = "", .new_id = "N", .name = "wan",
               .number = NETWORK_UP);
    STEP_TWICE(f, NETWORK_SEEN, .name = "wan", .number = NETWORK_DOWN);
    EXPECT(f, "network.added lan ->Up engine",
           "network.common-property lan Address=>Address=192.0.2.0 engine",
           "network.common-property lan Address=192.0.2.0>Address=198.51.100.0 engine",
           "network.common-property wan Name=lan>Name=wan engine",
           "network.state wan Up>Down engine");
    for (size_t i = 0; i < ARRAY_SIZE(masks); i++) {
        STEP(f, 0, NETWORK_SEEN, .object_id = "N", DATA(masks[i][0]));
        assert_string_equal(read_only(f, model_network(f->m, "N"), "AddressMask"), masks[i][1]);
    }
    STEP(f, ERR_INVALID_NAME, NETWORK_SEEN, .object_id = "N", .name = "a\x7f");
    STEP(f, ERR_INVALID_NAME, NETWORK_SEEN, .new_id = "M");
    STEP(f, ERR_INVALID_PARAMETER, NETWORK_SEEN, .object_id = "N", .number = NETWORK_UP + 1);
    STEP(f, ERR_INVALID_PARAMETER, NETWORK_SEEN, .name = "new");
    STEP(f, ERR_INVALID_PARAMETER, NETWORK_SEEN, .name = "new", .new_id = "");
    STEP(f, ERR_INVALID_PARAMETER, NETWORK_SEEN, .object_id = "N", DATA("\xff"));
    STEP(f, ERR_INVALID_PARAMETER, NETWORK_SEEN, .object_id = "N", .data = "a\0b", .size = 3);
}

static void test_an_interface_belongs_to_the_node_that_reports_it(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2");
    STEP(f, 0, NETWORK_SEEN, .new_id = "N", .name = "lan");
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "J", .name = "other", .parent_id = "N");
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "I", .name = "i", .parent_id = "N", .type_name = "eth0",
         .actor.node = "n2");
    expect_ids(last_change(f, 0), "I", "N", "2");
    const struct netinterface *i = model_netinterface(f->m, "I");
    assert_int_equal(i->network->interfaces.count, 2);
    forget_log(f);
    STEP_TWICE(f, NETINTERFACE_SEEN, .object_id = "I", DATA("192.0.2.7"));
    STEP_TWICE(f, NETINTERFACE_SEEN, .object_id = "I", .name = "link", .type_name = "",
               DATA("192.0.2.7"));
    EXPECT(f, "netinterface.common-property i Address=>Address=192.0.2.7 engine",
           "netinterface.common-property link Name=i>Name=link engine");
    STEP(f, ERR_INVALID_PARAMETER, NETINTERFACE_SEEN, .object_id = "I",
         .number = NETINTERFACE_UP + 1);
    STEP(f, ERR_INVALID_PARAMETER, NETINTERFACE_SEEN, .object_id = "I", DATA("\xff"));
    STEP(f, ERR_INVALID_NAME, NETINTERFACE_SEEN, .new_id = "K");
    STEP(f, ERR_CLUSTER_NETWORK_NOT_FOUND, NETINTERFACE_SEEN, .new_id = "K", .name = "k",
         .parent_id = "none");

    /* An interface has no node until a report names one, and the next report corrects it. */
    assert_null(model_netinterface(f->m, "J")->node);
    STEP_TWICE(f, NETINTERFACE_SEEN, .object_id = "J", .actor.node = "n2");
    STEP_TWICE(f, NETINTERFACE_SEEN, .object_id = "J", .actor.node = "n1");
    STEP(f, 0, NETINTERFACE_SEEN, .object_id = "J", .actor.node = "unknown");
    EXPECT(f, "netinterface.common-property other Node=>Node=n2 engine",
           "netinterface.common-property other Node=n2>Node=n1 engine");

    STEP(f, 0, NODE_GONE, .object_id = "2");
    assert_string_equal(read_only(f, i, "Node"), "");
    forget_log(f);
    STEP(f, 0, NODE_STARTED, .object_id = "3", .name = "n3");
    assert_string_equal(read_only(f, i, "Node"), "n3");
    EXPECT(f, "node.added n3 ->Up engine",
           "netinterface.common-property link Node=>Node=n3 engine");
    assert_string_equal(read_only(f, model_netinterface(f->m, "J"), "Node"), "n1");
    STEP(f, 0, NETINTERFACE_GONE, .object_id = "I");
    assert_null(model_netinterface(f->m, "I"));
}

static void test_a_cluster_is_formed(void **)
{
    for (uint32_t is_mirror = 0; is_mirror <= 1; is_mirror++) {
        _cleanup_(fixture_fini) struct fixture f;
        fixture_init(&f);
        assert_true(!model_reader(f.m, "r") && !model_group_set(f.m, "s") &&
                    !model_has_start_order(f.m));
        STEP(&f, ERR_CLUSTER_NODE_NOT_READY, CREATE_GROUP, .new_id = "g", .name = "G");
        assert_null(model_cluster(f.m));
        STEP(&f, ERR_INVALID_PARAMETER, FORM_CLUSTER, .name = "lab");
        STEP(&f, ERR_INVALID_PARAMETER, FORM_CLUSTER, .name = "lab", .new_id = "");
        STEP(&f, ERR_INVALID_NAME, FORM_CLUSTER, .new_id = "c1");
        follow(&f);
        STEP(&f, 0, FORM_CLUSTER, .name = "lab", .new_id = "c1", .number = is_mirror);
        follow_now(&f);
        assert_int_equal(model_group(f.m, "c0") == NULL, is_mirror);
        assert_string_equal(read_only(&f, model_cluster(f.m), "MaxNumberOfNodes"),
                            is_mirror ? "128" : "1");
        const struct registry_value *id = map_get(model_key(f.m, "")->values, "ClusterInstanceID");
        assert_int_equal(id->size, 6);
        assert_memory_equal(id->data, "c\0001\0\0", 6);
        if (is_mirror)
            continue;
        STEP(&f, 0, NODE_STARTED, .object_id = "1", .name = "n1");
        EXPECT(&f, "cluster.rename lab ->'lab' engine", "registry.name  [] ->'' engine",
               "registry.value  [ClusterInstanceID] ->#1:6 engine",
               "group.added Cluster Group ->9999 engine", "node.added n1 ->Up engine",
               "group.owner-node Cluster Group ''>'1' engine",
               "node.group-gained n1 ->'c0' engine");
    }
}

static void test_a_failure_of_the_engine_ends_the_transaction(void **state)
{
    struct fixture *f = *state;
    fixture_begin(f, REASON_ENGINE);
    model_fail(f->m);
    assert_int_equal(model_end(f->m), -ENOMEM);
}

static void test_a_pause_outlasts_the_service(void **state)
{
    struct fixture *f = *state;

    STEP_TWICE(f, PAUSE_NODE, .object_id = "1");
    STEP_TWICE(f, NODE_STOPPED, .object_id = "1");
    STEP(f, ERR_CLUSTER_NODE_DOWN, PAUSE_NODE, .object_id = "1");
    STEP(f, ERR_CLUSTER_NODE_DOWN, RESUME_NODE, .object_id = "1");
    STEP(f, 0, NODE_STARTED, .object_id = "1", .name = "n1");
    STEP(f, 0, RESUME_NODE, .object_id = "1");
    STEP(f, 0, NODE_STOPPED, .object_id = "1");
    STEP(f, 0, NODE_STARTED, .object_id = "1", .name = "n1");
    EXPECT(f, "node.state n1 Up>Paused request", "node.state n1 Paused>Down engine",
           "node.state n1 Down>Paused engine", "node.state n1 Paused>Up request",
           "node.state n1 Up>Down engine", "node.state n1 Down>Up engine");
    STEP(f, ERR_OBJECT_ALREADY_EXISTS, NODE_STARTED, .object_id = "2", .name = "N1");
    STEP(f, ERR_OBJECT_ALREADY_EXISTS, NODE_SEEN, .object_id = "2", .name = "N1");
}

static void test_a_drain_lasts_while_a_group_runs(void **state)
{
    static const struct {
        enum resource_state state;
        const char *status;
    } cases[] = {{RESOURCE_ONLINE, "1"},
                 {RESOURCE_OFFLINE_PENDING, "1"},
                 {RESOURCE_FAILED, "3"},
                 {RESOURCE_OFFLINE, "2"}};
    struct fixture *f = *state;
    const struct node *n = model_node(f->m, "n1");

    assert_int_equal(create_group(f, "later"), 0);
    RECORD(f, model_record_node(f->m, model_resource(f->m, "a"), n));
    record_state(f, "a", RESOURCE_FAILED);
    assert_string_equal(read_only(f, n, "NodeDrainStatus"), "0");
    STEP(f, 0, NODE_SEEN, .object_id = "1", .name = "n1", .parent_id = "", .number = NODE_PAUSED);
    assert_string_equal(read_only(f, n, "NodeDrainTarget"), "4294967295");
    STEP_TWICE(f, NODE_SEEN, .object_id = "1", .name = "n1", .parent_id = "12",
               .number = NODE_PAUSED);
    assert_string_equal(read_only(f, n, "NodeDrainTarget"), "12");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        record_state(f, "a", cases[i].state);
        assert_string_equal(read_only(f, n, "NodeDrainStatus"), cases[i].status);
    }
}

static void test_reasons_are_properties_of_their_objects(void **state)
{
    struct fixture *f = *state;
    const struct group *g = model_group(f->m, "web");

    RECORD_TWICE(f, model_record_warning(f->m, "no fencing"));
    assert_string_equal(read_only(f, model_cluster(f->m), "StatusDescription"), "no fencing");
    RECORD_TWICE(f, model_record_warning(f->m, ""));
    RECORD_TWICE(f, model_record_group_state(f->m, g, GROUP_OFFLINE, "banned", REASON_ADMIN));
    assert_string_equal(read_only(f, g, "StatusDescription"), "banned");
    STEP_TWICE(f, NODE_SEEN, .object_id = "1", .name = "n1", .detail = "slow");
    assert_string_equal(read_only(f, model_node(f->m, "1"), "StatusDescription"), "slow");
    RECORD(f, model_record_role(f->m, model_resource(f->m, "a"), true, REASON_FAILOVER));
    EXPECT(f, "cluster.common-property lab StatusDescription=>StatusDescription=no fencing engine",
           "cluster.common-property lab StatusDescription=no fencing>StatusDescription= engine",
           "group.common-property web StatusDescription=>StatusDescription=banned engine",
           "node.common-property n1 StatusDescription=>StatusDescription=slow engine",
           "resource.role a 'Unpromoted'>'Promoted' failover");
}

static void test_a_node_that_is_gone_runs_nothing(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a"), *b = model_resource(f->m, "b");

    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2");
    STEP(f, 0, NODE_SEEN, .object_id = "3", .name = "n3");
    expect_failovers(f, 0, 2, 6 * HOUR); /* one to each other node */
    RECORD(f, model_record_node(f->m, a, model_node(f->m, "2")));
    RECORD(f, model_record_node(f->m, b, model_node(f->m, "3")));
    STEP(f, 0, NODE_GONE, .object_id = "2");
    assert_ptr_equal(resource_node(a), model_node(f->m, "1"));
    assert_ptr_equal(resource_node(b), model_node(f->m, "3"));
    RECORD(f, model_record_instance(f->m, a, true, false));
    assert_null(resource_node(a));
    forget_log(f);
    STEP(f, 0, NODE_GONE, .object_id = "1");
    EXPECT(f, "node.group-lost n1 ->'g-1' engine", "group.owner-node web '1'>'' engine",
           "node.group-lost n1 ->'c1' engine", "group.owner-node Cluster Group '1'>'' engine",
           "node.deleted n1 Up>- engine");
    assert_null(resource_node(model_resource(f->m, "c")));
}

static void test_an_interface_changes_its_network_and_device(void **state)
{
    struct fixture *f = *state;

    STEP(f, 0, NETWORK_SEEN, .new_id = "N", .name = "lan");
    STEP(f, 0, NETWORK_SEEN, .new_id = "M", .name = "wan");
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "I", .name = "i", .parent_id = "N",
         .type_name = "eth0");
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "J", .name = "j", .parent_id = "M");
    forget_log(f);
    STEP_TWICE(f, NETINTERFACE_SEEN, .object_id = "I", .parent_id = "M");
    STEP_TWICE(f, NETINTERFACE_SEEN, .object_id = "I", .type_name = "eth1");
    STEP_TWICE(f, NETINTERFACE_SEEN, .new_id = "I", .name = "i", .number = NETINTERFACE_UP);
    STEP(f, ERR_OBJECT_ALREADY_EXISTS, RENAME_NETWORK, .object_id = "N", .name = "WAN");
    STEP(f, ERR_INVALID_NAME, RENAME_NETWORK, .object_id = "N", .name = "");
    STEP(f, 0, RENAME_NETWORK, .object_id = "N", .name = "old");
    STEP(f, 0, NETWORK_GONE, .object_id = "N");
    STEP(f, 0, NETWORK_GONE, .object_id = "M");
    EXPECT(f, "netinterface.common-property i Network=lan>Network=wan engine",
           "netinterface.common-property i Adapter=eth0>Adapter=eth1 engine",
           "netinterface.state i Unavailable>Up engine",
           "network.common-property old Name=lan>Name=old request",
           "network.deleted old Unavailable>- engine",
           "netinterface.deleted j Unavailable>- engine", "netinterface.deleted i Up>- engine",
           "network.deleted wan Unavailable>- engine");
}

static void test_a_restart_counts_with_its_period(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");

    RECORD_TWICE(f, model_record_restarts(f->m, a, 1, 5));
    RECORD_TWICE(f, model_record_restarts(f->m, a, 2, 5));
    RECORD_TWICE(f, model_record_restarts(f->m, a, 2, 6));
    assert_true(a->restart_count == 2 && a->restart_period_ms == 6);
}

/* A group failed on one node and was recovered on another: all of it is one transaction. */
static void test_a_failover_is_one_transaction(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2", .number = NODE_JOINING);
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2", .number = NODE_UP, .detail = "ready");
    EXPECT(f, "node.added n2 ->Joining engine", "node.state n2 Joining>Up engine");
    fixture_begin(f, REASON_FAILOVER);
    model_record_state(f->m, a, RESOURCE_FAILED, NULL, REASON_FAILURE);
    model_record_owner(f->m, a->group, model_node(f->m, "n2"));
    model_record_state(f->m, a, RESOURCE_ONLINE, NULL, REASON_NONE);
    fixture_end(f, ERR_SUCCESS);
    EXPECT(f, "resource.state a Offline>Failed failure", "group.state web Offline>Failed failure",
           "node.group-lost n1 ->'g-1' failover", "group.owner-node web '1'>'2' failover",
           "node.group-gained n2 ->'g-1' failover", "resource.state a Failed>Online failover",
           "group.state web Failed>PartialOnline failover");

    /* A stored state may be out of date until an engine has checked it. */
    assert_true(a->verified);
    fixture_reload(f);
    assert_false(model_resource(f->m, "a")->verified);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(test_a_state_has_its_reason_time_and_place),
        STRICT_TEST(test_a_new_reason_is_no_change_of_the_quorum),
        STRICT_TEST(test_each_flag_of_a_resource),
        STRICT_TEST(test_maintenance_and_progress_end_with_the_state),
        STRICT_TEST(test_no_report_shows_a_secret),
        STRICT_TEST(test_a_start_keeps_its_properties_until_the_stop),
        STRICT_TEST(test_a_resource_says_why_it_does_not_run),
        STRICT_TEST(test_failovers_count_within_their_period),
        STRICT_TEST(test_a_group_has_moved_only_to_another_node),
        STRICT_TEST(test_nodes_start_and_change),
        STRICT_TEST(test_a_node_describes_only_its_machine),
        STRICT_TEST(test_the_subnet_of_a_network),
        STRICT_TEST(test_an_interface_belongs_to_the_node_that_reports_it),
        STRICT_TEST(test_a_cluster_is_formed),
        STRICT_TEST(test_a_failure_of_the_engine_ends_the_transaction),
        STRICT_TEST(test_a_pause_outlasts_the_service),
        STRICT_TEST(test_a_drain_lasts_while_a_group_runs),
        STRICT_TEST(test_reasons_are_properties_of_their_objects),
        STRICT_TEST(test_a_node_that_is_gone_runs_nothing),
        STRICT_TEST(test_an_interface_changes_its_network_and_device),
        STRICT_TEST(test_a_restart_counts_with_its_period),
        STRICT_TEST(test_a_failover_is_one_transaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
