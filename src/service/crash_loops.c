/* SPDX-License-Identifier: MIT */
#include "service/crash_loops.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "incident/archive.h"

/* Returns NULL if out of memory. */
static json_t *make_crash_loop_condition(const struct group *g, const struct incident *i)
{
    char since[RFC3339_SIZE];
    _cleanup_free_ char *text = text_format("%s keeps failing%s%s", g->o.name,
                                            i->summary ? ": " : "", i->summary ? i->summary : "");
    /* The group serves at the moment, so the remedy has no command that would stop it. */
    const char *remedy = "Fix the cause of the failures. This ends after a minute without one.";
    return json_pack("{s:s, s:s, s:n, s:s, s:s, s:s, s:I}", "kind", "crash-loop", "group",
                     g->o.name, "node", "text", text, "time", rfc3339_format_ms(i->began_ns, since),
                     "remedy", remedy, "incident", (json_int_t)i->id);
}

static int add_crash_loop_condition(const struct model *m, const char *note, json_t *forecast)
{
    _cleanup_(incident_freep) struct incident *i = NULL;
    const int r = incident_decode_note(note, &i);
    if (r < 0)
        return r == -ENOMEM ? r : 0;
    const struct group *g = i->is_outage ? NULL : model_group(m, i->object_id);
    if (!g || !i->note.is_repeated || i->is_planned)
        return 0;
    if (!json_object_get(forecast, "conditions") &&
        json_object_set_new(forecast, "conditions", json_array()) < 0)
        return -ENOMEM;
    json_t *conditions = json_object_get(forecast, "conditions");
    return json_array_append_new(conditions, make_crash_loop_condition(g, i)) < 0 ? -ENOMEM : 0;
}

int crash_loops_add_conditions(const struct model *m, json_t *forecast)
{
    const struct map *notes = model_notes(m);
    for (struct map_entry *e = map_first(notes); e; e = map_next(notes, e)) {
        /* A lost node opens an incident for each of its groups, and none of them need be parsed. */
        if (strncmp(e->key, NOTE_INCIDENT, strlen(NOTE_INCIDENT)) != 0 ||
            !strstr(e->value, "\"repeated\":true"))
            continue;
        if (add_crash_loop_condition(m, e->value, forecast) < 0)
            return -ENOMEM;
    }
    return 0;
}
