// Shows /health/info: this node, and how its data compares with that of the members.

import { byID, make, makeShape } from "../frame/page.js";
import { isAlive, memberLink, membersOf, showMembers, statusTone } from "./live-members.js";
import { agoText, counted, durationText, momentText, numberText, patch, pill } from "./live-view.js";

/** A smaller lag is normal under steady writes. */
const notableLagSeconds = 1;
/** The clocks of a cluster should agree within this time. */
const notableOffsetSeconds = 2;

export function showCluster(answer, isStale) {
    const info = { ...answer, members: membersOf(answer) };
    showMembers(answer, isStale);
    patch(byID("node"), overview(info));
    patch(byID("verdict"), isStale ? pill("calm", "Last known state") : verdict(info));
    patch(byID("members"), info.members.map((member) => memberRow(member, info)));
}

export function isCutOff({ warnings = [] }) {
    return warnings.some(({ kind }) => kind === "cut_off");
}

export function warningCount(info) {
    return membersOf(info).filter(({ status }) => status !== "left").flatMap(({ warnings = [] }) => warnings).length;
}

/** A tone and a few words for what this node knows of its cluster. It is green only if all members are well. */
export function clusterState(info) {
    const members = membersOf(info).filter(({ condition }) => condition !== "left");
    const aliveCount = members.filter(isAlive).length;
    const count = `${aliveCount} of ${members.length} nodes`;
    if (isCutOff(info)) return ["bad", "Cut off"];
    if (members.some(({ condition }) => condition === "failed")) return ["bad", count];
    if (aliveCount < members.length) return ["warn", count];
    if (members.some((member) => member.differs_since)) return ["plain", "Nodes differ"];
    if (members.length <= 1) return ["calm", "Single node"];
    return [members.every(({ condition }) => condition === "well") ? "good" : "calm", count];
}

/** Changes with the declarations of the node; `undefined` if it declares nothing. */
export function declarationDigest(info) {
    return info?.members.find(({ name }) => name === info.node_name)?.declaration;
}

function faultyLinks({ links = [] }) {
    return links.filter(({ advice }) => advice);
}

function backupFact({ backup }) {
    if (!backup) return make("span", { class: "calm" }, "no schedule");
    const text = backup.age === undefined ? "none yet" : agoText(backup.age);
    return make("span", { class: Boolean(backup.fault) && "warn", title: backup.fault ?? backup.file }, text);
}

function overview(info) {
    const fact = (title, value) => make("div", {}, make("dt", {}, title), make("dd", {}, value));
    return [
        make("div", {}, make("small", {}, "This node"), make("h1", {}, info.node_name)),
        make("dl", {},
            fact("Transport", info.transport ?? "none"),
            ...(info.record_count ? [fact("Records", numberText(info.record_count))] : []),
            fact("Todos", info.todo_count === undefined ? "–" : numberText(info.todo_count)),
            fact("Last backup", backupFact(info))),
    ];
}

function verdict(info) {
    const others = info.members.filter(({ name, status }) => name !== info.node_name && status !== "left");
    const failed = others.filter(({ condition }) => condition === "failed");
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
        make("td", {}, pill(statusTone(member), member.status)),
        figure("Round trip", member.rtt),
        figure("Lag", member.lag, notableLagSeconds),
        figure("Clock offset", member.clock_offset, notableOffsetSeconds, "+"),
        make("td", {}, fingerprintView(member, info), member.obstacle && make("small", {}, member.obstacle)));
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
