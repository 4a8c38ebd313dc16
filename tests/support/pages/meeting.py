"""A meeting in a `Council`, and a reader of a member's event stream that needs no browser."""

import json
import secrets
from contextlib import closing
from pathlib import Path
from typing import Any, Self
from urllib.parse import urlencode, urlsplit

from quorate_client import VoterKey
from quorate_counting import Question
from quorate_office.meetings.votes import motion
from quorate_record.meetings import MeetingTerms, VoteDraft
from support.pages.council import Council
from support.pages.https import connect
from support.pages.scriptless_voter import TIMEOUT_S, Shown, Visitor

ROOF = motion("Shall we repair the roof?")


class Assembly:
    """A meeting that has begun. `terms` are those of `MeetingTerms`."""

    def __init__(self, council: Council, **terms: Any) -> None:
        self.council = council
        self.name = f"meeting {secrets.token_hex(4)}"
        self.page = f"/meeting?{urlencode({'name': self.name})}"
        meeting_terms = MeetingTerms(
            secrets.token_bytes(16), "General meeting", ("staff",), max_proxies=2, **terms
        )
        assert council.office(lambda client: client.put_meeting(self.name, meeting_terms))
        assert council.office(lambda client: client.begin_meeting(self.name))

    def number(self, member: Visitor) -> int:
        """Return a member's number on the roll."""
        return list(self.council.codes).index(member.name) + 1

    def enter(self, member: Visitor) -> Shown:
        """Log in without scripts."""
        login = member.get(f"/?{urlencode({'meeting': self.name})}")
        return member.press(login, "Go to the meeting", {"code": member.code})

    def admit(self, *members: Visitor) -> None:
        """Check members in at the door."""
        for number in map(self.number, members):
            assert self.council.office(
                lambda client, number=number: client.set_attendance(self.name, number)
            )

    def give_proxy(self, member: Visitor, holder: Visitor) -> int:
        """Let `holder` vote for `member`, and return the card's number."""
        numbers = self.number(member), self.number(holder)
        given = self.council.office(
            lambda client: client.give_proxy(self.name, *numbers, holder_code=holder.code)
        )
        assert given, given.outcome
        return given.card

    def prepare(self, question: Question = ROOF, **terms: Any) -> str:
        """Add a vote, and return its name."""
        draft = VoteDraft(question.text, (question,), **terms)
        return self.council.office(lambda client: client.put_vote(self.name, draft)).name

    def open(self, question: Question = ROOF, **terms: Any) -> str:
        """Open a plain vote, and return its name."""
        vote = self.prepare(question, **terms)
        assert self.council.office(lambda client: client.open_vote(self.name, vote))
        return vote

    def vote_yes_in_secret(self, vote: str, member: Visitor, folder: Path) -> None:
        """Cast a member's secret ballot without a browser. `folder` gets the ballot's file."""

        def cast(client):
            election = client.get_sealed_election(vote, e=client.get_election(vote).sealed)
            voter = VoterKey.from_code(member.name, member.code, client.get_roll_head().cluster)
            file = folder / f"{secrets.token_hex(8)}.ballot"
            client.seal_vote(election, [[0]], file, by=voter)
            return client.cast_sealed(file)

        assert self.council.office(cast).is_cast


class Stream:
    """A member's events from one web server, by their cookie or by `session`."""

    def __init__(self, assembly: Assembly, member: Visitor, *, at: int = 0, session: str = ""):
        self._meeting = assembly.name
        self._site_url = assembly.council.site_urls[at]
        self._headers = {
            "Host": urlsplit(self._site_url).netloc,
            "Origin": member.site_url,
            "Accept": "application/json",
            "Content-Type": "application/x-www-form-urlencoded",
        }
        cookies = "; ".join(f"{name}={value}" for name, value in member.cookies.items())
        self._connection = connect(self._site_url, TIMEOUT_S)
        self._connection.request(
            "POST",
            "/meeting/events",
            urlencode({"meeting": self._meeting, "session": session}),
            self._headers | ({} if session else {"Cookie": cookies}),
        )
        self.response = self._connection.getresponse()
        self.session = self.next("hello")["session"] if self.response.status == 200 else session

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.response.close()
        self._connection.close()

    def next(self, name: str, **wanted: object) -> dict[str, Any]:
        """Return the next event `name` with these values. Raise EOFError if the stream ends."""
        beats = 0
        while line := self.response.readline().decode():
            if line == "event: beat\n":
                beats += 1
            assert beats < 20, f"no {name} with {wanted}"
            if line == f"event: {name}\n":
                data = json.loads(self.response.readline().removeprefix(b"data: "))
                if wanted.items() <= data.items():
                    return data
        raise EOFError

    def post(self, path: str, **fields: object) -> dict[str, Any]:
        """Send a form as the page's script does."""
        body = urlencode({"meeting": self._meeting, "session": self.session, **fields}, doseq=True)
        with closing(connect(self._site_url, TIMEOUT_S)) as connection:
            connection.request("POST", path, body, self._headers)
            answer = connection.getresponse()
            is_json = answer.headers["Content-Type"] == "application/json"
            return {"status": answer.status} | (json.load(answer) if is_json else {})
