"""Tallying a sealed election.

The commands are `hand-in`, `declare-lost`, `proceed`, `extend-opening` and `confirm`. The sealed
variants of `extend`, `publish` and `annul` are here too.
"""

from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.sealed_setup import sealed_election
from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import (
    NameArgument,
    Settings,
    file_argument,
    file_option,
    with_settings,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.outcomes import Rejected, rejected
from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    SealedElection,
    SealedStage,
    validation,
)
from quorate_client.files.io import read_file_or_pipe
from quorate_client.sealed.files import read_record
from quorate_client.sync import download_record
from quorate_counting.decision import awaits_casting_vote
from quorate_office.publishing import fetch_publication
from quorate_office.sealed import actions
from quorate_office.sealed.actions import (
    continuation,
    hash_of_evidence,
    opening_extension,
    read_loss,
    read_trustee_file,
)
from quorate_office.sealed.election_key import retire_key
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_record.evidence import MAX_BYTES as MAX_EVIDENCE_BYTES
from quorate_record.trustees.files import MAX_BYTES as MAX_PAPER_BYTES
from quorate_record.trustees.files import LossObjection

_MAX_DAYS = 1000


@with_settings
def hand_in(
    settings: Settings,
    file: Annotated[
        Path, file_argument("FILE", "The trustee's file: NAME.qopening or NAME.here.json.")
    ],
) -> None:
    """Submit a trustee's opened ballots, or their `have-key` statement.

    Anyone can do this, and it is safe to repeat. The nodes verify the file and refuse an invalid
    one.

    Example: quorate election hand-in ada.qopening
    """
    try:
        taken = read_trustee_file(read_record(file))
    except ValueError as error:
        raise LocalError(f"{file}: {error}; is it the file from `quorate trustee open`?") from None
    with settings.client() as client:
        if isinstance(taken, LossObjection):
            client.put_note("here", taken.payload)
            message, step = "handed in: the trustee still has their key, so nobody may stand in", ""
        else:
            step = to_base64(client.put_opening(taken.e, taken.files))
            message = f"handed in: {file}; a majority of the nodes has it"
    console.print_result({"file": str(file), "step": step}, message, as_json=settings.json)


@with_settings
def declare_lost(
    settings: Settings,
    name: NameArgument,
    file: Annotated[
        Path,
        file_argument(
            "FILE.takes.json",
            "The file from `quorate trustee stand-in`, made by the trustee who stands in.",
        ),
    ],
    yes: YesOption = False,
) -> None:
    """Declare a trustee's key lost, so that another trustee can stand in.

    For the registrar. First ask the trustee in person or by phone. They can object with `quorate
    trustee have-key` during a waiting period, which is as long as the one before the last opening.

    Example: quorate election declare-lost board ben.takes.json
    """
    content = read_file_or_pipe(file, MAX_PAPER_BYTES)
    with settings.client() as client:
        definition = sealed_election(client, name).definition
        try:
            takes, whose, opener = read_loss(definition, content)
        except ValueError as error:
            raise LocalError(f"{file}: {error}") from None
        confirm(f"Has {whose} told you that their key is lost? {opener} will stand in.", yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            outcome = require_done(
                client.submit_action("lost", takes.payload, act_id=takes.action_id)
            )
    document = {"election": name, "outcome": outcome, "trustee": whose, "opener": opener}
    console.print_result(
        document,
        f"declared: the key of {whose} is lost, and {opener} stands in",
        "The other trustees now fetch the record and run: quorate trustee give-share "
        f"{name}.qrecord",
        as_json=settings.json,
    )


@with_settings
def extend_opening(
    settings: Settings,
    name: NameArgument,
    days: Annotated[
        int,
        typer.Option(
            "--days",
            metavar="N",
            min=1,
            max=_MAX_DAYS,
            help="Total number of days, counted from the end of the election.",
        ),
    ],
) -> None:
    """Give the trustees more days to open the ballots.

    For the registrar. Missing the deadline ends nothing, but an audit reports the opening as
    overdue.

    Example: quorate election extend-opening board --days 14
    """
    with settings.client() as client, interrupt_hint(settings.election_command("status", name)):
        e = sealed_election(client, name).definition.e
        outcome = require_done(client.submit_action_once(*opening_extension(e, days)))
    document = {"election": name, "outcome": outcome, "opening_days": days}
    console.print_result(
        document, f"{name}: trustees have {days} days in all", as_json=settings.json
    )


@with_settings
def proceed(
    settings: Settings,
    name: NameArgument,
    evidence_files: Annotated[
        list[Path] | None,
        file_option("--evidence", "Evidence to overrule, from `quorate complain`. Repeatable."),
    ] = None,
    yes: YesOption = False,
) -> None:
    """Let the trustees continue despite evidence or missing ballots.

    For the registrar. This overrules the evidence you name, and any ballots that have receipts but
    are missing from the public list. Your decision stays in the record. The alternative is to annul
    the election.

    Example: quorate election proceed board --evidence dropped.json
    """
    with settings.client() as client:
        definition = sealed_election(client, name).definition
        known = [_hash_of(file) for file in evidence_files or ()]
        try:
            override = continuation(definition, download_record(client, definition.e), known)
        except ValueError as error:
            raise LocalError(f"{name}: {error}") from None
        what = f"{len(known)} pieces of evidence and {override.missing} missing ballots"
        confirm(f"Let layer {override.layer} be opened in spite of {what}?", yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            outcome = require_done(client.submit_action_once(*override.act))
    document = {
        "election": name,
        "outcome": outcome,
        "layer": override.layer,
        "evidence": override.listed,
    }
    console.print_result(document, f"{name}: continues in spite of {what}", as_json=settings.json)


def _hash_of(file: Path) -> bytes:
    try:
        return hash_of_evidence(read_file_or_pipe(file, MAX_EVIDENCE_BYTES))
    except ValueError as error:
        raise LocalError(f"{file}: {error}; is it evidence?") from None


@with_settings
def confirm_outcome(settings: Settings, name: NameArgument, yes: YesOption = False) -> None:
    """Confirm the result of a sealed election, which makes it final.

    For the registrar, once the time for complaints has passed. A confirmed election cannot be
    annulled, and an annulled one cannot be confirmed.

    Example: quorate election confirm board
    """
    with settings.client() as client:
        election = sealed_election(client, name)
        _check_counted(election)
        if election.stage == SealedStage.COUNTED:
            raise rejected("NOT_PUBLISHED")
        for question in _undecided(client, election):
            console.print_note(
                f"note: the motion {question} is tied, and stays so unless you first run "
                "`quorate election casting-vote`"
            )
        confirm(f"Confirm the outcome of {name}? This cannot be undone.", yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            outcome = require_done(client.submit_action_once(*actions.confirmation(election)))
    document = {"election": name, "outcome": outcome}
    then = "Trustees can destroy their keys now: quorate trustee destroy"
    if election.definition.key_holder:
        then = _retire_key(election)
    console.print_result(document, f"confirmed: {name}", then, as_json=settings.json)


def _retire_key(election: SealedElection) -> str:
    """Delete the officer's key, and return what is left to do."""
    path = retire_key(Path(), election.definition)
    deleted = f"Deleted the key, {path}. " if path else ""
    return f"{deleted}Delete all copies of the key: with one, every vote can still be read."


def _undecided(client: Client, election: SealedElection) -> list[str]:
    """Return the ids of the motions that wait for a casting vote."""
    name, questions = election.definition.title, election.definition.questions
    if election.stage == SealedStage.FINAL or not any(each.casting_vote for each in questions):
        return []
    counted = fetch_publication(client, name, client.get_results(name)).counted
    return [question.id for question, result in counted if awaits_casting_vote(question, result)]


def extend_sealed(client: Client, election: Election, ends: datetime) -> str:
    """Postpone the end, and return the outcome's name. Raises Rejected."""
    ends_us = validation.timestamp(ends, "ends").ToMicroseconds()
    if ends_us <= election.end_time.ToMicroseconds():
        return "END_TIME_NOT_LATER"
    require_done(client.submit_action_once(*actions.extension(election.sealed, ends)))
    return "EXTENDED"


def publish_sealed(client: Client, name: str) -> str:
    """Publish what a majority of the nodes has counted. Raises Rejected."""
    election = sealed_election(client, name)
    _check_counted(election)
    return require_done(client.submit_action_once(*actions.publication(election)))


def annul_sealed(client: Client, name: str, reason: str) -> ActionResult:
    """Annul an unconfirmed election, with the reason in the record. Raises Rejected."""
    election = sealed_election(client, name)
    if election.stage == SealedStage.FINAL:
        raise Rejected("ACT_REFUSED", "its outcome was confirmed, which cannot be undone")
    act = client.submit_action_once(*actions.annulment(election.definition.e, reason))
    if act.outcome != ActionOutcome.DONE:
        return act
    if election.definition.key_holder:
        console.print_note(_retire_key(election))
    return replace(act, outcome=ActionOutcome.ANNULLED, annulled_because=reason)


def _check_counted(election: SealedElection) -> None:
    """Raise Rejected, naming who must act, if there is no count yet."""
    if not election.response.outcome:
        waits = election.response.waits_for
        whom = f"{waits} has to open the ballots" if waits else "the nodes have yet to count them"
        if election.stage in {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}:
            whom = "it is not over"
        raise Rejected("ELECTION_OPEN", f"there is no outcome yet: {whom}")
