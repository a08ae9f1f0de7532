// A tab for each collection that the reader may see.

import { button, byID, make } from "../frame/page.js";
import { RecordAccess } from "./live-record-access.js";
import { RecordTable } from "./live-record-table.js";
import { notice, patch } from "./live-view.js";

export class RecordTabs {
    constructor(node) {
        this.node = node;
        this.access = new RecordAccess(node, () => this.#choose());
        this.table = new RecordTable(node, this.access);
        let before;
        const onHealth = () => {
            const { contact, info } = node.health;
            const now = contact === "locked" || (contact === "answering" && info.ready) ? contact : undefined;
            if (now && (now !== before || this.access.isStale)) this.access.read();
            before = now;
        };
        node.on("health", onHealth);
        onHealth();
        // A locked page has no health, so only a new stream tells it that the node may have restarted.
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
        const shown = collections.find(({ name }) => location.hash === `#/${name}`);
        const tab = (title, href, isShown) => make("a", { href, "aria-current": isShown && "page" }, title);
        const ask = (title) => button(title, () => this.access.ask());
        // The form of a locked page takes the token of a role too.
        const offersToken = hasToken || (hasMore && (collections.length > 0 || this.node.health.contact !== "locked"));
        patch(byID("tabs"), (collections.length > 0 || offersToken) && [
            tab("Cluster and todos", "#/", !shown),
            collections.map(({ name }) => tab(name, `#/${name}`, name === shown?.name)),
            offersToken && ask(hasToken ? "Change the token" : "More with a token"),
        ]);
        const wanted = !shown && hasMore && /^#\/(\w+)$/.exec(location.hash)?.[1];
        const reason = hasToken ? "Your token's role may not read it" : "It needs the token of a role";
        const denial = wasRevoked ? ["The node no longer accepts your token."]
            : wanted && [`${wanted} is not shown.`, `${reason}, or there is no such collection. `];
        patch(byID("denied"), denial ? notice("warn", ...denial, ask("Enter a token")) : undefined);
        document.body.classList.toggle("on-collection", Boolean(shown));
        this.table.show(shown);
    }
}
