"""Free ports of 127.0.0.1."""
import functools, random, socket


def bound(port, kind):
    """A socket that is bound to the port, or `None` if the port is in use."""
    one = socket.socket(socket.AF_INET, kind)
    try:
        one.bind(("127.0.0.1", port))
        return one
    except OSError:
        one.close()


@functools.cache
def own_ports():
    """As in Tests/ProcessTests/FreePorts.swift, a process owns a thousand ports while it binds the first one."""
    for first in random.sample(range(20_000, 32_000, 1_000), 12):
        if guard := bound(first, socket.SOCK_STREAM):
            return guard, iter(range(first + 1, first + 1_000))
    raise OSError("other processes use all ports from 20000 to 32000")


def free_port():
    return next(port for port in own_ports()[1] if bound(port, socket.SOCK_STREAM) and bound(port, socket.SOCK_DGRAM))
