/* SPDX-License-Identifier: MIT */
#include <fcntl.h>

#include <glib.h>

#include "pacemaker-adapter/io/output.h"
#include "support/test.h"

static void on_drained(void *context)
{
    ++*(int *)context;
}

/* The service is slow twice: each time it gets all lines in order, and the adapter learns that it has caught up. */
static void every_line_arrives(void **)
{
    int ends[2], drained = 0, written = 0, read_lines = 0;
    char line[100];
    assert_return_code(pipe2(ends, O_CLOEXEC), 0);
    const int terminal = dup(STDOUT_FILENO);
    assert_return_code(dup2(ends[1], STDOUT_FILENO), 0);
    close(ends[1]);
    struct report_output *o = report_output_create(on_drained, &drained);
    FILE *service = fdopen(ends[0], "re");
    assert_non_null(service);
    report_output_line(o, json_pack("{s:i}", "line", written++));
    assert_false(report_output_is_busy(o));
    for (int slow = 1; slow <= 2; slow++) {
        while (!report_output_is_busy(o))
            report_output_line(o, json_pack("{s:i}", "line", written++));
        for (int i = 0; i < 1000; i++)
            report_output_line(o, json_pack("{s:i}", "line", written++));
        for (; read_lines < written; read_lines++) {
            while (drained < slow && g_main_context_iteration(NULL, FALSE))
                ;
            assert_non_null(fgets(line, sizeof(line), service));
            assert_int_equal(atoi(line + strlen("{\"line\":")), read_lines);
        }
        assert_int_equal(drained, slow);
        assert_false(report_output_is_busy(o));
    }
    report_output_destroy(o);
    dup2(terminal, STDOUT_FILENO);
    close(terminal);
    fclose(service);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_line_arrives)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
