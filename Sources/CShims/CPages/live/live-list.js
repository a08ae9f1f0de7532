// Draws the todos. Only the rows near the viewport are elements, so the length of the list costs nothing.

import { button, byID, make, makeShape } from "../frame/page.js";
import { counted, momentText, originText, patch, speak } from "./live-view.js";

const rowPixels = parseInt(getComputedStyle(document.documentElement).getPropertyValue("--row"), 10);
/** Rows beyond each edge of the viewport, for the keyboard and for fast scrolling. */
const spareRows = 6;
const markMilliseconds = 8000;
const rememberedChanges = 200;
/** From this many changes a second, the list draws less often, and holds still under the pointer and the focus. */
const busyRate = 20;
const busyDrawMilliseconds = 200;

/** The changes of the last seconds. */
class RecentChanges {
    #changes = [];
    #spokenAt = -Infinity;

    add(change) {
        const at = performance.now();
        if (this.#changes.unshift({ ...change, at }) > rememberedChanges) this.#changes.pop();
        if (change.local || at - this.#spokenAt < markMilliseconds) return;
        this.#spokenAt = at;
        speak(`${originText(change)} ${change.kind}: ${change.todo.todo}`);
    }

    get isBusy() {
        return performance.now() - this.#changes[busyRate]?.at < 1000;
    }

    /** The latest change that passes `test`, if the change is recent and comes from another node. */
    remote(test) {
        const change = this.#changes.find(test);
        return change && !change.local && performance.now() - change.at < markMilliseconds ? change : undefined;
    }
}

class TodoRow {
    constructor(writes, editor) {
        this.box = make("input", {
            type: "checkbox",
            onchange: async () => {
                if (!await writes.tick(this.todo, this.box.checked)) this.box.checked = this.todo.completed;
            },
        });
        this.text = button(make("span"), () => editor.open(this.todo), { class: "text", dir: "auto", title: "Edit" });
        this.remark = make("small");
        this.remove = button("", () => writes.deleteOrUndo(this.todo), { class: "remove" });
        this.element = make("li", {}, this.box, this.text, this.remark, this.remove);
    }

    place(index, count) {
        this.element.style.top = `${index * rowPixels}px`;
        this.element.ariaPosInSet = index + 1;
        this.element.ariaSetSize = count;
    }

    show(todo, change, secondsLeft) {
        const isDeleting = secondsLeft !== undefined;
        let [tone, remark] = change ? ["remote", `from ${originText(change)}`] : ["", momentText(todo.created_at)];
        if (isDeleting) [tone, remark] = ["bad", secondsLeft ? `deleting in ${secondsLeft} s` : "deleting"];
        if (todo === this.todo && remark === this.remark.textContent) return;
        if (todo !== this.todo) this.box.checked = todo.completed;
        this.todo = todo;
        this.element.className = `todo ${tone}`;
        this.text.firstChild.textContent = todo.todo;
        this.remark.textContent = remark;
        this.box.disabled = this.text.disabled = isDeleting;
        this.box.ariaLabel = `Done: ${todo.todo}`;
        this.text.ariaLabel = `Edit: ${todo.todo}`;
        this.remove.ariaLabel = `${isDeleting ? "Undo the delete" : "Delete"}: ${todo.todo}`;
        this.remove.ariaDisabled = secondsLeft === 0 ? "true" : null;
        patch(this.remove, isDeleting ? "Undo" : makeShape("svg", { viewBox: "0 0 24 24", "aria-hidden": "true" },
            makeShape("path", { d: "M3 6h18M9 6V3h6v3M5.5 6l1 15h11l1-15M10 10v7M14 10v7" })));
    }
}

export class TodoList {
    #rows = new Map();
    #recent = new RecentChanges();
    /** The index of the source's anchor at the last draw. */
    #anchorIndex = 0;
    #isDue = false;

    constructor(source, writes, editor) {
        Object.assign(this, { source, writes, editor, scroller: byID("scroller") });
        source.onChange = writes.onChange = () => this.#drawSoon();
        source.node.on("todo", (change) => this.#recent.add(change));
        new ResizeObserver(() => this.draw()).observe(this.scroller);
        this.scroller.addEventListener("scroll", () => this.draw());
        this.scroller.addEventListener("keydown", (event) => this.#moveFocus(event));
        byID("older").addEventListener("click", () => {
            this.scroller.scrollTop = this.scroller.scrollHeight;
            this.scroller.focus();
        });
        byID("newest").addEventListener("click", () => {
            this.showNewest();
            byID("new").focus();
        });
    }

    showNewest() {
        if (this.source.range.start) this.source.restart();
        this.source.anchor = undefined;
        this.scroller.scrollTop = 0;
    }

    draw() {
        const { range } = this.source;
        const top = this.#keepPlace();
        const end = top + Math.ceil(this.scroller.clientHeight / rowPixels) + spareRows;
        this.#drawRows(range.todos.slice(Math.max(0, top - spareRows), end));
        this.#drawSummary();
        byID("newest").hidden = top === 0 && !range.start;
        if (end + spareRows >= range.todos.length) this.source.load();
    }

    #drawSoon() {
        if (this.#isDue) return;
        this.#isDue = true;
        setTimeout(() => {
            this.#isDue = false;
            this.draw();
        }, this.#recent.isBusy ? busyDrawMilliseconds : 0);
    }

    /** Scrolls by the rows that came or went above the reader. Returns the index of the top row. */
    #keepPlace() {
        const { source, scroller } = this;
        const before = scroller.scrollTop;
        const isHeld = before > 0 || (this.#recent.isBusy && scroller.matches(":hover, :focus-within"));
        const shift = isHeld && source.anchor ? source.range.placeOf(source.anchor) - this.#anchorIndex : 0;
        byID("todos").style.height = `${source.range.todos.length * rowPixels}px`;
        if (shift) scroller.scrollTop = before + shift * rowPixels;
        this.#anchorIndex = Math.max(0, Math.floor(scroller.scrollTop / rowPixels));
        source.anchor = isHeld ? source.range.todos[this.#anchorIndex] : undefined;
        return this.#anchorIndex;
    }

    #drawRows(todos) {
        const { range } = this.source;
        const places = new Map(todos.map((todo) => [todo.extern_id, range.placeOf(todo)]));
        let lostFocus;
        for (const [key, row] of this.#rows) {
            if (places.has(key)) continue;
            const hasFocus = row.element.contains(document.activeElement);
            // The row with the focus stays an element outside of the viewport too.
            if (hasFocus && range.get(key)) {
                places.set(key, range.placeOf(range.get(key)));
                continue;
            }
            if (hasFocus) lostFocus = row.todo;
            row.element.remove();
            this.#rows.delete(key);
        }
        let next = byID("todos").firstChild;
        for (const [key, index] of [...places].sort((a, b) => a[1] - b[1])) {
            if (!this.#rows.has(key)) this.#rows.set(key, new TodoRow(this.writes, this.editor));
            const [row, todo] = [this.#rows.get(key), range.todos[index]];
            row.place(index, range.isComplete ? range.todos.length : -1);
            row.show(todo, this.#recent.remote((one) => one.todo.extern_id === key), this.writes.secondsLeft(todo));
            if (row.element === next) next = next.nextSibling;
            else byID("todos").insertBefore(row.element, next);
        }
        if (lostFocus) this.#focusNear(lostFocus);
    }

    #focusNear(todo) {
        const { range } = this.source;
        const row = this.#rows.get((range.todos[range.placeOf(todo)] ?? range.todos.at(-1))?.extern_id);
        (row && !row.text.disabled ? row.text : this.scroller).focus({ preventScroll: true });
    }

    #drawSummary() {
        const { range: { todos, filter, start, isComplete }, fault, node } = this.source;
        const isFiltered = filter.completed || filter.words.length > 0;
        const count = isFiltered ? counted(todos.length, "match", "matches") : counted(todos.length, "todo");
        const deletion = this.#recent.remote((change) => change.kind === "deleted");
        patch(byID("count"), isComplete && !start ? count : `${count} loaded`,
            deletion && make("span", { class: "remote" }, `${originText(deletion)} deleted “${deletion.todo.todo}”`));
        byID("older").hidden = isComplete || todos.length === 0;
        byID("empty").hidden = todos.length > 0;
        let reason = isFiltered ? "No todo matches." : "No todos yet. Add one, and watch it reach the other nodes.";
        if (!isComplete) reason = fault || node.health.contact === "away" ? "Waiting for the node…" : "Looking…";
        patch(byID("empty"), reason);
    }

    #moveFocus(event) {
        const row = event.target.closest("li");
        const neighbour = { ArrowDown: row?.nextSibling, ArrowUp: row?.previousSibling }[event.key];
        if (!neighbour) return;
        event.preventDefault();
        const control = neighbour.children[[...row.children].indexOf(event.target)];
        (control.disabled ? neighbour.lastChild : control).focus();
    }
}
