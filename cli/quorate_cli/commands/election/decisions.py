"""The commands that follow from decision rules: `withdraw-candidate`, `casting-vote`, `runoff`."""

from collections.abc import Sequence
from enum import StrEnum
from pathlib import Path
from typing import Annotated, NamedTuple

import typer

from quorate_cli.commands.election.create import progress_of
from quorate_cli.commands.election.drafts import show_preview
from quorate_cli.commands.election.sealed_setup import draft_sealed
from quorate_cli.options.actions import (
    action_id,
    interrupt_hint,
    offer_correction_mail,
    print_warnings,
    require_done,
    retry_hint,
)
from quorate_cli.options.codes import CodesOption, load_codes, require_code_list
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
from quorate_cli.options.locale import document_language
from quorate_cli.options.meeting import officer_folder
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import with_names
from quorate_cli.output.elections import voting_period
from quorate_cli.output.outcomes import require_available
from quorate_cli.output.progress import electorate_progress
from quorate_cli.output.times import format_iso
from quorate_client import Client, WrittenElection
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.rule_wording import describe_withdrawal
from quorate_office.elections import decision_rules, drafting
from quorate_office.elections.capacity import capacity_warnings
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.named_voters import resolve
from quorate_proto.signing.encoding import to_base64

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
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        candidacies = decision_rules.find_candidacies(client, name, candidate, question_id)
        question_ids = [candidacy.question.id for candidacy in candidacies]
        _require_one(question_ids, f"{candidate} stands in several questions")
        [candidacy] = candidacies
        subject = f"{candidacy.name} from the question {candidacy.question.id} of {name}"
        console.print_note(" ".join(describe_withdrawal(candidacy.question)))
        confirm(f"Withdraw {subject}? This cannot be undone.", yes=yes or repeated_id is not None)
        with interrupt_hint(settings.election_command("show", name)):
            result = decision_rules.withdraw(client, name, candidacy, action_id=repeated_id)
    document = {
        "election": name,
        "outcome": require_done(result),
        "question": candidacy.question.id,
        "candidate": candidacy.name,
    }
    console.print_result(document, f"withdrawn: {subject}", as_json=settings.json)
    offer_correction_mail(settings, name)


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
    repeated_id = action_id(request_id_hex)
    is_for = vote is Vote.YES
    decision = "adopted" if is_for else "rejected"
    with settings.client() as client:
        motions = decision_rules.find_tied_motions(client, name, question_id)
        _require_one(motions, "several motions allow a casting vote")
        [motion] = motions
        confirm(
            f"Record the chair's {vote} on the motion {motion} of {name}? It will be {decision}, "
            "and this cannot be undone.",
            yes=yes or repeated_id is not None,
        )
        with interrupt_hint(settings.election_command("result", name)):
            result = decision_rules.give_casting_vote(
                client, name, motion, yes=is_for, action_id=repeated_id
            )
    document = {
        "election": name,
        "outcome": require_done(result),
        "question": motion,
        "casting_vote": vote.value,
        "decision": decision,
    }
    message = f"{decision} by the chair's casting vote: the motion {motion} of {name}"
    console.print_result(document, message, as_json=settings.json)


def _require_one(question_ids: Sequence[str], problem: str) -> None:
    """Ask for --question if a command could apply to several questions."""
    if len(question_ids) > 1:
        raise typer.BadParameter(f"{problem}; say which: --question {', '.join(question_ids)}")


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
    codes: CodesOption = None,
) -> None:
    """Hold the run-off of an election in which candidates missed the majority, or are tied.

    For the registrar. The run-off has the same voters, rules and description, and most votes win.
    Shows it, asks you to confirm, and announces it. If the election was sealed, this writes the
    run-off's file and the draft for its trustees, and the setup continues as usual.

    Example: quorate election runoff board --for 3d
    """
    with settings.client() as client:
        ends = future_end_time(client, end, duration)
        require_available(client.get_results(name))
        language = document_language(officer_folder(codes))
        planned = decision_rules.plan_runoff(
            client,
            name,
            ends=ends,
            name=new_name or "",
            title=title or "",
            language=language,
            folder=officer_folder(codes),
        )
        if planned.sealed is not None:
            if title:
                raise typer.BadParameter("a sealed election's title is its name; use --name")
            output = output or Path("runoff.toml")
        options = [f"--name={planned.name}", f"--title={planned.definition.title}"]
        again = Again("runoff", options, [name])
        hold_further_vote(settings, client, planned, again=again, file=output, codes=codes, yes=yes)


class Again(NamedTuple):
    """How to repeat the command for a further vote, without the options that all have."""

    command: str
    options: Sequence[str]
    arguments: Sequence[str]


def hold_further_vote(  # noqa: PLR0913 - a vote, and the officer's options
    settings: Settings,
    client: Client,
    planned: WrittenElection,
    *,
    again: Again,
    file: Path | None,
    codes: Path | None,
    yes: bool,
) -> None:
    """Announce a run-off or a new vote on a seat, or write its `file`, which a sealed one needs."""
    if file is None:
        has_electorate = planned.definition.has_electorate(sealed=False)
        code_list = load_codes(codes) if has_electorate else None
        _announce(settings, client, again, planned, code_list, yes=yes)
        return
    decision_rules.write_runoff(client, planned, file)
    if planned.sealed is None:
        document = {"election": planned.name, "outcome": "DONE", "file": str(file)}
        console.print_result(document, f"written: {file}", as_json=settings.json)
    else:
        console.print_note(f"written: {file}")
        draft_sealed(settings, client, file)


def _announce(  # noqa: PLR0913 - a vote, and where its codes go
    settings: Settings,
    client: Client,
    again: Again,
    planned: WrittenElection,
    codes: CodeList | None,
    *,
    yes: bool,
) -> None:
    """Show a plain vote, ask, and announce it, unless an earlier run has."""
    name = planned.name
    definition = planned.definition
    ends = format_iso(from_microseconds(definition.ends_us))
    was_announced = progress_of(settings, client, planned).is_announced
    if not was_announced:
        folder = Path() if codes is None else codes.path.parent
        require_code_list(client, codes, definition.codes)
        voters = resolve(client, codes, planned.voters) if definition.named_voters else []
        warnings = capacity_warnings(client, folder, definition, voters=voters)
        show_preview(settings, definition, warnings, voters)
        confirm(f"Announce {name}? It can't be changed afterwards.", yes=yes)
        options = ["--end", ends, *again.options, "--yes"]
        if codes is not None:
            options += ["--codes", str(codes.path)]
        words = with_names(options, *again.arguments)
        with (
            retry_hint(settings, ["election", "list"], "election", again.command, *words),
            electorate_progress(shown=not settings.json) as report,
        ):
            result = drafting.create(client, planned, codes=codes, report=report)
        require_done(result)
        print_warnings(result.warnings)
    document = {
        "election": name,
        "outcome": "UNCHANGED" if was_announced else "DONE",
        "definition_hash": to_base64(drafting.hash_of(definition)),
        "end_time": ends,
    }
    period = voting_period(client.get_election(name, as_officer=True))
    verb = "already announced" if was_announced else "announced"
    message = f"{verb}: {name}, {period}"
    console.print_result(document, message, as_json=settings.json)
