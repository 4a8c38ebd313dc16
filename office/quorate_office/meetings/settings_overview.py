"""The query behind the form for a meeting's settings: which questions the form asks."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from quorate_client import Client, Meeting, VoteState
from quorate_counting.definition import LASTING_CODES
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.export import read_link


@dataclass(frozen=True)
class SettingsOverview:
    """The facts that shape the form.

    Attributes:
        asks_weighting: whether to ask if the votes count by weight.
        asks_access: whether to ask for codes and privacy, which only a new meeting can choose.
        uses_lasting: whether another meeting uses lasting codes, so that the choice is worth
            showing.
        auditors_links: the title and the secret link of each result that is for members only.
    """

    has_weights: bool
    asks_weighting: bool
    asks_access: bool
    uses_lasting: bool
    auditors_links: Sequence[tuple[str, str]] = field(repr=False)


def read_settings_overview(
    directory: Directory,
    meeting: Meeting | None,
    groups: Collection[str],
    site: str,
    *,
    has_rule: bool,
) -> SettingsOverview:
    """Return the overview for a meeting, or for a new one if it is None.

    `groups` are those to choose from, and `site` is the address of the meeting's voting site.
    `has_rule` says whether the form already states how the votes count.
    """
    client = directory.client
    is_new = meeting is None
    has_weights = directory.counts(groups).is_weighted
    return SettingsOverview(
        has_weights=has_weights,
        asks_weighting=has_weights or has_rule,
        asks_access=is_new,
        uses_lasting=is_new and _uses_lasting_codes(client),
        auditors_links=_read_auditors_links(client, meeting, site) if meeting else [],
    )


def _uses_lasting_codes(client: Client) -> bool:
    for summary in client.list_meetings():
        if client.get_meeting(summary.name).terms.codes == LASTING_CODES:
            return True
    return False


def _read_auditors_links(client: Client, meeting: Meeting, site: str) -> list[tuple[str, str]]:
    published = [vote for vote in meeting.agenda if vote.state == VoteState.PUBLISHED]
    if not (meeting.members_only and site and published):
        return []
    meeting_token = client.get_read_token(meeting.name)
    links = list[tuple[str, str]]()
    for vote in published:
        token = client.get_read_token(vote.election) if vote.has_own_election else meeting_token
        links.append((vote.draft.title, read_link(site, vote.election, token)))
    return links
