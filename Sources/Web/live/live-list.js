// The scrolling list of a table. Only the rows near the viewport are elements, so its length costs nothing.

import { ListLoader } from "./live-loader.js";

/** Rows beyond each edge of the viewport, for the keyboard and for fast scrolling. */
const spareRows = 6;
/** Browsers make no element much higher than this. */
const maximumPixels = 15_000_000;

/**
 * The `source` is that of a `ListLoader`. It also has `onDraw(items, top)` and `makeRow()`, for a row with an `element`
 * and `show(item, index)`.
 */
export class ScrollingList {
    #rows = new Map();
    /** The index of the top row at the last draw. */
    #top = 0;
    #drawTimer;

    /** `body` gets the rows, whose height is its CSS variable `--row`. */
    constructor(source, scroller, body) {
        Object.assign(this, { source, scroller, body });
        this.loader = new ListLoader(source, () => this.drawSoon());
        new ResizeObserver(() => this.draw()).observe(scroller);
        scroller.addEventListener("scroll", () => this.draw());
        body.addEventListener("keydown", (event) => this.#moveFocus(event));
    }

    restart() {
        this.loader.restart();
        this.scrollToTop();
    }

    scrollToTop() {
        this.scroller.scrollTop = 0;
        // No row is to keep its place.
        this.#top = Infinity;
        this.draw();
    }

    drawSoon() {
        this.#drawTimer ??= setTimeout(() => {
            this.#drawTimer = undefined;
            this.draw();
        });
    }

    draw() {
        const { source, loader } = this;
        this.#measure();
        const { items, total = 0, isComplete } = loader;
        const places = new Map();
        items.forEach((item, index) => {
            if (item && this.#rows.has(item[source.key])) places.set(item[source.key], index);
        });
        this.#keepPlace(places, isComplete ? items.length : Math.max(total, items.length));
        const first = Math.max(0, this.#top - spareRows);
        const end = this.#top + Math.ceil(this.scroller.clientHeight / this.rowPixels) + spareRows;
        const shown = new Map(items.slice(first, end).flatMap((item, offset) =>
            (item ? [[item[source.key], first + offset]] : [])));
        // The row with the focus stays an element outside of the viewport too.
        const [key, focused] = [...this.#rows].find(([, row]) => row.element.contains(document.activeElement)) ?? [];
        if (places.has(key)) shown.set(key, places.get(key));
        const control = document.activeElement;
        this.#drawRows(items, shown);
        if (focused && control !== document.activeElement) this.#refocus(control, focused.index, items.length);
        source.onDraw(items, this.#top);
        loader.load(first - spareRows, end + spareRows);
    }

    /** Rows become cards on a narrow screen. The top row stays the same. */
    #measure() {
        const before = this.rowPixels;
        this.rowPixels = parseInt(getComputedStyle(this.body).getPropertyValue("--row"), 10);
        this.maximumRows = Math.floor(maximumPixels / this.rowPixels);
        if (this.rowPixels === before || this.scroller.scrollTop === 0) return;
        this.body.style.height = `${maximumPixels}px`;
        this.scroller.scrollTop = this.#top * this.rowPixels;
    }

    /** Scrolls by the rows that came or went above the reader: by the least that any row in sight has moved. */
    #keepPlace(places, count) {
        const { scroller, rowPixels } = this;
        const before = scroller.scrollTop;
        const [shift] = [...this.#rows].filter(([key, row]) => places.has(key) && row.index >= this.#top)
            .map(([key, row]) => places.get(key) - row.index).sort((a, b) => Math.abs(a) - Math.abs(b));
        this.body.style.height = `${Math.min(count, this.maximumRows) * rowPixels}px`;
        if (before > 0 && shift) scroller.scrollTop = before + shift * rowPixels;
        this.#top = Math.max(0, Math.floor(scroller.scrollTop / rowPixels));
    }

    #drawRows(items, places) {
        for (const [key, row] of this.#rows) {
            if (places.has(key)) continue;
            row.element.remove();
            this.#rows.delete(key);
        }
        let next = this.body.firstChild;
        for (const [key, index] of [...places].sort((a, b) => a[1] - b[1])) {
            if (!this.#rows.has(key)) this.#rows.set(key, this.source.makeRow());
            const row = Object.assign(this.#rows.get(key), { index });
            row.element.style.top = `${index * this.rowPixels}px`;
            row.show(items[index], index);
            if (row.element === next) next = next.nextSibling;
            else this.body.insertBefore(row.element, next);
        }
    }

    /** A row that has moved gets the focus back. A row that has gone leaves it to its neighbour. */
    #refocus(control, index, count) {
        const neighbour = [...this.#rows.values()].find((row) => row.index === Math.min(index, count - 1));
        const heir = control.isConnected ? control : neighbour?.element.querySelector("button");
        (heir && !heir.disabled ? heir : this.scroller).focus({ preventScroll: true });
    }

    #moveFocus(event) {
        const row = [...this.body.children].find((element) => element.contains(event.target));
        const neighbour = { ArrowDown: row.nextSibling, ArrowUp: row.previousSibling }[event.key];
        if (!neighbour) return;
        event.preventDefault();
        const [controls, others] = [row, neighbour].map((element) => [...element.querySelectorAll("input, button")]);
        const control = others[controls.indexOf(event.target)];
        (!control || control.disabled ? others.at(-1) : control)?.focus();
    }
}
