"""Short histories: one that provokes each row of differences.md, and attempts to break the invariants."""

import contextlib
from collections.abc import Callable

import pytest
from harness.clients import same
from harness.nodes import NO_ANSWER

from . import transfers
from .admin import backup, compact
from .differences import Row
from .history import dismiss_conflicts, history, undo_fields_to, undo_to
from .hosts import Host
from .migrations import migrate, migrate_a_part
from .pasts import cut, evict, joined_from_outside, rejoin, restore, start, stop
from .scenes import KEY, Scene
from .steps import Refused
from .unequal import attempt, versions
from .world import patiently, rescued
from .writes import delete

Script = Callable[[Scene, Host, Host, Host], None]
DIFFERENCES: dict[Row, Script] = {}
BREACHES: dict[str, Script] = {}
ORDER = "orders/ann:1"
POST = "posts/ann:red:1"


def difference(script: Script) -> Script:
    """The script has the name of its row."""
    DIFFERENCES[Row[script.__name__.removeprefix("provoke_").upper()]] = script
    return script


def breach(script: Script) -> Script:
    BREACHES[script.__name__] = script
    return script


def expect(host: Host, key: str = KEY, **values: object) -> None:
    record = host.client().get(f"/api/{key}").json
    same({name: record[name] for name in values}, values, f"{key} on {host.name}")


@difference
def provoke_stale(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a)
    cut(scene.world, c)
    scene.write(a, "office", author="ben")
    scene.write(c, title="t1")
    expect(c, author="ann", title="t1")


@difference
def provoke_two_creates(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write(a, "office", author="ben", title="t1")
    scene.write(c, text="t2")
    rejoin(scene.world, c)
    expect(a, author="ben", title="t1", text="t2")


@difference
def provoke_delete_wins(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a)
    cut(scene.world, c)
    scene.take(a, delete)
    scene.write(a, title="t1")
    scene.write(c, title="t2")
    rejoin(scene.world, c)
    expect(c, title="t1")


@difference
def provoke_on_top(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a)
    cut(scene.world, c)
    scene.write(a, add=2)
    scene.write(c, hits=100)
    rejoin(scene.world, c)
    expect(c, hits=102)


@difference
def provoke_equal_value(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, tags=["a"])
    cut(scene.world, c)
    scene.write(a, tags=["a", "b"])
    scene.write(c, tags=["a"])
    rejoin(scene.world, c)
    expect(c, tags=["a", "b"])


@difference
def provoke_written_anew(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    cut(scene.world, c)
    scene.take(a, compact)
    scene.write(c, title="t2")
    rejoin(scene.world, c)
    expect(c, title="t1")


@difference
def provoke_repeat(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    cut(scene.world, c)
    scene.write_with_key(a, title="t2")
    scene.take(c, delete)
    scene.write(c, title="t3")
    scene.repeat(c)
    rejoin(scene.world, c)
    expect(a, title="t2")


@difference
def provoke_renewal(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a)
    cut(scene.world, c)
    scene.write(a, title="t1", expires=True)
    scene.write(c, "office")
    rejoin(scene.world, c)
    expect(a, title="t1", expires_at=None)


@difference
def provoke_late_expiry(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, c)
    scene.write(a, title="t1")
    stop(scene.world, b)
    scene.write(a, expires=True)
    stop(scene.world, a)
    scene.write(c, "office", author="ann", text="t2")
    c.set_cut(False)
    rejoin(scene.world, b)
    rejoin(scene.world, a)
    expect(a, title="t1", text="t2")


@difference
def provoke_rescued(scene: Scene, a: Host, b: Host, c: Host) -> None:
    evict(scene.world, c, a)
    scene.write(c, title="t1")
    scene.send(a, "ann", "PUT", POST, {})
    scene.send(a, "ann", "DELETE", POST)
    scene.await_collection(a)
    # After a restart, the node no longer knows which ids it has collected.
    stop(scene.world, a)
    rejoin(scene.world, a)
    scene.write(a, text="t2")
    rejoin(scene.world, c)
    expect(c, title=None, text="t2")
    same(rescued(c)[KEY]["title"], "t1", "the rescued title")


@difference
def provoke_forgotten_delete(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    for _ in joined_from_outside(scene.world, c, scene.chance):
        scene.write(c)
        scene.take(c, delete)
    expect(c, title="t1")


@difference
def provoke_own_history(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="t1")
    scene.write(a, title="t2")
    stop(scene.world, c)
    c.wipe()
    rejoin(scene.world, c)
    scene.take(c, history)


def write_apart(scene: Scene, a: Host, c: Host, first: str, second: str) -> str:
    """Replaces the title t1 on `a`, and then on `c`, which never gets the first write. Returns a time between them."""
    scene.write(a, title="t1")
    cut(scene.world, c)
    between = scene.write(a, title=first)
    scene.write(c, title=second)
    rejoin(scene.world, c)
    return between


@difference
def provoke_dismissed_write(scene: Scene, a: Host, b: Host, c: Host) -> None:
    between = write_apart(scene, a, c, "t2", "t3")
    scene.take(c, dismiss_conflicts, {})
    scene.take(c, undo_to, between)
    expect(a, title="t1")


@difference
def provoke_silent_loss(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.take(c, undo_to, write_apart(scene, a, c, "t2", "t2"))
    expect(a, title="t1")


@difference
def provoke_no_answer(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The node is killed while its answer waits for a replica."""
    cut(scene.world, c)
    with contextlib.closing(a.client("ann").begin(f"PUT /api/{KEY}?w=all", {"title": "t1"})) as connection:
        patiently(lambda: expect(b, title="t1"))
        a.kill()
        with pytest.raises(NO_ANSWER):
            connection.getresponse()
    scene.world.excuse(Row.NO_ANSWER)


def hand_over_and_delete(scene: Scene, host: Host) -> None:
    scene.send(host, "ann", "PUT", POST, {"title": "t1"})
    scene.send(host, "office", "PATCH", POST, {"author": "ben", "board": "blue"})
    scene.send(host, "ben", "PATCH", POST, {"text": "t2"})
    scene.send(host, "ben", "DELETE", POST)


@breach
def a_former_owner_repeats_her_create_after_an_undo(scene: Scene, a: Host, b: Host, c: Host) -> None:
    cut(scene.world, b)
    hand_over_and_delete(scene, a)
    scene.undo_last(a, "ben", POST)
    scene.send(b, "ann", "PUT", POST, {"title": "t1"})
    rejoin(scene.world, b)
    expect(b, POST, author="ben", board="blue", text="t2")


@breach
def a_former_owner_repeats_his_undo(scene: Scene, a: Host, b: Host, c: Host) -> None:
    hand_over_and_delete(scene, a)
    cut(scene.world, b)
    scene.undo_last(a, "ben", POST)
    scene.send(a, "office", "PATCH", POST, {"author": "ann", "board": "red"})
    scene.undo_last(b, "ben", POST)
    rejoin(scene.world, b)
    expect(b, POST, author="ann", board="red")


@breach
def two_owners_each_undo_their_delete(scene: Scene, a: Host, b: Host, c: Host) -> None:
    hand_over_and_delete(scene, a)
    cut(scene.world, b)
    scene.undo_last(a, "ben", POST)
    scene.send(a, "office", "PATCH", POST, {"author": "ann", "board": "red"})
    scene.send(a, "ann", "DELETE", POST)
    scene.undo_last(a, "ann", POST)
    scene.undo_last(b, "ben", POST)
    rejoin(scene.world, b)
    expect(b, POST, author="ann", board="red")


@breach
def a_manager_saves_records_that_the_office_has_handed_over(scene: Scene, a: Host, b: Host, c: Host) -> None:
    def put(host: Host, caller: str, name: str, **values: object) -> None:
        assert scene.take(host, transfers.attempt, caller, f"PUT /api/transfers/{name}", values)

    hers = {"ann:red:1": {"author": "ann", "board": "red"}, "ben:blue:1": {"author": "mia", "board": "blue"}}
    for name, values in hers.items():
        put(a, "office", name, **values)
    cut(scene.world, c)
    for name in transfers.IDS:
        put(a, "office", name, author="ann", board="red")
        put(a, "office", name, author="ben", board="blue")
    assert not scene.take(c, transfers.attempt, "mia", "PUT /api/transfers/tea", {"board": "red"})
    for name, values in hers.items():
        put(c, "mia", name, title="saved", **values)
    rejoin(scene.world, c)
    for name in transfers.IDS:
        expect(a, f"transfers/{name}", author="ben", board="blue", title="saved" if name in hers else None)


@breach
def an_author_tries_to_shake_off_a_ban_and_a_delete(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.send(a, "ann", "PUT", POST, {"title": "t1"})
    first = {"version": scene.take(a, versions, POST)[0]["version"]}
    scene.send(a, "office", "PATCH", POST, {"banned": True})
    assert not scene.take(b, attempt, "ann", "DELETE", POST)
    scene.send(a, "office", "DELETE", POST)
    assert not scene.take(b, attempt, "ann", "POST", POST, first, "/undo")


@breach
def a_customer_writes_an_order_that_staff_keeps(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.send(a, "ann", "PUT", ORDER, {})
    scene.send(a, "office", "PATCH", ORDER, {}, "?ttl=never")
    scene.send(b, "ann", "PATCH", ORDER, {})
    expect(a, ORDER, expires_at=None)


@breach
def a_user_writes_a_post_whose_end_staff_has_set(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.send(a, "ann", "PUT", POST, {})
    scene.send(a, "office", "PATCH", POST, {}, "?ttl=14d")
    end = a.ideal.observed[POST]["expires_at"]
    scene.send(b, "ann", "PATCH", POST, {})
    expect(a, POST, expires_at=end)


@breach
def an_author_undoes_a_ban_on_a_node_without_that_field(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.send(a, "ann", "PUT", POST, {"title": "t1"})
    scene.send(a, "office", "PATCH", POST, {"title": "t2", "banned": True})
    scene.undo_last(c, "ann", POST)
    expect(a, POST, title="t1", banned=True)


@breach
def a_new_node_creates_an_id_whose_last_update_lost_to_a_delete(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The update is later than the collected delete, and its node must not retransmit it."""
    scene.send(a, "office", "PUT", POST, {"author": "ben", "board": "blue", "text": "t1"})
    cut(scene.world, a)
    scene.send(a, "ben", "DELETE", POST)
    scene.send(c, "ben", "PATCH", POST, {"title": "t2"})
    rejoin(scene.world, a)
    scene.await_collection(a)
    stop(scene.world, b)
    b.wipe()
    cut(scene.world, b)
    start(scene.world, b)
    scene.send(b, "ann", "PUT", POST, {})
    rejoin(scene.world, b)
    expect(a, POST, author="ann", title=None, text=None)


@breach
def an_evicted_node_brings_a_deleted_record(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(c, title="t1")
    evict(scene.world, c, a)
    scene.take(a, delete)
    scene.await_collection(a)
    # The next delete is not collected while a member is down.
    stop(scene.world, b)
    scene.write(a)
    scene.take(a, delete)
    scene.write(a, title="t2")
    rejoin(scene.world, c)
    same([one["lost"] for one in a.client().get("/api/_conflicts").json], [], "the lost values")
    same(rescued(c)[KEY]["title"], "t1", "the rescued title")


@breach
def a_backup_brings_a_deleted_record_of_another_owner(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, "office", author="ben", text="t1")
    scene.take(a, backup)
    scene.take(a, delete)
    scene.await_collection(a)
    stop(scene.world, c)
    c.wipe()
    cut(scene.world, c)
    start(scene.world, c)
    scene.write(c, title="t2")
    rejoin(scene.world, c)
    restore(scene.world, b, scene.world.outputs["backups"][0])
    rejoin(scene.world, b)
    expect(a, author="ann", title="t2", text=None)
    same(rescued(b)[KEY]["text"], "t1", "the rescued text")


@breach
def both_sides_count_their_stock(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """The shop's count has ended its sale, although the office's count wins."""
    scene.write(a, hits=100)
    cut(scene.world, c)
    scene.write(c, add=-5)
    scene.write(c, hits=90)
    scene.write(a, hits=90)
    rejoin(scene.world, c)
    expect(c, hits=90)
    cut(scene.world, c)
    scene.write(c, add=30)
    scene.write(c, hits=0)
    scene.write(c, add=2)
    scene.write(a, hits=0)
    rejoin(scene.world, c)
    expect(c, hits=2)


@breach
def a_stale_form_is_saved(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.write(a, title="old", text="old", hits=100)
    cut(scene.world, c)
    scene.write(a, title="new", add=-20)
    scene.put(c, title="old", text="new", hits=100)
    rejoin(scene.world, c)
    expect(c, title="new", text="new", hits=80)
    with pytest.raises(Refused):
        scene.put(c, title="newer", hits=100)


@breach
def staff_migrates_and_undoes_a_field_beside_a_cut(scene: Scene, a: Host, b: Host, c: Host) -> None:
    scene.take(a, migrate_a_part)
    before = scene.write(a, title="t1", hits=100)
    scene.write(a, title="t2", add=-3)
    cut(scene.world, c)
    scene.write(c, text="t3", add=-2)
    scene.take(b, undo_fields_to, before, ["title"])
    scene.take(a, migrate)
    rejoin(scene.world, c)
    expect(c, title="t1", text="t3", hits=95)


@breach
def staff_undoes_a_field_after_an_outage_of_two_nodes(scene: Scene, a: Host, b: Host, c: Host) -> None:
    """`a` cannot tell the counter of that time, but needs only the title."""
    scene.write(a, title="t1", hits=100)
    cut(scene.world, a)
    scene.write(b, add=-1)
    before = scene.write(c, add=-2)
    scene.write(a, title="t2")
    scene.write(b, add=-3)
    scene.write(c, add=-4)
    for host in [b, c]:
        stop(scene.world, host, kills=True)
    a.set_cut(False)
    rejoin(scene.world, b)
    rejoin(scene.world, c)
    scene.take(a, undo_fields_to, before, ["title"])
    expect(c, title="t1", hits=90)
