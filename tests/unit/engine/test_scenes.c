/* SPDX-License-Identifier: MIT */
#include "base/buffer.h"
#include "stage.h"
#include "support/no_memory.h"
#include "support/service.h"
#include "support/test.h"

/* Plays the files in scenes/, and compares all that the embedded engine does with them. With --accept it rewrites
 * the reports in the files instead. */

#define LINE_SIZE 512
#define GIVEN "given "

static bool accepts;

struct script {
    char path[512];
    char (*lines)[LINE_SIZE];
    size_t count;
};

static void script_read(const char *name, struct script *ret)
{
    static char lines[1024][LINE_SIZE];
    *ret = (struct script){.lines = lines};
    snprintf(ret->path, sizeof(ret->path), "%s/%s.txt", source_path("tests/unit/engine/scenarios"),
             name);
    FILE *file = fopen(ret->path, "re");
    assert_non_null(file);
    for (; fgets(lines[ret->count], LINE_SIZE, file); ret->count++) {
        assert_true(ret->count + 1 < ARRAY_SIZE(lines));
        lines[ret->count][strcspn(lines[ret->count], "\n")] = '\0';
    }
    fclose(file);
}

static bool is_step(const char *line)
{
    return line[0] >= 'a' && line[0] <= 'z';
}

/* Plays a line. Returns the report of its step, or "" if it has none to compare. */
static const char *play_line(const char *line)
{
    char steps[LINE_SIZE], *rest;
    if (strncmp(line, GIVEN, strlen(GIVEN)) != 0)
        return is_step(line) ? stage_play(line, 0) : "";
    snprintf(steps, sizeof(steps), "%s", line + strlen(GIVEN));
    for (const char *step = strtok_r(steps, ";", &rest); step; step = strtok_r(NULL, ";", &rest)) {
        const char *report = stage_play(step + (step[0] == ' '), 0);
        const char *error = strstr(report, "    ERROR_");
        if ((error && !strstr(error, "IO_PENDING")) || strstr(report, "no agent runs"))
            fail_msg("'%s' gives:\n%s", step, report);
    }
    return "";
}

static void compare_report(const struct script *s, size_t step, const char *report)
{
    _cleanup_(buffer_fini) struct buffer expected = {0};
    for (size_t i = step + 1; i < s->count && s->lines[i][0] == ' '; i++)
        buffer_printf(&expected, "%s\n", s->lines[i]);
    buffer_append(&expected, "", 1);
    if (strcmp(report, (const char *)expected.data) != 0)
        fail_msg("%s:%zu: '%s' gives:\n%s", s->path, step + 1, s->lines[step], report);
}

static void test_scenes(void **state)
{
    _cleanup_(buffer_fini) struct buffer played = {0};
    struct script s;
    script_read(*state, &s);
    stage_open();
    for (size_t i = 0; i < s.count; i++) {
        if (s.lines[i][0] == ' ')
            continue;
        if (s.lines[i][0] == '=') {
            stage_close();
            stage_open();
        }
        const char *report = play_line(s.lines[i]);
        if (accepts)
            buffer_printf(&played, "%s\n%s", s.lines[i], report);
        else
            compare_report(&s, i, report);
    }
    stage_close();
    if (!accepts)
        return;
    FILE *out = fopen(s.path, "we");
    assert_true(out && fwrite(played.data, played.size, 1, out) == 1 && fclose(out) == 0);
}

/* An engine whose model is half changed leaves it alone: the stage fails if anything is stored. */
static void assert_broken_engine_rests(void)
{
    static const char *const steps[] = {"succeed", "suspect a", "wait 60000000", "shut-down"};
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
        stage_play(steps[i], 0);
    assert_string_equal(stage_play("offline a", 0), "    ERROR_NOT_ENOUGH_MEMORY\n");
}

/* Each allocation of a step fails in turn. Then the engine gives up, or says so, or does what it usually does. */
static void play_without_memory(const struct script *s, size_t first, size_t step)
{
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        stage_open();
        for (size_t i = first; i < step; i++)
            play_line(s->lines[i]);
        const char *report = stage_play(s->lines[step], n);
        if (stage_is_broken()) {
            assert_null(strstr(report, "ERROR_IO_PENDING"));
            assert_broken_engine_rests();
        } else if (!strstr(report, "NOT_ENOUGH_MEMORY") && !strstr(report, strerror(ENOMEM))) {
            compare_report(s, step, report);
            for (size_t i = step + 1; i < s->count && s->lines[i][0] != '='; i++)
                if (is_step(s->lines[i]))
                    compare_report(s, i, play_line(s->lines[i]));
        }
        stage_close();
    }
}

static void test_each_allocation_may_fail(void **state)
{
    struct script s;
    (void)state;
    script_read("memory", &s);
    assert_true(s.count > 0);
    for (size_t i = 0, first = 0; i < s.count; i++) {
        first = s.lines[i][0] == '=' ? i : first;
        if (is_step(s.lines[i]) && strncmp(s.lines[i], GIVEN, strlen(GIVEN)) != 0)
            play_without_memory(&s, first, i);
    }
}

int main(int argc, char *argv[])
{
#define SCENES(file)                                                                               \
    {                                                                                              \
        .name = file, .test_func = test_scenes, .initial_state = file                              \
    }
    const struct CMUnitTest tests[] = {
        SCENES("requests"), SCENES("failures"),
        SCENES("checks"),   SCENES("dependencies"),
        SCENES("starts"),   SCENES("order"),
        SCENES("memory"),   cmocka_unit_test(test_each_allocation_may_fail),
    };
    accepts = argc == 2 && strcmp(argv[1], "--accept") == 0;
    setenv("TZ", "UTC", 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
