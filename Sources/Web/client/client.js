// @ts-check
// The JavaScript client of auto-cluster-sync, for browsers and Node.js 18 or later. See docs/client.md. MIT licence.

/**
 * @typedef {string | number | bigint | boolean | Date} Parameter
 * @typedef {Record<string, Parameter | readonly Parameter[] | null | undefined>} Query An undefined condition throws.
 * @typedef {{ location: string, message: string, value?: unknown }} Fault
 * @typedef {{ detail?: string, errors?: Fault[], index?: number, record?: any }} Problem See RFC 9457.
 * @typedef {{ method: string, url: string, body?: unknown, headers?: Record<string, string> }} BatchRequest
 */

/**
 * @typedef {object} ClientOptions
 * @property {string | (() => string | Promise<string>)} [token] A function is called at first, and after each 401.
 * @property {number} [timeout] The milliseconds for which a node or the login may be silent. By default 10,000.
 */

/**
 * @typedef {object} RequestOptions
 * @property {Query} [query]
 * @property {string | readonly string[]} [expand] References whose records come in `_expand`.
 * @property {unknown} [body] Is sent as JSON.
 * @property {Record<string, string>} [headers]
 * @property {(text: string) => any} [parse] Reads a successful answer, in place of `JSON.parse`.
 * @property {AbortSignal} [signal]
 * @property {RequestCache} [cache] As in `fetch`. `no-store` keeps the answer out of the browser's cache.
 * @property {boolean} [keepalive] Lets the request outlive its page.
 */

/**
 * @template [T=any]
 * @typedef {{ value: T, status: number, headers: Headers }} Answer
 */

/** The node sends a comment after 10 s of silence. A stream without two such comments is dead. */
const streamSilenceMilliseconds = 25_000;
const reconnectMilliseconds = { first: 200, longest: 5000, longestAsked: 60_000 };
/** A node that has answered within this time gets an unrepeatable write without a probe. */
const trustMilliseconds = 1000;

/** A request that has failed. */
export class ClientError extends Error {
    name = "ClientError";
    /** The request was a write, and may have taken place. */
    isUnconfirmed = false;
    /**
     * The seconds that the node asks to wait, as after a 429.
     * @type {number | undefined}
     */
    retryAfter;

    /**
     * @param {number} [status] `undefined` if no answer came.
     * @param {Problem} [problem]
     * @param {unknown} [cause]
     */
    constructor(status, problem, cause) {
        const fault = problem?.errors?.[0];
        const reason = fault ? `${fault.location}: ${fault.message}` : problem?.detail ?? `status ${status}`;
        super(status ? reason : "no answer from a node", cause ? { cause } : {});
        this.status = status;
        this.problem = problem;
    }
}

/** Sends all requests to one node, and moves to the next when that one fails. */
export class Client {
    /**
     * Stands for this client's writes. Each request carries it, so each node shows them.
     * @type {string | undefined}
     */
    syncToken;
    #urls;
    #url;
    #answeredAt = -Infinity;
    #timeout;
    #login;
    /** @type {Promise<string | undefined> | undefined} */
    #token;
    /** @type {Set<Connection>} */
    #streams = new Set();

    /**
     * @param {string | string[]} urls The nodes of one cluster, in the order in which they are tried.
     * @param {ClientOptions} [options]
     */
    constructor(urls, options = {}) {
        const { token, timeout = 10_000 } = options;
        this.#urls = [urls].flat().map((url) => url.replace(/\/+$/, ""));
        if (this.#urls.length === 0) throw new TypeError("a client needs the URL of a node");
        this.#url = this.#urls[0];
        this.#timeout = timeout;
        this.#login = async () => (typeof token === "function" ? tokenOfLogin(token, timeout) : token);
    }

    /** The node that gets the next request. */
    get url() {
        return this.#url;
    }

    /**
     * @template {object} [T=Record<string, any>] The declared fields.
     * @param {string} name Of a collection or a view.
     * @returns {Collection<T>}
     */
    collection(name) {
        return new Collection(this, name);
    }

    /**
     * Writes all or nothing, on one node.
     * @param {BatchRequest[]} requests
     * @param {RequestOptions} [options]
     * @returns {Promise<{ status: number, body?: any }[]>}
     */
    async batch(requests, options) {
        return (await this.request("POST", "/api/_batch", { ...options, body: { requests } })).value.responses;
    }

    /**
     * Any request. Throws a `ClientError` unless the status is 2xx.
     * @param {string} method
     * @param {string} path Such as `/api/products`.
     * @param {RequestOptions} [options]
     * @returns {Promise<Answer>}
     */
    async request(method, path, options = {}) {
        const request = new PreparedRequest(method, path, options);
        // `fetch` does not tell a refused connection from a lost answer. So a read first finds a node that runs.
        const isInDoubt = performance.now() - this.#answeredAt > trustMilliseconds;
        if (isInDoubt && !request.isRepeatable && this.#urls.length > 1) {
            await this.request("GET", "/health/ready", { signal: options.signal }).catch(() => {});
        }
        const { status, headers, text } = await this.#send(request, async (connection, { status, headers }) => (
            { status, headers, text: await connection.text() }));
        const parse = options.parse ?? (headers.get("Content-Type")?.includes("json") ? JSON.parse : String);
        return { value: text ? parse(text) : undefined, status, headers };
    }

    /**
     * Follows a stream of events until `close` is called. After each break or refusal, `receive` gets the event `error`
     * with the exception, and the client connects again.
     * @param {string} path Such as `/events`.
     * @param {Pick<RequestOptions, "query" | "headers" | "parse"> & { resumes?: boolean }} options
     *     With `resumes: false`, a new connection does not ask for the missed events.
     * @param {(name: string, data: any) => void} receive
     * @returns {{ close(): void }}
     */
    events(path, options, receive) {
        const control = new AbortController();
        const { signal } = control;
        const request = new PreparedRequest("GET", path, { ...options, signal, cache: "no-store" });
        // An exception of `receive` is the caller's own, and must not count as a broken stream.
        this.#follow(request, options.resumes ?? true, (name, data) =>
            queueMicrotask(() => signal.aborted || receive(name, data)));
        return { close: () => control.abort() };
    }

    /**
     * @param {PreparedRequest} request
     * @param {boolean} resumes
     * @param {(name: string, data: any) => void} emit
     */
    async #follow(request, resumes, emit) {
        const { signal, parse = JSON.parse } = request.options;
        /** @type {Connection | undefined} */
        let stream;
        const claim = { url: () => this.#url, giveUp: () => stream?.close() };
        streamSeats.add(claim, signal);
        for (let pause = reconnectMilliseconds.first; !signal?.aborted;) {
            let leastPause = 0;
            try {
                if (streamSeats.refuses(claim)) {
                    emit("error", new Error(StreamSeats.refusal));
                    await streamSeats.waitFor(claim);
                    continue;
                }
                stream = await this.#send(request, async (connection) => connection);
                if (streamSeats.refuses(claim)) continue;
                this.#streams.add(stream);
                await stream.readEvents(({ id, event, data }) => {
                    if (id && resumes) request.resumption = { id, token: stream?.token };
                    if (event === "ready") pause = reconnectMilliseconds.first;
                    emit(event, parse(data));
                });
                throw new ClientError();
            } catch (error) {
                if (streamSeats.refuses(claim)) continue;
                if (error instanceof ClientError && error.status === 429) leastPause = 1000 * (error.retryAfter ?? 0);
                emit("error", error);
            } finally {
                if (stream) this.#streams.delete(stream);
                stream?.close();
                this.#answeredAt = -Infinity;
            }
            // The clients of a failed node must not all arrive at the next one at once.
            await delayUnlessAborted(
                Math.min(leastPause, reconnectMilliseconds.longestAsked) + pause * (0.5 + Math.random()), signal);
            pause = Math.min(2 * pause, reconnectMilliseconds.longest);
        }
    }

    /**
     * Tries each node once. If none has the writes of the sync token, it tries each again without that token.
     * @template R
     * @param {PreparedRequest} request
     * @param {(connection: Connection, response: Response) => Promise<R>} read
     * @returns {Promise<R>}
     */
    async #send(request, read) {
        const first = this.#urls.indexOf(this.#url);
        const urls = [...this.#urls.slice(first), ...this.#urls.slice(0, first)];
        for (let syncToken = this.syncToken; ; syncToken = undefined) {
            const errors = [];
            for (const url of urls) {
                try {
                    const result = await this.#ask(url, request, syncToken, read);
                    this.#stayAt(url);
                    return result;
                } catch (error) {
                    if (!(error instanceof ClientError)) {
                        if (!request.isUnconfirmed || request.options.signal?.aborted) throw error;
                        // A failed login must not hide that an earlier attempt may have written.
                        throw Object.assign(new ClientError(undefined, undefined, error), { isUnconfirmed: true });
                    }
                    errors.push(error);
                    // A query that is too slow would hold up the lists of each node in turn.
                    const isRefusal = error.status !== undefined && error.status < 500
                        || /^the query took too long/.test(error.problem?.detail ?? "");
                    if (!isRefusal && !isAboutSyncToken(error)) request.isUnconfirmed = !request.isRead;
                    error.isUnconfirmed = request.isUnconfirmed;
                    if (isAboutSyncToken(error)) continue;
                    if (isRefusal) {
                        this.#stayAt(url);
                        throw error;
                    }
                    this.#answeredAt = -Infinity;
                    if (request.isRepeatable) continue;
                    // A node with a full disk would pass the probe of the next write.
                    if (error.status) this.#moveTo(urls[(urls.indexOf(url) + 1) % urls.length]);
                    throw error;
                }
            }
            if (!syncToken || !errors.some(isAboutSyncToken)) {
                const error = errors.find(({ status }) => status) ?? errors[0];
                throw Object.assign(error, { isUnconfirmed: request.isUnconfirmed });
            }
            if (this.syncToken === syncToken) this.syncToken = undefined;
        }
    }

    /**
     * One attempt at one node. A 401 has written nothing, so any request is sent again with a new token.
     * @template R
     * @param {string} url
     * @param {PreparedRequest} request
     * @param {string | undefined} syncToken
     * @param {(connection: Connection, response: Response) => Promise<R>} read
     * @returns {Promise<R>}
     */
    async #ask(url, request, syncToken, read) {
        const { signal } = request.options;
        for (let isRenewed = false; ; isRenewed = true) {
            const login = this.#currentToken();
            const connection = new Connection(url, await unlessAborted(login, signal), signal, this.#timeout);
            const response = await connection.open(request, syncToken);
            this.syncToken = response.headers.get("Sync-Token") ?? this.syncToken;
            // An earlier attempt may have deleted the record.
            const isDeleted = response.status === 404 && request.method === "DELETE" && request.isUnconfirmed;
            if (response.ok || isDeleted) return read(connection, response);
            const error = new ClientError(response.status, problemOf(await connection.text()));
            error.retryAfter = Number(response.headers.get("Retry-After")) || undefined;
            // 431: the token may be too long for the node.
            if ([401, 431].includes(response.status) && this.#token === login) this.#token = undefined;
            if (response.status !== 401) throw error;
            if (isRenewed || await unlessAborted(this.#currentToken(), signal) === connection.token) throw error;
        }
    }

    /** Concurrent requests share one call of the token's function. */
    #currentToken() {
        return this.#token ??= this.#login().catch((error) => {
            this.#token = undefined;
            throw error;
        });
    }

    /** @param {string} url */
    #stayAt(url) {
        this.#answeredAt = performance.now();
        this.#moveTo(url);
    }

    /**
     * Streams follow, since a stream from another node may not show this client's writes.
     * @param {string} url
     */
    #moveTo(url) {
        const hasMoved = url !== this.#url;
        this.#url = url;
        if (hasMoved) streamSeats.announce();
        for (const stream of this.#streams) if (stream.url !== url) stream.close();
    }
}

/**
 * The records of a collection, or the rows of a view.
 * @template {object} T The declared fields.
 */
export class Collection {
    #client;
    #name;

    /**
     * @param {Client} client
     * @param {string} name
     */
    constructor(client, name) {
        this.#client = client;
        this.#name = encodeURIComponent(name);
    }

    /**
     * @param {Query} [query]
     * @param {RequestOptions} [options]
     * @returns {Promise<Stored<T>[]>}
     */
    async list(query, options) {
        return (await this.page(query, options)).records;
    }

    /**
     * `next` is the `cursor` for the next page. `total` needs `count: true`.
     * @param {Query} [query]
     * @param {RequestOptions} [options]
     * @returns {Promise<{ records: Stored<T>[], next?: string, total?: number }>}
     */
    async page(query, options) {
        if (options?.query) throw new TypeError("the query of a list is its first argument");
        const { value, headers } = await this.#client.request("GET", `/api/${this.#name}`, { ...options, query });
        const total = headers.get("X-Total-Count");
        return { records: value, next: nextCursor(headers) ?? undefined, total: total ? Number(total) : undefined };
    }

    /**
     * @param {string} id
     * @param {RequestOptions} [options]
     */
    get(id, options) {
        return this.#ask("GET", id, options);
    }

    /**
     * After a lost answer, the create is repeated only if the collection has a `key`, which rules out a second record.
     * @param {Partial<T> & { id?: string }} body
     * @param {RequestOptions} [options]
     * @returns {Promise<Stored<T>>}
     */
    async create(body, options) {
        // A `body` that the caller changes meanwhile may have another key, and is not repeated.
        const text = JSON.stringify(body);
        const post = async () => (await this.#client.request("POST", `/api/${this.#name}`, { ...options, body })).value;
        try {
            return await post();
        } catch (error) {
            const mayRepeat = error instanceof ClientError && error.isUnconfirmed && !text?.includes('"$add":')
                && await this.#hasKey(options) && JSON.stringify(body) === text;
            if (!mayRepeat) throw error;
        }
        try {
            return await post();
        } catch (cause) {
            if (options?.signal?.aborted) throw cause;
            const error = cause instanceof ClientError ? cause : new ClientError(undefined, undefined, cause);
            // A record with other values may be older than the first attempt. A problem has not passed `parse`.
            const record = error.status === 409 && !options?.parse && error.problem?.record;
            const isStored = record && Object.entries(JSON.parse(text))
                .every(([name, value]) => JSON.stringify(record[name]) === JSON.stringify(value));
            if (isStored) return record;
            throw Object.assign(error, { isUnconfirmed: true });
        }
    }

    /**
     * `false` also if no node answers, or if the caller may not read the collection.
     * @param {RequestOptions} [options]
     */
    async #hasKey(options = {}) {
        const { headers, signal } = options;
        const answer = await this.#client.request("GET", "/api", { headers, signal }).catch(() => undefined);
        /** @type {{ name: string, key?: string[] }[]} */
        const collections = answer && Array.isArray(answer.value) ? answer.value : [];
        return collections.some(({ name, key }) => name === this.#name && key?.length);
    }

    /**
     * Creates or replaces a record.
     * @param {string} id
     * @param {Partial<T>} body
     * @param {RequestOptions} [options]
     */
    put(id, body, options) {
        return this.#ask("PUT", id, { ...options, body });
    }

    /**
     * Writes the named fields.
     * @param {string} id
     * @param {{ [K in keyof T]?: T[K] | null | { $add: number } | { $add?: string[], $remove?: string[] } }} body
     * @param {RequestOptions} [options]
     */
    patch(id, body, options) {
        return this.#ask("PATCH", id, { ...options, body });
    }

    /**
     * @param {string} id
     * @param {RequestOptions} [options]
     */
    async delete(id, options) {
        await this.#ask("DELETE", id, options);
    }

    /**
     * Keeps a copy of the records that match the conditions, and calls `onChange` after each change of its state.
     * @param {Query} conditions
     * @param {(list: LiveList<T>) => void} onChange
     * @param {Pick<RequestOptions, "headers" | "parse">} [options]
     * @returns {LiveList<T>}
     */
    live(conditions, onChange, options) {
        const query = Object.fromEntries(QueryText.entries(conditions));
        if ("snapshot" in query) throw new TypeError('query.snapshot: write "snapshot:eq" for a field of this name');
        if (options && "query" in options) throw new TypeError("the query of a list is its first argument");
        query.snapshot = true;
        return new LiveList((receive) => this.#client.events(`/events/${this.#name}`, { ...options, query }, receive),
            onChange);
    }

    /**
     * @param {string} method
     * @param {string} id
     * @param {RequestOptions} [options]
     * @returns {Promise<Stored<T>>}
     */
    async #ask(method, id, options) {
        // A URL would drop such a segment, and so name another resource.
        if (/^\.{0,2}$/.test(id ?? "")) throw new TypeError(`no URL can name the id "${id}"`);
        return (await this.#client.request(method, `/api/${this.#name}/${encodeURIComponent(id)}`, options)).value;
    }
}

/**
 * @template T
 * @typedef {T & { id: string, created_at?: string, expires_at?: string | null, _expand?: Record<string, any> }} Stored
 */

/** @template T */
export class LiveList {
    /**
     * By id, in no order. It never has half a snapshot. Without a connection it keeps the last state.
     * @type {Map<string, Stored<T>>}
     */
    records = new Map();
    /** Changes arrive. */
    isLive = false;
    /**
     * The reason why the list is not live.
     * @type {Error | undefined}
     */
    error;
    /** Takes the events. During a snapshot, that is not `records`. */
    #copy = this.records;
    #stream;
    #isChangeDue = false;

    /**
     * @param {(receive: (name: string, data: any) => void) => { close(): void }} follow
     * @param {(list: LiveList<T>) => void} onChange
     */
    constructor(follow, onChange) {
        this.#stream = follow((name, data) => {
            this.#apply(name, data);
            const isWithinSnapshot = this.#copy !== this.records && name === "created";
            if (isWithinSnapshot || this.#isChangeDue) return;
            // All events that came together make one call.
            this.#isChangeDue = true;
            queueMicrotask(() => {
                if (!this.#isChangeDue) return;
                this.#isChangeDue = false;
                onChange(this);
            });
        });
    }

    close() {
        this.#stream.close();
        this.isLive = this.#isChangeDue = false;
    }

    /**
     * @param {string} name
     * @param {any} data
     */
    #apply(name, data) {
        if (name === "created" || name === "updated") this.#copy.set(data.record.id, data.record);
        if (name === "deleted" || name === "left") this.#copy.delete(data.record.id);
        if (name === "reset") [this.#copy, this.isLive] = [new Map(), false];
        if (name === "ready") [this.records, this.isLive, this.error] = [this.#copy, true, undefined];
        if (name === "error") [this.isLive, this.error] = [false, data];
    }
}

/**
 * The cursor of the next page of a list; `null` at its end.
 * @param {Headers} headers
 */
export function nextCursor(headers) {
    return new URLSearchParams(/\?([^>]*)>; *rel="next"/.exec(headers.get("Link") ?? "")?.[1]).get("cursor");
}

/**
 * An id that an owner or a member of a team may choose, so that `put` can create the record.
 * @param {{ owner?: string, team?: string, name?: string }} [parts] `owner` is the token's `sub`. Give `owner` and
 *     `team` if the collection declares them. `name` is random by default.
 */
export function newRecordID(parts = {}) {
    const { owner, team } = parts;
    // `crypto.randomUUID` needs TLS, and Node.js 18 has no global `crypto`.
    const bytes = new Uint8Array(16);
    const name = parts.name ?? Array.from(globalThis.crypto?.getRandomValues(bytes) ?? bytes.map(() => Math.random() * 256),
        (byte) => byte.toString(16).padStart(2, "0")).join("");
    if (!/^[^:]+$/.test(name)) throw new TypeError(`expected a name without a colon, found "${name}"`);
    return [owner, team?.replace(/[%:]/g, encodeURIComponent), name].filter((part) => part !== undefined).join(":");
}

/** Writes a query for a URL. Each condition reaches the node with its meaning, or throws a `TypeError`. */
class QueryText {
    /** No field begins with `_`. `group`, `total` and `format` are likely names of fields, so they count as such. */
    static #parameters = /^(_.*|sort|fields|limit|cursor|count|q|offset|expand)$/;
    static #listsOfNames = /^(_?(sort|fields|expand)|_group|_total)$/;

    /**
     * @param {string} path
     * @param {boolean} isRead The query of a write has no conditions.
     * @param {RequestOptions} options
     */
    static of(path, isRead, { query, expand }) {
        const isList = isRead && /^\/(api|events)\/[a-z]\w*\/?(\?|$)/.test(path);
        const all = new URLSearchParams();
        for (const [name, value] of [...this.entries(query), ...this.entries({ _expand: expand })]) {
            const pairs = !isRead || this.#parameters.test(name) ? this.#parameter(name, value)
                : isList ? this.#condition(name, value) : this.#repeated(name, value);
            // The node would take the values of both conditions as alternatives.
            const twice = pairs.find(([key]) => key.endsWith(":eq") && all.has(key));
            if (twice) throw new TypeError(`query.${twice[0]}: cannot be combined with :in for values with commas`);
            for (const [key, text] of pairs) all.append(key, text);
        }
        return all.toString();
    }

    /**
     * A `Map`, a `Promise` or a `URLSearchParams` has no properties, and would pass for an empty query.
     * @param {Query | undefined} query
     */
    static entries(query = {}) {
        if (Object.prototype.toString.call(query) === "[object Object]") return Object.entries(query);
        throw new TypeError("query: expected an object with a property for each condition");
    }

    /**
     * @param {string} name
     * @param {unknown} value
     */
    static #parameter(name, value) {
        if (value === undefined || value === null) return [];
        if (!Array.isArray(value) || !this.#listsOfNames.test(name)) return this.#repeated(name, value);
        return value.length === 0 && name.endsWith("expand") ? [] : [[name, this.#texts(name, value).join(",")]];
    }

    /**
     * @param {string} name `field` or `field:operator`.
     * @param {unknown} value
     */
    static #condition(name, value) {
        const [field, operator = "eq"] = name.split(/:(.*)/s);
        if (value === null && ["eq", "ne"].includes(operator)) return [[`${field}:null`, String(operator === "eq")]];
        if (!Array.isArray(value)) return this.#repeated(name, value);
        if (value.length === 0 && operator === "ne") return [];
        if (value.length === 0 && ["eq", "in"].includes(operator)) {
            // No record meets both. An empty `:in` would find the empty text.
            return [[`${field}:null`, "true"], [`${field}:null`, "false"]];
        }
        if (operator !== "in") return this.#repeated(name, value);
        const texts = this.#texts(name, value);
        const hasComma = texts.some((text) => text.includes(","));
        return hasComma ? this.#repeated(`${field}:eq`, texts) : [[name, texts.join(",")]];
    }

    /**
     * @param {string} name
     * @param {unknown} value
     */
    static #repeated(name, value) {
        const texts = this.#texts(name, Array.isArray(value) ? value : [value]);
        if (texts.length === 0) throw new TypeError(`query.${name}: expected a value, found an empty array`);
        return texts.map((text) => [name, text]);
    }

    /**
     * @param {string} name
     * @param {unknown[]} values
     */
    static #texts(name, values) {
        // Unlike `map`, `from` visits the holes of an array.
        return Array.from(values, (value) => {
            if (["string", "boolean", "bigint"].includes(typeof value) || Number.isFinite(value)) return String(value);
            if (value instanceof Date && !Number.isNaN(value.getTime())) return value.toISOString();
            const found = Array.isArray(value) ? "an array" : String(value);
            throw new TypeError(`query.${name}: expected a text, a number, a boolean or a Date, found ${found}`);
        });
    }
}

/** @typedef {{ url(): string, giveUp(): void }} SeatClaim A stream's claim to a connection. */

/**
 * Keeps a connection free for requests. Without TLS a browser speaks HTTP/1.1, and has six connections to a node for
 * all of its pages. So the pages of an origin tell each other of their streams, and each computes the same five that
 * may connect: those of the visible pages that were used last. Web Locks would be simpler, but need TLS.
 */
class StreamSeats {
    static refusal = "this browser has too many live lists for a node without TLS: close one, or use https";
    static #count = 5;
    static #milliseconds = { look: 100, answer: 2000 };
    #id = Math.random();
    #usedAt = Date.now();
    #askedAt = -Infinity;
    /** A page that is frozen or left cannot give up its seats on request. */
    #isAsleep = false;
    /** @type {Set<SeatClaim>} */
    #claims = new Set();
    /** @type {Map<number, { id: number, rank: number, nodes: string[], owesAnswer?: boolean }>} */
    #otherPages = new Map();
    /** @type {BroadcastChannel | undefined} */
    #channel;

    /**
     * @param {SeatClaim} claim
     * @param {AbortSignal | undefined} signal Ends the claim.
     */
    add(claim, signal) {
        if (!globalThis.document || !globalThis.BroadcastChannel) return;
        this.#channel ??= this.#join();
        this.#claims.add(claim);
        signal?.addEventListener("abort", () => {
            this.#claims.delete(claim);
            this.announce();
        });
        this.announce(true);
    }

    /** @param {SeatClaim} claim */
    refuses(claim) {
        const place = [...this.#claims].indexOf(claim);
        const { id, rank, nodes } = this.#ownPage;
        if (!nodes[place]?.startsWith("http:")) return false;
        const ahead = [...this.#otherPages.values()].filter((page) => (page.rank - rank || page.id - id) > 0)
            .flatMap((page) => page.nodes).concat(nodes.slice(0, place));
        return this.#isAsleep || ahead.filter((node) => node === nodes[place]).length >= StreamSeats.#count;
    }

    /**
     * Returns when the claim has a seat, or has ended.
     * @param {SeatClaim} claim
     */
    async waitFor(claim) {
        for (; this.refuses(claim); await delayUnlessAborted(StreamSeats.#milliseconds.look)) {
            if (performance.now() - this.#askedAt < StreamSeats.#milliseconds.answer) continue;
            // A page that has crashed has not given up its seats.
            for (const page of this.#otherPages.values()) {
                if (page.owesAnswer) this.#otherPages.delete(page.id);
                page.owesAnswer = true;
            }
            this.#askedAt = performance.now();
            this.announce(true);
        }
    }

    /** Tells the other pages of this page's claims. */
    announce(wantsAnswer = false) {
        this.#channel?.postMessage({ ...this.#ownPage, ...(this.#isAsleep && { nodes: [] }), wantsAnswer });
        this.#enforce();
    }

    get #ownPage() {
        const nodes = [...this.#claims].map((claim) => originOfNode(claim.url()));
        return { id: this.#id, rank: globalThis.document?.hidden ? 0 : this.#usedAt, nodes };
    }

    #enforce() {
        for (const claim of this.#claims) if (this.refuses(claim)) claim.giveUp();
    }

    #join() {
        const channel = new BroadcastChannel("auto-cluster-sync stream seats");
        channel.onmessage = ({ data }) => {
            if (data.nodes.length > 0) this.#otherPages.set(data.id, data);
            else this.#otherPages.delete(data.id);
            if (data.wantsAnswer) this.announce();
            else this.#enforce();
        };
        for (const type of ["focus", "visibilitychange", "pageshow", "resume", "pagehide", "freeze"]) {
            addEventListener(type, () => {
                if (["pagehide", "freeze"].includes(type)) this.#isAsleep = true;
                if (["pageshow", "resume"].includes(type)) this.#isAsleep = false;
                this.#usedAt = Date.now();
                this.announce(!this.#isAsleep);
            }, { capture: true });
        }
        return channel;
    }
}

const streamSeats = new StreamSeats();

/** What all attempts of a request share. */
class PreparedRequest {
    /** An attempt of this write may have taken place. */
    isUnconfirmed = false;
    /**
     * The last event of a stream, and the token that it was read with.
     * @type {{ id: string, token?: string } | undefined}
     */
    resumption;

    /**
     * @param {string} method
     * @param {string} path
     * @param {RequestOptions} options
     */
    constructor(method, path, options) {
        this.method = method.toUpperCase();
        this.isRead = ["GET", "HEAD"].includes(this.method);
        const query = QueryText.of(path, this.isRead, options);
        this.target = query ? `${path}${path.includes("?") ? "&" : "?"}${query}` : path;
        this.options = options;
        this.body = JSON.stringify(options.body);
        this.headers = new Headers({ ...(this.body && { "Content-Type": "application/json" }), ...options.headers });
        // A second attempt would count an increment again, and would fail a condition that the first has met.
        this.isRepeatable = this.isRead || (["PUT", "PATCH", "DELETE"].includes(this.method)
            && !this.body?.includes('"$add":') && !this.headers.has("If-Match") && !this.headers.has("If-None-Match"));
    }
}

/** One request to one node. It fails when the node is silent for too long. */
class Connection {
    #control = new AbortController();
    #signal;
    #timeout;
    /** @type {ReadableStreamDefaultReader<Uint8Array> | undefined} */
    #reader;
    /** A table of CSV needs its byte order mark. */
    #decoder = new TextDecoder("utf-8", { ignoreBOM: true });

    /**
     * @param {string} url
     * @param {string | undefined} token
     * @param {AbortSignal | undefined} signal
     * @param {number} timeout
     */
    constructor(url, token, signal, timeout) {
        this.url = url;
        this.token = token;
        this.#signal = signal;
        this.#timeout = timeout;
    }

    close = () => {
        this.#signal?.removeEventListener("abort", this.close);
        this.#control.abort();
    };

    /**
     * @param {PreparedRequest} request
     * @param {string | undefined} syncToken
     */
    async open({ method, target, body, options, resumption, headers: own }, syncToken) {
        const headers = new Headers(own);
        if (this.token && !headers.has("Authorization")) headers.set("Authorization", `Bearer ${this.token}`);
        if (syncToken) headers.set("Sync-Token", syncToken);
        // Another token may open other records, so its stream begins anew.
        if (resumption && resumption.token === this.token) headers.set("Last-Event-ID", resumption.id);
        if (this.#signal?.aborted) throw this.#signal.reason;
        this.#signal?.addEventListener("abort", this.close);
        // With `no-store`, Chromium repeats the preflight of each request to another origin. A node lets no cache use
        // an answer without asking, so the default is never stale.
        const isCrossOrigin = globalThis.location && originOfNode(this.url) !== location.origin;
        const cache = options.cache ?? (isCrossOrigin ? "default" : "no-store");
        const response = await this.#watched(fetch(this.url + target, {
            method, headers, body, cache, keepalive: options.keepalive, signal: this.#control.signal,
        }));
        this.#reader = response.body?.getReader();
        return response;
    }

    async text() {
        let text = "";
        for (let piece; (piece = await this.#read()) !== undefined;) text += piece;
        this.#signal?.removeEventListener("abort", this.close);
        return text;
    }

    /** @param {(event: Record<string, string>) => void} receive */
    async readEvents(receive) {
        this.#timeout = streamSilenceMilliseconds;
        for (let rest = "", piece; (piece = await this.#read()) !== undefined;) {
            const blocks = (rest + piece).split("\n\n");
            rest = blocks.pop() ?? "";
            for (const block of blocks) {
                const event = Object.fromEntries(block.split("\n").map((line) => line.split(/: ?(.*)/s)));
                if (event.data !== undefined) receive(event);
            }
        }
    }

    async #read() {
        const bytes = this.#reader && (await this.#watched(this.#reader.read())).value;
        return bytes && this.#decoder.decode(bytes, { stream: true });
    }

    /**
     * @template R
     * @param {Promise<R>} step
     */
    async #watched(step) {
        const timer = setTimeout(this.close, this.#timeout);
        try {
            return await step;
        } catch (cause) {
            this.close();
            throw this.#signal?.aborted ? this.#signal.reason : new ClientError(undefined, undefined, cause);
        } finally {
            clearTimeout(timer);
        }
    }
}

/**
 * Empty for a malformed URL, which `fetch` reports.
 * @param {string} url
 */
function originOfNode(url) {
    try {
        return new URL(url, location.href).origin;
    } catch {
        return "";
    }
}

/**
 * Throws unless the login gives a token, or none, in time. An error page in place of a token could not be sent, so no
 * 401 would ever replace it.
 * @param {() => string | Promise<string>} login
 * @param {number} timeout
 */
async function tokenOfLogin(login, timeout) {
    const control = new AbortController();
    const timer = setTimeout(() => control.abort(new Error("no answer from the login")), timeout);
    try {
        const token = await unlessAborted(Promise.resolve(login()), control.signal) || "";
        if (typeof token === "string" && /^(?![<{])[!-~]*$/.test(token.trim())) return token.trim();
        throw new Error("the answer of the login is no token");
    } finally {
        clearTimeout(timer);
    }
}

/**
 * @template R
 * @param {Promise<R>} promise
 * @param {AbortSignal} [signal]
 * @returns {Promise<R>}
 */
function unlessAborted(promise, signal) {
    return new Promise((resolve, reject) => {
        const abort = () => reject(signal?.reason);
        if (signal?.aborted) abort();
        signal?.addEventListener("abort", abort);
        promise.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
    });
}

/**
 * @param {number} milliseconds
 * @param {AbortSignal} [signal]
 */
async function delayUnlessAborted(milliseconds, signal) {
    let timer;
    await unlessAborted(new Promise((resolve) => (timer = setTimeout(resolve, milliseconds))), signal).catch(() => {});
    clearTimeout(timer);
}

/**
 * A proxy may answer with any text.
 * @param {string} text
 * @returns {Problem | undefined}
 */
function problemOf(text) {
    try {
        return JSON.parse(text) ?? undefined;
    } catch {
        return undefined;
    }
}

/**
 * A node judges the sync token before it writes anything.
 * @param {ClientError} error
 */
function isAboutSyncToken({ status, problem }) {
    if (status === 422) return problem?.errors?.[0]?.location === "header.Sync-Token";
    return (status === 410 || status === 503) && /\bthe Sync-Token\b/.test(problem?.detail ?? "");
}
