/* SPDX-License-Identifier: MIT */
#include "attack.h"

#include <fcntl.h>

/* No reader learns a secret. It is only in the row of its object, for agents and administrators. */

#define SET_RESOURCE_COMMON 0x0140005e /* CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES */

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

static void secrets_stay_with_agents_and_admins(void **state)
{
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
        assert_int_equal(set_private(&client, r, secrets[i].property, "first-value-of-it", 0), 0);
        assert_int_equal(set_private(&client, r, secrets[i].property, secrets[i].value, 0), 0);
        assert_private(&client, r, secrets[i].property, secrets[i].value);
    }
    assert_int_equal(set_binary(&client, create_key(&client, "Application"), "ApiKey",
                                "open-sesame", strlen("open-sesame")),
                     0);
    for (size_t i = 0; i < ARRAY_SIZE(resources); i++) {
        const char *place = "behind-the-picture,password=under-the-mat";
        assert_int_equal(set_private(&client, resources[i], "place", place, 0), 0);
        assert_private(&client, resources[i], "place", place);
        assert_int_equal(RESULT_OF(&client, ResourceControl, .resource = resources[i],
                                   .code = SET_RESOURCE_COMMON,
                                   .input = one_property(&client, "Description", place, 0)),
                         0);
        start_and_wait(&client, resources[i], RESOURCE_FAILED);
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
    assert_int_equal(look_for(&client, &reader, "Safe", "under-the-mat"), 0);
    assert_null(strstr(log, "under-the-mat"));

    client_restart(&client);
    assert_private(&client, REPLY_OF(&client, OpenResource, .name = "Safe").resource, "Code",
                   "correct-horse");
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
