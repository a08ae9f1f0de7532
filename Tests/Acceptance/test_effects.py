"""A dry run of `apply` announces each difference that a change of declarations makes. See effects/__init__.py."""

import collections
import concurrent.futures
import contextlib
import json
import random
import re

import pytest
from effects import pairs, verdict
from effects.observing import ADMIN, CLIENT, LOGIN, SHARED, TILL, Observer, tokens
from harness.clients import Client
from harness.nodes import Node, eventually

# A node has at most 200 collections.
PAIRS_OF_A_NODE = len(pairs.POINTS)


@contextlib.contextmanager
def serving(folder):
    with Node(folder, "node") as node:
        node.settings["cluster"]["declarations"] = "shared"
        node.settings["cluster"]["seeds"] = [node.address]
        http = {"admin_token": ADMIN, "token": CLIENT, "roles": {"till": {"token": TILL}}}
        node.settings["node"]["http"] |= LOGIN.settings(folder) | http
        node.token = CLIENT
        node.start_ready()
        yield node


def put(node, files, is_dry=True):
    whole = {"collections": dict(SHARED), "views": {}}
    for file in files:
        for part, declared in whole.items():
            declared |= file.get(part, {})
    body = {"yaml": json.dumps(whole), "dry_run": is_dry, "force": True}
    return Client(node, ADMIN).send("PUT /admin/declarations", body)


def apply(node, files):
    count = node.log.read_text().count("shared collections, views")
    answer = put(node, files, is_dry=False)
    assert answer.status == 200, answer.text
    eventually("the node has followed", lambda: node.log.read_text().count("shared collections, views") > count)


def valid_pair(node, number, seed):
    dice = random.Random(f"{seed} {number}")
    for _ in range(1_000):
        pair = pairs.draw_pair(number, dice)
        if all(put(node, [pair.file(draw)]).status == 200 for draw in [pair.before, pair.after]):
            return pair
    raise AssertionError(f"the node takes no pair for {pair.point}: {put(node, [pair.file(pair.after)]).text}")


def check(node, numbers, seed, tally):
    """Returns the faults of these pairs, each in a collection of its own."""
    drawn = [valid_pair(node, number, seed) for number in numbers]
    callers = tokens()
    observers = [Observer(node, pair, callers) for pair in drawn]
    apply(node, [pair.past for pair in drawn])
    for name in SHARED:
        ids = {str(value) for kind in ["string", "integer"] for value in pairs.VALUES[kind]}
        Client(node, ADMIN).load(name, [{"id": id, "name": f"of-{name}"} for id in sorted(ids)])
    # A write that misses its write concern waits for 5 s.
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(Observer.store_records, observers))
        apply(node, [pair.file(pair.before) for pair in drawn])
        first = list(pool.map(lambda observer: observer.observe(is_first=True), observers))
        files = [pair.file(pair.after) for pair in drawn]
        answer = put(node, files).json
        logged = len(node.log.read_text())
        apply(node, files)
        second = list(pool.map(lambda observer: observer.observe(is_first=False), observers))
    faults = []
    for pair, before, after in zip(drawn, first, second, strict=True):
        tally.update(
            {kind for harm in verdict.harms(pair, before, after) if len(harm.kinds) == 1 for kind in harm.kinds}
        )
        tally["harmless"] += verdict.is_harmless(pair)
        if found := verdict.faults(pair, before, after, answer):
            change = f"{pair.point} from {pair.before[pair.point]} to {pair.after[pair.point]}"
            faults.append(f"pair {pair.number}, {change}: {found[0]}\n    in {json.dumps(pair.file(pair.before))}")
    log = node.log.read_text()[logged:].splitlines()
    for effect in answer["effects"]:
        parts = [effect["message"], f"collection={effect['collection']} "]
        parts += [f"count={effect['count']} "] if "count" in effect else []
        if not any(all(part in line for part in parts) for line in log):
            faults.append(f"the log lacks {effect}")
    return faults


def check_pairs(folder, count, seed):
    def check_on_new_node(start):
        own_folder, own_tally = folder / str(start), collections.Counter()
        own_folder.mkdir()
        with serving(own_folder) as node:
            return check(node, range(start, min(count, start + PAIRS_OF_A_NODE)), seed, own_tally), own_tally

    # One node computes while the other waits.
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        results = list(pool.map(check_on_new_node, range(0, count, PAIRS_OF_A_NODE)))
    faults = [fault for found, _ in results for fault in found]
    tally = sum((counted for _, counted in results), collections.Counter())
    print(f"{count} pairs of the seed {seed}: {dict(tally)}")
    assert not faults, f"{len(faults)} faults with --seed {seed}:\n" + "\n".join(faults[:40])
    return tally


def test_each_difference_is_announced(tmp_path, pytestconfig):
    tally = check_pairs(tmp_path, len(pairs.POINTS), pytestconfig.option.seed)
    assert {"refuses", "widens", "harmless"} <= set(+tally)


@pytest.mark.exhaustive
def test_each_difference_of_many_pairs_is_announced(tmp_path, pytestconfig):
    tally = check_pairs(tmp_path, pytestconfig.option.pairs, pytestconfig.option.seed)
    assert {"hides", "reveals", "loses", "refuses", "widens", "harmless"} <= set(+tally)


def test_the_pairs_have_each_key_and_type_that_the_node_knows(tmp_path):
    def known(file, pattern="unknown key; expected one of ([^\n]*)"):
        return set(re.findall(pattern, put(node, [file]).json["detail"])[0].split(", "))

    def unknown_key_in(path):
        first, *rest = path.split(".")
        body = {"unknown": 1}
        for name in reversed(rest):
            body = {name: body}
        if first == "view":
            return {"views": {"v": {"sql": "SELECT 1 AS id"} | body}}
        return {"collections": {"c": {"fields": {"x": body}} if first == "field" else body}}

    with serving(tmp_path) as node:
        for path in {name.rpartition(".")[0] for name in pairs.CHOICES} - {""}:
            assert known(unknown_key_in(path)) == pairs.subkeys(path), path
        assert known({"collections": {"c": {"fields": {"x": "unknown"}}}}, "one of ([^;]*);") == set(pairs.VALUES)
        answer = Client(node, ADMIN).send("PUT /admin/declarations", {"yaml": "unknown: 1"})
        assert answer.json["detail"].endswith("expected one of collections, views")
