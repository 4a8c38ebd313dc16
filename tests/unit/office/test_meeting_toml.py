"""A meeting's file: what it means, and where its errors are."""

import re

import pytest

from quorate_client import LocalError
from quorate_counting.rules import Quorum, Threshold
from quorate_office.meetings.meeting_toml import EXAMPLE, read_meeting_file
from quorate_office.terms import settle_meeting


def read(tmp_path, text):
    (tmp_path / "agm.toml").write_text(text)
    return read_meeting_file(tmp_path / "agm.toml")


def test_each_question_of_the_example_is_a_vote_without_a_quorum_of_its_own(tmp_path):
    name, terms, votes, _, chosen = read(tmp_path, EXAMPLE.replace("# excluded", "excluded"))
    terms = settle_meeting(terms, chosen)
    assert (name, terms.groups, terms.max_proxies) == ("agm", ("members",), 2)
    assert terms.quorum == Quorum(Threshold(1, 2), counts="represented")
    assert [vote.draft.secret for vote in votes] == [False, False, True]
    assert [vote.excluded for vote in votes] == [["Dee Dunn"], [], []]
    assert [vote.draft.questions[0].quorum for vote in votes] == [None] * 3


def test_a_vote_can_override_what_the_file_does_with_rare_weights(tmp_path):
    text = f'small = "accept"\n{EXAMPLE}'
    assert [v.draft.count_every_ballot for v in read(tmp_path, text).votes] == [False, False, True]
    assert not read(tmp_path, f'{text}small = "withhold"').votes[2].draft.count_every_ballot


def test_a_meeting_is_for_members_with_its_own_codes_unless_the_file_says_otherwise(tmp_path):
    silent = read(tmp_path, EXAMPLE)
    terms = settle_meeting(silent.terms, silent.chosen)
    assert (terms.codes, terms.audience) == ("election", "members")
    stated = read(tmp_path, re.sub("(?m)^# (?=codes|audience|officers)", "", EXAMPLE))
    terms = settle_meeting(stated.terms, stated.chosen)
    assert (terms.codes, terms.audience, terms.officers_see_voters) == ("lasting", "public", True)


def test_a_meeting_needs_no_prepared_vote(tmp_path):
    _, terms, votes, *_ = read(tmp_path, 'name = "agm"\ngroups = ["members"]')
    assert (terms.title, terms.quorum, votes) == ("agm", None, [])


@pytest.mark.parametrize(
    ("right", "wrong", "error"),
    [
        ("max_proxies = 2", "max_proxy = 2", r"line 6: max_proxy.*max_proxies"),
        ("max_proxies = 2", "max_proxies = 101", r"line 6: max_proxies: must be 0 to 100"),
        ('# codes = "lasting"', 'codes = "own"', r'line 9: codes.*must be "election" or "last'),
        ('at_least = "1/2" }', 'at_least = "1/2", counts = "there" }', r"line 5: quorum, counts"),
        ('of = "present"', 'of = "here"', r"line 25: question 2, majority, of"),
        ("secret = true", 'secret = "yes"', r"line 34: question 3, secret.*true or false"),
        ("secret = true", "sealed = true", r"line 34: question 3, sealed.*secret = true"),
        ("secret = true", 'small = "all"', r"line 34: question 3, small.*count every ballot"),
        ("secret = true", "quorum = false", r"line 34: .*applies to every vote"),
        ('# excluded = ["Dee Dunn"]', 'excluded = "Dee"', r"line 19: question 1, .*a list"),
    ],
)
def test_error_in_a_meetings_file_names_its_line(tmp_path, right, wrong, error):
    with pytest.raises(LocalError, match=error):
        read(tmp_path, EXAMPLE.replace(right, wrong))
