"""Import, SQL, migrate, undo and drop write little, in few commits, and let a till go on selling."""

import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import random
import sqlite3
import threading

import pytest
from harness.clients import Client, cluster
from harness.importing import command
from harness.nodes import PATIENCE_SECONDS, await_equal, await_settled, eventually, executable, run
from test_owners import moment

COUNT = 30_000
ORDERS = {
    "fields": {"customer": "string", "amount": "integer", "quantity": "integer", "note": "string"},
    "indexes": [["customer"], ["amount"]], "search": ["note"], "history": "7d",
}
DECLARATIONS = {"collections": {"orders": ORDERS, "sales": {"fields": {"item": "string"}}}}
INDEXES = "SELECT count(*) FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'orders' AND sql NOTNULL"


def orders(count):
    """With random ids."""
    chance = random.Random(1)
    rows = [f"{chance.getrandbits(128):032x},customer {chance.randrange(5_000)},{chance.randrange(20_000)},1,"
            f"note {chance.randrange(10**6)}\n" for _ in range(count)]
    return "id,customer,amount,quantity,note\n" + "".join(rows)


def sql(node, statement):
    with contextlib.closing(sqlite3.connect(node.database, timeout=PATIENCE_SECONDS)) as database, database:
        return next(iter(database.execute(statement)), [None])[0]


def sizes(node, *tables):
    return [sql(node, f'SELECT count(*) FROM "{table}"') for table in tables]


def written(node):
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split()[3])


def commits(node):
    return node.total("acs_store_commit_duration_seconds_count")


def job(node, name, *options, text=""):
    return json.loads(command(node, name, "--collection", "orders", "--json", *options, text=text)[0])


def update_by_sql(node):
    sql(node, "UPDATE orders SET quantity = 2")
    changed = "SELECT count(*) FROM acs_edits"
    eventually("the update is taken over", lambda: sql(node, changed) == 0)


def add_default(node, folder):
    file = folder / "collections.yaml"
    fields = ORDERS["fields"] | {"tax": {"type": "integer", "default": 19}}
    file.write_text(json.dumps({"collections": DECLARATIONS["collections"] | {"orders": ORDERS | {"fields": fields}}}))
    command(node, "apply", file, "--yes")


def test_an_import_and_a_drop_write_a_few_times_the_file_on_each_node():
    with cluster(2, DECLARATIONS) as nodes:
        def cost(*arguments, text=""):
            before = [written(node) for node in nodes]
            job(nodes[0], *arguments, text=text)
            await_settled(nodes)
            eventually("the indexes are back", lambda: all(sql(node, INDEXES) == 2 for node in nodes))
            return max(written(node) - old for node, old in zip(nodes, before, strict=True))

        imported = cost("import", text=orders(COUNT))
        size = sql(nodes[0], "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
        customer = sql(nodes[0], "SELECT count(*) FROM orders WHERE customer = 'customer 7'")
        assert len(Client(nodes[1]).get("/api/orders?customer=customer%207").json) == customer > 0
        dropped = cost("drop", "--yes")
        print(f"import {imported / size:.2f}, drop {dropped / size:.2f}")
        assert imported <= 4 * size and dropped <= 3 * size
        for node in nodes:
            assert sizes(node, "orders", "acs_history:orders") == [0, 0]


def test_an_idle_node_needs_few_commits_for_each_job(tmp_path):
    with cluster(1, DECLARATIONS) as [node]:
        counts = {}

        @contextlib.contextmanager
        def counted(name):
            before = commits(node)
            yield
            counts[name] = commits(node) - before

        with counted("import"):
            assert job(node, "import", text=orders(COUNT))["created"] == COUNT
        then = moment()
        with counted("sql"):
            update_by_sql(node)
        with counted("undo"):
            assert job(node, "undo", "--to", then, "--yes")["updated"] == COUNT
        add_default(node, tmp_path)
        with counted("migrate"):
            assert job(node, "migrate", "--yes")["changed"] == COUNT
        assert sql(node, "SELECT count(*) FROM orders WHERE quantity = 1 AND tax = 19") == COUNT
        with counted("drop"):
            assert job(node, "drop", "--yes")["records"] == COUNT
        print(counts)
        # A part also ends after a second, so a slow machine needs some more.
        assert max(counts.values()) <= 20


def test_a_till_keeps_selling_beside_each_job(tmp_path):
    """Each job ends many parts for the sales, and no write of either gets lost."""
    with cluster(2, DECLARATIONS) as nodes, concurrent.futures.ThreadPoolExecutor() as pool:
        node, is_done, sales = nodes[0], threading.Event(), []

        def sell():
            while not is_done.is_set():
                sales.append(node.ask("POST", "/api/sales", {"item": "tea"})["id"])

        def sales_during(work):
            before = len(sales)
            work()
            return len(sales) - before

        till = pool.submit(sell)
        try:
            counts = [sales_during(lambda: job(node, "import", text=orders(COUNT)))]
            then = moment()
            counts.append(sales_during(lambda: update_by_sql(node)))
            counts.append(sales_during(lambda: job(node, "undo", "--to", then, "--yes")))
            add_default(node, tmp_path)
            counts.append(sales_during(lambda: job(node, "migrate", "--yes")))
            assert sql(node, "SELECT count(*) FROM orders WHERE quantity = 1 AND tax = 19") == COUNT
            counts.append(sales_during(lambda: job(node, "drop", "--yes")))
        finally:
            is_done.set()
        till.result()
        print(counts)
        await_equal(nodes)
        assert [sizes(each, "sales", "orders") for each in nodes] == [[len(sales), 0]] * 2
        assert min(counts) >= 10


def test_a_kill_during_an_import_or_a_drop_costs_no_index_and_is_no_damage(tmp_path):
    with cluster(2, DECLARATIONS) as nodes:
        client, numbers = Client(nodes[0]), itertools.count()

        def import_more():
            records = [{"id": f"{next(numbers):06}", "amount": 7, "note": "tea"} for _ in range(500)]
            client.expect(200, "POST /admin/import/orders", {"records": records, "force": True}, {"Import-Run": "a"})

        def drop_more():
            client.expect(200, "POST /admin/collections/orders/drop", {})

        for step in [import_more, drop_more]:
            def lack_indexes(step=step):
                step()
                await_equal(nodes)
                return all(sql(node, INDEXES) == 0 for node in nodes)

            eventually("both nodes do without the indexes", lack_indexes)
            backup = tmp_path / f"{step.__name__}.db"
            command(nodes[0], "backup", backup)
            command(None, "verify", backup)
            step()
            for node in nodes:
                node.kill()
            for node in nodes:
                command(None, "check", node.database)
                node.start()
            await_settled(nodes)
            # The peer may have caught up on a part of the job since its start.
            eventually("the indexes are back", lambda: all(sql(node, INDEXES) == 2 for node in nodes))
            [count] = sizes(nodes[0], "orders")
            assert count > 0
            for node in nodes:
                for query in ["amount=7", "q=tea"]:
                    answer = Client(node).get(f"/api/orders?{query}&limit=1&count=true")
                    assert answer.headers["X-Total-Count"] == str(count)


def test_an_undo_checks_all_pages_at_once_only_if_it_can():
    with cluster(2, DECLARATIONS) as nodes:
        job(nodes[0], "import", text=orders(3_000))
        await_settled(nodes)
        then = moment()
        update_by_sql(nodes[0])
        await_settled(nodes)
        answers = [Client(node).expect(200, "POST /admin/collections/orders/undo", {"to": then, "dry_run": True}).json
                   for node in nodes]
        assert [answer.get("past_known") for answer in answers] == [True, None]
        assert job(nodes[0], "undo", "--to", then)["updated"] == 3_000
        assert job(nodes[1], "undo", "--to", then, "--yes")["updated"] == 3_000


@pytest.mark.parametrize("is_noted", [True, False], ids=["noted", "older than the notes"])
def test_an_undo_writes_nothing_if_a_merge_under_the_own_name_hides_a_write(is_noted):
    """Such is a correction, or a write of this node that comes back. The record is on the second page."""
    with cluster(2, DECLARATIONS) as nodes:
        node, peer = nodes
        job(node, "import", text=orders(1_500) + "last,customer 1,1,1,note\n")
        await_settled(nodes)
        node.stop()
        peer.ask("PATCH", "/api/orders/last", {"amount": 2})
        then = moment()
        peer.ask("PATCH", "/api/orders/last", {"amount": 3})
        node.start_ready()
        await_settled(nodes)
        update_by_sql(node)
        history, notes = '"acs_history:orders"', '"acs_history:orders:notes"'
        sql(node, f"UPDATE {history} SET origin = (SELECT origin FROM {history} ORDER BY place)")
        if not is_noted:
            sql(node, f"DELETE FROM {notes} WHERE place > 0")
            sql(node, f"UPDATE {notes} SET at = (SELECT max(at) FROM {history})")
        else:
            merge = f"SELECT place, at, 0, 0, NULL FROM {history} WHERE id = 'last' ORDER BY place LIMIT 1 OFFSET 1"
            sql(node, f"REPLACE INTO {notes} {merge}")
        undo = ["undo", "--collection", "orders", "--to", then, "--yes", "--url", node.url]
        run(executable(), *undo, statuses=(1,))
        assert sql(node, "SELECT count(*) FROM orders WHERE quantity = 2") == 1_501


def test_a_late_marker_of_a_drop_leaves_a_refilled_collection_its_indexes_and_keys():
    with cluster(2, {"collections": {"orders": ORDERS | {"key": ["note"]}}}) as nodes:
        node, late = nodes
        await_settled(nodes)
        all_indexes, count = sql(late, INDEXES), 3_000
        node.ask("POST", "/api/orders?w=all", {"note": "old"})
        late.stop()
        job(node, "drop", "--yes", "--force")
        node.stop()
        late.start()
        late.await_state("ready", path="/health/ready")
        rows = "".join(f"own{number},{number % 3},tea {number}\n" for number in range(count))
        job(late, "import", "--force", text="id,amount,note\n" + rows)
        eventually("the import has its indexes", lambda: sql(late, INDEXES) == all_indexes)
        node.start()
        client = Client(late)

        def is_right():
            answer = client.get("/api/orders?amount=1&q=tea&limit=1&count=true")
            assert answer.headers["X-Total-Count"] == str(count // 3)
            client.expect(409, "POST /api/orders", {"note": "tea 7"})
            return sizes(late, "orders") == [count] and sql(late, INDEXES) == all_indexes

        eventually("the marker has come, and the indexes are back", is_right)
        await_settled(nodes)
        eventually("the indexes stay", is_right)
