/* SPDX-License-Identifier: MIT */

/* This file shows the latest single events, if the user has opened their list. */

function originOf(actor, isOneMachine) {
    const reason = actor?.reason === "failover" && isOneMachine ? "restart" : actor?.reason || "";
    return actor?.user ? `${reason} by ${actor.user}` : reason;
}

function eventElement(e, isOneMachine) {
    const [object, change] = e.kind.split(".");
    const what = change !== "state" || typeof e.new !== "string" ? [change]
        : typeof e.old === "string" ? [stateOf({state: e.old}), " → ", stateOf({state: e.new})] : [stateOf({state: e.new})];
    return element("li", "entry",
        timeOf(Date.parse(e.time), momentText),
        element("span", "", nameOf(e), " ", weak(object)),
        element("span", "", ...what),
        weak(e.detail || originOf(e.actor, isOneMachine)));
}

function showEvents({status, record, search}) {
    const isWanted = e => search.finds([e.name, e.group, ...search.namesOfGroup(e.id)], e.kind, e.detail);
    const wanted = $("events").open ? record.events.filter(isWanted).reverse() : [];
    draw("event-list", wanted, e => eventElement(e, status.nodes.length === 1));
    setText("no-events",
        record.errors.events ? `✕ The events cannot be read. ${record.errors.events}`
        : !record.hasEvents ? "Reading the events …"
        : wanted.length ? ""
        : !search.isEmpty ? `None of the latest ${MAX_EVENTS} events matches the search.`
        : "The journal has no event of a node, group or resource.");
}
