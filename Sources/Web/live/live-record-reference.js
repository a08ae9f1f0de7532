// A field of the form that shows the name of another record, and writes its id or its key.

import { make } from "../frame/page.js";
import { parseExactly } from "./live-node.js";
import { FieldInput } from "./live-record-fields.js";
import { recordName, recordURL } from "./live-record-names.js";
import { RecordPicker } from "./live-record-picker.js";
import { patch, shortened, valueText } from "./live-view.js";

export class ReferenceInput extends FieldInput {
    #initialID;
    /** `null` for no record, and `undefined` while the reader has typed and not chosen. */
    #id;
    #picker;
    #target;
    #link = make("p", { class: "note" });

    /** `requests` are those of the collection that the field refers to. */
    constructor(name, rule, value, isStored, requests) {
        super(name, rule, value, isStored);
        const id = this.#initialID = value === null ? null : valueText(value);
        this.#target = requests.collection;
        if (!rule.isFixed) this.#picker = new RecordPicker(this.element, requests, (choice) => this.#take(choice));
        this.element.placeholder = `Search in ${this.#target.name}`;
        this.element.addEventListener("input", () => {
            this.#id = this.element.value.trim() ? undefined : null;
            patch(this.#link);
        });
        this.#take({ id });
        if (!id) return;
        // After a fault, the field goes on showing the id.
        requests.find(id).then((record) => this.#id === id
            && this.#take({ id, record, name: recordName(this.#target, record), isUnknown: !record }), () => {});
    }

    get nodes() {
        return [this.element, this.#picker?.list, this.#link];
    }

    get isChanged() {
        return this.#id !== (this.isStored ? this.#initialID : null);
    }

    get isEdited() {
        return this.#id !== this.#initialID;
    }

    /** A typed text counts if it is an id, or the name of just one of the records found. */
    async read() {
        if (this.#id !== undefined) return this.#written(this.#id);
        this.#picker.close();
        const text = this.element.value.trim();
        try {
            const found = await this.#picker.search(text);
            const meant = found[0]?.id === text ? [found[0]] : found.filter(({ name }) => name === text);
            return meant.length === 1 ? this.#written(meant[0].id)
                : { fault: `choose a record of ${this.#target.name}` };
        } catch (fault) {
            return { fault: fault.message };
        }
    }

    #written(id) {
        if (id === null || this.rule.type !== "integer") return { value: id };
        return /^(0|-?[1-9]\d*)$/.test(id) ? { value: parseExactly(id) }
            : { fault: `expected integer, found the id ${shortened(id, 40)}` };
    }

    #take({ id, record, name, isUnknown }) {
        const { element } = this;
        const isSelected = document.activeElement === element && element.selectionStart < element.selectionEnd;
        [this.#id, element.value] = [id, name ?? id ?? ""];
        if (isSelected) element.select();
        if (!id) return;
        const href = recordURL(this.#target, valueText(record?.id ?? id));
        patch(this.#link, isUnknown ? `${this.#target.name} has no such record that you may read.`
            : make("a", { href }, `Open ${this.#target.name} ${shortened(id, 40)}`));
    }
}
