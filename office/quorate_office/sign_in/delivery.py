"""Gives somebody who has signed in the personal link that mail would bring them.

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
from enum import StrEnum, auto
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

from quorate_client import Client, ElectionState, LocalError, NotFound, QuorateError, Untrusted
from quorate_client.errors import local_error
from quorate_counting.definition import ELECTION_CODES, MEMBERS
from quorate_office.letters.mailing import LetterElection, election_or_meeting
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.credentials import CODES_FILE, CodeList, Letter, open_codes
from quorate_office.roll.electorates.announced import Electorate, open_electorates
from quorate_office.roll.electorates.upkeep import replace_misdirected
from quorate_office.roll.links import meeting_link, personal_link
from quorate_office.roll.roll_copy import CodeState, code_state
from quorate_office.sign_in import attempts, pins
from quorate_office.sign_in.flow import ALL, MAX_BALLOTS
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.pins import Match, Reason
from quorate_office.sign_in.settings import Provider
from quorate_office.sign_in.trial import Tested, claim_problem, save_test
from quorate_office.store.locks import retrying
from quorate_office.store.replication.errors import StoreConflictError, conflict
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.signing.encoding import to_base64

ALONE = "&alone=1"
"""Ends the fragment. Without it, a web server of version 0.4 keeps the browser's other logins."""
REMEMBER_S = 30.0
"""An election's terms and the site's address are read again after this time."""
RECONNECT_S = 600.0
"""A new client has the current certificates and nodes."""
RECENT_S = 14 * 86400
"""An election stays on the list for this long after its end, for the result."""
_ASKED_SINGLY = 2


class NoLink(StrEnum):
    """Why a voter of this election gets no link."""

    ON_PAPER = auto()
    OWN_KEYS = auto()
    NO_CODE = auto()
    OVER = auto()
    NONE_OPEN = auto()


class Delivery(NamedTuple):
    """A personal link, or the reason for none."""

    link: str = ""
    refusal: Reason | NoLink | None = None


class Trial(NamedTuple):
    """A test's result, with the matching member's name or the reason for none."""

    tested: Tested
    member: str
    refusal: Reason | None


class _Target(NamedTuple):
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
        return self.electorate is None or self.electorate.kind != ELECTION_CODES

    def link(self, letter: Letter) -> str:
        if self.is_meeting:
            link = meeting_link(self.site, letter, self.name, fingerprint=self.fingerprint)
        else:
            link = personal_link(
                self.site, letter, election=self.name, fingerprint=self.fingerprint
            )
        return link + ALONE

    def also(self, letter: Letter) -> str:
        """Return the part of a fragment that sign_in.js reads."""
        scope = to_base64(self.electorate.id) if self.electorate and not self.is_lasting else ""
        parts = letter.code, scope, str(letter.number), self.fingerprint.replace("-", ""), self.name
        return f"&also={quote('.'.join(parts), safe='')}"


@dataclass(slots=True)
class _SignIn:
    """`counts` is as for `find_member`. `ballot` is None for somebody who is not a voter here."""

    identity: Identity
    counts: Callable[[str], bool] = bool
    match: Match = field(default_factory=Match)
    ballot: Letter | NoLink | None = None
    others: list[tuple[_Target, Letter | NoLink]] = field(default_factory=list)
    is_settled: bool = False

    def find(self, codes: CodeList) -> Match:
        return pins.find_member(codes, self.identity, self.counts)

    def is_doubtful(self, target: _Target) -> bool:
        """Return whether they have no entry that shows them to be a member."""
        if target.name == ALL:
            return all(of.has_ended for of, _ in self.others)
        return self.ballot is None

    def letters(self, target: _Target) -> list[tuple[_Target, Letter]]:
        """Return the codes to hand out. A refusal for the target hands out none."""
        if target.name != ALL and not isinstance(self.ballot, Letter):
            return []
        found = (target, self.ballot), *self.others
        return [(of, it) for of, it in found if isinstance(it, Letter)][:MAX_BALLOTS]


class Deliverer:
    """Keeps a client and the store open for many sign-ins. One thread at a time may use it."""

    def __init__(self, folder: Path, connect: Callable[[], Client]) -> None:
        self._folder = folder
        self._connect = connect
        self._open: tuple[Client, CodeList] | None = None
        self._reconnect_at = 0.0
        self._targets = dict[str, tuple[float, _Target]]()

    def close(self) -> None:
        """Close the client and the store. The next call opens them again."""
        if opened := self._open:
            self._open = None
            self._targets = {}
            opened[0].close()
            opened[1].store.close()

    def deliver(self, identities: Sequence[Identity], name: str) -> list[Delivery]:
        """Return each account's link to an election, a meeting or ALL. Raises QuorateError.

        Together they cost the cluster little more than one does.
        """
        sign_ins = [*map(_SignIn, identities)]
        try:
            client, codes = self._opened()
            target, others = _Target(ALL) if name == ALL else self._target(name), list[_Target]()
            for other in _current(client):
                with suppress(LocalError, Untrusted):
                    others += [self._target(other)] * (other != target.name)
            retrying(partial(_settle, client, codes, [target, *others], sign_ins))
            return [_delivery(codes, target, each) for each in sign_ins]
        except QuorateError:
            self.close()
            raise

    def public_titles(self) -> dict[str, str]:
        """Return the titles that anybody may read, by name. Raises QuorateError."""
        client = self._opened()[0]
        listed = client.list_elections(page_size=1000)
        titles = {it.name: it.title for it in listed if not (it.members_only or it.meeting)}
        for each in unended_meetings(client):
            if client.get_meeting(each.name).terms.audience != MEMBERS:
                titles[each.name] = each.title
        return titles

    def test(self, provider: Provider, outcome: Identity | str) -> Trial:
        """Record an officer's test, which gave an identity or a problem. Raises QuorateError."""
        client, codes = self._opened()
        tested = Tested(time.time(), "", "", "")
        match = Match()
        if isinstance(outcome, Identity):
            codes.store.catch_up()
            match = pins.find_member(codes, outcome, partial(_is_member, client, codes))
            login = "" if match.refusal else match.login
            tested = Tested(tested.at, claim_problem(provider, outcome), outcome.shown, login)
        else:
            tested = tested._replace(problem=outcome)
        save_test(codes.store, tested)
        letter = codes.get(tested.login)
        return Trial(tested, letter.display_name if letter else tested.login, match.refusal)

    def _opened(self) -> tuple[Client, CodeList]:
        if time.monotonic() > self._reconnect_at:
            self.close()
        if self._open is None:
            codes = open_codes(self._folder / CODES_FILE, background=True)
            self._open, self._reconnect_at = (
                (self._connect(), codes),
                time.monotonic() + RECONNECT_S,
            )
        return self._open

    def _target(self, name: str) -> _Target:
        until, target = self._targets.get(name, (0.0, _Target("")))
        if time.monotonic() > until:
            try:
                target = _read_target(*self._opened(), name)
            except NotFound:
                return _Target("")
            self._targets[name] = time.monotonic() + REMEMBER_S, target
        return target


def _current(client: Client) -> list[str]:
    """Return the names of meetings, and of open, coming and recent elections, in that order."""
    ranks = {ElectionState.OPEN: 0, ElectionState.ANNOUNCED: 1}
    now = time.time()
    elections = sorted(
        (ranks.get(ElectionState(it.state), 2), abs(it.end_time.seconds - now), it.name)
        for it in client.list_elections(page_size=1000)
        if not it.meeting and it.end_time.seconds > now - RECENT_S
    )
    return [it.name for it in unended_meetings(client)] + [name for *_, name in elections]


def _read_target(client: Client, codes: CodeList, name: str) -> _Target:
    election = election_or_meeting(client, name)
    fingerprint = ""
    folder = codes.path.parent
    name = election.meeting or election.name
    is_deleted = election.HasField("delete_time")
    if election.meeting:
        fingerprint = LetterElection.of_meeting(name, client.get_meeting(name).terms).e
    elif election.sealed and not is_deleted:
        sealed = client.get_sealed_election(name)
        sealed.check()
        fingerprint = LetterElection.of_sealed(sealed.definition).e
    return _Target(
        name=name,
        site=Organisation.load(folder).with_hosted_site(folder).site,
        groups=tuple(election.groups),
        electorate=Electorate.of(client, codes, name),
        fingerprint=fingerprint,
        is_meeting=bool(election.meeting),
        has_paper=election.HasField("paper") and not election.meeting,
        has_ended=election.state not in {ElectionState.ANNOUNCED, ElectionState.OPEN},
        is_deleted=is_deleted and not election.meeting,
    )


def _settle(
    client: Client, codes: CodeList, targets: list[_Target], sign_ins: list[_SignIn]
) -> None:
    """Find members and ballots. Raises StoreConflictError if some have to be found again."""
    target = targets[0]
    unsettled = [each for each in sign_ins if not each.is_settled]
    for each in unsettled:
        each.match = each.find(codes)
    _read_ballots(client, codes, targets, unsettled)
    if doubtful := [each for each in unsettled if each.is_doubtful(target)]:
        codes.store.catch_up()  # the copy may be behind, or have matched a former member
        for each in doubtful:
            each.counts = cache(partial(_is_member, client, codes))
            each.match = each.find(codes)
            for pin in each.match.outdated:
                pins.remove_pin(client, codes, pin)
            each.match = each.match._replace(outdated=())
            each.is_settled = each.match.refusal is not None
        _read_ballots(client, codes, targets, doubtful)
    if matched := [each for each in unsettled if not each.is_settled]:
        _confirm(codes, target, matched)
    if not all(each.is_settled for each in matched):
        raise conflict()


def _confirm(codes: CodeList, target: _Target, sign_ins: list[_SignIn]) -> None:
    """Pin the accounts, and apply rule 2. A commit brings other desks' changes, as a read does."""
    store = codes.store
    is_written = False

    def gets_lasting(each: _SignIn) -> bool:
        return any(of.is_lasting for of, _ in each.letters(target))

    def is_pinned(each: _SignIn, now: Match) -> bool:
        is_noted = now.pin and (now.pin.got_lasting or not gets_lasting(each))
        return bool(is_noted) and now.login == each.match.login

    try:
        with store.transaction(sync=not store.is_shared):  # the nodes sync a shared one
            for each in sign_ins:
                now = each.find(codes)
                login = each.match.login
                if not is_pinned(each, now) and now._replace(pin=None) == Match(login):
                    is_written |= pins.put_pin(
                        codes, each.identity, login, lasting=gets_lasting(each)
                    )
    except StoreConflictError:
        is_written = False
    if not is_written:
        store.catch_up()
    for each in sign_ins:
        each.is_settled = is_pinned(each, each.find(codes))


def _delivery(codes: CodeList, target: _Target, done: _SignIn) -> Delivery:
    is_all = target.name == ALL
    letters = done.letters(target)
    if done.match.refusal or (done.ballot is None and not is_all):
        refused = done.match._replace(refusal=done.match.refusal or Reason.NOT_ENTITLED)
        if done.match.refusal or target.name:
            with suppress(LocalError):  # the member is told all the same
                name = "" if is_all else target.name
                attempts.note_attempt(codes.store, done.identity, refused, name)
        return Delivery(refusal=refused.refusal)
    with suppress(LocalError):
        for name in {target.name, *(of.name for of, _ in letters)}:
            attempts.settle_attempt(codes.store, done.identity, name)
    if not letters:
        found = done.ballot, *(it for of, it in done.others if not of.has_ended), NoLink.NONE_OPEN
        return Delivery(refusal=next(it for it in found if isinstance(it, NoLink)))
    first, letter = letters[0]
    if not first.site:
        problem = "enter the address of the voting site in the settings first"
        raise local_error(problem, code="sign-in-no-site")
    also = "".join(of.also(it) for of, it in letters) if is_all or letters[1:] else ""
    return Delivery((_Target("", first.site) if is_all else first).link(letter) + also)


def _read_ballots(
    client: Client, codes: CodeList, targets: list[_Target], sign_ins: list[_SignIn]
) -> None:
    """Read each member's `ballot` in the first target, and their `others` in the rest."""
    matched = [each for each in sign_ins if not (each.match.refusal or each.match.outdated)]
    logins = {each.match.login for each in matched}

    def read(target: _Target) -> Mapping[str, Letter | NoLink | None]:
        if logins and target.electorate:
            return _entries(target, target.electorate, logins)
        return {it: _ballot_on_roll(client, codes, target, it) for it in logins if target.groups}

    found = read(targets[0])
    others = []
    for target in targets[1:]:
        with suppress(LocalError, NotFound):
            others.append((target, read(target)))
    for each in sign_ins:
        each.ballot = None
        each.others = []
    for each in matched:
        each.ballot = found.get(login := each.match.login)
        each.others = [(of, it) for of, ballots in others if (it := ballots.get(login))]


def _entries(
    target: _Target, electorate: Electorate, logins: set[str]
) -> dict[str, Letter | NoLink]:
    """Return the entries with their codes, for those members who have one."""
    client = electorate.client
    codes = electorate.codes
    if any(codes.store.query("SELECT 1 FROM misdirected WHERE login = ?", (it,)) for it in logins):
        replace_misdirected(client, codes, [electorate])
    try:
        letters = electorate.letters(logins)
    except (LocalError, NotFound):  # its entries or its secret are deleted
        if target.has_ended:
            return dict.fromkeys(logins, NoLink.OVER)
        raise
    if len(letters) < len(logins) and electorate.is_meeting and not target.has_ended:
        with suppress(LocalError):  # it follows the member list when it can
            letters = electorate.letters(logins) if electorate.sync().added else letters
    marked = _marked(client, target.name, letters) if target.has_paper else ()
    found = dict[str, Letter | NoLink]()
    for letter in letters:
        if letter.number in marked:
            found[letter.name] = NoLink.ON_PAPER
        elif letter.code:
            found[letter.name] = letter
        else:
            has_own_keys = electorate.entry(letter.name).group == OWN_KEYS
            found[letter.name] = NoLink.OWN_KEYS if has_own_keys else NoLink.NO_CODE
    return found


def _marked(client: Client, election: str, letters: list[Letter]) -> set[int]:
    """Return numbers that are marked for paper, among them all those of these entries."""
    if len(letters) > _ASKED_SINGLY:
        return {each.number for each in client.list_paper_marks(election)}
    return {each.number for each in letters if client.is_marked_for_paper(election, each.number)}


def _ballot_on_roll(
    client: Client, codes: CodeList, target: _Target, login: str
) -> Letter | NoLink | None:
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


def _is_member(client: Client, codes: CodeList, login: str) -> bool:
    """Return whether somebody is on the roll, or has left it and still has a vote."""
    with suppress(NotFound):
        return client.get_voter(login).name == login
    return any(any(each.entries([login])) for each in open_electorates(client, codes))
