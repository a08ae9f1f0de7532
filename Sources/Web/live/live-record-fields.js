// How the page shows the value of a declared field, and what it writes when the reader has changed that value.

import { make } from "../frame/page.js";
import { parseExactly } from "./live-node.js";
import { shortened, valueText } from "./live-view.js";

/** Like `valueText`. Midnight in UTC shows as its date alone. */
export function briefText(value, type) {
    const text = valueText(value, type);
    return type === "timestamp" ? text.replace("T00:00:00.000Z", "") : text;
}

/** A value to read, of about `length` characters at most. */
export function valueNodes(value, type, length) {
    if (type !== "set" || !Array.isArray(value)) return shortened(briefText(value, type), length);
    const shown = value.slice(0, length / 5)
        .map((text) => [make("span", { class: "element" }, shortened(text, 60)), " "]);
    return [shown, value.length > shown.length && "…"];
}

/** Like `valueNodes`, with a word for a value that would show as nothing. */
export function statedValue(value, type) {
    const word = value === null ? "null" : value === "" || (type === "set" && value.length === 0) ? "empty" : undefined;
    return word ? make("i", {}, word) : make("bdi", {}, valueNodes(value, type, 2000));
}

/** A field of the form. */
export class FieldInput {
    #value;
    #shown;
    /** A set is edited with one element on each line, unless lines cannot hold its elements. */
    #hasLines;

    /**
     * `isStored`: the value is that of a record, and not the default for a new one. Besides the declared keys, the
     * `rule` may have `isFixed`, `remarks` for the label, and `suggestions`.
     */
    constructor(name, rule, value, isStored) {
        Object.assign(this, { name, rule, isStored });
        this.#value = value;
        this.#hasLines = rule.type === "set" && (value ?? []).every((text) => /^[^\r\n]+$/.test(text));
        const text = this.#hasLines ? (value ?? []).join("\n") : valueText(value, rule.type);
        const attributes = { id: `page-field-${name}`, "aria-describedby": `page-hint-${name} page-fault-${name}` };
        const choices = rule.type === "boolean" ? ["true", "false"] : rule.enum;
        const options = choices
            && [...new Set(["", ...choices, text])].map((value) => make("option", { value }, value));
        const isLong = ["json", "set"].includes(rule.type) || text.includes("\n");
        this.element = options ? make("select", attributes, options) : make(isLong ? "textarea" : "input", attributes);
        this.element.value = text;
        if (rule.isFixed) this.lock(true);
        else if (rule.type === "timestamp") this.element.placeholder = "YYYY-MM-DDThh:mm:ssZ";
        if (rule.suggestions) this.element.setAttribute("list", `page-suggestions-${name}`);
        // A browser changes line ends, which must not count as an edit.
        this.#shown = this.element.value;
    }

    get nodes() {
        const options = this.rule.suggestions?.map((value) => make("option", { value }));
        return [this.element, options && make("datalist", { id: `page-suggestions-${this.name}` }, options)];
    }

    get isChanged() {
        return this.element.value !== (this.isStored ? this.#shown : "");
    }

    /** Unlike `isChanged`, this is false for the default of a new record. */
    get isEdited() {
        return this.element.value !== this.#shown;
    }

    get kindText() {
        const form = this.rule.type === "set" && (this.#hasLines ? "one element on each line" : "as JSON");
        const { type, references, required, remarks = [] } = this.rule;
        return [references ? `→ ${references}` : type, required && "required", form, ...remarks]
            .filter(Boolean).join(", ");
    }

    /** What a save adds to a stored counter, as a `BigInt`; `undefined` unless the text is an integer. */
    get increment() {
        const text = this.element.value.trim();
        if (this.rule.type !== "counter" || !this.isStored || !/^-?\d+$/.test(text)) return undefined;
        return BigInt(text) - BigInt(this.#shown);
    }

    /** A fixed field stays locked. */
    lock(isLocked) {
        this.element[this.element.options ? "disabled" : "readOnly"] = isLocked || Boolean(this.rule.isFixed);
    }

    revert() {
        this.element.value = this.#shown;
    }

    /**
     * The `value` to write, or a `fault`. For a stored counter or set, that is the difference from the shown value, so
     * the changes of others stay.
     */
    read() {
        const [text, { type }] = [this.element.value, this.rule];
        if (type === "set") return this.#readSet(text);
        if (type === "counter" && this.isStored) {
            const { increment } = this;
            if (increment === undefined) return { fault: "expected integer" };
            return { value: { $add: parseExactly(`${increment}`) } };
        }
        if (text === "") return { value: null };
        if (type === "string" || type === "timestamp") return { value: text };
        try {
            return { value: parseExactly(text) };
        } catch {
            // The node names the fault of a string in a field of another type.
            return type === "json" ? { fault: "expected JSON" } : { value: text };
        }
    }

    #readSet(text) {
        let elements;
        try {
            elements = this.#hasLines ? text.split("\n").filter(Boolean) : JSON.parse(text || "[]");
        } catch {
            return { fault: "expected JSON" };
        }
        if (!Array.isArray(elements)) return { fault: "expected array" };
        if (!this.isStored) return { value: elements };
        const [before, after] = [new Set(this.#value), new Set(elements)];
        const without = (one, other) => [...one].filter((element) => !other.has(element));
        return { value: { $add: without(after, before), $remove: without(before, after) } };
    }
}
