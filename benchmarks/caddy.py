"""This machine's Caddy with `deploy/caddy/Caddyfile`, changed only in addresses and certificate."""

import shutil
from collections.abc import Sequence
from pathlib import Path

CADDYFILE = Path(__file__).parents[1] / "deploy/caddy/Caddyfile"


def caddy_command(
    folder: Path, port: int, upstreams: Sequence[int], *, short_idle: bool = False
) -> list[str]:
    """Write a Caddyfile into `folder`, and return the command that runs it.

    It serves `https://localhost:port` on loopback, with `web.pem` and `web.key` of the folder, from
    the web servers at the ports `upstreams`. `short_idle` closes idle connections as each of
    several servers does.
    """
    if (program := shutil.which("caddy")) is None:
        raise SystemExit("Caddy is not installed: apt-get install caddy")
    text = CADDYFILE.read_text()
    snippets = CADDYFILE.with_name("snippets").read_text()
    if short_idle:
        text = text.replace("admin off", "admin off\n\timport quorate_short_idle")
        snippets = snippets.replace("servers :443", f"servers 127.0.0.1:{port}")
    for old, new in {
        "admin off": "admin off\n\tauto_https off",
        "import certificate": f"bind 127.0.0.1\n\ttls {folder}/web.pem {folder}/web.key",
        "{$SITE_URL}": f"https://localhost:{port}",
        "{$DESK_URL}": f"https://desk.localhost:{port}",
        "w1:7800 w2:7800 w3:7800": " ".join(f"127.0.0.1:{each}" for each in upstreams),
    }.items():
        if old not in text:
            raise SystemExit(f"{CADDYFILE} no longer has {old!r}: change {__file__}")
        text = text.replace(old, new)
    (folder / "snippets").write_text(snippets)
    (folder / "Caddyfile").write_text(text)
    return ["env", "-i", f"HOME={folder}", program, "run", "--config", str(folder / "Caddyfile")]
