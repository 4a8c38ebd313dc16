"""Members who vote on a public site, one after the other, until a file tells them to stop.

`python -m support.pages.steady_voters ADDRESS CLUSTER ROOT STOP` prints a line for each ballot that
is acknowledged, and one for each failure that a voter sees. At the end it prints how many ballots
the election has.
"""

# ruff: noqa: T201 - its output is its report
import secrets
import socket
import ssl
import sys
import time
from contextlib import suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from itertools import count
from pathlib import Path
from urllib.parse import urlsplit

from quorate_client import ActionOutcome, Client, VoterKey
from quorate_counting.definition import Definition
from quorate_proto.signing.codes import RANDOM_BYTES, make_code
from support.pages.scriptless_voter import Shown, Visitor
from support.pages.web_server import QUESTION
from support.sealed.on_nodes import enroll

ELECTION = "Steady"
PAUSE_S = 1.0
CONNECT_TIMEOUT_S = 2.0
BATCH = 250
FIRST_NUMBER = 1000  # on the roll, above those that other tests take


class PublicVisitor(Visitor):
    """A voter who verifies the certificate, tries each address, and reloads after an error."""

    def __init__(self, site_url: str, name: str, code: str, tls: ssl.SSLContext, turn: int) -> None:
        super().__init__(site_url, name, code)
        self._tls = tls
        self._turn = turn

    def _connect(self, address: str) -> HTTPConnection:
        host = urlsplit(address).netloc
        ip_addresses = socket.gethostbyname_ex(host)[2]
        for step in range(len(ip_addresses)):
            with suppress(OSError):
                ip_address = ip_addresses[(self._turn + step) % len(ip_addresses)]
                plain = socket.create_connection((ip_address, 443), CONNECT_TIMEOUT_S)
                plain.settimeout(self.timeout_s)
                connection = HTTPSConnection(host, context=self._tls)
                connection.sock = self._tls.wrap_socket(plain, server_hostname=host)
                return connection
        raise ConnectionError("no address answers")

    def _ask(self, method: str, address: str, body: str, headers: dict[str, str]) -> Shown:
        while True:
            try:
                shown = super()._ask(method, address, body, headers)
                if shown.status < 500:
                    return shown
                failure = str(shown.status)
            except (OSError, HTTPException) as error:
                failure = repr(error)
            print("failed:", method, urlsplit(address).path, failure, flush=True)
            time.sleep(PAUSE_S)


def _enroll(cluster: Path, first: int) -> dict[str, str]:
    """Return new voters' codes. The client is new, since its certificate may have been renewed."""
    names = [f"member {first + number}" for number in range(BATCH)]
    codes = {name: make_code(secrets.token_bytes(RANDOM_BYTES)) for name in names}
    with Client(cluster, timeout_s=60) as client:
        cluster_id = client.get_roll_head().cluster
        keys = {name: VoterKey.from_code(name, code, cluster_id) for name, code in codes.items()}
        numbers = {name: FIRST_NUMBER + offset for offset, name in enumerate(names, first)}
        enroll(client, keys, numbers)
    return codes


def vote(site_url: str, cluster: Path, root: Path, stop: Path) -> None:
    """Announce an election, and cast one ballot after another until the file `stop` exists."""
    tls = ssl.create_default_context(cafile=root)
    definition = Definition(ELECTION, (QUESTION,), ("staff",), int((time.time() + 3600) * 1e6))
    codes = _enroll(cluster, 0)
    with Client(cluster) as client:
        assert client.put_draft(ELECTION, definition).outcome == ActionOutcome.DONE
        assert client.announce_election(ELECTION, definition).outcome == ActionOutcome.DONE
    for turn in count():
        if stop.exists():
            break
        if not codes:
            codes = _enroll(cluster, turn)
        name, code = codes.popitem()
        voter = PublicVisitor(site_url, name, code, tls, turn)
        voter.timeout_s = 20
        receipt = voter.cast(ELECTION, {"q0": "0"})
        assert receipt.title == "Your ballot is counted", receipt.text
        print("acknowledged", flush=True)
        time.sleep(PAUSE_S)
    with Client(cluster) as client:
        print("counted", client.get_election(ELECTION, as_officer=True).turnout.voted, flush=True)


if __name__ == "__main__":
    vote(sys.argv[1], *map(Path, sys.argv[2:]))
