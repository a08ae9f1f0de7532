// Offers the records of a collection below an input, by the words or the id that the reader types.

import { make } from "../frame/page.js";
import { recordName } from "./live-record-names.js";
import { quoted, valueText } from "./live-view.js";

const offeredRecords = 50;
const pickerPauseMilliseconds = 150;

/** Enter takes the first choice, so "Rock" must come before "Rock And Roll". */
function choiceRank({ id, name = "" }, text) {
    const [own, typed] = [name.toLowerCase(), text.toLowerCase()];
    return [id === text, own === typed, own.startsWith(typed), own.includes(typed), true].indexOf(true);
}

/**
 * The input becomes a combobox. `list` must stand beside it. The `id` of a choice is the text that a reference holds.
 * A choice may have a `record` and a `name`.
 */
export class RecordPicker {
    #choices = [];
    #active = -1;
    #timer;
    /** Only the answer to the latest search counts. */
    #latest;
    /** Ends the listeners of the open list. */
    #opening;

    /** `requests` are those of the offered collection. */
    constructor(input, requests, onPick) {
        Object.assign(this, { input, requests, onPick });
        this.list = make("div", {
            id: `${input.id}-choices`, class: "choices", role: "listbox", popover: "manual", tabindex: "-1",
            "aria-label": `Records of ${requests.collection.name}`, onmousedown: (event) => event.preventDefault(),
        });
        Object.assign(input, { role: "combobox", ariaExpanded: "false", ariaAutoComplete: "list" });
        input.setAttribute("aria-controls", this.list.id);
        input.addEventListener("input", () => {
            this.#cancel();
            this.#activate(-1);
            this.#timer = setTimeout(() => this.#offer(input.value.trim()), pickerPauseMilliseconds);
        });
        input.addEventListener("click", () => this.#opening || this.#offer(""));
        input.addEventListener("blur", () => this.close());
        input.addEventListener("keydown", (event) => this.#press(event));
    }

    /** The record with this id, and then those with these words, the closest names first. Throws a `NodeFault`. */
    async search(text) {
        const { requests } = this;
        // The id of a view may be a number, which a word cannot be compared with.
        const [exact, found, field] = await Promise.all([
            text && requests.find(text).catch(() => undefined), requests.search(text, offeredRecords),
            requests.referredField(),
        ]);
        const all = [exact, ...found].filter(Boolean)
            .map((record) => ({ id: valueText(record[field]), record, name: recordName(requests.collection, record) }));
        return all.filter(({ id }, index) => index === 0 || id !== all[0].id)
            .sort((a, b) => (text ? choiceRank(a, text) - choiceRank(b, text) : 0));
    }

    close() {
        this.#cancel();
        this.#activate(-1);
        this.#opening?.abort();
        this.#opening = undefined;
        if (this.list.matches(":popover-open")) this.list.hidePopover();
        this.input.ariaExpanded = "false";
    }

    #cancel() {
        clearTimeout(this.#timer);
        this.#latest = undefined;
    }

    async #offer(text) {
        if (this.input.readOnly) return;
        const search = this.#latest = {};
        let [choices, remark] = [[], undefined];
        try {
            choices = await this.search(text);
            if (choices.length === 0) remark = "No record matches.";
            if (choices.length >= offeredRecords) remark = "Type to find others.";
        } catch (fault) {
            remark = fault.message;
        }
        if (search !== this.#latest || document.activeElement !== this.input) return;
        // A reference is not enforced, and its record may not have reached this node yet.
        const isUnknown = text && choices[0]?.id !== text;
        this.#choices = isUnknown ? [...choices, { id: text, isUnknown }] : choices;
        this.list.replaceChildren(...this.#choices.map((choice, index) => make("div",
            { id: `${this.list.id}-${index}`, role: "option", onclick: () => this.#pick(choice) },
            choice.isUnknown ? make("i", {}, `Use ${quoted(choice.id)} as the id`)
                : [make("bdi", {}, choice.name ?? choice.id), choice.name && make("small", {}, choice.id)],
        )), remark ? make("p", { class: "note" }, remark) : "");
        this.#open();
        this.#activate(text && choices.length > 0 ? 0 : -1);
    }

    #open() {
        this.#place();
        if (this.#opening) return;
        const { signal } = this.#opening = new AbortController();
        const follow = () => (this.input.isConnected ? this.#place() : this.close());
        addEventListener("scroll", follow, { capture: true, signal });
        visualViewport.addEventListener("resize", follow, { signal });
        this.list.showPopover();
        this.input.ariaExpanded = "true";
    }

    /** Below the input, unless the room above it is needed. */
    #place() {
        const box = this.input.getBoundingClientRect();
        const below = visualViewport.offsetTop + visualViewport.height - box.bottom;
        const [isAbove, width] = [below < 220 && box.top > below, Math.max(box.width, 280)];
        Object.assign(this.list.style, {
            left: `${Math.max(4, Math.min(box.left, innerWidth - width - 8))}px`, width: `${width}px`,
            top: `${isAbove ? box.top - 4 : box.bottom + 4}px`, translate: isAbove ? "0 -100%" : "",
            maxHeight: `${Math.min(300, (isAbove ? box.top : below) - 12)}px`,
        });
    }

    #activate(index) {
        this.#active = index;
        const options = this.list.querySelectorAll("[role=option]");
        options.forEach((option, place) => { option.ariaSelected = `${place === index}`; });
        this.input.setAttribute("aria-activedescendant", options[index]?.id ?? "");
        options[index]?.scrollIntoView({ block: "nearest" });
    }

    #press(event) {
        const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
        if (event.isComposing) return;
        if (step && !this.#opening) this.#offer("");
        else if (step) this.#activate(Math.min(Math.max(this.#active + step, 0), this.#choices.length - 1));
        else if (event.key === "Enter" && this.#active >= 0) this.#pick(this.#choices[this.#active]);
        else if (event.key === "Escape" && this.#opening) this.close();
        else return;
        event.preventDefault();
    }

    #pick(choice) {
        this.close();
        this.onPick(choice);
    }
}
