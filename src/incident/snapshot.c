/* SPDX-License-Identifier: MIT */
#include "model/snapshot.h"

#include <errno.h>
#include <string.h>

#include "incident/archive.h"

/* An incident is open for a reader of events from its incident.began to its incident.ended. Every
 * node has its note for that time. */

static void snapshot_append_incident(struct snapshot *s, const char *note)
{
    _cleanup_(incident_freep) struct incident *i = NULL;
    _cleanup_(property_table_fini) struct property_table values = {0};
    const int r = incident_decode_note(note, &i);
    snapshot_check(s, r == -EBADMSG ? 0 : r); /* the tracker drops a damaged note too */
    if (r < 0 || i->is_outage || !i->summary || !incident_is_announced(i))
        return;
    const struct object *group = model_object(s->m, OBJECT_GROUP, i->object_id);
    if (!group || !snapshot_wants(s, CHANGE_INCIDENT_BEGAN, group))
        return;
    snapshot_check(s, incident_to_properties(i, false, &values));
    snapshot_append_table(
        s, group, (struct change){.kind = CHANGE_INCIDENT_BEGAN, .detail = i->summary}, &values);
}

void snapshot_append_incidents(struct snapshot *s)
{
    const struct map *notes = model_notes(s->m);
    if (!snapshot_wants(s, CHANGE_INCIDENT_BEGAN, NULL))
        return;
    for (struct map_entry *e = map_first(notes); e && s->result == 0; e = map_next(notes, e))
        if (strncmp(e->key, NOTE_INCIDENT, strlen(NOTE_INCIDENT)) == 0)
            snapshot_append_incident(s, e->value);
}
