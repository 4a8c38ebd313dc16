"""The upgrade guide, pasted: under `quorate up` every process is restarted, and votes go on."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.web_server import vote_on_page, wait_ready

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

GUIDE = Path(__file__).parents[2] / "docs/operations/experts/install-by-hand.md"
PROGRAMS = {"quorate": "quorate_cli.main", "quorate-node": "quorate_node.__main__"}


def test_under_up_nodes_and_web_servers_are_restarted_one_by_one(tmp_path: Path) -> None:
    blocks: list[str] = re.findall(r"^```\n(.*?)^```$", GUIDE.read_text(), re.MULTILINE | re.DOTALL)
    lines = "".join(block for block in blocks if "pkill" in block)
    for name, module in PROGRAMS.items():
        program = tmp_path / "bin" / name
        program.parent.mkdir(exist_ok=True)
        program.write_text(
            f"#!{sys.executable}\nimport sys\nfrom {module} import main\nsys.exit(main())\n"
        )
        program.chmod(0o755)
    folder = tmp_path / "cluster"
    cluster = LocalCluster(folder)
    environment = {**os.environ, "PATH": f"{tmp_path / 'bin'}:{os.environ['PATH']}"}
    # Only this cluster's: another test may have one in a folder of the same name.
    lines = lines.replace('"cluster/', f'"{folder}/')
    first = free_ports(3)
    ports = range(first, first + 3)
    (folder / "web.toml").write_text(f'cluster = "cluster.toml"\nlisten = "127.0.0.1:{first}"\n')
    lines = lines.replace("7801 7802 7803", " ".join(map(str, ports)))
    patterns = [f"{folder}/nodes/{name}/node.toml" for name in cluster.names]
    patterns += [f"{folder}/web.toml --listen 127.0.0.1:{port}" for port in ports]

    def pids() -> list[int]:
        found = [
            subprocess.run(
                ["pgrep", "-f", pattern],
                capture_output=True,
                check=False,
            )
            for pattern in patterns
        ]
        return [int(each.stdout) for each in found if each.stdout.strip().isdigit()]

    with (tmp_path / "up.log").open("wb") as log:
        up = subprocess.Popen(
            ["quorate", "up", folder, "--restart", "--web"], env=environment, stdout=log, stderr=log
        )
    try:
        eventually(lambda: cluster_ready(cluster), "all nodes are ready")
        for port in ports:
            wait_ready(f"http://127.0.0.1:{port}")
        before = pids()
        subprocess.run(["bash", "-ec", lines], env=environment, check=True, timeout=120)
        assert cluster_ready(cluster)
        assert len(before) == 6
        assert not set(pids()) & set(before)
        vote_on_page(f"http://127.0.0.1:{first}", folder)
    finally:
        up.terminate()
        assert up.wait(60) in (0, 143)


def cluster_ready(cluster: LocalCluster) -> bool:
    seen = [cluster.status(name) for name in cluster.names]
    return all(status is not None and status.ready for status in seen)
