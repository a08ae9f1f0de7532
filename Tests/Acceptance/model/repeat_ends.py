"""Short histories at the edges of the exceptions for a repeat whose record is deleted, compacted or created twice."""

from harness.clients import same
from harness.nodes import require

from .admin import compact
from .history import undo_to
from .hosts import Host
from .pasts import cut, rejoin, start, stop
from .repeat_scripts import meet
from .repeats import begin, execution_of
from .scenes import KEY, Scene, plan_of
from .scripts import Script, expect
from .writes import delete, plan_delete

ENDS: dict[str, Script] = {}


def end(script: Script) -> Script:
    ENDS[script.__name__] = script
    return script


@end
def a_created_record_is_compacted_and_deleted_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write_with_key(a, add=5, title="t1")
    scene.take(b, compact)
    scene.take(b, delete)
    scene.repeat(c)
    rejoin(scene.world, c)
    c.client().expect(404, f"GET /api/{KEY}")


@end
def its_node_has_created_the_id_too(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The two records merge, so the repeat changes no successor of the first one."""
    cut(scene.world, c)
    scene.write_with_key(a, title="paid")
    scene.write(c, text="own")
    scene.write(a, title="refunded")
    scene.repeat(c)
    stop(scene.world, c, kills=True)
    meet(scene, c, title="refunded", text="own")


@end
def an_undo_restores_a_value_and_its_repeat_deletes(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.take(c, delete)
    then = scene.write(a, title="paid")
    scene.write(a, title="refunded")
    scene.write(c, text="own")
    scene.take(a, begin, lambda turn: undo_to(turn, then))
    scene.repeat(c)
    c.client().expect(404, f"GET /api/{KEY}")
    rejoin(scene.world, c)
    expect(c, title=None, text="own")


@end
def an_owner_writes_whom_only_the_repeat_has_kept(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """Without the repeat, the text would have come from another node, beside the handover."""
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.take(a, lambda turn: begin(turn, execution_of(turn, {KEY: plan_of(turn, 0, {"author": "ann"})})))
    scene.write(c, "office", author="ben")
    scene.repeat(c)
    scene.write(c, text="t1")
    rejoin(scene.world, c)
    expect(a, author="ben", text="t1")


@end
def an_idle_undo_is_repeated_over_a_later_delete(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    then = scene.write(c, title="own")
    scene.take(c, delete)
    scene.write(a, title="other")
    scene.take(a, delete)
    scene.take(a, begin, lambda turn: undo_to(turn, then))
    scene.repeat(c)
    expect(c, title="own")
    rejoin(scene.world, c)
    c.client().expect(404, f"GET /api/{KEY}")


@end
def an_earlier_request_has_replaced_its_record_on_one_node(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old")
    cut(scene.world, c)
    scene.take(c, delete)
    scene.write_with_key(c)
    scene.repeat(a)
    scene.write_with_key(a, text="first")
    scene.write(c, text="between")
    scene.repeat(c)
    rejoin(scene.world, c)
    expect(a, title=None, text="first")
    listed = [one["lost"] for one in b.client().get("/api/_conflicts").json]
    require("between" in listed, f"the replaced value is no conflict: {listed}")


@end
def an_undo_begins_its_record_anew_beside_a_second_create(scene: Scene, a: Host, b: Host, c: Host) -> None:
    then = scene.write(a, title="old")
    scene.take(a, delete)
    cut(scene.world, c)
    scene.write_with_key(a, title="paid")
    scene.write(c, text="own")
    scene.take(a, undo_to, then)
    scene.repeat(c)
    stop(scene.world, c, kills=True)
    meet(scene, c, lost=("old",), title="paid")


def delete_beside_repeated_assignment(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The 22 count on top of the first execution. The delete takes the offsets that tell this."""
    scene.write(a, hits=100)
    cut(scene.world, c)
    scene.write(a, add=22)
    scene.write_with_key(c, hits=6_000)
    scene.repeat(a)
    rejoin(scene.world, c)
    cut(scene.world, b)
    scene.write(a, add=38)
    expect(a, hits=6_060)
    scene.take(b, delete)
    rejoin(scene.world, b)
    same([one["lost"] for one in b.client().get("/api/_conflicts").json if one["kept"] is None], [6_038], "the count")


@end
def a_long_value_of_a_queue_loses_to_a_write_on_the_second_node(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The later repeats leave versions that lack the long value, and whose marks cover its repeat."""
    long = "by card" * 50
    scene.write(a, title="open")
    stop(scene.world, b)
    cut(scene.world, c)
    scene.write_with_key(a, title="paid", text=long)
    scene.write_with_key(a, title="packed")
    scene.write_with_key(a, title="shipped")
    scene.write(c, text="by cash")
    scene.repeat(c, count=3)
    stop(scene.world, a)
    c.set_cut(False)
    rejoin(scene.world, b)
    stop(scene.world, c)
    rejoin(scene.world, a)
    meet(scene, c, lost=(long,), title="shipped", text="by cash")


@end
def the_id_of_a_deleted_queue_is_used_while_the_second_node_is_down(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """`a` never gets the tombstone that has seen the first execution, and the others forget it."""
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.write_with_key(c, add=-30, title="paid")
    scene.take(a, delete)
    scene.send_with_key(c, plan_delete)
    scene.repeat(a, count=2)
    stop(scene.world, c, kills=True)
    stop(scene.world, a)
    rejoin(scene.world, c)
    scene.write(b, add=26, text="new")
    for host in [b, c]:
        stop(scene.world, host)
        rejoin(scene.world, host)
    rejoin(scene.world, a)
    scene.write(c, hits=4_000)
    expect(a, title=None, text="new", hits=4_000)


@end
def its_elements_lose_to_a_restored_set_while_its_node_is_down(scene: Scene, a: Host, b: Host, c: Host) -> None:
    then = scene.write(a, tags=["a", "b"])
    scene.take(a, delete)
    cut(scene.world, c)
    scene.write_with_key(c, tags=["c", "d"])
    scene.take(a, undo_to, then)
    scene.repeat(a)
    stop(scene.world, b)
    start(scene.world, b)
    stop(scene.world, a)
    stop(scene.world, c, kills=True)
    rejoin(scene.world, c)
    meet(scene, a, lost=(["c", "d"],), tags=["a", "b"])
