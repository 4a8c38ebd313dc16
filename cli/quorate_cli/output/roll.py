"""Output of `quorate roll import`: the differences between a file and the roll."""

from collections.abc import Iterator, Mapping, Sequence

from quorate_cli.output import console
from quorate_cli.output.codes import print_renewals
from quorate_cli.output.console import command_line, with_names
from quorate_client import PutRollBatchOutcome
from quorate_common.system import quote_word
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_counting.publishing.percentages import percentage
from quorate_counting.shares import WeightUnit
from quorate_office.roll.findings import summarize
from quorate_office.roll.import_settings import Remembered
from quorate_office.roll.importing import Imported, Preview
from quorate_office.roll.latecomers import Latecomers
from quorate_office.roll.matching import HalfMatch
from quorate_office.roll.plan import Plan
from quorate_office.roll.shares.reading import Scale
from quorate_proto.v1.roll_pb2 import Voter

MAX_LISTED = 20
"""Lines of one kind; --json has them all."""
_MAX_COMPARED = 200
_MAX_NAMES_LISTED = 5
NOT_UPGRADED = (
    "until every node runs version 0.3, voters log in with their name and their code; after the "
    "upgrade, run `quorate roll sync`"
)


def counted(number: int, what: str) -> str:
    """Return a number with its noun."""
    return f"{number:,} {what}{'' if number == 1 else 's'}"


def describe_weight(weight: int, unit: WeightUnit) -> str:
    """Return a member's weight or share, with its noun."""
    return f"{'share' if unit else 'weight'} {unit.format(weight)}"


def part_note(weight: int, scale: Scale) -> str:
    """Say what part of the total a member's weight or share is."""
    noun = "shares" if scale.unit else "weights"
    total = scale.unit.format(scale.total)
    part = percentage(weight, scale.total)
    return f"note: the {describe_weight(weight, scale.unit)} is {part} of all {noun} ({total})"


def as_flags(last: Remembered) -> str:
    """Return remembered columns and filters as options."""
    flags = [f"--map {quote_word(f'{field}={title}')}" for field, title in last.named.items()]
    return " ".join([*flags, *(f"--where {quote_word(str(each))}" for each in last.filters)])


def print_findings(plan: Plan, *, with_columns: bool) -> None:
    """Print which columns were read as what, and the list's errors and notes."""
    read = (f"{name} from {' + '.join(map(quoted, at))}" for name, at in plan.columns.items())
    for line in [f"read: {', '.join(read)}"] * with_columns + summarize(plan.findings):
        console.print_note(str(line))


def print_warnings(preview: Preview, recoded: Sequence[Voter]) -> None:
    """Print what to know before an import."""
    plan = preview.plan
    chosen = {voter.name for voter in recoded}
    lines = list(map(group_change_warning, preview.open_elections))
    if plan.by_hand and not preview.choices.undo_corrections:
        kept = [
            f"{each.display_name}: {quoted(each.value)}, not {quoted(each.in_file)}"
            for each in plan.by_hand
        ]
        lines.append("note: corrections by hand are kept; correct the file, or --undo-corrections")
        lines += _truncated(" ", kept)
    if plan.half_matches:
        lines.append("warning: somebody could get a second ballot, or another person's:")
        lines += _truncated(" ", list(map(_half_match, plan.half_matches)))
    if plan.replacing:
        new = _first_names([entry.display_name for entry in plan.replacing], _MAX_COMPARED)
        absent = _first_names([person.login_id for person in plan.missing], _MAX_COMPARED)
        lines.append(
            f"warning: the list has new names ({new}) while others are missing ({absent}); "
            "somebody whose name has only changed would get a second ballot"
        )
    elif preview.near_misses and not plan.half_matches:
        lines.append("warning: somebody whose name was only corrected would get a second ballot")
    if missing := [voter for voter in preview.without_code if voter.name not in chosen]:
        lines.append(
            f"warning: the codes file has no valid code for {_voter_names(missing)}; use the file "
            "that has their codes, or give them all new ones with --replace-missing-codes"
        )
    if exposed := [voter for voter in plan.exposed if voter.name not in chosen]:
        lines.append(exposed_codes_warning(exposed))
    for line in lines:
        console.print_note(line)


def _half_match(match: HalfMatch) -> str:
    entry = match.entry
    person = match.person
    taken = "is taken for" if match.is_assumed else "is taken for a new person, but may be"
    who = f"the {'' if person.voter else 'removed '}voter {quoted(person.login_id)}"
    return f"line {entry.line}: {quoted(entry.display_name)} {taken} {who}"


def print_afterwards(imported: Imported, recoded: Sequence[Voter]) -> None:
    """Print what is left to do after an import."""
    if imported.needs_sync:
        console.print_note(f"note: {NOT_UPGRADED}")
    if imported.new_codes.outcome != PutRollBatchOutcome.DONE:
        console.print_note(
            f"warning: the list is imported, but not all codes are replaced "
            f"({_voter_names(recoded)}); try each with `quorate code reissue`"
        )
    print_renewals(imported.renewed)
    for late in imported.latecomers:
        console.print_note(latecomers_warning(late))


def print_import(
    preview: Preview, voters: Sequence[Voter], done: int | None, codes: object, *, as_json: bool
) -> None:
    """Print the totals. A dry run has no `done`, and lists each change. `voters` get new codes."""
    plan = preview.plan
    recoded = sorted(voter.name for voter in voters)
    kinds = _kinds(preview) if done is None else []
    lines = [line for mark, texts in kinds for line in _truncated(mark, texts)]
    counts = {
        "new": len(plan.new),
        "changed": len(plan.changed),
        "renamed": len(plan.renamed),
        "with another address": len(plan.readdressed),
        "with another member number": len(plan.renumbered),
        "with another account": len(plan.other_account),
        "with another language": len(plan.other_language),
        "with other keys": len(plan.rekeyed),
        "as before": len(plan.same),
        "removed": len(preview.removed),
        "not in the file, and left as they are": len(preview.left_alone),
    }
    if recoded:
        names = _first_names(recoded, MAX_LISTED)
        lines.append(f"new codes, to be sent by mail or letter: {names}")
    lines.append(", ".join(f"{n:,} {what}" for what, n in counts.items() if n) or "no voters")
    if (unit := preview.shares.unit) and "weight" in plan.columns:
        total = unit.format(preview.total_weight)
        lines.append(f"shares: {total} in the file, kept exactly in steps of {unit.text}")
        if 0 < preview.total_weight < preview.roll_weight:
            part = percentage(preview.total_weight, preview.roll_weight)
            lines[-1] += f"; {part} of all shares ({unit.format(preview.roll_weight)})"
    if done is None:
        lines.append("nothing was done")
    else:
        lines.append(f"done: {counted(done + plan.corrections, 'change')}")
        if plan.new or recoded:
            lines.append(f"for the letters: {codes}; it has the codes, so keep it secret")
    document = {
        "new": [entry.name for entry in plan.new],
        "maybe_known": [entry.name for entry in plan.maybe_known],
        "changed": [entry.name for _, entry in plan.changed],
        "other_keys": [entry.name for _, entry in plan.rekeyed],
        "renamed": {entry.name: entry.display_name for _, entry in plan.renamed},
        "other_address": [entry.name for _, entry in plan.readdressed],
        "other_member_number": [entry.name for _, entry in plan.renumbered],
        "same": len(plan.same),
        "absent": [voter.name for voter in plan.absent],
        "left_out": [voter.name for voter in plan.left_out],
        "removed": [voter.name for voter in preview.removed],
        "struck": preview.choices.remove_absent and bool(plan.absent),
        "corrected_by_hand": [each._asdict() for each in plan.by_hand],
        "notes": [str(finding) for finding in plan.findings],
        "columns": {name: list(titles) for name, titles in plan.columns.items()},
        "done": done or 0,
        "without_code": [voter.name for voter in preview.without_code],
        "new_codes": recoded,
    }
    if plan.other_account:
        document["other_account"] = [entry.name for _, entry in plan.other_account]
    if plan.other_language:
        document["other_language"] = [entry.name for _, entry in plan.other_language]
    if unit:
        document |= {"weight_unit": unit.text, "total_weight": preview.total_weight}
    console.print_result(document, *lines, as_json=as_json)


def _kinds(preview: Preview) -> list[tuple[str, list[str]]]:
    plan = preview.plan
    old = preview.former_shares.unit
    new = preview.shares.unit

    def part(weight: int) -> str:
        return f", {percentage(weight, preview.roll_weight)} of all" if new and weight else ""

    return [
        (
            "+",
            [
                f"{e.name} ({e.group}, {describe_weight(e.weight or 1, new)}){part(e.weight)}"
                for e in plan.new
            ],
        ),
        (
            "~",
            [
                f"{v.name}: {v.group}, {describe_weight(v.weight, old)} -> {e.group or v.group}, "
                + describe_weight(e.weight or v.weight, new)
                + part(e.weight)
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
        (
            "~",
            [f"{e.display_name}: account {plan.accounts[e.name]}" for _, e in plan.other_account],
        ),
        ("~", [f"{name}: language {tag or 'none'}" for name, tag in plan.languages.items()]),
        ("~", [f"{v.name}: other keys" for v, _ in plan.rekeyed]),
        ("-", [f"{v.name} ({v.group})" for v in preview.removed]),
        ("=", [f"{v.name} ({v.group})" for v in preview.left_alone]),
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
    """Warn that new members cannot vote in an election that is under way."""
    if late.election.electorate:
        one = late.logins[0] if len(late.logins) == 1 else "NAME"
        admit = command_line(
            "quorate", "election", "admit", *with_names([], late.election.name, one)
        )
        return (
            f"warning: not among the voters of {quoted(late.election.name)}, which is under way: "
            f"{_first_names(late.logins)}; to let them vote: {admit}"
        )
    return (
        f"warning: {listing(late.logins)} cannot vote in {quoted(late.election.name)}: its roll "
        "was frozen before they were added"
    )


def left_out_warning(voters: Sequence[Voter]) -> str:
    """Name the voters who no longer pass the filters."""
    return (
        f"warning: --where leaves out voters who are on the roll: {_voter_names(voters)}; they can "
        "still vote, unless you add --remove-left-out"
    )


def exposed_codes_warning(voters: Sequence[Voter]) -> str:
    """Warn that a new address does not end the links that went to the former one."""
    return (
        f"warning: links sent to the former address of {_voter_names(voters)} still work; replace "
        "each code with `quorate code reissue`, and send it with `quorate mail resend`"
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
