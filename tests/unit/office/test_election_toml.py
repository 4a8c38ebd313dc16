"""An election's TOML file is parsed, or its error is reported with the line and the limit."""

import re
import tomllib
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_cli.output.elections import ballot_lines
from quorate_client import LocalError
from quorate_client.keys import write_key_files
from quorate_client.models import SealedTerms
from quorate_common.attachments import photo_type
from quorate_counting.rules import Majority, Quorum, Threshold
from quorate_office.election_toml import (
    ElectionFileError,
    example,
    format_election_file,
    parse_election_table,
    read_election_file,
    write_attachments,
)
from quorate_record.formats.signed_messages import Signer
from support.samples.photos import portrait

EXAMPLE = example(datetime(2029, 1, 1, tzinfo=UTC))


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "board.toml"


def test_example_file_parses_as_an_election(file: Path) -> None:
    file.write_text(EXAMPLE)
    found = read_election_file(file)
    assert found.name == "board"
    assert [question.max for question in found.definition.questions] == [1, 2, 3, 1]


def test_example_with_every_setting_enabled_survives_a_round_trip(file: Path) -> None:
    file.write_text(re.sub(r"^# (?=\w+ = )", "", EXAMPLE, flags=re.MULTILINE))
    found = read_election_file(file)
    told = found.definition.as_json()
    assert {"close_by_hand", "export", "opens", "publish_by_hand", "turnout"} <= told.keys()
    file.write_text(format_election_file(found.name, found.definition))
    assert read_election_file(file) == found


def test_a_written_file_lets_voters_choose_more_when_its_seats_are_edited(file: Path) -> None:
    file.write_text(EXAMPLE)
    found = read_election_file(file)
    written = format_election_file(found.name, found.definition)
    file.write_text(written.replace("seats = 2", "seats = 3"))
    assert read_election_file(file).definition.questions[1].max == 3


@pytest.mark.parametrize(
    ("settings", "task"),
    [
        ('method = "cumulative"', "spread up to 2 votes; 2 are elected"),
        ('method = "cumulative"\nvotes = 1', "give one vote"),
        ('method = "cumulative"\nvotes = 6\nmax_per_candidate = 4', "6 votes, at most 4 for one"),
        ('method = "cumulative"\nmin = 2', "2 votes over 2 to 3 of the choices"),
        ('method = "yes-no-abstain"', "Yes, No or Abstain; 2 are elected"),
        ('method = "yes-no-abstain"\nmax_yes = 2', "Yes, No or Abstain; yes to at most 2"),
    ],
)
def test_votes_and_limits_survive_a_round_trip_and_show_in_the_summary(
    file: Path, settings: str, task: str
) -> None:
    file.write_text(EXAMPLE.replace("seats = 2", f"seats = 2\n{settings}"))
    election = read_election_file(file)
    assert task in "\n".join(ballot_lines(election.definition))
    file.write_text(format_election_file(election.name, election.definition))
    assert read_election_file(file) == election


def test_file_saved_on_windows_is_read(file: Path) -> None:
    file.write_bytes(b"\xef\xbb\xbf" + EXAMPLE.replace("\n", "\r\n").encode())
    assert read_election_file(file).name == "board"


@pytest.mark.parametrize(
    ("written", "instead", "told"),
    [
        ('"Ben Bold"', '"%s"' % ("選" * 90), "line 30: question 1, choice 2 ('選選"),
        ('"Ben Bold"', '"%s"' % ("選" * 90), "has 270 bytes, 256 are allowed"),
        ('"Ben Bold"', "Ben Bold", "line 30, column 26: invalid value; texts stand in straight"),
        ('"Ben Bold"', '"Ben "', "choice 2 ('Ben '): begins or ends with a space"),
        ('"Ben Bold"', '"Ann Archer"', "choice 2 ('Ann Archer'): appears twice"),
        ('"Ben Bold"', '"Ann  Archer"', "looks the same as 'Ann Archer'"),
        ('"Ben Bold"]', '# Ben\n  "Ben",\n  "\u200bCyn",\n]', "line 32: question 1, choice 3"),
        ("seats", "seets", "line 35: question 2, seets: is not known here (perhaps seats)"),
        ("seats = 2", "seats = 0", "question 2, seats: must be a whole number from 1 to 200"),
        ('"irv"', '"ivr"', "line 41: question 3, method ('ivr'): must be one of approval, cumul"),
        ("text = ", "# ", "line 28: question 1, text: must be a text"),
        ('["members"]', '"members"', "line 6: groups ('members'): must be a list: [\"one\""),
        ("title = ", "titel = ", "line 5: titel ('Board of the sailing club'): is not known here"),
        ("ends = ", "ends = 2030-01-31 # ", "2030-01-31): has no time of day; write for example 2"),
        ("ends = ", "ends = 2030-01-31T20:00:00 # ", "has no time zone; write 2030-01-31T20:00:00"),
        ("ends = ", 'ends = "2030-01-31T25:00Z" # ', "is not a time such as 2030-01-31T20"),
        ("ends = ", "ends = 7 # ", "ends: must be a time such as 2030"),
        ("ends = ", "# ", "board.toml: ends: is missing"),
        ('name = "board"', 'name = ""', "line 4: name: must be a text"),
        ("ends = ", "ends = 2300-01-31T20:00:00Z # ", "must be a time after 1970 and before 2255"),
        ("[[questions]]", "choices = []\n[[questions]]", "line 28: choices: belongs to a question"),
    ],
)
def test_an_error_is_reported_by_line_with_the_text_and_the_limit(
    file: Path, written: str, instead: str, told: str
) -> None:
    assert written in EXAMPLE
    file.write_text(EXAMPLE.replace(written, instead, 1))
    with pytest.raises(LocalError) as refused:
        read_election_file(file)
    assert told in str(refused.value)


@pytest.mark.parametrize(
    ("written", "instead", "hint"),
    [
        ("sealed = false", "sealed = False", "write false in small letters, without quotation"),
        ("# revote = true", "revote = yes", "write true in small letters"),
        ("# revote = true", 'revote = "true"', "must be true or false, without quotation marks"),
        ("seats = 2", 'seats = "2"', "from 1 to 200, without quotation marks"),
        ("seats = 2", "seats = two", "write a whole number in digits"),
        ("seats = 2", "seats = 2,", "remove the ',' at the end"),
        ("seats = 2", "seats: 2", "write seats = ..., with an equals sign"),
        ("seats = 2", "seats =", "seats needs a value"),
        ("seats = 2", "seats = 2 // two", "a comment begins with #"),
        ("ends = ", "ends = 2030-03-02T20:00+01:00 # ", "needs seconds: 2030-03-02T20:00:00+01:00"),
        ("ends = ", "ends = 02.03.2030 20:00 # ", "as in 2030-01-31T20:00:00+01:00"),
        ("ends = ", "ends = 2030-02-30T20:00:00Z # ", "a date that exists"),
        ("# close_by_hand", "close by hand", "has no spaces: close_by_hand"),
        ('"Ben Bold"', "\u201cBen Bold\u201d", "these quotation marks are curly"),
        ('"Ben Bold"', '"Ben Bold', "a quotation mark is not closed"),
        ('"Ben Bold"', '"Ben "Big" Bold"', 'write a quotation mark as \\"'),
        ('"Ben Bold"', '"Ben\\Bold"', "write a backslash twice"),
        (', "Ben Bold"', ' "Ben Bold"', "put a comma between the entries"),
        (', "Ben Bold"', '\n  "Ben Bold"', "put a comma between the entries"),
        ('"Ben Bold"]', '"Ben Bold"', "the list on line 30 needs its closing ]"),
        ('"Eli East"]', '"Eli East",', "the list on line 34 needs its closing ]"),
        ('["Ann Archer", "Ben Bold"]', '"Ann", "Ben"', "a list stands in square brackets"),
        ("seats = 2", "seats 2", "write seats = ..., with an equals sign"),
        ("seats = 2", "seats = 2 ; two", "a comment begins with #"),
        ("seats = 2", "winners = 2", "perhaps seats"),
        ("seats = 2", "votes_per_voter = 2", "perhaps votes"),
        ("seats = 2", "max_yes = two", "write a whole number in digits"),
        ("seats = 2", "votes = 2", "line 35: question 2, votes: plurality has no such option"),
        ("ends = ", "deadline = ", "perhaps ends"),
        ("text = ", "question = ", "perhaps text"),
        ("text = ", "title = ", "perhaps text"),
        ("ends = ", "ends = 2030-03-02 20:00 # ", "after them the time zone"),
        ("ends = ", "ends = 2030-03-02T20:00:00 CET # ", "an offset such as +01:00"),
        ('"Ben Bold"', "'Ben O'Bold'", "a text with an apostrophe"),
        ('"Ben Bold"', ', "Ben Bold"', "remove the extra comma"),
        ("sailing club", "sailing\nclub", "a text of several lines"),
        ('name = "board"', '[election]\nname = "board"', "remove this heading"),
        ('[[questions]]\ntext = "Which', 'text = "Which', "begin each question with"),
        ("[[questions]]", "[questions]", "the heading stands in two pairs of brackets"),
        pytest.param(EXAMPLE, "\n", "the file is empty", id="empty"),
        ("[[questions]]", "[[questions]", "the heading stands in two pairs of brackets"),
    ],
)
def test_a_common_mistake_gets_the_hint_that_corrects_it(
    file: Path, written: str, instead: str, hint: str
) -> None:
    assert written in EXAMPLE
    file.write_text(EXAMPLE.replace(written, instead, 1))
    with pytest.raises(LocalError, match=re.escape(hint)):
        read_election_file(file)


def test_a_list_that_is_open_at_the_end_of_the_file_is_named(file: Path) -> None:
    file.write_text('name = "board"\ngroups = [\n  "members",\n')
    with pytest.raises(LocalError, match="the list on line 2 needs its closing"):
        read_election_file(file)


@pytest.mark.parametrize("line", ["ends = .*\n", "name = .*\n", "sealed = .*\n"])
def test_election_setting_below_a_question_is_reported_as_misplaced(file: Path, line: str) -> None:
    found = re.search(f"^{line}", EXAMPLE, re.MULTILINE)
    assert found is not None
    file.write_text(EXAMPLE.replace(found[0], "") + found[0])
    with pytest.raises(
        LocalError, match=r"line \d+: question 4, .*: belongs to the election: above"
    ):
        read_election_file(file)


@pytest.mark.parametrize("headings", [1, 2])
def test_a_question_under_a_single_pair_of_brackets_gets_a_hint(file: Path, headings: int) -> None:
    start = EXAMPLE.split("[[questions]]")[0]
    file.write_text(start + '[questions]\ntext = "Who?"\nchoices = ["Ann"]\n' * headings)
    with pytest.raises(
        LocalError, match=r"line \d\d.* two pairs of brackets .*: \[\[questions\]\]"
    ):
        read_election_file(file)


SEALED = re.sub(r"^(title|sealed) = .*\n", "", EXAMPLE, flags=re.MULTILINE)
TRUSTEES = 'trustees = ["Fay", "Gus", "Hal"]\n'


def test_a_file_says_whether_ballots_are_sealed_or_gets_an_explanation(file: Path) -> None:
    file.write_text(SEALED)
    with pytest.raises(LocalError) as refused:
        read_election_file(file)
    assert "unless most of these people conspire" in str(refused.value)
    assert "a node's operator can read them" in str(refused.value)
    file.write_text(TRUSTEES + SEALED)
    found = read_election_file(file)
    assert found.sealed == SealedTerms(("Fay", "Gus", "Hal"))
    assert found.definition.title == found.name == "board"


@pytest.mark.parametrize(
    ("added", "told"),
    [
        ("sealed = false", "trustees: cannot be used with sealed = false"),
        ("sealed = 1", "sealed: must be true or false"),
        ("revote = true", "line 2: revote: is not for sealed elections"),
        ('title = "Board"', "title ('Board'): a sealed election has one name"),
        ('wait_board = "soon"', """wait_board ('soon'): must be a duration such as "1d\""""),
        ('page = "00ff"', "page ('00ff'): must be 64 hexadecimal digits"),
        ("min_class = 0", "min_class: must be a whole number from 1 to 1,000,000"),
        ('small = "hide"', 'small (\'hide\'): must be "accept" or "withhold"'),
        ('auditors = [{name = "Ida", key = "A"}]', "auditor 1, key ('A'): must be the second line"),
    ],
)
def test_invalid_sealed_settings_are_reported(file: Path, added: str, told: str) -> None:
    file.write_text(f"{TRUSTEES}{added}\n{SEALED}")
    with pytest.raises(LocalError) as refused:
        read_election_file(file)
    assert told in str(refused.value)


@pytest.mark.parametrize("names", ["[]", '"Fay"', '["Fay", "Fay"]', '["Fay B", "Fay  B"]', "[7]"])
def test_trustees_are_one_to_seven_people_who_can_be_distinguished(file: Path, names: str) -> None:
    file.write_text(f"trustees = {names}\n{SEALED}")
    with pytest.raises(LocalError, match="trustee"):
        read_election_file(file)


def test_names_of_a_sealed_election_are_unicode_normalized(file: Path) -> None:
    written = SEALED.replace('name = "board"', 'name = "Zu\u0308rich"')
    file.write_text(f'trustees = ["Zoe\u0308"]\n{written}')
    found = read_election_file(file)
    assert found.sealed is not None
    assert (found.name, found.definition.title) == ("Z\u00fcrich", "Z\u00fcrich")
    assert found.sealed.trustees == ("Zo\u00eb",)


def test_waits_are_read_as_durations_and_may_be_zero(file: Path) -> None:
    file.write_text(f'{TRUSTEES}wait_board = 0\nwait_last = "12h"\n{SEALED}')
    sealed = read_election_file(file).sealed
    assert sealed is not None
    assert (sealed.wait_board, sealed.wait_last) == (0, 43_200)


def test_an_auditors_key_is_the_line_of_their_key_file(file: Path, tmp_path: Path) -> None:
    key = write_key_files(tmp_path / "ida.pem")
    line = (tmp_path / "ida.pem.pub").read_text().splitlines()[1]
    file.write_text(f'{TRUSTEES}auditors = [{{name = "Ida", key = "{line}"}}]\n{SEALED}')
    sealed = read_election_file(file).sealed
    assert sealed is not None
    assert sealed.auditors == (Signer("Ida", key.public_bytes_raw()),)


HEAD = """\
name = "agm"
title = "Annual meeting"
groups = ["members"]
ends = 2030-01-31T20:00:00Z
sealed = false
"""
RULES = f"""{HEAD}\
quorum = {{ at_least = "1/3" }}     # or a number

[[questions]]
id = "fee"
text = "Raise the fee to 75 euros?"
method = "motion"
majority = {{ at_least = "2/3" }}

[[questions]]
text = "Which statute?"
method = "schulze"
choices = ["A: new. All of it", "B"]
default_option = "Further discussion"
ratios = {{ "A: new. All of it" = "3:1" }}
option_quorum = 48
no_opinion = true
description = '''
Read **both** drafts.

They are "final"\\.'''

[[questions]]
text = "Who shall chair?"
choices = ["Ann B. Archer", "Ben"]
none_of_the_above = true
runoff = 3
shuffle = true
weighted = true
[questions.majority]
more_than = "1/2"
of = "ballots"

[questions.details."Ann B. Archer"]
statement = "Ten years as treasurer."
link = "https://example.org/ann"

[[questions]]
text = "Which list?"
method = "dhondt"
choices = ["Red", "Blue"]
seats = 7
list_sizes = [7, 3]
threshold = {{ at_least = "5/100" }}
"""


@pytest.mark.parametrize(("own", "quorums"), [("", 1), ("quorum = false\n", 3)])
def test_rules_survive_a_round_trip(file: Path, own: str, quorums: int) -> None:
    file.write_text(f'description = "Welcome."\n{RULES}{own}')
    found = read_election_file(file)
    fee = found.definition.questions[0]
    assert fee.choices == ("Yes", "No", "Abstain")
    assert (fee.quorum, fee.majority) == (Quorum(Threshold(1, 3)), Majority(Threshold(2, 3)))
    file.write_text(format_election_file(found.name, found.definition))
    assert read_election_file(file) == found
    assert file.read_text().count("\nquorum = ") == quorums


@pytest.mark.parametrize(
    ("written", "instead", "told"),
    [
        ('"1/3"', '"4/3"', "line 6: quorum, at_least ('4/3'): must be above 0 and at most 1"),
        ('at_least = "1/3"', 'atleast = "1/3"', "line 6: quorum, atleast ('1/3'): is not known"),
        ('at_least = "1/3"', "min = 20", "quorum, min: is not known here (perhaps at_least)"),
        ('"2/3"', "0.67", "line 12: question 1, majority, at_least: must be an exact fraction"),
        ('"2/3"', "2/3", 'a fraction stands in quotation marks: "2/3"'),
        ('{ at_least = "2/3" }', "2/3", 'quotation marks: { at_least = "2/3" }'),
        ('{ at_least = "2/3" }', "60%", 'exact fraction: { at_least = "60/100" }'),
        ('{ at_least = "2/3" }', '"2/3"', "line 12: question 1, majority ('2/3'): must be a table"),
        ('at_least = "2/3"', 'at least = "2/3"', "has no spaces: at_least"),
        ('at_least = "2/3"', 'at_least: "2/3"', "write at_least = ..., with an equals sign"),
        ('"2/3" }', '"2/3"\n}', "ends with } on the same line"),
        ('"2/3" }', '"2/3" of = "ballots" }', "put a comma between the settings"),
        ('"2/3" }', '"2/3", casting_vote = true }', "casting_vote: belongs to the question"),
        ('"2/3" }', '"2/3" }\ncasting_vote = true', "line 13: question 1, casting_vote: a tie"),
        ('"2/3" }', '"2/3" }\nof = "ballots"', "line 13: question 1, of ('ballots'): belongs in"),
        ('method = "motion"', "", 'choices: are missing: list them, or write method = "motion"'),
        ('"3:1"', '"1:3"', "line 19: question 2, ratios, A: new. All of it ('1:3'): must be a"),
        ("both", "x" * 4000, "line 22: question 2, description"),
        ('of = "ballots"', 'of = "all"', "line 36: question 3, majority, of ('all'): must be one"),
        ("https://example", "example", "line 40: question 3, details, Ann B. Archer, link ("),
        ("link = ", "url = ", "is not known here (perhaps link)"),
        ("link = ", "seats = 2 # ", "line 40: question 3, details, Ann B. Archer, seats: belongs"),
        ('details."Ann B. Archer"', 'details."Ann Archer"', "choices (perhaps 'Ann B. Archer')"),
        ('details."Ann B. Archer"', "details.Ann B", "the name stands in quotation marks"),
        ("shuffle = true", 'photo = "ann.jpg"', "photo ('ann.jpg'): belongs to a choice"),
        ("none_of_the_above", "ron", "is not known here (perhaps none_of_the_above)"),
        ("above = true", 'above = "Nobody "', "line 30: question 3, none_of_the_above ('Nobody ')"),
    ],
)
def test_a_rule_that_makes_no_sense_is_refused_with_its_line(
    file: Path, written: str, instead: str, told: str
) -> None:
    assert written in RULES
    file.write_text(RULES.replace(written, instead, 1))
    with pytest.raises(LocalError, match=re.escape(told)):
        read_election_file(file)


def test_photos_and_long_statements_become_attachments(file: Path) -> None:
    (file.parent / "ann.png").write_bytes(portrait("red"))
    (file.parent / "ben.md").write_text("Ben. " * 300)
    more = '\nphoto = "ann.png"\n[questions.details.Ben]\nstatement_file = "ben.md"'
    file.write_text(RULES.replace("Ten years", "Ann. " * 300).replace('/ann"', f'/ann"{more}'))
    found = read_election_file(file)
    ann, ben, _ = found.definition.questions[2].details
    assert found.attachments.keys() == {ann.photo, ann.statement_file, ben.statement_file}
    assert photo_type(found.attachments[ann.photo]) == "image/jpeg"
    assert found.attachments[ben.statement_file].startswith(b"Ben. Ben.")
    file.write_text(format_election_file(found.name, found.definition))
    assert read_election_file(file) == found
    write_attachments(file.parent, found.attachments)
    assert read_election_file(file).attachments == found.attachments


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ('photo = "ann.png"', "ann.png: no such file"),
        ('photo = "board.toml"', "is not a JPEG, PNG or WebP image"),
        ('statement_file = "officer.pem"', "ends in .md or .txt"),
        (f'statement = "{"x" * 20_001}"', "has 20001 bytes, 20000 are allowed"),
    ],
    ids=["missing", "no image", "no text", "too long"],
)
def test_an_unusable_attachment_is_refused_with_its_line(file: Path, line: str, told: str) -> None:
    file.write_text(RULES.replace('statement = "Ten years as treasurer."', line))
    with pytest.raises(LocalError, match=f"line 39: question 3, details.*{re.escape(told)}"):
        read_election_file(file)


HELD = {
    "name": "board",
    "groups": ["members"],
    "ends": "2040-01-01T00:00:00Z",
    "key_holder": "officer",
    "questions": [{"text": "Who?", "choices": ["Ann", "Ben"]}],
}


@pytest.mark.parametrize("more", [{}, {"min_class": 20, "wait_board": "1d", "close_by_hand": True}])
def test_a_key_holder_has_its_own_defaults_and_is_written_back(more):
    written = parse_election_table(HELD | more)
    assert (written.sealed.wait_last, written.sealed.complaints) == (0, 0)
    assert written.sealed.min_class == more.get("min_class", 0)  # 0 follows the weights
    again = format_election_file(written.name, written.definition, written.sealed)
    assert parse_election_table(tomllib.loads(again)) == written


@pytest.mark.parametrize(
    ("more", "place"),
    [
        ({"key_holder": "Ann"}, "key_holder"),
        ({"sealed": False}, "key_holder"),
        ({"trustees": ["Ann"]}, "trustees"),
    ],
)
def test_key_holder_other_than_the_officer_is_refused(more, place):
    with pytest.raises(ElectionFileError) as refused:
        parse_election_table(HELD | more)
    assert refused.value.place == (place,)


@pytest.mark.parametrize(
    ("lines", "error"),
    [
        ('codes = "once"', 'line 4: codes .*must be "election" or "lasting"'),
        ('audience = "all"', 'line 4: audience .*must be "members" or "public"'),
        ("latecomers = -1", "line 4: latecomers.*from 0 to"),
        ("officers_see_voters = 1", "line 4: officers_see_voters.*true or false"),
        ("members_only = true", "line 4: members_only.*perhaps audience"),
        ('codes = "election"\nreissues = 3', "line 5: reissues.*cannot be used with codes"),
        ("late_roll = true\nlatecomers = 0", "line 4: late_roll.*cannot be used with latecomers"),
    ],
)
def test_a_wrong_setting_about_voters_or_readers_is_reported_by_line(tmp_path, lines, error):
    file = tmp_path / "board.toml"
    file.write_text(
        f'name = "b"\ngroups = ["g"]\nkey_holder = "officer"\n{lines}\n'
        'ends = 2090-01-01T00:00:00Z\n[[questions]]\ntext = "Who?"\nchoices = ["A", "B"]\n'
    )
    with pytest.raises(LocalError, match=error):
        read_election_file(file)
