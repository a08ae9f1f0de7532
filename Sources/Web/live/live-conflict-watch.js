// The latest conflicts of all collections that the reader may resolve. No event tells of a conflict, so the page asks.

import { nextCursor } from "../client/client.js";
import { counted } from "./live-view.js";

const conflictsPerRead = 100;
const conflictPollMilliseconds = 5000;
/** The node also goes through the dismissed conflicts. So a pause lasts this many times as long as a slow read. */
const conflictPauseFactor = 30;
const longestConflictPauseMilliseconds = 60_000;
const noConflicts = { conflicts: [], hasMore: false };

export function conflictCountText({ conflicts, hasMore, isUnknown }) {
    if (isUnknown) return "Conflicts unknown";
    return hasMore ? `${conflicts.length}+ conflicts` : counted(conflicts.length, "conflict");
}

/** The latest `conflicts` that the token of this collection gets for the `query`, and whether the node `hasMore`. */
export async function readConflicts(access, collection, query) {
    const path = `/api/_conflicts?${new URLSearchParams({ ...query, limit: conflictsPerRead })}`;
    const { value, headers } = await access.request(collection, "GET", path);
    return { conflicts: value, hasMore: nextCursor(headers) !== null };
}

export class ConflictWatch {
    /** That of the last read, if it has failed. */
    fault;
    /** By the name of the collection. */
    #lists = new Map();
    /** The collections, in one group for each of the reader's tokens. */
    #groups = [];
    /** The collections and tokens that the groups were made of, as JSON. */
    #source;
    /** The groups and collections that the node has refused. They are not asked for again. */
    #refused = new Set();
    /** Conflicts are part of a node's data. So an equal fingerprint spares a read. */
    #readFingerprint;
    #dueAt = 0;
    #lastRead = Promise.resolve();

    constructor(node, access, onChange) {
        Object.assign(this, { node, access, onChange });
        node.on("health", () => {
            const isUnchanged = this.#fingerprint !== undefined && this.#fingerprint === this.#readFingerprint;
            if (performance.now() >= this.#dueAt && !isUnchanged && node.health.contact !== "away") this.read();
        });
    }

    /** The `conflicts` of a collection, and whether the node `hasMore`. `isUnknown`: no read of them has succeeded. */
    of({ name }) {
        const isUnknown = Boolean(this.fault) && this.#groups.flat().some((collection) => collection.name === name);
        return this.#lists.get(name) ?? { ...noConflicts, isUnknown };
    }

    /** Also after a change of the tokens. */
    follow(collections) {
        const kept = collections.filter(({ isView }) => !isView);
        const tokens = kept.map((collection) => this.access.headers(collection).Authorization);
        const source = JSON.stringify([kept, tokens]);
        if (source === this.#source) return;
        this.#source = source;
        this.#groups = [...new Set(tokens)].map((token) => kept.filter((_, index) => tokens[index] === token));
        this.#refused.clear();
        this.read();
    }

    /** Reads take turns, so the lists are current when this returns. */
    read() {
        this.#dueAt = Infinity;
        return this.#lastRead = this.#lastRead.then(() => this.#readAll());
    }

    get #fingerprint() {
        const { contact, info } = this.node.health;
        return contact === "answering" ? info.fingerprint : undefined;
    }

    async #readAll() {
        const [start, fingerprint, lists] = [performance.now(), this.#fingerprint, new Map()];
        this.#dueAt = Infinity;
        try {
            for (const group of this.#groups) await this.#readGroup(group, lists);
            [this.#lists, this.#readFingerprint, this.fault] = [lists, fingerprint, undefined];
        } catch (fault) {
            [this.#readFingerprint, this.fault] = [undefined, fault];
        }
        // The time of a request without an answer tells nothing of the node's work.
        const work = this.fault && !this.fault.status ? 0 : performance.now() - start;
        const pause = Math.min(work * conflictPauseFactor, longestConflictPauseMilliseconds);
        this.#dueAt = performance.now() + Math.max(conflictPollMilliseconds, pause);
        this.onChange();
    }

    /** One request does for all collections, unless the conflicts of some hide those of the others. */
    async #readGroup(group, lists) {
        const all = await this.#ask(group, group[0], {});
        for (const collection of group) {
            const { name } = collection;
            lists.set(name, all.hasMore ? await this.#ask(collection, collection, { collection: name })
                : { conflicts: all.conflicts.filter((conflict) => conflict.collection === name), hasMore: false });
        }
    }

    async #ask(subject, collection, query) {
        if (this.#refused.has(subject)) return noConflicts;
        try {
            return await readConflicts(this.access, collection, query);
        } catch (fault) {
            if (!fault.isDenial) throw fault;
            this.#refused.add(subject);
            return noConflicts;
        }
    }
}
