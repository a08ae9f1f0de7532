// Keeps the part of a list that the reader needs equal to the node, page by page. Nothing here draws.

const firstPageSize = 100;
const pageSize = 1000;

function itemCount(pages) {
    return pages.reduce((sum, page) => sum + page.items.length, 0);
}

/**
 * The `source` has `read(query)`, `canRead`, the name of its items' `key`, and `keptRows`: how far from the reader
 * items stay in memory. Steady writes make the list read its pages again at most once in `refreshMilliseconds`.
 * A read gives the `items`, the cursor `next`, and the `total` number of items if the node can tell it.
 */
export class ListLoader {
    /**
     * A page has its `items`, and the cursor `next`, which is `null` at the end of the list. It is stale unless it has
     * the present `version`. A page that `isDropped` keeps only its length.
     */
    #pages;
    #version = 0;
    #failedVersion;
    #wanted = { first: 0, end: 0 };
    /** Stands for the load that is under way. A restart abandons that load. */
    #loading;
    #refreshTimer;
    #refreshedAt = -Infinity;

    constructor(source, onChange) {
        Object.assign(this, { source, onChange });
        this.restart();
    }

    /** Begins at the top again. */
    restart() {
        this.#pages = [{ items: [] }];
        this.total = this.fault = this.#failedVersion = this.#loading = undefined;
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

    /** Reads the stale and the missing pages for the rows from `first` to `end`. */
    async load(first, end) {
        this.#wanted = { first, end };
        if (this.#loading || this.#failedVersion === this.#version || !this.source.canRead) return;
        const [version, count, distances] = [this.#version, itemCount(this.#pages), this.#distances()];
        const stale = this.#pages.findIndex((page, index) => page.version !== version && distances[index] === 0);
        if (stale < 0 && (this.isComplete || end <= count)) return;
        const pages = this.#pages.slice(0, stale < 0 ? Infinity : stale);
        const loading = this.#loading = {};
        let fault;
        try {
            // A page moves the beginning of the next one. So all pages in sight are replaced at once.
            do pages.push({ ...await this.#readPage(pages.at(-1)?.next), version });
            while (loading === this.#loading && pages.at(-1).next && itemCount(pages) < Math.min(end, count + 1));
        } catch (error) {
            fault = error;
        }
        if (loading !== this.#loading) return;
        // A node refuses a cursor after a restart with another setting of `balanced`, or if its record has changed.
        if (fault?.status === 422 && pages.length > 0) return this.restart();
        [this.#loading, this.fault] = [undefined, fault];
        if (fault) this.#failedVersion = version;
        else this.#replace(pages);
        this.onChange();
    }

    #readPage(cursor) {
        return this.source.read(cursor ? { limit: pageSize, cursor } : { limit: firstPageSize });
    }

    /** The later pages stay if they still join the new ones. */
    #replace(pages) {
        const joint = this.#pages.findIndex(({ next }) => next === pages.at(-1).next);
        this.#pages = joint < 0 ? pages : [...pages, ...this.#pages.slice(joint + 1)];
        this.total = pages.at(-1).total ?? (this.isComplete ? itemCount(this.#pages) : undefined);
        this.#distances().forEach((distance, index) => {
            const { items, next, version, isDropped } = this.#pages[index];
            if (isDropped || distance <= (version === this.#version ? this.source.keptRows : 0)) return;
            this.#pages[index] = { items: items.fill(undefined), next, isDropped: true };
        });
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
