"""Checks the files for Docker, Compose and Kubernetes, without an engine or a cluster: against their schemas, and
whether they fit each other and the program.
"""
import ipaddress, pathlib, re, subprocess, sys, tempfile

import pytest
import yaml
from harness.nodes import ROOT as PROJECT, executable, require, run

pytestmark = pytest.mark.extended

# The programs of scripts/checkers.txt.
CHECKERS = pathlib.Path(sys.executable).parent
# The seconds that a node needs to stop, after its drain.
STOP_SECONDS = 6


def check(claim, holds):
    require(holds, f"not true: {claim}")


def check_node(source, arguments, configurations, secrets):
    """Runs check-config with the files of a container. Both dictionaries have paths in the container as keys."""
    check(f"{source}: the node gets its configuration", arguments[0] == "-config" and arguments[1] in configurations)
    text = configurations[arguments[1]]
    with tempfile.TemporaryDirectory() as directory:
        local = text.replace("/data/", f"{directory}/")
        for number, (path, content) in enumerate(secrets.items()):
            file = pathlib.Path(directory, str(number))
            file.touch(0o600)
            file.write_text(content)
            local = re.sub(re.escape(path) + "$", str(file), local, flags=re.MULTILINE)
        file = pathlib.Path(directory, "config.yaml")
        file.write_text(local)
        result = subprocess.run([executable(), "check-config", file], capture_output=True, text=True)
    check(f"{source}: the configuration is that of a member\n{result.stderr}",
          result.returncode == 0 and "a member" in result.stdout)
    settings = yaml.safe_load(text)
    http = settings["node"]["http"]
    check(f"{source}: the node has both tokens, and no warning of its clients\n{result.stderr}",
          {"tokens_file", "admin_tokens_file"} <= set(http) and "allow_" not in result.stderr)
    check(f"{source}: it trusts one private network",
          [ipaddress.ip_network(each).is_private for each in http["allow_clear"]] == [True])
    readme = re.search(r"^```yaml\n(collections:.*?)^```", (PROJECT / "README.md").read_text(), re.MULTILINE | re.DOTALL)
    check(f"{source}: the node declares the README's collection",
          settings.get("collections") == yaml.safe_load(readme[1])["collections"])
    return settings


def test_the_dockerfile_copies_only_files_that_it_gets():
    sent = re.findall(r"^!(.*)", (PROJECT / ".dockerignore").read_text(), re.MULTILINE)
    for line in re.findall(r"^COPY (?!--from)(.*)", (PROJECT / "deploy/Dockerfile").read_text(), re.MULTILINE):
        for source in line.split()[:-1]:
            # A name with brackets is a pattern, which may match no file.
            check(f"{source} exists", "[" in source or (PROJECT / source).exists())
            check(f".dockerignore lets {source} through", re.sub(r"[][]", "", source) in sent)


def test_the_compose_file_makes_a_cluster():
    compose = yaml.safe_load((PROJECT / "deploy/compose.yaml").read_text())
    for name, service in compose["services"].items():
        settings = check_node(
            name, service["command"],
            {entry["target"]: compose["configs"][entry["source"]]["content"] for entry in service["configs"]},
            {entry["target"]: run(executable(), "-keygen") for entry in service["secrets"] if entry["source"] in compose["secrets"]})
        check("the trusted network is that of the containers", settings["node"]["http"]["allow_clear"] ==
              [each["subnet"] for each in compose["networks"]["default"]["ipam"]["config"]])
        seeds = {seed.split(":")[0] for seed in settings["cluster"]["seeds"]}
        check("the seeds are the services", seeds == set(compose["services"]))
        check(f"{name} has its own name and volume",
              service["hostname"] == name and service["volumes"] == [f"{name}:/data"] and name in compose["volumes"])
    # The content of a config is no part of the hash by which Compose decides to recreate a container.
    [command] = re.findall(r'docker compose up .*"\$node"', (PROJECT / "docs/deploy.md").read_text())
    check("the manual's loop applies a changed configuration", "--force-recreate" in command.split())


def test_the_kubernetes_manifest_makes_a_cluster():
    documents = yaml.safe_load_all((PROJECT / "deploy/kubernetes.yaml").read_text())
    objects = {(document["kind"], document["metadata"]["name"]): document for document in documents}
    nodes = objects["StatefulSet", "auto-cluster-sync"]["spec"]
    pod = nodes["template"]["spec"]
    [container] = pod["containers"]
    mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    volumes = {volume["name"]: volume for volume in pod["volumes"]}
    files = objects["ConfigMap", volumes["config"]["configMap"]["name"]]["data"]
    settings = check_node(
        "Kubernetes", container["args"], {f"{mounts['config']}/{name}": text for name, text in files.items()},
        {f"{mounts['secrets']}/{name}": run(executable(), "-keygen") for name in ["cluster-key", "tokens", "admin-tokens"]})

    for (kind, name), document in objects.items():
        if selector := document.get("spec", {}).get("selector"):
            check(f"the {kind} {name} selects the pods",
                  selector.get("matchLabels", selector) == nodes["template"]["metadata"]["labels"])
    peers = objects["Service", nodes["serviceName"]]["spec"]
    check("the pods have names in a headless service, ready or not",
          peers["clusterIP"] == "None" and peers["publishNotReadyAddresses"])
    names = [f"auto-cluster-sync-{number}.{nodes['serviceName']}" for number in range(3)] + [nodes["serviceName"]]
    check("the seeds are the first three pods, which exist, and the service",
          settings["cluster"]["seeds"] == [f"{name}:7946" for name in names] and nodes["replicas"] >= 3)
    check("only deploy/rollout replaces pods", nodes.get("updateStrategy", {}).get("type") == "OnDelete")
    http, ports = settings["node"]["http"], {port["name"]: port["containerPort"] for port in container["ports"]}
    check("clients reach the REST API", ports["http"] == http["port"])
    for probe, path in ("readinessProbe", "/health/ready"), ("livenessProbe", "/health/live"):
        request = container[probe]["httpGet"]
        check(f"the {probe} asks the probe listener",
              request["path"] == path and http["admin"].endswith(f":{ports[request['port']]}"))
    check("deploy/rollout asks the probe listener",
          f"probes=http://localhost:{ports['probes']}\n" in (PROJECT / "deploy/rollout").read_text())
    pause = int(container["lifecycle"]["preStop"]["exec"]["command"][-1])
    check("a node has time to stop", pod["terminationGracePeriodSeconds"] > pause + http["drain"] + STOP_SECONDS)


def test_the_compose_file_fits_its_schema():
    command = [CHECKERS / "check-jsonschema", "--builtin-schema", "vendor.compose-spec", PROJECT / "deploy/compose.yaml"]
    assert subprocess.run(command).returncode == 0


def test_the_kubernetes_manifest_fits_its_schemas():
    command = [CHECKERS / "kubernetes-validate", "--strict", "--quiet", "-k", "1.30", PROJECT / "deploy/kubernetes.yaml"]
    result = subprocess.run(command, capture_output=True, text=True)
    # An unknown kind of object gives only a warning, with status 0.
    assert (result.returncode, result.stdout + result.stderr) == (0, "")
