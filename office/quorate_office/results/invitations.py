"""Counts a vote's invited members, and those who could vote in two districts, from `roll.code_log`.

Rule 1. There are figures only if the log is complete: it began with the electorate, has every
        change that the cluster knows of, and no restore may have cut it short.
Rule 2. An invitation is any mail or letter with the member's code, from before voting ended.
Rule 3. An invitation counts only while its code works. In a meeting it counts even after that,
        since it has given notice, and the member can get a new code at the door.
Rule 4. A member of a set counts once, and counts as invited only if they are invited to each of
        their ballots.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import product
from typing import NamedTuple

from quorate_client import Client, NotFound
from quorate_common.recent import Recent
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
_figures = Recent[Invitations | None](64)
_RANKS = {channel: rank for rank, channel in enumerate(Channel)}
"""A code's *rank* is that of the surest channel by which it has gone out. Lower is better."""
_NOT_SENT = len(_RANKS)


class _Part(NamedTuple):
    """An electorate, and how many entries and replaced codes the cluster knows it to have."""

    electorate_id: bytes
    least_issues: int


class _Scope(NamedTuple):
    """All that a vote's figures depend on.

    Attributes:
        revision: stands for the store's content.
        only: the ids of the members to count, or None for all.
    """

    parts: tuple[_Part, ...]
    names: tuple[str, ...]
    end_us: int
    is_meeting: bool
    has_sign_in: bool
    revision: str
    only: frozenset[bytes] | None = None


def count_invitations(
    client: Client, store: Store, vote: Vote, parts: Sequence[Election]
) -> Invitations | None:
    """Return how the members of these `parts` of a vote were invited, or None (rule 1)."""
    scope = _find_scope(client, store, vote, parts)
    return None if scope is None else _count_once(store, scope)


def _count_once(store: Store, scope: _Scope) -> Invitations | None:
    """Keep the figures until anything changes, since a page asks every few seconds."""
    return _figures.get(scope, lambda: _count(store, scope))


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
    invitations = _count_once(store, scope._replace(only=frozenset(members)))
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


def _count(store: Store, scope: _Scope) -> Invitations | None:
    with store.reading():
        logs = [code_log.read_issues(store, part.electorate_id) for part in scope.parts]
        sent = {channel: _sent_in_time(store, scope, channel) for channel in Channel}
    if not all(map(_is_complete, scope.parts, logs)):
        return None
    rank_by_code = dict[bytes, int]()
    for channel in reversed(Channel):
        rank_by_code |= dict.fromkeys(sent[channel], _RANKS[channel])
    if scope.is_meeting:
        ranks = _ranks_in_meeting(logs[0], rank_by_code)
    else:
        ranks = _ranks_in_election(logs, rank_by_code)
    if scope.only is not None:
        ranks = {member: ranks[member] for member in scope.only & ranks.keys()}

    invited = {member for member, rank in ranks.items() if rank <= _RANKS[Channel.PRINTED]}
    first_times = _first_times(logs, [sent[Channel.MAILED], sent[Channel.PRINTED]])
    last_first_s = max((first_times[member] for member in invited), default=0)
    members_by_rank = Counter(ranks.values())
    return Invitations(
        mailed=members_by_rank[_RANKS[Channel.MAILED]],
        printed=members_by_rank[_RANKS[Channel.PRINTED]],
        neither=members_by_rank[_NOT_SENT],
        last_first_us=last_first_s * _SECOND_US,
        exported=members_by_rank[_RANKS[Channel.EXPORTED]],
        has_sign_in=scope.has_sign_in,
    )


def _sent_in_time(store: Store, scope: _Scope, channel: Channel) -> dict[bytes, int]:
    sent_at = code_log.read_sent(store, scope.names, channel)
    end_s = scope.end_us // _SECOND_US
    return {code: time_s for code, time_s in sent_at.items() if time_s <= end_s}


def _is_complete(part: _Part, issues: Sequence[Issue]) -> bool:
    """Return whether a log has all changes. A kill, or a copy of the folder, may have kept one."""
    return len(issues) >= part.least_issues


def _ranks_in_election(
    logs: Sequence[Sequence[Issue]], rank_by_code: Mapping[bytes, int]
) -> dict[bytes, int]:
    """Return the worst rank among each member's working codes (rules 3 and 4)."""
    if len(logs) == 1:
        # A member who has moved away still counts as entitled in this part, so their code stays.
        logs = [[(member, code) for member, code in logs[0] if code != NO_CODE]]
    ranks = dict[bytes, int]()
    for issues in logs:
        for member, code in with_code(issues).items():
            rank = rank_by_code.get(code, _NOT_SENT)
            ranks[member] = max(rank, ranks.get(member, rank))
    return ranks


def _ranks_in_meeting(
    issues: Sequence[Issue], rank_by_code: Mapping[bytes, int]
) -> dict[bytes, int]:
    """Return the best rank among all codes that each present member has had (rule 3)."""
    ranks = dict.fromkeys(with_code(issues), _NOT_SENT)
    for member, code in issues:
        if member in ranks:
            ranks[member] = min(ranks[member], rank_by_code.get(code, _NOT_SENT))
    return ranks


def _first_times(
    logs: Iterable[Sequence[Issue]], sent: Iterable[Mapping[bytes, int]]
) -> dict[bytes, int]:
    """Return when any code of each member first went out."""
    first_times = dict[bytes, int]()
    for sent_at, issues in product(sent, logs):
        mails = ((member, sent_at[code]) for member, code in issues if code in sent_at)
        code_log.keep_earliest(first_times, mails)
    return first_times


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
