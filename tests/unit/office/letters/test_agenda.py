"""What an invitation says of a meeting's agenda, of paper and of shares."""

from dataclasses import replace
from datetime import UTC

import pytest

from quorate_counting import count, pack
from quorate_counting.publishing.publication import Publication
from quorate_counting.rules import Majority, Threshold
from quorate_office.letters.agenda import AgendaItem
from quorate_office.letters.mailing import AdvanceBallot, LetterElection, Mailing
from quorate_office.letters.proxy_form import proxy_form
from quorate_office.letters.render import write_pages, write_table
from quorate_office.mail.compose import Composer, Words
from quorate_office.mail.queue import Kind
from quorate_office.meetings.votes import candidates, draft_of, motion
from quorate_office.roll.codes_file import Letter
from quorate_record.meetings import MeetingTerms, guest_name

ADA = Letter(7, "Ada", "owners", 12550, "1TCHBGTBYNXBF8EV18KCMYP96A", "")
TERMS = MeetingTerms(bytes(16), "AGM", ("owners",), paper=True, weight_unit="0.01")
LONG = "We renew the roof" + ", and a gutter" * 12 + "."
FENCE = draft_of(motion("Paint <b>the</b>\nfence?"))


def mailing(*agenda: AgendaItem) -> Mailing:
    meeting = replace(LetterElection.of_meeting("agm", TERMS), agenda=agenda)
    return Mailing("Club", "", ("https://vote.example/",), UTC, meeting)


def mail(*agenda: AgendaItem, to: Letter = ADA):
    return Composer(mailing(*agenda), Kind.INVITATION, Words(), "en").compose(to, "a@example.org")


def test_a_mail_has_each_motion_once_and_whole_with_any_outcome():
    [question] = FENCE.questions
    result = count(question, {pack(question, (0,)): 2}, b"lot")
    over = Publication("agm-1", FENCE.definition(TERMS, 0), (result,), 2, False)
    sent = mail(
        AgendaItem(FENCE, over),
        AgendaItem(replace(draft_of(motion(LONG)), roll_call=True)),
        AgendaItem(draft_of(motion("Sell it?"), title="The boat", secret=True)),
    )
    first, outcome, *others = sent.text.partition("To be voted on:\n")[2].splitlines()[:4]
    assert (first, outcome[:7]) == ("1. Paint <b>the</b> fence?", "Adopted")
    assert others == [f"2. {LONG} (roll call)", "3. The boat: Sell it? (secret vote)"]
    assert "<b>" not in sent.html


def test_a_mail_says_that_paper_is_possible_and_gives_a_member_their_share():
    text = mail().text
    assert "you can vote on paper" in text
    assert "Your share: 125.50" in text
    assert "To be voted on" not in text
    assert "Your share" not in mail(to=ADA._replace(name=guest_name(7))).text


@pytest.mark.parametrize(("items", "listed"), [(9, 9), (10, 8)])
def test_a_letter_lists_the_motions_that_fit_its_sheet(items, listed):
    page = "".join(write_pages(mailing(*[AgendaItem(FENCE)] * items), [ADA]))
    assert page.count("fence?") == listed
    assert ("Your link shows the whole agenda." in page) == (listed < items)


BYLAWS = AgendaItem(draft_of(motion("Change the bylaws?", Majority(Threshold(2, 3)))), number="1")
BOARD = AgendaItem(
    draft_of(
        candidates("Elect two directors", ["Gus Gale", "Hal Hart", "Ivy Ince"], 2), secret=True
    ),
    number="2",
)


def test_every_form_of_the_notice_names_the_candidates_and_the_majority():
    notice = mailing(BYLAWS, BOARD)
    with_proxies = replace(notice.ballot, meeting=replace(TERMS, max_proxies=1))
    sent = mail(BYLAWS, BOARD)
    forms = {
        "text": sent.text,
        "html": sent.html,
        "letter": "".join(write_pages(notice, [ADA])),
        "table": "".join(write_table(notice, [ADA])),
        "proxy form": proxy_form(notice.about(with_proxies), "en"),
    }
    for name, text in forms.items():
        assert "Candidates: Gus Gale, Hal Hart, Ivy Ince" in text, name
        assert "the motion needs at least two thirds" in text, name


def test_candidates_that_do_not_fit_the_letter_get_a_sheet_of_their_own():
    page = "".join(write_pages(mailing(*[AgendaItem(FENCE)] * 9, BOARD), [ADA]))
    letter, annex = page.split('<section class="sheet">')
    assert "The next sheet has the whole agenda." in letter
    assert "Gus Gale" in annex
    assert "1TCH" not in annex  # it may go into another envelope


def test_only_a_preview_shows_the_link_of_an_election_that_is_not_open():
    election = LetterElection.of_plain("agm-2", BOARD.draft.definition(TERMS, 0))
    notice = mailing(BOARD)
    ballot = replace(notice.ballot, advance=[AdvanceBallot(BOARD, election, is_open=False)])
    composer = Composer(notice.about(ballot), Kind.INVITATION, Words(), "en")
    assert "Vote now on item 2" in composer.compose(ADA, "", news_of="").text
    assert "Vote now on item 2" not in composer.compose(ADA, "a@example.org").text
