"""Elections of both kinds in a `Council`, the links to them, and what their ballots say."""

import html
import json
import secrets
import threading
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote

from quorate_client import VoterKey
from quorate_counting import Question, Result
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.links import personal_link
from quorate_record.formats.definition import format_fingerprint
from support.pages.council import Council
from support.pages.scriptless_voter import Visitor
from support.sealed.on_nodes import count, hold

_BOARD = {"id": "board", "text": "Who shall sit on the board?", "choices": ["Ann", "Ben", "Cyn"]}
BOARD = Question.from_json(_BOARD | {"method": "approval", "seats": 2, "max": 2, "write_ins": True})
"""It takes a written name beside a tick."""


class Poll:
    """An open election for all of a council's voters, which officers may close."""

    def __init__(self, council: Council, questions: Sequence[Question], *, is_secret: bool) -> None:
        self.council = council
        self.questions = questions
        self.is_secret = is_secret
        self._numbers = {name: number for number, name in enumerate(council.codes, 1)}
        self._fingerprint = ""
        if not is_secret:
            self.name = council.announce(*questions, close_by_hand=True)
            return
        self.name = f"secret {secrets.token_hex(4)}"

        def announce(client):
            cluster = client.get_roll_head().cluster
            keys = {
                name: VoterKey.from_code(name, code, cluster)
                for name, code in council.codes.items()
            }
            terms = {"seconds": 3600, "questions": questions, "close_by_hand": True}
            return hold(client, self.name, keys, self._numbers, **terms)

        self.held = council.office(announce)
        self._fingerprint = format_fingerprint(self.held.definition.e)

    def link(self, voter: Visitor) -> str:
        """Return the link in a voter's invitation."""
        letter = Letter(self._numbers[voter.name], voter.name, "", 1, voter.code, "")
        return personal_link(
            voter.site_url, letter, election=self.name, fingerprint=self._fingerprint
        )

    def count(self, folder: Path) -> list[Result]:
        """Close the election, and return each question's result. `folder` gets its record."""
        if not self.is_secret:
            self.council.close(self.name)
            return self.council.results(self.name)
        outcome = json.loads(self.council.office(partial(count, self.held, folder)))
        return list(map(Result.from_json, self.questions, outcome["questions"]))


class _MailPage(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        link = html.escape(unquote(self.path.removeprefix("/")))
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(f'<main><p><a href="{link}">Open your ballot</a></p></main>'.encode())

    def log_message(self, *_: object) -> None:
        """Log nothing."""


@contextmanager
def webmail() -> Generator[str]:
    """Yield the address of another site. Its page at `/LINK`, quoted, has that link."""
    with ThreadingHTTPServer(("127.0.0.1", 0), _MailPage) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
