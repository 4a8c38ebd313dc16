"""Adds, edits or removes one member, with everything that an officer has entered for them.

A member's data is in two places. The cluster has the signed roll, and the officer's store has
the address, the language and the sign-in account. No transaction spans both, so adding
and editing follow these rules:

Rule 1. Every value is checked before the first write.
Rule 2. The roll is changed before the language and the account. If it refuses, nothing is saved.
Rule 3. All writes happen under one lock of the code list, so no other writer can come between them.

A removal changes only the cluster. The member's entry stays in the code list until it is erased.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field

from quorate_client import Client
from quorate_office import sharing, sign_in
from quorate_office.accounts.model import EventKind
from quorate_office.accounts.store import AccountStore
from quorate_office.roll import intents, members
from quorate_office.roll.accounts import account_of, set_account
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Member
from quorate_office.roll.electorates.upkeep import Renewals
from quorate_office.roll.languages import set_language
from quorate_office.roll.latecomers import kept_ballots
from quorate_office.votes.vote import Vote


@dataclass(frozen=True, kw_only=True)
class MemberInput:
    """The values that an officer has typed for a member. None leaves a value as it is."""

    name: str | None = None
    email: str | None = None
    member_number: str | None = None
    group: str | None = None
    weight: str | None = None
    """A whole weight, or a share if the member list has shares."""
    language: str | None = None
    account: str | None = None
    """The member's name at the organisation's sign-in provider."""
    page_mark: str = ""
    """The decimal mark of the page on which the weight was typed. A command has none."""


@dataclass(frozen=True, kw_only=True)
class Editor:
    """The officer who makes a change, for a hosted desk's account log. Other desks have no log."""

    officer: str = ""
    has_sign_in: bool = False
    """Whether members can sign in. Only then does an account give access to a ballot."""


_NO_LOG = Editor()


@dataclass(frozen=True, kw_only=True)
class SavedMember:
    """A member after a change, and the consequences that the officer should hear of."""

    member: Member
    affected_elections: Sequence[str] = ()
    """The open elections in which their new group gives or takes a vote."""
    address_renewals: Renewals = field(default_factory=Renewals)
    """The codes that were replaced because of a new address."""
    account_renewals: Renewals = field(default_factory=Renewals)
    """The codes that were replaced because a former account could have fetched them."""


@dataclass(frozen=True, kw_only=True)
class RemovedMember:
    """A member as they were before their removal."""

    member: Member
    kept_in: Sequence[Vote]
    """The elections whose voters are already fixed, so that the member can still vote."""


def create_member(  # noqa: PLR0913 - the officer's answers
    client: Client,
    codes: CodeList,
    typed: MemberInput,
    *,
    is_namesake: bool = False,
    attempt_id: str = "",
    editor: Editor = _NO_LOG,
) -> SavedMember:
    """Add a member. Raises MemberError, RollRefused, and NotFound if the attempt is gone.

    Args:
        client: with the registrar's profile.
        codes: the code list.
        typed: the member's values.
        is_namesake: the officer confirms that a member with a similar name is another person.
        attempt_id: a refused sign-in, whose account is to be linked to the new member.
        editor: who makes the change.
    """
    members.check_account(client, codes, "", typed.account or "")
    weight = members.read_weight(client, codes, typed.weight or "", page_mark=typed.page_mark)
    entry = members.checked_entry(
        typed.name or "",
        group=typed.group or "",
        weight=weight,
        email=typed.email or "",
        member_number=typed.member_number or "",
    )
    with intents.changing(client, codes):
        if attempt_id:
            sign_in.get_attempt(codes, attempt_id)  # Another officer may have dealt with it.
        member = members.add_entry(client, codes, entry, namesake=is_namesake)
        set_language(codes, member.login_id, typed.language)
        renewals = _change_account(client, codes, member, typed.account, editor)
        if attempt_id:
            _log_account_link(codes, member, editor)
            renewals = sign_in.link_attempt(client, codes, attempt_id, member.login_id)
    return SavedMember(member=member, account_renewals=renewals)


def update_member(  # noqa: PLR0913 - the officer's answers
    client: Client,
    codes: CodeList,
    login: str,
    typed: MemberInput,
    *,
    keep_codes: bool = False,
    editor: Editor = _NO_LOG,
) -> SavedMember:
    """Change a member. Raises MemberError, RollRefused and NotFound.

    A new address replaces the member's codes, unless the officer chooses to `keep_codes`.
    """
    members.check_account(client, codes, login, typed.account or "")
    weight = None
    if typed.weight is not None:
        # A page sends back the share that it showed, which then needs no interpretation.
        login_on_page = login if typed.page_mark else ""
        weight = members.read_weight(
            client, codes, typed.weight, page_mark=typed.page_mark, login=login_on_page
        )
    with intents.changing(client, codes):
        edited = members.correct_member(
            client,
            codes,
            login,
            keep_codes=keep_codes,
            display_name=typed.name,
            email=typed.email,
            member_number=typed.member_number,
            group=typed.group,
            weight=weight,
        )
        set_language(codes, edited.member.login_id, typed.language)
        account_renewals = _change_account(client, codes, edited.member, typed.account, editor)
    return SavedMember(
        member=edited.member,
        affected_elections=edited.elections,
        address_renewals=edited.renewed,
        account_renewals=account_renewals,
    )


def remove_member(client: Client, codes: CodeList, login: str) -> RemovedMember:
    """Take a member off the roll. Raises RollRefused and NotFound."""
    members.find_for_removal(client, login)
    member = members.get_member(client, codes, login)
    kept_in = kept_ballots(client, member.login_id, group="")
    members.remove_member(client, member.login_id)
    return RemovedMember(member=member, kept_in=kept_in)


def _change_account(
    client: Client, codes: CodeList, member: Member, account: str | None, editor: Editor
) -> Renewals:
    """Store a changed account. The former one loses its link to the member, and their codes."""
    login = member.login_id
    if account is None or account == account_of(codes, login):
        return Renewals()
    if editor.has_sign_in:
        _log_account_link(codes, member, editor)
    with members.changing_accounts(client, codes, {login: account}, by_hand=True) as renewals:
        set_account(codes, login, account)
    return renewals


def _log_account_link(codes: CodeList, member: Member, editor: Editor) -> None:
    """Log who gives a member an account. Raises LocalError, so that no link goes unlogged."""

    def add_event() -> None:
        with AccountStore(codes.path.parent).changing() as accounts:
            # A roll number leaves no name to erase.
            accounts.record(EventKind.ACCOUNT_LINKED, editor.officer, str(member.number))

    if editor.officer:
        sharing.retrying(add_event)
