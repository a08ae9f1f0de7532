// The dialog that creates, changes and deletes a record. Its fields come from the declaration.

import { button, byID, make } from "../frame/page.js";
import { parseExactly } from "./live-node.js";
import { durationText, onSubmit, patch, valueText } from "./live-view.js";

function control(name, rule, text) {
    const attributes = { id: `page-field-${name}`, "aria-describedby": `page-fault-${name}` };
    const choices = rule.type === "boolean" ? ["true", "false"] : rule.enum;
    const options = choices && [...new Set(["", ...choices, text])].map((value) => make("option", { value }, value));
    const isLong = rule.type === "json" || text.includes("\n");
    const element = options ? make("select", attributes, options) : make(isLong ? "textarea" : "input", attributes);
    element.value = text;
    // A browser changes line ends, which must not count as an edit.
    element.dataset.shown = element.value;
    return element;
}

/** A text that is no JSON stays a string, so that the node names the fault. */
function typedValue(text, type) {
    if (text === "") return null;
    if (type === "string" || type === "timestamp") return text;
    try {
        return parseExactly(text);
    } catch {
        return type === "json" ? undefined : text;
    }
}

function expiryText({ ttl }, record) {
    return [
        record?.expires_at && `Expires at ${record.expires_at}.`,
        typeof ttl === "number" ? `A record lasts ${durationText(ttl)} from its last save.`
            : record?.expires_at && "After a save, it no longer expires.",
    ].filter(Boolean).join(" ");
}

export class RecordForm {
    #collection;
    #record;
    #fields = [];

    /** `access` is the `RecordAccess`. `onWritten` gets the answer. */
    constructor(access, onWritten) {
        Object.assign(this, { access, onWritten });
        onSubmit("record-form", () => this.#save());
        byID("record-delete").addEventListener("click", () => this.#delete());
        byID("record-cancel").addEventListener("click", () => byID("record").close());
    }

    /** Without `record`, for a new one. */
    open(collection, record) {
        this.#collection = collection;
        this.#record = record;
        const rules = [...(record ? [] : [["id", { type: "string" }]]), ...Object.entries(collection.fields)];
        this.#fields = rules.map(([name, rule]) => {
            const value = record ? record[name] : rule.default ?? null;
            return { name, rule, element: control(name, rule, valueText(value, rule.type)) };
        });
        byID("record-fields").replaceChildren(...this.#fields.flatMap(({ name, rule, element }) => [
            make("label", { for: element.id }, name, " ",
                make("span", { class: "note" }, rule.required ? `${rule.type}, required` : rule.type)),
            element, make("p", { id: `page-fault-${name}`, class: "fault" }),
        ]));
        patch(byID("record-title"), record ? record.id : `New record in ${collection.name}`);
        patch(byID("record-expiry"), expiryText(collection, record));
        patch(byID("record-fault"));
        patch(byID("record-delete"), "Delete");
        byID("record-delete").hidden = !record;
        byID("record").showModal();
    }

    get #path() {
        return `/api/${this.#collection.name}${this.#record ? `/${encodeURIComponent(this.#record.id)}` : ""}`;
    }

    /** Sends only the fields that the reader has changed, so that other writes to the record stay. */
    async #save() {
        const changed = this.#fields.filter(({ element }) =>
            element.value !== (this.#record ? element.dataset.shown : ""));
        const values = changed.map(({ name, rule, element }) => [name, typedValue(element.value, rule.type)]);
        const faults = values.filter(([, value]) => value === undefined)
            .map(([name]) => ({ location: `body.${name}`, message: "expected JSON" }));
        if (faults.length > 0) return this.#showFaults(faults);
        if (!this.#record) return this.#send("POST", this.#path, Object.fromEntries(values));
        // A patch would merge an object into the old one, so the batch clears such a field first.
        const cleared = changed.filter(({ rule }) => rule.type === "json")
            .map(({ name, rule }) => [name, rule.required ? 0 : null]);
        const requests = [cleared, values]
            .map((body) => ({ method: "PATCH", url: this.#path, body: Object.fromEntries(body) }));
        await this.#send("POST", "/api/_batch", { requests });
    }

    async #delete() {
        if (byID("record-delete").textContent === "Delete") {
            patch(byID("record-delete"), "Delete for good?");
            return byID("record-delete").scrollIntoView({ block: "nearest" });
        }
        await this.#send("DELETE", this.#path);
    }

    async #send(method, path, body) {
        try {
            const answer = await this.access.request(this.#collection, method, path, body);
            byID("record").close();
            this.onWritten(answer);
        } catch (fault) {
            if (fault.isDenial) {
                return this.#showFaults([], [this.access.denial(this.#collection, "write", fault), " ",
                    button("Enter a token", () => this.access.ask())]);
            }
            const isTaken = !this.#record && fault.status === 409;
            this.#showFaults(isTaken ? [{ location: "body.id", message: fault.message }] : fault.errors, fault.message);
        }
    }

    #showFaults(errors = [], message = "") {
        const nameOf = (error) => error.location.split(".").at(-1);
        for (const { name, element } of this.#fields) {
            const messages = errors.filter((error) => nameOf(error) === name).map((error) => error.message);
            element.ariaInvalid = messages.length > 0 ? "true" : null;
            patch(byID(`fault-${name}`), messages.join("; "));
        }
        const first = this.#fields.find(({ element }) => element.ariaInvalid);
        patch(byID("record-fault"), !first && message);
        first?.element.focus();
        byID(first ? `fault-${first.name}` : "record-fault").scrollIntoView({ block: "nearest" });
    }
}
