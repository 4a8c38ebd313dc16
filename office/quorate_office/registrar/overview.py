"""Read-only queries about one member, a page of members, and the whole member list."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from quorate_client import Client
from quorate_common import sample_members
from quorate_office import sign_in
from quorate_office.roll.accounts import account_of, exported_accounts, has_accounts
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_table import roll_as_csv
from quorate_office.roll.directory import Counts, Directory, Member
from quorate_office.roll.languages import has_languages, language_of, own_languages
from quorate_office.roll.latecomers import Latecomers, find_latecomers, kept_ballots
from quorate_office.roll.members import get_member
from quorate_office.roll.plan import DEFAULT_GROUP
from quorate_office.roll.shares.reading import Scale
from quorate_office.roll.shares.units import settled_unit, weight_unit
from quorate_office.roll.voter_counts import list_scale
from quorate_office.sealed.freezes import planned_ends
from quorate_office.votes.lookup import under_way
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000


@dataclass(frozen=True, kw_only=True)
class ListTraits:
    """The features that a member list uses, which decide the fields of a member's form."""

    groups: Sequence[str]
    largest_group: str
    has_accounts: bool
    has_languages: bool
    has_weights: bool
    unit: str
    """The unit of the shares, such as "0.001". It is empty for whole weights."""
    frozen_until: datetime | None


@dataclass(frozen=True, kw_only=True)
class MemberDetails:
    """A member, and how they stand in the elections that are open or announced."""

    member: Member
    account: str
    language: str
    pin: sign_in.Pin | None
    """The account that they have signed in with, or that an officer has linked to them."""
    scale: Scale | None
    """The scale of all weights, if this member's is more than one plain vote."""
    elections: Sequence[Vote]
    """The elections and meetings of their group in which they can vote."""
    latecomers: Sequence[Latecomers]
    """The elections of their group that fixed their voters without them."""
    kept_after_removal: Sequence[Vote]
    """The elections in which they would keep a ballot if they were removed."""
    kept_from_former_group: Sequence[Vote]
    """The elections of other groups in which they still have a ballot."""


@dataclass(frozen=True, kw_only=True)
class MemberOverview:
    """Everything that the form of an existing or a new member shows."""

    traits: ListTraits
    details: MemberDetails | None = None
    """None for a new member."""
    attempt: sign_in.Attempt | None = None
    """The refused sign-in for which a new member is being added."""


@dataclass(frozen=True, kw_only=True)
class ListSummary:
    """The counts of the whole list, and further values of some members by login id."""

    counts: Counts
    accounts: Mapping[str, str]
    languages: Mapping[str, str]
    unit: str
    total_weight: int
    """The sum of the shares in the chosen group, or in all. It is 0 without a unit."""


def member_overview(client: Client, codes: CodeList, folder: Path, login: str) -> MemberOverview:
    """Return the overview of an existing member. Raises NotFound."""
    member = get_member(client, codes, login)
    login = member.login_id
    directory = Directory(client, codes)
    all_elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    traits = _list_traits(directory, folder, all_elections)

    latecomers = find_latecomers(client, [login])
    missed = {late.election.name for late in latecomers}
    of_their_group = [vote for vote in under_way(client) if member.group in vote.groups]
    elections = [vote for vote in of_their_group if vote.name not in missed]
    details = MemberDetails(
        member=member,
        account=account_of(codes, login),
        language=language_of(codes, login),
        pin=sign_in.pin_of(codes, login),
        scale=list_scale(directory) if traits.unit or member.weight > 1 else None,
        elections=elections,
        latecomers=latecomers,
        kept_after_removal=kept_ballots(client, login, group=""),
        kept_from_former_group=kept_ballots(client, login, group=member.group),
    )
    return MemberOverview(traits=traits, details=details)


def new_member_overview(
    client: Client, codes: CodeList, folder: Path, attempt_id: str = ""
) -> MemberOverview:
    """Return the overview for adding a member. Raises NotFound if the attempt is gone."""
    directory = Directory(client, codes)
    attempt = sign_in.get_attempt(codes, attempt_id) if attempt_id else None
    elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    return MemberOverview(traits=_list_traits(directory, folder, elections), attempt=attempt)


def _list_traits(directory: Directory, folder: Path, elections: Sequence[Election]) -> ListTraits:
    codes = directory.codes
    counts = directory.counts()
    unit = weight_unit(codes)
    groups = counts.real_groups
    return ListTraits(
        groups=groups,
        largest_group=max(groups, key=lambda group: counts.by_group[group], default=DEFAULT_GROUP),
        has_accounts=has_accounts(codes),
        has_languages=has_languages(codes),
        has_weights=counts.is_weighted or bool(unit),
        unit=unit.text,
        frozen_until=_last_freeze_end(directory.client, folder, elections),
    )


def frozen_until(client: Client, folder: Path) -> datetime | None:
    """Return when the last sealed election that freezes the roll ends, in UTC without a zone."""
    elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    return _last_freeze_end(client, folder, elections)


def _last_freeze_end(
    client: Client, folder: Path, elections: Sequence[Election]
) -> datetime | None:
    # An election with an electorate has its own list of voters, and leaves the roll alone.
    ends = [
        election.end_time.ToDatetime()
        for election in elections
        if election.sealed and not election.electorate and election.state in RUNNING
    ]
    # A sealed election freezes the roll during its setup, before it is announced.
    announced = {election.name for election in elections}
    if planned := planned_ends(folder, announced):
        now = client.cluster_clock()
        ends += [end.replace(tzinfo=None) for end in planned if end > now]
    return max(ends, default=None)


def summarize_list(directory: Directory, members: Sequence[Member], group: str) -> ListSummary:
    """Return the summary for a page that shows `members` of one group, or of all for ""."""
    codes = directory.codes
    unit = weight_unit(codes).text
    logins = [member.login_id for member in members]
    return ListSummary(
        counts=directory.counts(),
        accounts={login: account_of(codes, login) for login in logins},
        languages={login: language_of(codes, login) for login in logins},
        unit=unit,
        total_weight=_total_weight(directory, group) if unit else 0,
    )


def _total_weight(directory: Directory, chosen_group: str) -> int:
    total = 0
    for (group, weight), holders in directory.count_signed().items():
        if group != sample_members.GROUP and chosen_group in {"", group}:
            total += weight * holders
    return total


def export_members(client: Client, codes: CodeList) -> str:
    """Return the whole roll as `roll_with_details` writes it."""
    return roll_with_details(client.list_voters(page_size=_PAGE_SIZE), codes)


def roll_with_details(roll: Sequence[Voter], codes: CodeList | None) -> str:
    """Return the roll as CSV, with shares, accounts and languages, and without codes."""
    return roll_as_csv(roll, settled_unit(codes), exported_accounts(codes), own_languages(codes))
