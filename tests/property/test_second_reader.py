"""The second reader, which knows only the manual, judges answers and counts them as we do."""

import random
from collections import Counter
from contextlib import suppress
from itertools import product

import pytest

from quorate_counting import Context, Headcount, Question, QuestionError, check, count, pack
from quorate_counting.answers import SPOILT, SPOILT_PACKED
from quorate_counting.doubts import Doubts, assess
from quorate_counting.registry import METHODS
from quorate_counting.write_ins import CountInput, recount, with_new_names
from quorate_record.formats.definition import max_ballot_bytes
from support.second_reader import answers, seats, write_ins
from support.second_reader.basis import WrongError
from support.second_reader.doubts import Doubt
from support.second_reader.rules import COUNTED_HERE, People, result_of

CASES = 100
OPTIONS = {
    "seats": [2, 2, 3, 5],
    "write_ins": [True],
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
SPELLINGS = ["a", "B.", "Zoe", "zoe", "Yan", "Ünal", "\uff3a", "\U00020bb7", " Xi", '"' * 51]
NAMES = ["A", "B", "C", "Zoe", "Zoe", "Yan", "Yan", "Ünal", "Xi", "Wu", "Vi", "zoe!", "a"]


def random_question(rng, method, options=OPTIONS, size=4, **fixed):
    choices = [*"ABC", *map(str, range(size - 3))]
    fields = {"id": "q", "text": "?", "method": method, "choices": choices, **fixed}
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
        chosen = rng.sample(range(size + 1), min(size, rng.choice([0, 0, 1, 1, 1, 2, 3])))
        names = rng.sample(
            SPELLINGS, rng.choice([0, 1, 1, 2] if question.write_ins else [0] * 9 + [1])
        )
        return sorted(chosen) + sorted(names)
    if question.write_ins:
        names = sorted(rng.sample(SPELLINGS, rng.choice([0, 1, 1, 2])))
        pairs = [[name, rng.choices([0, 1, 2, 3, True], [1, 12, 6, 2, 0.5])[0]] for name in names]
        return [
            *rng.choices([0, 1, 2], [10, 2, 1], k=size),
            *(names if rng.random() < 0.05 else pairs),
        ]
    length = rng.choice([0, size - 1, *[size] * 10])
    return rng.choices([-1, 0, 1, 2, 3, True], [1, 12, 5, 6, 0.5, 0.2], k=length)


class Case:
    """Random ballots, on whose validity both readers agree, and what each needs to count them."""

    def __init__(self, rng, question):
        self.question = question
        self.written = question.as_json()
        weighted = question.weighted is not False
        self.ballots = [(SPOILT, 1)] if rng.random() < 0.2 else []
        profile = Counter({SPOILT_PACKED: 1} if self.ballots else {})
        invalid = []
        for weight in rng.choices([1, 1, 1, 2], k=rng.randint(0, 14)):
            answer = random_answer(rng, question)
            is_valid = not check(question, answer)
            assert is_accepted(answers.check_answer, self.written, answer) == is_valid, answer
            if is_valid:
                self.ballots.append((answer, weight))
                profile[pack(question, answer)] += weight if weighted else 1
            else:
                invalid.append(weight)
        weights = [weight for _, weight in self.ballots] + invalid
        voted = len(weights), sum(weights)
        entitled = len(weights) + 2, sum(weights) + 3
        self.withdrawn = [choice for choice in question.candidates if rng.random() < 0.1]
        context = Context(
            entitled=Headcount(*entitled),
            voted=Headcount(*voted),
            weighted=weighted,
            invalid=sum(invalid) if weighted else len(invalid),
            withdrawn=self.withdrawn,
        )
        self.count_input = CountInput(question, profile, b"seed", context)
        self.facts = self.withdrawn, People(*voted), People(*entitled)

    def compare(self, result, theirs):
        """Check that both have the same result, and the same doubts with and without a paper."""
        question = with_new_names(self.question, result)
        ours = result.as_json(question)
        assert {name: ours.get(name) for name in theirs} == theirs, vars(self)
        assert ours.keys() - theirs.keys() <= {"quorum", "withdrawn"}
        for papers in (0, 1):
            doubts = Doubts(papers=Headcount(papers, papers))
            shown = assess(question, result, doubts, weighted=self.count_input.context.weighted)
            doubt = Doubt(self.written, ours, People(0, 0), People(papers, papers))
            assert doubt.is_undecided() == (shown.result.decision == "undecided"), vars(doubt)


@pytest.mark.long
@pytest.mark.parametrize("method", COUNTED_HERE)
def test_both_readers_take_the_same_answers_and_get_the_same_result(method):
    rng = random.Random(method)  # noqa: S311 - repeatable cases
    for _ in range(CASES):
        case = Case(rng, random_question(rng, method))
        theirs = result_of(case.written, case.ballots, *case.facts)
        lot = seats.tickets(case.written, case.ballots, b"seed")
        case.compare(count(*case.count_input), theirs | seats.winners(case.written, theirs, lot))


@pytest.mark.long
@pytest.mark.parametrize("has_candidates", [True, False])
@pytest.mark.parametrize("method", ["plurality", "approval", "cumulative"])
def test_both_readers_take_the_same_reviews_and_get_the_same_recount(method, has_candidates):
    rng = random.Random(method)  # noqa: S311 - repeatable cases
    verdicts = Counter()
    for _ in range(CASES * 2):
        fixed = {"write_ins": True} if has_candidates else {"write_ins": True, "choices": []}
        case = Case(rng, random_question(rng, method, **fixed))
        signed = result_of(case.written, case.ballots, *case.facts)
        lot = seats.tickets(case.written, case.ballots, b"seed")
        case.compare(count(*case.count_input), signed | seats.winners(case.written, signed, lot))
        spellings = write_ins.spellings_of(case.ballots)
        if not spellings:
            continue
        accepted = [[spelling, rng.choice(NAMES)] for spelling in spellings if rng.random() < 0.7]
        review = case.written, case.ballots, case.withdrawn, accepted
        is_valid = is_accepted(write_ins.check_review, *review)
        verdicts[is_valid] += 1
        if is_valid:
            theirs = write_ins.recount(case.written, case.ballots, accepted, b"seed", *case.facts)
            case.compare(recount(case.count_input, dict(accepted)), theirs)
        else:
            with pytest.raises(ValueError, match=r"differs from another|has withdrawn"):
                recount(case.count_input, dict(accepted))
    assert verdicts[True] > 10
    assert verdicts[False] > 10 or not has_candidates  # most refusals are about listed names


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
    options = {"seats": [3, 30], "write_ins": [True]} | options
    for _ in range(10):
        question = random_question(rng, method.short_name, options, size=12)
        written = question.as_json()
        assert answers.longest_ballot([written]) == max_ballot_bytes([question]), written
