"""The groups with which a new election or meeting begins: those of the last one.

A group that is new since then is left out, like one that was left out on purpose. So a form that
uses this must name the groups that it leaves out. A run-off, a repeat or a new vote on a seat sets
no precedent: it has the groups of an earlier election, which may be one district.
"""

from collections.abc import Collection, Sequence
from itertools import islice

from quorate_client import Client, ElectionState
from quorate_common.sample_members import is_practice
from quorate_counting.rounds import MAX_GAP_US, is_named_after
from quorate_office.votes.lookup import as_votes
from quorate_office.votes.seat_names import read_name
from quorate_proto.v1.election_pb2 import Election

_MAX_COMPARED = 10
"""Lists do not say when an election was announced. So many of those that end last are asked."""


def usual_groups(client: Client, groups: Collection[str], *, is_meeting: bool = False) -> list[str]:
    """Return those of `groups` that the last election had, or all if it had none of them.

    A meeting follows the last meeting. Without an earlier one of its own kind, each follows the
    other kind.
    """
    if len(groups) <= 1:
        return list(groups)
    if is_meeting:
        last = _of_last_meeting(client) or _of_last_election(client)
    else:
        last = _of_last_election(client) or _of_last_meeting(client)
    return [group for group in groups if group in last] or list(groups)


def _of_last_election(client: Client) -> list[str]:
    elections = list(filter(_is_precedent, client.list_elections(past_decisions=False)))
    elections.sort(key=lambda election: election.end_time.ToMicroseconds(), reverse=True)
    first_rounds = (
        election for election in elections if not _follows_another(client, election, elections)
    )
    latest = [client.get_election(first.name) for first in islice(first_rounds, _MAX_COMPARED)]
    last = max(latest, key=lambda election: election.announce_time.ToMicroseconds(), default=None)
    return [] if last is None else list(as_votes(client, [last])[0].groups)


def _follows_another(client: Client, election: Election, elections: Sequence[Election]) -> bool:
    """Return whether an election is the run-off or the repeat of one of the others."""
    label = (election.name, election.title)
    ends_us = election.end_time.ToMicroseconds()
    for other in elections:  # the nodes link run-offs, but only its title tells a repeat
        is_recent = 0 < ends_us - other.end_time.ToMicroseconds() <= MAX_GAP_US
        is_alike = is_recent and other.groups == election.groups
        if is_alike and is_named_after(label, (other.name, other.title)):
            return True
    return client.get_rounds(election.name).HasField("earlier")


def _is_precedent(election: Election) -> bool:
    """Return whether officers held this election for whole groups, and it stands.

    Wrong groups are a reason to annul one.
    """
    return (
        bool(election.definition_hash or election.sealed)
        and not election.named_voters
        and not election.meeting
        and not read_name(election.name)
        and not is_practice(election.groups)
        and election.state != ElectionState.ANNULLED
    )


def _of_last_meeting(client: Client) -> list[str]:
    meetings = [meeting for meeting in client.list_meetings() if not is_practice(meeting.groups)]
    last = max(meetings, key=lambda meeting: meeting.starts_us, default=None)
    return [] if last is None else list(last.groups)
