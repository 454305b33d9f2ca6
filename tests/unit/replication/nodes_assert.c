/* SPDX-License-Identifier: MIT */
#include "nodes_assert.h"

#include "base/macro.h"
#include "replication/corosync/internal.h"
#include "support/test.h"

void assert_contains(const char *text, const char *part)
{
    if (!text || !strstr(text, part))
        fail_msg("'%s' is not in '%s'", part, text ? text : "(NULL)");
}

void assert_recover(struct test_node *n, uint32_t flags, uint32_t code, const char *part)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    uint32_t result;
    AWAIT((buffer_clear(&text), result = n->r->methods->recover(n->r, flags, &text),
           !memmem(text.data, text.size, "busy", 4)));
    buffer_append(&text, "", 1);
    assert_contains((char *)text.data, part);
    assert_int_equal(result, code);
}

void assert_needed(struct test_node *leader, uint32_t node, const char *part)
{
    _cleanup_free_ char *text = leader->r->methods->needs(leader->r, node);
    if (part)
        assert_contains(text, part);
    else
        assert_null(text);
}

void assert_away(const struct test_node *n, const char *part)
{
    nodes_pass_ms(SECOND);
    assert_contains(n->away, part);
}

void interrupt(struct test_node *n)
{
    _cleanup_(buffer_fini) struct buffer damaged = {0};
    buffer_append_u32(&damaged, MESSAGE_ENTRY);
    node_inject(n, node_after(n), &damaged);
    AWAIT(!n->group);
}

void assert_return(struct test_node *n, unsigned seconds)
{
    const unsigned joins = n->joins;
    nodes_pass_ms(seconds * SECOND - 1);
    assert_int_equal(n->joins, joins);
    nodes_pass_ms(1);
    assert_int_equal(n->joins, joins + 1);
}
