// A tab for each collection, with a table of its records. Only the rows in sight are elements.

import { button, byID, make } from "../frame/page.js";
import { bearer } from "./live-node.js";
import { RecordForm } from "./live-record-form.js";
import { RecordPages, valueText } from "./live-record-pages.js";
import { counted, notice, patch, shortened } from "./live-view.js";

const recordHeight = 36;
/** Browsers make no element much higher than this. */
const maximumScrollHeight = 15_000_000;
const signs = { "<=": "lte", ">=": "gte", "!=": "ne", "<": "lt", ">": "gt", "=": "eq" };

/** The parameter for what the reader has typed above a column: a value, a comparison such as `>= 5`, or `null`. */
function condition(name, type, text) {
    // A text may begin with `<`, so a comparison of texts needs a blank after its sign.
    const pattern = ["string", "json"].includes(type) ? /^(?:(<=|>=|!=|<|>|=)\s+)?(.*)$/s : /^(<=|>=|!=|<|>|=)?\s*(.*)$/s;
    const [, sign, rest] = pattern.exec(text.trim());
    if (rest === "") return undefined;
    if (rest === "null" && (!sign || sign === "!=")) return [`${name}:null`, !sign];
    return [`${name}:${signs[sign] ?? (["string", "json"].includes(type) ? "contains" : "eq")}`, rest];
}

/** The collections that the reader may see, and the token of the reader's role. */
class RecordAccess {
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
    #lastRead;

    constructor(node, onChange) {
        Object.assign(this, { node, onChange });
        byID("role-cancel").addEventListener("click", () => byID("role").close());
        byID("role").addEventListener("close", () => { byID("role-token").value = ""; });
        byID("role-form").addEventListener("submit", async (event) => {
            event.preventDefault();
            patch(byID("role-refusal"));
            const refusal = await this.use(byID("role-token").value.trim());
            if (refusal) patch(byID("role-refusal"), refusal);
            else byID("role").close();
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

    /** A node may have other declarations after each start, and other tokens at any time. */
    async read() {
        this.isStale = false;
        const read = this.#lastRead = Promise.all([this.#list(), this.hasToken ? this.#list(this.#token) : undefined]);
        const [general, role] = await read;
        if (read !== this.#lastRead) return;
        this.isStale = [general, role].some((list) => list?.fault && !list.fault.isDenial);
        if (this.isStale) return;
        if (role?.fault?.status === 401) [this.#token, this.wasRevoked] = [undefined, true];
        this.#ofRole = new Set(role?.collections.map(({ name }) => name));
        this.collections = [...general.collections.filter(({ name }) => !this.#ofRole.has(name)), ...role?.collections ?? []]
            .map(({ name, fields, ttl }) => ({ name, fields, ttl })).sort((a, b) => (a.name < b.name ? -1 : 1));
        this.hasMore = general.hasMore && (role?.hasMore ?? true);
        this.onChange();
    }

    headers({ name }) {
        return bearer(this.#ofRole.has(name) && this.#token);
    }

    request(collection, method, path, body) {
        return this.node.request(method, path, body, this.headers(collection));
    }

    /** Words for a 401 or a 403. `action` is "read" or "write". */
    denial({ name }, action, { status }) {
        if (!this.#ofRole.has(name)) return `To ${action} ${name}, you need the token of a role that may do so.`;
        return status === 403 ? `Your token's role may not ${action} ${name}.` : "The node no longer accepts your token.";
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

export class RecordTabs {
    #shown;
    #pages;
    #sort = "";
    /** The path of the live query for the present filters. */
    #query;

    constructor(node) {
        this.node = node;
        this.access = new RecordAccess(node, () => this.#choose());
        this.form = new RecordForm(this.access, (answer) => this.#showWritten(answer));
        let before;
        const onHealth = () => {
            const { contact, info } = node.health;
            const now = contact === "locked" || (contact === "answering" && info.ready) ? contact : undefined;
            if (now && (now !== before || this.access.isStale)) this.access.read();
            before = now;
        };
        node.on("health", onHealth);
        onHealth();
        node.on("records", () => this.#pages?.refresh());
        // A locked page has no health, so only a new stream tells it that the node may have restarted.
        node.on("query", () => before === "locked" && this.access.read());
        addEventListener("hashchange", () => this.#choose());
        addEventListener("resize", () => this.#draw());
        byID("grid").addEventListener("scroll", () => this.#draw());
        byID("record-new").addEventListener("click", () => this.form.open(this.#shown));
    }

    /** Takes the token of a role, and shows a collection. Returns the reason if the token is of no use. */
    async openAsRole(token) {
        const refusal = await this.access.use(token);
        const first = this.access.collections?.[0];
        if (!refusal && !this.#shown && first) location.hash = `#/${first.name}`;
        return refusal;
    }

    /** The name, the type, and whether a list can filter and sort by the column. */
    get #columns() {
        const fields = Object.entries(this.#shown.fields).map(([name, { type }]) => [name, type]);
        const queried = [["id", "string"], ...fields, ["created_at", "timestamp"]].map((column) => [...column, true]);
        return this.#shown.ttl ? [...queried, ["expires_at", "timestamp", false]] : queried;
    }

    #showWritten({ status }) {
        patch(byID("records-remark"), status === 202
            && notice("warn", "Saved on this node.", "Fewer nodes have confirmed the write than the collection asks for."));
        this.#pages?.refresh();
    }

    #showTabs() {
        const { collections = [], hasMore, hasToken, wasRevoked } = this.access;
        const tab = (title, href, isShown) => make("a", { href, "aria-current": isShown && "page" }, title);
        const ask = (title) => button(title, () => this.access.ask());
        // The form of a locked page takes the token of a role too.
        const offersToken = hasToken || (hasMore && (collections.length > 0 || this.node.health.contact !== "locked"));
        patch(byID("tabs"), (collections.length > 0 || offersToken) && [
            tab("Cluster and todos", "#/", !this.#shown),
            collections.map(({ name }) => tab(name, `#/${name}`, name === this.#shown?.name)),
            offersToken && ask(hasToken ? "Change the token" : "More with a token"),
        ]);
        const wanted = !this.#shown && hasMore && /^#\/(\w+)$/.exec(location.hash)?.[1];
        const reason = hasToken ? "Your token's role may not read it" : "It needs the token of a role";
        patch(byID("denied"), wasRevoked ? notice("warn", "The node no longer accepts your token.", ask("Enter a token"))
            : wanted && notice("warn", `${wanted} is not shown.`, `${reason}, or there is no such collection. `, ask("Enter a token")));
    }

    #choose() {
        const before = JSON.stringify(this.#shown);
        this.#shown = this.access.collections?.find(({ name }) => location.hash === `#/${name}`);
        this.#showTabs();
        document.body.classList.toggle("on-collection", Boolean(this.#shown));
        if (!this.#shown) this.node.follow();
        if (this.#shown && JSON.stringify(this.#shown) === before) return this.#follow();
        patch(byID("records-remark"));
        this.#pages = undefined;
        if (!this.#shown) return;
        this.#sort = "";
        patch(byID("records-title"), this.#shown.name);
        byID("grid").style.setProperty("--columns", this.#columns.length);
        byID("grid-head").replaceChildren(...this.#columns.map(([name, type, isQueried]) => make("div", { role: "columnheader" },
            isQueried ? [
                button(name, () => this.#toggleSort(name), { class: "quiet", title: `${name}: ${type}` }),
                make("input", {
                    type: "search", "aria-label": `Filter by ${name}`, autocomplete: "off", oninput: () => this.#restart(),
                    placeholder: ["string", "json"].includes(type) ? "contains" : "=, <, >",
                }),
            ] : make("span", {}, name))));
        this.#restart();
    }

    #toggleSort(name) {
        this.#sort = this.#sort === name ? `-${name}` : this.#sort === `-${name}` ? "" : name;
        this.#restart();
    }

    #restart() {
        const shown = this.#shown;
        const filters = this.#columns.filter(([, , isQueried]) => isQueried).map(([name, type], index) => {
            const heading = byID("grid-head").children[index];
            heading.ariaSort = { [name]: "ascending", [`-${name}`]: "descending" }[this.#sort] ?? null;
            return condition(name, type, heading.lastChild.value);
        }).filter(Boolean);
        const read = (query) => this.access.request(shown, "GET", `/api/${shown.name}?${query}`).catch((fault) => {
            if (fault.isDenial || fault.status === 404) this.access.read();
            throw fault;
        });
        const pages = new RecordPages(read, [...filters, ["sort", this.#sort]], () => pages === this.#pages && this.#draw());
        this.#pages = pages;
        this.#query = `/events/${shown.name}?${new URLSearchParams(filters)}`;
        this.#follow();
        byID("grid").scrollTop = 0;
        pages.want(0, 0);
    }

    #follow() {
        this.node.follow(this.#query, this.access.headers(this.#shown));
    }

    #draw() {
        const [pages, grid] = [this.#pages, byID("grid")];
        if (!pages) return;
        const count = Math.min(pages.count ?? 0, Math.floor(maximumScrollHeight / recordHeight));
        const first = Math.min(Math.floor(grid.scrollTop / recordHeight), count);
        const end = Math.min(first + Math.ceil(grid.clientHeight / recordHeight) + 1, count);
        byID("grid-rows").style.height = `${count * recordHeight}px`;
        byID("grid-rows").style.paddingTop = `${first * recordHeight}px`;
        patch(byID("grid-rows"), Array.from({ length: end - first }, (_, offset) => this.#row(first + offset)));
        const rest = count < pages.count ? "; filter to see the last ones" : "";
        patch(byID("records-count"), pages.count !== undefined && counted(pages.count, "record") + rest);
        const column = /^query\.(\w+):/.exec(pages.fault?.errors?.[0]?.location)?.[1];
        const message = pages.fault?.isDenial ? this.access.denial(this.#shown, "read", pages.fault) : pages.fault?.message;
        patch(byID("records-fault"), message && notice("bad", (column ? `Filter by ${column}: ` : "") + message));
        pages.want(first, Math.max(first, end - 1));
    }

    #row(index) {
        const record = this.#pages.record(index);
        const open = () => this.#pages.record(index) && this.form.open(this.#shown, this.#pages.record(index));
        const cells = record && this.#columns.map(([name, type]) => make("div", { role: "cell", class: type },
            name === "id" ? button(record.id, undefined, { class: "quiet" }) : shortened(valueText(record[name], type), 100)));
        return make("div", { role: "row", "aria-rowindex": index + 2, onclick: open }, cells);
    }
}
