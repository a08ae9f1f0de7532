"""Divides the instructions of a profile among the layers of a node."""
import re
from collections import Counter, defaultdict

from .profile import Function, Profile

# The beginnings of the names of each layer's Swift modules.
MODULES: dict[str, tuple[str, ...]] = {
    "HTTP server": ("NIO", "HTTPTypes", "Hummingbird", "ACSHummingbird", "ACSServer"),
    "Operations": ("ACSOperations",),
    "REST": ("ACSREST", "ACSApp"),
    "APIValues": ("ACSAPIValues",),
    "Node": ("AutoClusterSync", "ACSNodeConfiguration"),
    "Cluster, Membership": ("ACSCluster", "ACSMembership"),
    "Replication": ("ACSReplication", "ACSReplicatedData"),
    "Store": ("ACSStore",),
    "transport": ("Transport", "ACSZMQ", "ACSKeys"),
}
SCHEDULING = "tasks and queues"
SCHEDULERS = re.compile(r"_?dispatch|_*swift_(task|job|run_job|continuation|defaultActor)")
OTHER = "other"
MAX_CALL_DEPTH = 40


def layer(function: Function) -> str | None:
    """`None` for shared code: Swift's runtime, its standard library and the C library."""
    if "libsqlite3" in function.file:
        return "SQLite"
    if "libzmq" in function.file:
        return "transport"
    if function.name.startswith("c_nio_"):
        return "HTTP server"
    if SCHEDULERS.match(function.name):
        return SCHEDULING
    if match := re.match(r"\$s\d+(.*)", function.name):
        return next((name for name, modules in MODULES.items() if match[1].startswith(modules)), None)
    return None


def by_layer(profile: Profile) -> dict[str, float]:
    """Shared code counts for its callers, in proportion to the costs of their calls, as in gprof."""
    totals: dict[str, float] = dict.fromkeys([*MODULES, "SQLite", SCHEDULING], 0)
    pending: dict[Function, float] = dict(profile.own)
    for _ in range(MAX_CALL_DEPTH):
        passed: defaultdict[Function, float] = defaultdict(float)
        for function, count in pending.items():
            if name := layer(function):
                totals[name] += count
            elif total := profile.callers[function].total():
                for caller, cost in profile.callers[function].items():
                    passed[caller] += count * cost / total
        pending = passed
    return {**totals, OTHER: profile.own.total() - sum(totals.values())}


def shared(profile: Profile) -> dict[str, float]:
    """The shared code that `by_layer` has divided, by its kind."""
    kinds = {
        "retain, release": r"[^$]*([rR]etain|[rR]elease|RefCount|isUniquely)",
        "allocation": r"[^$]*([aA]lloc|free|memalign|unlink_chunk)",
        "other runtime": r"[^$]*(swift|Metadata|tryCast|tuple_)",
        "Swift libraries": r"\$",
        "C libraries": "",
    }
    totals: Counter[str] = Counter()
    for function, count in profile.own.items():
        if not layer(function):
            totals[next(kind for kind, pattern in kinds.items() if re.match(pattern, function.name))] += count
    return {kind: totals[kind] for kind in kinds}
