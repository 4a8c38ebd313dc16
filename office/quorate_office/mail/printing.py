"""Prepares the letters that an officer asks for, with their warnings, and writes them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, tzinfo
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError
from quorate_client.errors import local_error
from quorate_common.address import is_local_url
from quorate_common.messages import Message
from quorate_common.sample_members import is_practice
from quorate_office.letters.annulled import describe_annulled
from quorate_office.letters.describing import election_from_cluster
from quorate_office.letters.mailing import (
    LetterElection,
    Mailing,
    Recipients,
    in_groups,
    is_set_up_in,
    parse_root_url,
    with_portal,
    with_servers,
)
from quorate_office.letters.news import News, NewsWriter
from quorate_office.letters.render import has_room_for_words, write_folder, write_pages, write_table
from quorate_office.letters.wording import Wording
from quorate_office.mail.annulment_mail import require_invited
from quorate_office.mail.audience import require_own_mail
from quorate_office.mail.compose import Words
from quorate_office.mail.enclosing import enclosed_ids, with_enclosures
from quorate_office.mail.entries import address_book
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.meeting_mail import MeetingMail, find_meeting_mail, find_topic
from quorate_office.mail.printed import Printed
from quorate_office.mail.queue import Kind
from quorate_office.network.lan import lan_url
from quorate_office.organisation.mail_account import check_line, checking
from quorate_office.organisation.operator_site import operator_sites
from quorate_office.organisation.settings import MAX_NAME_CHARS, Organisation, change_settings
from quorate_office.roll.code_log import Channel, code_id, log_sent_ids
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.languages import has_languages, language_of
from quorate_office.roll.shares.units import weight_unit
from quorate_proto.signing.confusables import spellings

PAGES_FILE = "letters.html"
TABLE_FILE = "merge.csv"


@dataclass(frozen=True, slots=True, kw_only=True)
class Order:
    """The letters that an officer asks for.

    Attributes:
        organisation: the sender.
        contact: whom voters can ask.
        sites: the addresses of the voting site, as typed. The operator's replace them.
        election: the name of an election or meeting, or an election from a file. None is for all
            future elections.
        only: login ids as typed. Nobody else gets a letter.
        not_mailed: leave out the voters whom mail reaches.
        words: the organisation's own words, if not those of the mail.
        language: one of `quorate_office.i18n.LANGUAGES`, for members without their own.
        paper: one of `PAPERS`.
        zone: None for this machine's.
        kind: what the letters are for. An election has only invitations.
    """

    organisation: str
    contact: str
    sites: Sequence[str]
    election: str | LetterElection | None = None
    only: Sequence[str] = ()
    not_mailed: bool = False
    words: Words | None = None
    language: str = "en"
    paper: str = "a4"
    zone: tzinfo | None = None
    kind: Kind = Kind.INVITATION


@dataclass(frozen=True, slots=True)
class Letters:
    """Letters that are ready to be written.

    Attributes:
        order: what the officer has asked for.
        mailing: the sender, the election and the voting site.
        recipients: who gets a letter, and who does not.
        is_verified: false if somebody must compare a sealed election's fingerprint.
        list_unit: the unit of the member list's shares, for letters without an election.
        printed: to save once the officer has the letters, for an election of the cluster.
        languages: each letter's language by login id, if any member has their own.
        news: a meeting's changes or results.
    """

    order: Order
    mailing: Mailing
    recipients: Recipients
    is_verified: bool
    list_unit: str = ""
    printed: Printed | None = None
    languages: Mapping[str, str] = field(default_factory=dict[str, str])
    news: News | None = None

    @property
    def is_practice(self) -> bool:
        """Whether they are for a practice election."""
        return self.mailing.ballot is not None and is_practice(self.mailing.ballot.groups)

    @property
    def has_local_links(self) -> bool:
        """Whether real members would get links that only this machine can open."""
        return is_local_url(self.mailing.sites[0]) and not self.is_practice

    @property
    def omits_words(self) -> bool:
        """Whether the organisation's own words are too long for a sheet, and are left out."""
        languages = set(self.languages.values()) or {self.order.language}
        return not all(has_room_for_words(self.mailing, Wording(tag)) for tag in languages)

    @property
    def exceeds_frozen_roll(self) -> bool:
        """Whether there are more letters than a sealed election has voters."""
        sealed = self.mailing.ballot.sealed if self.mailing.ballot else None
        if sealed is None or sealed.codes:
            return False
        voters = sum(weight_class.holders for weight_class in sealed.classes)
        return len(self.recipients.letters) > voters

    def pages(self, part: Iterable[Letter] | None = None) -> Iterator[str]:
        """Yield all letters, or some of them, as HTML."""
        letters = self.recipients.letters if part is None else part
        order = self.order
        return write_pages(
            self.mailing,
            letters,
            language=order.language,
            paper=order.paper,
            own=self.languages,
            kind=order.kind,
            news=self.news,
        )

    def table(self) -> Iterator[str]:
        """Yield the letters as CSV."""
        letters = self.recipients.letters
        return write_table(
            self.mailing,
            letters,
            self.list_unit,
            self.languages,
            self._news_texts(),
            language=self.order.language,
        )

    def _news_texts(self) -> dict[str, str]:
        """Return the news as plain text, by the login ids of those who have any."""
        writer_in = cache(partial(NewsWriter, self.news, self.mailing))
        texts: dict[str, str] = {}
        for letter in self.recipients.letters:
            writer = writer_in(self.languages.get(letter.name, self.order.language))
            if passages := writer.passages(letter.name):
                texts[letter.name] = "\n\n".join(passage.text for passage in passages)
        return texts

    def write_new_folder(self, codes: CodeList) -> Path:
        """Write the letters beside their code list, named after the time. Raises LocalError."""
        stem = f"letters-{datetime.now(UTC):%Y%m%d-%H%M%S}"
        with codes.locked():  # against an erasure, and another officer's choice of a name
            folder = codes.path.with_name(stem)
            serial = 1
            while folder.exists():  # after a double click
                serial += 1
                folder = codes.path.with_name(f"{stem}-{serial}")
            write_folder(folder, {PAGES_FILE: self.pages(), TABLE_FILE: self.table()})
        if self.printed:  # the officer can use the files without the desk
            log_sent_ids(
                codes.store, self.printed.election, Channel.EXPORTED, self.printed.code_ids
            )
        return folder

    def remember_sender(self, folder: Path) -> None:
        """Keep the sender, the contact and a public address, where the settings have none yet."""
        site = self.mailing.sites[0].rstrip("/")
        if self.has_local_links or site.startswith("http://") or site == lan_url(folder):
            site = ""

        def fill_gaps(stored: Organisation) -> Organisation:
            return replace(
                stored,
                name=stored.name or self.mailing.organisation,
                contact=stored.contact or self.mailing.contact,
                site=stored.site or site,
            )

        if self.is_practice:
            return
        stored = Organisation.load(folder)
        if fill_gaps(stored) != stored:
            change_settings(folder, fill_gaps)


class _Subject(NamedTuple):
    """What letters are about. Only an election or meeting of the cluster has an `identity`."""

    election: LetterElection | None
    is_verified: bool = True
    identity: str = ""
    meeting: MeetingMail | None = None
    readers: frozenset[str] | None = None
    """The login ids that the letters are limited to."""


class NoLettersError(LocalError):
    """Nobody gets a letter. `others` is as in `Recipients`."""

    def __init__(self, problem: Message, others: Mapping[str, Sequence[str]]) -> None:
        super().__init__(problem)
        self.others = others


def prepare_letters(client: Client | None, codes: CodeList, order: Order) -> Letters:
    """Return the letters, and change nothing. Raises NotFound and LocalError.

    A SettingError names the order's field. `client` is the registrar's, and is needed for an
    election's name. Without it, the codes are not checked against the roll.
    """
    check_line("organisation", order.organisation, MAX_NAME_CHARS)
    check_line("contact", order.contact)
    folder = codes.path.parent
    with checking("sites"):
        addresses = operator_sites(folder) or order.sites
        sites = tuple(parse_root_url(address, allow_lan=True) for address in addresses)
    only = {_listed_login(codes, typed) for typed in order.only} or None
    election, is_verified, identity, meeting, readers = _find_subject(client, codes, order)
    name = election.name if election else None
    mailer = Mailer(folder)

    recipients, has_voters = _find_candidates(client, codes, election, only, order, mailer)
    if order.not_mailed:
        recipients = replace(recipients, letters=mailer.unreachable(name, recipients.letters))
    if election:
        letters = _letters_for(election, readers, recipients.letters)
        recipients = replace(recipients, letters=letters)
    if not recipients.letters:
        problem = f"{codes.path}: nobody on this list gets a letter; nothing was written"
        if has_voters:
            message = Message(problem, code="letter-all-mailed")
        else:
            message = Message(problem, code="letter-nobody", file=codes.path)
        raise NoLettersError(message, recipients.others)

    logins = [letter.name for letter in recipients.letters]
    if client and election:
        election = with_enclosures(client, codes, election, logins)
    words = order.words or mailer.words(name or "", order.kind)
    mailing = Mailing(
        order.organisation,
        order.contact,
        sites,
        order.zone,
        election,
        words.text,
        conventions=mailer.organisation.conventions,
    )
    mailing = with_portal(with_servers(mailing), folder)
    printed = None
    if election and identity:
        has_codes = order.kind.has_code and not election.has_ended
        with_code = recipients.letters if has_codes else ()
        code_ids = [code_id(letter.code, letter.salt) for letter in with_code]
        enclosed = enclosed_ids(election, with_code)
        printed = Printed(election.name, identity, logins, order.kind, meeting, code_ids, enclosed)
    languages: dict[str, str] = {}
    if has_languages(codes):
        languages = {login: language_of(codes, login) or order.language for login in logins}
    list_unit = weight_unit(codes).text
    news = meeting.news if meeting else None
    return Letters(order, mailing, recipients, is_verified, list_unit, printed, languages, news)


def _find_subject(client: Client | None, codes: CodeList, order: Order) -> _Subject:
    """Return what an order is about. Raises NotFound and LocalError."""
    if not isinstance(order.election, str):
        _require_invitation(order)
        return _Subject(order.election)
    if client is None:
        raise ValueError("an election's name needs a client")
    name = order.election
    folder = codes.path.parent
    topic = find_topic(client, folder, name)
    if topic.meeting == name:
        meeting = find_meeting_mail(Directory(client, codes), name, order.kind)
        return _Subject(
            meeting.election,
            identity=topic.identity.hex(),
            meeting=meeting,
            readers=meeting.readers,
        )
    if order.kind == Kind.CANCELLATION and topic.annulled_because and not topic.meeting:
        invited = require_invited(Directory(client, codes), topic)
        annulled = describe_annulled(client, topic)
        return _Subject(annulled, identity=topic.identity.hex(), readers=invited)
    _require_invitation(order)
    require_own_mail(topic, order.kind)
    election, is_verified = election_from_cluster(client, topic)
    return _Subject(election, is_verified or is_set_up_in(folder, election), topic.identity.hex())


def _require_invitation(order: Order) -> None:
    if order.kind != Kind.INVITATION:
        problem = "only a meeting has other letters than the invitation"
        raise local_error(problem, code="letter-only-invitation")


def _letters_for(
    election: LetterElection, readers: frozenset[str] | None, letters: Sequence[Letter]
) -> Sequence[Letter]:
    """Keep those whom a mailing is for. After the end, they need no code."""
    if readers is not None:
        letters = [letter for letter in letters if letter.name in readers]
    if election.has_ended:
        return [letter._replace(code="") for letter in letters]
    return letters


def _find_candidates(  # noqa: PLR0913, PLR0917 - the order, and where to look
    client: Client | None,
    codes: CodeList,
    election: LetterElection | None,
    only: set[str] | None,
    order: Order,
    mailer: Mailer,
) -> tuple[Recipients, bool]:
    """Return who may get a letter, and whether there are voters at all, reached by mail or not."""
    if client is None:
        listed = (letter for letter in codes if only is None or letter.name in only)
        letters = in_groups(listed, election.groups if election else ())
        return Recipients(letters), bool(letters)
    book = address_book(client, codes, election)
    if only is not None or not order.not_mailed:
        recipients = book.recipients(only)
        return recipients, bool(recipients.letters)
    # Look only at the few whom mail may have missed, so that a large roll costs no more.
    logins = set(book.without_email())
    logins.update(login for login, _ in mailer.missed(election.name if election else None))
    excluded = book.excluded()
    letters = [letter for letter in book.letters(logins) if letter.name not in excluded]
    return Recipients(letters, book.skipped(excluded)), any(book.counts())


def _listed_login(codes: CodeList, typed: str) -> str:
    """Return a typed login id as the code list spells it. Raises LocalError."""
    for name in spellings(typed):
        if codes.get(name) is not None:
            return name
    problem = f"{typed!r} is not on the list {codes.path}"
    raise local_error(problem, code="letter-nobody", file=codes.path)
