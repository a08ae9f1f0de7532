// Keeps the part of a list that the reader needs equal to the node, from pages and events. Nothing here draws.

import { nextCursor } from "../client/client.js";

const firstPageSize = 100;
const pageSize = 1000;

function itemCount(pages) {
    return pages.reduce((sum, page) => sum + page.items.length, 0);
}

/**
 * The `source` has `read(query)`, `canRead`, the name of its items' `key`, and `keptRows`: how far from the reader
 * items stay in memory. Steady writes make the list read its pages again at most once in `refreshMilliseconds`.
 * The source may have a filter, `matches(item)`. For `apply`, it needs that and `compare(a, b)`.
 */
export class ListLoader {
    /**
     * A page has its `items`, its `last` item before the filter, and the cursor `next`, which is `null` at the end of
     * the list. It is stale unless it has the present `version`. A page that `isDropped` keeps only its length.
     */
    #pages;
    #version = 0;
    #failedVersion;
    #wanted = { first: 0, end: 0 };
    /** While pages load: the changes since the request, by key. The pages may be older than these. */
    #changes;
    #refreshTimer;
    #refreshedAt = -Infinity;

    constructor(source, onChange) {
        Object.assign(this, { source, onChange });
        this.restart();
    }

    /** Begins at the top again. The `items` stand in until the first page is read. */
    restart(items = [], isComplete = false) {
        this.#pages = [{ items, next: isComplete ? null : undefined }];
        this.total = this.fault = this.#failedVersion = this.#changes = undefined;
        this.onChange();
    }

    /** The items of dropped pages are `undefined`. */
    get items() {
        return [].concat(...this.#pages.map((page) => page.items));
    }

    get isComplete() {
        return this.#pages.at(-1).next === null;
    }

    /** Any item may have changed. The old ones stay in sight until their pages are read again. */
    refresh() {
        this.#refreshTimer ??= setTimeout(() => {
            [this.#refreshTimer, this.#refreshedAt] = [undefined, performance.now()];
            this.#version++;
            this.onChange();
        }, Math.max(0, this.#refreshedAt + this.source.refreshMilliseconds - performance.now()));
    }

    /** Takes the change of one item without a request. `item` is `undefined` after a delete. */
    apply(key, item) {
        const { source } = this;
        const isListed = item && source.matches(item);
        this.#changes?.set(key, item);
        this.onChange();
        for (const { items } of this.#pages.filter((page) => !page.isDropped)) {
            const index = items.findIndex((one) => one[source.key] === key);
            if (index < 0) continue;
            if (isListed && source.compare(item, items[index]) === 0) {
                items[index] = item;
                return;
            }
            items.splice(index, 1);
        }
        if (isListed) this.#insert(item);
    }

    /** Reads the stale and the missing pages for the rows from `first` to `end`. */
    async load(first, end) {
        this.#wanted = { first, end };
        if (this.#changes || this.#failedVersion === this.#version || !this.source.canRead) return;
        const [version, count, distances] = [this.#version, itemCount(this.#pages), this.#distances()];
        const stale = this.#pages.findIndex((page, index) => page.version !== version && distances[index] === 0);
        if (stale < 0 && (this.isComplete || end <= count)) return;
        const pages = this.#pages.slice(0, stale < 0 ? Infinity : stale);
        const changes = this.#changes = new Map();
        let fault;
        try {
            // A page moves the beginning of the next one. So all pages in sight are replaced at once.
            do pages.push({ ...await this.#readPage(pages.at(-1)?.next), version });
            while (changes === this.#changes && pages.at(-1).next && itemCount(pages) < Math.min(end, count + 1));
        } catch (error) {
            fault = error;
        }
        if (changes !== this.#changes) return;
        // A node refuses a cursor after a restart with another setting of `balanced`, or if its record has changed.
        if (fault?.status === 422 && pages.length > 0) return this.restart();
        [this.#changes, this.fault] = [undefined, fault];
        if (fault) this.#failedVersion = version;
        else this.#replace(pages, changes);
        this.onChange();
    }

    async #readPage(cursor) {
        const query = cursor ? { limit: pageSize, cursor } : { limit: firstPageSize };
        const { value, headers } = await this.source.read(query);
        return {
            items: value.filter((item) => this.source.matches?.(item) ?? true), last: value.at(-1),
            next: nextCursor(headers), total: Number(headers.get("X-Total-Count")),
        };
    }

    /** The later pages stay if they still join the new ones. */
    #replace(pages, changes) {
        const joint = this.#pages.findIndex(({ next }) => next === pages.at(-1).next);
        this.#pages = joint < 0 ? pages : [...pages, ...this.#pages.slice(joint + 1)];
        this.total = pages.at(-1).total;
        changes.forEach((item, key) => this.apply(key, item));
        this.#distances().forEach((distance, index) => {
            const { items, last, next, version, isDropped } = this.#pages[index];
            if (isDropped || distance <= (version === this.#version ? this.source.keptRows : 0)) return;
            this.#pages[index] = { items: items.fill(undefined), last, next, isDropped: true };
        });
    }

    #insert(item) {
        const order = (other) => other && this.source.compare(item, other);
        const page = this.#pages.find(({ last, next }) => next === null || order(last) <= 0);
        if (!page || page.isDropped) return;
        // Only the node knows the order of ties. An item that ties with the end of a page may belong to any later page.
        if (page.next && order(page.last) === 0) return this.refresh();
        const index = page.items.findLastIndex((other) => order(other) > 0) + 1;
        if (order(page.items[index]) === 0 || page.items.length > 2 * pageSize) this.refresh();
        page.items.splice(index, 0, item);
    }

    /** For each page, the number of rows between it and the wanted ones. */
    #distances() {
        const first = Math.min(this.#wanted.first, itemCount(this.#pages));
        let end = 0;
        return this.#pages.map(({ items }) => {
            end += items.length;
            return Math.max(0, first - end, end - items.length - this.#wanted.end);
        });
    }
}
