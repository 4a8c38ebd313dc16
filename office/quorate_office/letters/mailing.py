"""Describes a mailing: one set of letters or mails, with its sender, election and voting site.

It also reads the election from a file, and checks the voting site's address.
"""

import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, tzinfo
from functools import lru_cache
from pathlib import Path
from urllib.parse import quote, urlencode, urlsplit

from quorate_client import (
    Client,
    ElectionSet,
    LocalError,
)
from quorate_client.errors import local_error
from quorate_client.files.io import read_file
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.definition import LASTING_CODES, MEMBERS
from quorate_counting.definition import Definition as PlainDefinition
from quorate_counting.publishing.markdown import to_text
from quorate_office.accounts.portal import portal_address
from quorate_office.election_toml import read_election_file
from quorate_office.i18n import USUAL_CONVENTIONS, Conventions
from quorate_office.letters.agenda import AgendaItem
from quorate_office.network.lan import is_lan_address
from quorate_office.results.decisions import DecisionLabel
from quorate_office.roll.apply import public_keys_of
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.links import meeting_link, personal_link
from quorate_office.sealed.set_definitions import read_definitions
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.terms import with_usual_access
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record.formats.booth_manifest import PATH
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import Definition, format_fingerprint
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.files import MAX_BYTES

PAPERS = {"a4": "A4", "letter": "letter"}
"""Each paper size, with its name in CSS."""
LOCAL = ("localhost", "127.0.0.1", "::1")
MAX_URL_BYTES = 200
SMALL_PRINT_PATH = "small-print"
FILES = (".toml", ".json")
"""The suffixes of the files that `election_from_file` reads."""
_UNSAFE_IN_URL = frozenset(" \"'<>\\^`{|}?#@")


@dataclass(frozen=True, slots=True)
class AdvanceBallot:
    """An election whose link and code go out with a meeting's notice.

    Attributes:
        item: its item of the agenda.
        election: what its own invitation would say.
        is_open: false if the notice has yet to open it. Only a preview then shows it.
        letters: the readers' own entries in it, by login id, once `with_enclosures` has read them.
    """

    item: AgendaItem
    election: "LetterElection"
    is_open: bool
    letters: Mapping[str, Letter] = field(default_factory=dict[str, Letter], repr=False)


@dataclass(frozen=True, slots=True)
class LetterElection:
    """The election or meeting that letters are for. Times are Unix times in microseconds.

    Attributes:
        name: its name in the cluster.
        title: the title that members see.
        groups: the groups that may vote. Empty is everybody, unless it has an electorate.
        opens_us: when voting or the meeting begins. 0 if it opens when announced.
        ends_us: when voting ends. 0 for a meeting.
        weighted: whether an election's ballots count by weight.
        sealed: the definition of a sealed election.
        meeting: the terms of a meeting.
        codes: the kind of codes if it has an electorate, and otherwise empty.
        members_only: whether only members may read about it.
        officers_see_voters: whether officers see who has voted.
        read_token: lets links open its pages, if it is for members only.
        paper: whether it allows paper ballots.
        weight_unit: the unit in which weights are shown as shares, or empty.
        agenda: a meeting's votes.
        advance: those of them on which members can vote with the notice.
        restored_to_us: a restore has lost the ballots that came after this. 0 without one.
        restored_at_us: when that restore was made. 0 without one.
        notices: the notices on the ballot. Set only for a correction's mail, like the next two.
        withdrawn: the names of the candidates who have withdrawn.
        revote: whether voters may vote again.
        has_ended: it is annulled, or a meeting that has ended or is deleted, so its members no
            longer change.
        roll_call: it is an election in which each name stands beside its vote.
        election_set: the set that it is, or is a part of. `sealed` is then that of one part.
        sealed_parts: the definitions of a sealed set's parts. Set only for the small print.
        decision: its number and committee, if it is a decision. Set only for mail.
        has_documents: whether members can download any.
    """

    name: str
    title: str
    groups: tuple[str, ...]
    opens_us: int
    ends_us: int
    weighted: bool
    sealed: Definition | None = None
    meeting: MeetingTerms | None = None
    codes: str = ""
    members_only: bool = False
    officers_see_voters: bool = False
    read_token: bytes = field(default=b"", repr=False)
    paper: bool = False
    weight_unit: str = ""
    agenda: Sequence[AgendaItem] = field(default=(), compare=False)
    advance: Sequence[AdvanceBallot] = field(default=(), compare=False)
    restored_to_us: int = 0
    restored_at_us: int = 0
    notices: tuple[str, ...] = ()
    withdrawn: tuple[str, ...] = ()
    revote: bool = False
    has_ended: bool = False
    roll_call: bool = False
    election_set: ElectionSet | None = field(default=None, compare=False)
    sealed_parts: tuple[Definition, ...] = ()
    decision: DecisionLabel | None = None
    has_documents: bool = field(default=False, compare=False)

    @classmethod
    def of_meeting(cls, name: str, terms: MeetingTerms) -> "LetterElection":
        """Describe a meeting."""
        meeting = cls(
            name=name,
            title=terms.title,
            groups=terms.groups,
            opens_us=terms.starts_us,
            ends_us=0,
            weighted=False,
            meeting=terms,
        )
        return meeting._with_access(terms, has_electorate=terms.has_electorate)

    @classmethod
    def of_sealed(cls, definition: Definition, ends_us: int = 0) -> "LetterElection":
        """Describe a sealed election. `ends_us` overrides its end after an extension."""
        return cls(
            name=definition.title,  # a sealed definition has no other name
            title=definition.title,
            groups=definition.groups,
            opens_us=definition.opens_us,
            ends_us=ends_us or definition.ends_us,
            weighted=not definition.by_heads,
            sealed=definition,
            codes=definition.codes,
            members_only=bool(definition.audience),
            officers_see_voters=definition.officers_see_voters,
            paper=bool(definition.paper_s),
            weight_unit=definition.weight_unit,
        )

    @classmethod
    def of_plain(cls, name: str, definition: PlainDefinition, ends_us: int = 0) -> "LetterElection":
        """Describe a plain election. `ends_us` overrides its end after an extension."""
        election = cls(
            name=name,
            title=definition.title,
            groups=definition.groups,
            opens_us=definition.opens_us,
            ends_us=ends_us or definition.ends_us,
            weighted=any(definition.is_weighted(question) for question in definition.questions),
            roll_call=definition.roll_call,
        )
        has_electorate = definition.has_electorate(sealed=False)
        return election._with_access(definition, has_electorate=has_electorate)

    def _with_access(
        self, rules: PlainDefinition | MeetingTerms, *, has_electorate: bool
    ) -> "LetterElection":
        return replace(
            self,
            codes=(rules.codes or LASTING_CODES) if has_electorate else "",
            members_only=rules.audience == MEMBERS,
            officers_see_voters=rules.officers_see_voters,
            paper=rules.paper if isinstance(rules, MeetingTerms) else bool(rules.paper_s),
            weight_unit=rules.weight_unit,
        )

    def with_read_token(self, client: Client) -> "LetterElection":
        """Return a copy with the token that its links need, if any. Any officer may ask for it."""
        if not self.members_only:
            return self
        return replace(self, read_token=client.get_read_token(self.name))

    @property
    def notes(self) -> str:
        """A meeting's place and other notes, which every invitation to it has."""
        return "" if self.meeting is None else to_text(self.meeting.description)

    @property
    def e(self) -> str:
        """The fingerprint in groups of four; empty if no ballot is sealed."""
        if self.meeting is not None and self.meeting.charter:
            return _meeting_fingerprint(self.meeting.charter)
        if self.sealed is None:
            return ""
        if self.election_set is not None:
            return _election_fingerprint(self.election_set.terms.hash)
        return _election_fingerprint(self.sealed.e)


@lru_cache(maxsize=8)  # each mail has it several times
def _election_fingerprint(election_hash: bytes) -> str:
    return format_fingerprint(election_hash)


@lru_cache(maxsize=8)
def _meeting_fingerprint(charter: bytes) -> str:
    return Charter.read(charter).fingerprint


@dataclass(frozen=True, slots=True)
class Mailing:
    """The settings of one batch of letters.

    Attributes:
        organisation: the sender.
        contact: whom voters can ask.
        sites: the addresses of the voting site, each with a final slash. Links use the first.
        zone: the time zone, or None for this machine's.
        ballot: the election or meeting. None for an invitation to all future elections.
        text: the organisation's own words.
        portal: where members can ask for a proxy, if anywhere.
        servers: each server's own address, with a final slash, if the site has several servers.
        conventions: how the organisation writes times and shares.
    """

    organisation: str
    contact: str
    sites: tuple[str, ...]
    zone: tzinfo | None = None
    ballot: LetterElection | None = None
    text: str = ""
    portal: str = ""
    servers: tuple[str, ...] = ()
    conventions: Conventions = USUAL_CONVENTIONS

    @property
    def allows_proxies(self) -> bool:
        """Whether it invites to a meeting in which members can be represented."""
        return bool(self.ballot and self.ballot.meeting and self.ballot.meeting.max_proxies)

    def about(self, election: LetterElection) -> "Mailing":
        """Return the same mailing about another election, for that one's links."""
        return replace(self, ballot=election)

    def proxy_link(self, code: str = "") -> str:
        """Return the link to the page "I cannot come", or "" if there is none."""
        if not (self.ballot and self.portal and self.allows_proxies):
            return ""
        page = f"{self.portal}/proxy?meeting={quote(self.ballot.name, safe='')}"
        return f"{page}#code={code}" if code else page

    @property
    def pages(self) -> Sequence[str]:
        """The URLs to vote at. For a sealed election, that is the hashed booth.

        No other page may see the code, because only the booth's files can be verified.
        """
        is_sealed = self.ballot is not None and self.ballot.sealed is not None
        path = PATH if is_sealed else ""
        return [f"{site}{path}" for site in self.sites]

    def link(self, letter: Letter) -> str:
        """Return the link that takes a voter to the ballot."""
        return self._link_at(self.sites[0], letter)

    def server_links(self, letter: Letter) -> dict[str, str]:
        """Return a voter's link at each server, by its host name. Own keys mean no links.

        A browser can wait for minutes if the site's name leads it to a dead server.
        """
        if not letter.code:
            return {}
        return {urlsplit(server).netloc: self._link_at(server, letter) for server in self.servers}

    def _link_at(self, site: str, letter: Letter) -> str:
        ballot = self.ballot
        if ballot is None:
            return personal_link(site, letter, election="", fingerprint="")
        if ballot.meeting is not None:
            return meeting_link(site, letter, ballot.name, fingerprint=ballot.e)
        if ballot.election_set is not None:  # the voter has another number in each part
            whole = ballot.election_set.name
            unnumbered = letter._replace(number=0)
            return personal_link(site, unnumbered, election=whole, fingerprint=ballot.e)
        return personal_link(site, letter, election=ballot.name, fingerprint=ballot.e)

    @property
    def small_print_url(self) -> str:
        """The page of the voting site that states the election's risks and rules."""
        ballot = self.ballot
        page = f"{self.sites[0]}{SMALL_PRINT_PATH}"
        if (
            ballot is not None
            and ballot.sealed
            and not (ballot.members_only or ballot.election_set)
        ):
            return f"{page}?e={ballot.e.replace('-', '')}"
        return self.page_url(SMALL_PRINT_PATH)

    @property
    def documents_url(self) -> str:
        """The link to the page that lists the documents, or "" if there are none."""
        return self.page_url("documents") if self.ballot and self.ballot.has_documents else ""

    def page_url(self, path: str, vote: str = "") -> str:
        """Return the link to a page about the election or a meeting's vote. It needs no login."""
        page = f"{self.sites[0]}{path}"
        if self.ballot is None:
            return page
        query = urlencode({"name": vote or self.ballot.name}, quote_via=quote)
        if not self.ballot.read_token:
            return f"{page}?{query}"
        return f"{page}?{query}#t={to_base64(self.ballot.read_token)}"

    def local(self, moment_us: int) -> datetime:
        """Return a time in the mailing's zone."""
        return local_time(moment_us, self.zone)


def local_time(moment_us: int, zone: tzinfo | None) -> datetime:
    """Return a time in a zone, or in UTC if that would overflow. None is this machine's zone."""
    moment = from_microseconds(moment_us)
    try:
        return moment.astimezone(zone)
    except OverflowError:
        return moment


def with_servers(mailing: Mailing) -> Mailing:
    """Add each server's own address, which voters can use if the common one fails.

    They are the names in QUORATE_SERVER_NAMES that are directly below the site's host name.
    """
    servers: list[str] = []
    for name in os.environ.get("QUORATE_SERVER_NAMES", "").split():
        _, _, parent_domain = name.partition(".")
        if mailing.sites[0] == f"https://{parent_domain}/":
            servers.append(f"https://{name}/")
    return replace(mailing, servers=tuple(servers))


def with_portal(mailing: Mailing, folder: Path) -> Mailing:
    """Add the portal, if there is one, to a meeting's mailing. Raises LocalError."""
    if not mailing.allows_proxies:
        return mailing
    return replace(mailing, portal=portal_address(folder, mailing.sites[0]))


def parse_site_url(typed: str, *, allow_lan: bool = False) -> str:
    """Validate a voting site's URL, and end it with a slash. Raises LocalError.

    `allow_lan` also accepts plain HTTP to an address on a local network.
    """
    try:
        parts = urlsplit(typed)
        host = parts.hostname or ""
        port = parts.port
    except ValueError as error:
        raise local_error(
            f"{typed!r} is not a web address: {error}", code="address-invalid", address=typed
        ) from None
    is_plain = typed.isascii() and typed.isprintable() and _UNSAFE_IN_URL.isdisjoint(typed)
    if not is_plain or not host or port == 0 or len(typed) > MAX_URL_BYTES:
        raise local_error(
            f"{typed!r} is not a plain web address such as https://vote.example.org/",
            code="address-invalid",
            address=typed,
        )
    is_near = host in LOCAL or (allow_lan and is_lan_address(host))
    if parts.scheme != "https" and not (parts.scheme == "http" and is_near):
        raise local_error(
            f"{typed}: must begin with https://, or the connection is not encrypted",
            code="address-not-https",
            address=typed,
        )
    return f"{typed.rstrip('/')}/".removesuffix(PATH)  # the booth's address stands for its site


def parse_root_url(typed: str, *, allow_lan: bool = False) -> str:
    """Like `parse_site_url`, but refuse a path: `quorate-web` serves only at a host's root."""
    address = parse_site_url(typed, allow_lan=allow_lan)
    if urlsplit(address).path != "/":
        text = (
            f"{typed} has a path; give the voting site a host name of its own, such as "
            "https://vote.example.org"
        )
        raise local_error(text, code="address-has-path", address=typed)
    return address


def is_set_up_in(folder: Path, election: LetterElection) -> bool:
    """Return whether a sealed election is one that this folder has defined.

    Then nobody needs to compare its fingerprint.
    """
    if not election.sealed:
        return False
    if election.election_set is not None:
        return read_definitions(folder, election.election_set) is not None
    for file in folder.glob("*.definition.json"):
        with suppress(LocalError, ValueError):
            if Definition.read(read_file(file, limit=MAX_BYTES)) == election.sealed:
                return True
    return False


def election_from_file(file: Path) -> LetterElection:
    """Return the election in an officer's TOML file or a sealed definition.

    Raises LocalError, also for a sealed election that has no fingerprint yet, and for one whose
    codes or links only the cluster has.
    """
    election = _read_election(file)
    if election.codes or election.members_only:
        raise LocalError(
            f"{file}: this election has its own codes or links. Announce it, and then give "
            "--election its name instead of the file"
        )
    return election


def _read_election(file: Path) -> LetterElection:
    if file.suffix == ".json":
        try:
            return LetterElection.of_sealed(Definition.read(read_file(file, limit=MAX_BYTES)))
        except ValueError as error:
            raise LocalError(f"{file}: not the definition of a sealed election: {error}") from None
    election_file = read_election_file(file)
    if election_file.sealed is None or election_file.is_set:  # a set has codes of its own
        definition = with_usual_access(election_file).definition
        return LetterElection.of_plain(election_file.name, definition)
    frozen = SetupFolder(file).definition()
    if frozen is None:
        raise LocalError(
            f"{file}: letters need the election fingerprint, which `quorate election freeze` "
            "creates. To write letters with the lasting codes now, leave --election out"
        )
    return replace(LetterElection.of_sealed(frozen), name=election_file.name)


@dataclass(frozen=True, slots=True)
class Recipients:
    """The letters to print, and the names of voters who get none, by reason."""

    letters: Sequence[Letter]
    others: Mapping[str, Sequence[str]] = field(default_factory=dict[str, Sequence[str]])


def in_groups(letters: Iterable[Letter], groups: Sequence[str]) -> list[Letter]:
    """Return the letters of voters in `groups`, or all letters if `groups` is empty."""
    return [letter for letter in letters if not groups or letter.group in groups]


def check_against_roll(
    letters: Iterable[Letter],
    roll: Iterable[Voter],
    cluster: bytes,
    groups: Sequence[str],
) -> Recipients:
    """Return the letters, updated from the roll.

    `cluster` is the roll's 16-byte cluster id. With no `groups`, everybody gets a letter.
    """
    unmatched = {voter.number: voter for voter in roll if voter.number}

    def may_vote(voter: Voter) -> bool:
        return not groups or voter.group in groups

    valid: list[Letter] = []
    removed: list[str] = []
    recoded: list[str] = []
    for letter in letters:
        voter = unmatched.pop(letter.number, None)
        if voter is None:
            removed.append(letter.name)
            continue
        if not may_vote(voter):
            continue
        code = "" if voter.own_keys else letter.code
        if code and public_keys_of(letter, cluster) != (voter.public_key, voter.ballot_key):
            recoded.append(letter.name)
            continue
        valid.append(letter._replace(group=voter.group, weight=voter.weight, code=code))
    unlisted = [voter.name for voter in unmatched.values() if may_vote(voter)]
    return Recipients(valid, reasons_for(removed, recoded, unlisted, late=()))


def reasons_for(
    removed: Sequence[str], recoded: Sequence[str], unlisted: Sequence[str], late: Sequence[str]
) -> dict[str, Sequence[str]]:
    """Return the login ids of those who get no letter by reason, for `Recipients.others`."""
    reasons: dict[str, Sequence[str]] = {
        Message("not on the roll any more", code="letter-voter-removed"): removed,
        Message(
            "has another code since, which is on another list", code="letter-code-replaced"
        ): recoded,
        Message("on the roll, and not on this list", code="letter-voter-unlisted"): unlisted,
        Message(
            "added after this election's roll was frozen, and cannot vote in it",
            code="letter-voter-late",
        ): late,
    }
    return {reason: names for reason, names in reasons.items() if names}
