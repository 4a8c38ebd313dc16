"""What decision rules ask of officers: `withdraw-candidate`, `casting-vote` and `runoff`."""

from collections.abc import Sequence
from enum import StrEnum
from hashlib import sha256
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.create import NOT_SEALED, draft_conflict, draft_or_none
from quorate_cli.commands.election.sealed_setup import draft_sealed, election_or_empty
from quorate_cli.options.actions import (
    action_id,
    interrupt_hint,
    print_warnings,
    require_done,
    retry_hint,
)
from quorate_cli.options.common import (
    EndOption,
    ForOption,
    NameArgument,
    RequestIdOption,
    Settings,
    file_option,
    future_end_time,
    name_argument,
    name_option,
    with_settings,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import with_names
from quorate_cli.output.elections import definition_lines, voting_period
from quorate_cli.output.outcomes import Rejected, rejected
from quorate_cli.output.results import require_available
from quorate_cli.output.times import format_iso
from quorate_client import Client, LocalError, WrittenElection
from quorate_client.files.io import read_file, write_file
from quorate_client.validation import from_microseconds
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.naming import find_name
from quorate_counting.publishing.rules import describe_withdrawal
from quorate_counting.questions import Question
from quorate_office.election_toml import format_election_file, read_election_file
from quorate_office.publishing import fetch_publication
from quorate_office.runoff import default_name, needs_runoff, plan_runoff
from quorate_proto.signing.encoding import to_base64, to_json

QuestionOption = Annotated[
    str | None, name_option("--question", "ID", "The question's id, if several are possible.")
]


class Vote(StrEnum):
    """The chair's vote on a motion."""

    YES = "yes"
    NO = "no"


@with_settings
def withdraw_candidate(  # noqa: PLR0913 - an action's usual options
    settings: Settings,
    name: NameArgument,
    candidate: Annotated[str, name_argument("CANDIDATE", "The candidate's name on the ballot.")],
    *,
    question_id: QuestionOption = None,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Record that a candidate has withdrawn.

    For the registrar, until the election closes. The candidate cannot be elected. Ballots that name
    nobody else become void, which can lower the majority that is needed. On other ballots, later
    preferences move up. This cannot be undone.

    Example: quorate election withdraw-candidate board "Ben Okri"
    """
    repeated = action_id(request_id_hex)
    with settings.client() as client:
        questions = _narrow(client.get_election_details(name).definition.questions, question_id)
        standing = {
            each.id: each.choices[choice]
            for each in questions
            if (choice := find_name(each.choices, candidate)) in each.candidates
        }
        if not standing:
            raise rejected("NOT_A_CANDIDATE", candidate)
        asked = _only(list(standing), f"{candidate} stands in several questions")
        whom = f"{standing[asked]} from the question {asked} of {name}"
        console.print_note(" ".join(describe_withdrawal(_narrow(questions, asked)[0])))
        confirm(f"Withdraw {whom}? This cannot be undone.", yes=yes or repeated is not None)
        with interrupt_hint(settings.election_command("show", name)):
            act = client.withdraw_candidate(name, asked, standing[asked], act_id=repeated)
    document = {
        "election": name,
        "outcome": require_done(act),
        "question": asked,
        "candidate": standing[asked],
    }
    console.print_result(document, f"withdrawn: {whom}", as_json=settings.json)


@with_settings
def casting_vote(  # noqa: PLR0913 - an action's usual options
    settings: Settings,
    name: NameArgument,
    vote: Annotated[
        Vote,
        typer.Argument(
            metavar="yes|no", case_sensitive=False, help="yes adopts the motion, no rejects it."
        ),
    ],
    *,
    question_id: QuestionOption = None,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Record the chair's casting vote on a tied motion.

    For the registrar. The motion must have casting_vote = true, and its result must be a tie. In a
    sealed election, do this after `publish` and before `confirm`. This cannot be undone.

    Example: quorate election casting-vote agm no --question fee
    """
    repeated, is_for = action_id(request_id_hex), vote is Vote.YES
    decision = "adopted" if is_for else "rejected"
    with settings.client() as client:
        questions = _narrow(client.get_election_details(name).definition.questions, question_id)
        motions = [each.id for each in questions if each.casting_vote]
        if not motions:
            raise Rejected("NOT_TIED", "the rules do not give the chair a casting vote here")
        if len(motions) > 1:
            motions = _tied_motions(client, name) or motions
        asked = _only(motions, "several motions allow a casting vote")
        if asked in client.get_undecided(name):
            raise Rejected(
                "NOT_TIED", "no decision: withheld ballots could break the tie; repeat the vote"
            )
        confirm(
            f"Record the chair's {vote} on the motion {asked} of {name}? It will be {decision}, "
            "and this cannot be undone.",
            yes=yes or repeated is not None,
        )
        with interrupt_hint(settings.election_command("result", name)):
            act = client.give_casting_vote(name, asked, yes=is_for, act_id=repeated)
    document = {
        "election": name,
        "outcome": require_done(act),
        "question": asked,
        "casting_vote": vote.value,
        "decision": decision,
    }
    message = f"{decision} by the chair's casting vote: the motion {asked} of {name}"
    console.print_result(document, message, as_json=settings.json)


def _tied_motions(client: Client, name: str) -> list[str]:
    """Return the ids of the motions that were counted as tied; none without a result.

    Those that are decided stay among them, so that a repeated command never moves on to another.
    """
    results = client.get_results(name)
    if not results.result:
        return []
    return [
        question.id
        for question, result in fetch_publication(client, name, results).counted
        if result.casting_vote or awaits_casting_vote(question, result)
    ]


def _narrow(questions: Sequence[Question], question_id: str | None) -> Sequence[Question]:
    """Return the question with this id, or all without one. Raises Rejected."""
    found = [each for each in questions if question_id in (None, each.id)]
    if not found:
        known = ", ".join(each.id for each in questions)
        raise Rejected("QUESTION_NOT_FOUND", f"there is no question {question_id}, only {known}")
    return found


def _only(question_ids: Sequence[str], why: str) -> str:
    if len(question_ids) > 1:
        raise typer.BadParameter(f"{why}; say which: --question {', '.join(question_ids)}")
    return question_ids[0]


@with_settings
def runoff(  # noqa: PLR0913 - an election has that many properties
    settings: Settings,
    name: NameArgument,
    *,
    duration: ForOption = None,
    end: EndOption = None,
    new_name: Annotated[
        str | None, name_option("--name", "NAME", "The run-off's name. Default: NAME-runoff.")
    ] = None,
    title: Annotated[
        str | None, name_option("--title", "TEXT", "The run-off's title, unless it is sealed.")
    ] = None,
    output: Annotated[
        Path | None,
        file_option(
            "--output",
            "Write the run-off's file here, and announce nothing. A sealed run-off is always "
            "written to a file, by default runoff.toml.",
            "FILE.toml",
        ),
    ] = None,
    yes: YesOption = False,
) -> None:
    """Hold the run-off of an election in which candidates missed the majority, or are tied.

    For the registrar. The run-off has the same groups, rules and description, and most votes win.
    Shows it, asks you to confirm, and announces it. If the election was sealed, this writes the
    run-off's file and the draft for its trustees, and the setup continues as usual.

    Example: quorate election runoff board --for 3d
    """
    with settings.client() as client:
        ends = future_end_time(client, end, duration)
        results = client.get_results(name)
        require_available(results)
        publication = fetch_publication(client, name, results)
        if not needs_runoff(publication):
            raise Rejected("NO_RUNOFF", f"no question of {name} needs a run-off")
        e = client.get_election(name).sealed
        if e and title:
            raise typer.BadParameter("a sealed election's title is its name; use --name")
        planned = plan_runoff(
            publication,
            name=new_name or default_name(name),
            ends=ends,
            title=title or "",
            sealed=client.get_sealed_election(name, e=e) if e else None,
        )
        if e or output:
            _write(settings, client, planned, output or Path("runoff.toml"))
        else:
            _announce(settings, client, name, planned, yes=yes)


def _write(settings: Settings, client: Client, planned: WrittenElection, file: Path) -> None:
    """Write the run-off's file, and for a sealed one the trustees' draft."""
    if election_or_empty(client, planned.name).name:
        raise rejected("NAME_TAKEN", planned.name)
    content = format_election_file(planned.name, planned.definition, planned.sealed).encode()
    if file.exists() and read_file(file) != content:
        raise LocalError(f"{file}: already exists; remove it, or name another with --output")
    write_file(file, content, mode=None)
    if planned.sealed is None:
        document = {"election": planned.name, "outcome": "DONE", "file": str(file)}
        console.print_result(document, f"written: {file}", as_json=settings.json)
    else:
        console.print_note(f"written: {file}")
        draft_sealed(settings, client, file, read_election_file(file))


def _announce(
    settings: Settings, client: Client, first: str, planned: WrittenElection, *, yes: bool
) -> None:
    """Draft and announce the run-off. A repeated command resumes where it stopped."""
    name, definition = planned.name, planned.definition
    digest, present = (
        sha256(to_json(definition.as_json())).digest(),
        election_or_empty(client, name),
    )
    if present.name and present.definition_hash != digest:
        raise rejected("NAME_TAKEN", name)
    ends = format_iso(from_microseconds(definition.ends_us))
    if not present.name:
        draft = draft_or_none(client, name)
        if draft is not None and draft.definition_hash != digest:
            raise draft_conflict(settings, draft)
        console.print_preview(*definition_lines(definition), "", NOT_SEALED, as_json=settings.json)
        confirm(f"Announce {name}? It can't be changed afterwards.", yes=yes)
        options = ["--end", ends, f"--name={name}", f"--title={definition.title}", "--yes"]
        again = with_names(options, first)
        with retry_hint(settings, ["election", "list"], "election", "runoff", *again):
            if draft is None:
                put = client.put_draft(name, definition)
                require_done(put)
                print_warnings(put.warnings)
            require_done(client.announce_election(name, definition))
    document = {
        "election": name,
        "outcome": "UNCHANGED" if present.name else "DONE",
        "definition_hash": to_base64(digest),
        "end_time": ends,
    }
    period = voting_period(client.get_election(name, as_officer=True))
    message = f"{'already ' * bool(present.name)}announced: {name}, {period}"
    console.print_result(document, message, as_json=settings.json)
