// The screen of a customer. It knows all nodes, and goes on while any of them runs.

import { make, money, oldestFirst, row, Screen } from "./screen.js";

/** `nodes` has the URLs by name. `connect(name)` makes a client with the token of that customer. */
export function showCustomerScreen(nodes, customers, connect) {
    const screen = new Screen("customer-screen", "customer");
    const [choice, searchBox] = [screen.part("select"), screen.part("input")];
    let client, products, orders, sales;

    function logIn() {
        orders?.close();
        sales?.close();
        client = connect(choice.value);
        // These lists have no condition. The node shows a customer only the records with that customer as `owner`.
        [orders, sales] = ["orders", "sales"].map((name) => client.collection(name).live({}, draw));
        search();
        draw();
    }

    function search() {
        products?.close();
        products = client.collection("products").live({ _q: searchBox.value.trim() || undefined }, draw);
    }

    /** A `PUT` with a chosen id can be repeated, so the client tries the next node if it gets no answer. */
    function order(product) {
        const write = client.collection("orders").put(`${choice.value}:${crypto.randomUUID()}`, { product });
        screen.report(write, "Look at your orders before you order again.");
    }

    function offerRow({ id, name, price, stock }) {
        const action = { value: id, ariaLabel: `Order ${name}`, disabled: stock <= 0, onclick: () => order(id) };
        return row(`${name} ${money(price)}`, make("button", action, stock > 0 ? "Order" : "Sold out"));
    }

    function orderRow({ id, product }) {
        const sale = sales.records.get(id);
        const state = sale ? `${sale.status === "open" ? "accepted" : "served"}, ${money(sale.total)}` : "waiting";
        return row(product, make("span", {}, state));
    }

    function draw() {
        const node = Object.keys(nodes).find((name) => nodes[name] === client.url);
        screen.showLink([products, orders, sales], `on ${node}`);
        // The results of the last search stay until the new ones are there.
        if (products.isLive) screen.showRows(".offers", oldestFirst(products).map(offerRow));
        screen.showRows(".orders", oldestFirst(orders).reverse().map(orderRow));
    }

    choice.append(...customers.map((name) => make("option", {}, name)));
    choice.onchange = logIn;
    searchBox.oninput = search;
    logIn();
}
