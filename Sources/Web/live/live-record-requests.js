// The requests about single records, their history and their conflicts.

import { nextCursor } from "../client/client.js";

/** Each method throws a `NodeFault`. Writes return the node's answer. */
export class RecordRequests {
    /** `access` is the `RecordAccess`. */
    constructor(access, collection) {
        Object.assign(this, { access, collection });
    }

    /** `undefined` if there is no such record. */
    async find(id) {
        return (await this.#send("GET", `${this.#path()}?${new URLSearchParams({ "id:eq": id })}`)).value[0];
    }

    create(values) {
        return this.#send("POST", this.#path(), values);
    }

    /** Creates a record as a read gave it, with its `created_at`, unless the id is taken. */
    recreate(record) {
        const headers = { "If-None-Match": "*" };
        return this.#batch([{ method: "PUT", url: this.#path(record.id), body: record, headers }]);
    }

    /** Writes the named fields only. */
    change(id, values) {
        const { fields } = this.collection;
        // A patch would merge an object into the old one, so the batch clears such a field first.
        const cleared = Object.keys(values).filter((name) => fields[name].type === "json")
            .map((name) => [name, fields[name].required ? 0 : null]);
        const bodies = cleared.length > 0 ? [Object.fromEntries(cleared), values] : [values];
        return this.#batch(bodies.map((body) => ({ method: "PATCH", url: this.#path(id), body })));
    }

    delete(id) {
        return this.#send("DELETE", this.#path(id));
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

    /** The latest `conflicts`, and whether the node `hasMore`. */
    async conflicts(limit) {
        const query = new URLSearchParams({ collection: this.collection.name, limit });
        const { value, headers } = await this.#send("GET", `/api/_conflicts?${query}`);
        return { conflicts: value, hasMore: nextCursor(headers) !== null };
    }

    dismiss(id, field) {
        return this.#send("POST", "/api/_conflicts/dismiss", { collection: this.collection.name, id, field });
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
