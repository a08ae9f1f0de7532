"""Three single CouchDB servers, each of which pulls continuously from the other two."""
import base64
import secrets
from concurrent.futures import ThreadPoolExecutor
from itertools import permutations
from pathlib import Path
from typing import Any
from urllib.parse import quote

from .cluster import JOINER, Cluster
from .connection import Connection
from .http1 import HTTPClient
from .load import Request
from .processes import HOST, Failure, free_port
from .records import NEW, PAGE_SIZE, Catalogue, Fields, encode

PATH = "/products"
# CouchDB 3 syncs every commit; it has no setting for that.
CONFIGURATION = """\
[couchdb]
database_dir = {directory}/data
view_index_dir = {directory}/data
[cluster]
n = 1
q = 1
[chttpd]
bind_address = {host}
port = {port}
socket_options = [{{sndbuf, 262144}}, {{nodelay, true}}]
[replicator]
startup_jitter = 1
socket_options = [{{keepalive, true}}, {{nodelay, {nodelay}}}]
[smoosh]
state_dir = {directory}/data
db_channels = upgrade_dbs
view_channels = upgrade_views
[native_query_servers]
enable_erlang_query_server = true
[log]
level = error
[admins]
admin = {password}
"""
# CouchDB's own vm.args without `-name`, so that Erlang starts neither its distribution nor epmd. Schedulers that spin
# while they wait would take the cores from the other two servers.
VM_ARGUMENTS = """\
-kernel error_logger silent
-sasl sasl_error_logger false
+SDio 16
+Bd -noinput
+sbwt none +sbwtdcpu none +sbwtdio none
"""
# The view holds the fields, so a page reads no documents. Erlang builds it faster than JavaScript.
MAP = """\
fun({Doc}) ->
    Key = [couch_util:get_value(<<"category">>, Doc), couch_util:get_value(<<"price">>, Doc)],
    Emit(Key, {[lists:keyfind(<<"name">>, 1, Doc), lists:keyfind(<<"note">>, 1, Doc)]})
end."""
# Without `autoupdate`, writes do not pay for the view.
DESIGN = {"language": "erlang", "autoupdate": False, "views": {"by_category": {"map": MAP}}}


def is_up(client: HTTPClient) -> bool:
    return client.request("GET", "/_up").status == 200


def version_of(client: HTTPClient) -> str:
    return str(client.request("GET", "/").require(200).json()["version"])


class Setup:
    """The files and requests that set up single servers. They share one administrator."""

    def __init__(self, program: str) -> None:
        self._password: str = secrets.token_hex(16)
        self._defaults: Path = Path(program).resolve().parent.parent / "etc/default.ini"
        if not self._defaults.is_file():
            raise Failure(f"{self._defaults} is missing: --couchdb must name bin/couchdb of an installed CouchDB")

    def configure(self, directory: Path, host: str, port: int, has_nodelay: bool) -> None:
        """`has_nodelay` concerns the replicator's connections."""
        (directory / "vm.args").write_text(VM_ARGUMENTS)
        (directory / "local.ini").write_text(CONFIGURATION.format(
            directory=directory, host=host, port=port, password=self._password, nodelay=str(has_nodelay).lower()))

    def command(self, directory: Path) -> tuple[list[str], dict[str, str]]:
        """The program's arguments and variables."""
        return (["-couch_ini", str(self._defaults), str(directory / "local.ini")],
                {"COUCHDB_ARGS_FILE": str(directory / "vm.args"), "ERL_CRASH_DUMP_SECONDS": "0"})

    def create_database(self, client: HTTPClient, path: str) -> None:
        for one in ["/_users", path]:
            self.as_admin(client, "PUT", one, {})
        # A database without members is public, so no timed request is authenticated.
        self.as_admin(client, "PUT", f"{path}/_security", {})

    def endpoint(self, host: str, port: int, path: str) -> dict[str, object]:
        """The replicator logs in once, and then sends a cookie."""
        login = {"username": "admin", "password": self._password}
        return {"url": f"http://{host}:{port}{path}", "auth": {"basic": login}}

    def replicate(self, client: HTTPClient, source: object, target: object, **options: object) -> None:
        """The client's server runs the replication between the two endpoints."""
        job = {"source": source, "target": target, "continuous": True, **options}
        self.as_admin(client, "POST", "/_replicate", job)

    def as_admin(self, client: HTTPClient, method: str, path: str, body: object) -> None:
        authorization = "Basic " + base64.b64encode(f"admin:{self._password}".encode()).decode()
        client.request(method, path, encode(body), authorization).require(200, 201, 202)


class CouchDB(Cluster):
    name = "CouchDB"
    promise = "The write is on the disk of one server. Reads on other servers may be stale."

    def __init__(self, program: str, directory: Path) -> None:
        super().__init__(program, directory)
        self._ports: dict[int, int] = {}
        self._clients: dict[int, HTTPClient] = {}
        self._setup: Setup = Setup(program)
        # The last change of node 0 that the joiner had when it stopped.
        self._checkpoint: str = ""

    def start(self) -> None:
        for node in self.nodes:
            self._start_node(node)
        for source, target in permutations(self.nodes, 2):
            self._pull(source, target)

    def version(self) -> str:
        return version_of(self._clients[0])

    def add(self, catalogue: Catalogue) -> None:
        """Loads each server directly, so that six replications need not compare all records."""
        for source, target in permutations(self.nodes, 2):
            self._pull(source, target, cancel=True)
        for batch in catalogue.batches(1000):
            documents = [{"_id": key, "_rev": f"1-{secrets.token_hex(16)}", **batch[key]} for key in batch]
            body = encode({"docs": documents, "new_edits": False})
            with ThreadPoolExecutor() as pool:
                answers = [pool.submit(self._clients[node].request, "POST", f"{PATH}/_bulk_docs", body)
                           for node in self.nodes]
            for answer in answers:
                answer.result().require(201)
        for source, target in permutations(self.nodes, 2):
            self._pull(source, target, since_seq=self._information(source)["update_seq"])

    def fill(self, catalogue: Catalogue) -> None:
        self.add(catalogue)
        self._setup.as_admin(self._clients[0], "PUT", f"{PATH}/_design/pages", DESIGN)
        # The first query builds the view.
        path = f"{PATH}/_design/pages/_view/by_category?limit=1"
        self.wait("the view is built", lambda: self._clients[0].request("GET", path).status == 200,
                  60 + catalogue.count / 500)

    def count(self, node: int) -> int | None:
        # The design document is no record.
        return int(self._information(node)["doc_count"]) - 1

    def create(self, record_id: str) -> None:
        self._clients[0].request("POST", PATH, encode({"_id": record_id, **NEW})).require(201)

    def has(self, node: int, record_id: str) -> bool:
        return self._clients[node].request("GET", f"{PATH}/{record_id}").require(200, 404).status == 200

    def create_request(self) -> Request:
        return Request(self._ports[0], PATH, 201, encode(NEW))

    def page_request(self, category: str) -> Request:
        first, last = quote(encode([category])), quote(encode([category, {}]))
        query = f"start_key={first}&end_key={last}&limit={PAGE_SIZE}&update=false&buffer_response=true"
        return Request(self._ports[0], f"{PATH}/_design/pages/_view/by_category?{query}", 200)

    def page(self, category: str) -> tuple[list[Fields], int]:
        answer = self._clients[0].request("GET", self.page_request(category).path).require(200)
        rows = answer.json()["rows"]
        return [{"category": row["key"][0], "price": row["key"][1], **row["value"]} for row in rows], len(answer.body)

    def start_joiner(self) -> None:
        self._start_node(JOINER)
        self._pull(0, JOINER)

    def remove_joiner(self) -> None:
        self._discard(JOINER)

    def pause_joiner(self) -> None:
        """The replicator saves a checkpoint only every 30 s. This one is as if the server had waited for that."""
        self._checkpoint = self._information(0)["update_seq"]
        super().pause_joiner()

    def resume_joiner(self) -> None:
        self._run(JOINER)
        self._pull(0, JOINER, since_seq=self._checkpoint)

    def joiner_connection(self) -> Connection:
        return self._clients[JOINER].connection

    def _start_node(self, node: int) -> None:
        self._ports[node] = free_port()
        self._setup.configure(self._node_directory(node), HOST, self._ports[node], has_nodelay=True)
        self._run(node)
        self._setup.create_database(self._clients[node], PATH)

    def _run(self, node: int) -> None:
        client = self._clients[node] = HTTPClient(self._ports[node])
        self._launch(node, *self._setup.command(self._node_directory(node)))
        self.wait("a server is up", lambda: is_up(client))

    def _information(self, node: int) -> Any:
        return self._clients[node].request("GET", PATH).require(200).json()

    def _pull(self, source: int, target: int, **options: object) -> None:
        endpoints = [self._setup.endpoint(HOST, self._ports[node], PATH) for node in [source, target]]
        self._setup.replicate(self._clients[target], *endpoints, **options)
