"""Counts a vote's invited members, and those in two districts, from `roll.code_log`.

Rule 1. There are figures only if the log is complete: it began with the electorate, has every
        change that the cluster knows of, and no restore may have cut it short.
Rule 2. An invitation is any mail or letter with the member's code, from before voting ended.
Rule 3. It counts only while that code works. In a meeting it stays, since it has given notice, and
        a member gets a new code at the door.
Rule 4. A member of a set counts once, and is invited only if they are to each of their ballots.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from quorate_client import Client, NotFound
from quorate_counting.publishing.desk_facts import Invitations
from quorate_office.results.code_count import may_be_cut_short
from quorate_office.roll import code_log
from quorate_office.roll.code_log import NO_CODE, Channel, Issue, with_code
from quorate_office.roll.electorates.announced import is_blocked_in
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.database import Store
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election

_SECOND_US = 1_000_000
_CACHED_VOTES = 64
_BEST_FIRST = (Channel.MAILED, Channel.PRINTED, Channel.EXPORTED, None)


class _Part(NamedTuple):
    """An electorate, and how many entries and replaced codes the cluster knows it to have."""

    electorate_id: bytes
    least_issues: int


class _Scope(NamedTuple):
    """All that a vote's figures depend on. `revision` stands for the store's content."""

    parts: tuple[_Part, ...]
    names: tuple[str, ...]
    end_us: int
    is_meeting: bool
    has_sign_in: bool
    revision: str


def count_invitations(
    client: Client, store: Store, vote: Vote, parts: Sequence[Election]
) -> Invitations | None:
    """Return how the members of these `parts` of a vote were invited, or None (rule 1).

    A page asks every few seconds, so the figures are kept until anything changes.
    """
    scope = _find_scope(client, store, vote, parts)
    if scope is None:
        return None
    cached = _cache_slot(scope)
    if not cached:
        cached.append(_count(store, scope))
    return cached[0]


@lru_cache(_CACHED_VOTES)
def _cache_slot(_: _Scope) -> list[Invitations | None]:
    """Return the list that keeps a scope's figures. The open store must be no part of the key."""
    return []


def count_uninvited_among(
    client: Client, store: Store, vote: Vote, logins: Collection[str]
) -> int | None:
    """Return how many of these members of a running vote are not invited, or None (rule 1)."""
    scope = _find_scope(client, store, vote, vote.standing)
    if scope is None:
        return None
    members = set[bytes]()
    for part in scope.parts:
        for names in in_pages(sorted(logins)):
            entries = client.list_entries(part.electorate_id, names=names)
            members.update(code_log.member_id(entry.salt) for entry in entries)
    if not members:
        return 0
    invitations = _count(store, scope, only=members)
    return None if invitations is None else invitations.neither


def _find_scope(
    client: Client, store: Store, vote: Vote, parts: Sequence[Election]
) -> _Scope | None:
    has_sign_in = False
    for part in parts:
        start = code_log.read_start(store, part.electorate)
        if start is None or may_be_cut_short(client, part, start.cluster, start.backup_us):
            return None
        has_sign_in |= start.has_sign_in
    if not parts:
        return None
    # The correction of one ballot is mailed under that part's name, and has the code too.
    names = tuple(sorted({vote.whole, *vote.with_siblings.part_names}))
    return _Scope(
        parts=tuple(map(_describe_part, parts)),
        names=names,
        end_us=max(part.end_time.ToMicroseconds() for part in parts),
        is_meeting=bool(vote.meeting),
        has_sign_in=has_sign_in,
        revision=code_log.read_revision(store, [part.electorate for part in parts], names),
    )


def _describe_part(part: Election) -> _Part:
    return _Part(part.electorate, part.turnout.eligible + part.corrections.rekeyed)


def _count(
    store: Store, scope: _Scope, only: Collection[bytes] | None = None
) -> Invitations | None:
    with store.reading():
        logs = [code_log.read_issues(store, part.electorate_id) for part in scope.parts]
        sent = {channel: _sent_in_time(store, scope, channel) for channel in Channel}
    if not all(map(_is_complete, scope.parts, logs)):
        return None
    all_codes = _all_codes(logs)
    members_by_channel = Counter[Channel | None]()
    last_first_s = 0
    for member, working_codes in _working_codes(logs, scope).items():
        if only is not None and member not in only:
            continue
        if scope.is_meeting:  # rule 3
            channel = _best_channel(sent, all_codes[member])
        else:  # rule 4
            channels = [_best_channel(sent, [code]) for code in working_codes]
            channel = max(channels, key=_BEST_FIRST.index)
        members_by_channel[channel] += 1
        if channel in {Channel.MAILED, Channel.PRINTED}:
            last_first_s = max(last_first_s, _first_time(sent, all_codes[member]))
    return Invitations(
        mailed=members_by_channel[Channel.MAILED],
        printed=members_by_channel[Channel.PRINTED],
        neither=members_by_channel[None],
        last_first_us=last_first_s * _SECOND_US,
        exported=members_by_channel[Channel.EXPORTED],
        has_sign_in=scope.has_sign_in,
    )


def _sent_in_time(store: Store, scope: _Scope, channel: Channel) -> dict[bytes, int]:
    sent_at = code_log.read_sent(store, scope.names, channel)
    end_s = scope.end_us // _SECOND_US
    return {code: time_s for code, time_s in sent_at.items() if time_s <= end_s}


def _is_complete(part: _Part, issues: Sequence[Issue]) -> bool:
    """Return whether a log has all changes. A kill, or a copy of the folder, may have kept one."""
    return len(issues) >= part.least_issues


def _all_codes(logs: Iterable[Sequence[Issue]]) -> dict[bytes, set[bytes]]:
    """Return every code that each member has had."""
    codes = defaultdict[bytes, set[bytes]](set)
    for issues in logs:
        for member, code in issues:
            codes[member].add(code)
    return codes


def _working_codes(logs: Sequence[Sequence[Issue]], scope: _Scope) -> dict[bytes, set[bytes]]:
    """Return the codes that open each member's ballots."""
    if len(logs) == 1 and not scope.is_meeting:
        # A member who has moved away still counts as entitled in this part, so their code stays.
        logs = [[(member, code) for member, code in logs[0] if code != NO_CODE]]
    return _all_codes([list(with_code(issues).items()) for issues in logs])


def _best_channel(
    sent: Mapping[Channel, Mapping[bytes, int]], codes: Collection[bytes]
) -> Channel | None:
    for channel, sent_at in sent.items():
        for code in codes:
            if code in sent_at:
                return channel
    return None


def _first_time(sent: Mapping[Channel, Mapping[bytes, int]], codes: Collection[bytes]) -> int:
    mailed = sent[Channel.MAILED]
    printed = sent[Channel.PRINTED]
    times = [sent_at[code] for sent_at in (mailed, printed) for code in codes if code in sent_at]
    return min(times)


def count_in_two_districts(client: Client, store: Store, vote: Vote) -> int:
    """Return how many members of a set, or of one part, had ballots that no group has together."""
    parts = vote.with_siblings.standing
    if len(parts) < 2 or not any(part.corrections.added for part in parts):  # noqa: PLR2004
        return 0
    members_by_part = {part.name: _members_of(client, store, part) for part in parts}
    groups_in_common = dict[bytes, frozenset[str]]()
    for part in parts:
        groups = frozenset(part.groups)
        for member in members_by_part[part.name]:
            groups_in_common[member] = groups_in_common.get(member, groups) & groups
    in_two = {member for member, groups in groups_in_common.items() if not groups}
    if vote.is_part:
        in_two &= members_by_part.get(vote.name, set())
    return len(in_two)


def _members_of(client: Client, store: Store, part: Election) -> set[bytes]:
    """Return those who could vote in a part. Without a whole log, only the cluster can tell."""
    start = code_log.read_start(store, part.electorate)
    issues = code_log.read_issues(store, part.electorate)
    # A restore of the cluster may have undone changes that the log has.
    if start and not part.HasField("restore") and _is_complete(_describe_part(part), issues):
        return set(with_code(issues))
    try:
        entries = [entry for entry in client.list_entries(part.electorate) if entry.salt]
    except NotFound:  # its ballots are deleted
        return set(with_code(issues))
    return {code_log.member_id(entry.salt) for entry in entries if not is_blocked_in(part, entry)}
