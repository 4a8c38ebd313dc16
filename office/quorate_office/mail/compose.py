"""The content of each kind of mail, as plain text and as HTML with the same words.

The HTML loads nothing, so it tracks nobody. The organisation's own words are plain text in both.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from importlib import resources

import jinja2

from quorate_common.messages import Message
from quorate_counting.display import visible
from quorate_counting.publishing.corrections import describe_corrections, describe_dispute
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import wording
from quorate_counting.publishing.turnout import describe_counting
from quorate_counting.publishing.verdict import announcement
from quorate_office.i18n import translations
from quorate_office.letters.mailing import LetterElection, Mailing
from quorate_office.letters.wording import Wording
from quorate_office.mail.message import LOGO_ID, Mail, one_line
from quorate_office.mail.queue import Kind
from quorate_office.organisation.mail_account import SettingError, check_line
from quorate_office.roll.credentials import Letter
from quorate_office.roll.links import checking_link
from quorate_proto.signing.codes import format_code

MAX_SUBJECT_CHARS = 200
MAX_TEXT_CHARS = 5000
MAX_AGENDA_CHARS = 10_000
_SMALL_LINES = 2  # of `Publication.about_sealed`: the fingerprint, and who held the keys


@dataclass(frozen=True, slots=True)
class Words:
    """The organisation's own subject and text. Empty keeps the standard one. Raises SettingError.

    The text stands between the greeting and the link.
    """

    subject: str = ""
    text: str = ""

    def __post_init__(self) -> None:
        check_line("subject", self.subject, MAX_SUBJECT_CHARS)
        if len(self.text) > MAX_TEXT_CHARS:
            problem = f"has more than {MAX_TEXT_CHARS} characters; shorten it"
            message = Message(problem, code="mail-text-too-long", most=MAX_TEXT_CHARS)
            raise SettingError("text", message)
        lines = "\n".join(self.text.strip().splitlines())
        object.__setattr__(self, "text", visible(lines, keep="\n\t"))


class Composer:
    """Writes one batch's mail for each voter.

    Args:
        mailing: the organisation, its voting site and the election.
        kind: what the mail is for.
        words: the organisation's own words.
        language: one of `quorate_office.i18n.LANGUAGES`.
        publication: the result, for that kind of mail.
        logo: the organisation's logo, from `logo_part`.
    """

    def __init__(  # noqa: PLR0913 - all that a mail is made of
        self,
        mailing: Mailing,
        kind: Kind,
        words: Words,
        language: str,
        publication: Publication | None = None,
        *,
        logo: str = "",
    ) -> None:
        if mailing.ballot is None:
            raise ValueError("mail is about one election")
        self.language = language
        self._logo = logo
        self._mailing, self._ballot, self._kind = mailing, mailing.ballot, kind
        self._wording = Wording(language)
        self._say = cache(self._wording.plain)
        self._title = one_line(mailing.ballot.title or mailing.ballot.name)
        about = "meeting" if mailing.ballot.meeting else f"mail.{kind}"
        text, subject = self._wording.reworded(words.text, words.subject)
        self._subject = subject.strip() or self._say(f"{about}.subject", title=self._title)
        own = [each.strip("\n") for each in text.split("\n\n") if each.strip()]
        self._foot = (
            [*map(one_line, publication.about_sealed[:_SMALL_LINES])] if publication else []
        )
        self._e = publication.definition_hash if publication and publication.about_sealed else ""
        agenda = self._wording.agenda(
            mailing.ballot.agenda, lambda text: len(text) <= MAX_AGENDA_CHARS
        )
        self._opening = [
            *(own or [self._say(f"{about}.text", title=self._title)]),
            *_corrections(mailing.ballot, language),
            *(self._period() if publication is None else _outcomes(publication, language)),
            *filter(None, [visible(mailing.ballot.notes, keep="\n\t"), agenda]),
        ]

    def compose(
        self, letter: Letter, address: str, *, addressee: str = "", is_requested: bool = False
    ) -> Mail:
        """Return one voter's mail.

        `addressee` begins the subject, for members who share an address. `is_requested`: somebody
        has asked for it at the portal.
        """
        say = self._say
        mailing = self._mailing
        subject = one_line(self._subject)
        if addressee:
            subject = self._wording.plain(
                "mail.addressee", name=one_line(addressee), subject=subject
            )
        greeting = self._wording.plain("mail.greeting", name=one_line(letter.display_name))
        button, link = self._button(letter)
        facts, notes = self._credentials(letter) if self._kind.has_code else ([], [])
        absent = mailing.proxy_link(letter.code) if self._kind.has_code and letter.code else ""
        if self._kind.has_code and mailing.allows_proxies and not absent:
            notes.insert(0, say("meeting.proxy"))
        if is_requested:
            notes.append(say("mail.requested"))
        if mailing.contact:
            notes.append(say("letter.ask", contact=one_line(mailing.contact)))
        small_print = mailing.small_print_url if self._kind.has_code else ""
        reference = (
            self._wording.reference(self._ballot, letter) if self._kind.has_code else self._foot
        )
        if self._kind.has_code and letter.code and (others := mailing.pages[1:]):
            reference = [*reference, say("mail.servers"), *others]
        organisation = one_line(mailing.organisation)
        blocks = (
            greeting,
            *self._opening,
            link and f"{button}{say('colon')}\n{link}",
            absent and f"{say('meeting.absent')}{say('colon')}\n{absent}",
            "\n".join(f"{label}{say('colon')} {value}" for label, value in facts),
            *notes,
            organisation,
            small_print and f"{say('letter.small_print')}{say('colon')}\n{small_print}",
            "\n".join(reference),
        )
        html = html_template().render(
            language=self.language,
            subject=subject,
            organisation=organisation,
            logo=self._logo and LOGO_ID,
            title=self._title,
            paragraphs=(greeting, *self._opening),
            button=button,
            link=link,
            absent=absent and (say("meeting.absent"), absent),
            facts=facts,
            notes=notes,
            reference=reference,
            small_print=small_print,
            small_print_label=say("letter.small_print"),
        )
        text = "\n\n".join(filter(None, blocks))
        return Mail(address, subject, f"{text}\n", html, self._logo)

    def _period(self) -> list[str]:
        period = self._wording.period(self._mailing)
        if loss := self._wording.loss(self._mailing):  # having voted may no longer be enough
            return [*loss, period]
        after = {Kind.NOTICE: "mail.notice.next", Kind.REMINDER: "mail.reminder.done"}
        after[Kind.EXTENSION] = after[Kind.REMINDER]
        after[Kind.CORRECTION] = "mail.revote" if self._ballot.revote else "mail.no_revote"
        return [period, *([self._say(after[self._kind])] if self._kind in after else [])]

    def _button(self, letter: Letter) -> tuple[str, str]:
        """Return the label and the address of the mail's one link."""
        if self._kind.has_code:
            label = "meeting.open" if self._ballot.meeting else "mail.vote"
            return self._say(label), self._mailing.link(letter)
        if self._kind == Kind.RESULTS:
            page = self._mailing.page_url("result")
            if self._e and letter.code:
                link = checking_link(page, letter.code, bytes.fromhex(self._e))
                return self._say("mail.results.check"), link
            return self._say("mail.results.open"), page
        return "", ""

    def _credentials(self, letter: Letter) -> tuple[list[tuple[str, str]], list[str]]:
        """Return what the voter needs if the link fails, as labelled values and as advice."""
        say = self._say
        facts = [(say("letter.secret"), format_code(letter.code))] if letter.code else []
        page = self._mailing.pages[0]
        notes = [say("mail.typed", page=page) if letter.code else say("letter.own_keys")]
        if letter.code:
            notes.append(say("mail.keep"))
        return facts, notes


def _corrections(ballot: LetterElection, language: str) -> Iterator[str]:
    gettext = translations(language).gettext
    for name in ballot.withdrawn:
        yield gettext("%(name)s has withdrawn and cannot be chosen.") % {"name": one_line(name)}
    for text in ballot.notices:
        yield gettext("Notice on the ballot: “{text}”").format(text=one_line(text))


def _outcomes(publication: Publication, language: str) -> Sequence[str]:
    """Return each question with its outcome, and what else is published with the result."""
    gettext = translations(language).gettext

    def questions() -> Iterator[str]:
        for question, result in publication.counted:
            said = announcement(wording(publication, question, result, gettext, one_line))
            asked = "\n".join(map(one_line, question.text.splitlines()))
            disputed = describe_dispute(publication, question, result, gettext)
            yield f"{asked}\n{said}\n{disputed}".strip()

    corrections = describe_corrections(publication, gettext, name=str)
    about = (*publication.about_sealed[_SMALL_LINES:], *describe_counting(publication, gettext))
    notes = "\n".join(map(one_line, (*about, *corrections)))
    return [*questions(), *([notes] if notes else [])]


@cache
def html_template() -> jinja2.Template:
    """Return the layout of every mail."""
    environment = jinja2.Environment(
        autoescape=True, undefined=jinja2.StrictUndefined, trim_blocks=True, lstrip_blocks=True
    )
    return environment.from_string(
        resources.files(__package__ or "").joinpath("mail.html").read_text("utf-8")
    )
