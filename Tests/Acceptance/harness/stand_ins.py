"""The system's folders of a host, for its `install`. Shell scripts stand in for some of its programs."""

import os
import pathlib
import shutil

NAME: str = "auto-cluster-sync"


def write_scripts(folder: pathlib.Path, scripts: dict[str, str]) -> None:
    for name, text in scripts.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)


def make_system(root: pathlib.Path, stand_ins: dict[str, str], hosts: str) -> str:
    """Fills `root`, and returns the commands that mount its folders over this machine's. Run those only in a mount
    namespace of the test. `hosts` is the text of /etc/hosts."""
    for name in "real", "bin", "etc/systemd/system", f"etc/{NAME}", "var/cache", "var/lib", "var/tmp":
        (root / name).mkdir(parents=True)
    for program in pathlib.Path("/usr/bin").iterdir():
        if program.name not in stand_ins:
            target = os.readlink(program) if program.is_symlink() else root / "real" / program.name
            os.symlink(os.path.normpath(os.path.join("/usr/bin", target)), root / "bin" / program.name)
    write_scripts(root / "bin", stand_ins)
    shutil.copytree("/etc/alternatives", root / "etc/alternatives", symlinks=True)
    shutil.copy("/etc/ld.so.cache", root / "etc")
    for name, text in {"passwd": f"{NAME}:x:0:0::/:", "group": f"{NAME}:x:0:", "hosts": hosts}.items():
        (root / "etc" / name).write_text(text + "\n")
    own = [f"{root}/{name} /{name}" for name in ["var/cache", "var/lib", "var/tmp", "etc"]]
    return "; ".join(f"mount --bind {pair}" for pair in [f"/usr/bin {root}/real", *own, f"{root}/bin /usr/bin"])
