// Talks to the node of the page: requests, the polls of its health, and the stream of its events.

import { Client, ClientError } from "../client/client.js";
import { TabTokens } from "../frame/tokens.js";

/** The page is the root of the API, with a trailing slash or without. */
export const apiRoot = location.origin + location.pathname.replace(/\/+$/, "");

export const tabTokens = new TabTokens(apiRoot);

export const todoEvents = "/events";

const pollMilliseconds = 1000;
const probeMilliseconds = 3000;
/** A browser has six HTTP/1.1 connections to a node for all of its pages. Requests need the other two. */
const maximumStreams = 4;

/** Works on a page without TLS too, unlike `crypto.randomUUID`. */
export function randomID() {
    return [...crypto.getRandomValues(new Uint8Array(12))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function bearer(token) {
    return token ? { Authorization: `Bearer ${token}` } : {};
}

/** Keeps the digits of each number, since a double cannot hold all integers. `JSON.stringify` writes them again. */
export function parseExactly(text) {
    return JSON.parse(text, (_, value, context) =>
        (typeof value === "number" && context?.source && JSON.rawJSON ? JSON.rawJSON(context.source) : value));
}

/** A `ClientError` in the page's words. Without a `status` no answer came, and a write may have taken place. */
class NodeFault extends Error {
    /** `repeat` sends an unconfirmed write again, and exists only if that write then counts once. */
    constructor({ status, problem, isUnconfirmed }, repeat) {
        // The reader does not know that the page writes by batches.
        const detail = problem?.detail?.replace(/^request \d+: /, "");
        const reason = problem?.errors?.[0]?.message ?? detail ?? `status ${status}`;
        super(status ? `The node says: ${reason}.` : "The node did not answer.");
        this.status = status;
        /** Also with a refusal, if that was the answer to a repeat. */
        this.isUnconfirmed = Boolean(isUnconfirmed);
        this.repeat = repeat;
        this.errors = problem?.errors;
        this.isDenial = status === 401 || status === 403;
        /** Other denials are about a field, a team or a limit. */
        this.lacksRight = status === 401 || (status === 403 && reason.includes("no role with this right"));
        /** The request of a batch that has failed. */
        this.index = problem?.index;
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
 * - `member`: a member has another status.
 * - `records`: the todos, or the records of the followed query, may have changed.
 * - `query`: the followed query has begun, or begun anew.
 */
export class NodeLink extends EventTarget {
    /** The policy of the page allows no other node. */
    #client = new Client(apiRoot, { allowStale: true });
    #headers = {};
    /** The `path` and the `headers` of the page's one stream: the todos, or a live query. A view has no path. */
    #followed = { path: todoEvents };
    #stream;
    #turn = new StreamTurn(() => (this.#turn.isMine ? this.#wake() : this.#closeStream()));
    #wake = () => {};
    #ratesDue = 0;
    #probeDue = 0;
    isLive = false;

    /** `state` is the document of the page. */
    constructor(state) {
        super();
        if (state) tabTokens.set("node");
        this.#headers = bearer(tabTokens.get("node"));
        const contact = state || this.hasToken ? "connecting" : "locked";
        /**
         * `contact` is connecting, answering, away or locked. `heardAt` is the time of `info`. A locked page learns
         * only its `probe`: ready, not ready or away, and `flags`, which is the answer of a ready node.
         */
        this.health = { contact, info: state?.info, rates: state?.rates, heardAt: Date.now() };
    }

    get hasToken() {
        return "Authorization" in this.#headers;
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

    /** Follows the stream at `path`. Without one, the page learns of changes by its polls. */
    follow(path, headers) {
        if (JSON.stringify([path, headers]) === JSON.stringify([this.#followed.path, this.#followed.headers])) return;
        this.#closeStream();
        this.#followed = { path, headers };
        this.#wake();
    }

    /** Returns the status with which the node refuses the token, if it does: 403 for the token of a role. */
    async unlock(token) {
        this.#useToken(token);
        this.#closeStream();
        await this.#poll();
        return this.health.contact === "locked" ? this.health.refusal : undefined;
    }

    /** Returns the `value`, the `status` and the `headers` of the answer. Throws a `NodeFault`. */
    request(method, path, body, headers = {}, parse = path.startsWith("/api/") ? parseExactly : JSON.parse) {
        return this.#send(method, path, { body, parse, headers: { ...this.#headers, ...headers } });
    }

    async #send(method, path, options) {
        try {
            return await this.#client.request(method, path, options);
        } catch (thrown) {
            const error = thrown instanceof ClientError ? thrown : { isUnconfirmed: true };
            const idempotencyKey = error.idempotencyKey ?? options.idempotencyKey;
            const mayRepeat = idempotencyKey && !(error.status < 500);
            error.isUnconfirmed ||= Boolean(options.idempotencyKey);
            throw new NodeFault(error, mayRepeat && (() => this.#send(method, path, { ...options, idempotencyKey })));
        }
    }

    #useToken(token) {
        this.#headers = bearer(token);
        tabTokens.set("node", token);
        tabTokens.set("docs");
    }

    get #followsTodos() {
        return this.#followed.path === todoEvents;
    }

    #openStream() {
        const { path, headers, isRefused } = this.#followed;
        if (this.#stream || !path || isRefused || !this.#turn.isMine) return;
        const options = { headers: { ...this.#headers, ...headers }, resumes: this.#followsTodos };
        this.#stream = this.#client.events(path, options, (name, data) => {
            const wasLive = this.isLive;
            this.isLive = name !== "error";
            // The node would refuse this query again.
            if (name === "error" && data.status === 422) {
                this.#followed.isRefused = true;
                this.#closeStream();
            }
            if (!this.isLive && !wasLive) return;
            if (!this.isLive) this.#wake();
            if (this.#followsTodos) this.#receive(name, data);
            else this.#receiveOfQuery(name);
        });
    }

    #closeStream() {
        this.#stream?.close();
        [this.#stream, this.isLive] = [undefined, false];
    }

    /** The token of a role opens collections, but not the health with its fingerprint. */
    #followLocked() {
        if (!this.#followsTodos) {
            this.#openStream();
            if (!this.isLive && !this.#followed.isRefused) this.#emit("records");
        }
        if (performance.now() >= this.#probeDue) this.#probe();
        this.#emit("health");
    }

    async #probe() {
        this.#probeDue = Infinity;
        const [probe, flags] = await this.request("GET", "/health/ready").then(
            ({ value }) => ["ready", value],
            // A proxy may keep the route to itself, which tells nothing of the node.
            ({ status }) => [status < 500 ? undefined : status === 503 ? "not ready" : "away"]);
        this.#probeDue = performance.now() + probeMilliseconds;
        this.health = { ...this.health, probe, flags };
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
            if (!this.isLive && hasChanged) this.#emit("records");
        } catch (fault) {
            this.health = { ...before, contact: fault.isDenial ? "locked" : "away", refusal: fault.status };
            if (fault.isDenial) this.#useToken();
            this.#closeStream();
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
            this.#emit("records");
        } else if (name === "ready" || name === "reset") {
            this.#emit("records");
            this.#emit("health");
        } else if (name === "member") {
            this.#emit(name, data);
            this.#wake();
        }
    }

    /**
     * A query takes no snapshot, since a collection may be huge: its events only tell when to read the rows in sight. A
     * snapshot follows each `reset`, and a resume may get one. So the query never resumes, and ends at a `reset`.
     */
    #receiveOfQuery(name) {
        // After an error too: the read then finds the reason, such as a token that the node has dropped.
        this.#emit("records");
        if (name === "reset") this.#closeStream();
        if (name !== "ready") return;
        this.#emit("query");
        this.#emit("health");
    }

    #emit(name, detail) {
        this.dispatchEvent(new CustomEvent(name, { detail }));
    }
}
