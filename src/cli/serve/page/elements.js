/* SPDX-License-Identifier: MIT */

/* This file creates elements, and has the view that the address selects. Data from the cluster is always text, never HTML. */

const $ = id => document.getElementById(id);

/* ---- the view: #range=week&search=web&incident=17 ---- */

const RANGES = new Map([["hour", HOUR], ["day", DAY], ["week", 7 * DAY], ["month", 30 * DAY]]);
const view = {range: "day", isRangeChosen: false, search: ""};
const addressParameters = () => new URLSearchParams(location.hash.slice(1));

function readView() {
    const parameters = addressParameters();
    view.isRangeChosen = RANGES.has(parameters.get("range"));
    view.range = view.isRangeChosen ? parameters.get("range") : "day";
    view.search = parameters.get("search") ?? "";
}

/* Returns the address of this view with some changes. It has no incident or outage unless the changes name one. */
function addressWith(changes) {
    const parameters = addressParameters();
    for (const [name, value] of Object.entries({incident: null, outage: null, ...changes})) {
        if (value)
            parameters.set(name, value);
        else
            parameters.delete(name);
    }
    return `#${parameters.toString() || "range=auto"}`; // an empty fragment would scroll to the top
}

/* ---- elements ---- */

const STATE_LOOKS = {
    good: ["✓", "Online", "Up"],
    bad: ["✕", "Failed", "Down", "Unavailable", "Unreachable", "Partitioned"],
    off: ["○", "Offline"],
    busy: ["…"], // any other state
};
/* A state does not say whether it is meant. The service's problems do, by their effect on a group. */
const LOOK_OF_EFFECT = {down: "bad", pending: "busy"};
const lookOf = state => Object.keys(STATE_LOOKS).find(look => STATE_LOOKS[look].includes(state)) || "busy";
const lookOfObject = object => object.look ?? lookOf(object.state);
const isBad = object => lookOfObject(object) === "bad";

function element(tag, look, ...content) {
    const e = document.createElement(tag);
    e.className = look;
    e.append(...content.filter(Boolean));
    return e;
}

const nameOf = object => element("bdi", "name", object.name);
const weak = (...content) => element("span", "weak", ...content);

/* Lets the focus pass to the element with the same key when draw() replaces this one. */
function withKey(key, e) {
    e.dataset.key = key;
    return e;
}

const indexIn = (list, e) => [...list.children].findIndex(child => child.contains(e));
const placeOf = (e, list) => ({list, key: e.dataset.key, index: indexIn(list, e)});

/* Focuses any element, without adding it to the stops of the Tab key. */
function focusOn(e, options) {
    if (e.tabIndex < 0)
        e.tabIndex = -1;
    e.focus(options);
}

/* If the element is gone, the focus passes to its row, or else to its list. */
function restoreFocus({list, key, index}) {
    const row = list.children[index];
    const successor = list.querySelector(`[data-key="${CSS.escape(key)}"]`) ?? row?.querySelector(":is(a, button):not([tabindex='-1'])");
    focusOn(successor ?? row ?? list, {preventScroll: true});
}

function link(changes, look, ...content) {
    const a = withKey(JSON.stringify(changes), element("a", look, ...content));
    a.href = addressWith(changes);
    return a;
}

function stateOf(object, isOld = false) {
    const {state} = object, look = isOld ? "busy" : lookOfObject(object), symbol = element("span", "", STATE_LOOKS[look][0] + " ");
    symbol.ariaHidden = "true";
    return element("span", "state " + look, symbol, isOld ? `${state}?` : state);
}

function timeOf(ms, toText = timeText) {
    const time = element("time", "", toText(ms));
    time.dateTime = new Date(ms).toISOString();
    time.title = fullTimeText(ms);
    return time;
}

function setText(id, text) {
    if ($(id).textContent !== text)
        $(id).textContent = text;
}

/* ---- lists ---- */

const drawnFrom = new WeakMap();

/* Fills an element with one child for each item. Unchanged children stay, so that the user's selection and focus survive. */
function draw(id, items, toElement) {
    const parent = $(id), address = addressWith({});
    const focusPlace = parent.contains(document.activeElement) && placeOf(document.activeElement, parent);
    const unused = new Map([...parent.children].map(child => [drawnFrom.get(child), child]));
    const children = items.map(item => {
        const source = address + JSON.stringify(item);
        const child = unused.get(source) ?? (item.hiddenCount ? moreElement(item) : toElement(item));
        unused.delete(source);
        drawnFrom.set(child, source);
        return child;
    });
    const kept = new Set(children);
    [...parent.children].filter(child => !kept.has(child)).forEach(child => child.remove());
    children.forEach((child, index) => {
        if (parent.children[index] !== child)
            parent.insertBefore(child, parent.children[index] ?? null);
    });
    if (focusPlace && !parent.contains(document.activeElement))
        restoreFocus(focusPlace);
}

const MORE = 50;
const extraCounts = new Map(); // number of further items that the user has asked for, by the name of the list

/* Returns the first items of a list, converted, and an item for moreElement() if there are others. */
function firstOf(list, items, count, convert = item => item) {
    const shown = items.slice(0, count + (extraCounts.get(list) ?? 0)).map(convert);
    return shown.length < items.length ? [...shown, {list, hiddenCount: items.length - shown.length}] : shown;
}

function moreElement({list, hiddenCount}) {
    const text = hiddenCount > MORE ? `Show ${MORE} more of ${hiddenCount.toLocaleString("en")}` : `Show ${hiddenCount} more`;
    const button = withKey(`more ${list}`, element("button", "", text));
    button.onclick = () => showMore(list, button);
    return element("li", "more", button);
}

/* The first new row takes the button's place, and its focus. A list within a row is replaced together with that row. */
function showMore(name, button) {
    const list = button.closest("[id]"), path = [];
    for (let e = button.parentElement; e !== list; e = e.parentElement)
        path.unshift(indexIn(e.parentElement, e));
    extraCounts.set(name, (extraCounts.get(name) ?? 0) + MORE);
    document.dispatchEvent(new Event("redraw"));
    const row = path.reduce((e, index) => e.children[index] ?? e, list);
    focusOn(row.querySelector(":scope > a") ?? row);
}

function groupBy(items, keyOf) {
    const lists = new Map();
    for (const item of items) {
        const key = keyOf(item);
        if (!lists.has(key))
            lists.set(key, []);
        lists.get(key).push(item);
    }
    return lists;
}
