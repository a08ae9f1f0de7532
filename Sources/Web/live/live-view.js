// Small parts and formats that the sections of the live page share.

import { byID, make } from "../frame/page.js";

/**
 * Makes the children of `parent` equal to `children`, and keeps the nodes that are equal already. So a redraw keeps the
 * focus, the selection and the place of a screen reader.
 */
export function patch(parent, ...children) {
    const wanted = [...make("div", {}, children).childNodes];
    wanted.forEach((child, index) => {
        const present = parent.childNodes[index];
        if (!present) parent.append(child);
        else if (!present.cloneNode().isEqualNode(child.cloneNode())) present.replaceWith(child);
        else if (!present.isEqualNode(child)) patch(present, ...child.childNodes);
    });
    while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

export function onSubmit(name, action) {
    byID(name).addEventListener("submit", (event) => {
        event.preventDefault();
        action();
    });
}

/** Keeps Escape, and the back button of a telephone, from closing the dialog `name` while it `hasDraft()`. */
export function keepDraft(name, hasDraft) {
    const guard = (event) => {
        if (event.defaultPrevented || !byID(name).open || !hasDraft()) return;
        event.preventDefault();
        patch(byID(`${name}-fault`), "Save or cancel your changes first.");
    };
    byID(name).addEventListener("cancel", guard);
    // A browser does not let a page prevent two `cancel` events in a row.
    addEventListener("keydown", (event) => {
        const dialog = event.target.closest("dialog") ?? byID(name);
        if (event.key === "Escape" && !event.isComposing && dialog === byID(name)) guard(event);
    });
}

/** A tone is a class of live.css: good, warn, bad, calm, plain or remote. */
export function pill(tone, text) {
    return make("span", { class: `pill ${tone}` }, text);
}

export function notice(tone, title, ...children) {
    return make("div", { class: `notice ${tone}` }, make("span", {}, make("strong", {}, title), " "), children);
}

/** A value as the reader sees and types it. */
export function valueText(value, type) {
    if (value === null || value === undefined) return "";
    return typeof value === "string" && type !== "json" ? value : JSON.stringify(value);
}

export function shortened(text, length) {
    const characters = [...text];
    return characters.length > length ? `${characters.slice(0, length - 1).join("")}…` : text;
}

/** The beginning of a text in quotes, for a message. */
export function quoted(text) {
    return `“${shortened(text, 60)}”`;
}

/** Tells a screen reader. */
export function speak(text) {
    byID("spoken").textContent = text;
}

const numberFormat = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const timeFormat = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const dayFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

export function numberText(number) {
    return numberFormat.format(Math.abs(number) < 100 ? number : Math.round(number));
}

export function counted(count, one, many = `${one}s`) {
    return `${numberText(count)} ${count === 1 ? one : many}`;
}

export function durationText(seconds) {
    const units = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]];
    const [size, unit] = units.find(([size]) => Math.abs(seconds) >= size) ?? [0.001, "ms"];
    return `${numberText(seconds / size)}\u00a0${unit}`;
}

/** The time of day for a moment of the last hours, and the date for other moments. */
export function momentText(moment) {
    const date = new Date(moment);
    if (Number.isNaN(date.getTime())) return String(moment);
    return (Math.abs(Date.now() - date) < 20 * 3600_000 ? timeFormat : dayFormat).format(date);
}

export function agoText(seconds) {
    if (seconds < 60) return "just now";
    const [size, unit] = seconds >= 2 * 86400 ? [86400, "d"] : seconds >= 2 * 3600 ? [3600, "h"] : [60, "min"];
    return `${numberText(Math.floor(seconds / size))}\u00a0${unit} ago`;
}

/** A moment that the browser's clock has not reached shows as it is, since one of the two clocks is wrong. */
export function ageText(moment) {
    const seconds = (Date.now() - Date.parse(moment)) / 1000;
    return seconds > -60 ? agoText(seconds) : momentText(moment);
}

export function timeElement(moment) {
    const date = new Date(moment);
    const day = date.toDateString() === new Date().toDateString() ? "" : `${dayFormat.format(date)} `;
    return make("time", { datetime: moment, title: moment }, `${day}at ${timeFormat.format(date)}`);
}
