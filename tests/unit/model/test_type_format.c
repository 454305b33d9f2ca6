/* SPDX-License-Identifier: MIT */
#include "base/buffer.h"
#include "base/type_secrets.h"
#include "model/type_format.h"
#include "support/test.h"

/* Definitions of resource types as people write them. */

#define PROPERTY(format, value)                                                                    \
    "{\"properties\":[{\"name\":\"P\",\"format\":\"" format "\",\"default\":" value "}]}"
#define UNNAMED "property 1 needs a \"name\" and a \"format\"\n"

static json_t *parse(const char *text)
{
    json_t *j = NULL;
    assert_int_equal(json_text_parse(text, strlen(text), NULL, &j), 0);
    return j;
}

static void on_mistake(void *context, unsigned, const char *text)
{
    buffer_printf(context, "%s\n", text);
}

static void each_mistake_is_explained(void **)
{
    static const struct {
        const char *definition, *said;
    } cases[] = {
        {"{\"name\":\"A\",\"class\":\"storage\",\"check_level\":10,\"properties\":[],"
         "\"parameters\":{}}",
         ""},
        {"{\"name\":1}", "\"name\" must be a quoted string\n"},
        {"{\"check_level\":\"10\"}", "\"check_level\" must be a whole number without quotes\n"},
        {"{\"properties\":{}}", "\"properties\" must be a list: [...]\n"},
        {"{\"parameters\":[]}", "\"parameters\" must be an object: {...}\n"},
        {"{\"class\":\"thing\"}", "\"class\" must be one of unknown, storage, network, user\n"},
        {"{\"class\":\"storge\"}", "\"class\" has no \"storge\"; write \"storage\"\n"},
        {"{\"characteristics\":[\"quorum\",\"quorun\",5]}",
         "\"characteristics\" has no \"quorun\"; write \"quorum\"\n"
         "\"characteristics\" must be one of quorum, delete-requires-all-nodes, local-quorum, "
         "requires-state-change-reason, broadcast-delete, single-cluster-instance, "
         "single-group-instance\n"},
        {"{\"klass\":1,\"subklas\":1}",
         "\"klass\" is unknown; write \"class\"\n\"subklas\" is unknown; write \"subclass\"\n"},
        {"{\"class\":\"usxx\"}", "\"class\" must be one of unknown, storage, network, user\n"},
        {"{\"properties\":[{\"secret\":\"yes\",\"required\":true}]}",
         "\"secret\" must be true or false, without quotes; until then it counts as "
         "true\n" UNNAMED},
        {"{\"agnet\":\"x\"}", "\"agnet\" is unknown; write \"agent\"\n"},
        {"{\"properties\":[{\"name\":\"P\",\"format\":\"sz\"},{\"name\":\"Q\",\"colour\":1,"
         "\"format\":\"text\"}]}",
         "\"colour\" is unknown; the names are name, format, content, choices, default, required, "
         "at_once, "
         "secret, parameter, description\n"
         "\"format\" must be one of sz, dword, multi-sz, binary, expand-sz, long, ularge\n"},
        {"{\"properties\":[{\"secret\":\"no\",\"required\":1}]}",
         "\"secret\" must be true or false, without quotes; it counts as false\n"
         "\"required\" must be true or false, without quotes\n" UNNAMED},
        {"{\"is_alive_ms\":-1}", "\"is_alive_ms\" must be a number from 0 to 4294967295\n"},
        {PROPERTY("dword", "\"8080\""),
         "\"default\" must be a whole number from 0 to 4294967295, without quotes\n"},
        {PROPERTY("long", "1.5"), "\"default\" must be a whole number without quotes\n"},
        {PROPERTY("sz", "80"), "\"default\" must be a quoted string\n"},
        {PROPERTY("multi-sz", "[1]"), "\"default\" must be a list of quoted strings: [...]\n"},
        {PROPERTY("binary", "\"\""), "\"default\" must be omitted, because the format is binary\n"},
        {"{\"properties\":[{\"name\":\"P\",\"format\":\"sz\"},{\"name\":\"p\",\"format\":\"sz\"}]}",
         "the property \"p\" occurs twice\n"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(buffer_fini) struct buffer said = {0};
        const struct json_text_lines none = {0};
        json_auto_t *j = parse(cases[i].definition);
        type_format_check(j, &none, on_mistake, &said);
        buffer_append_zero(&said, 1);
        assert_string_equal((const char *)said.data, cases[i].said);
    }
}

/* In doubt a value is secret, and a word may be the name of a property. */
static void misspelt_secrets_are_secret(void **)
{
    static const struct {
        const char *definition, *names;
    } cases[] = {
        {"{\"properties\":[{\"name\":\"A\",\"secret\":true},{\"name\":\"B\"}]}", "A,"},
        {"{\"properties\":[{\"name\":\"A\",\"parameter\":\"door\",\"Secret\":1},{\"name\":\"B\","
         "\"secret\":0}]}",
         "A,door,"},
        {"{\"properties\":[{\"name\":\"A\",\"secret\":\"no\"},{\"name\":\"B\",\"secret\":null},"
         "{\"name\":\"C\",\"secret\":\"\"},{\"name\":\"D\",\"secret\":\"OFF\"}]}",
         "no,OFF,"},
        {"{\"secrets\":[\"A\",[\"B\",\"\"]],\"properties\":[{\"name\":\"C\"}]}", "A,B,"},
        {"{\"secrets\":\"A\"}", "A,"},
        {"{\"name\":\"A\",\"secret\":false}", ""},
        {"{\"name\":\"A\",\"format\":\"sz\",\"secr\":true}", "A,"},
        {"{\"name\":\"A\",\"scrits\":true}", "A,"},
        {"{\"name\":\"A\",\"secure\":true,\"_secret\":\"none\",\"socket\":1,\"nosecret\":true}",
         ""},
        {"{\"secrets\":\"B\",\"properties\":[{\"name\":\"A\"}]}", "B,"},
        {"{\"secret\":\"yes\",\"properties\":[{\"name\":\"A\"}]}", "yes,A,"},
        {"{\"properties\":[{\"name\":\"A\",\"parameter\":\"door\"},"
         "{\"name\":\"Password\",\"parameter\":\"door\"}]}",
         "door,A,"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(buffer_fini) struct buffer found = {0};
        json_auto_t *j = parse(cases[i].definition);
        _cleanup_(map_destroyp) struct map *names = type_secrets_read(j);
        for (const struct map_entry *e = map_first(names); e; e = map_next(names, e))
            buffer_printf(&found, "%s,", e->key);
        buffer_append_zero(&found, 1);
        assert_string_equal((const char *)found.data, cases[i].names);
    }
}

static void clear_mistakes_are_corrected(void **)
{
    static const char *const cases[][2] = {
        {"{\"NAME\":\"A\",\"Check_Level\":\"10\"}", "{\"name\":\"A\",\"check_level\":10}"},
        {"{\"name\":\"A\",\"Name\":\"B\"}", "{\"name\":\"A\",\"Name\":\"B\"}"},
        {"{\"class\":\" Storage \",\"is_alive_ms\":5000.0}",
         "{\"class\":\"storage\",\"is_alive_ms\":5000}"},
        {"{\"class\":\"storage x\",\"is_alive_ms\":1.5}",
         "{\"class\":\"storage x\",\"is_alive_ms\":1.5}"},
        {"{\"is_alive_ms\":\"\",\"looks_alive_ms\":\"5s\",\"subclass\":\"-1\"}",
         "{\"is_alive_ms\":\"\",\"looks_alive_ms\":\"5s\",\"subclass\":\"-1\"}"},
        {"{\"is_alive_ms\":\"4294967295\",\"looks_alive_ms\":\"4294967296\"}",
         "{\"is_alive_ms\":4294967295,\"looks_alive_ms\":\"4294967296\"}"},
        {"{\"class\":\"stor\",\"agent\":\"5\"}", "{\"class\":\"stor\",\"agent\":\"5\"}"},
        {"{\"properties\":[{\"Format\":\"DWORD\"}]}", "{\"properties\":[{\"format\":\"dword\"}]}"},
        {"{\"Class\":\"web\",\"Properties\":1}", "{\"Class\":\"web\",\"Properties\":1}"},
        {PROPERTY("dword", "\"8080\""), PROPERTY("dword", "8080")},
        {PROPERTY("dword", "8080.0"), PROPERTY("dword", "8080")},
        {PROPERTY("dword", "\"yes\""), PROPERTY("dword", "1")},
        {PROPERTY("dword", "\"many\""), PROPERTY("dword", "\"many\"")},
        {PROPERTY("long", "\"-5\""), PROPERTY("long", "-5")},
        {PROPERTY("sz", "8080"), PROPERTY("sz", "\"8080\"")},
        {PROPERTY("sz", "true"), PROPERTY("sz", "\"true\"")},
        {PROPERTY("sz", "null"), PROPERTY("sz", "\"\"")},
        {PROPERTY("sz", "1.10"), PROPERTY("sz", "1.10")},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        json_auto_t *j = parse(cases[i][0]), *wanted = parse(cases[i][1]);
        assert_int_equal(type_format_correct(j), 0);
        char *text = json_dumps(j, JSON_COMPACT);
        if (!json_equal(j, wanted))
            assert_string_equal(text, cases[i][1]);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_mistake_is_explained),
        cmocka_unit_test(misspelt_secrets_are_secret),
        cmocka_unit_test(clear_mistakes_are_corrected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
