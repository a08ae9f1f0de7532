// Edits the text of a todo. A save replaces only a text that the reader has seen.

import { byID, make } from "../frame/page.js";
import { todoPath } from "./live-node.js";
import { keepDraft, notice, originText, patch, showLength, speak } from "./live-view.js";

export class TodoEditor {
    /** The `todo` at the opening, and `theirs`: the text that the node has now, or `null` after a delete. */
    #edit;

    constructor(node) {
        this.node = node;
        node.on("todo", (change) => {
            if (!byID("editor").open || change.todo.extern_id !== this.#edit.todo.extern_id) return;
            const text = change.kind === "deleted" ? null : change.todo.todo;
            if (text !== this.#edit.theirs && text !== this.#edit.saving) this.#meet(text, `on ${originText(change)}`);
        });
        byID("save").addEventListener("click", () => this.#save());
        byID("force").addEventListener("click", () => this.#save());
        byID("cancel").addEventListener("click", () => byID("editor").close());
        // A browser changes line ends.
        keepDraft("editor", () => byID("draft").value !== this.#edit.todo.todo.replace(/\r\n?/g, "\n"));
        byID("draft").addEventListener("input", () => showLength("draft", byID("draft").value));
        byID("draft").addEventListener("keydown", (event) => {
            if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
            event.preventDefault();
            // A reader who types may not have noticed the conflict yet.
            if (byID("force").hidden) this.#save();
        });
    }

    open(todo) {
        this.#edit = { todo };
        byID("draft").value = todo.todo;
        showLength("draft", todo.todo);
        this.#meet(todo.todo);
        byID("editor").showModal();
    }

    /** Shows the text of the node beside the draft, if the text has changed since the opening. */
    #meet(theirs, where = "meanwhile") {
        this.#edit.theirs = theirs;
        const isConflict = theirs !== this.#edit.todo.todo;
        patch(byID("conflict"), isConflict && (theirs === null
            ? notice("warn", `This todo was deleted ${where}.`)
            : notice("warn", `This todo was changed ${where} to:`, make("blockquote", { dir: "auto" }, theirs))));
        patch(byID("force"), theirs === null ? "Create it again" : "Replace with mine");
        patch(byID("cancel"), isConflict ? "Discard mine" : "Cancel");
        patch(byID("editor-fault"));
        byID("save").hidden = isConflict;
        byID("force").hidden = !isConflict;
        byID("draft").focus();
    }

    async #save() {
        const edit = this.#edit;
        if (edit.saving !== undefined || !showLength("draft", byID("draft").value)) return;
        const text = edit.saving = byID("draft").value;
        try {
            const stored = await this.#replace(edit.todo, edit.theirs, text);
            if (edit !== this.#edit) return;
            if (stored === text) edit.todo = { ...edit.todo, todo: text };
            this.#meet(stored);
            // The reader may have typed on during the request.
            if (stored !== byID("draft").value) return;
            byID("editor").close();
            speak(`Saved: ${text}`);
        } catch (fault) {
            const isRace = [404, 409, 412].includes(fault.status);
            if (edit !== this.#edit) return;
            patch(byID("editor-fault"), isRace ? "The todo has just changed. Please try again." : fault.message);
        } finally {
            edit.saving = undefined;
        }
    }

    /** Writes `text` if the node still has `seen`. Returns the text that the node has afterwards. */
    async #replace(todo, seen, text) {
        const present = await this.node.request("GET", todoPath(todo)).catch((fault) => {
            if (fault.status !== 404) throw fault;
        });
        const stored = present?.value.todo ?? null;
        if (stored !== seen || stored === text) return stored;
        if (present) {
            await this.node.request("PUT", todoPath(todo), { todo: text }, { "If-Match": present.headers.get("ETag") });
        } else {
            await this.node.request("POST", "/todos", { extern_id: todo.extern_id, todo: text });
        }
        return text;
    }
}
