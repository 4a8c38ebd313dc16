"""What yes, no and abstain count as depends on the ballot alone, whatever they are called."""

from collections import Counter
from contextlib import contextmanager
from unittest.mock import patch

from hypothesis import given, settings
from hypothesis import strategies as st

from quorate_client import LocalError
from quorate_counting import count, pack, vocabulary
from quorate_counting.naming import read_answer
from quorate_office.election_toml import parse_draft_table
from quorate_office.paper import typed
from quorate_office.paper.counting import answers_of
from support.samples.paper_polls import poll_of, read_sheet

KEYS = ("yes", "no", "abstain")
STANDARD = {"yes": "Yes", "no": "No", "abstain": "Abstain"}
PHRASES = [
    "Against the merger",
    "For the merger",
    "Estoy en contra",
    "Estoy a favor",
    "Zustimmung",
    "Ablehnung",
    "Approve",
    "Reject",
    "No objection",
    "Not now",
    "En blanco",
    "Blank",
    "Void",
    "Kyllä",
    "Ei",
    "赞成",
]
SURE = {
    "yes": ["Yes", "For", "Aye", "Dafür", "A favor", "Tak", "1. Pour"],
    "no": ["No", "Against", "Dagegen", "En contra", "Tegen", "Przeciw", "2. Contre"],
    "abstain": ["Abstain", "Enthaltung", "Onthouding", "Wstrzymuję się"],
}
METHODS = st.sampled_from(["motion", "yes-no-abstain"])
NAMES = st.fixed_dictionaries({key: st.sampled_from(SURE[key] + PHRASES) for key in KEYS}).filter(
    lambda names: len(set(names.values())) == len(KEYS)
)
VOTES = st.lists(st.sampled_from(KEYS), min_size=1, max_size=6)
quickly = settings(max_examples=40)


def declared(method, names):
    table = {"id": "q", "text": "?", "method": method, **names}
    if method != "motion":
        table["choices"] = ["Ann"]
    election = {"name": "e", "title": "E", "groups": ["g"], "sealed": False, "questions": [table]}
    written = parse_draft_table(election | {"ends": "2100-01-01T00:00:00Z"})
    assert not written.warnings
    return written.definition.questions[0]


def as_typed(question, text):
    return typed.read_answer(question, text)


def in_a_sheet(question, text):
    heading = "Ann" if question.grades else "q"
    content = f'{heading}\n"{text}"\n'.encode()
    [paper] = read_sheet(poll_of([question], 1), content, "papers.csv").papers
    [answer] = answers_of(paper)
    return tuple(answer) if isinstance(answer, list) else answer


def in_a_file(question, text):
    return read_answer(question, {"Ann": text} if question.grades else text)


READERS = st.sampled_from([as_typed, in_a_sheet, in_a_file])


def read_or_none(reader, question, text):
    try:
        return reader(question, text)
    except (LocalError, ValueError):
        return None


def counted(question, answers):
    return count(question, Counter(pack(question, answer) for answer in answers), b"")


@contextmanager
def empty_vocabulary():
    # As a property, the pattern is compiled each time, so no cached one is used or left.
    uncached = property(vocabulary.Words.pattern.func)
    with (
        patch.object(vocabulary.Words, "pattern", uncached),
        patch.object(vocabulary, "entries", return_value=[]),
    ):
        assert "yes" not in vocabulary.Words("<answers.yes>")
        yield


@quickly
@given(METHODS, NAMES, VOTES, READERS)
def test_renaming_the_answers_consistently_keeps_the_counts(method, names, votes, reader):
    standard = declared(method, STANDARD)
    expected = counted(standard, [reader(standard, STANDARD[vote]) for vote in votes])
    renamed = declared(method, names)
    assert counted(renamed, [reader(renamed, names[vote]) for vote in votes]) == expected


@quickly
@given(METHODS, NAMES, st.sampled_from(KEYS), READERS)
def test_an_answers_first_letter_counts_for_it_or_is_refused(method, names, vote, reader):
    question = declared(method, names)
    letter = next(filter(str.isalpha, names[vote]))
    assert read_or_none(reader, question, letter) in {None, reader(question, names[vote])}


@quickly
@given(METHODS, NAMES, READERS, st.data())
def test_an_empty_vocabulary_reads_declared_input_the_same_or_refuses(method, names, reader, data):
    own_words = [word for name in names.values() for word in (name, name[0], *name.split())]
    text = data.draw(st.sampled_from([*own_words, *"YNA123", *SURE["yes"], *SURE["no"]]))
    question = declared(method, names)
    answer = read_or_none(reader, question, text)
    with empty_vocabulary():
        assert declared(method, names) == question
        assert read_or_none(reader, question, text) in {None, answer}
