/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <libxml/parser.h>

#include "pacemaker-adapter/io/scheduler.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/assess.h"
#include "pacemaker-adapter/risk/old_data.h"
#include "pacemaker-adapter/risk/votes.h"

/* print_forecast VOTES EDITOR [MEMORY [ANSWERS [AGENT]]]: prints the forecast for the CIB on
 * standard input, with the names of the groups. VOTES is the output of corosync-quorumtool without
 * a quorum device, EDITOR the number of an enum risk_editor, and MEMORY the field "memory" of an
 * earlier output. ANSWERS are those of the fencer, and AGENT is a fence agent that only isolates. */

static uint32_t read_labelled_number(const char *text, const char *label)
{
    const char *at = strstr(text, label);
    return at ? (uint32_t)strtoul(at + strlen(label), NULL, 10) : 0;
}

static bool parse_votes(const char *text, struct votes *v)
{
    *v = (struct votes){.expected = read_labelled_number(text, "Expected votes:"),
                        .needed = read_labelled_number(text, "Quorum:"),
                        .is_two_node = strstr(text, "2Node") != NULL};
    g_auto(GStrv) lines = g_strsplit(text, "\n", MAX_VOTERS);
    for (char **line = lines, *rest; *line; line++) {
        const uint32_t id = (uint32_t)strtoul(*line, &rest, 10);
        if (id)
            v->voters[v->count++] =
                (struct voter){id, (uint32_t)strtoul(rest, NULL, 10), .is_member = true};
    }
    return v->needed > 0;
}

int main(int argc, char *argv[])
{
    xmlDoc *cib = xmlReadFd(0, NULL, NULL, XML_PARSE_NONET);
    struct cluster_snapshot snapshot = {.tree = xmlDocGetRootElement(cib),
                                        .objects = objects_create()};
    int64_t until;
    if (argc < 3 || !cib || cib_state_create(snapshot.tree, time(NULL), &snapshot.state) < 0)
        return 2;
    json_decref(report_state(snapshot.objects, snapshot.state, snapshot.tree, &snapshot.external, 0,
                             &until));
    json_auto_t *memory = json_must(json_loads(argc > 3 ? argv[3] : "{}", 0, NULL));
    old_data_update(memory, &snapshot, time(NULL));
    json_auto_t *answers = json_must(json_loads(argc > 4 ? argv[4] : "{}", 0, NULL));
    snapshot.external.isolating_agent = argc > 5 ? argv[5] : NULL;
    struct votes votes;
    json_auto_t *forecast =
        risk_assess(&(struct risk_question){.snapshot = &snapshot,
                                            .votes = parse_votes(argv[1], &votes) ? &votes : NULL,
                                            .memory = memory,
                                            .fencer_answers = answers,
                                            .editor = (enum risk_editor)strtol(argv[2], NULL, 10),
                                            .schedule = scheduler_run_blocking});
    json_object_set(forecast, "memory", memory);
    const json_t *groups = json_object_get(forecast, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        json_t *g = json_array_get(groups, i);
        json_set_text(g, "name",
                      objects_find(snapshot.objects, json_text_field(g, "id"))->group->id);
    }
    objects_destroy(snapshot.objects);
    cib_state_destroy(snapshot.state);
    xmlFreeDoc(cib);
    return !forecast || json_dumpf(forecast, stdout, 0) < 0;
}
