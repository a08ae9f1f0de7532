// @ts-check
// The JavaScript client of auto-cluster-sync, for browsers and Node.js 18 or later. See docs/javascript.md. MIT licence.

/**
 * @typedef {string | number | bigint | boolean | Date} Parameter
 * @typedef {Record<string, Parameter | readonly Parameter[] | null | undefined>} Query An undefined condition throws.
 * @typedef {{ location: string, message: string, value?: unknown }} Fault
 * @typedef {{ detail?: string, errors?: Fault[], index?: number, record?: any }} Problem See RFC 9457.
 * @typedef {{ method: string, url: string, body?: unknown, headers?: Record<string, string> }} BatchRequest
 * @typedef {{ name: string, fields: Record<string, { type?: string, references?: string, auto?: string }>,
 *     view?: boolean, key?: string[], owner?: string, team?: object, access?: { read?: string[] } }} Declaration
 * @typedef {{ device: number, node?: number }} Moment The milliseconds since 1970, by this device and by a node.
 */

/**
 * @typedef {object} ClientOptions
 * @property {string | (() => string | Promise<string>)} [token] A function is called at first, and after each 401.
 * @property {number} [timeout] The milliseconds for which a node or the login may be silent. By default 10,000.
 * @property {boolean} [allowMissedConcern] A write that has missed its write concern returns its result, and does not throw.
 * @property {boolean} [allowStale] If no reachable node has this client's last writes, a request goes on without them.
 */

/**
 * @typedef {object} RequestOptions
 * @property {Query | null} [query]
 * @property {string | readonly string[]} [expand] References whose records come in `_expand`.
 * @property {unknown} [body] Is sent as JSON.
 * @property {Record<string, string>} [headers]
 * @property {(text: string) => any} [parse] Reads a successful answer, in place of `ExactJSON.parse`.
 * @property {AbortSignal} [signal]
 * @property {RequestCache} [cache] As in `fetch`. `no-store` keeps the answer out of the browser's cache.
 * @property {boolean} [keepalive] Lets the request outlive its page.
 * @property {string} [idempotencyKey] Writes with the same key count once.
 * @property {Moment} [sentAt] What `client.now()` gave before the first try with this `idempotencyKey`.
 * @property {boolean} [allowMissedConcern] Overrides the client's option.
 * @property {boolean} [allowStale] Overrides the client's option.
 * @property {boolean} [latest] Lets the node fetch what the other replicas have, before it answers a read.
 */

/**
 * `missing` names the replicas whose writes the node may lack. It is there with `latest`, and if the node is cut off.
 * @template [T=any]
 * @typedef {{ value: T, status: number, headers: Headers, missing?: string[] }} Answer
 */

/** The node sends a comment after 10 s of silence. A stream without two such comments is dead. */
const streamSilenceMilliseconds = 25_000;
const reconnectMilliseconds = { first: 200, longest: 5000, longestAsked: 60_000 };
/** A node that has answered within this time gets an unrepeatable write without a probe. */
const trustMilliseconds = 1000;
/** A write with a key goes around the URLs until it has had so many attempts, since one URL may be a balancer. */
const keyedAttempts = 3;
/** For so long, a URL whose answer has lacked the echo of a key gets no write that depends on its key. */
const keyLossMilliseconds = 60_000;
/** This module's own option for a stream that gives its connection to any other. */
const spareStream = Symbol("spareStream");
/** This module's own option for a request that the program does not await, so its error may go unseen. */
const inBackground = Symbol("inBackground");
/** A node keeps the receipt of a key for a week. The margin is for clocks that differ. */
const receiptMilliseconds = { life: 7 * 86_400_000, margin: 12 * 3_600_000 };
/** For so long, the time in a node's answer serves without a new request. */
const nodeTimeMilliseconds = 60_000;

/** A request that has failed. */
export class ClientError extends Error {
    name = "ClientError";
    /** The request was a write, and may have taken place. */
    isUnconfirmed = false;
    /**
     * The key with which an unconfirmed write is safe to repeat; `undefined` if a node may have taken it without a key.
     * @type {string | undefined}
     */
    idempotencyKey;
    /**
     * The seconds that the node asks to wait, as after a 429.
     * @type {number | undefined}
     */
    retryAfter;
    /** The write was made, but has missed its write concern. Repeat it only with `idempotencyKey`, to wait again. */
    isWritten = false;
    /**
     * With `isWritten`, what the call would have returned.
     * @type {any}
     */
    result;
    /**
     * With a write concern, the number of replicas that have confirmed.
     * @type {number | undefined}
     */
    replicas;
    /** The write was not sent again, since a node may have forgotten its key. An earlier try may have taken place. */
    isKeyExpired = false;
    /** No reachable node has this client's last writes. The next request goes on without them. */
    isStale = false;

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
    /**
     * The last sync token that no node could meet. Requests in the background go without it.
     * @type {string | undefined}
     */
    #unmetToken;
    /**
     * The `Date` of the last answer, and this device's two clocks at its arrival.
     * @type {{ node: number, device: number, uptime: number } | undefined}
     */
    #lastTime;
    #urls;
    #url;
    #answeredAt = -Infinity;
    #timeout;
    #login;
    /** @type {Promise<string | undefined> | undefined} */
    #token;
    /**
     * Ends the wait for `#token`.
     * @type {((token: string | undefined) => void) | undefined}
     */
    #acceptToken;
    /** @type {Set<Connection>} */
    #streams = new Set();
    /**
     * By URL, when a success has last come without the echo of its key. A proxy there drops the header.
     * @type {Map<string, number>}
     */
    #keyLostAt = new Map();

    /**
     * @param {string | string[]} urls The nodes of one cluster, in the order in which they are tried.
     * @param {ClientOptions} [options]
     */
    constructor(urls, options = {}) {
        const { token, timeout = 10_000, allowMissedConcern = false, allowStale = false } = options;
        this.allowMissedConcern = allowMissedConcern;
        this.allowStale = allowStale;
        this.#urls = [urls].flat().map((url) => url.replace(/\/+$/, ""));
        if (this.#urls.length === 0) throw new TypeError("a client needs the URL of a node");
        this.#url = this.#urls[0];
        this.#timeout = timeout;
        this.#login = async () => (typeof token === "function" ? tokenOfLogin(token) : token);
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
        const answer = await this.request("POST", "/api/_batch", { ...options, body: { requests } });
        return resultOfWrite(this, answer, answer.value.responses, options);
    }

    /**
     * The present time, for the option `sentAt`. Throws if no node answers, so a write that waits for it stays unsent.
     * @param {Pick<RequestOptions, "signal">} [options]
     * @returns {Promise<Moment>}
     */
    async now(options) {
        // A device's clock can jump, and its uptime stands still while it sleeps.
        const { device = NaN, uptime = NaN } = this.#lastTime ?? {};
        const isRecent = [Date.now() - device, performance.now() - uptime]
            .every((age) => Math.abs(age) < nodeTimeMilliseconds);
        if (!isRecent) {
            await this.#probe(options?.signal).catch((error) => {
                if (!(error instanceof ClientError && error.status)) throw error;
            });
        }
        return this.#moment();
    }

    /** @returns {Moment} */
    #moment() {
        const node = this.#lastTime && Math.round(this.#lastTime.node + performance.now() - this.#lastTime.uptime);
        return { device: Date.now(), ...(node ? { node } : {}) };
    }

    /** @param {AbortSignal | undefined} signal */
    #probe(signal) {
        return this.request("GET", "/health/ready", backgroundOptions({ signal }));
    }

    /**
     * Any request. Throws a `ClientError` unless the status is 2xx. A missed write concern shows as the status 202.
     * @param {string} method
     * @param {string} path Such as `/api/products`.
     * @param {RequestOptions} [options]
     * @returns {Promise<Answer>}
     */
    async request(method, path, options = {}) {
        const request = new PreparedRequest(method, path, options);
        // `fetch` does not tell a refused connection from a lost answer. So a read first finds a node that runs.
        const isInDoubt = performance.now() - this.#answeredAt > trustMilliseconds;
        const isCovered = request.key && !this.#losesKeys(this.#url);
        if (isInDoubt && !request.isRepeatable && !isCovered && this.#urls.length > 1) {
            await this.#probe(options.signal).catch(() => {});
        }
        if (request.sentAt && !options.keepalive) await this.now(options);
        const { status, headers, text } = await this.#send(request, (connection, response) =>
            this.#readAnswer(request, connection, response)).then((answer) => {
            if (!request.isKeyAdded) request.logKey();
            return answer;
        }, (error) => {
            if (request.isUnconfirmed || !(error instanceof ClientError)) request.logKey();
            throw error;
        });
        const parse = options.parse ?? (headers.get("Content-Type")?.includes("json") ? ExactJSON.parse : String);
        const missing = (request.isLatest || headers.has("Sync-Missing")) && missingReplicas(headers);
        return { value: text ? parse(text) : undefined, status, headers, ...(missing && { missing }) };
    }

    /**
     * @param {PreparedRequest} request
     * @param {Connection} connection
     * @param {Response} response
     */
    async #readAnswer(request, connection, response) {
        const { status, headers, url } = response;
        const text = await connection.text();
        if (!request.isRead && isDiverted(response, text)) {
            throw new ClientError(status, { detail: `expected a node's answer to the write, found that of ${url}` });
        }
        if (request.key && !headers.has("Idempotency-Key")) this.#keyLostAt.set(connection.url, performance.now());
        return { status, headers, text };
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
        const request = new PreparedRequest("GET", path, backgroundOptions({ ...options, signal, cache: "no-store" }));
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
        const { signal, parse = ExactJSON.parse } = request.options;
        /** @type {Connection | undefined} */
        let stream;
        const claim = { url: () => this.#url, giveUp: () => stream?.close(), isSpare: spareStream in request.options };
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
                leastPause = askedPause(error);
                emit("error", error);
            } finally {
                if (stream) this.#streams.delete(stream);
                stream?.close();
                this.#answeredAt = -Infinity;
            }
            // The clients of a failed node must not all arrive at the next one at once.
            await delayUnlessAborted(leastPause + pause * (0.5 + Math.random()), signal);
            pause = Math.min(2 * pause, reconnectMilliseconds.longest);
        }
    }

    /**
     * Tries each node once. A write with a key gets further rounds if there are few URLs.
     * @template R
     * @param {PreparedRequest} request
     * @param {(connection: Connection, response: Response) => Promise<R>} read
     * @returns {Promise<R>}
     */
    async #send(request, read) {
        const { signal, allowStale = this.allowStale } = request.options;
        if (request.largeNumbers.length > 0) await this.#checkLargeNumbers(request);
        const isAwaited = !(inBackground in request.options);
        const skipsToken = request.isLatest || (!isAwaited && this.syncToken === this.#unmetToken);
        const first = this.#urls.indexOf(this.#url);
        const urls = [...this.#urls.slice(first), ...this.#urls.slice(0, first)];
        for (let syncToken = skipsToken ? undefined : this.syncToken, round = 1; ;) {
            const errors = [];
            for (const url of urls) {
                const outcome = await this.#attempt(url, request, syncToken, read);
                if (!(outcome instanceof ClientError)) return outcome;
                errors.push(outcome);
            }
            if (syncToken && errors.some(isAboutSyncToken)) {
                // The token stays until the program has learnt of its loss, or has allowed that.
                this.#unmetToken = syncToken;
                if ((isAwaited || allowStale) && this.syncToken === syncToken) this.syncToken = undefined;
                if (!allowStale) throw request.failure(staleNodes(errors.find(isAboutSyncToken)));
                syncToken = undefined;
                continue;
            }
            const error = errors.find(({ status }) => status) ?? errors[0];
            const goesOn = request.isCoveredByKey && !isRefusal(error) && round * urls.length < keyedAttempts;
            if (!goesOn) throw request.failure(error);
            const askedMilliseconds = Math.min(1000 * (error.retryAfter ?? 0), this.#timeout);
            await delayUnlessAborted(Math.max(askedMilliseconds, round++ * reconnectMilliseconds.first), signal);
        }
    }

    /**
     * Throws for a number that may be a rounded integer. Only the declarations tell that a field takes doubles.
     * @param {PreparedRequest} request
     */
    async #checkLargeNumbers({ largeNumbers, options }) {
        const declarations = await readableDeclarations(this, options);
        for (const { collection, field, number } of largeNumbers) {
            const type = declarations.get(collection)?.fields?.[field]?.type;
            if (type === "number" || (type === "json" && ExactJSON.wasRead(number))) continue;
            throw roundedInteger(field, number);
        }
    }

    /**
     * Returns the result, or an error after which the request may go to the next node. Throws any other error.
     * @template R
     * @param {string} url
     * @param {PreparedRequest} request
     * @param {string | undefined} syncToken
     * @param {(connection: Connection, response: Response) => Promise<R>} read
     * @returns {Promise<R | ClientError>}
     */
    async #attempt(url, request, syncToken, read) {
        if (request.key && request.needsKey && this.#losesKeys(url)) return keysIgnored(url);
        if (request.key) request.checkAgeOfKey(this.#moment());
        try {
            const result = await this.#ask(url, request, syncToken, read);
            this.#stayAt(url);
            return result;
        } catch (error) {
            if (!(error instanceof ClientError)) {
                if (!request.isUnconfirmed || request.options.signal?.aborted) throw error;
                // A failed login must not hide that an earlier attempt may have written.
                throw request.failure(new ClientError(undefined, undefined, error));
            }
            // A browser does not tell a page whether the node is down or has refused the page's origin.
            if (!this.#lastTime && mayBeRefusedByCORS(url, error)) {
                error.message += `; if one runs, check that node.http.cors.origins has ${location.origin}`;
            }
            if (isAboutSyncToken(error)) return error;
            // A key that the caller has not asked for must not cost it the write.
            if (isAboutKeyLimit(error) && request.isKeyAdded && request.key && !request.isUnconfirmed) {
                request.key = undefined;
                return this.#attempt(url, request, syncToken, read);
            }
            if (isRefusal(error)) {
                this.#stayAt(url);
                throw request.failure(error);
            }
            this.#answeredAt = -Infinity;
            request.noteUnconfirmed(this.#losesKeys(url));
            if (request.isRepeatable) return error;
            // A node with a full disk would pass the probe of the next write.
            if (error.status) this.#moveTo(this.#urls[(this.#urls.indexOf(url) + 1) % this.#urls.length]);
            if (request.isCoveredByKey) return error;
            throw request.failure(error);
        }
    }

    /** @param {string} url */
    #losesKeys(url) {
        return performance.now() - (this.#keyLostAt.get(url) ?? -Infinity) < keyLossMilliseconds;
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
            const node = Date.parse(response.headers.get("Date") ?? "");
            this.#lastTime = { node, device: Date.now(), uptime: performance.now() };
            // An earlier attempt may have deleted the todo. For a record, a 404 may be a refusal.
            const isDeleted = response.status === 404 && request.method === "DELETE" && request.isUnconfirmed
                && request.target.startsWith("/todos/by-extern-id/")
                && !mayMissConcern(this, confirmedReplicas(response.headers), request.options);
            if (response.ok || isDeleted) return read(connection, response);
            const error = new ClientError(response.status, problemOf(await connection.text()));
            error.retryAfter = Number(response.headers.get("Retry-After")) || undefined;
            error.replicas = confirmedReplicas(response.headers);
            // 431: the token may be too long for the node.
            if ([401, 431].includes(response.status) && this.#token === login) this.#token = undefined;
            if (response.status !== 401) throw error;
            if (isRenewed || await unlessAborted(this.#currentToken(), signal) === connection.token) throw error;
        }
    }

    /** Concurrent requests share one call of the token's function. Its result counts also after the timeout. */
    #currentToken() {
        return this.#token ??= new Promise((resolve, reject) => {
            /** @param {string | undefined} token */
            const accept = (token) => {
                clearTimeout(timer);
                this.#acceptToken = undefined;
                resolve(token);
            };
            /** @param {unknown} error */
            const fail = (error) => {
                clearTimeout(timer);
                if (this.#acceptToken === accept) this.#token = this.#acceptToken = undefined;
                reject(error);
            };
            const timer = setTimeout(() => fail(new Error("no answer from the login")), this.#timeout);
            this.#acceptToken = accept;
            this.#login().then((token) => {
                this.#acceptToken?.(token);
                this.#token ??= Promise.resolve(token);
            }, fail);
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
    /**
     * For each record that a call has returned: its path, its `ETag`, and its values before the program's edits.
     * @type {WeakMap<object, { path: string, tag: string | null, values: Record<string, unknown> }>}
     */
    static #reads = new WeakMap();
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
     * @param {Query | null} [query]
     * @param {RequestOptions} [options]
     * @returns {Promise<Stored<T>[]>}
     */
    async list(query, options) {
        return (await this.page(query, options)).records;
    }

    /**
     * `next` is the `cursor` for the next page. `total` needs `count: true`.
     * @param {Query | null} [query]
     * @param {RequestOptions} [options]
     * @returns {Promise<{ records: Stored<T>[], next?: string, total?: number, missing?: string[] }>}
     */
    async page(query, options) {
        if (options?.query) throw new TypeError("the query of a list is its first argument");
        const { value, headers, missing } = await this.#client.request("GET", `/api/${this.#name}`, { ...options, query });
        const [next, total] = [nextCursor(headers) ?? undefined, headers.get("X-Total-Count")];
        return { records: value, next, total: total ? Number(total) : undefined, ...(missing && { missing }) };
    }

    /**
     * The records that have changed since the `cursor` of an earlier call; without `after`, all records. A cursor holds on
     * one node, so give the client one URL. After an error with the status 410, forget your copy and begin anew.
     * @param {{ after?: string | null, limit?: number } | null} [query]
     * @param {RequestOptions} [options]
     * @returns {Promise<{ changes: { id: string, record: Stored<T> | null }[], cursor: string, more: boolean,
     *     missing?: string[] }>}
     */
    async changes(query, options) {
        if (options?.query) throw new TypeError("the query of the changes is their first argument");
        const given = QueryText.entries(query).filter(([, value]) => value !== undefined && value !== null);
        const all = { ...Object.fromEntries(given), collection: decodeURIComponent(this.#name) };
        const { value, missing } = await this.#client.request("GET", "/api/_changes", { ...options, query: all });
        return missing ? { ...value, missing } : value;
    }

    /**
     * @param {string} id
     * @param {RequestOptions} [options]
     */
    async get(id, options) {
        return this.#recordOf(await this.#ask("GET", id, options), options);
    }

    /**
     * If the collection has a unique `key`, the create is also repeated behind a proxy that drops idempotency keys.
     * @param {Partial<T> & { id?: string }} body
     * @param {RequestOptions} [options]
     * @returns {Promise<Stored<T>>}
     */
    async create(body, options) {
        // A `body` that the caller changes meanwhile may have another key, and is not repeated.
        const text = ExactJSON.stringify(body);
        /** @type {string | undefined} */
        let idempotencyKey;
        const post = async () => {
            const headers = { ...options?.headers, ...(idempotencyKey && { "Idempotency-Key": idempotencyKey }) };
            const answer = await this.#client.request("POST", `/api/${this.#name}`, { ...options, headers, body });
            return this.#recordOf(answer, options);
        };
        try {
            return await post();
        } catch (error) {
            const mayRepeat = error instanceof ClientError && error.isUnconfirmed && !error.isWritten
                && !error.isKeyExpired && !error.isStale && !text?.includes('"$add":')
                && (await this.#declaration(options))?.key?.length && ExactJSON.stringify(body) === text;
            if (!mayRepeat) throw error;
            idempotencyKey = error.idempotencyKey;
        }
        try {
            return await post();
        } catch (cause) {
            if (options?.signal?.aborted || (cause instanceof ClientError && cause.isWritten)) throw cause;
            const error = cause instanceof ClientError ? cause : new ClientError(undefined, undefined, cause);
            // A record with other values may be older than the first attempt. A problem has not passed `parse`.
            const record = error.status === 409 && !options?.parse && error.problem?.record;
            const isStored = record && Object.entries(ExactJSON.parse(text))
                .every(([name, value]) => ExactJSON.stringify(record[name]) === ExactJSON.stringify(value));
            if (isStored && !mayMissConcern(this.#client, error.replicas, options)) return record;
            throw Object.assign(error, { isUnconfirmed: true, idempotencyKey: error.isKeyExpired ? undefined : idempotencyKey });
        }
    }

    /**
     * `undefined` if no node answers, or if the caller may not read the collection.
     * @param {RequestOptions} [options]
     */
    async #declaration(options) {
        return (await readableDeclarations(this.#client, options).catch(() => undefined))?.get(this.#name);
    }

    /**
     * Creates or replaces a record. If `body` is the very object that `get` has returned, the counters that the program
     * has not edited keep the node's values, and an edited one is set unless the record has changed since (412).
     * With any other `body`, the node refuses to change a counter (428).
     * @param {string} id
     * @param {Partial<T>} body
     * @param {RequestOptions} [options]
     * @returns {Promise<Stored<T>>}
     */
    async put(id, body, options) {
        const read = Collection.#reads.get(body);
        if (read?.path !== this.#path(id)) return this.#recordOf(await this.#ask("PUT", id, { ...options, body }), options);
        /** @type {Record<string, unknown>} */
        const values = { ...body };
        // All tries with the caller's key must have the same body.
        const mayDiffer = !options?.idempotencyKey && !new Headers(options?.headers).has("Idempotency-Key");
        let sent = values;
        const write = this.#ask("PUT", id, { ...options, body }).catch(async (error) => {
            if (error?.status !== 422 || error.isUnconfirmed || !mayDiffer) throw error;
            sent = { ...values, ...await this.#presentValues(id, error, (name) => values[name] === read.values[name], options) };
            return this.#ask("PUT", id, { ...options, body: sent });
        }).catch(async (error) => {
            if (error?.status !== 428 || error.isUnconfirmed) throw error;
            const fields = Object.entries((await this.#declaration(options))?.fields ?? {});
            const counters = fields.filter(([, { type }]) => type === "counter").map(([name]) => name);
            const isUnedited = counters.length > 0
                && counters.every((name) => values[name] === undefined || values[name] === read.values[name]);
            if (isUnedited && mayDiffer) {
                sent = Object.fromEntries(Object.entries(sent).filter(([name]) => !counters.includes(name)));
                return this.#ask("PUT", id, { ...options, body: sent });
            }
            if (!read.tag) throw error;
            return this.#ask("PUT", id, { ...options, body: sent, headers: { ...options?.headers, "If-Match": read.tag } });
        });
        try {
            const answer = await write;
            // The program may edit and save the object again. The new tag holds for it only if it has the stored counts.
            const hasCounts = Object.entries(values).every(([name, value]) =>
                !["number", "bigint"].includes(typeof value) || String(value) === String(answer.value?.[name]));
            Collection.#reads.set(body, { ...read, values, ...(hasCounts && { tag: versionTag(answer.headers) }) });
            return this.#recordOf(answer, options);
        } catch (error) {
            // That key belongs to another body than the program's.
            if (sent !== values && error instanceof ClientError) error.idempotencyKey = undefined;
            throw error;
        }
    }

    /**
     * Each write may move `expires_at` and the automatic fields, and a node refuses their former values. Returns the
     * present ones of those that `refusal` names. Throws it if it has another cause.
     * @param {string} id
     * @param {ClientError} refusal
     * @param {(name: string) => boolean} isUnedited
     * @param {RequestOptions} [options]
     */
    async #presentValues(id, refusal, isUnedited, options = {}) {
        const names = (refusal.problem?.errors ?? []).map(({ location }) => location.replace(/^body\./, ""));
        if (names.length === 0 || !names.every(isUnedited)) throw refusal;
        const fields = (await this.#declaration(options))?.fields;
        if (!names.every((name) => name === "expires_at" || fields?.[name]?.auto)) throw refusal;
        const { headers, signal } = options;
        const { value } = await this.#ask("GET", id, backgroundOptions({ headers, signal })).catch(() => Promise.reject(refusal));
        return Object.fromEntries(names.map((name) => [name, value[name]]));
    }

    /**
     * Writes the named fields.
     * @param {string} id
     * @param {{ [K in keyof T]?: T[K] | null | { $add: number | bigint } | { $add?: string[], $remove?: string[] } }} body
     * @param {RequestOptions} [options]
     */
    async patch(id, body, options) {
        return this.#recordOf(await this.#ask("PATCH", id, { ...options, body }), options);
    }

    /**
     * @param {string} id
     * @param {RequestOptions} [options]
     */
    async delete(id, options) {
        try {
            resultOfWrite(this.#client, await this.#ask("DELETE", id, options), undefined, options);
        } catch (error) {
            const mayBeDeleted = error instanceof ClientError && error.status === 404 && error.isUnconfirmed
                && !mayMissConcern(this.#client, error.replicas, options);
            if (!mayBeDeleted || !await this.#isGone(id, options)) throw error;
        }
    }

    /**
     * Judges the 404 of a delete. A node also answers 404 for the record of another owner or team.
     * @param {string} id
     * @param {RequestOptions} [options]
     */
    async #isGone(id, options = {}) {
        const declaration = await this.#declaration(options);
        if (!declaration) return false;
        if (!declaration.owner && !declaration.team) return true;
        if (!declaration.access?.read?.some((role) => ["public", "authenticated"].includes(role))) return false;
        const { headers, signal } = options;
        return this.get(id, { headers, signal }).then(() => false, (error) => error?.status === 404);
    }

    /**
     * Keeps a copy of the records that match the conditions, and calls `onChange` after each change of its state.
     * @param {Query | null} conditions May have `q`, `sort`, `expand` and `limit` too.
     * @param {(list: LiveList<T>) => void} onChange
     * @param {Pick<RequestOptions, "expand" | "headers" | "parse">} [options]
     * @returns {LiveList<T>}
     */
    live(conditions, onChange, options) {
        const query = Object.fromEntries(QueryText.entries(conditions));
        if ("snapshot" in query) throw new TypeError('query.snapshot: write "snapshot:eq" for a field of this name');
        if (options && "query" in options) throw new TypeError("the query of a list is its first argument");
        if (options?.expand || Object.entries(query).some(ListReader.isBeyondStreams)) {
            return new LiveList((receive) => new ListReader(this.#client, this.#name, { ...options, query }, receive),
                onChange);
        }
        query.snapshot = true;
        return new LiveList((receive) => this.#client.events(`/events/${this.#name}`, { ...options, query }, receive),
            onChange);
    }

    /**
     * @param {string} method
     * @param {string} id
     * @param {RequestOptions} [options]
     */
    #ask(method, id, options) {
        return this.#client.request(method, this.#path(id), options);
    }

    /** @param {string} id */
    #path(id) {
        // A URL would drop such a segment, and so name another resource.
        if (/^\.{0,2}$/.test(id ?? "")) throw new TypeError(`no URL can name the id "${id}"`);
        if (mayBeRounded(id)) throw roundedInteger("id", id);
        return `/api/${this.#name}/${encodeURIComponent(id)}`;
    }

    /**
     * The record of an answer. Notes its state for `put`.
     * @param {Answer} answer
     * @param {RequestOptions} [options]
     * @returns {Stored<T>}
     */
    #recordOf(answer, options) {
        const { value, headers } = answer;
        if (typeof value?.id === "string") {
            const path = `/api/${this.#name}/${encodeURIComponent(value.id)}`;
            Collection.#reads.set(value, { path, tag: versionTag(headers), values: { ...value } });
        }
        return resultOfWrite(this.#client, answer, value, options);
    }
}

/**
 * The `ETag` of a record, as `If-Match` takes it. A proxy that compresses may have made it weak.
 * @param {Headers} headers
 */
function versionTag(headers) {
    return /^(?:W\/)?("[\da-f]+")$/.exec(headers.get("ETag") ?? "")?.[1] ?? null;
}

/**
 * Returns `result`, or throws it within an error if the answer tells of a missed write concern.
 * @template R
 * @param {Client} client
 * @param {Answer} answer
 * @param {R} result
 * @param {RequestOptions} [options]
 */
function resultOfWrite(client, { status, headers }, result, options) {
    if (status !== 202 || (options?.allowMissedConcern ?? client.allowMissedConcern)) return result;
    const detail = "the write was made, but too few replicas have confirmed it for its write concern";
    throw Object.assign(new ClientError(status, { detail }), {
        isWritten: true, result, replicas: confirmedReplicas(headers),
        isUnconfirmed: true, idempotencyKey: headers.get("Idempotency-Key") ?? undefined,
    });
}

/**
 * Judges a 404 or a 409 that stands for the success of an earlier attempt. Such an answer keeps its status if the write
 * concern is missed, and only the node knows how many replicas `majority` and `all` need.
 * @param {Client} client
 * @param {number | undefined} replicas
 * @param {RequestOptions} [options]
 */
function mayMissConcern(client, replicas, options) {
    if (replicas === undefined || (options?.allowMissedConcern ?? client.allowMissedConcern)) return false;
    return !(replicas >= Number(options?.query?.w));
}

/** @param {Headers} headers */
function confirmedReplicas(headers) {
    return headers.has("Sync-Replicas") ? Number(headers.get("Sync-Replicas")) : undefined;
}

/**
 * `_expand` has a record or `null` for each expanded field. The row of a view has only its columns.
 * @template T
 * @typedef {T & { id: string, created_at: string, expires_at?: string | null, _expand?: any }} Stored
 */

/** @template T */
export class LiveList {
    /**
     * By id, in the order of `sort`. It never has half a snapshot. Without a connection it keeps the last state.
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
 * Feeds a live list with `sort`, `expand` or `limit`. Only the node knows the order of all types, the caller's rights
 * and the next record behind a limit. So events only tell when to read the list again, and each answer is a snapshot.
 */
class ListReader {
    /** A `rest` follows each read. A check is a read without an event. */
    static #milliseconds = { leastRest: 100, longestRest: 5000, firstCheck: 1000, poll: 2000, longestCheck: 30_000 };
    #control = new AbortController();
    /** Is aborted when a read is due. */
    #alarm = new AbortController();
    /**
     * What has been read since the stream was ready; `undefined` without a stream.
     * @type {{ references: ReferenceWatch, since: number, text?: string, tag?: string | null } | undefined}
     */
    #session;
    #client;
    #path;
    #options;
    #emit;

    /** @param {[string, unknown]} parameter */
    static isBeyondStreams([name, value]) {
        return /^_?(sort|expand|limit)$/.test(name) && value !== undefined && value !== null;
    }

    /**
     * @param {Client} client
     * @param {string} name
     * @param {RequestOptions} options
     * @param {(name: string, data?: any) => void} emit
     */
    constructor(client, name, options, emit) {
        const { signal } = this.#control;
        const { headers, parse } = options;
        this.#client = client;
        this.#path = `/api/${name}?${QueryText.of(`/api/${name}`, true, options)}`;
        this.#options = { headers, parse, signal };
        this.#emit = emit;
        const conditions = QueryText.entries(options.query).filter((entry) => !ListReader.isBeyondStreams(entry));
        const wake = () => this.#alarm.abort();
        followChanges(client, name, { headers, signal, query: Object.fromEntries(conditions) }, (event, data) => {
            if (event === "error" || event === "ready") this.#endSession();
            if (event === "error") return emit(event, data);
            this.#session ??= { references: new ReferenceWatch(client, name, headers, wake), since: performance.now() };
            wake();
        });
        this.#run();
    }

    close() {
        this.#control.abort();
        this.#alarm.abort();
        this.#endSession();
    }

    #endSession() {
        this.#session?.references.close();
        this.#session = undefined;
    }

    /** Checks go on with all streams open, since a balancer may give a read to a node that lacks the event's write. */
    async #run() {
        const { leastRest, longestRest, firstCheck, poll, longestCheck } = ListReader.#milliseconds;
        const { signal } = this.#control;
        for (let check = firstCheck, rest = leastRest; !signal.aborted; await delayUnlessAborted(rest, signal)) {
            await delayUnlessAborted(this.#session?.references.isComplete ? check : Math.min(check, poll),
                this.#alarm.signal);
            const isCheck = !this.#alarm.signal.aborted;
            check = isCheck ? Math.min(2 * check, longestCheck) : firstCheck;
            this.#alarm = new AbortController();
            const start = performance.now();
            try {
                await this.#read(isCheck ? this.#session?.tag : undefined);
                // Steady writes must not keep the node busy with one long list.
                rest = Math.min(leastRest + 4 * (performance.now() - start), longestRest);
            } catch (error) {
                if (signal.aborted) return;
                if (this.#session) this.#session.text = undefined;
                this.#emit("error", error);
                this.#alarm.abort();
                rest = Math.max(Math.min(2 * rest, longestRest), askedPause(error));
            }
        }
    }

    /** @param {string | null} [tag] Of the last answer. */
    async #read(tag) {
        const session = this.#session;
        if (!session) return;
        const { references, since } = session;
        const { headers, signal, parse = ExactJSON.parse } = this.#options;
        references.hold();
        const answer = await this.#client.request("GET", this.#path, backgroundOptions({
            headers: { ...headers, ...(tag && { "If-None-Match": tag }) }, signal, cache: "no-store", parse: String,
        })).catch((error) => {
            if (error?.status !== 304) throw error;
        });
        if (session !== this.#session) return;
        if (answer) session.tag = answer.headers.get("ETag");
        if (answer && answer.value !== session.text) {
            const records = parse(session.text = answer.value);
            references.take(records);
            this.#emit("reset");
            for (const record of records) this.#emit("created", { record });
            this.#emit("ready");
        }
        references.release();
        // A search box makes a list for each letter. Such a list ends before it costs further requests.
        if (performance.now() - since >= ListReader.#milliseconds.firstCheck) references.open();
    }
}

/** Tells when a record has changed that a list refers to. It reads no record of the referenced collections. */
class ReferenceWatch {
    static #maximumHeldCount = 1000;
    #control = new AbortController();
    /**
     * For each expanded field: the `ids` that matter, and the values that have found no record.
     * @type {Map<string, { ids: Set<unknown>, missing: Set<unknown> }>}
     */
    #fields = new Map();
    /**
     * The fields whose stream is ready; `undefined` before `open`.
     * @type {Set<string> | undefined}
     */
    #followed;
    /** @type {{ fields: string[], record: any }[] | undefined} */
    #held;
    #client;
    #name;
    #options;
    #onChange;

    /**
     * @param {Client} client
     * @param {string} name The list's collection.
     * @param {RequestOptions["headers"]} headers
     * @param {() => void} onChange
     */
    constructor(client, name, headers, onChange) {
        this.#client = client;
        this.#name = name;
        this.#options = { headers, signal: this.#control.signal, [spareStream]: true };
        this.#onChange = onChange;
    }

    /** `false` with a view, with a collection that the caller may not read, or without a free connection. */
    get isComplete() {
        return [...this.#fields.keys()].every((field) => this.#followed?.has(field));
    }

    /** Opens one stream for each referenced collection, unless that has been done. */
    async open() {
        if (this.#followed || this.#fields.size === 0) return;
        const followed = this.#followed = new Set();
        const expanded = [...this.#fields.keys()];
        const declarations = await readableDeclarations(this.#client, this.#options).catch(() => new Map());
        const rules = declarations.get(this.#name)?.fields;
        for (const { name, view } of declarations.values()) {
            const fields = expanded.filter((field) => rules?.[field]?.references === name);
            if (view || fields.length === 0) continue;
            followChanges(this.#client, name, this.#options, (event, { record }) => {
                if (record) return this.#judge(fields, record);
                if (event === "error" && !followed.has(fields[0])) return;
                for (const field of fields) followed[event === "ready" ? "add" : "delete"](field);
                this.#onChange();
            });
        }
    }

    close() {
        this.#control.abort();
    }

    /** Keeps changes until `release`, since the answer that is under way may refer to other records. */
    hold() {
        this.#held = [];
    }

    release() {
        const held = this.#held ?? [];
        this.#held = undefined;
        for (const { fields, record } of held) this.#judge(fields, record);
    }

    /** @param {any[]} records */
    take(records) {
        this.#fields = new Map(Object.keys(records[0]?._expand ?? {}).map((field) => {
            const referring = records.filter((record) => record[field] !== null);
            const ids = referring.flatMap((record) => [record[field], record._expand[field]?.id]);
            const missing = referring.filter((record) => !record._expand[field]).map((record) => record[field]);
            return [field, { ids: new Set(ids.map(comparableID)), missing: new Set(missing.map(comparableID)) }];
        }));
    }

    /**
     * Any value of the record counts as its key. A false match costs one read.
     * @param {string[]} fields
     * @param {any} record
     */
    #judge(fields, record) {
        if (this.#held && this.#held.length < ReferenceWatch.#maximumHeldCount) {
            this.#held.push({ fields, record });
            return;
        }
        const isReferredTo = fields.flatMap((field) => this.#fields.get(field) ?? []).some(({ ids, missing }) =>
            ids.has(comparableID(record.id)) || Object.values(record).some((key) => missing.has(comparableID(key))));
        if (isReferredTo || this.#held) this.#onChange();
    }
}

/**
 * Is equal for an integer and its digits, however `parse` has read the integer.
 * @param {unknown} value
 */
function comparableID(value) {
    const text = typeof value === "object" ? ExactJSON.stringify(value) : String(value);
    return Number(text) || text;
}

/**
 * Follows a collection without snapshots, until `options.signal` ends that. Changes may be missing before each `ready`.
 * @param {Client} client
 * @param {string} name
 * @param {RequestOptions & { signal: AbortSignal }} options
 * @param {(name: string, data: any) => void} receive
 */
function followChanges(client, name, options, receive) {
    if (options.signal.aborted) return;
    /** @returns {{ close(): void }} */
    const connect = () => client.events(`/events/${name}`, { ...options, resumes: false }, (event, data) => {
        if (event !== "reset") return receive(event, data);
        // The whole collection would follow.
        stream.close();
        stream = connect();
    });
    let stream = connect();
    options.signal.addEventListener("abort", () => stream.close());
}

/**
 * By name. Empty if the caller may read none.
 * @param {Client} client
 * @param {RequestOptions} [options]
 * @returns {Promise<Map<string, Declaration>>}
 */
async function readableDeclarations(client, options = {}) {
    const { headers, signal } = options;
    const all = await client.request("GET", "/api", backgroundOptions({ headers, signal })).then(
        ({ value }) => value, (error) => (error?.status < 500 ? [] : Promise.reject(error)));
    return new Map(Array.isArray(all) ? all.map((declaration) => [declaration.name, declaration]) : []);
}

/**
 * @param {RequestOptions} options
 * @returns {RequestOptions}
 */
function backgroundOptions(options) {
    return Object.assign({ [inBackground]: true }, options);
}

/** JSON in which each integer beyond 2^53 is a `BigInt`. Node.js 18 shows no reviver the digits of a number. */
export class ExactJSON {
    static #stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
    static #largeNumber = /(?:^|[:,[])\s*-?(?:\d{16}|[\d.]+[eE])/;
    static #maximumDoubleCount = 10_000;
    /**
     * The large whole numbers that were read as doubles, such as `1e+20`. They have not been rounded.
     * @type {Set<number>}
     */
    static #doubles = new Set();

    /**
     * @param {string} text
     * @returns {any}
     */
    static parse(text) {
        if (!ExactJSON.#largeNumber.test(text)) return JSON.parse(text);
        const mark = randomDigits(16);
        const marked = text.replace(ExactJSON.#stringOrNumber, (token) => {
            if (token[0] === '"' || !(Math.abs(Number(token)) > Number.MAX_SAFE_INTEGER)) return token;
            if (/^-?[1-9]\d*$/.test(token)) return `"${mark}${token}"`;
            ExactJSON.#noteDouble(token);
            return token;
        });
        return JSON.parse(marked, (_, value) =>
            (typeof value === "string" && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value));
    }

    /**
     * Writes a `BigInt` as its digits, and a larger `number` than 2^53 with an exponent. So `parse` gives the same types.
     * Throws for `NaN`, an infinite number and an invalid date, which JSON would turn into `null`.
     * @param {unknown} value
     */
    static stringify(value) {
        let mark = "";
        const text = JSON.stringify(value, function (name, shown) {
            const given = this[name] instanceof Date && shown === null ? this[name] : shown;
            if ((typeof given === "number" || given instanceof Number || given instanceof Date) && !Number.isFinite(Number(given))) {
                throw new TypeError(`${name || "value"}: JSON cannot hold ${given}; write null to clear a value`);
            }
            // A program may have given `BigInt` a `toJSON`.
            const digits = typeof this[name] === "bigint" ? String(this[name]) : typeof shown === "bigint" ? String(shown)
                : mayBeRounded(shown) && shown.toExponential();
            return digits ? (mark ||= randomDigits(16)) + digits : shown;
        });
        return mark ? text.replace(new RegExp(`"${mark}([^"]+)"`, "g"), "$1") : text;
    }

    /**
     * Whether `parse` has lately read this number as a double.
     * @param {number} number
     */
    static wasRead(number) {
        return ExactJSON.#doubles.has(number);
    }

    /** @param {string} token */
    static #noteDouble(token) {
        const [read, kept] = [token, Number(token).toExponential()]
            .map((text) => text.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, ""));
        if (read !== kept || !mayBeRounded(Number(token))) return;
        if (ExactJSON.#doubles.size >= ExactJSON.#maximumDoubleCount) ExactJSON.#doubles.clear();
        ExactJSON.#doubles.add(Number(token));
    }
}

/**
 * Whether a value is a number that may stand for another integer. From 1e21 on, JSON has an exponent in place of the
 * digits, and no field of integers takes it.
 * @param {unknown} value
 * @returns {value is number}
 */
function mayBeRounded(value) {
    const size = typeof value === "number" ? Math.abs(value) : 0;
    return size > Number.MAX_SAFE_INTEGER && size < 1e21;
}

/**
 * The numbers at any depth of a value that may be rounded.
 * @param {unknown} value
 * @returns {number[]}
 */
function largeNumbersIn(value) {
    if (mayBeRounded(value)) return [value];
    // The properties of an object with `toJSON` are not what is sent, and may form a cycle.
    const shown = /** @type {any} */ (value)?.toJSON?.() ?? value;
    return typeof shown === "object" && shown ? Object.values(shown).flatMap(largeNumbersIn) : [];
}

/**
 * @param {string} name
 * @param {number} number
 */
function roundedInteger(name, number) {
    return new TypeError(`${name}: ${number} is beyond 2^53 and may have been rounded; give it as a BigInt`);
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
    const name = parts.name ?? randomDigits(16);
    if (!/^[^:]+$/.test(name)) throw new TypeError(`expected a name without a colon, found "${name}"`);
    return [owner, team?.replace(/[%:]/g, encodeURIComponent), name].filter((part) => part !== undefined).join(":");
}

/** The milliseconds and the counter of 12 bits in the last idempotency key. */
let lastKeyTick = 0n;

/**
 * A UUID of version 7 (RFC 9562) that sorts after the earlier ones. A node makes the ids of new records from the key, so
 * they ascend too.
 */
export function newIdempotencyKey() {
    const key = ascendingUUID();
    KeyLog.note(key, undefined);
    return key;
}

function ascendingUUID() {
    const now = BigInt(Date.now()) << 12n;
    lastKeyTick = now > lastKeyTick ? now : lastKeyTick + 1n;
    const [tick, random] = [lastKeyTick.toString(16).padStart(15, "0"), randomDigits(8)];
    const variant = "89ab"[parseInt(random[0], 16) % 4];
    return `${tick.slice(0, 8)}-${tick.slice(8, 12)}-7${tick.slice(12)}-${variant}${random.slice(1, 4)}-${random.slice(4)}`;
}

/** Knows when the keys of this page or process were first sent. */
class KeyLog {
    static #maximumCount = 100_000;
    /**
     * `undefined` for a key that is made, but not sent.
     * @type {Map<string, Moment | undefined>}
     */
    static #sentAt = new Map();

    /**
     * @param {string} key
     * @param {Moment | undefined} sentAt
     */
    static note(key, sentAt) {
        this.#sentAt.set(key, sentAt);
        if (this.#sentAt.size <= this.#maximumCount) return;
        this.#sentAt = new Map([...this.#sentAt].slice(this.#maximumCount / 2));
    }

    /**
     * The earliest time at which a key may have been sent. An unknown UUID of version 7 may have been sent as soon as it
     * was made. Any other unknown key counts as new.
     * @param {string} key
     * @returns {Moment | undefined}
     */
    static sentAt(key) {
        if (this.#sentAt.has(key)) return this.#sentAt.get(key);
        const digits = /^([\da-f]{8})-([\da-f]{4})-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i.exec(key);
        const time = digits && parseInt(digits[1] + digits[2], 16);
        return time === null ? undefined : { device: time, node: time };
    }
}

/**
 * Hexadecimal. `crypto.randomUUID` needs TLS, and Node.js 18 has no global `crypto`.
 * @param {number} byteCount
 */
function randomDigits(byteCount) {
    const bytes = new Uint8Array(byteCount);
    return Array.from(globalThis.crypto?.getRandomValues(bytes) ?? bytes.map(() => Math.random() * 256),
        (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/**
 * @param {Headers} headers
 * @returns {string[]}
 */
function missingReplicas(headers) {
    return (headers.get("Sync-Missing") ?? "").split(/, */).filter(Boolean).map(decodeURIComponent);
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
     * @param {Query | null | undefined} query
     */
    static entries(query) {
        if (query === undefined || query === null) return [];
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

/** @typedef {{ url(): string, giveUp(): void, isSpare: boolean }} SeatClaim A stream's claim to a connection. */

/**
 * Keeps a connection free for requests. Without TLS a browser speaks HTTP/1.1, and has six connections to a node for
 * all of its pages. So the pages of an origin tell each other of their streams, and each computes the same five that
 * may connect: those of the visible pages that were used last. Spare streams come after all others. Web Locks would be
 * simpler, but need TLS.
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
    /** @type {Map<number, { id: number, rank: number, nodes: string[], spares?: string[], owesAnswer?: boolean }>} */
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
        const place = [...this.#claims].filter(({ isSpare }) => isSpare === claim.isSpare).indexOf(claim);
        const own = this.#ownPage;
        const kind = claim.isSpare ? "spares" : "nodes";
        const nodes = own[kind];
        if (!nodes[place]?.startsWith("http:")) return false;
        const others = [...this.#otherPages.values()];
        const ahead = others.filter((page) => (page.rank - own.rank || page.id - own.id) > 0)
            .flatMap((page) => page[kind] ?? []).concat(nodes.slice(0, place));
        if (claim.isSpare) ahead.push(...[own, ...others].flatMap((page) => page.nodes));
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
        const [nodes, spares] = [false, true].map((isSpare) =>
            [...this.#claims].filter((claim) => claim.isSpare === isSpare).map((claim) => originOfNode(claim.url())));
        return { id: this.#id, rank: globalThis.document?.hidden ? 0 : this.#usedAt, nodes, spares };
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

/** @param {string} url */
function keysIgnored(url) {
    return Object.assign(new ClientError(), { message: `${url} does not pass the header Idempotency-Key` });
}

/**
 * Has the status 503 also after a 410 or a 422, since the same request can succeed when it is sent again.
 * @param {ClientError | undefined} cause
 */
function staleNodes(cause) {
    const detail = "no reachable node has this client's last writes; the next request goes on without them";
    return Object.assign(new ClientError(503, { detail }, cause), { isStale: true });
}

/** Has no status, so a queue that drops refused writes keeps this one. */
function keyExpired() {
    const message = "the write was not sent again, since the nodes may have forgotten its key; check whether it has taken place";
    return Object.assign(new ClientError(), { message, isKeyExpired: true, isUnconfirmed: true });
}

/** What all attempts of a request share. */
class PreparedRequest {
    /** Records, batches and undos. */
    static #pathsWithKeys = /^\/api\/([a-z]|_batch\/?(\?|$))/;
    /** An attempt of this write may have taken place. */
    isUnconfirmed = false;
    /** An attempt may have written at a URL that loses keys. */
    #mayHaveLostKey = false;
    /**
     * The last event of a stream, and the token that it was read with.
     * @type {{ id: string, token?: string } | undefined}
     */
    resumption;
    /**
     * When the key may first have been sent, by this call or an earlier one.
     * @type {Moment | undefined}
     */
    sentAt;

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
        this.body = ExactJSON.stringify(options.body);
        this.largeNumbers = PreparedRequest.#largeNumbers(path, this.isRead ? options.query : options.body);
        this.headers = new Headers({ ...(this.body && { "Content-Type": "application/json" }), ...options.headers });
        // A second attempt would count an increment again, and would fail a condition that the first has met.
        this.isRepeatable = this.isRead || (["PUT", "PATCH", "DELETE"].includes(this.method)
            && !this.body?.includes('"$add":') && !this.headers.has("If-Match") && !this.headers.has("If-None-Match"));
        if (options.latest && !this.isRead) throw new TypeError("latest: only a read takes this option");
        if (options.latest) this.headers.set("Sync-Token", "latest");
        this.isLatest = this.isRead && this.headers.get("Sync-Token") === "latest";

        const takesKey = !this.isRead && PreparedRequest.#pathsWithKeys.test(path);
        if (options.idempotencyKey !== undefined) {
            if (!takesKey) throw new TypeError("idempotencyKey: only a write of records takes a key");
            if (typeof options.idempotencyKey !== "string" || !/^[!-~]([ -~]{0,253}[!-~])?$/.test(options.idempotencyKey)) {
                throw new TypeError("idempotencyKey: expected 1 to 255 characters of printable ASCII, with no space at an end");
            }
        }
        const givenKey = takesKey ? options.idempotencyKey ?? this.headers.get("Idempotency-Key") : null;
        if (takesKey) this.headers.delete("Idempotency-Key");
        // Without a key, even the repeat of an assignment would overwrite what others have written since its first try.
        this.isKeyAdded = takesKey && !givenKey;
        this.key = this.isKeyAdded ? ascendingUUID() : givenKey ?? undefined;
        if (options.sentAt !== undefined && !(givenKey && Number.isFinite(options.sentAt?.device))) {
            throw new TypeError("sentAt: expected the result of client.now(), beside an idempotencyKey");
        }
        if (givenKey) this.sentAt = options.sentAt ?? KeyLog.sentAt(givenKey);
    }

    /**
     * The numbers of a body or a query that may be rounded integers, each with its collection and field.
     * @param {string} path
     * @param {any} values
     * @returns {{ collection: string, field: string, number: number }[]}
     */
    static #largeNumbers(path, values) {
        const collection = path.split(/[/?]/)[2];
        if (collection === "_batch" && Array.isArray(values?.requests)) {
            return values.requests.flatMap((/** @type {any} */ one) => this.#largeNumbers(String(one?.url), one?.body));
        }
        return Object.entries(values?.toJSON?.() ?? values ?? {}).flatMap(([name, value]) =>
            largeNumbersIn(value).map((number) => ({ collection, field: name.split(":")[0], number })));
    }

    /**
     * Call this before each attempt. Throws if the receipt of the key may be gone. Either clock may have stood still, so
     * the greater age counts. A time that is ahead of both clocks tells no age.
     * @param {Moment} now
     */
    checkAgeOfKey(now) {
        const { device, node } = this.sentAt ??= now;
        const age = Math.max(now.device - device, node && now.node ? now.node - node : -Infinity);
        const { life, margin } = receiptMilliseconds;
        if (age > life - margin || age < -margin) throw keyExpired();
    }

    /** Lets a later call with this key know its age. */
    logKey() {
        if (this.key && this.sentAt) KeyLog.note(this.key, this.sentAt);
    }

    /** The next attempt may be a repeat that only the key makes safe. So is each write with a key of the caller. */
    get needsKey() {
        return this.options.idempotencyKey !== undefined || (this.isUnconfirmed && !this.isRepeatable);
    }

    /** No attempt may have written without the key. */
    get isCoveredByKey() {
        return Boolean(this.key) && !this.#mayHaveLostKey;
    }

    /** @param {boolean} losesKeys */
    noteUnconfirmed(losesKeys) {
        this.isUnconfirmed = !this.isRead;
        this.#mayHaveLostKey ||= losesKeys;
    }

    /**
     * Adds to an error what the attempts may have done.
     * @param {ClientError} error
     */
    failure(error) {
        error.isUnconfirmed = this.isUnconfirmed;
        error.idempotencyKey = this.isUnconfirmed && this.isCoveredByKey ? this.key : undefined;
        return error;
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
    async open({ method, target, body, options, resumption, key, headers: own }, syncToken) {
        const headers = new Headers(own);
        if (key) headers.set("Idempotency-Key", key);
        if (this.token && !headers.has("Authorization")) headers.set("Authorization", `Bearer ${this.token}`);
        if (syncToken) headers.set("Sync-Token", syncToken);
        // Another token may open other records, so its stream begins anew.
        if (resumption && resumption.token === this.token) headers.set("Last-Event-ID", resumption.id);
        if (this.#signal?.aborted) throw this.#signal.reason;
        this.#signal?.addEventListener("abort", this.close);
        // With `no-store`, Chromium repeats the preflight of each request to another origin. A node lets no cache use
        // an answer without asking, so the default is never stale.
        const cache = options.cache ?? (isCrossOrigin(this.url) ? "default" : "no-store");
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

/** @param {string} url */
function isCrossOrigin(url) {
    return Boolean(globalThis.location) && originOfNode(url) !== location.origin;
}

/**
 * @param {string} url
 * @param {unknown} error
 */
function mayBeRefusedByCORS(url, error) {
    return error instanceof ClientError && error.cause instanceof TypeError && isCrossOrigin(url);
}

/**
 * Whether a write's success is the page of a proxy or a login, or a list: a 301 or a 302 turns a POST into a GET.
 * @param {Response} response
 * @param {string} text
 */
function isDiverted({ headers, redirected }, text) {
    return (text !== "" && headers.get("Content-Type")?.includes("html")) || (redirected && text.startsWith("["));
}

/**
 * The milliseconds that a 429 asks to wait, or 0.
 * @param {unknown} error
 */
function askedPause(error) {
    const seconds = error instanceof ClientError && error.status === 429 ? error.retryAfter ?? 0 : 0;
    return Math.min(1000 * seconds, reconnectMilliseconds.longestAsked);
}

/**
 * Throws unless the login gives a token, or none. An error page in place of a token could not be sent, so no
 * 401 would ever replace it.
 * @param {() => string | Promise<string>} login
 */
async function tokenOfLogin(login) {
    const token = await login() || "";
    if (typeof token === "string" && /^(?![<{])[!-~]*$/.test(token.trim())) return token.trim();
    throw new Error("the answer of the login is no token");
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
        return ExactJSON.parse(text) ?? undefined;
    } catch {
        return undefined;
    }
}

/**
 * The caller has used up its keys for the day on this node.
 * @param {ClientError} error
 */
function isAboutKeyLimit({ status, problem }) {
    return status === 429 && /\bIdempotency-Key\b/i.test(problem?.detail ?? "");
}

/**
 * Another node would say the same. A query that is too slow would hold up the lists of each node in turn.
 * @param {ClientError} error
 */
function isRefusal({ status, problem }) {
    return (status !== undefined && status < 500) || /^the query took too long/.test(problem?.detail ?? "");
}

/**
 * A node judges the sync token before it writes anything.
 * @param {ClientError} error
 */
function isAboutSyncToken({ status, problem }) {
    if (status === 422) return problem?.errors?.[0]?.location === "header.Sync-Token";
    return (status === 410 || status === 503) && /\bthe Sync-Token\b/.test(problem?.detail ?? "");
}
