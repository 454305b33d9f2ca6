/* SPDX-License-Identifier: MIT */

/* This file shows the list of incidents, and one incident with its steps. The outage of a node is shown in the same way. */

const SHORTEST_WAIT = 100; // a shorter time between two steps gets no row
const REREAD = 5 * SECOND; // the pause between two reads of what the dialog shows, once all of that has ended
const OPERATIONS = ["fence", "stop", "start", "promote", "demote"];
const LOOK_OF_STEP = {fail: "down", fence: "down", notice: "partial", wait: "partial", start: "online", promote: "online", gap: "gap",
    record: "offline"};

const incidentLink = (i, look, ...content) => link({[i.kind]: i.id}, look, ...content);
const ongoingOf = incidents => incidents?.find(i => !i.ended);
const symbolOf = i => i.planned ? "◇" : "▼";
const maxDowntimeOf = i => Math.max(i.max_downtime_ms ?? 0, i.downtime_ms);
const downtimeOf = i => downtimeText(i.downtime_ms, maxDowntimeOf(i)) + (i.has_gap ? "?" : "");
const lengthOf = i => i.migrated ? `took ${durationText(i.duration_ms)}` : `${downtimeOf(i)} down`;
const whyOf = i => (i.planned ? "planned: " : "") + (i.summary ?? "") + (i.reason ? ` (“${i.reason}”)` : "");

let servingGroups = new Map(); // by id, the word for a group that serves during an incident
const isServing = i => !i.ended && servingGroups.has(i.group_id);
const isMigrating = i => isServing(i) && servingGroups.get(i.group_id) === "migrating";

function noteServingGroups(status) {
    servingGroups = new Map(status.groups.filter(g => g.migrating || g.health === "degraded")
        .map(g => [g.id, g.migrating ? "migrating" : "degraded"]));
}

function whatOf(i) {
    if (i.kind === "outage")
        return i.ended ? "node was down" : "node is down";
    const way = i.from && i.to && i.from !== i.to && `${i.from} → ${i.to}`;
    const ways = {moved: i.migrated ? `migrated live: ${way}` : way, promoted: `promoted: ${way}`};
    const outcome = way && ways[i.outcome] || (isServing(i) ? servingGroups.get(i.group_id) : i.outcome);
    return outcome + (i.count > 1 ? ` (${i.count}×)` : "");
}

const isHitBy = (outage, i) => outage.affected.includes(i.id);

/* ---- the list ---- */

function incidentElement(i) {
    const isRenamed = i.presentName && i.presentName !== i.name;
    return element("li", "", incidentLink(i, "entry",
        element("span", "", element("span", i.planned ? "off" : "bad", symbolOf(i)), " ", timeOf(i.time.from, momentText)),
        element("span", "", element("b", "", nameOf(i)), " ", isRenamed && weak("now ", nameOf({name: i.presentName}))),
        element("span", i.ended ? "" : i.planned || isMigrating(i) ? "state busy" : "state bad", whatOf(i)),
        weak(i.ended && (maxDowntimeOf(i) > 0 || i.has_gap) && lengthOf(i)),
        element("span", "name", whyOf(i))));
}

/* Returns why the list may lack incidents, or "". The first request may take long. */
function doubtOfIncidents({errors, lateSince, hasIncidents}, search) {
    const error = errors.incidents || (search.isIncomplete && errors.sought);
    return error ? `✕ The incidents cannot be read. ${error}`
        : hasIncidents && lateSince.incidents ? `✕ This list may be old: the request of ${timeText(lateSince.incidents)} has no answer yet.`
        : "";
}

function showIncidents({status, record, gaps, incidents, outages, search}, hasProblems) {
    const wanted = [...incidents, ...outages].filter(i => search.findsIncident(i))
        .sort((a, b) => !b.ended - !a.ended || b.time.from - a.time.from);
    const ofGroups = wanted.filter(i => i.kind === "incident"), outageCount = wanted.length - ofGroups.length;
    const withPresentName = i => ({...i, presentName: status.groups.find(g => g.id === i.group_id)?.name});
    draw("incident-list", firstOf("incidents", wanted, 15, withPresentName), incidentElement);
    setText("incident-totals", wanted.length === 0 ? "" : `Last ${view.range}: ${countText(ofGroups.length, "incident")}, ` +
        `${ofGroups.filter(i => !i.planned).length.toLocaleString("en")} unplanned` +
        (outageCount ? `; ${countText(outageCount, "node outage")}` : ""));
    const doubt = doubtOfIncidents(record, search);
    setText("incidents-doubt", doubt);
    setText("no-incidents",
        doubt ? ""
        : !record.hasIncidents || search.isIncomplete ? "Reading the incidents …"
        : gaps.some(gap => gap.to === Infinity) ? "There is no record of the present, so incidents may be missing."
        : wanted.length ? ""
        : !search.isEmpty ? `No incident of the last ${view.range} matches the search.`
        : hasProblems ? `The problems above have no incident in the last ${view.range}. The single events tell more.`
        : `No incident is recorded for the last ${view.range}.`);
}

/* ---- one incident ---- */

/* Returns the steps, and the waits for operations. Steps may overlap. */
function stepsWithWaits(i) {
    // The group of a crash loop runs between its failures, so those times are no waits.
    if (i.count > 1 || i.steps_left_out)
        return i.steps;
    const rows = [];
    let covered = 0;
    for (const step of i.steps) {
        const object = OPERATIONS.includes(step.kind) && (step.kind === "fence" ? step.node : step.resource);
        if (object && step.offset_ms - covered >= SHORTEST_WAIT)
            rows.push({kind: "between", offset_ms: covered, duration_ms: step.offset_ms - covered,
                text: step.migration ? `live migration of ${object}` : `waited for the cluster to ${step.kind} ${object}`});
        rows.push(step);
        if (step.kind !== "record")
            covered = Math.max(covered, step.offset_ms + step.duration_ms);
    }
    return rows.sort((a, b) => a.offset_ms - b.offset_ms); // a wait precedes what a node has recorded during it
}

function waterfallElement(i) {
    const steps = stepsWithWaits(i), total = Math.max(1, i.duration_ms, ...steps.map(step => step.offset_ms + step.duration_ms));
    return element("ol", "rows", ...steps.map(step => {
        const look = step.kind === "between" ? "offline" : LOOK_OF_STEP[step.kind] ?? "planned";
        const span = element("span", `span is-${look}`);
        span.style.left = `min(${100 * Math.max(0, step.offset_ms) / total}%, 100% - 4px)`;
        span.style.width = `${100 * Math.max(0, step.duration_ms + Math.min(0, step.offset_ms)) / total}%`;
        const place = `${step.migration ? "to" : "on"} ${step.node}`;
        const notes = [step.node && !step.text.includes(step.node) && place, step.estimated && "(estimated)"];
        return element("li", "step",
            timeOf(i.time.from + step.offset_ms, stepTimeText),
            element("span", step.kind === "between" ? "off" : "",
                element("bdi", "", step.text), " ", weak(notes.filter(Boolean).join(" "))),
            element("span", "weak took", step.duration_ms > 0 && durationText(step.duration_ms)),
            element("span", "track", span));
    }));
}

function factsElement(i) {
    const facts = {
        Began: fullTimeText(i.time.from),
        Ended: i.ended ? timeText(i.time.to) : "not yet",
        Took: i.migrated && durationText(i.duration_ms),
        Down: !i.migrated && downtimeOf(i) + (i.ended ? "" : isServing(i) ? "; it serves now" : " so far"),
        Cause: i.cause,
        By: i.by,
    };
    return element("dl", "facts", ...Object.entries(facts).map(([name, value]) =>
        value && element("div", "", element("dt", "weak", name), element("dd", "", value))));
}

const lackOfAccount = i => ["node-lost", "unknown"].includes(i.cause) && {
    awaited: `${i.name} has not reported yet what it saw itself.`,
    missing: `The record that ${i.name} keeps was missing or damaged.`,
    none: `The record that ${i.name} keeps shows no reason.`,
}[i.account];

/* Returns the lines of advice that the problem of this record has now. `clusport why` prints the same. */
function presentAdviceOf(i, problems) {
    const problem = (!i.ended || i.count > 1) && problems.find(p => i.kind === "outage" ? p.outage === i.id : p.incidents.includes(i.id));
    return problem ? problem.advice.split("\n").filter(Boolean) : [];
}

function incidentBody({incident: i, related, successor, earlier, later, problems}) {
    const advice = presentAdviceOf(i, problems), state = i.ended || advice.length === 0 ? i.advice : i.detail;
    return [
        element("p", "name", whyOf(i)),
        lackOfAccount(i) && element("p", "weak name", lackOfAccount(i)),
        factsElement(i),
        i.has_gap && element("p", "busy", "A part of this time has no record, so the downtime is uncertain."),
        state && element("p", "card warning", element("b", "", i.ended ? "Advice at that time: " : "Now: "), state),
        advice.length > 0 && element("div", "card warning",
            ...advice.map((line, index) => element("p", "", index === 0 && element("b", "", "What to do: "), line))),
        i.caused_by && element("p", "", "It followed from ", link({incident: i.caused_by}, "", `incident ${i.caused_by}`), "."),
        i.supersedes && element("p", "", "It superseded ", link({incident: i.supersedes}, "", `incident ${i.supersedes}`), "."),
        i.outcome === "superseded" && element("p", "busy", "The group did not recover. It got worse, in ",
            successor ? incidentLink(successor, "", `incident ${successor.id}`) : "a later incident", "."),
        element("div", "", element("h3", "", "Steps"), waterfallElement(i),
            i.steps_left_out > 0 && element("p", "weak", `${countText(i.steps_left_out, "more step")} not kept`)),
        related.length > 0 && element("div", "",
            element("h3", "", i.kind === "outage" ? "Affected groups" : "Other groups affected by the same cause"),
            element("ol", "rows", ...firstOf(`${i.kind} ${i.id}`, related, MORE)
                .map(each => each.hiddenCount ? moreElement(each) : incidentElement(each)))),
        element("p", "row",
            element("span", "", earlier && incidentLink(earlier, "", `← Earlier ${i.kind} of `, nameOf(i))),
            element("span", "", later && incidentLink(later, "", `Later ${i.kind} of `, nameOf(i), " →"))),
    ].filter(Boolean);
}

async function readWithRelated(kind, id) {
    const [incident] = /^[1-9]\d{0,14}$/.test(id) ? (await readIncidents(kind, {id})).incidents : [];
    if (!incident)
        return {error: `The cluster has no such ${kind}. It keeps the newest 10,000.`, isMissing: true};
    const around = (from, to, more) =>
        readIncidents("incident", {since: timeParameter(from), until: timeParameter(Math.min(to, now() + MINUTE)), steps: 0, ...more})
            .then(answer => answer.incidents);
    const {from, to} = incident.time;
    if (kind === "outage")
        return {incident, related: (await around(from - HOUR, to + MINUTE)).filter(i => isHitBy(incident, i))};
    const others = await around(from - MINUTE, Math.min(to + MINUTE, from + HOUR));
    const later = incident.outcome === "superseded" ? await around(from, to + MINUTE, {name: incident.group_id}) : [];
    return {
        incident,
        related: others.filter(i => i.cause_id === incident.cause_id && i.id !== incident.id),
        successor: later.find(i => i.supersedes === incident.id),
    };
}

let opened = null; // what the dialog shows: `kind` and `id`, and the result of readWithRelated() or `error` once it is read

/* An incident can change after its end, as when a lost node reports what it saw. Those that it lists can outlast it. */
function needsReading({kind, id, incident, related, isMissing, readAt}, record) {
    if (isMissing)
        return record?.incidents[kind].has(Number(id));
    return !incident || ongoingOf([incident, ...related]) || performance.now() - readAt >= REREAD;
}

/* Opens the incident that the address names and keeps it current, or closes the dialog. */
async function updateOpenIncident(record) {
    const parameters = addressParameters(), kind = ["incident", "outage"].find(name => parameters.has(name));
    if (!kind) {
        opened = null;
        $("incident").close();
        return;
    }
    const id = parameters.get(kind);
    if (opened?.kind !== kind || opened.id !== id)
        opened = {kind, id};
    const mine = opened;
    if (!mine.isReading && needsReading(mine, record)) {
        Object.assign(mine, {isReading: true, askedAt: performance.now()});
        showOpenIncident(record);
        const result = await readWithRelated(kind, id).catch(error => ({error: error.message}));
        Object.assign(mine, {error: null, isMissing: false, isReading: false, readAt: performance.now()}, result);
    }
    showOpenIncident(record);
}

/* Returns why the dialog may not show the present, or "". */
function doubtOfOpenIncident() {
    const isLate = opened?.isReading && performance.now() - opened.askedAt > PATIENCE;
    const doubt = opened?.error ?? (isLate && "The request has no answer yet.");
    return opened?.incident && doubt ? `✕ This is the last known state. ${doubt}` : "";
}

function showOpenIncident(record) {
    if (!opened)
        return;
    const {kind, id, incident, related, successor, error} = opened;
    setText("incident-title", `${kind === "outage" ? "Outage" : "Incident"} ${id}` +
        (incident ? ` · ${incident.name}: ${whatOf(incident)}` : ""));
    if (incident) {
        const own = (record?.since(kind, 0) ?? []).filter(i => (i.group_id ?? i.name) === (incident.group_id ?? incident.name));
        const earlier = own.filter(i => i.id < incident.id).at(-1), later = own.find(i => i.id > incident.id);
        const parts = incidentBody({incident, related, successor, earlier, later, problems: lastStatus?.problems ?? []});
        draw("incident-body", parts.map((part, index) => ({index, markup: part.outerHTML})), ({index}) => parts[index]);
    } else {
        draw("incident-body", [error ?? "Reading …"], text => element("p", "", text));
    }
    if (!$("incident").open)
        $("incident").showModal();
}
