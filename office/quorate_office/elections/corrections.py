"""Corrections to an election: late members, new codes, disputes, notices, and later remarks.

Most of them change the election's electorate, which is its own list of voters. Each is safe to
repeat. They raise LocalError if nothing can be done, and NotFound for an unknown election or
member. The caller offers the mail that should follow: an invitation, or the news of a change.
"""

from collections.abc import Iterable
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    NotFound,
    PutRollBatchOutcome,
    QuorateError,
    UsageError,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_office.roll import intents, members
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Electorate, Replaced, open_electorates
from quorate_office.roll.electorates.sets import electorate_of
from quorate_office.roll.electorates.upkeep import Renewal, Renewals, replacing_codes
from quorate_office.roll.electorates.writing import no_more_latecomers, refusal, voting_is_over
from quorate_office.roll.matching import leaves_address
from quorate_office.roll.plan import DEFAULT_GROUP
from quorate_office.roll.shares.reading import MAX_WEIGHT
from quorate_office.votes.steps import for_each_part, require_whole
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.signing.confusables import name_key, tidy
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES, OWN_KEYS
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

_DONE = ActionResult(ActionOutcome.DONE)
_MAX_SUGGESTED = 5


class NewMember(NamedTuple):
    """The details of somebody who is not on the member list yet, as `add_member` takes them.

    `group` may be left out if the election has only one.
    """

    email: str = ""
    group: str = ""
    weight: int = 1
    member_number: str = ""
    namesake: bool = False


class Admitted(NamedTuple):
    """A member who can vote now. `is_new` is false if they could vote already."""

    member: Member
    is_new: bool


class NewCode(NamedTuple):
    """The result of replacing a voter's code.

    Attributes:
        here: the result for the election that the officer named.
        others: the results for the voter's other codes, if those were replaced too.
        kept: the other elections and meetings for which the voter keeps their code.
    """

    here: Renewal
    others: Renewals
    kept: list[str]

    @property
    def failure(self) -> QuorateError:
        """The error to raise if the code `here` has no outcome."""
        if self.others.lasting.outcome != PutRollBatchOutcome.DONE:
            return refusal(self.others.lasting)
        return self.others.error or LocalError(self.here.problem)


def require_electorate(client: Client, codes: CodeList, vote: Vote) -> Electorate:
    """Return the electorate of an election, a set or a meeting. Raises LocalError without one."""
    if electorate := electorate_of(client, codes, vote):
        return electorate
    name = vote.name
    if vote.is_deleted:
        text = f"{name}: the ballots and the list of voters of this election are deleted"
        raise local_error(text, code="electorate-deleted")
    raise local_error(
        f'{name} has no list of voters of its own (codes = "election"), so the member list says '
        "who may vote; change that instead",
        code="no-electorate",
        name=name,
    )


def find_login(electorate: Electorate, text: str) -> str:
    """Return the login id of the person with this login id, name, member number or address.

    A part of a name is not enough, since no correction can be undone.
    """
    directory = Directory(electorate.client, electorate.codes)
    typed = tidy(text)
    if directory.get(typed) or any(electorate.entries([typed])):
        return typed
    people = directory.similar(typed, typed, typed)
    entries = electorate.entries(person.login_id for person in people)
    in_electorate = {entry.name for entry in entries}
    logins = [
        person.login_id for person in people if person.voter or person.login_id in in_electorate
    ]
    if len(logins) == 1:
        return logins[0]
    if logins:
        examples = ", ".join(map(quoted, logins[:_MAX_SUGGESTED]))
        raise UsageError(f"{quoted(text)} fits several members; give a login id: {examples}")

    problem = f"the member list has no {quoted(text)}"
    if similar := directory.search(typed, limit=_MAX_SUGGESTED).members:
        suggestions = " or ".join(quoted(member.login_id) for member in similar)
        problem += f" (perhaps {suggestions})"
    raise NotFound(problem)


def admit(
    client: Client, codes: CodeList, vote: Vote, name: str, *, new: NewMember | None = None
) -> Admitted:
    """Let a forgotten member vote. Raises MemberError for a wrong value in `new`.

    `name` is a member's login id. With `new`, it is the name of somebody to put on the member list
    first, which happens only if the election can take them. In a set they get all ballots of their
    group, whichever part is named.
    """
    electorate = require_electorate(client, codes, vote.with_siblings)
    if new is None:
        member = members.get_member(client, codes, name)
    else:
        member = _add_member(vote, electorate, name, new)
    added = electorate.admit([member.login_id])
    return Admitted(member, is_new=bool(added))


def _add_member(vote: Vote, electorate: Electorate, name: str, new: NewMember) -> Member:
    """Put somebody on the member list, after checking that the election can take them."""
    client = electorate.client
    codes = electorate.codes
    groups = electorate.rules.groups
    if electorate.rules.is_named:  # the new member still needs a group on the member list
        groups = Directory(client, codes).counts().real_groups or [DEFAULT_GROUP]
    for person in Directory(client, codes).similar(name, new.email, new.member_number):
        is_same_person = (
            name_key(person.display_name) == name_key(name)
            and person.email.lower() == new.email.strip().lower()
            and person.member_number == new.member_number.strip()
        )
        if person.voter and is_same_person:  # an earlier attempt has added them
            return members.get_member(client, codes, person.login_id)
    if not new.group and len(groups) > 1:
        text = f"choose their group: {', '.join(groups)}"
        problem = Message(text, code="admit-group-missing", groups=", ".join(groups))
        raise members.MemberError(problem, "group")
    new = new._replace(group=new.group or next(iter(groups)))
    if 0 < new.weight <= MAX_WEIGHT:  # `add_member` refuses any other
        electorate.check_admission(Voter(name=name, group=new.group, weight=new.weight, number=1))
    if not electorate.is_meeting:
        whole = vote.with_siblings
        if not whole.is_running:
            raise voting_is_over()
        for part in whole.standing:
            is_theirs = part.named_voters or new.group in part.groups
            if is_theirs and part.corrections.added >= part.corrections.may_add:
                raise no_more_latecomers()
    return members.add_member(client, codes, name, **new._asdict())


def replace_code(  # noqa: PLR0913 - the officer's choices
    client: Client,
    codes: CodeList,
    vote: Vote,
    login: str,
    *,
    email: str | None = None,
    replaces: int = 0,
    everywhere: bool = False,
) -> NewCode:
    """Give a voter of an election or a meeting a new code. Raises MemberError for a wrong `email`.

    Their other codes are replaced too with `everywhere`, or if `email` corrects their address.
    With `replaces`, the entry's `key_pairs` as last seen, a repeat changes nothing.

    In a set, the new code is for all parts in which they have no ballot. `others` names the rest.
    """
    electorate = require_electorate(client, codes, vote.with_siblings)
    with intents.changing(client, codes):
        entry = electorate.entry(login)
        running = open_electorates(client, codes)
        own_ids = {part.id for part in electorate.parts}
        own_parts = [other for other in running if other.id in own_ids]
        if not own_parts:
            raise voting_is_over()
        old_email = None
        if email is not None:
            old_email = members.get_member(client, codes, login).email
        # The old mailbox has received all of the member's codes.
        has_left_address = leaves_address(old_email or "", (email or "").strip())
        is_repeat = replaces not in {0, entry.key_pairs}
        logins = [login] if has_left_address or not is_repeat else []
        replaces_all = everywhere or has_left_address
        has_lasting_code = entry.group != OWN_KEYS and not electorate.has_derived_code(entry)
        with replacing_codes(
            client,
            codes,
            logins,
            lasting_too=logins if replaces_all or has_lasting_code else [],
            among=running if replaces_all else own_parts,
        ) as renewals:
            if email is not None and email.strip() != old_email:
                members.save_changes(client, codes, login, {"email": email})

    # `renewals` is filtered in place, because it has attributes beside its items.
    renewals[:] = [renewal for renewal in renewals if renewal.login == login]
    default = Replaced.OWN_KEYS if entry.group == OWN_KEYS else Replaced.REPLACED
    here = Renewal(electorate.name, login, default)
    for renewal in renewals:
        is_failed_lasting_code = has_lasting_code and not renewal.name and not renewal.outcome
        if renewal.name == electorate.name or is_failed_lasting_code:
            here = renewal._replace(name=electorate.name)
    renewals[:] = [renewal for renewal in renewals if renewal.name != electorate.name]
    here = _join_renewals(electorate, here, renewals)

    if replaces_all:
        return NewCode(here, renewals, kept=[])
    tried = {*(part.name for part in own_parts), *(renewal.name for renewal in renewals)}
    untouched = [other for other in running if other.name not in tried]
    return NewCode(
        here, renewals, [other.name for other in untouched if any(other.entries(logins))]
    )


def _join_renewals(electorate: Electorate, default: Renewal, renewals: Renewals) -> Renewal:
    """Return one outcome for all parts. In `renewals`, leave only those that it does not cover."""
    part_names = {part.name for part in electorate.parts}
    of_parts = [renewal for renewal in renewals if renewal.name in part_names]
    if not of_parts:
        return default
    precedence = (None, Replaced.REPLACED, Replaced.HAS_VOTED, Replaced.OWN_KEYS)
    leading = min(of_parts, key=lambda renewal: precedence.index(renewal.outcome))
    covered = [renewal for renewal in of_parts if renewal.outcome == leading.outcome]
    renewals[:] = [renewal for renewal in renewals if renewal not in covered]
    return leading._replace(name=electorate.name)


def is_marked(client: Client, parts: Iterable[Election], login: str) -> bool:
    """Return whether a member is marked for paper in any of these elections."""
    for part in parts:
        if part.paper.marks:
            numbers = {
                entry.number for entry in client.list_entries(part.electorate, names=[login])
            }
            if any(mark.member in numbers for mark in client.list_paper_marks(part.name)):
                return True
    return False


def record_dispute(client: Client, codes: CodeList, vote: Vote, login: str) -> ActionResult:
    """Record that a member disowns their ballot. The outcome is HAS_NOT_CAST if there is none."""
    result = require_electorate(client, codes, vote).dispute(login, vote.name)
    return _DONE if result.outcome == ActionOutcome.ALREADY_DISPUTED else result


def post_notice(
    client: Client, vote: Vote, text: str, *, action_id: bytes | None = None
) -> ActionResult:
    """Put a notice on the ballot for good, unless it is the latest one. Raises UsageError."""
    text = " ".join(text.split())
    size = len(text.encode(errors="replace"))
    if not 0 < size <= MAX_NOTICE_BYTES:
        problem = f"the notice has {size} bytes, and 1 to {MAX_NOTICE_BYTES} are allowed"
        raise UsageError(Message(problem, code="notice-invalid", size=size, most=MAX_NOTICE_BYTES))
    if vote.is_sealed and not vote.has_electorate:
        raise local_error(
            f'{vote.name}: a secret ballot takes notices only if it has codes = "election" or '
            '"lasting"; write to the members instead',
            code="notice-needs-electorate",
        )

    def post(part: Election, own_id: bytes | None) -> ActionResult:
        notices = part.corrections.notices
        if notices and notices[-1].text == text:
            return _DONE
        return client.post_notice(part.name, text, act_id=own_id)

    return for_each_part(vote, vote.standing, post, action_id)


def add_remark(
    client: Client, vote: Vote, text: str, *, action_id: bytes | None = None
) -> ActionResult:
    """Add a remark to a result for good, unless it is the latest one. Raises UsageError."""
    text = " ".join(text.split())
    size = len(text.encode(errors="replace"))
    if not 0 < size <= MAX_NOTICE_BYTES:
        problem = f"the remark has {size} bytes, and 1 to {MAX_NOTICE_BYTES} are allowed"
        raise UsageError(Message(problem, code="remark-invalid", size=size, most=MAX_NOTICE_BYTES))

    def add(part: Election, own_id: bytes | None) -> ActionResult:
        remarks = part.corrections.remarks
        if remarks and remarks[-1].text == text and not part.annulled_because:
            return _DONE
        return client.add_remark(part.name, text, action_id=own_id)

    return for_each_part(vote, vote.standing, add, action_id)


def disclose(client: Client, vote: Vote, *, action_id: bytes | None = None) -> ActionResult:
    """Make an election, a set, or a meeting with its votes public for good."""
    require_whole(vote)
    if vote.kind == VoteKind.MEETING:
        return client.disclose(vote.name, act_id=action_id)

    def disclose_part(part: Election, own_id: bytes | None) -> ActionResult:
        return client.disclose(part.name, act_id=own_id)

    hidden = [part for part in vote.parts if part.members_only]
    return for_each_part(vote, hidden, disclose_part, action_id)
