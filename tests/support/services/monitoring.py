"""Runs a real Prometheus against a cluster, and reads the nodes' metrics."""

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
    """Return the status and body of a GET to a node's metrics port."""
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
    """Return the Grafana dashboard's queries, with its variables filled in."""
    dashboard = json.loads((DEPLOY / "grafana/quorate.json").read_text())
    expressions = []
    for panel in dashboard["panels"]:
        for target in panel.get("targets", ()):
            expression = target["expr"].replace("$__rate_interval", "1m")
            expressions.append(expression.replace("$cluster", ".*"))
    return expressions


def alert_expressions() -> list[str]:
    """Return the expressions of the alerting rules."""
    rules = (DEPLOY / "prometheus/quorate.rules.yml").read_text()
    return re.findall(r"expr: (?:>-\n)?(.*?)\n +(?:for|labels):", rules, re.DOTALL)


def samples(cluster: LocalCluster, name: str) -> dict[str, float]:
    """Return a node's metrics, by name and labels as they are written."""
    lines = get(cluster, name, "/metrics")[1].splitlines()
    pairs = (line.rpartition(" ") for line in lines if not line.startswith("#"))
    return {series: float(value) for series, _, value in pairs}


class Prometheus:
    """A client of the running Prometheus at `url`."""

    def __init__(self, url: str) -> None:
        self.url = url

    def query(self, expression: str) -> list[dict[str, Any]]:
        """Return an expression's current series. Raise HTTPError if it is invalid."""
        url = f"{self.url}/api/v1/query?{urlencode({'query': expression})}"
        with urllib.request.urlopen(url, timeout=10) as answer:  # noqa: S310 - ours
            series: list[dict[str, Any]] = json.load(answer)["data"]["result"]
            return series

    def answers(self, expression: str) -> bool:
        """Return whether an expression has any series now."""
        return self.query(expression) != []

    def fires(self, alert: str, **labels: str) -> bool:
        """Return whether an alert with these labels fires."""
        match = "".join(f', {name}="{value}"' for name, value in labels.items())
        return self.answers(f'ALERTS{{alertstate="firing", alertname="{alert}"{match}}}')


@contextmanager
def prometheus(cluster: LocalCluster, folder: Path) -> Generator[Prometheus]:
    """Run the deployed configuration against a cluster, with fast scrapes and no alert delays."""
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
