"""Puts the manual's HAProxy and nginx before three nodes of `init`, with its certificates."""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import ssl
import uuid

import pytest
from harness.manual import blocks
from harness.nodes import NO_ANSWER, PATIENCE_SECONDS, ROOT, eventually, executable, require, run
from harness.sites import Host, Site

pytestmark = [pytest.mark.extended, pytest.mark.isolated("net")]

NGINX = """
user root root; daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
    access_log off;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; scgi_temp_path temp; uwsgi_temp_path temp;
    %s
}
"""
COLLECTIONS = "collections: {products: {fields: {sold: counter, text: string}}}"
TEA = "/api/products/tea"


class Shop:
    def __init__(self, directory: pathlib.Path, ends: contextlib.ExitStack) -> None:
        site = Site(directory, ends, versions=(4,))
        self.hosts, self.front = [site.add(name) for name in "abc"], site.add("shop")
        folder = self.front.disk / "shop"
        run(executable(), "init", folder, "--hosts", "a,b,c")
        # The clients of this test check no name, so a node's certificate will do for the balancer.
        run(*self.front.command("sh", "-ec", "cp shop/ca.pem .; cat shop/a/node.pem shop/a/node.key >front.pem"))
        self.token = (folder / "a/tokens").read_text().strip()
        self.sold = 0
        for host in self.hosts:
            shutil.copytree(folder / host.name, host.disk, dirs_exist_ok=True)
            (host.disk / "collections.yaml").write_text(COLLECTIONS)
        self.nodes = {host: host.start(executable(), "-config", "config.yaml") for host in self.hosts}
        for host in self.hosts:
            host.probe("--synced", "--url", f"https://{host.name}:8080", "--token-file", "tokens")

    def start_balancer(self, name: str) -> None:
        program = shutil.which(ROOT / ".build/tools" / name) or f"/usr/sbin/{name}"
        if name == "haproxy":
            text, options = blocks("deploy.md", "Several nodes behind a balancer")[0], ["-f"]
        else:
            [block] = blocks("internals/packaging.md", "Several nodes behind nginx")
            text, options = NGINX % block, ["-p", "./", "-c"]
        (self.front.disk / "balancer.conf").write_text(text)
        self.front.start(program, *options, "balancer.conf")

        def answers() -> bool:
            with contextlib.suppress(*NO_ANSWER):
                return self.ask("PUT", TEA + "?w=all", {"sold": 0})[0] in (200, 201)
            return False

        eventually("the balancer answers", answers)

    def ask(self, method: str, path: str, body: object = None, address: str = "shop:443", key: str = ""):
        context = ssl.create_default_context(cafile=self.front.disk / "ca.pem")
        context.check_hostname = False
        name, port = address.split(":")
        [host] = [each.addresses[0] for each in self.front.site.hosts if each.name == name]
        connection = http.client.HTTPSConnection(host, int(port), timeout=PATIENCE_SECONDS, context=context)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        headers |= {"Idempotency-Key": key} if key else {}
        with self.front.inside(), contextlib.closing(connection):
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            answer = connection.getresponse()
            require(answer.status >= 300 or answer.getheader("Idempotency-Key", "") == key, "the key has no echo")
            return answer.status, answer.read()

    def sell(self) -> int:
        status = self.ask("PATCH", TEA, {"sold": {"$add": 1}})[0]
        self.sold += status == 200
        return status

    def fill(self, host: Host) -> None:
        """Another program takes all free space. The node still has that of its own log."""
        address = f"{host.name}:8080"

        def is_full() -> bool:
            space = os.statvfs(host.disk)
            with contextlib.suppress(OSError), (host.disk / "filler").open("ab", buffering=0) as filler:
                filler.write(bytes(space.f_bavail * space.f_bsize))
            self.ask("POST", "/api/products", {"text": "x" * 60_000}, address)
            return self.ask("GET", "/health/ready?writes=true", None, address)[0] == 503

        eventually(f"{host.name} says that it cannot store", is_full, pause=0.02)


@pytest.mark.parametrize("balancer", ["haproxy", "nginx"])
def test_clients_meet_neither_a_stopping_node_nor_a_full_one(tmp_path: pathlib.Path, balancer: str) -> None:
    with contextlib.ExitStack() as ends:
        shop = Shop(tmp_path, ends)
        shop.start_balancer(balancer)
        a, b, c = shop.hosts
        long_filter = "/api/products?id:in=" + ",".join(str(uuid.uuid4()) for _ in range(300))
        require(shop.ask("GET", long_filter)[0] == 200, "a long filter is refused")
        for _ in shop.hosts:
            require(shop.ask("PATCH", TEA + "?w=all", {"sold": {"$add": 1}}, key="sale")[0] < 300, "a repeat fails")
        shop.sold += 1

        def sells_until_the_end() -> bool:
            require((status := shop.sell()) == 200, f"a sale got {status} while a node stopped")
            return shop.nodes[a].poll() is not None

        shop.nodes[a].terminate()
        eventually("the node has stopped", sells_until_the_end, pause=0.02)
        shop.fill(b)
        eventually("the balancer avoids the full node", lambda: {shop.sell() for _ in range(6)} == {200})
        eventually("each sale counts once", lambda: json.loads(shop.ask("GET", TEA)[1])["sold"] == shop.sold)
        if balancer == "haproxy":
            log = shop.front.directory / "log"

            def are_all_out() -> bool:
                # A node that has emptied its log has that space again.
                shop.fill(b)
                shop.fill(c)
                return "'writers' has no server available" in log.read_text()

            eventually("the last node is out", are_all_out, pause=0.5)
            require((shop.ask("GET", TEA)[0], shop.sell()) == (200, 507), "full nodes do not answer")
            # This is how the JavaScript client deletes.
            statuses = (shop.ask("POST", "/api/_batch", {"requests": []}, key="probe")[0],
                        shop.ask("DELETE", TEA, key="delete")[0])
            require(statuses == (200, 204), f"full nodes answer a probe and a delete with {statuses}")
        # A clean stop would take the time of the drain.
        for host in b, c:
            shop.nodes[host].kill()
