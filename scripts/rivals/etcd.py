"""Three etcd members with their default settings, through gRPC. Field numbers are those of etcd's rpc.proto."""
import json
from pathlib import Path

from . import protobuf
from .cluster import JOINER, MajorityCluster
from .connection import Connection
from .grpc import GRPCClient, with_prefix
from .load import NUMBER, Request
from .processes import HOST, free_port
from .protobuf import Message
from .records import LARGE, NEW, PAGE_SIZE, Catalogue, Fields, encode

PUT, RANGE, TXN = (f"/etcdserverpb.KV/{method}" for method in ["Put", "Range", "Txn"])
STATUS = "/etcdserverpb.Maintenance/Status"
MOVE_LEADER = "/etcdserverpb.Maintenance/MoveLeader"
MEMBER_ADD, MEMBER_REMOVE = "/etcdserverpb.Cluster/MemberAdd", "/etcdserverpb.Cluster/MemberRemove"
MAX_TXN_OPERATIONS = 128
PREFIX = "products/"
LARGE_KEY = f"{PREFIX}large"


def _key(record_id: str, fields: Fields) -> str:
    """The order of the keys serves as the index."""
    return f"{PREFIX}{fields['category']}/{fields['price']:08}/{record_id}"


def _put(key: str, fields: Fields) -> bytes:
    return protobuf.encode({1: key.encode(), 2: encode(fields)})


def _range(key: str, limit: int = 0, is_count_only: bool = False) -> bytes:
    """A serializable read, which the member answers from its own copy. A key that ends with a slash is a prefix."""
    # With an empty end, etcd would read all later keys too.
    end = {2: (key[:-1] + chr(ord("/") + 1)).encode()} if key.endswith("/") else {}
    return protobuf.encode({1: key.encode(), **end, 3: limit, 7: True, 9: is_count_only})


class Etcd(MajorityCluster):
    name = "etcd"
    promise = ("The write is on the disks of two members, in one order with all other writes. "
               "Reads are linearizable by default; those measured here are serializable, and may be stale.")
    waits_for_majority = True

    def __init__(self, program: str, directory: Path) -> None:
        super().__init__(program, directory)
        self._ports: dict[int, int] = {}
        self._clients: dict[int, GRPCClient] = {}
        self._peer_urls: dict[int, str] = {}
        self._joiner_id = 0
        # Of the last batch.
        self._revision: int = 0

    def start(self) -> None:
        self._peer_urls = {node: f"http://{HOST}:{free_port()}" for node in self.nodes}
        for node in self.nodes:
            self._start_node(node, "new")
        self.prepare()

    def prepare(self) -> None:
        """Makes node 0 the leader. A write through a follower would take one more hop."""
        self.wait("the first member is the leader", self._claim_leadership)

    def version(self) -> str:
        return self._call(0, STATUS, b"").string(2).decode()

    def add(self, catalogue: Catalogue) -> None:
        for batch in catalogue.batches(MAX_TXN_OPERATIONS):
            operations = [protobuf.encode({2: _put(_key(key, batch[key]), batch[key])}) for key in batch]
            answer = self._call(0, TXN, b"".join(protobuf.encode({2: operation}) for operation in operations))
            self._revision = answer.message(1).integer(3)

    def count(self, node: int) -> int | None:
        return self._call(node, RANGE, _range(PREFIX, is_count_only=True)).integer(4)

    def create(self, record_id: str) -> None:
        self._call(0, PUT, _put(_key(record_id, NEW), NEW))

    def has(self, node: int, record_id: str) -> bool:
        return self._call(node, RANGE, _range(_key(record_id, NEW))).integer(4) == 1

    def create_request(self) -> Request:
        return Request(self._ports[0], PUT, 200, with_prefix(_put(_key(NUMBER, NEW), NEW)), is_grpc=True)

    def put_large(self) -> None:
        self._call(0, PUT, _put(LARGE_KEY, LARGE))

    def rename_large(self, name: str) -> Connection:
        """etcd cannot change a part of a value."""
        self._call(0, PUT, _put(LARGE_KEY, {**LARGE, "name": name}))
        return self._clients[0].connection

    def rename_request(self) -> Request:
        return Request(self._ports[0], PUT, 200, with_prefix(_put(LARGE_KEY, {**LARGE, "name": NUMBER})), is_grpc=True)

    def large(self, node: int) -> Fields | None:
        pairs = self._call(node, RANGE, _range(LARGE_KEY)).messages(2)
        return next((json.loads(pair.string(5)) for pair in pairs), None)

    def page_request(self, category: str) -> Request:
        return Request(self._ports[0], RANGE, 200, with_prefix(self._page_range(category)), is_grpc=True)

    def page(self, category: str) -> tuple[list[Fields], int]:
        answer = self._clients[0].call(RANGE, self._page_range(category))
        return [json.loads(pair.string(5)) for pair in Message(answer).messages(2)], len(with_prefix(answer))

    def announce_joiner(self) -> None:
        url = self._peer_urls[JOINER] = f"http://{HOST}:{free_port()}"
        self._joiner_id = self._change_members(MEMBER_ADD, protobuf.encode({1: url.encode()})).message(2).integer(1)

    def start_joiner(self) -> None:
        self._start_node(JOINER, "existing")

    def remove_joiner(self) -> None:
        self._discard(JOINER)
        self._change_members(MEMBER_REMOVE, protobuf.encode({1: self._joiner_id}))

    def resume_joiner(self) -> None:
        self.start_joiner()

    def joiner_connection(self) -> Connection:
        return self._clients[JOINER].connection

    def joiner_has(self, count: int) -> bool:
        """A count visits every key, while the header of any answer has the member's revision."""
        revision = self._call(JOINER, RANGE, _range(LARGE_KEY)).message(1).integer(3)
        return revision >= self._revision and super().joiner_has(count)

    @staticmethod
    def _page_range(category: str) -> bytes:
        return _range(f"{PREFIX}{category}/", limit=PAGE_SIZE)

    def _call(self, node: int, path: str, message: bytes) -> Message:
        return Message(self._clients[node].call(path, message))

    def _change_members(self, path: str, message: bytes) -> Message:
        """etcd refuses a change until its members have been connected for 5 s."""
        answers: list[Message] = []

        def is_accepted() -> bool:
            answers.append(self._call(0, path, message))
            return True

        self.wait(f"{path} is accepted", is_accepted)
        return answers[0]

    def _claim_leadership(self) -> bool:
        statuses = [self._call(node, STATUS, b"") for node in self.nodes]
        member_ids = [status.message(1).integer(2) for status in statuses]
        leader_id = statuses[0].integer(4)
        if leader_id in member_ids[1:]:
            self._call(member_ids.index(leader_id), MOVE_LEADER, protobuf.encode({1: member_ids[0]}))
        return leader_id == member_ids[0]

    def _start_node(self, node: int, state: str) -> None:
        self._ports[node] = free_port()
        self._clients[node] = GRPCClient(self._ports[node])
        client_url, peer_url = f"http://{HOST}:{self._ports[node]}", self._peer_urls[node]
        members = ",".join(f"member-{index}={url}" for index, url in self._peer_urls.items())
        self._launch(node, [
            f"--name=member-{node}", "--data-dir=data", "--logger=zap", "--log-level=error",
            f"--listen-client-urls={client_url}", f"--advertise-client-urls={client_url}",
            f"--listen-peer-urls={peer_url}", f"--initial-advertise-peer-urls={peer_url}",
            f"--initial-cluster={members}", f"--initial-cluster-state={state}"])
