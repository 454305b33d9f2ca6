/* SPDX-License-Identifier: MIT */

/* This file reads from `clusport serve`. A browser has six connections to a server for all of its tabs, so no request stays open
 * to wait for events: six tabs would leave none for the status. */

const PATIENCE = 4 * SECOND; // for a short answer; the server waits up to 3 seconds for the service

let clockOffset = 0;

/* Returns the server's time, because the record has that one and the browser's clock may be wrong. */
function now() {
    return Date.now() + clockOffset;
}

/* The header has whole seconds and is some time under way, so a small difference means nothing. */
function learnClock(response) {
    const offset = Date.parse(response.headers.get("Date")) - Date.now();
    clockOffset = Math.abs(offset) > 5 * SECOND ? offset : 0;
}

/* A proxy may have the page at any path. fetch() refuses a relative address if that of the page has a password. */
function apiAddress(route, parameters) {
    const query = Object.entries(parameters).map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&");
    return `${location.origin}${location.pathname.replace(/\/?$/, "/")}api/v1/${route}${query && "?"}${query}`;
}

const timeParameter = ms => new Date(ms).toISOString();

/* Throws an error that says who is away. After a timeout that is the service, if the server answers what it knows itself. */
async function blameSilence(signal) {
    const isServerThere = signal.reason?.name === "TimeoutError" &&
        await fetch(apiAddress("openapi.json", {}), {method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(PATIENCE / 2)})
            .then(response => response.ok, () => false);
    throw new Error(isServerThere ? NO_ANSWER : "No connection to clusport serve.");
}

/* What tells the present must not time out in the browser's queue, behind the long reads of tabs that load. */
async function request(route, parameters, signal, priority) {
    const response = await fetch(apiAddress(route, parameters), {signal, priority}).catch(() => blameSilence(signal));
    if (response.ok)
        return response;
    if (response.status === 401)
        throw new Error("The password is no longer accepted; load the page again.");
    const refusal = await response.json().catch(() => null);
    if (!refusal?.error)
        throw new Error(`No connection to clusport serve (HTTP ${response.status}).`); // a proxy has answered
    throw Object.assign(new Error(sentenceOf(refusal.error)), {isGone: response.status === 410, next: refusal.next});
}

const SENTENCES = new Set(["advice", "cause", "detail", "summary", "text", "why"]); // the fields that can have a time in their text

const parseAnswer = text =>
    JSON.parse(text, (field, value) => SENTENCES.has(field) && typeof value === "string" ? withLocalTimes(value) : value);

async function readJson(route, parameters = {}, timeout = MINUTE) {
    const signal = AbortSignal.timeout(timeout);
    const response = await request(route, parameters, signal, route === "status" ? "high" : "low");
    if (route === "status")
        learnClock(response);
    return response.text().then(parseAnswer).catch(() => blameSilence(signal));
}

/* Returns "incidents" and "gaps". `kind` is "incident", or "outage" for those of nodes. Times become numbers. */
async function readIncidents(kind, parameters) {
    const answer = await readJson("incidents", kind === "outage" ? {...parameters, outages: 1} : parameters);
    const timesOf = each => ({from: each.began ? Date.parse(each.began) : 0, to: each.ended ? Date.parse(each.ended) : Infinity});
    return {
        incidents: answer.incidents.map(i => ({...i, kind, name: i.group ?? i.node, time: timesOf(i)})),
        gaps: (answer.gaps ?? []).map(timesOf),
    };
}

function parseMessage(text) {
    const field = name => text.split("\n").find(line => line.startsWith(`${name}: `))?.slice(name.length + 2);
    return {
        type: field("event") ?? (field("data") ? "change" : "bookmark"),
        revision: parseInt(field("id")), // the id is REVISION@HISTORY; NaN without one
        data: parseAnswer(field("data") ?? "null"),
    };
}

/* Passes server-sent events to `take` until that returns true, which it must at "caught-up". Unlike EventSource it also passes
 * those that have only an id, which tell how far the stream has come. */
async function readStream(parameters, signal, take, priority = "low") {
    const response = await request("events", {...parameters, follow: 0}, signal, priority);
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = "";;) {
        const {value, done} = await reader.read().catch(() => blameSilence(signal));
        if (done)
            throw new Error("The stream of events has ended.");
        const texts = (rest + value).split("\n\n");
        rest = texts.pop();
        if (texts.some(text => take(parseMessage(text))))
            return reader.cancel();
    }
}

/* Passes the stored events up to a revision to `take`, until that returns true. It gets null in place of events that are no
 * longer stored. */
async function readStoredEvents(parameters, lastRevision, signal, take) {
    for (let since = parameters.since; since !== null;) {
        const start = {...parameters, since};
        since = null;
        await readStream(start, signal, ({type, data, revision}) => {
            if (type === "lost")
                since = data.lost?.last ?? null;
            const hasEnough = type === "change" && revision <= lastRevision && take(data) === true;
            return hasEnough || since !== null || revision >= lastRevision;
        }).catch(error => {
            if (!error.next)
                throw error;
            since = error.next;
        });
        if (since !== null)
            take(null);
    }
}
