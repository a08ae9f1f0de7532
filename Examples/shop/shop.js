// The nodes, the client and the login.

/** `nodes` has the URLs by name, and `customers` the households by customer. */
export const { nodes, customers } = await (await fetch("shop.json")).json();
// Any node that runs has the client.
export const { Client, newIdempotencyKey, newRecordID } =
    await Promise.any(Object.values(nodes).map((url) => import(`${url}/client.js`)));

/** Stands in for a login service. The client calls it again when a node refuses the token. */
export const login = (user) => async () => {
    const response = await fetch(`tokens/${user}`, { cache: "no-store" });
    if (!response.ok) throw new Error(`the login answers ${response.status}`);
    return response.text();
};
