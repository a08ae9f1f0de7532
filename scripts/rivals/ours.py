"""Three nodes of auto-cluster-sync, with a declared collection."""
import base64
import secrets
from dataclasses import replace
from pathlib import Path

from .cluster import JOINER, MajorityCluster
from .connection import Connection
from .http1 import HTTPClient
from .load import NUMBER, Request
from .processes import HOST, free_port, output_of
from .records import LARGE, NEW, PAGE_SIZE, Catalogue, Fields, encode

PATH = "/api/products"
LARGE_PATH = f"{PATH}/large"
TRANSPORTS = ["udp", "zmq"]
CONFIGURATION = """\
log_level: error
node:
  name: {name}
  transport: {{kind: {transport}, bind_addr: "{peer_host}:{peer_port}"}}
  http: {{host: {host}, port: {port}}}
  database: {{path: node.db, synchronous: full}}
cluster:
  seeds: {seeds}
collections:
  products:
    fields: {{name: string, category: string, price: integer, note: string}}
    indexes: [[category, price]]
"""
# The index has every column of a record, so a page does not read the table.
COVERING_CONFIGURATION: str = CONFIGURATION.replace("[category, price]", "[category, price, name, note, created_at]")


def new_key() -> str:
    return base64.b64encode(secrets.token_bytes(32)).decode()


def count_of(client: HTTPClient, path: str) -> int | None:
    answer = client.request("GET", f"{path}?limit=1&count=true").require(200, 503)
    return int(answer.headers["x-total-count"]) if answer.status == 200 else None


def is_synced(client: HTTPClient) -> bool:
    answer = client.request("GET", "/health/info")
    return answer.status == 200 and answer.json().get("synced") is True


class Ours(MajorityCluster):
    name = "auto-cluster-sync"
    promise = "The write is on the disk of one node, and with `w=majority` on two. Reads on other nodes may be stale."
    configuration: str = CONFIGURATION

    def __init__(self, program: str, directory: Path, transport: str) -> None:
        super().__init__(program, directory)
        self._transport = transport
        self._ports: dict[int, int] = {}
        self._clients: dict[int, HTTPClient] = {}
        self._seed_ports: list[int] = []
        self._start_count = 0
        self._peer_host: str = HOST

    def use_address(self, host: str) -> None:
        """The nodes will reach each other at this address. Outside 127.0.0.0/8 they need a cluster key."""
        self._peer_host = host
        self.configuration = self.configuration.replace("cluster:\n", f'cluster:\n  encrypt_key: "{new_key()}"\n')

    def start(self) -> None:
        self._seed_ports = [free_port() for _ in self.nodes]
        for node in self.nodes:
            self._start_node(node, self._seed_ports[node])
        self.wait("the nodes are synced", lambda: all(self._is_synced(node) for node in self.nodes))

    def version(self) -> str:
        return output_of([self.program, "--version"]).strip()

    def add(self, catalogue: Catalogue) -> None:
        for batch in catalogue.batches(1000):
            requests = [{"method": "POST", "url": PATH, "body": {"id": key, **batch[key]}} for key in batch]
            self._clients[0].request("POST", "/api/_batch", encode({"requests": requests})).require(200)

    def count(self, node: int) -> int | None:
        return count_of(self._clients[node], PATH)

    def create(self, record_id: str) -> None:
        self._clients[0].request("POST", PATH, encode({"id": record_id, **NEW})).require(201)

    def has(self, node: int, record_id: str) -> bool:
        return self._clients[node].request("GET", f"{PATH}/{record_id}").require(200, 404).status == 200

    def create_request(self) -> Request:
        return Request(self._ports[0], PATH, 201, encode(NEW))

    def majority_request(self) -> Request:
        """A write that misses its majority gets 202, which fails the run."""
        return replace(self.create_request(), path=f"{PATH}?w=majority")

    def put_large(self) -> None:
        self._clients[0].request("PUT", LARGE_PATH, encode(LARGE)).require(201)

    def rename_large(self, name: str) -> Connection:
        self._clients[0].request("PATCH", f"{LARGE_PATH}?w=majority", encode({"name": name})).require(200)
        return self._clients[0].connection

    def rename_request(self) -> Request:
        return Request(self._ports[0], f"{LARGE_PATH}?w=majority", 200, encode({"name": NUMBER}), method="PATCH")

    def large(self, node: int) -> Fields | None:
        answer = self._clients[node].request("GET", LARGE_PATH).require(200, 404)
        return {name: answer.json()[name] for name in LARGE} if answer.status == 200 else None

    def page_request(self, category: str) -> Request:
        return Request(self._ports[0], f"{PATH}?category={category}&sort=price&limit={PAGE_SIZE}", 200)

    def page(self, category: str) -> tuple[list[Fields], int]:
        answer = self._clients[0].request("GET", self.page_request(category).path).require(200)
        return [{name: record[name] for name in NEW} for record in answer.json()], len(answer.body)

    def start_joiner(self) -> None:
        self._start_node(JOINER, free_port())

    def remove_joiner(self) -> None:
        # A node that only stops would still count for the majority.
        self.wait("the new node is synced", lambda: self._is_synced(JOINER))
        output_of([self.program, "leave", "--url", f"http://{HOST}:{self._ports[JOINER]}"])
        self._discard(JOINER)

    def pause_joiner(self) -> None:
        self.wait("the new node is synced", lambda: self._is_synced(JOINER))
        super().pause_joiner()

    def resume_joiner(self) -> None:
        self._clients[JOINER] = HTTPClient(self._ports[JOINER])
        self._launch(JOINER, ["-config", "node.yaml"])

    def joiner_connection(self) -> Connection:
        return self._clients[JOINER].connection

    def _start_node(self, node: int, peer_port: int) -> None:
        self._start_count += 1
        self._ports[node] = free_port()
        self._clients[node] = HTTPClient(self._ports[node])
        seeds = [f"{self._peer_host}:{port}" for port in self._seed_ports]
        (self._node_directory(node) / "node.yaml").write_text(self.configuration.format(
            name=f"node-{self._start_count}", host=HOST, peer_port=peer_port, port=self._ports[node], seeds=seeds,
            peer_host=self._peer_host, transport=self._transport))
        self._launch(node, ["-config", "node.yaml"])

    def _is_synced(self, node: int) -> bool:
        return is_synced(self._clients[node])
