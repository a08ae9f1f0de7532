// The dialog with the versions of a record, and the undo to one of them.

import { button, byID, make } from "../frame/page.js";
import { statedValue } from "./live-record-fields.js";
import { recordName } from "./live-record-names.js";
import { durationText, patch, speak, timeElement } from "./live-view.js";

const versionsPerPage = 20;

/** What was done, where and when. Without an `earlier` version, the reader may only lack the right to see it. */
export function versionLine({ at, origin, record }, earlier) {
    const isFirst = earlier ? !earlier.record : Math.abs(Date.parse(at) - Date.parse(record?.created_at)) < 1000;
    const deed = !record ? "Deleted" : isFirst ? "Created" : earlier ? "Changed" : "Written";
    return [make("b", {}, deed), ` on ${origin} `, timeElement(at)];
}

/** The entries of a `dl` for the changed fields; for all fields if there is no version `before`. */
export function fieldRows({ fields, ttl }, record, before) {
    const rules = Object.entries({ ...fields, ...(ttl && { expires_at: { type: "timestamp" } }) });
    const changed = rules.filter(([name]) => !before || JSON.stringify(before[name]) !== JSON.stringify(record[name]));
    return changed.map(([name, { type }]) => [
        make("dt", {}, name),
        make("dd", {}, before ? [make("del", {}, statedValue(before[name], type)), " → "] : undefined,
            statedValue(record[name], type)),
    ]);
}

export class RecordHistory {
    #requests;
    /** The `id`, the `versions` that are read, and the cursor `next`. */
    #shown;
    #isUndoing = false;

    /** `onWritten` gets the answer to an undo. */
    constructor(onWritten) {
        this.onWritten = onWritten;
        byID("history-older").addEventListener("click", () => this.#read());
        byID("history-close").addEventListener("click", () => byID("history").close());
    }

    /** Of the record that was shown last. */
    get id() {
        return this.#shown?.id;
    }

    /** The record may be deleted. */
    open(requests, id) {
        this.#requests = requests;
        const { history, fields } = requests.collection;
        const hasCounter = Object.values(fields).some(({ type }) => type === "counter");
        patch(byID("history-note"), `This node keeps old versions for up to ${durationText(history)}. `,
            `An undo is a new write of the whole record${hasCounter ? ", and sets its counters back too" : ""}.`);
        byID("history").showModal();
        this.#show(id);
    }

    #show(id) {
        this.#shown = { id, versions: [] };
        patch(byID("history-fault"));
        this.#draw();
        return this.#read();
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
            byID("history-close").focus();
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
        const { id, versions, next } = this.#shown;
        const { collection } = this.#requests;
        const name = recordName(collection, versions.find(({ record }) => record)?.record);
        patch(byID("history-title"), "Versions of ", make("bdi", {}, name ?? id));
        patch(byID("history-versions"), versions.map((entry, index) => {
            const [{ record, version }, earlier] = [entry, versions[index + 1]];
            return make("li", { "data-key": `${version} ${index === 0}` },
                make("header", {},
                    make("span", {}, versionLine(entry, earlier)),
                    index === 0 ? make("span", { class: "note" }, "latest")
                        : button("Undo to here", () => this.#undo(version))),
                record ? make("dl", {}, fieldRows(collection, record, earlier?.record)) : undefined);
        }));
        byID("history-older").hidden = !next;
    }
}
