/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "pacemaker-adapter/author.h"
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/report/report.h"
#include "support/test.h"

/* These are libcib's announcements, as recorded with Pacemaker 2.1.5 and 3.0.0; the name of a program is between the two parts. 2.1.7
 * to 2.1.9 write the user's name where 2.1.5 has the program. */
static const struct {
    const char *start, *end;
} announcements[] = {
    {"<notify t='cib_notify' subt='cib_diff_notify' cib_op='cib_modify' cib_rc='0'><cib_generation>"
     "<generation_tuple update-origin='node1' update-client='",
     "' update-user='root'/></cib_generation>"},
    {"<notify t='cib_notify' subt='cib_diff_notify' cib_op='cib_modify' cib_clientname='",
     "' src='node1' cib_rc='0'><cib_generation><generation_tuple update-origin='node1' "
     "update-client='root' update-user='root'/></cib_generation>"},
    {"<notify t='cib_notify' subt='cib_diff_notify' cib_op='cib_modify' cib_clientname='",
     "' src='node1' cib_rc='0'>"},
};

static xmlDoc *parse(const char *text)
{
    xmlDoc *d = NULL;
    assert_non_null(text);
    assert_int_equal(cib_parse(text, strlen(text), &d), 0);
    return d;
}

/* Returns who made a change that leads to this epoch of the configuration; NULL: it has been the same before. */
static json_t *announce(size_t version, const char *program, int epoch_before, int epoch)
{
    _cleanup_free_ char *text = text_format("%s%s%s<cib_update_result><diff format='2'><version>"
                                            "<source admin_epoch='0' epoch='%d' num_updates='4'/>"
                                            "<target admin_epoch='0' epoch='%d' num_updates='5'/>"
                                            "</version></diff></cib_update_result></notify>",
                                            announcements[version].start, program,
                                            announcements[version].end, epoch_before, epoch);
    xmlDoc *d = parse(text);
    json_t *author = author_of_change(xmlDocGetRootElement(d));
    xmlFreeDoc(d);
    return author;
}

/* Reports a CIB with one resource. Its attributes name the author of an earlier change, as after a patch. */
static json_t *report(struct reported_objects *objects, int epoch, const char *role, json_t *author)
{
    struct external_state external = {.fenced = json_object(), .author = author};
    struct cluster_state *s;
    int64_t until;
    _cleanup_free_ char *text = text_format(
        "<cib admin_epoch='0' epoch='%d' update-origin='node2' update-client='crm_attribute' "
        "update-user='root'><configuration><resources>"
        "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'><meta_attributes id='m'>"
        "<nvpair id='r' name='target-role' value='%s'/></meta_attributes></primitive>"
        "</resources></configuration><status/></cib>",
        epoch, role);
    xmlDoc *d = parse(text);
    assert_int_equal(cib_state_create(xmlDocGetRootElement(d), 1700000000, &s), 0);
    json_t *reported = report_state(objects, s, xmlDocGetRootElement(d), &external, 1000, &until);
    cib_state_destroy(s);
    xmlFreeDoc(d);
    json_decref(external.fenced);
    json_decref(author);
    return reported;
}

static void check_actor(const json_t *reported, const char *reason, const char *program)
{
    const json_t *actor = json_object_get(reported, "actor");
    assert_string_equal(json_field_text(reported, "reason"), reason);
    assert_string_equal(json_field_text(actor, "program"), program);
    assert_string_equal(json_field_text(actor, "node"), *program ? "node1" : "");
}

static void test_a_change_has_an_author(void **state)
{
    static const struct {
        const char *program, *reason;
        bool is_internal;
    } changes[] = {{"crm_resource", "admin", false},
                   {"clusport", "request", false},
                   {"pacemaker-controld", "engine", true},
                   {"crmd", "engine", true}};
    (void)state;
    for (size_t version = 0; version < ARRAY_SIZE(announcements); version++) {
        for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
            struct reported_objects *objects = objects_create();
            json_decref(report(objects, 6, "Started", NULL));
            json_t *reported =
                report(objects, 7, "Stopped", announce(version, changes[i].program, 6, 7));
            check_actor(reported, changes[i].reason,
                        changes[i].is_internal ? "" : changes[i].program);
            json_decref(reported);
            objects_destroy(objects);
        }
    }
}

/* Pacemaker's response to a change can be announced before the change is reported. */
static void test_operations_have_none(void **state)
{
    (void)state;
    for (size_t version = 0; version < ARRAY_SIZE(announcements); version++)
        assert_null(announce(version, "pacemaker-controld", 7, 7));
}

/* After a lost announcement only the attributes of <cib> are left. */
static void test_a_cib_names_the_last_author(void **state)
{
    static const struct {
        const char *cib, *program;
    } cibs[] = {
        {"<cib update-origin='node1' update-client='cibadmin' update-user='root'/>", "cibadmin"},
        {"<cib update-origin='node1' update-client='root' update-user='root'/>", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cibs); i++) {
        xmlDoc *d = parse(cibs[i].cib);
        json_t *author = author_of_cib(xmlDocGetRootElement(d));
        assert_string_equal(json_field_text(author, "node"), "node1");
        assert_string_equal(json_field_text(author, "program"), cibs[i].program);
        assert_string_equal(json_field_text(author, "user"), "root");
        json_decref(author);
        xmlFreeDoc(d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_change_has_an_author),
        cmocka_unit_test(test_operations_have_none),
        cmocka_unit_test(test_a_cib_names_the_last_author),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
