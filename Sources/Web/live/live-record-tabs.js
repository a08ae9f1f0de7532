// Shows what the URL names: `#/` for the cluster, `#/albums?…` for a table, and `#/albums/7` for a record.

import { button, byID } from "../frame/page.js";
import { declarationDigest } from "./live-cluster.js";
import { ConflictWatch } from "./live-conflict-watch.js";
import { RecordAccess } from "./live-record-access.js";
import { Sidebar } from "./live-record-sidebar.js";
import { RecordTable } from "./live-record-table.js";
import { todoCollection } from "./live-record-todos.js";
import { notice, patch } from "./live-view.js";

function decodedID(text) {
    try {
        return decodeURIComponent(text);
    } catch {
        return text;
    }
}

export class RecordTabs {
    /** A URL that names no tab leads to the first collection, but only before the reader has seen the cluster. */
    #hasLanded = false;
    /** The form of the record that the URL names has been opened. */
    #hasOpened = false;

    constructor(node) {
        this.node = node;
        this.access = new RecordAccess(node, () => this.#choose());
        this.watch = new ConflictWatch(node, this.access, () => {
            this.sidebar.draw();
            this.table.conflicts.draw();
        });
        this.table = new RecordTable(node, this.access, this.watch);
        this.sidebar = new Sidebar(this.access, this.watch);
        const mayDeclare = Boolean(declarationDigest(node.health.info)) || node.hasToken || this.access.hasToken;
        const hasSidebar = mayDeclare || node.health.contact !== "locked";
        document.body.classList.toggle("is-landing", location.hash ? location.hash !== "#/" && hasSidebar : mayDeclare);
        document.body.classList.toggle("has-sidebar", hasSidebar);
        let before;
        const onHealth = () => {
            const { contact, info } = node.health;
            const now = contact === "locked" ? contact
                : contact === "answering" && info.ready && `declares ${declarationDigest(info)}`;
            if (this.access.isStale || (!now && contact !== "connecting")) document.body.classList.remove("is-landing");
            if (now && (now !== before || this.access.isStale)) this.access.read();
            before = now;
        };
        node.on("health", onHealth);
        onHealth();
        // A locked page has no health, so only a new stream tells it that the declarations may have changed.
        node.on("query", () => before === "locked" && this.access.read());
        addEventListener("hashchange", () => {
            for (const name of ["record", "schema", "history", "changes", "conflicts"]) byID(name).close();
            this.#hasOpened = false;
            this.#choose();
        });
        // The URL still names a record that was missing when a link led to it. So the link makes no `hashchange` now.
        addEventListener("click", ({ target }) => {
            if (target.closest(".named a")?.hash === location.hash) dispatchEvent(new Event("hashchange"));
        });
        byID("record").addEventListener("close", () => {
            // This event comes late. By then a link may have led to another record.
            if (byID("record").open || this.table.form.url !== location.hash) return;
            history.replaceState(null, "", location.hash.replace(/^(#\/\w+)\/[^?]*/, "$1"));
        });
    }

    /** Takes the token of a role, and shows a collection. Returns the reason if the token is of no use. */
    async openAsRole(token) {
        const refusal = await this.access.use(token);
        const first = this.access.collections?.[0];
        if (!refusal && !this.table.collection && first) location.hash = `#/${first.name}`;
        return refusal;
    }

    #choose() {
        const { collections = [], hasMore, hasToken, wasRevoked } = this.access;
        if (this.access.collections && !this.#hasLanded && (hasToken || this.node.health.contact !== "locked")) {
            this.#hasLanded = true;
            if (!location.hash && collections[0]) history.replaceState(null, "", `#/${collections[0].name}`);
        }
        document.body.classList.remove("is-landing");
        const [, named, id, query] = /^#\/(\w+)(?:\/([^?]+))?(?:\?(.*))?$/s.exec(location.hash) ?? [];
        // The todos need the same token as the health.
        const hasTodos = Boolean(this.access.collections) && this.node.health.contact !== "locked";
        const namesTodos = named === todoCollection.name;
        const shown = namesTodos && hasTodos ? todoCollection : collections.find(({ name }) => name === named);
        const ask = (title) => button(title, () => this.access.ask());
        // The form of a locked page takes the token of a role too.
        const offersToken = hasToken || (hasMore && (collections.length > 0 || this.node.health.contact !== "locked"));
        const offer = offersToken && (hasToken ? "Change the token" : "More with a token");
        this.sidebar.show(collections, shown, { offer, hasTodos, isSignedIn: hasToken || this.node.hasToken });
        const wanted = !shown && !namesTodos && hasMore && named;
        const reason = hasToken ? "Your token's role may not read it" : "It needs the token of a role";
        const denial = wasRevoked ? ["The node no longer accepts your token."]
            : wanted && [`${wanted} is not shown.`, `${reason}, or there is no such collection. `];
        patch(byID("denied"), denial ? notice("warn", ...denial, ask("Enter a token")) : undefined);
        document.body.classList.toggle("on-collection", Boolean(shown));
        this.watch.follow(collections);
        this.table.show(shown, new URLSearchParams(query));
        if (!shown || shown.isView || !id || this.#hasOpened) return;
        this.#hasOpened = true;
        this.table.open(decodedID(id));
    }
}
