/* SPDX-License-Identifier: MIT */

/* This file shows what needs attention: the cards of problems and of risks, and the summary above them. */

/* ---- problems ---- */

let failures = new Map(); // details of the failed resources, by id

/* A resource that is started again stays a problem until it is online. */
function failuresOf(resources) {
    const failed = resources.filter(r => isBad(r) || (failures.has(r.id) && lookOf(r.state) === "busy"));
    failures = new Map(failed.map(r => [r.id, r.detail || failures.get(r.id) || ""]));
    return failed.map(r => ({...r, kind: "Resource", detail: failures.get(r.id)}));
}

function problemsOfCluster(status) {
    return [
        status.quorate === false && {state: status.journals?.lacks_only_leader ? "No leader" : "No quorum",
            detail: "ClusPort accepts no requests on this node. States with a \"?\" are the last known ones."},
        status.journals?.away && {state: "Away", detail: status.journals.away},
        status.warning && {state: "Warning", detail: status.warning},
    ].filter(Boolean).map(p => ({...p, kind: "Cluster", name: status.cluster}));
}

function problemsOf({status, incidentsOf}) {
    const failed = failuresOf(status.resources), groupsOfFailed = new Set(failed.map(r => r.group));
    const others = (kind, objects, isProblem = isBad) => objects.filter(isProblem).map(o => ({...o, kind}));
    /* A start or a planned move in progress is no problem. Where the health is unknown, only an incident tells. */
    const isInterrupted = g => {
        const incident = ongoingOf(incidentsOf.get(g.id));
        const isHurt = g.health === "unknown" ? g.down || (incident && g.state !== "Online") : ["down", "degraded"].includes(g.health);
        return isHurt && (g.state !== "Pending" || g.down || (incident && !incident.planned));
    };
    return [
        ...problemsOfCluster(status), ...others("Node", status.nodes), ...failed,
        ...others("Group", status.groups, g => (isBad(g) || isInterrupted(g)) && !groupsOfFailed.has(g.name)),
        ...others("Network", status.networks), ...others("Network interface", status.interfaces)];
}

/* Returns the other objects that a problem affects, as strings. */
function affectedBy(p, incident, {status, incidents, resourcesOf}) {
    const withState = o => `${o.name} (${o.state})`, withOutcome = i => `${i.name} (${whatOf(i)})`;
    if (p.kind === "Node") {
        const hit = incident ? incidents.filter(i => isHitBy(incident, i)) : [];
        const stuck = status.groups.filter(g => g.owner === p.name && g.state !== "Offline" && !hit.some(i => i.group_id === g.id));
        return [...hit.map(withOutcome), ...stuck.map(withState)];
    }
    if (p.kind === "Network")
        return status.interfaces.filter(each => each.network === p.name && isBad(each)).map(withState);
    if (p.kind === "Network interface")
        return status.networks.filter(n => n.name === p.network && isBad(n)).map(withState);
    if (p.kind === "Cluster")
        return [];
    const sameCause = incident ? incidents.filter(i =>
        i.id !== incident.id && (i.cause_id === incident.cause_id || i.caused_by === incident.id)) : [];
    return [
        ...status.groups.filter(g => g.name === p.group && g.state !== "Online").map(g => `group ${withState(g)}`),
        ...(resourcesOf.get(p.group ?? p.name) ?? []).filter(r => r.id !== p.id && r.state !== "Online").map(withState),
        ...sameCause.map(i => `group ${withOutcome(i)}`)];
}

/* Returns since when a problem exists, as far as the record tells. */
function sinceOf(p, group, incident, {record, period, lastTrusted}) {
    if (p.kind === "Cluster")
        return p.state === "No quorum" && lastTrusted ? `Last seen with quorum at ${timeText(lastTrusted)}` : "";
    // Whole minutes keep the text steady.
    const agoText = time => now() - time < MINUTE ? "less than a minute"
        : now() - time < HOUR ? `${Math.floor((now() - time) / MINUTE)} min` : durationText(now() - time);
    const time = incident?.time.from ?? record.changes.get(p.id)?.at(-1)?.time ??
        (Date.parse(record.events.filter(e => e.id === p.id && e.kind === "resource.state").at(-1)?.time) ||
            record.changes.get(group?.id)?.at(-1)?.time);
    if (time)
        return `Since ${timeText(time)} (${agoText(time)})`;
    const nextHour = Math.ceil(period.from / HOUR) * HOUR; // keeps the text steady
    return record.changesFrom < Infinity ? `Since before ${momentText(Math.max(record.changesFrom, nextHour))}` : "";
}

function describeProblem(p, cluster) {
    const group = p.kind === "Group" ? p : cluster.status.groups.find(g => g.name === p.group);
    const incident = ongoingOf(p.kind === "Node" ? cluster.outages.filter(o => o.name === p.name) : cluster.incidentsOf.get(group?.id));
    return {
        ...p,
        state: p.kind === "Group" && !isBad(p) && {down: "Down", degraded: "Degraded"}[p.health] || p.state,
        detail: p.detail || (incident ? whyOf(incident) : p.down ?? ""),
        since: sinceOf(p, group, incident, cluster),
        affected: shortListText(affectedBy(p, incident, cluster)),
        incident: incident && {kind: incident.kind, id: incident.id},
    };
}

function problemElement(p) {
    const where = [p.kind, p.group && `in ${p.group}`, p.owner && `on ${p.owner}`].filter(Boolean).join(" ");
    return element("li", "card problem",
        element("div", "row", element("h3", "", nameOf(p), " ", weak(where)), stateOf(p.state)),
        ...withLocalTimes(p.detail).split("; ").map(part => part && element("p", "", part)),
        p.affected && element("p", "", element("b", "", "Also affected: "), p.affected),
        p.since && element("p", "row", element("b", "", p.since),
            p.incident && incidentLink(p.incident, "", `Open ${p.incident.kind} ${p.incident.id}`)));
}

function showProblems(problems, cluster) {
    const wanted = problems.filter(p => isWanted(p.name, p.group, p.owner, p.type, p.state, p.detail));
    $("problems").hidden = problems.length === 0;
    setText("problems-title", wanted.length < problems.length ? `Problems: ${wanted.length} of ${problems.length} match` : "Problems");
    draw("problem-list", firstOf("problems", wanted, 6, p => describeProblem(p, cluster)), problemElement);
}

/* ---- risks ---- */

function reasonElement({node, text, time, remedy}) {
    return element("p", "", node && element("b", "", `${node}: `), text, " ", time && timeOf(Date.parse(time), momentText), " ",
        remedy && element("code", "", remedy));
}

function riskElement({name, where, state, summary, reasons}) {
    return element("li", "card risk",
        element("div", "row", element("h3", "", nameOf({name}), " ", weak(where)), element("span", "state busy", `⚠ ${state}`)),
        summary && element("p", "", summary), ...reasons.map(reasonElement));
}

/* `check` has the reasons. It is null until it is read; a single machine has none. */
function showRisks(status, check) {
    const {state = "current", detail} = status.forecast ?? {};
    const cards = status.groups.filter(g => g.at_risk && isWanted(g.name, g.owner, "at risk")).map(g => {
        const fate = check?.groups.find(each => each.id === g.id && each.at_risk);
        return {name: g.name, summary: g.risk,
            where: g.down ? "is down already" : `would not survive the loss of ${fate?.node ?? "its node"}`,
            state: state === "current" ? "At risk" : "At risk (outdated)", reasons: fate?.reasons ?? []};
    });
    const all = firstOf("risks", cards, 4);
    if (status.forecast && check?.warnings.length)
        all.push({name: status.cluster, where: "Cluster", state: "Warning", reasons: check.warnings});
    if (state !== "current")
        all.push({name: "Forecast", state, summary: detail, reasons: []});
    $("risks").hidden = all.length === 0;
    draw("risk-list", all, riskElement);
}

/* ---- the summary ---- */

function showSummary(status, problemCount, isConnected) {
    const riskCount = status.groups.filter(g => g.at_risk).length;
    const cautions = [status.maintenance && "maintenance mode", riskCount && `${countText(riskCount, "group")} at risk`].filter(Boolean);
    const look = problemCount ? "bad" : cautions.length || !isConnected ? "busy" : "good";
    const verdict = `${{bad: "✕", busy: "⚠", good: "✓"}[look]} ` +
        [problemCount ? countText(problemCount, "problem") : "No problems", ...cautions].join(", ");
    const lack = status.journals?.lacks_only_leader ? "without a ClusPort leader" : "without quorum";
    const quorum = {true: "with quorum", false: lack}[status.quorate] || "quorum unknown";
    const share = (objects, state, noun) => `${objects.filter(o => o.state === state).length.toLocaleString("en")} of ` +
        `${countText(objects.length, noun)} ${state.toLowerCase()}`;
    if (isConnected)
        document.title = `${verdict} – ${status.cluster}`;
    setText("cluster", status.cluster);
    setText("summary", `${verdict}, ${quorum}${isConnected ? "" : " (last known)"}`);
    $("summary").className = `state ${look}`;
    setText("counts", `${share(status.nodes, "Up", "node")} · ${share(status.groups, "Online", "group")}`);
    setText("maintenance", status.maintenance ? "⚠ Maintenance mode: Pacemaker starts, stops and monitors no resource, so nothing " +
        "fails over. To end it: clusport cluster maintenance off" : "");
}
