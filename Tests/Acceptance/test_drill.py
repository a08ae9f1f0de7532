"""Follows the manual's commands, and those that `init` prints, on three Debian systems under systemd: into production,
through an upgrade, and back from the loss of all hosts. Needs root, as test_package.py does. `-s` shows the commands.
"""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import sqlite3
import ssl
import subprocess
import threading
from collections import Counter
from collections.abc import Iterator
from typing import Any

import pytest
from harness.machines import PATIENCE, PROJECT, SHARED, WORK, Failure, Machine, eventually, make_network, run
from harness.manual import blocks
from harness.nodes import executable

pytestmark = [pytest.mark.exhaustive, pytest.mark.isolated("net", "cgroup")]

NAME: str = "auto-cluster-sync"
ETC: str = f"/etc/{NAME}"
DATA: str = f"/var/lib/{NAME}"
PACKAGE: pathlib.Path = SHARED / f"{NAME}_new.deb"
RELEASE: str = "0.8.0"
SHOP: str = "CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO customers VALUES (1, 'Ann');"
OFFICE_TOKEN: str = "the-token-of-the-office"
COLLECTIONS: str = """
  products:
    fields: {price: integer, stock: counter}
    history: 7d
  wages:
    fields: {amount: integer}
    access: {read: [office], write: [office]}
"""
MISSPELL: str = f"sed -i s/access:/acess:/ {ETC}/collections.yaml"
MEND: str = f"sed -i s/acess:/access:/ {ETC}/collections.yaml"
NGINX: str = """
user root root; daemon off; master_process off; pid nginx.pid; error_log nginx.log;
events {}
http {
    log_format nodes $upstream_addr; access_log nodes.log nodes;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; scgi_temp_path temp; uwsgi_temp_path temp;
    %s
}
"""


def make_package(project: pathlib.Path, program: str, version: str, target: pathlib.Path) -> None:
    """By the project's own script. The tests of a release cover compression, symbols and notices."""
    built = WORK / f"package-{version}"
    options = {"DEB_BUILD_OPTIONS": "noautodbgsym", "DPKG_DEB_COMPRESSOR_TYPE": "none", "NOTICES": PROJECT / "LICENSE"}
    # A debug build needs Swift's libraries, which belong to no package.
    with (project / "deploy/debian/rules").open("a") as rules:
        rules.write(f"\noverride_dh_shlibdeps:\n\noverride_dh_gencontrol:\n\tdh_gencontrol -- -v{version}\n")
    run(project / "scripts/make-deb", built, env={**os.environ, **options, "AUTO_CLUSTER_SYNC": program})
    [package] = built.glob("*.deb")
    package.rename(target)


@contextlib.contextmanager
def three_hosts(*other_programs: str) -> Iterator[list[Machine]]:
    make_network()
    libraries = set(re.findall(r"=> (\S+)/libswiftCore", run("ldd", executable(), *other_programs)))
    hosts = [Machine(number, libraries) for number in (1, 2, 3)]
    (WORK / "new").mkdir()
    run("cp", "-R", "README.md", "configs", "deploy", "docs", "scripts", WORK / "new", cwd=PROJECT)
    # Between releases the program has the version of the last one.
    make_package(WORK / "new", str(executable()), run(executable(), "--version") + "+1", PACKAGE)
    for host in hosts:
        host.wait_for_boot()
    try:
        yield hosts
    except Exception:
        for host in hosts:
            print(run("journalctl", "--root", host.root, f"--unit={NAME}", "--lines=15", "-ocat", check=False))
        raise


def on(host: Machine, script: str, folder: str = "/mnt") -> str:
    print(f"{host.name}# {script.strip()}", flush=True)
    # `sh -e` goes on after a failure before `&&`.
    return host.run(f"cd {folder}\n" + re.sub(r"(?m)^(.* && .*)$", r"\1 || exit", script))


class Desk:
    """An operator's new directory, which the hosts can read below /mnt."""

    def __init__(self, name: str, program: str) -> None:
        self.folder: pathlib.Path = SHARED / name
        (self.folder / "bin").mkdir(parents=True)
        (self.folder / "bin" / NAME).symlink_to(program)
        (self.folder / PACKAGE.name).hardlink_to(PACKAGE)
        # What clients trust, and the page with the recipe for nginx.
        self.authority: str = "shop/ca.pem"
        self.nginx_page: str = "internals/packaging.md"

    def type(self, script: str, seconds: float = PATIENCE) -> str:
        print(f"$ {script.strip()}", flush=True)
        script = f"PATH={self.folder}/bin:$PATH\n{script}"
        return run("bash", "-ec", script, cwd=self.folder, stdin=subprocess.DEVNULL, timeout=seconds)

    def init(self, command: str, transport: str) -> list[str]:
        """Writes the folders, and returns the printed commands."""
        self.type(f"{command.strip()} --transport {transport} >steps")
        return [line for line in self.read("steps").splitlines() if line and not line.startswith("#")]

    def init_shop(self, command: str, transport: str) -> list[str]:
        with contextlib.closing(sqlite3.connect(self.folder / "shop.db")) as database:
            database.executescript(SHOP)
        commands = self.init(command, transport)
        self.add_http_setting(f"roles: {{office: {{token: {OFFICE_TOKEN}}}}}")
        for file in self.folder.glob("shop/*/collections.yaml"):
            file.write_text(file.read_text() + COLLECTIONS)
        return commands

    def add_http_setting(self, line: str) -> None:
        self.type(f"sed -i 's/^  http:/&\\n    {line}/' shop/*/config.yaml")

    def follow(self, commands: list[str]) -> None:
        for command in commands:
            self.type(command)

    def read(self, name: str) -> str:
        return (self.folder / name).read_text().strip()

    def ask(self, host: str, path: str, method: str = "GET", body: object = None, token: str = "") -> tuple[int, Any]:
        """Asks a host or "nginx", by default with the ordinary token."""
        context = ssl.create_default_context(cafile=self.folder / self.authority)
        context.check_hostname = host != "nginx"
        address = "127.0.0.1:443" if host == "nginx" else f"{host}:8080"
        headers = {"Authorization": f"Bearer {token or self.read('shop/a/tokens')}", "Content-Type": "application/json"}
        with contextlib.closing(http.client.HTTPSConnection(address, timeout=PATIENCE, context=context)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            answer = connection.getresponse()
            text = answer.read().decode()
        return answer.status, json.loads(text) if "json" in answer.headers["Content-Type"] else text

    def await_equal(self) -> None:
        def are_equal() -> bool:
            infos = [self.ask(host, "/health/info")[1] for host in "abc"]
            return all(info["synced"] for info in infos) and len({info["fingerprint"] for info in infos}) == 1

        eventually("all nodes are synced and equal", are_equal)

    def fill(self) -> None:
        self.await_equal()
        assert self.ask("a", "/api/wages/ann", "PUT", {"amount": 7}, OFFICE_TOKEN)[0] == 201
        for name in "tea", "load":
            assert self.ask("a", f"/api/products/{name}", "PUT", {"price": 1})[0] == 201
        for price, host in enumerate("abc", 2):
            self.await_equal()
            assert self.ask(host, "/api/products/tea", "PATCH", {"price": price, "stock": {"$add": 5}})[0] == 200


@contextlib.contextmanager
def no_failed_request(desk: Desk) -> Iterator[None]:
    """Clients read and increment through the manual's nginx. Each increment must count exactly once."""
    [block] = blocks(desk.nginx_page, "Several nodes behind nginx")
    desk.type(f"cp {desk.authority} ca.pem; cat shop/a/node.pem shop/a/node.key >front.pem")
    (desk.folder / "nginx.conf").write_text(NGINX % block)
    program = shutil.which(PROJECT / ".build/tools/nginx") or "/usr/sbin/nginx"
    stopped = threading.Event()

    def work(method: str, body: object) -> Counter[tuple[str, int]]:
        statuses: Counter[tuple[str, int]] = Counter()
        while not stopped.wait(0.05):
            statuses[method, desk.ask("nginx", "/api/products/load", method, body)[0]] += 1
        return statuses

    with contextlib.ExitStack() as ends:
        nginx = ends.enter_context(subprocess.Popen([program, "-p", f"{desk.folder}/", "-c", "nginx.conf"]))
        ends.callback(nginx.kill)
        eventually("nginx answers", lambda: desk.ask("nginx", "/api")[0] == 200)
        pool = ends.enter_context(concurrent.futures.ThreadPoolExecutor())
        ends.callback(stopped.set)
        clients = [pool.submit(work, "GET", None), pool.submit(work, "PATCH", {"stock": {"$add": 1}})]
        yield
    statuses = clients[0].result() + clients[1].result()
    print(f"Through nginx: {dict(statuses)}")
    assert set(statuses) == {("GET", 200), ("PATCH", 200)}, desk.read("nginx.log")[-2000:]
    assert len(set(desk.read("nodes.log").split()) - {"-"}) == 3, "each node has served"
    desk.await_equal()
    assert desk.ask("a", "/api/products/load")[1]["stock"] == statuses["PATCH", 200]


def process_of(host: Machine) -> str:
    return host.run(f"systemctl show --value --property=MainPID {NAME}")


def change_token(desk: Desk, hosts: list[Machine]) -> None:
    old = desk.read("shop/a/tokens")
    desk.type("openssl rand -hex 32 >tokens; cp tokens shop/a/")
    for host in hosts:
        assert desk.ask(host.name, "/api/products", token=old)[0] == 200
        on(host, blocks("deploy.md", "Changing a file")[0], f"/mnt/{desk.folder.name}")
        eventually("the new token counts", lambda host=host: desk.ask(host.name, "/api/products")[0] == 200)
        assert desk.ask(host.name, "/api/products", token=old)[0] == 401


def misspell_a_reload(desk: Desk, host: Machine) -> None:
    def await_metric(value: int) -> None:
        line = f'acs_trouble{{cause="reload"}} {value}'
        eventually(line, lambda: line in desk.ask(host.name, "/metrics")[1])

    process = process_of(host)
    _, look, restart = blocks("deploy.md", "Changing a file")
    on(host, MISSPELL)
    with pytest.raises(Failure, match="Job for .* failed"):
        on(host, f"systemctl reload {NAME}")
    with pytest.raises(Failure, match="acess"):
        on(host, restart)
    await_metric(1)
    status, journal = look.splitlines()
    assert "acess" in on(host, status)
    eventually("the journal warns", lambda: re.search("acess.*Could not reload", host.run(journal)))
    assert not re.search("Node is ready(?!, but not synced)", on(host, journal))
    assert desk.ask(host.name, "/api/wages")[0] == 403
    on(host, f"{MEND}; systemctl reload {NAME}")
    await_metric(0)
    assert process_of(host) == process


def move_backups(hosts: list[Machine]) -> None:
    """To a good directory, a temporary one, and a missing one. It counts from the next start."""
    for host, directory in zip(hosts, ["/var/backups/shop", "/var/tmp/shop", "/var/backups/missing"], strict=True):
        eventually("the first backup exists", lambda host=host: host.run(f"ls /var/backups/{NAME}/*.db"))
        on(host, f"sed -i 's,directory:.*,directory: {directory},' {ETC}/config.yaml")
    on(hosts[0], blocks("deploy.md", "Another directory for backups")[0])


def lose_all_and_restore(old: Desk, hosts: list[Machine], transport: str) -> None:
    def contents(desk: Desk, host: str, office: str) -> list[tuple[int, Any]]:
        assert desk.ask(host, "/api/wages")[0] == 403
        assert desk.ask(host, "/api/products", token="a-token-that-nobody-has")[0] == 401
        paths = ["/api/customers", "/api/products", "/api/products/tea/history"]
        answers = [desk.ask(host, "/api/wages", token=office), *(desk.ask(host, path) for path in paths)]
        # The new cluster knows the lost nodes only by their ids.
        numbers: dict[str, int] = {}
        for entry in answers[-1][1]:
            entry["origin"] = numbers.setdefault(entry["origin"], len(numbers))
        return answers

    before = contents(old, "b", OFFICE_TOKEN)
    assert [(status, len(items)) for status, items in before] == [(200, 1), (200, 1), (200, 2), (200, 4)]
    desk = Desk("after", executable())
    on(hosts[1], f"{NAME} backup monday.db", "/root")
    shutil.copy(hosts[1].root / "root/monday.db", desk.folder)
    shutil.rmtree(old.folder)
    for action in Machine.destroy, Machine.boot, Machine.wait_for_boot:
        for host in hosts:
            action(host)

    init, copy_history = blocks("backup.md", "All hosts are lost")
    commands = desk.init(init, transport)
    desk.follow(commands)
    desk.await_equal()
    office = desk.read("shop/a/office.tokens")
    assert contents(desk, "a", office) == before
    on(hosts[0], f"{NAME} backup new.db", "/root")
    shutil.copy(hosts[0].root / "root/new.db", SHARED)
    for host in hosts[1:]:
        assert contents(desk, host.name, office)[:-1] == before[:-1]
        on(host, copy_history)
        assert contents(desk, host.name, office) == before
    for host in hosts:
        assert desk.ask(host.name, "/api/products/tea", "PATCH", {"stock": {"$add": 1}})[0] == 200
    confirmed = ("a", "/api/products/load?w=all", "PATCH", {"stock": {"$add": 1}})
    eventually("no write waits for a lost node", lambda: desk.ask(*confirmed)[0] == 200)
    # A repetition must not go back in time.
    desk.follow(commands[:1])
    desk.await_equal()
    assert [desk.ask(host.name, "/api/products/tea")[1]["stock"] for host in hosts] == [18] * 3
    # These folders have no first.db. Still, a new disk must not found a third cluster.
    for action in Machine.destroy, Machine.boot, Machine.wait_for_boot:
        action(hosts[2])
    desk.type(f"shop/c/install --restore ../new.db {NAME}_*.deb")
    desk.await_equal()
    assert desk.ask("c", "/api/products/tea")[1]["stock"] == 18


def test_a_new_cluster_is_operated_lost_and_restored(control_group: object, transport: str) -> None:
    with three_hosts() as hosts:
        desk = Desk("desk", executable())
        on(hosts[1], blocks("deploy.md", "The Debian package")[0])
        init, printed = blocks("deploy.md", "A new cluster")
        commands = desk.init_shop(init, transport)
        assert commands == [line for line in printed.splitlines() if line]
        desk.follow(commands)
        desk.follow(commands[2:])
        desk.fill()

        change_token(desk, hosts)
        with pytest.raises(Failure, match="tokens exists, and is not from this folder"):
            desk.type("shop/b/install")
        with pytest.raises(Failure, match="exists, and is not from this folder"):
            desk.type(f"{NAME} init other --hosts a; other/a/install")
        with pytest.raises(Failure, match="only a new node takes --restore"):
            desk.type("shop/a/install --restore shop.db")
        with pytest.raises(Failure, match="collections.wages.acess"):
            desk.type("sed -i s/access:/acess:/ shop/a/collections.yaml; shop/a/install")
        misspell_a_reload(desk, hosts[1])

        move_backups(hosts)
        with no_failed_request(desk):
            for host in hosts:
                process = process_of(host)
                on(host, blocks("deploy.md", "Changing a file")[2])
                assert process_of(host) != process
        eventually("a backup is in the new directory", lambda: hosts[0].run("ls /var/backups/shop/*.db"))
        for host in hosts[1:]:
            eventually("a failed backup shows", lambda host=host: "Permission denied" in host.run(f"{NAME} status"))
        lose_all_and_restore(desk, hosts, transport)


@pytest.fixture
def released() -> str:
    """A fixture, since the first build needs the network."""
    return run(PROJECT / "scripts/build-released", RELEASE).splitlines()[-1]


def make_released_package(program: str, version: str) -> pathlib.Path:
    """Leaves the release's files in WORK/old."""
    [commit] = re.findall(rf"(?m)^{version}\s+(\w+)", (PROJECT / "Tests/Releases/releases.txt").read_text())
    run("git", "archive", "--prefix=old/", "-o", WORK / "old.tar", commit, cwd=PROJECT)
    run("tar", "-xf", "old.tar", cwd=WORK)
    make_package(WORK / "old", program, version, SHARED / "old.deb")
    return SHARED / "old.deb"


def set_up_release(program: str, transport: str) -> Desk:
    """With the release's own package, `init` and manual."""
    make_released_package(program, RELEASE)
    desk = Desk("desk", program)
    init, _ = blocks(f"{WORK}/old/docs/deploy.md", "A new cluster")
    commands = "\n".join(desk.init_shop(init, transport)).replace(f"{NAME}_*.deb", "../old.deb")
    desk.type(blocks(f"{WORK}/old/docs/deploy.md", "TLS")[0])
    desk.authority, desk.nginx_page = "node.pem", f"{WORK}/old/docs/internals/packaging.md"
    desk.follow(commands.replace("--url http:", "--cacert node.pem --url https:").splitlines())
    return desk


def test_hosts_of_a_release_are_upgraded_under_load(released: str, control_group: object, transport: str) -> None:
    with three_hosts(released) as hosts:
        desk = set_up_release(released, transport)
        desk.fill()
        [upgrade] = blocks("deploy.md", "A new package")
        processes = [process_of(host) for host in hosts]
        with no_failed_request(desk):
            on(hosts[0], MISSPELL)
            with pytest.raises(Failure, match="the old one still runs"):
                on(hosts[0], upgrade)
            assert process_of(hosts[0]) == processes[0]
            on(hosts[0], f"{MEND}; dpkg --configure {NAME}\n{upgrade.splitlines()[-1]}")
            for host in hosts[1:]:
                on(host, upgrade)
        for host in hosts:
            host.run(f"cmp /proc/{process_of(host)}/exe /usr/bin/{NAME}")
        change_token(desk, hosts)

        backups = eventually("a backup exists", lambda: hosts[2].run(f"ls /var/backups/{NAME}/*.db"))
        on(hosts[2], f"{NAME} leave && apt-get purge -y {NAME}")
        assert hosts[2].run(f"ls /var/backups/{NAME}/*.db") == backups
        hosts[2].run(f"test ! -e {DATA}")
        lose_all_and_restore(desk, hosts, transport)
