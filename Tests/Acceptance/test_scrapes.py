"""What a scrape costs a site's line, and the scrape file of `init`."""

import contextlib
import gzip
import pathlib
import re
import shutil
import socket
from typing import Any

import pytest
import yaml
from harness.nodes import PATIENCE_SECONDS, ROOT, Endpoint, Node, executable, run, start_cluster
from test_init import new_desk

PROMTOOL: str = shutil.which("promtool", path=f"{ROOT}/.build/tools:/usr/bin") or "promtool"
# As Prometheus 2.42 asks.
REQUEST: bytes = (
    b"GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/openmetrics-text;version=1.0.0,"
    b"application/openmetrics-text;version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1\r\n"
    b"Accept-Encoding: gzip\r\nX-Prometheus-Scrape-Timeout-Seconds: 10\r\nConnection: close\r\n\r\n"
)
COLLECTIONS: list[str] = ["turbines", "orders", "readings", "parts", "stock", "people", "checks", "alarms"]


def test_a_scrape_of_a_quiet_site_takes_under_10_kb(tmp_path: pathlib.Path) -> None:
    with contextlib.ExitStack() as ends:
        nodes = [ends.enter_context(Node(tmp_path, f"site-{number}")) for number in range(6)]
        collections = {name: {"fields": {"text": "string"}, "history": "7d"} for name in COLLECTIONS}
        views = {f"all_{name}": {"sql": f"SELECT id, text FROM {name}"} for name in COLLECTIONS[:4]}
        for node in nodes:
            node.settings |= {"collections": collections, "views": views}
        start_cluster(nodes, executable())
        site = nodes[0]
        for name in COLLECTIONS:
            for _ in range(5):
                path = f"/api/{name}/{site.ask('POST', f'/api/{name}', {'text': 'new'})['id']}"
                site.ask("PATCH", path, {"text": "changed"})
                site.ask("GET", path)
                site.ask("GET", f"/api/{name}")
        for name in COLLECTIONS[:4]:
            site.ask("GET", f"/api/all_{name}")
        with socket.create_connection(("127.0.0.1", site.port), PATIENCE_SECONDS) as connection:
            connection.sendall(REQUEST)
            answer = connection.makefile("rb").read()
        print(f"The answer has {len(answer)} bytes")
        # The headers of TCP and WireGuard, for packets of the tunnel's size, and an acknowledgement of each.
        packets = 2 * (len(answer) // 1_228 + 2)
        assert len(REQUEST + answer) + packets * 127 < 10_000
        text = gzip.decompress(answer.partition(b"\r\n\r\n")[2]).decode()
        names = re.compile(r"^(?:# TYPE .*|acs_\S+)", re.MULTILINE)
        assert set(names.findall(text)) == set(names.findall(site.metrics()))
        assert 'http_requests_total{operation="create-orders-record",status="201"} 5' in text
        assert 'http_requests_total{operation="create-orders-record",status="503"} 0' in text
        assert "create-todo" not in text and 'status="404"' not in text


def test_only_a_client_that_accepts_gzip_gets_it(tmp_path: pathlib.Path) -> None:
    with Node(tmp_path, "node").running() as node:
        accepting = ["gzip", "br, GZIP ; q=0.5", "*", "identity;q=0, *"]
        for codings in [*accepting, "", "identity", "br", "gzip;q=0", "*, gzip;q=0.0", ";,;"]:
            _, headers, body = node.exchange("GET", "/metrics", None, {"Accept-Encoding": codings})
            assert headers["Content-Encoding"] == ("gzip" if codings in accepting else None), codings
            text = (gzip.decompress(body) if codings in accepting else body).decode()
            assert text.startswith("# TYPE" if codings in accepting else "# HELP") and text.endswith("\n")
            assert headers["Vary"] == "Accept-Encoding"


def jobs(directory: pathlib.Path) -> dict[str, Any]:
    """By their instances."""
    run(PROMTOOL, "check", "config", directory / "prometheus.yml")
    found = yaml.safe_load((directory / "prometheus.yml").read_text())["scrape_configs"]
    assert {job["static_configs"][0]["labels"]["job"] for job in found} == {f"auto-cluster-sync-{directory.name}"}
    return {job["static_configs"][0]["labels"]["instance"]: job for job in found}


@pytest.mark.isolated("net")
def test_the_scrape_file_opens_the_metrics_of_a_running_node() -> None:
    with new_desk() as desk:
        desk.follow("auto-cluster-sync init one --port 8088")
        [job] = jobs(desk.folder / "one").values()
        assert job["static_configs"][0]["targets"] == ["127.0.0.1:8088"]
        for token, status in (None, 401), (job["authorization"]["credentials"], 200):
            assert Endpoint(8088, "one", token).request("GET", "/metrics")[0] == status


def test_the_scrape_file_follows_the_hosts_their_tokens_and_their_settings(tmp_path: pathlib.Path) -> None:
    def summary() -> dict[str, tuple[str, str]]:
        return {
            host: (job["static_configs"][0]["targets"][0], job["authorization"]["credentials"])
            for host, job in jobs(firm).items()
        }

    def token(host: str) -> str:
        return (firm / host / "tokens").read_text().strip()

    firm = tmp_path / "firm"
    run(executable(), "init", firm, "--hub", "office", "--hosts", "a,b")
    run(executable(), "init", firm, "--hosts", "c")
    hosts = ["office", "a", "b", "c"]
    assert summary() == {host: (f"10.79.46.{number}:8080", token(host)) for number, host in enumerate(hosts, 1)}

    edits = f"""cd {firm}; rm prometheus.yml; sed -i '/ # b$/d' office/wg0.conf
        printf '# Two\\nthe-first-of-two-tokens\\nthe-second-of-two-tokens\\n' >a/tokens
        sed -i 's/port: 8080/port: 8443/' c/config.yaml
        openssl req -x509 -newkey ed25519 -nodes -subj /CN=c -keyout c/node.key -out c/node.pem"""
    run("sh", "-ec", edits)
    run(executable(), "init", firm)
    assert summary() == {
        "office": ("10.79.46.1:8080", token("office")),
        "a": ("10.79.46.2:8080", "the-first-of-two-tokens"),
        "c": ("10.79.46.4:8443", token("c")),
    }
    secure = jobs(firm)["c"]
    assert (secure["scheme"], secure["tls_config"]) == ("https", {"server_name": "c", "ca_file": "c/node.pem"})
    usual = jobs(firm)["a"]
    assert (usual["scheme"], usual["tls_config"]) == ("https", {"server_name": "a", "ca_file": "ca.pem"})

    (firm / "prometheus.yml").write_text("# Mine\n")
    run(executable(), "init", firm, "--hosts", "d")
    assert (firm / "prometheus.yml").read_text() == "# Mine\n"

    run(executable(), "init", tmp_path / "shop", "--hosts", "a.example,2001:db8::1")
    targets = [job["static_configs"][0]["targets"] for job in jobs(tmp_path / "shop").values()]
    assert targets == [["[2001:db8::1]:8080"], ["a.example:8080"]]
