"""The authority of `init`: what clients make of its certificates, their renewal, and a directory that has none."""

import datetime
import pathlib
import re
import ssl
import struct

import pytest
from cryptography import x509
from harness.manual import blocks
from harness.nodes import ROOT, run
from test_init import get, new_desk
from test_init_rollout import LISTING, Desk

NAME: str = "auto-cluster-sync"
OWN: str = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=own -addext subjectAltName=DNS:a,DNS:shared"
OWN += " -keyout firm/a/node.key -out firm/a/node.pem"
# The files as 0.8.0 wrote them.
WITHOUT_TLS: str = "rm firm/ca.* firm/*/*.pem firm/*/node.key"
WITHOUT_TLS += "; sed -i 's/ tls:/ # tls:/; /allow_clear/d' firm/*/config.yaml"
YEAR: datetime.timedelta = datetime.timedelta(days=365)


def certificate(desk: Desk, path: str) -> x509.Certificate:
    return x509.load_pem_x509_certificate((desk.folder / path).read_bytes())


def names(desk: Desk, host: str) -> set[str]:
    """Those beyond loopback, of a certificate that the directory's authority vouches for."""
    desk.type(f"cmp firm/ca.pem firm/{host}/ca.pem")
    desk.type(f"openssl verify -x509_strict -purpose sslserver -attime 1 -CAfile firm/ca.pem firm/{host}/node.pem")
    extensions = certificate(desk, f"firm/{host}/node.pem").extensions
    found = {str(name.value) for name in extensions.get_extension_for_class(x509.SubjectAlternativeName).value}
    assert found > {"localhost", "127.0.0.1", "::1"}
    return found - {"localhost", "127.0.0.1", "::1"}


def changes(desk: Desk, command: str) -> tuple[list[str], str]:
    """The files that a command writes, and its output."""
    before = set(desk.type(LISTING).splitlines())
    output = desk.type(command)
    return sorted(line.split()[1] for line in set(desk.type(LISTING).splitlines()) - before), output


def test_a_file_beside_the_directory_is_not_taken_for_that_of_a_host(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    (desk.folder / "collections.yaml").write_text("collections: {sales: {fields: {total: integer}}}")
    desk.type(f"{NAME} init firm --hosts a,b --from collections.yaml")
    desk.type(f"sed -i s/total/sum/ collections.yaml; {NAME} init firm --hosts c")
    desk.type("cmp firm/a/collections.yaml firm/c/collections.yaml")


def test_each_host_gets_a_certificate_for_its_own_names_and_none_the_authoritys_key(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    long = "Till_1." + "x" * 63 + ".example."
    desk.type(f"{NAME} init firm --hub 2001:db8::1 --hosts 192.0.2.7,{long}; {NAME} init firm --hosts east")
    assert names(desk, "2001:db8::1") == {"2001:db8::1", "10.79.46.1"}
    assert names(desk, "192.0.2.7") == {"192.0.2.7", "10.79.46.2"}
    assert names(desk, long) == {long.lower().rstrip("."), "10.79.46.3"}
    assert names(desk, "east") == {"east", "10.79.46.4"}
    assert len(set(desk.type("sha256sum firm/ca.key firm/*/node.key | cut -c -64").split())) == 5
    assert desk.type('grep -rlF -e "$(sed -n 2p firm/ca.key | cut -c 49-)" firm') == "firm/ca.key\n"
    assert desk.type("find firm -perm /077") == ""
    assert certificate(desk, "firm/east/node.pem").not_valid_after_utc > datetime.datetime.now(datetime.UTC) + 5 * YEAR
    desk.type("openssl verify -purpose sslclient -CAfile firm/ca.pem firm/east/node.pem", status=2)
    assert set(desk.type("grep -ho 'allow_.*]' firm/*/config.yaml").splitlines()) == {"allow_clear: [10.79.46.0/24]"}
    assert changes(desk, f"{NAME} init firm")[0] == []


@pytest.mark.isolated("net")
def test_curl_node_and_strict_python_trust_a_host_by_its_authority_alone() -> None:
    with new_desk() as desk:
        desk.follow(f"{NAME} init shop --hosts 127.0.0.1")
        token = desk.type("cat shop/127.0.0.1/tokens").strip()
        strict = ssl.create_default_context(cafile=desk.folder / "shop/ca.pem")
        strict.verify_flags |= ssl.VERIFY_X509_STRICT
        for host in "localhost", "127.0.0.1":
            assert get(host, "/todos", token, trust=strict) == []
        assert get("localhost", "/todos", token) == []
        [curl] = blocks("deploy.md", "TLS")
        assert desk.type(re.sub(r"\ba\b", "127.0.0.1", curl).replace("curl ", "curl --fail ")) == "[]\n"
        fetch = "fetch('https://127.0.0.1:8080/health/live').then(answer => console.log(answer.status))"
        assert desk.type(f'NODE_EXTRA_CA_CERTS=shop/ca.pem node -e "{fetch}"') == "200\n"
        desk.type(f"{NAME} init other --hosts a; curl --cacert other/ca.pem https://127.0.0.1:8080/", status=60)


def test_a_renewal_changes_only_what_is_due_and_clients_keep_their_authority(tmp_path: pathlib.Path) -> None:
    def init_after(years: float) -> tuple[list[str], str]:
        (tmp_path / "offset").write_bytes(struct.pack("q", int(years * YEAR.total_seconds() * 1_000)))
        return changes(desk, f"LD_PRELOAD=$PWD/clock.so CLOCK_OFFSET_FILE=offset {NAME} init firm")

    desk = Desk(tmp_path)
    run("cc", "-shared", "-fPIC", "-o", tmp_path / "clock.so", ROOT / "Tests/ProcessTests/Shims/clock.c", "-ldl")
    desk.type(f"{NAME} init firm --hosts a,b; cp firm/ca.pem first.pem")
    assert init_after(0.5)[0] == []
    changed, output = init_after(6)
    assert changed == ["firm/a/node.pem", "firm/b/node.pem"] and output.splitlines()[-1] == "firm/install"
    assert certificate(desk, "firm/a/node.pem").not_valid_after_utc > datetime.datetime.now(datetime.UTC) + 10 * YEAR
    assert "firm/ca.pem" in init_after(25)[0]
    desk.type("openssl verify -x509_strict -CAfile first.pem firm/a/node.pem")

    desk.type("sed -i 's/^  http:/&\\n    hosts: [shop.example, 192.168.1.5]/' firm/b/config.yaml")
    assert changes(desk, f"{NAME} init firm")[0] == ["firm/b/node.pem"]
    assert names(desk, "b") == {"b", "shop.example", "192.168.1.5"}


def test_no_slip_replaces_the_authority_but_the_manuals_commands_do(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    desk.type(f"{NAME} init firm --hosts a,b; cp firm/ca.pem first.pem; mv firm/ca.key .")
    assert changes(desk, f"{NAME} init firm")[0] == []
    for fault in "true", "cp firm/a/node.key firm/ca.key":
        listing = desk.type(f"{fault}; {LISTING}")
        assert "firm/ca.key" in desk.type(f"{NAME} init firm --hosts c", status=1)
        assert desk.type(LISTING) == listing
    desk.type(f"mv ca.key firm; rm firm/ca.pem; {NAME} init firm --hosts c")
    desk.type("openssl verify -CAfile first.pem firm/c/node.pem")

    assert "new authority" in desk.type(blocks("deploy.md", "A new authority")[0].replace("shop", "firm"))
    assert names(desk, "a") == {"a"}
    desk.type("openssl verify -CAfile both.pem firm/a/node.pem")
    desk.type("openssl verify -CAfile former.pem firm/a/node.pem", status=2)


def test_a_certificate_of_the_operator_stays_and_is_copied_only_to_a_host_that_it_names(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    desk.type(f"{NAME} init firm --hosts a,b; {OWN}")
    assert changes(desk, f"{NAME} init firm")[0] == ["firm/prometheus.yml"]
    assert "are copies" in desk.type(f"{NAME} init firm --hosts shared; cmp firm/a/node.key firm/shared/node.key")
    assert "are copies" not in desk.type(f"{NAME} init firm --hosts c; ! cmp firm/a/node.key firm/c/node.key")
    assert names(desk, "c") == {"c"}


def test_a_directory_without_tls_gets_it_and_keeps_its_secrets_and_edits(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    desk.type(f"{NAME} init firm --hub office --hosts a,b,c; cp -a firm new; {WITHOUT_TLS}")
    desk.type("sed -i '/# tls:/d; s/port: 8080/port: ${PORT}/' firm/a/config.yaml")
    desk.type("sed -i 's/^  http:/&\\n    allow_clear: true/' firm/b/config.yaml")
    desk.type("cp -a firm flow; sed -i '/^  http:/,/# tls/c\\  http: {tokens_file: tokens}' flow/c/config.yaml")
    assert "tls: {cert: node.pem, key: node.key}" in desk.type(f"{NAME} init flow", status=1)
    assert desk.type("find flow -name '*.pem' -o -name '*.new'") == ""

    changed, output = changes(desk, f"{NAME} init firm")
    expected = {"ca.key", "ca.pem", "config.yaml", "node.key", "node.pem", "prometheus.yml"}
    assert {path.rpartition("/")[2] for path in changed} == expected
    assert all(text in output for text in ["https", "firm/ca.pem", "allow_clear: [10.79.46.0/24, "])
    assert output.splitlines()[-1] == f"firm/install {NAME}_*.deb"
    desk.type("cmp new/office/config.yaml firm/office/config.yaml; grep -F '${PORT}' firm/a/config.yaml")
    for host in "abc":
        desk.type(f"PORT=8080 {NAME} check-config --upgrade firm/{host}/config.yaml")
        assert host in names(desk, host)
    assert desk.type("grep allow_clear firm/b/config.yaml").split() == ["allow_clear:", "true"]
    assert changes(desk, f"{NAME} init firm")[0] == []


def test_a_further_host_of_a_directory_without_tls_has_it(tmp_path: pathlib.Path) -> None:
    desk = Desk(tmp_path)
    desk.type(f"{NAME} init firm --hosts a,b; {WITHOUT_TLS}; {NAME} init firm --hosts c")
    assert names(desk, "c") == {"c"}
    desk.type(f"{NAME} check-config --upgrade firm/c/config.yaml")
    assert "allow_clear" in desk.type(f"{NAME} check-config --upgrade firm/a/config.yaml", status=1)
