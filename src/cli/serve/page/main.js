/* SPDX-License-Identifier: MIT */

/* This file keeps the page current. The status decides whether the connection works, independently of the events. */

const PAUSE = 200, RETRY = 2 * SECOND, CHECK = 10 * SECOND;
const REST = 5; // the pause after a refresh is this many times its duration, so a large cluster leaves the CPU idle
const SHORTEST_PERIOD = 2 * MINUTE;
const MARGIN = 1.03; // a bar begins a little before the record, to show that nothing is cut off
const CORE_GROUP = "Cluster Group";

let lastStatus = null, record = null, isConnected = false;
let lastAnswer = null, lastTrusted = null; // times of the last status, and of the last one with quorum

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
    const incidents = record.since("incident", period.from), isStale = lastStatus.stale || !isConnected;
    const lastKnown = lastTrusted ?? (Date.parse(record.events.at(-1)?.time) || 0);
    return {
        status: lastStatus, record, period, incidents, isStale,
        outages: record.since("outage", period.from),
        gaps: isStale ? [...record.gaps, {from: lastKnown, to: Infinity}] : record.gaps,
        incidentsOf: groupBy(incidents, i => i.group_id),
        resourcesOf: groupBy(lastStatus.resources, r => r.group),
    };
}

function showAll() {
    if (!record)
        return;
    noteServingGroups(lastStatus);
    const cluster = describeCluster();
    showSummary(lastStatus, isConnected);
    showProblems(lastStatus.problems);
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
        const status = await readJson("status", {}, 5 * SECOND);
        const isOther = status.revision < lastStatus?.revision || status.cluster !== lastStatus?.cluster;
        lastStatus = withoutEmptyCoreGroup(status);
        lastAnswer = now();
        lastTrusted = status.stale ? lastTrusted : lastAnswer;
        isConnected = true;
        updateRecord(isOther);
        updateOpenIncident(record);
        setText("connection", "");
    } catch (error) {
        isConnected = false;
        idlePause = RETRY;
        document.title = "✕ No connection – ClusPort";
        setText("connection", `✕ ${error.message} ` +
            (lastAnswer ? `This was the state at ${timeText(lastAnswer)}. ` : "") + "The page reconnects automatically.");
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
    $("search").value = addressParameters().get("search") ?? "";
    if (isConnected && record.length < RANGES.get(view.range))
        updateRecord(true);
    updateOpenIncident(record);
    showAll();
}

let opener = null; // the link that has opened the dialog; it may have been drawn again when that closes

function closeIncident() {
    if (opened)
        location.hash = addressWith({});
    if (opener)
        findByKey($(opener.list), opener.key)?.focus();
    opener = null;
}

document.querySelector("main").onclick = ({target}) => {
    const a = target.closest("ul[id] a, ol[id] a");
    opener = a && {list: a.closest("[id]").id, key: a.dataset.key};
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
