"""The commands that create, list, show and delete meetings."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.codes import load_codes, require_code_list
from quorate_cli.options.common import Settings, file_argument, with_settings
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    code_list,
    print_vote_warnings,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.options.rewording import MeaningQuestion, SameMeaningOption
from quorate_cli.options.untold import warn_of_untold_cancellation, warn_of_untold_changes
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.meetings import (
    ballots_of,
    meeting_json,
    meeting_lines,
    time_json,
    vote_state,
)
from quorate_cli.output.widths import truncate
from quorate_client import Meeting, MeetingVote
from quorate_counting.publishing.rule_wording import describe_reading, describe_vote_limits
from quorate_office.elections.candidacies import meeting_candidacy_warnings
from quorate_office.meetings.chairing import delete_meeting
from quorate_office.meetings.file_import import find_meeting, save_meeting
from quorate_office.meetings.meeting_toml import EXAMPLE, read_meeting_file
from quorate_office.meetings.votes import is_unopened
from quorate_office.meetings.weighting import describe_weighting
from quorate_office.terms import USUAL_CODES
from quorate_office.votes.agenda_numbers import vote_numbers

_TITLE_WIDTH = 60


def example() -> None:
    """Print a meeting's file to start from.

    Example: quorate meeting example > agm.toml
    """
    console.print_text(EXAMPLE)


@with_settings
def create(
    settings: Settings,
    file: Annotated[Path, file_argument("FILE.toml", "The meeting's rules and prepared votes.")],
    *,
    replace: Annotated[
        bool,
        typer.Option("--replace", help="Overwrite the rules and unopened votes that differ."),
    ] = False,
    same_meaning: SameMeaningOption = None,
    codes: CodesOption = None,
) -> None:
    """Create a meeting from a file, or update it.

    For the registrar. The file's first question becomes the vote NAME-1, and so on. Safe to repeat.

    Example: quorate meeting create agm.toml
    """
    written = read_meeting_file(file)
    meaning = MeaningQuestion(same_meaning=same_meaning)
    with settings.client() as client:
        member_list = code_list(codes)
        if member_list is None and find_meeting(client, written.name) is None:
            member_list = load_codes(codes)  # the members may be imported later
            require_code_list(client, member_list, written.terms.codes or USUAL_CODES)
        is_changed, warnings = save_meeting(
            client, member_list, written, replaces=replace, is_correction=meaning.is_correction
        )
        meeting = client.get_meeting(written.name)
        warnings = [*warnings, *meeting_candidacy_warnings(meeting)]
        print_vote_warnings(client, meeting, warnings, *(vote.name for vote in meeting.votes))
        warn_of_untold_changes(client, codes, meeting.name)
    meaning.report()
    console.print_result(
        {
            "outcome": "DONE" if is_changed else "UNCHANGED",
            "warnings": [*warnings, *meaning.warnings],
            **meeting_json(meeting),
        },
        f"{'saved' if is_changed else 'unchanged'}: {meeting.name}",
        "",
        *_overview(meeting),
        "",
        *_next_steps(settings, meeting),
        as_json=settings.json,
    )


def _next_steps(settings: Settings, meeting: Meeting) -> Iterator[str]:
    arguments = console.with_names(settings.flags(), meeting.name)
    if any(vote.draft.secret for vote in meeting.votes) and not meeting.terms.charter:
        make_key = command_line("quorate", "meeting", "key", *arguments)
        yield f"Before you invite, make the key for secret votes: {make_key}"
    invite = command_line("quorate", "mail", "invite", *arguments)
    yield f"Invite the members: {invite}"


@with_settings
def list_(settings: Settings) -> None:
    """List the meetings.

    Example: quorate meeting list
    """
    with settings.client() as client:
        meetings = client.list_meetings()
    if settings.json:
        entries = [
            {
                "meeting": meeting.name,
                "state": meeting.state.name,
                "starts": time_json(meeting.starts_us),
                "title": meeting.title,
            }
            for meeting in meetings
        ]
        console.print_json({"meetings": entries})
    elif meetings:
        rows = list[tuple[str, ...]]()
        for meeting in meetings:
            starts = time_json(meeting.starts_us) or ""
            rows.append((meeting.name, meeting.state.name.lower(), starts, meeting.title))
        console.print_table(("meeting", "state", "starts", "title"), rows)
    else:
        console.print_line("there are no meetings")


@with_settings
def show(settings: Settings, name: MeetingArgument) -> None:
    """Show a meeting's rules, its attendance and quorum, and its votes.

    Example: quorate meeting show agm
    """
    with settings.client() as client:
        meeting = client.get_meeting(name)
    if settings.json:
        console.print_json(meeting_json(meeting))
    else:
        console.print_line(*_overview(meeting))


def _title(meeting: Meeting, vote: MeetingVote) -> str:
    title = truncate(vote.draft.title, _TITLE_WIDTH)
    counted_by = describe_weighting(meeting, vote)
    return f"{title} ({counted_by.lower()})" if counted_by else title


def _overview(meeting: Meeting) -> list[str]:
    lines = list(meeting_lines(meeting))
    if meeting.agenda:
        lines += ["", *_agenda_table(meeting)]
    lines += _readings(meeting)
    return lines


def _agenda_table(meeting: Meeting) -> Sequence[str]:
    numbers = vote_numbers(meeting)
    rows = [
        (
            str(place),
            numbers[vote.name],
            vote.name,
            vote_state(meeting, vote),
            ballots_of(vote),
            _title(meeting, vote),
        )
        for place, vote in enumerate(meeting.agenda, 1)
    ]
    columns = ("place", "no", "vote", "state", "ballots", "title")
    if all(place == number for place, number, *_ in rows):  # one column does for both
        return console.format_table(columns[1:], [row[1:] for row in rows], numbers=("no",))
    return console.format_table(columns, rows, numbers=("place", "no"))


def _readings(meeting: Meeting) -> Iterator[str]:
    """Yield the unopened votes' limits, and which answers count as yes and no by their order."""
    for vote in filter(is_unopened, meeting.votes):
        for question in vote.draft.questions:
            if sentences := describe_vote_limits(question) + describe_reading(question):
                yield f"{vote.name}: {' '.join(sentences)}"


@with_settings
def delete(settings: Settings, name: MeetingArgument, *, yes: YesOption = False) -> None:
    """Delete a meeting in which no vote has opened.

    For the registrar.

    Example: quorate meeting delete agm
    """
    confirm(f"Delete {name}, with its prepared votes, attendance and proxies?", yes=yes)
    with settings.client() as client:
        delete_meeting(client, Path(), name)
        warn_of_untold_cancellation(client, name)
    document = {"meeting": name, "outcome": "DONE"}
    console.print_result(document, f"deleted: {name}", as_json=settings.json)
