"""Gives somebody who has signed in the personal link that mail would bring them.

Matching an account with a member is cheap on this desk's copy of the store, which may be behind.
So a batch of sign-ins is matched there first. Only the doubtful ones are matched again against the
cluster, and all are confirmed together.

Rule 1. Signing in adds no voter, and casts nothing. Every way to vote uses the same entry.
Rule 2. A code is read first, and the pin is confirmed with the cluster after that. So an account
        that was unpinned at another desk never gets the code that has replaced its own.
Rule 3. An unknown election is answered like one that the person may not vote in.
Rule 4. An entry that is marked for paper gets no code. At a meeting, a mark is for one vote only.
Rule 5. The link also has the codes of the member's other elections and meetings. A fault in one of
        those only leaves it out.
"""

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, NotFound, QuorateError, Untrusted
from quorate_client.errors import local_error
from quorate_counting.definition import MEMBERS
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.code_log import log_sign_in
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.electorates.announced import open_electorates
from quorate_office.sign_in import attempts, ballots, pins
from quorate_office.sign_in.ballots import Ballot, NoLink, Target
from quorate_office.sign_in.flow import ALL, MAX_BALLOTS
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.pins import Match, Reason
from quorate_office.sign_in.settings import Provider
from quorate_office.sign_in.trial import Tested, claim_problem, save_test
from quorate_office.store.locks import retrying
from quorate_office.store.replication.errors import StoreConflictError, conflict
from quorate_office.votes.lookup import list_votes

__all__ = ["Deliverer", "Delivery", "NoLink", "Trial"]

REMEMBER_S = 30.0
"""An election's terms and the site's address are read again after this time."""
RECONNECT_S = 600.0
"""The client is replaced after this time, so that it has the current certificates and nodes."""
_UNKNOWN = Target("")
"""Stands for an election that does not exist. It has no voters (rule 3)."""


class Delivery(NamedTuple):
    """A personal link, or the reason for none."""

    link: str = ""
    refusal: Reason | NoLink | None = None


class Trial(NamedTuple):
    """A test's result, with the matching member's name or the reason for none."""

    tested: Tested
    member: str
    refusal: Reason | None


@dataclass(slots=True)
class _SignIn:
    """The progress of one account's sign-in.

    Attributes:
        identity: the account.
        is_member: as for `find_member`. At first it accepts every login, which needs no cluster.
        match: the account's member, or the reason for none.
        ballot: the member's ballot in the target. None if they are no voter there.
        others: their ballots in the other current elections and meetings.
        is_settled: the match is final: refused, or confirmed by rule 2.
    """

    identity: Identity
    is_member: Callable[[str], bool] = bool
    match: Match = field(default_factory=Match)
    ballot: Ballot | None = None
    others: list[tuple[Target, Ballot]] = field(default_factory=list)
    is_settled: bool = False

    def find_member(self, codes: CodeList) -> Match:
        return pins.find_member(codes, self.identity, self.is_member)

    def is_doubtful(self, target: Target) -> bool:
        """Return whether no ballot shows that the person is still a member."""
        if target.name == ALL:
            return all(other.has_ended for other, _ in self.others)
        return self.ballot is None

    def letters(self, target: Target) -> list[tuple[Target, Letter]]:
        """Return the codes to hand out. A refusal for the target hands out none."""
        if target.name != ALL and not isinstance(self.ballot, Letter):
            return []
        candidates = [(target, self.ballot), *self.others]
        with_code = [(other, ballot) for other, ballot in candidates if isinstance(ballot, Letter)]
        return with_code[:MAX_BALLOTS]

    def gets_lasting_code(self, target: Target) -> bool:
        return any(other.is_lasting for other, _ in self.letters(target))

    def is_pinned(self, target: Target, current: Match) -> bool:
        """Return whether the store now has this match, and knows of a lasting code that it gets."""
        if current.pin is None or current.login != self.match.login:
            return False
        return bool(current.pin.got_lasting) or not self.gets_lasting_code(target)


class Deliverer:
    """Keeps a client and the store open for many sign-ins. One thread at a time may use it."""

    def __init__(self, folder: Path, connect: Callable[[], Client]) -> None:
        self._folder = folder
        self._connect = connect
        self._open: tuple[Client, CodeList] | None = None
        self._reconnect_at = 0.0
        self._targets = dict[str, tuple[float, Target]]()  # each with the time when it expires

    def close(self) -> None:
        """Close the client and the store. The next call opens them again."""
        if self._open is not None:
            client, codes = self._open
            self._open = None
            self._targets = {}
            client.close()
            codes.store.close()

    def deliver(self, identities: Sequence[Identity], name: str) -> list[Delivery]:
        """Return each account's link to an election, a meeting or ALL. Raises QuorateError.

        Together they cost the cluster little more than one does.
        """
        sign_ins = [_SignIn(identity) for identity in identities]
        try:
            client, codes = self._ensure_open()
            target = Target(ALL) if name == ALL else self._target(name)
            others: list[Target] = []
            for other_name in ballots.current_names(client):
                if other_name != target.name:
                    with suppress(LocalError, Untrusted):  # rule 5
                        others.append(self._target(other_name))
            retrying(partial(_settle, client, codes, target, others, sign_ins))
            return [_deliver(codes, target, sign_in) for sign_in in sign_ins]
        except QuorateError:
            self.close()
            raise

    def public_titles(self) -> dict[str, str]:
        """Return the titles that anybody may read, by name. Raises QuorateError."""
        client, _ = self._ensure_open()
        titles: dict[str, str] = {}
        for election in list_votes(client):
            if not election.members_only and not election.meeting:
                titles[election.name] = election.title
        for meeting in unended_meetings(client):
            if client.get_meeting(meeting.name).terms.audience != MEMBERS:
                titles[meeting.name] = meeting.title
        return titles

    def test(self, provider: Provider, outcome: Identity | str) -> Trial:
        """Record an officer's test, which gave an identity or a problem. Raises QuorateError."""
        client, codes = self._ensure_open()
        now = time.time()
        if isinstance(outcome, Identity):
            codes.store.catch_up()
            match = pins.find_member(codes, outcome, partial(_is_member, client, codes))
            login = "" if match.refusal else match.login
            tested = Tested(now, claim_problem(provider, outcome), outcome.shown, login)
        else:
            match = Match()
            tested = Tested(now, problem=outcome, account="", login="")
        save_test(codes.store, tested)
        letter = codes.get(tested.login)
        return Trial(tested, letter.display_name if letter else tested.login, match.refusal)

    def _ensure_open(self) -> tuple[Client, CodeList]:
        if time.monotonic() > self._reconnect_at:
            self.close()
        if self._open is None:
            codes = open_codes(self._folder / CODES_FILE, background=True)
            self._open = (self._connect(), codes)
            self._reconnect_at = time.monotonic() + RECONNECT_S
        return self._open

    def _target(self, name: str) -> Target:
        expires_at, target = self._targets.get(name, (0.0, _UNKNOWN))
        if time.monotonic() > expires_at:
            try:
                client, codes = self._ensure_open()
                target = ballots.read_target(client, codes, name)
            except NotFound:  # not remembered, since anybody can make up names
                return _UNKNOWN
            self._targets[name] = (time.monotonic() + REMEMBER_S, target)
        return target


def _settle(
    client: Client, codes: CodeList, target: Target, others: list[Target], sign_ins: list[_SignIn]
) -> None:
    """Find members and ballots. Raises StoreConflictError if some have to be found again."""
    unsettled = [sign_in for sign_in in sign_ins if not sign_in.is_settled]
    for sign_in in unsettled:
        sign_in.match = sign_in.find_member(codes)
    _read_ballots(client, codes, target, others, unsettled)

    doubtful = [sign_in for sign_in in unsettled if sign_in.is_doubtful(target)]
    if doubtful:
        codes.store.catch_up()  # the copy may be behind, or have matched a former member
        for sign_in in doubtful:
            _match_with_cluster(client, codes, sign_in)
        _read_ballots(client, codes, target, others, doubtful)

    matched = [sign_in for sign_in in unsettled if not sign_in.is_settled]
    if matched:
        _confirm(codes, target, matched)
    if not all(sign_in.is_settled for sign_in in matched):
        raise conflict()


def _match_with_cluster(client: Client, codes: CodeList, sign_in: _SignIn) -> None:
    """Match an account among the present members only, and remove the pins that are in its way."""
    sign_in.is_member = cache(partial(_is_member, client, codes))
    sign_in.match = sign_in.find_member(codes)
    for pin in sign_in.match.outdated:
        pins.remove_pin(client, codes, pin)
    sign_in.match = sign_in.match._replace(outdated=())
    sign_in.is_settled = sign_in.match.refusal is not None


def _confirm(codes: CodeList, target: Target, sign_ins: list[_SignIn]) -> None:
    """Pin the accounts, and settle those whose pin the cluster has (rule 2)."""
    store = codes.store
    is_written = False
    try:
        with store.transaction(sync=not store.is_shared):  # the nodes sync a shared one
            for sign_in in sign_ins:
                current = sign_in.find_member(codes)
                login = sign_in.match.login
                is_unchanged = current._replace(pin=None) == Match(login)
                if is_unchanged and not sign_in.is_pinned(target, current):
                    lasting = sign_in.gets_lasting_code(target)
                    is_written |= pins.put_pin(codes, sign_in.identity, login, lasting=lasting)
    except StoreConflictError:
        is_written = False
    if not is_written:  # a commit has brought the other desks' changes already
        store.catch_up()
    for sign_in in sign_ins:
        sign_in.is_settled = sign_in.is_pinned(target, sign_in.find_member(codes))


def _deliver(codes: CodeList, target: Target, sign_in: _SignIn) -> Delivery:
    """Return the outcome of a settled sign-in, and update the officers' list of attempts."""
    is_no_voter = sign_in.ballot is None and target.name != ALL
    if sign_in.match.refusal or is_no_voter:
        return _refuse(codes, target, sign_in)
    letters = sign_in.letters(target)
    with suppress(LocalError):  # the member gets the link all the same
        for name in {target.name, *(other.name for other, _ in letters)}:
            attempts.settle_attempt(codes.store, sign_in.identity, name)
        for other, _ in letters:
            if other.electorate and not other.has_ended:
                log_sign_in(codes.store, [part.id for part in other.electorate.parts])
    if not letters:
        return Delivery(refusal=_why_no_link(sign_in))
    return Delivery(_compose_link(letters, is_for_all=target.name == ALL))


def _refuse(codes: CodeList, target: Target, sign_in: _SignIn) -> Delivery:
    refusal = sign_in.match.refusal or Reason.NOT_ENTITLED
    if sign_in.match.refusal or target.name:  # a member's mistyped election needs no officer
        election = "" if target.name == ALL else target.name
        refused = sign_in.match._replace(refusal=refusal)
        with suppress(LocalError):  # the member is told all the same
            attempts.note_attempt(codes.store, sign_in.identity, refused, election)
    return Delivery(refusal=refusal)


def _why_no_link(sign_in: _SignIn) -> NoLink:
    if isinstance(sign_in.ballot, NoLink):
        return sign_in.ballot
    for other, ballot in sign_in.others:
        if isinstance(ballot, NoLink) and not other.has_ended:
            return ballot
    return NoLink.NONE_OPEN


def _compose_link(letters: list[tuple[Target, Letter]], *, is_for_all: bool) -> str:
    """Return a link to the first target, or to the member's list of all, with every login."""
    first_target, first_letter = letters[0]
    if not first_target.site:
        problem = "enter the address of the voting site in the settings first"
        raise local_error(problem, code="sign-in-no-site")
    destination = Target("", first_target.site) if is_for_all else first_target
    link = destination.link(first_letter)
    if is_for_all or len(letters) > 1:
        link += "".join(target.extra_login(letter) for target, letter in letters)
    return link


def _read_ballots(
    client: Client, codes: CodeList, target: Target, others: list[Target], sign_ins: list[_SignIn]
) -> None:
    """Fill in `ballot` and `others` of those sign-ins that have a member."""
    matched = [
        sign_in for sign_in in sign_ins if not sign_in.match.refusal and not sign_in.match.outdated
    ]
    logins = {sign_in.match.login for sign_in in matched}
    in_target = ballots.read_ballots(client, codes, target, logins)
    in_others: list[tuple[Target, Mapping[str, Ballot | None]]] = []
    for other in others:
        with suppress(LocalError, NotFound):  # rule 5
            in_others.append((other, ballots.read_ballots(client, codes, other, logins)))

    for sign_in in sign_ins:
        sign_in.ballot = None
        sign_in.others = []
    for sign_in in matched:
        login = sign_in.match.login
        sign_in.ballot = in_target.get(login)
        for other, by_login in in_others:
            if ballot := by_login.get(login):
                sign_in.others.append((other, ballot))


def _is_member(client: Client, codes: CodeList, login: str) -> bool:
    """Return whether somebody is on the roll, or has left it and still has a vote."""
    with suppress(NotFound):
        return client.get_voter(login).name == login
    return any(any(electorate.entries([login])) for electorate in open_electorates(client, codes))
