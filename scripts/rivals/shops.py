"""An office and its shops, each at a site of its own: our nodes in a VPN, and CouchDB as a star."""
from abc import abstractmethod
from functools import partial
from pathlib import Path

from . import couchdb
from .cluster import Servers
from .http1 import HTTPClient
from .network import Site, Switch
from .ours import Ours, count_of, is_synced, new_key
from .processes import HOST, output_of
from .records import Fields, encode

OFFICE: int = 0
SHOPS: range = range(1, 13)
HTTP_PORT: int = 8080
# The headers of IPv4 (20 bytes), UDP (8) and WireGuard (16), and the authentication tag (16).
WIREGUARD_BYTES: int = 60
# The default of wg-quick.
WIREGUARD_MTU: int = 1420
# The names and the key are as `init --hub` writes them.
CONFIGURATION: str = """\
log_level: error
node:
  name: "{address}"
  transport: {{kind: {transport}, bind_addr: "{address}:7946"}}
  http: {{host: {host}, port: {port}}}
  database: {{path: node.db, synchronous: full}}
cluster:
  name: shop
  profile: wan
{hub}  seeds: {seeds}
  encrypt_key: "{key}"
collections:
  sales:
    fields: {{shop: integer, product: string, quantity: integer, price: integer, note: string}}
"""


class Shops(Servers):
    """Node 0 is the office. It also writes the sales of the shops that have no node."""

    # The shops that have a node.
    real_shops: range
    mtu: int
    # Of the collection of sales.
    path: str

    def __init__(self, program: str, directory: Path) -> None:
        super().__init__(program, directory)
        switch = Switch()
        self.sites: list[Site] = [Site(switch, node + 1, self.mtu) for node in [OFFICE, *self.real_shops]]
        self._clients: list[HTTPClient] = [HTTPClient(HTTP_PORT) for _ in self.sites]

    @abstractmethod
    def line_bytes(self, packet_bytes: int) -> int:
        """What an IP packet between two nodes takes on a shop's link."""

    @abstractmethod
    def _count(self, client: HTTPClient) -> int | None: ...

    def sell(self, shop: int, sale: Fields) -> None:
        """The server chooses the id."""
        node = shop if shop in self.real_shops else OFFICE
        with self.sites[node].entered():
            self._clients[node].request("POST", self.path, encode(sale)).require(201)

    def await_sales(self, count: int) -> None:
        def has_all(client: HTTPClient) -> bool:
            return self._count(client) == count

        for site, client in zip(self.sites, self._clients, strict=True):
            with site.entered():
                self.wait(f"{site.address} has all {count} sales", partial(has_all, client), pause_seconds=0.2)


class OurShops(Shops):
    name: str = Ours.name
    promise: str = Ours.promise
    real_shops: range = SHOPS
    mtu: int = WIREGUARD_MTU
    path: str = "/api/sales"

    def __init__(self, program: str, directory: Path, transport: str, has_hub: bool) -> None:
        super().__init__(program, directory)
        self._transport: str = transport
        self._has_hub: bool = has_hub

    def start(self) -> None:
        key = new_key()
        seeds = [f"{site.address}:7946" for site in self.sites]
        hub = f'  hub: "{self.sites[OFFICE].address}"\n' if self._has_hub else ""
        for node, site in enumerate(self.sites):
            (self._node_directory(node) / "node.yaml").write_text(CONFIGURATION.format(
                address=site.address, transport=self._transport, host=HOST, port=HTTP_PORT, seeds=seeds, key=key,
                hub=hub))
            with site.entered():
                self._launch(node, ["-config", "node.yaml"])
        for site, client in zip(self.sites, self._clients, strict=True):
            with site.entered():
                self.wait(f"{site.address} is synced", partial(is_synced, client), 180, pause_seconds=0.2)

    def version(self) -> str:
        return output_of([self.program, "--version"]).strip()

    def line_bytes(self, packet_bytes: int) -> int:
        """WireGuard pads a packet to a multiple of 16 bytes, but not beyond the MTU."""
        return min(packet_bytes + -packet_bytes % 16, WIREGUARD_MTU) + WIREGUARD_BYTES

    def _count(self, client: HTTPClient) -> int | None:
        return count_of(client, self.path)


class CouchShops(Shops):
    name: str = couchdb.CouchDB.name
    promise: str = couchdb.CouchDB.promise
    # In a star, a shop's link carries the same whether another shop or the office has written a sale.
    real_shops: range = SHOPS[:3]
    mtu: int = 1500
    path: str = "/sales"

    def __init__(self, program: str, directory: Path) -> None:
        super().__init__(program, directory)
        self._setup: couchdb.Setup = couchdb.Setup(program)

    def start(self) -> None:
        office = self._setup.endpoint(self.sites[OFFICE].address, HTTP_PORT, self.path)
        own = self._setup.endpoint(HOST, HTTP_PORT, self.path)
        for node, (site, client) in enumerate(zip(self.sites, self._clients, strict=True)):
            directory = self._node_directory(node)
            # The replicator keeps its default, Nagle's algorithm, which saves packets.
            self._setup.configure(directory, "0.0.0.0", HTTP_PORT, has_nodelay=False)
            with site.entered():
                self._launch(node, *self._setup.command(directory))
                self.wait("a server is up", partial(couchdb.is_up, client))
                self._setup.create_database(client, self.path)
                if node != OFFICE:
                    self._setup.replicate(client, office, own)
                    self._setup.replicate(client, own, office)

    def version(self) -> str:
        with self.sites[OFFICE].entered():
            return couchdb.version_of(self._clients[OFFICE])

    def line_bytes(self, packet_bytes: int) -> int:
        return packet_bytes

    def _count(self, client: HTTPClient) -> int | None:
        return int(client.request("GET", self.path).require(200).json()["doc_count"])
