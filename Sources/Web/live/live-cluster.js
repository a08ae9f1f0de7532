// Shows /health/info: this node, the members, and the work that waits.

import { byID, make, makeShape } from "../frame/page.js";
import { counted, durationText, momentText, numberText, patch, pill } from "./live-view.js";

const statusTones = { alive: "good", suspect: "warn", failed: "bad", down: "bad" };
const linkWords = {
    only_tcp: "only TCP", publisher_out_of_reach: "publisher out of reach", through_others: "through others",
    other_transport: "other transport",
};
/** A smaller lag is normal under steady writes. */
const notableLagSeconds = 1;
/** The clocks of a cluster should agree within this time. */
const notableOffsetSeconds = 2;

export function showCluster(answer, isStale) {
    const members = membersOf(answer).sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
    const info = { ...answer, members };
    patch(byID("node"), overview(info));
    patch(byID("verdict"), isStale ? pill("calm", "Last known state") : verdict(info));
    patch(byID("members"), members.map((member) => memberRow(member, info)));
    patch(byID("waits"), waits(info).map(([tone, text]) => make("li", { class: tone }, text)));
}

/** A tone and a few words for what this node knows of its cluster. */
export function clusterState(info) {
    const members = membersOf(info).filter(({ status }) => status !== "left");
    const aliveCount = members.filter(isAlive).length;
    const count = `${aliveCount} of ${members.length} nodes`;
    const lag = Math.max(0, ...members.map((member) => member.lag ?? 0));
    if (info.disk_fault) return ["bad", "Takes no writes"];
    if (info.unreachable || (members.length > 1 && aliveCount <= 1)) return ["bad", "Cut off"];
    if (members.some(({ status }) => statusTones[status] === "bad")) return ["bad", count];
    if (faultyLinks(info).length) return ["warn", counted(faultyLinks(info).length, "faulty link")];
    if (aliveCount < members.length) return ["warn", count];
    if (!info.synced) return ["warn", "Not synced"];
    if (info.stalls) return ["warn", "Needs attention"];
    if (lag >= notableLagSeconds) return ["warn", `${durationText(lag)} behind`];
    if (members.some((member) => member.differs_since)) return ["plain", "Nodes differ"];
    return members.length > 1 ? ["good", count] : ["calm", "Single node"];
}

/** Changes with the declarations of the node; `undefined` if it declares nothing. */
export function declarationDigest(info) {
    return info?.members.find(({ name }) => name === info.node_name)?.declaration;
}

/** A link to the page of another member that has announced a web address. Most suspects live, so they keep theirs. */
export function memberLink(member, info) {
    const mayLive = isAlive(member) || member.status === "suspect";
    const hasPage = member.name !== info.node_name && mayLive && /^https?:\/\//.test(member.http);
    return hasPage ? make("a", { href: member.http }, member.name) : undefined;
}

/** After a restart, a node knows a member that is down only from its roster. */
function membersOf({ members, collection, links = [] }) {
    const met = new Set(members.map(({ name }) => name));
    const absent = [...new Set(collection?.roster)].filter((name) => !met.has(name));
    const states = new Map(links.map(({ name, state }) => [name, state]));
    return [...members, ...absent.map((name) => ({ name, status: states.has(name) ? "runs" : "down" }))]
        .map((member) => ({ ...member, linkFault: linkWords[states.get(member.name)] }));
}

function faultyLinks({ links = [] }) {
    return links.filter(({ advice }) => advice);
}

function toneOf(member) {
    return member.linkFault ? "warn" : statusTones[member.status] ?? "calm";
}

function isAlive(member) {
    return member.status === "alive";
}

function overview(info) {
    const fact = (title, value) => make("div", {}, make("dt", {}, title), make("dd", {}, value));
    return [
        make("div", {}, make("small", {}, "This node"), make("h1", {}, info.node_name)),
        make("dl", {},
            fact("Transport", info.transport ?? "none"),
            fact("Members alive", `${info.members.filter(isAlive).length} of ${info.members.length}`),
            ...(info.record_count ? [fact("Records", numberText(info.record_count))] : []),
            fact("Todos", info.todo_count === undefined ? "–" : numberText(info.todo_count))),
    ];
}

function verdict(info) {
    const others = info.members.filter(({ name, status }) => name !== info.node_name && status !== "left");
    const failed = others.filter(({ status }) => statusTones[status] === "bad");
    const differing = others.filter((member) => member.differs_since);
    const prints = others.map((member) => member.fingerprint).filter(Boolean);
    if (!others.length) return pill("calm", "This node is alone");
    if (failed.length) return pill("bad", `${counted(failed.length, "member")} failed`);
    if (faultyLinks(info).length) return pill("warn", counted(faultyLinks(info).length, "faulty link"));
    if (!others.every(isAlive)) return pill("warn", "A member does not answer");
    if (differing.length) return pill("warn", counted(differing.length, "member differs", "members differ"));
    if (!prints.length) return pill("calm", "No fingerprints to compare");
    const areEqual = prints.every((print) => print === info.fingerprint);
    return areEqual ? pill("good", "Fingerprints are equal") : pill("plain", "Comparing");
}

function memberRow(member, info) {
    const figure = (title, seconds, notable = Infinity, sign = "") => {
        if (seconds === undefined) return make("td", { class: "figure unknown" }, "–");
        const attributes = { class: Math.abs(seconds) >= notable ? "figure warn" : "figure", "data-title": title };
        return make("td", attributes, (seconds > 0 ? sign : "") + durationText(seconds));
    };
    return make("tr", {},
        make("th", { scope: "row" }, memberLink(member, info) ?? member.name, make("small", {}, member.addr)),
        make("td", {}, pill(toneOf(member), member.status)),
        figure("Round trip", member.rtt),
        figure("Lag", member.lag, notableLagSeconds),
        figure("Clock offset", member.clock_offset, notableOffsetSeconds, "+"),
        make("td", {}, fingerprintView(member, info)));
}

function fingerprintView(member, info) {
    const print = member.name === info.node_name ? info.fingerprint : member.fingerprint;
    const remark = make("small", {}, fingerprintRemark(member, info));
    if (!print) return remark;
    const isEmpty = /^0+$/.test(print);
    const text = isEmpty ? "empty" : `${print.slice(0, 4)} ${print.slice(4, 8)}`;
    return make("div", { class: member.differs_since ? "print warn" : "print", title: print },
        !isEmpty && emblem(print), make("div", {}, make("code", {}, text), remark));
}

function fingerprintRemark(member, info) {
    if (member.name === info.node_name) return "this node";
    if (member.linkFault) return `link: ${member.linkFault}`;
    if (member.differs_since) return `differs since ${momentText(member.differs_since)}`;
    if (!isAlive(member) && member.last_seen) return `last heard ${momentText(member.last_seen)}`;
    if (!member.fingerprint) return "none reported";
    return member.fingerprint === info.fingerprint ? "equal" : "awaiting a heartbeat";
}

/** A picture of a fingerprint: a colour, and a mirrored pattern for readers who do not see colours. */
function emblem(print) {
    const bits = parseInt(print.slice(0, 4), 16);
    const hue = parseInt(print.slice(4, 8), 16) % 360;
    let squares = "";
    for (let y = 0; y < 5; y++) {
        for (let x = 0; x < 5; x++) {
            if ((bits >> (3 * y + Math.abs(x - 2))) & 1) squares += `M${x + 1} ${y + 1}h1v1h-1z`;
        }
    }
    return makeShape("svg", { viewBox: "0 0 7 7", "aria-hidden": "true" },
        makeShape("rect", { width: 7, height: 7, fill: `oklch(0.55 0.13 ${hue})` }),
        makeShape("path", { d: squares, fill: "white" }));
}

/** A tone and a sentence for each kind of pending work. */
function waits(info) {
    const { overdue = true, rescued = 0 } = info.collection ?? {};
    const { tombstones = 0, held_up_by: holdups = [] } = (overdue && info.collection) || {};
    const lagging = info.members.filter((member) => member.lag >= notableLagSeconds);
    const pending = [
        info.unreachable && ["bad", `No other node reaches this node at ${info.unreachable}.`],
        info.disk_fault && ["bad", `This node takes no writes: ${info.disk_fault}.`],
        ...(info.stalls ?? []).map((stall) => ["warn", `Waiting: ${stall}.`]),
        ...faultyLinks(info).map(({ advice }) => ["warn", `${advice}.`]),
        !info.synced && ["warn", "The first synchronisation is not finished."],
        ...lagging.map(({ name, lag, obstacle }) => ["warn",
            `Changes of ${name} are missing here for ${durationText(lag)}${obstacle ? `: ${obstacle}` : ""}.`]),
        info.held_back && ["warn",
            `${counted(info.held_back, "row is", "rows are")} held back: another program has made the data invalid.`],
        tombstones && ["plain", `${counted(tombstones, "tombstone waits", "tombstones wait")} for garbage collection.`],
        ...holdups.map(({ name, cause, since }) => (
            ["warn", `${name} holds up garbage collection: ${cause} since ${momentText(since)}.`])),
        rescued && ["warn", `${counted(rescued, "rescued row waits", "rescued rows wait")} for an operator.`],
    ].filter(Boolean);
    return pending.length ? pending : [["good", "Nothing pending."]];
}
