"""A new vote on one seat: its name, its candidates, its question and its refusals."""

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate_client import LocalError, MeetingState, SealedStage
from quorate_counting import Question
from quorate_counting.pitfalls import other_seats
from quorate_counting.publishing.markdown import to_text
from quorate_counting.registry import METHODS
from quorate_office.elections import refilling
from quorate_office.elections.candidacies import candidacy_warnings
from quorate_office.elections.seat_ballot import Candidate, check_names, field_for, seat_question
from quorate_office.i18n import LANGUAGES
from quorate_office.results.seat_wording import word_description
from quorate_office.results.seats import Holding, read_seats
from quorate_office.votes.seat_names import NewVote, read_name
from quorate_office.votes.vote import Vote
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES, MAX_NOTICES
from quorate_proto.v1.election_pb2 import Election, GetRoundsResponse
from support.samples.results import HALF, PEOPLE, counted, published

BOARD = counted("approval", {"01": 5, "1": 1, "2": 1}, seats=2, text="Board")
CHAIR = counted("plurality", {"2": 5, "0": 1}, text="Chair")
FOR_PEOPLE = [name for name, method in METHODS.items() if not method.one_choice]


def seats_of(*pairs, **election):
    client = SimpleNamespace(
        get_rounds=lambda _: GetRoundsResponse(), list_elections=lambda **_: ()
    )
    vote = Vote.of_election(Election(name="agm", **election))
    return read_seats(client, Path(), vote, {"agm": published(*pairs)})


def with_new_vote(seat, title="AGM: new vote on seat 1", **outcome):
    vote = Vote.of_election(Election(name="agm-refill-1", title=title))
    return replace(seat, holdings=[*seat.holdings, Holding(vote=vote, **outcome)], attempts=1)


def question(**fields):
    return Question.from_json({"id": "q", "text": "Board", "choices": PEOPLE, **fields})


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("attempt", [1, 12])
def test_name_and_title_lead_back_to_the_seat(language, attempt):
    new_vote = NewVote("Board: 2031 (North)", 3, attempt, language)
    assert read_name(new_vote.name) == new_vote._replace(language="en")
    assert read_name(new_vote.title) == new_vote


@pytest.mark.parametrize("name", ["board", "board-refill", "Board: round 2", "board-refill-0"])
def test_other_names_are_no_new_votes(name):
    assert read_name(name) is None


def test_seats_are_numbered_in_ballot_order_and_only_people_have_them():
    vacant = counted("plurality", {"": 1}, text="Auditor")
    venue = counted("plurality", {"0": 1}, text="Venue", choices=["Town Hall", "Old Mill"])
    seats = seats_of(counted("motion", {"0": 1}), BOARD, vacant, venue, CHAIR)
    assert [(seat.number, *seat.winners) for seat in seats] == [(1, "Ann"), (2, "Ben"), (5, "Cyn")]


def test_field_lacks_the_winners_and_does_not_suggest_the_holder_of_another_office():
    seats = seats_of(BOARD, CHAIR)
    field = field_for(seats[0], seats)
    assert field.candidates == [Candidate("Cyn", holds="Chair"), Candidate("Dan")]
    assert field.suggested == ["Dan"]


def test_field_lacks_a_candidate_who_withdrew():
    seats = seats_of(counted("plurality", {"0": 2, "1": 1}, withdrawn=[2]))
    assert field_for(seats[0], seats).suggested == ["Ben", "Dan"]


def test_winner_of_a_new_vote_cannot_stand_for_the_next_seat():
    first, second = seats_of(BOARD)
    first = with_new_vote(first, winner="Cyn", losers=["Dan"])
    assert field_for(second, [first, second]).suggested == ["Dan"]
    assert field_for(first, [first, second]).barred == ["Ann", "Cyn", "Ben"]


def test_added_names_are_tidied_and_stand_once():
    seats = seats_of(BOARD)
    typed = ["Cyn", " zoe  Park ", "", "CYN", "Zoe Park", "Ben (17)"]
    assert check_names(field_for(seats[0], seats), typed) == ["Cyn", "zoe Park", "Ben (17)"]


@pytest.mark.parametrize(
    ("typed", "refusal"),
    [(["ann"], "has won a seat"), (["Dan", "Ben"], "has won a seat"), ([" "], "nobody stands")],
)
def test_winners_and_an_empty_ballot_are_refused(typed, refusal):
    seats = seats_of(BOARD)
    with pytest.raises(LocalError, match=refusal):
        check_names(field_for(seats[0], seats), typed)


@pytest.mark.parametrize("method", FOR_PEOPLE)
def test_every_method_fills_one_seat_and_a_lone_candidate_faces_yes_or_no(method):
    first = question(
        method=method,
        seats=1 if METHODS[method].single_seat else 3,
        quorum={"at_least": 3},
        weighted=True,
        details={"Dan": {"statement": "Trust me"}, "Ann": {"statement": "No, me"}},
        **({"grades": ["poor", "good"]} if "judgment" in method else {}),
    )
    contested = seat_question(first, ["Dan", "Zoe"], "en")
    lone = seat_question(first, ["Dan"], "en")
    assert (contested.rule, lone.method) == (first.rule, "yes-no-abstain")
    assert contested.max == (1 if first.method == "plurality" else 2)
    for asked in (contested, lone):
        assert (asked.seats, asked.quorum, asked.weighted) == (1, first.quorum, True)
        assert asked.details[0].statement == "Trust me"


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"method": "approval", "max": 2}, {"max": 1}),
        ({"method": "meek", "min": 4}, {"min": 3, "max": 3}),
        ({"method": "meek", "max": 2}, {"min": 1, "max": 2}),
        ({"method": "cumulative", "votes": 6, "max_per_candidate": 3}, {"best": 1}),
        ({"method": "yes-no-abstain", "max_yes": 2}, {"max_yes": 1}),
        ({"method": "plurality", "none_of_the_above": "RON"}, {"choices": ("A", "B", "C", "RON")}),
    ],
)
def test_limits_follow_the_one_seat(fields, expected):
    asked = seat_question(question(seats=2, **fields), ["A", "B", "C"], "en")
    assert {name: getattr(asked, name) for name in expected} == expected


def test_lone_candidate_needs_the_first_votes_majority():
    two_thirds = {"at_least": "2/3", "of": "ballots"}
    first = question(
        method="plurality", majority=two_thirds, none_of_the_above=True, write_ins=True
    )
    lone = seat_question(first, ["Dan"], "en")
    assert (lone.choices, lone.majority) == (("Dan",), first.majority)
    assert (
        seat_question(question(method="plurality", majority=HALF), ["Dan"], "en").majority is None
    )


@pytest.mark.parametrize("language", LANGUAGES)
def test_text_that_states_the_first_votes_seats_gets_no_warning(language):
    first = question(method="plurality", seats=3, text="Elect three auditors")
    asked = seat_question(first, ["Dan", "Zoe"], language)
    assert other_seats(asked, "Election of 3 auditors") == 0


def test_remark_is_due_until_one_names_this_very_vote():
    def due(*remarks):
        corrections = {"remarks": [{"text": text} for text in remarks]}
        seat = seats_of(BOARD, corrections=corrections)[0]
        return [text for _, text in with_new_vote(seat, is_counted=False).unnoted]

    [remark] = due()
    assert remark == (
        "Ann does not take the seat in “Board”. It is filled again in the vote "
        "“AGM: new vote on seat 1”."
    )
    assert due(remark) == []
    assert due(remark.replace("seat 1", "seat 12"), remark.replace("1”", "1 (2)”")) == [remark]


@pytest.mark.parametrize("language", LANGUAGES)
def test_remark_with_long_texts_fits_and_is_recognised(language):
    long = counted("plurality", {"0": 1}, text="Who? " + "é" * 900, choices=["É" * 120])
    seat = with_new_vote(seats_of(long)[0], NewVote("é" * 400, 1, 1, language).title)
    [(part, remark)] = seat.unnoted
    assert len(remark.encode()) <= MAX_NOTICE_BYTES
    assert NewVote("é", 1, 1, language).title in remark
    part.corrections.remarks.add(text=remark)
    assert seat.unnoted == []


def test_only_the_last_winner_of_a_seat_can_leave_it():
    seats = seats_of(BOARD)
    with pytest.raises(LocalError, match="says that Dan has won"):
        refilling.find_seats(seats, "Dan")
    assert refilling.find_seats(seats, "ben") == [seats[1]]
    with pytest.raises(LocalError, match="Cyn has won that seat in a new vote"):
        refilling.require_leaver(with_new_vote(seats[0], winner="Cyn"), "Ann")


@pytest.mark.parametrize(
    ("election", "refusal"),
    [
        ({"meeting": "hall"}, "the meeting has ended"),
        ({"sealed": b"hash"}, "confirm the result"),
        ({"corrections": {"remarks": [{"text": "Hm"}] * MAX_NOTICES}}, "no room"),
    ],
)
def test_no_new_vote_opens_unless_the_result_takes_its_remark(election, refusal):
    client = SimpleNamespace(
        get_meeting=lambda _: SimpleNamespace(state=MeetingState.ENDED),
        get_sealed_election=lambda *_, **__: SimpleNamespace(stage=SealedStage.PROVISIONAL),
    )
    with pytest.raises(LocalError, match=refusal):
        refilling.require_ready(client, seats_of(CHAIR, **election)[0])


def test_seat_has_one_new_vote_at_a_time():
    with pytest.raises(LocalError, match="has no result yet"):
        refilling.require_ready(None, with_new_vote(seats_of(CHAIR)[0], is_counted=False))


def test_check_before_opening_names_who_stands_twice():
    chair = question(method="plurality", text="Chair", choices=["Di Dunn", "Bo Birch"])
    treasurer = question(method="irv", text="Treasurer", choices=["Fay Fox", "Dunn, Di"])
    [warning] = candidacy_warnings([chair, CHAIR[0], treasurer])
    assert "Di Dunn (1. Chair, 3. Treasurer)" in warning
    assert candidacy_warnings([chair, CHAIR[0]]) == []


def test_new_ballot_shows_the_signs_in_a_title_without_backslashes():
    title = "Local #12 [north_east]"
    assert f"“{title}”" in to_text(word_description("Ann", title, "en"))
