"""Network namespaces as sites on one switch, and the packets on their links.

The namespaces have no names. They end with this process and its servers.
"""
import contextlib
import ctypes
import os
import selectors
import shutil
import socket
import struct
import threading
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from .processes import Failure, output_of

# From Linux's sched.h, if_ether.h and if_packet.h.
CLONE_NEWUSER: int = 0x1000_0000
CLONE_NEWNET: int = 0x4000_0000
ETH_P_ALL: int = 0x0003
ETH_P_IP: int = 0x0800
SOL_PACKET: int = 263
PACKET_STATISTICS: int = 6
IP_HEADER_BYTES: int = 20
OWN_NAMESPACE: str = "/proc/thread-self/ns/net"


def _call(function: str, *arguments: int) -> None:
    """Python has `os.unshare` and `os.setns` only from 3.12 on."""
    if getattr(ctypes.CDLL(None, use_errno=True), function)(*arguments) != 0:
        raise Failure(f"{function}: {os.strerror(ctypes.get_errno())}. These rows need root, or user namespaces")


def _ip(*commands: str) -> None:
    # Debian gives only root the folders of `ip`.
    if not (program := shutil.which("ip") or shutil.which("ip", path="/usr/sbin:/sbin")):
        raise Failure("ip is not in PATH: install iproute2")
    output_of([program, "-batch", "-"], given="\n".join([*commands, ""]).encode())


def isolate() -> None:
    """Gives this process a loopback interface of its own, and the right to make sites. It must have one thread."""
    user, group = os.geteuid(), os.getegid()
    _call("unshare", CLONE_NEWNET | (CLONE_NEWUSER if user != 0 else 0))
    if user != 0:
        for name, text in [("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")]:
            Path("/proc/self", name).write_text(text)
    _ip("link set lo up")


def add_ordinary_address() -> str:
    """Gives the loopback interface of `isolate` an address outside 127.0.0.0/8, and returns it."""
    address = "10.9.0.1"
    _ip(f"address add {address}/32 dev lo")
    return address


@contextlib.contextmanager
def _returning() -> Iterator[None]:
    """Puts the thread back into its present namespace."""
    with open(OWN_NAMESPACE, "rb") as home:
        try:
            yield
        finally:
            _call("setns", home.fileno(), CLONE_NEWNET)


class Namespace:
    def __init__(self) -> None:
        with _returning():
            _call("unshare", CLONE_NEWNET)
            self._descriptor: int = os.open(OWN_NAMESPACE, os.O_RDONLY)

    @property
    def path(self) -> str:
        return f"/proc/{os.getpid()}/fd/{self._descriptor}"

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The sockets and processes that the thread makes meanwhile stay in this namespace."""
        with _returning():
            _call("setns", self._descriptor, CLONE_NEWNET)
            yield


class Switch(Namespace):
    def __init__(self) -> None:
        super().__init__()
        with self.entered():
            _ip("link add switch up type bridge")


class Site(Namespace):
    """A host whose link to the switch is eth0. A client inside reaches its servers without using that link."""

    def __init__(self, switch: Switch, number: int, mtu: int) -> None:
        super().__init__()
        self.address: str = f"10.8.0.{number}"
        with switch.entered():
            _ip(f"link add port{number} up master switch type veth peer name eth0 netns {self.path}")
        with self.entered():
            # Without segmentation offload, each packet has the size that it would have on a wire.
            _ip("link set lo up", f"address add {self.address}/24 dev eth0",
                f"link set eth0 mtu {mtu} gso_max_segs 1 up")


class Meter:
    """Counts the IPv4 packets that the sites send and receive. A packet between two of them counts for both."""

    def __init__(self, sites: Sequence[Site]) -> None:
        self._sizes: Counter[int] = Counter()
        self._lock: threading.Lock = threading.Lock()
        self._is_closed: threading.Event = threading.Event()
        self._selector: selectors.BaseSelector = selectors.DefaultSelector()
        self._taps: list[socket.socket] = []
        for site in sites:
            with site.entered():
                tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
            tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
            # A tap for IP alone would miss the outgoing packets.
            tap.bind(("eth0", ETH_P_ALL))
            self._taps.append(tap)
            self._selector.register(tap, selectors.EVENT_READ, tap)
        self._thread: threading.Thread = threading.Thread(target=self._count, daemon=True)
        self._thread.start()

    def sizes(self) -> Counter[int]:
        """How many packets had each size so far, with the IP header."""
        for tap in self._taps:
            _, drop_count = struct.unpack("II", tap.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
            if drop_count or not self._thread.is_alive():
                raise Failure("the count of packets has missed some: the machine is too busy")
        with self._lock:
            return self._sizes.copy()

    def close(self) -> None:
        self._is_closed.set()
        self._thread.join()
        self._selector.close()
        for tap in self._taps:
            tap.close()

    def _count(self) -> None:
        while not self._is_closed.is_set():
            for key, _ in self._selector.select(0.2):
                header, (_, protocol, kind, *_) = key.data.recvfrom(IP_HEADER_BYTES)
                # The switch floods a packet while it does not know the receiver's port.
                if protocol == ETH_P_IP and kind != socket.PACKET_OTHERHOST:
                    with self._lock:
                        self._sizes[int.from_bytes(header[2:4], "big")] += 1
