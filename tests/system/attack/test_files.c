/* SPDX-License-Identifier: MIT */
#include "attack.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "support/rounds.h"

/* Other users try to misuse the service's files, and to put files of their own in its way. */

static const struct person *const others[] = {&stranger, &reader};

/* A user who can open the database could lock it, or hold an old state of it forever. */
static void others_open_no_file(void **state)
{
    struct client client = attack_start(NULL);
    start_and_wait(&client,
                   create_resource(&client, create_group(&client, "running"), "running", DUMMY),
                   RESOURCE_ONLINE);
    _cleanup_free_ char *folder = text_format("%s/state", service_folder(client.service));
    _cleanup_free_ char *agents = text_format("%s.agents", folder);
    const char *const all[] = {"find", folder, agents, "-type", "f", NULL};
    /* An agent's own files have the mode that the agent gives them. */
    const char *const open[] = {"find",    folder, agents,      "-type", "f",         "!", "-name",
                                "Dummy-*", "(",    "-readable", "-o",    "-writable", ")", NULL};
    char *files;
    assert_int_equal(run_program(all, &files, NULL), 0);
    assert_non_null(strstr(files, "clusport.db-wal"));
    assert_non_null(strstr(files, ".agents/"));
    free(files);
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        run_as(others[i], open, &files); /* it fails at folders that it cannot enter */
        assert_string_equal(files, "");
        free(files);
    }
    client_stop(&client);
}

/* The service does not use an agent or a definition that another user can change, and tells root why. */
static void planted_programs_are_not_run(void **state)
{
    skip_unless_root();
    char folder[] = "/tmp/planted-XXXXXX";
    assert_non_null(mkdtemp(folder));
    _cleanup_free_ char *provider = text_format("%s/evil", folder);
    _cleanup_free_ char *type = text_format("%s/Evil.json", folder);
    _cleanup_free_ char *ran = text_format("%s/ran", folder);
    _cleanup_free_ char *program = text_format("#!/bin/sh\ntouch %s\n", ran);
    assert_return_code(mkdir(provider, 0755), errno);
    write_text_file(provider, "agent", program);
    write_text_file(folder, "Evil.json",
                    "{\"name\": \"Evil\", \"agent\": \"ocf:heartbeat:Dummy\"}");
    assert_return_code(chown(provider, 65532, 0), errno);
    assert_return_code(chown(type, 65532, 0), errno);
    const char *const args[] = {"--ocf-path", folder, "--types", folder, NULL};
    struct client client = attack_start(args);
    struct rpc_context group = create_group(&client, "g");
    static const struct {
        const char *type, *reason;
    } planted[] = {{"ocf:evil:agent", "/evil belongs to uid 65532"}, {"Evil", ""}};
    for (size_t i = 0; i < ARRAY_SIZE(planted); i++) {
        assert_int_equal(REPLY_OF(&client, CreateResource, .group = group, .name = "r",
                                  .type_name = (char *)planted[i].type)
                             .status,
                         ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
        const char *reason = client.arena.reason ? client.arena.reason : "";
        if (!strstr(reason, planted[i].reason))
            fail_msg("%s: %s", planted[i].type, reason);
    }
    _cleanup_free_ char *log = log_of(&client);
    assert_non_null(strstr(log, "type_file_ignored"));
    assert_int_equal(access(ran, F_OK), -1);
    client_stop(&client);
}

/* Closing a descriptor that a client has sent may take forever (rpc-descriptors). */
static void others_send_no_descriptor(void **state)
{
    struct client client = attack_start(NULL);
    _cleanup_free_ char *attacker = attack_program(&client, "attacker");
    const char *const argv[] = {attacker, "descriptor", service_socket(client.service), NULL};
    for (uint64_t i = test_rounds(2, 20000); i > 0; i--)
        assert_int_equal(run_as(others[i % 2], argv, NULL), 0);
    client_stop(&client);
}

/* Runs a program, which also gives the attacker time between two counts. */
static size_t descriptors_of(const struct client *client)
{
    _cleanup_free_ char *path = text_format("/proc/%d/fd", (int)service_pid(client->service));
    const char *const argv[] = {"ls", path, NULL};
    char *list;
    size_t lines = 0;
    assert_int_equal(run_program(argv, &list, NULL), 0);
    for (const char *at = list; (at = strchr(at, '\n')); at++)
        lines++;
    free(list);
    return lines;
}

/* The service keeps what goes with an answer until the answer is read. */
static void nobody_takes_all_descriptors(void **state)
{
    struct client client = attack_start(NULL);
    _cleanup_free_ char *attacker = attack_program(&client, "attacker");
    const char *const argv[] = {attacker, "descriptors", service_socket(client.service), NULL};
    root_key(&client); /* its connection for calls is there */
    size_t before = descriptors_of(&client), most = 0;
    pid_t pid = begin_as(&reader, argv);
    WAIT_WHILE(descriptors_of(&client) < before + 2);
    /* Sends until the service has accepted nothing for a while, because its answers stay unread. */
    for (int still = 0; still < 20; still++) {
        size_t now = descriptors_of(&client);
        still = now > most ? 0 : still;
        most = MAX(most, now);
        root_key(&client);
    }
    assert_in_range(most, before + 2, before + 600);
    end(pid);
    WAIT_WHILE(descriptors_of(&client) > before);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(others_open_no_file),
        cmocka_unit_test(planted_programs_are_not_run),
        cmocka_unit_test(others_send_no_descriptor),
        cmocka_unit_test(nobody_takes_all_descriptors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
