"""A roll call in words, and the rule that no page or job lists all decisions."""

import ast
from importlib import resources
from pathlib import Path
from unittest.mock import Mock

from quorate_counting.definition import Definition
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import untranslated
from quorate_counting.questions import Question
from quorate_counting.rules import Headcount
from quorate_office.i18n import translations
from quorate_office.results.decisions import new_year_offset_s
from quorate_office.results.named_votes import MAX_LISTED, describe_roll_call, find_roll_call
from quorate_office.results.roll_call import Entry, RollCall
from quorate_proto.v1.election_pb2 import Election

QUESTION = Question("q1", "Who?", ("Ann", "Ben"), "plurality")
ROLL_CALL = RollCall(
    (
        Entry("ada", "Ada", 125, [[0]]),
        Entry("bo", "Bo", 50, [[0]], on_paper=True),
        Entry("cy", "Cy", 25, None),
        Entry("", "", 0, [[1]], is_erased=True),
    )
)
NEED_EVERY_ELECTION = {"clocks.py", "deleting.py"}
"""They list what a wrong clock has ended, and what a new retention period deletes."""


def publication(voters=4, **settings):
    definition = Definition("Chair", (QUESTION,), ("members",), 1, roll_call=True, **settings)
    return Publication("chair", definition, (Mock(),), 3, electorate=Headcount(voters, voters))


def test_names_have_shares_only_if_the_vote_is_weighted():
    [by_heads] = describe_roll_call(ROLL_CALL, publication(), untranslated, str)
    assert by_heads.lines == [
        ("Ann (2)", "Ada, Bo (on paper)"),
        ("Ben (1)", "name erased"),
        ("Did not vote (1)", "Cy"),
    ]
    weighted = publication(weighted=True, weight_unit="1/1000")
    [by_shares] = describe_roll_call(ROLL_CALL, weighted, untranslated, str)
    assert [voters for _, voters in by_shares.lines] == [
        "Ada (125/1000); Bo (50/1000, on paper)",
        "name erased",
        "Cy (25/1000)",
    ]


def test_roll_call_is_in_the_readers_language():
    [votes] = describe_roll_call(ROLL_CALL, publication(), translations("fr").gettext, str)
    assert "voted" not in votes.heading
    assert "erased" not in str(votes.lines)
    assert "Did not vote" not in str(votes.lines)


def test_long_roll_call_is_not_read_for_a_mail_and_says_where_it_is():
    client = Mock(spec=["get_election"])
    client.get_election.return_value = Election()
    large = publication(MAX_LISTED + 1)

    roll_call = find_roll_call(client, large, whole=False)

    [votes] = describe_roll_call(roll_call, large, untranslated)
    assert not votes.lines
    assert "certificate" in votes.note


def test_offset_at_new_year_follows_the_hemisphere():
    zones = ["", "Europe/Berlin", "Australia/Sydney", "America/New_York"]
    assert [new_year_offset_s(zone) / 3600 for zone in zones] == [0, 1, 11, -5]


def test_desk_and_office_list_no_past_decisions():
    folders = [resources.files("quorate_office"), resources.files("quorate_web") / "desk"]
    files = [file for folder in folders for file in Path(str(folder)).rglob("*.py")]
    listing_all = set()
    for file in files:
        source = file.read_text("utf-8")
        if ".list_elections(" not in source:
            continue
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "list_elections":
                keywords = [keyword.arg for keyword in node.keywords]
                if "past_decisions" not in keywords:
                    listing_all.add(file.name)
    assert listing_all == NEED_EVERY_ELECTION
