"""Warns of the limits that an election will hit, while it can still be changed."""

import time
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError
from quorate_client.sealed.definition import weights_in
from quorate_common.messages import Message
from quorate_common.sample_members import GROUP, is_practice
from quorate_counting.definition import Definition
from quorate_counting.pitfalls import find_pitfalls
from quorate_counting.rounds import says_runoff
from quorate_office.elections.candidacies import candidacy_warnings
from quorate_office.mail.packing import room_to_gain
from quorate_office.mail.queue import MailQueue
from quorate_office.nominations.checks import draft_warnings
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.unfinished_import import import_warnings
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import named_members
from quorate_office.store.locks import is_shared
from quorate_office.terms import LACKS_WEIGHTING, lacks_weighting
from quorate_office.votes.lookup import read_details, under_way
from quorate_office.votes.seat_names import read_title
from quorate_proto.signing.electorate import MAX_ENTRIES
from quorate_record.anonymity import ordinary_weights_warning
from quorate_record.formats import definition as sealed
from quorate_record.offline_votes import MAX_MARKS
from quorate_record.trustees.relay import MAX_OPENING_BYTES

_PAGE_SIZE = 1000
_MAX_NAMES_SHOWN = 10


def capacity_warnings(
    client: Client,
    folder: Path,
    definition: Definition,
    *,
    is_sealed: bool = False,
    voters: Sequence[Member] = (),
) -> list[Message]:
    """Return the warnings for an election that is not announced yet. `voters` are named ones."""
    warnings = [] if is_sealed else _named_voter_warnings(definition, voters)
    warnings += _address_warnings(voters)
    warnings += candidacy_warnings(definition.questions)
    with suppress(LocalError):  # a damaged folder is reported where it is needed
        if is_practice(definition.groups):
            return []
        codes = codes_in(folder)
        if not codes.exists:
            return []
        warnings += import_warnings(codes)
        directory = Directory(client, codes)
        # A run-off, or a new vote on a seat, must have the first vote's groups.
        if not says_runoff(definition.title) and not read_title(definition.title):
            warnings += left_out_warnings(directory.counts().by_group, definition.groups)
        counts = directory.counts(definition.groups)
        if counts.is_weighted and not is_sealed:  # a secret ballot is refused before it is shown
            weights = weights_in(directory.count_signed(), definition.groups)
            warnings += [LACKS_WEIGHTING] if lacks_weighting(definition, weights) else []
        if definition.named_voters:
            without_email = sum(not member.email for member in voters)
            counts = counts._replace(total=len(voters), without_email=without_email)
        with_email = counts.total - counts.without_email
        if definition.has_electorate(sealed=is_sealed):
            warnings += _entry_warnings(client, counts.total, directory.counts().total)
        if definition.paper_s:
            warnings += _paper_warnings(counts.without_email)
        account = Organisation.load(folder).mail
        warnings += _pace_warnings(account, definition, with_email)
        if with_email and is_shared(folder):
            mails = _expected_mails(counts.total, definition, is_sealed=is_sealed)
            with MailQueue.open(folder) as queue:
                due = sum(_outstanding_mails(client, directory, queue))
                room = queue.room(mails + due, account.daily_limit) - due
                if mails > room:
                    room += room_to_gain(client, queue)
            warnings += _store_warnings(mails, max(room, 0))
    return warnings


def left_out_warnings(sizes: Mapping[str, int], groups: Collection[str]) -> Iterator[Message]:
    """Yield a warning if most members are in none of `groups`. `sizes` has those of all groups."""
    members = sum(size for group, size in sizes.items() if group != GROUP)
    count = members - sum(sizes.get(group, 0) for group in groups)
    if count * 2 > members and groups and not is_practice(groups):
        text = f"{count} of the {members} members cannot vote, because their groups are left out"
        yield Message(text, code="most-left-out", count=count, members=members)


def _named_voter_warnings(definition: Definition, voters: Sequence[Member]) -> list[Message]:
    """Return the warnings that the nodes cannot give, since they do not know a draft's voters."""
    if not voters:
        return []
    weights = Counter(member.weight for member in voters)
    known_to_nodes = {pitfall.text for pitfall in find_pitfalls(definition, {})}
    warnings = [
        Message(pitfall.text, pitfall.code, **pitfall.params)
        for pitfall in find_pitfalls(definition, weights)
        if pitfall.text not in known_to_nodes
    ]
    if definition.counts_by_weight and not definition.roll_call:
        rare_weights = ordinary_weights_warning(weights, definition.weight_unit)
        if rare_weights:
            warnings.append(rare_weights)
    return warnings


def _address_warnings(voters: Sequence[Member]) -> Iterator[Message]:
    without_email = [member.display_name for member in voters if not member.email]
    if without_email:
        names = ", ".join(without_email[:_MAX_NAMES_SHOWN])
        text = (
            f"there is no e-mail address for {names}; enter it in the member list, or invite by "
            "letter"
        )
        yield Message(text, code="named-voter-no-address", names=names)


def setup_warnings(
    client: Client, setup: SetupFolder, preview: sealed.Definition | None = None
) -> list[Message]:
    """Return the warnings for a sealed election until its voters are fixed. Raises LocalError."""
    if setup.definition() is not None:
        return []
    folder = (setup.codes_file or setup.file).parent
    written, _ = setup.election()
    voters = named_members(client, setup, written)
    warnings = capacity_warnings(client, folder, written.definition, is_sealed=True, voters=voters)
    warnings += draft_warnings(client, folder, setup.source, written)
    if preview and not preview.key_holder:
        warnings += opening_warnings(preview)
    return warnings


def _entry_warnings(client: Client, voters: int, members: int) -> Iterator[Message]:
    """Warn if the cluster cannot store an entry for each voter, beside those of other elections."""
    election_by_electorate: dict[bytes, str] = {}  # elections may share one
    # Past decisions are left out: a thousand of a board take about a hundredth of the room.
    for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        if election.electorate and not election.HasField("delete_time"):
            election_by_electorate[election.electorate] = election.name
    names = election_by_electorate.values()
    generous_estimate = 2 * members * (len(names) + 1)
    if generous_estimate < MAX_ENTRIES:  # far from the limit, so spare a call for each election
        return
    used = sum(client.get_election(name, as_officer=True).turnout.eligible for name in names)
    room = MAX_ENTRIES - used
    if voters > room:
        text = (
            f"the servers have room for only {room} more voters; delete the ballots of a finished "
            "election first"
        )
        yield Message(text, code="capacity-voters", room=room)


def _paper_warnings(members: int) -> Iterator[Message]:
    """Warn if more members lack an e-mail address than may vote on paper."""
    most = MAX_MARKS
    if members > most:
        text = (
            f"only {most} members can vote on paper, and {members} have no e-mail address; ask "
            "them to vote online with the code in their letter"
        )
        yield Message(text, code="capacity-paper", members=members, most=most)


def _pace_warnings(account: MailAccount, definition: Definition, mails: int) -> Iterator[Message]:
    """Warn if the mail account's limits make the invitations take until after the end."""
    left_s = definition.ends_us / 1e6 - time.time()
    if account.is_set_up and mails and 0 < left_s < account.span_s(mails - 1):
        text = (
            f"your mail account cannot send {mails} invitations before voting ends; choose a later "
            "end, or an account with higher limits"
        )
        yield Message(text, code="capacity-mail", mails=mails)


def _expected_mails(voters: int, definition: Definition, *, is_sealed: bool) -> int:
    """Estimate an election's mails: an invitation for all, and one reminder.

    The result is left out. By then voting has ended, so the others can be packed to make room.
    """
    # Officers who see the voters remind only those who have not voted, taken to be half.
    reminds_all = is_sealed and not definition.officers_see_voters
    reminders = voters if reminds_all else voters // 2
    return voters + reminders


def _outstanding_mails(client: Client, directory: Directory, queue: MailQueue) -> Iterator[int]:
    """Yield how many deliveries each election under way has still to store."""
    for election in under_way(client):
        if election.meeting or election.leading.creator or is_practice(election.groups):
            continue
        definition = read_details(client, election, election.leading).definition
        voters = directory.counts(election.groups).total
        expected = _expected_mails(voters, definition, is_sealed=election.is_sealed)
        stored = sum(batch.counts.total() for batch in queue.batches(election.name))
        yield max(expected - stored, 0)


def _store_warnings(mails: int, room: int) -> Iterator[Message]:
    """Warn if a shared store, whose size the cluster limits, cannot record all mails."""
    if mails > room:
        text = (
            f"the invitation and a reminder are about {mails} e-mails, and the servers have room "
            f"to record {room}; send fewer, or wait until a current election has ended; "
            "`quorate mail pack ELECTION` makes room now"
        )
        yield Message(text, code="capacity-store", mails=mails, room=room)


def opening_warnings(definition: sealed.Definition) -> Iterator[Message]:
    """Yield a warning if the first trustee's opening may not pass the voting site."""
    most = MAX_OPENING_BYTES // definition.entry_bytes(1)
    ballots = sum(weight_class.holders for weight_class in definition.classes)
    if ballots > most:
        text = (
            f"with more than {most} ballots, the trustees cannot count in their browsers; shorten "
            "the ballot, or have them use the command line"
        )
        yield Message(text, code="capacity-opening", most=most)
