"""No change of a declaration destroys data by omission, or without consent."""

import contextlib
import datetime
import json
import sqlite3
import time

import pytest
from harness.clients import Client, cluster
from harness.importing import command, has
from harness.nodes import Node, await_equal, await_settled, eventually
from test_owners import moment
from test_reload import hang_up, reload

FIELDS = {"total": "integer"}
LIFE = 3
DAY = 86_400


def orders(**members):
    return {"orders": {"fields": FIELDS, **members}}


@contextlib.contextmanager
def serving(count=1, **members):
    with cluster(count, {"collections": orders(**members)}) as nodes:
        for node in nodes:
            node.settings["cluster"]["join_timeout"] = 0.3
        yield nodes


def apply(node, collections, *flags, status=0):
    return command(node, "apply", "-", *flags, text=json.dumps({"collections": collections}), status=status)


def change(node, way, collections):
    if way in ("apply", "force"):
        apply(node, collections, "--yes", *["--force"] * (way == "force"))
        return
    node.settings["collections"] = collections
    if way == "reload":
        reload(node)
    else:
        node.stop()
        node.start_ready()


def sql(node, query):
    with contextlib.closing(sqlite3.connect(node.database, timeout=5)) as database, database:
        return database.execute(query).fetchall()


def ids(node):
    return sorted(Client(node).get("/api/orders").ids)


def life(node, name):
    record = node.ask("GET", f"/api/orders/{name}")
    if not record.get("expires_at"):
        return None
    end, start = (datetime.datetime.fromisoformat(record[key][:-1]) for key in ["expires_at", "created_at"])
    return round((end - start).total_seconds())


def versions(node):
    return [each["record"]["total"] for each in node.ask("GET", "/api/orders/a/history")]


def write(node, *totals):
    for total in totals:
        node.ask("PUT", "/api/orders/a", {"total": total})


def kept(node):
    return "".join(each["message"] for each in node.info()["warnings"] if each["kind"] == "kept_declarations")


@pytest.mark.parametrize("way", ["apply", "reload", "start"])
def test_a_removed_history_returns_whole_and_only_0s_erases_it(way):
    with serving(history="1h") as [node]:
        write(node, 1, 2)
        change(node, way, orders())
        has(Client(node).expect(404, "GET /api/orders/a/history").text, "orders keeps no history")
        has(Client(node).expect(404, "POST /api/orders/a/undo", {"to": "1m"}).text, "orders keeps no history")
        write(node, 3)
        change(node, way, orders(history="1h"))
        assert versions(node) == [3, 2, 1]
        change(node, "force" if way == "apply" else way, orders(history="0s"))
        assert not sql(node, "SELECT name FROM sqlite_schema WHERE name GLOB 'acs_history:*'")
        assert Client(node).send("GET /api/orders/a/history").status == 404
        has(command(node, "declare")[0], "history: 0s")
        change(node, way, orders(history="1h"))
        assert versions(node) == [3]


def test_a_removed_history_ages_out():
    with serving(history="2s") as [node]:
        write(node, 1, 2)
        change(node, "reload", orders())
        tables = "SELECT name FROM sqlite_schema WHERE name GLOB 'acs_history:*'"
        assert sql(node, tables)
        eventually("the history is gone", lambda: not sql(node, tables))


@pytest.mark.parametrize(("way", "ttl"), [("apply", "30d"), ("reload", None), ("start", "never")])
def test_a_longer_ttl_holds_for_stored_records(way, ttl):
    with serving(ttl="1h", history="1h") as [node]:
        for name in ["plain", "compacted", "edited", "undone", "chosen?ttl=10m", "same?ttl=1h", "long?ttl=900d"]:
            node.ask("PUT", f"/api/orders/{name}", {"total": 1})
        command(node, "compact", "--id", "compacted", "--collection", "orders")
        sql(node, "UPDATE orders SET expires_at = strftime('%Y-%m-%dT%H:%M:%fZ', created_at, '+5 minutes') "
                  "WHERE id = 'edited'")
        then = moment()
        node.ask("DELETE", "/api/orders/undone")
        change(node, way, orders(history="1h", **{"ttl": ttl} if ttl else {}))
        node.ask("POST", "/api/orders/undone/undo", {"to": then})
        # Only a declared `ttl` shows the ends.
        change(node, way, orders(history="1h", ttl=ttl or "never"))
        longer = pytest.approx(30 * DAY, abs=5) if ttl == "30d" else None
        assert {name: life(node, name) for name in ids(node)} == {
            "plain": longer, "compacted": longer, "undone": longer,
            "edited": 300, "chosen": 600, "same": 3_600, "long": 900 * DAY,
        }
        assert sql(node, "SELECT count(*) FROM orders WHERE expires_at < date('now', '+2 days')") == [(3,)]


def test_a_stop_past_the_former_end_revives_only_what_was_alive(tmp_path):
    with Node(tmp_path, "office") as office, Node(tmp_path, "shop") as shop:
        for node in [office, shop]:
            node.settings["collections"] = orders(ttl=f"{LIFE}s")
        shop.settings["cluster"]["seeds"] = [office.address]
        office.start_ready()
        shop.start_ready()
        await_settled([office, shop])
        # No record is swept while the shop is away.
        shop.stop()
        office.ask("PUT", "/api/orders/ended", {})
        eventually("the first record has ended", lambda: not ids(office))
        office.ask("PUT", "/api/orders/alive", {})
        office.stop()
        time.sleep(LIFE)
        office.settings["collections"] = orders()
        office.start_ready()
        assert ids(office) == ["alive"]


@pytest.mark.parametrize("way", ["apply", "reload"])
def test_what_a_late_node_writes_by_the_former_ttl_stays(way):
    with serving(2, ttl=f"{LIFE}s") as nodes:
        office, shop = nodes
        shop.ask("PUT", "/api/orders/before?w=all", {})
        shop.kill()
        change(office, way, orders(ttl="1d"))
        office.stop()
        shop.start_ready()
        shop.ask("PUT", "/api/orders/away", {})
        shop.ask("PUT", f"/api/orders/chosen?ttl={LIFE}s", {})
        time.sleep(LIFE + 3)
        assert ids(shop) == []
        office.start_ready()
        eventually("the chosen life is swept", lambda: not sql(shop, "SELECT 1 FROM orders WHERE id = 'chosen'"))
        await_equal(nodes)
        for node in nodes:
            assert {name: life(node, name) for name in ids(node)} == {"before": DAY, "away": DAY}


def test_a_node_that_keeps_its_ttl_leaves_the_records_of_a_forced_one_alone():
    with serving(2, ttl="1h") as nodes:
        office, shop = nodes
        office.ask("PUT", "/api/orders/old?w=all", {})
        for node in nodes:
            change(node, "reload", orders())
        office.settings["node"]["database"]["force_declarations"] = True
        for node in nodes:
            change(node, "reload", orders(ttl="1h"))
        assert kept(shop)
        office.ask("PUT", "/api/orders/new?w=all", {})
        await_equal(nodes)
        assert [life(node, "new") for node in nodes] == [3_600, 3_600]


def test_longer_lives_push_no_version_out_of_the_history():
    members = {"fields": FIELDS | {"text": "string"}, "history": "1h", "history_size": "1MiB"}
    with serving(**members, ttl="1h") as [node]:
        write(node, 1, 2)
        Client(node).load("orders", [{"id": f"n{number}", "text": "x" * 10_000} for number in range(300)])
        change(node, "reload", orders(**members))
        change(node, "start", orders(**members, ttl="never"))
        eventually("no record ends", lambda: not sql(node, "SELECT 1 FROM orders WHERE expires_at NOTNULL"))
        time.sleep(2)
        assert versions(node)[-2:] == [2, 1]


def test_an_import_keeps_which_ends_were_chosen():
    with serving(ttl="1h") as [source], serving(ttl="1h") as [node]:
        for name in ["plain", "chosen?ttl=10m"]:
            source.ask("PUT", f"/api/orders/{name}", {})
        voucher = json.dumps({"id": "voucher", "expires_at": "2099-01-01T00:00:00Z"})
        for text in [command(source, "export", "--collection", "orders")[0], voucher]:
            command(node, "import", "-", "--collection", "orders", text=text)
        change(node, "reload", orders(ttl="never"))
        assert [name for name in ids(node) if life(node, name)] == ["chosen", "voucher"]


@pytest.mark.parametrize("count", [30_000, pytest.param(1_000_000, marks=pytest.mark.measured, id="million")])
def test_a_kill_does_not_end_the_extension(count):
    short = "SELECT count(*) FROM orders WHERE expires_at < date('now', '+3 days')"
    with serving(ttl="1d") as [node]:
        for start in range(0, count, 2_000):
            Client(node).load("orders", [{"id": f"{number:07}"} for number in range(start, start + 2_000)])
        node.settings["collections"] = orders(ttl="9d")
        hang_up(node)
        eventually("the extension has begun", lambda: sql(node, short) != [(count,)], pause=0.01)
        node.kill()
        assert sql(node, short) != [(0,)]
        began = time.monotonic()
        node.start_ready()
        while sql(node, short) != [(0,)]:
            assert time.monotonic() - began < 60 + count / 2_000, "the extension does not end"
            time.sleep(0.2)
        print(f"{count} records in {time.monotonic() - began:.1f} s")
        assert sql(node, "SELECT count(*) FROM orders") == [(count,)]


BEFORE = {"fields": {"total": "integer", "sold": "counter", "at": "timestamp"}, "history": "1h"}
LOSSES = {
    "the ttl never instead of 1s": {"ttl": "1s"},
    "the history 1h instead of 1s": {"history": "1s"},
    "the history_size 256MiB instead of 1MiB": {"history_size": "1MiB"},
    "the field sold as a counter": {"fields": BEFORE["fields"] | {"sold": "json"}},
    "the field at without auto": {"fields": BEFORE["fields"] | {"at": {"type": "timestamp", "auto": "updated"}}},
}
RECORD = {"total": 1, "sold": 5, "at": "2026-01-02T03:04:05.000Z"}


def test_apply_needs_force_for_a_loss_and_for_nothing_else():
    with serving(**BEFORE) as [node]:
        for members in [*LOSSES.values(), {"history": "0s"}]:
            assert "losses" not in json.loads(apply(node, {"orders": BEFORE | members}, "--json")[0])
        node.ask("PUT", "/api/orders/a", RECORD)
        before = node.info()["fingerprint"], command(node, "declare")
        for members in [*LOSSES.values(), {"history": "0s"}]:
            file = {"orders": BEFORE | members}
            output = apply(node, file)[0]
            has(output, "add --force")
            warnings = [line.lower().split(" (")[0].rstrip(".") for line in output.splitlines() if "Warning" in line]
            assert len(set(warnings)) == len(warnings)
            has(apply(node, file, "--yes", status=1)[1], "orders", "add --force", "Nothing is changed")
            body = {"yaml": json.dumps({"collections": file})}
            status, text = node.request("PUT", "/admin/declarations", body)
            assert (status, [each["cause"] for each in json.loads(text)["losses"]]) == (409, ["declaration"])
        assert (node.info()["fingerprint"], command(node, "declare")) == before
        apply(node, {"orders": {"fields": {"total": "string"}, "access": {"read": ["public"]}}}, "--yes")
        has(apply(node, orders(history="1m"), "--yes", status=1)[1], "the history beyond the new limit")
        apply(node, orders(history="1m"), "--yes", "--force")
        has(command(node, "declare")[0], "history: 1m")


@pytest.mark.parametrize("way", ["reload", "start"])
def test_a_reload_or_a_start_leaves_a_loss_out(way):
    harmful = BEFORE | {"ttl": "1s", "history": "1s", "history_size": "1MiB"}
    harmful["fields"] = {"total": "integer", "sold": "json", "at": {"type": "timestamp", "auto": "updated"}}
    harmful["fields"]["new"] = "string"
    with serving(**BEFORE) as [node]:
        node.ask("PUT", "/api/orders/a", RECORD)
        change(node, way, {"orders": harmful})
        node.ask("PATCH", "/api/orders/a", {"total": 2, "sold": {"$add": 1}, "new": "x"})
        change(node, "start", {"orders": harmful})
        time.sleep(1.2)
        assert (RECORD | {"total": 2, "sold": 6, "new": "x"}).items() <= node.ask("GET", "/api/orders/a").items()
        assert versions(node) == [2, 1]
        for text in [kept(node), node.log.read_text(), command(node, "status")[0]]:
            has(" ".join(text.split()), *LOSSES, "force_declarations")

        change(node, way, {"orders": harmful | {"access": {"read": [], "write": []}}})
        assert node.request("GET", "/api/orders/a")[0] in (401, 403)
        change(node, way, {"orders": BEFORE})
        assert not kept(node)
        node.settings["node"]["database"]["force_declarations"] = True
        change(node, way, {"orders": BEFORE | {"ttl": "1h"}})
        node.ask("PUT", "/api/orders/b", {})
        assert (life(node, "b"), kept(node)) == (3_600, "")


def test_each_signal_logs_one_line_at_its_end():
    def lines(node):
        return [line for line in node.log.read_text().splitlines() if "Reloaded" in line or "Applying" in line]

    with serving() as [node]:
        change(node, "reload", orders(history="1h"))
        hang_up(node)
        eventually("the second signal is answered", lambda: "reloaded=nothing" in lines(node)[-1])
        assert ["Reloaded" in line for line in lines(node)] == [False, True, True]
