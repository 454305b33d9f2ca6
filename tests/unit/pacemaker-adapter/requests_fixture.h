/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_REQUESTS_FIXTURE_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_REQUESTS_FIXTURE_H

#include "cluster_fixture.h"

#include "base/error.h"
#include "base/text.h"
#include "support/test.h"

/* Groups and steps that the tests of requests share. */

#define EXPECT(wanted, c, ...)                                                                     \
    do {                                                                                           \
        if (cluster_request(c, __VA_ARGS__) != (wanted))                                           \
            fail_msg("answer %u: %s", (c)->code, (c)->reason);                                     \
    } while (0)

static inline void expect_reason(const struct cluster *c, const char *part)
{
    if (!strstr(c->reason, part))
        fail_msg("'%s' is not in the reason: %s", part, c->reason);
}

static inline void make_group(struct cluster *c, const char *name)
{
    EXPECT(0, c, "'command':'create-group','id':'%s','name':'%s'", name, name);
}

static inline void make_member(struct cluster *c, const char *group, const char *name)
{
    EXPECT(0, c,
           "'command':'create-resource','id':'%s','name':'%s','group':'group:%s',"
           "'agent':'ocf:pacemaker:Dummy'",
           name, name, group);
}

static inline void prepare_web(struct cluster *c)
{
    cluster_start_with(c, "", "");
    make_group(c, "web");
    make_member(c, "web", "disk");
    make_member(c, "web", "site");
}

/* Starts a cluster with the group "web", whose resources "disk" and "site" are new. */
static inline void start_web(struct cluster *c)
{
    static char *cib;
    cluster_start_like(c, prepare_web, &cib);
}

static inline void prepare_site(struct cluster *c)
{
    start_web(c);
    EXPECT(ERR_SUCCESS, c, "'command':'depend','object':'site','on':'disk'");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['disk','site']");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "site"), "");
}

/* Starts the same cluster, in which "site" depends on "disk", and both run. */
static inline void start_site(struct cluster *c)
{
    static char *cib;
    cluster_start_like(c, prepare_site, &cib);
}

static inline void fail_monitor(struct cluster *c, const char *resource)
{
    g_autofree char *failure = g_strdup_printf("--op-inject %s_monitor_10000@%s=7", resource,
                                               cluster_node_of(c, resource));
    cluster_simulate(c, failure);
    cluster_work(c);
}

static inline void leave_pending(struct cluster *c, const char *operation)
{
    cluster_edit(c, operation, "op-status", "-1");
    cluster_edit(c, operation, "transition-magic",
                 "-1:193;1:1:0:00000000-0000-0000-0000-000000000000");
    cluster_edit(c, operation, "call-id", "-1");
}

#endif
