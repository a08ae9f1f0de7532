"""`migrate` brings stored records in line with a changed declaration, and takes no write of a client back."""

import concurrent.futures
import contextlib
import datetime
import json
import os
import pathlib
import pty
import sqlite3
import subprocess
import threading
import time

import pytest
from harness.clients import Client, cluster
from harness.importing import command, has, values
from harness.nodes import await_equal, await_settled, eventually, executable
from test_clocks import Machine, library  # noqa: F401
from test_owners import moment
from test_reload import reload
from test_undo import bring_back

DAY = 86_400


@contextlib.contextmanager
def items(fields, count=1, **members):
    with cluster(count, {"collections": {"items": {"fields": fields, "history": "1h", **members}}}) as nodes:
        for node in nodes:
            node.settings["cluster"]["join_timeout"] = 0.3
        yield nodes


def declare(nodes, fields, **members):
    for node in nodes:
        node.settings["collections"]["items"] = {"fields": fields, "history": "1h", **members}
        reload(node)


def migrate(node, *options):
    return json.loads(command(node, "migrate", "--collection", "items", "--json", *options)[0])


def results(answer):
    return {(one["field"], one["result"]): one["ids"] for one in answer["values"]}


def end_of(node, name):
    text = node.ask("GET", f"/api/items/{name}")["expires_at"]
    return text and datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def apart(nodes, *actions):
    """Each node acts while the other is stopped. Then they meet."""
    await_equal(nodes)
    for node in nodes:
        node.stop()
    for node, action in zip(nodes, actions, strict=True):
        node.start_ready()
        action(node)
        node.stop()
    bring_back(nodes, *nodes)


# The former type and value, the new type, and the converted value. None: it cannot be converted.
CONVERSIONS = [
    ("integer", 2**62 + 1, "string", str(2**62 + 1)), ("number", 1.5, "string", "1.5"),
    ("boolean", False, "string", "false"), ("json", {"a": [1]}, "string", '{"a":[1]}'), ("json", "é", "string", "é"),
    ("timestamp", "2026-01-02", "string", "2026-01-02T00:00:00.000Z"), ("set", ["b", "a"], "string", '["a","b"]'),
    ("string", "-7", "integer", -7), ("string", "7.0", "integer", 7), ("string", "7.5", "integer", None),
    ("string", "", "integer", None), ("string", "9" * 19, "integer", None), ("number", 1.5, "integer", None),
    ("boolean", True, "integer", 1), ("json", 7, "integer", 7), ("string", "1e-3", "number", 0.001),
    ("string", "1,5", "number", None), ("string", "nan", "number", None), ("string", "1e999", "number", None),
    ("integer", 2**62 + 1, "number", None), ("string", "1" * 30, "number", None),
    ("string", "1e-400", "number", None), ("string", "9007199254740993.5", "number", None),
    ("string", "Yes", "boolean", True), ("integer", 0, "boolean", False), ("integer", 2, "boolean", None),
    ("string", "2026-01-02T04:00:00+01:00", "timestamp", "2026-01-02T03:00:00.000Z"),
    ("string", "01/02/2026", "timestamp", None), ("integer", 1_700_000_000, "timestamp", None),
    ("string", "7", "json", "7"), ("string", '{"a":1}', "json", {"a": 1}), ("integer", 7, "json", 7),
    ("string", "30", "counter", 30), ("string", "many", "counter", None),
    ("string", '["b","a"]', "set", ["a", "b"]), ("string", "a,b", "set", None), ("json", [1], "set", None),
    ("integer", 700, {"type": "string", "max_length": 2}, None),
    ("string", "7", {"type": "integer", "maximum": 5}, None),
]


def test_values_are_converted_or_counted():
    def column(index):
        return {f"f{number}": case[index] for number, case in enumerate(CONVERSIONS)}

    with items(column(0) | {"gone": "integer"}) as [node]:
        node.ask("PUT", "/api/items/a", column(1) | {"gone": 4})
        original = node.ask("GET", "/api/items/a")
        node.ask("PUT", "/api/items/b", {})
        declare([node], column(2))
        before = node.info()["fingerprint"]
        text = command(node, "migrate", "--collection", "items")[0]
        has(text, "Would migrate 1 of 2 records", "f0: convert 1 value: 'a'", "f9: cannot convert 1 value", "--yes")
        planned = migrate(node)
        assert node.info()["fingerprint"] == before
        assert migrate(node, "--yes") == planned | {"dry_run": False}
        left = {name for name, value in column(3).items() if value is None}
        assert {name for name, result in results(planned) if result == "unconvertible"} == left
        assert (planned["converted"], planned["unconvertible"]) == (len(CONVERSIONS) - len(left), len(left))
        converted = {name: value for name, value in column(3).items() if name not in left}
        assert converted.items() <= node.ask("GET", "/api/items/a").items()
        with contextlib.closing(sqlite3.connect(node.database)) as database:
            assert database.execute("SELECT f7 FROM items WHERE id = 'a'").fetchall() == [(-7,)]
        before = node.info()["fingerprint"]
        assert migrate(node, "--yes")["changed"] == 0
        assert node.info()["fingerprint"] == before
        declare([node], column(0) | {"gone": "integer"})
        assert {name: original[name] for name in [*left, "gone"]}.items() <= node.ask("GET", "/api/items/a").items()


def test_defaults_are_filled_and_nothing_else_is_written():
    old = {"code": "integer", "unit": "string", "size": "string", "changed": {"type": "timestamp", "auto": "updated"}}
    new = old | {
        "code": "string", "unit": {"type": "string", "default": "kg"},
        "size": {"type": "string", "default": "M", "required": True}, "stock": {"type": "counter", "default": 100},
        "tags": {"type": "set", "default": ["new"]}, "sold": {"type": "counter", "default": 0},
    }
    with items(old, key=["code"], ttl="1h") as [node]:
        bodies = [{"code": 1}, {"code": 2, "unit": None, "size": None}, {"code": 3, "unit": "g", "size": "L"}]
        plain, cleared, edited = (node.ask("POST", "/api/items", body)["id"] for body in bodies)
        declare([node], new, key=["code"], ttl="1h")
        node.ask("PATCH", f"/api/items/{edited}", {"stock": {"$add": -3}, "tags": ["old"]})
        before = {record["id"]: record for record in node.ask("GET", "/api/items")}
        cursor = node.ask("GET", "/api/_changes?collection=items")["cursor"]
        found = results(migrate(node, "--yes"))
        assert found["unit", "cleared"] == [cleared] and len(found["code", "key"]) == 3
        assert found["stock", "counted"] == [edited] and sorted(found["stock", "filled"]) == sorted([plain, cleared])
        assert found["size", "unconvertible"] == [cleared]
        filled = {"size": "M", "stock": 100, "tags": ["new"]}
        expected = {plain: filled | {"unit": "kg"}, cleared: filled | {"size": None}}
        changes = node.ask("GET", f"/api/_changes?collection=items&after={cursor}")["changes"]
        assert {one["id"]: one["record"] for one in changes} == {key: before[key] | expected[key] for key in expected}
        assert node.ask("GET", f"/api/items/{edited}") == before[edited]
        assert migrate(node, "--yes")["changed"] == 0


@pytest.mark.parametrize("ttl", ["365d", "never", None])
def test_imported_lives_are_extended_and_never_shortened(ttl):
    with items({"total": "integer"}, ttl=ttl or "never") as [node]:
        now = datetime.datetime.now(datetime.timezone.utc)
        ends = {"plain": now + datetime.timedelta(hours=1), "long": now + datetime.timedelta(days=900)}
        # So the command sends the lines of an export. Any other file would choose these ends.
        lines = [
            {"id": name, "expires_at": end.isoformat(timespec="milliseconds"), "_stored": {"expiry": "declared"}}
            for name, end in ends.items()
        ]
        command(node, "import", "-", "--collection", "items", text="\n".join(map(json.dumps, lines)))
        for name, query in [("lasting", "?ttl=never"), ("past", "?ttl=1ms")]:
            node.ask("PUT", f"/api/items/{name}{query}", {"total": 1})
        plain, long = end_of(node, "plain"), end_of(node, "long")
        if not ttl:
            declare([node], {"total": "integer"})
        has(command(node, "migrate", "--collection", "items")[0], "--keep-expiries")
        assert migrate(node, "--keep-expiries", "--yes")["changed"] == 0
        assert migrate(node, "--yes")["extended"] == (1 if ttl == "365d" else 2)
        assert migrate(node, "--yes")["changed"] == 0
        if not ttl:
            declare([node], {"total": "integer"}, ttl="never")
        ends = [end_of(node, name) for name in ["plain", "long", "lasting"]]
        assert ends == ([pytest.approx(plain - 3_600 + 365 * DAY, abs=6), long, None] if ttl == "365d" else [None] * 3)
        Client(node).expect(404, "GET /api/items/past")


@pytest.mark.parametrize("ttl", ["365d", "never", None])
def test_an_undo_shortens_no_extended_life(ttl):
    fields = {"price": "integer"}
    with items(fields, ttl="1h") as [node]:
        for name in "ab":
            node.ask("PUT", f"/api/items/{name}", {"price": 1})
        then = moment()
        declare([node], fields, **{"ttl": ttl} if ttl else {})
        node.ask("PATCH", "/api/items/a", {"price": 2})
        output = command(node, "undo", "--collection", "items", "--to", then, "--yes")[0]
        assert migrate(node)["extended"] == 0 and "earlier end" not in output
        has(output, "change 1 record: 'a'")


def test_a_conversion_keeps_the_ends_that_writes_have_chosen():
    with items({"price": "integer"}, ttl="never") as [node]:
        node.ask("PUT", "/api/items/voucher?ttl=10m", {"price": 1})
        end = end_of(node, "voucher")
        declare([node], {"price": "string"}, ttl="never")
        assert results(migrate(node, "--yes")) == {
            ("price", "converted"): ["voucher"], ("expires_at", "pinned"): ["voucher"],
        }
        assert end_of(node, "voucher") == end


def test_an_end_that_was_chosen_for_users_stays():
    fields = {"total": "integer"}
    with items(fields, ttl="1h", limits={"record_size": "1KiB"}) as [node]:
        node.ask("PUT", "/api/items/a?ttl=10m", {})
        assert results(migrate(node, "--yes")) == {("expires_at", "pinned"): ["a"]}
        declare([node], fields)
        assert results(migrate(node, "--yes")) == {("expires_at", "pinned"): ["a"]}


def test_the_writes_of_an_absent_node_win():
    old = {"code": "integer", "stock": "string"}
    new = {"code": "string", "stock": "counter", "unit": {"type": "string", "default": "kg"}}
    with items(old, 2, ttl="1h") as nodes:
        office, shop = nodes
        for name in ["deleted", "edited", "lasting", "sold"]:
            office.ask("PUT", f"/api/items/{name}", {"code": 7, "stock": "30"})
        declare(nodes, new, ttl="9d")

        def work(node):
            node.ask("DELETE", "/api/items/deleted")
            node.ask("PATCH", "/api/items/edited", {"code": "x", "stock": 5, "unit": None})
            node.ask("PATCH", "/api/items/lasting?ttl=never", {})
            node.ask("PATCH", "/api/items/sold", {"stock": {"$add": -3}})

        def migrate_alone(node):
            output, warnings = command(node, "migrate", "--collection", "items", "--yes", "--json")
            has(warnings, f"could not ask {shop.name}")
            assert (json.loads(output)["changed"], json.loads(output)["not_asked"]) == (4, [shop.name])

        apart([shop, office], work, migrate_alone)
        for node in nodes:
            assert [row[:4] for row in values(node, "items")] == [
                ["edited", "x", 5, None], ["lasting", "7", 30, "kg"], ["sold", "7", 27, "kg"],
            ]
            assert end_of(node, "lasting") is None
            assert node.ask("GET", "/api/_conflicts") == []


def test_a_removed_ttl_beats_a_renewal_by_the_former_one():
    with items({}, 2, ttl="1h") as (office, shop):
        office.ask("PUT", "/api/items/a", {})
        declare([office], {}, ttl="never")
        apart([shop, office], lambda node: node.ask("PATCH", "/api/items/a", {}), lambda node: migrate(node, "--yes"))
        assert end_of(shop, "a") is None


def test_a_converted_value_that_the_winner_had_not_seen_is_a_conflict():
    with items({"code": "integer"}, 2) as (office, shop):
        office.ask("PUT", "/api/items/a", {"code": 1})

        def edit_and_migrate(node):
            node.ask("PATCH", "/api/items/a", {"code": 2})
            declare([node], {"code": "string"})
            migrate(node, "--yes")

        def edit(node):
            declare([node], {"code": "string"})
            node.ask("PATCH", "/api/items/a", {"code": "3"})

        apart([office, shop], edit_and_migrate, edit)
        eventually("the conflict is listed", lambda: office.ask("GET", "/api/_conflicts"))
        [conflict] = office.ask("GET", "/api/_conflicts")
        assert (conflict["lost"], conflict["kept"], conflict["origin"]) == ("2", "3", office.name)


def test_two_nodes_that_migrate_apart_count_once():
    new = {"stock": "counter", "bonus": {"type": "counter", "default": 10}, "was": "counter"}
    with items({"stock": "string", "was": "counter"}, 2) as nodes:
        nodes[0].ask("PUT", "/api/items/a", {"stock": "100", "was": 1})
        nodes[0].ask("PATCH", "/api/items/a", {"was": {"$add": 4}})
        declare(nodes, {"stock": "string", "was": "string"})
        # This assignment has erased the increment.
        nodes[0].ask("PATCH", "/api/items/a", {"was": "50"})
        await_equal(nodes)
        declare(nodes, new)

        def sell_around_a_migration(node):
            sale = {name: {"$add": -1} for name in new}
            node.ask("PATCH", "/api/items/a", sale)
            assert migrate(node, "--yes")["changed"] == 1
            node.ask("PATCH", "/api/items/a", sale)

        apart(nodes, sell_around_a_migration, sell_around_a_migration)
        for node in nodes:
            assert values(node, "items") == [["a", 96, -4, 46]]
            assert node.ask("GET", "/api/_conflicts") == []
            assert migrate(node)["changed"] == 0


def test_a_counter_becomes_a_text_with_the_sales_of_a_late_node():
    with items({"stock": "counter"}, 2) as (office, shop):
        office.ask("PUT", "/api/items/a", {"stock": 100})
        office.ask("PATCH", "/api/items/a", {"stock": {"$add": -3}})
        await_equal([office, shop])
        declare([office], {"stock": "string"})
        eventually("the shop is named", lambda: migrate(office).get("not_followed") == [shop.name])
        has(command(office, "migrate", "--collection", "items", "--yes")[1], f"{shop.name} may have other declarations")
        assert values(office, "items") == [["a", "97"]]
        shop.ask("PATCH", "/api/items/a", {"stock": {"$add": -2}})
        declare([shop], {"stock": "string"})
        await_settled([office, shop])
        migrate(office, "--yes")
        assert values(office, "items") == [["a", "95"]]
        eventually("nobody is named", lambda: "not_followed" not in migrate(office))


def test_an_undo_on_any_node_keeps_the_migration():
    with items({"code": "integer", "price": "integer", "text": "string"}, 2) as nodes:
        office, shop = nodes
        # A record of this size travels as a delta.
        office.ask("PUT", "/api/items/a", {"code": 7, "price": 1, "text": "x" * 4_000})
        declare(nodes, {"code": "string", "price": "integer", "unit": {"type": "string", "default": "kg"}})
        then = moment()
        office.ask("PATCH", "/api/items/a", {"price": 2})
        migrate(office, "--yes")
        await_equal(nodes)
        assert [version["record"]["code"] for version in shop.ask("GET", "/api/items/a/history")][:2] == ["7", None]
        command(shop, "undo", "--collection", "items", "--to", then, "--yes")
        assert values(shop, "items") == [["a", "7", 1, "kg"]]


@pytest.mark.parametrize("options", [[], ["--field", "price"]], ids=["whole", "field"])
def test_an_undo_converts_the_values_that_it_brings_back(options):
    with items({"price": "string"}) as [node]:
        node.ask("PUT", "/api/items/a", {"price": "7"})
        then = moment()
        node.ask("PATCH", "/api/items/a", {"price": "999"})
        declare([node], {"price": "integer"})
        migrate(node, "--yes")
        command(node, "undo", "--collection", "items", "--to", then, "--yes", *options)
        assert values(node, "items") == [["a", 7]]
        versions = node.ask("GET", "/api/items/a/history")
        again = command(node, "undo", "--collection", "items", "--to", then, "--yes", "--json", *options)[0]
        assert json.loads(again)["updated"] == 0 and node.ask("GET", "/api/items/a/history") == versions


def test_a_written_null_outlives_a_delete_and_its_undo():
    with items({"state": {"type": "string", "default": "live"}}) as [node]:
        node.ask("PUT", "/api/items/a", {"state": None})
        then = moment()
        node.ask("DELETE", "/api/items/a")
        command(node, "undo", "--collection", "items", "--to", then, "--yes")
        assert results(migrate(node, "--yes")) == {("state", "cleared"): ["a"]}


def test_a_node_whose_time_has_leapt_extends_no_life(tmp_path, library):  # noqa: F811
    with Machine(tmp_path, "office", "udp", library) as node:
        node.settings["collections"] = {"items": {"fields": {}, "ttl": "1h"}}
        node.boot(0)
        node.ask("PUT", "/api/items/a", {})
        node.stop()
        node.settings["collections"]["items"]["ttl"] = "365d"
        node.boot(20 * DAY)
        has(command(node, "migrate", "--collection", "items", "--yes", status=1)[1], "has leapt ahead")
        assert migrate(node, "--keep-expiries")["changed"] == 0


def test_an_import_of_marked_lines_only_converts():
    with items({"code": "integer", "price": "integer", "stock": "counter"}) as [node]:
        node.ask("PUT", "/api/items/a", {"code": 7, "price": 1, "stock": 100})
        declare([node], {"code": "string", "price": "integer", "stock": "counter"})
        line = json.loads(command(node, "export", "--collection", "items", "--hidden", "keep")[0])
        line["_stored"]["check"] = None
        node.ask("PATCH", "/api/items/a", {"price": 2, "stock": {"$add": -1}})
        text = "\n".join(json.dumps(line | {"id": name}) for name in "ab")
        command(node, "import", "--collection", "items", "--update", text=text)
        assert values(node, "items") == [["a", "7", 2, 99], ["b", "7", 1, 100]]


def test_an_unknown_collection_is_refused():
    with items({}) as [node]:
        has(command(node, "migrate", "--collection", "item", status=1)[1], "no collection 'item'")
        Client(node).expect(404, "POST /admin/collections/item/migrate", {})
        Client(node).expect(422, "POST /admin/collections/items/migrate", {"dryrun": True})


def anonymous_bytes(pid):
    with contextlib.suppress(OSError, IndexError):
        return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0]) << 10
    return 0


@pytest.mark.parametrize("count", [6_000, pytest.param(1_000_000, marks=pytest.mark.measured, id="million")])
def test_a_migration_runs_beside_sales(count):
    """Two nodes migrate at once, while a till on each sells from records all over the collection."""
    with items({"code": "integer", "stock": "string"}, 2, ttl="1d") as nodes:
        for start in range(0, count, 2_000):
            part = [{"id": f"{number:07}", "code": number, "stock": "100"} for number in range(start, start + 2_000)]
            Client(nodes[0]).load("items", part)
        await_settled(nodes)
        declare(nodes, {"code": "string", "stock": "counter", "unit": {"type": "string", "default": "kg"}}, ttl="9d")
        is_done, sales, waits = threading.Event(), [], []

        def sell(node):
            while not is_done.is_set():
                began = time.monotonic()
                node.ask("PATCH", f"/api/items/{len(sales) * 7_919 % count:07}", {"stock": {"$add": -1}})
                sales.append(1)
                waits.append(time.monotonic() - began)

        pids = [node.process.pid for node in nodes]
        before, growth, began = list(map(anonymous_bytes, pids)), 0, time.monotonic()
        screen, terminal = pty.openpty()
        os.set_blocking(screen, False)
        with contextlib.ExitStack() as ends:
            for descriptor in [screen, terminal]:
                ends.callback(os.close, descriptor)
            pool = ends.enter_context(concurrent.futures.ThreadPoolExecutor())
            ends.callback(is_done.set)
            tills = [pool.submit(sell, node) for node in nodes]
            words = [executable(), "migrate", "--collection", "items", "--yes", "--url"]
            runs = [subprocess.Popen([*words, node.url], stdout=terminal, stderr=terminal) for node in nodes]
            for run in runs:
                ends.enter_context(run)
                ends.callback(run.kill)
            shown, is_running = b"", True
            while is_running:
                assert time.monotonic() - began < 1_800, "the migration does not end"
                is_running = any(run.poll() is None for run in runs)
                time.sleep(0.02)
                growth = max(growth, *(anonymous_bytes(pid) - old for pid, old in zip(pids, before, strict=True)))
                with contextlib.suppress(BlockingIOError):
                    shown += os.read(screen, 1 << 16)
        for till in tills:
            till.result()
        seconds = time.monotonic() - began
        print(f"{seconds:.1f} s, {len(sales)} sales of up to {max(waits):.2f} s, {growth >> 20} MiB more")
        assert [run.returncode for run in runs] == [0, 0], shown
        assert shown.count(f" of {count} records".encode()) > 6, "no progress was shown"
        await_settled(nodes)
        for node in nodes:
            with contextlib.closing(sqlite3.connect(node.database)) as database:
                assert database.execute(
                    "SELECT sum(stock), count(*) FROM items WHERE code = CAST(id + 0 AS TEXT) AND unit = 'kg' "
                    "AND expires_at > date('now', '+7 days')"
                ).fetchall() == [(100 * count - len(sales), count)]
        assert count < 1_000_000 or growth < 256 << 20
