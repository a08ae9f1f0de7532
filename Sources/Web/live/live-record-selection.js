// The records that the reader has ticked, and their delete.

import { byID, make } from "../frame/page.js";
import { counted, numberText, patch, quoted } from "./live-view.js";

/** One batch takes this many, so a delete of records takes all of them or none. */
const maximumSelection = 1000;

export class RecordSelection {
    /** The box in the head of the table. */
    allBox = make("input", {
        id: "page-select-all", type: "checkbox", "aria-label": "Select all",
        onclick: () => (this.#ids.size > 0 ? this.clear() : this.#selectAll()),
    });
    #ids = new Set();
    /** A click with Shift reaches from this id. */
    #anchor;

    /** `table` is the `RecordTable`. */
    constructor(table) {
        this.table = table;
        byID("selection-all").addEventListener("click", () => this.#selectAll());
        byID("selection-clear").addEventListener("click", () => this.clear());
        byID("selection-delete").addEventListener("click", () => this.#ask());
        byID("purge-cancel").addEventListener("click", () => byID("purge").close());
        byID("purge-confirm").addEventListener("click", () => this.#delete());
    }

    has(id) {
        return this.#ids.has(id);
    }

    clear() {
        [this.#ids, this.#anchor] = [new Set(), undefined];
        byID("purge").close();
        this.table.list.drawSoon();
    }

    drop(id) {
        this.#ids.delete(id);
    }

    toggle(id, isRange) {
        const all = isRange ? this.table.list.loader.items.map((record) => record?.id ?? null) : [];
        const [first, last] = [all.indexOf(this.#anchor), all.indexOf(id)].sort((a, b) => a - b);
        const wasSelected = this.has(id);
        for (const one of first < 0 ? [id] : all.slice(first, last + 1).filter(Boolean)) {
            if (wasSelected) this.#ids.delete(one);
            else if (this.#ids.size < maximumSelection) this.#ids.add(one);
        }
        this.#anchor = id;
        this.table.list.draw();
    }

    /** `total` is the number of matching records, if it is known. */
    draw(total = Infinity) {
        const { size } = this.#ids;
        Object.assign(this.allBox, { checked: size > 0 && size >= total, indeterminate: size > 0 && size < total });
        byID("selection").hidden = size === 0;
        byID("selection-all").hidden = size >= Math.min(total, maximumSelection);
        patch(byID("selection-all"), total > maximumSelection ? `First ${numberText(maximumSelection)}` : "All");
        patch(byID("selection-count"), `${numberText(size)} selected`,
            size === maximumSelection && total > size && ", the most at a time");
    }

    async #selectAll() {
        const before = this.#ids;
        const ids = await this.table.firstIDs(maximumSelection);
        if (ids && before === this.#ids) this.#ids = new Set(ids);
        this.table.list.draw();
    }

    #ask() {
        const { access, collection } = this.table.requests;
        const referring = [...new Set(access.referrers(collection).map(({ source }) => source.name))];
        patch(byID("purge-title"), `Delete ${counted(this.#ids.size, "record")} of ${collection.name}?`);
        patch(byID("purge-note"),
            collection.history ? "The history of each record can bring it back." : "This cannot be undone.",
            referring.length > 0 && ` Records of ${referring.join(", ")} that refer to them stay.`);
        patch(byID("purge-fault"));
        byID("purge").showModal();
    }

    async #delete() {
        const [{ requests }, ids] = [this.table, this.#ids];
        const buttons = [byID("purge-confirm"), byID("purge-cancel")];
        for (const one of buttons) one.disabled = true;
        try {
            const answer = await this.#deleteExisting(requests, ids);
            if (ids !== this.#ids) return;
            this.clear();
            this.table.showWritten(answer, [...ids]);
        } catch (fault) {
            const isUntouched = fault.status < 500 && !fault.isPartial;
            patch(byID("purge-fault"), isUntouched && "Nothing is deleted. ", fault.keptID === undefined
                ? requests.access.explain(requests.collection, "delete", fault)
                : `Your token may not delete ${quoted(fault.keptID)}.`);
        } finally {
            for (const one of buttons) one.disabled = false;
        }
    }

    /** Drops the `ids` that others have deleted meanwhile. A record beyond the reader's right gets 404 too. */
    async #deleteExisting(requests, ids) {
        while (ids.size > 0) {
            const all = [...ids];
            try {
                return await requests.deleteAll(all);
            } catch (fault) {
                if (fault.status !== 404 || fault.index === undefined) throw fault;
                const existing = await requests.existing(all);
                if (existing.has(all[fault.index])) throw Object.assign(fault, { keptID: all[fault.index] });
                for (const id of all) if (!existing.has(id)) ids.delete(id);
            }
        }
        return {};
    }
}
