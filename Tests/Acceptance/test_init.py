"""Takes an SQLite database through `init` to three hosts without the package, and counts the commands. Then it
deletes every node's database, and restores the cluster from a scheduled backup.

`--database=FILE` replaces the small database that the test makes, and `-s` then shows the commands.
The hosts are network namespaces. A stand-in for ssh runs a command in them.
"""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
import sqlite3
import ssl
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import pytest
from harness.clients import same
from harness.manual import blocks
from harness.namespaces import hosts_denial
from harness.nodes import PATIENCE_SECONDS, eventually, executable, keep_logs, require, run

pytestmark = pytest.mark.isolated("net")

# One host has no name.
HOSTS = {"a": "192.0.2.1", "b": "192.0.2.2", "192.0.2.3": "192.0.2.3"}
SSH = """#!/bin/sh
cd "$HOMES/$1" && exec ip netns exec "$1" sh -c 'mount --bind hosts /etc/hosts && exec sh -c "$0"' "$2"
"""
SHOP = """
CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT NOT NULL);
CREATE TABLE orders (id INTEGER PRIMARY KEY, customer INTEGER REFERENCES customers, total REAL);
CREATE INDEX by_customer ON orders (customer);
INSERT INTO customers VALUES (1, 'Zoë'), (2, 'O''Neil');
INSERT INTO orders VALUES (1, 1, 3.5), (2, 1, NULL), (3, 2, 12.25);
"""


def make_network() -> None:
    if cause := hosts_denial():
        pytest.skip(f"needs named network namespaces: {cause}")
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    commands = ["link set lo up", "link add switch up type bridge", "address add 192.0.2.254/24 dev switch"]
    for number, (host, address) in enumerate(HOSTS.items()):
        commands += [f"netns add {host}", f"link add port{number} up master switch type veth peer eth0 netns {host}"]
        commands += [f"-n {host} address add {address}/24 dev eth0"]
        commands += [f"-n {host} link set {link} up" for link in ["lo", "eth0"]]
    for command in commands:
        run("ip", *command.split())
    pathlib.Path("/run/hosts").write_text(hosts_file(None))
    run("mount", "--bind", "/run/hosts", "/etc/hosts")


def hosts_file(own: str | None) -> str:
    """As on Debian, a host's own name leads to a loopback address."""
    lines = [f"{'127.0.1.1' if host == own else address} {host}" for host, address in HOSTS.items() if host != address]
    return "\n".join(["127.0.0.1 localhost", *lines, ""])


def without_package(command: str) -> str:
    """What the manual gives in place of a host's `install`, which test_package.py and test_drill.py run."""
    if not (found := re.fullmatch(r"shop/(.*)/install auto-cluster-sync_\*\.deb", command)):
        return command
    return re.sub(r"\ba\b", found[1], blocks("deploy.md", "Without the package")[0].strip())


class Desk:
    """The shell of an operator, and the home directories of the hosts."""

    def __init__(self, root: pathlib.Path) -> None:
        self.folder, self.homes, programs = root / "desk", root / "homes", root / "bin"
        for folder in [self.folder, self.homes, programs, *(self.homes / host for host in HOSTS)]:
            folder.mkdir()
        for host in HOSTS:
            (self.homes / host / "hosts").write_text(hosts_file(host))
        (programs / "auto-cluster-sync").symlink_to(executable())
        (programs / "ssh").write_text(SSH)
        (programs / "ssh").chmod(0o700)
        self.environment = {"PATH": f"{programs}:{os.environ['PATH']}", "HOMES": str(self.homes)}

    def type(self, line: str, status: int = 0) -> str:
        """The standard output of a command, or its errors if it has to fail."""
        try:
            result = subprocess.run(
                ["bash", "-o", "pipefail", "-c", line], cwd=self.folder, env=self.environment, text=True,
                stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE_SECONDS,
            )
        except subprocess.TimeoutExpired as timeout:
            pytest.fail(f"{line} did not end: {timeout.stderr!r:.2000}")
        require(result.returncode == status, f"{line} ended with {result.returncode}: {result.stdout}{result.stderr}")
        return result.stderr if status else result.stdout

    def follow(self, init: str) -> list[str]:
        """Types this command and those that it prints, and returns them all. Also tries the suggested ones."""
        lines = self.type(init).splitlines()
        commands = [without_package(line) for line in lines if line and not line.startswith("#")]
        for command in commands + [line[1:] for line in lines if line.startswith("#   ")]:
            self.type(command.replace("curl ", "curl --fail "))
        return [init, *commands]

    def get(self, host: str, path: str, token: str | None, status: int = 200) -> Any:
        """Asks a host of the cluster `shop`."""
        return get(host, path, token, status, ssl.create_default_context(cafile=self.folder / "shop/ca.pem"))

    def stop_all(self) -> None:
        for path in self.folder.parent.rglob("node.pid"):
            file = shlex.quote(str(path))
            # A second signal ends the drain.
            signals = f"kill $(cat {file}); kill -INT $(cat {file})"
            self.type(f"flock -n {file} true || {{ {signals}; flock {file} true; }}")


@contextlib.contextmanager
def new_desk() -> Iterator[Desk]:
    make_network()
    with tempfile.TemporaryDirectory(prefix="acs-init-") as name:
        desk = Desk(pathlib.Path(name))
        try:
            yield desk
        finally:
            keep_logs(*pathlib.Path(name).rglob("node.log"))
            desk.stop_all()


def get(host: str, path: str, token: str | None, status: int = 200, trust: ssl.SSLContext | None = None) -> Any:
    """The JSON of an answer, with all pages of a list."""
    connection = http.client.HTTPConnection(host, 8080, timeout=PATIENCE_SECONDS)
    if trust:
        connection = http.client.HTTPSConnection(host, 8080, timeout=PATIENCE_SECONDS, context=trust)
    with contextlib.closing(connection):
        connection.request("GET", path, headers={"Authorization": f"Bearer {token}"} if token else {})
        answer = connection.getresponse()
        value = json.loads(answer.read())
    same(answer.status, status, f"the status of {path} on {host}")
    following = re.fullmatch(r'<(.*)>; rel="next"', answer.headers.get("Link", ""))
    return value + get(host, following[1], token, trust=trust) if following else value


def synced_records(desk: Desk, token: str) -> dict[str, list[Any]]:
    """The records by collection, once all hosts have the same."""
    for host in HOSTS:
        probe = f"auto-cluster-sync probe --synced --url https://{host}:8080 --token-file shop/a/tokens"
        desk.type(f"{probe} --wait 90")
    eventually("all agree", lambda: len({desk.get(host, "/health/info", token)["fingerprint"] for host in HOSTS}) == 1)
    names = [collection["name"] for collection in desk.get("a", "/api", token)]
    first, *others = ({name: desk.get(host, f"/api/{name}?limit=1000", token) for name in names} for host in HOSTS)
    require(all(records == first for records in others), "the hosts serve different records")
    return first


def row_counts(path: pathlib.Path) -> list[int]:
    with contextlib.closing(sqlite3.connect(f"{path.as_uri()}?mode=ro", uri=True)) as database:
        tables = database.execute("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'")
        names = [name.replace('"', '""') for (name,) in tables.fetchall()]
        return sorted(database.execute(f'SELECT count(*) FROM "{name}"').fetchone()[0] for name in names)


def restore(desk: Desk, token: str) -> None:
    """Follows "Going back in time" in docs/backup.md, with a backup that the host b has made by itself."""
    fingerprint = desk.get("b", "/health/info", token)["fingerprint"]

    def is_saved() -> bool:
        file = desk.get("b", "/health/info", token)["backup"].get("file")
        return bool(file) and fingerprint in desk.type(f"ssh b 'cd shop && auto-cluster-sync verify {file}'")

    eventually("a scheduled backup has all data", is_saved)
    desk.stop_all()
    for host in HOSTS:
        desk.type(f"""ssh {host} 'cd shop && rm todos.db* && sed -i s/\\"shop\\"/shop-2/ config.yaml'""")
    desk.type("ssh b 'cd shop && auto-cluster-sync restore $(ls backups/*.db | tail -n 1) todos.db --new-cluster'")
    for host in sorted(HOSTS, key=lambda host: host != "b"):
        desk.type(f"ssh {host} shop/start")


def test_a_database_reaches_three_hosts_and_survives_their_loss(transport: str, pytestconfig: pytest.Config) -> None:
    given = pytestconfig.option.database
    with new_desk() as desk:
        source = given or desk.folder / "shop.db"
        if not given:
            with contextlib.closing(sqlite3.connect(source)) as database:
                database.executescript(SHOP)
        start = time.monotonic()
        options = f"--hosts {','.join(HOSTS)} --transport {transport} --from {shlex.quote(str(source))}"
        commands = desk.follow(f"auto-cluster-sync init shop {options} --backup-interval 3s")
        seconds = time.monotonic() - start
        same(len(commands), 6, "the number of commands")
        token = (desk.folder / "shop/a/tokens").read_text().strip()
        records = synced_records(desk, token)
        same(sorted(map(len, records.values())), row_counts(source), "the numbers of records")
        if not given:
            same({each["name"] for each in records["customers"]}, {"Zoë", "O'Neil"}, "the customers")
            same({each.get("total") for each in records["orders"]}, {3.5, None, 12.25}, "the totals")
        for host in HOSTS:
            desk.get(host, "/todos", None, status=401)
            desk.get(host, "/admin/export", token, status=401)
        for folder in [desk.folder / "shop", *desk.homes.glob("*/shop")]:
            same(desk.type(f"find {shlex.quote(str(folder))} -perm /077 2>/dev/null; true"), "", "the open files")
        require("runs already" in desk.type("ssh a shop/start", status=1), "a node starts twice")
        require("exists" in desk.type(commands[1], status=1), "a host's files are overwritten")
        # The files of `init` differ by transport, and a restore does not.
        if transport == "udp":
            restore(desk, token)
            require(synced_records(desk, token) == records, "the restored cluster has other records")
        if given:
            print("\n".join(f"$ {command}" for command in commands))
        data = f"{sum(map(len, records.values()))} rows of {len(records)} tables"
        print(f"{transport}: init and {len(commands) - 1} printed commands took {data} to three hosts", end="")
        print(f" in {seconds:.0f} s", flush=True)


def test_a_table_reaches_one_local_node() -> None:
    with new_desk() as desk:
        (desk.folder / "cities.csv").write_text("id,name\noslo,Oslo\n")
        folder = "it's $(mine)"
        desk.follow(f"auto-cluster-sync init {shlex.quote(folder)} --from cities.csv")
        token = (desk.folder / folder / "tokens").read_text().strip()
        same(get("127.0.0.1", "/api/cities/oslo", token)["name"], "Oslo", "the record")
        desk.type("auto-cluster-sync init second")
        # On a busy machine a node may fail after its script has ended.
        starts = "for _ in 1 2 3 4 5; do second/start || exit 1; flock second/node.pid true; done"
        require("8080" in desk.type(starts, status=1), "a failed start does not name its cause")
        require(token not in (desk.folder / "second/tokens").read_text(), "two clusters have one token")


def test_a_backup_reaches_one_local_node_with_its_roles() -> None:
    with new_desk() as desk:
        desk.type("auto-cluster-sync init old")
        desk.type("sed -i 's/# tls:.*/jwt: {secret_file: tokens, roles_claim: roles}/' old/config.yaml")
        notes = "{fields: {user: string}, owner: user, access: {read: [owner, office], write: [owner]}}"
        (desk.folder / "old/collections.yaml").write_text(f"collections: {{notes: {notes}}}")
        desk.type("old/start && auto-cluster-sync probe --wait 90")
        admin = "--token-file old/admin-tokens"
        desk.type(f"""echo '{{"id": "n", "user": "ann"}}' | auto-cluster-sync import --collection notes {admin}""")
        desk.type(f"auto-cluster-sync backup monday.db {admin}")
        desk.stop_all()
        desk.type("auto-cluster-sync init new --from monday.db --new-ids", status=2)
        desk.follow("auto-cluster-sync init new --from monday.db")
        same(get("127.0.0.1", "/api/notes/n", desk.type("cat new/office.tokens").strip())["user"], "ann", "the owner")
        get("127.0.0.1", "/api/notes/n", desk.type("cat new/tokens").strip(), status=403)


def test_the_advice_of_each_refusal_leads_to_an_import() -> None:
    with new_desk() as desk:
        (desk.folder / "members.csv").write_bytes("id;town;fee;n\n7;Köln;3,50;1.250\n7;it's;2,25;8\n".encode("cp1252"))
        init = "auto-cluster-sync init club --from members.csv --null \"it's\" --null ''"
        for advice in ["--collection", "--encoding windows-1252", "--decimal-mark comma", "--new-ids"]:
            is_usage = advice == "--collection"
            refusal = desk.type(init, status=2 if is_usage else 1)
            require(advice in refusal, f"{advice} is not in {refusal}")
            init += f" {advice} people" if is_usage else f" {advice}"
        desk.follow(init)
        people = get("127.0.0.1", "/api/people", (desk.folder / "club/tokens").read_text().strip())
        same([(each["town"], each["fee"], each["n"]) for each in people], [("Köln", 3.5, 1250), (None, 2.25, 8)], "all")


def test_a_failure_changes_no_file() -> None:
    with new_desk() as desk:
        desk.type("mkdir -p used/b && echo mine >used/tokens")
        listing = "find . -printf '%p\\n' -type f -exec cat {} ';' | sort"
        before = desk.type(listing)
        failures = ["used", "used --hosts a,b", "used/tokens", "new/deep", "new --from missing.csv"]
        hosts = ["a,A", "a,,b", "me@a", "a:1", "a/b", "..", "'a;b'", "a,-b", "a,127.0.0.1", "''"]
        wrong = [f"--hosts={each}" for each in hosts] + ["--transport x", "--backup-interval 0", "--from -", "--port 0"]
        wrong += ["--new-ids", "--collection items"]
        for status, cases in [(1, failures), (2, [f"new {each}" for each in wrong])]:
            for arguments in cases:
                desk.type(f"auto-cluster-sync init {arguments}", status)
                same(desk.type(listing), before, f"the files after init {arguments}")
