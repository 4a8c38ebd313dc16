"""Every document of a result has the outcomes, then the figures, then how the vote was run."""

import re
from dataclasses import replace
from html import unescape

import pytest

from quorate_counting import Headcount
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.code_count import CodeCount, NoCount, Recipient, Way
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts, Invitations
from quorate_counting.publishing.export import write_page
from quorate_counting.publishing.parts import AwaitedPart, Phrasing, label_parts
from quorate_counting.publishing.publication import Corrections, OtherRound, PaperCount, Remark
from quorate_counting.publishing.report import report
from quorate_office.publishing import write_certificate
from support.samples.result_mail import result_mail
from support.samples.results import EXAMPLES, counted, published

MONDAY_US = 1_929_700_000_000_000
PHRASING = Phrasing(name=str)
HOSTED = CodeCount(total=0, is_hosted=True)
ALL_INVITED = DeskFacts(invitations=Invitations(90, 10, 0, MONDAY_US), code_count=HOSTED)
BOARD = counted("plurality", {"0": 37, "1": 23})


def text_of(page):
    body = re.sub(r"</?(bdi|span)[^>]*>", "", page.decode().partition("<body>")[2])
    return " ".join(unescape(re.sub("<[^>]*>", " ", body)).split())


def documents(publication, facts):
    return [
        text_of(write_certificate(publication, facts=facts)),
        " ".join(" ".join(result_mail(publication, facts=facts)).split()),
    ]


def lines_of(publication, facts):
    return report("", label_parts([publication], "", str), PHRASING, facts).conduct.lines


def part(label, groups, **corrections):
    publication = published(BOARD, title=f"Branch ({label})")
    definition = replace(publication.definition, groups=groups)
    return replace(publication, definition=definition, corrections=Corrections(**corrections))


def report_of_set(results, facts=ALL_INVITED):
    return report("Branch", label_parts(results, "Branch", str), PHRASING, facts)


def test_outcomes_come_before_figures_and_those_before_how_the_vote_was_run():
    publication = replace(published(BOARD, EXAMPLES["rejected"]), corrections=Corrections(added=2))
    landmarks = (
        "Elected|Rejected|Two thirds of all|The figures|37|How the vote|2 members were|could know"
    )
    for text in (text_of(write_page(publication)), *documents(publication, ALL_INVITED)):
        before_hashes = re.sub("[0-9a-f]{64}", "", text)
        assert re.findall(landmarks, before_hashes) == landmarks.split("|")


def test_ordinary_vote_has_only_the_line_on_its_invitations():
    publication = replace(published(BOARD), paper=PaperCount())
    assert lines_of(publication, ALL_INVITED) == [
        (
            "The officers' desk reports that every member was invited. By e-mail: 90. By printed "
            "letter: 10. The last member was first invited on 2031-02-24 11:46 UTC."
        )
    ]


def test_mail_and_certificate_have_the_desks_facts_in_the_same_words():
    codes = CodeCount(total=1, recipients=[Recipient(Way.ADDRESS, "Otto", 1)], is_hosted=True)
    facts = DeskFacts(invitations=Invitations(6, 0, 5, MONDAY_US), code_count=codes)
    lines = (
        (
            "5 of 11 members were not invited, the officers' desk reports. By e-mail: 6. By "
            "printed letter: 0. The last member was first invited on Monday, 24 February 2031, "
            "11:46 UTC."
        ),
        (
            "The officers' desk showed or redirected 1 code. Redirected by Otto to another e-mail "
            "address: 1."
        ),
    )
    certificate, mail = documents(published(BOARD), facts)
    for line in lines:
        assert line in certificate
        assert f"(!) {line}" in mail


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        (NO_FACTS, ["This copy does not say how many members were invited"]),
        (
            DeskFacts(code_count=CodeCount(total=NoCount.NOT_KEPT)),
            ["desk cannot count the codes", "desk does not know how many members were invited"],
        ),
    ],
)
def test_unknown_facts_are_said_to_be_unknown_and_never_zero(facts, expected):
    lines = lines_of(published(BOARD), facts)
    assert all(words in line for words, line in zip(expected, lines, strict=True))
    assert not re.search(r"\d", " ".join(lines))


def test_standing_tie_says_that_a_run_off_can_follow_until_one_is_announced():
    tie = published(counted("plurality", {"0": 4, "1": 4}, ties="none"))
    next_step = "Next, the officers can hold a run-off between Ann and Ben."
    assert result_mail(tie)[0].endswith(next_step)
    followed = replace(tie, later_rounds=(OtherRound(name="r", title="Second", stage="open"),))
    outcome, runoff, *_ = result_mail(followed)
    assert next_step not in outcome
    assert runoff == "Voting in the run-off “Second” is open."


@pytest.mark.parametrize("title", ["Raise the fee to 75 euros?", "Raise the fee to…"])
def test_decision_has_its_wording_once(title):
    publication = published(EXAMPLES["adopted"], title=title)
    for write in (write_page, write_certificate):
        assert text_of(write(publication)).count("Raise the fee") == 1


def test_set_has_one_list_of_outcomes_with_their_districts():
    shown = report_of_set(
        [
            part("common questions", ("North", "South", "West", "East")),
            part("North", ("North",)),
            AnnulledPart("Branch (South)", "A mistake"),
            AwaitedPart("Branch (West)", "west"),
            part("#5", ("East",)),
        ]
    )
    assert [(outcome.district, outcome.headline.word) for outcome in shown.outcomes] == [
        ("", "Elected"),
        ("North", "Elected"),
        ("South", "Annulled"),
        ("West", "No result yet"),
        ("East", "Elected"),
    ]


def test_set_has_a_line_for_each_fact_and_counts_a_member_once():
    shared = {"closed_early": True, "remarks": (Remark("Ann declines", MONDAY_US),)}
    shown = report_of_set(
        [
            part("common questions", ("North", "South"), added=2, rekeyed=1, **shared),
            part("North", ("North",), added=1, rekeyed=1, **shared),
            part("South", ("South",), added=1, notices=(("Typo", MONDAY_US),), **shared),
        ]
    )
    assert shown.conduct.lines[1:] == [
        "2 members were added after the announcement.",
        "1 code was replaced before it had been used to vote.",
        "An officer ended the voting early. It was to run until 2031-02-27 23:06 UTC.",
        "South: Notice on the ballot since 2031-02-24 11:46 UTC: “Typo”",
    ]
    assert len(shown.remarks) == 2


def test_code_of_a_member_who_moved_before_voting_is_not_called_replaced():
    shown = report_of_set(
        [
            part("common questions", ("North", "South")),
            part("North", ("North",), rekeyed=1),
            part("South", ("South",), added=1),
        ]
    )
    assert shown.conduct.lines[1:] == [
        "Members who joined a district after the announcement: 1.",
        "Unused codes that were replaced, or blocked because their member changed groups: 1.",
    ]


def test_members_moved_after_voting_are_not_called_added():
    parts = [
        part("common questions", ("North", "South")),
        part("North", ("North",)),
        part("South", ("South",), added=2),
    ]
    at_desk = report_of_set(parts, replace(ALL_INVITED, in_two_districts=2)).conduct
    assert at_desk.grave == ["2 members could vote in two districts, the officers' desk reports."]
    assert len(at_desk.other) == 1
    on_site = report_of_set(parts, NO_FACTS).conduct
    assert on_site.lines[1] == (
        "Members who joined a district after the announcement: 2. "
        "This copy does not say whether any of them could vote in two districts."
    )


def test_district_annulled_after_its_count_has_a_grave_line():
    annulled = AnnulledPart(
        "Branch (South)",
        "A mistake",
        was_counted=True,
        was_published=True,
        publication=published(BOARD),
        officer="Otto",
        at_us=MONDAY_US,
    )
    [line] = report_of_set([part("North", ("North",)), annulled]).conduct.grave
    assert re.fullmatch(r"South: It had been counted .*Otto, 2031-02-24.* Elected: Ann\.", line)


def test_warning_that_one_outcome_may_be_wrong_names_it_before_all_outcomes():
    close = counted("motion", {"0": 11, "1": 10})
    disputed = Corrections(disputed=Headcount(2, 2))
    first, second, *_ = result_mail(replace(published(BOARD, close), corrections=disputed))
    assert first == (
        "“Raise the fee to 75 euros?”: "
        "Disputed ballots are in the count, and could have changed the outcome."
    )
    assert second.endswith("Elected: Ann")
