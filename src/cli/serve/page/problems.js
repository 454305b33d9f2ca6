/* SPDX-License-Identifier: MIT */

/* This file shows the problems of the status as cards, and the summary above them. */

const MAX_FINDINGS = 5;
const SEVERITIES = {critical: ["bad", "✕", "Critical"], warning: ["busy", "⚠", "Warning"], info: ["off", "○", "Note"]};

/* Whole minutes keep the text steady. */
function sinceText(time) {
    const age = now() - time;
    return `Since ${timeText(time)} (${age < MINUTE ? "less than a minute" : age < HOUR ? `${Math.floor(age / MINUTE)} min` : durationText(age)})`;
}

function problemElement(p) {
    const [look, symbol, word] = SEVERITIES[p.severity];
    const lines = (label, text) => text.split("\n").map((line, index) =>
        line && element("p", "", index === 0 && element("b", "", label), line));
    const affected = p.affects.filter(each => each.type === "group").map(each => each.name);
    const findings = [
        ...p.conditions.map(each => each.text).filter(text => !p.cause.includes(text) && !p.why.includes(text)),
        ...p.affects.filter(each => each.type !== "group").map(each => each.text)];
    const record = p.outage ? {kind: "outage", id: p.outage} : p.incidents.length > 0 && {kind: "incident", id: p.incidents[0]};
    return element("li", `card problem ${p.severity}`,
        element("div", "row", element("span", `state ${look}`, `${symbol} ${word}`), weak(p.since)),
        element("h3", "", p.summary),
        ...lines("Why: ", p.why), ...findings.slice(0, MAX_FINDINGS).map(text => element("p", "name", text)),
        findings.length > MAX_FINDINGS && element("p", "weak", `and ${findings.length - MAX_FINDINGS} more`),
        ...lines("At the next failure: ", p.forecast ?? ""),
        ...lines("What to do: ", p.advice),
        affected.length > 0 && element("p", "", element("b", "", "Affects: "), shortListText([...new Set(affected)], 12)),
        record && element("p", "", incidentLink(record, "", `Open ${record.kind} ${record.id}`)));
}

function showProblems({status: {problems}, search}) {
    const namesOf = p => [p.name, ...p.affects.map(each => each.name), ...p.conditions.flatMap(each => [each.subject, each.node])];
    const wanted = problems.filter(p => search.finds(namesOf(p), p.severity, p.summary, p.why, ...p.affects.map(each => each.text)));
    $("problems").hidden = problems.length === 0;
    setText("problems-title", wanted.length < problems.length ? `Problems: ${wanted.length} of ${problems.length} match` : "Problems");
    draw("problem-list", firstOf("problems", wanted, 6, p => ({...p, since: p.since && sinceText(Date.parse(p.since))})), problemElement);
}

function showSummary(status, isStale) {
    const {problems, silence} = status;
    const count = problems.filter(p => p.severity !== "info").length, noteCount = problems.length - count;
    const [look, symbol] = problems.some(p => p.severity === "critical") ? SEVERITIES.critical
        : count || isStale ? SEVERITIES.warning : noteCount ? SEVERITIES.info : ["good", "✓"];
    const verdict = `${symbol} ` +
        ([count && countText(count, "problem"), noteCount && countText(noteCount, "note")].filter(Boolean).join(", ") ||
            (isStale ? "State unknown" : "No problems"));
    const lack = status.journals?.lacks_only_leader ? "No ClusPort leader" : "No quorum";
    const quorum = status.corosync_wait ? "Corosync is waiting" : {true: "Quorum OK", false: lack}[status.quorate] || "Quorum unknown";
    const share = (objects, state, noun) => `${objects.filter(o => o.state === state).length.toLocaleString("en")} of ` +
        `${countText(objects.length, noun)} ${state.toLowerCase()}`;
    if (!isStale)
        document.title = `${verdict} – ${status.cluster}`;
    setText("cluster", status.cluster);
    setText("verdict", verdict);
    $("verdict").className = look;
    setText("quorum", ` · ${quorum}${isStale && !status.stale ? " (last known)" : ""}`);
    $("quorum").className = status.quorate && !status.corosync_wait ? "" : look;
    setText("counts", `${share(status.nodes, "Up", "node")} · ${share(status.groups, "Online", "group")}${isStale ? " (last known)" : ""}`);
    setText("silence", silence ? `⚠ Messages are silenced until ${timeText(Date.parse(silence.until))}, by ${silence.by}` +
        `${silence.reason ? ` ("${silence.reason}")` : ""}. To end that: clusport-notify silence off` : "");
}
