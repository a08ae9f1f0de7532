// The built-in todos as a collection of the records' table. Their API has no search, order, count, CSV or batch.

import { nextCursor } from "../client/client.js";
import { randomID } from "./live-node.js";
import { RecordRequests } from "./live-record-requests.js";

/** No declared collection can have this name. */
export const todoCollection = {
    name: "todos", isTodos: true, isView: false,
    fields: { todo: { type: "string", required: true }, completed: { type: "boolean", default: false } },
};

/** A todo's own `id` differs between nodes, so the table shows its `extern_id` as the id. */
function todoRecord({ extern_id: id, todo, completed, created_at }) {
    return { id, todo, completed, created_at };
}

function todoPath(id) {
    return `/todos/by-extern-id/${encodeURIComponent(id)}`;
}

export class TodoRequests extends RecordRequests {
    /** The last create that got no answer. A second attempt has the same id, and so cannot make a second todo. */
    #unconfirmed;

    /** The node lists todos newest first, and in no other order. */
    get firstOrder() {
        return "";
    }

    /** The page searches the texts itself, so a page of the list may have fewer todos than `limit`. */
    async list({ limit, cursor, count, fields, _q: search = "", "completed:eq": completed, ...unsupported }) {
        if (Object.keys(unsupported).length > 0 || ![undefined, "true", "false"].includes(completed)) {
            throw Object.assign(new Error("Filter by completed: expected true or false."), { status: 422 });
        }
        const query = new URLSearchParams({ limit, ...(cursor && { cursor }), ...(completed && { completed }) });
        const { value, headers } = await this.#send("GET", `/todos?${query}`);
        const words = search.toLowerCase().split(/\s+/).filter(Boolean);
        const found = value.filter(({ todo }) => words.every((word) => todo.toLowerCase().includes(word)));
        const next = nextCursor(headers);
        const needsCount = count && (next || cursor) && !completed && words.length === 0;
        const total = needsCount ? (await this.#send("GET", "/health/info")).value.todo_count : undefined;
        return { value: found.map(todoRecord), next, total };
    }

    async find(id) {
        const answer = await this.#sendUnlessMissing("GET", id);
        return answer && todoRecord(answer.value);
    }

    async create({ id, ...values }) {
        const draft = JSON.stringify(values);
        const isRepeated = !id && draft === this.#unconfirmed?.draft;
        const externID = id ?? (isRepeated ? this.#unconfirmed.externID : randomID());
        if (isRepeated) this.#unconfirmed = undefined;
        try {
            return await this.#send("POST", "/todos", { extern_id: externID, ...values });
        } catch (fault) {
            if (isRepeated && fault.status === 409) return {};
            if (isRepeated || (!id && !(fault.status < 500))) this.#unconfirmed = { draft, externID };
            for (const error of fault.errors ?? []) error.location = error.location?.replace("extern_id", "id");
            throw fault;
        }
    }

    async current(id) {
        const { value, headers } = await this.#send("GET", todoPath(id));
        return { record: todoRecord(value), tag: headers.get("ETag") };
    }

    change(id, values, tag) {
        return this.#send("PUT", todoPath(id), values, tag && { "If-Match": tag });
    }

    delete(id) {
        return this.#send("DELETE", todoPath(id));
    }

    /** Deletes one todo after the other. A fault `isPartial` if some are gone by then. */
    async deleteAll(ids) {
        for (const [index, id] of ids.entries()) {
            await this.#sendUnlessMissing("DELETE", id).catch((fault) => {
                throw Object.assign(fault, { isPartial: index > 0 });
            });
        }
        return {};
    }

    #sendUnlessMissing(method, id) {
        return this.#send(method, todoPath(id)).catch((fault) => {
            if (fault.status !== 404) throw fault;
        });
    }

    #send(method, path, body, headers) {
        return this.access.request(this.collection, method, path, body, undefined, headers);
    }
}
