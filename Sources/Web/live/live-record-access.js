// The collections and views that the reader may see, and the token of the reader's role. An admin token counts as one.

import { button, byID } from "../frame/page.js";
import { bearer, tabTokens } from "./live-node.js";
import { onSubmit, patch } from "./live-view.js";

const deeds = { create: "create records in", update: "change records of", delete: "delete records of" };

/** The roles that a declaration gives "read", "create", "update" or "delete". */
export function rolesFor({ access }, verb) {
    return access?.[verb] ?? (verb in deeds ? access?.write : undefined) ?? [];
}

export class RecordAccess {
    /** `undefined` until the node has answered. */
    collections;
    /** The node has collections that the reader's tokens do not open. */
    hasMore = false;
    /** The node has stopped accepting the token of the role. */
    wasRevoked = false;
    /** The last attempt to read the collections has failed. */
    isStale = false;
    #token = tabTokens.get("role");
    /** The number of records by collection, at the last read. The node leaves out slow counts. */
    counts = new Map();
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

    find(name) {
        return this.collections?.find((collection) => collection.name === name);
    }

    /** Each `field` of a `source` that refers to this collection. */
    referrers({ name }) {
        return this.collections.filter(({ isView }) => !isView).flatMap((source) => Object.keys(source.fields)
            .filter((field) => source.fields[field].references === name).map((field) => ({ source, field })));
    }

    /** The reader's teams, if the token is a JWT. They are only suggestions, so the signature does not matter. */
    teams({ team }) {
        try {
            const payload = atob(this.#token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/"));
            const claims = JSON.parse(new TextDecoder().decode(Uint8Array.from(payload, (one) => one.charCodeAt(0))));
            const claim = claims[team.claim] ?? team.claim.split(".").reduce((value, name) => value[name], claims);
            const names = claim instanceof Object && !Array.isArray(claim) ? Object.keys(claim) : [claim].flat();
            return names.filter((value) => typeof value === "string" || Number.isSafeInteger(value)).map(String);
        } catch {
            return [];
        }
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
        this.#keep(token);
        await this.read();
    }

    /**
     * A node may have other declarations and other tokens at any time. An answer counts also while later reads are
     * under way, since on a slow link they may follow each other without a pause.
     */
    async read() {
        this.isStale = false;
        const [read, token] = [++this.#begunReads, this.#token];
        const [general, role] = await Promise.all([this.#list(), this.hasToken ? this.#list(token) : undefined]);
        if (read < this.#takenRead || token !== this.#token) return;
        this.#takenRead = read;
        this.isStale = [general, role].some((list) => list?.fault && !list.fault.isDenial);
        if (this.isStale) return;
        if (role?.fault?.status === 401) this.#keep();
        this.#ofRole = new Set(role?.collections.map(({ name }) => name));
        const others = general.collections.filter(({ name }) => !this.#ofRole.has(name));
        const all = [...others, ...role?.collections ?? []];
        this.counts = new Map(all.map(({ name, count }) => [name, count]));
        this.collections = all.map(({ count, view, ...declaration }) => ({ ...declaration, isView: Boolean(view) }))
            .sort((a, b) => a.isView - b.isView || (a.name < b.name ? -1 : 1));
        this.hasMore = general.hasMore && (role?.hasMore ?? true);
        this.onChange();
    }

    headers({ name }) {
        return bearer(this.#ofRole.has(name) && this.#token);
    }

    request(collection, method, path, body, parse, headers) {
        return this.node.request(method, path, body, { ...this.headers(collection), ...headers }, parse);
    }

    /** Words for a 401 or a 403. `action` is "read", "create", "update", "delete" or "read and write". */
    denial(collection, action, { status, lacksRight, message }) {
        if (!lacksRight) return message;
        if (collection.isTodos) return "The todos need the node's API token.";
        const [deed, roles] = [`${deeds[action] ?? action} ${collection.name}`, rolesFor(collection, action)];
        const others = roles.length > 0 ? ` That is for: ${roles.join(", ")}.` : "";
        const isOfRole = this.#ofRole.has(collection.name);
        if (!isOfRole) return `To ${deed}, you need the token of a role that may do so.${others}`;
        if (status === 403) return `Your token's role may not ${deed}.${others}`;
        return "The node no longer accepts your token.";
    }

    /** Words for any fault, and after a denial a button that asks for a token. */
    explain(collection, action, fault) {
        if (!fault.isDenial) return fault.message;
        // No role's token opens the todos.
        if (collection.isTodos) return this.denial(collection, action, fault);
        return [this.denial(collection, action, fault), " ", button("Enter a token", () => this.ask())];
    }

    /** Without `token`, the node has refused the present one. */
    #keep(token) {
        [this.#token, this.wasRevoked] = [token, !token];
        tabTokens.set("role", token);
        tabTokens.set("docs");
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
