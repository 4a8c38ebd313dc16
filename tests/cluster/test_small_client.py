"""Clients outside the full installation: `pip install ./client`, and the recipe for Go."""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from uv import find_uv_bin

from quorate_client import Client, Profile, VoterKey
from quorate_client.keys import write_key_files
from support.nodes.cluster import LocalCluster
from support.sealed.on_nodes import announce

ROOT = Path(__file__).parents[2]
GO_LIBRARIES = Path("/usr/share/gocode")
VOTER = """
import sys
from pathlib import Path
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from quorate_client import Client, VoterKey

login_key, ballot_key = (Ed25519PrivateKey.from_private_bytes(bytes.fromhex(line)) for line in sys.stdin)
with Client("cluster") as client:
    grace = VoterKey("grace", login_key, ballot_key)
    client.seal_vote(client.get_sealed_election("Board"), [[1]], Path("grace.ballot"), by=grace)
    print(client.cast_sealed(Path("grace.ballot")).is_cast)
"""  # noqa: E501


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    assert result.returncode == 0, result.stderr
    return result.stdout


def first_block(page, language, after=""):
    text = (ROOT / "docs/reference" / page).read_text()
    return re.search(rf"(?s){after}.*?```{language}\n(.*?)```", text)[1]


@pytest.fixture
def cluster(tmp_path):
    """A cluster in ./cluster with the open election Lunch, and ada's key in ./ada.pem."""
    with LocalCluster(tmp_path / "cluster") as cluster, Client(cluster.folder) as client:
        client.register_voter("ada", group="staff", key=write_key_files(tmp_path / "ada.pem"))
        client.create_election(
            "Lunch",
            groups=["staff"],
            choices=["soup", "pizza"],
            end_time=datetime.now(UTC) + timedelta(hours=1),
            by=VoterKey.load("ada", tmp_path / "ada.pem"),
        )
        yield cluster


def test_the_small_client_has_the_version_and_the_requirements_of_the_whole():
    whole = tomllib.loads((ROOT / "pyproject.toml").read_text())
    small = tomllib.loads((ROOT / "client/pyproject.toml").read_text())
    assert small["build-system"] == whole["build-system"]
    assert small["project"]["version"] == whole["project"]["version"]
    assert small["project"]["requires-python"] == whole["project"]["requires-python"]
    assert set(small["project"]["dependencies"]) < set(whole["project"]["dependencies"])


@pytest.mark.long
@pytest.mark.parametrize("whole", [[ROOT], ["--editable", ROOT]], ids=["wheel", "editable"])
def test_the_small_client_neither_shadows_the_whole_nor_takes_its_files_away(whole, tmp_path):
    uv = find_uv_bin()
    python = tmp_path / "both/bin/python"
    environment = os.environ | {"UV_SYSTEM_CERTS": "1", "PYTHONPATH": ""}
    names = [
        "quorate_client",
        "quorate_common",
        "quorate_counting",
        "quorate_proto",
        "quorate_record",
    ]
    script = f"import importlib.util as u; print([u.find_spec(name).origin for name in {names}])"

    def pip(command, *arguments):
        run(uv, "pip", command, "--python", python, *arguments, env=environment)
        return run(python, "-I", "-c", script)

    run(uv, "venv", "--python", sys.executable, tmp_path / "both")
    origins = pip("install", "--no-deps", "--reinstall", *whole)
    assert pip("install", "--no-deps", "--reinstall", ROOT / "client") == origins
    assert pip("uninstall", "quorate-client") == origins
    pip("install", "--no-deps", ROOT / "client")
    assert pip("uninstall", "quorate").count("quorate-small-client") == len(names)


@pytest.mark.cluster
@pytest.mark.long
def test_the_small_client_casts_an_ordinary_and_a_secret_ballot(cluster, tmp_path):
    uv = find_uv_bin()
    python = tmp_path / "empty/bin/python"
    environment = os.environ | {"UV_SYSTEM_CERTS": "1", "PYTHONPATH": ""}
    run(uv, "venv", "--python", sys.executable, tmp_path / "empty")
    run(uv, "pip", "install", "--python", python, "--reinstall", ROOT / "client", env=environment)
    assert len(run(uv, "pip", "freeze", "--python", python).splitlines()) == 1 + 8

    example = first_block("python-api.md", "python")
    assert run(python, "-c", example, cwd=tmp_path, env=environment) == "COUNTED\n"

    with Client(cluster.folder) as client:
        grace = announce(client, "Board", ["grace"], seconds=3600).voters["grace"]
    keys = "\n".join(key.private_bytes_raw().hex() for key in (grace.key, grace.ballot_key))
    assert run(python, "-c", VOTER, input=keys, cwd=tmp_path, env=environment) == "True\n"


@pytest.mark.cluster
@pytest.mark.extended
@pytest.mark.skipif(not shutil.which("go"), reason="needs Debian's package golang-go")
@pytest.mark.skipif(not shutil.which("protoc"), reason="needs Debian's package protobuf-compiler")
@pytest.mark.skipif(
    not (GO_LIBRARIES / "src/google.golang.org/grpc").is_dir(),
    reason="needs Debian's package golang-google-grpc-dev",
)
def test_the_recipe_for_go_casts_a_ballot_past_a_dead_node(cluster, tmp_path):
    recipe = first_block("grpc-api.md", "sh", after="## A client in Go")
    _init, generate, copy, _tidy, vote = recipe.splitlines()
    nodes = ",".join(node.client for node in Profile.load(cluster.folder).nodes)
    vote = re.sub(r"127\S+", nodes, vote)

    # Debian's libraries stand in for those that `go mod tidy` would download.
    module = tmp_path / "go/src/voter"
    module.mkdir(parents=True)
    for name in ("cluster", "ada.pem"):
        (module / name).symlink_to(tmp_path / name)
    go_path = f"{tmp_path / 'go'}:{GO_LIBRARIES}"
    environment = os.environ | {"CHECKOUT": str(ROOT), "GO111MODULE": "off", "GOPATH": go_path}

    cluster.kill("n1")
    script = f"{generate}; {copy}; {vote}; {vote}"
    assert run("sh", "-ec", script, cwd=module, env=environment).split() == [
        "CAST_BALLOT_OUTCOME_COUNTED",
        "CAST_BALLOT_OUTCOME_ALREADY_CAST",
    ]
