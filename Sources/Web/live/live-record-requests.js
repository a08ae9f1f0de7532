// The requests about records, their history and their conflicts.

import { nextCursor } from "../client/client.js";
import { idTwin } from "./live-record-names.js";
import { valueText } from "./live-view.js";

/** Without an index on `created_at`, each page of the newest records scans the whole collection. */
const maximumScannedRecords = 20_000;
/** Proxies refuse longer URLs than about 8 kB. */
const idQueryLength = 4000;

/** Each method throws a `NodeFault`. Writes return the node's answer. */
export class RecordRequests {
    /** `access` is the `RecordAccess`. */
    constructor(access, collection) {
        Object.assign(this, { access, collection });
    }

    /** The `sort` for "newest first", or "" where only the order of ids is cheap. An import gives many equal times. */
    get firstOrder() {
        const { isView, indexes = [] } = this.collection;
        if (isView || !(this.#isSmall || indexes.some(([first]) => first === "created_at"))) return "";
        return `-created_at,-${this.idOrder}`;
    }

    /** The field to sort ids by. Ids are texts, and sort as 1, 10, 100, so an integer that repeats them is better. */
    get idOrder() {
        const twin = idTwin(this.collection);
        return this.#isSmall && this.collection.fields[twin]?.type === "integer" ? twin : "id";
    }

    /** The requests of the collection that a field refers to; `undefined` if there is none that the reader may read. */
    referredBy(field) {
        const target = this.access.find(this.collection.fields[field]?.references);
        return target && new ReferenceRequests(this, field, target);
    }

    /** A page of a list: its `value`, the cursor `next`, and with `count` the `total` number of matching records. */
    async list(parameters, parse) {
        const path = `${this.#path()}?${new URLSearchParams(parameters)}`;
        const { value, headers } = await this.access.request(this.collection, "GET", path, undefined, parse);
        return { value, next: nextCursor(headers), total: Number(headers.get("X-Total-Count")) };
    }

    async search(words, limit) {
        const sort = this.firstOrder;
        const query = new URLSearchParams({ limit, ...(words && { _q: words }), ...(sort && { sort }) });
        return (await this.#send("GET", `${this.#path()}?${query}`)).value;
    }

    /** The set of those `ids` that have a record. */
    async existing(ids) {
        const [found, rest] = [new Set(), [...ids]];
        while (rest.length > 0) {
            const query = new URLSearchParams({ fields: "id" });
            while (rest.length > 0 && query.size < 100 && `${query}`.length < idQueryLength) {
                query.append("id", rest.pop());
            }
            for (const { id } of (await this.#send("GET", `${this.#path()}?${query}`)).value) found.add(id);
        }
        return found;
    }

    /** `undefined` if there is no such record. */
    find(id) {
        return this.first({ "id:eq": id });
    }

    /** The `record` as it is now, and its `tag` for a `change`. A missing record is a fault. */
    async current(id) {
        const { value, headers } = await this.#send("GET", this.#path(id));
        return { record: value, tag: headers.get("ETag") };
    }

    /** The first record of a list, if it has one. */
    async first(query, isWanted = () => true, limit = 1) {
        const { value } = await this.#send("GET", `${this.#path()}?${new URLSearchParams({ ...query, limit })}`);
        return value.find(isWanted);
    }

    create(values) {
        return this.#send("POST", this.#path(), values);
    }

    /** Creates a record as a read gave it, unless the id is taken. It keeps `created_at` if the caller may choose that. */
    async recreate(record) {
        const { fields } = this.collection;
        const values = Object.fromEntries(Object.entries(record).filter(([name]) => fields[name] && !fields[name].auto));
        const headers = { "If-None-Match": "*" };
        const put = (body) => this.#batch([{ method: "PUT", url: this.#path(record.id), body, headers }]);
        try {
            return await put({ ...values, created_at: record.created_at });
        } catch (fault) {
            if (fault.status !== 422) throw fault;
            return put(values);
        }
    }

    /** Writes the named fields only. With a `tag`, a record that has changed since gets 412. */
    change(id, values, tag) {
        const { fields } = this.collection;
        // A patch would merge an object into the old one, so the batch clears such a field first.
        const cleared = Object.keys(values).filter((name) => fields[name].type === "json")
            .map((name) => [name, fields[name].required ? 0 : null]);
        const bodies = cleared.length > 0 ? [Object.fromEntries(cleared), values] : [values];
        const patches = bodies.map((body) => ({ method: "PATCH", url: this.#path(id), body }));
        if (tag) patches[0].headers = { "If-Match": tag };
        return this.#batch(patches);
    }

    delete(id) {
        return this.#send("DELETE", this.#path(id));
    }

    /** Deletes all or none. */
    deleteAll(ids) {
        return this.#batch(ids.map((id) => ({ method: "DELETE", url: this.#path(id) })));
    }

    /** A page of `versions`, the latest first, and the cursor `next` if older ones follow. */
    async history(id, limit, cursor) {
        const query = new URLSearchParams({ limit, ...(cursor && { cursor }) });
        const { value, headers } = await this.#send("GET", `${this.#path(id)}/history?${query}`);
        return { versions: value, next: nextCursor(headers) };
    }

    undo(id, version) {
        return this.#send("POST", `${this.#path(id)}/undo`, { version });
    }

    /** A page of `entries`, each with an `id` and its last two `versions`, and the cursor `next`. */
    async recentChanges(deleted, limit, cursor) {
        const collection = this.collection.name;
        const query = new URLSearchParams({ collection, deleted, limit, ...(cursor && { cursor }) });
        const { value, headers } = await this.#send("GET", `/api/_history?${query}`);
        return { entries: value, next: nextCursor(headers) };
    }

    dismiss(id, field) {
        return this.#send("POST", "/api/_conflicts/dismiss", { collection: this.collection.name, id, field });
    }

    /** Words for the fault of a write to one record. `verb` is "create", "update" or "delete". */
    explain(verb, fault) {
        const { owner, team } = this.collection;
        if (verb === "create" || fault.status !== 404 || !(owner || team)) {
            return this.access.explain(this.collection, verb, fault);
        }
        return `Your token may not ${verb} this record, or the record is gone.`;
    }

    get #isSmall() {
        return this.access.counts.get(this.collection.name) <= maximumScannedRecords;
    }

    #path(id) {
        return `/api/${this.collection.name}${id === undefined ? "" : `/${encodeURIComponent(id)}`}`;
    }

    #batch(requests) {
        return this.#send("POST", "/api/_batch", { requests });
    }

    #send(method, path, body) {
        return this.access.request(this.collection, method, path, body);
    }
}

/** The requests of a collection that a field refers to. The field holds an id, or the value of a key of one field. */
class ReferenceRequests extends RecordRequests {
    #source;
    #field;
    #key;

    /** `source` has the requests of the field's own collection. */
    constructor(source, field, target) {
        super(source.access, target);
        this.#source = source;
        this.#field = field;
        this.#key = target.key?.length === 1 ? target.key[0] : undefined;
    }

    async find(value) {
        const mayBeKey = this.#key && (this.collection.fields[this.#key].type !== "integer" || /^-?\d+$/.test(value));
        return await super.find(value) ?? (mayBeKey ? this.first({ [`${this.#key}:eq`]: value }) : undefined);
    }

    /** `id`, or the key's field. A declaration does not tell which of them the field holds, so a stored record does. */
    async referredField() {
        const { fields, owner, team } = this.#source.collection;
        const field = this.#field;
        if (!this.#key) return "id";
        if ([owner, team?.field].includes(field)) return this.#key;
        const query = { [`${field}:null`]: false, _expand: field };
        const sample = await this.#source.first(query, (record) => record._expand[field], 20).catch(() => undefined);
        const referred = sample?._expand[field];
        const holdsKeys = referred ? valueText(referred[this.#key]) === valueText(sample[field])
            : fields[field].type === "integer";
        return holdsKeys ? this.#key : "id";
    }
}
