"""Random elections: the second reader decides alike, and no withdrawal breaks a count."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.registry import METHODS
from quorate_counting.result import Result
from quorate_record.audit.without_votes import read_result
from support.second_reader.rules import COUNTED_HERE, People, is_new, quorum_of, result_of

NAMES = ["Ann", "Ben", "Cyn", "Dan"]
shares = st.sampled_from([{"more_than": "1/2"}, {"at_least": "1/2"}, {"at_least": "2/3"}])
bases = st.sampled_from(["yes+no", "yes+no+invalid", "ballots", "entitled"])


@st.composite
def questions(draw: st.DrawFn, methods: list[str]) -> Question:
    name = draw(st.sampled_from(methods))
    method = METHODS[name]
    fields: dict[str, Any] = {"id": "q", "text": "?", "method": name}
    if draw(st.booleans()):
        fields["quorum"] = draw(shares) | {"by": draw(st.sampled_from(["heads", "weight", "both"]))}
    if draw(st.booleans()):
        fields["weighted"] = draw(st.booleans())
    if "majority" in method.options and draw(st.booleans()):
        fields["majority"] = draw(shares) | {"of": draw(bases)}
    if method.is_motion:
        more_than_half = "at_least" not in fields.get("majority", {})
        return Question.from_json(fields | {"casting_vote": more_than_half and draw(st.booleans())})
    fields["choices"] = NAMES[: draw(st.integers(1, 4))]
    fields["seats"] = 1 if method.single_seat else draw(st.integers(1, 3))
    fields["ties"] = draw(st.sampled_from(["lot", "none"]))
    if "none_of_the_above" in method.options and draw(st.booleans()):
        fields["none_of_the_above"] = True
    if method.scale == "grades" and not method.yes_or_no:
        fields["grades"] = ["poor", "fair", "good"]
    return Question.from_json(fields)


def answers(question: Question) -> st.SearchStrategy[Any]:
    size = len(question.choices)
    if question.kind == "scoring":
        return st.lists(st.integers(0, question.best), min_size=size, max_size=size)
    some = st.lists(st.integers(0, size - 1), max_size=question.max, unique=True)
    return some.map(sorted if question.kind == "choosing" else lambda order: [[n] for n in order])


def held(data: st.DataObject, question: Question) -> tuple[Any, Context, Result]:
    """Return random ballots with their weights, the facts of their election, and its result."""
    weights = st.sampled_from([1, 1, 3])
    ballots = data.draw(st.lists(st.tuples(answers(question), weights), max_size=8))
    lost, absent = (data.draw(st.lists(weights, max_size=3)) for _ in range(2))
    voted = [*lost, *(weight for _, weight in ballots)]
    weighted, profile = question.weighted is not False, dict[bytes, int]()
    for answer, weight in ballots:
        packed = pack(question, answer)
        profile[packed] = profile.get(packed, 0) + (weight if weighted else 1)
    context = Context(
        entitled=Headcount(len(voted + absent), sum(voted + absent)),
        voted=Headcount(len(voted), sum(voted)),
        weighted=weighted,
        invalid=sum(lost) if weighted else len(lost),
        withdrawn=[each for each in question.candidates if data.draw(st.integers(0, 2)) == 2],
    )
    return ballots, context, count(question, profile, b"seed", context)


@pytest.mark.long
@given(question=questions([f"{name}/1" for name in COUNTED_HERE]), data=st.data())
def test_the_second_reader_decides_alike(question: Question, data: st.DataObject) -> None:
    ballots, context, result = held(data, question)
    assert context.voted is not None
    assert context.entitled is not None
    turnout = People(*context.voted), People(*context.entitled)
    ours, written = result.as_json(question), question.as_json()
    theirs = result_of(written, ballots, context.withdrawn, *turnout)
    assert {name: ours.get(name) for name in theirs} == theirs
    assert ours.get("quorum") == quorum_of(written, *turnout)


@pytest.mark.long
@given(question=questions(list(METHODS)), data=st.data())
def test_every_method_counts_whoever_withdraws(question: Question, data: st.DataObject) -> None:
    """A count that raises would be retried for ever."""
    _, context, result = held(data, question)
    assert not set(result.elected) & set(context.withdrawn)
    assert read_result(question, result.as_json(question)) == result
    assert is_new(question.as_json()) == (question.version > 1)
