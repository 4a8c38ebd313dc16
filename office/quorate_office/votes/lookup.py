"""Turns a name into a `Vote`, and a list of elections into the votes that officers know."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate_client import Client, ElectionDetails, MeetingState, NotFound, SealedElection
from quorate_counting.definition import Definition
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.election_pb2 import Election

_PAGE_SIZE = 1000


def look_up(  # noqa: PLR0913 - the kinds that a caller can serve
    client: Client,
    name: str,
    *,
    as_officer: bool = False,
    meetings: bool = False,
    removed: bool = False,
    drafts_in: Path | None = None,
) -> Vote:
    """Return the election or the set that has this name. Raises NotFound.

    Args:
        client: any caller's client. The vote has what this caller may read.
        name: the name that commands take.
        as_officer: read the turnout and the warnings that only officers see.
        meetings: a meeting is found too.
        removed: so is an election that was annulled before its first ballot.
        drafts_in: so is a draft. An ordinary election's is in the cluster, and that of a secret
            ballot or a set is a file in this folder.
    """
    try:
        details = client.get_election_details(name, as_officer=as_officer)
    except NotFound:
        if election_set := client.find_set(name, as_officer=as_officer):
            return replace(Vote.of_set(election_set), as_officer=as_officer)
        if meetings and (meeting := _find_meeting(client, name)):
            return meeting
        if drafts_in is not None and (draft := _find_draft(client, drafts_in, name)):
            return draft
        if removed and (removal := client.get_removal(name)) and not removal.is_meeting:
            return Vote.of_removal(removal)
        raise
    election_set = client.find_set(name) if details.election.part_of else None
    vote = Vote.of_election(details.election)
    return replace(vote, as_officer=as_officer, details=details, election_set=election_set)


def look_up_or_none(client: Client, name: str, *, meetings: bool = False) -> Vote | None:
    """Like `look_up`, but return None if nothing has the name."""
    with suppress(NotFound):
        return look_up(client, name, meetings=meetings)
    return None


def election_or_empty(client: Client, name: str) -> Election:
    """Return an election, or one without a name if there is none."""
    try:
        return client.get_election(name)
    except NotFound:
        return Election()


def _find_meeting(client: Client, name: str) -> Vote | None:
    with suppress(NotFound):
        meeting = client.get_meeting(name)
        return Vote.of_meeting(name, meeting.terms, meeting.state)
    return None


def _find_draft(client: Client, folder: Path, name: str) -> Vote | None:
    with suppress(NotFound):
        definition = Definition.from_json(from_json(client.get_draft(name).definition))
        return Vote.of_draft(name, definition)
    from quorate_office.votes.draft_files import (  # noqa: PLC0415 - voters' commands need no TOML
        unannounced_files,
    )

    for file, written in unannounced_files(folder, announced=()).items():
        if written.name == name:
            return Vote.of_draft(name, written.definition, folder / file)
    return None


def read_details(client: Client, vote: Vote, part: Election) -> ElectionDetails:
    """Return a part with its definition and the nodes' warnings, which a set's parts lack.

    The lookup has read both for a vote's only part.
    """
    return vote.details or client.get_election_details(part.name, as_officer=vote.as_officer)


def read_sealed(client: Client, part: Election) -> SealedElection | None:
    """Return the stage and the signed definition of a part, if it is a secret ballot."""
    return client.get_sealed_election(part.name, e=part.sealed) if part.sealed else None


def as_votes(client: Client, elections: Iterable[Election]) -> list[Vote]:
    """Return listed elections as votes. A whole set takes the place of its first listed part."""
    votes = dict[str, Vote]()
    for election in elections:
        name = election.part_of or election.name
        if name not in votes:
            election_set = client.find_set(name) if election.part_of else None
            votes[name] = Vote.of_set(election_set) if election_set else Vote.of_election(election)
    return list(votes.values())


def list_votes(client: Client) -> list[Vote]:
    """Return all elections and sets, and the meetings' votes. Past decisions are left out."""
    return as_votes(client, client.list_elections(page_size=_PAGE_SIZE, past_decisions=False))


def running_votes(client: Client) -> list[Vote]:
    """Return those of `list_votes` that are open, or will open."""
    listed = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    return as_votes(client, (election for election in listed if election.state in RUNNING))


def under_way(client: Client) -> list[Vote]:
    """Return the elections, sets and meetings that members may hold an invitation to."""
    votes = [vote for vote in running_votes(client) if not vote.meeting]
    unended = [listed for listed in client.list_meetings() if listed.state != MeetingState.ENDED]
    meetings = [_find_meeting(client, listed.name) for listed in unended]
    return votes + [meeting for meeting in meetings if meeting is not None]


def interrupted_sets(
    client: Client, elections: Iterable[Election], drafts: Iterable[str]
) -> list[Vote]:
    """Return the sets that lack parts, among those of `elections` and those named in `drafts`."""
    names = {election.part_of for election in elections if election.part_of}.union(drafts)
    found = filter(None, map(client.find_set, sorted(names)))
    return [Vote.of_set(election_set) for election_set in found if election_set.unannounced]


def announced_names(elections: Iterable[Election]) -> set[str]:
    """Return the names of these elections and of their sets."""
    return {name for election in elections for name in (election.name, election.part_of) if name}


def names_in_log(client: Client, name: str) -> set[str]:
    """Return the names under which the audit log has a vote's actions: its own, and its parts'."""
    vote = look_up_or_none(client, name)
    return {name, *(vote.part_names if vote else ())}
