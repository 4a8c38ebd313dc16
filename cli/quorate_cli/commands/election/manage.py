"""Managing an election: `quorate election extend`, `close`, `publish`, `annul`, `take-over`."""

from datetime import UTC, datetime
from typing import Annotated

import typer

from quorate_cli.commands.election.sealed_setup import election_or_empty
from quorate_cli.commands.election.sealed_tally import (
    annul_sealed,
    extend_sealed,
    publish_sealed,
)
from quorate_cli.options.actions import action_id, interrupt_hint, require_done, retry_hint
from quorate_cli.options.common import (
    EndOption,
    ForOption,
    NameArgument,
    RequestIdOption,
    Settings,
    end_time,
    future_end_time,
    request_id,
    with_settings,
)
from quorate_cli.options.prompts import (
    VoterKeyOption,
    VoterOption,
    YesOption,
    confirm,
    in_terminal,
    load_optional_voter,
)
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import Rejected, require_outcome
from quorate_cli.output.times import format_iso, format_time
from quorate_client import ActionOutcome, Client, ExtendElectionOutcome, new_request_id
from quorate_office.meetings.guards import objection_to_closing
from quorate_office.weighting import withholding_warning
from quorate_proto.signing.actions import ID_BYTES

MAX_REASON_BYTES = 500  # what the cluster takes; a test compares both


@with_settings
def extend(  # noqa: PLR0913 - two ways to say when
    settings: Settings,
    *,
    name: NameArgument,
    voter: VoterOption = None,
    key: VoterKeyOption = None,
    duration: ForOption = None,
    end: EndOption = None,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Postpone the end of an open election.

    The registrar can extend any election. Voters can extend those they created.

    Example: quorate election extend lunch --for 30m
    """
    ends, repeated = end_time(end, duration, datetime.now(UTC)), request_id(request_id_hex)
    by = load_optional_voter(settings, voter, key)
    with settings.client() as client:
        if repeated is None:
            ends = future_end_time(client, end, duration)
        election = client.get_election(name)
        before = election.end_time.ToDatetime(UTC)
        if by is None and election.sealed:
            with interrupt_hint(settings.election_command("status", name)):
                outcome = extend_sealed(client, election, ends)
        elif by is None:
            outcome = _extend_as_officer(client, settings, name, ends, action_id(request_id_hex))
        else:
            with interrupt_hint(settings.election_command("show", name)):
                answer = client.extend_election(name, end_time=ends, by=by, request_id=repeated)
            outcome = require_outcome(
                answer, ExtendElectionOutcome.EXTENDED, ExtendElectionOutcome.END_TIME_NOT_LATER
            )
        if outcome == "END_TIME_NOT_LATER":
            raise Rejected(
                outcome,
                f"the end may only be moved to a later time: it is {format_time(before)}, "
                f"and you gave {format_time(ends)}; --for counts from now",
            )
        if repeated is not None:  # the first request's end stands, or a later one
            ends = client.get_election(name).end_time.ToDatetime(UTC)
    document = {"election": name, "outcome": outcome, "end_time": format_iso(ends)}
    so_far = "" if ends == before else f"; it was {format_time(before)}"
    message = f"extended: {name}, open until {format_time(ends)}{so_far}"
    console.print_result(document, message, as_json=settings.json)


def _extend_as_officer(
    client: Client, settings: Settings, name: str, ends: datetime, repeated: bytes | None
) -> str:
    own_id = repeated or new_request_id()[:ID_BYTES]
    again = with_names(["--end", format_iso(ends), "--request-id", own_id.hex()], name)
    with retry_hint(
        settings, settings.election_command("show", name), "election", "extend", *again
    ):
        act = client.extend_as_officer(name, end_time=ends, act_id=own_id)
    if act.outcome == ActionOutcome.END_TIME_NOT_LATER:
        return act.outcome.name
    require_done(act)
    return "EXTENDED"


@with_settings
def close(
    settings: Settings,
    name: NameArgument,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """End an election early.

    For the registrar. The election's file must have set close_by_hand.

    Example: quorate election close board
    """
    repeated = action_id(request_id_hex)
    if repeated is None and (yes or in_terminal()):
        with settings.client() as client:
            if warning := objection_to_closing(client, name) or withholding_warning(client, name):
                console.warn(warning)
    confirm(f"End {name} now? Nobody can vote afterwards.", yes=yes or repeated is not None)
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        outcome = require_done(client.close_election(name, act_id=repeated))
    document = {"election": name, "outcome": outcome}
    console.print_result(document, f"closed: {name}", as_json=settings.json)


@with_settings
def publish(settings: Settings, name: NameArgument, request_id_hex: RequestIdOption = None) -> None:
    """Publish a result that is waiting for an officer.

    For the registrar. Needed if the election's file set publish_by_hand, and for a sealed election
    once the trustees have opened the ballots.

    Example: quorate election publish board
    """
    repeated = action_id(request_id_hex)
    lines = [f"published: the result of {name}"]
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        if election_or_empty(client, name).sealed:
            outcome = publish_sealed(client, name)
            confirm_it = command_line("quorate", *settings.election_command("confirm", name))
            lines.append(f"It is provisional until you confirm it: {confirm_it}")
        else:
            outcome = require_done(client.publish_results(name, act_id=repeated))
    console.print_result({"election": name, "outcome": outcome}, *lines, as_json=settings.json)


def _reason(value: str) -> str:
    if not 0 < (size := len(value.encode(errors="replace"))) <= MAX_REASON_BYTES:
        raise typer.BadParameter(f"has {size} bytes, and 1 to {MAX_REASON_BYTES} are allowed")
    return value


@with_settings
def annul(
    settings: Settings,
    name: NameArgument,
    reason: Annotated[
        str,
        typer.Option(
            "--reason",
            metavar="TEXT",
            help="Why the election is annulled. Voters will see this.",
            callback=_reason,
        ),
    ],
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Annul an election.

    For the registrar. If nobody has voted yet, the election is removed and its name can be used
    again. Otherwise its ballots are discarded, and anyone who looks it up sees the reason.

    Example: quorate election annul lunch --reason "the wrong list of choices"
    """
    repeated = action_id(request_id_hex)
    confirm(f"Annul {name}? Its ballots will be discarded.", yes=yes or repeated is not None)
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        if election_or_empty(client, name).sealed:
            act = annul_sealed(client, name, reason)
        else:
            act = client.annul_election(name, reason=reason, act_id=repeated)
    if act.outcome == ActionOutcome.ELECTION_ANNULLED:
        outcome = "ALREADY_ANNULLED"  # the command repeated, or another officer
    else:
        outcome = {"DONE": "WITHDRAWN"}.get(done := require_done(act), done)
    message = f"annulled: {name}; nobody had voted, and its name is free again"
    if act.annulled_because:
        message = f"annulled: {name}; voters will see the reason: {act.annulled_because}"
    document = {"election": name, "outcome": outcome, "annulled_because": act.annulled_because}
    console.print_result(document, message, as_json=settings.json)


@with_settings
def take_over(
    settings: Settings,
    name: NameArgument,
    to: Annotated[
        str,
        typer.Option(
            "--to",
            metavar="VOTER",
            help="The voter who may extend it from now on. Default: only officers.",
        ),
    ] = "",
    request_id_hex: RequestIdOption = None,
) -> None:
    """Take over an election whose creator has left.

    For the registrar. With --to, another voter becomes responsible for it.

    Example: quorate election take-over lunch --to grace
    """
    repeated = action_id(request_id_hex)
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        outcome = require_done(client.take_over_election(name, to=to, act_id=repeated))
    document = {"election": name, "outcome": outcome, "creator": to}
    whose = f"now belongs to {to}" if to else "can now be changed only by officers"
    message = f"taken over: {name} {whose}"
    console.print_result(document, message, as_json=settings.json)
