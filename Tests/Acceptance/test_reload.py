"""Changes the collections, views and roles in the files of real nodes, and sends them SIGHUP."""

import json
import signal

from harness.clients import Client, Record, Stream, cluster, same
from harness.nodes import Node, await_equal, eventually, executable, require, run

DECLARATIONS: Record = {
    "collections": {
        "products": {"fields": {"name": "string", "price": "integer"}},
        "notes": {"fields": {"text": "string"}},
    },
    "views": {"prices": {"sql": "SELECT id, price FROM products"}},
}
APPLIED, REFUSED = 'reloaded="collections, views, roles"', "Could not reload collections, views and roles"


def results(node: Node) -> list[str]:
    return [line for line in node.log.read_text().splitlines() if APPLIED in line or REFUSED in line]


def hang_up(node: Node, text: str | None = None) -> None:
    """Writes the node's settings, or this text, into its file."""
    node.configuration.write_text(json.dumps(node.settings, indent=1) if text is None else text)
    assert node.process
    node.process.send_signal(signal.SIGHUP)


def reload(node: Node, text: str | None = None, saying: str = APPLIED) -> None:
    count = len(results(node))
    hang_up(node, text)
    eventually("the log has the result of the reload", lambda: len(results(node)) > count)
    require(saying in results(node)[-1], f"the log lacks {saying}: {results(node)[-1]}")


def test_collections_and_views_come_change_and_go() -> None:
    with cluster(2, DECLARATIONS) as nodes:
        (node, peer), client = nodes, Client(nodes[0])
        collections, views = node.settings["collections"], node.settings["views"]

        def tags_are_equal() -> bool:
            return len({member["declaration"] for member in peer.info()["members"]}) == 1

        client.expect(201, "PUT /api/products/tea", {"name": "Tea", "price": 3})
        client.expect(404, "GET /api/orders")
        require(tags_are_equal(), "the tags of equal declarations differ")
        collections["orders"] = {"fields": {"product": "string"}, "history": "1h"}
        views["bills"] = {"sql": "SELECT o.id, price FROM orders o JOIN products p ON p.id = product"}
        reload(node)
        client.expect(201, "PUT /api/orders/a", {"product": "tea"})
        same(len(client.get("/api/orders/a/history").json), 1, "the versions of a new collection")
        same(client.get("/api/bills").json, [{"id": "a", "price": 3}], "the new view")
        require("/api/bills" in client.get("/openapi.json").json["paths"], "the description lacks the new view")
        eventually("the peer sees another declaration", lambda: not tags_are_equal())

        await_equal(nodes)
        peer.settings |= {"collections": collections, "views": views}
        reload(peer)
        same(Client(peer).get("/api/bills").ids, ["a"], "the records that came before their declaration")
        eventually("the peer sees its own declaration", tags_are_equal)

        tag = client.get("/api/prices").headers["ETag"]
        collections["products"] = {
            "fields": {"title": {"type": "string", "stored_as": "name"}, "price": {"type": "counter", "minimum": 0}},
            "indexes": [["title"]],
        }
        views["prices"] = {"sql": "SELECT id, title, 2 * price AS price FROM products"}
        reload(node)
        prices = client.expect(200, "GET /api/prices?q=tea", headers={"If-None-Match": tag}).json
        same(prices, [{"id": "tea", "title": "Tea", "price": 6}], "the changed view")
        client.expect(422, "GET /api/products?name=Tea")
        client.expect(422, "PATCH /api/products/tea", {"price": {"$add": -4}})

        orders = collections.pop("orders")
        del views["bills"]
        reload(node)
        for request in ["GET /api/orders", "GET /api/orders/a", "GET /api/bills", "GET /events/orders"]:
            client.expect(404, request)
        same([each["name"] for each in client.get("/api").json], ["products", "notes", "prices"], "the names")
        collections["orders"] = orders
        reload(node)
        same(client.get("/api/orders").ids, ["a"], "the records of a collection that has come back")


def test_access_and_roles_change() -> None:
    with cluster(1, DECLARATIONS) as [node]:
        tokens = [f"the-{which}-token-of-the-till" for which in ["first", "second"]]
        nobody, first, second = (Client(node, token) for token in [None, *tokens])
        http, notes = node.settings["node"]["http"], node.settings["collections"]["notes"]
        with Stream(nobody, "/events/notes") as stream:
            http["roles"], notes["access"] = {"till": {"token": tokens[0]}}, {"read": ["till"], "write": ["till"]}
            reload(node)
            first.expect(201, "PUT /api/notes/a", {})
            stream.await_end()
            same(stream.summary, ["ready"], "the events of a reader that has lost its right")
        nobody.expect(401, "GET /api/notes")
        first.expect(401, "GET /admin/export/notes")
        with Stream(first, "/events/notes") as stream:
            http["roles"] = {"till": {"token": tokens[1]}}
            reload(node)
            second.expect(201, "PUT /api/notes/b", {})
            stream.await_end()
            same(stream.summary, ["ready"], "the events of a withdrawn token")
        first.expect(401, "GET /api/notes")
        notes["access"] = {"read": ["public"]}
        del http["roles"]
        reload(node)
        same(nobody.get("/api/notes").ids, ["a", "b"], "the public list")
        second.expect(403, "DELETE /api/notes/a")


def test_live_queries_of_changed_collections_end() -> None:
    with cluster(1, DECLARATIONS) as [node]:
        client = Client(node)
        with Stream(client, "/events/products") as changed, Stream(client, "/events/notes") as other:
            node.settings["collections"]["products"]["fields"]["stock"] = "counter"
            reload(node)
            client.expect(201, "PUT /api/products/tea", {"stock": 2})
            client.expect(201, "PUT /api/notes/a", {})
            changed.await_end()
            same(changed.summary, ["ready"], "the events of the changed collection")
            other.await_event("created a")
            same(other.summary[:2], ["ready", "reset"], "the events of the other collection")
        with Stream(client, "/events/products?stock=2&snapshot=true") as stream:
            same(stream.summary, ["reset", "created tea", "ready"], "the events by the new field")


def test_a_wrong_file_changes_nothing() -> None:
    with cluster(1, DECLARATIONS) as [node]:
        client = Client(node)
        client.expect(201, "PUT /api/products/tea", {"price": 3})
        before = client.get("/api").json
        secret = node.log.with_name("secret")
        secret.write_text("s" * 32)
        # Each file also has this change, which is right.
        collections = node.settings["collections"] = node.settings["collections"] | {"orders": {}}

        def with_http(**more: object) -> Record:
            return {"node": node.settings["node"] | {"http": node.settings["node"]["http"] | more}}

        faults: dict[str, Record] = {
            "collections.bad.fields.a": {"collections": collections | {"bad": {"fields": {"a": "text"}}}},
            "no such column: prize": {"views": {"prices": {"sql": "SELECT id, prize FROM products"}}},
            "no such table: products": {"collections": {"orders": {}}},
            "collections.bad.access": {"collections": collections | {"bad": {"access": {"read": ["till"]}}}},
            "node.http.roles.till.tokens_file": with_http(roles={"till": {"tokens_file": f"{secret}-missing"}}),
            "needs a restart": with_http(jwt={"secret_file": str(secret)}),
        }
        texts = {cause: json.dumps(node.settings | fault) for cause, fault in faults.items()}
        for cause, text in (texts | {"the file is empty": "\n", "line ": json.dumps(node.settings)[:-9]}).items():
            reload(node, text, saying=cause)
            require(REFUSED in results(node)[-1], f"the node has applied a file with the fault {cause}")
            same(client.get("/api").json, before, f"the collections after the fault {cause}")
            same(client.get("/api/prices").ids, ["tea"], f"the view after the fault {cause}")

        file = node.log.with_name("collections.yaml")
        file.write_text("")
        declarations = {name: node.settings.pop(name) for name in ["collections", "views"]}
        node.settings["collections_file"] = file.name
        reload(node, saying="the file is empty")
        file.write_text(json.dumps(declarations))
        reload(node)
        client.get("/api/orders")
        same(client.get("/api/prices").ids, ["tea"], "the view of the file of collections")


def test_lists_go_on_while_a_table_changes() -> None:
    count = 30_000
    with cluster(1, DECLARATIONS) as [node]:
        client, fields = Client(node), node.settings["collections"]["products"]["fields"]
        lines = "".join(f"p{number:05},{'x' * 300},1\n" for number in range(count))
        run(executable(), "import", "--collection", "products", "--url", node.url, text="id,name,price\n" + lines)

        def has_reloaded(times: int) -> bool:
            nonlocal count
            is_done = len(results(node)) == times
            count -= 1
            client.expect(204, f"DELETE /api/products/p{count:05}")
            client.expect(200, "PATCH /api/products/p00000", {"price": count})
            totals = client.get("/api/products?total=count,sum:price").json
            same(totals, [{"count": count, "sum_price": 2 * count - 1}], "the totals")
            same(client.get("/api/prices?limit=1").json, [{"id": "p00000", "price": count}], "the view")
            return is_done

        for times, change in enumerate([{"note": "string"}, {"stock": "counter"}, {"price": "number"}], start=1):
            fields |= change
            hang_up(node)
            eventually("the reload ends", lambda times=times: has_reloaded(times))
            require(APPLIED in results(node)[-1], results(node)[-1])
        same(client.get("/api/products?stock=0&note:null=true&total=count").json, [{"count": count}], "the new fields")


def test_a_new_admin_token_is_said_to_need_a_restart_and_holds_no_declaration_up() -> None:
    with cluster(1, DECLARATIONS) as [node]:
        tokens = node.log.with_name("admin-tokens")
        tokens.write_text("the-token-of-the-operator")
        node.settings["node"]["http"]["admin_tokens_file"] = str(tokens)
        for name, is_restarted in [("orders", False), ("bills", True)]:
            if is_restarted:
                node.stop()
                node.start_ready()
            node.settings["collections"][name] = {}
            reload(node)
            Client(node).get(f"/api/{name}")
            same(node.log.read_text().count("that needs a restart"), 1, "the warnings")
