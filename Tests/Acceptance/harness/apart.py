"""Nodes that take writes without hearing of each other."""

from collections.abc import Callable

from .nodes import Node, await_equal, await_settled


def apart(*turns: tuple[Node, Callable[[Node], object]], programs: dict[Node, str] | None = None) -> None:
    """Each node acts in its turn, while the others are stopped. Then they meet. `programs`: those of other releases."""
    nodes = list(dict.fromkeys(node for node, _ in turns))
    await_equal(nodes)
    for node in nodes:
        node.stop()
    for node, action in turns:
        node.start((programs or {}).get(node))
        node.await_state("ready", path="/health/ready")
        action(node)
        node.stop()
    for node in nodes:
        node.start((programs or {}).get(node))
    await_settled(nodes)
