"""What a node costs a site's disk, in counts that do not depend on the machine's speed."""

import pathlib
import time

from harness.nodes import ROOT, Node, eventually, executable, run, start_cluster

COLLECTIONS: dict[str, object] = {"sales": {"fields": {"item": "string"}}}
SALE_COUNT: int = 6


def bytes_read(node: Node) -> int:
    assert node.process
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split()[1])


def test_a_sale_while_cut_off_takes_one_sync_and_is_counted_after_a_kill(tmp_path: pathlib.Path) -> None:
    library, syncs = tmp_path / "syncs.so", tmp_path / "syncs"
    run("cc", "-shared", "-fPIC", "-O1", "-o", library, ROOT / "Tests/ProcessTests/Shims/syncs.c")
    with Node(tmp_path, "till") as till, Node(tmp_path, "office") as office:
        till.environment = {"LD_PRELOAD": str(library), "SYNC_LOG": str(syncs)}
        for node in [till, office]:
            node.settings["collections"] = COLLECTIONS
        start_cluster([till, office], executable())
        office.kill()
        eventually("the till is cut off", lambda: "cut_off" in till.info())
        note = pathlib.Path(f"{till.database}.unshared")

        def sell(number: int) -> int:
            before = syncs.stat().st_size
            till.ask("POST", "/api/sales", {"item": "tea"})
            eventually("the sale is noted", lambda: note.exists() and note.read_text().split()[2] == str(number))
            return syncs.stat().st_size - before

        # The first sale also makes the note, and the till saves the office's absence at about that time.
        counts = [sell(number) for number in range(1, SALE_COUNT + 1)]
        assert counts[-3:] == [1, 1, 1], counts
        till.kill()
        till.start_ready()
        eventually("the count is back", lambda: till.info().get("cut_off", {}).get("unshared_writes") == SALE_COUNT)


def test_an_idle_node_reads_its_file_only_after_the_start(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "till") as till:
        till.settings["collections"] = COLLECTIONS
        till.start_ready()
        sale = {"method": "POST", "url": "/api/sales", "body": {"item": "tea" * 100}}
        for _ in range(3):
            till.ask("POST", "/api/_batch", {"requests": [sale] * 1_000})
        till.stop()
        size = till.database.stat().st_size
        till.start_ready()
        eventually("the file is verified", lambda: bytes_read(till) > 3 * size)

        def rests() -> bool:
            before = bytes_read(till)
            time.sleep(15)
            return bytes_read(till) - before < size / 20

        eventually("the node reads next to nothing for 15 s", rests)
