"""A network link that can be cut without root: relays on 127.0.0.1, which the nodes advertise as their addresses."""

import contextlib
import socket
import threading
from collections.abc import Callable

HOST = "127.0.0.1"
MAX_PACKET_BYTES = 65_536


def in_background(work: Callable[..., None], *arguments: object) -> None:
    """The thread ends with the process at the latest."""
    threading.Thread(target=work, args=arguments, daemon=True).start()


class Link:
    """While the link is cut, datagrams are lost and connections stall, as with a pulled cable. No node is told."""

    def __init__(self) -> None:
        self._is_up = threading.Event()
        self._is_up.set()

    def cut(self) -> None:
        self._is_up.clear()

    def mend(self) -> None:
        self._is_up.set()

    def relay(self, port: int, target: int) -> None:
        """Passes TCP and UDP from `port` to `target`, and the answers back."""
        in_background(self._accept, socket.create_server((HOST, port)), target)
        front = socket.socket(type=socket.SOCK_DGRAM)
        front.bind((HOST, port))
        in_background(self._pass_datagrams, front, target)

    def _accept(self, listener: socket.socket, target: int) -> None:
        while True:
            in_background(self._connect, listener.accept()[0], target)

    def _connect(self, caller: socket.socket, target: int) -> None:
        self._is_up.wait()
        with caller, contextlib.suppress(OSError), socket.create_connection((HOST, target)) as callee:
            answers = threading.Thread(target=self._pass_bytes, args=(callee, caller), daemon=True)
            answers.start()
            self._pass_bytes(caller, callee)
            answers.join()

    def _pass_bytes(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(MAX_PACKET_BYTES):
                self._is_up.wait()
                sink.sendall(data)
        self._is_up.wait()
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def _pass_datagrams(self, front: socket.socket, target: int) -> None:
        """Each sender gets a socket of its own towards the target, so that answers find their way back."""
        backs: dict[tuple[str, int], socket.socket] = {}
        while True:
            data, sender = front.recvfrom(MAX_PACKET_BYTES)
            if sender not in backs:
                backs[sender] = socket.socket(type=socket.SOCK_DGRAM)
                backs[sender].bind((HOST, 0))
                in_background(self._pass_answers, backs[sender], front, sender)
            if self._is_up.is_set():
                backs[sender].sendto(data, (HOST, target))

    def _pass_answers(self, back: socket.socket, front: socket.socket, sender: tuple[str, int]) -> None:
        while True:
            data = back.recv(MAX_PACKET_BYTES)
            if self._is_up.is_set():
                front.sendto(data, sender)
