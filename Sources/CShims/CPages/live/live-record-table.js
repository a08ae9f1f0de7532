// A collection as the source of a scrolling list: its columns, their filters and order, and its rows.

import { button, byID, make } from "../frame/page.js";
import { ScrollingList } from "./live-list.js";
import { RecordConflicts } from "./live-record-conflicts.js";
import { valueNodes } from "./live-record-fields.js";
import { RecordForm } from "./live-record-form.js";
import { RecordHistory } from "./live-record-history.js";
import { RecordRequests } from "./live-record-requests.js";
import { counted, notice, patch, quoted } from "./live-view.js";

const signs = { "<=": "lte", ">=": "gte", "!=": "ne", "<": "lt", ">": "gt", "=": "eq" };
const textTypes = ["string", "json"];

/**
 * The parameter for what the reader has typed above a column: a value, a comparison such as `>= 5`, or `null`. Above a
 * set, it is an element.
 */
function condition({ name, value, dataset: { type } }) {
    if (type === "set") return value.trim() ? [`${name}:has`, value.trim()] : undefined;
    // A text may begin with `<`, so a comparison of texts needs a blank after its sign.
    const pattern = textTypes.includes(type) ? /^(?:(<=|>=|!=|<|>|=)\s+)?(.*)$/s : /^(<=|>=|!=|<|>|=)?\s*(.*)$/s;
    const [, sign, rest] = pattern.exec(value.trim());
    if (rest === "") return undefined;
    if (rest === "null" && (!sign || sign === "!=")) return [`${name}:null`, !sign];
    return [`${name}:${signs[sign] ?? (textTypes.includes(type) ? "contains" : "eq")}`, rest];
}

export class RecordTable {
    key = "id";
    keptRows = 1000;
    /** `undefined` while the page shows the todos. */
    collection;
    /** The name and the type of each. */
    #columns;
    #requests;
    #filters;
    #sort;

    constructor(node, access) {
        Object.assign(this, { node, access, list: new ScrollingList(this, byID("grid"), byID("grid-rows")) });
        const onWritten = (answer, deletedID) => this.#showWritten(answer, deletedID);
        this.history = new RecordHistory(onWritten);
        this.conflicts = new RecordConflicts(node, onWritten);
        this.form = new RecordForm(this.history, onWritten);
        // Only the node can tell the place of a record in any order, so its events are not applied one by one.
        node.on("records", () => this.list.loader.refresh());
        byID("record-new").addEventListener("click", () => this.form.open(this.#requests));
        byID("history-open").addEventListener("click", () => this.history.open(this.#requests));
    }

    /** An unchanged declaration keeps its filters, its order and its place, also with another token. */
    show(collection) {
        const isSame = JSON.stringify(collection) === JSON.stringify(this.collection);
        this.collection = collection;
        this.#requests = collection && new RecordRequests(this.access, collection);
        this.conflicts.show(this.#requests);
        byID("history-open").hidden = !collection?.history;
        if (!collection) return this.node.follow();
        if (isSame) return this.#follow();
        const fields = Object.entries(collection.fields).map(([name, { type }]) => [name, type]);
        this.#columns = [["id", "string"], ...fields, ["created_at", "timestamp"]];
        const headings = this.#columns.map(([name, type]) => [
            button(name, () => this.#toggleSort(name), { class: "quiet", title: `${name}: ${type}` }),
            make("input", {
                type: "search", name, "data-type": type, "aria-label": `Filter by ${name}`, autocomplete: "off",
                placeholder: type === "set" ? "has" : textTypes.includes(type) ? "contains" : "=, <, >",
                oninput: () => this.#restart(),
            }),
        ]);
        if (collection.ttl) {
            // A list can neither filter nor sort by this column.
            this.#columns.push(["expires_at", "timestamp"]);
            headings.push(make("span", {}, "expires_at"));
        }
        byID("grid").style.setProperty("--columns", headings.length);
        byID("grid-head").replaceChildren(...headings.map((parts) => make("div", { role: "columnheader" }, parts)));
        patch(byID("records-title"), collection.name);
        patch(byID("records-remark"));
        this.#sort = "";
        this.#restart();
    }

    get canRead() {
        return this.collection !== undefined;
    }

    read(page) {
        const query = new URLSearchParams({ ...this.#filters, sort: this.#sort, count: true, ...page });
        return this.access.request(this.collection, "GET", `/api/${this.collection.name}?${query}`).catch((fault) => {
            if (fault.isDenial || fault.status === 404) this.access.read();
            throw fault;
        });
    }

    makeRow() {
        const element = make("div", { role: "row" });
        const show = (record, index) => {
            element.ariaRowIndex = index + 2;
            element.onclick = () => this.form.open(this.#requests, record);
            patch(element, this.#columns.map(([name, type]) => make("div", { role: "cell", class: type }, name === "id"
                ? button(record.id, undefined, { class: "quiet" }) : valueNodes(record[name], type, 100))));
        };
        return { element, show };
    }

    onDraw() {
        if (!this.collection) return;
        const { total, fault } = this.list.loader;
        const rest = total > this.list.maximumRows ? "; filter to see the last ones" : "";
        patch(byID("records-count"), total !== undefined && counted(total, "record") + rest);
        const column = /^query\.(\w+):/.exec(fault?.errors?.[0]?.location)?.[1];
        const message = fault?.isDenial ? this.access.denial(this.collection, "read", fault) : fault?.message;
        patch(byID("records-fault"), message && notice("bad", (column ? `Filter by ${column}: ` : "") + message));
    }

    #showWritten({ status }, deletedID) {
        const reason = "Fewer nodes have confirmed the write than the collection asks for.";
        const offer = deletedID !== undefined && this.collection?.history !== undefined;
        const open = () => this.history.open(this.#requests, deletedID);
        byID("records-remark").replaceChildren(...[
            status === 202 && notice("warn", "Saved on this node.", reason),
            offer && notice("plain", `${quoted(deletedID)} is deleted.`, button("Undo in its history", open)),
        ].filter(Boolean));
        this.list.loader.refresh();
    }

    #toggleSort(name) {
        this.#sort = this.#sort === name ? `-${name}` : this.#sort === `-${name}` ? "" : name;
        this.#restart();
    }

    #restart() {
        const inputs = [...byID("grid-head").querySelectorAll("input")];
        for (const { name, parentElement } of inputs) {
            parentElement.ariaSort = { [name]: "ascending", [`-${name}`]: "descending" }[this.#sort] ?? null;
        }
        this.#filters = Object.fromEntries(inputs.map(condition).filter(Boolean));
        this.#follow();
        this.list.restart();
    }

    #follow() {
        const path = `/events/${this.collection.name}?${new URLSearchParams(this.#filters)}`;
        this.node.follow(path, this.access.headers(this.collection));
    }
}
