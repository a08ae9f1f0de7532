// The tokens of a browser's tab. They outlast a reload, and the pages of one API share them.

const tokenKinds = ["node", "role", "docs"];

/** A kind is "node" for the node's own token, "role" for one that opens collections, or "docs" for that of /docs. */
export class TabTokens {
    /** `root` is the URL of the API, since a proxy may show several nodes under one origin. */
    constructor(root) {
        this.root = root;
    }

    get(kind) {
        try {
            return sessionStorage.getItem(`${kind} token of ${this.root}`) ?? undefined;
        } catch {
            return undefined;
        }
    }

    /** Without `token`, forgets the present one. */
    set(kind, token) {
        try {
            if (token) sessionStorage.setItem(`${kind} token of ${this.root}`, token);
            else sessionStorage.removeItem(`${kind} token of ${this.root}`);
        } catch {
            // The browser forbids storage, so the page asks again after a reload.
        }
    }

    clear() {
        for (const kind of tokenKinds) this.set(kind);
    }

    /** The Back button can revive a page whose memory has a token that the reader has since signed out of. */
    reloadWhenOutdated() {
        const all = () => tokenKinds.map((kind) => this.get(kind)).join(" ");
        let before;
        addEventListener("pagehide", () => { before = all(); });
        addEventListener("pageshow", ({ persisted }) => persisted && all() !== before && location.reload());
    }
}
