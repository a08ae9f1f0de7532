// The list of collections and views beside the page. A narrow screen has it behind a button.

import { byID, make } from "../frame/page.js";
import { conflictCountText } from "./live-conflict-watch.js";
import { tabTokens } from "./live-node.js";
import { patch } from "./live-view.js";

function conflictBadge(list) {
    const title = conflictCountText(list);
    const text = list.isUnknown ? "?" : list.conflicts.length > 0 && title.split(" ")[0];
    return text && make("span", { class: "badge warn", role: "img", title, "aria-label": title }, text);
}

export class Sidebar {
    #collections = [];
    #shown;

    /** `watch` is the `ConflictWatch`. */
    constructor(access, watch) {
        this.watch = watch;
        byID("menu").addEventListener("click", () => this.#open(byID("menu").ariaExpanded !== "true"));
        addEventListener("click", ({ target }) => target.closest("#page-menu, #page-find") || this.#open(false));
        addEventListener("keydown", ({ key }) => key === "Escape" && this.#open(false));
        byID("find").addEventListener("input", () => this.draw());
        byID("find").addEventListener("keydown", ({ key }) => {
            if (key === "Enter") byID("collections").querySelector("a")?.click();
        });
        byID("ask").addEventListener("click", () => access.ask());
        byID("sign-out").addEventListener("click", () => {
            tabTokens.clear();
            location.reload();
        });
    }

    /** `offer` is the title of the button that asks for a token, if there is to be one. */
    show(collections, shown, { offer, isSignedIn, hasTodos }) {
        const hasMoved = shown?.name !== this.#shown?.name;
        [this.#collections, this.#shown] = [collections, shown];
        const hasContent = collections.length > 0 || hasTodos || Boolean(offer) || isSignedIn;
        document.body.classList.toggle("has-sidebar", hasContent);
        if (hasMoved) byID("find").value = "";
        byID("find").hidden = collections.length === 0;
        byID("todos").hidden = !hasTodos;
        byID("todos").ariaCurrent = shown?.isTodos ? "page" : null;
        byID("cluster").ariaCurrent = shown ? null : "page";
        byID("sign-out").hidden = !isSignedIn;
        byID("ask").hidden = !offer;
        patch(byID("ask"), offer);
        this.draw();
        if (hasMoved) byID("collections").querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
    }

    #open(isOpen) {
        byID("menu").ariaExpanded = `${isOpen}`;
        byID("tabs").classList.toggle("open", isOpen);
    }

    draw() {
        const wanted = byID("find").value.trim().toLowerCase();
        const found = this.#collections.filter(({ name }) => name.toLowerCase().includes(wanted));
        const link = ({ name }) => make("a",
            { href: `#/${name}`, title: name, "aria-current": name === this.#shown?.name && "page" },
            make("span", {}, name), conflictBadge(this.watch.of({ name })));
        const group = (title, members) => members.length > 0 && [make("h2", {}, title), members.map(link)];
        patch(byID("collections"),
            group("Collections", found.filter(({ isView }) => !isView)),
            group("Views", found.filter(({ isView }) => isView)),
            wanted && found.length === 0 && make("p", { class: "note" }, "No name matches."));
        byID("menu").classList.toggle("warn", this.#collections.some((one) => this.watch.of(one).conflicts.length > 0));
    }
}
