"""Finds the code with which a member votes in an election or a meeting, or why there is none.

A *target* is the election or meeting that somebody signs in for. A member's *lasting* code works
in all of them, unless an election has codes of its own. `delivery` has the rules.
"""

import time
from collections.abc import Mapping
from contextlib import suppress
from enum import StrEnum, auto
from typing import NamedTuple
from urllib.parse import quote

from quorate_client import Client, ElectionState, LocalError, NotFound
from quorate_counting.definition import ELECTION_CODES
from quorate_office.letters.mailing import LetterElection
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.sets import SetElectorate, find_electorate
from quorate_office.roll.electorates.upkeep import replace_misdirected
from quorate_office.roll.links import meeting_link, personal_link
from quorate_office.roll.roll_copy import CodeState, code_state
from quorate_office.sealed.setups import require_sealed
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import format_fingerprint

RECENT_S = 14 * 86400
"""An election stays on the list for this long after its end, for the result."""
PAGE_SIZE = 1000
_MAX_SINGLE_QUERIES = 2
"""For more voters than this, all paper marks are listed at once."""
_STATE_RANKS = {ElectionState.OPEN: 0, ElectionState.ANNOUNCED: 1}
_ENDED_RANK = 2


class NoLink(StrEnum):
    """Why a voter of this election gets no link."""

    ON_PAPER = auto()
    OWN_KEYS = auto()
    NO_CODE = auto()
    OVER = auto()
    NONE_OPEN = auto()


Ballot = Letter | NoLink
"""A voter's entry with its code, or why they get none."""


class Target(NamedTuple):
    """An election or a meeting. Without `electorate`, the roll's `groups` vote."""

    name: str
    site: str = ""
    groups: tuple[str, ...] = ()
    electorate: Electorate | None = None
    fingerprint: str = ""
    is_meeting: bool = False
    has_paper: bool = False
    has_ended: bool = False
    is_deleted: bool = False

    @property
    def is_lasting(self) -> bool:
        """Whether its voters use their lasting codes."""
        return self.electorate is None or self.electorate.kind != ELECTION_CODES

    def link(self, letter: Letter) -> str:
        """Return a voter's personal link."""
        if self.is_meeting:
            return meeting_link(self.site, letter, self.name, fingerprint=self.fingerprint)
        return personal_link(self.site, letter, election=self.name, fingerprint=self.fingerprint)

    def extra_login(self, letter: Letter) -> str:
        """Return the part of a link's fragment from which sign_in.js reads one more login."""
        scope = to_base64(self.electorate.id) if self.electorate and not self.is_lasting else ""
        fingerprint = self.fingerprint.replace("-", "")
        login = ".".join((letter.code, scope, str(letter.number or ""), fingerprint, self.name))
        return f"&also={quote(login, safe='')}"


def current_names(client: Client) -> list[str]:
    """Return the names of meetings, and of open, coming and recent elections, in that order."""
    now = time.time()
    ranked: list[tuple[int, float, str]] = []
    for election in client.list_elections(page_size=PAGE_SIZE, past_decisions=False):
        end_s = election.end_time.seconds
        if not election.meeting and end_s > now - RECENT_S:
            rank = _STATE_RANKS.get(ElectionState(election.state), _ENDED_RANK)
            ranked.append((rank, abs(end_s - now), Vote.of_election(election).whole))
    meetings = [meeting.name for meeting in unended_meetings(client)]
    return meetings + list(dict.fromkeys(name for _rank, _distance_s, name in sorted(ranked)))


def read_target(client: Client, codes: CodeList, name: str) -> Target:
    """Read an election or a meeting, or the set that a part belongs to. Raises NotFound."""
    election = look_up(client, name, meetings=True).with_siblings
    folder = codes.path.parent
    name = election.whole
    is_deleted = election.is_deleted
    fingerprint = ""
    if election.meeting:
        fingerprint = LetterElection.of_meeting(name, client.get_meeting(name).terms).e
    elif election.is_sealed and election.parts and not is_deleted:
        require_sealed(client, election.leading).check()
        fingerprint = format_fingerprint(election.identity)  # the booth checks each part against it
    return Target(
        name=name,
        site=Organisation.load(folder).with_hosted_site(folder).site,
        groups=election.groups,
        electorate=find_electorate(client, codes, name),
        fingerprint=fingerprint,
        is_meeting=bool(election.meeting),
        has_paper=election.has_paper and not election.meeting,
        has_ended=not election.is_running,
        is_deleted=is_deleted and not election.meeting,
    )


def read_ballots(
    client: Client, codes: CodeList, target: Target, logins: set[str]
) -> Mapping[str, Ballot | None]:
    """Return these members' ballots by login. It is None, or missing, for one who is no voter."""
    if logins and target.electorate:
        return _ballots_in_electorate(target, target.electorate, logins)
    if not target.groups:
        return {}
    return {login: _ballot_on_roll(client, codes, target, login) for login in logins}


def _ballots_in_electorate(
    target: Target, electorate: Electorate, logins: set[str]
) -> dict[str, Ballot]:
    client = electorate.client
    codes = electorate.codes
    # A code that was mailed to a wrong address is replaced before anybody gets it again.
    is_misdirected = "SELECT 1 FROM misdirected WHERE login = ?"
    if any(codes.store.query(is_misdirected, (login,)) for login in logins):
        replace_misdirected(client, codes, [electorate])
    try:
        letters = electorate.letters(logins)
    except (LocalError, NotFound):  # its entries or its secret are deleted
        if target.has_ended:
            return dict.fromkeys(logins, NoLink.OVER)
        raise
    if len(letters) < len(logins) and electorate.is_meeting and not target.has_ended:
        with suppress(LocalError):  # a meeting follows the member list when it can
            if electorate.sync().added:
                letters = electorate.letters(logins)

    on_paper = _logins_on_paper(electorate, letters) if target.has_paper else ()
    ballots: dict[str, Ballot] = {}
    for letter in letters:
        if letter.name in on_paper:
            ballots[letter.name] = NoLink.ON_PAPER
        elif letter.code and isinstance(electorate, SetElectorate):
            ballots[letter.name] = letter._replace(number=0)  # each part has another
        elif letter.code:
            ballots[letter.name] = letter
        else:
            has_own_keys = electorate.entry(letter.name).group == OWN_KEYS
            ballots[letter.name] = NoLink.OWN_KEYS if has_own_keys else NoLink.NO_CODE
    return ballots


def _logins_on_paper(electorate: Electorate, letters: list[Letter]) -> set[str]:
    """Return those of these members who have no ballot but on paper."""
    logins = {letter.name for letter in letters}
    online = set[str]()
    for part in electorate.parts:
        own = part.letters(logins) if isinstance(electorate, SetElectorate) else letters
        marked = _numbers_on_paper(part.client, part.name, [letter.number for letter in own])
        online |= {letter.name for letter in own if letter.number not in marked}
    return logins - online


def _numbers_on_paper(client: Client, election: str, numbers: list[int]) -> set[int]:
    """Return numbers that are marked for paper, among them all those of these entries."""
    if len(numbers) > _MAX_SINGLE_QUERIES:
        return {mark.number for mark in client.list_paper_marks(election)}
    return {number for number in numbers if client.is_marked_for_paper(election, number)}


def _ballot_on_roll(client: Client, codes: CodeList, target: Target, login: str) -> Ballot | None:
    try:
        voter = client.get_voter(login)
    except NotFound:
        return None
    if voter.name != login or voter.group not in target.groups:
        return None
    if target.is_deleted:
        return NoLink.OVER
    letter = codes.get(login)
    state = code_state(voter, letter, client.get_roll_head().cluster)
    if letter and state == CodeState.VALID:
        return letter
    return NoLink.OWN_KEYS if state == CodeState.NOT_NEEDED else NoLink.NO_CODE
