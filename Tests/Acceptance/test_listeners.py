"""Programs that subscribe to a ZeroMQ node see whole records, while its peers get deltas."""

import contextlib
import pathlib
import struct
import subprocess

from harness.nodes import ROOT, Node, await_equal, eventually, executable, start_cluster

TEXT = "0123456789abcdef" * 1000
# Prints all frames of one topic that the manual's subscriber reads without an error.
LISTENER = """
import sys, zmq, zmq_changes
address, topic = sys.argv[1:]
context = zmq.Context()
subscriber = context.socket(zmq.SUB)
subscriber.subscribe(bytes.fromhex(topic))
subscriber.connect(zmq_changes.find_publisher(context, address, "default"))
while True:
    frame = subscriber.recv()
    print(frame.hex(), *(row["text"] for row in zmq_changes.read_frame(frame)), flush=True)
"""


def listen(node: Node, topic: str, path: pathlib.Path, ends: contextlib.ExitStack) -> pathlib.Path:
    command = ["/usr/bin/python3", "-B", "-c", LISTENER, node.address, topic]
    process = subprocess.Popen(command, cwd=ROOT / "docs", stdout=ends.enter_context(path.open("w")))
    ends.enter_context(process)
    ends.callback(process.kill)
    eventually("the listener hears a heartbeat", lambda: messages(path, 1))
    return path


def messages(path: pathlib.Path, channel: int) -> list[tuple[bytes, bytes]]:
    """Each message of the channel, with its excluded streams. No frame may be missing."""
    frames = [bytes.fromhex(line.split()[0]) for line in path.read_text().split("\n")[:-1]]
    frames = [frame for frame in frames if frame[0] == channel]
    assert len({int.from_bytes(frame[10:18], "big") - index for index, frame in enumerate(frames)}) <= 1
    found = []
    for frame in frames:
        rest = frame[18:]
        while rest:
            length, count = struct.unpack_from(">IB", rest)
            start = 5 + 8 * count
            found.append((rest[start : start + length], rest[5:start]))
            rest = rest[start + length :]
    return found


def test_a_listener_gets_whole_records_while_peers_get_deltas(tmp_path: pathlib.Path) -> None:
    with contextlib.ExitStack() as ends:
        writer, peer = nodes = [ends.enter_context(Node(tmp_path, f"node-{number}", "zmq")) for number in range(2)]
        for node in nodes:
            node.settings["collections"] = {"pages": {"fields": {"views": "counter", "tags": "set", "text": "string"}}}
        start_cluster(nodes, executable())
        paths = [listen(writer, topic, tmp_path / f"topic-{topic}", ends) for topic in ["", "01"]]
        writer.ask("PUT", "/api/pages/one", {"text": TEXT})
        for change in [{"views": {"$add": 1}}] * 5 + [{"tags": {"$add": [f"tag-{number}"]}} for number in range(5)]:
            writer.ask("PATCH", "/api/pages/one?w=all", change)
        writer.add("last")
        await_equal(nodes)
        eventually("the listeners print the todo", lambda: all(" last\n" in path.read_text() for path in paths))
        for path in paths:
            changes = [one for one in messages(path, 1) if one[0][:2] in [b"\x04\x01", b"\x05\x01"]]
            assert [message.count(b"tags.tag-") for message, _ in changes] == [0] * 6 + [1, 2, 3, 4, 5]
            assert all(TEXT.encode() in message for message, _ in changes)
        deltas = [message for message, _ in messages(paths[0], 3) if message[:2] == b"\x05\x07"]
        assert len(deltas) == 10 and max(map(len, deltas)) < 300
        assert peer.total("acs_replication_sent_pulls_total") == 0
