// The todos as the source of a scrolling list: their filter, their rows, and the marks of remote changes.

import { button, byID, make, makeShape } from "../frame/page.js";
import { ScrollingList } from "./live-list.js";
import { counted, momentText, originText, patch, speak } from "./live-view.js";

const markMilliseconds = 8000;
const rememberedChanges = 200;
/** From this many changes a second, the list is busy. */
const busyRate = 20;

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
    constructor({ writes, editor, recent }) {
        Object.assign(this, { writes, recent });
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

    show(todo, index, count) {
        Object.assign(this.element, { ariaPosInSet: index + 1, ariaSetSize: count });
        const change = this.recent.remote((one) => one.todo.extern_id === todo.extern_id);
        const secondsLeft = this.writes.secondsLeft(todo);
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
    key = "extern_id";
    keptRows = 25_000;
    refreshMilliseconds = 250;
    recent = new RecentChanges();
    /** "true", "false" or "". */
    #completed = "";
    #words = [];

    constructor(node, writes, editor) {
        Object.assign(this, { node, writes, editor });
        const list = this.list = new ScrollingList(this, byID("scroller"), byID("todos"));
        writes.onChange = () => list.drawSoon();
        node.on("todo", (change) => {
            this.recent.add(change);
            list.loader.apply(change.todo.extern_id, change.kind === "deleted" ? undefined : change.todo);
        });
        node.on("reset", () => list.loader.refresh());
        node.on("health", () => (list.loader.fault ? list.loader.refresh() : list.drawSoon()));
        byID("kinds").addEventListener("change", () => this.#filter());
        byID("filter").addEventListener("input", () => this.#filter());
        byID("older").addEventListener("click", () => {
            list.scroller.scrollTop = list.scroller.scrollHeight;
            list.scroller.focus();
        });
        byID("newest").addEventListener("click", () => {
            list.scrollToTop();
            byID("new").focus();
        });
    }

    get canRead() {
        return this.node.health.contact === "answering";
    }

    get isBusy() {
        return this.recent.isBusy;
    }

    read(page) {
        const query = new URLSearchParams({ ...page, ...(this.#completed && { completed: this.#completed }) });
        return this.node.request("GET", `/todos?${query}`);
    }

    /** Negative if `a` is newer, and so comes first. */
    compare(a, b) {
        return (a.created_at < b.created_at) - (a.created_at > b.created_at);
    }

    matches(todo) {
        return (!this.#completed || this.#completed === String(todo.completed))
            && this.#words.every((word) => todo.todo.toLowerCase().includes(word));
    }

    makeRow() {
        return new TodoRow(this);
    }

    onDraw(todos, top) {
        const { isComplete, fault } = this.list.loader;
        const isFiltered = this.#completed || this.#words.length > 0;
        const count = isFiltered ? counted(todos.length, "match", "matches") : counted(todos.length, "todo");
        const deletion = this.recent.remote((change) => change.kind === "deleted");
        patch(byID("count"), isComplete && !todos.includes(undefined) ? count : `${count} loaded`,
            deletion && make("span", { class: "remote" }, `${originText(deletion)} deleted “${deletion.todo.todo}”`));
        byID("newest").hidden = top === 0;
        byID("older").hidden = isComplete || todos.length === 0;
        byID("empty").hidden = todos.length > 0;
        let reason = isFiltered ? "No todo matches." : "No todos yet. Add one, and watch it reach the other nodes.";
        if (!isComplete) reason = fault || this.node.health.contact === "away" ? "Waiting for the node…" : "Looking…";
        patch(byID("empty"), reason);
    }

    #filter() {
        this.#completed = byID("kinds").querySelector(":checked").value;
        this.#words = byID("filter").value.toLowerCase().split(/\s+/).filter(Boolean);
        this.list.restart();
    }
}
