"""What `systemctl reload` tells on a host that has the layout of 0.5.0. Needs root, as test_drill.py does."""

import pytest
from harness.machines import PROJECT, Failure, eventually, run
from test_drill import DATA, ETC, NAME, PACKAGE, RELEASE, on, process_of, set_up_release, three_hosts

pytestmark = [pytest.mark.exhaustive, pytest.mark.isolated("net", "cgroup")]

RELOAD: str = f"systemctl reload {NAME}"


@pytest.fixture
def released() -> str:
    """A fixture, since the first build needs the network."""
    return run(PROJECT / "scripts/build-released", RELEASE).splitlines()[-1]


def test_a_hidden_withdrawal_fails_a_reload_but_no_upgrade_or_start(released: str, control_group: object) -> None:
    with three_hosts(released) as hosts:
        desk = set_up_release(released, hosts, "udp")
        host = hosts[0]
        on(host, f"echo new-token-0123456789 >{ETC}/tokens; chgrp {NAME} {ETC}/tokens; chmod 640 {ETC}/tokens")
        upgrade = f"apt-get install --reinstall -y -o Dpkg::Options::=--force-confold ./{PACKAGE.name}"
        output = on(host, upgrade)
        host.run(f"cmp /proc/{process_of(host)}/exe /usr/bin/{NAME}")
        with pytest.raises(Failure, match="Job for .* failed"):
            on(host, RELOAD)
        assert "hides a changed one" in output
        eventually("the journal has the cause", lambda: f"ignores {ETC}/tokens" in host.run("journalctl -p err"))
        on(host, f"systemctl restart {NAME}")
        eventually("the status has the cause", lambda: f"ignores {ETC}/tokens" in host.run(f"{NAME} status"))

        # A hidden change excuses no other fault.
        on(host, f"cp {ETC}/collections.yaml /root/; : >{ETC}/collections.yaml")
        with pytest.raises(Failure, match="the old one still runs"):
            on(host, upgrade)
        on(host, f"cp /root/collections.yaml {ETC}/; rm {DATA}/tokens; {RELOAD}")
        eventually("the token is withdrawn", lambda: desk.ask(host.name, "/todos")[0] == 401)

        with pytest.raises(Failure, match="collections.yaml is empty"):
            on(
                host,
                f"{NAME} init new --hosts a; : >new/a/collections.yaml; rm new/a/*tokens; new/a/install --here",
                "/root",
            )
