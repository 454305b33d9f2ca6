/* SPDX-License-Identifier: MIT */
#include "history.h"

#include "support/test.h"

/* The latest of its kind has its kind as id. */
static void add_operation(struct buffer *cib, unsigned call, const char *text, int now)
{
    char name[16], result[8], key[32];
    int ago_s = 0, interval = 0, expected = 0;
    assert_true(sscanf(text, "%15[a-z]=%7[0-9p]@%d", name, result, &ago_s) >= 2);
    const bool is_latest = !strstr(text + 1, name);
    if (strcmp(name, "probe") == 0) {
        strcpy(name, "monitor");
        expected = 7;
    } else if (strcmp(name, "monitor") == 0) {
        interval = 10000;
    }
    snprintf(key, sizeof(key), "%s_%d", name, interval);
    const bool is_pending = *result == 'p';
    const int code = is_pending ? 193 : atoi(result);
    const int status = is_pending ? -1 : code == 0 || code == 7 || code == 190 ? 0 : 4;
    buffer_printf(cib,
                  "<lrm_rsc_op id='r_%s' operation_key='r_%s' operation='%s' interval='%d' "
                  "call-id='%d' rc-code='%d' op-status='%d' transition-key='1:%u:%d:u' "
                  "transition-magic='%d:%d;1:%u:%d:u' last-rc-change='%d'/>",
                  is_latest ? key : "last_failure_0", key, name, interval,
                  is_pending ? -1 : (int)call, code, status, call, expected, status, code, call,
                  expected, now - ago_s);
}

void history_append(struct buffer *cib, const char *text, int now)
{
    unsigned call = 10;
    buffer_printf(cib, "<lrm_resource id='r' class='ocf' provider='pacemaker' type='Dummy'>");
    for (const char *at = text; at; at = strchr(at, ' '))
        add_operation(cib, call++, at += *at == ' ', now);
    buffer_printf(cib, "</lrm_resource>");
}
