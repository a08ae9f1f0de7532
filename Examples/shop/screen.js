// What the screens share.

export const money = (cents) => (cents / 100).toFixed(2);
export const oldestFirst = ({ records }) => [...records.values()]
    .sort((a, b) => (a.created_at + a.id < b.created_at + b.id ? -1 : 1));

/** Texts become text nodes, never markup. */
export function make(tag, properties, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(...children);
    return element;
}

export function row(text, ...rest) {
    return make("li", {}, make("span", {}, text), ...rest);
}

/** Totals, views and references have no live query. A failed read leaves the last state on the screen. */
export async function keepReading(read) {
    for (;;) {
        if (!document.hidden) await read().catch(() => {});
        await new Promise((resolve) => setTimeout(resolve, 1000));
    }
}

function reasonOf(error) {
    if (error.status === 429) return `too many at once, try again in ${error.retryAfter} s`;
    return error.problem?.errors?.[0]?.location.endsWith(".stock") ? "not enough in stock" : error.message;
}

export class Screen {
    #element;

    constructor(template, name) {
        this.#element = document.getElementById(template).content.firstElementChild.cloneNode(true);
        this.#element.id = this.part("h2").textContent = name;
        document.querySelector("main").append(this.#element);
    }

    part(selector) {
        return this.#element.querySelector(selector);
    }

    showLink(liveLists, words = "Live") {
        const isLive = liveLists.every((list) => list.isLive);
        this.part(".link").textContent = isLive ? words : "Connecting…";
        // A browser may have no connection left for a list, or the login may fail.
        this.part(".outage").textContent = liveLists.find((list) => list.error)?.error.message ?? "";
        this.part(".link").classList.toggle("bad", !isLive);
    }

    /** Keeps the rows that have not changed, so that a change from another node takes no button from under a finger. */
    showRows(selector, rows) {
        const list = this.part(selector);
        for (const old of [...list.children]) if (!rows.some((one) => one.isEqualNode(old))) old.remove();
        rows.forEach((one, index) => {
            if (!one.isEqualNode(list.children[index])) list.insertBefore(one, list.children[index]);
        });
        while (list.children.length > rows.length) list.lastChild.remove();
    }

    /** Returns whether the write has succeeded. Its result comes by the live lists, as all other changes do. */
    async report(write, advice = "Try again.") {
        const error = await write.then(() => undefined, (error) => error);
        this.part(".fault").textContent = !error ? ""
            : error.isKeyExpired ? "Not sent again: the first try is a week old, and may have counted."
            : error.isUnconfirmed ? `Not confirmed. ${advice}` : `Refused: ${reasonOf(error)}.`;
        return !error;
    }
}
