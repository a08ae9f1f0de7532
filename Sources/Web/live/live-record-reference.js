// A field of the form that shows the name of another record, and writes its id.

import { make } from "../frame/page.js";
import { FieldInput } from "./live-record-fields.js";
import { recordName, recordURL } from "./live-record-names.js";
import { RecordPicker } from "./live-record-picker.js";
import { patch, shortened } from "./live-view.js";

export class ReferenceInput extends FieldInput {
    #stored;
    /** `null` for no record, and `undefined` while the reader has typed and not chosen. */
    #id;
    #picker;
    #target;
    #link = make("p", { class: "note" });

    /** `requests` are those of the collection that the field refers to. */
    constructor(name, rule, value, isStored, requests) {
        super(name, rule, value, isStored);
        [this.#stored, this.#target] = [isStored ? value : null, requests.collection];
        if (!rule.isFixed) this.#picker = new RecordPicker(this.element, requests, (choice) => this.#take(choice));
        this.element.placeholder = `Search in ${this.#target.name}`;
        this.element.addEventListener("input", () => {
            this.#id = this.element.value.trim() ? undefined : null;
            patch(this.#link);
        });
        this.#take({ id: value });
        if (!value) return;
        // After a fault, the field goes on showing the id.
        requests.find(value).then((record) => this.#id === value
            && this.#take({ id: value, name: recordName(this.#target, record), isUnknown: !record }), () => {});
    }

    get nodes() {
        return [this.element, this.#picker?.list, this.#link];
    }

    get isChanged() {
        return this.#id !== this.#stored;
    }

    /** A typed text counts if it is an id, or the name of just one of the records found. */
    async read() {
        if (this.#id !== undefined) return { value: this.#id };
        this.#picker.close();
        const text = this.element.value.trim();
        try {
            const found = await this.#picker.search(text);
            const meant = found[0]?.id === text ? [found[0]] : found.filter(({ name }) => name === text);
            return meant.length === 1 ? { value: meant[0].id } : { fault: `choose a record of ${this.#target.name}` };
        } catch (fault) {
            return { fault: fault.message };
        }
    }

    #take({ id, name, isUnknown }) {
        const { element } = this;
        const isSelected = document.activeElement === element && element.selectionStart < element.selectionEnd;
        [this.#id, element.value] = [id, name ?? id ?? ""];
        if (isSelected) element.select();
        if (!id) return;
        patch(this.#link, isUnknown ? `${this.#target.name} has no such record that you may read.`
            : make("a", { href: recordURL(this.#target, id) }, `Open ${this.#target.name} ${shortened(id, 40)}`));
    }
}
