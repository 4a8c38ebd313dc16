"""The role's settings for Caddy and the web server, as this machine's Caddy reads them."""

import json
import re
import shutil
import subprocess
import tomllib

import pytest

from support.hosts.role_files import render

pytestmark = [
    pytest.mark.long,
    pytest.mark.extended,
    pytest.mark.skipif(not shutil.which("caddy"), reason="needs Debian's package caddy"),
    pytest.mark.skipif(not shutil.which("ansible"), reason="needs Debian's package ansible-core"),
]
DOMAINS = {"quorate_domain": "vote.test", "quorate_desk_domain": "desk.vote.test"}


@pytest.mark.parametrize(
    ("nodes", "has_names"), [("n1", False), ("N1 n2 n3", False), ("N1 n2 n3", True)]
)
def test_a_server_queues_ballots_and_serves_no_other_servers_name(nodes, has_names, tmp_path):
    names = nodes.split()
    addresses = {name: f"127.0.0.{name[1]}" for name in names}
    asked = {"quorate_server_names": True} if has_names else {}
    render(tmp_path, addresses, desk_nodes=names[:2], **DOMAINS, **asked)
    own = [f"{name.lower()}.vote.test" for name in names if has_names]
    for at, name in enumerate(names):
        settings = tomllib.loads((tmp_path / name / "web.toml").read_text())
        assert settings["site_urls"] == [f"https://{each}" for each in ("vote.test", *own)]
        assert "cookie_domain" not in settings  # the desk would get the voters' cookies
        desk = (tmp_path / name / "quorate-desk").read_text()
        assert (f'\nQUORATE_SERVER_NAMES="{" ".join(own)}"\n' in desk) == has_names
        adapted = subprocess.check_output(["caddy", "adapt"], cwd=tmp_path / name, text=True)
        assert set(re.findall(r"\w\d\.vote\.test", adapted)) == set(own[at : at + 1])
        assert '"max_conns_per_host":128' in adapted
        listeners = json.loads(adapted)["apps"]["http"]["servers"].values()
        for listener in listeners:
            is_shared = len(names) > 1 and listener["listen"] == [":443"]
            assert listener.get("idle_timeout") == (2_000_000_000 if is_shared else None)
            assert listener["max_header_bytes"] == 32768
            assert listener["read_header_timeout"] == 10_000_000_000
