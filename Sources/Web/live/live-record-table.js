// A collection, a view or the todos as the source of a scrolling list: its columns, its rows, and their download.

import { button, byID, make } from "../frame/page.js";
import { ScrollingList } from "./live-list.js";
import { todoEvents } from "./live-node.js";
import { RecordChanges } from "./live-record-changes.js";
import { RecordConflicts } from "./live-record-conflicts.js";
import { valueNodes } from "./live-record-fields.js";
import { RecordFilters } from "./live-record-filters.js";
import { RecordForm } from "./live-record-form.js";
import { RecordHistory } from "./live-record-history.js";
import { idTwin, recordName, referenceLink } from "./live-record-names.js";
import { RecordRequests } from "./live-record-requests.js";
import { showSchema } from "./live-record-schema.js";
import { RecordSelection } from "./live-record-selection.js";
import { RecordSwitches } from "./live-record-switches.js";
import { TodoRequests } from "./live-record-todos.js";
import { ColumnWidths } from "./live-record-widths.js";
import { counted, notice, patch, quoted, valueText } from "./live-view.js";

/**
 * The `name` and the `type` of each column, and the `target` of a reference. A list can neither filter nor sort by a
 * column that `isFixed`. It can only filter by one that `isUnsorted`.
 */
function columnsOf({ fields, ttl, isView, isTodos }, access) {
    const types = { id: { type: "string" }, ...fields, ...(!isView && { created_at: { type: "timestamp" } }) };
    const columns = Object.entries(types).map(([name, { type, references }]) => {
        if (isTodos) return { name, type, isFixed: name !== "completed", isUnsorted: true };
        const target = access.find(references);
        // An integer that refers to a record shows as a name.
        return { name, type: target ? "string" : type, target };
    });
    return ttl ? [...columns, { name: "expires_at", type: "timestamp", isFixed: true }] : columns;
}

/** The node's order, except that 10 comes before 9 among the records of one millisecond. */
function newestFirst(a, b) {
    return (a.created_at < b.created_at) - (a.created_at > b.created_at) || b.id.length - a.id.length;
}

export class RecordTable {
    key = "id";
    keptRows = 1000;
    /** `undefined` while the page shows the cluster. */
    collection;
    #columns;
    requests;
    /** The declarations that the columns were made of, as JSON. */
    #declarations;
    /** A field that has no column, since it has only repeated the ids so far. */
    #twin;
    /** Stays as it is between restarts, since a cursor belongs to one order. */
    #sort;
    #filters = new RecordFilters(() => this.#restart());
    #widths = new ColumnWidths(byID("grid"));
    #pollsSinceFault = 0;
    /** The first result gets the focus when it comes. */
    #isLeavingSearch = false;

    /** `watch` is the `ConflictWatch`. */
    constructor(node, access, watch) {
        Object.assign(this, { node, access, list: new ScrollingList(this, byID("grid"), byID("grid-rows")) });
        const onWritten = (answer, deletedIDs) => this.showWritten(answer, deletedIDs);
        this.selection = new RecordSelection(this);
        this.switches = new RecordSwitches(this);
        this.history = new RecordHistory(onWritten);
        this.changes = new RecordChanges(this.history, onWritten);
        this.form = new RecordForm(this.history, onWritten, () => this.conflicts.draw());
        this.conflicts = new RecordConflicts(watch, this.form, this.history, onWritten);
        // Only the node can tell the place of a record in any order, so its events are not applied one by one.
        node.on("records", () => this.list.loader.refresh());
        node.on("health", () => this.#retry());
        byID("record-new").addEventListener("click", () => this.#create());
        byID("schema-open").addEventListener("click", () => showSchema(this.collection, node.health.info));
        byID("schema-close").addEventListener("click", () => byID("schema").close());
        byID("history-open").addEventListener("click", () => this.changes.open(this.requests));
        byID("csv").addEventListener("click", () => this.#download());
        byID("search").addEventListener("keydown", (event) => {
            this.#isLeavingSearch = ["ArrowDown", "Enter"].includes(event.key) && !event.isComposing;
            if (!this.#isLeavingSearch) return;
            event.preventDefault();
            this.#filters.flush();
            this.list.scrollToTop();
        });
    }

    /** `query` is that of the URL. An unchanged declaration and query keep their place, also with another token. */
    show(collection, query) {
        const declarations = JSON.stringify(collection && [collection, columnsOf(collection, this.access)]);
        const isSame = declarations === this.#declarations && !this.#isNamed(this.#twin, query);
        this.#declarations = declarations;
        this.collection = collection;
        this.requests = collection && new (collection.isTodos ? TodoRequests : RecordRequests)(this.access, collection);
        this.conflicts.show(this.requests);
        if (!collection) return this.node.follow(todoEvents);
        if (!isSame) {
            this.#showColumns(this.#isNamed(idTwin(collection), query) ? undefined : idTwin(collection));
            byID("history-open").hidden = !collection.history;
            byID("schema-open").hidden = byID("csv").hidden = Boolean(collection.isTodos);
            byID("record-new").hidden = collection.isView;
            byID("grid").classList.toggle("view", collection.isView);
            byID("grid").scrollLeft = 0;
            patch(byID("records-title"), collection.name);
            patch(byID("records-remark"));
        }
        if (this.#filters.take(query) || !isSame) this.#restart();
        else this.#follow();
    }

    /** Opens the form of a record that a link names. */
    async open(id) {
        const [{ requests }, { hash }] = [this, location];
        const title = `${quoted(id)} cannot be shown.`;
        try {
            const record = await requests.find(id);
            if (location.hash !== hash) return;
            if (record) return this.form.open(requests, record);
            const versions = requests.collection.history && button("Versions", () => this.history.open(requests, id));
            this.#remark(notice("warn", title, "The record is missing, or your token may not read it. ", versions));
        } catch (fault) {
            this.#remark(notice("bad", title, this.access.explain(requests.collection, "read", fault)));
        }
    }

    /** The ids of the first matching records; `undefined` after a fault, which the table shows. */
    async firstIDs(limit) {
        const { collection } = this;
        try {
            const ids = [];
            let cursor;
            // A page of a search among todos may be short.
            do {
                const { value, next } = await this.#list({ limit, fields: "id", ...(cursor && { cursor }) });
                ids.push(...value.map(({ id }) => id));
                cursor = next;
            } while (cursor && ids.length < limit && collection === this.collection);
            return ids.slice(0, limit);
        } catch (fault) {
            this.#remark(notice("bad", "The records cannot be selected.", fault.message));
        }
    }

    showWritten({ status }, deletedIDs = []) {
        const reason = "Fewer nodes have confirmed the write than the collection asks for.";
        const [id, isOne] = [deletedIDs[0], deletedIDs.length === 1];
        const deleted = isOne ? `${quoted(id)} is deleted.` : `${counted(deletedIDs.length, "record")} are deleted.`;
        const undo = this.collection?.history !== undefined && (isOne
            ? button("Undo in its history", () => this.history.open(this.requests, id))
            : button("Show deleted records", () => this.changes.open(this.requests, true)));
        this.#remark(status === 202 && notice("warn", "Saved on this node.", reason),
            deletedIDs.length > 0 && notice("plain", deleted, undo));
        this.selection.drop(id);
        this.list.loader.refresh();
    }

    showRefused(title, reason) {
        this.#remark(notice("bad", title, reason));
        this.list.loader.refresh();
    }

    /** Each read of a view runs its SQL, and a search among todos may read them all. */
    get refreshMilliseconds() {
        const { isView, isTodos } = this.collection ?? {};
        return isView || (isTodos && this.#filters.conditions._q) ? 2000 : 250;
    }

    get canRead() {
        return this.collection !== undefined;
    }

    async read(page) {
        const [columns, twin] = [this.#columns, this.#twin];
        const _expand = columns.filter(({ target }) => target).map(({ name }) => name).join(",");
        const answer = await this.#list({ count: true, ...page, ...(_expand && { _expand }) });
        const differs = (record) => record[twin] !== null && valueText(record[twin]) !== record.id;
        if (twin && this.collection && columns === this.#columns && answer.value.some(differs)) {
            this.#showColumns();
            this.#filters.take(new URLSearchParams(location.hash.split("?")[1]));
        }
        if (this.#sort && !this.#filters.sort) answer.value.sort(newestFirst);
        // The id of a view's row may be a number, which is an object here and so no key.
        return { ...answer, items: answer.value.map((record) => ({ ...record, id: valueText(record.id) })) };
    }

    makeRow() {
        const element = make("div", { role: "row" });
        const show = (record, index) => {
            const { isView } = this.collection ?? {};
            element.ariaRowIndex = index + 2;
            element.onclick = ({ target, shiftKey }) => {
                if (target.matches("[role=switch]")) this.switches.set(record, target.name, target.checked);
                else if (target.matches("input")) this.selection.toggle(record.id, shiftKey);
                else if (!isView && !target.closest("a, label")) this.form.open(this.requests, record);
            };
            patch(element, this.#columns.map((column) => this.#cell(record, column, isView)));
            if (!isView) element.querySelector("input").checked = this.selection.has(record.id);
            this.switches.draw(element, record);
        };
        return { element, show };
    }

    onDraw(records, top) {
        if (!this.collection) return;
        this.#widths.fit(records, top);
        const { total, fault } = this.list.loader;
        const noun = this.collection.isView ? "row" : "record";
        const rest = total > this.list.maximumRows ? "; filter to see the last ones" : "";
        patch(byID("records-count"), total !== undefined ? counted(total, noun) + rest
            : records.length > 0 && `at least ${counted(records.length, noun)}`);
        const isFiltered = Object.keys(this.#filters.conditions).length > 0;
        patch(byID("records-empty"), total === 0 && (isFiltered ? `No ${noun} matches.` : `No ${noun}s yet.`));
        this.selection.draw(total);
        const column = /^query\.(\w+):/.exec(fault?.errors?.[0]?.location)?.[1];
        const message = fault?.isDenial ? this.access.denial(this.collection, "read", fault) : fault?.message;
        patch(byID("records-fault"), message && notice("bad", (column ? `Filter by ${column}: ` : "") + message));
        if (this.#isLeavingSearch && (records[0] || total === 0 || fault)) this.#leaveSearch();
    }

    /** The rows of a view have no button, so the arrows scroll its table. */
    #leaveSearch() {
        this.#isLeavingSearch = false;
        const row = byID("grid-rows").firstChild;
        if (row && document.activeElement === byID("search")) (row.querySelector("button") ?? byID("grid")).focus();
    }

    #isNamed(field, query) {
        return field !== undefined && (query.has(field) || [field, `-${field}`].includes(query.get("_sort")));
    }

    #showColumns(twin) {
        this.#twin = twin;
        this.#columns = columnsOf(this.collection, this.access).filter(({ name }) => name !== twin);
        const tick = !this.collection.isView && make("label", { class: "tick" }, this.selection.allBox);
        this.#filters.showColumns(this.requests, this.#columns, tick);
        this.#widths.restart(this.#columns);
    }

    /** A card shows `data-title` before the content. */
    #cell(record, column, isView) {
        const { name, type, target } = column;
        const attributes = { role: "cell", class: type, "data-title": name };
        if (name === "id" && !isView) {
            const box = make("input", { type: "checkbox", "aria-label": `Select ${record.id}` });
            attributes["data-title"] = recordName(this.collection, record) ?? this.collection?.name;
            return make("div", attributes,
                make("label", { class: "tick" }, box), button(record.id, undefined, { class: "quiet" }));
        }
        if (this.switches.has(column)) return make("div", attributes, this.switches.nodes(record, name));
        // No form shows the whole text of a view's cell.
        if (isView) attributes.title = valueText(record[name], type).slice(0, 1000);
        return make("div", attributes, target ? referenceLink(record, column) : valueNodes(record[name], type, 100));
    }

    /** Among the albums of one artist, a new album is of that artist. */
    #create() {
        const presets = this.#columns.filter(({ target }) => target)
            .map(({ name }) => [name, this.#filters.conditions[`${name}:eq`]]);
        this.form.open(this.requests, undefined, new Map(presets));
    }

    #list(parameters, parse) {
        const [{ conditions }, sort] = [this.#filters, this.#sort];
        return this.requests.list({ ...conditions, ...(sort && { sort }), ...parameters }, parse).catch((fault) => {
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
            this.#remark(notice("bad", `${collection.name}.csv is not saved.`, reason));
        }
        byID("csv").disabled = false;
    }

    #remark(...notices) {
        byID("records-remark").replaceChildren(...notices.filter(Boolean));
    }

    /** Repeats a failed read after 1, 2, 4… polls, since the read may be too slow for the node. */
    #retry() {
        const { loader } = this.list;
        if (!loader.fault || loader.fault.status < 500) this.#pollsSinceFault = 0;
        else if (Number.isInteger(Math.log2(++this.#pollsSinceFault))) loader.refresh();
    }

    #restart() {
        const { firstOrder, idOrder } = this.requests;
        this.#sort = this.#filters.sort.replace(/^(-?)id$/, `$1${this.#twin ? idOrder : "id"}`) || firstOrder;
        this.selection.clear();
        this.#follow();
        this.list.restart();
    }

    #follow() {
        const { name, isView, isTodos } = this.collection;
        if (isTodos) return this.node.follow(todoEvents);
        const path = `/events/${name}?${new URLSearchParams(this.#filters.conditions)}`;
        this.node.follow(isView ? undefined : path, this.access.headers(this.collection));
    }
}
