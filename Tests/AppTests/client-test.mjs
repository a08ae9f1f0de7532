// The JavaScript client against servers that fail on purpose. Run by PageScriptTests, or: node client-test.mjs
// test_client.py, test_shop.py and test_proxy.py in Tests/Acceptance run it against real nodes.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";

// Node.js takes a file in `.js` for a module only beside a package.json.
const source = readFileSync(new URL("../../Sources/Web/client/client.js", import.meta.url));
const { Client, ExactJSON, newIdempotencyKey, newRecordID } =
    await import(`data:text/javascript;base64,${source.toString("base64")}`);

const json = (status, value, headers = {}) => (response) => {
    response.writeHead(status, { "Content-Type": "application/json", ...headers }).end(JSON.stringify(value));
};
const ok = json(200, { id: "a" });
const broken = (response) => response.destroy();
const silent = () => {};
const badGateway = (response) => response.writeHead(502).end("<h1>Bad Gateway</h1>");
const behind = json(503, { detail: "this node does not have the writes of the Sync-Token yet" });
const event = (name, value, id) => `${id ? `id: ${id}\n` : ""}event: ${name}\ndata: ${JSON.stringify(value ?? {})}\n\n`;
const snapshot = (...ids) => event("reset", {}, "snapshot")
    + ids.map((id) => event("created", { record: { id } })).join("");

const declarations = json(200, [
    { name: "c", fields: { like: { references: "likes" } } }, { name: "likes", key: ["article"] },
    { name: "n", fields: { serial: { type: "integer" }, mass: { type: "number" }, tree: { type: "json" } } },
    { name: "notes", owner: "by", access: { read: ["owner"] } }, { name: "cards", team: {}, access: { read: ["team"] } },
    { name: "posts", owner: "by", access: { read: ["public"] } },
]);

/**
 * A node that is ready, and has the `declarations`. It gives the `answers` in turn, and repeats the last. Unless
 * `takesKeys` says so, it echoes no key, as behind a proxy that drops the header.
 */
async function node(context, ...answers) {
    const one = { requests: [], takesKeys: () => false, clock: Date.now };
    const server = createServer((request, response) => {
        response.setHeader("Date", new Date(one.clock()).toUTCString());
        if (request.url === "/health/ready") return ok(response);
        if (request.url === "/api") return declarations(response);
        let body = "";
        request.on("data", (piece) => body += piece).on("end", () => {
            const key = request.headers["idempotency-key"];
            if (key && one.takesKeys()) response.setHeader("Idempotency-Key", key);
            one.requests.push({ line: `${request.method} ${request.url}`, ...request.headers, body, response });
            answers[Math.min(one.requests.length, answers.length) - 1](response);
        });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const kill = () => {
        server.close();
        server.closeAllConnections();
    };
    context.after(kill);
    return Object.assign(one, { url: `http://127.0.0.1:${server.address().port}`, kill });
}

const keyedNode = async (context, ...answers) => Object.assign(await node(context, ...answers), { takesKeys: () => true });
const stream = (text) => (response) => response.writeHead(200, { "Content-Type": "text/event-stream" }).write(text);
const clientOf = (nodes, options) => new Client(nodes.map(({ url }) => url), options);
/** A client that has seen the first node lose a key. That node's first answer must be a success. */
async function warnedClientOf(nodes) {
    const client = clientOf(nodes);
    await client.batch([]);
    return client;
}
const sent = ({ requests }, header) => requests.map((request) => request[header]);

async function until(holds) {
    for (const end = Date.now() + 20_000; !holds(); await new Promise((resolve) => setTimeout(resolve, 5))) {
        assert.ok(Date.now() < end, `never true: ${holds}`);
    }
}

/** A live list, and the ids that it had at each call of `onChange`. */
function follow(context, client) {
    const shown = [];
    const list = client.collection("c").live({}, ({ records }) => shown.push([...records.keys()].join("")));
    context.after(() => list.close());
    return { list, shown };
}

test("ids and parameters stay text, and a page has its cursor and its count", async (context) => {
    const page = json(200, [], { "Link": '</api/c?limit=1&cursor=a%2Bb>; rel="next"', "X-Total-Count": "0" });
    const one = await node(context, page, ok);
    const records = new Client(`${one.url}/`).collection("c");
    assert.deepEqual(await records.page({ kind: ["a&b", "c"], cursor: undefined, limit: 1 }),
        { records: [], next: "a+b", total: 0 });
    await records.get("a/b?c");
    for (const id of ["", ".", "..", undefined]) await assert.rejects(records.delete(id), TypeError);
    assert.deepEqual(sent(one, "line"), ["GET /api/c?kind=a%26b&kind=c&limit=1", "GET /api/c/a%2Fb%3Fc"]);
});

test("a read moves on after any failure, and the client stays at the node that answers", async (context) => {
    const half = (response) => response.writeHead(200).write("[", () => response.destroy());
    const nodes = await Promise.all([broken, half, badGateway, silent, ok].map((answer) => node(context, answer)));
    const client = clientOf(nodes, { timeout: 1500 });
    for (const _ of [1, 2]) assert.deepEqual(await client.collection("c").get("a"), { id: "a" });
    assert.deepEqual(nodes.map(({ requests }) => requests.length), [1, 1, 1, 1, 2]);
});

test("a refusal is final, and names its fault", async (context) => {
    const errors = [{ location: "body.price", message: "expected integer" }];
    const nodes = [await node(context, json(422, { errors })), await node(context, ok)];
    await assert.rejects(clientOf(nodes).collection("c").put("a", {}),
        { status: 422, message: "body.price: expected integer", isUnconfirmed: false });
    assert.equal(nodes[1].requests.length, 0);
});

test("without keys, a write that may have arrived is repeated only if that changes nothing", async (context) => {
    const writes = [
        [1, (client) => client.collection("c").put("a", { stock: 1 })],
        [1, (client) => client.collection("c").patch("a", { name: '"$add":' })],
        [1, (client) => client.collection("c").delete("a")],
        [0, (client) => client.collection("c").patch("a", { stock: { $add: 1 } })],
        [0, (client) => client.request("patch", "/api/c/a", { body: { stock: { $add: 1 } } })],
        [0, (client) => client.collection("c").put("a", {}, { headers: { "if-match": '"1"' } })],
        [0, (client) => client.collection("c").create({ id: "a" })],
        [0, (client) => client.collection("c").create({})],
        [0, (client) => client.collection("likes").create({ article: "a", votes: { $add: 1 } })],
        [0, (client) => client.batch([{ method: "DELETE", url: "/api/c/a" }])],
    ];
    for (const failure of [broken, badGateway, json(503, { detail: "the node cannot read or write its disk" })]) {
        for (const [repeats, write] of writes) {
            const nodes = [await node(context, ok, failure), await node(context, ok)];
            const client = await warnedClientOf(nodes);
            if (repeats) await write(client);
            else await assert.rejects(write(client), { isUnconfirmed: true, idempotencyKey: undefined });
            assert.deepEqual(nodes.map(({ requests }) => requests.length), [2, repeats], String(write));
        }
    }
});

test("a new todo goes around a dead node, and the next one around a full disk", async (context) => {
    const nodes = [await node(context, ok), await node(context, json(507, {})), await node(context, ok)];
    nodes[0].kill();
    const client = clientOf(nodes);
    await assert.rejects(client.request("POST", "/todos"), { status: 507 });
    await client.request("POST", "/todos");
    assert.deepEqual(nodes.map(({ requests }) => requests.length), [0, 1, 1]);
});

test("a 404 is a success only for a repeated delete", async (context) => {
    const records = clientOf([await node(context, broken), await node(context, json(404, {}))]).collection("c");
    await records.delete("a");
    await assert.rejects(records.delete("a"), { status: 404, isUnconfirmed: false });
});

test("a repeated delete fails if its 404 may be a refusal", async (context) => {
    const missing = json(404, {});
    const after = async (read) => clientOf([await node(context, broken), await node(context, missing, read)]);
    const refusal = { status: 404, isUnconfirmed: true };
    for (const [name, read] of [["posts", ok], ["posts", broken], ["notes", missing], ["cards", missing], ["typo", missing]]) {
        await assert.rejects((await after(read)).collection(name).delete("a"), refusal, name);
    }
    await assert.rejects((await after(ok)).request("DELETE", "/api/posts/a"), refusal);
    await (await after(missing)).collection("posts").delete("a");
    await (await after(missing)).request("DELETE", "/todos/by-extern-id/a");
});

test("a write fails if a proxy leads it to a page, or makes a read of it", async (context) => {
    const redirect = (status) => json(status, {}, { Location: "/elsewhere" });
    const login = (response) => response.writeHead(200, { "Content-Type": "text/html" }).end("<h1>Log in</h1>");
    const behindProxy = async (...answers) => clientOf([await node(context, ...answers)]).collection("c");
    await assert.rejects((await behindProxy(redirect(302), login)).delete("a"), /elsewhere/);
    await assert.rejects((await behindProxy(redirect(301), json(200, []))).create({}), /elsewhere/);
    assert.deepEqual(await (await behindProxy(redirect(308), ok)).create({}), { id: "a" });
});

/** A sorted live list. Its node's streams are ready at once, and its reads get the `answers` in turn. */
async function followSorted(context, ...answers) {
    const to = (path) => one.requests.filter(({ line }) => line.startsWith(`GET ${path}`));
    const one = await node(context, (response) => (response.req.url.startsWith("/events/") ? stream(event("ready", {}, "1"))
        : answers[Math.min(to("/api/c").length, answers.length) - 1])(response));
    const shown = [];
    const list = clientOf([one]).collection("c").live({ q: "x", sort: "-n", expand: "like" },
        ({ records, error }) => shown.push(error?.status ?? [...records.keys()].join("")));
    context.after(() => list.close());
    return { list, shown, to };
}

test("a sorted live list outlasts a failed read, and a read from a node that is behind", async (context) => {
    const old = json(200, [{ id: "a" }], { ETag: '"1"' });
    const { list, shown, to } = await followSorted(context, old, json(503, {}), old, json(200, [{ id: "b" }, { id: "a" }]));
    await until(() => shown.length > 0);
    assert.deepEqual(to("/events").map(({ line }) => line), ["GET /events/c?q=x"]);
    to("/events")[0].response.write(event("created", { record: { id: "b" } }));
    await until(() => list.records.has("b"));
    assert.deepEqual(shown, ["a", 503, "a", "ba"]);
});

test("a live list loads no referenced collection, and reads again for a record that it refers to", async (context) => {
    const { list, to } = await followSorted(context, json(200, [{ id: "a", like: 7, _expand: { like: null } }], { ETag: '"1"' }));
    // A read without an event is conditional.
    const readCount = () => to("/api/c").filter((request) => !request["if-none-match"]).length;
    const send = (text) => to("/events/likes").at(-1).response.write(text);
    await until(() => readCount() === 2);
    send(event("created", { record: { id: "other", article: 8 } }));
    await until(() => to("/api/c").at(-1)["if-none-match"]);
    assert.equal(readCount(), 2);
    for (const text of [{ id: "7" }, { id: "k", article: 7 }].map((record) => event("created", { record })).concat(snapshot())) {
        const before = readCount();
        send(text);
        await until(() => readCount() > before);
    }
    assert.deepEqual(to("/events/likes").map((request) => [request.line, request["last-event-id"]]),
        Array(2).fill(["GET /events/likes", undefined]));
    list.close();
    await until(() => to("/events").every(({ response }) => response.destroyed));
});

test("an abort ends a request, and tries no other node", async (context) => {
    const control = new AbortController();
    const nodes = [await node(context, () => control.abort()), await node(context, ok)];
    await assert.rejects(clientOf(nodes).collection("c").get("a", { signal: control.signal }), { name: "AbortError" });
    assert.equal(nodes[1].requests.length, 0);
});

test("the sync token leads to a node that has the write", async (context) => {
    const written = json(200, {}, { "Sync-Token": "t" });
    const nodes = [await node(context, written, broken), await node(context, behind), await node(context, ok)];
    const records = clientOf(nodes).collection("c");
    await records.put("a", {});
    await records.get("a");
    assert.deepEqual(nodes.map((one) => sent(one, "sync-token")), [[undefined, "t"], ["t"], ["t"]]);
});

const gone = json(410, { detail: "the Sync-Token names a node that has left" });
const refusalsOfTokens = [behind, gone, json(422, { errors: [{ location: "header.Sync-Token" }] })];

test("a sync token that no node can meet fails one request, and the next goes on", async (context) => {
    for (const refusal of refusalsOfTokens) {
        const one = await node(context, refusal, ok);
        const client = Object.assign(clientOf([one]), { syncToken: "t" });
        await assert.rejects(sell(client), { status: 503, isStale: true, isUnconfirmed: false });
        await sell(client);
        assert.deepEqual(sent(one, "sync-token"), ["t", undefined]);
    }
});

test("with allowStale, a sync token that no node can meet is dropped, also for an increment", async (context) => {
    for (const refusal of refusalsOfTokens) {
        for (const [ofClient, ofCall] of [[{ allowStale: true }, {}], [{}, { allowStale: true }]]) {
            const one = await node(context, refusal, ok);
            const client = Object.assign(clientOf([one], ofClient), { syncToken: "t" });
            await sell(client, ofCall);
            assert.deepEqual([sent(one, "sync-token"), client.syncToken], [["t", undefined], undefined]);
        }
    }
});

test("a live list goes on without an unmet sync token, and leaves it for the program's next request", async (context) => {
    const one = await node(context, behind, stream(snapshot() + event("ready")), behind);
    const client = Object.assign(clientOf([one]), { syncToken: "t" });
    const states = [];
    const list = client.collection("c").live({}, ({ error }) => states.push(error?.isStale));
    context.after(() => list.close());
    await until(() => list.isLive);
    await assert.rejects(client.collection("c").get("a"), { isStale: true });
    assert.deepEqual([states[0], sent(one, "sync-token")], [true, ["t", undefined, "t"]]);
});

test("a refused token is renewed once", async (context) => {
    const one = await node(context, json(401, {}), ok, ok, json(401, {}));
    let count = 0;
    const records = clientOf([one], { token: async () => `t${++count}` }).collection("c");
    await records.create({});
    await records.get("a");
    await assert.rejects(records.get("a"), { status: 401 });
    await assert.rejects(clientOf([one], { token: "fixed" }).collection("c").get("a"), { status: 401 });
    assert.deepEqual(sent(one, "authorization"),
        ["t1", "t2", "t2", "t2", "t3", "fixed"].map((token) => `Bearer ${token}`));
});

test("a live list resumes, and never shows half a snapshot", async (context) => {
    const first = await node(context, stream(snapshot("a", "b") + event("ready", {}, "1")), stream(snapshot("x")));
    const second = await node(context, badGateway, stream(snapshot("c") + event("ready", {}, "7")));
    const { list, shown } = follow(context, clientOf([first, second]));
    await until(() => list.isLive);
    const bytes = Buffer.from(`:\n\n${event("left", { record: { id: "a" } }, "2")}`
        + event("created", { record: { id: "日" } }, "3"));
    const [{ response }, within] = [first.requests[0], bytes.indexOf("日") + 1];
    response.write(bytes.subarray(0, within));
    await until(() => !list.records.has("a"));
    response.end(bytes.subarray(within));
    await until(() => first.requests.length === 2);
    first.kill();
    await until(() => list.isLive && list.records.has("c"));
    assert.deepEqual([...new Set(shown)], ["ab", "b", "b日", "c"]);
    assert.deepEqual(sent(first, "last-event-id"), [undefined, "3"]);
});

test("a live list outlasts its token and a failed login, and begins anew with the next token", async (context) => {
    const ready = event("ready", {}, "1");
    const one = await node(context, stream(snapshot("a") + ready), json(401, {}), stream(snapshot("b") + ready));
    const logins = [() => "old", () => Promise.reject(new Error("no login")), () => "new"];
    const { list } = follow(context, clientOf([one], { token: () => logins.shift()() }));
    await until(() => list.isLive);
    one.requests[0].response.end();
    await until(() => list.error?.message === "no login");
    await until(() => list.isLive);
    assert.deepEqual([[...list.records.keys()], list.error], [["b"], undefined]);
    assert.deepEqual(one.requests.map((request) => [request.authorization, request["last-event-id"]]),
        [["Bearer old", undefined], ["Bearer old", "1"], ["Bearer new", undefined]]);
});

test("a live list follows the writes to another node, and ends at its close", async (context) => {
    const ready = event("ready", {}, "1");
    const first = await node(context, stream(snapshot() + ready), json(507, {}));
    const second = await node(context, json(200, {}, { "Sync-Token": "t" }), stream(snapshot("a") + ready));
    const client = clientOf([first, second]);
    const { list } = follow(context, client);
    await until(() => list.isLive);
    await client.collection("c").put("a", {});
    await until(() => list.records.has("a"));
    assert.equal(second.requests[1]["sync-token"], "t");
    list.close();
    await once(second.requests[1].response, "close");
});

test("a query that cannot be sent as it is throws, and reaches no node", async (context) => {
    const one = await node(context, ok);
    const client = clientOf([one]);
    const records = client.collection("c");
    const values = [undefined, [undefined], Array(1), ["a", null], [[]], {}, new Set(), NaN, new Date(NaN)];
    const queries = [
        ...values.flatMap((value) => [{ id: value }, { "id:in": value }, { "id:ne": value }, { group: value }]),
        { "n:lt": null }, { "tags:has": [] }, { q: [] }, { "a:in": ["x,y"], "a:eq": "z" },
        new Map([["id", "a"]]), new URLSearchParams("id=a"), Promise.resolve({}), [], "", 7,
    ];
    for (const query of queries) {
        await assert.rejects(records.list(query), { name: "TypeError", message: /^query/ });
        assert.throws(() => records.live(query, silent).close(), { name: "TypeError", message: /^query/ });
    }
    assert.throws(() => records.live({ snapshot: false }, silent).close(), TypeError);
    await assert.rejects(records.list({}, { query: { id: "a" } }), TypeError);
    for (const completed of [[], null, undefined]) {
        await assert.rejects(client.request("GET", "/todos", { query: { completed } }), TypeError);
    }
    assert.equal(one.requests.length, 0);
});

test("a parameter that is no condition may be missing, or a list of names", async (context) => {
    const one = await node(context, ok);
    const records = clientOf([one]).collection("c");
    await records.list({ q: undefined, cursor: null, expand: [], sort: ["-a", "b"] });
    await records.get("a", { expand: ["x", "y"] });
    await records.put("a", {}, { query: { w: undefined, ttl: "1h" } });
    assert.deepEqual(sent(one, "line").map(decodeURIComponent),
        ["GET /api/c?sort=-a,b", "GET /api/c/a?_expand=x,y", "PUT /api/c/a?ttl=1h"]);
});

test("a login that gives no token is asked again by the next request", async (context) => {
    const one = await node(context, ok);
    const answers = ["<html>\n502\n</html>", "Bad Gateway", '{"error":1}', "日", { token: "t" }, "good\n"];
    const records = clientOf([one], { token: () => answers.shift() }).collection("c");
    while (answers.length > 1) await assert.rejects(records.get("a"), /the login is no token/);
    await records.get("a");
    assert.deepEqual(sent(one, "authorization"), ["Bearer good"]);
});

test("the timeout and a signal end the wait for a login", async (context) => {
    let count = 0;
    const token = () => new Promise(() => count++);
    const records = clientOf([await node(context, ok)], { token, timeout: 20 }).collection("c");
    for (const _ of [1, 2]) await assert.rejects(records.get("a"), /no answer from the login/);
    assert.equal(count, 2);
    const control = new AbortController();
    const request = records.get("a", { signal: control.signal });
    control.abort();
    await assert.rejects(request, { name: "AbortError" });
});

test("the late result of a login serves the requests that wait, and later ones", async (context) => {
    for (const isWaiting of [false, true]) {
        const [one, logins] = [await node(context, ok), []];
        const records = clientOf([one], { token: () => new Promise((resolve) => logins.push(resolve)) }).collection("c");
        // Only the first wait is short.
        const { setTimeout } = globalThis;
        globalThis.setTimeout = (expire) => setTimeout(expire);
        const first = records.get("a");
        globalThis.setTimeout = setTimeout;
        await assert.rejects(first, /no answer from the login/);
        const waiting = isWaiting && records.get("a");
        logins[0]("late");
        await new Promise(setImmediate);
        await (waiting || records.get("a"));
        assert.deepEqual([sent(one, "authorization"), logins.length], [["Bearer late"], isWaiting ? 2 : 1]);
    }
});

test("null is a query without conditions", async (context) => {
    const one = await node(context, json(200, []), stream(snapshot() + event("ready")));
    const records = clientOf([one]).collection("c");
    await records.list(null, { signal: new AbortController().signal });
    const list = records.live(null, silent);
    context.after(() => list.close());
    await until(() => list.isLive);
    assert.deepEqual(sent(one, "line"), ["GET /api/c", "GET /events/c?snapshot=true"]);
});

test("a failed login does not hide that a write may have arrived", async (context) => {
    const [nodes, answers] = [[await node(context, broken), await node(context, json(401, {}))], ["t", "Bad Gateway"]];
    await assert.rejects(clientOf(nodes, { token: () => answers.shift() }).collection("c").put("a", {}),
        { isUnconfirmed: true });
});

test("a create with a unique key is repeated, and takes a 409 as its own only for the same values", async (context) => {
    const like = { article: "a", stars: 5 };
    const record = { id: "k", ...like };
    const create = async (...answers) =>
        (await warnedClientOf([await node(context, ok, ...answers)])).collection("likes").create(like);
    assert.deepEqual(await create(broken, json(201, record)), record);
    assert.deepEqual(await create(badGateway, json(409, { record })), record);
    await assert.rejects(create(json(409, { record })), { status: 409, isUnconfirmed: false });
    for (const second of [json(409, { record: { ...record, stars: 1 } }), json(409, {}), json(429, {}), broken]) {
        await assert.rejects(create(broken, second, ok), { isUnconfirmed: true });
    }
});

test("a 429 tells how long to wait, and is tried on no other node", async (context) => {
    const nodes = [await node(context, json(429, {}, { "Retry-After": "7" })), await node(context, ok)];
    await assert.rejects(clientOf(nodes).collection("c").put("a", {}),
        { status: 429, retryAfter: 7, isUnconfirmed: false });
    assert.deepEqual(nodes.map(({ requests }) => requests.length), [1, 0]);
});

test("a new id names its owner and its team", () => {
    assert.equal(newRecordID({ owner: "a:b", team: "5%:x y", name: "n" }), "a:b:5%25%3Ax y:n");
    assert.match(newRecordID({ team: "t" }), /^t:[0-9a-f]{32}$/);
    assert.notEqual(newRecordID(), newRecordID());
    for (const name of ["", "a:b"]) assert.throws(() => newRecordID({ name }), TypeError);
});

const sell = (client, options) => client.collection("c").patch("a", { stock: { $add: -1 } }, options);
const keysOf = (one) => sent(one, "idempotency-key");
const counts = (nodes) => nodes.map(({ requests }) => requests.length);

test("new keys are UUIDs of version 7 that ascend, also while the clock stands still or goes back", (context) => {
    const start = Date.now();
    const keys = [newIdempotencyKey()];
    const time = parseInt(keys[0].replace("-", "").slice(0, 12), 16);
    assert.ok(start <= time && time <= Date.now());
    context.mock.method(Date, "now", () => start - 1000);
    keys.push(...Array.from({ length: 5000 }, newIdempotencyKey));
    for (const key of keys) assert.match(key, /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
    const beginnings = keys.map((key) => key.slice(0, 18));
    assert.deepEqual([...new Set(beginnings)].sort(), beginnings);
    assert.equal(new Set(keys.map((key) => key.slice(18))).size, keys.length);
});

test("each write of records fails over with one key", async (context) => {
    const writes = [
        sell, (client) => client.collection("c").create({}), (client) => client.collection("c").create({ id: "a" }),
        (client) => client.collection("c").delete("a"), (client) => client.batch([{ method: "DELETE", url: "/api/c/a" }]),
        (client) => client.collection("c").put("a", {}, { headers: { "If-Match": '"1"' } }),
        (client) => client.request("POST", "/api/c/a/undo", { body: { version: "1" } }),
        (client) => client.collection("c").put("a", {}), (client) => client.collection("c").patch("a", { price: 1 }),
    ];
    const keys = new Set();
    for (const write of writes) {
        const nodes = await Promise.all([broken, badGateway, ok].map((answer) => keyedNode(context, answer)));
        await write(clientOf(nodes));
        const [key] = keysOf(nodes[0]);
        assert.deepEqual(nodes.map(keysOf), [[key], [key], [key]], String(write));
        keys.add(key);
    }
    assert.deepEqual([keys.size, keys.has(undefined)], [writes.length, false]);
});

test("other requests get no key", async (context) => {
    const one = await keyedNode(context, ok, broken);
    const client = clientOf([one]);
    await client.collection("c").get("a");
    for (const path of ["/todos", "/api/_conflicts/dismiss"]) {
        await assert.rejects(client.request("POST", path), { isUnconfirmed: true, idempotencyKey: undefined });
        await assert.rejects(client.request("POST", path, { idempotencyKey: "k" }), TypeError);
    }
    assert.deepEqual(keysOf(one), Array(3).fill(undefined));
});

test("a write is not repeated onto a URL that has lost a key within a minute", async (context) => {
    const nodes = [await node(context, ok, broken, ok), await keyedNode(context, ok, broken)];
    const client = await warnedClientOf(nodes);
    await client.collection("c").get("a");
    await assert.rejects(sell(client), { isUnconfirmed: true });
    assert.equal(nodes[0].requests.length, 2);
    const later = performance.now() + 60_000;
    context.mock.method(performance, "now", () => later);
    await sell(client);
    assert.equal(nodes[0].requests.length, 3);
});

test("one URL gets three attempts, and the error tells the key for more", async (context) => {
    const one = await keyedNode(context, broken, badGateway, broken, ok);
    const client = clientOf([one]);
    const { isUnconfirmed, idempotencyKey } = await sell(client).catch((error) => error);
    assert.deepEqual([isUnconfirmed, counts([one])], [true, [3]]);
    await sell(clientOf([one]), { idempotencyKey });
    assert.deepEqual(keysOf(one), Array(4).fill(idempotencyKey));
});

test("a key of the caller goes to no URL that loses keys, unless it is a plain header", async (context) => {
    const nodes = [await node(context, ok), await keyedNode(context, ok)];
    await (await warnedClientOf(nodes)).collection("c").put("a", {}, { idempotencyKey: "own" });
    const client = await warnedClientOf([nodes[0]]);
    await assert.rejects(sell(client, { idempotencyKey: "own" }), { message: /does not pass/, isUnconfirmed: false });
    await sell(client, { headers: { "idempotency-key": "header" } });
    for (const idempotencyKey of ["", " ", "a ", "a\tb", "é", "日", "x".repeat(256), 7, null]) {
        await assert.rejects(sell(clientOf(nodes), { idempotencyKey }), TypeError);
    }
    assert.deepEqual([keysOf(nodes[0]).slice(2), keysOf(nodes[1])], [["header"], ["own"]]);
});

test("a refusal of a repeat does not hide the first attempt", async (context) => {
    for (const status of [404, 422, 429]) {
        const refusal = json(status, { detail: "too many requests with an Idempotency-Key" });
        const nodes = [await keyedNode(context, broken), await keyedNode(context, refusal, ok)];
        const error = await sell(clientOf(nodes)).catch((error) => error);
        assert.deepEqual([error.status, error.isUnconfirmed, error.idempotencyKey, counts(nodes)],
            [status, true, keysOf(nodes[0])[0], [1, 1]]);
    }
});

test("a write goes without the client's key if the caller has too many, and is then not repeated", async (context) => {
    const tooMany = json(429, { detail: "too many requests with an Idempotency-Key" });
    const one = await keyedNode(context, tooMany, ok, tooMany, broken, tooMany, json(429, {}));
    const client = clientOf([one]);
    await sell(client);
    await assert.rejects(sell(client), { isUnconfirmed: true, idempotencyKey: undefined });
    await assert.rejects(sell(client, { idempotencyKey: "own" }), { status: 429 });
    await assert.rejects(sell(client), { status: 429 });
    assert.deepEqual(keysOf(one).map(Boolean), [true, false, true, false, true, true]);
});

test("a read of the latest data names the missing replicas, and never settles for less", async (context) => {
    const garbled = json(422, { errors: [{ location: "header.Sync-Token" }] });
    const [old, one] = [await node(context, garbled),
        await node(context, json(200, [], { "Sync-Missing": "north, s%C3%BCd%2C 2" }), json(200, { changes: [] }))];
    const client = Object.assign(clientOf([old, one]), { syncToken: "t" });
    assert.deepEqual((await client.collection("c").page({}, { latest: true })).missing, ["north", "süd, 2"]);
    assert.deepEqual(await client.collection("c").changes({}, { latest: true }), { changes: [], missing: [] });
    const alone = Object.assign(clientOf([old]), { syncToken: "t" });
    await assert.rejects(alone.collection("c").get("a", { latest: true }), { status: 422 });
    await assert.rejects(sell(client, { latest: true }), TypeError);
    assert.deepEqual([old, one].map((each) => sent(each, "sync-token")), Array(2).fill(["latest", "latest"]));
    assert.deepEqual([client.syncToken, alone.syncToken], ["t", "t"]);
});

const raw = (status, text) => (response) => response.writeHead(status, { "Content-Type": "application/json" }).end(text);

test("exact JSON keeps each integer, and changes nothing else", () => {
    const text = String.raw`{"a":[9007199254740991,9007199254740992,-9223372036854775808,123456789012345678901234567890],`
        + String.raw`"12345678901234567890":"\\\":12345678901234567890\\","b":[1e+20,0.1234567890123456,6.02e+23,null]}`;
    const value = ExactJSON.parse(text);
    assert.deepEqual(value.a, [2 ** 53 - 1, 2n ** 53n, -(2n ** 63n), 123456789012345678901234567890n]);
    assert.deepEqual({ ...value, a: 0 }, { ...JSON.parse(text), a: 0 });
    assert.equal(ExactJSON.stringify(value), text);
    assert.equal(ExactJSON.parse(" 9007199254740993"), 9007199254740993n);
    assert.equal(ExactJSON.stringify({ at: new Date(0), none: undefined, n: 7n }), '{"at":"1970-01-01T00:00:00.000Z","n":7}');
    assert.equal(ExactJSON.parse(`["${'\\"'.repeat(1_000_000)}",9007199254740993]`)[1], 9007199254740993n);
    for (const broken of ["[09007199254740993]", "[9007199254740993", '["a,9007199254740993]']) {
        assert.throws(() => ExactJSON.parse(broken), SyntaxError);
    }
});

test("a number that may be a rounded integer reaches only a field of doubles", async (context) => {
    const one = await node(context, raw(200, '{"tree":[1.5e+18,9007199254740993.0]}'));
    const client = clientOf([one]);
    const [records, large] = [client.collection("n"), 2 ** 53 + 2];
    const { tree } = await records.get("a");
    for (const call of [
        () => records.put("a", { serial: large }), () => records.create({ id: -large }), () => records.get(large),
        () => records.patch("a", { serial: { $add: large } }), () => records.patch("a", { tree: [{ deep: large }] }),
        () => records.patch("a", { tree }), () => records.patch("a", { serial: tree[0] }),
        () => records.list({ "serial:in": [1, large] }),
        () => client.batch([{ method: "PUT", url: "/api/c/a", body: { mass: large } }]),
    ]) {
        await assert.rejects(call, { name: "TypeError", message: /give it as a BigInt/ }, String(call));
    }
    await assert.rejects(() => records.patch("a", { tree: Infinity }), { name: "TypeError", message: /cannot hold Infinity/ });
    await records.put("a", { serial: 2n ** 60n, mass: 1e18, tree: [tree[0], 1e300] });
    await client.batch([{ method: "PUT", url: "/api/n/a", body: { mass: 1e18 } }]);
    await records.list({ "mass:gt": 1e18 });
    assert.equal(one.requests.length, 4);
    assert.equal(one.requests[1].body, '{"serial":1152921504606846976,"mass":1e+18,"tree":[1.5e+18,1e+300]}');
});

test("a missed write concern throws with the result, and is not repeated", async (context) => {
    const [record, responses] = [{ id: "a" }, [{ status: 201 }]];
    for (const [write, body, result] of [
        [sell, record, record], [(client, options) => client.collection("c").put("a", {}, options), record, record],
        [(client, options) => client.collection("likes").create({ article: "a" }, options), record, record],
        [(client, options) => client.collection("c").delete("a", options), undefined, undefined],
        [(client, options) => client.batch([], options), { responses }, responses],
    ]) {
        const nodes = [await keyedNode(context, json(202, body, { "Sync-Replicas": "1" })), await keyedNode(context, ok)];
        const error = await write(clientOf(nodes)).then(assert.fail, (error) => error);
        assert.deepEqual([error.status, error.isWritten, error.result, error.replicas, error.isUnconfirmed, counts(nodes)],
            [202, true, result, 1, true, [1, 0]]);
        assert.equal(error.idempotencyKey, keysOf(nodes[0])[0]);
        assert.deepEqual(await write(clientOf(nodes), { allowMissedConcern: true }), result);
        assert.deepEqual(await write(clientOf(nodes, { allowMissedConcern: true })), result);
        assert.equal((await clientOf(nodes).request("DELETE", "/api/c/a")).status, 202);
    }
});

test("the 404 or 409 of a repeat is no success while the write concern may be missed", async (context) => {
    const record = { id: "k", article: "a" };
    for (const [status, write] of [
        [404, (client, options) => client.collection("c").delete("a", options)],
        [404, (client, options) => client.request("DELETE", "/todos/by-extern-id/a", options)],
        [409, (client, options) => client.collection("likes").create({ article: "a" }, options)],
    ]) {
        const repeat = async (options) => write(clientOf([await node(context, broken),
            await node(context, json(status, { record }, { "Sync-Replicas": "2" }))]), options);
        for (const w of [3, "all", undefined]) {
            await assert.rejects(repeat({ query: { w } }), { status, isUnconfirmed: true, replicas: 2 });
        }
        await repeat({ query: { w: 2 } });
        await repeat({ allowMissedConcern: true });
    }
});

const day = 86_400_000;
const expired = { isKeyExpired: true, isUnconfirmed: true, status: undefined, idempotencyKey: undefined };

/** A node, and the days by which its clock and the device's are ahead. */
async function nodeWithClocks(context, ...answers) {
    const { now } = Date;
    const ahead = { device: 0, node: 0 };
    const one = Object.assign(await keyedNode(context, ...answers), { clock: () => now() + ahead.node * day });
    context.mock.method(Date, "now", () => now() + ahead.device * day);
    return { one, ahead };
}

/** The module as another page or process has it. */
const reloaded = () => import(`data:text/javascript;base64,${source.toString("base64")}#${Math.random()}`);

test("a key is not sent again when either clock says that its receipt may be gone", async (context) => {
    const { one, ahead } = await nodeWithClocks(context, ok);
    for (const [device, node, isSent] of [[6, 6, true], [-400, 1, true], [7, 7, false], [0, 7, false], [7, 0, false],
        [-400, 7, false], [-400, -400, false]]) {
        Object.assign(ahead, { device: 0, node: 0 });
        const { Client, newIdempotencyKey } = await reloaded();
        const [client, made, own] = [new Client(one.url), newIdempotencyKey(), `sale ${Math.random()}`];
        const sentAt = await client.now();
        for (const idempotencyKey of [made, own]) await sell(client, { idempotencyKey });
        Object.assign(ahead, { device, node });
        const later = await reloaded();
        for (const [Kind, options] of [
            [Client, { idempotencyKey: made }], [Client, { idempotencyKey: own }], [later.Client, { idempotencyKey: made }],
            [later.Client, { headers: { "Idempotency-Key": made } }], [later.Client, { idempotencyKey: own, sentAt }],
        ]) {
            const before = one.requests.length;
            await (isSent ? sell(new Kind(one.url), options) : assert.rejects(sell(new Kind(one.url), options), expired));
            assert.equal(one.requests.length - before, Number(isSent), `${device} ${node}`);
        }
    }
});

test("an old first try goes out and can be repeated, also with a wrong clock", async (context) => {
    const { one, ahead } = await nodeWithClocks(context, ok);
    for (const error of [0, -20_000, 400]) {
        Object.assign(ahead, { device: error, node: 0 });
        const [first, second] = [await reloaded(), await reloaded()];
        const keys = [first.newIdempotencyKey(), first.newIdempotencyKey()];
        Object.assign(ahead, { device: error + 30, node: 30 });
        const sentAt = await new second.Client(one.url).now();
        for (const _ of [1, 2]) {
            await sell(new first.Client(one.url), { idempotencyKey: keys[0] });
            await sell(new second.Client(one.url), { idempotencyKey: keys[1], sentAt });
        }
    }
    await assert.rejects(sell(clientOf([one]), { idempotencyKey: "k", sentAt: 7 }), TypeError);
    one.kill();
    await assert.rejects(clientOf([one]).now(), { name: "ClientError", isUnconfirmed: false });
});

test("a key ages from its first try that may have written, also while a device sleeps within a call", async (context) => {
    const sleep = (response) => {
        ahead.device += 8;
        broken(response);
    };
    const { one, ahead } = await nodeWithClocks(context, json(429, {}), ok, sleep, badGateway);
    const { Client } = await reloaded();
    const client = new Client(one.url);
    await assert.rejects(sell(client, { idempotencyKey: "refused" }), { status: 429 });
    ahead.device += 8;
    await sell(client, { idempotencyKey: "refused" });
    await assert.rejects(sell(client), expired);
    assert.equal(one.requests.length, 3);
    const { idempotencyKey } = await sell(client).catch((error) => error);
    ahead.device += 8;
    await assert.rejects(sell(client, { idempotencyKey }), expired);
});
