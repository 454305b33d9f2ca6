/* SPDX-License-Identifier: MIT */
/* Tests accounts that are larger than any of this machine. The test plays the system's databases. */
#include <grp.h>
#include <pwd.h>

#include "base/macro.h"
#include "service/account_groups.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/wrap.h"

static const struct account {
    size_t size; /* of its texts; 0 if it does not exist */
    int groups;
    int lookup_error, result;
} *account;

WRAP(int, getpwnam_r, const char *name, struct passwd *entry, char *texts, size_t size,
     struct passwd **ret)
{
    assert_string_equal(name, "ann");
    const int error = size < account->size ? ERANGE : account->lookup_error;
    texts[size - 1] = '\0';
    *entry = (struct passwd){.pw_uid = 7, .pw_gid = 500};
    *ret = error == 0 && account->size > 0 ? entry : NULL;
    return error;
}

WRAP(int, getgrouplist, const char *name, gid_t primary, gid_t *groups, int *count)
{
    assert_string_equal(name, "ann");
    const int room = *count;
    *count = account->groups;
    for (int i = 0; i < MIN(room, *count); i++)
        groups[i] = primary + (gid_t)i;
    return room < *count ? -1 : *count;
}

static void each_group_is_found_up_to_the_limits(void **)
{
    static const struct account accounts[] = {{100, 1},
                                              {5000, 65},
                                              {1 << 20, 65536},
                                              {(1 << 20) + 1, 1, 0, -ERANGE},
                                              {0, 1, 0, -ENOENT},
                                              {100, 1, EIO, -EIO},
                                              {100, 65537, 0, -E2BIG}};
    for (account = accounts; account < accounts + ARRAY_SIZE(accounts); account++) {
        for (unsigned n = 1;; n++) {
            _cleanup_free_ uint32_t *groups = NULL;
            size_t count = 0;
            fail_allocation(n);
            const int r = account_groups("ann", &groups, &count);
            const bool has_failed = allocation_has_failed();
            assert_int_equal(r, has_failed ? -ENOMEM : account->result);
            assert_int_equal(count, r == 0 ? account->groups : 0);
            if (r == 0)
                assert_int_equal(groups[count - 1], 500 + count - 1);
            if (!has_failed)
                break;
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_group_is_found_up_to_the_limits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
