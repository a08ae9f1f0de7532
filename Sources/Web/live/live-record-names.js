// What people call a record, and the links to records. A declaration does not say which field is the name.

import { make } from "../frame/page.js";
import { shortened, valueText } from "./live-view.js";

function plainName(name) {
    return name.toLowerCase().replaceAll("_", "");
}

/** Groups of fields that may name a record, the best first. */
function namingFields({ name: collection, fields, owner, team }) {
    const texts = Object.keys(fields).filter((name) => ["string", "any"].includes(fields[name].type)
        && !fields[name].references && !fields[name].enum && ![owner, team?.field].includes(name)
        && !/(^|_)id$|I[dD]$/.test(name) && !/password|secret|token|hash/i.test(name));
    const matching = (pattern) => texts.filter((name) => pattern.test(plainName(name)));
    const own = plainName(collection).replace(/s$/, "");
    return [
        matching(new RegExp(`^(full|display|${own})?name$`)).slice(0, 1),
        [...matching(/^(first|given)name$/), ...matching(/^(last|family|sur)name$/)],
        ...[/^(title|label|subject)$/, /(name|title)$/, /^(email|slug|code)$/].flatMap(matching).map((name) => [name]),
        // One text of many, such as the street of an invoice, would mislead.
        texts.length <= 3 ? texts.slice(0, 1) : texts.filter((name) => fields[name].required).slice(0, 1),
    ].filter((group) => group.length > 0);
}

const namingFieldsByCollection = new WeakMap();

/** `undefined` if the record has nothing but its id to go by. */
export function recordName(collection, record) {
    if (!collection || !record) return undefined;
    if (!namingFieldsByCollection.has(collection)) namingFieldsByCollection.set(collection, namingFields(collection));
    const name = namingFieldsByCollection.get(collection)
        .map((group) => group.map((field) => record[field]).filter((value) => typeof value === "string").join(" "))
        .find((text) => text.trim());
    return name && shortened(name.slice(0, 400).replace(/\s+/g, " ").trim(), 100);
}

/** The field in which an imported table may repeat its ids, such as `AlbumId` of `album`. */
export function idTwin({ name, fields, isView }) {
    const names = [name, name.replace(/s$/, ""), name.replace(/ies$/, "y")].map((one) => `${plainName(one)}id`);
    return Object.keys(fields).find((field) => !isView && names.includes(plainName(field))
        && ["integer", "string"].includes(fields[field].type) && !fields[field].references);
}

/** The URL of the table of those records whose `field` has this value. */
export function matchesURL({ name }, field, value) {
    return `#/${name}?${new URLSearchParams({ [field]: `= ${value}` })}`;
}

/** The row of a view has no form. */
export function recordURL(collection, id) {
    return collection.isView ? matchesURL(collection, "id", id) : `#/${collection.name}/${encodeURIComponent(id)}`;
}

/** The name of a record, and its id. Only a record that `exists` has a link. */
export function namedRecord(collection, id, record, exists) {
    const name = recordName(collection, record);
    const title = make("bdi", {}, name ?? id);
    return make("span", { class: "named" }, exists ? make("a", { href: recordURL(collection, id) }, title) : title,
        name && [" ", make("small", {}, make("bdi", {}, id))]);
}

/** What a cell says for a reference. The column's `target` is `undefined` if the reader may not read it. */
export function referenceText(record, { name, target }) {
    return recordName(target, record._expand?.[name]) ?? valueText(record[name]);
}

export function referenceLink(record, column) {
    const { name, target } = column;
    const id = valueText(record[name]);
    if (id === "") return id;
    const referred = record._expand?.[name];
    return make("a", {
        href: recordURL(target, valueText(referred?.id ?? id)), class: referred ? "reference" : "reference unknown",
        title: `${target.name} ${id}${referred ? "" : " is missing, or your token may not read it"}`,
    }, referenceText(record, column));
}
