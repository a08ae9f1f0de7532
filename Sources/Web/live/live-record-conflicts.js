// The conflicts of the shown collection: their number, and the dialog that resolves them.

import { button, byID, make } from "../frame/page.js";
import { statedValue } from "./live-record-fields.js";
import { counted, patch, speak, timeElement } from "./live-view.js";

/** No event tells of a conflict. */
const conflictPollMilliseconds = 2000;
const conflictsPerRead = 100;
/** The dialog reads the record of each. */
const shownDisputes = 10;

/** A dispute is a field of a record with all its lost values, since the node dismisses these together. */
function disputesOf(conflicts) {
    const disputes = new Map();
    for (const conflict of conflicts) {
        const key = JSON.stringify([conflict.id, conflict.field]);
        if (!disputes.has(key)) disputes.set(key, { key, id: conflict.id, field: conflict.field, losses: [] });
        disputes.get(key).losses.push(conflict);
    }
    return [...disputes.values()];
}

export class RecordConflicts {
    /** `undefined` unless the shown collection has a history. */
    #requests;
    #conflicts = [];
    #lastRead;
    #dueAt = 0;
    /** The keys of the disputes whose requests are under way. */
    #resolving = new Set();
    /** Choices take turns, since two may bring the same record back. */
    #lastChoice = Promise.resolve();

    /** `onWritten` gets the answer to the write of a lost value. */
    constructor(node, onWritten) {
        this.onWritten = onWritten;
        node.on("health", () => performance.now() >= this.#dueAt && this.#read());
        byID("conflicts-open").addEventListener("click", () => {
            patch(byID("conflicts-fault"));
            patch(byID("conflicts-list"));
            byID("conflicts").showModal();
            this.#read();
        });
        byID("conflicts-close").addEventListener("click", () => byID("conflicts").close());
    }

    /** Also after a change of the token. */
    show(requests) {
        if (requests?.collection.name !== this.#requests?.collection.name || !requests?.collection.history) {
            byID("conflicts").close();
            byID("conflicts-open").hidden = true;
        }
        this.#requests = requests?.collection.history ? requests : undefined;
        this.#read();
    }

    async #read() {
        const [requests, read] = [this.#requests, this.#lastRead = {}];
        this.#dueAt = Infinity;
        if (!requests) return;
        let isDenied = false;
        try {
            const { conflicts, hasMore } = await requests.conflicts(conflictsPerRead);
            const disputes = byID("conflicts").open ? disputesOf(conflicts) : [];
            const shown = disputes.slice(0, shownDisputes);
            // The record may have changed again, so the conflict's `kept` is not what the reader would keep.
            const records = await Promise.all(shown.map(({ id }) => requests.find(id)));
            if (read !== this.#lastRead) return;
            this.#conflicts = conflicts;
            byID("conflicts-open").hidden = conflicts.length === 0;
            patch(byID("conflicts-open"),
                hasMore ? `${conflicts.length}+ conflicts` : counted(conflicts.length, "conflict"));
            patch(byID("conflicts-list"), shown.map((dispute, index) => this.#item(dispute, records[index])));
            patch(byID("conflicts-rest"), conflicts.length === 0 ? "No conflict is left."
                : (hasMore || disputes.length > shown.length) && "More follow when these are resolved.");
        } catch (fault) {
            if (read !== this.#lastRead) return;
            isDenied = fault.isDenial;
            if (isDenied) byID("conflicts-open").hidden = true;
            patch(byID("conflicts-rest"), requests.access.explain(requests.collection, "read and write", fault));
        }
        if (!isDenied) this.#dueAt = performance.now() + conflictPollMilliseconds;
    }

    #item(dispute, record) {
        const { key, id, field, losses } = dispute;
        const { type } = this.#requests.collection.fields[field] ?? {};
        const choice = (value, remark, title, loss) => make("div",
            { class: "choice", "data-key": JSON.stringify(loss) },
            make("div", {}, value, make("small", {}, remark)), button(title, () => this.#choose(dispute, loss)));
        const effect = !record ? ". Taking it brings the record back"
            : type === "counter" && ". Taking it sets the counter";
        return make("li", { "data-key": key },
            make("header", {}, make("span", {}, make("b", {}, field), " of ", make("bdi", {}, id))),
            choice(record ? statedValue(record[field], type) : make("i", {}, "deleted"),
                "on this node", "Keep this one"),
            losses.map((loss) => choice(statedValue(loss.lost, type),
                [`lost; written on ${loss.origin} `, timeElement(loss.at), effect], "Take the other value", loss)));
    }

    /** Without `loss`, the record stays as it is. */
    #choose(dispute, loss) {
        if (this.#resolving.has(dispute.key)) return;
        this.#resolving.add(dispute.key);
        const requests = this.#requests;
        patch(byID("conflicts-fault"));
        this.#lastChoice = this.#lastChoice.then(() => this.#resolve(requests, dispute, loss));
    }

    async #resolve(requests, { key, id, field }, loss) {
        try {
            if (loss) this.onWritten(await this.#take(requests, loss));
            await requests.dismiss(id, field);
            byID("conflicts-close").focus({ preventScroll: true });
            speak(`Resolved: ${field} of ${id}`);
        } catch (fault) {
            patch(byID("conflicts-fault"), requests.access.explain(requests.collection, "read and write", fault));
            byID("conflicts-fault").scrollIntoView({ block: "nearest" });
        }
        await this.#read();
        this.#resolving.delete(key);
    }

    /** A deleted record comes back as this node last showed it, or else with all its lost values. */
    async #take(requests, { id, field, lost }) {
        if (await requests.find(id)) return requests.change(id, { [field]: lost });
        const { versions = [] } = await requests.history(id, conflictsPerRead).catch((fault) => {
            if (fault.status !== 404) throw fault;
            return {};
        });
        const losses = this.#conflicts.filter((conflict) => conflict.id === id).reverse();
        const last = versions.find(({ record }) => record)?.record
            ?? Object.fromEntries(losses.map((loss) => [loss.field, loss.lost]));
        return requests.recreate({ ...last, id, [field]: lost });
    }
}
