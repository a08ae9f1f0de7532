// The conflicts of the shown collection: their number, those in the form, and the dialog that resolves them.

import { button, byID, make } from "../frame/page.js";
import { conflictCountText, readConflicts } from "./live-conflict-watch.js";
import { statedValue } from "./live-record-fields.js";
import { namedRecord } from "./live-record-names.js";
import { notice, patch, speak, timeElement } from "./live-view.js";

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

function lossText({ origin, at }) {
    return [`written on ${origin} `, timeElement(at)];
}

export class RecordConflicts {
    /** `undefined` for todos and views. */
    #requests;
    /** The record that the dialog is confined to, if any. */
    #dialogID;
    /** Those of the dialog. */
    #conflicts = [];
    #lastDraw;
    /** The promise of the dialog's last draw. */
    #drawn;
    /** The keys of the disputes whose requests are under way. */
    #resolving = new Set();
    /** Choices take turns, since two may bring the same record back. */
    #lastChoice = Promise.resolve();

    /** `watch` is the `ConflictWatch`. `onWritten` gets the answer to the write of a lost value. */
    constructor(watch, form, history, onWritten) {
        Object.assign(this, { watch, form, history, onWritten });
        byID("conflicts-open").addEventListener("click", () => this.#open());
        byID("conflicts-close").addEventListener("click", () => byID("conflicts").close());
    }

    /** Also after a change of the token. */
    show(requests) {
        const hasConflicts = requests && !requests.collection.isView && !requests.collection.isTodos;
        if (!hasConflicts || requests.collection.name !== this.#requests?.collection.name) byID("conflicts").close();
        this.#requests = hasConflicts ? requests : undefined;
        this.draw();
    }

    /** After each read of the watch, and when the form has opened. */
    draw() {
        const list = this.#requests && this.watch.of(this.#requests.collection);
        byID("conflicts-open").hidden = !list?.conflicts.length && !list?.isUnknown;
        patch(byID("conflicts-open"), list && conflictCountText(list));
        const draw = this.#lastDraw = {};
        if (!list) return;
        if (byID("conflicts").open) this.#drawn = this.#drawDialog(draw);
        if (byID("record").open && this.form.id !== undefined) this.#drawInForm(draw, this.form.id);
    }

    #open(id) {
        this.#dialogID = id;
        for (const name of ["fault", "list", "rest"]) patch(byID(`conflicts-${name}`));
        byID("conflicts").showModal();
        this.watch.read();
    }

    /** Without `id`, those of the whole collection. */
    async #listOf(id) {
        const { access, collection } = this.#requests;
        const all = this.watch.of(collection);
        if (id === undefined) return all;
        if (all.hasMore) return readConflicts(access, collection, { collection: collection.name, id });
        return { conflicts: all.conflicts.filter((conflict) => conflict.id === id), hasMore: false };
    }

    async #drawInForm(draw, id) {
        const list = await this.#listOf(id).catch(() => undefined);
        if (!list || draw !== this.#lastDraw) return;
        const { fields } = this.#requests.collection;
        const resolve = () => this.form.leave() && this.#open(id);
        patch(byID("record-conflicts"), list.conflicts.length > 0 && notice("warn", conflictCountText(list),
            button("Resolve", resolve, { "data-key": id }),
            make("ul", { role: "list" }, list.conflicts.slice(0, shownDisputes).map((loss) => make("li", {},
                make("b", {}, loss.field), ": ", statedValue(loss.lost, fields[loss.field]?.type),
                make("small", {}, "lost; ", lossText(loss)))))));
    }

    async #drawDialog(draw) {
        const requests = this.#requests;
        try {
            if (this.watch.fault) throw this.watch.fault;
            const { conflicts, hasMore } = await this.#listOf(this.#dialogID);
            const disputes = disputesOf(conflicts);
            const shown = disputes.slice(0, shownDisputes);
            // The record may have changed again, so the conflict's `kept` is not what the reader would keep.
            const states = await Promise.all(shown.map(({ id }) => this.#stateOf(requests, id, conflicts)));
            if (draw !== this.#lastDraw) return;
            this.#conflicts = conflicts;
            patch(byID("conflicts-list"), shown.map((dispute, index) => this.#item(dispute, states[index])));
            patch(byID("conflicts-rest"), conflicts.length === 0 ? "No conflict is left."
                : (hasMore || disputes.length > shown.length) && "More follow when these are resolved.");
        } catch (fault) {
            if (draw !== this.#lastDraw) return;
            patch(byID("conflicts-rest"), requests.access.explain(requests.collection, "read and write", fault));
        }
    }

    /** The `record`, if it exists. For a deleted one, `last` is its last version here, or else its lost values. */
    async #stateOf(requests, id, conflicts) {
        const record = await requests.find(id);
        if (record) return { record, last: record };
        const { versions = [] } = !requests.collection.history ? {} : await requests.history(id, 2).catch((fault) => {
            if (fault.status !== 404) throw fault;
            return {};
        });
        const losses = conflicts.filter((conflict) => conflict.id === id).reverse();
        const last = versions.find((version) => version.record)?.record
            ?? Object.fromEntries(losses.map((loss) => [loss.field, loss.lost]));
        return { last };
    }

    #item(dispute, { record, last }) {
        const { key, id, field, losses } = dispute;
        const { collection } = this.#requests;
        const { type } = collection.fields[field] ?? {};
        const choice = (value, remark, title, loss) => make("div",
            { class: "choice", "data-key": JSON.stringify(loss) },
            make("div", {}, value, make("small", {}, remark)), button(title, () => this.#choose(dispute, loss)));
        const effect = !record ? ". Taking it brings the record back"
            : type === "counter" && ". Taking it sets the counter";
        return make("li", { "data-key": key },
            make("header", {},
                make("span", {}, make("b", {}, field), " of ", namedRecord(collection, id, last, Boolean(record))),
                !record && Boolean(collection.history) && button("Versions", () => this.history.open(this.#requests, id))),
            choice(record ? statedValue(record[field], type) : make("i", {}, "deleted"),
                "current value", "Keep this one"),
            losses.map((loss) => choice(statedValue(loss.lost, type),
                ["lost; ", lossText(loss), effect], "Take the other value", loss)));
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
        await this.watch.read();
        await this.#drawn;
        this.#resolving.delete(key);
    }

    async #take(requests, { id, field, lost }) {
        const { record, last } = await this.#stateOf(requests, id, this.#conflicts);
        return record ? requests.change(id, { [field]: lost }) : requests.recreate({ ...last, id, [field]: lost });
    }
}
