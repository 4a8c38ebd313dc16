"""A real Prometheus, and what nodes show to it."""

import json
import re
import shutil
import subprocess
import urllib.request
from collections.abc import Generator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from support.nodes.cluster import LocalCluster, eventually, free_ports

DEPLOY = Path(__file__).parents[3] / "deploy"
PROGRAMS = all(map(shutil.which, ("prometheus", "promtool")))
NEEDED = "needs Debian's package prometheus"


def get(cluster: LocalCluster, name: str, path: str) -> tuple[int, str]:
    """Return what a node answers to monitoring: the status and the body."""
    address = next(node.metrics for node in cluster.plan.nodes if node.name == name)
    assert address is not None
    connection = HTTPConnection(address, timeout=10)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def dashboard_expressions() -> list[str]:
    """Return what the Grafana dashboard asks for, with its variables filled in."""
    board = json.loads((DEPLOY / "grafana/quorate.json").read_text())
    found = [target["expr"] for panel in board["panels"] for target in panel.get("targets", ())]
    return [each.replace("$__rate_interval", "1m").replace("$cluster", ".*") for each in found]


def alert_expressions() -> list[str]:
    """Return what the alerts ask for."""
    rules = (DEPLOY / "prometheus/quorate.rules.yml").read_text()
    return re.findall(r"expr: (?:>-\n)?(.*?)\n +(?:for|labels):", rules, re.DOTALL)


def samples(cluster: LocalCluster, name: str) -> dict[str, float]:
    """Return a node's metrics, by name and labels as they are written."""
    lines = get(cluster, name, "/metrics")[1].splitlines()
    pairs = (line.rpartition(" ") for line in lines if not line.startswith("#"))
    return {series: float(value) for series, _, value in pairs}


class Prometheus:
    """One that runs; `url` is where it answers."""

    def __init__(self, url: str) -> None:
        self.url = url

    def query(self, expression: str) -> list[dict[str, Any]]:
        """Return what an expression gives now; raises HTTPError if it is wrong."""
        where = f"{self.url}/api/v1/query?{urlencode({'query': expression})}"
        with urllib.request.urlopen(where, timeout=10) as answer:  # noqa: S310 - ours
            found: list[dict[str, Any]] = json.load(answer)["data"]["result"]
            return found

    def answers(self, expression: str) -> bool:
        """Tell whether an expression finds anything now."""
        return self.query(expression) != []

    def fires(self, alert: str, **labels: str) -> bool:
        """Tell whether an alert with these labels fires."""
        match = "".join(f', {name}="{value}"' for name, value in labels.items())
        return self.answers(f'ALERTS{{alertstate="firing", alertname="{alert}"{match}}}')


@contextmanager
def prometheus(cluster: LocalCluster, folder: Path) -> Generator[Prometheus]:
    """Run the deployed configuration against a cluster, hastily: what is wrong fires at once."""
    targets = json.dumps([node.metrics for node in cluster.plan.nodes])
    config = (DEPLOY / "prometheus/prometheus.yml").read_text()
    config = re.sub(r"targets: \[.*\]", f"targets: {targets}", config.replace("15s", "500ms"))
    rules = (DEPLOY / "prometheus/quorate.rules.yml").read_text()
    folder.mkdir()
    (folder / "prometheus.yml").write_text(config)
    (folder / "quorate.rules.yml").write_text(re.sub(r"for: \w+", "for: 0s", rules))
    address = f"127.0.0.1:{free_ports(1)}"
    command = [
        "prometheus",
        f"--web.listen-address={address}",
        f"--storage.tsdb.path={folder}/data",
    ]
    with (folder / "log").open("wb") as log:
        process = subprocess.Popen(
            [*command, f"--config.file={folder}/prometheus.yml"], stdout=log, stderr=log
        )
    running = Prometheus(f"http://{address}")

    def scraped() -> bool:
        assert process.poll() is None, (folder / "log").read_text()
        try:
            return len(running.query('up{job="quorate"} == 1')) == len(cluster.names)
        except OSError:
            return False

    try:
        eventually(scraped, "Prometheus has scraped every node")
        yield running
    finally:
        process.kill()
        process.wait()
