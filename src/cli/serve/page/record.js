/* SPDX-License-Identifier: MIT */

/* The record is what the page knows of the past. It is read once for the time that is shown, and then only extended. */

const STATE_KINDS = ["node.added", "node.state", "group.added", "group.state", "network.state", "netinterface.state"];
const EVENT_KINDS = "quorum.state,cluster.*,node.*,group.*,resource.*,network.*,netinterface.*,incident.*";
const MAX_EVENTS = 100;
const POLL = SECOND; // the pause between two requests for new events
/* An incident is stored when its cause is known, which can take half a minute. For an outage no event tells that. */
const OVERLAP = {incident: 10 * SECOND, outage: MINUTE};

class ClusterRecord {
    incidents = {incident: new Map(), outage: new Map()}; // by id
    gaps = [];
    hasIncidents = false;
    changes = new Map(); // changes of state by the object's id, oldest first
    changesFrom = Infinity; // time from which `changes` is complete
    events = []; // the latest ones, oldest first
    hasEvents = false;
    errors = {incidents: "", changes: ""};
    lateSince = {}; // for each part whose request is overdue, the time of that request
    doubt = null; // why the present is unknown, or ""; null until the first request for new events has ended
    isObsolete = false; // the cluster has another history now, or events were lost

    #abort = new AbortController();
    #running = new Set();
    #unreadFrom;
    #firstRevision;
    #lastRevision;
    #history = null;
    #sought = null; // the resource that the user searches for: its `name`, the `ids` of its incidents, and `unreadFrom`

    /* Changes up to the revision are read from the journal, and later ones as they happen. `onEvent` is called when the cluster
     * has changed, and `onRead` when the record has more. */
    constructor(length, revision, onEvent, onRead) {
        Object.assign(this, {length, onEvent, onRead});
        this.#firstRevision = this.#lastRevision = revision;
        this.#unreadFrom = {incident: now() - length, outage: now() - length};
    }

    close() {
        this.#abort.abort();
    }

    /* Reads what is new or still missing. A part that fails is tried again by the next call. */
    update() {
        this.#runOnce("live", () => this.#follow());
        this.#runOnce("incidents", () => this.#readNewIncidents());
        if (this.changesFrom === Infinity)
            this.#runOnce("changes", () => this.#readStoredChanges());
        if (!this.hasEvents)
            this.#runOnce("events", () => this.#readLatestEvents());
        this.#updateSought();
    }

    /* Returns the ids of the incidents in which a resource took part, or null until they are read. Only their steps tell that, so
     * the service has to search. The record keeps them current until it is asked for another name, or for none. */
    incidentsOfResource(name) {
        if (name !== this.#sought?.name) {
            this.#sought = name ? {name, ids: null, unreadFrom: now() - this.length} : null;
            this.#updateSought();
        }
        return this.#sought?.ids ?? null;
    }

    /* Returns the incidents or outages of which a part lies after a time, oldest first. */
    since(kind, from) {
        return [...this.incidents[kind].values()].filter(i => i.time.to >= from).sort((a, b) => a.time.from - b.time.from);
    }

    /* Returns when the part of the record after a time begins, or that time until it is read. */
    knownFrom(from) {
        if (this.changesFrom === Infinity || !this.hasIncidents)
            return from;
        const oldest = Object.keys(this.incidents).map(kind => this.since(kind, from)[0]);
        return Math.min(this.changesFrom, ...oldest.filter(Boolean).map(i => i.time.from));
    }

    async #runOnce(name, read) {
        if (this.#running.has(name))
            return;
        this.#running.add(name);
        const began = now(), timer = setTimeout(() => {
            this.lateSince[name] = began;
            this.onRead();
        }, PATIENCE);
        this.errors[name] = await read().then(() => "", error => error.message);
        clearTimeout(timer);
        delete this.lateSince[name];
        this.#running.delete(name);
        this.onRead();
    }

    async #readNewIncidents() {
        for (const [kind, known] of Object.entries(this.incidents)) {
            const from = this.#unreadFrom[kind];
            this.#unreadFrom[kind] = now() - OVERLAP[kind];
            const answer = await readIncidents(kind, {since: timeParameter(from), steps: 0}).catch(error => {
                this.#unreadFrom[kind] = Math.min(from, this.#unreadFrom[kind]);
                throw error;
            });
            for (const i of answer.incidents)
                known.set(i.id, i);
            for (const i of known.values())
                if (i.time.to < now() - this.length)
                    known.delete(i.id);
            // A gap without an end is in each answer for as long as it lasts.
            const isKept = gap => gap.to < Infinity && !answer.gaps.some(other => other.from === gap.from);
            this.gaps = [...this.gaps.filter(isKept), ...answer.gaps];
        }
        this.hasIncidents = true;
    }

    #updateSought() {
        if (this.#sought)
            this.#runOnce("sought", () => this.#readSoughtIncidents());
    }

    /* The user may choose another name during a request. */
    async #readSoughtIncidents() {
        for (let sought = null; this.#sought && sought !== this.#sought;) {
            sought = this.#sought;
            const began = now();
            const {incidents} = await readIncidents("incident", {name: sought.name, since: timeParameter(sought.unreadFrom), steps: 0});
            sought.ids = new Set([...sought.ids ?? [], ...incidents.map(i => i.id)]);
            sought.unreadFrom = began - MINUTE; // an incident is stored only when its cause is known
        }
    }

    /* Returns the time of the journal's oldest change. Before it, the lack of an event proves nothing. */
    async #readJournalBegin() {
        let time = now();
        await readStoredEvents({since: 0}, this.#firstRevision, this.#abort.signal, e => {
            time = e ? Date.parse(e.time) : time;
            return e !== null;
        });
        return time;
    }

    async #readStoredChanges() {
        const begin = await this.#readJournalBegin(), stored = [];
        let from = Math.max(begin, now() - this.length), hasLost = false;
        const parameters = {filter: STATE_KINDS.join(), since: from === begin ? 0 : timeParameter(from)};
        await readStoredEvents(parameters, this.#firstRevision, this.#abort.signal, e => {
            if (e && hasLost)
                from = Date.parse(e.time);
            hasLost = !e && stored.length > 0; // a loss before the journal's begin is expected
            if (e)
                stored.push(changeOfEvent(e));
        });
        this.changes = groupBy([...stored, ...[...this.changes.values()].flat()], change => change.id);
        this.changesFrom = hasLost ? now() : from;
    }

    /* Looks further and further back, because any number of other changes may follow the last event of interest. */
    async #readLatestEvents() {
        const older = [];
        for (let last = this.#firstRevision, count = 500; last > 0 && older.length < MAX_EVENTS; last -= count, count *= 4) {
            const found = [];
            await readStoredEvents({filter: EVENT_KINDS, since: Math.max(0, last - count)}, last, this.#abort.signal, e => {
                if (e && found.push(e) > MAX_EVENTS)
                    found.shift();
            });
            older.unshift(...found);
        }
        this.events = [...older, ...this.events].slice(-MAX_EVENTS);
        this.hasEvents = true;
    }

    async #follow() {
        while (!this.isObsolete && !this.#abort.signal.aborted) {
            const doubt = await this.#readNewEvents().catch(error => error.message), isNews = doubt !== this.doubt;
            this.doubt = doubt;
            if (isNews || this.isObsolete) {
                this.onEvent();
                this.onRead();
            }
            await new Promise(done => setTimeout(done, POLL));
        }
    }

    /* Returns why the node's states are not current, or "". A stale port says so in each answer. */
    async #readNewEvents() {
        const since = this.#lastRevision + (this.#history ? `@${this.#history}` : "");
        let doubt = "";
        await readStream({filter: `${EVENT_KINDS},port.stale`, since}, AbortSignal.timeout(PATIENCE), ({type, data, revision}) => {
            this.#lastRevision = revision || this.#lastRevision;
            if (type === "begin")
                this.#history = data.history;
            if (type === "change") {
                this.#addEvent(data);
                this.onEvent();
            }
            if (type === "stale")
                doubt = staleText(data.new);
            this.isObsolete = type === "lost";
            return this.isObsolete || type === "caught-up";
        }, "high").catch(error => {
            if (!error.isGone)
                throw error;
            this.isObsolete = true;
        });
        return doubt;
    }

    #addEvent(e) {
        if (this.events.push(e) > MAX_EVENTS)
            this.events.shift();
        if (STATE_KINDS.includes(e.kind)) {
            const kept = (this.changes.get(e.id) ?? []).filter(change => change.time >= now() - this.length);
            this.changes.set(e.id, [...kept, changeOfEvent(e)]);
        }
        /* The cluster may date an incident back. */
        if (e.kind.startsWith("incident."))
            this.#unreadFrom.incident = Math.min(this.#unreadFrom.incident, Date.parse(e.new.ended ?? e.new.began) - SECOND);
    }
}

/* `old` is null if the object has been added. */
function changeOfEvent(e) {
    return {id: e.id, time: Date.parse(e.time), old: e.kind.endsWith(".added") ? null : e.old};
}
