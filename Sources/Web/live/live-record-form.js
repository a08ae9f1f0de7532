// The dialog that creates, changes and deletes a record. Its fields come from the declaration.

import { byID, make } from "../frame/page.js";
import { FieldInput } from "./live-record-fields.js";
import { idTwin, matchesURL, recordName } from "./live-record-names.js";
import { ReferenceInput } from "./live-record-reference.js";
import { RecordRequests } from "./live-record-requests.js";
import { durationText, keepDraft, onSubmit, patch, quoted, timeElement, valueText } from "./live-view.js";

/** A busy counter changes a record's tag all the time. So after this many 412s, a save goes by its last read alone. */
const conditionalAttempts = 3;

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

/** The declared rule of a field, with what follows from the collection's key, owner and team. */
function formRule({ access, collection }, name, isStored) {
    const { fields: { [name]: rule }, key, owner, team } = collection;
    const [isKey, teams] = [key?.includes(name), name === team?.field ? access.teams(collection) : undefined];
    const remarks = [
        isKey && (isStored ? "key, cannot change" : "key"), rule.auto && "set by the node",
        name === owner && (isStored ? "owner" : "owner: a login fills it in"), teams && "team",
        rule.write && `only for ${rule.write.join(", ") || "the admin"}`,
    ];
    const isFixed = (isKey && isStored) || Boolean(rule.auto);
    return { ...rule, ...(teams?.length === 1 && { default: teams[0] }), remarks, isFixed, suggestions: teams };
}

function formFields(requests, record, presets) {
    const { collection } = requests;
    const twin = idTwin(collection);
    const fields = Object.keys(collection.fields).sort((a, b) => (a === twin) - (b === twin)).map((name) => {
        const [rule, target] = [formRule(requests, name, Boolean(record)), requests.referredBy(name)];
        const value = (record ? record[name] : presets?.get(name) ?? rule.default) ?? null;
        return target && !rule.enum
            ? new ReferenceInput(name, { ...rule, suggestions: undefined }, value, Boolean(record), target)
            : new FieldInput(name, rule, value, Boolean(record));
    });
    if (record || collection.key) return fields;
    const remarks = [collection.isTodos ? "random if empty" : "the node makes one if empty"];
    return [...fields, new FieldInput("id", { type: "string", remarks }, null, false)];
}

/**
 * Writes `values`, unless that would replace a value that is not the `seen` one. Then it throws a fault that shows
 * those values, and notes them as seen, so a second save replaces them. Counters and sets merge, and need no such care.
 */
async function changeSeen(requests, seen, values) {
    const { fields } = requests.collection;
    const replaced = Object.keys(values).filter((name) => !["counter", "set"].includes(fields[name].type));
    for (let attempt = 0; replaced.length > 0; attempt++) {
        const { record, tag } = await requests.current(seen.id);
        const text = (value, name) => valueText(value[name], fields[name].type);
        const errors = replaced.filter((name) => ![text(seen, name), text(values, name)].includes(text(record, name)))
            .map((name) => {
                seen[name] = record[name];
                const deed = text(record, name) ? `changed this to ${quoted(text(record, name))}` : "emptied this";
                const message = `Not saved: someone has ${deed} meanwhile. Save again to replace that.`;
                return { location: `body.${name}`, message };
            });
        if (errors.length > 0) throw Object.assign(new Error("Nothing is saved."), { errors });
        if (attempt === conditionalAttempts) break;
        try {
            return await requests.change(seen.id, values, tag);
        } catch (fault) {
            if (fault.status !== 412 || fault.isUnconfirmed) throw fault;
        }
    }
    return requests.change(seen.id, values);
}

async function referrerLinks({ access, collection }, record) {
    const links = await Promise.all(access.referrers(collection).map(async ({ source, field }) => {
        const value = valueText(record[await new RecordRequests(access, source).referredBy(field).referredField()]);
        return make("a", { class: "element", href: matchesURL(source, field, value) }, `${source.name} · ${field}`);
    }));
    return links.length > 0 && ["Records that refer to this one:", links];
}

export class RecordForm {
    /** The fragment of the URL under which the form was opened. */
    url;
    #requests;
    /** A copy, with the values that the reader has seen. */
    #record;
    #fields = [];
    /** The `#fields` of the request that is under way. A second press must not add to a counter again. */
    #sending;
    /** The `verb` of a write that got no answer, and its `repeat`. The fields are locked until its outcome is known. */
    #unconfirmed;

    /** `history` is the `RecordHistory`. `onWritten` gets the answer, and the ids after a delete. */
    constructor(history, onWritten, onOpen) {
        Object.assign(this, { onWritten, onOpen });
        onSubmit("record-form", () => this.#save());
        byID("record-fields").addEventListener("input", () => this.#showHints());
        byID("record-body").addEventListener("click", (event) => {
            if (event.target.closest("a") && !event.ctrlKey && !event.metaKey && !this.leave()) event.preventDefault();
        });
        keepDraft("record", () => this.#hasDraft);
        byID("record-delete").addEventListener("click", () => this.#delete());
        byID("record-cancel").addEventListener("click", () => byID("record").close());
        byID("record-history").addEventListener("click", () => {
            if (this.leave()) history.open(this.#requests, this.#record.id);
        });
    }

    /** Without `record`, for a new one. `presets` is a map with values for its fields. */
    open(requests, record, presets) {
        const { collection } = this.#requests = requests;
        [this.#record, this.url] = [record && { ...record }, location.hash];
        this.#fields = formFields(requests, record, presets);
        this.#unconfirmed = undefined;
        byID("record-fields").replaceChildren(...this.#fields.map(({ name, kindText, element, nodes }) => make("div",
            {}, make("label", { for: element.id }, name, " ", make("span", { class: "note" }, kindText)), nodes,
            make("p", { id: `page-hint-${name}`, class: "note" }),
            make("p", { id: `page-fault-${name}`, class: "fault" }))));
        const [title, place] = [recordName(collection, record), record && `${collection.name} ${record.id}`];
        patch(byID("record-title"), title ?? place ?? `New record in ${collection.name}`);
        patch(byID("record-place"), record && [title && `${place} · `, "created ", timeElement(record.created_at)]);
        this.#showReferrers();
        patch(byID("record-expiry"), expiryText(collection, record));
        patch(byID("record-fault"));
        patch(byID("record-conflicts"));
        patch(byID("record-delete"), "Delete");
        byID("record-delete").hidden = !record;
        byID("record-history").hidden = !record || !collection.history;
        byID("record").showModal();
        byID("record-body").scrollTop = 0;
        // The keyboard of a telephone would cover a record that the reader only wants to see.
        const first = !record && this.#fields.find(({ rule }) => !rule.isFixed)?.element;
        (first || byID("record-title")).focus();
        this.onOpen();
    }

    /** `undefined` for a new record. */
    get id() {
        return this.#record?.id;
    }

    get #hasDraft() {
        return this.#fields.some((field) => field.isEdited);
    }

    /** Closes the form unless it has a draft. Returns whether it is closed. */
    leave() {
        if (this.#hasDraft) patch(byID("record-fault"), "Save or cancel your changes first.");
        else byID("record").close();
        return !byID("record").open;
    }

    async #showReferrers() {
        const record = this.#record;
        patch(byID("record-referrers"));
        const links = record && await referrerLinks(this.#requests, record);
        if (record === this.#record) patch(byID("record-referrers"), links);
    }

    #showHints() {
        for (const { name, increment } of this.#fields) {
            patch(byID(`hint-${name}`), Boolean(increment)
                && `A save ${incrementText(increment)}. Changes of others count too.`);
        }
    }

    /** Sends only the fields that the reader has changed, so that other writes to the record stay. */
    async #save() {
        const fields = this.#fields;
        const changes = await Promise.all(fields.filter((field) => field.isChanged)
            .map(async (field) => ({ name: field.name, ...await field.read() })));
        if (fields !== this.#fields || !byID("record").open) return;
        const faults = changes.filter(({ fault }) => fault)
            .map(({ name, fault }) => ({ location: `body.${name}`, message: fault }));
        if (faults.length > 0 && !this.#unconfirmed) return this.#showFaults(faults);
        const values = Object.fromEntries(changes.map(({ name, value }) => [name, value]));
        const counters = this.#fields.filter(({ increment }) => increment);
        const fault = await this.#send(this.#record ? "update" : "create", () =>
            (this.#record ? changeSeen(this.#requests, this.#record, values) : this.#requests.create(values)));
        if (!fault?.isUnconfirmed || fault.repeat) return;
        // The increments may have counted, and no key protects them. So another Save must not send them again.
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
        await this.#send("delete", () => this.#requests.delete(this.#record.id), [this.#record.id]);
    }

    /** Returns the fault, if the form shows one. */
    async #send(verb, request, deletedIDs) {
        if (this.#sending === this.#fields) return;
        const fields = this.#sending = this.#fields;
        try {
            const answer = await (this.#unconfirmed?.verb === verb ? this.#unconfirmed.repeat() : request());
            if (fields === this.#fields) byID("record").close();
            this.onWritten(answer, deletedIDs);
        } catch (fault) {
            if (fields !== this.#fields) return;
            if (!this.#unconfirmed || this.#unconfirmed.verb === verb) this.#keepUnconfirmed(verb, fault.repeat);
            this.#showRefusal(verb, fault);
            return fault;
        } finally {
            if (fields === this.#sending) this.#sending = undefined;
        }
    }

    /** A key holds for one request, so other values would make a second write. Without `repeat`, it frees the fields. */
    #keepUnconfirmed(verb, repeat) {
        this.#unconfirmed = repeat ? { verb, repeat } : undefined;
        for (const field of this.#fields) field.lock(Boolean(repeat));
    }

    #showRefusal(verb, fault) {
        const { collection } = this.#requests;
        if (fault.repeat) {
            const advice = verb === "delete" ? "Delete again." : "Save again: it counts only once.";
            this.#showFaults([], `${fault.message} ${advice}`);
        } else if (verb === "create" && fault.status === 409) {
            const key = collection.key && new Intl.ListFormat("en").format(collection.key);
            if (key) this.#showFaults([], `A record with this ${key} already exists.`);
            else this.#showFaults([{ location: "body.id", message: fault.message }]);
        } else {
            this.#showFaults(fault.errors, this.#requests.explain(verb, fault));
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
