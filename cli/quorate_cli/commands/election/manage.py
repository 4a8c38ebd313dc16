"""`quorate election extend`, `close`, `publish`, `annul`, `confirm` and `take-over`."""

from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.next_step import provisional_lines
from quorate_cli.options.actions import (
    action_id,
    interrupt_hint,
    require_done,
    require_vote,
    retry_hint,
)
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
from quorate_cli.output.console import with_names
from quorate_cli.output.outcomes import Rejected, require_outcome
from quorate_cli.output.times import format_iso, format_time
from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    ExtendElectionOutcome,
    QuorateError,
    UsageError,
    new_request_id,
)
from quorate_office.elections import manage
from quorate_office.elections.closing import doubt_about_closing, paper_deadline_after_closing
from quorate_office.elections.status import read_status
from quorate_office.elections.uninvited import count_uninvited
from quorate_office.refusal import describe_awaited_paper
from quorate_office.votes.lookup import look_up, read_details
from quorate_office.votes.vote import Vote
from quorate_proto.signing.actions import ID_BYTES

_HELD = (
    "It is held, because a restore may have lost ballots; see `quorate election restored`. "
    "Elections that end after `quorate election restored --done` are not held."
)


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
    ends = end_time(end, duration, datetime.now(UTC))
    repeated_id = request_id(request_id_hex)
    voter_key = load_optional_voter(settings, voter, key)
    with settings.client() as client:
        if repeated_id is None:
            ends = future_end_time(client, end, duration)
        vote = look_up(client, name)
        old_end = vote.ends
        if voter_key is None and vote.is_sealed:
            with interrupt_hint(settings.election_command("status", name)):
                outcome = _extended(manage.extend(client, vote, ends, action_id=repeated_id))
        elif voter_key is None:
            outcome = _extend_as_officer(client, settings, vote, ends, action_id(request_id_hex))
        else:
            with interrupt_hint(settings.election_command("show", name)):
                answer = client.extend_election(
                    name, end_time=ends, by=voter_key, request_id=repeated_id
                )
            outcome = require_outcome(
                answer, ExtendElectionOutcome.EXTENDED, ExtendElectionOutcome.END_TIME_NOT_LATER
            )
        if outcome == "END_TIME_NOT_LATER":
            raise Rejected(
                outcome,
                f"the end may only be moved to a later time: it is {format_time(old_end)}, "
                f"and you gave {format_time(ends)}; --for counts from now",
            )
        if repeated_id is not None:  # the first request's end stands, or a later one
            ends = look_up(client, name).ends
    document = {"election": name, "outcome": outcome, "end_time": format_iso(ends)}
    message = f"extended: {name}, open until {format_time(ends)}"
    if ends != old_end:
        message += f"; it was {format_time(old_end)}"
    console.print_result(document, message, as_json=settings.json)


def _extend_as_officer(
    client: Client, settings: Settings, vote: Vote, ends: datetime, repeated_id: bytes | None
) -> str:
    """Extend a plain election. If the outcome is unknown, the error says how to repeat it."""
    name = vote.name
    attempt_id = repeated_id or new_request_id()[:ID_BYTES]
    again = with_names(["--end", format_iso(ends), "--request-id", attempt_id.hex()], name)
    with retry_hint(
        settings, settings.election_command("show", name), "election", "extend", *again
    ):
        return _extended(manage.extend(client, vote, ends, action_id=attempt_id))


def _extended(result: ActionResult) -> str:
    """Return the outcome's name. An end that is not later is left for the caller to explain."""
    if result.outcome == ActionOutcome.END_TIME_NOT_LATER:
        return result.outcome.name
    require_done(result)
    return "EXTENDED"


@with_settings
def close(
    settings: Settings,
    name: NameArgument,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """End an election early.

    For the registrar. The election's file must have set close_by_hand. If this folder knows of
    members who have not been invited, it asks again.

    Example: quorate election close board
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        vote = require_vote(client, name)
        if repeated_id is None and (yes or in_terminal()):
            if doubt := doubt_about_closing(client, vote):
                console.warn(*doubt.messages)
            _note_paper_deadline(client, vote)
        confirm(f"End {name} now? Nobody can vote afterwards.", yes=yes or repeated_id is not None)
        if repeated_id is None:
            _confirm_despite_uninvited(client, vote, yes=yes)
        is_confirmed = yes or repeated_id is None  # a repeat was not asked
        with interrupt_hint(settings.election_command("show", name)):
            result = manage.close(
                client, vote, despite_objection=is_confirmed, action_id=repeated_id
            )
        document: dict[str, object] = {"election": name, "outcome": require_done(result)}
        lines = [f"closed: {name}"]
        with suppress(QuorateError):  # it is closed all the same
            closed = look_up(client, name)
            if closed.held:
                document["held"] = True
                lines.append(_HELD)
            if closed.paper.awaited:
                lines.append(f"next: {describe_awaited_paper(closed.paper)}")
                document["paper_deadline"] = format_iso(closed.paper.deadline.ToDatetime(UTC))
    console.print_result(document, *lines, as_json=settings.json)


def _confirm_despite_uninvited(client: Client, vote: Vote, *, yes: bool) -> None:
    uninvited = count_uninvited(client, Path(), vote)
    if uninvited:
        members = "1 member has" if uninvited == 1 else f"{uninvited} members have"
        console.warn(
            f"{members} not been invited, by e-mail or by letter; "
            "see `quorate mail invite` and `quorate letters`"
        )
        confirm(f"End {vote.name} anyway?", yes=yes)


def _note_paper_deadline(client: Client, vote: Vote) -> None:
    if not vote.has_paper:
        return
    if new_deadline := paper_deadline_after_closing(read_details(client, vote, vote.leading)):
        planned = format_time(vote.paper.deadline.ToDatetime(UTC))
        console.print_note(
            f"note: ending it now moves the deadline for paper ballots to "
            f"{format_time(new_deadline)}, from {planned}"
        )


@with_settings
def publish(settings: Settings, name: NameArgument, request_id_hex: RequestIdOption = None) -> None:
    """Publish a result that is waiting for an officer.

    For the registrar. Needed if the election's file set publish_by_hand, and for a sealed election
    once its ballots are opened. If you hold the key, this counts them again first.

    It also publishes an election that is held after a restore. Everybody without a ballot may have
    lost it, so a question has no decision if their votes could change its outcome.

    Example: quorate election publish board
    """
    repeated_id = action_id(request_id_hex)
    lines = [f"published: the result of {name}"]
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        vote = require_vote(client, name)
        outcome = require_done(manage.publish(client, vote, action_id=repeated_id))
        if vote.is_sealed:
            with suppress(QuorateError):  # it is published all the same
                lines += provisional_lines(settings, read_status(client, look_up(client, name)))
    console.print_result({"election": name, "outcome": outcome}, *lines, as_json=settings.json)


def _check_reason(value: str) -> str:
    try:
        manage.check_reason(value)
    except UsageError as error:
        raise typer.BadParameter(str(error)) from None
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
            callback=_check_reason,
        ),
    ],
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Annul an election.

    For the registrar. If nobody has voted yet, the election is removed and its name can be used
    again. Otherwise its ballots are discarded. In both cases the members' links show the reason,
    and `quorate mail cancellation` tells those who were invited.

    A board's decision is never removed. It keeps its name and its number in the register.

    Example: quorate election annul lunch --reason "the wrong list of choices"
    """
    repeated_id = action_id(request_id_hex)
    confirm(f"Annul {name}? Its ballots will be discarded.", yes=yes or repeated_id is not None)
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        vote = require_vote(client, name, removed=True)
        ended = manage.annul(client, Path(), vote, reason, action_id=repeated_id)
        from quorate_cli.options import untold  # noqa: PLC0415 - it loads all of the mail

        untold.warn_of_untold_annulment(client, name)
    result = ended.act
    if ended.is_key_spent:
        console.print_note(_key_advice(ended))
    if result.outcome == ActionOutcome.ELECTION_ANNULLED:
        outcome = "ALREADY_ANNULLED"  # the command repeated, or another officer
    else:
        outcome = require_done(result)
        if outcome == "DONE":  # nobody had voted, so the election is gone
            outcome = "WITHDRAWN"
    message = f"annulled: {name}; nobody had voted, and its name is free again"
    if result.annulled_because:
        message = f"annulled: {name}; voters will see the reason: {result.annulled_because}"
    document = {"election": name, "outcome": outcome, "annulled_because": result.annulled_because}
    console.print_result(document, message, as_json=settings.json)


@with_settings
def confirm_outcome(settings: Settings, name: NameArgument, yes: YesOption = False) -> None:
    """Confirm the result of a sealed election, which makes it final.

    For the registrar, once the time for complaints has passed. A confirmed election cannot be
    annulled, and an annulled one cannot be confirmed.

    Example: quorate election confirm board
    """
    with settings.client() as client:
        vote = look_up(client, name)
        status = read_status(client, vote)
        manage.check_confirmation(status)
        for question in status.tied:
            console.print_note(
                f"note: the motion {question.id} is tied, and stays so unless you first run "
                "`quorate election casting-vote`"
            )
        if status.may_review:
            console.print_note(
                "note: the write-ins count for nobody unless you first run "
                "`quorate election write-ins`"
            )
        for swayed in status.disputed:
            console.print_note(f"note: disputed votes may have changed the outcome of {swayed.id}")
        if until := manage.open_to_complaints_until(client, status):
            console.print_note(
                f"note: complaints may come until {format_time(until)}; "
                "the cluster refuses a confirmation before then (an election that is announced "
                "with complaints = 0 has no such time)"
            )
        confirm(f"Confirm the outcome of {name}? This cannot be undone.", yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            ended = manage.confirm(client, Path(), vote)
        advice = _key_advice(ended)
        if not ended.is_key_spent and status.slowest.has_key_holder and not vote.meeting:
            advice = f"Keep the key until all of {vote.whole} is confirmed."
    document = {"election": name, "outcome": require_done(ended.act)}
    console.print_result(document, f"confirmed: {name}", advice, as_json=settings.json)


def _key_advice(ended: manage.Ended) -> str:
    if not ended.is_key_spent:
        return "Trustees can destroy their keys now: quorate trustee destroy"
    deleted = f"Deleted the key, {ended.deleted_key}. " if ended.deleted_key else ""
    return f"{deleted}Delete all copies of the key: with one, every vote can still be read."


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
    repeated_id = action_id(request_id_hex)
    with settings.client() as client, interrupt_hint(settings.election_command("show", name)):
        outcome = require_done(client.take_over_election(name, to=to, act_id=repeated_id))
    document = {"election": name, "outcome": outcome, "creator": to}
    ownership = f"now belongs to {to}" if to else "can now be changed only by officers"
    message = f"taken over: {name} {ownership}"
    console.print_result(document, message, as_json=settings.json)
