/* SPDX-License-Identifier: MIT */
#include <corosync/cmap.h>
#include <corosync/corotypes.h>
#include <corosync/cpg.h>

#include "base/buffer.h"
#include "base/macro.h"
#include "replication/corosync/group.h"
#include "support/test.h"

/* Checks the module for Corosync with the answers that real nodes rarely give. The test is libcpg and libcmap.
 * tests/cluster/test_corosync_group.py uses real nodes. */

#define HANDLE 5

extern const struct group_methods clusport_group_methods;
static const struct group_methods *const methods = &clusport_group_methods;

static struct {
    cpg_model_v1_data_t model;
    void *context;
    const char *failing; /* the function that returns `error` */
    cs_error_t error;
    uint32_t max_message;
    unsigned events, nodes, listed_keys;
    bool has_device;
    uint32_t device_ms;
    struct buffer calls; /* the calls that change something, and the module's callbacks */
    struct group *group;
} the;

static cs_error_t result_of(const char *function)
{
    return the.failing && strcmp(the.failing, function) == 0 ? the.error : CS_OK;
}

static void assert_calls(const char *expected)
{
    buffer_append(&the.calls, "", 1);
    assert_string_equal((char *)the.calls.data, expected);
    buffer_clear(&the.calls);
}

/* ---- Corosync's libraries ---- */

cs_error_t cpg_model_initialize(cpg_handle_t *handle, cpg_model_t model, cpg_model_data_t *data,
                                void *context)
{
    assert_int_equal(model, CPG_MODEL_V1);
    *handle = HANDLE; /* libcpg sets it before it connects */
    the.model = *(cpg_model_v1_data_t *)data;
    the.context = context;
    return result_of(__func__);
}

cs_error_t cpg_context_get(cpg_handle_t handle, void **context)
{
    *context = the.context;
    return handle == HANDLE ? CS_OK : CS_ERR_BAD_HANDLE;
}

cs_error_t cpg_fd_get(cpg_handle_t handle, int *fd)
{
    *fd = (int)handle + 10;
    return result_of(__func__);
}

cs_error_t cpg_local_get(cpg_handle_t handle, unsigned int *node)
{
    *node = (unsigned)handle + 20;
    return result_of(__func__);
}

cs_error_t cpg_max_atomic_msgsize_get(cpg_handle_t, uint32_t *size)
{
    *size = the.max_message;
    return result_of(__func__);
}

cs_error_t cpg_join(cpg_handle_t, const struct cpg_name *name)
{
    buffer_printf(&the.calls, "join %.*s;", (int)MIN(name->length, 9u), name->value);
    return result_of(__func__);
}

cs_error_t cpg_leave(cpg_handle_t, const struct cpg_name *)
{
    buffer_printf(&the.calls, "leave;");
    return CS_OK;
}

cs_error_t cpg_finalize(cpg_handle_t)
{
    buffer_printf(&the.calls, "finalize;");
    return CS_OK;
}

cs_error_t cpg_dispatch(cpg_handle_t handle, cs_dispatch_flags_t flags)
{
    assert_true(handle == HANDLE && flags == CS_DISPATCH_ONE_NONBLOCKING);
    if (the.events == 0)
        return result_of(__func__) == CS_OK ? CS_ERR_TRY_AGAIN : the.error;
    the.events--;
    return CS_OK;
}

cs_error_t cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
                            const struct iovec *parts, unsigned int count)
{
    assert_true(handle == HANDLE && guarantee == CPG_TYPE_AGREED && parts && count == 2);
    return result_of(__func__);
}

cs_error_t cmap_initialize(cmap_handle_t *handle)
{
    *handle = HANDLE;
    return result_of(__func__);
}

cs_error_t cmap_finalize(cmap_handle_t)
{
    buffer_printf(&the.calls, "close map;");
    return CS_OK;
}

cs_error_t cmap_get_uint32(cmap_handle_t, const char *key, uint32_t *ret)
{
    unsigned position;
    if (!strstr(key, "nodelist.")) {
        *ret = strstr(key, ".token") ? 3000 : strstr(key, ".consensus") ? 3600 : the.device_ms;
        return *ret ? result_of(__func__) : CS_ERR_NOT_EXIST;
    }
    assert_int_equal(sscanf(key, "nodelist.node.%u.nodeid", &position), 1);
    *ret = 10 + position;
    return position < the.nodes ? result_of(__func__) : CS_ERR_NOT_EXIST;
}

/* Only the first node has a name, and the third has no address either. Like the real one, it frees the text after a late error. */
cs_error_t cmap_get_string(cmap_handle_t, const char *key, char **ret)
{
    if (strcmp(key, "nodelist.node.1.name") == 0 || strncmp(key, "nodelist.node.2.", 16) == 0)
        return CS_ERR_NOT_EXIST;
    *ret = strdup(key + strlen("nodelist.node."));
    const cs_error_t error = result_of(__func__);
    if (error != CS_OK)
        free(*ret);
    return error;
}

cs_error_t cmap_get(cmap_handle_t, const char *, void *, size_t *, cmap_value_types_t *)
{
    return the.has_device ? CS_OK : CS_ERR_NOT_EXIST;
}

#ifndef LACKS_COROSYNC_3_1
cs_error_t cmap_initialize_map(cmap_handle_t *handle, cmap_map_t map)
{
    assert_int_equal(map, CMAP_MAP_STATS);
    return cmap_initialize(handle);
}
#endif

cs_error_t cmap_iter_init(cmap_handle_t, const char *, cmap_iter_handle_t *ret)
{
    *ret = the.listed_keys = 0;
    return CS_OK;
}

cs_error_t cmap_iter_next(cmap_handle_t, cmap_iter_handle_t, char key[], size_t *,
                          cmap_value_types_t *)
{
    static const char *const keys[] = {"12.link0.connected", "12.link1.connected",
                                       "3.link0.connected", "3.link1.enabled"};
    if (the.listed_keys == ARRAY_SIZE(keys))
        return CS_ERR_NO_SECTIONS;
    snprintf(key, CMAP_KEYNAME_MAXLEN, "stats.knet.node%s", keys[the.listed_keys++]);
    return CS_OK;
}

cs_error_t cmap_get_uint8(cmap_handle_t, const char *key, uint8_t *ret)
{
    *ret = strstr(key, ".link1.") != NULL;
    return CS_OK;
}

/* ---- the service ---- */

static void note_nodes(const char *what, const uint32_t *nodes, size_t count)
{
    buffer_printf(&the.calls, "%s", what);
    for (size_t i = 0; i < count; i++)
        buffer_printf(&the.calls, " %u", nodes[i]);
    buffer_printf(&the.calls, ";");
}

static void on_members(void *context, const uint32_t *nodes, size_t count, const uint32_t *ended,
                       size_t ended_count)
{
    assert_ptr_equal(context, &the);
    note_nodes("members", nodes, count);
    note_nodes("ended", ended, ended_count);
}

static void on_ring(void *, const uint32_t *nodes, size_t count)
{
    note_nodes("ring", nodes, count);
}

static void on_message(void *, uint32_t node, const void *data, size_t size)
{
    buffer_printf(&the.calls, "%.*s from %u;", (int)size, (const char *)data, node);
}

static void on_lost(void *)
{
    buffer_printf(&the.calls, "lost;");
}

static int join(const char *name)
{
    static const struct group_events events = {on_members, on_ring, on_message, on_lost};
    return methods->join(name, &events, &the, &the.group);
}

static void test_errors_of_joining(void **)
{
    static const struct {
        const char *function;
        cs_error_t error;
        int result;
        const char *calls;
    } cases[] = {{"cpg_model_initialize", CS_ERR_LIBRARY, -ECONNREFUSED, ""},
                 {"cpg_model_initialize", CS_ERR_ACCESS, -EACCES, ""},
                 {"cpg_fd_get", CS_ERR_SECURITY, -EACCES, "leave;finalize;"},
                 {"cpg_local_get", CS_ERR_NO_MEMORY, -ENOMEM, "leave;finalize;"},
                 {"cpg_max_atomic_msgsize_get", CS_ERR_LIBRARY, -ENOTCONN, "leave;finalize;"},
                 {"cpg_join", CS_ERR_EXIST, -EAGAIN, "join a;leave;finalize;"},
                 {"cpg_join", CS_ERR_BUSY, -EAGAIN, "join a;leave;finalize;"}};
    char name[CPG_MAX_NAME_LENGTH + 1] = "";
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        the.failing = cases[i].function;
        the.error = cases[i].error;
        assert_int_equal(join("a"), cases[i].result);
        assert_calls(cases[i].calls);
    }
    the.failing = NULL;
    the.max_message--;
    assert_int_equal(join("a"), -EMSGSIZE);
    memset(name, 'a', CPG_MAX_NAME_LENGTH);
    assert_int_equal(join(name), -ENAMETOOLONG);
    assert_null(the.group);
}

/* Node 3 has a new service beside one that has ended. Node 4 cannot be reached, so its service may still run. */
static void test_events(void **)
{
    const struct cpg_address members[] = {{3, 1, 0}, {4000000000u, 1, 0}, {1, 1, 0}, {3, 2, 0}},
                             left[] = {{3, 1, CPG_REASON_PROCDOWN},
                                       {4, 1, CPG_REASON_NODEDOWN},
                                       {5, 1, CPG_REASON_LEAVE},
                                       {6, 1, CPG_REASON_PROCDOWN}};
    assert_int_equal(join("abc"), 0);
    assert_true(methods->fd(the.group) == HANDLE + 10 && methods->self(the.group) == HANDLE + 20);
    assert_int_equal(the.model.flags, CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF);
    for (cpg_handle_t handle = HANDLE; handle <= HANDLE + 1; handle++) {
        the.model.cpg_confchg_fn(handle, NULL, members, 4, left, 4, NULL, 0);
        the.model.cpg_totem_confchg_fn(handle, (struct cpg_ring_id){0}, 3, (uint32_t[]){3, 1, 2});
        the.model.cpg_deliver_fn(handle, NULL, 3, 77, (char[]){"hello"}, 4);
    }
    methods->leave(TAKE_PTR(the.group));
    assert_calls(
        "join abc;members 1 3 4000000000;ended 5 6;ring 1 2 3;hell from 3;leave;finalize;");
}

static void test_dispatch_returns_to_the_loop(void **)
{
    assert_int_equal(join("a"), 0);
    the.events = 100;
    assert_true(methods->dispatch(the.group) == 0 && the.events == 100 - 64);
    assert_true(methods->dispatch(the.group) == 0 && the.events == 0);
    the.failing = "cpg_dispatch";
    the.error = CS_ERR_LIBRARY;
    for (int i = 0; i < 2; i++)
        assert_int_equal(methods->dispatch(the.group), -ENOTCONN);
    methods->leave(TAKE_PTR(the.group));
    assert_calls("join a;lost;finalize;");
}

static void test_sending(void **)
{
    struct iovec parts[] = {{NULL, 4}, {NULL, GROUP_MAX_MESSAGE - 4}};
    assert_int_equal(join("a"), 0);
    assert_int_equal(methods->send(the.group, parts, 2), 0);
    the.failing = "cpg_mcast_joined";
    the.error = CS_ERR_TRY_AGAIN;
    assert_int_equal(methods->send(the.group, parts, 2), -EAGAIN);
    parts[0].iov_len++;
    assert_int_equal(methods->send(the.group, parts, 2), -EMSGSIZE);
}

static void test_configured_nodes(void **)
{
    struct group_node nodes[4] = {[2].name = "old", [3].id = 99};
    the.nodes = 5;
    assert_int_equal(methods->configured(NULL, nodes, 3), 5);
    assert_true(nodes[0].id == 10 && nodes[2].id == 12 && nodes[3].id == 99);
    assert_string_equal(nodes[0].name, "0.name");
    assert_string_equal(nodes[1].name, "1.ring0_addr");
    assert_string_equal(nodes[2].name, "");
    the.error = CS_ERR_LIBRARY;
    the.failing = "cmap_get_uint32";
    assert_int_equal(methods->configured(NULL, nodes, 3), -ENOTCONN);
    the.failing = "cmap_get_string";
    assert_int_equal(methods->configured(NULL, nodes, 3), -ENOTCONN);
    the.failing = "cmap_initialize";
    assert_int_equal(methods->configured(NULL, nodes, 3), -ENOTCONN);
    assert_calls("close map;close map;close map;");
}

static void test_timing_and_links(void **)
{
    struct group_view view;
    assert_int_equal(clusport_group_inspect(&view), 0);
    assert_true(view.timing.token_ms == 3000 && view.timing.membership_ms == 6600 &&
                view.timing.device_ms == 0);
#ifndef LACKS_COROSYNC_3_1
    assert_true(view.knows_links && view.reached_count == 1 && view.reached[0] == 12);
#endif
    the.has_device = true;
    assert_true(clusport_group_inspect(&view) == 0 && view.timing.device_ms == 30000);
    the.device_ms = 6000;
    assert_true(clusport_group_inspect(&view) == 0 && view.timing.device_ms == 6000);
    the.error = CS_ERR_LIBRARY;
    the.failing = "cmap_get_uint32";
    assert_int_equal(clusport_group_inspect(&view), -ENOTCONN);
}

static int set_up(void **)
{
    memset(&the, 0, sizeof(the));
    the.max_message = GROUP_MAX_MESSAGE;
    return 0;
}

static int tear_down(void **)
{
    methods->leave(the.group);
    buffer_fini(&the.calls);
    return 0;
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {CASE(test_errors_of_joining),
                                       CASE(test_events),
                                       CASE(test_dispatch_returns_to_the_loop),
                                       CASE(test_sending),
                                       CASE(test_configured_nodes),
                                       CASE(test_timing_and_links)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
