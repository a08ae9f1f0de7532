"""Three nodes in network namespaces. The test's namespace is their router, and reaches them during a cut too."""

import collections
import copy
import functools
import json
import pathlib
import shlex
import subprocess

import jwt
from harness.clients import Client, Record
from harness.nodes import PATIENCE_SECONDS, Node, executable, run

from .ideal import Ideal
from .rights import ACCESS, MANAGERS, USERS

# A file system in memory, which ends with the namespaces.
WORK = pathlib.Path("/run")
NUMBERS = [1, 2, 3]
# Each absence outlasts the short one, and none the long one.
RETENTIONS = {"short": "300ms", "long": "7d"}
SECRET = "the secret of the model's login service"
TOKENS = {name: f"the-token-of-the-{name}" for name in ["admin", "office", "manager"]}
TOKENS |= {
    name: jwt.encode(vars(user) | {"exp": 2**32, "roles": ["manager"] * (name in MANAGERS)}, SECRET, "HS256")
    for name, user in (USERS | MANAGERS).items()
}
TRANSFERS = "transfers"
PARTS = "parts"
PRODUCTS = "products"
# The collection that the field `link` refers to.
TARGETS = {"notes": "cards", "sessions": "notes", "cards": "sessions"}
FIELDS = {"author": "string", "title": "string", "text": "string", "hits": "counter", "tags": "set"}
PAID = {"type": "boolean", "default": False, "write": ["office"]}
CHANGED_BY = {"type": "string", "auto": "user"}
ENTRY = {
    "fields": {"author": "string", "item": "string", "stars": "integer", "paid": PAID},
    "owner": "author", "access": {"read": ["office"], "create": ["owner"], "update": ["office"]},
}
ENTRIES = {
    "ratings": {**ENTRY, "key": ["author", "item"]}, "profiles": {**ENTRY, "key": ["author"]},
    "messages": {**ENTRY, "fields": ENTRY["fields"] | {"author": {"type": "string", "references": "profiles"}}},
}
TEAM = {"team": {"field": "board", "claim": "groups"}}


def declaration(name: str, **more_fields: object) -> Record:
    fields = {**FIELDS, "link": {"type": "string", "references": TARGETS[name]}, **more_fields}
    return {"fields": fields, "owner": "author", "access": ACCESS[name], "history": "1d"}


DECLARATIONS = {
    "collections": {
        "notes": declaration("notes") | {"search": True},
        "sessions": declaration("sessions") | {"ttl": "never"},
        "cards": declaration("cards", board="string", paid=PAID, changed_by=CHANGED_BY) | TEAM,
        PRODUCTS: {"fields": {name: FIELDS[name] for name in ["title", "text", "hits", "tags"]}},
        **ENTRIES,
    },
    "views": {"scores": {
        "sql": "SELECT author AS id, sum(hits) AS hits FROM sessions GROUP BY author",
        "owner": "id", "access": {"read": ["owner", "office"]},
    }},
}


def unequal_declarations(number: int) -> Record:
    """The second node has a lower limit, and the third lacks a protected field."""
    fields = {"author": "string", "title": "string", "text": "string", "changed_by": CHANGED_BY}
    fields |= {} if number == 3 else {"banned": PAID}
    limits = {"records": 1 if number == 2 else 2, "record_size": "1KiB", "writes": "1000/s"}
    common = {"owner": "author", "history": "1d", "limits": limits}
    return {
        "orders": {**common, "fields": fields, "access": ACCESS["orders"], "ttl": "30d"},
        "posts": {**common, "fields": fields | {"board": "string"}, "access": ACCESS["posts"], "ttl": "never", **TEAM},
        PARTS: {
            "fields": {"stock": "string"} if number == 3
            else {"stock": "counter", "unit": {"type": "string", "default": "kg"}},
            "access": {"read": ["office"], "write": ["office"]},
        },
        TRANSFERS: {
            "fields": {"author": "string", "board": "string", "title": "string"}, "access": ACCESS[TRANSFERS],
            "owner": "author", "history": "1d", "ttl": "never", **TEAM,
        },
    }


def make_network() -> None:
    run("mount", "-t", "tmpfs", "tmpfs", WORK)
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    run("ip", "link", "set", "lo", "up")
    for n in NUMBERS:
        for command in [
            f"netns add host{n}", f"link add port{n} up type veth peer eth0 netns host{n}",
            f"address add 192.0.2.254 peer 192.0.2.{n} dev port{n}",
            f"-n host{n} address add 192.0.2.{n} peer 192.0.2.254 dev eth0",
            f"-n host{n} link set lo up", f"-n host{n} link set eth0 up",
            f"-n host{n} route add default via 192.0.2.254",
        ]:
            run("ip", *command.split())


def protect(node: Node) -> None:
    """Gives the node its callers, and writes their tokens into files beside its database."""
    folder = node.database.parent
    for name, text in {**TOKENS, "secret": SECRET}.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o600)
    node.settings["node"]["http"] |= {
        "token": None, "admin_token": TOKENS["admin"],
        "roles": {name: {"token": TOKENS[name]} for name in ["office", "manager"]},
        "jwt": {"secret_file": str(folder / "secret"), "roles_claim": "roles"},
    }


@functools.cache
def is_closed_by_default() -> bool:
    """Release 0.8.0 is not. The tests of the ledger run with it too, which shows that they can fail."""
    path = WORK / "closed.yaml"
    path.write_text(json.dumps({"node": {"http": {"allow_open": True}}}))
    return subprocess.run([executable(), "check-config", path], capture_output=True).returncode == 0


class Host(Node):
    def __init__(self, folder: pathlib.Path, number: int, transport: str, retention: str) -> None:
        super().__init__(folder, f"n{number}", transport)
        self.host = f"192.0.2.{number}"
        self.url, self.address = f"http://{self.host}:{self.port}", f"{self.host}:7946"
        self.settings |= copy.deepcopy(DECLARATIONS)
        self.settings["collections"] |= unequal_declarations(number)
        self.settings["node"]["http"] |= {"host": self.host}
        if is_closed_by_default():
            self.settings["node"]["http"] |= {"allow_open": True, "allow_clear": True}
        else:
            for declared in self.settings["collections"].values():
                declared["fields"].pop("changed_by", None)
        self.settings["node"]["transport"]["bind_addr"] = self.address
        self.settings["node"]["database"] |= {"collection_interval": 0.3, "tombstone_retention": RETENTIONS[retention]}
        self.settings["cluster"] = {"allow_clear": True, "seeds": [f"192.0.2.{other}:7946" for other in NUMBERS]}
        self.settings["cluster"]["declarations"] = "local"
        protect(self)
        self.program = folder / f"start-{self.name}"
        self.program.write_text(f'#!/bin/sh\nexec ip netns exec host{number} {shlex.quote(executable())} "$@"\n')
        self.program.chmod(0o700)
        # Nodes that reach each other share one.
        self.ideal = Ideal()
        self.is_cut = False
        # It has sent `Sync-Missing` during this cut.
        self.knows_of_cut = False
        # Those that it has listed, and that nobody has restored or dropped.
        self.rescued_copies: list[tuple[str, Record]] = []
        # From this monotonic time on, a start finds no timestamp of the future in its file.
        self.clock_is_right = 0.0
        # It is evicted, or has not joined.
        self.is_outside = False
        # Its file has been in the cluster.
        self.has_joined = False
        # It has been with the cluster's other nodes for each write.
        self.has_seen_all = True
        # The number of its node id, and how often the history of each collection may have lost changes.
        self.identity = 0
        self.breaks: collections.Counter[str] = collections.Counter()

    @property
    def is_up(self) -> bool:
        return self.process is not None and self.process.returncode is None

    def launch(self) -> None:
        self.settings["cluster"]["join_timeout"] = 0.3 if self.is_cut else PATIENCE_SECONDS
        if self.is_cut and self.settings["cluster"]["seeds"] and not self.database.exists():
            self.found_alone(str(self.program))
        self.start(str(self.program))

    def set_cut(self, is_cut: bool) -> None:
        if is_cut != self.is_cut:
            others = [f"192.0.2.{number}" for number in NUMBERS if f"192.0.2.{number}" != self.host]
            pairs = [pair for other in others for pair in [(self.host, other), (other, self.host)]]
            rules = [f"rule {'add' if is_cut else 'del'} from {one} to {other} prohibit\n" for one, other in pairs]
            run("ip", "-batch", "-", text="".join(rules))
            self.knows_of_cut = False
        self.is_cut = is_cut

    @property
    def declarations(self) -> str:
        """The file for `apply` that has this node's settings."""
        return json.dumps({name: self.settings[name] for name in DECLARATIONS})

    @property
    def files(self) -> list[pathlib.Path]:
        return list(self.database.parent.glob(f"{self.database.name}*"))

    def break_histories(self) -> None:
        self.breaks.update(list(self.settings["collections"]))

    def wipe(self) -> None:
        for path in self.files:
            path.unlink()
        self.identity += 1
        self.has_joined = False
        self.rescued_copies = []
        self.ideal, self.is_outside, self.has_seen_all = Ideal(), True, False

    def client(self, caller: str = "office") -> Client:
        return Client(self, TOKENS[caller])

    def command(self, *words: object, caller: str = "admin", text: str = "") -> subprocess.CompletedProcess[str]:
        line = [executable(), *map(str, words), "--url", self.url, "--token-file", str(self.database.parent / caller)]
        return subprocess.run(line, input=text, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
