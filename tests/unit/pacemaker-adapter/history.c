/* SPDX-License-Identifier: MIT */
#include "history.h"

#include "base/buffer.h"
#include "support/test.h"

/* The latest of its kind has its kind as id. */
static void add_operation(struct buffer *cib, unsigned call, const char *text)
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
                  expected, NOW - ago_s);
}

static void add_history(struct buffer *cib, const char *id, const char *text)
{
    unsigned call = 10;
    if (!text || !*text)
        return;
    buffer_printf(cib, "<lrm_resource id='%s' class='ocf' provider='pacemaker' type='Dummy'>", id);
    for (const char *at = text; at; at = strchr(at, ' '))
        add_operation(cib, call++, at += *at == ' ');
    buffer_printf(cib, "</lrm_resource>");
}

static void add_pairs(struct buffer *cib, const char *text)
{
    char name[64], value[16];
    for (int used; text && sscanf(text, " %63[^=]=%15s%n", name, value, &used) == 2; text += used)
        buffer_printf(cib, "<nvpair name='%s' value='%s'/>", name, value);
}

static void add_node_state(struct buffer *cib, const struct sample_cib *sample, size_t index)
{
    const struct sample_node *n = &sample->nodes[index];
    const bool is_off = strcmp(n->r, OFF) == 0;
    const char *is = n->is    ? n->is
                     : is_off ? "in_ccm='false' crmd='offline' join='down' expected='down'"
                              : "in_ccm='true' crmd='online' join='member' expected='member'";
    buffer_printf(cib, "<node_state id='%zu' uname='node%zu' %s><lrm><lrm_resources>", index + 1,
                  index + 1, is);
    add_history(cib, "r", is_off ? NULL : n->r);
    add_history(cib, "s", is_off ? NULL : n->s);
    buffer_printf(cib, "</lrm_resources></lrm><transient_attributes><instance_attributes>");
    add_pairs(cib, is_off ? NULL : sample->attributes);
    buffer_printf(cib, "</instance_attributes></transient_attributes></node_state>");
}

struct cluster_state *sample_cib_read(const struct sample_cib *sample)
{
    _cleanup_(buffer_fini) struct buffer cib = {0};
    struct cluster_state *s = NULL;
    const size_t count = sample->nodes[1].r ? 2 : sample->nodes[0].r ? 1 : 0;
    buffer_printf(&cib,
                  "<cib crm_feature_set='%s' have-quorum='%d' admin_epoch='0' epoch='1' "
                  "num_updates='%d'><configuration><crm_config><cluster_property_set id='c'>",
                  sample->features ? sample->features : "3.16.2", !sample->lacks_quorum,
                  sample->updates);
    add_pairs(&cib, sample->options);
    buffer_printf(&cib, "</cluster_property_set></crm_config><nodes>");
    for (size_t i = 1; i <= count; i++)
        buffer_printf(&cib, "<node id='%zu' uname='node%zu'/>", i, i);
    buffer_printf(&cib, "</nodes><resources>%s</resources><constraints/></configuration><status>",
                  sample->resources ? sample->resources : RESOURCE_R);
    for (size_t i = 0; i < count; i++)
        add_node_state(&cib, sample, i);
    buffer_printf(&cib, "</status></cib>");
    assert_int_equal(cib_state_read((char *)cib.data, cib.size, NOW, &s), 0);
    return s;
}
