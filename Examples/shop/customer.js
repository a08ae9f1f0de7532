// The screen of a customer. It knows all nodes, and goes on while any of them runs.

import { keepReading, make, money, oldestFirst, row, Screen } from "./screen.js";
import { Client, customers, login, newRecordID, nodes } from "./shop.js";

const withNote = (text, note) => make("span", {}, text, make("small", {}, note));

export function showCustomerScreen() {
    const screen = new Screen("customer-screen", "customer");
    const [choice, searchBox, wishBox] = ["select", "input", ".wish input"].map((selector) => screen.part(selector));
    let client, products, orders, wishes, ownRatings;
    let scores = [];

    function logIn() {
        orders?.close();
        wishes?.close();
        // A customer goes on at a node that lacks the last order. The live lists show that order when it arrives.
        client = new Client(Object.values(nodes), { token: login(choice.value), allowStale: true });
        // These lists have no condition. The node shows only the customer's orders, and the household's wishes.
        [orders, wishes] = ["orders", "wishes"].map((name) => client.collection(name).live({}, draw));
        ownRatings = [];
        screen.part(".household").textContent = `Shopping list of ${customers[choice.value]}`;
        search();
        draw();
    }

    function search() {
        products?.close();
        products = client.collection("products").live({ _q: searchBox.value.trim() || undefined }, draw);
    }

    async function readRatings() {
        const reader = client;
        const lists = await Promise.all(["scores", "ratings"].map((name) => reader.collection(name).list()));
        // Another customer may have logged in meanwhile.
        if (reader === client) [scores, ownRatings] = lists;
        draw();
    }

    /** If the client gets no answer, it repeats the create on the next node. It still counts once. */
    function order(product) {
        const write = client.collection("orders").create({ product });
        screen.report(write, "Look at your orders before you order again.");
    }

    /** A second rating of a product gets 409 with the first. */
    function rate(product, stars) {
        const ratings = client.collection("ratings");
        const write = ratings.create({ product, stars }).catch((error) => {
            if (error.status !== 409) throw error;
            return ratings.patch(error.problem.record.id, { stars });
        });
        return screen.report(write);
    }

    /** A `PUT` with a chosen id can be repeated too. The node fills in the author and the household. */
    async function wish(event) {
        event.preventDefault();
        const [id, text] = [newRecordID({ owner: choice.value, team: customers[choice.value] }), wishBox.value];
        wishBox.value = "";
        const write = client.collection("wishes").put(id, { text });
        if (!await screen.report(write, "Look at the list before you add it again.")) wishBox.value ||= text;
    }

    function starChoice(id, name) {
        const own = ownRatings.find(({ product }) => product === id)?.stars ?? 0;
        const options = [0, 1, 2, 3, 4, 5].map((value) =>
            make("option", { value, disabled: !value, defaultSelected: value === own }, value ? `${value}★` : "☆"));
        const onchange = async ({ target }) => {
            if (!await rate(id, Number(target.value))) target.value = own;
        };
        return make("select", { name: choice.value, ariaLabel: `Rate ${name}`, onchange }, ...options);
    }

    function offerRow({ id, name, price, stock }) {
        const score = scores.find((score) => score.id === id);
        const action = { value: id, ariaLabel: `Order ${name}`, disabled: stock <= 0, onclick: () => order(id) };
        return make("li", {},
            withNote(`${name} ${money(price)}`, score ? `★ ${score.stars.toFixed(1)} (${score.votes})` : ""),
            starChoice(id, name), make("button", action, stock > 0 ? "Order" : "Sold out"));
    }

    function orderRow({ id, product, to_go, total, paid }) {
        const state = total === null ? "waiting" : `${paid ? "paid" : "accepted"}, ${money(total)}`;
        const change = () => screen.report(client.collection("orders").patch(id, { to_go: !to_go }));
        return make("li", {}, withNote(product, state),
            make("button", { value: id, ariaPressed: to_go, onclick: change }, to_go ? "✓ To go" : "To go"));
    }

    function wishRow({ id, text, author }) {
        const onclick = () => screen.report(client.collection("wishes").delete(id));
        return row(`${text} (${author})`,
            make("button", { value: id, ariaLabel: `Remove ${text}`, onclick }, "Remove"));
    }

    function draw() {
        const node = Object.keys(nodes).find((name) => nodes[name] === client.url);
        screen.showLink([products, orders, wishes], `on ${node}`);
        // The results of the last search stay until the new ones are there.
        if (products.isLive) screen.showRows(".offers", oldestFirst(products).map(offerRow));
        screen.showRows(".orders", oldestFirst(orders).reverse().map(orderRow));
        screen.showRows(".wishes", oldestFirst(wishes).map(wishRow));
    }

    choice.append(...Object.keys(customers).map((name) => make("option", {}, name)));
    choice.onchange = logIn;
    searchBox.oninput = search;
    screen.part(".wish").onsubmit = wish;
    logIn();
    keepReading(readRatings);
}
