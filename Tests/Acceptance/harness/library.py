"""The first example of docs/swift.md, and the checks of its executable."""

import contextlib
import re
import socket
import subprocess
import time
from pathlib import Path

from .nodes import PATIENCE_SECONDS, ROOT, TETHERED, Failure, keep_logs, require


def block(page: str, beginning: str) -> str:
    """The page's block of Swift that begins so."""
    blocks: list[str] = re.findall(r"^```swift\n(.*?)^```", (ROOT / page).read_text(), re.MULTILINE | re.DOTALL)
    found = [each for each in blocks if each.startswith(beginning)]
    require(found, f"no block has {beginning}")
    return found[0]


def manual_example() -> str:
    return block("docs/swift.md", "import AutoClusterSyncNode")


def check_contents(executable: Path) -> None:
    symbols = subprocess.check_output(["nm", "--defined-only", "--format=just-symbols", executable], text=True)
    modules = {name[: int(length)] for length, name in re.findall(r"^\$s(\d+)(\w+)", symbols, re.MULTILINE)}
    unwanted = {"ArgumentParser", "HummingbirdCore", "NIOHTTP1", "NIOPosix", "NIOSSL", "ACSSimulation", "TransportZMQ"}
    if "AutoClusterSyncNode" not in modules or modules & unwanted:
        raise Failure(f"the example has the modules {sorted(modules)}")
    if "libzmq" in subprocess.check_output(["ldd", executable], text=True):
        raise Failure("the example links libzmq")


def run_cluster(folder: Path, executable: Path) -> None:
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(2)]
        addresses = [f"127.0.0.1:{listener.getsockname()[1]}" for listener in listeners]
    logs = [folder / "first.log", folder / "second.log"]
    wanted = [f'tea from {address}", price: 350' for address in addresses]
    with contextlib.ExitStack() as stack:
        for log, arguments in zip(logs, (addresses, addresses[::-1]), strict=True):
            output = stack.enter_context(log.open("w"))
            keep_logs(log)
            command = [*TETHERED, "stdbuf", "-oL", str(executable), *arguments]
            process = stack.enter_context(subprocess.Popen(command, cwd=folder, stdout=output, stderr=output))
            stack.callback(process.kill)
        end = time.monotonic() + PATIENCE_SECONDS
        while not all(text in log.read_text() for log in logs for text in wanted):
            require(time.monotonic() < end, "a node lacks a product")
            time.sleep(0.05)
