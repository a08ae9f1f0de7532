// The collections and views that the reader may see, and the token of the reader's role.

import { button, byID } from "../frame/page.js";
import { bearer } from "./live-node.js";
import { onSubmit, patch } from "./live-view.js";

export class RecordAccess {
    /** `undefined` until the node has answered. */
    collections;
    /** The node has collections that the reader's tokens do not open. */
    hasMore = false;
    /** The node has stopped accepting the token of the role. */
    wasRevoked = false;
    /** The last attempt to read the collections has failed. */
    isStale = false;
    #token;
    /** The names of the collections that the role may read. The others get the node's general token. */
    #ofRole = new Set();
    /** How many reads of the collections have begun, and the latest one whose answer counts. */
    #begunReads = 0;
    #takenRead = 0;

    constructor(node, onChange) {
        Object.assign(this, { node, onChange });
        byID("role-cancel").addEventListener("click", () => byID("role").close());
        const clear = () => { if (!byID("role").open) byID("role-token").value = ""; };
        // This event waits for the next frame, when the dialog may be open again.
        byID("role").addEventListener("close", clear);
        onSubmit("role-form", async () => {
            patch(byID("role-refusal"));
            const refusal = await this.use(byID("role-token").value.trim());
            if (refusal) patch(byID("role-refusal"), refusal);
            else byID("role").close();
            clear();
        });
    }

    get hasToken() {
        return this.#token !== undefined;
    }

    ask() {
        patch(byID("role-refusal"));
        byID("role").showModal();
    }

    /** Takes the token of a role. Returns the reason if it is of no use. */
    async use(token) {
        const { fault } = await this.#list(token);
        if (fault?.status === 401) return "The node does not accept this token.";
        if (fault?.status === 403) return "The node knows this token, but it may not read any collection.";
        if (fault) return fault.message;
        this.#token = token;
        this.wasRevoked = false;
        await this.read();
    }

    /**
     * A node may have other declarations and other tokens at any time. An answer counts also while later reads are
     * under way, since on a slow line they may follow each other without a pause.
     */
    async read() {
        this.isStale = false;
        const [read, token] = [++this.#begunReads, this.#token];
        const [general, role] = await Promise.all([this.#list(), this.hasToken ? this.#list(token) : undefined]);
        if (read < this.#takenRead || token !== this.#token) return;
        this.#takenRead = read;
        this.isStale = [general, role].some((list) => list?.fault && !list.fault.isDenial);
        if (this.isStale) return;
        if (role?.fault?.status === 401) [this.#token, this.wasRevoked] = [undefined, true];
        this.#ofRole = new Set(role?.collections.map(({ name }) => name));
        const others = general.collections.filter(({ name }) => !this.#ofRole.has(name));
        this.collections = [...others, ...role?.collections ?? []]
            .map(({ name, fields, ttl, history, view }) => ({ name, fields, ttl, history, isView: Boolean(view) }))
            .sort((a, b) => a.isView - b.isView || (a.name < b.name ? -1 : 1));
        this.hasMore = general.hasMore && (role?.hasMore ?? true);
        this.onChange();
    }

    headers({ name }) {
        return bearer(this.#ofRole.has(name) && this.#token);
    }

    request(collection, method, path, body, parse) {
        return this.node.request(method, path, body, this.headers(collection), parse);
    }

    /** Words for a 401 or a 403. `action` is "read", "write" or "read and write". */
    denial({ name }, action, { status }) {
        if (!this.#ofRole.has(name)) return `To ${action} ${name}, you need the token of a role that may do so.`;
        if (status === 403) return `Your token's role may not ${action} ${name}.`;
        return "The node no longer accepts your token.";
    }

    /** Words for any fault, and after a denial a button that asks for a token. */
    explain(collection, action, fault) {
        if (!fault.isDenial) return fault.message;
        return [this.denial(collection, action, fault), " ", button("Enter a token", () => this.ask())];
    }

    async #list(token) {
        try {
            const { value, headers } = await this.node.request("GET", "/api", undefined, bearer(token));
            const challenge = headers.get("WWW-Authenticate");
            // A wrong token still gets the open collections, so only the challenge tells that it is wrong.
            if (token && challenge?.includes('"invalid_token"')) {
                return { collections: [], hasMore: true, fault: { status: 401, isDenial: true } };
            }
            return { collections: value, hasMore: challenge !== null };
        } catch (fault) {
            return { collections: [], hasMore: true, fault };
        }
    }
}
