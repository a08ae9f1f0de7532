"""Three single CouchDB servers, each of which pulls continuously from the other two."""
import base64
import secrets
from concurrent.futures import ThreadPoolExecutor
from itertools import permutations
from pathlib import Path
from typing import Any
from urllib.parse import quote

from .cluster import JOINER, NODES, Cluster
from .http1 import HTTPClient
from .load import Request
from .processes import HOST, Failure, free_port
from .records import NEW, PAGE_SIZE, Catalogue, Fields, encode

PATH = "/products"
PAIRS = list(permutations(NODES, 2))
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
socket_options = [{{keepalive, true}}, {{nodelay, true}}]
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


class CouchDB(Cluster):
    name = "CouchDB"
    promise = "The write is on the disk of one server. Reads on other servers may be stale."

    def __init__(self, program: str, directory: Path) -> None:
        super().__init__(program, directory)
        self._ports: dict[int, int] = {}
        self._clients: dict[int, HTTPClient] = {}
        self._password = secrets.token_hex(16)
        self._authorization = "Basic " + base64.b64encode(f"admin:{self._password}".encode()).decode()
        self._defaults = Path(program).resolve().parent.parent / "etc/default.ini"
        if not self._defaults.is_file():
            raise Failure(f"{self._defaults} is missing: --couchdb must name bin/couchdb of an installed CouchDB")

    def start(self) -> None:
        for node in NODES:
            self._start_node(node)
        for source, target in PAIRS:
            self._pull(source, target)

    def version(self) -> str:
        return str(self._clients[0].request("GET", "/").require(200).json()["version"])

    def fill(self, catalogue: Catalogue) -> None:
        """Loads each server directly, so that six replications need not compare all records."""
        for source, target in PAIRS:
            self._pull(source, target, cancel=True)
        for batch in catalogue.batches(1000):
            documents = [{"_id": key, "_rev": f"1-{secrets.token_hex(16)}", **batch[key]} for key in batch]
            body = encode({"docs": documents, "new_edits": False})
            with ThreadPoolExecutor() as pool:
                answers = [pool.submit(self._clients[node].request, "POST", f"{PATH}/_bulk_docs", body)
                           for node in NODES]
            for answer in answers:
                answer.result().require(201)
        for source, target in PAIRS:
            self._pull(source, target, since_seq=self._information(source)["update_seq"])
        self._as_admin(0, "PUT", f"{PATH}/_design/pages", DESIGN)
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

    def _start_node(self, node: int) -> None:
        directory = self._node_directory(node)
        self._ports[node] = free_port()
        client = self._clients[node] = HTTPClient(self._ports[node])
        (directory / "vm.args").write_text(VM_ARGUMENTS)
        (directory / "local.ini").write_text(
            CONFIGURATION.format(directory=directory, host=HOST, port=self._ports[node], password=self._password))
        self._launch(node, ["-couch_ini", str(self._defaults), str(directory / "local.ini")],
                     {"COUCHDB_ARGS_FILE": str(directory / "vm.args"), "ERL_CRASH_DUMP_SECONDS": "0"})
        self.wait("a server is up", lambda: client.request("GET", "/_up").status == 200)
        for path in ["/_users", PATH]:
            self._as_admin(node, "PUT", path, {})
        # A database without members is public, so no timed request is authenticated.
        self._as_admin(node, "PUT", f"{PATH}/_security", {})

    def _information(self, node: int) -> Any:
        return self._clients[node].request("GET", PATH).require(200).json()

    def _pull(self, source: int, target: int, **options: object) -> None:
        """The replicator logs in once, and then sends a cookie."""
        def endpoint(node: int) -> dict[str, Any]:
            login = {"username": "admin", "password": self._password}
            return {"url": f"http://{HOST}:{self._ports[node]}{PATH}", "auth": {"basic": login}}

        job = {"source": endpoint(source), "target": endpoint(target), "continuous": True, **options}
        self._as_admin(target, "POST", "/_replicate", job)

    def _as_admin(self, node: int, method: str, path: str, body: object) -> None:
        self._clients[node].request(method, path, encode(body), self._authorization).require(200, 201, 202)
