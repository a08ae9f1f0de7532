// Adds, ticks and deletes todos. The list learns the results from the node, as it learns all other changes.

import { button, byID } from "../frame/page.js";
import { randomID, todoPath } from "./live-node.js";
import { notice, originText, quoted, speak } from "./live-view.js";

const undoSeconds = 6;
const maximumTroubles = 3;

export class TodoWrites {
    onChange = () => {};
    /** The deletes that are not sent yet, by `extern_id`. So an undo leaves the todo exactly as it was. */
    #deletes = new Map();
    /** The todos whose creation failed, by text. A second attempt has the same `extern_id`, and so makes no twin. */
    #unconfirmed = new Map();

    constructor(node) {
        this.node = node;
        node.on("todo", (change) => {
            const waiting = this.#deletes.get(change.todo.extern_id);
            if (!waiting?.seconds) return;
            if (change.kind === "deleted") this.#forget(change.todo);
            else if (change.todo.todo === waiting.todo.todo) this.#fetchTag(waiting);
            else this.#spare(waiting.todo, `edited on ${originText(change)}`);
        });
        // A browser may end a hidden page without a further event.
        document.addEventListener("visibilitychange", () => {
            if (document.hidden) this.#deletes.forEach(({ todo }) => this.#sendDelete(todo));
        });
    }

    /** Returns whether the node has the todo. If not, the reader is offered `retry`. */
    async add(text, retry) {
        const todo = this.#unconfirmed.get(text) ?? { extern_id: randomID(), todo: text };
        const isAdded = await this.#write("Adding", todo, this.node.request("POST", "/todos", todo), retry, 409);
        if (isAdded) this.#unconfirmed.delete(text);
        else this.#unconfirmed.set(text, todo);
        if (isAdded) speak(`Added: ${text}`);
        return isAdded;
    }

    /** Returns whether the node has the mark. */
    tick(todo, completed) {
        return this.#write("Ticking", todo, this.node.request("PUT", todoPath(todo), { completed }),
            () => this.tick(todo, completed));
    }

    /** The seconds until the delete of the todo is sent; `undefined` if no delete waits. */
    secondsLeft(todo) {
        return this.#deletes.get(todo.extern_id)?.seconds;
    }

    deleteOrUndo(todo) {
        if (this.secondsLeft(todo) === 0) return;
        if (this.#deletes.has(todo.extern_id)) {
            this.#forget(todo);
            speak(`Kept: ${todo.todo}`);
            return;
        }
        const waiting = { todo, seconds: undoSeconds };
        waiting.timer = setInterval(() => {
            if (waiting.seconds > 1) waiting.seconds--;
            else this.#sendDelete(todo);
            this.onChange();
        }, 1000);
        this.#deletes.set(todo.extern_id, waiting);
        this.#fetchTag(waiting);
        speak(`Deleting in ${undoSeconds} seconds. Press again to undo.`);
        this.onChange();
    }

    /** The entity tag keeps a delete from destroying an edit whose event has not come. */
    async #fetchTag(waiting) {
        const { todo } = waiting;
        const present = await this.node.request("GET", todoPath(todo)).catch(() => undefined);
        if (!present || !waiting.seconds || this.#deletes.get(todo.extern_id) !== waiting) return;
        if (present.value.todo === todo.todo) waiting.condition = { "If-Match": present.headers.get("ETag") };
        else this.#spare(todo, "edited meanwhile");
    }

    #spare(todo, reason) {
        this.#forget(todo);
        showTrouble(`${quoted(todo.todo)} was ${reason}, and so was not deleted.`);
    }

    async #sendDelete(todo) {
        const waiting = this.#deletes.get(todo.extern_id);
        if (waiting.seconds === 0) return;
        waiting.seconds = 0;
        const request = this.node.request("DELETE", todoPath(todo), undefined, waiting.condition).catch((fault) => {
            if (fault.status !== 412) throw fault;
            this.#spare(todo, "changed meanwhile");
        });
        await this.#write("Deleting", todo, request, () => this.#deletes.has(todo.extern_id) || this.deleteOrUndo(todo),
            404);
        this.#forget(todo);
    }

    #forget(todo) {
        clearInterval(this.#deletes.get(todo.extern_id)?.timer);
        this.#deletes.delete(todo.extern_id);
        this.onChange();
    }

    /** `doneStatus` is the error that shows that the write has taken place before. */
    async #write(action, todo, request, retry, doneStatus) {
        const subject = `${action} ${todo.extern_id}`;
        [...byID("trouble").children].find((message) => message.dataset.subject === subject)?.remove();
        try {
            await request;
            return true;
        } catch (fault) {
            if (fault.status && fault.status === doneStatus) return true;
            const text = `${action} ${quoted(todo.todo)} ${fault.status ? "failed" : "is not confirmed"}.`;
            const isTemporary = !fault.status || fault.status >= 500;
            showTrouble(text, fault.message, isTemporary && retry).dataset.subject = subject;
            return false;
        }
    }
}

/** The message stays until the reader dismisses it or tries again, or until later messages displace it. */
function showTrouble(text, reason, retry) {
    const choice = (title, action) => button(title, () => {
        message.remove();
        byID("new").focus();
        action?.();
    });
    const message = notice("warn", text, retry && choice("Retry", retry), choice("Dismiss"));
    message.firstChild.append(reason ?? "");
    byID("trouble").append(message);
    if (byID("trouble").childElementCount > maximumTroubles) byID("trouble").firstChild.remove();
    return message;
}
