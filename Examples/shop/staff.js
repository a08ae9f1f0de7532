// A till or the kitchen display. It talks to its own node only.

import { keepReading, make, money, oldestFirst, row, Screen } from "./screen.js";
import { newIdempotencyKey } from "./shop.js";

const emptyBasket = () => ({ key: newIdempotencyKey(), items: {} });

export function showStaffScreen(name, client) {
    const screen = new Screen("staff-screen", name);
    const isKitchen = name === "kitchen";
    screen.part(isKitchen ? ".checkout" : ".kitchen").style.display = "none";

    const today = { "created_at:gte": new Date(new Date().setHours(0, 0, 0, 0)) };
    const products = client.collection("products").live({}, draw);
    const sales = client.collection("sales").live(today, draw);
    const orders = isKitchen && client.collection("orders").live(today, draw);
    // The basket has its key before the sale, so a second attempt after a lost answer sells nothing twice.
    let basket = emptyBasket();
    let conflicts = [];

    async function poll() {
        const [day] = await client.collection("sales").list({ ...today, _total: ["count", "sum:total"] });
        screen.part(".revenue").textContent = `Sales today: ${day.count}, revenue: ${money(day.sum_total ?? 0)}`;
        const { value } = await client.request("GET", "/api/_conflicts?collection=products&limit=20");
        conflicts = value.filter(({ field }) => field === "price");
        draw();
        if (!isKitchen) return;
        const latest = { sort: "-created_at", limit: 10 };
        const ratings = await client.collection("ratings").list({ ...latest, expand: "product" });
        screen.showRows(".ratings", ratings.map(ratingRow));
        screen.showRows(".messages", (await client.collection("messages").list(latest)).map(messageRow));
    }

    const totalOf = (items) => Object.entries(items)
        .reduce((total, [id, count]) => total + count * (products.records.get(id)?.price ?? 0), 0);
    const itemsText = (items) => Object.entries(items ?? {}).sort()
        .map(([id, count]) => `${count} ${products.records.get(id)?.name ?? id}`).join(", ");

    /** The node takes the sale, lowers the stock and prices a customer's order, or does none of these. */
    function sell({ key, ...sale }) {
        const total = sale.total ?? totalOf(sale.items);
        const batch = client.batch([
            { method: "POST", url: "/api/sales", body: { ...sale, till: name, total } },
            ...Object.entries(sale.items).map(([id, count]) => ({
                method: "PATCH", url: `/api/products/${encodeURIComponent(id)}`, body: { stock: { $add: -count } },
            })),
            ...(sale.customer ? [{ method: "PATCH", url: `/api/orders/${sale.id}`, body: { total } }] : []),
        ], { idempotencyKey: key });
        return screen.report(batch.catch((error) => {
            // The order has been accepted already.
            if (error.status !== 409 || error.problem.index !== 0) throw error;
        }));
    }

    function setBasket(next) {
        basket = next;
        draw();
    }

    function add(id) {
        setBasket({ key: basket.key, items: { ...basket.items, [id]: (basket.items[id] ?? 0) + 1 } });
    }

    function deliver(id) {
        const write = client.collection("products").patch(id, { stock: { $add: 10 } });
        screen.report(write, "Look at the stock before you deliver again.");
    }

    /** Without `price`, the product keeps the one that it has. */
    async function resolve(id, price) {
        if (price !== undefined) await client.collection("products").patch(id, { price });
        const body = { collection: "products", id, field: "price" };
        await client.request("POST", "/api/_conflicts/dismiss", { body });
        conflicts = conflicts.filter((conflict) => conflict.id !== id);
        draw();
    }

    function conflictRow({ id, lost, origin }) {
        const { name, price } = products.records.get(id);
        const choice = (className, text, price) =>
            make("button", { className, value: id, onclick: () => screen.report(resolve(id, price)) }, text);
        return row(`${name} costs ${money(price)}, but ${origin} had set ${money(lost)}.`,
            choice("keep", `Keep ${money(price)}`), choice("take", `Take ${money(lost)}`, lost));
    }

    function stockRow({ id, name, price, stock }) {
        const action = isKitchen
            ? { textContent: "Deliver 10", onclick: () => deliver(id) }
            : { textContent: "Add", disabled: stock <= (basket.items[id] ?? 0), onclick: () => add(id) };
        return row(`${name} ${money(price)}`,
            make("b", { className: stock < 0 ? "bad" : "" }, stock < 0 ? `${-stock} oversold` : `${stock} left`),
            make("button", { ...action, value: id, ariaLabel: `${action.textContent} ${name}` }));
    }

    function saleRow({ id, customer, till, items }, last) {
        const isToGo = orders && orders.records.get(id)?.to_go;
        return row(`${customer ?? till}: ${itemsText(items)}${isToGo ? ", to go" : ""}`, last);
    }

    function orderRow({ id, customer, product }) {
        const sale = { id, customer, items: { [product]: 1 } };
        const action = { value: id, disabled: !products.records.has(product), onclick: () => sell(sale) };
        return saleRow(sale, make("button", action, "Accept"));
    }

    function queueRow(sale) {
        const serve = () => screen.report(client.collection("sales").patch(sale.id, { status: "served" }));
        return saleRow(sale, make("button", { value: sale.id, onclick: serve }, "Served"));
    }

    function unpaidRow({ id, customer, total }) {
        const pay = () => screen.report(client.collection("orders").patch(id, { paid: true }));
        return row(`${customer}: ${money(total)}`, make("button", { value: id, onclick: pay }, "Paid"));
    }

    /** A reference is not enforced, so its product may be missing. */
    function ratingRow({ customer, stars, _expand }) {
        return row(`${customer}: ${_expand.product?.name ?? "unknown product"}`, make("span", {}, "★".repeat(stars)));
    }

    function messageRow({ id, email, text }) {
        const remove = () => screen.report(client.collection("messages").delete(id));
        return row(`${email}: ${text}`, make("button", { value: id, onclick: remove }, "Done"));
    }

    function draw() {
        screen.showLink([products, sales, orders].filter(Boolean));
        screen.showRows(".conflicts", conflicts.filter(({ id }) => products.records.has(id)).map(conflictRow));
        screen.showRows(".stock", oldestFirst(products).map(stockRow));
        const inBasket = itemsText(basket.items);
        screen.part(".basket").textContent = inBasket ? `${inBasket}: ${money(totalOf(basket.items))}` : "No items";
        screen.part(".sell").disabled = screen.part(".clear").disabled = !inBasket;
        const sold = oldestFirst(sales);
        const latest = sold.slice(-20).reverse();
        screen.showRows(".sales", latest.map((sale) => saleRow(sale, make("span", {}, sale.status))));
        if (!isKitchen) return;
        screen.showRows(".waiting", oldestFirst(orders).filter(({ id }) => !sales.records.has(id)).map(orderRow));
        screen.showRows(".queue", sold.filter(({ status }) => status === "open").map(queueRow));
        const unpaid = oldestFirst(orders).filter(({ total, paid }) => total !== null && !paid);
        screen.showRows(".unpaid", unpaid.map(unpaidRow));
    }

    screen.part(".clear").onclick = () => setBasket(emptyBasket());
    screen.part(".sell").onclick = async () => {
        // A second attempt must be the same request, even if a price has changed.
        const sold = { total: totalOf(basket.items), ...basket };
        setBasket(emptyBasket());
        if (!await sell(sold)) setBasket(sold);
    };
    keepReading(poll);
    draw();
}
