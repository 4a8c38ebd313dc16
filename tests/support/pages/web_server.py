"""A web server with its own copy of the cluster's files, and a voter who votes on its pages.

`python -m support.pages.web_server ADDRESS CLUSTER` casts such a vote from another machine.
"""

import secrets
import shutil
import sys
import time
from contextlib import suppress
from http.client import HTTPException
from pathlib import Path
from typing import Self
from urllib.request import urlopen

from quorate_client import ActionOutcome, Client, Profile, VoterKey
from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_proto.signing.codes import RANDOM_BYTES, make_code
from support.nodes.cluster import eventually, free_ports
from support.pages.scriptless_voter import Visitor
from support.processes import programs
from support.sealed.on_nodes import enroll

QUESTION = Question("drink", "Which drink?", ("tea", "coffee"), "plurality")


class WebServer:
    """A `quorate-web` process in `folder`, set up from `cluster` as the web server guide says."""

    def __init__(self, folder: Path, cluster: Path) -> None:
        self.folder = folder
        self.log = folder / "web.log"
        listen = f"127.0.0.1:{free_ports(1)}"
        self.address = f"http://{listen}"
        folder.mkdir()
        self.copy_files(cluster)
        (folder / "web.toml").write_text(f'cluster = "cluster.toml"\nlisten = "{listen}"\n')

    def copy_files(self, cluster: Path) -> None:
        """Copy the cluster's current profile and CA certificate into the server's folder."""
        for name in ("cluster.toml", "ca.pem"):
            shutil.copy(cluster / name, self.folder)

    def __enter__(self) -> Self:
        config = self.folder / "web.toml"
        self._process = programs.start("quorate-web", "--config", config, log=self.log)
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.wait()


def wait_ready(address: str) -> None:
    """Wait until the web server at this address reaches its cluster."""

    def is_ready() -> bool:
        with suppress(OSError, HTTPException), urlopen(f"{address}/ready", timeout=5):  # noqa: S310
            return True
        return False

    eventually(is_ready, f"{address} reaches the cluster")


def vote_on_page(address: str, cluster: Path | Profile) -> None:
    """Have a new voter vote on the pages in a new election, and check that it is counted."""
    wait_ready(address)
    name = f"page {secrets.token_hex(4)}"
    code = make_code(secrets.token_bytes(RANDOM_BYTES))
    definition = Definition(name, (QUESTION,), ("staff",), int((time.time() + 3600) * 1e6))
    with Client(cluster) as client:
        head = client.get_roll_head()
        enroll(client, {name: VoterKey.from_code(name, code, head.cluster)}, {name: head.rows + 1})
        assert client.put_draft(name, definition).outcome == ActionOutcome.DONE
        assert client.announce_election(name, definition).outcome == ActionOutcome.DONE
        receipt = Visitor(address, name, code).cast(name, {"q0": "0"})
        assert receipt.title == "Your ballot is counted", receipt.text
        assert client.get_election(name, as_officer=True).turnout.voted == 1


if __name__ == "__main__":
    vote_on_page(sys.argv[1], Path(sys.argv[2]))
