"""The second reader, which knows only the manual, judges answers and counts them as we do."""

import random
from collections import Counter
from contextlib import suppress
from itertools import product

import pytest

from quorate_counting import Context, Headcount, Question, QuestionError, check, count, pack
from quorate_counting.answers import SPOILT, SPOILT_PACKED
from quorate_counting.registry import METHODS
from quorate_record.formats.definition import max_ballot_bytes
from support.second_reader import answers, seats
from support.second_reader.basis import WrongError
from support.second_reader.rules import COUNTED_HERE, People, result_of

OPTIONS = {
    "seats": [2, 2, 3, 5],
    "votes": [1, 2, 4, 12],
    "max_per_candidate": [1, 2],
    "max_yes": [1, 2],
    "max": [1, 2, 3],
    "min": [1, 2],
    "blank": [False],
    "weighted": [False],
    "ties": ["none", "ballot-order", "reverse-ballot-order"],
    "majority": [{"at_least": "1/3", "of": of} for of in ("yes+no", "yes+no+invalid", "ballots")],
    "none_of_the_above": ["C"],
    "quorum": [{"at_least": "2/3"}],
}


def random_question(rng, method, options=OPTIONS, size=4):
    choices = [*"ABC", *map(str, range(size - 3))]
    fields = {"id": "q", "text": "?", "method": method, "choices": choices}
    if method == "motion":
        fields["choices"] = choices[:3]
    if method == "majority-judgment":
        fields["grades"] = ["bad", "fair", "good"]
    for name, values in options.items():
        with suppress(QuestionError):  # the method or another option does not allow it
            if rng.random() < 0.4:
                fields = Question.from_json(fields | {name: rng.choice(values)}).as_json()
    return Question.from_json(fields)


def is_accepted(read, *arguments):
    try:
        read(*arguments)
    except WrongError:
        return False
    return True


def random_answer(rng, question):
    """Return an answer that is often valid, and otherwise nearly so."""
    size = len(question.choices)
    if question.kind == "choosing":
        return sorted(rng.sample(range(size + 1), rng.choice([0, 1, 1, 1, 2, 3])))
    length = rng.choice([0, size - 1, *[size] * 10])
    return rng.choices([-1, 0, 1, 2, 3, True], [1, 12, 5, 6, 0.5, 0.2], k=length)


@pytest.mark.long
@pytest.mark.parametrize("method", COUNTED_HERE)
def test_both_readers_take_the_same_answers_and_get_the_same_result(method):
    rng = random.Random(method)  # noqa: S311 - repeatable cases
    for _ in range(120):
        question = random_question(rng, method)
        written = question.as_json()
        weighted = question.weighted is not False
        ballots = [(SPOILT, 1)] if rng.random() < 0.2 else []
        profile = Counter({SPOILT_PACKED: 1} if ballots else {})
        invalid = []
        for weight in rng.choices([1, 1, 1, 2], k=rng.randint(0, 10)):
            answer = random_answer(rng, question)
            is_valid = not check(question, answer)
            assert is_accepted(answers.check_answer, written, answer) == is_valid, (written, answer)
            if is_valid:
                ballots.append((answer, weight))
                profile[pack(question, answer)] += weight if weighted else 1
            else:
                invalid.append(weight)
        weights = [weight for _, weight in ballots] + invalid
        voted = len(weights), sum(weights)
        entitled = len(weights) + 2, sum(weights) + 3
        context = Context(
            entitled=Headcount(*entitled),
            voted=Headcount(*voted),
            weighted=weighted,
            invalid=sum(invalid) if weighted else len(invalid),
            withdrawn=[choice for choice in question.candidates if rng.random() < 0.15],
        )
        ours = count(question, profile, b"seed", context).as_json(question)
        theirs = result_of(written, ballots, context.withdrawn, People(*voted), People(*entitled))
        theirs |= seats.winners(written, theirs, seats.tickets(written, ballots, b"seed"))
        assert {name: ours.get(name) for name in theirs} == theirs, (written, ballots)
        assert ours.keys() - theirs.keys() <= {"quorum", "withdrawn"}


@pytest.mark.parametrize("method", ["cumulative", "yes-no-abstain", "approval"])
def test_both_readers_take_the_same_limits_as_canonical(method):
    usual = Question.from_json({"id": "q", "text": "?", "method": method, "choices": list("ABC")})
    limits = [
        [{}, {"seats": 2}],
        [{}, {"min": 3}],
        [{}, *({"votes": votes} for votes in (0, 1, 2, 200, 201))],
        [{}, *({"max_per_candidate": most} for most in (0, 1, 2))],
        [{}, *({"max_yes": most} for most in (0, 200, 201))],
    ]
    for parts in product(*limits):
        written = usual.as_json()
        for part in parts:
            written |= part
        is_canonical = False
        with suppress(QuestionError):
            is_canonical = Question.from_json(written).as_json() == written
        assert is_accepted(answers.check_limits, written) == is_canonical, written


@pytest.mark.parametrize("method", METHODS.values(), ids=METHODS)
def test_both_readers_find_the_same_longest_ballot(method):
    rng = random.Random(1)  # noqa: S311 - repeatable cases
    options = {"top": [9, 10, 100], "votes": [9, 10, 100], "max": [1, 5, 11], "min": [1, 3]}
    for _ in range(10):
        question = random_question(rng, method.short_name, options, size=12)
        written = question.as_json()
        assert answers.longest_ballot([written]) == max_ballot_bytes([question]), written
