// The contact form. Its client has no token.

import { Screen } from "./screen.js";
import { Client, newIdempotencyKey, nodes } from "./shop.js";

export function showContactScreen() {
    const screen = new Screen("contact-screen", "contact");
    const messages = new Client(Object.values(nodes), { allowStale: true }).collection("messages");
    const form = screen.part("form");
    // The key changes only with the text, so a second click sends no second message.
    let idempotencyKey = newIdempotencyKey();

    form.oninput = () => {
        idempotencyKey = newIdempotencyKey();
        screen.part(".thanks").textContent = "";
    };
    form.onsubmit = async (event) => {
        event.preventDefault();
        const write = messages.create(Object.fromEntries(new FormData(form)), { idempotencyKey });
        if (!await screen.report(write)) return;
        form.reset();
        screen.part(".thanks").textContent = "Thank you. We have your message.";
    };
}
