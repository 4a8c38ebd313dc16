"""The queries behind the desk's pages on which an officer reviews sign-ins.

Everything raises LocalError.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from quorate_common.sample_members import GROUP as PRACTICE_GROUP
from quorate_office.roll.accounts import account_of
from quorate_office.roll.directory import Directory, Member
from quorate_office.sign_in.attempts import Attempt, get_attempt, suggestions
from quorate_office.sign_in.pins import Pin, pin_of, pin_of_subject

MAX_SEARCH_RESULTS = 20


@dataclass(frozen=True, slots=True)
class Candidate:
    """A member whom an account could be linked to.

    Attributes:
        member: the member.
        listed_account: the account that the member list names for them, or "".
        pin: the account that they are linked to now.
    """

    member: Member
    listed_account: str
    pin: Pin | None


@dataclass(frozen=True, slots=True)
class AttemptReview:
    """A sign-in that led to no ballot, and the facts for deciding on it.

    Attributes:
        attempt: the sign-in.
        matched_member: the member whom it has matched, although they got no ballot.
        earlier_member: the member whom the same account has signed in as before.
        candidates: the results of the officer's search, or else the likeliest members.
        more_results: how many further members the search has found.
    """

    attempt: Attempt
    matched_member: Member | None
    earlier_member: Member | None
    candidates: list[Candidate]
    more_results: int


def review_attempt(directory: Directory, attempt_id: str, search: str = "") -> AttemptReview:
    """Return an attempt with the members whom it may belong to. Raises NotFound."""
    attempt = get_attempt(directory.codes, attempt_id)
    if search:
        results = directory.search(search, limit=MAX_SEARCH_RESULTS)
        members = results.members
        more_results = results.total - len(members)
    else:
        members = suggestions(directory, attempt)
        more_results = 0
    real_members = [member for member in members if member.group != PRACTICE_GROUP]
    earlier_pin = pin_of_subject(directory.codes, attempt.issuer, attempt.subject)
    return AttemptReview(
        attempt=attempt,
        matched_member=directory.get(attempt.login),
        earlier_member=None if earlier_pin is None else directory.get(earlier_pin.login),
        candidates=[_as_candidate(directory, member) for member in real_members],
        more_results=more_results,
    )


def find_candidate(directory: Directory, login: str) -> Candidate | None:
    """Return a member with their accounts, or None if there is no such member."""
    member = directory.get(login)
    return None if member is None else _as_candidate(directory, member)


def member_names(directory: Directory, pins: Iterable[Pin]) -> dict[str, str]:
    """Return the name of each pin's member, by login. One who is not listed goes by the login."""
    names: dict[str, str] = {}
    for pin in pins:
        member = directory.get(pin.login)
        names[pin.login] = member.display_name if member else pin.login
    return names


def _as_candidate(directory: Directory, member: Member) -> Candidate:
    login = member.login_id
    return Candidate(member, account_of(directory.codes, login), pin_of(directory.codes, login))
