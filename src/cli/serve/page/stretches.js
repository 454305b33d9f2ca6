/* SPDX-License-Identifier: MIT */

/* This file computes what a bar shows. A stretch is {from, to, look}. A time without a stretch is unknown. */

/* Where stretches overlap, the later look of this table covers the earlier one. */
const BAR_LOOKS = {
    online: "Online or up",
    offline: "Offline",
    gap: "No record",
    partial: "Partly online or changing",
    planned: "Planned or paused",
    down: "Down",
};
const LOOK_OF_STATE = {Online: "online", Up: "online", Offline: "offline", Paused: "planned", Failed: "down", Down: "down"};
const BAR_UNITS = 1000, NARROWEST = 4; // a bar's width, and that of the shortest disturbance

const barLookOf = state => state ? LOOK_OF_STATE[state] ?? "partial" : "gap";
const hasRecovered = incident => !["ongoing", "offline", "deleted", "superseded"].includes(incident.outcome);

function lookOfIncident(incident) {
    if (incident.planned)
        return "planned";
    return incident.downtime_ms > 0 && incident.count <= 1 ? "down" : "partial"; // a crash loop runs between its failures
}

/* Returns the stretches of a group or node, from its present `state`, its `incidents`, and its `changes`, which are complete
 * from `changesFrom` on. Nothing is known in the `gaps`. */
function stretchesOf({state, incidents, changes, changesFrom, gaps}) {
    const stretches = gaps.map(gap => ({...gap, look: "gap"}));
    const known = changes.filter(change => change.time >= changesFrom);
    let from = changesFrom, isJustAdded = false;
    for (const change of [...known, {time: Infinity, old: state}]) {
        const isBeforeFirstJoin = isJustAdded && change.old === "Down" && change.time < Infinity; // that is no outage
        const isShutDown = change.old === "Down" &&
            incidents.findLast(i => i.time.from < change.time && i.time.to > from)?.planned;
        if (change.old && !isBeforeFirstJoin)
            stretches.push({from, to: change.time, look: isShutDown ? "planned" : barLookOf(change.old)});
        isJustAdded = !change.old;
        from = change.time;
    }
    /* Before the changes only incidents tell. Each stop is one, but a start is not. */
    const isOfflineAtFirstChange = (known.length ? known[0].old : state) === "Offline";
    incidents.forEach((incident, index) => {
        const next = incidents[index + 1]?.time.from ?? Infinity;
        const after = {from: incident.time.to, to: Math.min(next, changesFrom)};
        stretches.push({...incident.time, look: lookOfIncident(incident)});
        if (hasRecovered(incident))
            stretches.push({...after, look: "online"});
        else if (incident.outcome !== "superseded" && next >= changesFrom && isOfflineAtFirstChange)
            stretches.push({...after, look: "offline"});
    });
    return stretches.filter(s => s.from <= s.to && s.from < Infinity);
}

const positionOf = (time, period) =>
    Math.round(Math.min(Math.max((time - period.from) / (period.to - period.from), 0), 1) * BAR_UNITS);

/* Returns [look, runs] for each look that occurs. A run is [left, right] in BAR_UNITS, so their number is bounded. */
function layersOf(stretches, period) {
    const visible = stretches.filter(s => s.to >= period.from).sort((a, b) => a.from - b.from);
    const byLook = groupBy(visible, s => s.look);
    return Object.keys(BAR_LOOKS).filter(look => byLook.has(look)).map(look => {
        const width = ["online", "offline"].includes(look) ? 0 : NARROWEST, runs = [];
        for (const s of byLook.get(look)) {
            const left = Math.min(positionOf(s.from, period), BAR_UNITS - width);
            const right = Math.max(positionOf(s.to, period), left + width), last = runs.at(-1);
            if (last && left <= last[1])
                last[1] = Math.max(last[1], right);
            else
                runs.push([left, right]);
        }
        return [look, runs];
    });
}

/* Returns the marks of a bar, at least `distance` units apart. One that stands for several incidents leads to the worst. */
function marksOf(incidents, period, distance) {
    const isWorse = (a, b) => (b.planned - a.planned || !a.ended - !b.ended || a.downtime_ms - b.downtime_ms) >= 0;
    const marks = [];
    for (const incident of incidents) {
        const left = positionOf(incident.time.from, period);
        if (!marks.length || left - marks.at(-1).left >= distance)
            marks.push({left, count: 0, incident});
        const mark = marks.at(-1);
        mark.count++;
        mark.right = positionOf(incident.time.to, period);
        if (isWorse(incident, mark.incident))
            mark.incident = incident;
    }
    return marks;
}
