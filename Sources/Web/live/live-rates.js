// Shows /health/rates as small plots.

import { byID, make, makeShape } from "../frame/page.js";
import { durationText, numberText, patch } from "./live-view.js";

/** The time axis has at least this many steps, so the first samples of a node do not fill the plot. */
const minimumSteps = 12;

export function showRates(rates) {
    const steps = Math.max(minimumSteps, rates.requests.length);
    patch(byID("span"), `per second, last ${durationText(steps * rates.interval)}`);
    patch(byID("rates"),
        plot("Requests", "plain", rates.requests, steps),
        plot("Changes here", "good", rates.local_changes, steps),
        plot("From others", "remote", rates.remote_changes, steps));
}

/** The caption has the figures, so a screen reader skips the drawing. */
function plot(title, tone, samples, steps) {
    const peak = Math.max(0, ...samples);
    const first = steps - samples.length;
    const points = samples.map((rate, index) => `${first + index} ${(100 - 95 * rate / Math.max(peak, 1)).toFixed(1)}`);
    const path = (name, d) => makeShape("path", { class: name, d });
    return make("figure", { class: tone },
        make("figcaption", {},
            make("small", {}, title), make("b", {}, samples.length ? numberText(samples.at(-1)) : "–")),
        makeShape("svg", { viewBox: `0 0 ${steps - 1} 100`, preserveAspectRatio: "none", "aria-hidden": "true" },
            path("axis", `M0 100H${steps - 1}`),
            points.length > 0 && [
                path("area", `M${first} 100L${points.join("L")}V100z`),
                path("curve", `M${points.join("L")}`),
                path("latest", `M${points.at(-1)}h0`),
            ]),
        make("small", {}, samples.length ? `peak ${numberText(peak)}` : "no sample yet"));
}
