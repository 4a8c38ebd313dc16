"""The arguments and options that the `quorate meeting` commands share."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.actions import print_warnings
from quorate_cli.options.common import file_option, name_argument
from quorate_cli.options.mail_account import as_option_error, with_given
from quorate_cli.output import console
from quorate_client import Client, LocalError, Meeting
from quorate_counting.display import quoted
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.meetings import weighting
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.votes import find_item
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.directory import Directory, Member
from quorate_record.anonymity import UNMASKS

MEMBER_HELP = "A name or a part of it, a member number or an e-mail address."

MeetingArgument = Annotated[str, name_argument("MEETING", "The meeting's name.")]
VoteArgument = Annotated[
    str, name_argument("VOTE", "The vote's name, place, or number such as 2a.")
]
MemberArgument = Annotated[str, name_argument("MEMBER", MEMBER_HELP)]
CodesOption = Annotated[
    Path | None,
    file_option(
        "--codes",
        f"The codes file. Keys and settings are beside it. Default: {CODES_FILE}, if it exists.",
        "FILE.csv",
    ),
]


def officer_folder(codes: Path | None) -> Path:
    """Return the folder with the officer's files."""
    return Path() if codes is None else codes.parent


def organisation_of(codes: Path | None, url: str | None) -> Organisation:
    """Return the stored settings, with the address of a voting site. `url` overrides it."""
    folder = officer_folder(codes)
    with as_option_error():
        organisation = with_given(Organisation.load(folder).with_hosted_site(folder), site=url)
    if not organisation.site:
        raise typer.BadParameter("--url is missing: the address of the voting site")
    return organisation


def code_list(codes: Path | None) -> CodeList | None:
    """Return the code list, which a second officer may not have. Raises LocalError."""
    letters = open_codes(codes or Path(CODES_FILE))
    if codes is not None and not letters.exists:
        raise LocalError(f"{codes}: no such file; `quorate roll import --codes` writes it")
    return letters if letters.exists else None


def find_members(
    client: Client, codes: Path | None, meeting: str, typed: Iterable[str], *, guests: bool = False
) -> tuple[Directory, list[Member]]:
    """Return the meeting's member for each text. Raises LocalError unless it fits exactly one."""
    terms = client.get_meeting(meeting).terms
    directory = Directory(client, code_list(codes))
    return directory, list(map(MeetingMembers(directory, terms, guests=guests).find, typed))


def vote_name(client: Client, name: str, which: str | None, *, asks: bool = True) -> str:
    """Return the name of the vote that was typed, if any. Raises LocalError.

    A place that is not the vote's number on the screens gets a warning. With `asks`, a terminal
    asks too: that is for commands that change something without a question of their own.
    """
    if not which:
        return ""
    meeting = client.get_meeting(name)
    vote = find_item(meeting, which)
    numbers = vote_numbers(meeting)
    if which not in {vote.name, numbers[vote.name]}:
        both = [vote, *(each for each in meeting.agenda if numbers[each.name] == which)]
        named = (f"vote {numbers[it.name]} ({it.name}, {quoted(it.draft.title)})" for it in both)
        doubt = f"place {which} in the list is {', not '.join(named)}; give the vote's name instead"
        console.warn(doubt)
        if asks and prompts.in_terminal():
            prompts.confirm(f"Go on with {vote.name}?", yes=False)
    return vote.name


def print_vote_warnings(
    client: Client, meeting: Meeting, warnings: Sequence[str], *saved: str
) -> None:
    """Print the warnings about the `saved` votes. That of rare weights comes once, as at a desk."""
    kept = [each for each in warnings if not each.endswith(UNMASKS)]
    if len(kept) < len(warnings):
        kept += filter(None, [weighting.totals_warning(Directory(client, None), meeting, *saved)])
    print_warnings(kept)
