"""Deleting ballots: `quorate election delete` and `retention`."""

import re
from collections.abc import Iterator, Sequence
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
from quorate_proto.v1.election_pb2 import Election

_UNITS = {"day": 86_400, "hour": 3_600, "minute": 60, "second": 1}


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
    repeated = action_id(request_id_hex)
    with settings.client() as client:
        plan = deleting.plan_deletion(client, name)
        election, is_last = plan
        if not (yes or repeated or election.HasField("delete_time")):
            console.print_note(*_warnings(settings, election, is_last=is_last))
            confirm(f"Delete the ballots of {name}? This cannot be undone.", yes=False)
        with interrupt_hint(settings.election_command("show", name)):
            act, was_done = deleting.delete(client, Path(), name, act_id=repeated)
        if act.outcome == ActionOutcome.ELECTION_OPEN:
            raise Rejected("ELECTION_OPEN", "it is not counted yet; try again in a moment")
        require_done(act)
        remains = [*plan.remains(), *_on_disks(client, name)]
    lines = [f"{'already ' * was_done}deleted: the ballots of {name}, and who voted"]
    if is_last:
        lines.append(f"deleted: the attendance and the proxies of the meeting {election.meeting}")
    outcome = "ALREADY_DELETED" if was_done else "DELETED"
    document = {"election": name, "outcome": outcome, "remains": remains}
    lines += ["What remains:", *(f"  - {each}" for each in remains)]
    console.print_result(document, *lines, as_json=settings.json)


def _warnings(settings: Settings, election: Election, *, is_last: bool) -> Iterator[str]:
    """Yield what the officer may want to save first."""
    yield "The result stays. No receipt can be checked any more, and nobody can recount."
    if election.sealed:
        words = with_names(settings.flags(), election.name)
        yield "An audit needs the record, which the nodes will no longer have. To save it:"
        yield f"  {command_line('quorate', 'record', 'fetch', *words)}"
    if is_last:
        words = with_names([*settings.flags(), "--output", "minutes.html"], election.meeting)
        yield "This is the meeting's last vote, so its attendance and proxies go too. To save them:"
        yield f"  {command_line('quorate', 'meeting', 'minutes', *words)}"


def _on_disks(client: Client, name: str) -> list[str]:
    """Wait for the nodes to clean their disks, and return those that have not."""
    try:
        return [f"the disk of {node}, until it has caught up" for node in wait_for_purge(client)]
    except QuorateError:  # the deletion stands
        return ["the nodes' disks, until they have caught up"]
    except KeyboardInterrupt:
        done = f"the ballots of {name} are deleted, and the nodes clean their disks by themselves"
        raise CommandInterrupted(f"interrupted; {done}") from None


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
    repeated = action_id(request_id_hex)
    wanted = _period(period)
    document: dict[str, object] = {}
    due: Sequence[Election] = ()
    with settings.client() as client:
        if period is None:
            wanted = client.get_retention()
        else:
            if wanted is not None:
                due = deleting.plan_retention(client, wanted)
            if wanted is not None and not (yes or repeated):
                console.print_note(*_due_lines("This deletes the ballots of these at once:", due))
                question = f"Delete every election's ballots {_in_words(wanted)} after it finishes?"
                confirm(question, yes=False)
            with interrupt_hint(["election", "retention", *settings.flags()]):
                document["outcome"] = require_done(client.set_retention(wanted, act_id=repeated))
            document["deleted_at_once"] = [each.name for each in due]
    document["retention_seconds"] = wanted and wanted // SECOND
    lines = ["retention: off; ballots are kept until an officer deletes them"]
    if wanted is not None:
        lines = [f"retention: ballots are deleted {_in_words(wanted)} after an election finishes"]
    if due:
        lines += _due_lines("The nodes now delete the ballots of:", due)
    console.print_result(document, *lines, as_json=settings.json)


def _period(text: str | None) -> timedelta | None:
    if text is None or text == "off":
        return None
    if re.fullmatch(r"[0-9]{1,2}m", text, re.IGNORECASE):  # a slip here deletes everything
        count = int(text[:-1])
        why = f"{text} is ambiguous: write {count * 30}d for months, or {count * 60}s for minutes"
        raise typer.BadParameter(why, param_hint="PERIOD")
    try:
        period = parse_duration(text)
        retention_seconds(period)
    except (ValueError, OverflowError):
        why = f"give a period from 1s to 36500d, such as 365d or 12w, or off; got {text!r}"
        raise typer.BadParameter(why, param_hint="PERIOD") from None
    return period


def _in_words(period: timedelta) -> str:
    """Return a period in its largest whole unit, such as "36 hours"."""
    seconds = period // SECOND
    unit = next(unit for unit, size in _UNITS.items() if seconds % size == 0)
    count = seconds // _UNITS[unit]
    return f"{count} {unit}{'' if count == 1 else 's'}"


def _due_lines(heading: str, due: Sequence[Election]) -> list[str]:
    if not due:
        return ["No election is old enough to be deleted at once."]
    lines = [f"  {e.name}, finished {e.finish_time.ToDatetime(UTC):%Y-%m-%d}" for e in due]
    if any(each.sealed for each in due):
        lines.append("Sealed elections lose their record. An audit then needs a saved copy.")
    if any(each.meeting for each in due):
        lines.append("A meeting loses its attendance and proxies with its last vote.")
    return [heading, *lines]
