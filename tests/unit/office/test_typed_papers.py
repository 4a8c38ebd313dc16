"""What tellers type becomes answers, and totals become papers with those totals."""

from collections import Counter

import pytest

from quorate_client import LocalError
from quorate_counting.answers import SPOILT, check
from quorate_counting.definition import Definition
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_office.paper import Poll, typed
from quorate_office.paper.counting import answers_of
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from support.samples.paper_polls import poll_of, read_sheet


def asking(method, **more):
    fields = {"id": "q", "text": "?", "choices": ["A", "B", "C"], "method": method}
    return Question.from_json(fields | more)


@pytest.mark.parametrize(
    ("question", "text", "answer"),
    [
        (asking("plurality"), " 2 ", (1,)),
        (asking("plurality", seats=2), "3,1", (0, 2)),
        (asking("plurality"), "-", ()),
        (asking("plurality", blank=False), "/", SPOILT),
        (asking("irv"), "Ungültig", SPOILT),
        (asking("irv"), "Nieważny", SPOILT),
        (asking("plurality"), "en blanco", ()),
        (asking("plurality", choices=["Rouge", "Blanc"]), "blanc", (1,)),
        (asking("plurality", choices=["Bon", "Nul"]), "nul", (1,)),
        (asking("irv"), "2 - 1", ((2,), (0,))),
        (asking("irv"), "- - -", ()),
        (asking("schulze"), "1 1 3", ((0, 1), (2,))),
        (asking("schulze"), "2 1 1", ((1, 2), (0,))),
        (asking("score"), "0 - 5", (0, -1, 5)),
        (asking("majority-judgment", grades=["Bad", "Good"]), "2 1 -", (1, 0, -1)),
    ],
)
def test_typed_numbers_and_words_become_the_answer(question, text, answer):
    assert typed.read_answer(question, text) == answer


@pytest.mark.parametrize(
    ("question", "text", "problem"),
    [
        (asking("plurality"), "", "type the answer"),
        (asking("plurality"), ",", "type the answer"),
        (asking("plurality", choices=["Ann", "Marie Blanc"]), "Blanc", "from 1 to 2"),
        (asking("plurality", choices=["Ann", "Blanca"]), "Blanco", "from 1 to 2"),
        (asking("plurality"), "12", "from 1 to 3"),
        (asking("plurality"), "0", "from 1 to 3"),
        (asking("plurality"), "1 2", "only one"),
        (asking("approval"), "1 1", "twice"),
        (asking("plurality", blank=False), "-", "cannot be left blank"),
        (asking("irv"), "1 2", "type 3 entries"),
        (asking("irv"), "1 1 -", "same number"),
        (asking("irv"), "1 3 -", "skips"),
        (asking("score"), "6 0 0", "from 0 to 5"),
    ],
)
def test_a_typo_is_refused_and_never_guessed(question, text, problem):
    with pytest.raises(LocalError, match=problem):
        typed.read_answer(question, text)


def test_a_withdrawal_makes_no_paper_invalid():
    question = asking("irv", min=3)
    assert typed.read_answer(question, "2 - 1", [1]) == ((2,), (0,), (1,))
    assert typed.read_answer(question, "3 2 1", [1]) == ((2,), (1,), (0,))


def expand(question, votes, valid):
    definition = Definition(title="t", groups=("g",), questions=(question,), ends_us=1)
    poll = Poll(None, None, Vote.of_election(Election()), definition)
    return typed.expand_totals(poll, votes, blank=1, spoilt=2, valid=valid, weight=3)


@pytest.mark.parametrize(("votes", "valid"), [([5, 0, 2], 5), ([4, 4, 2], 5), ([1, 1, 1], 3)])
def test_totals_of_several_votes_become_valid_papers(votes, valid):
    question, found = asking("plurality", seats=2), Counter()
    papers = expand(question, votes, valid)
    for each in papers:
        [answer] = answers_of(each)
        assert answer == SPOILT or not check(question, answer)
        found.update([*(answer or ())] * each.ballots)
    assert [found[choice] for choice in range(3)] == votes
    assert sum(each.ballots for each in papers) == valid + 3


@pytest.mark.parametrize(("votes", "valid"), [([3, 0, 0], 2), ([2, 2, 1], 2), ([1, 0, 0], 0)])
def test_impossible_totals_are_refused(votes, valid):
    with pytest.raises(LocalError, match="cannot have these totals"):
        expand(asking("plurality", seats=2), votes, valid)


@pytest.mark.parametrize("text", ["Za,Wstrzymuję się,Przeciw", "a favor a en contra"])
def test_an_answer_of_two_words_is_one_entry(text):
    question = asking("majority-judgment", grades=list(YES_NO_GRADES))
    assert typed.read_answer(question, text) == typed.read_answer(question, "yes abstain no")


def letters_of(question):
    """Return the letters that tellers may type, with the answer that each counts as."""
    names = question.grades or question.choices
    accepted = {}
    for letter in "ABCDEFGHIJKLMNOPQRSTUVWXYZ":
        try:
            [index] = typed.read_answer(question, letter)
        except LocalError as error:
            refusal = str(error)
        else:
            accepted[letter] = names[index]
    assert f"type the whole answer or its number: 1 = {names[0]}, 2 = {names[1]}" in refusal
    return accepted


@pytest.mark.parametrize(
    ("answers", "letters"),
    [
        (("Yes", "No", "Abstain"), ("Y", "N", "A")),
        (("For", "Against", "Abstain"), ("FY", "N", "")),
        (("Zustimmung", "Ablehnung", "Enthaltung"), ("YZ", "N", "E")),
        (("Dafür", "Dagegen", "Enthaltung"), ("Y", "N", "AE")),
        (("A favor", "En contra", "En blanco"), ("Y", "N", "")),
        (("Voor", "Tegen", "Onthouding"), ("VY", "NT", "AO")),
        (("Tak", "Nie", "Wstrzymuję się"), ("TY", "N", "AW")),
        (("1. Pour", "2. Contre", "3. Abstention"), ("PY", "CN", "A")),
        (("Nai", "Ochi", "Lefko"), ("Y", "O", "AL")),
    ],
)
def test_a_letter_counts_only_if_it_fits_one_answer_of_this_ballot(answers, letters):
    expected = {}
    for answer, own_letters in zip(answers, letters, strict=True):
        expected |= dict.fromkeys(own_letters, answer)
    yes, no, abstain = answers
    motion = asking("motion", choices=[yes, no, abstain])
    assert letters_of(motion) == expected
    graded = asking("yes-no-abstain", choices=["Ann"], grades=[no, abstain, yes])
    assert letters_of(graded) == expected
    for index, answer in enumerate(answers):
        assert typed.read_answer(motion, answer) == (index,)
        assert typed.read_answer(motion, str(index + 1)) == (index,)


def test_a_for_abstain_is_refused_if_it_begins_a_candidate():
    assert typed.named_choice(asking("plurality", choices=["Ben", "Abstain"]), "A") == 1
    assert typed.named_choice(asking("plurality", choices=["Ann", "Abstain"]), "A") is None


def test_a_sheet_with_an_ambiguous_letter_is_refused_and_read_with_whole_words():
    poll = poll_of([asking("motion", choices=["For", "Against", "Abstain"])], 2)
    with pytest.raises(LocalError, match=r"line 3: q: .* type the whole answer"):
        read_sheet(poll, b"q\nF\nA\n", "papers.csv")
    papers = read_sheet(poll, b"q\nF\nagainst\n", "papers.csv").papers
    assert [answers_of(paper) for paper in papers] == [[[0]], [[1]]]


@pytest.mark.parametrize(("language", "letters"), [("de", "JNE"), ("de", "YNA"), ("fr", "PCA")])
def test_the_standard_answers_take_the_letters_that_are_printed(language, letters):
    poll = poll_of([asking("motion", choices=["Yes", "No", "Abstain"])], 3, language)
    papers = read_sheet(poll, "\n".join(f"q{letters}").encode(), "papers.csv").papers
    assert [answers_of(paper) for paper in papers] == [[[0]], [[1]], [[2]]]
