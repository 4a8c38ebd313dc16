"""Refusals that keep a voter from casting a ballot that would not count, or not as they meant."""
# ruff: noqa: SLF001 - each test reaches only the guard that it names

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
import typer

from quorate_cli.commands import vote_sealed
from quorate_cli.options import ballot, prompts
from quorate_cli.options.common import Settings
from quorate_cli.output.outcomes import Deleted, Rejected
from quorate_client import (
    CastSealedBallotOutcome,
    LocalError,
    SealedStage,
    Unknown,
)
from quorate_counting import Question
from quorate_office.bundles import casting as bundle_casting
from quorate_office.bundles.files import SealedLine

ADA = SimpleNamespace(name="ada", electorate=b"", ballot_key=None)
ELECTION_HASH = bytes(32)


@pytest.fixture
def client(monkeypatch):
    client = MagicMock()
    monkeypatch.setattr(Settings, "client", lambda _: nullcontext(client))
    return client


def listing(**changes):
    """Return the election "board" as `list_my_elections` gives it."""
    election = SimpleNamespace(name="board", sealed=ELECTION_HASH, electorate=b"list")
    fields = {"on_paper": False, "excluded": False, "needs_other_code": False, "voted": False}
    return SimpleNamespace(election=election, **(fields | changes))


def booth(stage=SealedStage.OPEN, *, is_deleted=False, codes=""):
    """Return the booth of a sealed election for the group "members", who all have weight 1."""
    definition = SimpleNamespace(
        title="board",
        e=ELECTION_HASH,
        codes=codes,
        meeting=None,
        groups=["members"],
        class_weights={1},
        ballot_weight=lambda _number, weight: weight,
    )
    election = SimpleNamespace(
        definition=definition,
        stage=stage,
        is_deleted=is_deleted,
        response=SimpleNamespace(annulled_because=""),
    )
    return vote_sealed.Booth(Settings(), election, Path("missing.ballot"))


@pytest.mark.parametrize(
    ("stage", "outcome"),
    [
        (SealedStage.ANNOUNCED, "ELECTION_NOT_OPEN"),
        (SealedStage.ANNULLED, "ELECTION_ANNULLED"),
        (SealedStage.FINAL, "ELECTION_CLOSED"),
    ],
)
def test_no_ballot_is_sealed_unless_the_election_is_open(stage, outcome):
    with pytest.raises(Rejected) as refusal:
        booth(stage).vote(ADA, ballot.BallotSource())
    assert refusal.value.outcome == outcome


def test_no_ballot_is_sealed_for_a_deleted_election():
    with pytest.raises(Deleted):
        booth(is_deleted=True).vote(ADA, ballot.BallotSource())


@pytest.mark.parametrize(
    ("codes", "entry", "listed", "message"),
    [
        ("", {}, {"on_paper": True}, "you vote on paper"),
        ("", {}, {"excluded": True}, "added after this election's roll was frozen"),
        ("", {"group": "guests"}, {}, "group may not vote"),
        ("", {"weight": 2}, {}, "group may not vote"),
        ("own", {"number": 0}, {}, "group may not vote"),
        ("own", {"number": 0}, {"needs_other_code": True}, "this code is not for this election"),
        ("own", {"number": 0}, {"excluded": True}, "not on this election's list of voters"),
    ],
)
def test_voter_who_is_not_entitled_seals_no_ballot(codes, entry, listed, message, client):
    entitled = {"number": 7, "weight": 1, "group": "members"}
    client.get_my_entry.return_value = SimpleNamespace(**(entitled | entry))
    client.list_my_elections.return_value = [listing(**listed)]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(vote_sealed, "check_ballot_key", lambda *_: None)
        with pytest.raises(Rejected, match=message):
            booth(codes=codes)._weight_of(client, ADA)


@pytest.mark.parametrize(("election_hash", "key"), [(b"other", None), (ELECTION_HASH, b"bea's")])
def test_sealed_ballot_of_another_election_or_voter_is_not_resumed(election_hash, key, monkeypatch):
    pending = SimpleNamespace(definition=SimpleNamespace(e=election_hash), key=key)
    monkeypatch.setattr(vote_sealed, "read_sealed_ballot", lambda _: pending)
    with pytest.raises(LocalError, match="the file of another ballot"):
        booth()._check_pending(Path("board.ballot"), ADA, ballot.BallotSource())


def test_voter_who_sees_another_fingerprint_does_not_vote(monkeypatch):
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(prompts, "ask", lambda _: "no")
    with pytest.raises(typer.Abort):
        vote_sealed._confirm_fingerprint()


def test_voter_on_paper_is_not_asked_for_a_plain_ballot(client):
    client.list_my_elections.return_value = [listing(on_paper=True)]
    definition = SimpleNamespace(questions=["only one"], revote=False, paper_s=3600)
    with pytest.raises(Rejected, match="you vote on paper"):
        ballot._check_may_still_vote(client, "board", definition, ADA)


def test_one_choice_does_not_answer_several_questions():
    questions = [MagicMock(spec=Question), MagicMock(spec=Question)]
    with pytest.raises(LocalError, match="there are 2 questions"):
        ballot.BallotSource(choice="Ann").vote(questions, title="")


def test_bundled_ballot_without_enough_signatures_stays_out_of_the_log():
    answer = SimpleNamespace(outcome=CastSealedBallotOutcome.ACCEPTED, is_cast=False)
    client = MagicMock()
    client.cast_sealed_ballots.side_effect = lambda *_, on_result, **__: on_result(0, answer)
    log = MagicMock(ids=[bytes(16)], answered=set())
    line = SealedLine(1, ELECTION_HASH, 7, b"key", b"ballot", bytes(64))
    with pytest.raises(Unknown, match="lack the signatures of a majority"):
        bundle_casting.cast_bundle(client, [line], {}, log, print)
    log.add.assert_not_called()
