// Builds the live page, and shows the state of the contact with the node.

import { byID, embeddedDocument, make, onShortcut } from "../frame/page.js";
import { clusterState, isCutOff, showCluster, warningCount } from "./live-cluster.js";
import { memberLink } from "./live-members.js";
import { apiRoot, bearer, NodeLink, tabTokens } from "./live-node.js";
import { showRates } from "./live-rates.js";
import { RecordTabs } from "./live-record-tabs.js";
import { counted, momentText, notice, onSubmit, patch, pill, speak } from "./live-view.js";

function showHealth(node) {
    const { contact, info, rates, probe, flags } = node.health;
    const [isLocked, wasLocked] = [contact === "locked", !byID("lock").hidden];
    const isKnown = !isLocked && contact !== "away" && Boolean(info);
    const [tone, word] = contactWord(node);
    const [clusterTone, clusterWords] = isKnown ? clusterState(info)
        : isLocked ? lockedState(flags) : ["calm", "Cluster unknown"];
    const warnings = isKnown && warningCount(info) > 0 && counted(warningCount(info), "warning");
    const alarm = [tone === "bad" && word, clusterTone === "bad" && clusterWords].filter(Boolean).join(" · ");
    document.title = [alarm || warnings, info?.node_name, "auto-cluster-sync"].filter(Boolean).join(" · ");
    patch(byID("name"), info?.node_name ?? location.host);
    patch(byID("state"), clusterWords && pill(clusterTone, clusterWords));
    patch(byID("warnings"), warnings && make("a", { href: "#/" }, pill("warn", warnings)));
    // A live stream from a node in trouble is no good news.
    const isInTrouble = warnings || ["bad", "warn"].includes(clusterTone)
        || (isLocked && (!probe || flags?.no_majority));
    patch(byID("link"), pill(tone === "good" && isInTrouble ? "calm" : tone, word));
    patch(byID("banner"), takesNoWrites(node.health) && notice("bad", "This node takes no writes.",
        "Its disk is full or fails, so it refuses what you save."),
        isLocked ? lockedBanner(node.health) : banner(node.health));
    byID("lock").hidden = !isLocked;
    byID("content").hidden = isLocked || !info;
    byID("content").classList.toggle("stale", contact === "away");
    if (isLocked && !wasLocked) byID("token").focus({ preventScroll: true });
    if (info) showCluster(info, contact === "away");
    if (rates) showRates(rates);
}

function takesNoWrites({ contact, info, flags }) {
    return Boolean(contact === "locked" ? flags?.cannot_store : contact !== "away" && info?.disk_fault);
}

/** What a reader who may not see the cluster learns of it. An office lacks a majority whenever its shops are off. */
function lockedState(flags) {
    if (flags?.cut_off) return ["bad", "Cut off"];
    return flags?.no_majority ? ["calm", "Partly connected"] : [];
}

function contactWord({ health, isLive }) {
    const { contact, info, probe } = health;
    if (takesNoWrites(health)) return ["bad", "Takes no writes"];
    if (contact === "locked") {
        if (probe === "away") return ["bad", "No answer"];
        if (probe === "not ready") return ["warn", "Not ready"];
        if (isLive) return ["good", "Live"];
        return document.body.classList.contains("on-collection") ? ["plain", "Polling"] : ["calm", "Locked"];
    }
    if (contact === "away") return ["bad", "No answer"];
    if (info && !info.ready) return ["warn", "Not ready"];
    if (isLive) return ["good", "Live"];
    return contact === "connecting" ? ["calm", "Connecting"] : ["plain", "Polling"];
}

/** For a reader who may not see the cluster. */
function lockedBanner({ probe, flags }) {
    if (probe === "away") return banner({ contact: "away" });
    if (flags?.cut_off) return cutOffBanner({});
    return flags?.no_majority && notice("calm", "Some nodes are off or out of reach.",
        "They get what is saved here when they are back, and their latest changes may be missing.");
}

function cutOffBanner({ node_name: name, cut_off: cut }) {
    if (!cut) {
        return notice("bad", "This node is cut off.",
            "What is saved here stays here until the link returns, and the changes of other nodes are missing.");
    }
    const { since, unshared_writes: count, at_least: mayBeMore } = cut;
    const bound = mayBeMore ? "At least " : "";
    const writes = count > 0 ? `${bound}${counted(count, "write exists", "writes exist")} only here.`
        : mayBeMore ? "Writes from before its start may exist only here." : "No write exists only here.";
    return notice("bad", `${name} is cut off since ${momentText(since)}.`, writes);
}

function banner({ contact, info, heardAt }) {
    if (!info) return contact === "away" && notice("bad", "The node does not answer.", "The page keeps trying.");
    const links = info.members.map((member) => memberLink(member, info)).filter(Boolean).slice(0, 5);
    const others = links.length > 0 && [" Other nodes: ", links];
    if (contact === "away") {
        return notice("bad", `${info.node_name} does not answer.`,
            `The page shows the state of ${momentText(heardAt)}, and reconnects by itself.`, others);
    }
    if (!info.ready) return notice("warn", `${info.node_name} is not ready:`, `${info.activity}.`, others);
    return isCutOff(info) && cutOffBanner(info);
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
