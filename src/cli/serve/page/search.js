/* SPDX-License-Identifier: MIT */

/* This file decides what the search finds, for all parts of the page. The whole name of an object finds only what has that name,
 * as in `clusport history`: "Shop 1" is not "Shop 12". The name of an incident is its number. Any other search finds what
 * contains all of its words. */

/* Removes case, accents and surplus spaces, so that "istanbul" finds "İstanbul". */
const folded = text => text.toUpperCase().normalize("NFKD").replace(/[\u0300-\u036f]/g, "").replace(/\s+/g, " ").trim();

class Search {
    #text;
    #words;
    #isName;
    #idsOfResource; // of the incidents of the resource with that name; null without one, or until they are read
    #groups = new Map(); // by id, the `names` that a group has or had, and its `resources`

    constructor(text, {nodes, networks, groups, resources}, {incidents, outages, resourcesOf, record}) {
        this.#text = folded(text);
        this.#words = this.#text.split(" ");
        this.isEmpty = this.#text === "";
        const resource = this.isEmpty ? undefined : resources.find(r => this.#isSought(r.name));
        this.#idsOfResource = record.incidentsOfResource(resource?.name);
        this.isIncomplete = Boolean(resource) && !this.#idsOfResource;
        if (this.isEmpty)
            return;
        for (const g of groups)
            this.#groups.set(g.id, {names: new Set([g.name]), resources: resourcesOf.get(g.name) ?? []});
        for (const i of incidents)
            this.#groups.get(i.group_id)?.names.add(i.name); // an incident keeps the name that its group had
        this.#isName = [nodes, networks, groups, resources, incidents].some(list => list.some(o => this.#isSought(o.name))) ||
            [...incidents, ...outages].some(i => this.#isNumberOf(i));
    }

    /* Returns whether the search finds a thing that concerns the objects with these `names`, and that the `texts` describe. */
    finds(names, ...texts) {
        if (this.isEmpty)
            return true;
        if (this.#isName)
            return names.some(name => name && this.#isSought(name));
        const all = folded([...names, ...texts].join(" "));
        return this.#words.every(word => all.includes(word));
    }

    namesOfGroup(id) {
        return [...this.#groups.get(id)?.names ?? []];
    }

    findsResource(g, r) {
        return this.finds([...this.namesOfGroup(g.id), r.name, r.owner], r.type, r.state);
    }

    findsGroup(g) {
        return this.finds([...this.namesOfGroup(g.id), g.owner], g.state, g.at_risk ? "at risk" : "") ||
            this.#resourcesOfGroup(g.id).some(r => this.findsResource(g, r));
    }

    findsIncident(i) {
        if (this.#isNumberOf(i) || (i.kind === "incident" && this.#idsOfResource?.has(i.id)))
            return true;
        const plan = i.planned ? "planned" : this.#words.includes("UNPLANNED") ? "unplanned" : ""; // the one word contains the other
        return this.finds([i.name, ...this.namesOfGroup(i.group_id), i.from, i.to], i.summary, i.cause, i.outcome, i.reason, i.by, plan);
    }

    #isNumberOf({kind, id}) {
        return [`${id}`, `#${id}`, `${kind.toUpperCase()} ${id}`].includes(this.#text);
    }

    #isSought(name) {
        return folded(name) === this.#text;
    }

    #resourcesOfGroup(id) {
        return this.#groups.get(id)?.resources ?? [];
    }
}
