/* SPDX-License-Identifier: MIT */
#include "support.h"

#include <stdlib.h>
#include <string.h>

struct test_service *service;
HCLUSTER cluster;

int start_service(void **state)
{
    struct test_cluster *c = cluster_start((const char *const[]){"--networks", "lo", NULL});
    service = c->service;
    cluster = c->cluster;
    *state = c;
    return 0;
}

int stop_service(void **state)
{
    ((struct test_cluster *)*state)->cluster = cluster; /* a test may have opened it again */
    return cluster_teardown(state);
}

int stop_service_in_use(void **state)
{
    CloseCluster(cluster);
    service_stop(service);
    free(*state);
    return 0;
}

void check_text(text_fn get, void *context, LPCWSTR expected)
{
    DWORD length = (DWORD)lstrlenW(expected);
    WCHAR buffer[512];
    DWORD cch = 512;
    assert_int_equal(get(context, buffer, &cch), ERROR_SUCCESS);
    assert_wide_equal(buffer, expected);
    assert_int_equal(cch, length);

    cch = length + 1; /* exactly enough */
    assert_int_equal(get(context, buffer, &cch), ERROR_SUCCESS);
    assert_int_equal(cch, length);

    cch = 0;
    assert_int_equal(get(context, NULL, &cch), ERROR_SUCCESS);
    assert_int_equal(cch, length);

    memset(buffer, 0x55, sizeof(buffer));
    WCHAR beyond = buffer[length];
    cch = length; /* no capacity for the NUL */
    assert_int_equal(get(context, buffer, &cch), ERROR_MORE_DATA);
    assert_int_equal(cch, length);
    assert_int_equal(buffer[length], beyond);
    assert_int_equal(get(context, buffer, NULL), ERROR_INVALID_PARAMETER);
}

HRESOURCE make_resource(LPCWSTR name, LPCWSTR type, HGROUP *ret_group)
{
    *ret_group = CreateClusterGroup(cluster, name);
    assert_non_null(*ret_group);
    HRESOURCE resource = CreateClusterResource(*ret_group, name, type, 0);
    if (!resource)
        fail_msg("no resource: %u", GetLastError());
    return resource;
}

void delete_resource(HRESOURCE resource, HGROUP group)
{
    assert_int_equal(DeleteClusterResource(resource), ERROR_SUCCESS);
    assert_true(CloseClusterResource(resource));
    assert_int_equal(DeleteClusterGroup(group), ERROR_SUCCESS);
    assert_true(CloseClusterGroup(group));
}

void wait_for_state(HRESOURCE resource, CLUSTER_RESOURCE_STATE state)
{
    CLUSTER_RESOURCE_STATE now;
    do {
        now = GetClusterResourceState(resource, NULL, NULL, NULL, NULL);
        assert_int_not_equal(now, ClusterResourceStateUnknown);
    } while (now != state);
}

DWORD text_property(BYTE *out, LPCWSTR name, LPCWSTR value)
{
    DWORD at = 0, count = 1, end = CLUSPROP_SYNTAX_ENDMARK;
    const struct {
        DWORD syntax;
        LPCWSTR text;
    } entries[] = {{CLUSPROP_SYNTAX_NAME, name}, {CLUSPROP_SYNTAX_LIST_VALUE_SZ, value}};
    memcpy(out, &count, 4);
    at = 4;
    for (int i = 0; i < 2; i++) {
        DWORD bytes = (DWORD)((lstrlenW(entries[i].text) + 1) * (int)sizeof(WCHAR));
        memcpy(out + at, &entries[i].syntax, 4);
        memcpy(out + at + 4, &bytes, 4);
        memcpy(out + at + 8, entries[i].text, bytes);
        memset(out + at + 8 + bytes, 0, 4);
        at += 8 + (bytes + 3) / 4 * 4;
    }
    memcpy(out + at, &end, 4);
    return at + 4;
}

DWORD dword_property(BYTE *out, LPCWSTR name, DWORD value)
{
    const DWORD entry[] = {CLUSPROP_SYNTAX_LIST_VALUE_DWORD, 4, value, CLUSPROP_SYNTAX_ENDMARK};
    DWORD at = text_property(out, name, L"") - 4 - (8 + 4);
    memcpy(out + at, entry, sizeof(entry));
    return at + sizeof(entry);
}

const void *find_value(const BYTE *list, DWORD size, LPCWSTR wanted)
{
    for (DWORD at = 4; at + 8 <= size;) {
        DWORD syntax, bytes;
        memcpy(&syntax, list + at, 4);
        if (syntax == CLUSPROP_SYNTAX_ENDMARK) {
            at += 4;
            continue;
        }
        memcpy(&bytes, list + at + 4, 4);
        const void *data = list + at + 8;
        at += 8 + (bytes + 3) / 4 * 4;
        assert_true(at <= size);
        if (syntax == CLUSPROP_SYNTAX_NAME && lstrcmpiW(data, wanted) == 0)
            return (const void *)(list + at + 8);
    }
    return NULL;
}
