"""Words a vote's next step for the command line. `Status.next_step` decides which step it is."""

from collections.abc import Iterator

from quorate_cli.options.common import Settings
from quorate_cli.output.console import command_line, with_names
from quorate_office.elections.status import NextStep, Status
from quorate_office.refusal import describe_awaited_paper

_WAIT = "wait a moment for the nodes; if nothing changes, see `quorate status`"
_VOTE = "voters cast their ballots; the fingerprint is on their letters"
_WITHOUT_COMMAND: dict[NextStep, str] = {
    "signatures": _WAIT,
    "wait": _VOTE,
    "follow": _VOTE,
    "counting": _WAIT,
}
_FETCH_RECORD = ("record", "fetch")
_FOR_THE_WHOLE: dict[NextStep, tuple[str, str]] = {
    "announce": ("election", "announce"),
    "none": _FETCH_RECORD,
    "resume": ("election", "resume"),
    "held": ("election", "reopen"),
    "uncountable": ("election", "annul"),
    "open": ("election", "open"),
    "trustees": _FETCH_RECORD,
    "publish": ("election", "publish"),
    "confirm": ("election", "confirm"),
}
_FOR_ONE_PART: dict[NextStep, tuple[str, str]] = {
    "casting-vote": ("election", "casting-vote"),
    "write-ins": ("election", "write-ins"),
    "runoff": ("election", "runoff"),
}


def next_hint(settings: Settings, status: Status) -> str:
    """Return the command for the next step, or else what the officer waits for."""
    vote = status.vote
    step = status.next_step
    if step == "counting":
        step = _after_counting(status)
    if step == "paper":
        return describe_awaited_paper(vote.paper)
    if step in _WITHOUT_COMMAND:
        return _WITHOUT_COMMAND[step]
    name = vote.name if vote.file is None else str(vote.file)
    if step in _FOR_ONE_PART:
        command = _FOR_ONE_PART[step]
        name = status.next_parts[0].election.name
    elif step in _FOR_THE_WHOLE:
        command = _FOR_THE_WHOLE[step]
    else:  # it is finished
        command = _FETCH_RECORD if vote.is_sealed else ("election", "result")
    return command_line("quorate", *command, *with_names(settings.flags(), name))


def _after_counting(status: Status) -> NextStep:
    """Skip the nodes' work if the command that follows it can be given at once."""
    part = status.slowest
    if part.has_key_holder:
        return "open"
    if part.sealed is not None:
        return "counting"
    return "publish" if part.details.definition.publish_by_hand else "certificate"


def provisional_lines(settings: Settings, status: Status) -> Iterator[str]:
    """Yield what is left to do about a secret ballot's published result."""
    if "confirm" not in status.steps:
        return
    if status.next_step != "confirm":
        yield f"First: {next_hint(settings, status)}"
    command = command_line("quorate", *settings.election_command("confirm", status.vote.name))
    yield f"It is provisional until you confirm it: {command}"
