"""Prepares the letters that an officer asks for, with their warnings, and writes them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, tzinfo
from itertools import chain, count
from pathlib import Path

from quorate_client import Client, LocalError
from quorate_client.errors import local_error
from quorate_common.address import is_local_url
from quorate_common.messages import Message
from quorate_common.sample_members import is_practice
from quorate_office.lan import lan_url
from quorate_office.letters.mailing import (
    LetterElection,
    Mailing,
    Recipients,
    election_from_cluster,
    election_or_meeting,
    in_groups,
    is_set_up_in,
    parse_root_url,
    with_portal,
)
from quorate_office.letters.render import has_room_for_words, write_folder, write_pages, write_table
from quorate_office.letters.wording import Wording
from quorate_office.mail.audience import identity_of
from quorate_office.mail.compose import Words
from quorate_office.mail.entries import address_book
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.printed import Printed
from quorate_office.mail.queue import Kind
from quorate_office.organisation.mail_account import check_line, checking
from quorate_office.organisation.settings import MAX_NAME_CHARS, Organisation, change_settings
from quorate_office.roll.credentials import CodeList, Letter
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
        sites: the addresses of the voting site, as typed.
        election: the name of an election or meeting, or an election from a file. None is for all
            future elections.
        only: login ids as typed. Nobody else gets a letter.
        not_mailed: leave out the voters whom mail reaches.
        words: the organisation's own words, if not those of the invitation by mail.
        language: one of `quorate_office.i18n.LANGUAGES`, for members without their own.
        paper: one of `PAPERS`.
        zone: None for this machine's.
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


@dataclass(frozen=True, slots=True)
class Letters:
    """Prepared letters. `is_verified` is false if somebody must compare their fingerprint."""

    order: Order
    mailing: Mailing
    found: Recipients
    is_verified: bool
    list_unit: str = ""
    printed: Printed | None = None
    """To save once the officer has the letters, if they are for an election of the cluster."""
    languages: Mapping[str, str] = field(default_factory=dict[str, str])
    """Each letter's language by login id, if any member has their own."""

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
        used = set(self.languages.values()) or {self.order.language}
        return not all(has_room_for_words(self.mailing, Wording(each)) for each in used)

    @property
    def exceeds_frozen_roll(self) -> bool:
        """Whether there are more letters than a sealed election has voters."""
        sealed = self.mailing.ballot.sealed if self.mailing.ballot else None
        if sealed is None or sealed.codes:
            return False
        return len(self.found.letters) > sum(each.holders for each in sealed.classes)

    def pages(self, part: Iterable[Letter] | None = None) -> Iterator[str]:
        """Yield all letters, or some of them, as HTML."""
        letters = self.found.letters if part is None else part
        order = self.order
        return write_pages(
            self.mailing, letters, language=order.language, paper=order.paper, own=self.languages
        )

    def table(self) -> Iterator[str]:
        """Yield the letters as CSV."""
        return write_table(self.mailing, self.found.letters, self.list_unit, self.languages)

    def write_new_folder(self, codes: CodeList) -> Path:
        """Write the letters beside their code list, named after the time. Raises LocalError."""
        stem = f"letters-{datetime.now(UTC):%Y%m%d-%H%M%S}"
        names = chain([stem], (f"{stem}-{serial}" for serial in count(2)))  # for a double click
        with codes.locked():  # against an erasure, and another officer's choice of a name
            folder = next(each for each in map(codes.path.with_name, names) if not each.exists())
            write_folder(folder, {PAGES_FILE: self.pages(), TABLE_FILE: self.table()})
        return folder

    def remember_sender(self, folder: Path) -> None:
        """Keep the sender, the contact and a public address, where the settings have none yet."""
        site = self.mailing.sites[0].rstrip("/")
        if self.has_local_links or site.startswith("http://") or site == lan_url(folder):
            site = ""

        def learn(known: Organisation) -> Organisation:
            return replace(
                known,
                name=known.name or self.mailing.organisation,
                contact=known.contact or self.mailing.contact,
                site=known.site or site,
            )

        if not self.is_practice and learn(known := Organisation.load(folder)) != known:
            change_settings(folder, learn)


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
    with checking("sites"):
        sites = tuple(parse_root_url(site, allow_lan=True) for site in order.sites)
    only = {_as_listed(codes, name) for name in order.only} or None
    ballot = order.election
    is_verified = True
    if isinstance(ballot, str):
        if client is None:
            raise ValueError("an election's name needs a client")
        ballot, is_verified = election_from_cluster(client, ballot)
        is_verified = is_verified or is_set_up_in(codes.path.parent, ballot)
    mailer = Mailer(codes.path.parent)
    name = ballot.name if ballot else None
    if client is None:
        listed = (each for each in codes if only is None or each.name in only)
        found = Recipients(in_groups(listed, ballot.groups if ballot else ()))
        has_voters = bool(found.letters)
    elif order.not_mailed and only is None:
        book = address_book(client, codes, ballot)
        chosen = {*book.without_email(), *(login for login, _ in mailer.missed(name))}
        late = book.excluded()
        letters = [each for each in book.letters(chosen) if each.name not in late]
        found = Recipients(letters, book.skipped(late))
        has_voters = any(book.counts())
    else:
        found = address_book(client, codes, ballot).recipients(only)
        has_voters = bool(found.letters)
    if order.not_mailed:
        found = replace(found, letters=mailer.unreachable(name, found.letters))
    if not found.letters:
        problem = f"{codes.path}: nobody on this list gets a letter; nothing was written"
        if has_voters:
            raise NoLettersError(Message(problem, code="letter-all-mailed"), found.others)
        raise NoLettersError(Message(problem, code="letter-nobody", file=codes.path), found.others)
    text = (order.words or mailer.words(name or "", Kind.INVITATION)).text
    mailing = Mailing(order.organisation, order.contact, sites, order.zone, ballot, text)
    mailing = with_portal(mailing, codes.path.parent)
    printed = None
    if client is not None and name and isinstance(order.election, str):
        identity = identity_of(election_or_meeting(client, name))
        printed = Printed(name, identity, [each.name for each in found.letters])
    logins = [each.name for each in found.letters] if has_languages(codes) else []
    languages = {login: language_of(codes, login) or order.language for login in logins}
    return Letters(order, mailing, found, is_verified, weight_unit(codes).text, printed, languages)


def _as_listed(codes: CodeList, typed: str) -> str:
    for name in spellings(typed):
        if codes.get(name) is not None:
            return name
    problem = f"{typed!r} is not on the list {codes.path}"
    raise local_error(problem, code="letter-nobody", file=codes.path)
