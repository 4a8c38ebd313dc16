"""A node whose settings are wrong says so as its log is read."""

import json
import subprocess
import sys
from pathlib import Path


def test_wrong_settings_are_told_in_json_where_the_log_is(tmp_path: Path) -> None:
    file = tmp_path / "node.toml"
    file.write_text("log_format = 'json'\n")
    line = [sys.executable, "-m", "quorate_node", f"--config={file}"]
    done = subprocess.run(line, capture_output=True, check=False, timeout=60)
    assert (done.returncode, "[tls] is needed" in json.loads(done.stderr)["message"]) == (6, True)
