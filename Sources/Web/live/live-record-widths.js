// Gives each column of a table the width of its content. Rows are grids of their own, so the browser cannot do that.

import { briefText } from "./live-record-fields.js";
import { referenceText } from "./live-record-names.js";

const measuredRows = 100;
/** In pixels. A cell has `padding`, and a column is at least as wide as the `filter` above it. */
const cellPixels = {
    padding: 18, filter: 66, element: 18, switch: 36, usualText: 160, usualLink: 120, usualID: 100, longestText: 640,
};
/** On a narrow screen a row is a card: a `frame` with the id, and a `line` for each other column. */
const cardPixels = { frame: 62, line: 24 };
/** Where room is scarce, this share of a column's texts still fits. */
const fittingShare = 0.9;

export class ColumnWidths {
    #ruler = document.createElement("canvas").getContext("2d");
    /** By column: the width that it `needs`, and the one that it `wants`. Both only grow, so that rows hold still. */
    #widths = [];
    #columns = [];
    #measured;

    constructor(grid) {
        this.grid = grid;
    }

    restart(columns) {
        this.#columns = columns;
        this.grid.style.setProperty("--card", `${cardPixels.frame + cardPixels.line * (columns.length - 1)}px`);
        this.#useFont("600 13px");
        // The arrow of the order stands before the name.
        this.#widths = columns.map(({ name }) => Math.max(cellPixels.filter, this.#width(`↑${name}`)))
            .map((width) => ({ needs: width, wants: width }));
        this.#apply();
    }

    /** Makes room for the records from the index `top` on. */
    fit(items, top) {
        const first = top - top % (measuredRows / 2);
        if (!items[first] || items[first] === this.#measured) return;
        this.#measured = items[first];
        const records = items.slice(first, first + measuredRows).filter(Boolean);
        this.#useFont("500 13.5px");
        this.#columns.forEach((column, index) => {
            const { name, type, target } = column;
            const all = records.map((record) => (target ? referenceText(record, column) : record[name]))
                .map((value) => this.#valueWidth(value, type)).sort((a, b) => a - b);
            const [usual, longest] = [all[Math.floor(fittingShare * all.length)], all.at(-1)];
            // A number or a time that is cut would mislead.
            const isText = ["string", "json", "set"].includes(type);
            const limit = name === "id" ? cellPixels.usualID : target ? cellPixels.usualLink : cellPixels.usualText;
            const width = this.#widths[index];
            width.needs = Math.max(width.needs, isText ? Math.min(usual, limit) : longest);
            width.wants = Math.max(width.wants, width.needs, Math.min(longest, cellPixels.longestText));
        });
        this.#apply();
    }

    #valueWidth(value, type) {
        if (type === "set" && Array.isArray(value)) {
            return this.#width(value.slice(0, 20).join("").slice(0, 100)) + cellPixels.element * value.length;
        }
        if (type === "boolean") return this.#width("false") + cellPixels.switch;
        // The table shows all digits equally wide.
        return this.#width(briefText(value, type).slice(0, 100).replace(/\d/g, "0"));
    }

    #useFont(font) {
        this.#ruler.font = `${font} ${getComputedStyle(this.grid).fontFamily}`;
    }

    #width(text) {
        return Math.ceil(1.03 * this.#ruler.measureText(text).width) + cellPixels.padding;
    }

    #apply() {
        const tracks = this.#widths.map(({ needs, wants }) => `minmax(${needs}px, ${wants}px)`);
        const least = this.#widths.reduce((sum, { needs }) => sum + needs, 0);
        this.grid.style.setProperty("--columns", tracks.join(" "));
        this.grid.style.setProperty("--least-width", `calc(var(--lead) + ${least + 8}px)`);
    }
}
