// The parts that all pages share. Text becomes text nodes, never markup.

/** Makes an element with attributes and children. An attribute `on…` adds a listener. Text becomes a text node. */
export function make(tag, attributes = {}, ...children) {
    return equip(document.createElement(tag), attributes, children);
}

/** Like `make`, for SVG. */
export function makeShape(tag, attributes = {}, ...children) {
    return equip(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

function equip(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
        if (value === undefined || value === false) continue;
        if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
        else element.setAttribute(name, value === true ? "" : value);
    }
    element.append(...children.flat(Infinity).filter((child) => child !== undefined && child !== false));
    return element;
}

export function button(title, onclick, attributes = {}) {
    return make("button", { type: "button", onclick, ...attributes }, title);
}

export function byID(name) {
    return document.getElementById(`page-${name}`);
}

/** The JSON that the server has put into the page. */
export function embeddedDocument() {
    return JSON.parse(byID("document").textContent);
}

/** Calls `action` when the reader presses `key` outside of a text field. */
export function onShortcut(key, action) {
    document.addEventListener("keydown", (event) => {
        if (event.key !== key || event.ctrlKey || event.metaKey) return;
        if (event.target.closest("input:not([type=checkbox], [type=radio]), textarea, select, dialog")) return;
        event.preventDefault();
        action();
    });
}
