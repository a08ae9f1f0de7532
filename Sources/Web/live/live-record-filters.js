// What the reader asks of a table: the search, a filter above each column, and the order. The URL keeps all of it.

import { button, byID, make } from "../frame/page.js";
import { RecordPicker } from "./live-record-picker.js";

const signs = { "<=": "lte", ">=": "gte", "!=": "ne", "<": "lt", ">": "gt", "=": "eq" };
const textTypes = ["string", "json"];
/** Each change costs the node a scan and a new stream, so it waits for a pause in the typing. */
const typingMilliseconds = 150;

/**
 * The parameter for what the reader has typed above a column: a value, a comparison such as `>= 5`, or `null`. Above a
 * set, it is an element.
 */
function condition({ name, value, dataset: { type, holds } }) {
    if (name === "_q") return value.trim() ? [name, value.trim()] : undefined;
    if (type === "set") return value.trim() ? [`${name}:has`, value.trim()] : undefined;
    // A text may begin with `<`, so a comparison of texts needs a blank after its sign.
    const pattern = textTypes.includes(type) ? /^(?:(<=|>=|!=|<|>|=)\s+)?(.*)$/s : /^(<=|>=|!=|<|>|=)?\s*(.*)$/s;
    const [, sign, rest] = pattern.exec(value.trim());
    if (rest === "") return undefined;
    if (rest === "null" && (!sign || sign === "!=")) return [`${name}:null`, !sign];
    // Words are for the picker. The node would refuse to compare them with integers.
    if (type === "reference" && holds === "integer" && !/^-?\d+$/.test(rest)) return undefined;
    return [`${name}:${signs[sign] ?? (textTypes.includes(type) ? "contains" : "eq")}`, rest];
}

export class RecordFilters {
    /** The parameters for a list and for its live query. */
    conditions = {};
    sort = "";
    #name;
    /** The names of the columns that the list can be sorted by. */
    #sortable = [];
    /** What the URL had when the inputs last agreed with it. */
    #query;
    #typingTimer;

    constructor(onChange) {
        this.onChange = onChange;
        byID("records").addEventListener("input", ({ target }) => {
            if (target.type !== "search") return;
            clearTimeout(this.#typingTimer);
            this.#typingTimer = setTimeout(() => this.#change(), typingMilliseconds);
        });
        byID("filters-open").addEventListener("click", () => {
            byID("filters-open").ariaExpanded = `${byID("grid").classList.toggle("filtering")}`;
            byID("grid").scrollTop = 0;
        });
    }

    /** Makes the head of the table. `tick` stands before the first column. */
    showColumns(requests, columns, tick) {
        [this.#name, this.#query] = [requests.collection.name, undefined];
        this.#sortable = columns.filter(({ isFixed, isUnsorted }) => !isFixed && !isUnsorted).map(({ name }) => name);
        byID("grid-head").replaceChildren(...columns.map((column, index) => make("div",
            { role: "columnheader", class: column.type }, index === 0 && tick,
            column.isFixed ? make("span", {}, column.name)
                : this.#controls(column, requests))));
    }

    /** Takes the query of the URL. Returns whether the table asks for other records afterwards. */
    take(query) {
        // The URL lags behind the typing.
        if (`${query}` === this.#query) return false;
        this.#query = `${query}`;
        const before = JSON.stringify([this.conditions, this.sort]);
        for (const input of this.#inputs) input.value = query.get(input.name) ?? "";
        const sort = query.get("_sort") ?? "";
        this.sort = this.#sortable.includes(sort.replace(/^-/, "")) ? sort : "";
        this.#read();
        return JSON.stringify([this.conditions, this.sort]) !== before;
    }

    /** Applies what has been typed, without waiting for a pause. */
    flush() {
        if (this.#typingTimer !== undefined) this.#change();
    }

    /** The search comes first. */
    get #inputs() {
        return [...byID("records").querySelectorAll("[type=search]")];
    }

    #controls({ name, type, isUnsorted }, requests) {
        const target = requests.referredBy(name);
        const input = make("input", {
            id: `page-filter-${name}`, type: "search", name, "data-type": target ? "reference" : type,
            "data-holds": requests.collection.fields[name]?.type ?? type,
            "aria-label": `Filter by ${name}`, autocomplete: "off",
            placeholder: target ? "pick" : type === "set" ? "has" : textTypes.includes(type) ? "text" : "= < >",
        });
        if (isUnsorted) return [make("span", {}, name), Object.assign(input, { placeholder: "true, false" })];
        const picker = target && new RecordPicker(input, target, ({ id }) => {
            input.value = `= ${id}`;
            this.#change();
        });
        const title = `${name}: ${target ? `id in ${target.collection.name}` : type}`;
        return [button(name, () => this.#toggleSort(name), { class: "quiet", title }), input, picker?.list];
    }

    #toggleSort(name) {
        this.sort = this.sort === name ? `-${name}` : this.sort === `-${name}` ? "" : name;
        this.#change();
    }

    #change() {
        clearTimeout(this.#typingTimer);
        this.#typingTimer = undefined;
        // The reader may have left the tab meanwhile.
        if (location.hash.split(/[/?]/)[1] !== this.#name) return;
        const typed = [...this.#inputs.map(({ name, value }) => [name, value]), ["_sort", this.sort]];
        const query = this.#query = `${new URLSearchParams(typed.filter(([, value]) => value))}`;
        history.replaceState(null, "", `#/${this.#name}${query && "?"}${query}`);
        this.#read();
        this.onChange();
    }

    #read() {
        for (const { name, parentElement } of this.#inputs.slice(1)) {
            parentElement.ariaSort = this.sort === name ? "ascending" : this.sort === `-${name}` ? "descending" : null;
        }
        this.conditions = Object.fromEntries(this.#inputs.map(condition).filter(Boolean));
        byID("filters-open").classList.toggle("plain", Object.keys(this.conditions).some((name) => name !== "_q"));
    }
}
