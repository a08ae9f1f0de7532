// The records of one list, read page by page as far as the reader scrolls.

const pageSize = 500;
/** Steady writes make a page read its rows again at most this often. */
const refreshMilliseconds = 250;

/** Keeps the digits of each number, since a double cannot hold all integers. `JSON.stringify` writes them again. */
export function parseExactly(text) {
    return JSON.parse(text, (_, value, context) =>
        (typeof value === "number" && context?.source && JSON.rawJSON ? JSON.rawJSON(context.source) : value));
}

/** A value as the reader sees and types it. */
export function valueText(value, type) {
    if (value === null || value === undefined) return "";
    return typeof value === "string" && type !== "json" ? value : JSON.stringify(value);
}

export class RecordPages {
    /** The query of each page whose beginning is known. */
    #starts;
    #pages = [];
    #fresh = new Set();
    #wanted = [0, 0];
    #isReading = false;
    /** Set for a while after a refresh. `isDue` if another one was asked for meanwhile. */
    #pause;
    /** `undefined` until the first answer. */
    count;
    fault;

    /** `query` has the conditions and the order. `read(query)` asks the node for a page. */
    constructor(read, query, onChange) {
        Object.assign(this, { read, onChange });
        this.#starts = [`${new URLSearchParams([...query, ["limit", pageSize], ["count", true]])}`];
    }

    /** `undefined` until its page is read. */
    record(index) {
        return this.#pages[Math.floor(index / pageSize)]?.[index % pageSize];
    }

    /** The reader sees the records from `first` to `last`. */
    want(first, last) {
        this.#wanted = [first, last].map((index) => Math.floor(index / pageSize));
        this.#read();
    }

    /** Records may have changed. The old ones stay in sight until their page is read again. */
    refresh() {
        if (this.#pause) {
            this.#pause.isDue = true;
            return;
        }
        this.#pause = { isDue: false };
        setTimeout(() => {
            const { isDue } = this.#pause;
            this.#pause = undefined;
            if (isDue) this.refresh();
        }, refreshMilliseconds);
        this.#fresh = new Set();
        this.fault = undefined;
        this.#read();
    }

    async #read() {
        if (this.#isReading) return;
        this.#isReading = true;
        for (let index; !this.fault && (index = this.#next()) !== undefined;) {
            await this.#readPage(index).catch((fault) => { this.fault = fault; });
            this.onChange();
        }
        this.#isReading = false;
    }

    /** A page begins where the one before it ends, so the way to a far page leads through all others. */
    #next() {
        const known = this.#starts.length - 1;
        for (let index = Math.min(this.#wanted[0], known); index <= Math.min(this.#wanted[1], known); index++) {
            if (!this.#fresh.has(index)) return index;
        }
    }

    async #readPage(index) {
        const fresh = this.#fresh;
        const { value, headers } = await this.read(this.#starts[index]);
        const next = /\?([^>]*)>/.exec(headers.get("Link") ?? "")?.[1];
        if (next !== this.#starts[index + 1]) {
            this.#starts.splice(index + 1, Infinity, ...(next ? [next] : []));
            for (const later of fresh) if (later > index) fresh.delete(later);
        }
        // Only the pages near the reader stay in memory.
        for (const other of fresh) if (Math.abs(other - index) > 2) fresh.delete(other);
        for (const other of this.#pages.keys()) if (Math.abs(other - index) > 2) delete this.#pages[other];
        this.#pages[index] = value;
        this.count = Number(headers.get("X-Total-Count"));
        fresh.add(index);
    }
}
