// A tab for each collection, with a table of its records. Only the rows in sight are elements.

import { button, byID, make } from "../../Operations/Page/page.js";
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

export class RecordTabs {
    #collections;
    #shown;
    #pages;
    #sort = "";

    constructor(node) {
        this.node = node;
        this.form = new RecordForm(node, () => this.#pages.refresh());
        let fingerprint;
        node.on("health", () => {
            const { contact, info } = node.health;
            if (contact !== "answering" || !info.ready) return (fingerprint = undefined);
            if (info.fingerprint === fingerprint) return;
            if (fingerprint === undefined) this.#readCollections();
            fingerprint = info.fingerprint;
            this.#pages?.refresh();
        });
        addEventListener("hashchange", () => this.#choose());
        addEventListener("resize", () => this.#draw());
        byID("grid").addEventListener("scroll", () => this.#draw());
        byID("record-new").addEventListener("click", () => this.form.open(this.#shown));
    }

    /** A node may have other declarations after each start. */
    async #readCollections() {
        const answer = await this.node.request("GET", "/api").catch(() => undefined);
        const collections = answer?.value.map(({ name, fields }) => ({ name, fields }));
        if (!collections || JSON.stringify(collections) === JSON.stringify(this.#collections)) return;
        this.#collections = collections;
        this.#choose();
    }

    get #columns() {
        return [["id", "string"], ...Object.entries(this.#shown.fields).map(([name, { type }]) => [name, type]), ["created_at", "timestamp"]];
    }

    #choose() {
        const all = this.#collections ?? [];
        this.#shown = all.find(({ name }) => location.hash === `#/${name}`);
        const tab = (title, href, isShown) => make("a", { href, "aria-current": isShown && "page" }, title);
        patch(byID("tabs"), all.length > 0 && [
            tab("Cluster and todos", "#/", !this.#shown), all.map((each) => tab(each.name, `#/${each.name}`, each === this.#shown)),
        ]);
        document.body.classList.toggle("on-collection", Boolean(this.#shown));
        this.#pages = undefined;
        if (!this.#shown) return;
        this.#sort = "";
        patch(byID("records-title"), this.#shown.name);
        byID("grid").style.setProperty("--columns", this.#columns.length);
        byID("grid-head").replaceChildren(...this.#columns.map(([name, type]) => make("div", { role: "columnheader" },
            button(name, () => this.#toggleSort(name), { class: "quiet", title: `${name}: ${type}` }),
            make("input", {
                type: "search", "aria-label": `Filter by ${name}`, autocomplete: "off", oninput: () => this.#restart(),
                placeholder: ["string", "json"].includes(type) ? "contains" : "=, <, >",
            }))));
        this.#restart();
    }

    #toggleSort(name) {
        this.#sort = this.#sort === name ? `-${name}` : this.#sort === `-${name}` ? "" : name;
        this.#restart();
    }

    #restart() {
        const query = this.#columns.map(([name, type], index) => {
            const heading = byID("grid-head").children[index];
            heading.ariaSort = { [name]: "ascending", [`-${name}`]: "descending" }[this.#sort] ?? null;
            return condition(name, type, heading.lastChild.value);
        });
        const pages = new RecordPages(this.node, this.#shown.name, [...query.filter(Boolean), ["sort", this.#sort]],
            () => pages === this.#pages && this.#draw());
        this.#pages = pages;
        byID("grid").scrollTop = 0;
        pages.want(0, 0);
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
        patch(byID("records-fault"), pages.fault && notice("bad", (column ? `Filter by ${column}: ` : "") + pages.fault.message));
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
