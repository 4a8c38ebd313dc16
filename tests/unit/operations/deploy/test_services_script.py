"""The playbooks' script that starts and checks a machine's services."""

import os
import subprocess
from pathlib import Path

import pytest

from quorate_operations.deploy.ansible import cause_of

SCRIPT = Path(__file__).parents[4] / "deploy/ansible/roles/quorate/files/services.sh"


def test_a_failure_shows_its_cause_among_failed_health_checks(tmp_path):
    journal = tmp_path / "journalctl"
    journal.write_text("#!/bin/sh\necho 'no certificate'; seq -f 'health_checker %g' 75\n")
    journal.chmod(0o755)
    ran = subprocess.run(
        ["sh", SCRIPT, "fail", "no answer", "caddy"],
        env={"PATH": f"{tmp_path}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (ran.returncode, ran.stderr) == (1, "error: no answer\nno certificate\n")


CADDYS_LOG = r"""
could not get certificate from issuer {"identifier": "vote.test", "error": "earlier"}
could not get certificate from issuer {"identifier": "vote.test", "error": "too many for \"it\""}
challenge failed {"identifier": "desk.vote.test", "problem": {"detail": "Timeout", "instance": ""}}
could not get certificate from issuer {"identifier": "desk.vote.test", "error": "no solvers left"}
"""


@pytest.mark.parametrize(
    ("domain", "curl_status", "cause"),
    [
        ("vote.test", 35, 'no certificate for vote.test: too many for "it"'),
        ("desk.vote.test", 35, "no certificate for desk.vote.test: Timeout"),
        ("members.vote.test", 35, "https://members.vote.test does not answer"),
        ("vote.test", 22, "https://vote.test does not answer"),  # it has a certificate by now
    ],
)
def test_the_operator_reads_why_the_ca_refused(domain, curl_status, cause, tmp_path):
    log = tmp_path / "log"
    log.write_text(CADDYS_LOG)
    for program, script in (("journalctl", f"cat {log}"), ("curl", f"exit {curl_status}")):
        (tmp_path / program).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / program).chmod(0o755)
    ran = subprocess.run(
        ["sh", SCRIPT, "await_https", "1", domain],
        env={"PATH": f"{tmp_path}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert cause in cause_of(ran.stderr.splitlines())
