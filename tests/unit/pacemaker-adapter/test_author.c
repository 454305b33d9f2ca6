/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/report/author.h"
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

static void test_a_change_has_an_author(void **)
{
    for (size_t version = 0; version < ARRAY_SIZE(announcements); version++) {
        json_auto_t *author = announce(version, "crm_resource", 6, 7);
        assert_string_equal(json_text_field(author, "node"), "node1");
        assert_string_equal(json_text_field(author, "program"), "crm_resource");
    }
}

/* Pacemaker's response to a change can be announced before the change is reported. */
static void test_operations_have_none(void **)
{
    for (size_t version = 0; version < ARRAY_SIZE(announcements); version++)
        assert_null(announce(version, "pacemaker-controld", 7, 7));
}

/* After a lost announcement only the attributes of <cib> are left. */
static void test_a_cib_names_the_last_author(void **)
{
    static const struct {
        const char *cib, *program;
    } cibs[] = {
        {"<cib update-origin='node1' update-client='cibadmin' update-user='root'/>", "cibadmin"},
        {"<cib update-origin='node1' update-client='root' update-user='root'/>", ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cibs); i++) {
        xmlDoc *d = parse(cibs[i].cib);
        json_t *author = author_of_cib(xmlDocGetRootElement(d));
        assert_string_equal(json_text_field(author, "node"), "node1");
        assert_string_equal(json_text_field(author, "program"), cibs[i].program);
        assert_string_equal(json_text_field(author, "user"), "root");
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
