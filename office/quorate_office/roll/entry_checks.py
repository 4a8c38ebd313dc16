"""Checks of a member list as a whole: lines that are no people, or that may be one person twice."""

import re
import unicodedata
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.table import Row, is_remark
from quorate_counting.vocabulary import Words
from quorate_office.roll.accounts import account_key
from quorate_office.roll.columns import are_numbers
from quorate_office.roll.entries import Entry, contains_email, member_number_key
from quorate_office.roll.findings import Finding, note
from quorate_proto.signing.confusables import visual_form

_NO_NAME = re.compile(r".*(?::|[0-9][-./][0-9]+[-./][0-9]).*|[\W\d_]+|(?i:n/a)")
"""A text with a colon or a date, one without letters, or `n/a`."""
_GARBLED = re.compile("\ufffd|[ÃÂ][\x80-\xbf\u0152-\u2122]|[?]|</[a-z]+>|&#?[a-z0-9]+;")
"""Traces of a wrong encoding or of HTML from an earlier program."""
_LABEL = Words(r"(?<!\S)<statuses.label>(?!\S)")


def check_are_people(voters: Sequence[Entry], column: str) -> Iterator[Finding]:
    """Report names that are numbers, dates or labels, or are garbled."""
    if voters and all(_is_number(voter.name) for voter in voters):
        message = Message(
            f"the names in {column!r} are numbers, and voters will log in with them; if another "
            "column has the names, add --map name=COLUMN",
            code="names-are-numbers",
            column=column,
        )
        yield note(voters[0].line, message)
        return
    with_number = sum(1 for voter in voters if voter.member_number)
    most_have_numbers = 2 * with_number > len(voters)
    for voter in voters:
        has_only_name = not (voter.member_number or voter.email or voter.group or voter.weight)
        stands_out = most_have_numbers and has_only_name  # as a subheading between members does
        if voter.name and (stands_out or _is_unlikely(voter.name)):
            message = Message(
                f"{quoted(voter.name)} is imported as a voter, but does not look like a name",
                code="name-unlikely",
                name=voter.name,
            )
            yield note(voter.line, message)


def _is_number(name: str) -> bool:
    """Return whether a name is like `1001` or `M-17`, and not a user name such as `ann1`."""
    return are_numbers([name]) and not name[0].islower()


def _is_unlikely(name: str) -> bool:
    if _LABEL.search(name) or "NULL" in name.split():
        return True
    if name.replace(" ", "").isalpha():
        return False
    return bool(_NO_NAME.fullmatch(name) or _GARBLED.search(name) or is_remark(Row(0, [name])))


def check_duplicates(voters: Sequence[Entry], accounts: Mapping[int, str]) -> Iterator[Finding]:
    """Report lines that may be one person, confusable names, and duplicate keys.

    `accounts` is by line.
    """
    first_by_look = dict[str, Entry]()
    accepted_namesakes = set[tuple[str, object]]()
    key_owners = dict[bytes, Entry]()
    for voter in voters:
        if not voter.name:
            continue
        namesake = first_by_look.setdefault(visual_form(voter.name).casefold(), voter)
        if namesake is not voter:
            yield _check_namesake(voter, namesake, accounts, accepted_namesakes)
        if scripts := _mixed_scripts(voter.name):
            message = Message(
                f"{quoted(voter.name)} has letters of {scripts}, which may look alike",
                code="name-mixed-alphabets",
                name=voter.name,
            )
            yield note(voter.line, message)
        if error := _check_keys(voter, key_owners):
            yield error


def _check_namesake(
    voter: Entry, first: Entry, accounts: Mapping[int, str], accepted: set[tuple[str, object]]
) -> Finding:
    """Accept a repeated name, with a note, if a number, an address or an account tells them apart.

    The first of these that both lines have decides. `accepted` has the name and that value of each
    namesake so far, so that a third line cannot repeat the second. This adds to it.
    """
    details = (
        (voter.number, first.number),
        (member_number_key(voter.member_number), member_number_key(first.member_number)),
        (voter.email.lower(), first.email.lower()),
    )
    shared_details = [pair for pair in details if all(pair)]
    account = account_key(accounts.get(voter.line, ""))
    first_account = account_key(accounts.get(first.line, ""))
    value: object = ""
    first_value: object = ""
    if shared_details:
        value, first_value = shared_details[0]
    elif account and first_account:
        value = account
        first_value = first_account

    identity = (visual_form(voter.name).casefold(), value)
    if value == first_value or identity in accepted:
        message = Message(
            f"{quoted(voter.name)} is already on line {first.line}; if that is one person, delete "
            "one line; two people need different member numbers or e-mail addresses",
            code="name-duplicate",
            name=voter.name,
            line=first.line,
        )
        return Finding(voter.line, message)
    accepted.add(identity)
    if shared_details:
        message = Message(
            f"{quoted(voter.name)} is also on line {first.line}, with another member number or "
            "address; they are taken for two people, and each gets a ballot",
            code="name-shared",
            name=voter.name,
            line=first.line,
        )
    else:
        message = Message(
            f"{quoted(voter.name)} is also on line {first.line}, with another account; they are "
            "taken for two people, and each gets a ballot",
            code="name-shared-account",
            name=voter.name,
            line=first.line,
        )
    return note(voter.line, message)


def _check_keys(voter: Entry, owners: dict[bytes, Entry]) -> Finding | None:
    """Return an error if a key is used twice, on one line or on two. This adds to `owners`."""
    if voter.keys is None:
        return None
    login_key, ballot_key = voter.keys
    for key in voter.keys:
        owner = owners.setdefault(key, voter)
        if owner is not voter or login_key == ballot_key:
            message = Message(
                f"a key of {quoted(voter.name)} is already on line {owner.line}",
                code="key-duplicate",
                name=voter.name,
                line=owner.line,
            )
            return Finding(voter.line, message)
    return None


def _mixed_scripts(name: str) -> str:
    """Name the scripts of a name that mixes Latin with Cyrillic or Greek. Otherwise return ""."""
    if name.isascii():
        return ""
    # A letter's Unicode name begins with its script, as in CYRILLIC SMALL LETTER A.
    scripts = {unicodedata.name(char, "").partition(" ")[0] for char in name if char.isalpha()}
    like_latin = sorted(scripts & {"CYRILLIC", "GREEK"})
    if "LATIN" not in scripts or not like_latin:
        return ""
    return " and ".join(["Latin", *map(str.capitalize, like_latin)])


def check_shared_fields(voters: Sequence[Entry]) -> Iterator[Finding]:
    """Note a member number or an address that several voters have. Families share both."""
    first_by_number = dict[str, Entry]()
    first_by_email = dict[str, Entry]()
    for voter in voters:
        number = member_number_key(voter.member_number)
        first = first_by_number.setdefault(number, voter)
        if number and first is not voter:
            message = Message(
                f"the member number {excerpt(voter.member_number)} is also on line {first.line}; "
                "if that is one person, they get two ballots",
                code="member-number-repeated",
                number=voter.member_number,
                line=first.line,
            )
            yield note(voter.line, message)
            continue
        first = first_by_email.setdefault(voter.email.lower(), voter)
        if voter.email and first is not voter:
            message = Message(
                f"the e-mail address of {quoted(voter.name)} is also on line {first.line}; its "
                "owner would get both codes",
                code="email-repeated",
                name=voter.name,
                line=first.line,
            )
            yield note(voter.line, message)


def check_addresses(voters: Sequence[Entry], *, has_email_column: bool) -> Iterator[Finding]:
    """Report addresses in names and groups, which would reach the nodes.

    If the list has a column for addresses, one in a group has slipped from it. That is an error,
    since the member would miss their group's elections. But a group that several members with
    addresses of their own share is named after a mailing list.
    """
    group_sizes = Counter(voter.group for voter in voters if voter.email)
    for voter in voters:
        if contains_email(voter.name):
            yield note(voter.line, _email_on_roll(voter.name))
        if contains_email(voter.group):
            is_mailing_list = group_sizes[voter.group] > 1
            has_slipped = has_email_column and not is_mailing_list
            yield Finding(voter.line, _email_on_roll(voter.group), wrong=has_slipped)


def _email_on_roll(text: str) -> Message:
    return Message(
        f"{quoted(text)} has an e-mail address; names and groups are stored on the "
        "servers, so put the address in a column called email",
        code="email-on-roll",
        name=text,
    )
