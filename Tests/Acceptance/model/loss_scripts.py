"""Short histories in which an acknowledged value loses, in a collection that declares only its fields.

The ledger looks for its trace when the nodes meet.
"""

from harness.clients import same
from harness.nodes import require

from .hosts import Host
from .ideal import Change
from .pasts import cut, rejoin, start, stop
from .products import compact_one, drop_all, replace_all, write
from .records import PRODUCT_KEYS
from .scenes import Scene
from .scripts import Script
from .world import rescued_copies

LOSSES: dict[str, Script] = {}
TEA, MATE, *_ = PRODUCT_KEYS


def loss(script: Script) -> Script:
    LOSSES[script.__name__] = script
    return script


def sell_apart(scene: Scene, a: Host, c: Host) -> None:
    """`c` is cut off, and changes each kind of field."""
    scene.take(a, write, TEA, "PATCH", Change({"title": "first", "hits": 100, "tags": ["a"]}))
    cut(scene.world, c)
    scene.take(c, write, TEA, "PATCH", Change({"title": "second"}, add=-7, elements={"b": True}))


@loss
def two_nodes_write_each_field(scene: Scene, a: Host, b: Host, c: Host) -> None:
    sell_apart(scene, a, c)
    scene.take(a, write, TEA, "PATCH", Change({"title": "third", "hits": 50}, elements={"b": False}))
    rejoin(scene.world, c)


@loss
def a_record_is_deleted_or_replaced(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.take(a, write, MATE, "PATCH", Change())
    sell_apart(scene, a, c)
    scene.take(c, write, MATE, "PATCH", Change(add=3))
    scene.take(a, write, MATE, "DELETE", Change(deletes=True))
    result = scene.take(a, replace_all, {MATE: {"title": "third"}})
    rejoin(scene.world, c)
    require(result.is_forced, "the import was not refused")


@loss
def a_null_meets_an_equal_one_that_is_overwritten(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.take(a, write, TEA, "PATCH", Change({"title": "first"}))
    cut(scene.world, c)
    scene.take(c, write, TEA, "PATCH", Change({"title": None}))
    scene.take(a, write, TEA, "PATCH", Change({"title": None}))
    stop(scene.world, b)
    rejoin(scene.world, c)
    stop(scene.world, a)
    stop(scene.world, c)
    cut(scene.world, b)
    start(scene.world, b)
    scene.take(b, write, TEA, "PATCH", Change({"title": "second"}))
    b.set_cut(False)
    rejoin(scene.world, a)
    rejoin(scene.world, c)
    same(b.client().get("/api/_conflicts").json, [], "the conflicts")


@loss
def a_collection_is_dropped(scene: Scene, a: Host, b: Host, c: Host) -> None:
    sell_apart(scene, a, c)
    result = scene.take(a, drop_all)
    rejoin(scene.world, c)
    require(result.is_forced, "the drop was not refused")


@loss
def a_record_is_compacted(scene: Scene, a: Host, b: Host, c: Host) -> None:
    sell_apart(scene, a, c)
    result = scene.take(a, compact_one, TEA)
    rejoin(scene.world, c)
    require(result.is_forced, "the compaction was not refused")


@loss
def a_record_is_rescued_twice(scene: Scene, a: Host, b: Host, c: Host) -> None:
    for title in ["first", "second"]:
        scene.take(a, write, TEA, "PATCH", Change())
        cut(scene.world, c)
        scene.take(c, write, TEA, "PATCH", Change({"title": title}))
        scene.take(a, drop_all)
        rejoin(scene.world, c)
    same([copy["title"] for _, copy in rescued_copies(c)], ["second", "first"], "the rescued titles")
