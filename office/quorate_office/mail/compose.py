"""The content of each kind of mail, as plain text and as HTML with the same words.

The HTML loads nothing, so it tracks nobody. The organisation's own words are plain text in both.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, lru_cache
from importlib import resources
from typing import NamedTuple

import jinja2
from markupsafe import Markup

from quorate_common.messages import Message
from quorate_counting.definition import repeats_wording
from quorate_counting.display import visible
from quorate_office.i18n import translations
from quorate_office.letters.enclosures import Enclosure, enclosures_for
from quorate_office.letters.mailing import LetterElection, Mailing
from quorate_office.letters.meeting_changes import Passage
from quorate_office.letters.news import News, NewsWriter
from quorate_office.letters.wording import Wording
from quorate_office.mail.message import LOGO_ID, Mail, one_line
from quorate_office.mail.participation import Participation
from quorate_office.mail.queue import Kind
from quorate_office.mail.results import MailedResult, ResultWriter
from quorate_office.organisation.colour import USUAL_COLOUR
from quorate_office.organisation.mail_account import SettingError, check_line
from quorate_office.roll.codes_file import Letter
from quorate_proto.signing.codes import format_code

MAX_SUBJECT_CHARS = 200
MAX_TEXT_CHARS = 5000
MAX_AGENDA_CHARS = 10_000
_TEXT_AFTER_PERIOD = {
    Kind.NOTICE: "mail.notice.next",
    Kind.REMINDER: "mail.reminder.done",
    Kind.EXTENSION: "mail.reminder.done",
}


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


class _Link(NamedTuple):
    """A link of a mail. It is left out if `url` is empty."""

    label: str
    url: str


@dataclass(frozen=True, slots=True, kw_only=True)
class _Body:
    """The parts of one mail, in the order of its plain text. `mail.html` describes them."""

    paragraphs: Sequence[str]
    passages: Sequence[Passage]
    details: Sequence[str]
    button: _Link
    absent: _Link
    facts: Sequence[tuple[str, str]]
    enclosures: Sequence[Enclosure]
    notes: Sequence[str]
    server_links: Mapping[str, str]
    organisation: str
    documents: _Link
    small_print: _Link
    reference: Sequence[str]


class Composer:
    """Writes one batch's mail for each voter.

    Args:
        mailing: the organisation, its voting site and the election.
        kind: what the mail is for.
        words: the organisation's own words.
        language: one of `quorate_office.i18n.LANGUAGES`.
        result: that of an election or a set, for that kind of mail.
        logo: the organisation's logo, from `logo_part`.
        colour: the organisation's colour, if it has chosen one.
        news: a meeting's changes or results.
        participation: who has voted, for a result.
        ballot_wording: the paragraphs of a board's decision, for a mail with its link.
        ballots_left: for a set's reminder, the titles of what those who have begun have left.
    """

    def __init__(  # noqa: PLR0913 - all that a mail is made of
        self,
        mailing: Mailing,
        kind: Kind,
        words: Words,
        language: str,
        result: MailedResult | None = None,
        *,
        logo: str = "",
        colour: str = "",
        news: News | None = None,
        participation: Participation | None = None,
        ballot_wording: Sequence[str] = (),
        ballots_left: Mapping[str, Sequence[str]] | None = None,
    ) -> None:
        if mailing.ballot is None:
            raise ValueError("mail is about one election")
        self.language = language
        self._logo = logo
        self._colour = colour or USUAL_COLOUR
        self._mailing = mailing
        self._election = mailing.ballot
        self._kind = kind
        self._participation = participation
        self._ballot_wording = ballot_wording
        self._wording = Wording(language, mailing.conventions)
        self._text = cache(self._wording.plain)  # most texts are the same for every voter
        self._title = one_line(self._election.title or self._election.name)
        self._news = NewsWriter(news, mailing, language)
        self._result = ResultWriter(result, mailing, language) if result else None
        self._ballots_left = ballots_left or {}

        text, subject = self._wording.reworded(words.text, words.subject)
        self._subject = subject.strip() or self._standard("subject")
        decision = self._election.decision
        gettext = translations(language, mailing.conventions).gettext
        if decision and self._is_title_repeated(result):
            self._title = decision.heading(gettext)  # below the subject, the wording stands once
        own_paragraphs = [part.strip("\n") for part in text.split("\n\n") if part.strip()]
        self._opening = own_paragraphs or [self._standard("text")]
        if own_paragraphs and kind == Kind.CANCELLATION:  # nobody may miss that
            self._opening.insert(0, self._standard("text"))
        if decision and kind == Kind.CANCELLATION:  # its title is only the wording's beginning
            self._opening.append(decision.heading(gettext))
        if decision and decision.committee:
            label = gettext("Board or committee") + self._text("colon")
            self._opening.append(f"{label} {one_line(decision.committee)}")
        self._details = [paragraph for paragraph in self._detail_paragraphs() if paragraph]

    def _is_title_repeated(self, result: MailedResult | None) -> bool:
        """Return whether the mail has a decision's wording, and its title is only that again."""
        if result is None:
            wording = self._ballot_wording
            return bool(wording) and repeats_wording(self._title, wording[0])
        # A result leaves out a wording that its title has in full.
        [publication] = result.publications
        return publication.definition.is_title_repeated and self._title.endswith("…")

    def _standard(self, part: str) -> str:
        return self._wording.standard(self._election, self._kind, part, self._title)

    def _detail_paragraphs(self) -> list[str]:
        """Return the paragraphs between the news and the button, the same for all voters."""
        if self._result:
            return []
        if self._kind == Kind.CANCELLATION:
            return [self._wording.cancelled(self._mailing)]
        if self._election.meeting:
            return self._meeting_paragraphs()
        corrections = _corrections(self._election, self.language)
        return [*self._ballot_wording, *corrections, *self._period()]

    def _meeting_paragraphs(self) -> list[str]:
        if self._kind in {Kind.RESULTS, Kind.MINUTES}:
            return []
        period = self._wording.period(self._mailing)
        if self._kind == Kind.CORRECTION:
            return [period]
        notes = visible(self._election.notes, keep="\n\t")
        agenda = self._wording.agenda(self._election, lambda text: len(text) <= MAX_AGENDA_CHARS)
        return [period, notes, agenda]

    def compose(
        self,
        letter: Letter,
        address: str,
        *,
        addressee: str = "",
        is_requested: bool = False,
        news_of: str | None = None,
    ) -> Mail:
        """Return one voter's mail.

        Args:
            letter: the voter's entry of the code list.
            address: where the mail goes.
            addressee: a name that begins the subject, for members who share an address.
            is_requested: somebody has asked for the mail at the portal.
            news_of: for a preview, the login id of the member whose news it shows, or "".
        """
        subject = one_line(self._subject)
        if addressee:
            subject = self._wording.plain(
                "mail.addressee", name=one_line(addressee), subject=subject
            )
        has_code = self._kind.has_code and bool(letter.code)
        greeting = self._wording.plain("mail.greeting", name=one_line(letter.display_name))
        proxy_link = self._mailing.proxy_link(letter.code) if has_code else ""
        small_print_url = self._mailing.small_print_url if self._kind.has_code else ""
        documents_url = self._mailing.documents_url if self._kind.has_code else ""
        passages = self._news.passages(news_of or letter.name, proxy_link)
        enclosures = list[Enclosure]()
        if self._kind.has_code:
            is_sample = news_of is not None
            enclosures = enclosures_for(self._mailing, self._wording, letter, is_sample=is_sample)
        body = _Body(
            paragraphs=[
                greeting,
                *self._opening,
                *self._left_to_do(letter),
                *self._news.preface(self._kind, passages),
            ],
            passages=self._result.passages(letter.name) if self._result else passages,
            details=[*self._details, *self._own_ballot(letter)],
            button=self._button(letter),
            absent=_Link(self._text("meeting.absent"), proxy_link),
            facts=[(self._text("letter.secret"), format_code(letter.code))] if has_code else [],
            enclosures=enclosures,
            notes=self._notes(letter, has_proxy_link=bool(proxy_link), is_requested=is_requested),
            server_links=self._mailing.server_links(letter) if has_code else {},
            organisation=one_line(self._mailing.organisation),
            documents=_Link(self._text("letter.documents"), documents_url),
            small_print=_Link(self._text("letter.small_print"), small_print_url),
            reference=self._reference(letter),
        )
        return Mail(address, subject, self._as_text(body), self._as_html(body, subject), self._logo)

    def _as_text(self, body: _Body) -> str:
        colon = self._text("colon")

        def link_text(link: _Link) -> str:
            return f"{link.label}{colon}\n{link.url}" if link.url else ""

        def enclosure_text(enclosure: Enclosure) -> str:
            lines = (
                enclosure.heading,
                enclosure.text,
                link_text(_Link(enclosure.link_label, enclosure.link)),
                f"{enclosure.code_label}{colon} {enclosure.code}" if enclosure.code else "",
                *enclosure.reference,
                link_text(_Link(body.small_print.label, enclosure.small_print)),
            )
            return "\n".join(line for line in lines if line)

        servers = [self._text("mail.servers"), *body.server_links.values()]
        blocks = (
            *body.paragraphs,
            *(f"{passage.text}\n{passage.link}".strip() for passage in body.passages),
            *body.details,
            link_text(body.button),
            link_text(body.absent),
            link_text(body.documents),
            "\n".join(f"{label}{colon} {value}" for label, value in body.facts),
            *map(enclosure_text, body.enclosures),
            *body.notes,
            "\n".join(servers) if body.server_links else "",
            body.organisation,
            link_text(body.small_print),
            "\n".join(body.reference),
        )
        return "\n\n".join(block for block in blocks if block) + "\n"

    def _as_html(self, body: _Body, subject: str) -> str:
        return html_template().render(
            language=self.language,
            subject=subject,
            organisation=body.organisation,
            colour=self._colour,
            logo=LOGO_ID if self._logo else "",
            title=self._title,
            paragraphs=body.paragraphs,
            passages=body.passages,
            details=body.details,
            button=body.button.label,
            link=body.button.url,
            absent=body.absent if body.absent.url else None,
            facts=body.facts,
            enclosures=body.enclosures,
            notes=body.notes,
            server_links=body.server_links,
            server_links_label=self._text("mail.servers"),
            reference=body.reference,
            documents=body.documents if body.documents.url else None,
            small_print=body.small_print.url,
            small_print_label=body.small_print.label,
        )

    def _left_to_do(self, letter: Letter) -> list[str]:
        """Return the paragraph for a reader who has cast only some of their ballots."""
        titles = self._ballots_left.get(letter.name)
        return [self._text("set.left", titles=one_line(", ".join(titles)))] if titles else []

    def _own_ballot(self, letter: Letter) -> list[str]:
        """Return the paragraphs on whether a ballot stands in a result's reader's name."""
        in_parts = self._result.own_ballots(letter.name) if self._result else []
        if self._participation is None:
            return in_parts
        if self._election.meeting:
            paragraph = self._participation.about_meeting(letter.name, self._wording)
        else:
            paragraph = self._participation.about_election(letter.name, self._wording)
        return [*in_parts, paragraph] if paragraph else in_parts

    def _period(self) -> list[str]:
        """Return the paragraphs on when to vote, and on what holds for those who have voted."""
        period = self._wording.period(self._mailing)
        if loss := self._wording.loss(self._mailing):  # having voted may no longer be enough
            return [*loss, period]
        if self._kind == Kind.CORRECTION:
            return [
                period,
                self._text("mail.revote" if self._election.revote else "mail.no_revote"),
            ]
        if self._kind in {Kind.REMINDER, Kind.EXTENSION} and self._election.election_set:
            return [period, self._text("set.done")]
        if self._kind in _TEXT_AFTER_PERIOD:
            return [period, self._text(_TEXT_AFTER_PERIOD[self._kind])]
        return [period]

    def _button(self, letter: Letter) -> _Link:
        """Return the mail's main link. A notice has none, and a meeting's results have one each."""
        if self._kind.has_code:
            label = "meeting.open" if self._election.meeting else "mail.vote"
            return _Link(self._text(label), self._mailing.link(letter))
        if self._result is None:
            return _Link("", "")
        link = self._result.link(letter.name, letter.code)
        is_checked = link != self._mailing.page_url("result")
        return _Link(self._text("mail.results.check" if is_checked else "mail.results.open"), link)

    def _notes(self, letter: Letter, *, has_proxy_link: bool, is_requested: bool) -> list[str]:
        """Return the advice below the button."""
        notes: list[str] = []
        if self._kind.has_code:
            if self._mailing.allows_proxies and not has_proxy_link:
                notes.append(self._text("meeting.proxy"))
            if letter.code:
                notes.append(self._text("mail.typed", page=self._mailing.pages[0]))
                notes.append(self._text("mail.keep"))
            else:
                notes.append(self._text("letter.own_keys"))
        if is_requested:
            notes.append(self._text("mail.requested"))
        if self._mailing.contact:
            notes.append(self._text("letter.ask", contact=one_line(self._mailing.contact)))
        return notes

    def _reference(self, letter: Letter) -> list[str]:
        """Return the lines at the mail's foot, for voters who check."""
        if self._result and self._election.e:
            return [f"{self._text('letter.election')}{self._text('colon')} {self._election.e}"]
        if self._result:
            [part, *_] = self._result.report.parts
            return list(part.publication.about_sealed[:1]) if part.publication else []
        if not self._kind.has_code:
            return []
        return self._wording.reference(self._election, letter)


def _corrections(election: LetterElection, language: str) -> Iterator[str]:
    gettext = translations(language).gettext
    for name in election.withdrawn:
        yield gettext("%(name)s has withdrawn and cannot be chosen.") % {"name": one_line(name)}
    for text in election.notices:
        yield gettext("Notice on the ballot: “{text}”").format(text=one_line(text))


@lru_cache(maxsize=64, typed=True)  # most paragraphs are the same for every voter
def _with_breaks(text: str) -> Markup:
    """Return a text as HTML that keeps its line breaks."""
    return Markup("<br>\n").join(text.split("\n"))


@cache
def html_template() -> jinja2.Template:
    """Return the layout of every mail."""
    environment = jinja2.Environment(
        autoescape=True, undefined=jinja2.StrictUndefined, trim_blocks=True, lstrip_blocks=True
    )
    environment.globals.clear()  # the layout needs none, and each rendering would copy them
    environment.filters["with_breaks"] = _with_breaks
    return environment.from_string(
        resources.files(__package__ or "").joinpath("mail.html").read_text("utf-8")
    )
