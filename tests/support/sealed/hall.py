"""A meeting with secret votes on real nodes, held through the officers' own functions."""

import secrets
from dataclasses import replace
from pathlib import Path

from quorate_client import Client, PutRollBatchOutcome, RollChange, VoterKey
from quorate_client.sync import download_record
from quorate_counting.rules import Quorum, Threshold
from quorate_office.meetings import secret
from quorate_proto.signing.codes import derive_card_code, make_code
from quorate_proto.signing.electorate import MEMBER
from quorate_proto.signing.roll import Add, hash_name
from quorate_proto.v1.roll_pb2 import VoterDetails
from quorate_record.meetings import MeetingTerms, VoteDraft, card_name
from support.nodes.cluster import eventually

WEIGHTS = {"ada": 1, "bob": 1, "cyd": 1, "dan": 1, "eve": 1, "flo": 3, "gil": 1, "hal": 1}
NUMBERS = {name: number for number, name in enumerate(WEIGHTS, 101)}
CODES = {name: make_code(name.encode().ljust(16)) for name in WEIGHTS}
HALF = Quorum(Threshold(1, 2), counts="represented")


def enroll(client: Client, electorate: bytes = b"") -> None:
    """Put the members of `WEIGHTS` on the roll, or into this electorate."""
    cluster = client.get_roll_head().cluster
    changes = []
    for name, number in NUMBERS.items():
        keys = VoterKey.from_code(name, CODES[name], cluster).public_pair
        group = MEMBER if electorate else "members"
        add = Add(number, group, WEIGHTS[name], *keys, hash_name(name, number, bytes(16)))
        changes.append(RollChange(add, name))
    if electorate:
        entries = [
            (change, VoterDetails(number=change.act.number, salt=bytes(16))) for change in changes
        ]
        changed = client.change_electorate(electorate, entries)
    else:
        changed = client.change_roll(changes)
    assert changed.outcome == PutRollBatchOutcome.DONE


class Hall:
    """A meeting of the enrolled members, already begun. `folder` holds the chair's files."""

    def __init__(self, client: Client, folder: Path, name: str, **settings) -> None:
        self.client = client
        self.folder = folder
        self.name = name
        self.cluster = client.get_roll_head().cluster
        terms = MeetingTerms(secrets.token_bytes(16), "General meeting", ("members",), HALF)
        terms = replace(terms, max_proxies=2, **settings)
        if terms.has_electorate:
            enroll(client, terms.meeting_id)
        assert client.put_meeting(name, terms)
        assert client.begin_meeting(name)

    @property
    def terms(self) -> MeetingTerms:
        return self.client.get_meeting(self.name).terms

    def arrive(self, *names: str) -> None:
        for name in names:
            assert self.client.set_attendance(self.name, NUMBERS[name])

    def give_proxy(self, member: str, holder: str) -> int:
        """Let `holder` vote for `member`, and return the card's number."""
        numbers = NUMBERS[member], NUMBERS[holder]
        given = self.client.give_proxy(self.name, *numbers, holder_code=CODES[holder])
        assert given
        return given.card

    def prepare(self, question, **more) -> str:
        """Add a secret vote, and return its name."""
        draft = VoteDraft(question.text, (question,), secret=True, **more)
        return self.client.put_vote(self.name, draft).name

    def open(self, vote: str) -> bytes:
        """Open a vote, and return its election hash."""
        assert secret.open_secret_vote(self.client, self.folder, self.name, vote)
        return self.client.get_election(vote).sealed

    def voter(self, name: str, card: int = 0) -> VoterKey:
        code = derive_card_code(CODES[name], card) if card else CODES[name]
        return VoterKey.from_code(card_name(card) if card else name, code, self.cluster)

    def cast(self, vote: str, name: str, choice: int, card: int = 0):
        """Cast a member's own ballot, or that of a card that they hold."""
        by = self.voter(name, card)
        election = self.client.get_sealed_election(vote, e=self.client.get_election(vote).sealed)
        file = self.folder / f"{secrets.token_hex(8)}.ballot"
        self.client.seal_vote(election, [[choice]], file, by=by)
        return self.client.cast_sealed(file)

    def advance(self, vote: str) -> secret.Progress:
        return secret.advance_secret_vote(self.client, self.folder, self.name, vote)

    def count(self, vote: str) -> bytes:
        """Return the record, once the closed vote is published."""
        eventually(lambda: self.advance(vote).done, "the vote is published", 90)
        return download_record(self.client, self.client.get_election(vote).sealed)
