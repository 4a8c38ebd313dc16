"""The arguments and options that the `quorate meeting` commands share."""

from collections.abc import Iterable
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import file_option, name_argument
from quorate_cli.options.mail_account import as_option_error, with_given
from quorate_client import Client, LocalError
from quorate_office.meetings.members import MeetingMembers
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.directory import Directory, Member

MEMBER_HELP = "A name or a part of it, a member number or an e-mail address."

MeetingArgument = Annotated[str, name_argument("MEETING", "The meeting's name.")]
VoteArgument = Annotated[str, name_argument("VOTE", "The vote's number in the list, or its name.")]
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
    terms, directory = client.get_meeting(meeting).terms, Directory(client, code_list(codes))
    return directory, list(map(MeetingMembers(directory, terms, guests=guests).find, typed))
