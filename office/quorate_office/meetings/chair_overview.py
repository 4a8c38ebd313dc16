"""The query behind the chair's page: the warnings about a meeting's votes, proxies and key."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate_client import Client, Meeting, MeetingState, MeetingVote
from quorate_common.messages import Message
from quorate_office.elections.candidacies import meeting_candidacy_warnings
from quorate_office.meetings import exclusions, weighting
from quorate_office.meetings.meeting_key import is_kept, lacks_backup, needs_key
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.printed_papers import are_papers_current
from quorate_office.meetings.proxy_requests import count_outdated, count_waiting, standing_requests
from quorate_office.meetings.votes import is_unopened
from quorate_office.nominations.checks import vote_warnings
from quorate_office.nominations.offices import meeting_questions
from quorate_office.nominations.records import find_call
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_record.meetings import Proxy


@dataclass(frozen=True)
class ChairOverview:
    """The facts that the chair needs beside the meeting itself.

    Attributes:
        excluded_names: the names of all members whom a vote excludes, by number.
        lost_proxies: by vote and member number, a warning for each member who would have no vote
            because the holder of their proxy is excluded.
        takes_nominations: whether any vote is one for which members could nominate.
        has_call: whether the meeting has a call for nominations.
        nomination_warnings: by unopened vote, the warnings about its nominations.
        outdated_instructions: by vote, how many proxy instructions are for an earlier wording.
        are_papers_current: by vote whose ballot papers were printed, whether they still fit it.
        waiting_requests: the number of requests for a proxy that need an officer's decision.
        needs_key: whether secret votes are set up, and their key is not on this machine.
        asks_about_rare_weights: whether a secret vote withholds them unless its draft says not to.
    """

    excluded_names: Mapping[int, str]
    lost_proxies: Mapping[str, Mapping[int, Message]]
    takes_nominations: bool
    has_call: bool
    nomination_warnings: Mapping[str, Sequence[Message]]
    outdated_instructions: Mapping[str, int]
    are_papers_current: Mapping[str, bool]
    waiting_requests: int
    needs_key: bool
    is_key_kept: bool
    lacks_backup: bool
    asks_about_rare_weights: bool


def read_chair_overview(
    client: Client, folder: Path, open_codes: Callable[[], CodeList], meeting: Meeting
) -> ChairOverview:
    """Return the overview.

    The page polls. So the proxies and the member list are read only if a warning needs them.
    """
    requests = standing_requests(folder, meeting)
    excluded = {number for vote in meeting.votes for number in vote.draft.excluded}
    can_lose_proxies = bool(excluded) and meeting.state != MeetingState.ENDED
    with_numbers = meeting
    if requests or can_lose_proxies:
        with_numbers = client.get_meeting(meeting.name, numbers=True)

    excluded_names = dict[int, str]()
    lost_proxies = dict[str, Mapping[int, Message]]()
    if excluded:
        members = MeetingMembers(Directory(client, open_codes()), meeting.terms)
        excluded_names = members.names(excluded)
        if can_lose_proxies:
            lost_proxies = _describe_lost_proxies(members, meeting.votes, with_numbers.proxies)

    outdated = {vote.name: count_outdated(with_numbers, requests, vote) for vote in meeting.votes}
    takes_nominations = bool(meeting_questions(meeting))
    return ChairOverview(
        excluded_names=excluded_names,
        lost_proxies=lost_proxies,
        takes_nominations=takes_nominations,
        has_call=takes_nominations and find_call(folder, meeting.name) is not None,
        nomination_warnings={
            vote.name: [
                *vote_warnings(client, folder, meeting, vote),
                *meeting_candidacy_warnings(meeting, vote.name),
            ]
            for vote in meeting.votes
            if is_unopened(vote)
        },
        outdated_instructions=outdated,
        are_papers_current=are_papers_current(client, folder, meeting),
        waiting_requests=count_waiting(with_numbers, requests),
        needs_key=needs_key(folder, meeting.terms),
        is_key_kept=is_kept(folder, meeting.terms),
        lacks_backup=lacks_backup(folder, meeting.terms),
        asks_about_rare_weights=_asks_about_rare_weights(client, meeting),
    )


def _asks_about_rare_weights(client: Client, meeting: Meeting) -> bool:
    if not any(weighting.sorts_by_weight(meeting, vote.draft) for vote in meeting.votes):
        return False
    return weighting.asks_about_rare_weights(meeting, client.get_roll_head().data_format)


def _describe_lost_proxies(
    members: MeetingMembers, votes: Sequence[MeetingVote], proxies: Sequence[Proxy]
) -> dict[str, Mapping[int, Message]]:
    warnings = dict[str, Mapping[int, Message]]()
    for vote in votes:
        if vote.draft.excluded:
            lost = exclusions.lost_proxies(proxies, vote.draft.excluded)
            warnings[vote.name] = exclusions.describe(members, lost)
    return warnings
