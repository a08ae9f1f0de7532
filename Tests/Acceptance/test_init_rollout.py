"""The directory's own `install`, new keys, and the files of an earlier release. Each host's `install` is a stand-in,
which notes its call and keeps a copy of `wg0.conf`. test_sites.py runs the real ones.
"""

import base64
import os
import pathlib
import re
import subprocess

import pytest
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from harness.manual import blocks
from harness.nodes import PATIENCE_SECONDS, executable

HOSTS = ["office", "a", "b", "c"]
INSTALL = """
host=$(basename "$(dirname "$0")")
[ ! -e "$DESK/$host.off" ] || exit 255
[ ! -e "$DESK/$host.broken" ] || exit 1
echo "$host" "$@" >>"$DESK/calls"
[ ! -e "$host/wg0.conf" ] || cp "$host/wg0.conf" "$DESK/steps/$(wc -l <"$DESK/calls")"
"""
LISTING = "find firm -type f -exec sha256sum {} + | sort"


class Desk:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        for name in "bin", "steps":
            (folder / name).mkdir()
        (folder / "bin/auto-cluster-sync").symlink_to(executable())
        (folder / "bin/sleep").symlink_to("/bin/true")
        (folder / "calls").touch()

    def type(self, line: str, status: int = 0) -> str:
        environment = {"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "DESK": str(self.folder)}
        result = subprocess.run(
            ["bash", "-ec", line], cwd=self.folder, env=environment, text=True, timeout=PATIENCE_SECONDS,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )
        assert result.returncode == status, f"{line}: {result.stdout}"
        return result.stdout

    def roll_out(self, arguments: str = "", status: int = 0) -> tuple[list[str], str]:
        """The calls that have succeeded, and the output."""
        for script in self.folder.glob("firm/*/install"):
            script.write_text(INSTALL)
        count = len(self.calls())
        output = self.type(f"firm/install {arguments}", status)
        return self.calls()[count:], output

    def calls(self) -> list[str]:
        return (self.folder / "calls").read_text().splitlines()

    def tunnel(self, host: str) -> str:
        return (self.folder / "firm" / host / "wg0.conf").read_text()


@pytest.fixture
def desk(tmp_path: pathlib.Path) -> Desk:
    desk = Desk(tmp_path)
    desk.type("auto-cluster-sync init firm --hub office --hosts a+b,c")
    return desk


def public_key(tunnel: str) -> str:
    [key] = re.findall(r"(?m)^PrivateKey = (\S+)$", tunnel)
    public = X25519PrivateKey.from_private_bytes(base64.b64decode(key)).public_key()
    return base64.b64encode(public.public_bytes(Encoding.Raw, PublicFormat.Raw)).decode()


def test_the_scripts_pass_shellcheck_and_the_tunnels_have_no_hooks(desk: Desk) -> None:
    desk.type("shellcheck firm/install firm/a/{install,start,tunnel}")
    for host in HOSTS:
        assert "\nMTU = 1280\n" in desk.tunnel(host) and not re.search("(Pre|Post)(Up|Down)", desk.tunnel(host))


def test_it_names_the_hosts_that_are_off_and_stops_at_one_that_fails(desk: Desk) -> None:
    desk.type("touch 'new one.deb' a.off c.off")
    calls, output = desk.roll_out("'new one.deb'", status=3)
    assert calls == [f"{host} {desk.folder}/new one.deb" for host in ["office", "b"]]
    assert "Could not reach: a c." in output
    desk.type("rm c.off; touch b.broken")
    calls, output = desk.roll_out(status=1)
    assert calls == ["office"] and "stopped at b. Could not reach: a." in output
    desk.type("rm a.off b.broken; sed -i '/ # b$/d' firm/office/wg0.conf")
    calls, output = desk.roll_out()
    assert calls == ["office", "a", "c"] and "b: left out" in output
    for arguments, cause in [("*.rpm", "no file"), ("calls calls", "one package"), ("--here", "no file")]:
        calls, output = desk.roll_out(arguments, status=1)
        assert calls == [] and cause in output


def test_it_passes_force_on(desk: Desk) -> None:
    desk.type("touch new.deb")
    for arguments in ["--force new.deb", "new.deb --force"]:
        assert desk.roll_out(arguments)[0] == [f"{host} --force {desk.folder}/new.deb" for host in HOSTS]


def test_a_cluster_without_a_hub_has_it_too(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    desk.type("auto-cluster-sync init firm --hosts a,b,c; touch b.off")
    assert desk.roll_out(status=3)[0] == ["a", "c"]
    assert "no hub" in desk.type("auto-cluster-sync init firm --renew a", status=1)


@pytest.mark.parametrize("renewed", ["office", "a", "office,a,b,c"])
@pytest.mark.parametrize("absent", ["office", "a", "b"])
def test_no_step_of_a_renewal_cuts_a_host_off(desk: Desk, renewed: str, absent: str) -> None:
    installed = {host: desk.tunnel(host) for host in HOSTS}
    former = [public_key(installed[host]) for host in renewed.split(",")]
    desk.type(f"auto-cluster-sync init firm --renew {renewed}")
    listing = desk.type(LISTING)
    desk.type(f"auto-cluster-sync init firm --renew {renewed}")
    assert desk.type(LISTING) == listing
    desk.type(f"touch {absent}.off")
    assert "former keys still count" in desk.roll_out(status=3)[1]
    desk.type(f"rm {absent}.off")
    desk.roll_out()
    for number, host in enumerate(desk.calls(), 1):
        installed[host] = (desk.folder / "steps" / str(number)).read_text()
        for one, other in [("office", "a"), ("office", "b"), ("office", "c"), ("a", "b")]:
            assert public_key(installed[one]) in installed[other] and public_key(installed[other]) in installed[one]
    assert installed == {host: desk.tunnel(host) for host in HOSTS}
    assert not any(text in tunnel for text in [*former, "# next"] for tunnel in installed.values())
    assert desk.type("find firm -name 'wg0.conf*' -perm /077") == ""


def test_a_renewal_takes_a_new_site_along_and_leaves_a_locked_out_one_behind(desk: Desk) -> None:
    desk.type("sed -i '/ # b$/d' firm/office/wg0.conf; auto-cluster-sync init firm --renew office,a")
    desk.type("auto-cluster-sync init firm --hosts a+d")
    desk.roll_out()
    assert all(public_key(desk.tunnel("office")) in desk.tunnel(host) for host in "acd")
    assert public_key(desk.tunnel("a")) in desk.tunnel("d") and " # b\n" not in desk.tunnel("office")
    listing = desk.type(LISTING)
    for arguments, status, cause in [
        ("firm --renew c,b", 1, "no site 'b'"), ("firm --renew ''", 1, "no site"), ("new --renew a", 1, "no cluster"),
        ("firm --renew a --hosts e", 2, "--hosts"),
    ]:
        assert cause in desk.type(f"auto-cluster-sync init {arguments}", status)
        assert desk.type(LISTING) == listing


def test_the_next_key_gets_the_operators_lines_too_and_a_leftover_draft_is_no_obstacle(desk: Desk) -> None:
    own = r"Endpoint = 192.0.2.1:443\nPresharedKey = secret"
    desk.type(f"sed -i 's/^# Endpoint = office.*/{own}/' firm/a/wg0.conf; touch firm/a/wg0.conf.new")
    before = desk.tunnel("a").splitlines()
    desk.type("auto-cluster-sync init firm --renew office")
    added = [line.removesuffix(" # next # office") for line in desk.tunnel("a").splitlines()[len(before) :]]
    assert added[2:] == ["Endpoint = 192.0.2.1:443", "PresharedKey = secret", "PersistentKeepalive = 25"]
    desk.roll_out()
    assert [line for line in desk.tunnel("a").splitlines() if line not in before] == [f"{added[1]} # office"]


def test_the_manual_adds_the_first_role_and_a_further_one(desk: Desk) -> None:
    *commands, _ = blocks("sites.md", "Upgrades, tokens and roles")[1].splitlines()
    for role in "cashier", "buyer":
        desk.type("\n".join(commands).replace("cashier", role))
    for host in HOSTS:
        desk.type(f"auto-cluster-sync check-config firm/{host}/config.yaml")
        assert desk.type(f"grep -o '^    roles:\\|[a-z]*[.]tokens' firm/{host}/config.yaml").split() == [
            "roles:", "buyer.tokens", "cashier.tokens",
        ]


def as_of_0_7_0(tunnel: str) -> str:
    hooks = ["PostUp = echo 1 >/proc/sys/net/ipv4/conf/%i/forwarding\n"] if "Role = hub" in tunnel else []
    for key, endpoint, name in re.findall(r"PublicKey = (\S+) .*\n# Endpoint = (\S+) # (\S+)", tunnel):
        dial = f"WG_ENDPOINT_RESOLUTION_RETRIES=0 wg set %i peer {key} endpoint {endpoint}"
        hooks.append(f"PostUp = (while wg show %i && ! {dial}; do sleep 5; done) >/dev/null 2>&1 & # {name}\n")
    return re.sub(r"(?m)^(# |MTU).*\n", "", tunnel).replace("[Peer]", "".join(hooks) + "[Peer]", 1)


def test_init_brings_the_folders_of_a_release_up_to_date(desk: Desk) -> None:
    listing = desk.type(LISTING)
    assert "up to date" in desk.type("auto-cluster-sync init firm")
    for host in HOSTS:
        (desk.folder / "firm" / host / "wg0.conf").write_text(as_of_0_7_0(desk.tunnel(host)))
    desk.type("rm firm/install firm/*/tunnel; sed -i /^hub=/d firm/*/install; cp -a firm edited")
    assert desk.type("auto-cluster-sync init firm").splitlines()[-1] == "firm/install auto-cluster-sync_*.deb"
    assert desk.type(LISTING) == listing
    assert desk.type("find firm -perm /077 -o -name install ! -perm 700") == ""

    # The operator's edits stay, and count.
    desk.type("sed -i '/^Address/a MTU = 1200' edited/a/wg0.conf; sed -i s/8080/8088/ edited/a/config.yaml")
    desk.type("auto-cluster-sync init edited; sed -i /Ports.=/d edited/b/wg0.conf; auto-cluster-sync init edited")
    found = desk.type("grep -h 'MTU =\\|Ports =' edited/[ab]/wg0.conf").splitlines()
    assert found == ["MTU = 1200", "# Ports = 7946, 7947, 8088", "MTU = 1280"]
