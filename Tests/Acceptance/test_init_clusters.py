"""A cluster from `init` whose hosts take turns, lose their disks, and get company. The hosts are loopback addresses."""

import contextlib
import json
from collections.abc import Iterator
from typing import Any

import pytest
from harness.nodes import eventually
from test_init import Desk, get, new_desk

pytestmark = pytest.mark.isolated("net")

OFFICE, NORTH, SOUTH, EAST = (f"127.0.0.{number}" for number in range(1, 5))
LISTING: str = "find . -printf '%p\\n' -type f -exec sha256sum {} ';' | sort"
RULES: str = """# Prices are for managers.
collections:
  prices: {fields: {price: integer}, access: {read: [manager], write: [manager]}}
  notes: {fields: {user: string}, owner: user, access: {read: [owner], write: [owner]}}
"""


class Firm:
    def __init__(self, desk: Desk, hosts: list[str], transport: str = "udp") -> None:
        self.desk = desk
        desk.type(f"auto-cluster-sync init firm --hosts {','.join(hosts)} --transport {transport}")
        desk.type("sed -i 's/^cluster:/&\\n  join_timeout: 1/' firm/*/config.yaml")
        for setting in ["collection_interval", "tombstone_retention"]:
            desk.type(f"sed -i 's/^  database:/&\\n    {setting}: 0.5/' firm/*/config.yaml")
        self.token = desk.type(f"cat firm/{OFFICE}/tokens").strip()

    def command(self, words: str, host: str = OFFICE, tokens: str = "admin-tokens") -> str:
        return self.desk.type(f"auto-cluster-sync {words} --url {host}:8080 --token-file firm/{host}/{tokens}")

    def start(self, host: str) -> None:
        self.desk.type(f"firm/{host}/start")
        self.command("probe --wait 60", host)

    def stop(self, host: str) -> None:
        self.desk.type(f"kill $(cat firm/{host}/node.pid); flock firm/{host}/node.pid true")

    def lose_disk(self, host: str) -> None:
        self.desk.type(f"rm firm/{host}/todos.db*")

    def info(self, host: str = OFFICE) -> Any:
        return get(host, "/health/info", self.token)

    def write(self, host: str, key: str, method: str = "POST") -> None:
        body = json.dumps({"extern_id": key, "todo": key})
        target = f"todos --json '{body}'" if method == "POST" else f"todos/by-extern-id/{key}"
        self.desk.type(f"curl --fail --oauth2-bearer {self.token} --request {method} {host}:8080/{target}")

    def todos(self, host: str = OFFICE) -> set[str]:
        return {todo["extern_id"] for todo in get(host, "/todos", self.token)}

    def await_comparison(self, shop: str) -> None:
        def has_compared() -> bool:
            ours, theirs = self.info(), self.info(shop)
            waits = json.dumps([ours.get("waits_for"), theirs.get("waits_for")])
            is_equal = ours["fingerprint"] == theirs["fingerprint"] and ours["settled"] and theirs["settled"]
            is_awaited = f"with {shop}" in waits or f"member {shop}" in waits
            return is_equal and not is_awaited and ours["member_count"] > 1

        eventually(f"the office has compared itself with {shop}", has_compared, pause=0.1)

    def await_placeholder_gone(self, shop: str) -> None:
        """The office retires it only while the shop runs, which a visit of a second may be too short for."""
        self.await_comparison(shop)
        eventually(f"{shop} is one replica", lambda: self.info()["collection"]["roster"].count(shop) == 1, pause=0.1)

    @contextlib.contextmanager
    def turn(self, shop: str) -> Iterator[None]:
        self.start(shop)
        yield
        self.await_comparison(shop)
        self.stop(shop)


def test_hosts_that_never_run_together_become_synced(transport: str) -> None:
    with new_desk() as desk:
        firm = Firm(desk, [OFFICE, NORTH, SOUTH], transport)
        firm.start(OFFICE)
        for day in "monday", "tuesday":
            for shop in NORTH, SOUTH:
                with firm.turn(shop):
                    firm.write(shop, f"{shop}-{day}")
                    if day == "tuesday":
                        firm.await_placeholder_gone(shop)
        firm.command("probe --synced --wait 30", tokens="tokens")
        assert len(firm.todos()) == 4
        assert firm.info()["collection"]["roster"] == [OFFICE, NORTH, SOUTH]


def test_hosts_without_their_disks_wait_for_a_later_host_that_has_the_data() -> None:
    with new_desk() as desk:
        firm = Firm(desk, [OFFICE, NORTH])
        assert desk.type(f"auto-cluster-sync init firm --hosts {EAST}").splitlines()[-1] == f"firm/{EAST}/start"
        firm.start(EAST)
        firm.write(EAST, "old")
        firm.stop(EAST)
        # Neither their own data nor a restart makes these two sure.
        for life in range(2):
            for host in OFFICE, NORTH:
                firm.start(host)
            firm.write(NORTH, f"new-{life}")
            firm.await_comparison(NORTH)
            for host in OFFICE, NORTH:
                assert not firm.info(host)["synced"] and EAST in json.dumps(firm.info(host)["waits_for"])
            desk.stop_all()
        for host in OFFICE, NORTH, EAST:
            firm.start(host)
        firm.command("probe --synced --wait 60")
        assert firm.todos() == {"old", "new-0", "new-1"}

        desk.stop_all()
        firm.lose_disk(OFFICE)
        firm.start(OFFICE)
        assert not firm.info()["synced"]
        for host in NORTH, EAST:
            firm.start(host)
        firm.command("probe --synced --wait 60")
        assert firm.todos() == {"old", "new-0", "new-1"}
        eventually("each is a replica once", lambda: firm.info()["collection"]["roster"] == [OFFICE, NORTH, EAST])


def test_a_host_that_never_started_can_be_evicted_and_still_join() -> None:
    with new_desk() as desk:
        firm = Firm(desk, [OFFICE, NORTH, SOUTH])
        for host in OFFICE, NORTH:
            firm.start(host)
        for key in "kept", "gone":
            firm.write(OFFICE, key)
        firm.write(OFFICE, "gone", "DELETE")

        def missed() -> list[str]:
            return [holdup["name"] for holdup in firm.info()["collection"]["held_up_by"]]

        eventually("only south is missed", lambda: missed() == [SOUTH])
        assert firm.info()["collection"]["tombstones"] == 1
        advice = firm.command(f"evict {SOUTH}")
        assert all(secret in advice for secret in ["cluster key", "admin tokens", "JWT secret", "a-lost-machine"])
        eventually("the tombstone is collected", lambda: firm.info()["collection"]["tombstones"] == 0)
        firm.start(SOUTH)
        firm.command("probe --synced --wait 60", SOUTH)
        assert firm.todos(SOUTH) == {"kept"}
        eventually("south is a replica", lambda: firm.info()["collection"]["roster"] == [OFFICE, NORTH, SOUTH])


def test_status_takes_an_admin_token_and_tells_stopped_from_left() -> None:
    with new_desk() as desk:
        firm = Firm(desk, [OFFICE, NORTH, SOUTH])
        for host in OFFICE, NORTH, SOUTH:
            firm.start(host)
        firm.command("probe --synced --wait 60")
        firm.command("leave", SOUTH)
        firm.stop(NORTH)

        def states() -> list[str]:
            return [line.split()[2] for line in firm.command("status").splitlines() if ":7946 " in line]

        eventually("one has stopped, and one has left", lambda: states() == ["alive", "stopped", "left"])
        assert [member["status"] for member in firm.info()["members"]] == ["alive", "left", "left"]


def test_an_admin_token_alone_shows_closed_collections_in_status() -> None:
    with new_desk() as desk:
        (desk.folder / "rules.yaml").write_text(RULES)
        desk.follow("auto-cluster-sync init one --from rules.yaml")
        assert (desk.folder / "one/collections.yaml").read_text() == RULES
        assert get(OFFICE, "/api/prices", desk.type("cat one/manager.tokens").strip()) == []
        desk.stop_all()
        desk.type("sed -i '/ tokens_file: tokens/d' one/config.yaml; one/start; auto-cluster-sync probe --wait 60")
        assert "prices" not in desk.type("auto-cluster-sync status")
        assert "prices" in desk.type("auto-cluster-sync status --token-file one/admin-tokens")


def test_a_later_site_gets_the_edits_and_no_secret_of_another_host() -> None:
    with new_desk() as desk:
        (desk.folder / "rules.yaml").write_text(RULES)
        desk.type("auto-cluster-sync init firm --hub 192.0.2.1 --hosts north --from rules.yaml")
        desk.type("sed -i 's/port: 8080/port: 8088/' firm/north/config.yaml; cp -a firm before")
        desk.type("auto-cluster-sync init firm --hosts east")
        changed = desk.type("diff -rq before firm | grep -o ' firm[^ ]*' | sort; true").split()
        hub = ["firm/192.0.2.1/first.db", "firm/192.0.2.1/founder.db", "firm/192.0.2.1/wg0.conf"]
        assert changed == [*hub, "firm/north/first.db", "firm/prometheus.yml", "firm:"]
        assert "port: 8088" in desk.type("cat firm/east/config.yaml")
        assert len(set(desk.type("grep -h encrypt_key firm/*/config.yaml").splitlines())) == 1
        secrets = desk.type("cat firm/*/*tokens firm/*/jwt-secret; grep -h PrivateKey firm/*/wg0.conf").splitlines()
        assert len(secrets) == len(set(secrets)) == 15
        assert desk.type("find firm -perm /077") == ""

        # A new machine replaces the key of the old one.
        desk.type("rm -r firm/north; auto-cluster-sync init firm --hosts north")
        keys = "sed -n 's/^PrivateKey = //p' firm/{east,north}/wg0.conf | while read -r k; do wg pubkey <<<$k; done"
        assert desk.type(keys) == desk.type("awk '/^PublicKey/ {print $3}' firm/192.0.2.1/wg0.conf")


def test_the_tills_of_a_shop_know_a_new_till_and_forget_a_replaced_one() -> None:
    with new_desk() as desk:
        desk.type("auto-cluster-sync init firm --hub 192.0.2.1 --hosts north,a+b")
        desk.type("auto-cluster-sync init firm --hosts a+c; rm -r firm/b")
        assert "firm/c/install" in desk.type("auto-cluster-sync init firm --hosts b")
        keys = {
            host: desk.type(f"sed -n 's/^PrivateKey = //p' firm/{host}/wg0.conf | wg pubkey").strip()
            for host in ["192.0.2.1", "a", "b", "c"]
        }
        for till in "abc":
            peers = desk.type(f"awk '/^PublicKey/ {{print $3}}' firm/{till}/wg0.conf").split()
            assert sorted(peers) == sorted(key for host, key in keys.items() if host != till)
        assert "is empty" in desk.type(": >empty.yaml; auto-cluster-sync init shop --from empty.yaml", status=1)


def test_a_copied_folder_is_not_installed() -> None:
    with new_desk() as desk:
        desk.type("auto-cluster-sync init shop --hosts a,b; cp -a shop/a shop/east")
        assert "init DIRECTORY --hosts" in desk.type("shop/east/install", status=1)
        desk.type("auto-cluster-sync init firm --hub a --hosts b; cp -a firm/b east")
        desk.type("""sed -i 's/"b"/east/' east/config.yaml""")
        assert "another node.name" in desk.type("east/install --here", status=1)


def test_a_refused_addition_names_its_cause_and_changes_no_file() -> None:
    with new_desk() as desk:
        desk.type("auto-cluster-sync init shop --hosts a,b; auto-cluster-sync init firm --hub a --hosts b")
        desk.type("cp -a shop flow; sed -i 's/seeds: .*/seeds:\\n    - a:7946/' flow/a/config.yaml")
        desk.type("cp -a firm headless; rm -r headless/a; cp -a firm keyless; sed -i /PrivateKey/d keyless/b/wg0.conf")
        desk.type("mkdir firm/taken; echo 'collections: {x: {fields: {y: z}}}' >bad.yaml")
        before = desk.type(LISTING)
        many = ",".join(f"h{number}" for number in range(253))
        for arguments, status, cause in [
            ("shop --hosts c,A", 1, "exists already"), ("shop --hosts c+d", 2, "hub"),
            ("shop --hosts c --transport zmq", 1, "for a new cluster"), ("shop --hub c", 2, "no hub"),
            ("shop --hosts 127.0.0.2", 2, "loopback"), ("firm --hosts a+c", 1, "exists already"),
            ("firm --hub c --hosts d", 2, "the hub a"), ("firm --hosts c,taken", 1, "exists"),
            (f"firm --hosts {many}", 1, "253"), ("flow --hosts c", 1, "flow/a/config.yaml"),
            ("headless --hosts c", 1, "hub"), ("keyless --hosts c", 1, "PrivateKey"),
            ("new --hosts a+b", 2, "--hub"), ("new --hub a --hosts a", 2, "once"),
            ("new --hub localhost", 2, "loopback"),
            ("new --hub a --hosts b+", 2, "found ''"), ("new --from bad.yaml", 1, "collections.x"),
        ]:
            assert cause in desk.type(f"auto-cluster-sync init {arguments}", status), arguments
            assert desk.type(LISTING) == before, arguments
