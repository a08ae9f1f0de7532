// Shows the health of each member: its warnings, its version and the last contact. Those in trouble come first.

import { byID, make } from "../frame/page.js";
import { ageText, counted, momentText, patch, pill } from "./live-view.js";

const statusTones = { alive: "good", suspect: "warn", stopped: "warn", failed: "bad", down: "bad" };
const linkWords = {
    only_tcp: "only TCP", publisher_out_of_reach: "publisher out of reach", through_others: "through others",
    other_transport: "other transport", other_key: "other cluster key",
};
/** What the page can tell of a member, the worst first: the tone, and the words for a number of such members. */
const conditions = {
    failed: ["bad", "failed"], silent: ["warn", "silent"], warned: ["warn", "with warnings"],
    unknown: ["calm", "unknown"], well: ["good", "well"], left: ["calm", "left"],
};

export function isAlive(member) {
    return member.status === "alive";
}

export function statusTone(member) {
    return member.linkFault ? "warn" : statusTones[member.status] ?? "calm";
}

/** By name, each with its `condition`. After a restart, a node knows a member that is down only from its roster. */
export function membersOf({ members, collection, links = [] }) {
    const met = new Set(members.map(({ name }) => name));
    const absent = [...new Set(collection?.roster)].filter((name) => !met.has(name));
    const states = new Map(links.map(({ name, state }) => [name, state]));
    // A member that has said farewell and is still a replica has only stopped.
    const hasStopped = ({ name, status }) => status === "left" && collection?.roster?.includes(name);
    const present = members.map((member) => (hasStopped(member) ? { ...member, status: "stopped" } : member));
    return [...present, ...absent.map((name) => ({ name, status: states.has(name) ? "runs" : "down" }))]
        .map((member) => ({ ...member, linkFault: linkWords[states.get(member.name)], condition: conditionOf(member) }))
        .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
}

/** Only a member that answers, and that has announced an empty list, is well. */
function conditionOf(member) {
    if (member.status === "left") return "left";
    if (statusTones[member.status] === "bad") return "failed";
    if (statusTones[member.status] === "warn") return "silent";
    if (member.warnings?.length > 0) return "warned";
    return isAlive(member) && member.warnings ? "well" : "unknown";
}

/** A link to the page of another member that has announced a web address. Most suspects live, so they keep theirs. */
export function memberLink(member, info) {
    const mayLive = isAlive(member) || member.status === "suspect";
    const hasPage = member.name !== info.node_name && mayLive && /^https?:\/\//.test(member.http);
    return hasPage ? make("a", { href: member.http }, member.name) : undefined;
}

/** `isStale`: the node does not answer, so the page knows of no member that is well. */
export function showMembers(info, isStale) {
    const isOwn = ({ name }) => name === info.node_name;
    const members = membersOf(info)
        .map((member) => (isStale && member.condition === "well" ? { ...member, condition: "unknown" } : member));
    const order = Object.keys(conditions);
    const rank = (member) => (isOwn(member) && member.condition === "warned" ? -1 : order.indexOf(member.condition));
    members.sort((a, b) => rank(a) - rank(b) || Boolean(b.warnings?.length) - Boolean(a.warnings?.length));
    patch(byID("health"), members.map((member) => memberTile(member, info)));
    patch(byID("tally"), Object.entries(conditions).map(([name, [tone, words]]) => {
        const count = members.filter(({ condition }) => condition === name).length;
        return count > 0 && pill(tone, `${count} ${words}`);
    }));
}

/** The node keeps no last contact with a replica that is no member. It knows only since when it misses that one. */
function contactOf({ name, last_seen: lastSeen }, { node_name: own, collection }) {
    if (name === own) return "this node";
    if (lastSeen) return make("time", { datetime: lastSeen, title: `Last contact: ${lastSeen}` }, ageText(lastSeen));
    const since = collection?.held_up_by?.find((holdup) => holdup.name === name && holdup.cause === "down")?.since;
    if (!since) return "last contact unknown";
    return make("time", { datetime: since, title: `Missed since ${since}` }, `missed since ${momentText(since)}`);
}

function memberTile(member, info) {
    const { name, condition, status, version } = member;
    const warnings = condition === "left" ? [] : member.warnings ?? [];
    // A replica that is no member has announced nothing.
    const release = member.addr !== undefined && [make("bdi", { title: "Version" }, version ?? "version ?"), " · "];
    const word = { failed: status, silent: status, warned: counted(warnings.length, "warning") }[condition] ?? condition;
    return make("li", { class: `${conditions[condition][0]}${warnings.length > 0 ? " wide" : ""}` },
        make("div", {},
            make("p", {}, make("b", { title: name }, memberLink(member, info) ?? name), make("span", {}, word)),
            make("small", {}, release, contactOf(member, info))),
        warnings.length > 0 && make("ul", { role: "list" },
            status === "suspect" && make("li", { class: "note" }, "At the last contact:"),
            warnings.map(({ kind, message }) => make("li", { "data-kind": kind }, make("bdi", {}, message)))));
}
