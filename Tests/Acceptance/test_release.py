"""The files of scripts/make-release, and the notices of the release build.

The scripts run in a copy of the project, with stand-ins for the acceptance suite and for the large executable.
"""

import json
import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.extended

ROOT = Path(__file__).resolve().parents[2]
NAME = "auto-cluster-sync"
PROGRAM = r"""
#include <stdio.h>
#include <string.h>
int main(int count, char **words) {
    if (strcmp(words[1], "manual") == 0) fputs(".TH A 1\n", fopen("man/auto-cluster-sync.1", "w"));
    puts("1.2.3");
}
"""
SUITE = '#!/bin/sh\necho "$@" >arguments; cp "$AUTO_CLUSTER_SYNC" tested; ls -A dist >early; exit "${STATUS-0}"\n'


def run(*command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=300, **options).stdout


def write(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


@pytest.fixture
def project(tmp_path):
    """Its build has fetched the packages `linked` and `unused`."""
    for folder in ["configs", "deploy", "docs", "scripts"]:
        shutil.copytree(ROOT / folder, tmp_path / folder)
    for file in ["LICENSE", "README.md"]:
        shutil.copy(ROOT / file, tmp_path)
    write(tmp_path / "scripts/run-tests", SUITE)
    (tmp_path / "scripts/run-tests").chmod(0o755)
    build, package = tmp_path / ".build/linux/release", tmp_path / ".build/checkouts/linked"
    write(package / "LICENSE", "The terms of linked")
    write(package / "a.c", "// This source file is part of linked")
    write(build / "CLinked.build/a.c.d", f"dependencies: {package}/a.c\n")
    write(build / f"{NAME}.product/Objects.LinkFileList", f"{build}/CLinked.build/a.c.o\n")
    state = {"checkoutState": {"version": "4.5.6", "revision": "abc"}}
    fetched = [{"subpath": name, "state": state, "packageRef": {"location": name}} for name in ["linked", "unused"]]
    write(tmp_path / ".build/workspace-state.json", json.dumps({"object": {"dependencies": fetched}}))
    (tmp_path / ".build/release").symlink_to(build)
    run("clang", "-g", "-x", "c", "-", "-o", build / NAME, input=PROGRAM)
    run("clang", "-g", "-x", "c", "-", "-o", build / f"{NAME}-lab", input="int main(void) {}")
    return tmp_path


def release(project, **variables):
    environment = {**os.environ, "AUTO_CLUSTER_SYNC": "", "SOURCE_DATE_EPOCH": "1700000000", **variables}
    run(project / "scripts/make-release", env=environment)
    return {file.name: file.read_bytes() for file in (project / "dist").iterdir()}


def test_a_release_has_the_tested_program_and_is_reproducible(project):
    maintainer = {"DEBFULLNAME": "A & B", "DEBEMAIL": "a@b.example"}
    files, dist = release(project, **maintainer), project / "dist"
    architecture = run("dpkg", "--print-architecture").strip()
    name, package = f"{NAME}-1.2.3-linux-{architecture}", f"{NAME}_1.2.3_{architecture}.deb"
    assert set(files) == {f"{name}.tar.gz", f"{name}-symbols.tar.gz", f"{name}.sha256", package}
    assert run("sha256sum", "--check", f"{name}.sha256", cwd=dist).count("\n") == 3
    with tarfile.open(dist / f"{name}.tar.gz") as archive:
        modes = {member.name.removeprefix(f"{name}/"): member.mode for member in archive}
        documents = dict.fromkeys(["LICENSE", "NOTICES", "reference.yaml"], 0o644)
        assert modes == dict.fromkeys([name, NAME, f"{NAME}-lab"], 0o755) | documents
        assert archive.extractfile(f"{name}/{NAME}").read() == (project / "tested").read_bytes()
        notices = archive.extractfile(f"{name}/NOTICES").read().decode()
    assert "  linked 4.5.6\n" in notices and "The terms of linked" in notices and "unused 4.5.6" not in notices
    assert ".symtab" not in run("readelf", "--sections", project / "tested")
    assert f"{name}/{NAME}.debug" in run("tar", "-tf", dist / f"{name}-symbols.tar.gz")
    assert run("dpkg-deb", "--field", dist / package, "Maintainer") == "A & B <a@b.example>\n"
    assert (project / "arguments").read_text() == "acceptance\n"
    assert release(project, **maintainer) == files
    assert (project / "early").read_text() == "", "no file looks released while the suite runs"


def test_a_failed_suite_releases_nothing(project):
    with pytest.raises(subprocess.CalledProcessError):
        release(project, STATUS="1")
    assert (project / "tested").exists() and not list((project / "dist").iterdir())


@pytest.mark.parametrize(
    ("file", "text", "complaint"),
    [
        (".build/checkouts/linked/LICENSE", None, "linked is linked, and has no licence text"),
        (".build/checkouts/linked/a.c", "int foreign;", "add CLinked and its licence"),
        ("deploy/licenses/icu.txt", "", "icu.txt is missing"),
    ],
    ids=["package", "vendored", "toolchain"],
)
def test_a_part_without_a_licence_releases_nothing(project, capfd, file, text, complaint):
    (project / file).unlink()
    if text is not None:
        write(project / file, text)
    with pytest.raises(subprocess.CalledProcessError):
        release(project)
    assert complaint in capfd.readouterr().err
    assert not list((project / "dist").iterdir())


def test_the_notices_of_the_real_build_have_versions_and_texts():
    head, *rest = run(ROOT / "scripts/make-notices").split(f"\n{'#' * 80}\n")
    parts = dict(zip(rest[::2], rest[1::2], strict=True))
    apache, mit = "END OF TERMS AND CONDITIONS", "Permission is hereby granted"
    for pattern, phrases in {
        r"hummingbird \d": [apache],
        r"swift-nio \d": [apache, "[NOTICE.txt]"],
        r"swift-nio-http2 \d": [mit, "Tatsuhiro Tsujikawa"],
        r"BoringSSL \w{40}, in swift-nio-ssl": [apache, "The OpenSSL Project"],
        r"libyaml ": [mit, "Kirill Simonov"],
        r"llhttp \d+\.\d+\.\d+,": [mit],
        r"Swift runtime .* \d": [apache, "Runtime Library Exception"],
        r"libdispatch .* \d": [apache],
        r"Foundation \d": [apache, "Apple Computer"],
        r"ICU \d": ["UNICODE LICENSE"],
    }.items():
        text = "".join(text for title, text in parts.items() if re.match(pattern, title))
        assert [phrase for phrase in phrases if phrase not in text] == [], pattern
    assert "swift-algorithms" not in head and "swift-crypto" not in head
    for library in ["libc", "libcrypto", "libsodium", "libsqlite3", "libz", "libzmq"]:
        assert re.search(rf"  {library}\.so\.\d+: \S+ \d", head)
