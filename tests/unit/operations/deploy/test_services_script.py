"""The playbooks' script that starts and checks a machine's services."""

import os
import subprocess
from pathlib import Path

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
