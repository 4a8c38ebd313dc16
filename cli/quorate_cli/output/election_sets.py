"""Shows an announced set of elections: what its parts share, and a row for each."""

from collections.abc import Iterator

from quorate_cli.output import console, elections
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_iso, format_time
from quorate_client import ElectionSet
from quorate_office.election_sets import HalfDone, half_done_while_running
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.definition import format_fingerprint


def set_json(election_set: ElectionSet) -> dict[str, object]:
    """Return what a set's parts share as JSON data. Callers add `parts`."""
    whole = election_set.as_election()
    document = elections.summary_json(whole) | {
        "title": whole.title,
        "sealed": format_fingerprint(whole.sealed) if whole.sealed else None,
        "members_only": whole.members_only,
        "unannounced": list(election_set.unannounced),
    }
    if not election_set.parts:
        document["end_time"] = None
    return document


def set_rows(election_set: ElectionSet) -> Iterator[tuple[str, str]]:
    """Yield the label and value of each row above the parts."""
    whole = election_set.as_election()
    yield "election", whole.name
    if whole.title != whole.name:
        yield "title", whole.title
    if whole.sealed:
        yield "fingerprint", format_fingerprint(whole.sealed)
    if election_set.unannounced:
        yield "state", "its announcement was interrupted"
        yield "next", command_line("quorate", "election", "announce", *with_names([], whole.name))
    elif half_done := half_done_while_running(election_set.standing):
        yield from _half_done_rows(election_set, half_done)
    else:
        yield "state", elections.state_of(whole)
    if election_set.parts:
        yield "end", format_time(elections.end_of(whole))


def _half_done_rows(election_set: ElectionSet, half_done: HalfDone) -> Iterator[tuple[str, str]]:
    options = list[str]()
    if half_done.step == "extend":
        change = "the end has moved"
        options = ["--end", format_iso(max(map(elections.end_of, election_set.standing)))]
    else:
        change = "voting has ended"
    yield "state", f"{change} for only {half_done.done} of {half_done.total} ballots"
    words = with_names(options, election_set.name)
    yield "next", command_line("quorate", "election", half_done.step, *words)


def print_parts(election_set: ElectionSet) -> None:
    """Print each part's state and turnout."""
    rows = [(_state(part), _turnout(part), part.name) for part in election_set.parts]
    rows += [("not announced", "", name) for name in election_set.unannounced]
    console.print_line("")
    console.print_table(("state", "voted", "part"), rows)


def _state(part: Election) -> str:
    return ", ".join(filter(None, (elections.state_of(part), elections.ballots_state(part))))


def _turnout(part: Election) -> str:
    return elections.format_turnout(part.turnout) if part.HasField("turnout") else ""
