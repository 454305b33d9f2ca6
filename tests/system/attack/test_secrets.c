/* SPDX-License-Identifier: MIT */
#include "attack.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/text.h"

/* No reader learns a secret. It is only in the row of its object, for agents and administrators. */

#define SET_PRIVATE 0x01400086
#define GET_PRIVATE 0x01000081

static void set(struct client *client, struct rpc_context resource, const char *name,
                const char *value)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct rpc_bytes out;
    assert_int_equal(property_set_text(&t, name, value), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    assert_int_equal(resource_control(client, resource, SET_PRIVATE, list.data, list.size, &out),
                     0);
}

static void assert_shown(struct client *client, struct rpc_context resource, const char *name,
                         const char *value)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    struct rpc_bytes out;
    assert_int_equal(resource_control(client, resource, GET_PRIVATE, NULL, 0, &out), 0);
    assert_int_equal(property_list_decode(out.data, out.size, &t), 0);
    const struct property *p = property_find(&t, name);
    assert_non_null(p);
    assert_string_equal(p->data, value);
}

static void set_registry(struct client *client, const char *name, const char *text)
{
    struct cmrp_CreateKey key = {.parent = root_key(client), .subkey = "Application"};
    CALL(client, CreateKey, &key);
    assert_int_equal(key.status, 0);
    struct cmrp_SetValue value = {.key = key.key,
                                  .value_name = (char *)name,
                                  .type = 3,
                                  .data = {.data = (void *)text, .size = (uint32_t)strlen(text)}};
    CALL(client, SetValue, &value);
    assert_int_equal(value.result, 0);
}

static int look_for(const struct client *client, const struct person *who, const char *resource,
                    const char *text)
{
    _cleanup_free_ char *attacker = attack_program(client, "attacker");
    const char *const argv[] = {attacker, "search", service_socket(client->service),
                                resource, text,     NULL};
    char *output;
    int code = run_as(who, argv, &output);
    if (code == 1)
        print_error("%s: '%s' was %s", who->name, text, output);
    free(output);
    return code;
}

static void start_and_fail(struct client *client, struct rpc_context resource)
{
    struct rpc_context port = create_port(client, 0x100, 1); /* RESOURCE_STATE */
    struct cmrp_OnlineResource a = {.resource = resource};
    CALL(client, OnlineResource, &a);
    wait_resource_state(client, port, resource, 4);
}

static void secrets_stay_with_agents_and_admins(void **state)
{
    (void)state;
    /* A secret is marked by its name, by the type's definition, or by the agent's metadata, with or without a
     * definition file. */
    static const struct {
        const char *type, *property, *value;
    } secrets[] = {
        {"Safe", "door_password", "hunter2hunter2"},
        {"Safe", "Code", "correct-horse"},
        {"Safe", "Combination", "battery-staple"},
        {"ocf:test:vault", "combination", "left-17-right-4"},
    };
    struct client client = attack_start(NULL);
    struct rpc_context group = create_group(&client, "bank");
    struct rpc_context resources[] = {
        create_resource(&client, group, "Safe", "Safe"),
        create_resource(&client, group, "ocf:test:vault", "ocf:test:vault")};
    for (size_t i = 0; i < ARRAY_SIZE(secrets); i++) {
        struct rpc_context r = resources[strcmp(secrets[i].type, "Safe") != 0];
        set(&client, r, secrets[i].property, "first-value-of-it");
        set(&client, r, secrets[i].property, secrets[i].value);
        assert_shown(&client, r, secrets[i].property, secrets[i].value);
    }
    set_registry(&client, "ApiKey", "open-sesame");
    for (size_t i = 0; i < ARRAY_SIZE(resources); i++) {
        set(&client, resources[i], "place", "behind-the-picture");
        start_and_fail(&client, resources[i]);
    }

    _cleanup_free_ char *log = log_of(&client);
    assert_non_null(strstr(log, "behind-the-picture")); /* the agent was heard */
    assert_int_equal(look_for(&client, &stranger, "Safe", "behind-the-picture"), 2);
    assert_int_equal(look_for(&client, &reader, "Safe", "behind-the-picture"), 1);
    for (size_t i = 0; i < ARRAY_SIZE(secrets); i++) {
        assert_int_equal(look_for(&client, &reader, secrets[i].type, secrets[i].value), 0);
        assert_int_equal(look_for(&client, &reader, secrets[i].type, "first-value-of-it"), 0);
        assert_null(strstr(log, secrets[i].value));
    }
    assert_int_equal(look_for(&client, &reader, "Safe", "open-sesame"), 0);

    service_restart(client.service);
    client_connect(&client);
    struct cmrp_OpenResource again = {.name = "Safe"};
    CALL(&client, OpenResource, &again);
    assert_shown(&client, again.resource, "Code", "correct-horse");
    assert_int_equal(look_for(&client, &reader, "Safe", "correct-horse"), 0);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(secrets_stay_with_agents_and_admins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
