// Reads the document of a server that wants a token. A browser cannot send one for the page itself.

import { byID } from "../frame/page.js";
import { TabTokens } from "../frame/tokens.js";

export const docsTokens = new TabTokens(location.origin + location.pathname.replace(/\/docs\/?$/, ""));

/** The document as `root`, or the `refusal` in words. */
async function readDocument(token) {
    try {
        const headers = { Authorization: `Bearer ${token}` };
        const answer = await fetch(`${docsTokens.root}/openapi.json`, { headers });
        if (answer.ok) return { root: await answer.json() };
        const reasons = {
            401: "The node does not accept this token.",
            403: "The token of a role does not open the reference, which describes all collections.",
        };
        return { refusal: reasons[answer.status] ?? `The node answers with status ${answer.status}.` };
    } catch {
        return { refusal: "The node did not answer." };
    }
}

/** Tries the tokens of the tab, and then asks until one opens the document. */
export async function unlockedDocument() {
    for (const token of ["docs", "node", "role"].map((kind) => docsTokens.get(kind)).filter(Boolean)) {
        const { root, refusal } = await readDocument(token);
        if (root) return root;
        byID("refusal").textContent = refusal;
    }
    const [form, input] = [byID("lock"), byID("lock-token")];
    form.hidden = false;
    input.focus();
    return new Promise((resolve) => form.addEventListener("submit", async (event) => {
        event.preventDefault();
        const token = input.value.trim();
        const { root, refusal = "" } = await readDocument(token);
        form.querySelector(".fault").textContent = refusal;
        if (!root) return;
        docsTokens.set("docs", token);
        resolve(root);
    }));
}
