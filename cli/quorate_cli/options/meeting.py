"""The arguments and options that the `quorate meeting` commands share."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import print_warnings
from quorate_cli.options.common import Settings, file_option, name_argument
from quorate_cli.options.mail_account import as_option_error, with_given
from quorate_client import Client, LocalError, Meeting
from quorate_office.meetings import weighting
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.votes import find_item
from quorate_office.organisation.operator_site import refuse_other_site
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.directory import Directory, Member
from quorate_record.anonymity import UNMASKS

MEMBER_HELP = "A name or a part of it, a member number or an e-mail address."

MeetingArgument = Annotated[str, name_argument("MEETING", "The meeting's name.")]
VoteArgument = Annotated[str, name_argument("VOTE", "The vote's name, or its number such as 2a.")]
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
        refuse_other_site(folder, url)
        organisation = with_given(Organisation.load(folder).with_hosted_site(folder), site=url)
    if not organisation.site:
        raise typer.BadParameter("--url is missing: the address of the voting site")
    return organisation


def code_list(codes: Path | None) -> CodeList | None:
    """Return the code list, which a second officer may not have. Raises LocalError."""
    member_list = open_codes(codes or Path(CODES_FILE))
    if member_list.exists:
        return member_list
    if codes is not None:
        raise LocalError(f"{codes}: no such file; `quorate roll import --codes` writes it")
    return None


def readable_codes(codes: Path | None) -> CodeList | None:
    """Return the code list if it can be read. The chair can do without it."""
    with suppress(LocalError):
        return code_list(codes)
    return None


def flags_with_codes(settings: Settings, codes: Path | None) -> list[str]:
    """Return the flags with which a suggested command uses the same cluster and folder."""
    flags = list(settings.flags())
    if codes:
        flags += ["--codes", str(codes)]
    return flags


def find_members(
    client: Client, codes: Path | None, meeting: str, typed: Iterable[str], *, guests: bool = False
) -> tuple[Directory, list[Member]]:
    """Return the meeting's member for each text. Raises LocalError unless it fits exactly one."""
    terms = client.get_meeting(meeting).terms
    directory = Directory(client, code_list(codes))
    members = MeetingMembers(directory, terms, guests=guests)
    return directory, [members.find(text) for text in typed]


def vote_name(client: Client, name: str, which: str | None) -> str:
    """Return the name of the vote that was typed, if any. Raises LocalError."""
    return find_item(client.get_meeting(name), which).name if which else ""


def print_vote_warnings(
    client: Client, meeting: Meeting, warnings: Sequence[str], *saved: str
) -> None:
    """Print the nodes' warnings about the `saved` votes.

    The nodes warn of rare weights for each vote. That is replaced by one warning, as at the desk.
    """
    to_print = [warning for warning in warnings if not warning.endswith(UNMASKS)]
    if len(to_print) < len(warnings):
        single_warning = weighting.totals_warning(Directory(client, None), meeting, *saved)
        if single_warning:
            to_print.append(single_warning)
    print_warnings(to_print)
