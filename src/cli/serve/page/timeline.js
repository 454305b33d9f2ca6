/* SPDX-License-Identifier: MIT */

/* This file shows the nodes and groups, each with its present state and its bar. */

const MARK_WIDTH = 30, TICK_WIDTH = 70; // least distances in pixels
const FIRST_GROUPS = 20;
const TICK_STEPS = [
    MINUTE, 2 * MINUTE, 5 * MINUTE, 10 * MINUTE, 20 * MINUTE, HOUR, 3 * HOUR, 6 * HOUR, 12 * HOUR,
    DAY, 2 * DAY, 5 * DAY, 10 * DAY,
];

const percentOf = position => `${100 * position / BAR_UNITS}%`;

/* ---- bars ---- */

/* One element shows all runs of a look, so a bar with thousands of incidents has no more elements than one with a few. */
function layerElement([look, runs]) {
    const layer = element("div", `layer is-${look}`);
    const corners = runs.map(run => run.map(percentOf))
        .map(([left, right]) => `${left} 100%, ${left} 0, ${right} 0, ${right} 100%`);
    layer.style.clipPath = `polygon(${corners.join()})`;
    layer.title = BAR_LOOKS[look];
    return layer;
}

function markElement({left, right, count, incident: i}, index, marks) {
    const mark = incidentLink(i, i.planned ? "mark planned" : "mark",
        element("span", "", symbolOf(i) + (count > 99 ? "99+" : count > 1 ? count : "")));
    mark.style.left = percentOf(left);
    mark.style.width = `calc(${percentOf(right - left)} + .75rem)`;
    mark.title = mark.ariaLabel = `${momentText(i.time.from)} ${i.name}: ${whatOf(i)}, ${lengthOf(i)}. ${whyOf(i)}` +
        (count > 1 ? ` (the worst of ${count})` : "");
    mark.tabIndex = index === marks.length - 1 ? 0 : -1;
    return mark;
}

function barElement({layers, marks}) {
    const unknown = element("div", "layer is-unknown");
    unknown.title = BAR_LOOKS.gap;
    const bar = element("div", "bar", unknown, ...layers.map(layerElement), ...marks.map(markElement));
    bar.onkeydown = event => {
        const next = {ArrowLeft: event.target.previousSibling, ArrowRight: event.target.nextSibling}[event.key];
        if (next?.href && !event.altKey)
            next.focus();
    };
    return bar;
}

/* Returns the labels of round local times. */
function ticksOf(period, width) {
    const length = period.to - period.from, ticks = [];
    const step = TICK_STEPS.find(each => each / length * width >= TICK_WIDTH) ?? length;
    const offsetAt = time => new Date(time).getTimezoneOffset() * MINUTE;
    for (let local = Math.ceil((period.from - offsetAt(period.from)) / step) * step; ; local += step) {
        const time = local + offsetAt(local), isMidnight = local % DAY === 0;
        if (!((period.to - time) / length * width >= TICK_WIDTH + 10))
            return [...ticks, {text: "now"}];
        ticks.push({left: positionOf(time, period), text: isMidnight ? dayText(time) : minuteText(time)});
    }
}

function tickElement({left, text}) {
    const tick = element("span", "", text);
    if (left !== undefined)
        tick.style.left = percentOf(left);
    return tick;
}

/* ---- rows ---- */

function chipElement(o, isStale) {
    return withKey(`chip ${o.name}`, element("li", "", nameOf(o), " ", weak(o.type), " ", stateOf(o, isStale)));
}

function laneElement({object: o, bar, resources, isStale}) {
    const noted = [o, ...resources ?? []].filter(each => each.detail && !isBad(each));
    return withKey(o.id, element("li", "lane",
        element("div", "row",
            element("span", "", element("b", "", nameOf(o)), " ", weak(o.owner && `on ${o.owner}`), " ",
                o.at_risk && element("span", "badge busy", "⚠ at risk")),
            stateOf(o, isStale)),
        barElement(bar),
        resources?.length > 0 &&
            element("ul", "chips", ...resources.map(r => r.hiddenCount ? moreElement(r) : chipElement(r, isStale))),
        ...noted.map(each => element("p", "weak", each !== o && `${each.name}: `, each.detail))));
}

/* Returns the objects with those first that need attention. */
function byUrgency(objects, isDisturbed = () => false) {
    const rankOf = o => isBad(o) || isDisturbed(o) ? 0 : lookOfObject(o) === "busy" ? 1 : o.at_risk ? 2 : 3;
    return [...objects].sort((a, b) => rankOf(a) - rankOf(b));
}

/* Returns the groups. Those that a problem keeps from serving have its `look`, and its time as `since`.
 * The forecast finds no node for a group that is down either, but `clusport check` calls only one that runs "at risk". */
function withEffects({groups, problems}) {
    const effects = new Map(problems.flatMap(p =>
        p.affects.filter(each => each.down).map(each => [each.name, {look: LOOK_OF_EFFECT[each.effect], since: p.since}])));
    return groups.map(g => ({...g, ...effects.get(g.name), at_risk: g.at_risk && !g.down && !effects.has(g.name)}));
}

function showTimeline({status, record, period, gaps, incidents, outages, resourcesOf, incidentsOf, search, isStale}) {
    const width = Math.max($("node-axis").clientWidth, 1), outagesOf = groupBy(outages, outage => outage.name);
    const laneOf = (object, own = [], resources) => {
        const stretches = stretchesOf({state: object.state, incidents: own, changes: record.changes.get(object.id) ?? [],
            changesFrom: record.changesFrom, gaps});
        if (object.look === "bad" && !ongoingOf(own) && !isStale) // a group that has never started has no incident
            stretches.push({from: Date.parse(object.since) || period.to, to: Infinity, look: "down"});
        /* Without the incidents the gaps are unknown too, so no time may look healthy. */
        const layers = record.hasIncidents ? layersOf(stretches, period) : [];
        return {object, resources, isStale, bar: {layers, marks: marksOf(own, period, MARK_WIDTH / width * BAR_UNITS)}};
    };
    const wantedResources = g => (resourcesOf.get(g.name) ?? []).filter(r => search.findsResource(g, r));
    const isWanted = ({name, state}) => search.finds([name], state);
    const isShutDown = n => isBad(n) && ongoingOf(outagesOf.get(n.name))?.planned;
    const allNodes = byUrgency(status.nodes.map(n => isShutDown(n) ? {...n, look: "off"} : n));
    const nodes = allNodes.filter(isWanted);
    const wantedGroups = withEffects(status).filter(g => search.findsGroup(g));
    /* If not all groups fit, those with the latest incidents are shown. Otherwise they keep their places. */
    const lastIncidentOf = g => incidentsOf.get(g.id)?.at(-1).time.from ?? 0;
    if (wantedGroups.length > FIRST_GROUPS)
        wantedGroups.sort((a, b) => lastIncidentOf(b) - lastIncidentOf(a));
    const groups = byUrgency(wantedGroups, g => ongoingOf(incidentsOf.get(g.id)));

    const shown = period.to - period.from;
    const ranges = [...RANGES].map(([range, length]) => ({range, isShown: length === shown}));
    draw("ranges", ranges, rangeElement);
    for (const id of ["node-axis", "group-axis"])
        draw(id, ticksOf(period, width), tickElement);
    draw("node-states", firstOf("node states", allNodes, 8, ({name, state, look}) => ({name, state, look, isStale})),
        n => chipElement(n, n.isStale));
    draw("node-list", firstOf("nodes", nodes, 16, n => laneOf(n, outagesOf.get(n.name))), laneElement);
    draw("network-list",
        firstOf("networks", status.networks.filter(isWanted), 8, n => ({...n, type: "network", isStale})),
        n => chipElement(n, n.isStale));
    draw("group-list", firstOf("groups", groups, FIRST_GROUPS, g =>
        laneOf(g, incidentsOf.get(g.id), firstOf(g.id, byUrgency(wantedResources(g)), 8))), laneElement);
    $("no-groups").hidden = status.groups.length > 0 || isStale;
    setText("timeline-note", timelineNote(record, nodes.length + groups.length, incidents.length));
}

function timelineNote(record, laneCount, incidentCount) {
    if (laneCount === 0)
        return "No node, group or resource matches the search.";
    if (record.errors.changes)
        return `✕ The bars have only incidents, because events cannot be read. ${record.errors.changes}`;
    if (record.changesFrom === Infinity || !record.hasIncidents)
        return "Reading the past …";
    return incidentCount >= 10000 ? "The cluster keeps the newest 10,000 incidents; older ones have no mark." : "";
}

function rangeElement({range, isShown}) {
    const a = link({range}, "", range[0].toUpperCase() + range.slice(1));
    if (isShown)
        a.ariaCurrent = "true";
    return a;
}

function showLegend() {
    const looks = ["online", "down", "partial", "planned", "offline", "gap"];
    $("legend").append(
        ...looks.map(look => element("li", "", element("span", `swatch is-${look}`), BAR_LOOKS[look])),
        element("li", "", element("span", "bad", "▼"), " Incident"), element("li", "", "◇ Planned incident"));
}
