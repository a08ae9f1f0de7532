"""`GET /api/_changes`: a job that keeps a copy misses nothing, and begins anew only when it has to."""

import contextlib
import json
import pathlib
import shutil
import sys
import time

import pytest
from harness import files
from harness.clients import Client, cluster
from harness.files import drop, execute, query
from harness.manual import blocks
from harness.nodes import PATIENCE_SECONDS, Node, await_settled, eventually, executable, run
from test_clocks import DAY, EPOCH, NIGHT, library, shop, timestamp  # noqa: F401 (two are fixtures)
from test_owners import moment
from test_reload import reload
from test_room import batch, fill, on_disks
from test_undo import bring_back

FIELDS = {"name": "string", "stock": "counter"}


class Job:
    def __init__(self, node, collection="products"):
        self.node, self.collection, self.copy, self.cursor = node, collection, {}, None

    def ask(self, status, limit=500, node=None):
        after = f"&after={self.cursor}" if self.cursor else ""
        request = f"GET /api/_changes?collection={self.collection}&limit={limit}{after}"
        return Client(node or self.node).expect(status, request).json

    def page(self, limit=500):
        page = self.ask(200, limit)
        assert len(page["changes"]) <= limit
        self.copy |= {change["id"]: change["record"] for change in page["changes"]}
        self.cursor = page["cursor"]
        return page

    def run(self, limit=500):
        """Reads to the end, compares the copy with the list, and returns the ids that came."""
        pages = [self.page(limit)]
        while pages[-1]["more"]:
            assert len(pages) < 1_000
            pages.append(self.page(limit))
        listed = {record["id"]: record for record in self.node.ask("GET", f"/api/{self.collection}")}
        assert {name: record for name, record in self.copy.items() if record} == listed
        return sorted({change["id"] for page in pages for change in page["changes"]})

    def begin_anew(self, cause):
        assert cause in self.ask(410)["detail"]
        self.copy, self.cursor = {}, None
        self.run()


@contextlib.contextmanager
def serving(count=1, **more):
    collections = {"products": {"fields": FIELDS, "history": "1d", **more}, "plain": {"fields": FIELDS, "ttl": "1d"}}
    with cluster(count, {"collections": collections}) as nodes:
        for node in nodes:
            node.settings["cluster"]["join_timeout"] = 1
        yield nodes


def put(node, *names, options=""):
    for name in names:
        node.ask("PUT", f"/api/products/{name}{options}", {"name": name, "stock": 1})


def history_length(node):
    return query(node.database, 'SELECT count(*) FROM "acs_history:products"')[0]


def test_the_late_writes_of_a_site_are_new():
    with serving(2) as [office, depot]:
        put(office, "edited", "deleted", "kept", options="?w=2")
        job = Job(office)
        assert job.run() == ["deleted", "edited", "kept"]
        office.stop()
        put(depot, "a", "b")
        depot.ask("PATCH", "/api/products/edited", {"stock": {"$add": 1}})
        depot.ask("DELETE", "/api/products/deleted")
        depot.stop()
        office.start_ready()
        put(office, "later")
        assert job.run() == ["later"]
        office.kill()
        bring_back([office, depot], office, depot)
        assert job.run(limit=1) == ["a", "b", "deleted", "edited"]
        assert job.run() == []
        assert "another node" in job.ask(410, node=depot)["detail"]


def test_sql_an_import_and_an_undo_are_new():
    with serving() as [node]:
        job, odd = Job(node), ["caf\u00e9", "cafe\u0301", 'a-"b"/&c']
        assert job.run() == []
        Client(node).load("products", [{"id": name} for name in odd])
        assert job.run() == Job(node).run(limit=1) == sorted(odd)
        before = moment()
        execute(node.database, "INSERT INTO products (id) VALUES ('sql'); DELETE FROM products WHERE id LIKE 'a-%'")
        assert job.run() == [odd[2], "sql"]
        run(executable(), "undo", "--collection", "products", "--to", before, "--yes", "--url", node.url)
        assert job.run() == [odd[2], "sql"]


def test_writes_between_the_first_pages_are_not_missed():
    with serving() as [node]:
        put(node, "b", "c", "d")
        job = Job(node)
        assert job.page(limit=2)["more"]
        put(node, "a")
        node.ask("DELETE", "/api/products/b")
        assert job.run(limit=1) == ["a", "b", "d"]


def test_an_expiry_is_new_while_the_sweep_waits():
    with serving(2, ttl="never") as [node, away]:
        away.stop()
        job = Job(node)
        put(node, "a", "b", "c", options="?ttl=3s")
        node.ask("PUT", "/api/plain/other?ttl=3s", {})
        job.page()
        eventually("the records expire", lambda: not node.ask("GET", "/api/products") + node.ask("GET", "/api/plain"))
        assert job.run(limit=1) == ["a", "b", "c"] and job.run() == Job(node).run() == []
        assert query(node.database, "SELECT count(*) FROM products") == [3]


def test_other_fields_bring_all_records_and_a_time_without_history_ends_the_cursor():
    with serving() as [node]:
        put(node, "a", "b", "c")
        job, declaration = Job(node), node.settings["collections"]["products"]
        job.run()
        declaration["indexes"] = [["name"]]
        reload(node)
        assert job.run() == []
        node.ask("DELETE", "/api/products/a")
        declaration["fields"]["price"] = "integer"
        reload(node)
        assert job.run(limit=1) == ["a", "b", "c"]
        del declaration["history"]
        reload(node)
        assert "keeps no history" in json.dumps(job.ask(422))
        node.ask("DELETE", "/api/products/b")
        declaration["history"] = "1d"
        reload(node)
        assert job.run() == ["b"]
        for history in ["0s", "1d"]:
            declaration["history"] = history
            reload(node)
        job.begin_anew("does not reach")


def test_a_cursor_outlasts_the_history_only_if_it_has_missed_nothing():
    with serving(history="1s") as [node]:
        prompt, late = Job(node), Job(node)
        late.run()
        for name in "abc":
            put(node, name)
            prompt.page()
            assert prompt.copy[name]
            eventually("the history is empty", lambda: history_length(node) == 0)
            node.stop()
            node.start_ready()
            assert prompt.run() == []
        late.begin_anew("does not reach")


@pytest.mark.parametrize("grows_by", ["", "b", "bcd"], ids=["shorter", "as long", "longer"])
def test_a_file_that_went_back_ends_the_later_cursors(tmp_path, grows_by):
    with serving() as [node]:
        early, late, slow = Job(node), Job(node), Job(node)
        slow.run()
        put(node, "a", "z")
        early.run()
        node.stop()
        shutil.copyfile(node.database, tmp_path / "snapshot")
        node.start_ready()
        node.ask("DELETE", "/api/products/a")
        late.run()
        # Its place is within the snapshot, but it has seen the delete.
        assert slow.page(limit=1)["changes"] == [{"id": "a", "record": None}]
        node.stop()
        shutil.copyfile(tmp_path / "snapshot", node.database)
        node.start_ready()
        if grows_by:
            node.ask("DELETE", "/api/products/z")
            put(node, *grows_by[1:])
        for job in [late, slow]:
            job.begin_anew("gone back")
        early.run()


def test_a_restored_node_is_another_node():
    with serving() as [node]:
        put(node, "a")
        job = Job(node)
        job.run()
        backup = files.back_up(node)
        node.stop()
        node.database.unlink()
        run(executable(), "restore", backup, node.database)
        node.start_ready()
        job.begin_anew("another node")


def test_a_drop_and_a_record_that_has_escaped_it_are_not_missed():
    with serving(2) as [office, depot]:
        put(office, "a", options="?w=2")
        office.stop()
        put(depot, "unseen")
        depot.stop()
        office.start_ready()
        job = Job(office)
        job.run()
        run(executable(), "drop", "--collection", "products", "--yes", "--force", "--url", office.url)
        job.begin_anew("does not reach")
        bring_back([office, depot], depot)
        job.begin_anew("does not reach")
        assert list(job.copy) == ["unseen"]


@pytest.mark.parametrize("is_bulk_load", [False, True])
def test_a_first_sync_is_not_missed(tmp_path, is_bulk_load):
    with serving() as [first], Node(tmp_path, "new") as new:
        Client(first).load("products", [{"id": f"p{number}"} for number in range(3_000)])
        first.stop()
        new.settings["collections"] = first.settings["collections"]
        new.settings["cluster"] |= {"seeds": [first.address], "join_timeout": 1}
        new.found_alone()
        new.start_ready()
        job = Job(new)
        assert job.run() == []
        if is_bulk_load:
            new.stop()
            first.start_ready()
            new.settings["cluster"]["join_timeout"] = PATIENCE_SECONDS
            bring_back([first, new], new)
            job.begin_anew("does not reach")
        else:
            bring_back([first, new], first)
            job.run()
        assert len(job.copy) == 3_000


def test_a_repair_ends_the_cursor():
    with serving() as [node]:
        put(node, "a", "b")
        job = Job(node)
        job.run()
        node.stop()
        execute(node.database, "UPDATE acs_records SET bytes = x'00' WHERE extern_id = 'products/a'")
        node.start_ready()
        job.begin_anew("does not reach")
        assert list(job.copy) == ["b"]


def test_a_history_that_an_older_release_has_trimmed_ends_the_cursor():
    with serving() as [node]:
        job = Job(node)
        job.run()
        put(node, "a")
        node.stop()
        table = '"acs_history:products"'
        execute(node.database, f"UPDATE acs_histories SET complete_since = (SELECT max(at) FROM {table})")
        execute(node.database, f"DELETE FROM {table}")
        node.start_ready()
        job.begin_anew("does not reach")


@pytest.mark.isolated
def test_a_full_disk_ends_the_cursors_whose_changes_it_gives_up(tmp_path):
    # On a smaller disk a delete may get the ballast, and then the whole history can fit.
    with on_disks(tmp_path, [8], history="7d") as [node]:
        client, prompt, late = Client(node), Job(node, "notes"), Job(node, "notes")
        late.run()
        ids = fill(client, {"text": "x" * 100}, at_once=50)
        prompt.run()
        for start in range(0, len(ids), 10):
            client.expect(200, "POST /api/_batch", batch("DELETE", ids[start : start + 10]))
            assert [change["id"] for change in prompt.page()["changes"]] == ids[start : start + 10]
        late.begin_anew("does not reach")


def test_a_cursor_holds_when_a_slow_clock_is_set(shop):  # noqa: F811
    [till] = shop(1, error=-NIGHT)
    till.ask("PUT", "/api/orders/first", {})
    job, times = Job(till, "orders"), 'SELECT at / 1000 FROM "acs_history:orders"'
    job.run()
    till.set_clock(0)
    eventually("the history has the true time", lambda: query(till.database, times)[0] > time.time() - NIGHT / 2)
    assert job.run() == ["first"]


def cut_power(till, error, true_error):
    """The till boots with a wrong clock and sells. Then its clock is set, which dates that sale anew."""
    till.kill()
    till.boot(error)
    till.ask("POST", "/api/products", {})
    till.set_clock(true_error)
    last, least = 'SELECT max(at) / 1000 FROM "acs_history:products"', time.time() + true_error - NIGHT / 2
    eventually("the history has the true time", lambda: query(till.database, last)[0] > least)


def test_a_drop_forgets_the_first_times_of_its_history(shop):  # noqa: F811
    [till] = shop(1)
    till.ask("POST", "/api/products", {})
    cut_power(till, EPOCH, NIGHT)
    first_times = "SELECT place FROM acs_arrivals WHERE name = 'products'"
    assert query(till.database, first_times)
    run(executable(), "drop", "--collection", "products", "--yes", "--url", till.url)
    eventually("the first times are gone", lambda: not query(till.database, first_times))


def test_a_cursor_holds_across_power_cuts_and_a_restamping(shop):  # noqa: F811
    [till] = shop(1)
    jobs = [Job(till), Job(till, "orders")]
    for nights, error in enumerate([EPOCH, EPOCH, -NIGHT, 0], 1):
        # The last sales are later than the time that the till has saved.
        for job in jobs * 30:
            till.ask("POST", f"/api/{job.collection}", {})
        for job in jobs:
            job.run()
        cut_power(till, error, nights * NIGHT)
        assert len(jobs[0].run()) == 1
        jobs[1].run()
    till.stop()
    run(executable(), "clock", till.database, "--restamp", "--at", timestamp(time.time() - 2 * DAY))
    till.boot(0)
    assert [job.run() for job in jobs] == [[], []]


def test_a_cursor_tells_two_futures_of_a_file_apart_after_both_were_dated_anew(shop, tmp_path):  # noqa: F811
    [till] = shop(1)
    early, late = Job(till), Job(till)
    till.ask("POST", "/api/products", {})
    early.run()
    till.stop()
    shutil.copyfile(till.database, tmp_path / "snapshot")
    till.boot(0)
    cut_power(till, EPOCH, NIGHT)
    late.run()
    till.stop()
    shutil.copyfile(tmp_path / "snapshot", till.database)
    till.boot(0)
    till.ask("POST", "/api/products", {})
    cut_power(till, EPOCH, NIGHT)
    late.begin_anew("gone back")
    assert len(early.run()) == 2


def test_records_come_back_when_the_clock_goes_back_over_their_expiry(shop):  # noqa: F811
    [till] = shop(1)
    for name in "abc":
        till.ask("PUT", f"/api/orders/{name}", {})
    job = Job(till, "orders")
    job.run()
    for error, count in [(365 * 86_400, 0), (0, 3)]:
        till.stop()
        till.boot(error)
        assert len(till.ask("GET", "/api/orders")) == count
        assert job.run(limit=1) == ["a", "b", "c"]


def test_a_bad_request_names_its_fault():
    with serving() as [node]:
        client, cursor = Client(node), Job(node).page()["cursor"]
        for options, status, words in [
            ("", 422, "query.collection"), ("collection=none", 404, "collection"), ("collection=plain", 422, "history"),
            ("collection=products&limit=0", 422, "query.limit"), ("collection=products&limit=1001", 422, "query.limit"),
            *[(f"collection=products&after={text}", 422, "query.after") for text in ["", "-", cursor[:-1], cursor[1:]]],
        ]:
            assert words in client.expect(status, f"GET /api/_changes?{options}").text


def bytes_of_readers(node):
    """What the threads for queries have read from files."""
    threads = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    readers = [thread for thread in threads if (thread / "comm").read_text().startswith("store-reader")]
    return sum(int((thread / "io").read_text().split()[1]) for thread in readers)


def page_costs(count):
    """The bytes for a page from the middle of the history, and for one from the middle of all records."""
    with serving(ttl="1d") as [node]:
        news, listing, costs = Job(node), Job(node), []
        news.page()
        Client(node).load("products", [{"id": f"p{number:06}", "name": "x" * 100} for number in range(count)])
        for job in [news, listing]:
            for _ in range(count // 2_000):
                job.page(limit=1_000)
            reads = []
            for _ in range(5):
                # A commit empties the caches of the readers.
                node.ask("POST", "/api/plain", {})
                before = bytes_of_readers(node)
                assert len(job.page(limit=200)["changes"]) == 200
                reads.append(bytes_of_readers(node) - before)
            # The upkeep uses these threads too.
            costs.append(min(reads))
        return costs


def test_a_page_reads_as_much_of_a_large_collection_as_of_a_small_one():
    small, large = page_costs(4_000), page_costs(40_000)
    assert all(0 < many < 1.5 * few for few, many in zip(small, large, strict=True))


def test_the_nightly_job_of_the_manual(tmp_path):
    with serving() as [node]:
        code = blocks("history.md", "What is new since the last time")[1].replace("localhost:8080", node.url[7:])

        def run_job():
            run("env", "-C", tmp_path, "no_proxy=*", sys.executable, "-c", code)
            copy = map(json.loads, query(tmp_path / "copy.db", "SELECT record FROM products ORDER BY id"))
            assert list(copy) == node.ask("GET", "/api/products")

        Client(node).load("products", [{"id": f"p{number}"} for number in range(1_200)])
        run_job()
        node.ask("PATCH", "/api/products/p1", {"name": "p1", "stock": 1})
        put(node, "new")
        node.ask("DELETE", "/api/products/p2")
        run_job()
        drop(node, "products")
        put(node, "last")
        run_job()


def test_the_nightly_job_sends_its_token_fetches_first_and_names_an_absent_replica(tmp_path):
    token = "correct-horse-battery-staple"
    with serving(3) as [office, north, south]:
        office.stop()
        office.token = office.settings["node"]["http"]["token"] = token
        office.start()
        await_settled([office, north, south])
        south.stop()
        execute(north.database, "INSERT INTO products (id, name) VALUES ('p', 'tea')")
        code = blocks("history.md", "What is new since the last time")[1].replace("localhost:8080", office.url[7:])
        output = run("env", "-C", tmp_path, "no_proxy=*", f"API_TOKEN={token}", sys.executable, "-c", code)
        assert output == f"not in reach: {south.name}\n"
        assert query(tmp_path / "copy.db", "SELECT id FROM products") == ["p"]


@pytest.mark.extended
def test_the_javascript_client(tmp_path):
    with serving() as [node]:
        put(node, "a", "b")
        (tmp_path / "client.mjs").write_bytes(node.request("GET", "/client.js")[1])
        (tmp_path / "job.mjs").write_text(f"""
            import {{ Client }} from "./client.mjs";
            const products = new Client(["{node.url}"]).collection("products");
            const first = await products.changes({{ after: null, limit: 1 }});
            await products.delete("a");
            const second = await products.changes({{ after: first.cursor }});
            const shown = [first, second, await products.changes()].map(({{ changes, more }}) =>
                [changes.map(({{ id, record }}) => record?.name ?? `no ${{id}}`), more]);
            console.log(JSON.stringify(shown));
        """)
        assert json.loads(run("node", tmp_path / "job.mjs")) == [[["a"], True], [["b", "no a"], False], [["b"], False]]
