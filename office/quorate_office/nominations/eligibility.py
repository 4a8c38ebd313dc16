"""Nominees who may not vote on their own question. Only some bylaws let them stand."""

from collections.abc import Callable, Collection, Iterable, Mapping

from quorate_office.nominations.records import Doubt, Nomination, Step, StepKind

CONFIRMATIONS: Mapping[Doubt, StepKind] = {
    "other-group": StepKind.CONFIRMED_OTHER_GROUP,
    "left": StepKind.CONFIRMED_LEFT,
}
"""The step that settles each doubt."""


def with_doubts(
    nominations: Iterable[Nomination],
    steps: Iterable[Step],
    voting_groups: Mapping[int, Collection[str]],
    group_of: Callable[[str], str | None],
) -> list[Nomination]:
    """Return the nominations, each with the doubt that no officer has settled yet.

    Args:
        nominations: those of a call.
        steps: those of the call.
        voting_groups: the groups of each office that is to be checked. Named voters have none.
        group_of: returns the group of a login id, or None if it is not on the member list.
    """
    taken = {(step.nomination, step.kind) for step in steps}

    def doubt_about(nomination: Nomination) -> Doubt:
        # An officer has said of a nominee without a login id that they are no member.
        if nomination.office not in voting_groups or nomination.is_out or not nomination.login:
            return ""
        group = group_of(nomination.login)
        groups = voting_groups[nomination.office]
        if group is not None and (group in groups or not groups):
            return ""
        doubt: Doubt = "left" if group is None else "other-group"
        return "" if (nomination.id, CONFIRMATIONS[doubt]) in taken else doubt

    return [nomination._replace(doubt=doubt_about(nomination)) for nomination in nominations]
