/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/request.h"
#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/properties/properties.h"
#include "pacemaker-adapter/report/report.h"
#include "unit/model/fixture.h"

/* Properties on their whole way: from a CIB through the adapter's report into the model, and from a command through the engine's
 * request to the options that the adapter writes. */

#define PAIR(name, value) "<nvpair id='p' name='" name "' value='" value "'/>"
#define ANCHOR(id, pairs)                                                                          \
    "<primitive id='" id "' class='ocf' provider='clusport' type='group'><meta_attributes "        \
    "id='m'>" PAIR("clusapi-type", "group") pairs "</meta_attributes></primitive>"
#define DISK_WITH(pairs, more)                                                                     \
    "<primitive id='disk' class='ocf' provider='heartbeat' type='Filesystem'><meta_attributes "    \
    "id='m'>" pairs "</meta_attributes>" more "</primitive>"
#define DISK(pairs) DISK_WITH(pairs, "")
#define OPERATIONS(attributes) "<operations><op id='o' " attributes "/></operations>"
#define PARAMETERS(pairs) "<instance_attributes id='i'>" pairs "</instance_attributes>"
#define TYPED PAIR("clusapi-type", "Physical Disk")
#define NEVER                                                                                      \
    PAIR("clusapi-RestartAction", "0")                                                             \
    PAIR("clusapi-RestartThreshold", "5") PAIR("critical", "false")

/* In `text`, ' stands for ". */
static json_t *parse(const char *text)
{
    g_autofree char *copy = g_strdelimit(g_strdup(text), "'", '"');
    json_t *json = json_loads(copy, 0, NULL);
    if (!json)
        fail_msg("not JSON: %s", text);
    return json;
}

static void expect_json(const json_t *actual, const char *expected)
{
    json_auto_t *wanted = parse(expected);
    if (!json_equal(actual, wanted))
        fail_msg("%s\ninstead of %s", json_dumps(actual, JSON_COMPACT), expected);
}

static json_t *report_of(const char *resources)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    json_auto_t *fenced = json_object();
    struct reported_objects *objects = objects_create();
    int64_t until;
    g_autofree char *cib = g_strdup_printf(
        "<cib epoch='1'><configuration><nodes><node id='1' uname='node1'/></nodes><resources>%s"
        "</resources></configuration><status/></cib>",
        resources);
    assert_int_equal(cib_state_read(cib, strlen(cib), 1700000000, &s), 0);
    json_t *report = report_state(objects, s, xmlDocGetRootElement(s->document),
                                  &(struct external_state){.fenced = fenced}, 0, &until);
    objects_destroy(objects);
    return report;
}

static void start(struct fixture *f, const char *resources)
{
    static const char *const types[] = {
        "{'name':'Physical Disk','agent':'ocf:heartbeat:Filesystem','properties':["
        "{'name':'Device','format':'sz','parameter':'device'},"
        "{'name':'FSType','format':'sz','default':'ext4','parameter':'fstype'},"
        "{'name':'Options','format':'multi-sz','parameter':'options'},"
        "{'name':'MountPoint','format':'sz','parameter':'directory'},"
        "{'name':'Label','format':'sz'},"
        "{'name':'Size','format':'dword','default':0}]}",
        ("{'name':'Service','agent':'systemd:','pending_timeout_ms':90000,'is_alive_ms':30000,"
         "'parameters':{'fixed':'1'}}"),
        "{'name':'ocf:a:b','agent':'ocf:a:b'}"};
    struct model_command in = {
        .kind = COMMAND_FORM_CLUSTER, .new_id = "c-1", .name = "prod", .number = 1};
    fixture_init(f);
    model_report_group_states(f->m);
    assert_int_equal(fixture_step(f, &in), 0);
    for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
        g_autofree char *type = g_strdelimit(g_strdup(types[i]), "'", '"');
        in =
            (struct model_command){.kind = COMMAND_DEFINE_TYPE, .data = type, .size = strlen(type)};
        assert_int_equal(fixture_step(f, &in), 0);
    }
    json_auto_t *report = report_of(resources);
    fixture_begin(f, REASON_ENGINE);
    mirror_apply(f->m, report);
    fixture_end(f, 0);
}

/* "web" is a group, and "disk" a resource. */
static const struct object *object_named(const struct fixture *f, const char *name)
{
    const struct resource *r = model_resource(f->m, name);
    return r ? &r->o : &model_group(f->m, name)->o;
}

/* Reads {"name": value, ...}: a number is a DWORD, a list of texts a MULTI_SZ, and null asks for the default. */
static void parse_properties(const char *text, struct property_table *ret)
{
    json_auto_t *all = parse(text);
    const char *name;
    json_t *value;
    json_object_foreach (all, name, value) {
        _cleanup_(buffer_fini) struct buffer texts = {0};
        for (size_t i = 0; i < json_array_size(value); i++) {
            const json_t *each = json_array_get(value, i);
            buffer_append(&texts, json_string_value(each), json_string_length(each) + 1);
        }
        const struct property unset = {.name = (char *)name, .format = PROPERTY_BINARY, .data = ""};
        assert_int_equal(
            json_is_integer(value)
                ? property_set_dword(ret, name, (uint32_t)json_integer_value(value))
            : json_is_string(value) ? property_set_text(ret, name, json_string_value(value))
            : json_is_array(value)  ? property_set_multi(ret, name, (char *)texts.data, texts.size)
                                    : property_set(ret, &unset),
            0);
    }
}

/* Checks the fields of the translated request that say what to write. */
static void expect_written(struct fixture *f, const struct model_command *in, const char *expected)
{
    static const char *const fields[] = {"agent",      "parameters", "meta",
                                         "operations", "failback",   "apart"};
    _cleanup_(buffer_fini) struct buffer line = {0};
    assert_int_equal(request_encode(f->m, 17, in, &line, NULL), 0);
    json_auto_t *request = json_loadb((char *)line.data, line.size, 0, NULL);
    json_auto_t *written = json_object();
    const struct group *g = model_group(f->m, json_text_field(request, "object"));
    properties_translate_request(request, g && !property_find(&g->o.private_, "Pacemaker.kind"));
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        json_object_set(written, fields[i], json_object_get(request, fields[i]));
    json_t *apart = json_object_get(written, "apart");
    for (size_t i = 0; i < json_array_size(apart); i++)
        json_array_set_new(
            apart, i,
            json_string(model_group(f->m, json_string_value(json_array_get(apart, i)))->o.name));
    expect_json(written, expected);
}

struct setting_case {
    const char *resources; /* configuration before */
    const char *properties;
    const char *written;
};

static void check_settings(const char *object, enum command_kind kind,
                           const struct setting_case *cases, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        _cleanup_(property_table_fini) struct property_table t = {0};
        _cleanup_(buffer_fini) struct buffer list = {0};
        struct fixture f;
        start(&f, cases[i].resources);
        parse_properties(cases[i].properties, &t);
        assert_int_equal(property_list_encode(&t, &list), 0);
        const struct object *o = object_named(&f, object);
        expect_written(&f,
                       &(struct model_command){.kind = kind,
                                               .object_type = o->type,
                                               .object_id = o->id,
                                               .data = list.data,
                                               .size = list.size},
                       cases[i].written);
        fixture_fini(&f);
    }
}

static void common_properties_of_resources_are_written(void **)
{
#define LIMITED DISK(PAIR("migration-threshold", "4") PAIR("failure-timeout", "900s"))
    static const struct setting_case cases[] = {
        {LIMITED, "{'RestartThreshold':3,'Description':''}", "{}"},
        {LIMITED, "{'Description':'data'}", "{'meta':{'clusapi-Description':'data'}}"},
        {LIMITED, "{'RestartThreshold':0}",
         "{'meta':{'clusapi-RestartThreshold':'0','migration-threshold':'1'}}"},
        {LIMITED, "{'RestartThreshold':999998,'RestartPeriod':999}",
         "{'meta':{'clusapi-RestartThreshold':'999998','migration-threshold':'999999',"
         "'clusapi-RestartPeriod':'999','failure-timeout':'1s'}}"},
        {LIMITED, "{'RestartThreshold':999999,'RestartPeriod':4294967295}",
         "{'meta':{'clusapi-RestartThreshold':'999999','migration-threshold':'INFINITY',"
         "'clusapi-RestartPeriod':'4294967295','failure-timeout':'0'}}"},
        {LIMITED, "{'RestartAction':1}",
         "{'meta':{'clusapi-RestartAction':'1','critical':'false'}}"},
        {LIMITED, "{'RestartAction':0}",
         "{'meta':{'clusapi-RestartAction':'0','critical':'false','migration-threshold':'1',"
         "'failure-timeout':'0'}}"},
        {DISK(NEVER PAIR("migration-threshold", "1")), "{'RestartAction':1}",
         "{'meta':{'clusapi-RestartAction':'1','migration-threshold':'6',"
         "'failure-timeout':'900s'}}"},
        {DISK(NEVER PAIR("migration-threshold", "1")),
         "{'RestartAction':null,'RestartThreshold':null}",
         "{'meta':{'clusapi-RestartAction':null,'clusapi-RestartThreshold':null,'critical':null,"
         "'migration-threshold':'4','failure-timeout':'900s'}}"},
        {LIMITED, "{'PendingTimeout':20000}", "{}"},
        {LIMITED, "{'pendingtimeout':5000}",
         "{'meta':{'clusapi-PendingTimeout':'5000'},'operations':{'start':5000,'stop':5000}}"},
        {LIMITED, "{'PendingTimeout':null}",
         "{'meta':{'clusapi-PendingTimeout':null},'operations':{'start':180000,'stop':180000}}"},
        {LIMITED, "{'IsAlivePollInterval':7000}",
         "{'meta':{'clusapi-IsAlivePollInterval':'7000'},'operations':{'monitor-interval':7000}}"},
        {LIMITED, "{'IsAlivePollInterval':4294967295}",
         "{'meta':{'clusapi-IsAlivePollInterval':'4294967295'},"
         "'operations':{'monitor-interval':60000}}"},
        {LIMITED, "{'IsAlivePollInterval':null}",
         "{'meta':{'clusapi-IsAlivePollInterval':null},'operations':{'monitor-interval':60000}}"},
    };
    check_settings("disk", COMMAND_SET_COMMON_PROPERTIES, cases, ARRAY_SIZE(cases));
}

static void private_properties_of_resources_are_written(void **)
{
#define ON_SDB DISK_WITH(TYPED, PARAMETERS(PAIR("device", "/dev/sdb")))
    static const struct setting_case cases[] = {
        {ON_SDB, "{'Device':'/dev/sdc'}", "{'parameters':{'device':'/dev/sdc'}}"},
        {ON_SDB, "{'Device':null}", "{'parameters':{'device':null}}"},
        {ON_SDB, "{'Size':0,'Own':7,'Old':null}",
         "{'meta':{'clusapi-private-Size':'0','clusapi-private-Own':'2:7',"
         "'clusapi-private-Old':null}}"},
        {ON_SDB, "{'Options':['ro','sync']}",
         "{'parameters':{'options':'ro sync'},'meta':{'clusapi-private-Options':'ro\\nsync'}}"},
        {ON_SDB, "{'Pacemaker.priority':'5','Pacemaker.is-managed':null}",
         "{'meta':{'priority':'5','is-managed':null}}"},
        {ON_SDB, "{'MountPoint':'/srv','Label':'data'}",
         "{'parameters':{'directory':'/srv'},'meta':{'clusapi-private-Label':'data'}}"},
        {DISK(""), "{'any':'thing'}", "{'parameters':{'any':'thing'}}"},
    };
    check_settings("disk", COMMAND_SET_PRIVATE_PROPERTIES, cases, ARRAY_SIZE(cases));
}

static void properties_of_groups_are_written(void **)
{
#define WEB(pairs)                                                                                 \
    ANCHOR("web", pairs)                                                                           \
    ANCHOR("db", PAIR("clusapi-AntiAffinityClassNames", "a&#10;b"))                                \
    ANCHOR("mail", PAIR("clusapi-AntiAffinityClassNames", "m"))
#define FAILS_BACK PAIR("clusapi-AutoFailbackType", "1")
#define FROM_8 PAIR("clusapi-FailbackWindowStart", "8")
    static const struct setting_case cases[] = {
        {WEB(""), "{'Description':'shop'}", "{'meta':{'clusapi-Description':'shop'}}"},
        {WEB(""), "{'AutoFailbackType':1}",
         "{'failback':null,'meta':{'clusapi-AutoFailbackType':'1','resource-stickiness':'0'}}"},
        {WEB(FAILS_BACK), "{'AutoFailbackType':null}",
         "{'failback':null,'meta':{'clusapi-AutoFailbackType':null,'resource-stickiness':'1000'}}"},
        {WEB(FAILS_BACK PAIR("clusapi-FailbackWindowEnd", "6")), "{'FailbackWindowStart':23}",
         "{'failback':{'hours':'6-22','stickiness':'1000'},"
         "'meta':{'clusapi-FailbackWindowStart':'23','resource-stickiness':'0'}}"},
        {WEB(FAILS_BACK FROM_8), "{'FailbackWindowEnd':16}",
         "{'failback':{'hours':'8-15','stickiness':'0'},"
         "'meta':{'clusapi-FailbackWindowEnd':'16','resource-stickiness':'1000'}}"},
        {WEB(FAILS_BACK FROM_8), "{'FailbackWindowEnd':8}",
         "{'failback':null,'meta':{'clusapi-FailbackWindowEnd':'8','resource-stickiness':'0'}}"},
        {WEB(FAILS_BACK), "{'FailbackWindowEnd':8}",
         "{'failback':null,'meta':{'clusapi-FailbackWindowEnd':'8','resource-stickiness':'0'}}"},
        {WEB(FROM_8), "{'FailbackWindowEnd':16}",
         "{'failback':null,"
         "'meta':{'clusapi-FailbackWindowEnd':'16','resource-stickiness':'1000'}}"},
        {WEB(PAIR("clusapi-AntiAffinityClassNames", "c")), "{'AntiAffinityClassNames':['c','b']}",
         "{'failback':null,'apart':['db'],"
         "'meta':{'clusapi-AntiAffinityClassNames':'c\\nb','resource-stickiness':'2000'}}"},
        {WEB(PAIR("clusapi-AntiAffinityClassNames", "a")), "{'AntiAffinityClassNames':null}",
         "{'failback':null,'apart':[],"
         "'meta':{'clusapi-AntiAffinityClassNames':null,'resource-stickiness':'1000'}}"},
        {WEB(""), "{'Priority':1000}", "{'meta':{'clusapi-Priority':'1000','priority':'-1000'}}"},
        {WEB(""), "{'Priority':2000}", "{'meta':{'priority':null}}"},
        {"<group id='web'>" DISK("") "</group>",
         "{'Priority':1000,'AutoFailbackType':1,'AntiAffinityClassNames':['a']}",
         "{'meta':{'clusapi-Priority':'1000','clusapi-AutoFailbackType':'1',"
         "'clusapi-AntiAffinityClassNames':'a'}}"},
    };
    static const struct setting_case private_[] = {
        {WEB(""), "{'Owner':'shop'}", "{'meta':{'clusapi-private-Owner':'3:shop'}}"}};
    check_settings("web", COMMAND_SET_COMMON_PROPERTIES, cases, ARRAY_SIZE(cases));
    check_settings("web", COMMAND_SET_PRIVATE_PROPERTIES, private_, ARRAY_SIZE(private_));
}

static void new_objects_and_maintenance_are_written(void **)
{
#define DEFAULTS                                                                                   \
    "'migration-threshold':'4','failure-timeout':'900s','critical':null},"                         \
    "'operations':{'start':180000,'stop':180000,'monitor-interval':60000}}"
    static const char *const types[][2] = {
        {"Physical Disk", "{'agent':'ocf:heartbeat:Filesystem','parameters':{'fstype':'ext4'},"
                          "'meta':{'clusapi-type':'Physical Disk'," DEFAULTS},
        {"Service", "{'agent':'ocf:clusport:generic-service','parameters':{'fixed':'1'},"
                    "'meta':{'clusapi-type':'Service','migration-threshold':'4','failure-timeout':'"
                    "900s','critical':null},"
                    "'operations':{'start':90000,'stop':90000,'monitor-interval':30000}}"},
        {"ocf:a:b", "{'agent':'ocf:a:b','meta':{" DEFAULTS},
    };
    struct fixture f;
    start(&f, ANCHOR("web", ""));
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        expect_written(&f,
                       &(struct model_command){.kind = COMMAND_CREATE_RESOURCE,
                                               .new_id = "new",
                                               .name = "new",
                                               .parent_id = "web",
                                               .type_name = types[i][0]},
                       types[i][1]);
    expect_written(&f,
                   &(struct model_command){
                       .kind = COMMAND_CREATE_GROUP, .new_id = "new", .name = "new", .number = 102},
                   "{'meta':{'clusapi-GroupType':'102'}}");
    fixture_fini(&f);
    for (int is_on = 0; is_on < 2; is_on++) {
        json_auto_t *request = json_pack("{s:b}", "maintenance", is_on);
        properties_translate_request(request, false);
        expect_json(json_object_get(request, "meta"),
                    is_on ? "{'maintenance':'true'}" : "{'maintenance':null}");
    }
}

static uint32_t code_of_setting(struct fixture *f, enum command_kind kind, const char *properties)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    _cleanup_(buffer_fini) struct buffer line = {0};
    parse_properties(properties, &t);
    assert_int_equal(property_list_encode(&t, &list), 0);
    const struct model_command in = {.kind = kind,
                                     .object_type = OBJECT_RESOURCE,
                                     .object_id = "disk",
                                     .data = list.data,
                                     .size = list.size};
    return request_encode(f->m, 17, &in, &line, NULL);
}

static void some_properties_cannot_be_set(void **)
{
    static const char *const only_shown[] = {
        "{'Pacemaker.id':'x'}", "{'a':'b','Pacemaker.kind':'x'}", "{'Pacemaker.constraints':null}"};
    struct fixture f;
    start(&f, DISK(""));
    assert_int_equal(code_of_setting(&f, COMMAND_SET_COMMON_PROPERTIES, "{'PersistentState':1}"),
                     ERR_SUCCESS);
    assert_int_equal(code_of_setting(&f, COMMAND_SET_COMMON_PROPERTIES, "{'PersistentState':0}"),
                     ERR_NOT_SUPPORTED);
    for (size_t i = 0; i < ARRAY_SIZE(only_shown); i++)
        assert_int_equal(code_of_setting(&f, COMMAND_SET_PRIVATE_PROPERTIES, only_shown[i]),
                         ERR_RESOURCE_PROPERTY_UNCHANGEABLE);
    fixture_fini(&f);
}

/* The adapter stores the text of a value, and reports it again. */
static void values_of_all_formats_come_back(void **)
{
    struct fixture f;
    for (enum property_format format = PROPERTY_BINARY; format <= PROPERTY_FILETIME; format++) {
        if (format == PROPERTY_EXPANDED_SZ) /* a list has it only as a second value */
            continue;
        _cleanup_(buffer_fini) struct buffer list = {0};
        _cleanup_(buffer_fini) struct buffer line = {0};
        _cleanup_(property_table_fini) struct property_table sent = {0};
        struct property p = {
            .name = "Own", .format = format, .number = 7, .data = "a b", .size = 4};
        assert_int_equal(
            property_list_encode(&(struct property_table){.items = &p, .count = 1}, &list), 0);
        assert_int_equal(property_list_decode(list.data, list.size, &sent), 0);
        start(&f, ANCHOR("web", ""));
        const struct model_command in = {.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                         .object_type = OBJECT_GROUP,
                                         .object_id = "web",
                                         .data = list.data,
                                         .size = list.size};
        assert_int_equal(request_encode(f.m, 17, &in, &line, NULL), 0);
        json_auto_t *request = json_loadb((char *)line.data, line.size, 0, NULL);
        g_autofree char *resources =
            g_strdup_printf(ANCHOR("web", PAIR("clusapi-private-Own", "%s")),
                            json_text_field(json_object_get(request, "private"), "Own"));
        fixture_fini(&f);
        start(&f, resources);
        const struct property *shown = property_find(&object_named(&f, "web")->private_, "Own");
        if (!shown || !property_equal(shown, &sent.items[0]))
            fail_msg("format %d is lost in %s", format, resources);
        fixture_fini(&f);
    }
}

static void time_limits_are_reported(void **)
{
    json_auto_t *report = report_of(DISK_WITH("", OPERATIONS("name='stop' timeout='15min'")));
    expect_json(
        json_object_get(json_array_get(json_object_get(report, "resources"), 0), "timeouts"),
        "{'start':20000,'stop':900000,'monitor':0,'own':false}");
}

/* In `shown`, null means that the object has no such property. */
static void the_configuration_is_shown_as_properties(void **)
{
    static const struct {
        const char *resources, *object, *shown;
    } cases[] = {
        {DISK(""), "disk",
         "{'PendingTimeout':20000,'IsAlivePollInterval':0,'RestartAction':2,"
         "'RestartThreshold':4294967295,'RestartPeriod':4294967295}"},
        {DISK_WITH(PAIR("clusapi-PendingTimeout", "1"), OPERATIONS("name='start' timeout='3s'")),
         "disk", "{'PendingTimeout':3000,'IsAlivePollInterval':0}"},
        {DISK_WITH("", OPERATIONS("name='monitor' interval='7s' timeout='3s'")), "disk",
         "{'PendingTimeout':20000,'IsAlivePollInterval':7000}"},
        {DISK_WITH("", OPERATIONS("name='monitor' interval='60s'")), "disk",
         "{'IsAlivePollInterval':4294967295}"},
        {DISK_WITH("", OPERATIONS("name='monitor' interval='7s' enabled='false'")), "disk",
         "{'IsAlivePollInterval':0}"},
        {DISK("") "</resources><op_defaults><meta_attributes id='d'>" PAIR(
             "timeout", "1min") "</meta_attributes></op_defaults><resources>",
         "disk", "{'PendingTimeout':60000}"},
        {DISK(PAIR("migration-threshold", "3") PAIR("failure-timeout", "2s")
                  PAIR("critical", "false") PAIR("target-role", "Stopped")),
         "disk",
         "{'RestartAction':1,'RestartThreshold':2,'RestartPeriod':2000,'Pacemaker.critical':null,"
         "'Pacemaker.migration-threshold':null,'Pacemaker.failure-timeout':null,"
         "'Pacemaker.target-role':null}"},
        {DISK(NEVER PAIR("migration-threshold", "1")), "disk",
         "{'RestartAction':0,'RestartThreshold':5}"},
        /* An administrator has changed one of the three options. */
        {DISK(NEVER PAIR("migration-threshold", "2")), "disk",
         "{'RestartAction':1,'RestartThreshold':1}"},
        {DISK(NEVER PAIR("migration-threshold", "1") PAIR("failure-timeout", "1s")), "disk",
         "{'RestartAction':1}"},
        {DISK(PAIR("clusapi-RestartAction", "0") PAIR("migration-threshold", "1")), "disk",
         "{'RestartAction':2}"},
        {DISK(PAIR("critical", "false") PAIR("migration-threshold", "1")), "disk",
         "{'RestartAction':1,'RestartThreshold':0}"},
        {DISK_WITH(TYPED PAIR("clusapi-private-Size", "5") PAIR("clusapi-private-Own", "2:7")
                       PAIR("clusapi-private-Time", "13:00") PAIR("clusapi-Description", "first")
                           PAIR("clusapi-Description", "second") PAIR("clusapi-RestartDelay", "x"),
                   PARAMETERS(PAIR("fstype", "xfs") PAIR("options", "ro sync"))),
         "disk",
         "{'Type':'Physical Disk','Size':5,'Own':7,'Time':'13:00','Description':'first',"
         "'RestartDelay':500,'FSType':'xfs','fstype':'xfs','Options':['ro','sync']}"},
        {DISK_WITH(TYPED, PARAMETERS(PAIR("directory", "/srv"))), "disk",
         "{'MountPoint':'/srv','directory':null}"},
        {DISK_WITH(PAIR("clusapi-type", "Service"),
                   PARAMETERS(PAIR("fixed", "1") PAIR("unit", "nginx"))),
         "disk", "{'fixed':null,'unit':'nginx'}"},
        {DISK(PAIR("clusapi-type", "Unknown") PAIR("clusapi-Description", "kept")
                  PAIR("clusapi-RestartDelay", "60000") PAIR("clusapi-DeadlockTimeout", "5000x")),
         "disk",
         "{'Type':'ocf:heartbeat:Filesystem','Description':'kept','RestartDelay':60000,'"
         "DeadlockTimeout':300000}"},
        {DISK(PAIR("clusapi-private-None", "5:") PAIR("clusapi-private-Empty", "2:")
                  PAIR("clusapi-private-Colon", ":1")),
         "disk", "{'None':[],'Empty':null,'Colon':':1'}"},
        {DISK(PAIR("priority", "2:5") PAIR("resource-stickiness", "1")), "disk",
         "{'Pacemaker.priority':'2:5','Pacemaker.resource-stickiness':'1'}"},
        {DISK_WITH("", "<meta_attributes id='old'><rule id='r'><date_expression id='d' "
                       "operation='lt' end='2001-01-01'/></rule>" PAIR("priority",
                                                                       "5") "</meta_attributes>"),
         "disk", "{'Pacemaker.priority':null}"},
        {ANCHOR("web", PAIR("clusapi-Priority", "1000") PAIR("priority", "-1000")
                           PAIR("resource-stickiness", "1000") PAIR("clusapi-GroupType", "102")),
         "web",
         "{'Priority':1000,'GroupType':102,'Pacemaker.priority':null,"
         "'Pacemaker.resource-stickiness':null,'Pacemaker.kind':null}"},
        {"<group id='web'><meta_attributes id='g'>" PAIR(
             "migration-threshold", "2") "</meta_attributes>" DISK("") "</group>",
         "web", "{'Pacemaker.migration-threshold':'2','Pacemaker.kind':'group'}"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(property_table_fini) struct property_table shown = {0};
        _cleanup_(property_table_fini) struct property_table actual = {0};
        struct fixture f;
        start(&f, cases[i].resources);
        parse_properties(cases[i].shown, &shown);
        const struct object *o = object_named(&f, cases[i].object);
        assert_int_equal(model_properties(f.m, o, PROPERTIES_COMMON, &actual), 0);
        assert_int_equal(model_properties(f.m, o, PROPERTIES_COMMON_READ_ONLY, &actual), 0);
        assert_int_equal(model_properties(f.m, o, PROPERTIES_PRIVATE, &actual), 0);
        for (const struct property *p = shown.items; p < shown.items + shown.count; p++) {
            const struct property *found = property_find(&actual, p->name);
            if (p->format == PROPERTY_BINARY ? found != NULL : !found || !property_equal(found, p))
                fail_msg("%s is wrong with %s", p->name, cases[i].resources);
        }
        fixture_fini(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(common_properties_of_resources_are_written),
        cmocka_unit_test(private_properties_of_resources_are_written),
        cmocka_unit_test(properties_of_groups_are_written),
        cmocka_unit_test(new_objects_and_maintenance_are_written),
        cmocka_unit_test(some_properties_cannot_be_set),
        cmocka_unit_test(values_of_all_formats_come_back),
        cmocka_unit_test(time_limits_are_reported),
        cmocka_unit_test(the_configuration_is_shown_as_properties),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
