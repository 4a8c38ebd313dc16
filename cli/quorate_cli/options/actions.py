"""Helpers for commands that change the cluster: ids, outcomes, and hints after an interruption."""

from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress

import typer

from quorate_cli.options.common import Settings, request_id
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import (
    CommandInterrupted,
    Rejected,
    RetryableError,
    rejected,
    require_outcome,
)
from quorate_client import ActionOutcome, ActionResult, Client, NotFound, QuorateError, Unknown
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_proto.signing.actions import ID_BYTES


@contextmanager
def interrupt_hint(check_command: Sequence[str]) -> Generator[None]:
    """On Ctrl-C, name the command that shows whether the change was made."""
    try:
        yield
    except KeyboardInterrupt:
        command = command_line("quorate", *check_command)
        raise CommandInterrupted(
            f"interrupted; it may have been done or not; to check: {command}"
        ) from None


def action_id(value: str | None) -> bytes | None:
    """Decode `--request-id` for an officer's action: 16 bytes in hexadecimal."""
    decoded = request_id(value)
    if decoded is not None and len(decoded) != ID_BYTES:
        raise typer.BadParameter(f"must be {ID_BYTES} bytes here", param_hint="--request-id")
    return decoded


def require_done(result: ActionResult) -> str:
    """Return the outcome's name if the action was done. Otherwise raise Rejected."""
    reason = result.annulled_because or result.refused_because
    if result.outcome == ActionOutcome.ELECTION_OPEN:  # only actions on a result get this outcome
        message = "there is no result yet: it is open, or being counted; try again in a moment"
        raise Rejected("ELECTION_OPEN", message)
    if result.outcome == ActionOutcome.ELECTION_DELETED:
        raise Rejected(result.outcome.name, "its ballots are deleted, so it cannot change any more")
    return require_outcome(
        result.outcome, ActionOutcome.DONE, ActionOutcome.ANNULLED, reason=reason
    )


def require_vote(
    client: Client, name: str, *, meetings: bool = False, removed: bool = False
) -> Vote:
    """Look a name up for an officer's action. An unknown one is rejected, as the nodes would."""
    try:
        return look_up(client, name, as_officer=True, meetings=meetings, removed=removed)
    except NotFound:
        raise rejected("ELECTION_NOT_FOUND") from None


def print_warnings(warnings: Sequence[str]) -> None:
    """Print warnings about likely typos."""
    for warning in warnings:
        console.print_note(f"note: {warning}")


@contextmanager
def retry_hint(settings: Settings, check_command: Sequence[str], *words: str) -> Generator[None]:
    """Name the exact command to repeat after an unknown outcome, or to check after Ctrl-C.

    This is for commands that depend on the clock or send several actions. Retyping one of those
    unchanged would be a different request.

    `words` are the command to repeat. Its first two are the group and the subcommand.
    """
    with interrupt_hint([*check_command, *settings.flags()]):
        try:
            yield
        except Unknown as error:
            retry_command = command_line("quorate", *words[:2], *settings.flags(), *words[2:])
            raise RetryableError(str(error), error.request_id, retry_command) from error


def offer_correction_mail(settings: Settings, name: str) -> None:
    """Name the command that tells the voters of a withdrawal or a notice. A meeting needs none."""
    # The action has succeeded, so a failure here must not become the command's error.
    with suppress(QuorateError), settings.client() as client:
        if settings.json:
            return
        vote = look_up(client, name)
        if vote.meeting:
            return
        arguments = console.with_names(settings.flags(), vote.whole)
        command = command_line("quorate", "mail", "correction", *arguments)
        console.print_note(f"Tell the voters: {command}")
