"""Output of `quorate roll import`: the differences between a file and the roll."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from quorate_cli.output import console
from quorate_cli.output.codes import print_renewals
from quorate_cli.output.console import command_line, counted, with_names
from quorate_cli.output.readings import readings_table
from quorate_client import PutRollBatchOutcome
from quorate_common.system import quote_word
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_counting.publishing.percentages import percentage
from quorate_counting.shares import WeightUnit
from quorate_office.roll.entries import Entry
from quorate_office.roll.findings import summarize
from quorate_office.roll.import_settings import Remembered
from quorate_office.roll.importing import Imported, Preview
from quorate_office.roll.latecomers import Latecomers
from quorate_office.roll.list_readings import has_ignored_differences, worth_showing
from quorate_office.roll.matching import HalfMatch
from quorate_office.roll.plan import Plan
from quorate_office.roll.shares.reading import Scale
from quorate_proto.v1.roll_pb2 import Voter

MAX_LISTED = 20
"""The most lines of one kind that are printed. --json has them all."""
_MAX_COMPARED = 200
"""The most new and missing names that are printed for the officer to compare."""
_MAX_NAMES_LISTED = 5


def describe_weight(weight: int, unit: WeightUnit) -> str:
    """Return a member's weight or share, with its noun."""
    return f"{'share' if unit else 'weight'} {unit.format(weight)}"


def part_note(weight: int, scale: Scale) -> str:
    """Return the note that says what part of the total a member's weight or share is."""
    noun = "shares" if scale.unit else "weights"
    total = scale.unit.format(scale.total)
    part = percentage(weight, scale.total)
    return f"note: the {describe_weight(weight, scale.unit)} is {part} of all {noun} ({total})"


def print_reused(last: Remembered) -> None:
    """Print the last import's columns and filters that apply again, as options."""
    flags = [f"--map {quote_word(f'{field}={title}')}" for field, title in last.named.items()]
    flags += [f"--where {quote_word(str(condition))}" for condition in last.filters]
    if flags:
        console.print_note(f"as in the last import, unless you add --no-reuse: {' '.join(flags)}")


def print_readings(preview: Preview) -> None:
    """Print which columns were read as what, and the table of their values."""
    sources = [
        f"{field} from {' + '.join(map(quoted, titles))}"
        for field, titles in preview.plan.columns.items()
    ]
    readings = worth_showing(preview.readings)
    console.print_note(f"read: {', '.join(sources)}", *readings_table(readings))
    if has_ignored_differences(readings):
        console.print_note(
            "note: an ignored value leaves nobody out; to do that, add --where 'COLUMN!=VALUE'"
        )


def print_proposed_word(word: str, folder: Path) -> None:
    """Print the command that makes a list's own word the organisation's."""
    options = [f"--folder={folder}"] if folder != Path() else []
    command = console.command_line(
        "quorate", "organisation", "set", f"--shares-word={word}", *options
    )
    console.print_note(
        f'note: so that ballots and mail say {quoted(word)}, not "weight": {command}'
    )


def print_findings(plan: Plan) -> None:
    """Print the list's errors and notes."""
    for finding in summarize(plan.findings):
        console.print_note(str(finding))


def print_warnings(preview: Preview) -> None:
    """Print the warnings before an import."""
    lines = [group_change_warning(election) for election in preview.open_elections]
    lines += _kept_corrections(preview)
    lines += _second_ballot_warnings(preview)
    if preview.without_code and not preview.choices.replace_missing_codes:
        lines.append(_missing_codes_warning(preview.without_code))
    for line in lines:
        console.print_note(line)


def _kept_corrections(preview: Preview) -> Iterator[str]:
    if not preview.plan.by_hand or preview.choices.undo_corrections:
        return
    yield "note: corrections by hand are kept; correct the file, or --undo-corrections"
    corrections = [
        f"{correction.display_name}: {quoted(correction.value)}, not {quoted(correction.in_file)}"
        for correction in preview.plan.by_hand
    ]
    yield from _truncated(" ", corrections)


def _second_ballot_warnings(preview: Preview) -> Iterator[str]:
    """Yield the lines that the officer must compare to say whether new names are new people."""
    plan = preview.plan
    if not preview.questions.maybe_known:
        return
    if plan.half_matches:
        yield "warning: somebody could get a second ballot:"
        yield from _truncated(" ", [_describe_half_match(match) for match in plan.half_matches])
    if plan.replacing:
        new = _first_names([entry.display_name for entry in plan.replacing], _MAX_COMPARED)
        absent = _first_names([person.login_id for person in plan.missing], _MAX_COMPARED)
        yield (
            f"warning: the list has new names ({new}) while others are missing ({absent}); "
            "somebody whose name has only changed would get a second ballot"
        )
    elif not plan.half_matches:
        yield "warning: somebody whose name was only corrected would get a second ballot"


def _missing_codes_warning(voters: Sequence[Voter]) -> str:
    return (
        f"warning: the codes file has no valid code for {_voter_names(voters)}; use the file "
        "that has their codes, or give them all new ones with --replace-missing-codes"
    )


def _describe_half_match(match: HalfMatch) -> str:
    entry = match.entry
    person = match.person
    noun = "the voter" if person.voter else "the removed voter"
    name = quoted(entry.display_name)
    return f"line {entry.line}: {name} may be {noun} {quoted(person.login_id)}"


def print_afterwards(imported: Imported, recoded: Sequence[Voter]) -> None:
    """Print the warnings after an import."""
    if imported.new_codes.outcome != PutRollBatchOutcome.DONE:
        console.print_note(
            f"warning: the list is imported, but not all codes are replaced "
            f"({_voter_names(recoded)}); try each with `quorate code reissue`"
        )
    print_renewals(imported.renewed)
    for late in imported.latecomers:
        console.print_note(latecomers_warning(late))


def print_import(preview: Preview, done: int | None, codes: object, *, as_json: bool) -> None:
    """Print the result of an import. A dry run also lists each change.

    Args:
        preview: the changes.
        done: the number of changes of the signed roll, or None for a dry run.
        codes: the path of the codes file.
        as_json: whether to print JSON instead of text.
    """
    plan = preview.plan
    recoded = sorted(voter.name for voter in preview.recoded)
    lines = list(_change_lines(preview)) if done is None else []
    if recoded:
        names = _first_names(recoded, MAX_LISTED)
        lines.append(f"new codes, to be sent by mail or letter: {names}")
    lines.append(_totals_line(preview))
    if preview.shares.unit and "weight" in plan.columns:
        lines.append(_shares_line(preview))
    elif preview.has_weights:
        heading = plan.columns["weight"][0]
        lines.append(f"total of {quoted(heading)}: {preview.total_weight:,} in the file")
    if done is None:
        lines.append("nothing was done")
    else:
        lines.append(f"done: {counted(done + plan.corrections, 'change')}")
        if plan.new or recoded:
            lines.append(f"for the letters: {codes}; it has the codes, so keep it secret")
    console.print_result(_import_json(preview, recoded, done or 0), *lines, as_json=as_json)


def _totals_line(preview: Preview) -> str:
    plan = preview.plan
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
    totals = [f"{count:,} {label}" for label, count in counts.items() if count]
    return ", ".join(totals) or "no voters"


def _shares_line(preview: Preview) -> str:
    unit = preview.shares.unit
    total = unit.format(preview.total_weight)
    line = f"shares: {total} in the file, kept exactly in steps of {unit.text}"
    if 0 < preview.total_weight < preview.roll_weight:
        part = percentage(preview.total_weight, preview.roll_weight)
        line += f"; {part} of all shares ({unit.format(preview.roll_weight)})"
    return line


def _import_json(preview: Preview, recoded: list[str], done: int) -> dict[str, object]:
    plan = preview.plan
    document: dict[str, object] = {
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
        "corrected_by_hand": [correction._asdict() for correction in plan.by_hand],
        "notes": [str(finding) for finding in plan.findings],
        "columns": {name: list(titles) for name, titles in plan.columns.items()},
        "readings": [reading.as_json() for reading in preview.readings],
        "done": done,
        "without_code": [voter.name for voter in preview.without_code],
        "new_codes": recoded,
    }
    if plan.other_account:
        document["other_account"] = [entry.name for _, entry in plan.other_account]
    if plan.other_language:
        document["other_language"] = [entry.name for _, entry in plan.other_language]
    if unit := preview.shares.unit:
        document |= {"weight_unit": unit.text, "total_weight": preview.total_weight}
    elif preview.has_weights:
        document["total_weight"] = preview.total_weight
    return document


def _change_lines(preview: Preview) -> Iterator[str]:
    """Yield the changes, each after a mark: + new, ~ changed, - removed, = absent but kept."""
    plan = preview.plan
    yield from _truncated("+", [_describe_new(preview, entry) for entry in plan.new])

    moved = [_describe_changed(preview, voter, entry) for voter, entry in plan.changed]
    renamed = [f"{former} -> {entry.display_name}" for former, entry in plan.renamed]
    readdressed = [
        f"{entry.display_name}: {former or 'no address'} -> {entry.email}"
        for former, entry in plan.readdressed
    ]
    renumbered = [
        f"{entry.display_name}: member number {entry.member_number}" for _, entry in plan.renumbered
    ]
    accounts = [
        f"{entry.display_name}: account {plan.accounts[entry.name]}"
        for _, entry in plan.other_account
    ]
    languages = [f"{login}: language {tag or 'none'}" for login, tag in plan.languages.items()]
    rekeyed = [f"{voter.name}: other keys" for voter, _ in plan.rekeyed]
    for changes in (moved, renamed, readdressed, renumbered, accounts, languages, rekeyed):
        yield from _truncated("~", changes)

    yield from _truncated("-", [f"{voter.name} ({voter.group})" for voter in preview.removed])
    yield from _truncated("=", [f"{voter.name} ({voter.group})" for voter in preview.left_alone])


def _describe_new(preview: Preview, entry: Entry) -> str:
    weight = describe_weight(entry.weight or 1, preview.shares.unit)
    return f"{entry.name} ({entry.group}, {weight}){_part_of_all(preview, entry.weight)}"


def _describe_changed(preview: Preview, voter: Voter, entry: Entry) -> str:
    old_weight = describe_weight(voter.weight, preview.former_shares.unit)
    new_weight = describe_weight(entry.weight or voter.weight, preview.shares.unit)
    before = f"{voter.group}, {old_weight}"
    after = f"{entry.group or voter.group}, {new_weight}"
    return f"{voter.name}: {before} -> {after}{_part_of_all(preview, entry.weight)}"


def _part_of_all(preview: Preview, weight: int) -> str:
    if not preview.shares.unit or not weight:
        return ""
    return f", {percentage(weight, preview.roll_weight)} of all"


def _truncated(mark: str, texts: Sequence[str]) -> Iterator[str]:
    """Yield the first texts, each after the mark, and then how many more there are."""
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
    if late.election.has_electorate:
        login = late.logins[0] if len(late.logins) == 1 else "NAME"
        arguments = with_names([], late.election.name, login)
        admit = command_line("quorate", "election", "admit", *arguments)
        return (
            f"warning: not among the voters of {quoted(late.election.name)}, which is under way: "
            f"{_first_names(late.logins)}; to let them vote: {admit}"
        )
    return (
        f"warning: {listing(late.logins)} cannot vote in {quoted(late.election.name)}: its roll "
        "was frozen before they were added"
    )


def _voter_names(voters: Sequence[Voter]) -> str:
    return _first_names([voter.display_name or voter.name for voter in voters], MAX_LISTED)


def _first_names(names: Sequence[str], most: int = _MAX_NAMES_LISTED) -> str:
    text = ", ".join(names[:most])
    hidden = len(names) - most
    return f"{text} and {hidden:,} more" if hidden > 0 else text


def print_skipped(what: str, others: Mapping[str, Sequence[str]]) -> None:
    """Note who gets no letter or mail, by reason."""
    for reason, names in others.items():
        if names:
            console.print_note(f"no {what} for {_first_names(names)}: {reason}")
