/* SPDX-License-Identifier: MIT */
#include "replay/outlook.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/io/scheduler.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/assess.h"
#include "pacemaker-adapter/risk/forecast_report.h"
#include "pacemaker-adapter/risk/patches.h"
#include "replay/files/corosync_conf.h"
#include "replay/masks.h"

#define SCHEDULER_LIMIT_MS 120000 /* for one run, as on a cluster */

static time_t simulated_time; /* risk_assess() passes no context */

static struct transition *schedule_at_simulated_time(const xmlDoc *cib)
{
    xmlDoc *copy = xmlCopyDoc((xmlDoc *)cib, 1);
    masks_correct_digests(NULL, xmlDocGetRootElement(copy), simulated_time);
    const struct scheduler_options options = {
        .time = simulated_time, .limit_ms = SCHEDULER_LIMIT_MS, .is_sanitized = true};
    struct transition *t = scheduler_run_blocking_with(copy, options);
    xmlFreeDoc(copy);
    return t;
}

json_t *outlook_compute(const struct cluster_snapshot *snapshot, const char *corosync_conf,
                        char **ret_assumption)
{
    struct votes votes;
    json_t *memory = json_must(json_object());
    const bool has_votes =
        corosync_conf_read_votes(corosync_conf, snapshot, &votes, ret_assumption);
    memory_merge_bans(memory, NULL, snapshot->tree);
    simulated_time = snapshot->state->now;
    json_auto_t *assessment =
        risk_assess(&(struct risk_question){.snapshot = snapshot,
                                            .votes = has_votes ? &votes : NULL,
                                            .memory = memory,
                                            .editor = forecast_find_editor(),
                                            .schedule = schedule_at_simulated_time});
    json_t *report = forecast_report_result(assessment, forecast_is_at_rest(snapshot->state));
    json_set_value(report, "memory", memory);
    return report;
}

/* ---- the installed scheduler ---- */

/* A scheduler misreads some of what newer versions write, and reports no error. Distributions
 * backport features, so its version tells little. Instead it gets a tiny CIB in the dialect of the
 * file, whose one resource it must start. */

#define USE_NEWER "; use a machine whose Pacemaker is at least as new as the cluster's"

struct cib_dialect {
    const char *schema, *features;
    bool has_membership_times; /* in_ccm and crmd are times */
    bool has_renamed_options;
};

static const struct cib_dialect plain_dialect = {"pacemaker-3.0", "3.0.14"};

static bool has_cluster_option(const xmlNode *cib, const char *name, bool counts_true)
{
    CIB_FOREACH (set, cib_first(cib_first(cib, "configuration"), "crm_config"), NULL) {
        CIB_FOREACH (pair, set, "nvpair") {
            if (cib_has(pair, "name", name) &&
                (counts_true || !cib_true(cib_attribute(pair, "value"), false)))
                return true;
        }
    }
    return false;
}

static struct cib_dialect find_cib_dialect(const xmlNode *cib)
{
    static const char *const renamed[][2] = {
        {"fencing-enabled", "stonith-enabled"},
        {"fencing-watchdog-timeout", "stonith-watchdog-timeout"},
        {"stop-removed-resources", "stop-orphan-resources"}};
    const char *schema = cib_attribute(cib, "validate-with"),
               *features = cib_attribute(cib, "crm_feature_set");
    struct cib_dialect d = {schema ? schema : plain_dialect.schema,
                            features ? features : plain_dialect.features};
    CIB_FOREACH (state, cib_first(cib, "status"), "node_state") {
        d.has_membership_times |= cib_number(cib_attribute(state, "in_ccm"), 0) > 1;
    }
    /* The value true is the default, so a scheduler may overlook it. */
    for (size_t i = 0; i < G_N_ELEMENTS(renamed); i++)
        d.has_renamed_options |= has_cluster_option(cib, renamed[i][0], false) &&
                                 !has_cluster_option(cib, renamed[i][1], true);
    return d;
}

static bool does_scheduler_understand(struct cib_dialect d)
{
    g_autofree char *text = g_markup_printf_escaped(
        "<cib validate-with='%s' crm_feature_set='%s' admin_epoch='0' epoch='1' num_updates='0' "
        "have-quorum='1' dc-uuid='1'>"
        "<configuration><crm_config><cluster_property_set id='s'><nvpair id='p' name='%s' "
        "value='false'/></cluster_property_set></crm_config>"
        "<nodes><node id='1' uname='n' type='member'/></nodes>"
        "<resources><primitive id='r' class='ocf' provider='p' "
        "type='t'/></resources><constraints/></configuration>"
        "<status><node_state id='1' uname='n' in_ccm='%s' crmd='%s' join='member' "
        "expected='member'/></status></cib>",
        d.schema, d.features, d.has_renamed_options ? "fencing-enabled" : "stonith-enabled",
        d.has_membership_times ? "1700000000" : "true",
        d.has_membership_times ? "1700000000" : "online");
    xmlDoc *cib = NULL;
    struct transition *t =
        cib_parse(text, strlen(text), &cib) == 0 ? schedule_at_simulated_time(cib) : NULL;
    const bool starts = t && t->actions->len == 1;
    transition_destroy(t);
    xmlFreeDoc(cib);
    return starts;
}

static char *explain_foreign_dialect(struct cib_dialect d)
{
    /* These go into a message. */
    g_autofree char *schema =
        g_strcanon(g_strndup(d.schema, 40), G_CSET_a_2_z G_CSET_DIGITS ".-", '?');
    g_autofree char *features = g_strcanon(g_strndup(d.features, 20), G_CSET_DIGITS ".", '?');
    if (!does_scheduler_understand(plain_dialect))
        return g_strdup("Pacemaker's scheduler (crm_simulate) fails even on a minimal CIB; check "
                        "its installation");
    if (!does_scheduler_understand((struct cib_dialect){d.schema, plain_dialect.features}))
        return g_strdup_printf(
            g_str_has_prefix(schema, "pacemaker-") && strverscmp(schema, plain_dialect.schema) > 0
                ? "the schema %s is too new for the installed scheduler (crm_simulate)" USE_NEWER
                : "the installed scheduler (crm_simulate) does not support the schema %s; use a "
                  "machine "
                  "whose Pacemaker is as old as the cluster's",
            schema);
    if (!does_scheduler_understand((struct cib_dialect){d.schema, d.features}))
        return g_strdup_printf(
            "the feature set %s is too new for the installed scheduler (crm_simulate)" USE_NEWER,
            features);
    d.has_renamed_options = false;
    return g_strdup_printf("the files are too new for the installed scheduler (crm_simulate), "
                           "which would misread %s" USE_NEWER,
                           does_scheduler_understand(d) ? "options such as fencing-enabled"
                                                        : "the states of the nodes");
}

char *outlook_check_scheduler(const xmlNode *cib)
{
    g_autofree char *program = g_find_program_in_path("crm_simulate");
    const struct cib_dialect d = find_cib_dialect(cib);
    if (!program)
        return g_strdup(
            "Pacemaker's scheduler (crm_simulate) is not installed; install the package "
            "pacemaker-cli-utils (Debian, Ubuntu) or pacemaker-cli (RHEL, SUSE)");
    if (!does_scheduler_understand(d))
        return explain_foreign_dialect(d);
    struct transition *t = schedule_at_simulated_time(cib->doc);
    const bool has_answer = t != NULL;
    transition_destroy(t);
    return has_answer
               ? NULL
               : g_strdup("Pacemaker's scheduler (crm_simulate) gives no answer for this CIB; "
                          "'crm_verify --verbose --xml-file FILE' shows whether it is valid");
}
