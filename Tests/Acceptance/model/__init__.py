"""The model of test_model.py. It follows the manual, and knows nothing of the source.

ideal.py is one node. Nodes that reach each other must answer exactly as the ideal node with their writes. When nodes
meet again, merging.py says what they may show, and names a row of differences.md for each exception.
invariants.py says what no user can do, and knows neither of the two. It alone judges unequal.py, whose collections
differ between the nodes.
ledger.py says that no acknowledged value goes without a trace, and knows neither of the two. It judges all collections,
and it alone judges the merges of products.py, whose collection has no `history`.
consent.py runs the commands that refuse without `--force`. declarations.py changes `ttl`, `history` and fields.
transfers.py has callers who may write more than they read. changes.py keeps copies through `GET /api/_changes`.
repeats.py has requests with an `Idempotency-Key`, which count at their first execution, and `Sync-Token: latest`.
migrations.py has the command `migrate`.
rights.py says which records a caller reaches. entries.py has the records whose ids the node chooses.

A new verb is a function in writes.py, reads.py, history.py or admin.py. Its turn has a node, a caller and a key:

    @step("POST /api/{name}/{id}/like")
    def like(turn: Turn) -> None:
        turn.send(f"POST {turn.path}/like", expect=200 if turn.visible else 404)
        turn.wrote(Change(add=1))

An expected error ends the step as refused. After each step the nodes are compared with the ideal one.
A new kind of past is a function in pasts.py. A new row of differences.md needs a history in scripts.py.
"""
