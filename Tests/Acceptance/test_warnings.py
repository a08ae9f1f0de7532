"""A node has one list of warnings. /health/info, `status` and the metrics show it, on the node and on its peers."""

import json
import pathlib
import re
import signal

import pytest
from harness.checks import Stage
from harness.clients import cluster
from harness.live_page import LivePage
from harness.nodes import (
    ROOT,
    Endpoint,
    Node,
    await_settled,
    eventually,
    executable,
    free_port,
    run,
    start_cluster,
)
from harness.provocations import (
    PROVOCATIONS,
    await_shown,
    await_well,
    member,
    metric_kinds,
    new_node,
    office_and_till,
    provoke,
    reload,
    status,
    warnings,
    without_numbers,
)
from test_init import new_desk

HOSTS: list[str] = [f"127.0.0.{number}" for number in range(1, 4)]
# These need hosts of their own, a node without peers, or a long wait.
PROVOKED_ELSEWHERE: dict[str, str] = {
    "other_key": "this file",
    "link": "test_links.py",
    "hub": "test_hub.py",
    "unconfirmed_time": "test_clocks.py",
    "waiting_edits": "test_no_room.py",
    "dial_out_only": "AddressTests.swift",
    "unreachable": "AddressTests.swift",
    "certificate": "this file",
    "login_keys": "this file",
    "long_link": "WarningTests.swift",
}


@pytest.mark.isolated("net")
def test_the_main_kinds_show_until_their_causes_end(tmp_path: pathlib.Path) -> None:
    names = "full_disk bad_file wrong_clock lost_backup_folder crashes own_declarations old_backup role_of_the_office"
    with office_and_till(tmp_path) as sites:
        provoke(sites, names.split(), await_shown)


@pytest.mark.isolated("net")
def test_a_copy_and_findings_in_the_data_are_announced(tmp_path: pathlib.Path) -> None:
    with office_and_till(tmp_path) as sites:
        provoke(sites, ["unique_index", "flipped_bits", "running_copy"], await_shown)


@pytest.mark.extended
@pytest.mark.isolated("net")
def test_each_kind_shows_everywhere_and_on_the_page(tmp_path: pathlib.Path) -> None:
    with office_and_till(tmp_path, "zmq") as sites, Stage(None) as stage:
        pages = {node.name: LivePage(stage, node) for node in [sites.office, sites.till]}

        def await_on_page(node: Node, kinds: list[str], of: Node | None) -> None:
            def are_shown() -> bool:
                found = [each for each in warnings(node, of) or [] if each["kind"] in kinds]
                shown = pages[node.name].health().get((of or node).name, {}).get("warnings", [])
                texts = {without_numbers(each["message"]) for each in found}
                return {each["kind"] for each in found} == set(kinds) and texts <= set(map(without_numbers, shown))

            if kinds:
                eventually(f"the page of {node.name} shows {kinds}", are_shown, pause=0.2)

        provoke(sites, list(PROVOCATIONS), await_shown, await_on_page)


@pytest.mark.isolated("net")
def test_the_office_names_a_till_with_a_full_disk_with_the_profile_wan(tmp_path: pathlib.Path) -> None:
    with office_and_till(tmp_path, "zmq", "wan") as sites:
        with PROVOCATIONS["full_disk"].cause(sites):
            await_shown(sites.office, ["cannot_store"], of=sites.till)
            assert sites.till.request("POST", "/api/notes", {})[0] == 507
            assert sites.till.ask("GET", "/health/ready")["cannot_store"] is True
            assert "The node till takes no writes" in status(sites.office)
        await_well([sites.office, sites.till])


def test_each_kind_is_provoked_and_in_the_manual() -> None:
    with cluster(1, {}) as [node]:
        kinds = re.findall(r'^acs_warning{kind="(\w+)"}', node.metrics(), re.MULTILINE)
    provoked = {kind for each in PROVOCATIONS.values() for kind in each.announced + each.local + each.of_office}
    assert set(kinds) == provoked | set(PROVOKED_ELSEWHERE)
    manual = (ROOT / "docs/troubleshooting.md").read_text()
    assert [kind for kind in kinds if f"`{kind}`" not in manual] == []


def test_a_member_that_does_not_answer_is_not_well() -> None:
    with cluster(3, {}) as [office, well, troubled]:
        reload(troubled, "a-secret: in a bad file")
        await_shown(office, ["reload"], of=troubled)
        assert "secret" not in json.dumps(office.info()) and warnings(office, of=well) == []
        assert member(office, well.name)["version"] == office.info()["version"]
        assert office.info()["version"] in run(executable(), "--version")
        for node in [well, troubled]:
            node.process.send_signal(signal.SIGSTOP)
        await_shown(office, ["member_down", "cut_off"])
        assert warnings(office, of=well) is None and metric_kinds(office, of=well) == {"unknown"}
        assert f"The warnings of {well.name} are unknown." in status(office)
        await_shown(office, ["reload"], of=troubled)
        assert f"{troubled.name} last reported that it has failed to reload" in status(office)


def test_a_replica_is_unknown_until_it_is_gone_for_good() -> None:
    with cluster(3, {}) as [office, north, till]:
        till.stop()
        office.stop()
        office.start_ready()
        assert member(office, till.name) == {} or member(office, till.name)["status"] == "left"
        eventually("the absent replica is unknown", lambda: metric_kinds(office, of=till) == {"unknown"})
        assert metric_kinds(office, of=office) == set()
        eventually("north is back", lambda: warnings(office, of=north) is not None)
        run(executable(), "evict", till.name, "--url", office.url)
        eventually("its series end", lambda: not metric_kinds(office, of=till) | metric_kinds(north, of=till))


def test_a_heartbeat_counts_as_contact_with_the_profile_wan(tmp_path: pathlib.Path) -> None:
    with new_node(tmp_path, "office", "udp", "wan") as office, new_node(tmp_path, "till", "udp", "wan") as till:
        start_cluster([office, till], executable())
        probes, seen = office.total("acs_membership_probes_total"), set()

        def has_more_contacts_than_probes() -> bool:
            till.add("A sale")
            seen.add(member(office, till.name).get("last_seen", "")[:19])
            return len(seen) > office.total("acs_membership_probes_total") - probes + 3

        eventually("the last contact moves", has_more_contacts_than_probes, pause=0.3)


def test_a_certificate_that_ends_soon_is_a_warning_until_it_is_replaced(tmp_path: pathlib.Path) -> None:
    def issue(days: int) -> None:
        options = f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=till -days {days}"
        run("openssl", *options.split(), "-keyout", tmp_path / "key", "-out", tmp_path / "cert")

    with cluster(2, {}) as [office, till]:
        till.stop()
        issue(6)
        till.settings["node"]["http"]["tls"] = {"cert": str(tmp_path / "cert"), "key": str(tmp_path / "key")}
        till.start()
        await_shown(office, ["certificate"], of=till)
        issue(8)
        reload(till)
        eventually("the warning ends", lambda: warnings(office, of=till) == [], pause=0.2)


@pytest.mark.extended
def test_a_minute_without_login_keys_is_a_warning() -> None:
    with cluster(2, {}) as [office, till]:
        till.stop()
        url = f"http://127.0.0.1:{free_port()}/keys"
        till.settings["node"]["http"]["jwt"] = {"jwks_url": url, "issuer": "login", "audience": "till"}
        till.start_ready()
        for seconds in [25, 50]:
            eventually("time passes", lambda least=seconds: till.total("acs_jwks_age_seconds") >= least, pause=1)
            assert "login_keys" not in metric_kinds(till)
        await_shown(office, ["login_keys"], of=till)


def test_a_stranger_learns_that_the_node_lacks_a_majority_or_is_cut_off() -> None:
    ready = {"ready": True, "message": "Node is ready"}
    with cluster(4, {}) as [office, depot, neighbour, till]:
        till.stop()
        till.token = till.settings["node"]["http"]["token"] = "the-token-of-the-operator"
        till.start()
        await_settled([office, depot, neighbour, till])
        stranger = Endpoint(till.port, "stranger")
        assert stranger.request("GET", "/health/info")[0] == 401
        eventually("the till has contact", lambda: stranger.ask("GET", "/health/ready") == ready)
        for lost, flag in [([office, depot], "no_majority"), ([neighbour], "cut_off")]:
            for node in lost:
                node.stop()
            ready[flag] = True
            eventually(f"it tells {flag}", lambda: stranger.ask("GET", "/health/ready") == ready)


def test_only_operators_see_which_role_has_no_token(tmp_path: pathlib.Path) -> None:
    node, tokens = Node(tmp_path, "till"), tmp_path / "tokens"
    tokens.write_text("")
    node.settings["collections"] = {"sales": {"fields": {}, "access": {"read": ["cashier"], "write": ["cashier"]}}}
    node.settings["node"]["http"] |= {
        "token": None,
        "admin_token": "the-token-of-the-operator",
        "roles": {"cashier": {"tokens_file": str(tokens)}},
    }
    admin = Endpoint(node.port, "admin", "the-token-of-the-operator")
    with node.running():
        await_shown(node, ["role_without_tokens"])
        assert "cashier" not in status(node) and "cashier" in json.dumps(admin.ask("GET", "/health/info")["warnings"])
        tokens.write_text("the-token-of-the-cashier")
        reload(node)
        await_well([node])


def test_the_admin_token_reads_the_rates() -> None:
    tokens = {"token": "the-token-of-the-clients", "admin_token": "the-token-of-the-operator"}
    with cluster(1, {}) as [node]:
        node.stop()
        node.settings["node"]["http"] |= tokens
        node.start_ready()
        assert node.request("GET", "/health/rates")[0] == 401
        assert "requests" in Endpoint(node.port, "admin", tokens["admin_token"]).ask("GET", "/health/rates")


@pytest.mark.isolated("net")
def test_a_new_cluster_has_no_warning_and_no_word_of_eviction(transport: str) -> None:
    with new_desk() as desk:

        def command(words: str, host: str) -> str:
            return desk.type(f"auto-cluster-sync {words} --url {host}:8080 --token-file firm/{host}/tokens")

        desk.type(f"auto-cluster-sync init firm --hosts {','.join(HOSTS)} --transport {transport}")
        desk.type("sed -i 's/^cluster:/&\\n  join_timeout: 1/' firm/*/config.yaml")
        desk.type(f"firm/{HOSTS[0]}/start")
        command("probe --wait 60", HOSTS[0])
        texts = [command("status", HOSTS[0])]
        assert f"no contact with {HOSTS[1]}, {HOSTS[2]}" in texts[0]
        for host in HOSTS[1:]:
            desk.type(f"firm/{host}/start")
        for host in HOSTS:
            command("probe --synced --wait 60", host)
            texts.append(command("status", host))

        def is_settled(host: str) -> bool:
            texts.append(command("status", host))
            roster = json.loads(command("status --json", host))["collection"]["roster"]
            return "No warnings." in texts[-1] and roster == HOSTS

        eventually("all are well", lambda: all(map(is_settled, HOSTS)), pause=0.2)
        for text in [*texts, desk.type("cat firm/*/node.log")]:
            assert "evict" not in text and "old database" not in text, text


@pytest.mark.isolated("net")
def test_a_new_host_with_the_old_key_says_so(transport: str) -> None:
    with new_desk() as desk:
        office, till = HOSTS[:2]

        def command(words: str, host: str = office) -> str:
            return desk.type(f"auto-cluster-sync {words} --url {host}:8080 --token-file firm/{host}/admin-tokens")

        desk.type(f"auto-cluster-sync init firm --hosts {office} --transport {transport}")
        desk.type(f"firm/{office}/start; auto-cluster-sync -keygen > new.key")
        command("probe --synced --wait 60")
        [old] = json.loads(command("keys list --json"))["members"][0]["keys"]
        new = command("keys add new.key").split()[3]
        command(f"keys use {new}")
        assert "the folders of 'init'" in command(f"keys remove {old}")
        desk.type(f"auto-cluster-sync init firm --hosts {till}; firm/{till}/start")
        # The till may not listen yet.
        status = f"auto-cluster-sync status --url {till}:8080 --token-file firm/{till}/admin-tokens || true"
        eventually("the till says so", lambda: "may have an old cluster key" in desk.type(status), pause=0.2)
        options = f"--url {till}:8080 --token-file firm/{till}/tokens"
        probe = desk.type(f"auto-cluster-sync probe --wait 0 --synced {options}", status=1)
        assert "cluster key" in probe and "evict" not in probe + command("status", till) + command("status")


def test_nothing_advises_evicting_a_member_that_runs_with_another_key(tmp_path: pathlib.Path, transport: str) -> None:
    key, other = (run(executable(), "-keygen").strip() for _ in range(2))
    with (
        Node(tmp_path, "office", transport, key) as office,
        Node(tmp_path, "north", transport, key) as north,
        Node(tmp_path, "till", transport, key) as till,
    ):
        start_cluster([office, north, till], executable())
        office.add("Open at nine")
        await_settled([office, north, till])
        till.stop()
        till.settings["cluster"] |= {"encrypt_key": other, "join_timeout": 1}
        till.start_ready()
        await_shown(till, ["other_key"])
        await_shown(office, ["link"])
        assert "Another cluster key answers for" in status(office)
        eventually("nobody advises it", lambda: "evict" not in status(till) + status(office), pause=0.2)
        till.stop()
        till.settings["cluster"]["encrypt_key"] = key
        till.start_ready()
        await_well([office, north, till])
