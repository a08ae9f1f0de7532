// A tab for each collection and view that the reader may see.

import { button, byID, make } from "../frame/page.js";
import { declarationDigest } from "./live-cluster.js";
import { RecordAccess } from "./live-record-access.js";
import { RecordTable } from "./live-record-table.js";
import { notice, patch } from "./live-view.js";

export class RecordTabs {
    /** A URL that names no tab leads to the first collection, but only before the reader has seen the todos. */
    #hasLanded = false;

    constructor(node) {
        this.node = node;
        this.access = new RecordAccess(node, () => this.#choose());
        this.table = new RecordTable(node, this.access);
        document.body.classList.toggle("is-landing", !location.hash && Boolean(declarationDigest(node.health.info)));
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
        addEventListener("hashchange", () => this.#choose());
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
        if (this.access.collections && !this.#hasLanded && this.node.health.contact !== "locked") {
            this.#hasLanded = true;
            if (!location.hash && collections[0]) history.replaceState(null, "", `#/${collections[0].name}`);
        }
        document.body.classList.remove("is-landing");
        const [, named, query] = /^#\/(\w+)(?:\?(.*))?$/s.exec(location.hash) ?? [];
        const shown = collections.find(({ name }) => name === named);
        const tab = (title, href, isShown, isView) =>
            make("a", { href, "aria-current": isShown && "page", class: isView && "view" }, title);
        const ask = (title) => button(title, () => this.access.ask());
        // The form of a locked page takes the token of a role too.
        const offersToken = hasToken || (hasMore && (collections.length > 0 || this.node.health.contact !== "locked"));
        patch(byID("tabs"), (collections.length > 0 || offersToken) && [
            collections.map(({ name, isView }) => tab(name, `#/${name}`, name === shown?.name, isView)),
            tab("Cluster and todos", "#/", !shown),
            offersToken && ask(hasToken ? "Change the token" : "More with a token"),
        ]);
        const current = byID("tabs").querySelector("[aria-current]");
        if (current) byID("tabs").scrollLeft = current.offsetLeft - (innerWidth - current.offsetWidth) / 2;
        const wanted = !shown && hasMore && named;
        const reason = hasToken ? "Your token's role may not read it" : "It needs the token of a role";
        const denial = wasRevoked ? ["The node no longer accepts your token."]
            : wanted && [`${wanted} is not shown.`, `${reason}, or there is no such collection. `];
        patch(byID("denied"), denial ? notice("warn", ...denial, ask("Enter a token")) : undefined);
        document.body.classList.toggle("on-collection", Boolean(shown));
        this.table.show(shown, new URLSearchParams(query));
    }
}
