// The switches that change a boolean of a record with one click.

import { make } from "../frame/page.js";
import { quoted, valueText } from "./live-view.js";

export class RecordSwitches {
    /** By `#key`: the value that the reader wants last, while a write is under way. */
    #writes = new Map();

    /** `table` is the `RecordTable`. */
    constructor(table) {
        this.table = table;
    }

    /** No write changes a view or a key. The node alone knows the reader's roles, so it judges the rights. */
    has({ name, type }) {
        const { isView, key } = this.table.collection ?? {};
        return type === "boolean" && !isView && !key?.includes(name);
    }

    nodes(record, name) {
        const value = this.#value(record, name);
        const attributes = { type: "checkbox", role: "switch", name, "aria-label": `${name} of ${record.id}` };
        return make("label", { class: "switch" }, make("input", attributes), valueText(value) || make("i", {}, "null"));
    }

    /** A click changes `checked`, which no redraw sets back. */
    draw(row, record) {
        for (const box of row.querySelectorAll("[role=switch]")) box.checked = this.#value(record, box.name) === true;
    }

    /** Sends one write at a time, so that the last of several clicks wins. */
    async set(record, name, value) {
        const { table, table: { requests, list } } = this;
        const key = this.#key(record, name);
        const isUnderWay = this.#writes.has(key);
        this.#writes.set(key, value);
        list.draw();
        if (isUnderWay) return;
        try {
            let [sent, answer] = [];
            while (sent !== this.#writes.get(key)) {
                sent = this.#writes.get(key);
                answer = await requests.change(record.id, { [name]: sent });
            }
            if (table.collection?.name !== requests.collection.name) return;
            // The row must not show its old value until the list is read again.
            const shown = list.loader.items.find((item) => item?.id === record.id);
            if (shown) shown[name] = sent;
            table.showWritten(answer);
        } catch (fault) {
            const outcome = fault.status < 500 ? "is not changed" : "may not be changed";
            table.showRefused(`${name} of ${quoted(record.id)} ${outcome}.`, requests.explain("update", fault));
        } finally {
            this.#writes.delete(key);
            list.drawSoon();
        }
    }

    #value(record, name) {
        return this.#writes.get(this.#key(record, name)) ?? record[name];
    }

    #key({ id }, name) {
        return `${this.table.collection?.name}/${name}/${id}`;
    }
}
