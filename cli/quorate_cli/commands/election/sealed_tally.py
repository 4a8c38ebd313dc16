"""The officer's commands while trustees open the ballots of a sealed election.

`hand-in` submits a trustee's file. `declare-lost`, `extend-opening` and `proceed` unblock an
opening that is stuck.
"""

from pathlib import Path
from typing import Annotated

import typer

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
from quorate_client import LocalError
from quorate_client.files.io import read_file_or_pipe
from quorate_client.sealed.files import read_record
from quorate_office.sealed import opening
from quorate_office.sealed.actions import hash_of_evidence, read_loss, read_trustee_file
from quorate_office.sealed.setups import find_sealed
from quorate_proto.signing.encoding import to_base64
from quorate_record.evidence import MAX_BYTES as MAX_EVIDENCE_BYTES
from quorate_record.trustees.files import MAX_BYTES as MAX_TRUSTEE_FILE_BYTES
from quorate_record.trustees.files import LossObjection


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
        trustee_file = read_trustee_file(read_record(file))
    except ValueError as error:
        raise LocalError(f"{file}: {error}; is it the file from `quorate trustee open`?") from None
    with settings.client() as client:
        step = to_base64(opening.hand_in(client, trustee_file))
    message = f"handed in: {file}; a majority of the nodes has it"
    if isinstance(trustee_file, LossObjection):
        message = "handed in: the trustee still has their key, so nobody may stand in"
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
    content = read_file_or_pipe(file, MAX_TRUSTEE_FILE_BYTES)
    with settings.client() as client:
        definition = find_sealed(client, name).definition
        try:
            loss = read_loss(definition, content)
        except ValueError as error:
            raise LocalError(f"{file}: {error}") from None
        question = f"Has {loss.owner} told you that their key is lost? {loss.opener} will stand in."
        confirm(question, yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            outcome = require_done(opening.declare_lost(client, loss))
    document = {"election": name, "outcome": outcome, "trustee": loss.owner, "opener": loss.opener}
    console.print_result(
        document,
        f"declared: the key of {loss.owner} is lost, and {loss.opener} stands in",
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
            max=opening.MAX_OPENING_DAYS,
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
        outcome = require_done(opening.extend_opening(client, name, days))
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
        evidence = [_hash_of(file) for file in evidence_files or ()]
        try:
            plan = opening.plan_override(client, name, evidence)
        except ValueError as error:
            raise LocalError(f"{name}: {error}") from None
        overruled = f"{len(evidence)} pieces of evidence and {plan.missing} missing ballots"
        confirm(f"Let layer {plan.layer} be opened in spite of {overruled}?", yes=yes)
        with interrupt_hint(settings.election_command("status", name)):
            outcome = require_done(opening.override(client, plan))
    document = {
        "election": name,
        "outcome": outcome,
        "layer": plan.layer,
        "evidence": plan.listed,
    }
    console.print_result(
        document, f"{name}: continues in spite of {overruled}", as_json=settings.json
    )


def _hash_of(file: Path) -> bytes:
    try:
        return hash_of_evidence(read_file_or_pipe(file, MAX_EVIDENCE_BYTES))
    except ValueError as error:
        raise LocalError(f"{file}: {error}; is it evidence?") from None
