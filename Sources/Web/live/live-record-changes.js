// The dialog with the records of a collection that were lately changed or deleted.

import { button, byID, make } from "../frame/page.js";
import { fieldRows, versionLine } from "./live-record-history.js";
import { namedRecord, recordName } from "./live-record-names.js";
import { counted, durationText, onSubmit, patch, quoted, speak } from "./live-view.js";

const changesPerPage = 20;
/** A page of the node may be empty although more follow. This many search a history of the default size. */
const requestsPerPage = 17;
const shownFields = 3;

export class RecordChanges {
    #requests;
    /** `isDeletedOnly`, the `entries` that are read, and the cursor `next`. A new object abandons a read. */
    #list;
    #isRestoring = false;

    /** `history` is the `RecordHistory`. `onWritten` gets the answer to an undo. */
    constructor(history, onWritten) {
        Object.assign(this, { history, onWritten });
        byID("changes-all").addEventListener("click", () => this.#show(false));
        byID("changes-deleted").addEventListener("click", () => this.#show(true));
        byID("changes-older").addEventListener("click", () => this.#read());
        byID("changes-close").addEventListener("click", () => byID("changes").close());
        onSubmit("changes-form", () => history.open(this.#requests, byID("changes-id").value));
        // The reader may have undone something there.
        byID("history").addEventListener("close", () => byID("changes").open && this.#renew(history.id));
    }

    open(requests, isDeletedOnly = false) {
        this.#requests = requests;
        patch(byID("changes-title"), `History of ${requests.collection.name}`);
        byID("changes-id").value = "";
        byID("changes").showModal();
        this.#show(isDeletedOnly);
    }

    #show(isDeletedOnly) {
        this.#list = { isDeletedOnly, entries: [] };
        byID("changes-all").ariaPressed = `${!isDeletedOnly}`;
        byID("changes-deleted").ariaPressed = `${isDeletedOnly}`;
        this.#read();
    }

    async #read() {
        const [list, requests] = [this.#list, this.#requests];
        if (list.isReading) return;
        list.isReading = true;
        patch(byID("changes-fault"));
        this.#draw();
        const wanted = list.entries.length + changesPerPage;
        try {
            for (let left = requestsPerPage; left > 0 && list.next !== null && list.entries.length < wanted; left--) {
                const { entries, next } = await requests.recentChanges(list.isDeletedOnly, changesPerPage, list.next);
                if (list !== this.#list || !byID("changes").open) return;
                list.entries.push(...entries);
                list.next = next;
            }
        } catch (fault) {
            if (list !== this.#list) return;
            this.#showFault(fault);
        }
        list.isReading = false;
        this.#draw();
    }

    /** The entry keeps its place, so the reader sees what has become of it. */
    async #renew(id) {
        const entry = this.#list.entries.find((one) => one.id === id);
        if (!entry) return;
        try {
            entry.versions = (await this.#requests.history(id, 2)).versions;
            this.#draw();
        } catch (fault) {
            this.#showFault(fault);
        }
    }

    async #restore(id) {
        if (this.#isRestoring) return;
        this.#isRestoring = true;
        const requests = this.#requests;
        patch(byID("changes-fault"));
        try {
            // The list may be old, and an undo would replace a record that has this id again.
            const { versions: [latest, earlier] } = await requests.history(id, 2);
            if (latest.record) throw new Error(`${quoted(id)} exists again, and stays as it is.`);
            this.onWritten(await requests.undo(id, earlier.version));
            speak(`Brought back: ${id}`);
        } catch (fault) {
            this.#showFault(fault);
        }
        await this.#renew(id);
        this.#isRestoring = false;
        const item = [...byID("changes-list").children].find(({ dataset }) => dataset.key === id);
        item?.querySelector("a")?.focus({ preventScroll: true });
    }

    #showFault(fault) {
        const { access, collection } = this.#requests;
        patch(byID("changes-fault"), access.explain(collection, "read and write", fault));
        byID("changes-fault").scrollIntoView({ block: "nearest" });
    }

    #draw() {
        const { isDeletedOnly, entries, next, isReading } = this.#list;
        const reach = `This node's history reaches back up to ${durationText(this.#requests.collection.history)}.`;
        const none = entries.length > 0 ? "" : `No record was ${isDeletedOnly ? "deleted" : "changed"} lately. `;
        patch(byID("changes-list"), entries.map((entry) => this.#item(entry)));
        patch(byID("changes-rest"), isReading ? "Searching…" : next === null && none + reach);
        byID("changes-older").hidden = !next;
    }

    #item({ id, versions: [latest, earlier] }) {
        const { collection } = this.#requests;
        const last = latest.record ?? earlier?.record;
        const hasExpired = Date.parse(last?.expires_at) <= Date.now();
        const before = latest.record ? earlier?.record : undefined;
        // A name tells enough of a record that has come or gone.
        const rows = before || (last && !recordName(collection, last)) ? fieldRows(collection, last, before) : [];
        return make("li", { "data-key": id },
            make("header", {},
                make("div", {}, namedRecord(collection, id, last, Boolean(latest.record)),
                    make("small", {}, versionLine(latest, earlier))),
                !latest.record && Boolean(last) && !hasExpired
                    && button("Bring back", () => this.#restore(id), { class: "restore" }),
                button("Versions", () => this.history.open(this.#requests, id), { class: "versions" })),
            rows.length > 0 && make("dl", {}, rows.slice(0, shownFields)),
            rows.length > shownFields && make("small", {}, `and ${counted(rows.length - shownFields, "more field")}`));
    }
}
