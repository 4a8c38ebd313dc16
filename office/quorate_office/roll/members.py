"""Single members: list, search, add, edit, remove, and give a new code.

A member is a voter on the roll together with their details in the registrar's code list. The
functions that change one raise `MemberError` for a wrong value and `RollRefused` if the cluster
refuses. Nothing is changed then.
"""

import re
from collections import Counter
from collections.abc import Generator, Iterable, Mapping, Sequence
from contextlib import contextmanager
from functools import cache, partial
from typing import NamedTuple, TypedDict, Unpack

from quorate_client import (
    Client,
    LocalError,
    NotFound,
    PutRollBatchOutcome,
    QuorateError,
    RollChange,
    RollChanged,
)
from quorate_common import sample_members
from quorate_common.messages import Message, message_of
from quorate_counting.definition import LASTING_CODES
from quorate_counting.display import quoted
from quorate_office.roll import intents
from quorate_office.roll.accounts import (
    MAX_ACCOUNT_CHARS,
    account_key,
    account_of,
    is_account,
    logins_with,
)
from quorate_office.roll.apply import RollUpdater, open_elections, voting_groups
from quorate_office.roll.cards import leave_meetings
from quorate_office.roll.corrections import record_corrections
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.csv_import import (
    MAX_WEIGHT,
    Entry,
    is_email,
    text_problem,
)
from quorate_office.roll.directory import Directory
from quorate_office.roll.directory import Member as Member  # noqa: PLC0414
from quorate_office.roll.electorates.announced import open_electorates
from quorate_office.roll.electorates.upkeep import Renewals, follow_roll, replacing_codes
from quorate_office.roll.matching import (
    Matcher,
    Person,
    is_in_doubt,
    is_listed_as,
    leaves_address,
    person_of,
)
from quorate_office.roll.plan import DEFAULT_GROUP, Plan
from quorate_office.roll.roll_copy import search_text
from quorate_office.roll.shares.reading import read_share
from quorate_office.roll.shares.units import settled_unit
from quorate_office.roll.similarity import look_alike
from quorate_office.roll.stored_codes import Intent
from quorate_office.roll.voter_counts import list_scale
from quorate_office.store.locks import retrying
from quorate_proto.signing.confusables import tidy
from quorate_proto.signing.folding import fold
from quorate_proto.signing.roll import Change, Remove
from quorate_proto.v1.roll_pb2 import Voter

_UNPIN = "DELETE FROM sign_in_pins WHERE login = ?"


class Changes(TypedDict, total=False):
    """The arguments of `edit_member`."""

    display_name: str | None
    email: str | None
    member_number: str | None
    group: str | None
    weight: int | None


class Edited(NamedTuple):
    """A member after a change, and what the officer should be warned of.

    Attributes:
        member: as they are now.
        is_code_exposed: their lasting code stays, though it went to an address that is not theirs.
        elections: the open ones in which their new group gives or takes a vote.
        renewed: what became of their codes after a new address.
    """

    member: Member
    is_code_exposed: bool
    elections: list[str]
    renewed: Renewals


class MemberError(LocalError):
    """A value is wrong. `field` is name, email, member_number, account, group or weight."""

    def __init__(self, message: str, field: str) -> None:
        super().__init__(message)
        self.field = field


class RollRefused(QuorateError):  # noqa: N818 - an outcome's name
    """The cluster has refused a change. If the roll is frozen, `result` says until when."""

    exit_code = 3
    code = "rejected"

    def __init__(self, result: RollChanged) -> None:
        reason = f"{result.outcome} {result.refused_because}".strip()
        super().__init__(f"the roll was not changed: {reason}")
        self.result = result


class Reissued(Renewals):
    """The result of `reissue_code`: what became of each code, and the member's new `letter`.

    It has the letter's attributes too, since versions before 0.5 returned only the letter. Reading
    one raises NotDone or RollRefused if only the codes of single elections could be replaced.
    """

    number: int
    name: str
    group: str
    weight: int
    code: str
    salt: str
    email: str
    shown_as: str
    member_number: str
    display_name: str

    def __init__(self, renewals: Renewals, letter: Letter | None) -> None:
        super().__init__()
        self.merge(renewals)
        self.lasting = renewals.lasting
        self._letter = letter

    @property
    def letter(self) -> Letter:
        """The member's letter, with their new lasting code."""
        if self.error:
            raise self.error
        _require_done(self.lasting)
        if self._letter is None:
            raise LocalError("this code list does not have the member's new code")
        return self._letter

    def __getattr__(self, name: str) -> object:
        if name.startswith("__") or not hasattr(Letter, name):
            raise AttributeError(name)
        return getattr(self.letter, name)

    def __eq__(self, other: object) -> bool:
        return self.letter == other if isinstance(other, Letter) else super().__eq__(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = None  # type: ignore[assignment]  # as for any list


def list_members(client: Client, letters: CodeList | None) -> list[Member]:
    """Return everybody on the roll, by display name."""
    return Directory(client, letters).search().members


def get_member(client: Client, letters: CodeList | None, login: str) -> Member:
    """Return the member with a login id. Raises NotFound."""
    if letters is not None:
        intents.settle_if_idle(client, letters)
    return _member(client.get_voter(login), letters)


def search_members(members: Iterable[Member], text: str = "", *, group: str = "") -> list[Member]:
    """Return those who have every word of `text` in a name, number or address, in any case."""
    words = fold(text).split()

    def matches(each: Member) -> bool:
        known = search_text(each.display_name, each.login_id, each.email, each.member_number)
        return all(word in known or word.replace("-", "") == str(each.number) for word in words)

    return [each for each in members if group in ("", each.group) and (not words or matches(each))]


def count_by_group(members: Iterable[Member]) -> dict[str, int]:
    """Return the size of each group, in the order of their names."""
    return dict(sorted(Counter(each.group for each in members).items()))


def read_weight(
    client: Client, letters: CodeList | None, text: str, *, page_mark: str = "", login: str = ""
) -> int:
    """Return a typed share as a weight in the list's scale. Without a unit, an empty one is 1.

    `page_mark` is as in `read_share`. The share that a form shows for the member `login` stays.
    Raises MemberError, and LocalError while the unit is changing.
    """
    unit = settled_unit(letters)
    text = text.strip()
    if not unit and re.fullmatch("([+-]?[0-9]{1,16})?", text):
        return int(text or 1)  # its range is checked with the member
    if not text:
        problem = Message("the members have shares, so this one needs a share", code="share-empty")
        raise MemberError(problem, "weight")
    directory = Directory(client, letters)
    known = directory.get(login) if login else None
    if known and text == unit.format(known.weight, page_mark or "."):
        return known.weight
    try:
        return read_share(text, list_scale(directory), page_mark=page_mark)
    except LocalError as error:
        raise MemberError(message_of(error), "weight") from None


def add_member(  # noqa: PLR0913 - a member has that many properties
    client: Client,
    letters: CodeList,
    name: str,
    *,
    group: str = "",
    weight: int = 1,
    email: str = "",
    member_number: str = "",
    namesake: bool = False,
) -> Member:
    """Put a member on the roll, and save their code in the code list.

    Somebody with the name or the member number of a voter is refused with the code "namesake",
    unless `namesake` confirms that they are another person. While they could vote, so is a half
    match, such as a similar name, also with a removed member ("namesake-removed"). `group` may be
    left out while the roll has only the default group. `weight` is whole; see `read_weight`.
    """
    settled_unit(letters)
    name = tidy(name)
    group = tidy(group)
    email = email.strip()
    number = tidy(member_number)
    _check(name, email, number, group or None, weight)
    _check_no_samples(group)
    with intents.changing(client, letters):
        directory = Directory(client, letters)
        if not group and directory.counts().by_group.keys() - {DEFAULT_GROUP, sample_members.GROUP}:
            text = f"{quoted(name)} is new, and has no group"
            raise MemberError(Message(text, code="group-missing", name=name), "group")
        entry = Entry(0, name, group or DEFAULT_GROUP, weight, member_number=number, email=email)
        people = directory.similar(name, email, number)
        members, removed = directory.near(name)
        for other in [it.display_name for it in members] + [it.display_name for it in removed]:
            if look_alike(name, other):
                people += (it for it in directory.similar(other) if it not in people)
        people = [_with_group(person, letters) for person in people]
        former = _former_self(entry, people)
        if not namesake:
            suspects = [person for person in people if person.voter or not former]
            _check_is_another(client, entry, suspects)
        login = former.login_id if former else directory.unused_login_id(name)
        entry = entry.with_login_id(login)
        _require_done(RollUpdater(client, letters).apply(Plan(new=[entry])))
        follow_roll(client, letters, [login])
    return get_member(client, letters, login)


def edit_member(  # noqa: PLR0913 - a member has that many properties
    client: Client,
    letters: CodeList,
    login: str,
    *,
    display_name: str | None = None,
    email: str | None = None,
    member_number: str | None = None,
    group: str | None = None,
    weight: int | None = None,
) -> Member:
    """Change what is given. An empty address or member number deletes it. Raises NotFound.

    The login id and the code stay the same. While the roll is frozen, only the group and the weight
    cannot change.
    """
    with intents.changing(client, letters):
        voter = client.get_voter(login)
        before = _member(voter, letters)
        name = before.display_name if display_name is None else tidy(display_name)
        email = before.email if email is None else email.strip()
        number = before.member_number if member_number is None else tidy(member_number)
        group = before.group if group is None or group == before.group else tidy(group)
        weight = before.weight if weight is None else weight
        if weight != before.weight:
            settled_unit(letters)
        _check(name, email, number, None if group == before.group else group, weight)
        if group != before.group:
            _check_no_samples(group, before.group)
        if not voter.number:
            raise RollRefused(RollChanged(PutRollBatchOutcome.NUMBER_UNKNOWN, 0))
        if letters.get(voter.name) is None and (email or number):
            message = Message(
                f"{quoted(name)} is not in this codes file, so it cannot keep their details; "
                "use the file of their import, or give them a new code first",
                code="member-unlisted",
                name=name,
            )
            raise MemberError(message, "email" if email else "member_number")
        edited = list[Letter]()
        if letter := letters.get(voter.name):
            shown_as = "" if name == voter.name else name
            details = letter._replace(shown_as=shown_as, email=email, member_number=number)
            edited.append(details._replace(group=group, weight=weight))
        is_in_step = all(each.number == voter.number for each in edited)
        with letters.saving() as rows:
            rows.intend(Intent.EDIT, edited if is_in_step else ())
            if letter:
                record_corrections(rows, letter, edited[0])
        if (group, weight) != (before.group, before.weight):
            change = RollChange(Change(voter.number, group, weight), voter.name)
            if (result := client.change_roll([change])).outcome != PutRollBatchOutcome.DONE:
                intents.withdraw(letters, edited)
                raise RollRefused(result)
        letters.restore(edited)
        RollUpdater(client, letters).publish([voter], names={voter.name: name})
        intents.forget(letters, edited)
        if (group, weight) != (before.group, before.weight):
            follow_roll(client, letters, ())
    return get_member(client, letters, voter.name)


def correct_member(
    client: Client,
    letters: CodeList,
    login: str,
    *,
    keeps_codes: bool = False,
    lasting_too: bool = False,
    **changes: Unpack[Changes],
) -> Edited:
    """Like `edit_member`, with its warnings.

    Unless it `keeps_codes`, a corrected address replaces the member's codes in open electorates.
    A lasting code that none of them uses is replaced only with `lasting_too`.
    """
    with intents.changing(client, letters):
        before = get_member(client, letters, login)
        email = changes.get("email")
        has_left = email is not None and leaves_address(before.email, email.strip())
        logins = [before.login_id] if has_left and not keeps_codes else []
        among = open_electorates(client, letters) if logins else []
        is_lasting = (lasting_too and before.has_code) or any(
            each.kind == LASTING_CODES and any(each.entries(logins)) for each in among
        )
        lasting = logins * is_lasting
        with replacing_codes(client, letters, logins, lasting_too=lasting, among=among) as done:
            member = edit_member(client, letters, login, **changes)
        done[:] = (each for each in done if each.login == member.login_id)
        if done:
            member = get_member(client, letters, member.login_id)
    return Edited(
        member,
        before.has_code and has_left and member.key_pairs == before.key_pairs,
        [*open_elections(client, {before.group} ^ {member.group})],
        done,
    )


@contextmanager
def changing_accounts(
    client: Client, letters: CodeList, accounts: Mapping[str, str], *, by_hand: bool = False
) -> Generator[Renewals]:
    """Around a block that saves these members' accounts: shut out whoever signed in with another.

    A link that an officer has chosen gives way only to a change `by_hand`.
    """
    sql = "SELECT login, account, listed, got_lasting FROM sign_in_pins"
    with intents.changing(client, letters):
        former = (
            {
                login: got_lasting
                for login, account, listed, got_lasting in letters.store.query(sql)
                if login in accounts
                if by_hand or listed is not None
                if account_key(accounts[login])
                not in map(account_key, (account.partition("\n")[0], account_of(letters, login)))
            }
            if accounts
            else {}
        )
        lasting = {login for login, got_lasting in former.items() if got_lasting}
        with replacing_codes(client, letters, former, lasting_too=lasting) as done:
            yield done
            for login in former:
                retrying(partial(letters.store.query, _UNPIN, (login,)))


def check_account(client: Client, letters: CodeList, login: str, account: str) -> None:
    """Raise MemberError unless a member may get this account. A new member's `login` is ""."""
    if account in ("", account_of(letters, login)):
        return
    if not is_account(account):
        text = f"enter a user name, an address or an id, of at most {MAX_ACCOUNT_CHARS} characters"
        message = Message(text, code="member-account-invalid", most=MAX_ACCOUNT_CHARS)
        raise MemberError(message, "account")
    others = [each for each in logins_with(letters, account) if each != login]
    for other in filter(None, map(Directory(client, letters).get, others)):
        text = f"{quoted(other.display_name)} has this account already"
        message = Message(text, code="member-account-taken", other=other.display_name)
        raise MemberError(message, "account")


def remove_member(client: Client, login: str) -> None:
    """Take a member off the roll. Their ballots still count. Raises NotFound."""
    _require_done(remove_members(client, [login])[1])


def find_for_removal(client: Client, login: str) -> Voter:
    """Return a voter. If they are gone, finish what a killed removal left, and raise NotFound."""
    try:
        return client.get_voter(login)
    except NotFound:
        leave_meetings(client, [login])
        raise


def remove_members(client: Client, names: Iterable[str]) -> tuple[list[str], RollChanged]:
    """Like `remove_member`, for nobody unless all are found. Returns login ids and the outcome."""
    voters = dict[str, Voter]()
    for name in names:
        try:
            voter = find_for_removal(client, name)
        except NotFound as error:
            raise NotFound(f"the roll has no voter {quoted(name)}; nobody was removed") from error
        if not voter.number:
            refused = RollChange(Remove(0), voter.name)
            return [], RollChanged(PutRollBatchOutcome.NUMBER_UNKNOWN, 0, refused)
        voters[voter.name] = voter
    return list(voters), RollUpdater(client, None).remove(list(voters.values()))


def reissue_code(client: Client, letters: CodeList, login: str, *, replaces: int = 0) -> Reissued:
    """Replace every unused code of a member. Raises NotFound, and RollRefused if none could be.

    With `replaces`, the member's `key_pairs` as last seen, a repeated call makes no further codes.
    """
    with intents.changing(client, letters):
        voter = client.get_voter(login)
        logins = [voter.name] if replaces in {0, voter.key_pairs} else []
        with replacing_codes(client, letters, logins, lasting_too=logins) as done:
            pass
        if not logins or voter.own_keys or not voter.number:  # this says why, and replaces nothing
            done.lasting = RollUpdater(client, letters).reissue(voter.name, replaces=replaces)
    done[:] = (each for each in done if each.login == voter.name)
    if not any(each.name for each in done):
        if done.error:
            raise done.error
        _require_done(done.lasting)
    return Reissued(done, letters.get(voter.name))


def _member(voter: Voter, letters: CodeList | None) -> Member:
    letter = None if letters is None else letters.get(voter.name)
    person = person_of(voter, letter)
    has_code = letter is not None and letter.number == voter.number and bool(letter.code)
    return Member(
        login_id=voter.name,
        display_name=person.display_name,
        group=voter.group,
        weight=voter.weight or 1,
        number=voter.number,
        email=person.email,
        member_number=person.member_number,
        own_keys=voter.own_keys,
        key_pairs=voter.key_pairs,
        has_code=has_code and not voter.own_keys,
    )


def _require_done(result: RollChanged) -> None:
    if result.outcome != PutRollBatchOutcome.DONE:
        raise RollRefused(result)


def _check(name: str, email: str, number: str, group: str | None, weight: int) -> None:
    """Raise MemberError for the first wrong value. `group` is None if it needs no check."""
    if not name:
        raise MemberError(Message("the name is missing", code="name-missing"), "name")
    if problem := text_problem(name):
        text = f"the name {quoted(name)} {problem}"
        raise MemberError(Message(text, code="name-invalid", name=name, problem=problem), "name")
    if email and not is_email(email):
        text = f"{quoted(email)} is not an e-mail address such as ann@example.org"
        raise MemberError(Message(text, code="member-email-invalid", address=email), "email")
    if number and (problem := text_problem(number)):
        text = f"the member number {problem}"
        message = Message(text, code="member-number-invalid", problem=problem)
        raise MemberError(message, "member_number")
    if group == "":
        text = "choose a group for this member"
        raise MemberError(Message(text, code="member-group-empty"), "group")
    if group and (problem := text_problem(group)):
        text = f"the group {quoted(group)} {problem}"
        message = Message(text, code="group-invalid", group=group, problem=problem)
        raise MemberError(message, "group")
    if not 0 < weight <= MAX_WEIGHT:
        text = f"the weight {weight} is not a whole number from 1 to {MAX_WEIGHT:,}"
        message = Message(text, code="weight-invalid", weight=weight, most=MAX_WEIGHT)
        raise MemberError(message, "weight")


def _check_no_samples(*groups: str) -> None:
    """Keep sample members out of real elections, and real ones from ending with the practice."""
    if sample_members.GROUP in groups:
        text = "nobody can join or leave the group of the practice's sample members"
        raise MemberError(Message(text, code="practice-group"), "group")


def _with_group(person: Person, letters: CodeList) -> Person:
    return person._replace(group=(person.voter or letters[person.login_id]).group)


def _former_self(entry: Entry, people: Sequence[Person]) -> Person | None:
    """Return the removed member who returns. Raises MemberError if the entry is a voter."""
    if any(each.voter and is_listed_as(entry, each) for each in people):
        text = (
            f"{quoted(entry.name)} is already a member; another member of that name needs another "
            "member number or e-mail address"
        )
        raise MemberError(Message(text, code="member-exists", name=entry.name), "name")
    removed = [person for person in people if not person.voter]
    return Matcher([entry], removed).found.get(0)


def _check_is_another(client: Client, entry: Entry, people: Sequence[Person]) -> None:
    """Raise MemberError if the entry may be one of these people, who would get a second ballot."""
    voting = cache(partial(voting_groups, client))
    for person in sorted(people, key=lambda person: not person.voter):
        if is_in_doubt(entry, person, voting):
            raise MemberError(_namesake_question(person), "name")


def _namesake_question(person: Person) -> Message:
    other = person.display_name
    confirm = "if this is another person, confirm with `namesake=True`"
    if person.voter:
        text = f"{quoted(other)} is on the roll already, and may be the same person; {confirm}"
        return Message(text, code="namesake", other=other)
    text = (
        f"{quoted(other)} was removed, and may be the same person, who would get a second ballot; "
        f"if so, add them with their former name and number, and then correct those; {confirm}"
    )
    return Message(text, code="namesake-removed", other=other)
