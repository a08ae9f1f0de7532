"""Short histories in which two nodes execute one request with an `Idempotency-Key`."""

from collections.abc import Callable

from harness.clients import same
from harness.nodes import require

from .admin import backup, compact
from .history import history, undo_to
from .hosts import Host
from .pasts import cut, rejoin, restore, start, stop
from .repeats import begin, execution_of, misuse_key, read_latest, repeat, send_message_with_key, write_and_read_latest
from .scenes import KEY, Scene, plan_of
from .scripts import Script, expect
from .steps import Turn
from .writes import carry_out, delete, edit_tags, plan_delete, put_of

REPEATS: dict[str, Script] = {}


def repeated(script: Script) -> Script:
    REPEATS[script.__name__] = script
    return script


def add_and_cut(scene: Scene, a: Host, c: Host) -> str:
    """Adds 5 to 100 on `a`, which `c` does not hear of. Returns a time before that."""
    before = scene.write(a, hits=100)
    cut(scene.world, c)
    scene.write_with_key(a, add=5)
    return before


def meet(scene: Scene, host: Host, lost: tuple[object, ...] = (), **values: object) -> None:
    """The nodes meet. Each then replays the request, shows these values, and lists only the `lost` ones."""
    rejoin(scene.world, host)
    scene.repeat(*scene.world.hosts)
    for other in scene.world.hosts:
        expect(other, **values)
        found = tuple(one["lost"] for one in other.client().get("/api/_conflicts").json)
        same(found, lost, f"the conflicts on {other.name}")


@repeated
def it_is_repeated_behind_a_cut(scene: Scene, a: Host, b: Host, c: Host) -> None:
    add_and_cut(scene, a, c)
    scene.repeat(b, c, c)
    scene.take(c, misuse_key)
    scene.take(c, read_latest, c.name)
    meet(scene, c, hits=105)
    scene.take(a, write_and_read_latest)


@repeated
def an_assignment_has_seen_the_first_execution(scene: Scene, a: Host, b: Host, c: Host) -> None:
    add_and_cut(scene, a, c)
    scene.write(b, hits=50)
    scene.repeat(c)
    meet(scene, c, hits=50)


@repeated
def an_assignment_has_seen_the_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    add_and_cut(scene, a, c)
    scene.repeat(c)
    scene.write(c, hits=50)
    meet(scene, c, hits=50)


@repeated
def an_assignment_has_seen_neither(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, hits=100)
    stop(scene.world, b)
    cut(scene.world, c)
    scene.write_with_key(a, add=5)
    scene.repeat(c)
    stop(scene.world, a)
    stop(scene.world, c)
    c.set_cut(False)
    cut(scene.world, b)
    start(scene.world, b)
    scene.write(b, hits=50)
    b.set_cut(False)
    rejoin(scene.world, a)
    meet(scene, c, lost=(50,), hits=55)


@repeated
def the_first_execution_is_undone(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.take(b, undo_to, add_and_cut(scene, a, c))
    scene.repeat(c)
    meet(scene, c, hits=100)


@repeated
def an_undo_goes_back_to_a_time_after_both(scene: Scene, a: Host, b: Host, c: Host) -> None:
    add_and_cut(scene, a, c)
    scene.repeat(c)
    after = scene.world.outputs["times"][-1]
    meet(scene, c, hits=105)
    for host in [a, c]:
        scene.write(host, add=1)
        scene.take(host, undo_to, after)
        expect(host, hits=105)


@repeated
def the_record_is_compacted_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    add_and_cut(scene, a, c)
    scene.take(b, compact)
    scene.repeat(c)
    rejoin(scene.world, c)
    expect(c, hits=105)


@repeated
def a_restored_node_takes_the_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, hits=100)
    scene.take(c, backup)
    scene.write(a, hits=200)
    scene.write_with_key(c, add=5)
    restore(scene.world, c, scene.world.outputs["backups"][0])
    cut(scene.world, c)
    start(scene.world, c)
    scene.repeat(c)
    meet(scene, c, hits=205)


@repeated
def a_created_record_is_edited_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write_with_key(a, add=5, title="t1", text="t2")
    scene.write(b, title="t3")
    scene.repeat(c)
    meet(scene, c, title="t3", text="t2", hits=5)


@repeated
def a_created_record_is_deleted_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write_with_key(a, add=5, title="t1")
    scene.take(b, delete)
    scene.repeat(c)
    rejoin(scene.world, c)
    scene.repeat(a, c)
    c.client().expect(404, f"GET /api/{KEY}")


@repeated
def its_id_is_deleted_and_used_again_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write_with_key(a, title="t1")
    scene.take(b, delete)
    scene.write(b, text="t2")
    scene.repeat(c)
    rejoin(scene.world, c)
    expect(c, text="t2")


def use_the_id_on_a_new_node(scene: Scene, host: Host) -> None:
    """The tombstone goes, and a node that never had it creates the record again. Repeats leave that record alone."""
    scene.await_collection(host)
    stop(scene.world, host)
    host.wipe()
    cut(scene.world, host)
    start(scene.world, host)
    scene.write(host, title="t9", hits=7)
    meet(scene, host, title="t9", hits=7)


@repeated
def a_new_node_uses_the_id_after_the_record_is_collected(scene: Scene, a: Host, b: Host, c: Host) -> None:
    add_and_cut(scene, a, c)
    scene.repeat(c)
    rejoin(scene.world, c)
    scene.take(a, delete)
    use_the_id_on_a_new_node(scene, b)


@repeated
def a_new_node_uses_the_id_after_its_delete_is_collected(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    cut(scene.world, c)
    scene.send_with_key(a, plan_delete)
    scene.repeat(c)
    rejoin(scene.world, c)
    use_the_id_on_a_new_node(scene, b)


@repeated
def a_created_record_is_undone_to_an_earlier_one_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    earlier = scene.write(a, title="t1", text="t2")
    scene.take(a, delete)
    cut(scene.world, c)
    scene.write_with_key(c, title="t3")
    scene.take(c, undo_to, earlier)
    scene.repeat(a)
    meet(scene, c, title="t1", text="t2")


@repeated
def the_node_chooses_the_id(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.take(a, send_message_with_key)
    scene.repeat(c)
    rejoin(scene.world, c)
    scene.repeat(b)
    same(len(b.client().get("/api/messages").json), 1, "the number of messages")


@repeated
def another_write_loses_beside_the_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The repeat is no conflict, but must not hide that of the assignment before it."""
    add_and_cut(scene, a, c)
    scene.write(c, hits=9_000)
    scene.repeat(c)
    # A running node may still send each write by itself, and each would be a conflict of its own.
    stop(scene.world, c, kills=True)
    scene.take(a, delete)
    rejoin(scene.world, c)
    found = [(one["field"], one["lost"]) for one in b.client().get("/api/_conflicts").json]
    # `c` has shown both totals. The order of record and receipt decides which one it lists.
    require(found in [[("hits", 9_000)], [("hits", 9_005)]], f"the conflicts are {found}")


@repeated
def values_elements_and_the_expiry_are_written_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """A till repeats "paid" after a clerk's refund."""
    scene.write(a, title="open", hits=100, tags=["a"])
    cut(scene.world, c)
    values = {"title": "paid", "text": "by card", "hits": 50, "tags": ["b"]}
    scene.send_with_key(a, lambda turn: plan_of(turn, 0, values), ttl=3_600)
    scene.write(b, "office", title="refunded", hits=60, tags=["a"])
    scene.write(b, add=1)
    scene.repeat(c)
    meet(scene, c, title="refunded", text="by card", hits=61, tags=["a"], expires_at=None)


@repeated
def its_own_node_has_a_later_write(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    cut(scene.world, c)
    scene.write_with_key(a, title="t2")
    scene.write(c, title="t3")
    scene.repeat(c)
    stop(scene.world, c, kills=True)
    meet(scene, c, lost=("t2",), title="t3")


@repeated
def its_own_node_is_down_while_the_others_meet(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    cut(scene.world, c)
    scene.write_with_key(c, title="t2")
    scene.write(a, title="t3")
    scene.repeat(a)
    stop(scene.world, a)
    rejoin(scene.world, c)
    meet(scene, a, lost=("t2",), title="t3")


@repeated
def a_put_is_edited_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="open", text="by cash")
    cut(scene.world, c)
    scene.send_with_key(a, lambda turn: put_of(turn, {"title": "paid", "tags": ["a", "b"]}))
    scene.write(b, text="by card")
    scene.take(b, edit_tags, ["a"], False)
    scene.repeat(c)
    scene.write(c, title="shipped")
    meet(scene, c, title="shipped", text="by card", tags=["b"])


@repeated
def the_records_of_a_batch_are_written_in_between(scene: Scene, a: Host, b: Host, c: Host) -> None:
    def send(turn: Turn) -> None:
        plans = {KEY: plan_of(turn, -1, {"title": "paid"})}
        turn.aim(other)
        turn.caller = "ann"
        begin(turn, execution_of(turn, plans | {other: plan_delete(turn)}))

    def create(turn: Turn, title: str) -> None:
        turn.aim(other)
        turn.caller = "ann"
        carry_out(turn, put_of(turn, {"title": title}))

    other = "sessions/ann:2"
    scene.write(a, title="open", hits=100)
    scene.take(a, create, "cart")
    cut(scene.world, c)
    scene.take(a, send, caller="ann")
    scene.write(b, title="refunded")
    scene.take(b, create, "next cart")
    scene.repeat(c)
    meet(scene, c, title="refunded", hits=99)
    expect(c, other, title="next cart")


@repeated
def both_sides_create_the_id_after_a_delete(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old")
    cut(scene.world, c)
    scene.send_with_key(a, plan_delete)
    scene.write(b, title="new", add=1)
    scene.repeat(c)
    scene.write(c, text="newer", add=2)
    meet(scene, c, title="new", text="newer", hits=3)


@repeated
def a_delete_has_seen_a_write_that_its_repeat_has_not(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old")
    cut(scene.world, c)
    scene.write(c, text="seen")
    scene.send_with_key(c, plan_delete)
    scene.repeat(a)
    scene.write(c, text="new")
    meet(scene, c, title=None, text="new")


@repeated
def a_whole_queue_is_repeated(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    for title in ["open", "paid", "refunded"]:
        scene.write_with_key(a, title=title)
    scene.repeat(c, count=3)
    meet(scene, c, title="refunded")
    for host in [a, c]:
        scene.take(host, history)


@repeated
def a_put_follows_the_repeated_create_of_a_deleted_record(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write_with_key(a, title="first", text="first")
    scene.take(a, delete)
    scene.repeat(c)
    scene.put(c, title="second")
    meet(scene, c, title="second", text=None)


@repeated
def a_patch_follows_the_repeated_create_of_a_deleted_record(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write_with_key(a, title="first")
    scene.take(a, delete)
    scene.repeat(c)
    scene.write(c, text="second")
    rejoin(scene.world, c)
    c.client().expect(404, f"GET /api/{KEY}")
    same([one["lost"] for one in b.client().get("/api/_conflicts").json], ["second"], "the lost values")


@repeated
def a_put_meets_a_delete_after_the_nodes_have_met(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The record is no longer that of the repeat alone, so the delete wins as usual."""
    cut(scene.world, c)
    scene.write_with_key(a, title="first")
    scene.repeat(c)
    rejoin(scene.world, c)
    cut(scene.world, c)
    scene.take(a, delete)
    scene.put(c, title="second")
    rejoin(scene.world, c)
    c.client().expect(404, f"GET /api/{KEY}")


@repeated
def an_undo_finds_another_past_on_the_second_node(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.write_with_key(a, title="paid")
    paid = scene.world.outputs["times"][-1]
    scene.write_with_key(a, title="refunded")
    scene.take(a, begin, lambda turn: undo_to(turn, paid))
    scene.repeat(c, count=3)
    meet(scene, c, title="paid")


@repeated
def an_undo_finds_nothing_to_do_and_its_repeat_deletes(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old")
    scene.take(a, delete)
    gone = scene.world.outputs["times"][-1]
    cut(scene.world, c)
    scene.write(c, title="new", add=5)
    scene.take(a, begin, lambda turn: undo_to(turn, gone))
    scene.repeat(c)
    c.client().expect(404, f"GET /api/{KEY}")
    meet(scene, c, title="new", hits=5)


@repeated
def an_undo_gives_another_value_to_a_later_record(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    cut(scene.world, c)
    then = scene.write(c, title="t2")
    scene.write(c, title="t3")
    scene.take(a, delete)
    scene.take(c, begin, lambda turn: undo_to(turn, then))
    scene.write(a, text="t4")
    scene.repeat(a)
    stop(scene.world, c, kills=True)
    meet(scene, c, lost=("t2",), title="t1")


@repeated
def a_record_comes_back_before_the_increments_of_its_creator(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """Only `c` has the share of `b`, which `b` then begins anew."""
    scene.write(a, title="old")
    cut(scene.world, a)
    scene.send_with_key(a, plan_delete)
    first = scene.world.outputs["keyed"][-1]
    stop(scene.world, a)
    scene.take(c, delete)
    scene.write_with_key(b, add=24, title="new")
    scene.take(c, repeat, first)
    start(scene.world, a)
    scene.repeat(a)
    stop(scene.world, c)
    rejoin(scene.world, a)
    scene.write(b, add=-19)
    meet(scene, c, title="new", hits=5)


@repeated
def the_record_is_replaced_in_the_middle_of_a_queue(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.write_with_key(c, title="paid")
    scene.take(a, delete)
    scene.write(a, title="new")
    scene.write_with_key(c, title="refunded")
    scene.repeat(a, count=2)
    rejoin(scene.world, c)
    expect(c, title="refunded")


@repeated
def a_queue_that_ends_with_a_delete_is_repeated_after_another(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.write_with_key(c, title="paid")
    scene.send_with_key(c, plan_delete)
    scene.take(a, delete)
    scene.repeat(a, count=2)
    scene.write(a, text="new")
    stop(scene.world, c, kills=True)
    meet(scene, c, lost=("paid",), title=None, text="new")


@repeated
def an_undo_finds_nothing_to_do_and_its_repeat_changes_the_owner(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old")
    scene.take(a, delete)
    cut(scene.world, c)
    then = scene.write(c, title="new")
    scene.take(a, begin, lambda turn: undo_to(turn, then))
    scene.write(c, "office", author="ben")
    scene.repeat(c)
    rejoin(scene.world, c)
    expect(a, author="ben", title="new")


@repeated
def an_undo_finds_nothing_to_do_and_its_repeat_restores(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old", add=5)
    cut(scene.world, c)
    scene.send_with_key(a, plan_delete)
    gone = scene.world.outputs["times"][-1]
    scene.take(a, begin, lambda turn: undo_to(turn, gone))
    scene.repeat(c, count=2)
    expect(c, title="old")
    rejoin(scene.world, c)
    for host in scene.world.hosts:
        host.client().expect(404, f"GET /api/{KEY}")
        same(host.client().get("/api/_conflicts").json, [], f"the conflicts on {host.name}")


@repeated
def an_undo_goes_back_to_a_time_between_both(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="open")
    cut(scene.world, c)
    scene.write_with_key(a, title="paid", text="by card", tags=["a", "b", "c"])
    between = scene.world.outputs["times"][-1]
    scene.repeat(c)
    stop(scene.world, c, kills=True)
    rejoin(scene.world, c)
    scene.take(c, delete)
    scene.take(c, undo_to, between)
    expect(c, title="open")


@repeated
def an_assignment_loses_in_a_record_with_an_earlier_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, add=268)
    cut(scene.world, c)
    scene.write_with_key(a, title="t1")
    scene.repeat(c)
    rejoin(scene.world, c)
    cut(scene.world, c)
    scene.write_with_key(a, hits=4_000)
    scene.write(c, hits=1_000)
    scene.repeat(c)
    # It then gets the first execution together with its receipt.
    stop(scene.world, c, kills=True)
    meet(scene, c, lost=(4_000,), hits=1_000)


@repeated
def an_assignment_loses_that_has_seen_more_than_its_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, add=63)
    cut(scene.world, c)
    scene.write_with_key(a, title="t1")
    scene.repeat(c)
    rejoin(scene.world, c)
    cut(scene.world, c)
    scene.write(a, add=90)
    scene.write_with_key(a, hits=9_000)
    scene.write(c, hits=3_000)
    scene.repeat(c)
    stop(scene.world, c, kills=True)
    meet(scene, c, lost=(9_000,), hits=3_000)


def write_on_three_sides(scene: Scene, a: Host, b: Host, c: Host, *sides: Callable[[Host], object]) -> None:
    """`a`, `b` and `c` write in turn, each alone. `b` and `c` then meet before they hear of `a`."""
    stop(scene.world, b)
    stop(scene.world, c)
    for host, write in zip([a, b, c], sides, strict=True):
        if not host.is_up:
            cut(scene.world, host)
            start(scene.world, host)
        write(host)
        stop(scene.world, host)
        host.set_cut(False)
    start(scene.world, b)
    rejoin(scene.world, c)


@repeated
def a_third_node_creates_the_id_between_its_delete_and_the_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    def create_and_delete(host: Host) -> None:
        scene.write_with_key(host, title="first")
        scene.take(host, delete)

    write_on_three_sides(scene, a, b, c, create_and_delete, lambda host: scene.write(host, text="own"), scene.repeat)
    meet(scene, a, title=None, text="own")


@repeated
def three_nodes_execute_it(scene: Scene, a: Host, b: Host, c: Host) -> None:
    def repeat_and_refund(host: Host) -> None:
        scene.repeat(host)
        scene.write(host, title="refunded")

    scene.write(a, title="open", hits=100)
    write_on_three_sides(
        scene, a, b, c, lambda host: scene.write_with_key(host, add=-1, title="paid"), repeat_and_refund, scene.repeat
    )
    meet(scene, a, title="refunded", hits=99)
