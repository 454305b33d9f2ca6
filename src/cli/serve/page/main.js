/* SPDX-License-Identifier: MIT */

/* This file keeps the page current. It is so only while the status can be read, and the events say that nothing is stale. */

const PAUSE = 200, RETRY = 2 * SECOND, CHECK = 10 * SECOND;
const REST = 5; // the pause after a refresh is this many times its duration, so a large cluster leaves the CPU idle
const SHORTEST_PERIOD = 2 * MINUTE;
const MARGIN = 1.03; // a bar begins a little before the record, to show that nothing is cut off
const CORE_GROUP = "Cluster Group";

let lastStatus = null, record = null;
let statusDoubt = ""; // why `lastStatus` may be old; only a new status ends that
let lastTrusted = null; // time of the last status that was beyond doubt

/* Returns why the page does not show the present, or "". */
const findDoubt = () => record?.doubt || statusDoubt;

/* ---- drawing ---- */

/* Returns the time that is shown. Unless the user has chosen a range, a short record fills it. */
function choosePeriod() {
    const to = now(), whole = {from: to - RANGES.get(view.range), to};
    if (view.isRangeChosen)
        return whole;
    const length = Math.max((to - record.knownFrom(whole.from)) * MARGIN, SHORTEST_PERIOD);
    return {from: Math.max(whole.from, to - length), to};
}

/* Returns all that the parts of the page show, for the time that is chosen. */
function describeCluster() {
    const period = choosePeriod();
    const incidents = record.since("incident", period.from), isStale = findDoubt() !== "";
    const lastKnown = lastTrusted ?? (Date.parse(record.events.at(-1)?.time) || 0);
    const resourcesOf = groupBy(lastStatus.resources, r => r.group);
    const outages = record.since("outage", period.from);
    return {
        status: lastStatus, record, period, incidents, outages, resourcesOf, isStale,
        gaps: isStale ? [...record.gaps, {from: lastKnown, to: Infinity}] : record.gaps,
        incidentsOf: groupBy(incidents, i => i.group_id),
        search: new Search(view.search, lastStatus, {incidents, outages, resourcesOf, record}),
    };
}

/* The dialog covers the page, so it has the same banner. */
function showDoubt(doubt) {
    const text = doubt && `✕ ${doubt} ` + (lastTrusted ? `This is the last known state, which was current at ${timeText(lastTrusted)}. ` : "") +
        "The page keeps trying.";
    setText("connection", text);
    setText("incident-doubt", text || doubtOfOpenIncident());
    if (doubt)
        document.title = `✕ Not current – ${lastStatus?.cluster ?? "ClusPort"}`;
}

function showAll() {
    showDoubt(findDoubt());
    if (!record || record.doubt === null)
        return;
    noteServingGroups(lastStatus);
    const cluster = describeCluster();
    showSummary(lastStatus, cluster.isStale);
    showProblems(cluster);
    showTimeline(cluster);
    showIncidents(cluster, lastStatus.problems.some(p => p.severity === "critical"));
    showEvents(cluster);
    showOpenIncident(record);
}

/* ---- reading ---- */

let timer = 0, pause = PAUSE, idlePause = RETRY, isReading = false, isDue = false;

function refreshIn(ms) {
    clearTimeout(timer);
    timer = setTimeout(refresh, ms);
}

/* Any number of events lead to one refresh. A few more follow it, because outages and forecasts arrive without an event. */
function refreshSoon() {
    statusDoubt = findDoubt(); // a doubt of the record outlasts its end, until the status is read again
    if (!isDue && !isReading)
        refreshIn(pause);
    isDue = true;
    idlePause = SECOND;
}

/* Starts a new record if the present one does not cover the chosen time, or belongs to another history. */
function updateRecord(mustStartOver) {
    const length = RANGES.get(view.range);
    if (mustStartOver || !record || record.isObsolete || record.length < length) {
        record?.close();
        record = new ClusterRecord(length, lastStatus.revision, refreshSoon, showAll);
    }
    record.update();
}

/* Like `clusport status`, the page hides the core group while it is empty, and so always Offline. */
function withoutEmptyCoreGroup(status) {
    const isUsed = status.resources.some(r => r.group === CORE_GROUP);
    return {...status, groups: status.groups.filter(g => isUsed || g.name !== CORE_GROUP)};
}

async function refresh() {
    const began = performance.now();
    isReading = true;
    isDue = false;
    try {
        const doubtBefore = record?.doubt, status = await readJson("status", {}, 5 * SECOND);
        const isOther = status.revision < lastStatus?.revision || status.cluster !== lastStatus?.cluster;
        lastStatus = withoutEmptyCoreGroup(status);
        statusDoubt = record?.doubt || doubtBefore || (status.stale ? staleText(status.stale_reason) : "");
        if (!statusDoubt && record?.doubt === "")
            lastTrusted = now();
        updateRecord(isOther);
    } catch (error) {
        statusDoubt = error.message;
        idlePause = RETRY;
    }
    isReading = false;
    pause = Math.min(Math.max(PAUSE, REST * (performance.now() - began)), RETRY);
    refreshIn(isDue ? pause : idlePause);
    idlePause = Math.min(2 * idlePause, CHECK);
    showAll();
}

/* ---- the user ---- */

function followAddress() {
    readView();
    $("search").value = view.search;
    if (record && !findDoubt() && record.length < RANGES.get(view.range))
        updateRecord(true);
    updateOpenIncident(record);
    showAll();
}

let opener = null; // the place of the link that has opened the dialog; it may have been drawn again when that closes

/* The dialog has one entry in the browser's history, and leaves none. */
function closeIncident() {
    if (opened) {
        opened = null;
        history.replaceState(null, "", addressWith({}));
        if (opener)
            history.back();
    }
    if (opener)
        restoreFocus(opener);
    opener = null;
}

document.querySelector("main").onclick = ({target}) => {
    const a = target.closest("ul[id] a, ol[id] a");
    opener = a && placeOf(a, a.closest("[id]"));
};
$("incident").onclick = event => {
    const a = event.target.closest("a");
    if (a && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
        event.preventDefault();
        location.replace(a.href);
    }
};
$("search").oninput = () => {
    history.replaceState(null, "", addressWith({search: $("search").value}));
    readView();
    showAll();
};
document.onkeydown = event => {
    if (event.key === "/" && event.target !== $("search") && !opened) {
        event.preventDefault();
        $("search").focus();
    }
};
$("close").onclick = () => $("incident").close();
$("incident").onclose = closeIncident;
$("events").ontoggle = window.onresize = showAll;
document.addEventListener("redraw", showAll);
window.onhashchange = followAddress;

showLegend();
followAddress();
refresh();
setInterval(() => updateOpenIncident(record).then(() => showDoubt(findDoubt())), SECOND); // the time of an ongoing one runs on
