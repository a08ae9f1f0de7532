// The dialog that shows the declaration of a collection or a view.

import { byID, make } from "../frame/page.js";
import { rolesFor } from "./live-record-access.js";
import { counted, durationText, patch, valueText } from "./live-view.js";

function ruleNodes({ type, required, references, write, ...others }) {
    const rules = [
        required && "required", write && `changed by ${write.join(", ") || "the admin alone"}`,
        ...Object.entries(others).map(([name, value]) => `${name}: ${valueText(value)}`),
    ];
    return [
        type, references && [" → ", make("a", { href: `#/${references}` }, references)],
        make("small", {}, rules.filter(Boolean).join(" · ")),
    ];
}

/** Leaves out the entries without a value. */
function schemaSection(title, entries) {
    const shown = entries.filter(([, value]) => value);
    return shown.length > 0 && make("li", {}, make("b", {}, title),
        make("dl", {}, shown.map(([name, value]) => [make("dt", {}, name), make("dd", {}, value)])));
}

/** `info` is missing if the reader may not see the cluster. */
function advice(info) {
    if (!info) return "An operator can change it.";
    return info.shared_declarations
        ? "To change it on all nodes, edit the output of “auto-cluster-sync declare --url”, and “apply” that file."
        : "To change it, edit the configuration of each node and reload it.";
}

export function showSchema(collection, info) {
    const { name, fields, isView, access, owner, team, key, indexes, search, ttl, history, limits = {} } = collection;
    const verbs = isView ? ["read"] : ["read", "create", "update", "delete"];
    const time = (value) => (typeof value === "number" ? durationText(value) : value);
    patch(byID("schema-title"), `Schema of ${name}`);
    patch(byID("schema-advice"), advice(info));
    patch(byID("schema-parts"),
        schemaSection("Fields", Object.entries(fields).map(([field, rule]) => [field, ruleNodes(rule)])),
        schemaSection("Access", [
            ...verbs.map((verb) => [verb, access && (rolesFor(collection, verb).join(", ") || "the admin alone")]),
            ["owner", owner], ["team", team && `${team.field}, from the claim ${team.claim}`],
        ]),
        schemaSection("Limits for each user", [
            ["records", valueText(limits.records)], ["writes", limits.writes],
            ["record size", limits.record_size && counted(limits.record_size, "byte")],
        ]),
        schemaSection("Storage", [
            ["key", key?.join(", ")], ["indexes", indexes?.map((index) => index.join(", ")).join(" · ")],
            ["search", Array.isArray(search) ? `${search.join(", ")}, by an index` : search && "by an index"],
            ["time to live", time(ttl)], ["history", time(history)],
            ["write concern", collection.write_concern],
        ]));
    byID("schema").showModal();
}
