// Builds the page: the content of the document in its order, and the navigation.

import { button, byID, embeddedDocument, make, onShortcut } from "../frame/page.js";
import { docsTokens, unlockedDocument } from "./docs-lock.js";
import { bearerSchemes, groupsOf, operationsOf, resolve } from "./docs-model.js";
import { DocumentView, methodBadge, pathNodes, prose } from "./docs-view.js";
import { Session, TryPanel } from "./docs-try.js";

function isForAdmins(group) {
    return group.operations.every((operation) => operation.isAdmin);
}

/** Keeps parts that few readers need behind one line. */
function folded(parts, noun) {
    return make("details", { class: "folded" },
        make("summary", {}, `${parts.length} ${noun}${parts.length === 1 ? "" : "s"}`), parts);
}

class Page {
    constructor(root) {
        this.root = root;
        this.session = new Session(root);
        this.view = new DocumentView(root);
        this.groups = groupsOf(root, operationsOf(root));
        this.schemas = Object.entries(root.components?.schemas ?? {});
        this.links = [];
    }

    show() {
        const { title = "API", version = "", "x-home": home } = this.root.info ?? {};
        document.title = title;
        byID("title").textContent = title;
        byID("version").textContent = version;
        if (home) Object.assign(byID("home"), { href: `${this.session.base}/`, hidden: false });
        byID("lock").remove();
        const main = byID("main");
        main.append(this.intro(title), ...this.groups.map((group) => this.group(group)));
        if (this.schemas.length) {
            main.append(make("h2", { id: "page-schemas" }, "Schemas"),
                folded(this.schemas.map(([name, schema]) => this.view.schema(name, schema)), "schema"));
        }
        byID("list").append(...this.navigation());
        this.connect();
        this.goToHash();
    }

    intro(title) {
        const info = this.root.info ?? {};
        return make("section", { class: "intro", id: "page-top", "aria-label": "Overview" },
            make("h1", {}, title), prose(info.summary), prose(info.description),
            make("dl", { class: "headers" },
                make("dt", {}, "Requests go to"), make("dd", {}, this.session.base),
                make("dt", {}, "Described by"), make("dd", {},
                    make("a", { href: `${this.session.base}/openapi.json` }, "/openapi.json"), `, OpenAPI ${this.root.openapi ?? ""}`),
                info.license && [make("dt", {}, "Licence"), make("dd", {}, info.license.name)]),
            this.tokenField());
    }

    tokenField() {
        const [name] = bearerSchemes(this.root);
        if (name === undefined) return undefined;
        const scheme = resolve(this.root, this.root.components.securitySchemes[name]);
        // Browsers want a form around a password field. The form is never submitted.
        const attributes = { class: "field token", autocomplete: "off", onsubmit: (event) => event.preventDefault() };
        const input = make("input", { id: "page-token", type: "password", autocomplete: "off", spellcheck: "false" });
        const use = (token) => {
            input.value = token;
            docsTokens.set("docs", token);
            this.session.set({ token });
        };
        input.value = this.session.token;
        input.addEventListener("input", () => use(input.value.trim()));
        const [own, role] = [docsTokens.get("node"), docsTokens.get("role")];
        return make("form", attributes,
            make("label", { for: "page-token" }, "Bearer token"), input, prose(scheme.description),
            make("p", { class: "note" }, "This tab keeps the token until you close the tab."),
            own && role && make("div", { class: "buttons" },
                button("Use the node's token", () => use(own)), button("Use your other token", () => use(role))));
    }

    group(group) {
        const operations = group.operations.map((operation) => this.operation(operation));
        return make("section", { "aria-label": group.name },
            make("h2", {}, group.name), prose(group.description),
            isForAdmins(group) ? folded(operations, "operation") : operations);
    }

    operation(operation) {
        const titleID = `${operation.id}-title`;
        return make("section", { class: "operation", id: operation.id, "aria-labelledby": titleID },
            make("h3", { id: titleID }, make("a", { href: `#${operation.id}`, class: "title" }, operation.summary),
                operation.isDeprecated && make("span", { class: "need" }, "deprecated")),
            make("p", { class: "line" }, methodBadge(operation.method), make("code", {}, pathNodes(operation.path)),
                make("span", { class: "id" }, operation.id)),
            make("div", { class: "columns" },
                this.view.operation(operation), new TryPanel(this.root, operation, this.session).element));
    }

    navigation() {
        const link = (id, words, ...children) => {
            const anchor = make("a", { href: `#${id}`, onclick: () => this.choose(id) }, children);
            const item = make("li", {}, anchor);
            this.links.push({ id, item, anchor, words: words.join(" ").toLowerCase() });
            return item;
        };
        const list = (title, isOpen, items) => make("details", { class: "group", open: isOpen },
            make("summary", {}, make("h2", {}, title)), make("ul", {}, items));
        const lists = this.groups.map((group) => list(group.name, !isForAdmins(group), group.operations.map((operation) => link(
            operation.id, [operation.id, operation.method, operation.path, operation.summary, group.name],
            methodBadge(operation.method), make("span", { class: "name", title: operation.summary }, operation.path)))));
        if (this.schemas.length) {
            lists.push(list("Schemas", false, this.schemas.map(([name]) => (
                link(`schema-${name}`, [name, "schema"], make("span", { class: "name" }, name))))));
        }
        this.nothing = make("p", { class: "note", hidden: true }, "Nothing has these words.");
        return [...lists, this.nothing];
    }

    /** Follows the filter, the keyboard, the URL and the scroll position. */
    connect() {
        const filter = byID("filter");
        filter.addEventListener("input", () => this.filter(filter.value));
        filter.addEventListener("keydown", (event) => {
            if (event.key === "Enter") this.links.find(({ item }) => !item.hidden)?.anchor.click();
        });
        onShortcut("/", () => {
            this.openMenu(true);
            filter.focus();
        });
        byID("menu").addEventListener("click", () => this.openMenu(!byID("nav").classList.contains("open")));
        addEventListener("hashchange", () => this.goToHash());
        const seen = new IntersectionObserver((entries) => {
            for (const { target, isIntersecting } of entries) {
                if (isIntersecting) this.mark(target.id);
            }
        }, { rootMargin: "-20% 0px -75% 0px" });
        for (const section of document.querySelectorAll(".operation, .schema")) seen.observe(section);
    }

    filter(text) {
        const words = text.toLowerCase().split(/\s+/).filter(Boolean);
        for (const link of this.links) link.item.hidden = !words.every((word) => link.words.includes(word));
        for (const group of byID("list").querySelectorAll(".group")) {
            group.hidden = !group.querySelector("li:not([hidden])");
            if (words.length) group.open = true;
        }
        this.nothing.hidden = this.links.some(({ item }) => !item.hidden);
    }

    /** The URL does not change if it names the place already, so no `hashchange` would unfold it. */
    choose(id) {
        this.openMenu(false);
        this.reveal(id);
    }

    reveal(id) {
        const target = document.getElementById(id);
        for (const element of [target, this.links.find((link) => link.id === id)?.item]) {
            element?.closest("details")?.setAttribute("open", "");
        }
        target?.scrollIntoView();
    }

    openMenu(isOpen) {
        byID("nav").classList.toggle("open", isOpen);
        byID("menu").setAttribute("aria-expanded", String(isOpen));
    }

    mark(id) {
        for (const link of this.links) {
            if (link.id === id) link.anchor.setAttribute("aria-current", "true");
            else link.anchor.removeAttribute("aria-current");
        }
        this.links.find((link) => link.id === id)?.anchor.scrollIntoView({ block: "nearest" });
    }

    /** Scrolls to the place that the URL names. The browser looked for it before the page had it. */
    goToHash() {
        let id = location.hash.slice(1);
        try {
            id = decodeURIComponent(id);
        } catch {}
        this.reveal(id);
    }
}

async function startDocs() {
    docsTokens.reloadWhenOutdated();
    new Page(embeddedDocument() ?? await unlockedDocument()).show();
}

startDocs();
