"""Shows an announced set of elections: what its parts share, and a row for each."""

from collections.abc import Iterator

from quorate_cli.output import console, elections
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_iso, format_time
from quorate_office.votes.steps import HalfDone, half_done_while_running
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.definition import format_fingerprint


def set_json(vote: Vote) -> dict[str, object]:
    """Return what a set's parts share as JSON data. Callers add `parts`."""
    return elections.vote_json(vote) | {
        "title": vote.title,
        "sealed": format_fingerprint(vote.identity) if vote.is_sealed else None,
        "members_only": vote.members_only,
        "unannounced": list(vote.unannounced),
    }


def set_rows(vote: Vote) -> Iterator[tuple[str, str]]:
    """Yield the label and value of each row above the parts."""
    yield "election", vote.name
    if vote.title != vote.name:
        yield "title", vote.title
    if vote.is_sealed:
        yield "fingerprint", format_fingerprint(vote.identity)
    if vote.unannounced:
        yield "state", "its announcement was interrupted"
        yield "next", command_line("quorate", "election", "announce", *with_names([], vote.name))
    elif half_done := half_done_while_running(vote):
        yield from _half_done_rows(vote, half_done)
    else:
        yield "state", vote.state.name.lower()
    if vote.parts:
        yield "end", format_time(vote.ends)


def _half_done_rows(vote: Vote, half_done: HalfDone) -> Iterator[tuple[str, str]]:
    options = list[str]()
    if half_done.step == "extend":
        change = "the end has moved"
        options = ["--end", format_iso(max(map(elections.end_of, vote.standing)))]
    else:
        change = "voting has ended"
    yield "state", f"{change} for only {half_done.done} of {half_done.total} ballots"
    words = with_names(options, vote.name)
    yield "next", command_line("quorate", "election", half_done.step, *words)


def print_parts(vote: Vote) -> None:
    """Print each part's state and turnout."""
    rows = [(_state(part), _turnout(part), part.name) for part in vote.parts]
    rows += [("not announced", "", name) for name in vote.unannounced]
    console.print_line("")
    console.print_table(("state", "voted", "part"), rows)


def _state(part: Election) -> str:
    return ", ".join(filter(None, (elections.state_of(part), elections.ballots_state(part))))


def _turnout(part: Election) -> str:
    return elections.format_turnout(part.turnout) if part.HasField("turnout") else ""
