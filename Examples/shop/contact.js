// The contact form. Its client has no token.

import { Screen } from "./screen.js";
import { Client, newRecordID, nodes } from "./shop.js";

export function showContactScreen() {
    const screen = new Screen("contact-screen", "contact");
    const messages = new Client(Object.values(nodes)).collection("messages");
    const form = screen.part("form");
    // The ticket is the message's key. It changes only with the text, so a second click sends no second message.
    let ticket = newRecordID();

    form.oninput = () => {
        ticket = newRecordID();
        screen.part(".thanks").textContent = "";
    };
    form.onsubmit = async (event) => {
        event.preventDefault();
        const write = messages.create({ ...Object.fromEntries(new FormData(form)), ticket }).catch((error) => {
            // If the ticket exists, an earlier attempt has arrived.
            if (error.status !== 409) throw error;
        });
        if (!await screen.report(write)) return;
        form.reset();
        screen.part(".thanks").textContent = "Thank you. We have your message.";
    };
}
