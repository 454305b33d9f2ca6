/* SPDX-License-Identifier: MIT */
"use strict";

/* This file writes times, durations and counts for people. */

const SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR;
const CLOCK = {hour: "2-digit", minute: "2-digit", hourCycle: "h23"}, DATE = {month: "short", day: "numeric"};
const formatOf = options => new Intl.DateTimeFormat(undefined, options).format;
const minuteText = formatOf(CLOCK), dayText = formatOf(DATE);
const secondText = formatOf({...CLOCK, second: "2-digit"});
const stepTimeText = formatOf({...CLOCK, second: "2-digit", fractionalSecondDigits: 3});
const momentText = formatOf({...DATE, ...CLOCK, second: "2-digit"});
const fullTimeText = formatOf({year: "numeric", ...DATE, ...CLOCK, second: "2-digit", timeZoneName: "short"});

const timeText = ms => new Date(ms).toDateString() === new Date().toDateString() ? secondText(ms) : momentText(ms);

/* The service writes UTC; this page shows the browser's local time. */
const withLocalTimes = text => text.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC/g, (all, day, time) => {
    const ms = Date.parse(`${day}T${time}Z`);
    return Number.isNaN(ms) ? all : timeText(ms);
});

function durationText(ms) {
    const inTwoUnits = (large, largeName, small, smallName) => {
        const rest = Math.floor(ms % large / small);
        return `${Math.floor(ms / large)} ${largeName}` + (rest ? ` ${rest} ${smallName}` : "");
    };
    if (ms < SECOND)
        return `${Math.max(0, Math.round(ms))} ms`;
    if (ms < MINUTE)
        return `${(ms / SECOND).toFixed(ms < 10 * SECOND ? 1 : 0)} s`;
    if (ms < HOUR)
        return inTwoUnits(MINUTE, "min", SECOND, "s");
    return ms < DAY ? inTwoUnits(HOUR, "h", MINUTE, "min") : inTwoUnits(DAY, "d", HOUR, "h");
}

const countText = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

function shortListText(items, most = 6) {
    const rest = items.length - most;
    return items.slice(0, most).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
