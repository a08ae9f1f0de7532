// Talks to the node of the page: requests, the polls of its health, and the stream of its events.

/** The page is the root of the API, with a trailing slash or without. */
export const apiRoot = location.origin + location.pathname.replace(/\/+$/, "");

const pollMilliseconds = 1000;
const requestMilliseconds = 8000;
/** The node sends a comment after 10 s of silence. A stream without two such comments is dead. */
const silenceMilliseconds = 25_000;
/** A browser has six HTTP/1.1 connections to a node for all of its pages. Requests need the other two. */
const maximumStreams = 4;
/** For this long after a write, a read waits for that write. Behind a balancer, the read may reach another node. */
const syncMilliseconds = 5000;

/** Works on a page without TLS too, unlike `crypto.randomUUID`. */
export function randomID() {
    return [...crypto.getRandomValues(new Uint8Array(12))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function todoPath(todo) {
    return `/todos/by-extern-id/${encodeURIComponent(todo.extern_id)}`;
}

export function bearer(token) {
    return token ? { Authorization: `Bearer ${token}` } : {};
}

/** The cursor of the next page of a list; `null` at its end. */
export function nextCursor(headers) {
    return new URLSearchParams(/\?([^>]*)>; *rel="next"/.exec(headers.get("Link") ?? "")?.[1]).get("cursor");
}

/** Keeps the digits of each number, since a double cannot hold all integers. `JSON.stringify` writes them again. */
export function parseExactly(text) {
    return JSON.parse(text, (_, value, context) =>
        (typeof value === "number" && context?.source && JSON.rawJSON ? JSON.rawJSON(context.source) : value));
}

/** A failed request. Without a `status` the node did not answer, and a write may have taken place. */
class NodeFault extends Error {
    constructor(status, problem) {
        const reason = problem?.errors?.[0]?.message ?? problem?.detail ?? `status ${status}`;
        super(status ? `The node says: ${reason}.` : "The node did not answer.");
        this.status = status;
        this.errors = problem?.errors;
        this.isDenial = status === 401 || status === 403;
    }
}

/** Reads server-sent events. `EventSource` cannot send a token. */
class EventStream {
    #control;
    isLive = false;

    /** The node has refused the query, and would refuse it again. */
    isRefused = false;

    /** Calls `receive(name, data)` for each event, and `receive("end")` if a live stream ends. */
    constructor(path, receive) {
        Object.assign(this, { path, receive });
    }

    /** Resumes behind `lastID`, if there is one. Does nothing while the stream is open. */
    async open(headers) {
        if (this.#control || this.isRefused) return;
        this.#control = new AbortController();
        try {
            await this.#read({ ...headers, ...(this.lastID && { "Last-Event-ID": this.lastID }) });
        } finally {
            const wasLive = this.isLive;
            this.close();
            this.#control = undefined;
            this.isLive = false;
            if (wasLive) this.receive("end");
        }
    }

    close() {
        this.#control?.abort();
    }

    async #read(headers) {
        const { signal } = this.#control;
        const response = await this.#watched(fetch(apiRoot + this.path, { headers, signal, cache: "no-store" }));
        this.isRefused = response?.status === 422;
        if (!response?.ok) return;
        const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
        let rest = "";
        for (let piece; (piece = await this.#watched(reader.read())) && !piece.done;) {
            const blocks = (rest + piece.value).split("\n\n");
            rest = blocks.pop();
            for (const block of blocks) if (!signal.aborted) this.#parse(block);
        }
    }

    /** The result of a step, or `undefined` after a fault or a long silence. The next poll finds the reason. */
    #watched(step) {
        const timer = setTimeout(() => this.close(), silenceMilliseconds);
        return step.catch(() => undefined).finally(() => clearTimeout(timer));
    }

    #parse(block) {
        const lines = block.split("\n").map((line) => /^([^:]*):? ?(.*)$/s.exec(line).slice(1));
        const { id, event, data } = Object.fromEntries(lines);
        if (data === undefined) return;
        this.lastID = id;
        this.isLive = true;
        this.receive(event, JSON.parse(data));
    }
}

/** Leaves the streams to the visible pages that were used last. */
class StreamTurn {
    #id = randomID();
    #channel = new BroadcastChannel("auto-cluster-sync streams");
    #laterPages = new Set();

    constructor(onChange) {
        const claim = () => {
            this.#laterPages.clear();
            this.#channel.postMessage({ id: this.#id, isVisible: !document.hidden });
            onChange();
        };
        this.#channel.onmessage = ({ data }) => {
            if (data.isVisible) this.#laterPages.add(data.id);
            else this.#laterPages.delete(data.id);
            onChange();
        };
        document.addEventListener("visibilitychange", claim);
        addEventListener("focus", claim);
        addEventListener("pageshow", claim);
    }

    get isMine() {
        return !document.hidden && this.#laterPages.size < maximumStreams;
    }
}

/**
 * The node, as the page knows it. Events:
 *
 * - `health`: `health` or `isLive` has changed.
 * - `todo`: a todo has changed: `{ kind, todo, local, origin }`.
 * - `member`: a member has another status.
 * - `reset`: changes may be missing, so the todos must be listed again.
 * - `records`: the records of the followed query may have changed.
 * - `query`: the followed query has begun, or begun anew.
 */
export class NodeLink extends EventTarget {
    #headers = {};
    #todoStream = new EventStream("/events", (name, data) => this.#receive(name, data));
    /** A page has one stream at a time: that of the todos, or a live query. */
    #stream = this.#todoStream;
    #streamHeaders;
    /** The `token` of the last write, and `until` when reads send it. */
    #sync;
    #turn = new StreamTurn(() => (this.#turn.isMine ? this.#wake() : this.#stream.close()));
    #wake = () => {};
    #ratesDue = 0;

    /** `state` is the document of the page. */
    constructor(state) {
        super();
        /** `contact` is connecting, answering, away or locked. `heardAt` is the time of `info`. */
        this.health = {
            contact: state ? "connecting" : "locked", info: state?.info, rates: state?.rates, heardAt: Date.now(),
        };
    }

    get isLive() {
        return this.#stream.isLive;
    }

    on(name, listener) {
        this.addEventListener(name, (event) => listener(event.detail));
    }

    /** Polls for the life of the page. A hidden page costs the node nothing. */
    async run() {
        for (;;) {
            if (!document.hidden) await (this.health.contact === "locked" ? this.#followLocked() : this.#poll());
            await new Promise((resolve) => {
                this.#wake = () => setTimeout(resolve, 100);
                setTimeout(resolve, pollMilliseconds);
            });
        }
    }

    /** Follows the live query at `path`, in place of the todos. Without a path: the todos again. */
    follow(path, headers) {
        const isSame = JSON.stringify(headers) === JSON.stringify(this.#streamHeaders);
        if (isSame && (path ?? this.#todoStream.path) === this.#stream.path) return;
        this.#stream.close();
        const stream = path ? new EventStream(path, (name) => this.#receiveOfQuery(stream, name)) : this.#todoStream;
        [this.#stream, this.#streamHeaders] = [stream, headers];
        this.#todoStream.lastID = undefined;
        if (!path) this.#emit("reset");
        this.#wake();
    }

    /** Returns the status with which the node refuses the token, if it does: 403 for the token of a role. */
    async unlock(token) {
        this.#headers = bearer(token);
        await this.#poll();
        return this.health.contact === "locked" ? this.health.refusal : undefined;
    }

    /** Returns the `value`, the `status` and the `headers` of the answer. Throws a `NodeFault`. */
    async request(method, path, body, headers = {}) {
        if (method === "GET" && !path.startsWith("/health/") && performance.now() < this.#sync?.until) {
            try {
                return await this.#send(method, path, body, { ...headers, "Sync-Token": this.#sync.token });
            } catch (fault) {
                if (![410, 422, 503].includes(fault.status)) throw fault;
                this.#sync = undefined;
            }
        }
        const answer = await this.#send(method, path, body, headers);
        const token = method !== "GET" && answer.headers.get("Sync-Token");
        if (token) this.#sync = { token, until: performance.now() + syncMilliseconds };
        return answer;
    }

    async #send(method, path, body, headers) {
        let response;
        let value;
        try {
            response = await fetch(apiRoot + path, {
                method, body: JSON.stringify(body), cache: "no-store", signal: AbortSignal.timeout(requestMilliseconds),
                headers: { ...this.#headers, ...(body && { "Content-Type": "application/json" }), ...headers },
                // A page sends its waiting deletes while it closes.
                keepalive: method === "DELETE",
            });
            const text = await response.text();
            if (text) value = (path.startsWith("/api/") ? parseExactly : JSON.parse)(text);
        } catch {
            throw new NodeFault();
        }
        if (!response.ok) throw new NodeFault(response.status, value);
        return { value, status: response.status, headers: response.headers };
    }

    #openStream() {
        if (this.#turn.isMine) this.#stream.open({ ...this.#headers, ...this.#streamHeaders });
    }

    /** The token of a role opens collections, but not the health with its fingerprint. */
    #followLocked() {
        if (this.#stream !== this.#todoStream) {
            this.#openStream();
            if (!this.isLive && !this.#stream.isRefused) this.#emit("records");
        }
        this.#emit("health");
    }

    async #poll() {
        const before = this.health;
        try {
            const { value: info } = await this.request("GET", "/health/info");
            this.#openStream();
            this.health = { contact: "answering", info, rates: await this.#rates(), heardAt: Date.now() };
            // A page without a stream learns of changes from the fingerprint.
            const hasChanged = info.fingerprint !== before.info?.fingerprint || before.contact !== "answering";
            if (!this.isLive && hasChanged) this.#emit(this.#stream === this.#todoStream ? "reset" : "records");
        } catch (fault) {
            this.health = { ...before, contact: fault.isDenial ? "locked" : "away", refusal: fault.status };
            if (fault.isDenial) this.#headers = {};
            this.#stream.close();
        }
        this.#emit("health");
    }

    async #rates() {
        if (performance.now() < this.#ratesDue) return this.health.rates;
        // A crowded node may refuse the rates while it still reports its health.
        const answer = await this.request("GET", "/health/rates").catch(() => undefined);
        if (answer) this.#ratesDue = performance.now() + answer.value.interval * 500;
        return answer?.value ?? this.health.rates;
    }

    #receive(name, data) {
        if (["created", "updated", "deleted"].includes(name)) {
            this.#emit("todo", { kind: name, ...data });
        } else if (name === "ready" || name === "reset") {
            this.#emit("reset");
            this.#emit("health");
        } else {
            this.#emit(name, data);
            this.#wake();
        }
    }

    /**
     * A query takes no snapshot, since a collection may be huge: its events only tell when to read the rows in sight. A
     * snapshot follows each `reset`, and a resume may get one. So the query never resumes, and ends at a `reset`.
     */
    #receiveOfQuery(stream, name) {
        stream.lastID = undefined;
        if (stream !== this.#stream) return;
        if (name === "reset") return stream.close();
        // After an end too: the read then finds the reason, such as a token that the node has dropped.
        this.#emit("records");
        if (name === "end") this.#wake();
        if (name !== "ready") return;
        this.#emit("query");
        this.#emit("health");
    }

    #emit(name, detail) {
        this.dispatchEvent(new CustomEvent(name, { detail }));
    }
}
