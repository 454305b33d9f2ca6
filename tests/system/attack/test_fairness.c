/* SPDX-License-Identifier: MIT */
#include "attack.h"

#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "support/rounds.h"
#include "support/threads.h"

/* A reader with many connections and long requests: root waits for a few of those, never for all. */

#define CROWD 64 /* connections, as in attacker.c */

static _Atomic uint32_t *make_counter(const struct client *client, char **ret_path)
{
    char *path = text_format("%s/counter", service_folder(client->service));
    _cleanup_close_ int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_return_code(fchmod(fd, 0666), errno);
    assert_return_code(ftruncate(fd, sizeof(uint32_t)), errno);
    void *counter = mmap(NULL, sizeof(uint32_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert_ptr_not_equal(counter, MAP_FAILED);
    *ret_path = path;
    return counter;
}

static void root_comes_first(void **state)
{
    struct client client = attack_start(NULL);
    _cleanup_free_ char *attacker = attack_program(&client, "attacker"), *path;
    _Atomic uint32_t *lists = make_counter(&client, &path);
    const char *const argv[] = {attacker, "crowd", service_socket(client.service), path, NULL};
    pid_t crowd = begin_as(&reader, argv);
    REPEAT_WHILE (atomic_load(lists) < 2 * CROWD)
        assert_int_equal(kill(crowd, 0), 0);
    const uint32_t before = atomic_load(lists), calls = (uint32_t)test_rounds(20, 5000);
    for (uint32_t i = 0; i < calls; i++)
        root_key(&client);
    uint32_t waited_for = atomic_load(lists) - before;
    print_message("%u calls of root waited for %u lists\n", calls, waited_for);
    assert_true(waited_for < calls * CROWD / 8);
    end(crowd);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(root_comes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
