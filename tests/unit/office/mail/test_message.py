"""The content of mail, and that no user's text becomes a header or markup."""

from dataclasses import replace
from datetime import UTC
from email import message_from_bytes, policy

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from quorate_office.i18n import LANGUAGES
from quorate_office.letters.mailing import LetterElection, Mailing
from quorate_office.letters.render import write_pages
from quorate_office.letters.wording import Wording
from quorate_office.mail import Kind, Mailer, Words
from quorate_office.mail.audience import Audience
from quorate_office.mail.compose import Composer
from quorate_office.mail.message import MAX_LOGO_BYTES, Sender, encode, logo_part
from quorate_office.mail.results import MailedPart, MailedResult
from quorate_office.organisation.colour import USUAL_COLOUR
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.turn_mail import compose_turn
from quorate_office.relay.turns import Task, Turn
from quorate_office.roll.codes_file import Letter
from quorate_record.meetings import MeetingTerms
from support.fakes import fake_sealed
from support.samples.results import counted, published
from support.services.mail_server import text_of

CODE = "1TCHBGTBYNXBF8EV18KCMYP96A"
ADA = Letter(123456789012, "ada", "members", 3, CODE, "00ff" * 8, shown_as="Ada Lovelace")
BOARD = LetterElection("board", "The board", ("members",), 0, 1_897_000_000_000_000, False)
SEALED = LetterElection.of_sealed(fake_sealed.definition())
MEETING = LetterElection.of_meeting("agm", MeetingTerms(bytes(16), "AGM", ("members",)))
MAILING = Mailing("Sailing club", "Grace, 030 1", ("https://vote.example.org/",), UTC, BOARD)
HEADERS = [
    *("From", "To", "Subject", "Date", "Message-ID", "Auto-Submitted", "Content-Language"),
    *("MIME-Version", "Content-Type"),
]


def compose(mailing=MAILING, letter=ADA, *, kind=Kind.INVITATION, text="", language="en"):
    return Composer(mailing, kind, Words(text=text), language).compose(letter, "ada@example.org")


@pytest.mark.parametrize("language", LANGUAGES)
def test_an_invitation_is_short_and_has_the_link_and_the_code(language):
    mail = compose(language=language)
    assert mail.link == f"https://vote.example.org/?link=1&next=board#name=ada&code={CODE}"
    assert mail.link in mail.text
    for part in (mail.text, mail.html):
        for fact in ("Ada Lovelace", "1TCHB-GTBYN", "Grace, 030 1", "/small-print?name=board"):
            assert fact in part
    assert len(mail.text.split()) < 110
    assert "src=" not in mail.html


def test_a_sealed_invitation_has_what_the_voter_must_compare():
    sealed = LetterElection.of_sealed(fake_sealed.definition())
    mail = compose(replace(MAILING, ballot=sealed))
    assert mail.link.startswith("https://vote.example.org/booth/")
    for fact in (f"Fingerprint: {sealed.e}", "Your number: 123456789012", "Your weight: 3"):
        assert fact in mail.text.split("\n\n")[-1].splitlines()
    single = compose(replace(MAILING, ballot=sealed), ADA._replace(weight=1, salt="00ff" * 8))
    assert "weight" not in single.text
    assert "00ff" not in single.text + single.html


@pytest.mark.parametrize(("language", "words"), [("en", "not respond"), ("de", "Antwortet")])
@pytest.mark.parametrize("election", [BOARD, SEALED, MEETING], ids=["plain", "sealed", "meeting"])
def test_an_invitation_has_a_personal_link_at_each_server(
    election, language, words, tmp_path, monkeypatch
):
    def mail(site, kind=Kind.INVITATION):
        mailer = Mailer(tmp_path, Organisation(site=site, language=language))
        subject = Audience(election, identity="", letters=(), skipped={})
        return mailer.composer(subject, kind, Words()).compose(ADA, "ada@example.org")

    assert words not in mail("https://vote.test").text
    monkeypatch.setenv("QUORATE_SERVER_NAMES", "n1.vote.test n2.vote.test")
    invitation = mail("https://vote.test")
    assert invitation.link.startswith("https://vote.test/")
    assert CODE in invitation.link
    for server in ("n1.vote.test", "n2.vote.test"):
        link = invitation.link.replace("vote.test", server)
        assert link in invitation.text.splitlines()
        assert f'<a href="{link.replace("&", "&amp;")}"' in invitation.html
    assert words in invitation.html
    assert words not in mail("https://other.test").text
    assert words not in mail("https://vote.test", Kind.RESULTS).text


def test_a_voter_with_own_keys_gets_no_code():
    mail = compose(letter=ADA._replace(code=""))
    assert "keys of your own" in mail.text
    assert "#" not in mail.link


@pytest.mark.long
@given(st.text(st.characters(codec="utf-8"), min_size=1, max_size=200))
@example("Club\r\nBcc: eve@example.org\r\n\r\n.\r\n")
@example("=?utf-8?q?x=0D=0ABcc:_eve@example.org?=")
@example('"Eve" <eve@example.org>, <b>\\ {title} {{ 1 }}')
@example("Bcc: x\u2028\x85Zoë " * 14)
@example("x" * 1200)
def test_user_text_becomes_neither_markup_nor_a_header(text):
    mailing = replace(MAILING, organisation=text, contact=text, ballot=replace(BOARD, title=text))
    mail = compose(mailing, ADA._replace(shown_as=text), text=text)
    content = encode(mail, Sender(text, "vote@example.org"), "0" * 32, "en")
    assert content.isascii()
    assert content.count(b"\n") == content.count(b"\r") == content.count(b"\r\n")
    assert max(map(len, content.split(b"\r\n"))) <= 998
    read = message_from_bytes(content, policy=policy.default)
    assert read.keys() == HEADERS
    assert [each.addr_spec for each in read["From"].addresses] == ["vote@example.org"]
    assert read["Subject"].strip() == mail.subject
    assert (text_of(read), text_of(read, "html")) == (mail.text, mail.html)
    assert "<b>" not in mail.html


def test_the_logo_travels_inside_the_mail(tmp_path):
    image = bytes(range(256)) * 8
    (tmp_path / "logo.PNG").write_bytes(image)
    logo = logo_part(tmp_path / "logo.PNG")
    mail = Composer(MAILING, Kind.INVITATION, Words(), "en", logo=logo).compose(
        ADA, "a@example.org"
    )
    content = encode(mail, Sender("", "vote@example.org"), "0" * 32, "en")
    read = message_from_bytes(content, policy=policy.default)
    assert not any(part.defects for part in read.walk())
    assert (text_of(read), text_of(read, "html")) == (mail.text, mail.html)
    _html, attached = read.get_body(("related",)).iter_parts()
    assert (attached.get_content_type(), attached.get_content()) == ("image/png", image)
    assert f'src="cid:{attached["Content-ID"].strip("<>")}"' in mail.html


def test_a_mail_has_the_organisations_colour():
    composer = Composer(MAILING, Kind.INVITATION, Words(), "en", colour="#8a1538")
    html = composer.compose(ADA, "a@example.org").html
    assert "background:#8a1538" in html
    assert USUAL_COLOUR not in html


def test_a_logo_that_does_not_suit_mail_is_left_out(tmp_path):
    (tmp_path / "logo.svg").write_text("<svg/>")
    (tmp_path / "large.png").write_bytes(bytes(MAX_LOGO_BYTES + 1))
    assert not any(logo_part(tmp_path / name) for name in ("logo.svg", "large.png", "gone.png"))
    assert "<img" not in compose().html


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("task", Task)
def test_every_kind_of_trustee_turn_has_a_mail_text(task, language):
    club, link = Organisation("Sailing club", language=language), "https://vote.example.org/t"
    mail = compose_turn(club, "The board", Turn("Ada", task), "ada@example.org", link)
    assert "The board" in mail.subject
    for part in (mail.text, mail.html):
        assert "Ada" in part
        assert link in part


def test_result_mail_says_elected_only_if_the_question_is_about_people():
    food = {"text": "Food", "choices": ["Pizza", "Soup"], "elects_people": False}
    result = published(counted("plurality", {"0": 3}, **food))
    composer = Composer(MAILING, Kind.RESULTS, Words(), "en", MailedResult([MailedPart(result)]))
    letter = Letter(10**11, "Ada", "members", 1, "", "")
    assert "Chosen: Pizza\n" in composer.compose(letter, "ada@example.org").text


@pytest.mark.long
@pytest.mark.parametrize(("stored", "own"), [*zip(LANGUAGES, reversed(LANGUAGES), strict=True)])
def test_standard_repeat_text_is_translated_unless_the_officer_changed_it(stored, own):
    words, wanted = (
        Words(*(Wording(tag).plain(f"repeat.{it}", title="A {b}") for it in ("subject", "text")))
        for tag in (stored, own)
    )
    changed = replace(words, text=f"{words.text} Grace")
    renamed = (replace(each, subject="Again!") for each in (words, wanted))
    for given_words, shown in ((words, wanted), (changed, changed), renamed):
        mail = Composer(MAILING, Kind.INVITATION, given_words, own).compose(ADA, "a@example.org")
        assert mail.subject.split() == shown.subject.split()
        assert shown.text in mail.text
        mailing = replace(MAILING, text=given_words.text)
        assert shown.text in "".join(write_pages(mailing, [ADA], language=stored, own={"ada": own}))


@pytest.mark.parametrize(("revote", "advice"), [(True, "may vote again"), (False, "cannot vote")])
def test_a_correction_says_whether_one_can_vote_again(revote, advice):
    ballot = replace(MAILING.ballot, withdrawn=("Ben",), revote=revote)
    assert advice in compose(replace(MAILING, ballot=ballot), kind=Kind.CORRECTION).text


def test_encoding_keeps_long_lines_and_the_spaces_at_their_ends():
    text = f"{'ü' * 100} \n\n.\n{'a' * 75}=\t\n"
    mail = compose()._replace(text=text)
    content = encode(mail, Sender("", "club@example.org"), "0" * 32, "en")
    plain = message_from_bytes(content).get_payload(0)
    assert plain.get_payload(decode=True).decode() == text.replace("\n", "\r\n")
    for line in plain.get_payload().split("\r\n"):
        assert len(line) <= 76
        assert line == line.rstrip()
