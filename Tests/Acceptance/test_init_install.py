"""A host's `install --here`, with the system's folders in memory. Stand-ins replace systemd, WireGuard, nftables, the
knock at the hub, and the commands that need a node. test_sites.py and test_drill.py run the real ones.
"""

import pathlib
import re

import pytest
from harness.nodes import Node, executable, run
from harness.stand_ins import NAME, make_system
from test_init_rollout import Desk

pytestmark = pytest.mark.isolated("net")

TUNNEL: pathlib.Path = pathlib.Path("/etc/wireguard/wg0.conf")
CALLS: pathlib.Path = pathlib.Path("/run/calls")
DATA: str = f"/var/lib/{NAME}"
RESTART: str = f"restart {NAME}\n"
# Files in /run steer them.
STAND_INS: dict[str, str] = {
    "systemctl": f"""
        echo "$*" >>{CALLS}
        case $* in
        "restart wg-quick@wg0") ! grep -q ^DNS {TUNNEL} ;;
        "restart {NAME}-tunnel.service") [ ! -e /run/interrupts ] || kill -HUP $PPID ;;
        "restart {NAME}") [ ! -e /run/breaks ] || touch /run/sick ;;
        esac""",
    NAME: f"""
        case $1 in
        probe) [ ! -e /run/sick ] ;;
        restore) echo "$*" >>{CALLS}; cp "$2" "$3" ;;
        check-config | adopt) ;;
        status) false ;;
        *) exec /run/{NAME} "$@" ;;
        esac""",
    "timeout": "[ -e /run/firewall ] || echo refused",
    "wg": r"printf 'key\t192.0.2.1:51820\n'",
    "nft": "[ ! -e /run/no-filter ]",
    "ip": f'echo "ip $*" >>{CALLS}',
    **dict.fromkeys(["wg-quick", "journalctl", "sleep", "sync"], "true"),
    # Each line of /run/locks is a lock that one call meets. The first install that meets none lacks the lists.
    "apt-get": f"""
        if [ -s /run/locks ]; then
            lock=$(head -n 1 /run/locks); sed -i 1d /run/locks
            [ "$lock" = none ] || {{ echo "E: Could not get lock $lock. It is held by process 7" >&2; exit 100; }}
        fi
        echo "apt-get $1" >>{CALLS}
        if [ "$1" = update ]; then touch /run/lists; else [ -e /run/lists ]; fi""",
    **dict.fromkeys(["dpkg-query", "ssh"], "false"),
}


def make_host(folder: pathlib.Path, options: str = "--hub office --hosts south") -> Desk:
    desk = Desk(folder)
    run("ip", "link", "set", "lo", "up")
    desk.type(f"{NAME} init firm {options}")
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    pathlib.Path("/run", NAME).symlink_to(executable())
    desk.type(make_system(pathlib.Path("/run"), STAND_INS, "192.0.2.1 office alias\n192.0.2.9 other"))
    return desk


def install(desk: Desk, folder: str, options: str = "", status: int = 0) -> str:
    """The output, and the calls of the stand-ins."""
    CALLS.write_text("")
    return desk.type(f"{folder}/install --here {options}", status) + CALLS.read_text()


def test_a_site_takes_no_tunnel_that_would_fail_at_its_next_boot(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path)
    install(desk, "firm/south")
    assert "restart wg-quick" not in install(desk, "firm/south")
    good = TUNNEL.read_text()
    for edit in "s/= office:/= ofice:/", "s/= office:/= other:/", "s/:51820/:5182/", "/^Address/a DNS = 192.0.2.1":
        desk.type(f"cp {TUNNEL} firm/south; sed -i '{edit}' firm/south/wg0.conf")
        assert "has the former again" in install(desk, "firm/south", status=1)
        assert TUNNEL.read_text() == good
    desk.type(f"cp {TUNNEL} firm/south; sed -i 's/= office:/= alias:/' firm/south/wg0.conf")
    output = install(desk, "firm/south")
    assert "restart wg-quick" in output and "rolled back" not in output and "alias" in TUNNEL.read_text()
    desk.type("touch /run/firewall; sed -i s/1280$/1270/ firm/south/wg0.conf")
    assert "cannot be rolled back" in install(desk, "firm/south")


def test_the_hub_takes_its_next_key_but_not_that_of_an_old_copy(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path)
    install(desk, "firm/office")
    desk.type(f"cp -a firm old; {NAME} init firm --renew office; cp -a firm prepared")
    desk.roll_out()
    desk.type("cp prepared/office/install firm/office")
    install(desk, "prepared/office")
    install(desk, "firm/office")
    for copy in "old", "prepared":
        assert "would cut off all sites" in install(desk, f"{copy}/office", status=1)
        assert TUNNEL.read_text() == desk.tunnel("office") and CALLS.read_text() == ""
    TUNNEL.unlink()
    assert "restart wg-quick" in install(desk, "old/office")


def test_a_repetition_does_not_pass_a_node_that_has_not_come_back(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path, "--hosts a,b")
    install(desk, "firm/a")
    desk.type("touch /run/breaks; echo other >firm/a/tokens")
    for _ in range(2):
        assert "not synced again" in install(desk, "firm/a", status=1)
    desk.type("rm /run/sick")
    assert RESTART not in install(desk, "firm/a")
    # This time it was down before.
    desk.type("touch /run/sick")
    install(desk, "firm/a")


def test_a_repetition_makes_the_restart_that_an_interruption_has_prevented(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path)
    for token in "first", "second":
        desk.type(f"touch /run/interrupts; echo {token} >firm/south/tokens")
        assert RESTART not in install(desk, "firm/south", status=130)
        desk.type("rm /run/interrupts")
        assert RESTART in install(desk, "firm/south")
    assert RESTART not in install(desk, "firm/south")


def test_a_new_certificate_needs_only_a_reload_and_a_new_package_one_restart(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path)
    install(desk, "firm/south")
    assert not pathlib.Path(f"/etc/{NAME}/ca.key").exists()
    desk.type(f"rm firm/south/node.pem; {NAME} init firm; touch /run/interrupts")
    install(desk, "firm/south", status=130)
    desk.type(f"rm /run/interrupts; cmp firm/south/node.pem /etc/{NAME}/node.pem")
    output = install(desk, "firm/south")
    assert f"reload {NAME}\n" in output and RESTART not in output
    assert f"reload {NAME}\n" not in install(desk, "firm/south")
    # As the package marks a node that it has left running.
    desk.type(f"rm /run/{NAME}; mkdir -p /run/{NAME}/outdated")
    assert RESTART in install(desk, "firm/south")


def test_a_fault_of_the_filter_shows(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path)
    for ports in "= 8080 9100", "= 8080,", "= 65536", "= ssh", "=8080", "=", r"= 1\n# Ports = 2":
        desk.type(f"rm -rf bad; cp -a firm bad; sed -i 's/^# Ports.*/# Ports {ports}/' bad/south/wg0.conf")
        assert "with commas" in install(desk, "bad/south", status=1) and not TUNNEL.exists()
    desk.type("sed -i 's/8080$/8080,9100 # metrics/' firm/south/wg0.conf")
    desk.type("touch /run/no-filter")
    output = install(desk, "firm/south", status=1)
    assert "the filter does not load" in output and "start wg-quick" not in output and not TUNNEL.exists()
    desk.type("rm /run/no-filter")
    assert "start wg-quick" in install(desk, "firm/south")
    # A boot does not get past the filter either.
    drop_in = desk.type("cat /etc/systemd/system/wg-quick@wg0.service.d/*.conf")
    [check] = re.findall("^ExecStartPre=(.*)", drop_in, re.MULTILINE)
    desk.type(f"touch /run/no-filter; PATH=/usr/bin {check}", status=1)
    # The folder of another release may bring a script that lacks this step.
    desk.type(f"rm /run/no-filter; echo 'exit 1' >/etc/{NAME}/tunnel; PATH=/usr/bin {check}")


def test_an_install_whose_filter_would_not_load_leaves_the_running_tunnel_up(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path)
    install(desk, "firm/south")
    desk.type("touch /run/no-filter; echo other >firm/south/tokens")
    output = install(desk, "firm/south", status=1)
    assert "wg0 down" not in output and "the tunnel stays as it is" in output


def test_install_waits_for_each_lock_of_apt_and_dpkg(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path, "--hosts a,b")
    locks = "/var/lib/dpkg/lock-frontend none /var/lib/apt/lists/lock none /var/cache/apt/archives/lock"
    desk.type(f"touch new.deb; printf '%s\\n' {locks} >/run/locks")
    output = install(desk, "firm/a", "new.deb")
    assert re.findall(r"^apt-get (\w+)", output, re.MULTILINE) == ["install", "update", "install"]
    desk.type("yes /var/lib/dpkg/lock-frontend | head -n 121 >/run/locks")
    output = install(desk, "firm/a", "new.deb", status=1)
    assert "held by process 7" in output and "for 10 minutes" in output


@pytest.mark.parametrize("lost", [f"/var/lib/{NAME}", f"/var/lib/{NAME} /etc/{NAME}"])
def test_only_the_first_installation_of_the_first_host_takes_founder_db(tmp_path: pathlib.Path, lost: str) -> None:
    desk = make_host(tmp_path, "--hosts a,b")
    assert desk.type("ls firm/*/founder.db").split() == ["firm/a/founder.db"]
    desk.type("cp firm/a/founder.db founder.db")
    for source in "founder.db", "firm/a/first.db":
        install(desk, "firm/a")
        desk.type(f"cmp {source} /var/lib/{NAME}/todos.db")
        assert desk.type(f"find firm /etc/{NAME} -name founder.db") == ""
        desk.type(f"rm -r {lost}; mkdir -p /etc/{NAME}")


def leave_database(desk: Desk, cluster: str | None, has_data: bool, source: str | None = None) -> None:
    """The host has only the database of a node that has run there. Without `cluster`, the node stood alone."""
    desk.type(f"rm -rf /etc/{NAME} {DATA}; mkdir /etc/{NAME} {DATA}")
    if source:
        desk.type(f"cp {source} {DATA}/todos.db")
    node = Node(desk.folder, "a")
    node.settings["node"]["database"]["path"] = f"{DATA}/todos.db"
    node.settings["collections"] = {"notes": {"fields": {}}}
    if cluster:
        node.settings["cluster"] |= {"name": cluster, "seeds": [node.address], "bootstrap": True}
    else:
        del node.settings["cluster"], node.settings["node"]["transport"]
    with node.running():
        if has_data:
            node.ask("PUT", "/api/notes/own", {})


@pytest.mark.parametrize("cluster", [None, "other", "firm"])
def test_the_data_of_a_host_enters_the_cluster_only_by_force(tmp_path: pathlib.Path, cluster: str | None) -> None:
    desk = make_host(tmp_path, "--hosts a,b")
    leave_database(desk, cluster, has_data=True)
    desk.type("touch new.deb /run/lists")
    listing = f"find /etc/{NAME} /var/cache {DATA} firm -type f ! -name '*-shm' -exec sha256sum {{}} + | sort"
    before = desk.type(listing)
    output = install(desk, "firm/a", "new.deb", status=1)
    assert "records: 1" in output and "move" in output and "--force" in output
    assert desk.type(listing) == before and CALLS.read_text() == ""
    # This ssh runs its command here.
    desk.type("""printf '#!/bin/sh\\nfor last; do :; done; exec sh -c "$last"' >bin/ssh; chmod +x bin/ssh""")
    assert "records: 1" in desk.type("firm/a/install", status=1)
    desk.type("firm/a/install --force")
    assert '"record_count":1' in desk.type(f"{NAME} check {DATA}/todos.db --json")
    install(desk, "firm/a")


def test_an_empty_host_and_a_member_need_no_force(tmp_path: pathlib.Path) -> None:
    desk = make_host(tmp_path, "--hosts a,b")
    leave_database(desk, None, has_data=False)
    install(desk, "firm/b")
    leave_database(desk, "firm", has_data=True, source="firm/a/founder.db")
    install(desk, "firm/a")
    desk.type(f"rm -r /etc/{NAME}/.installed-* firm/*/first.db")
    install(desk, "firm/a")
    desk.type(f"rm -r /etc/{NAME}/.installed-* {DATA}/*; echo unknown >{DATA}/todos.db")
    assert "cannot be checked" in install(desk, "firm/a", status=1)


def test_a_restore_founds_a_cluster_only_on_request(tmp_path: pathlib.Path) -> None:
    def restore(folder: str, options: str = "") -> str:
        desk.type(f"rm -rf /etc/{NAME} /var/lib/{NAME}; mkdir /etc/{NAME}")
        return install(desk, folder, f"--restore monday.db {options}")

    desk = make_host(tmp_path, "--hosts a,b")
    desk.type("echo monday >monday.db; echo tuesday >tuesday.db")
    assert "needs --restore" in install(desk, "firm/a", "--new-cluster", status=1)
    assert "than first.db" in install(desk, "firm/a", "--restore monday.db --new-cluster", status=1)
    desk.type("rm firm/*/first.db")
    assert "--new-cluster" not in restore("firm/a") + restore("firm/b")
    assert "--new-cluster" in restore("firm/b", "--new-cluster")

    assert "keeps its database" in install(desk, "firm/b", "--restore monday.db --new-cluster")
    assert "backup.md#restoring-a-node" in install(desk, "firm/b", "--restore tuesday.db", status=1)
    for day in "monday", "tuesday":
        desk.type(f"rm -r /var/lib/{NAME}/*")
        assert "--new-cluster" not in install(desk, "firm/b", f"--restore {day}.db")
        assert desk.type(f"cat /var/lib/{NAME}/todos.db") == f"{day}\n"
