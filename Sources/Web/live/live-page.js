// Builds the live page, and shows the state of the contact with the node.

import { byID, embeddedDocument, onShortcut } from "../frame/page.js";
import { clusterState, memberLink, showCluster } from "./live-cluster.js";
import { apiRoot, bearer, NodeLink, tabTokens } from "./live-node.js";
import { showRates } from "./live-rates.js";
import { RecordTabs } from "./live-record-tabs.js";
import { momentText, notice, onSubmit, patch, pill, speak } from "./live-view.js";

function showHealth(node) {
    const { contact, info, rates } = node.health;
    const [isLocked, wasLocked] = [contact === "locked", !byID("lock").hidden];
    const [tone, word] = contactWord(node);
    const [clusterTone, clusterWords] = isLocked || contact === "away" || !info
        ? ["calm", "Cluster unknown"] : clusterState(info);
    const alarm = (tone === "bad" && word) || (clusterTone === "bad" && clusterWords);
    document.title = [alarm, info?.node_name, "auto-cluster-sync"].filter(Boolean).join(" · ");
    patch(byID("name"), info?.node_name ?? location.host);
    patch(byID("state"), pill(clusterTone, clusterWords));
    // A live stream from a node in trouble is no good news.
    patch(byID("link"), pill(tone === "good" && ["bad", "warn"].includes(clusterTone) ? "calm" : tone, word));
    patch(byID("banner"), !isLocked && banner(node.health));
    byID("lock").hidden = !isLocked;
    byID("content").hidden = isLocked || !info;
    byID("content").classList.toggle("stale", contact === "away");
    if (isLocked && !wasLocked) byID("token").focus({ preventScroll: true });
    if (info) showCluster(info, contact === "away");
    if (rates) showRates(rates);
}

function contactWord({ health: { contact, info }, isLive }) {
    if (contact === "locked") {
        if (isLive) return ["good", "Live"];
        return document.body.classList.contains("on-collection") ? ["plain", "Polling"] : ["calm", "Locked"];
    }
    if (contact === "away") return ["bad", "No answer"];
    if (info && !info.ready) return ["warn", "Not ready"];
    if (isLive) return ["good", "Live"];
    return contact === "connecting" ? ["calm", "Connecting"] : ["plain", "Polling"];
}

function banner({ contact, info, heardAt }) {
    if (!info) return contact === "away" && notice("bad", "The node does not answer.", "The page keeps trying.");
    const links = info.members.map((member) => memberLink(member, info)).filter(Boolean).slice(0, 5);
    const others = links.length > 0 && [" Other nodes: ", links];
    if (contact === "away") {
        return notice("bad", `${info.node_name} does not answer.`,
            `The page shows the state of ${momentText(heardAt)}, and reconnects by itself.`, others);
    }
    return !info.ready && notice("warn", `${info.node_name} is not ready:`, `${info.activity}.`, others);
}

function startPage(state) {
    const node = new NodeLink(state);
    node.on("health", () => showHealth(node));
    node.on("member", ({ name, status }) => speak(`${name}: ${status}`));
    const tabs = new RecordTabs(node);
    onSubmit("lock", async () => {
        patch(byID("refusal"));
        const token = byID("token").value.trim();
        const status = await node.unlock(token);
        // The health refuses an admin token as it does a wrong one, and public collections take both.
        const opensCollections = status === 403 || (status === 401
            && await node.request("HEAD", "/docs", undefined, bearer(token)).then(() => true, () => false));
        const refusal = opensCollections ? await tabs.openAsRole(token)
            : status && "The node does not accept this token.";
        if (!refusal) byID("token").value = "";
        patch(byID("refusal"), refusal ?? (opensCollections && "Your token opens collections only. "
            + "The cluster and the todos need the node's API token."));
    });
    onShortcut("/", () => byID("search").focus());
    byID("docs").href = `${apiRoot}/docs`;
    tabTokens.reloadWhenOutdated();
    showHealth(node);
    node.run();
}

startPage(embeddedDocument());
