"""Names appear as written in every script and output; control characters never act."""

import csv
import io
from ast import literal_eval

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_cli.output.results import result_lines
from quorate_counting import Question, pack
from quorate_counting.definition import Definition
from quorate_counting.display import quoted, visible
from quorate_counting.formats import BallotSet, Candidate, write_blt
from quorate_counting.publishing.export import write_csv, write_page
from quorate_counting.publishing.publication import Publication
from quorate_record.audit.report import sanitize

WRITTEN = {
    "persian": "\u0639\u0644\u06cc\u200c\u0631\u0636\u0627",
    "family": "\U0001f469\u200d\U0001f469\u200d\U0001f467",
    "sinhala": "\u0dc1\u0dca\u200d\u0dbb\u0dd3",
    "malayalam, with a joiner at the end": "\u0d05\u0d35\u0d28\u0d4d\u200d",
    "hebrew, with a direction mark": "\u05d3\u05df\u200f (2)",
    "japanese, with a wide space": "\u5c71\u7530\u3000\u82b1\u5b50",
    "flag of wales": "\U0001f3f4\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f",
    "newer than python 3.11": "\U0001fae8",
    "lower case first": "de Vries",
}
HARMFUL = ["\x1b", "\x07", "\x85", "\u202e", "\u202d", "\u2066", "\u2069", "\u2028", "\U000e0041"]


def outputs(name):
    definition = Definition.of_one_choice("chair", [name, "Ben"], ["staff"], 1)
    publication = Publication.from_counts("chair", definition, [2, 1])
    asked = Question("1", "?", (name, "Ben"), "irv")
    candidates = tuple(map(Candidate, asked.choices))
    held = BallotSet("Chair", asked, candidates, {pack(asked, ((0,),)): 1})
    sheet = csv.reader(io.StringIO(write_csv(publication).decode("utf-8-sig")))
    return {
        "terminal": "\n".join(map(visible, result_lines(publication))),
        "message": quoted(name),
        "audit": sanitize(name),
        "csv": " ".join(cell for row in sheet for cell in row),
        "html": write_page(publication).decode(),
        "blt": write_blt(held).decode(),
    }


@pytest.mark.parametrize("name", WRITTEN.values(), ids=WRITTEN)
def test_a_name_appears_as_written_and_is_marked_as_not_to_be_translated(name):
    shown = outputs(name)
    assert [form for form, text in shown.items() if name not in text] == []
    page = shown["html"]
    assert page.count(name) == page.count(f'<bdi translate="no">{name}</bdi>') == 2  # outcome, bar


@pytest.mark.parametrize("char", HARMFUL, ids=ascii)
def test_a_control_character_reaches_no_output(char):
    shown = outputs(f"\u0639{char}\u0644")
    assert [form for form, text in shown.items() if char in text] == []


def test_a_joiner_between_ascii_characters_is_escaped():
    assert visible("A\u200dnn") == "A\\u200dnn"


@given(st.text())
def test_a_quoted_name_reads_back_as_itself(name):
    assert literal_eval(quoted(name)) == name
