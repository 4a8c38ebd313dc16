"""The chair's commands: beginning and ending a meeting, and taking its votes."""

import json
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import interrupt_hint
from quorate_cli.options.common import Settings, name_argument, with_settings
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    VoteArgument,
    code_list,
    officer_folder,
)
from quorate_cli.options.prompts import YesOption, confirm, in_terminal
from quorate_cli.output import console
from quorate_cli.output.meetings import (
    attendance_json,
    attendance_line,
    ballots_of,
    vote_json,
    vote_traits,
)
from quorate_cli.output.outcomes import Rejected
from quorate_cli.output.results import require_available, result_lines
from quorate_client import Client, Meeting, MeetingState, MeetingVote, VoteState
from quorate_counting.publishing.export import write_json
from quorate_office.meetings import chairing, guards, secret, votes
from quorate_office.publishing import fetch_publication

_POLL_S = 0.2
_WAITS = {
    "missing-node": "waiting for {}: a node that is down may have signed for ballots",
    "teller": "waiting for the teller {} to open the ballots",
}

OptionalVote = Annotated[
    str | None, name_argument("[VOTE]", "The vote's number or name. Default: the latest.")
]


@with_settings
def begin(settings: Settings, name: MeetingArgument) -> None:
    """Begin a meeting, so that members can check in.

    For the registrar.

    Example: quorate meeting begin agm
    """
    with settings.client() as client:
        is_new = chairing.begin_meeting(client, name)
    document = {"meeting": name, "outcome": "DONE" if is_new else "UNCHANGED"}
    console.print_result(document, f"begun: {name}; members can check in", as_json=settings.json)


@with_settings
def open_(
    settings: Settings,
    name: MeetingArgument,
    which: Annotated[
        str | None, name_argument("[VOTE]", "The vote's number or name. Default: the next.")
    ] = None,
    *,
    codes: CodesOption = None,
) -> None:
    """Open a vote, for those who are present or represented now.

    For the registrar. The question appears on their phones. Safe to repeat while the vote is open.

    Example: quorate meeting open agm
    """
    with settings.client() as client:
        meeting = client.get_meeting(name)
        vote = votes.find_vote(meeting, which) if which else _next_vote(meeting)
        _open(settings, client, name, vote, officer_folder(codes))


def _next_vote(meeting: Meeting) -> MeetingVote:
    """Return the vote that is open, or else the first that has not been."""
    for states in ({VoteState.OPEN, VoteState.OPENING}, {VoteState.PREPARED}):
        if found := next((vote for vote in meeting.votes if vote.state in states), None):
            return found
    raise Rejected("DRAFT_NOT_FOUND", "no vote is left to open; add one with `quorate meeting add`")


def _open(settings: Settings, client: Client, name: str, vote: MeetingVote, folder: Path) -> None:
    is_new = votes.is_unopened(vote)
    if not is_new and vote.state == VoteState.OPENING:
        raise Rejected("ELECTION_NOT_OPEN", f"{vote.name} is not open yet; wait, or annul it")
    if not is_new and vote.state != VoteState.OPEN:
        raise Rejected("VOTE_OPENED", f"{vote.name} is over; `quorate meeting repeat` repeats it")
    with interrupt_hint(["meeting", "show", name, *settings.flags()]):
        votes.open_vote(client, folder, name, vote.name, vote.draft.digest)
    meeting = client.get_meeting(name)
    vote = votes.find_vote(meeting, vote.name)
    if guards.lacks_quorum(meeting, vote):
        console.warn("this vote opened without a quorum, so it decides nothing")
    console.print_result(
        {
            "meeting": name,
            "outcome": "DONE" if is_new else "UNCHANGED",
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
    tellers. It warns of a vote without ballots, and of ballots that would not be counted, and in a
    terminal it then asks. Safe to interrupt and repeat.

    Example: quorate meeting close agm
    """
    with settings.client() as client:
        vote = _opened_vote(client.get_meeting(name), which)
        if vote.state == VoteState.OPENING:
            raise Rejected("ELECTION_NOT_OPEN", f"{vote.name} is not open yet; wait, or annul it")
        with interrupt_hint(["meeting", "show", name, *settings.flags()]):
            if vote.state == VoteState.OPEN:
                votes.close_vote(client, vote.name, partial(_accept, vote.name, yes=yes))
            if vote.draft.secret and vote.state != VoteState.ANNULLED:
                _open_ballots(client, officer_folder(codes), name, vote.name)
            _show_result(settings, client, vote, wait=True)


def _accept(vote: str, doubt: guards.Doubt, *, yes: bool) -> bool:
    console.warn(doubt.message)
    confirm(f"Close {vote} anyway?", yes=yes or not in_terminal())
    return True


def _open_ballots(client: Client, folder: Path, name: str, vote: str) -> None:
    """Count a closed secret vote, and explain each long wait once."""
    explained = {""}

    def wait(progress: secret.Progress) -> bool:
        if (note := _WAITS.get(progress.waits_for, "").format(progress.name)) not in explained:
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
        vote = _opened_vote(client.get_meeting(name), which)
        if vote.state == VoteState.OPEN:
            raise Rejected("ELECTION_OPEN", f"{vote.name} is open, with {ballots_of(vote)} ballots")
        _show_result(settings, client, vote, wait=False)


def _opened_vote(meeting: Meeting, which: str | None) -> MeetingVote:
    vote = votes.find_vote(meeting, which) if which else meeting.current
    if vote is None or votes.is_unopened(vote):
        what = "no vote has" if vote is None else f"{vote.name} has not"
        raise Rejected("ELECTION_NOT_OPEN", f"{what} been opened")
    return vote


def _show_result(settings: Settings, client: Client, vote: MeetingVote, *, wait: bool) -> None:
    results = client.wait_results(vote.name) if wait else client.get_results(vote.name)
    require_available(results)
    publication = fetch_publication(client, vote.name, results)
    document = json.loads(write_json(publication))
    console.print_result(document, *result_lines(publication), as_json=settings.json)


@with_settings
def runoff(
    settings: Settings, name: MeetingArgument, which: VoteArgument, *, codes: CodesOption = None
) -> None:
    """Open the run-off of a vote in which candidates missed the majority, or are tied.

    For the registrar.

    Example: quorate meeting runoff agm 3
    """
    _follow_up(settings, name, which, codes, votes.add_runoff)


@with_settings
def repeat(
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    *,
    codes: CodesOption = None,
    count_every_ballot: Annotated[
        bool,
        typer.Option(
            "--count-every-ballot",
            help="In a secret vote, also count rare weights, whose votes can then be read.",
        ),
    ] = False,
) -> None:
    """Open the same question again, for those who are there now.

    For the registrar. The first vote stays in the minutes. Annul it if it should not stand.

    Example: quorate meeting repeat agm 3
    """
    add = partial(votes.add_repeat, count_every_ballot=count_every_ballot)
    _follow_up(settings, name, which, codes, add)


def _follow_up(
    settings: Settings,
    name: str,
    which: str,
    codes: Path | None,
    add: Callable[[Client, str, str], str],
) -> None:
    with settings.client() as client:
        first = _opened_vote(client.get_meeting(name), which)
        if first.state == VoteState.OPEN:
            raise Rejected("ELECTION_OPEN", f"{first.name} is open; close it first")
        added = add(client, name, first.name)
        vote = votes.find_vote(client.get_meeting(name), added)
        _open(settings, client, name, vote, officer_folder(codes))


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
        vote = _opened_vote(client.get_meeting(name), which)
        confirm(f"Annul {vote.name}, {vote.draft.title}? This cannot be undone.", yes=yes)
        votes.annul_vote(client, vote.name, reason)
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
        if meeting.state != MeetingState.ENDED:
            if objection := guards.objection_to_ending(meeting):
                console.warn(objection)
            confirm(f"End {name}? Nobody can check in or vote afterwards.", yes=yes)
        folder = officer_folder(codes)  # `codes` may only name the folder
        letters = None if codes and not codes.exists() else code_list(codes)
        is_new, uncounted = chairing.end_meeting(client, folder, letters, name, force=True)
    if uncounted:
        console.warn(
            f"not counted yet: {', '.join(uncounted)}; the key stays until `quorate meeting close` "
            "has counted them, and you have run this again"
        )
    flags = [*settings.flags(), *(["--codes", str(codes)] if codes else [])]
    minutes = ("quorate", "meeting", "minutes", name, *flags, "--output", "minutes.html")
    console.print_result(
        {"meeting": name, "outcome": "DONE" if is_new else "UNCHANGED"},
        f"ended: {name}",
        f"Write the minutes: {console.command_line(*minutes)}",
        as_json=settings.json,
    )
