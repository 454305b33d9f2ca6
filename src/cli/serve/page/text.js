/* SPDX-License-Identifier: MIT */
"use strict";

/* This file writes times, durations, counts and errors for people. */

const SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR;
const CLOCK = {hour: "2-digit", minute: "2-digit", hourCycle: "h23"}, DATE = {month: "short", day: "numeric"};
const formatOf = options => new Intl.DateTimeFormat(undefined, options).format;
const minuteText = formatOf(CLOCK), dayText = formatOf(DATE);
const secondText = formatOf({...CLOCK, second: "2-digit"});
const stepTimeText = formatOf({...CLOCK, second: "2-digit", fractionalSecondDigits: 3});
const momentText = formatOf({...DATE, ...CLOCK, second: "2-digit"});
const fullTimeText = formatOf({year: "numeric", ...DATE, ...CLOCK, second: "2-digit", timeZoneName: "short"});

const timeText = ms => new Date(ms).toDateString() === new Date().toDateString() ? secondText(ms) : momentText(ms);

/* The service writes times into its sentences in the zone of its machine, as text_time() does. */
const SERVICE_TIME = /(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) (?:UTC|([+-]\d\d)(\d\d))/g;
const withLocalTimes = sentence => sentence.replace(SERVICE_TIME, (all, date, clock, hours = "+00", minutes = "00") => {
    const ms = Date.parse(`${date}T${clock}${hours}:${minutes}`);
    return isNaN(ms) ? all : momentText(ms);
});

/* Gives the same text as duration_text() of the command line. */
function durationText(ms) {
    const tenths = Math.round(ms / 100), seconds = Math.max(0, Math.round(ms / SECOND));
    const minutes = Math.floor(seconds / 60), hours = Math.floor(minutes / 60);
    if (ms > 0 && tenths < 100)
        return ms < 100 ? `${Math.round(ms)} ms` : `${(tenths / 10).toFixed(1)} s`;
    if (minutes < 60)
        return seconds < 120 ? `${seconds} s` : `${minutes} min ${seconds % 60} s`;
    return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/* Gives both bounds only if they differ much, as downtime_text() of the command line does. */
const downtimeText = (least, most) =>
    durationText(least) + (most - least > Math.max(least / 4, SECOND) ? ` to ${durationText(most)}` : "");

const countText = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

function shortListText(items, most = 6) {
    const rest = items.length - most;
    return items.slice(0, most).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}

/* Returns an error of the API as a sentence, without the code that it has for programmers. */
const sentenceOf = error => error[0].toUpperCase() + error.slice(1).replace(/ \(error \d+\)$/, "").replace(/[^.?]$/, "$&.");

const NO_ANSWER = "The cluster service does not answer.";
/* These are the reasons of the event port.stale, in the words of describe_staleness() of the command line. */
const STALE_TEXTS = {
    "disconnected": NO_ANSWER,
    "no-answer": NO_ANSWER,
    "no-quorum": "This node has no quorum or no ClusPort leader.",
    "journal-failed": "This node cannot write its journal.",
    "journal-stalled": "A write to the journal does not end.",
    "corosync-waits": "Corosync is waiting.",
    "checking": "Some resources have yet to be checked.",
    "behind": "This node has yet to get the latest changes.",
};
const staleText = reason => STALE_TEXTS[reason] ?? "The cluster service does not know the present state.";
