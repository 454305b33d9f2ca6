/* SPDX-License-Identifier: MIT */
#include <locale.h>
#include <time.h>

#include "base/buffer.h"
#include "base/flag_name.h"
#include "base/macro.h"
#include "capture.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/look_alike.h"
#include "cli/objects/properties.h"
#include "cli/objects/registry_value.h"
#include "cli/options.h"
#include "cli/serve/metrics_format.h"
#include "cli/text/diagnostics.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/quantity.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"
#include "support/test.h"

/* These tests check how the command line reads what people type, and how it shows values. */

static void assert_text(char *text, const char *expected)
{
    assert_string_equal(text ? text : "(none)", expected);
    free(text);
}

/* Compares JSON, in which single quotes stand for double ones, and releases it. */
static void assert_json(json_t *j, const char *expected)
{
    char *text = j ? json_dumps(j, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;
    for (char *at = text; at && (at = strchr(at, '"'));)
        *at = '\'';
    json_decref(j);
    assert_text(text, expected);
}

/* ---- numbers and times ---- */

static void test_numbers(void **)
{
    static const struct {
        const char *text;
        uint64_t number;
    } good[] = {{"0", 0},
                {"010", 10},
                {" \t0x10", 16},
                {"0X1f", 31},
                {"18446744073709551615", UINT64_MAX},
                {"0xffffffffffffffff", UINT64_MAX}};
    static const char *const bad[] = {
        "", " ", "-1", "1f", "0x", "1x1", "1.5", "18446744073709551616", "0x10000000000000000"};
    uint64_t number;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        if (parse_unsigned(bad[i], &number))
            fail_msg("'%s' is taken", bad[i]);
    for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
        assert_true(parse_unsigned(good[i].text, &number));
        assert_int_equal(number, good[i].number);
    }
}

static void test_durations(void **)
{
    static const struct {
        const char *text;
        DWORD ms;
    } good[] = {{"1ms 1msec 1msecs 1millisecond 1milliseconds", 5},
                {"7", 7000},
                {"0", 0},
                {"\t 7 \ts \t", 7000},
                {"1.001s", 1001},
                {"0,5", 500},
                {"0,25", 250},
                {"0,2500", 250},
                {"00000000000000000000000000000001", 1000},
                {"5e-05", 0},
                {"1e+06ms", 1000000},
                {"+.5", 500},
                {"0x10", 16000},
                {"4294967294ms", 4294967294}};
    static const char *const bad[] = {"",     "s",    "1,", "1,500", "1.2.3", "5m 3", "3 5m",
                                      "5 mi", "5 ec", "-1", "5s,",   "1,2,3", "inf",  "nan"};
    DWORD ms;
    for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
        assert_text(read_duration(good[i].text, &ms), "(none)");
        assert_int_equal(ms, good[i].ms);
    }
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        char *expected = formatted_text("'%s' is not a duration like 500ms, 30s, 5m or 1h", bad[i]);
        assert_text(read_duration(bad[i], &ms), expected);
        free(expected);
    }
    /* Each line has the seconds, or 0 for a refusal, and a text. clusport-notify gets them too. */
    FILE *samples = fopen(DURATIONS_FILE, "re");
    char text[100];
    unsigned seconds;
    assert_non_null(samples);
    while (fscanf(samples, "%u %99[^\n]", &seconds, text) == 2) {
        ms = 0;
        free(read_duration(text, &ms));
        assert_int_equal(ms, seconds * 1000);
    }
    assert_true(feof(samples));
    fclose(samples);
    assert_text(read_duration("4294967295ms", &ms), "'4294967295ms' is longer than 49 days");
}

static void test_units_of_properties(void **)
{
    static const struct {
        const char *names;
        uint64_t two_hours;
        const char *text;
    } units[] = {
        {"DeadlockTimeout IsAlivePollInterval LooksAlivePollInterval PendingTimeout RestartDelay "
         "RestartPeriod RetryPeriodOnFailure GroupStartDelay CrossSiteDelay CrossSubnetDelay "
         "samesubnetdelay",
         7200000, "7200000 ms (2 h)"},
        {"ResiliencyPeriod AddEvictDelay ClusterGroupWaitDelay ClusSvcHangTimeout "
         "GroupDependencyTimeout QuarantineDuration QuorumArbitrationTimeMax "
         "QuorumArbitrationTimeMin RequestReplyTimeout ResiliencyDefaultPeriod "
         "SharedVolumeVssWriterOperationTimeout WitnessDatabaseWriteTimeout",
         7200, "7200 s (2 h)"},
        {"ShutdownTimeoutInMinutes WitnessRestartInterval", 120, "120 min (2 h)"},
        {"FailoverPeriod", 2, "2 h"}};
    for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
        char *names = strdup(units[i].names), *rest = names;
        for (const char *name; (name = strsep(&rest, " "));) {
            uint64_t number = 0;
            assert_text(read_common_time(name, "2h", &number), "(none)");
            assert_int_equal(number, units[i].two_hours);
            assert_text(common_number_text(name, number), units[i].text);
        }
        free(names);
    }
}

static void test_times_of_properties_are_read(void **)
{
    static const char *const cases[][3] = {
        {"FailbackWindowStart", "0:00", "0"},
        {"FailbackWindowEnd", "23:00", "23"},
        {"FailbackWindowEnd", "22:01", "which is an hour from 0 to 23"},
        {"FailbackWindowEnd", "22:00h", "which is an hour from 0 to 23"},
        {"FailbackWindowEnd", "22:", "which is an hour from 0 to 23"},
        {"RestartDelay", "1.001s", "1001"},
        {"RestartDelay", "4294967294ms", "4294967294"},
        {"RestartDelay", "4294967295ms", "it is too long"},
        {"RestartDelay", "1.5ms", "steps of 1 ms"},
        {"AddEvictDelay", "2.0", "2"},
        {"AddEvictDelay", "soon", "a plain number is in s"},
        {"Priority", "5s", "which is a whole number"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        uint64_t number = 99;
        char *complaint = read_common_time(cases[i][0], cases[i][1], &number);
        if (!complaint)
            assert_text(formatted_text("%llu", (unsigned long long)number), cases[i][2]);
        else if (!strstr(complaint, cases[i][2]) || *cases[i][2] <= '9')
            fail_msg("%s", complaint);
        free(complaint);
    }
}

static void test_times_of_properties_are_shown(void **)
{
    static const struct {
        const char *name;
        uint64_t number;
        const char *text;
    } cases[] = {{"Priority", 60000, "60000"},
                 {"RestartDelay", 0, "0 ms"},
                 {"RestartDelay", 1500, "1500 ms"},
                 {"RestartDelay", 90000, "90000 ms (90 s)"},
                 {"RestartDelay", 5400000, "5400000 ms (90 min)"},
                 {"RestartDelay", UINT32_MAX, "4294967295 ms"},
                 {"AddEvictDelay", 90, "90 s"},
                 {"IsAlivePollInterval", UINT32_MAX, "4294967295 (as its type says)"},
                 {"LooksAlivePollInterval", UINT32_MAX, "4294967295 (as its type says)"},
                 {"RetryPeriodOnFailure", UINT32_MAX, "4294967295 (never)"},
                 {"FailbackWindowStart", UINT32_MAX, "4294967295 (any time)"},
                 {"FailbackWindowEnd", 22, "22 o'clock"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_text(common_number_text(cases[i].name, cases[i].number), cases[i].text);
}

static void test_short_times_get_a_note(void **)
{
    static const char *const cases[][3] = {
        {"IsAlivePollInterval", "99", "100"},    {"LooksAlivePollInterval", "99", "100"},
        {"PendingTimeout", "999", "1000"},       {"RestartPeriod", "999", "1000"},
        {"RetryPeriodOnFailure", "999", "1000"}, {"RestartPeriod", "1", "0"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *name = cases[i][0], *low = cases[i][1];
        char *expected =
            formatted_text("%s=%s is %s ms; for seconds: %s=%ss", name, low, low, name, low);
        assert_text(short_time_warning(name, low), expected);
        assert_null(short_time_warning(name, cases[i][2]));
        assert_null(short_time_warning("RestartDelay", low));
        free(expected);
    }
}

/* ---- words ---- */

static void test_suggestions(void **)
{
    static const char *const known[] = {"list",   "show",  "create", "delete", "watch",
                                        "pause",  "pulse", "resume", "backup", "offline",
                                        "online", "ax",    "drain"};
    static const char *const cases[][2] = {{"add", "create"},
                                           {"NEW", "create"},
                                           {"make", "create"},
                                           {"remove", "delete"},
                                           {"rm", "delete"},
                                           {"del", "delete"},
                                           {"ls", "list"},
                                           {"info", "show"},
                                           {"describe", "show"},
                                           {"log", "watch"},
                                           {"logs", "watch"},
                                           {"events", "watch"},
                                           {"standby", "drain"},
                                           {"unpause", "resume"},
                                           {"restore", "backup"},
                                           {"CR", "create"},
                                           {"c", ""},
                                           {"lst", "list"},
                                           {"lxt", ""},
                                           {"lxxt", "list"},
                                           {"lxxx", ""},
                                           {"onlne", "online"},
                                           {"puse", "pause"},
                                           {"oxxxine", ""},
                                           {"oxxxlinee", ""},
                                           {"oxxlinee", "offline"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct suggestion s = {.given = cases[i][0]};
        for (size_t k = 0; k < ARRAY_SIZE(known); k++)
            suggestion_consider(&s, known[k]);
        if (strcmp(s.best, cases[i][1]) != 0)
            fail_msg("'%s' gets '%s'", cases[i][0], s.best);
    }
    for (int length = 40; length <= 41; length++) {
        char *given = formatted_text("%0*d", length, 1), *other = formatted_text("%040d", 0);
        struct suggestion of_long = {.given = given}, to_long = {.given = other};
        suggestion_consider(&of_long, other);
        suggestion_consider(&to_long, given);
        assert_int_equal(strlen(of_long.best), length == 40 ? 40 : 0);
        assert_int_equal(strlen(to_long.best), length == 40 ? 40 : 0);
        free(given);
        free(other);
    }
}

static void test_appearance_of_names(void **)
{
    static const char *const cases[][2] = {
        {"", ""},
        {" \t", ""},
        {"A ", "a"},
        {"\u00a0 a \t b\u2003", "a b"},
        {"a\u200b\u00adb \u200b c", "ab c"},
        {"Z\u00dcRICH-\u0141", "z\u00fcrich-\u0142"},
        {"\u00fc\u00b2\u0133", "\u00fc2ij"},
        {"a\u2013b\u2014c", "a-b-c"},
        {"\ufb01\uff21u\u0308", "fia\u00fc"},
        {"\u0410\u0435\u043e\u0440\u0441\u0443\u0445\u0456\u0458\u0455\u04bb\u0501",
         "aeopcyxijshd"},
        {"\u03bf\u03bd\u03b1\u03b9\u03ba\u03c1\u03c4\u03c5\u03c7", "ovaikptux"},
        {"\u0436\U0001f600", "\u0436\U0001f600"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_text(name_appearance(cases[i][0]), cases[i][1]);
}

static void test_names_of_states(void **)
{
    static const char *const cases[][2] = {
        {"resource", "1=Initializing 2=Online 3=Offline 4=Failed 128=Pending 129=OnlinePending "
                     "130=OfflinePending"},
        {"quorum", "1=Initializing 2=Online 3=Offline 4=Failed 128=Pending 129=OnlinePending "
                   "130=OfflinePending"},
        {"group", "0=Online 1=Offline 2=Failed 3=PartialOnline 4=Pending"},
        {"node", "0=Up 1=Down 2=Paused 3=Joining"},
        {"network", "0=Unavailable 1=Down 2=Partitioned 3=Up"},
        {"netinterface", "0=Unavailable 1=Failed 2=Unreachable 3=Up"},
        {"registry", ""}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *all = strdup("");
        for (unsigned number = 0; number < 256; number++) {
            char *piece = formatted_text("%u=%s", number, state_name(cases[i][0], number));
            if (!strstr(piece, "Unknown"))
                append_piece(&all, " ", piece);
            free(piece);
        }
        assert_text(all, cases[i][1]);
    }
}

#define ASSERT_FLAG(name) assert_string_equal(flag_name(CLUSTER_CHANGE_##name), #name)
#define ASSERT_FLAGS(object)                                                                       \
    ASSERT_FLAG(object##_DELETED), ASSERT_FLAG(object##_ADDED), ASSERT_FLAG(object##_PROPERTY)

static void test_names_of_flags(void **)
{
    ASSERT_FLAGS(NODE), ASSERT_FLAG(NODE_STATE);
    ASSERT_FLAGS(GROUP), ASSERT_FLAG(GROUP_STATE);
    ASSERT_FLAGS(RESOURCE), ASSERT_FLAG(RESOURCE_STATE);
    ASSERT_FLAGS(NETWORK), ASSERT_FLAG(NETWORK_STATE);
    ASSERT_FLAGS(NETINTERFACE), ASSERT_FLAG(NETINTERFACE_STATE);
    ASSERT_FLAGS(RESOURCE_TYPE), ASSERT_FLAG(QUORUM_STATE), ASSERT_FLAG(HANDLE_CLOSE);
    ASSERT_FLAG(REGISTRY_NAME), ASSERT_FLAG(REGISTRY_ATTRIBUTES);
    ASSERT_FLAG(REGISTRY_VALUE), ASSERT_FLAG(REGISTRY_SUBTREE);
    ASSERT_FLAG(CLUSTER_RECONNECT), ASSERT_FLAG(CLUSTER_STATE), ASSERT_FLAG(CLUSTER_PROPERTY);
    assert_null(flag_name(0));
    assert_null(flag_name(3));
}

/* ---- options ---- */

/* Returns the options' values and the other arguments as one malloc'ed text, or the message. */
static char *parse_line(const char *line, unsigned accepted)
{
    char *copy = strdup(line), *rest = copy, *argv[12] = {"verb"};
    int argc = 1;
    bool waits = false;
    const char *node = "";
    DWORD ms = 0;
    const struct option options[] = {{.name = "--wait", .is_given = &waits},
                                     {.name = "--node", .text = &node},
                                     {.name = "--timeout", .duration_ms = &ms},
                                     {0}};
    while (rest)
        argv[argc++] = strsep(&rest, " ");
    const struct capture c = capture_begin(STDERR_FILENO);
    const int exit_code = cli_take_options(&(struct cli){0}, &argc, argv, options, accepted);
    char *text = capture_end(c);
    assert_int_equal(exit_code, *text ? EXIT_USAGE : 0);
    text[strcspn(text, "\n")] = '\0';
    if (exit_code == 0) {
        char *others = join_arguments(argc - 1, argv + 1);
        assert_null(argv[argc]);
        free(text);
        text = formatted_text("%d|%s|%u|%s", waits, node, (unsigned)ms, others);
        free(others);
    }
    free(copy);
    return text;
}

static void test_options(void **)
{
    static const struct {
        const char *line;
        unsigned accepted;
        const char *result;
    } cases[] = {
        {"a --wait b --node n c --timeout=2", 0, "1|n|2000|a, b, c"},
        {"--node=a=b - --node= c", 0, "0||0|-, c"},
        {"--node --wait a -- --timeout --", 0, "0|--wait|0|a, --timeout, --"},
        {"--wai", 0, "clusport: '--wai' is not understood; did you mean '--wait'?"},
        {"--sockt=1", 0, "clusport: '--sockt=1' is not understood; did you mean '--socket'?"},
        {"--clustr", 0, "clusport: '--clustr' is not understood; did you mean '--cluster'?"},
        {"--verison", 0, "clusport: '--verison' is not understood; did you mean '--version'?"},
        {"--timeout x", 0, "clusport: --timeout: 'x' is not a duration like 500ms, 30s, 5m or 1h"},
        {"-a", ACCEPT_DASH, "0||0|-a"},
        {"a -q", ACCEPT_PROPERTIES, "clusport: '-q' is not understood"},
        {"a --xyzzy=1", ACCEPT_PROPERTIES, "0||0|a, --xyzzy=1"},
        {"a --aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa=1", ACCEPT_PROPERTIES,
         "0||0|a, --aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa=1"},
        {"a --ndoe=1", ACCEPT_PROPERTIES,
         "clusport: '--ndoe=1' is not understood; did you mean '--node'?"},
        {"--xyzzy=1 a", ACCEPT_PROPERTIES,
         "clusport: '--xyzzy=1' is not understood; if it is a name, put '--' before it"},
        {"a --xyzzy=1", ACCEPT_DASH,
         "clusport: '--xyzzy=1' is not understood; if it is a name, put '--' before it"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_text(parse_line(cases[i].line, cases[i].accepted), cases[i].result);
}

/* ---- values ---- */

static void append_entry(struct buffer *list, DWORD syntax, const void *data, size_t size)
{
    buffer_append_u32(list, syntax);
    buffer_append_u32(list, (uint32_t)size);
    buffer_append(list, data, size);
    buffer_align(list, 4);
}

static void append_property(struct buffer *list, const WCHAR *name, DWORD format, const void *data,
                            size_t size)
{
    if (list->size == 0)
        buffer_append_u32(list, 0);
    list->data[0]++; /* the count */
    append_entry(list, CLUSPROP_SYNTAX_NAME, name, (wcslen(name) + 1) * sizeof(WCHAR));
    append_entry(list, 0x10000 | format, data, size);
    buffer_append_u32(list, CLUSPROP_SYNTAX_ENDMARK);
}

static const uint64_t all_ones = UINT64_MAX;

static void test_property_lists(void **)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    append_property(&list, L"bytes", CLUSPROP_FORMAT_BINARY, "\x01\xff\x10", 3);
    append_property(&list, L"word", CLUSPROP_FORMAT_WORD, &all_ones, 2);
    append_property(&list, L"dword", CLUSPROP_FORMAT_DWORD, &all_ones, 4);
    append_property(&list, L"long", CLUSPROP_FORMAT_LONG, &all_ones, 4);
    append_property(&list, L"large", CLUSPROP_FORMAT_LARGE_INTEGER, &all_ones, 8);
    append_property(&list, L"ularge", CLUSPROP_FORMAT_ULARGE_INTEGER, &all_ones, 8);
    append_property(&list, L"sz", CLUSPROP_FORMAT_SZ, L"ab", 2 * sizeof(WCHAR));
    append_property(&list, L"expand", CLUSPROP_FORMAT_EXPAND_SZ, L"c", sizeof(L"c"));
    list.size -= 4; /* a second value follows, which is not shown */
    append_entry(&list, 0x10000 | CLUSPROP_FORMAT_EXPANDED_SZ, L"x", sizeof(L"x"));
    buffer_append_u32(&list, CLUSPROP_SYNTAX_ENDMARK);
    append_property(&list, L"multi", CLUSPROP_FORMAT_MULTI_SZ, L"e\0f", 3 * sizeof(WCHAR));
    assert_json(
        properties_to_json(list.data, (DWORD)list.size),
        "{'bytes':'01ff10','word':65535,'dword':4294967295,'long':-1,'large':-1,'ularge':-1,"
        "'sz':'ab','expand':'c','multi':['e','f']}");
}

static void test_a_cut_list_has_only_whole_values(void **)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    append_property(&list, L"a", CLUSPROP_FORMAT_BINARY, "12345", 5);
    for (size_t size = 1; size <= list.size; size++) {
        void *cut = memcpy(malloc(size), list.data, size);
        assert_json(properties_to_json(cut, (DWORD)size),
                    size < list.size ? "{}" : "{'a':'3132333435'}");
        free(cut);
    }
}

static void test_registry_values(void **)
{
    static const struct {
        DWORD type;
        const void *data;
        DWORD size;
        const char *value, *digits;
    } cases[] = {{REG_SZ, L"abc", 2 * sizeof(WCHAR) + 1, "'ab'", "(none)"},
                 {REG_EXPAND_SZ, L"%A%", sizeof(L"%A%"), "'%A%'", "(none)"},
                 {REG_MULTI_SZ, L"a\0bc", 4 * sizeof(WCHAR), "['a','bc']", "(none)"},
                 {REG_MULTI_SZ, L"", 0, "[]", "(none)"},
                 {REG_DWORD, &all_ones, 4, "4294967295", "(none)"},
                 {REG_DWORD, &all_ones, 8, "'ffffffffffffffff'", "(none)"},
                 {REG_QWORD, &all_ones, 8, "-1", "'18446744073709551615'"},
                 {REG_QWORD, &all_ones, 4, "'ffffffff'", "(none)"},
                 {REG_BINARY, "\0\1\2\3\4\5\6\xf7", 8, "'00010203040506f7'", "(none)"},
                 {REG_BINARY, "", 0, "''", "(none)"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_json(registry_value_to_json(cases[i].type, cases[i].data, cases[i].size),
                    cases[i].value);
        assert_json(registry_value_digits(cases[i].type, cases[i].data, cases[i].size),
                    cases[i].digits);
    }
}

/* ---- output ---- */

static void test_colors(void **)
{
    static const char *const cases[][2] = {{"Online", "\033[32m"},         {"Up", "\033[32m"},
                                           {"Failed", "\033[31m"},         {"Down", "\033[31m"},
                                           {"Pending", "\033[33m"},        {"Paused", "\033[33m"},
                                           {"OfflinePending", "\033[33m"}, {"Offline", ""},
                                           {"PartialOnline", "\033[33m"},  {"Online?", ""}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_string_equal(color_of_state(&(struct cli){.color = true}, cases[i][0]), cases[i][1]);
        assert_string_equal(color_of_state(&(struct cli){0}, cases[i][0]), "");
    }
}

static void test_objects_for_people(void **)
{
    json_t *object =
        json_pack("{s:b, s:b, s:n, s:[s,i,{s:s}], s:s, s:s, s:s, s:s, s:{s:i, s:s}, "
                  "s:{s:i}, s:i, s:s}",
                  "a", 1, "b", 0, "c\n", "d", "", -5, "k", "\x7f", "state", "Up", "name", "Up",
                  "detail", "\t2026-01-02 18:00:05 UTC", "other", "2026-01-02 18:00:05 UTC",
                  "common", "RestartDelay", 1, "ResourceSpecificStatus", "2026-01-02 18:00:05 UTC",
                  "properties", "RestartDelay", 1, "_digits", 2, "value_digits", "3");
    const struct capture c = capture_begin(STDOUT_FILENO);
    const int exit_code = print_object(&(struct cli){.color = true}, object);
    assert_text(
        capture_end(c),
        "a: yes\nb: no\nc\\u000a: -\nd: , -5, {\"k\":\"\\u007f\"}\n"
        "state: \033[32mUp\033[0m\nname: Up\ndetail: \\u00092026-01-02 18:00:05 UTC\n"
        "other: 2026-01-02 18:00:05 UTC\ncommon:\n  RestartDelay: 1 ms\n"
        "  ResourceSpecificStatus: 2026-01-02 18:00:05 UTC\nproperties:\n  RestartDelay: 1\n"
        "_digits: 2\n");
    assert_int_equal(exit_code, EXIT_DONE);
}

static void test_tables(void **)
{
    static const struct column columns[] = {
        {"NAME", "name"}, {"STATE", "state"}, {"NOTE", "note"}, {NULL, NULL}};
    struct cli cli = {.color = true};
    const struct capture c = capture_begin(STDOUT_FILENO);
    print_list(&cli, "rows",
               json_pack("[{s:s, s:s}, {s:s, s:s, s:s}, {s:s, s:s, s:s}]", "name", "データ",
                         "state", "Up", "name", "Down", "state", "Down", "note", "", "name", "",
                         "state", "", "note", ""),
               columns);
    print_done(&cli, "set", "a\033b");
    assert_text(capture_end(c), "NAME    STATE  NOTE\nデータ  \033[32mUp   \033[0m  -\n"
                                "Down    \033[31mDown\033[0m\n\na\\u001bb set\n");
}

static void test_messages(void **)
{
    const struct cli cli = {.command = &command_node};
    const struct capture c = capture_begin(STDERR_FILENO);
    for (int as_json = 1; as_json >= 0; as_json--) {
        complain_as_json(as_json);
        cli_note(NULL, "since %s\n", "2026-01-02 18:00:05 UTC");
        cli_fail(&cli, ERROR_SUCCESS, "a");
        cli_fail(&cli, 54321, "b");
        cli_usage(&cli, "c");
    }
    assert_text(capture_end(c),
                "{\"note\":\"since 2026-01-02 18:00:05 UTC\\n\"}\n"
                "{\"error\":\"a\",\"command\":\"node\"}\n"
                "{\"error\":\"b: error 54321\",\"command\":\"node\",\"code\":54321}\n"
                "{\"error\":\"c\",\"command\":\"node\",\"hint\":\"Try 'clusport node --help'.\"}\n"
                "clusport: since 2026-01-02 18:00:05 UTC\\u000a\nclusport: node: a\n"
                "clusport: node: b: error 54321\nclusport: node: c\nTry 'clusport node --help'.\n");
    assert_text(error_text(ERROR_GROUP_NOT_FOUND), "There is no such group. (error 5013)");
    assert_text(text_from_wide(L"a\xd800"), "?");
}

static void expect_sample_as_by_printf(double value)
{
    _cleanup_(buffer_fini) struct buffer out = {};
    char expected[64];
    metrics_put_sample(&(struct metrics_page){.out = &out}, "m", value, NULL);
    assert_int_equal(buffer_append(&out, "", 1), 0);
    snprintf(expected, sizeof(expected), "m %.15g\n", value);
    assert_string_equal((const char *)out.data, expected);
}

static void test_values_of_metrics(void **)
{
    const double odd[] = {-1,   0.0001, 0.0015, 0.1 + 0.2, 1.0 / 3, 999999999999.999,
                          1e12, 1e15,   1e30};
    for (size_t i = 0; i < ARRAY_SIZE(odd); i++)
        expect_sample_as_by_printf(odd[i]);
    for (int64_t ms = 0; ms < 11000; ms++) {
        expect_sample_as_by_printf((double)ms / 1000);
        expect_sample_as_by_printf((double)(1799421376000 + ms) / 1000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_numbers),
        cmocka_unit_test(test_durations),
        cmocka_unit_test(test_units_of_properties),
        cmocka_unit_test(test_times_of_properties_are_read),
        cmocka_unit_test(test_times_of_properties_are_shown),
        cmocka_unit_test(test_short_times_get_a_note),
        cmocka_unit_test(test_suggestions),
        cmocka_unit_test(test_appearance_of_names),
        cmocka_unit_test(test_names_of_states),
        cmocka_unit_test(test_names_of_flags),
        cmocka_unit_test(test_options),
        cmocka_unit_test(test_property_lists),
        cmocka_unit_test(test_a_cut_list_has_only_whole_values),
        cmocka_unit_test(test_registry_values),
        cmocka_unit_test(test_colors),
        cmocka_unit_test(test_objects_for_people),
        cmocka_unit_test(test_tables),
        cmocka_unit_test(test_messages),
        cmocka_unit_test(test_values_of_metrics),
    };
    setlocale(LC_ALL, "C.UTF-8");
    setenv("TZ", "Europe/Berlin", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
