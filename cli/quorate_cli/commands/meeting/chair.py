"""The chair's commands: beginning and ending a meeting, and taking its votes."""

import json
import time
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.meeting.amendments import next_step, rewording_advice
from quorate_cli.options.actions import interrupt_hint
from quorate_cli.options.common import Settings, name_argument, with_settings
from quorate_cli.options.locale import document_language
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    VoteArgument,
    code_list,
    flags_with_codes,
    officer_folder,
    readable_codes,
    vote_name,
)
from quorate_cli.options.prompts import YesOption, confirm, in_terminal
from quorate_cli.options.seats import (
    AddOption,
    SeatQuestionOption,
    WinnerArgument,
    WithoutOption,
    choose_candidates,
    choose_seat,
)
from quorate_cli.output import console
from quorate_cli.output.meetings import (
    attendance_json,
    attendance_line,
    ballots_of,
    vote_json,
    vote_traits,
)
from quorate_cli.output.outcomes import Rejected, require_available
from quorate_cli.output.results import result_lines, several_office_lines
from quorate_cli.output.times import format_time
from quorate_client import Client, MeetingState, MeetingVote, VoteState
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.export import write_json
from quorate_counting.publishing.sentences import Translate
from quorate_office.elections import refilling
from quorate_office.elections.closing import Doubt
from quorate_office.i18n import translations
from quorate_office.meetings import (
    advance,
    agenda,
    chairing,
    doubts,
    guards,
    secret,
    votes,
    write_ins,
)
from quorate_office.meetings.refilling import add_refill
from quorate_office.publishing import fetch_publication
from quorate_office.roll.credentials import open_codes
from quorate_office.votes.lookup import look_up

_POLL_S = 0.2
_WAITS = {
    "missing-node": "waiting for {}: a node that is down may have signed for ballots",
    "teller": "waiting for the teller {} to open the ballots",
}
"""Notes on what the count of a secret vote waits for, by `Progress.waits_for`."""

OptionalVote = Annotated[
    str | None, name_argument("[VOTE]", "The vote's number or name. Default: the latest.")
]


@with_settings
def begin(
    settings: Settings, name: MeetingArgument, *, codes: CodesOption = None, yes: YesOption = False
) -> None:
    """Begin a meeting, so that members can check in.

    For the registrar. It closes the members' proxy form for good. More than three hours before the
    planned start it asks, or needs --yes.

    Example: quorate meeting begin agm
    """
    with settings.client() as client:
        accepts = partial(_confirm_early_beginning, client, name, yes=yes)
        is_new = chairing.begin_meeting(client, name, readable_codes(codes), accepts=accepts)
        meeting = client.get_meeting(name)
        console.warn(*doubts.waiting_requests(client, officer_folder(codes), meeting))
    document = {"meeting": name, "outcome": "DONE" if is_new else "UNCHANGED"}
    console.print_result(document, f"begun: {name}; members can check in", as_json=settings.json)


def _confirm_early_beginning(client: Client, name: str, doubt: Doubt, *, yes: bool) -> bool:
    starts = format_time(from_microseconds(client.get_meeting(name).terms.starts_us))
    console.warn(f"it is planned for {starts}", *doubt.messages)
    console.print_note('To try things out, choose "Rehearse with a copy" at the desk.')
    confirm("Begin it now?", yes=yes)
    return True


@with_settings
def open_(
    settings: Settings,
    name: MeetingArgument,
    which: Annotated[
        str | None, name_argument("[VOTE]", "The vote's number or name. Default: the next.")
    ] = None,
    *,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Open a vote, for those who are present or represented now.

    For the registrar. The question appears on their phones. Safe to repeat while the vote is open.
    It asks, or needs --yes, if the wording has not followed an amendment, if an absent member would
    not be represented, or if nominations are unfinished.

    Example: quorate meeting open agm
    """
    with settings.client() as client, repeat_hint(settings, name):
        question = _OpeningQuestion(settings, client, codes, name, yes=yes)
        opening = votes.open_vote(
            client,
            officer_folder(codes),
            name,
            vote_name(client, name, which),
            codes=readable_codes(codes),
            accepts=question.ask,
        )
        _report_opening(settings, opening, question.warnings)


class _OpeningQuestion:
    """Asks whether to open a vote despite a doubt, and keeps the warnings for the report."""

    def __init__(
        self, settings: Settings, client: Client, codes: Path | None, meeting: str, *, yes: bool
    ) -> None:
        self._advice_for = partial(rewording_advice, settings, client, codes, meeting)
        self._yes = yes
        self.warnings = list[str]()

    def ask(self, doubt: Doubt) -> bool:
        """Print the doubt, and return True if the chair accepts it. Otherwise raise."""
        self.warnings = [*doubt.messages]
        console.warn(*self.warnings)
        if not self._yes:
            console.print_note(*self._advice_for(doubt.vote))
        confirm("Open the vote anyway?", yes=self._yes)
        return True


def for_members(codes: Path | None) -> Translate:
    """Return the translator of texts that are stored for members to read."""
    return translations(document_language(officer_folder(codes))).gettext


def _opened_vote(client: Client, name: str, which: str | None) -> MeetingVote:
    """Return the opened vote that was typed, by default the latest."""
    meeting = client.get_meeting(name)
    return votes.opened_vote(meeting, vote_name(client, name, which))


def repeat_hint(settings: Settings, name: str) -> AbstractContextManager[object]:
    """Return a context that says after an interruption how to see what was done."""
    return interrupt_hint(["meeting", "show", name, *settings.flags()])


def _report_opening(settings: Settings, opening: votes.Opening, warnings: Sequence[str]) -> None:
    meeting, vote, is_new, lacks_quorum = opening
    if lacks_quorum:
        console.warn("this vote opened without a quorum, so it decides nothing")
    console.print_result(
        {
            "meeting": meeting.name,
            "outcome": "DONE" if is_new else "UNCHANGED",
            "warnings": list(warnings),
            **attendance_json(meeting),
            **vote_json(vote),
        },
        f"{'opened' if is_new else 'already open'}: {vote.name}, {vote.draft.title}",
        f"{ballots_of(vote)} ballots cast{vote_traits(meeting, vote)}",
        attendance_line(meeting),
        as_json=settings.json,
    )


@with_settings
def close(
    settings: Settings,
    name: MeetingArgument,
    which: OptionalVote = None,
    *,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Close the vote, and show its result.

    For the registrar. The ballots of a secret vote are opened first, with your key or by the
    tellers. It asks, or needs --yes, if the vote has no ballots, or if ballots would be withheld or
    revealed to the tellers. A terminal also asks while ballots are missing. A vote with paper
    ballots has its result once they are entered. Safe to interrupt and repeat.

    Example: quorate meeting close agm
    """
    with settings.client() as client, repeat_hint(settings, name):
        vote = _opened_vote(client, name, which)
        accepts = partial(_confirm_closing, vote.name, yes=yes)
        votes.close_vote(client, vote, accepts, officer_folder(codes))
        meeting = client.get_meeting(name)
        vote = votes.find_vote(meeting, vote.name)
        agenda.show_closed(client, meeting, vote)
        if vote.awaits_paper:
            document = {"meeting": name, "outcome": "AWAITS_PAPER", **vote_json(vote)}
            line = f"closed: {vote.name}, {vote.draft.title}; it waits for its paper ballots"
            console.print_result(
                document, line, *_paper_steps(settings, name, vote), as_json=settings.json
            )
            return
        if vote.draft.secret and vote.state != VoteState.ANNULLED:
            _open_ballots(client, officer_folder(codes), name, vote.election)
        show_result(settings, client, vote, wait=True)
        console.print_note(*next_step(settings, client, codes, name, vote.name))


def _paper_steps(settings: Settings, name: str, vote: MeetingVote) -> list[str]:
    enter = console.command_line("quorate", "paper", "enter", vote.election, *settings.flags())
    which = [vote.name] if vote.has_own_election else []  # it is never the latest vote
    close = console.command_line("quorate", "meeting", "close", name, *which, *settings.flags())
    return [
        f"{vote.ballots - vote.paper_ballots} voted online, and {vote.paper_marks} on paper",
        f"Enter the papers by {format_time(from_microseconds(vote.paper_deadline_us))}: {enter}",
        f"Then show the result: {close}",
    ]


def _confirm_closing(vote: str, doubt: Doubt, *, yes: bool) -> bool:
    console.warn(*doubt.messages)
    if doubt.stops_scripts or in_terminal():
        confirm(f"Close {vote} anyway?", yes=yes)
    return True


def _open_ballots(client: Client, folder: Path, name: str, vote: str) -> None:
    """Count a closed secret vote, and explain each long wait once."""
    explained = set[str]()

    def wait(progress: secret.Progress) -> bool:
        note = _WAITS.get(progress.waits_for, "").format(progress.name)
        if note and note not in explained:
            explained.add(note)
            console.print_note(note)
        time.sleep(_POLL_S)
        return True

    if not secret.count_vote(client, folder, name, vote, wait).done:
        status = console.command_line("quorate", "election", "status", vote)
        raise Rejected("BEING_OPENED", f"ballots are missing or do not open; see `{status}`")


@with_settings
def result(settings: Settings, name: MeetingArgument, which: OptionalVote = None) -> None:
    """Show the result of a vote.

    `quorate election result VOTE` has other formats, and `quorate election casting-vote VOTE`
    decides a tie.

    Example: quorate meeting result agm 2
    """
    with settings.client() as client:
        vote = _opened_vote(client, name, which)
        if vote.state == VoteState.OPEN:
            raise Rejected("ELECTION_OPEN", f"{vote.name} is open, with {ballots_of(vote)} ballots")
        show_result(settings, client, vote, wait=False)


def show_result(  # noqa: PLR0913 - a vote, and what its command adds
    settings: Settings,
    client: Client,
    vote: MeetingVote,
    *,
    wait: bool,
    facts: Mapping[str, object] | None = None,
    first: Sequence[str] = (),
) -> None:
    """Print a vote's result, after the lines `first`. Its JSON also gets the `facts`."""
    results = client.wait_results(vote.election) if wait else client.get_results(vote.election)
    require_available(results)
    publication = fetch_publication(client, vote.election, results)
    document = json.loads(write_json(publication)) | dict(facts or {})
    lines = [*first, *result_lines(publication), *several_office_lines([publication])]
    if publication.awaits_review:
        lines.append(f"Review the write-ins: {_review_command(settings, vote.election)}")
    console.print_result(document, *lines, as_json=settings.json)


def _review_command(settings: Settings, vote: str) -> str:
    return console.command_line("quorate", *settings.election_command("write-ins", vote))


@with_settings
def runoff(
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    *,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Open the run-off of a vote in which candidates missed the majority, or are tied.

    For the registrar.

    Example: quorate meeting runoff agm 3
    """
    with settings.client() as client, repeat_hint(settings, name):
        question = _OpeningQuestion(settings, client, codes, name, yes=yes)
        opening = votes.open_runoff(
            client,
            officer_folder(codes),
            name,
            vote_name(client, name, which),
            gettext=for_members(codes),
            codes=readable_codes(codes),
            accepts=question.ask,
        )
        _report_opening(settings, opening, question.warnings)


@with_settings
def repeat(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    *,
    yes: YesOption = False,
    codes: CodesOption = None,
    count_every_ballot: Annotated[
        bool,
        typer.Option(
            "--count-every-ballot",
            help="In a secret vote, also count rare weights, whose votes a recount shows.",
        ),
    ] = False,
) -> None:
    """Open the same question again, for those who are there now.

    For the registrar. The first vote stays in the minutes. Annul it if it should not stand.

    Example: quorate meeting repeat agm 3
    """
    gettext = for_members(codes)
    with settings.client() as client, repeat_hint(settings, name):
        question = _OpeningQuestion(settings, client, codes, name, yes=yes)
        opening = votes.open_repeat(
            client,
            officer_folder(codes),
            name,
            vote_name(client, name, which),
            gettext=gettext,
            count_every_ballot=count_every_ballot,
            codes=readable_codes(codes),
            accepts=question.ask,
        )
        _report_opening(settings, opening, question.warnings)


@with_settings
def fill_seat(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    winner: WinnerArgument,
    *,
    question_id: SeatQuestionOption = None,
    added: AddOption = None,
    without: WithoutOption = None,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Open a new vote on one seat, whose winner declines or must choose.

    For the registrar. The losers stand, without those who have won another office. A lone candidate
    faces yes or no. The first result gets a remark, and a secret one is confirmed for that.

    Example: quorate meeting fill-seat agm 3 "Ben Okri" --add "Zoe Park"
    """
    folder = officer_folder(codes)
    with settings.client() as client, repeat_hint(settings, name):
        first = look_up(client, _opened_vote(client, name, which).election)
        if not first.meeting:
            command = console.command_line("quorate", "election", "fill-seat", first.name, winner)
            raise typer.BadParameter(f"this vote was held in advance; use {command}")
        seat = choose_seat(client, folder, first, winner, question_id)
        if seat.under_way:
            new_name = seat.under_way.name
        else:
            refill = refilling.prepare(client, folder, seat, document_language(folder))
            names = choose_candidates(refill, added, without)
            listed = ", ".join(refill.question(names).choices)
            confirm(f"Fill the seat of {refill.leaver} again, with {listed}?", yes=yes)
            new_name = add_refill(client, folder, refill, names)
        question = _OpeningQuestion(settings, client, codes, name, yes=yes)
        opening = votes.open_vote(
            client, folder, name, new_name, codes=readable_codes(codes), accepts=question.ask
        )
        _report_opening(settings, opening, question.warnings)


@with_settings
def annul(
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    *,
    reason: Annotated[
        str, typer.Option("--reason", metavar="TEXT", help="Why, for members and the audit log.")
    ],
    yes: YesOption = False,
) -> None:
    """Annul a vote, so that none of its ballots counts.

    For the registrar. The minutes show it with the reason. A vote that is not secret and has no
    ballots is prepared again instead, so that you can reword and open it.

    Example: quorate meeting annul agm 2 --reason "The wrong text was shown"
    """
    with settings.client() as client:
        vote = _opened_vote(client, name, which)
        confirm(f"Annul {vote.name}, {vote.draft.title}? This cannot be undone.", yes=yes)
        votes.annul_vote(client, Path(), vote.election, reason)
    document = {"meeting": name, "vote": vote.name, "outcome": "DONE"}
    console.print_result(document, f"annulled: {vote.name}", as_json=settings.json)


@with_settings
def end(
    settings: Settings, name: MeetingArgument, *, yes: YesOption = False, codes: CodesOption = None
) -> None:
    """End a meeting for good.

    For the registrar. The results of secret votes become final, and their key is deleted. This
    folder keeps the names and weights for the minutes.

    Example: quorate meeting end agm
    """
    with settings.client() as client:
        meeting = client.get_meeting(name)
        for vote in write_ins.votes_awaiting_review(client, meeting):
            console.warn(
                f"{vote} has no decision until you review its write-ins, and a run-off must be "
                f"held before the end: {_review_command(settings, vote)}"
            )
        if meeting.state != MeetingState.ENDED:
            guards.require_papers_finished(meeting)
            advance.require_closed(meeting)
            if objection := guards.objection_to_ending(meeting):
                console.warn(objection)
            confirm(f"End {name}? Nobody can check in or vote afterwards.", yes=yes)
        folder = officer_folder(codes)
        # `--codes` may name a file that does not exist, only to choose the folder.
        member_list = open_codes(codes) if codes else code_list(None)
        is_new, uncounted = chairing.end_meeting(client, folder, member_list, name, force=True)
    if uncounted:
        console.warn(
            f"not counted yet: {', '.join(uncounted)}; the key stays until `quorate meeting close` "
            "has counted them, and you have run this again"
        )
    flags = flags_with_codes(settings, codes)
    minutes = ("quorate", "meeting", "minutes", name, *flags, "--output", "minutes.html")
    console.print_result(
        {"meeting": name, "outcome": "DONE" if is_new else "UNCHANGED"},
        f"ended: {name}",
        f"Write the minutes: {console.command_line(*minutes)}",
        as_json=settings.json,
    )
