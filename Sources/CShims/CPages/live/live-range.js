// Keeps a part of the node's list of todos equal to the node, from pages and events. Nothing here draws.

/** The most todos in memory. A range drops the todos that are far from the reader. */
const rangeCapacity = 25_000;
const firstPageCount = 100;
const pageCount = 1000;

/** Compares as UTF-8 bytes do, which `<` does not beyond U+FFFF. */
function byteOrder(a, b) {
    let index = 0;
    while (index < a.length && a[index] === b[index]) index++;
    return (a.codePointAt(index) ?? -1) - (b.codePointAt(index) ?? -1);
}

/** The order of `GET /todos`: negative if `a` comes first. A node with `balanced` breaks ties without the `id`. */
function listOrder(a, b, isBalanced) {
    if (a.created_at !== b.created_at) return a.created_at > b.created_at ? -1 : 1;
    return (isBalanced ? 0 : b.id - a.id) || byteOrder(b.extern_id, a.extern_id);
}

/** All todos that pass a filter, from behind the todo `start` up to the todo `end`, in the order of the list. */
class TodoRange {
    todos = [];
    isComplete = false;
    #byKey = new Map();
    /** The node does not tell its order of ties. The range learns it from the pages. */
    #isBalanced = false;
    /**
     * The last `todo` and the `cursor` of each page, up to `end`. Only the node makes cursors, and a range can end at
     * any todo. So the next page begins at the last of these, and may repeat todos.
     */
    #marks = [];

    /** `filter` has lower-case `words`, and `completed`: "true", "false" or "". */
    constructor(filter) {
        this.filter = filter;
    }

    /** An empty range with the same beginning. Without `start`, that is the newest todo. */
    emptied() {
        const range = new TodoRange(this.filter);
        range.#isBalanced = this.#isBalanced;
        range.start = this.start;
        if (this.start) range.#endAt(this.start, this.#marks);
        return range;
    }

    get nextPath() {
        const query = new URLSearchParams({ limit: this.end ? pageCount : firstPageCount });
        if (this.#marks.length > 0) query.set("cursor", this.#marks.at(-1).cursor);
        if (this.filter.completed) query.set("completed", this.filter.completed);
        return `/todos?${query}`;
    }

    get(key) {
        return this.#byKey.get(key);
    }

    /** The index that the todo has, or would have. */
    placeOf(todo) {
        let [low, high] = [0, this.todos.length];
        while (low < high) {
            const middle = (low + high) >> 1;
            if (this.#order(this.todos[middle], todo) < 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    addPage(todos, isLast, cursor) {
        this.#learnOrder(todos);
        const last = todos.at(-1);
        if (last && (!this.end || this.#order(last, this.end) > 0)) this.end = last;
        if (last && cursor) this.#marks.push({ todo: last, cursor });
        this.isComplete = isLast;
        for (const todo of todos) this.apply({ todo });
    }

    apply({ kind, todo }) {
        const known = this.get(todo.extern_id);
        if (known) this.#drop(this.placeOf(known), 1);
        if (kind === "deleted" || !this.#covers(todo)) return;
        this.todos.splice(this.placeOf(todo), 0, todo);
        this.#byKey.set(todo.extern_id, todo);
    }

    /** Returns to the capacity, at the end that is farther from the index `place`. */
    trim(place) {
        if (this.todos.length <= rangeCapacity) return;
        const excess = this.todos.length - rangeCapacity + pageCount;
        if (place > this.todos.length / 2) {
            this.start = this.todos[excess - 1];
            this.#drop(0, excess);
        } else {
            this.#drop(-excess, excess);
            this.#endAt(this.todos.at(-1), this.#marks);
        }
    }

    #order(a, b) {
        return listOrder(a, b, this.#isBalanced);
    }

    #learnOrder(page) {
        if (page.every((todo, index) => index === 0 || this.#order(page[index - 1], todo) < 0)) return;
        this.#isBalanced = !this.#isBalanced;
        this.todos.sort((a, b) => this.#order(a, b));
    }

    #endAt(todo, marks) {
        this.end = todo;
        this.#marks = marks.filter((mark) => this.#order(mark.todo, todo) <= 0);
        this.isComplete = false;
    }

    #drop(index, count) {
        for (const todo of this.todos.splice(index, count)) this.#byKey.delete(todo.extern_id);
    }

    #covers(todo) {
        if (this.start && this.#order(todo, this.start) <= 0) return false;
        if (!this.isComplete && (!this.end || this.#order(todo, this.end) > 0)) return false;
        const { completed, words } = this.filter;
        return (!completed || completed === String(todo.completed))
            && words.every((word) => todo.todo.toLowerCase().includes(word));
    }
}

/** Loads pages into `range`, one at a time, and applies events. */
export class TodoSource {
    range = new TodoRange({ completed: "", words: [] });
    /** The todo at which the reader looks; `undefined` at the top of the list. */
    anchor;
    /** The reason why the last page did not come. The next poll of the node clears the fault. */
    fault;
    onChange = () => {};
    #isStale = false;
    /** While pages load: the `range` that they go to, and the `changes` since the request of the present page. */
    #loading;

    constructor(node, todos, isComplete) {
        this.node = node;
        if (todos) this.range.addPage(todos, isComplete);
        node.on("todo", (change) => {
            this.#loading?.changes.set(change.todo.extern_id, change);
            this.range.apply(change);
            this.#trim(this.range);
            this.onChange();
        });
        node.on("reset", () => {
            this.#isStale = true;
            this.#resume();
        });
        node.on("health", () => this.#resume());
    }

    /** Starts again at the newest todo. */
    restart(filter = this.range.filter) {
        this.range = new TodoRange(filter);
        this.anchor = this.fault = this.#loading = undefined;
        this.onChange();
    }

    /** Adds the next page to the range, or lists a stale range again. The stale range stays until then. */
    async load() {
        if (this.#loading || this.fault || this.node.health.contact !== "answering") return;
        if (this.range.isComplete && !this.#isStale) return;
        const range = this.#isStale ? this.range.emptied() : this.range;
        const loading = this.#loading = { range, changes: new Map() };
        this.#isStale = false;
        let fault;
        try {
            do await this.#loadPage(loading);
            while (this.#loading === loading && !this.#reachesReader(range));
        } catch (error) {
            fault = error;
        }
        if (this.#loading !== loading) return;
        // A node that was restarted with another setting of `balanced` refuses its earlier cursors.
        if (fault?.status === 422 && range.nextPath.includes("cursor=")) return this.restart();
        this.#loading = undefined;
        this.fault = fault;
        if (!fault) this.range = range;
        else if (range !== this.range) this.#isStale = true;
        this.onChange();
        if (this.#isStale) this.load();
    }

    async #loadPage({ range, changes }) {
        const path = range.nextPath;
        const { value, headers } = await this.node.request("GET", path);
        const next = /\?([^>]*)>; *rel="next"/.exec(headers.get("Link") ?? "")?.[1];
        // A trim may have moved the end meanwhile. The page would then leave a gap.
        if (path === range.nextPath) range.addPage(value, !next, new URLSearchParams(next).get("cursor"));
        // The page may be older than these changes.
        for (const change of changes.values()) range.apply(change);
        changes.clear();
        this.#trim(range);
    }

    #reachesReader(range) {
        if (range.isComplete || !this.anchor) return true;
        return range.placeOf(this.anchor) + firstPageCount / 2 <= range.todos.length;
    }

    #trim(range) {
        range.trim(this.anchor ? range.placeOf(this.anchor) : 0);
    }

    #resume() {
        this.fault = undefined;
        if (this.#isStale) this.load();
        this.onChange();
    }
}
