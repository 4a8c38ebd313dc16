"""The alerts that we ship: valid, tried out, and explained."""

import configparser
import os
import re
import shutil
import subprocess
import textwrap
from importlib import resources
from pathlib import Path

import pytest

from quorate_client.transport import channels
from quorate_node.admission import limits
from quorate_node.config import load_config
from quorate_operations.provision import plan_cluster, provision
from support.services.monitoring import DEPLOY, NEEDED, PROGRAMS, dashboard_expressions

RULES = DEPLOY / "prometheus/quorate.rules.yml"
GUIDE = Path(__file__).parents[2] / "docs/operations/experts/metrics.md"
ALERTS = Path(__file__).parents[2] / "docs/reference/monitoring.md"


@pytest.mark.long
@pytest.mark.skipif(not PROGRAMS, reason=NEEDED)
@pytest.mark.parametrize(
    "check",
    [
        ("check", "rules", "quorate.rules.yml"),
        ("check", "config", "prometheus.yml"),
        ("test", "rules", "quorate.rules.test.yml"),
    ],
    ids=" ".join,
)
def test_the_alerts_are_valid_and_come_when_they_should(check: tuple[str, ...]) -> None:
    ended = subprocess.run(
        ["promtool", *check], cwd=RULES.parent, capture_output=True, text=True, check=False
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr


def test_each_alert_is_tried_out_and_the_guide_says_what_to_do() -> None:
    alerts = re.findall(r"alert: (\w+)", RULES.read_text())
    tried, guide = (RULES.parent / "quorate.rules.test.yml").read_text(), ALERTS.read_text()
    assert alerts
    assert [alert for alert in alerts if alert not in tried] == []
    assert [alert for alert in alerts if f"`{alert}`" not in guide] == []


def test_a_node_takes_the_settings_that_the_guide_shows(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=1, client_port=7401))
    file = tmp_path / "c/nodes/n1/node.toml"
    blocks = re.findall(r"^ *```\n(.*?)^ *```$", GUIDE.read_text(), re.MULTILINE | re.DOTALL)
    blocks = [textwrap.dedent(block) for block in blocks]
    (logs,) = (block for block in blocks if block.startswith("log_level"))
    listens = [block for block in blocks if block.startswith("[listen]\nmetrics")]
    assert len(listens) == 2
    made = re.sub(r"^metrics = .*\n", "", file.read_text(), flags=re.MULTILINE)
    for listen in listens:
        file.write_text(logs + made.replace("[listen]\n", listen))
        config = load_config(file, {})
        assert f'metrics = "{config.listen.metrics}"' in listen
        assert config.log_format == "json"


def test_prometheus_sends_its_alerts_to_an_alertmanager():
    settings = (DEPLOY / "prometheus/prometheus.yml").read_text()
    assert re.search(r"^alerting:\n +alertmanagers:\n.*\n.*:9093", settings, re.MULTILINE)


def test_the_dashboard_times_plain_and_sealed_ballots():
    timed = [each for each in dashboard_expressions() if "quorate_call_seconds" in each]
    patterns = re.findall(r'method=~"(.*?)"', "".join(timed))
    assert patterns
    for pattern in patterns:
        assert re.fullmatch(pattern, "/quorate.v1.BallotService/CastBallot")
        assert re.fullmatch(pattern, "/quorate.v1.SealedBallotService/CastSealedBallot")


def test_a_node_waits_for_the_clock_and_outlives_a_child_killed_for_memory():
    file = resources.files("quorate_operations.provision") / "quorate-node@.service"
    unit = configparser.ConfigParser(strict=False, interpolation=None)
    unit.read_string(file.read_text())
    assert "systemd-time-wait-sync.service" in unit["Unit"]["Wants"].split()
    assert "time-sync.target" in unit["Unit"]["After"].split()
    assert unit["Service"]["OOMPolicy"] == "continue"


@pytest.mark.parametrize("options", [channels.OPTIONS, limits.GRPC_OPTIONS], ids=["client", "node"])
def test_grpc_gives_up_a_frozen_peer_after_the_keepalive_timeout(options):
    given = dict(options)
    assert given["grpc.http2.ping_timeout_ms"] == given["grpc.keepalive_timeout_ms"]
    assert given["grpc.http2.bdp_probe"] == 0  # else that timeout ends downloads on slow lines


SUDO = """#!/bin/sh
while [ "$1" != -u ]; do [ "$1" = -p ] && prompt=$2; shift; done
printf '{form}' "$prompt" >&2
read -r password
[ "$password" = secret ] && shift 2 && exec "$@"
"""


@pytest.mark.long
@pytest.mark.skipif(not shutil.which("ansible"), reason="needs Debian's package ansible-core")
@pytest.mark.parametrize("form", ["%s", "[sudo: %s] Password: "], ids=["sudo", "sudo-rs"])
def test_ansible_answers_the_password_prompt_of_either_sudo(form, tmp_path):
    (sudo := tmp_path / "sudo").write_text(SUDO.format(form=form))
    sudo.chmod(0o700)
    command = ["ansible", "localhost", "--become", "--become-user=nobody", "--timeout=3"]
    command += ["--become-password-file=-", f"--extra-vars=ansible_become_exe={sudo}"]
    ended = subprocess.run(
        [*command, "--module-name=raw", "--args=echo it ran"],
        cwd=DEPLOY.parent,
        env=os.environ | {"HOME": str(tmp_path), "LC_ALL": "C.UTF-8"},
        input="secret",
        timeout=60,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "it ran" in ended.stdout, ended.stdout + ended.stderr


@pytest.mark.parametrize(
    ("site", "exempt"), [("http://127.0.0.1:7801", "127.0.0.1"), ("https://vote.example.org", "")]
)
def test_the_desk_of_compose_does_not_look_for_the_hosts_site_in_its_container(site, exempt):
    desk = (DEPLOY.parent / "docker-compose.yml").read_text().partition("\n  desk:\n")[2]
    script = desk.partition("addresses.env;")[2].partition("exec quorate")[0].replace("$$", "$")
    command = ["sh", "-ec", f"{script} printenv QUORATE_UNCHECKED_DOMAINS || echo"]
    variables = {"SITE_URL": site, "PATH": os.defpath}
    ended = subprocess.run(command, env=variables, capture_output=True, text=True, check=True)
    assert ended.stdout.splitlines()[-1].strip() == exempt
