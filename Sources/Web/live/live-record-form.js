// The dialog that creates, changes and deletes a record. Its fields come from the declaration.

import { byID, make } from "../frame/page.js";
import { FieldInput } from "./live-record-fields.js";
import { durationText, onSubmit, patch } from "./live-view.js";

function expiryText({ ttl }, record) {
    return [
        record?.expires_at && `Expires at ${record.expires_at}.`,
        typeof ttl === "number" ? `A record lasts ${durationText(ttl)} from its last save.`
            : record?.expires_at && "After a save, it no longer expires.",
    ].filter(Boolean).join(" ");
}

function incrementText(increment) {
    return increment < 0 ? `subtracts ${-increment}` : `adds ${increment}`;
}

export class RecordForm {
    #requests;
    #record;
    #fields = [];
    /** The `#fields` of the request that is under way. A second press must not add to a counter again. */
    #sending;

    /** `history` is the `RecordHistory`. `onWritten` gets the answer, and the id after a delete. */
    constructor(history, onWritten) {
        this.onWritten = onWritten;
        onSubmit("record-form", () => this.#save());
        byID("record-fields").addEventListener("input", () => this.#showHints());
        byID("record-delete").addEventListener("click", () => this.#delete());
        byID("record-cancel").addEventListener("click", () => byID("record").close());
        byID("record-history").addEventListener("click", () => {
            byID("record").close();
            history.open(this.#requests, this.#record.id);
        });
    }

    /** Without `record`, for a new one. */
    open(requests, record) {
        const { collection } = this.#requests = requests;
        this.#record = record;
        const rules = [...(record ? [] : [["id", { type: "string" }]]), ...Object.entries(collection.fields)];
        this.#fields = rules.map(([name, rule]) =>
            new FieldInput(name, rule, record ? record[name] : rule.default ?? null, Boolean(record)));
        byID("record-fields").replaceChildren(...this.#fields.flatMap(({ name, kindText, element }) => [
            make("label", { for: element.id }, name, " ", make("span", { class: "note" }, kindText)), element,
            make("p", { id: `page-hint-${name}`, class: "note" }),
            make("p", { id: `page-fault-${name}`, class: "fault" }),
        ]));
        patch(byID("record-title"), record ? record.id : `New record in ${collection.name}`);
        patch(byID("record-expiry"), expiryText(collection, record));
        patch(byID("record-fault"));
        patch(byID("record-delete"), "Delete");
        byID("record-delete").hidden = !record;
        byID("record-history").hidden = !record || !collection.history;
        byID("record").showModal();
    }

    #showHints() {
        for (const { name, increment } of this.#fields) {
            patch(byID(`hint-${name}`), Boolean(increment)
                && `A save ${incrementText(increment)}. Changes of others count too.`);
        }
    }

    /** Sends only the fields that the reader has changed, so that other writes to the record stay. */
    async #save() {
        const changes = this.#fields.filter((field) => field.isChanged)
            .map((field) => ({ name: field.name, ...field.read() }));
        const faults = changes.filter(({ fault }) => fault)
            .map(({ name, fault }) => ({ location: `body.${name}`, message: fault }));
        if (faults.length > 0) return this.#showFaults(faults);
        const values = Object.fromEntries(changes.map(({ name, value }) => [name, value]));
        const counters = this.#fields.filter(({ increment }) => increment);
        const fault = await this.#send(() =>
            (this.#record ? this.#requests.change(this.#record.id, values) : this.#requests.create(values)));
        if (!fault || fault.status < 500) return;
        // The increments may have counted, so another press of Save must not send them again.
        for (const counter of counters) {
            counter.revert();
            patch(byID(`hint-${counter.name}`), "Your change is not confirmed, but may have counted. "
                + "Look at the record before you repeat it.");
        }
    }

    async #delete() {
        if (byID("record-delete").textContent === "Delete") {
            patch(byID("record-delete"), this.#requests.collection.history ? "Really delete?" : "Delete for good?");
            return byID("record-delete").scrollIntoView({ block: "nearest" });
        }
        await this.#send(() => this.#requests.delete(this.#record.id), this.#record.id);
    }

    /** Returns the fault, if the form shows one. */
    async #send(request, deletedID) {
        if (this.#sending === this.#fields) return;
        const fields = this.#sending = this.#fields;
        try {
            const answer = await request();
            if (fields === this.#fields) byID("record").close();
            this.onWritten(answer, deletedID);
        } catch (fault) {
            if (fields !== this.#fields) return;
            const { access, collection } = this.#requests;
            const isTaken = !this.#record && fault.status === 409;
            this.#showFaults(isTaken ? [{ location: "body.id", message: fault.message }] : fault.errors,
                access.explain(collection, "write", fault));
            return fault;
        } finally {
            if (fields === this.#sending) this.#sending = undefined;
        }
    }

    #showFaults(errors = [], message = "") {
        const nameOf = ({ location }) => /^(?:body\.requests\[\d+\]\.)?\w+\.(\w+)/.exec(location)?.[1];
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
