/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <resapi.h>
#include <strsafe.h>

#include "support/rounds.h"

/* No call writes more than the size that it is given. All calls get the same buffers and size
 * variables, as from an allocator that reuses its addresses, and each states its capacities. */

#define CALLS_PER_ROUND 40
#define LARGE 16384u /* a capacity that is enough for every call */
#define MARK 0xa5

static struct test_random dice;

/* ---- buffers ---- */

static struct slot {
    alignas(max_align_t) BYTE bytes[(LARGE + 256) * sizeof(DWORD)];
    DWORD size;     /* the variable that a function gets */
    DWORD capacity; /* what it had before the call */
    DWORD needed;   /* what the last call with a large buffer has used */
    size_t unit; /* the number of bytes that these count, or 0 if the function has no such buffer */
    bool is_struct, was_written;
} slots[5];
static BYTE marks[sizeof(slots[0].bytes)];
static bool shares_size; /* Some programs pass one variable for several buffers. */

static DWORD *size_of(size_t i)
{
    return &slots[shares_size ? 0 : i].size;
}

static void *buffer(size_t i, size_t unit)
{
    slots[i].unit = unit;
    return slots[i].bytes;
}

/* The capacity counts DWORDs, so that it often is the size of an older form of the struct. */
static void *sized_struct(size_t i, DWORD full_size)
{
    struct slot *s = &slots[i];
    s->is_struct = true;
    s->needed = full_size / sizeof(DWORD);
    s->capacity = MAX(s->capacity, 1u);
    return memcpy(buffer(i, sizeof(DWORD)), &(DWORD){s->capacity * sizeof(DWORD)}, sizeof(DWORD));
}

#define TEXT_OUT(i) buffer(i, sizeof(WCHAR)), size_of(i)
#define DATA_OUT(i) buffer(i, 1), size_of(i)
#define TEXT_OF(i) buffer(i, sizeof(WCHAR)), *size_of(i)
#define DATA_OF(i) buffer(i, 1), *size_of(i)
#define STRUCT(i, type) sized_struct(i, sizeof(type))

enum choice { AMPLE, AS_RETURNED, ONE_MORE, NEAR_NEEDED, TOO_FEW, TINY, CHOICE_COUNT };

static DWORD choose_capacity(const struct slot *s, enum choice choice)
{
    switch (choice) {
    case AS_RETURNED:
        return s->size;
    case ONE_MORE:
        return s->size + 1;
    case NEAR_NEEDED:
        return MAX(s->needed + random_below(&dice, 7), 4u) - 4;
    case TOO_FEW:
        return random_below(&dice, s->needed + 1);
    case TINY:
        return random_below(&dice, 3);
    default:
        return s->is_struct ? s->needed : LARGE;
    }
}

/* Notes what a call has written, and restores the marks. Returns whether it was too much. */
static bool is_overrun(struct slot *s)
{
    size_t used = s->capacity * s->unit;
    if (memcmp(s->bytes + used, marks, sizeof(marks) - used) != 0)
        return true;
    while (used > 0 && s->bytes[used - 1] == MARK)
        used--;
    s->was_written |= used > (s->is_struct ? sizeof(DWORD) : 0);
    if (s->capacity == LARGE && !s->is_struct)
        s->needed = (DWORD)((used + s->unit - 1) / s->unit);
    memset(s->bytes, MARK, used);
    return false;
}

/* ---- what the functions are asked for ---- */

#define NETWORK L"Cluster Network 1"
#define NAMES(name) name L"\0", sizeof(name L"\0")
#define FORMAT L"%s %5d %hs", name, 42, name_in_utf8

static HNODE node;
static HGROUP group;
static HGROUPSET group_set;
static HRESOURCE resource, address;
static HNETWORK network;
static HNETINTERFACE net_interface;
static HKEY key;
static HCHANGE port, port_v2;
static char name_in_utf8[64];
static WCHAR name[64];
static DWORD getter, entry; /* a control code, and an index of an enumeration */
static DWORD number;        /* takes the outputs that are no buffers */
static const LPCWSTR value_names[] = {L"Text", L"Texts", L"Bytes"};
static const RESUTIL_PROPERTY_ITEM table[] = {
    {.Name = (LPWSTR)L"Text", .Format = CLUSPROP_FORMAT_SZ}, {0}};

/* Gives the resource another name, of characters that have each size in UTF-8 and in UTF-16. */
static void rename_resource(void)
{
    static const char *const characters[] = {"a", "b", "c", "\u00e9", "\u20ac", "\U0001f4be"};
    static unsigned count;
    char *end = name_in_utf8 + sprintf(name_in_utf8, "%u", count++ % 2);

    for (uint32_t left = random_below(&dice, 12); left > 0; left--)
        end = stpcpy(end, characters[random_below(&dice, ARRAY_SIZE(characters))]);
    assert_true(MultiByteToWideChar(CP_UTF8, 0, name_in_utf8, -1, name, ARRAY_SIZE(name)));
    assert_ok(SetClusterResourceName(resource, name));
}

static void begin_round(uint64_t round)
{
    static const DWORD getters[] = {
        CLCTL_GET_COMMON_PROPERTIES,    CLCTL_GET_NAME,
        CLCTL_GET_PRIVATE_PROPERTIES,   CLCTL_GET_ID,
        CLCTL_ENUM_COMMON_PROPERTIES,   CLCTL_GET_FLAGS,
        CLCTL_GET_COMMON_PROPERTY_FMTS, CLCTL_GET_REQUIRED_DEPENDENCIES};
    static const DWORD types[] = {REG_SZ, REG_MULTI_SZ, REG_BINARY};

    getter = getters[round % ARRAY_SIZE(getters)];
    entry = round % ARRAY_SIZE(value_names);
    rename_resource();
    assert_ok(SetClusterGroupName(group, name));
    set_private(address, text_property(L"Network", name));
    name[lstrlenW(name) + 1] = 0;
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        assert_ok(ClusterRegSetValue(key, value_names[i], types[i], (const BYTE *)name,
                                     size_of_string(name) + (i == 1 ? sizeof(WCHAR) : 0)));
}

static int make_objects(void **state)
{
    cluster_setup_with_network(state);
    node = OpenClusterNode(cluster, L"node1");
    network = OpenClusterNetwork(cluster, NETWORK);
    net_interface = OpenClusterNetInterface(cluster, L"node1 - lo");
    group_set = CreateClusterGroupSet(cluster, L"set");
    resource = make_with_group(L"resource", DUMMY, &group);
    address = make_resource(group, L"address", L"IP Address");
    set_private(address, text_property(L"Address", L"192.0.2.100"));
    set_private(address, text_property(L"SubnetMask", L"255.0.0.0"));
    assert_ok(AddClusterResourceDependency(resource, address));
    HRESOURCE host = make_resource(group, L"host", L"Network Name");
    set_private(host, text_property(L"Name", L"server"));
    assert_ok(AddClusterResourceDependency(resource, host));
    key = make_key(open_root_key(), L"Buffers");
    make_key(key, L"Subkey \U0001f4be");
    port = watch(CLUSTER_CHANGE_RESOURCE_PROPERTY, 1);
    port_v2 = watch_v2(CLUSTER_OBJECT_TYPE_RESOURCE, CLUSTER_CHANGE_RESOURCE_COMMON_PROPERTY_V2);
    return 0;
}

/* ---- the functions ---- */

static HRESULT append_name(LPWSTR to, size_t capacity)
{
    StringCchCopyW(to, capacity, L"ab");
    return StringCchCatW(to, capacity, name);
}

static int print_list(int (*print)(LPWSTR, size_t, LPCWSTR, va_list), LPWSTR to, size_t capacity,
                      LPCWSTR format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int result = print(to, capacity, format, arguments);
    va_end(arguments);
    return result;
}

#define CALL(function, ...) CALL_BY(function, function(__VA_ARGS__))
#define CALL_BY(function, expression)                                                              \
    static intptr_t call_##function(void)                                                          \
    {                                                                                              \
        return (intptr_t)(expression);                                                             \
    }
#include "overruns.def"
#undef CALL_BY

static const struct function {
    const char *name;
    intptr_t (*call)(void);
} functions[] = {
#define CALL_BY(function, expression) {#function, call_##function},
#include "overruns.def"
};

static void call_with_capacities(const struct function *f, enum choice choice, uint64_t seed)
{
    shares_size = choice != AMPLE && random_one_in(&dice, 4);
    for (size_t i = 0; i < ARRAY_SIZE(slots); i++) {
        /* A later buffer may only be written if the earlier ones are large enough. */
        const bool is_ample = slots[1].unit > 0 && random_one_in(&dice, 3);
        const DWORD capacity = choose_capacity(&slots[i], is_ample ? AMPLE : choice);
        slots[i].size = MIN(capacity, LARGE);
        slots[i].capacity = *size_of(i);
    }
    if (f->call() == WAIT_TIMEOUT) { /* The port needs another event. */
        rename_resource();
        for (size_t i = 0; i < ARRAY_SIZE(slots); i++)
            slots[i].size = slots[i].capacity;
        f->call();
    }
    for (size_t i = 0; i < ARRAY_SIZE(slots); i++)
        if (slots[i].unit > 0 && is_overrun(&slots[i]))
            fail_msg("CLUSPORT_SEED=%llu: %s wrote beyond buffer %zu, of capacity %u%s",
                     (unsigned long long)seed, f->name, i, slots[i].capacity,
                     shares_size ? ", with one variable for all sizes" : "");
}

static void writes_within_its_buffers(void **state)
{
    const struct function *f = *state;
    const uint64_t seed = test_seed(1);

    dice = random_of(seed);
    for (size_t i = 0; i < ARRAY_SIZE(slots); i++) {
        memset(&slots[i], 0, sizeof(slots[i]));
        memcpy(slots[i].bytes, marks, sizeof(marks));
    }
    for (uint64_t round = 0; round < test_rounds(8, 200); round++) {
        enum choice choice = AMPLE;
        begin_round(round);
        for (int i = 0; i < CALLS_PER_ROUND; i++) {
            call_with_capacities(f, choice, seed);
            if (random_one_in(&dice, 2)) /* A program's loop follows one rule for several calls. */
                choice = random_one_in(&dice, 4) ? AS_RETURNED : random_below(&dice, CHOICE_COUNT);
        }
    }
    for (size_t i = 0; i < ARRAY_SIZE(slots); i++)
        if (slots[i].unit > 0 && !slots[i].was_written)
            fail_msg("%s never wrote to buffer %zu, so its call proves nothing", f->name, i);
}

/* An argument selects the functions whose names match it. */
int main(int argc, char **argv)
{
    struct CMUnitTest tests[ARRAY_SIZE(functions)];

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    memset(marks, MARK, sizeof(marks));
    for (size_t i = 0; i < ARRAY_SIZE(functions); i++)
        tests[i] = (struct CMUnitTest){.name = functions[i].name,
                                       .test_func = writes_within_its_buffers,
                                       .initial_state = (void *)&functions[i]};
    return cmocka_run_group_tests(tests, make_objects, cluster_teardown_in_use);
}
