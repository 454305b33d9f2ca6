/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "agent/environment.h"
#include "agent/metadata.h"
#include "agent/ocf_program.h"
#include "agent/output.h"
#include "agent/start_note.h"
#include "agent/unit_facts.h"
#include "base/macro.h"
#include "base/text.h"
#include "catalog/stock_agents.h"
#include "fixture.h"
#include "support/log_record.h"
#include "support/no_memory.h"
#include "support/test.h"

/* Checks the texts that go to agents and come from them: definitions, metadata and output. */

static char ocf_path[200];

/* Installs the agent ocf:own:NAME in the fixture's folder. */
static void install_agent(struct agent_fixture *f, const char *name, const char *text, mode_t mode)
{
    char path[256];
    snprintf(ocf_path, sizeof(ocf_path), "/nowhere::%s", f->folder);
    snprintf(path, sizeof(path), "%s/own", f->folder);
    mkdir(path, 0755);
    snprintf(path, sizeof(path), "%s/own/%s", f->folder, name);
    write_text(path, text);
    assert_int_equal(chmod(path, mode), 0);
}

/* Secret parameters are marked with '!'. */
static void assert_parameters(const struct parameters *p, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer all = {0};
    for (size_t i = 0; i < p->count; i++)
        buffer_printf(&all, "%s%s=%s;", p->items[i].secret ? "!" : "", p->items[i].name,
                      p->items[i].value);
    buffer_append(&all, "", 1);
    assert_string_equal((char *)all.data, expected);
}

/* Returns JSON with '"' in place of '\''. */
static char *json_of(const char *text)
{
    char *json = strdup(text);
    for (char *c = json; (c = strchr(c, '\''));)
        *c = '"';
    return json;
}

static int resolve(const struct property_table *t, const char *text, const char *expected)
{
    _cleanup_(definition_fini) struct definition d = {0};
    _cleanup_free_ char *json = json_of(text);
    const int r = definition_resolve(json, t, &d);
    assert_parameters(&d.parameters, expected);
    return r < 0 ? r : (int)d.check_level;
}

static void test_properties_become_parameters(void **state)
{
    struct property_table *t = &((struct agent_fixture *)*state)->properties;
    const struct property others[] = {
        {.name = "l", .format = PROPERTY_LONG, .number = (uint64_t)-2},
        {.name = "b", .format = PROPERTY_BINARY, .data = "x", .size = 1},
        {.name = "d", .format = PROPERTY_SECURITY_DESCRIPTOR, .data = "x", .size = 1},
        {.name = "t", .format = PROPERTY_FILETIME, .number = 1}};
    property_set_text(t, "empty", "");
    property_set_text(t, "password", "p");
    property_set_text(t, "crm_meta_timeout", "1");
    property_set_text(t, "a=b", "1");
    property_set_dword(t, "n", 4000000000u);
    property_set_multi(t, "m", "a\0b", 4);
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        property_set(t, &others[i]);
    assert_int_equal(resolve(t,
                             "{'agent':'a','secrets':['m'],'parameters':{'n':7,'none':'','list':['"
                             "x',1,'y'],'o':{},'':1}}",
                             "n=7;none=;list=x y;o=;empty=;!password=p;!m=a b;l=-2;"),
                     0);
    assert_int_equal(
        resolve(t,
                "{'agent':'a','check_level':1000000,'properties':["
                "{'name':'n','parameter':'count'},{'name':'empty','parameter':'e','default':'d'},"
                "{'name':'password','parameter':'pw'},{'name':'l'},{'parameter':'x','default':1},"
                "{'name':'m','parameter':'list','secret':true},{'name':'b','parameter':'b'},"
                "{'name':'unset','parameter':'u','default':-1}]}",
                "count=4000000000;!pw=p;!list=a b;u=-1;"),
        1000000);
    assert_int_equal(
        resolve(
            t,
            "{'agent':'a','parameters':{'p':'fixed'},'properties':[{'name':'n','parameter':'p'},"
            "{'name':'unset','parameter':'u','default':['x','y']}]}",
            "p=fixed;u=x y;"),
        0);
    assert_int_equal(resolve(t, "{'agent':'a','check_level':0,'properties':[]}", ""), 0);
    assert_int_equal(resolve(t, "{'agent':'a','check_level':-1}", ""), -EINVAL);
    assert_int_equal(resolve(t, "{'agent':'a','check_level':1000001}", ""), -EINVAL);
    assert_int_equal(resolve(t, "{'agent':'a','check_level':'1'}", ""), -EINVAL);
    assert_int_equal(resolve(t, "{}", ""), -EINVAL);
}

static void test_formats_of_properties(void **state)
{
    struct property_table *t = &((struct agent_fixture *)*state)->properties;
    const struct property all[] = {
        {.name = "e", .format = PROPERTY_EXPAND_SZ, .data = "%a%", .size = 4},
        {.name = "x", .format = PROPERTY_EXPANDED_SZ, .data = "b", .size = 2},
        {.name = "w", .format = PROPERTY_WORD, .number = 65535},
        {.name = "s", .format = PROPERTY_LARGE_INTEGER, .number = (uint64_t)INT64_MIN},
        {.name = "u", .format = PROPERTY_ULARGE_INTEGER, .number = UINT64_MAX}};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        assert_int_equal(property_set(t, &all[i]), 0);
    property_set_text(t, "CRM_metal", "1");
    assert_int_equal(resolve(t, "{'agent':'a'}",
                             "e=%a%;x=b;w=65535;s=-9223372036854775808;u=18446744073709551615;"
                             "CRM_metal=1;"),
                     0);
}

/* An agent gets all of its parameters, and their secrets are known, or it does not run. */
static void test_parameters_without_memory(void **state)
{
    static const char *const cases[][2] = {
        {"{'agent':'a','secrets':['m'],'parameters':{'f':['x','y']}}", "f=x y;n=1;!m=a b;"},
        {"{'agent':'a','properties':[{'name':'m','parameter':'p','secret':true},"
         "{'name':'u','parameter':'q','default':'d'}]}",
         "!p=a b;q=d;"}};
    struct property_table *t = &((struct agent_fixture *)*state)->properties;
    property_set_dword(t, "n", 1);
    property_set_multi(t, "m", "a\0b", 4);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_free_ char *json = json_of(cases[i][0]);
        for (unsigned n = 1, has_failed = true; has_failed; n++) {
            _cleanup_(definition_fini) struct definition d = {0};
            fail_allocation(n);
            const int r = definition_resolve(json, t, &d);
            has_failed = allocation_has_failed();
            assert_int_equal(r, has_failed ? -ENOMEM : 0);
            assert_parameters(&d.parameters, has_failed ? "" : cases[i][1]);
        }
    }
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        _cleanup_(environment_fini) struct environment e = {0};
        fail_allocation(n);
        for (int i = 0; i < 33; i++)
            environment_add(&e, "A", "%d", i);
        has_failed = allocation_has_failed();
        assert_int_equal(e.failed, has_failed);
        assert_true(e.count == 33 - has_failed && e.count < e.capacity && !e.items[e.count]);
    }
}

static void test_time_limits_of_metadata(void **)
{
    static const char xml[] =
        "<action name='start' xtimeout='9' timeout='2m'/><action name=\"stop\"\ttimeout=\"500 "
        "ms\"/>"
        "<action name='monitor' timeout='30s' depth='10'/><action name='monitor' timeout='20'/>"
        "<action name='monitor' timeouts='1' timeout='1h' depth='20'/><action name='reload'/>"
        "<action name='monitor' timeout='1s'/><action name='demote' timeout=7/>"
        "<action name='notify' timeout='-1'/><action name='promote' timeout='99h'/>";
    static const struct {
        const char *operation;
        unsigned level;
        uint32_t ms;
    } cases[] = {{"start", 0, 120000},   {"stop", 0, 500},         {"monitor", 9, 20000},
                 {"monitor", 10, 30000}, {"monitor", 25, 3600000}, {"reload", 0, 0},
                 {"notify", 0, 0},       {"promote", 0, 86400000}, {"other", 0, 0},
                 {"demote", 0, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(metadata_timeout_ms(xml, cases[i].operation, cases[i].level), cases[i].ms);
}

#define PARAMETERS                                                                                 \
    "#!/bin/sh\nA_default=\"/a\"\nB=$(x)\nC=`x`\nD=plain\n"                                        \
    "<parameter name='bare' secret=\"0\"></parameter>\n"                                           \
    "<parameter name='a' required='1' SECRET = 'yes'><shortdesc lang='en'>\n two\nlines "          \
    "\n</shortdesc>"                                                                               \
    "<content type='string' default='${A_default}'/></parameter>\n"                                \
    "<parameter name='b' required='true' nosecret='1'><content default='$B'/></parameter>\n"       \
    "<parameter name='c' required='0' secret='false'><content default='$C'/></parameter>\n"        \
    "<parameter name='d' secret=no><content default='$D'/></parameter>\n"                          \
    "<parameter name='e' secret=''><content default='$E'/></parameter>\n"                          \
    "<parameter name='secrets_file'><content default='5'/></parameter>\n"                          \
    "<parameter name='PidFile' secret=1><content default='never closed'/>\n"

static void assert_added(int (*add)(const struct agent_options *, json_t *), const char *definition,
                         const char *key, const char *expected)
{
    _cleanup_free_ char *in = json_of(definition), *out = json_of(expected);
    json_auto_t *root = json_loads(in, 0, NULL);
    assert_int_equal(add(&(struct agent_options){.ocf_path = ocf_path}, root), 0);
    _cleanup_free_ char *found = json_dumps(json_object_get(root, key), JSON_COMPACT);
    assert_string_equal(found ? found : "", out);
}

static void test_parameters_of_metadata(void **state)
{
    _cleanup_(parameters_fini) struct parameters defaults = {0};
    install_agent(*state, "many", PARAMETERS, 0755);
    install_agent(*state, "none", "#!/bin/sh\n", 0755);
    assert_true(metadata_has_parameter(PARAMETERS, "pid"));
    assert_false(metadata_has_parameter(PARAMETERS, "lines"));
    assert_int_equal(metadata_add_defaults(PARAMETERS, &defaults), 0);
    assert_parameters(&defaults, "a=${A_default};b=$B;c=$C;d=$D;e=$E;secrets_file=5;");
    assert_added(agent_add_secrets, "{'agent':'ocf:own:many'}", "secrets", "['a','PidFile']");
    assert_added(agent_add_secrets, "{'agent':'ocf:own:many','secrets':'x'}", "secrets",
                 "['x','a','PidFile']");
    assert_added(agent_add_secrets, "{'agent':'ocf:own:many','secrets':['y']}", "secrets",
                 "['y','a','PidFile']");
    assert_added(
        agent_add_parameters, "{'agent':'ocf:own:many'}", "properties",
        "[{'name':'bare','format':'sz'},"
        "{'name':'a','format':'sz','required':true,'default':'/a','description':'two lines'},"
        "{'name':'b','format':'sz','required':true},{'name':'c','format':'sz'},"
        "{'name':'d','format':'sz','default':'plain'},{'name':'e','format':'sz'},"
        "{'name':'secrets_file','format':'sz','default':'5'}]");
    assert_added(agent_add_parameters, "{'agent':'ocf:own:many','properties':[]}", "properties",
                 "[]");
    /* Stock agents have their metadata behind much code. */
    _cleanup_free_ char *large = text_format("%0200000d<parameter name='z' secret='1'/>", 0);
    install_agent(*state, "large", large, 0755);
    assert_added(agent_add_secrets, "{'agent':'ocf:own:large'}", "secrets", "['z']");
    static const char *const without[] = {"{'agent':'ocf:own:none'}", "{'agent':'ocf:own:absent'}",
                                          "{'agent':'systemd:x'}", "{}"};
    for (size_t i = 0; i < ARRAY_SIZE(without); i++) {
        assert_added(agent_add_secrets, without[i], "secrets", "");
        assert_added(agent_add_parameters, without[i], "properties", "");
    }
}

static void assert_found(const char *spec, int expected, const char *part)
{
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    assert_int_equal(
        agent_find(&(struct agent_options){.ocf_path = ocf_path}, spec, &path, &obstacle),
        expected);
    if (part)
        assert_non_null(strstr(expected == 0 ? path : obstacle, part));
}

static void test_names_of_agents(void **state)
{
    static const char *const invalid[] = {
        "own:a",      "ocf:../own:a", "systemd:../a", "ocf:own",  "ocf::a",     "ocf:own:",
        "ocf:own:.a", "ocf:own:a/b",  "ocf:o/n:a",    "systemd:", "systemd:a/b"};
    static const char *const units[][2] = {{"a", "a.service"},
                                           {"php8.2-fpm", "php8.2-fpm.service"},
                                           {"a.service", "a.service"},
                                           {"a.b.scope", "a.b.scope"}};
    install_agent(*state, "a-1.b+", "", 0755);
    install_agent(*state, "plain", "", 0644);
    install_agent(*state, "open", "", 0757);
    assert_found("ocf:own:a-1.b+", 0, "/own/a-1.b+");
    assert_found("ocf:own:plain", -EACCES, "chmod +x");
    assert_found("ocf:own:open", -EACCES, "is not run");
    assert_found("ocf:own:absent", -ENOENT, NULL);
    assert_found("systemd:no-such-unit", -ENOENT, NULL);
    assert_found("systemd:no-such-unit@a", -ENOENT, NULL);
    _cleanup_free_ char *path = NULL,
                        *obstacle = NULL; /* without a path the usual folder is searched */
    assert_int_equal(
        agent_find(&(struct agent_options){0}, "ocf:heartbeat:Dummy", &path, &obstacle), 0);
    _cleanup_free_ char *longest = text_format("systemd:%0255d", 0),
                        *too_long = text_format("%s0", longest);
    assert_found(longest, -ENOENT, NULL);
    assert_found(too_long, -EINVAL, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_found(invalid[i], -EINVAL, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
        _cleanup_free_ char *name = systemd_unit_name(units[i][0]);
        assert_string_equal(name, units[i][1]);
    }
    for (const char *kind = "socket\0target\0timer\0mount\0path\0swap\0automount\0slice\0"; *kind;
         kind += strlen(kind) + 1) {
        _cleanup_free_ char *whole = text_format("a.%s", kind), *name = systemd_unit_name(whole);
        assert_string_equal(name, whole);
    }
    assert_true(stock_agent_find("heartbeat:redis")->monitors_process &&
                stock_agent_find("heartbeat:anything")->monitors_process &&
                stock_agent_find("heartbeat:zabbixserver")->monitors_process);
    assert_false(stock_agent_find("own:redis")->monitors_process ||
                 stock_agent_find("heartbeat:Dummy")->monitors_process);
}

static void test_control_codes(void **state)
{
    struct agent_fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer answer = {0};
    struct agent_options options = {
        .ocf_path = ocf_path, .state_dir = f->state_dir, .node_name = "n", .cluster_name = "c"};
    struct agent_question q = {
        "{\"agent\":\"ocf:own:asked\"}", "id", "name", &f->properties, 0x1a00005, "in", 2};
    install_agent(f, "asked",
                  "#!/bin/sh\nprintf '%s ' $1 $CLUSPORT_CONTROL_CODE $OCF_RESKEY_code "
                  "${HA_RSCTMP:+tmp} $(cat)\n"
                  "exit $OCF_RESKEY_code\n",
                  0755);
    property_set_text(&f->properties, "code", "0");
    assert_int_equal(agent_control(&options, &q, &answer), AGENT_OK);
    options.state_dir = NULL;
    q.input_size = 0;
    assert_int_equal(agent_control(&options, &q, &answer), AGENT_OK);
    property_set_text(&f->properties, "code", "2");
    assert_int_equal(agent_control(&options, &q, &answer), AGENT_ARGUMENTS);
    buffer_append(&answer, "", 1);
    assert_string_equal((char *)answer.data, "control 0x01a00005 0 tmp in control 0x01a00005 0 ");
    q.definition = "{\"agent\":\"ocf:own:absent\"}";
    assert_int_equal(agent_control(&options, &q, &answer), AGENT_NOT_INSTALLED);
    q.definition = "{\"agent\":\"systemd:a\"}";
    assert_int_equal(agent_control(&options, &q, &answer), AGENT_UNIMPLEMENTED);
    q.definition = "{}";
    assert_int_equal(agent_control(&options, &q, &answer), -EINVAL);
}

static void test_limits_of_control_codes(void **state)
{
    static const struct {
        const char *script;
        int result;
        size_t size;
        const char *beginning;
    } cases[] = {{"echo $OCF_RESOURCE_INSTANCE $CLUSPORT_RESOURCE_NAME $OCF_RESOURCE_TYPE "
                  "$OCF_RESKEY_CRM_meta_timeout; echo noise >&2",
                  AGENT_OK, 19, "id name asked 8000\n"},
                 {"echo a; head -c 1048574 /dev/zero", AGENT_OK, 1 << 20, "a\n"},
                 {"head -c 1048577 /dev/zero", -ENOMEM, 0, NULL},
                 {"head -c 1048577 /dev/zero; sleep 600", AGENT_TIMED_OUT, 0, ""},
                 {"sleep 0.25; echo late", AGENT_OK, 5, "late"},
                 {"echo a; kill -9 $$", AGENT_GENERIC, 0, ""}};
    struct agent_fixture *f = *state;
    const struct agent_options options = {
        .ocf_path = ocf_path, .node_name = "", .cluster_name = ""};
    const struct agent_question q = {
        "{\"agent\":\"ocf:own:asked\"}", "id", "name", &f->properties, 1, NULL, 0};
    _cleanup_(buffer_fini) struct buffer answer = {0};
    install_agent(f, "asked", "#!/bin/sh\neval \"${OCF_RESKEY_script:-echo a; exit 1}\"\n", 0755);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        property_set_text(&f->properties, "script", cases[i].script);
        buffer_clear(&answer);
        const int result = agent_control(&options, &q, &answer);
        /* The agent with too much output may be ended before it exits. */
        assert_true(result == cases[i].result ||
                    (!cases[i].beginning && result == AGENT_TIMED_OUT));
        if (cases[i].beginning)
            assert_int_equal(answer.size, cases[i].size);
        if (cases[i].size > 0)
            assert_memory_equal(answer.data, cases[i].beginning, strlen(cases[i].beginning));
    }
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* all agents are reaped */
    assert_int_equal(ocf_read_metadata(ocf_path, f->folder, "own:asked", "id", &answer), -EIO);
    install_agent(f, "asked", "#!/no/such/shell\n", 0755);
    assert_int_equal(agent_control(&options, &q, &answer), -ENOENT);
    assert_int_equal(ocf_read_metadata(ocf_path, f->folder, "own:none", "id", &answer), -ENOENT);
}

/* The first agent that may run is taken. If there is none, the first obstacle is reported. */
static void test_agents_in_several_folders(void **state)
{
    struct agent_fixture *f = *state;
    char path[256];
    install_own_agent(f, "own/a", "");
    install_own_agent(f, "own/b", "");
    install_own_agent(f, "own/c", "");
    install_agent(f, "a", "", 0644);
    install_agent(f, "b", "", 0644);
    snprintf(path, sizeof(path), "%s/ocf/own/b", f->folder);
    assert_int_equal(chmod(path, 0757), 0);
    snprintf(path, sizeof(path), "%s/own/c", f->folder);
    assert_int_equal(mkdir(path, 0755), 0);
    snprintf(ocf_path, sizeof(ocf_path), "%s:%s/ocf", f->folder, f->folder);
    assert_found("ocf:own:a", 0, "/ocf/own/a");
    assert_found("ocf:own:b", -EACCES, "chmod +x");
    assert_found("ocf:own:c", 0, "/ocf/own/c");
}

static void assert_reason(const char *output, bool is_given, const char *expected)
{
    char reason[OUTPUT_LINE_SIZE] = "old";
    assert_int_equal(output_explain(output, "r", "start", false, reason), is_given);
    assert_string_equal(reason, expected);
}

static void test_output(void **state)
{
    const struct agent_fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer text = {0};
    _cleanup_close_ int fd = output_open(f->folder, "r", "start");
    assert_reason("", false, "");
    assert_reason("a\r\nb\n\n", false, "b");
    assert_reason("ocf-exit-reason:a\nocf-exit-reason:b\nc", true, "b");
    assert_int_equal(ftruncate(fd, (1 << 20) - 6), 0);
    assert_int_equal(write(fd, "a\nb\0c\n", 6), 6);
    assert_int_equal(output_limit(f->folder, "r", "start"), 1 << 20);
    assert_int_equal(output_read(f->folder, "r", "start", &text), 0);
    assert_int_equal(text.size, (256 << 10) + 1);
    assert_string_equal((char *)text.data + text.size - 7, "a\nb\nc\n");
    assert_int_equal(write(fd, "d", 1), 1);
    assert_int_equal(output_limit(f->folder, "r", "start"), (1 << 20) + 1);
    assert_int_equal(write(fd, "e", 1), 1);
    buffer_clear(&text);
    assert_int_equal(output_read(f->folder, "r", "start", &text), 0);
    assert_string_equal((char *)text.data, "b\nc\nde");
    assert_int_equal(output_limit(f->folder, "r", "stop"), 0);
}

static void test_files_of_output(void **state)
{
    const struct agent_fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer text = {0};
    _cleanup_free_ char *link = text_format("%s/agent-output/r-stop", f->folder);
    _cleanup_close_ int first = output_open(f->folder, "r", "start");
    struct stat st;
    assert_int_equal(write(first, "old", 3), 3);
    _cleanup_close_ int second = output_open(f->folder, "r", "start");
    assert_true(fstat(second, &st) == 0 && st.st_size == 0 && (st.st_mode & 0777) == 0600);
    assert_int_equal(write(second, "new", 3), 3);

    /* An agent runs without its file, and a link in the file's place is not followed. */
    assert_int_equal(symlink("r-start", link), 0);
    _cleanup_close_ int third = output_open(f->folder, "r", "stop");
    assert_true(fstat(third, &st) == 0 && S_ISCHR(st.st_mode));
    assert_int_equal(output_read(f->folder, "r", "stop", &text), 0);
    assert_string_equal((char *)text.data, "");

    assert_int_equal(ftruncate(first, 2 << 20), 0); /* it has no end of a line */
    output_limit(f->folder, "r", "start");
    assert_int_equal(output_limit(f->folder, "r", "start"), 0);
}

/* An application that an older release has started writes to a file in the scratch folder itself. */
static void test_output_of_older_release_stays_limited(void **state)
{
    const struct agent_fixture *f = *state;
    _cleanup_free_ char *path = text_format("%s/output-old-start", f->folder);
    _cleanup_close_ int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    struct stat st;
    output_prepare(f->folder);
    assert_int_equal(ftruncate(fd, 2 << 20), 0);
    assert_int_equal(output_limit(f->folder, "old", "start"), 2 << 20);
    assert_true(fstat(fd, &st) == 0 && st.st_size == 0);
}

static void test_logged_output(void **)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    char reason[OUTPUT_LINE_SIZE];
    log_take();
    output_explain("a\n\nb", "r", "stop", true, reason);
    assert_string_equal(log_take(), "info: agent resource=\"r\" operation=stop line=\"a\"\n"
                                    "info: agent resource=\"r\" operation=stop line=\"b\"\n");
    for (int i = 0; i <= 200; i++)
        buffer_printf(&text, "%d\n", i);
    buffer_append(&text, "", 1);
    output_explain((char *)text.data, "r", "stop", false, reason);
    assert_string_equal(log_take(), "");
    output_explain((char *)text.data + 2, "r", "stop", true, reason);
    assert_string_equal(strstr(log_take(), "\"200\""), "\"200\"\n");
    output_explain((char *)text.data, "r", "stop", true, reason);
    assert_string_equal(
        strstr(log_take(), "\"199\""),
        "\"199\"\nwarning: agent_output_cut resource=\"r\" operation=stop lines=201 logged=200\n");
}

static void test_start_notes(void **state)
{
    const struct agent_fixture *f = *state;
    int64_t began, ended;
    start_note_write(f->folder, "r", 1, INT64_MAX / 2); /* a longer note is replaced */
    start_note_write(f->folder, "r", 2000000000, 2000000050);
    start_note_read(f->folder, "r", &began, &ended);
    assert_in_range(began, 1999999999, 2000000001); /* the time of the boot is rounded */
    assert_int_equal(ended - began, 50);
    start_note_remove(f->folder, "r");
    start_note_read(f->folder, "r", &began, &ended);
    assert_true(began == 0 && ended == 0);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, agent_fixture_setup, agent_fixture_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_properties_become_parameters),
        CASE(test_time_limits_of_metadata),
        CASE(test_parameters_of_metadata),
        CASE(test_names_of_agents),
        CASE(test_control_codes),
        CASE(test_output),
        CASE(test_start_notes),
        CASE(test_formats_of_properties),
        CASE(test_parameters_without_memory),
        CASE(test_limits_of_control_codes),
        CASE(test_agents_in_several_folders),
        CASE(test_files_of_output),
        CASE(test_output_of_older_release_stays_limited),
        CASE(test_logged_output),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
