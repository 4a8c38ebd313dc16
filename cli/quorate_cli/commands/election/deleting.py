"""Deleting ballots: `quorate election delete` and `retention`."""

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, timedelta
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import action_id, interrupt_hint, require_done
from quorate_cli.options.common import NameArgument, RequestIdOption, Settings, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import CommandInterrupted, Rejected
from quorate_client import ActionOutcome, Client, QuorateError
from quorate_client.api.deletion import SECOND, retention_seconds
from quorate_client.purging import wait_for_purge
from quorate_client.validation import parse_duration
from quorate_office.elections import deleting
from quorate_office.votes.lookup import look_up
from quorate_proto.v1.election_pb2 import Election

_UNIT_SECONDS = {"day": 86_400, "hour": 3_600, "minute": 60, "second": 1}


@with_settings
def delete(
    settings: Settings,
    name: NameArgument,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Delete a finished election's ballots, and who cast them. Its result stays.

    For the registrar. Afterwards a receipt is answered with "deleted", and nobody can recount. Of a
    sealed election, save the record first with `quorate record fetch`: an audit needs it.

    Example: quorate election delete board --yes
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        vote = look_up(client, name)
        plan = deleting.plan_deletion(client, vote)
        if not (yes or repeated_id or vote.is_deleted):
            console.print_note(*_warnings(settings, plan))
            confirm(f"Delete the ballots of {name}? This cannot be undone.", yes=False)
        with interrupt_hint(settings.election_command("show", name)):
            result = deleting.delete(client, Path(), vote, action_id=repeated_id)
        if result.outcome == ActionOutcome.ELECTION_OPEN:
            raise Rejected("ELECTION_OPEN", "it is not counted yet; try again in a moment")
        require_done(result)
        remains = [*plan.remains(), *_await_purge(client, name)]

    verb = "already deleted" if vote.is_deleted else "deleted"
    lines = [f"{verb}: the ballots of {name}, and who voted"]
    if plan.takes_attendance:
        lines.append(f"deleted: the attendance and the proxies of the meeting {vote.meeting}")
    lines.append("What remains:")
    lines += [f"  - {remnant}" for remnant in remains]
    outcome = "ALREADY_DELETED" if vote.is_deleted else "DELETED"
    document = {"election": name, "outcome": outcome, "remains": remains}
    console.print_result(document, *lines, as_json=settings.json)


def _warnings(settings: Settings, plan: deleting.Deletion) -> Iterator[str]:
    """Yield lines on what the officer may want to save first."""
    vote = plan.vote
    yield "The result stays. No receipt can be checked any more, and nobody can recount."
    if vote.is_sealed:
        words = with_names(settings.flags(), vote.name)
        yield "An audit needs the record, which the nodes will no longer have. To save it:"
        yield f"  {command_line('quorate', 'record', 'fetch', *words)}"
    if plan.takes_attendance:
        words = with_names([*settings.flags(), "--output", "minutes.html"], vote.meeting)
        yield "This is the meeting's last vote, so its attendance and proxies go too. To save them:"
        yield f"  {command_line('quorate', 'meeting', 'minutes', *words)}"


def _await_purge(client: Client, name: str) -> list[str]:
    """Wait for the nodes to clean their disks, and return those that have not."""
    try:
        return [f"the disk of {node}, until it has caught up" for node in wait_for_purge(client)]
    except QuorateError:  # the deletion stands
        return ["the nodes' disks, until they have caught up"]
    except KeyboardInterrupt:
        state = f"the ballots of {name} are deleted, and the nodes clean their disks by themselves"
        raise CommandInterrupted(f"interrupted; {state}") from None


@with_settings
def retention(
    settings: Settings,
    period: Annotated[
        str | None,
        typer.Argument(
            metavar="[PERIOD]",
            help="How long to keep ballots, such as 365d or 12w, or off. Default: show the period.",
            show_default=False,
        ),
    ] = None,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Show or set how long the ballots of finished elections are kept.

    For the registrar. After the period, the nodes do what `quorate election delete` does. It is off
    by default. It applies to past elections too: you are shown which go at once, and asked first.

    Example: quorate election retention 365d
    """
    repeated_id = action_id(request_id_hex)
    if period is None:
        with settings.client() as client:
            _print_retention(settings, client.get_retention(), {})
        return

    new_period = _parse_period(period)
    due: Sequence[Election] = ()
    with settings.client() as client:
        if new_period is not None:
            due = deleting.plan_retention(client, new_period)
            if not (yes or repeated_id):
                console.print_note(*_due_lines("This deletes the ballots of these at once:", due))
                length = _in_words(new_period)
                confirm(f"Delete every election's ballots {length} after it finishes?", yes=False)
        with interrupt_hint(["election", "retention", *settings.flags()]):
            outcome = require_done(client.set_retention(new_period, act_id=repeated_id))
    change = {"outcome": outcome, "deleted_at_once": [election.name for election in due]}
    _print_retention(settings, new_period, change, due)


def _print_retention(
    settings: Settings,
    period: timedelta | None,
    change: Mapping[str, object],
    due: Sequence[Election] = (),
) -> None:
    """Print the retention period. `change` has the JSON fields of a period that was just set."""
    if period is None:
        seconds = None
        lines = ["retention: off; ballots are kept until an officer deletes them"]
    else:
        seconds = period // SECOND
        lines = [f"retention: ballots are deleted {_in_words(period)} after an election finishes"]
    if due:
        lines += _due_lines("The nodes now delete the ballots of:", due)
    console.print_result({**change, "retention_seconds": seconds}, *lines, as_json=settings.json)


def _parse_period(text: str) -> timedelta | None:
    """Parse a retention period. "off" gives None."""
    if text == "off":
        return None
    # "6m" would mean minutes. Somebody who means months would lose every ballot at once.
    if re.fullmatch(r"[0-9]{1,2}m", text, re.IGNORECASE):
        count = int(text[:-1])
        advice = f"write {count * 30}d for months, or {count * 60}s for minutes"
        raise typer.BadParameter(f"{text} is ambiguous: {advice}", param_hint="PERIOD")
    try:
        period = parse_duration(text)
        retention_seconds(period)  # checks the range
    except (ValueError, OverflowError):
        advice = f"give a period from 1s to 36500d, such as 365d or 12w, or off; got {text!r}"
        raise typer.BadParameter(advice, param_hint="PERIOD") from None
    return period


def _in_words(period: timedelta) -> str:
    """Return a period in its largest whole unit, such as "36 hours"."""
    seconds = period // SECOND
    unit = next(unit for unit, size in _UNIT_SECONDS.items() if seconds % size == 0)
    count = seconds // _UNIT_SECONDS[unit]
    return f"{count} {unit}" if count == 1 else f"{count} {unit}s"


def _due_lines(heading: str, due: Sequence[Election]) -> list[str]:
    if not due:
        return ["No election is old enough to be deleted at once."]
    lines = [
        f"  {election.name}, finished {election.finish_time.ToDatetime(UTC):%Y-%m-%d}"
        for election in due
    ]
    if any(election.sealed for election in due):
        lines.append("Sealed elections lose their record. An audit then needs a saved copy.")
    if any(election.meeting for election in due):
        lines.append("A meeting loses its attendance and proxies with its last vote.")
    return [heading, *lines]
