"""Output of `quorate roll import`: the differences between a file and the roll."""

from collections.abc import Iterator, Mapping, Sequence

from quorate_cli.output import console
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_office.roll.latecomers import Latecomers
from quorate_office.roll.plan import Plan
from quorate_proto.v1.roll_pb2 import Voter

MAX_LISTED = 20
"""Lines of one kind; --json has them all."""
_MAX_NAMES_LISTED = 5


def columns_line(plan: Plan) -> str:
    """Return which columns were read as what."""
    read = (
        f"{name} from {' + '.join(map(quoted, titles))}" for name, titles in plan.columns.items()
    )
    return f"read: {', '.join(read)}"


def plan_lines(
    plan: Plan, *, remove: bool, whole: bool = True, recoded: Sequence[str] = ()
) -> list[str]:
    """Return the totals, preceded by each changed voter if `whole`."""
    kinds = _kinds(plan, remove=remove)
    lines = [line for mark, texts in kinds if whole for line in _truncated(mark, texts)]
    counts = {
        "new": len(plan.new),
        "changed": len(plan.changed),
        "renamed": len(plan.renamed),
        "with another address": len(plan.readdressed),
        "with another member number": len(plan.renumbered),
        "with other keys": len(plan.rekeyed),
        "as before": len(plan.same),
        "removed" if remove else "not in the file, and left as they are": len(plan.absent),
    }
    summary = ", ".join(f"{count:,} {what}" for what, count in counts.items() if count)
    if recoded:
        lines.append(
            f"new codes, to be sent by mail or letter: {_first_names(recoded, MAX_LISTED)}"
        )
    return [*lines, summary or "no voters"]


def plan_json(plan: Plan, *, done: int, remove: bool) -> dict[str, object]:
    """Return the differences as JSON data."""
    return {
        "new": [entry.name for entry in plan.new],
        "maybe_known": [entry.name for entry in plan.maybe_known],
        "changed": [entry.name for _, entry in plan.changed],
        "other_keys": [entry.name for _, entry in plan.rekeyed],
        "renamed": {entry.name: entry.display_name for _, entry in plan.renamed},
        "other_address": [entry.name for _, entry in plan.readdressed],
        "other_member_number": [entry.name for _, entry in plan.renumbered],
        "same": len(plan.same),
        "absent": [voter.name for voter in plan.absent],
        "struck": remove and bool(plan.absent),
        "notes": [str(finding) for finding in plan.findings],
        "columns": {name: list(titles) for name, titles in plan.columns.items()},
        "done": done,
    }


def _kinds(plan: Plan, *, remove: bool) -> list[tuple[str, list[str]]]:
    return [
        ("+", [f"{e.name} ({e.group}, weight {e.weight or 1})" for e in plan.new]),
        (
            "~",
            [
                f"{v.name}: {v.group}, weight {v.weight} -> {e.group or v.group}, weight"
                f" {e.weight or v.weight}"
                for v, e in plan.changed
            ],
        ),
        ("~", [f"{former} -> {e.display_name}" for former, e in plan.renamed]),
        (
            "~",
            [
                f"{e.display_name}: {old or 'no address'} -> {e.email}"
                for old, e in plan.readdressed
            ],
        ),
        ("~", [f"{e.display_name}: member number {e.member_number}" for _, e in plan.renumbered]),
        ("~", [f"{v.name}: other keys" for v, _ in plan.rekeyed]),
        ("-" if remove else "=", [f"{v.name} ({v.group})" for v in plan.absent]),
    ]


def _truncated(mark: str, texts: Sequence[str]) -> Iterator[str]:
    for text in texts[:MAX_LISTED]:
        yield f"{mark} {text}"
    if len(texts) > MAX_LISTED:
        yield f"{mark} and {len(texts) - MAX_LISTED:,} more"


def group_change_warning(election: str) -> str:
    """Warn that changing groups during an election changes who may vote in it."""
    return (
        f"note: the election {quoted(election)} is open: voters who change groups now may gain or "
        "lose the right to vote in it"
    )


def latecomers_warning(late: Latecomers) -> str:
    """Warn that new members cannot vote in a secret ballot that is under way."""
    return (
        f"warning: {listing(late.logins)} cannot vote in {quoted(late.election.name)}: its roll "
        "was frozen before they were added"
    )


def second_ballot_warning(plan: Plan) -> str:
    """Warn that a corrected name, if it is taken for a new voter, gives a second ballot."""
    new = _first_names([entry.display_name for entry in plan.maybe_known])
    absent = _first_names([voter.display_name or voter.name for voter in plan.maybe_renamed])
    return (
        f"warning: an election is under way, and the list has new names ({new}) while others are "
        f"missing ({absent}); if a name was only corrected, first correct it with "
        "`quorate roll edit`, or that person gets a second ballot"
    )


def respelled_error(names: Sequence[str]) -> str:
    """Refuse new names that resemble missing ones."""
    return (
        f"new names resemble missing voters' ({_first_names(names)}); correct those voters with "
        "`quorate roll edit`, or confirm with --new-people that they are other people; "
        "nothing was done"
    )


def missing_codes_warning(voters: Sequence[Voter]) -> str:
    """Name the voters who can get no mail or letter from this codes file."""
    return (
        f"warning: the codes file has no valid code for {_voter_names(voters)}; use the file that "
        "has their codes, or give them all new ones with --replace-missing-codes"
    )


def exposed_codes_warning(voters: Sequence[Voter]) -> str:
    """Warn that a new address does not end the links that went to the former one."""
    return (
        f"warning: links sent to the former address of {_voter_names(voters)} still work; replace "
        "each code with `quorate code reissue`, and send it with `quorate mail resend`"
    )


def unreplaced_codes_warning(voters: Sequence[Voter]) -> str:
    """Say what is left to do when an import has succeeded, but its new codes have not."""
    return (
        f"warning: the list is imported, but not all codes are replaced ({_voter_names(voters)}); "
        "try each with `quorate code reissue`"
    )


def _voter_names(voters: Sequence[Voter]) -> str:
    return _first_names([voter.display_name or voter.name for voter in voters], MAX_LISTED)


def _first_names(names: Sequence[str], most: int = _MAX_NAMES_LISTED) -> str:
    hidden = len(names) - most
    return ", ".join(names[:most]) + (f" and {hidden:,} more" if hidden > 0 else "")


def print_skipped(what: str, others: Mapping[str, Sequence[str]], only: Sequence[str] = ()) -> None:
    """Note who gets no letter or mail, by reason. With `only`, mention no other voters."""
    for reason, names in others.items():
        if relevant := [name for name in names if not only or name in only]:
            console.print_note(f"no {what} for {_first_names(relevant)}: {reason}")
