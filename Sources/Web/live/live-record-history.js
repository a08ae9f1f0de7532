// The dialog with the versions of a record, and the undo to one of them.

import { button, byID, make } from "../frame/page.js";
import { statedValue } from "./live-record-fields.js";
import { durationText, onSubmit, patch, speak, timeElement } from "./live-view.js";

const versionsPerPage = 20;

export class RecordHistory {
    #requests;
    /** The `id`, the `versions` that are read, and the cursor `next`. */
    #shown;
    #isUndoing = false;

    /** `onWritten` gets the answer to an undo. */
    constructor(onWritten) {
        this.onWritten = onWritten;
        onSubmit("history-form", () => this.#show(byID("history-id").value));
        byID("history-older").addEventListener("click", () => this.#read());
        byID("history-close").addEventListener("click", () => byID("history").close());
    }

    /** Without `id`, the reader types one, which may be that of a deleted record. */
    open(requests, id = "") {
        this.#requests = requests;
        const { name, history, fields } = requests.collection;
        const hasCounter = Object.values(fields).some(({ type }) => type === "counter");
        patch(byID("history-title"), `History in ${name}`);
        patch(byID("history-note"), `This node keeps old versions for up to ${durationText(history)}. `,
            `An undo is a new write of the whole record${hasCounter ? ", and sets its counters back too" : ""}.`);
        byID("history-id").value = id;
        byID("history").showModal();
        byID("history-id").focus();
        this.#show(id);
    }

    #show(id) {
        this.#shown = { id, versions: [] };
        patch(byID("history-fault"));
        this.#draw();
        if (id) return this.#read();
    }

    async #read() {
        const shown = this.#shown;
        try {
            const { versions, next } = await this.#requests.history(shown.id, versionsPerPage, shown.next);
            if (shown !== this.#shown) return;
            this.#shown = { id: shown.id, versions: [...shown.versions, ...versions], next };
            patch(byID("history-fault"));
            this.#draw();
        } catch (fault) {
            if (shown !== this.#shown) return;
            if (fault.status === 404) patch(byID("history-fault"), "This node knows no version of this record.");
            else this.#showFault(fault);
        }
    }

    async #undo(version) {
        if (this.#isUndoing) return;
        this.#isUndoing = true;
        const { id } = this.#shown;
        try {
            this.onWritten(await this.#requests.undo(id, version));
            if (id !== this.#shown.id) return;
            byID("history-id").focus();
            await this.#show(id);
            speak("Undone.");
        } catch (fault) {
            this.#showFault(fault);
        } finally {
            this.#isUndoing = false;
        }
    }

    #showFault(fault) {
        const { access, collection } = this.#requests;
        patch(byID("history-fault"), access.explain(collection, "read and write", fault));
        byID("history-fault").scrollIntoView({ block: "nearest" });
    }

    #draw() {
        const { versions, next } = this.#shown;
        patch(byID("history-versions"), versions.map(({ at, origin, record, version }, index) => {
            const earlier = versions[index + 1];
            const deed = !record ? "Deleted" : earlier?.record ? "Changed" : earlier ? "Created" : "Written";
            return make("li", { "data-key": `${version} ${index === 0}` },
                make("header", {},
                    make("span", {}, make("b", {}, deed), ` on ${origin} `, timeElement(at)),
                    index === 0 ? make("span", { class: "note" }, "latest")
                        : button("Undo to here", () => this.#undo(version))),
                record ? this.#changes(record, earlier?.record) : undefined);
        }));
        byID("history-older").hidden = !next;
    }

    /** All fields if there is no version `before`. */
    #changes(record, before) {
        const { fields, ttl } = this.#requests.collection;
        const rules = Object.entries({ ...fields, ...(ttl && { expires_at: { type: "timestamp" } }) });
        const changed = rules.filter(([name]) =>
            !before || JSON.stringify(before[name]) !== JSON.stringify(record[name]));
        return make("dl", {}, changed.map(([name, { type }]) => [
            make("dt", {}, name),
            make("dd", {}, before ? [make("del", {}, statedValue(before[name], type)), " → "] : undefined,
                statedValue(record[name], type)),
        ]));
    }
}
