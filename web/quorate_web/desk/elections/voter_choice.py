"""The election form's choice of who votes: the ticked groups, a named set, or listed members.

The field `voters` is empty for groups, and has a set's id or `LISTED`. The field `listed` has a
login id on each line: those of a draft or of a copied election, which need not be any set's.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.member_sets import MemberSet, MemberSets
from quorate_web.desk.fields import DeskForm
from quorate_web.server.form import FormFields

LISTED = "listed"


class VoterOptions(NamedTuple):
    """The options besides groups. `listed` has those of the form's list who are still members."""

    member_sets: Sequence[MemberSet] = ()
    listed: Sequence[Member] = ()


def read_options(directory: Directory, filled: FormFields) -> VoterOptions:
    """Return what a form offers."""
    members = map(directory.get, DeskForm(filled).lines("listed"))
    listed = [member for member in members if member is not None]
    return VoterOptions(MemberSets(directory).all(), listed)


def fields_for(directory: Directory, logins: Collection[str]) -> FormFields:
    """Return the fields that choose these members: as a set, if one has exactly them."""
    for member_set in MemberSets(directory).all():
        if logins and {member.login_id for member in member_set.members} == set(logins):
            return {"voters": [member_set.id]}
    return {"voters": [LISTED], "listed": ["\n".join(logins)]}


def with_listed_voters(directory: Directory, filled: FormFields) -> FormFields:
    """Return the form with the chosen members in `listed`. A deleted set has none."""
    choice = DeskForm(filled).value("voters")
    options = read_options(directory, filled)
    members_by_choice = {member_set.id: member_set.members for member_set in options.member_sets}
    members_by_choice[LISTED] = options.listed
    logins = [member.login_id for member in members_by_choice.get(choice, ())]
    return {**filled, "listed": ["\n".join(logins)]}
