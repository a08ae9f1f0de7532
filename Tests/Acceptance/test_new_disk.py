"""A member with a new disk writes like any other, before it has met its cluster."""

import contextlib
import sqlite3

from harness.clients import Client, cluster
from test_increments import lose_disk

# In the second byte of a stored record. Without notes, a compaction cannot tell whose element an addition has replaced.
HAS_NOTES = 4


def test_an_addition_to_a_set_notes_what_it_has_seen():
    with cluster(2, {"collections": {"lists": {"fields": {"members": "set"}}}}) as nodes:
        for node in nodes:
            node.stop()
        new = nodes[1]
        lose_disk(new)
        new.settings["cluster"]["join_timeout"] = 1
        new.found_alone()
        new.start_ready()
        Client(new).expect(201, "PUT /api/lists/a", {})
        Client(new).expect(200, "PATCH /api/lists/a", {"members": {"$add": ["ben"]}})
        with contextlib.closing(sqlite3.connect(f"file:{new.database}?mode=ro", uri=True)) as database:
            (record,) = database.execute("SELECT bytes FROM acs_records WHERE extern_id = 'lists/a'").fetchone()
        assert record[1] & HAS_NOTES
