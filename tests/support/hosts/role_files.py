"""The files that the Ansible role writes for Caddy, the web server and the desk."""

import json
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

DEPLOY = Path(__file__).parents[3] / "deploy"
ROLE = DEPLOY / "ansible/roles/quorate"
FILES = {
    "Caddyfile": "Caddyfile",
    "sites.caddy": "quorate-sites.caddy",
    "web.toml": "web.toml",
    "quorate-desk": "quorate-desk",
}
"""The name of each rendered file, by that of its template."""


def render(folder: Path, addresses: Mapping[str, str], **variables: object) -> None:
    """Write each node's files into `folder/NODE`, which takes the place of Caddy's folders."""
    hosts = {name: {"quorate_address": address} for name, address in addresses.items()}
    target = f"{folder}/{{{{ inventory_hostname }}}}"
    play = {
        "hosts": "quorate",
        "connection": "local",
        "gather_facts": False,
        "vars_files": [f"{ROLE}/defaults/main.yml", f"{ROLE}/vars/main.yml"],
        "tasks": [
            {"template": {"src": f"{ROLE}/templates/{source}.j2", "dest": f"{target}/{name}"}}
            for source, name in FILES.items()
        ],
    }
    (folder / "hosts.json").write_text(json.dumps({"quorate": {"hosts": hosts}}))
    (folder / "play.json").write_text(json.dumps([play]))
    for name in hosts:
        (folder / name).mkdir()
        shutil.copy(DEPLOY / "caddy/snippets", folder / name / "quorate-snippets")
    variables = {
        "desk_nodes": [],
        "site_has_portal": False,
        "machine": {"other_addresses": ""},
    } | variables
    command = ["ansible-playbook", "-i", "hosts.json", "-e", json.dumps(variables), "play.json"]
    process = subprocess.run(
        command, cwd=folder, input="", capture_output=True, text=True, check=False
    )
    assert process.returncode == 0, process.stdout + process.stderr
    for node in hosts:
        node_folder = str(folder / node)
        for name in FILES.values():
            file = folder / node / name
            text = file.read_text().replace("/etc/caddy", node_folder)
            file.write_text(text.replace("/var/lib/caddy", node_folder))
