// Makes requests for the browser and for curl, and lays out JSON. Nothing here needs a browser.

/** The reason why a request cannot be sent; `field` is the key of the wrong value. */
export class RequestFault extends Error {
    constructor(message, field) {
        super(message);
        this.field = field;
    }
}

/** The key under which a form keeps the value of a parameter. */
export function keyOf(parameter) {
    return `${parameter.place} ${parameter.name}`;
}

/**
 * What the form of an operation proposes: `values` by the keys of the required parameters, and `body`. Where the
 * document has no example, only the reader knows a value that works.
 *
 * `created` has the paths of what the reader has created, the latest last. An operation on such a thing gets its id.
 */
export function proposalOf(operation, token = "", created = []) {
    const values = new Map(operation.parameters.filter((one) => one.isRequired && one.example !== undefined)
        .map((one) => [keyOf(one), String(one.example)]));
    const [, start, name] = /^([^{]*)\{([^}]*)\}/.exec(operation.path) ?? [];
    const path = start && created.findLast((one) => one.slice(0, one.lastIndexOf("/") + 1) === start);
    if (path) values.set(keyOf({ place: "path", name }), decodeURIComponent(path.slice(start.length)));
    const content = operation.body?.content[0];
    const isJWT = /^eyJ[\w-]*\.[\w-]+\.[\w-]+$/.test(token);
    const body = (isJWT ? content?.jwtExample : undefined) ?? content?.examples.find((one) => !one.isMadeUp)?.value;
    return { values, body };
}

function percentEncoded(text, key) {
    try {
        return encodeURIComponent(text);
    } catch {
        throw new RequestFault("Half a character cannot be sent.", key);
    }
}

/**
 * The request for the values of a form. Leaves out empty values. Throws a `RequestFault` if a required value is empty.
 *
 * `values` maps keys of parameters to texts; `base` is the URL before the path.
 */
export function makeRequest(operation, values, body, base) {
    let path = operation.path;
    const query = [];
    const headers = [];
    const cookies = [];
    for (const parameter of operation.parameters) {
        const { name, place } = parameter;
        const key = keyOf(parameter);
        const text = values.get(key) ?? "";
        if (text === "") {
            if (parameter.isRequired) throw new RequestFault(`${name} is needed.`, key);
        } else if (place === "path") {
            path = path.replace(`{${name}}`, () => percentEncoded(text, key));
        } else if (place === "query") {
            const isMany = parameter.isList && parameter.isExploded;
            for (const part of isMany ? text.split(",").map((part) => part.trim()) : [text]) {
                query.push(`${percentEncoded(name, key)}=${percentEncoded(part, key)}`);
            }
        } else if (place === "header") {
            // A browser and curl would send different bytes for characters beyond ASCII.
            if (!/^[\t\x20-\x7e]*$/.test(text)) {
                throw new RequestFault(`${name} is a header, which cannot hold these characters.`, key);
            }
            headers.push([name, text.trim()]);
        } else if (place === "cookie") {
            cookies.push(`${name}=${text}`);
        }
    }
    if (cookies.length) headers.push(["Cookie", cookies.join("; ")]);
    if (body?.text) headers.push(["Content-Type", body.type]);
    return {
        method: operation.method, url: base + path + (query.length ? `?${query.join("&")}` : ""), headers,
        body: body?.text || undefined, takesToken: operation.takesToken,
        // Browsers and curl remove `.` and `..` from a path, even if percent-encoded. curl has an option that keeps
        // them.
        hasDots: path.split("/").some((segment) => /^(\.|%2e){1,2}$/i.test(segment)),
    };
}

/** Quotes any text as one word for a POSIX shell. */
function shellQuoted(text) {
    return `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * The request as a curl command. The command has the shell variable TOKEN instead of a bearer token, so no history
 * keeps the token.
 */
export function curlCommand(request) {
    const words = ["curl"];
    if (request.method === "HEAD") words.push("--head");
    else if (request.method !== "GET" || request.body !== undefined) words.push("-X", request.method);
    if (request.hasDots) words.push("--path-as-is");
    const lines = [`${words.join(" ")} ${shellQuoted(request.url)}`];
    if (request.takesToken) lines.push('-H "Authorization: Bearer $TOKEN"');
    for (const [name, value] of request.headers) lines.push(`-H ${shellQuoted(`${name}: ${value}`)}`);
    if (request.body !== undefined) lines.push(`--data-raw ${shellQuoted(request.body)}`);
    return lines.join(" \\\n  ");
}

/**
 * Splits JSON into lines and pieces. A piece is a kind and a text; the kinds are `key`, `string`, `number`, `word` and
 * `plain`. Null for invalid JSON, and for JSON that is nested too deeply to be read.
 *
 * The function works on the text itself: numbers keep their digits, which `JSON.parse` would round, and members keep
 * their order.
 */
export function layOut(text) {
    try {
        JSON.parse(text);
    } catch {
        return null;
    }
    const pieces = [];
    let indent = "\n";
    const deepestIndent = 200;
    const tokens = text.match(/"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g);
    for (const [index, token] of tokens.entries()) {
        const next = tokens[index + 1];
        if (token === "{" || token === "[") {
            if (next === "}" || next === "]") {
                pieces.push(["plain", token]);
                continue;
            }
            indent += "  ";
            if (indent.length > deepestIndent) return null;
            pieces.push(["plain", token + indent]);
        } else if (token === "}" || token === "]") {
            const isEmpty = tokens[index - 1] === "{" || tokens[index - 1] === "[";
            if (!isEmpty) indent = indent.slice(0, -2);
            pieces.push(["plain", isEmpty ? token : indent + token]);
        } else if (token === ",") {
            pieces.push(["plain", token + indent]);
        } else if (token === ":") {
            pieces.push(["plain", ": "]);
        } else if (token.startsWith('"')) {
            pieces.push([next === ":" ? "key" : "string", token]);
        } else {
            pieces.push([/^[tfn]/.test(token) ? "word" : "number", token]);
        }
    }
    return pieces;
}

export function bytesText(count) {
    if (count < 1000) return `${count} B`;
    return count < 1e6 ? `${(count / 1e3).toFixed(1)} kB` : `${(count / 1e6).toFixed(1)} MB`;
}

export function timeText(milliseconds) {
    if (milliseconds >= 1000) return `${(milliseconds / 1000).toFixed(2)} s`;
    return `${milliseconds.toFixed(milliseconds < 10 ? 1 : 0)} ms`;
}
