"""One election: its paper, its ballots, its end."""

import pytest

from quorate_replication.state import limits
from quorate_replication.state.ballot_box.simple import (
    SimpleBox,
    check_ballot_paper,
    pack_ballot_paper,
)
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.election import Election
from quorate_replication.state.outcome import Outcome
from support.state.state_commands import END, HOUR, NOON


@pytest.fixture
def election() -> Election:
    return an_election(born_closed=False)


def an_election(*, born_closed: bool) -> Election:
    return Election(
        name="budget",
        creator="ann",
        request_id=b"made",
        box=SimpleBox(pack_ballot_paper(["staff"], ["yes", "no", "abstain"]), [0, 0, 0]),
        end_us=END,
        born_closed=born_closed,
    )


# ------------------------------------------------------------------ ballots


def test_a_ballot_counts_for_its_choice_alone(election: Election) -> None:
    assert election.count("ann", "no", b"1") is Outcome.ACCEPTED
    assert election.count("bob", "abstain", b"2") is Outcome.ACCEPTED
    assert election.count("cyd", "no", b"3") is Outcome.ACCEPTED
    assert election.box.tally == [0, 2, 1]


def test_participation_maps_voters_to_requests(election: Election) -> None:
    election.count("ann", "no", b"1")
    assert election.participation == {"ann": b"1"}


@pytest.mark.parametrize("second", ["yes", "no", "of neither kind"])
def test_a_second_ballot_changes_nothing(election: Election, second: str) -> None:
    election.count("ann", "yes", b"1")
    assert election.count("ann", second, b"2") is Outcome.ALREADY_CAST
    assert election.box.tally == [1, 0, 0]
    assert election.participation == {"ann": b"1"}


@pytest.mark.parametrize("wrong", ["", "Yes", "ye", "yess", "yes ", "nope"])
def test_unknown_choice_is_rejected_and_the_voter_can_still_vote(
    election: Election, wrong: str
) -> None:
    assert election.count("ann", wrong, b"1") is Outcome.CHOICE_NOT_FOUND
    assert election.participation == {}
    assert election.box.tally == [0, 0, 0]
    assert election.count("ann", "yes", b"2") is Outcome.ACCEPTED


# ------------------------------------------------------------------ in time


@pytest.mark.parametrize(
    ("cluster_us", "reading_us", "in_time"),
    [
        (NEVER_US, NOON, True),
        (NOON, NOON, True),
        (END - 1, END - 1, True),
        (END - 1, END, False),
        (END, END - 1, False),
        (END, END, False),
        (NEVER_US, END, False),
        (END + HOUR, NEVER_US, False),
        (NEVER_US, NEVER_US, True),
    ],
)
def test_request_is_in_time_only_before_the_end_by_both_clocks(
    election: Election, cluster_us: int, reading_us: int, in_time: bool
) -> None:
    assert election.accepts_at(cluster_us, reading_us) is in_time


def test_election_is_closed_when_the_cluster_clock_reaches_its_end(election: Election) -> None:
    assert not election.is_closed(NEVER_US)
    assert not election.is_closed(END - 1)
    assert election.is_closed(END)


def test_election_created_after_its_end_is_closed_at_any_time() -> None:
    stillborn = an_election(born_closed=True)
    assert stillborn.is_closed(NEVER_US)
    assert not stillborn.accepts_at(NEVER_US, NEVER_US)


# ------------------------------------------------------------------ extensions


def test_the_end_moves_later_only(election: Election) -> None:
    assert election.extend(b"1", END - 1) is Outcome.END_TIME_NOT_LATER
    assert election.extend(b"2", END) is Outcome.END_TIME_NOT_LATER
    assert election.end_us == END
    assert election.extensions == {}
    assert election.extend(b"3", END + 1) is Outcome.ACCEPTED
    assert election.end_us == END + 1
    assert election.extend(b"4", END + 1) is Outcome.END_TIME_NOT_LATER


@pytest.mark.parametrize(
    "no_time_us", [-(2**63), limits.EARLIEST_US - 1, limits.LATEST_US + 1, 2**63 - 1]
)
def test_the_end_cannot_move_to_an_invalid_time(election: Election, no_time_us: int) -> None:
    assert election.extend(b"1", no_time_us) is Outcome.END_TIME_INVALID
    assert election.end_us == END


def test_end_can_move_to_the_latest_valid_time(election: Election) -> None:
    assert election.extend(b"1", limits.LATEST_US) is Outcome.ACCEPTED
    assert election.extend(b"2", limits.LATEST_US) is Outcome.END_TIME_NOT_LATER


def test_extensions_are_accepted_up_to_the_limit(
    election: Election,
) -> None:
    for number in range(1, limits.MAX_EXTENSIONS + 1):
        assert election.extend(b"%d" % number, END + number) is Outcome.ACCEPTED
    last = END + limits.MAX_EXTENSIONS
    assert election.extend(b"more", last + 1) is Outcome.TOO_MANY_EXTENSIONS
    assert election.extend(b"more", last) is Outcome.END_TIME_NOT_LATER
    assert election.end_us == last


# ------------------------------------------------------------------ the ballot paper

LONGEST = "é" * (limits.MAX_NAME_BYTES // 2)


@pytest.mark.parametrize(
    ("name", "groups", "choices"),
    [
        ("e", ("g",), ("c",)),
        (LONGEST, (LONGEST,), (LONGEST,)),
        ('O\'Brien "&" \\ 投票', ("' OR 1=1", "g"), ("a", "aa", "aaa", "A", " a")),
        ("e", tuple(map(str, range(limits.MAX_GROUPS))), ("c",)),
        ("e", ("g",), tuple(map(str, range(limits.MAX_CHOICES)))),
        ("e", ("g",), ("Zo\u00eb", "Zoe\u0308")),
    ],
    ids=["shortest", "longest names", "awkward", "all groups", "all choices", "normal forms"],
)
def test_ballot_paper_within_the_limits_is_accepted(
    name: str, groups: tuple[str, ...], choices: tuple[str, ...]
) -> None:
    assert check_ballot_paper(name, groups, choices) is Outcome.ACCEPTED


MANY_GROUPS = tuple(map(str, range(limits.MAX_GROUPS + 1)))
MANY_CHOICES = tuple(map(str, range(limits.MAX_CHOICES + 1)))


@pytest.mark.parametrize(
    ("name", "groups", "choices", "outcome"),
    [
        ("e", (), ("c",), Outcome.GROUPS_OR_CHOICES_MISSING),
        ("e", ("g",), (), Outcome.GROUPS_OR_CHOICES_MISSING),
        ("", (), (), Outcome.GROUPS_OR_CHOICES_MISSING),
        ("", ("g",), ("c",), Outcome.NAME_INVALID),
        ("", ("",), ("",), Outcome.NAME_INVALID),
        (LONGEST + "x", ("g",), ("c",), Outcome.NAME_INVALID),
        ("e", ("g", ""), ("c",), Outcome.GROUP_INVALID),
        ("e", (LONGEST + "x",), ("c",), Outcome.GROUP_INVALID),
        ("e", MANY_GROUPS, ("c",), Outcome.GROUP_INVALID),
        ("e", ("",), ("",), Outcome.GROUP_INVALID),
        ("e", ("g",), ("c", ""), Outcome.CHOICES_INVALID),
        ("e", ("g",), (LONGEST + "x",), Outcome.CHOICES_INVALID),
        ("e", ("g",), MANY_CHOICES, Outcome.CHOICES_INVALID),
        ("e", ("g",), ("c", "d", "c"), Outcome.CHOICES_INVALID),
    ],
)
def test_the_first_error_of_a_ballot_paper_is_reported(
    name: str, groups: tuple[str, ...], choices: tuple[str, ...], outcome: Outcome
) -> None:
    assert check_ballot_paper(name, groups, choices) is outcome
