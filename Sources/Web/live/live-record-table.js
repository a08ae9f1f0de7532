// A collection or a view as the source of a scrolling list: its columns, its rows, and their download.

import { button, byID, make } from "../frame/page.js";
import { ScrollingList } from "./live-list.js";
import { todoEvents } from "./live-node.js";
import { RecordConflicts } from "./live-record-conflicts.js";
import { valueNodes } from "./live-record-fields.js";
import { RecordFilters } from "./live-record-filters.js";
import { RecordForm } from "./live-record-form.js";
import { RecordHistory } from "./live-record-history.js";
import { RecordRequests } from "./live-record-requests.js";
import { ColumnWidths } from "./live-record-widths.js";
import { counted, notice, patch, quoted, valueText } from "./live-view.js";

/** The `name` and the `type` of each column. A list can neither filter nor sort by one that `isFixed`. */
function columnsOf({ fields, ttl, isView }) {
    const types = { id: { type: "string" }, ...fields, ...(!isView && { created_at: { type: "timestamp" } }) };
    const columns = Object.entries(types).map(([name, { type }]) => ({ name, type }));
    return ttl ? [...columns, { name: "expires_at", type: "timestamp", isFixed: true }] : columns;
}

export class RecordTable {
    key = "id";
    keptRows = 1000;
    /** `undefined` while the page shows the todos. */
    collection;
    #columns;
    #requests;
    #filters = new RecordFilters(() => this.#restart());
    #widths = new ColumnWidths(byID("grid"));
    #pollsSinceFault = 0;

    constructor(node, access) {
        Object.assign(this, { node, access, list: new ScrollingList(this, byID("grid"), byID("grid-rows")) });
        const onWritten = (answer, deletedID) => this.#showWritten(answer, deletedID);
        this.history = new RecordHistory(onWritten);
        this.conflicts = new RecordConflicts(node, onWritten);
        this.form = new RecordForm(this.history, onWritten);
        // Only the node can tell the place of a record in any order, so its events are not applied one by one.
        node.on("records", () => this.list.loader.refresh());
        node.on("health", () => this.#retry());
        byID("record-new").addEventListener("click", () => this.form.open(this.#requests));
        byID("history-open").addEventListener("click", () => this.history.open(this.#requests));
        byID("csv").addEventListener("click", () => this.#download());
    }

    /** `query` is that of the URL. An unchanged declaration and query keep their place, also with another token. */
    show(collection, query) {
        const isSame = JSON.stringify(collection) === JSON.stringify(this.collection);
        this.collection = collection;
        this.#requests = collection && new RecordRequests(this.access, collection);
        this.conflicts.show(this.#requests);
        if (!collection) return this.node.follow(todoEvents);
        if (!isSame) {
            this.#columns = columnsOf(collection);
            this.#filters.showColumns(collection.name, this.#columns);
            this.#widths.restart(this.#columns);
            byID("history-open").hidden = !collection.history;
            byID("record-new").hidden = collection.isView;
            byID("grid-rows").classList.toggle("view", collection.isView);
            byID("grid").scrollLeft = 0;
            patch(byID("records-title"), collection.name);
            patch(byID("records-remark"));
        }
        if (this.#filters.take(query) || !isSame) this.#restart();
        else this.#follow();
    }

    /** Each read of a view runs its SQL. */
    get refreshMilliseconds() {
        return this.collection?.isView ? 2000 : 250;
    }

    get canRead() {
        return this.collection !== undefined;
    }

    async read(page) {
        const answer = await this.#list({ count: true, ...page });
        // The id of a view's row may be a number, which is an object here and so no key.
        return { ...answer, value: answer.value.map((record) => ({ ...record, id: valueText(record.id) })) };
    }

    makeRow() {
        const element = make("div", { role: "row" });
        const show = (record, index) => {
            const { isView } = this.collection ?? {};
            element.ariaRowIndex = index + 2;
            element.onclick = isView ? null : () => this.form.open(this.#requests, record);
            patch(element, this.#columns.map(({ name, type }) => make("div",
                // No form shows the whole text of a view's cell.
                { role: "cell", class: type, title: isView && valueText(record[name], type).slice(0, 1000) },
                name === "id" && !isView
                    ? button(record.id, undefined, { class: "quiet" }) : valueNodes(record[name], type, 100))));
        };
        return { element, show };
    }

    onDraw(records, top) {
        if (!this.collection) return;
        this.#widths.fit(records, top);
        const { total, fault } = this.list.loader;
        const noun = this.collection.isView ? "row" : "record";
        const rest = total > this.list.maximumRows ? "; filter to see the last ones" : "";
        patch(byID("records-count"), total !== undefined && counted(total, noun) + rest);
        const column = /^query\.(\w+):/.exec(fault?.errors?.[0]?.location)?.[1];
        const message = fault?.isDenial ? this.access.denial(this.collection, "read", fault) : fault?.message;
        patch(byID("records-fault"), message && notice("bad", (column ? `Filter by ${column}: ` : "") + message));
    }

    #list(parameters, parse) {
        const { collection } = this;
        const { conditions, sort } = this.#filters;
        const query = new URLSearchParams({ ...conditions, ...(sort && { sort }), ...parameters });
        const path = `/api/${collection.name}?${query}`;
        return this.access.request(collection, "GET", path, undefined, parse).catch((fault) => {
            if (fault.isDenial || fault.status === 404) this.access.read();
            throw fault;
        });
    }

    /** A link could not carry the token. */
    async #download() {
        const { collection } = this;
        byID("csv").disabled = true;
        patch(byID("records-remark"));
        try {
            const { value = "" } = await this.#list({ _format: "csv" }, String);
            const href = URL.createObjectURL(new Blob([value], { type: "text/csv" }));
            make("a", { href, download: `${collection.name}.csv` }).click();
            setTimeout(() => URL.revokeObjectURL(href), 60_000);
        } catch (fault) {
            const reason = this.access.explain(collection, "read", fault);
            byID("records-remark").replaceChildren(notice("bad", `${collection.name}.csv is not saved.`, reason));
        }
        byID("csv").disabled = false;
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

    /** Repeats a failed read after 1, 2, 4… polls, since the read may be too slow for the node. */
    #retry() {
        const { loader } = this.list;
        if (!loader.fault || loader.fault.status < 500) this.#pollsSinceFault = 0;
        else if (Number.isInteger(Math.log2(++this.#pollsSinceFault))) loader.refresh();
    }

    #restart() {
        this.#follow();
        this.list.restart();
    }

    #follow() {
        const { name, isView } = this.collection;
        const path = `/events/${name}?${new URLSearchParams(this.#filters.conditions)}`;
        this.node.follow(isView ? undefined : path, this.access.headers(this.collection));
    }
}
