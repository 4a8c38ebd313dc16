"""The commands for a meeting's door: checking in and out, proxies, and a member's link."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import Settings, name_option, with_settings
from quorate_cli.options.instructions import read_instructions
from quorate_cli.options.mail_account import UrlOption
from quorate_cli.options.meeting import (
    MEMBER_HELP,
    CodesOption,
    MeetingArgument,
    MemberArgument,
    code_list,
    find_members,
    officer_folder,
    organisation_of,
)
from quorate_cli.options.proxy_form import FormOption, InstructOption, ReplaceOption, enter_form
from quorate_cli.output import console
from quorate_cli.output.meetings import (
    attendance_json,
    attendance_line,
    attendees_json,
    member_json,
    states_of,
)
from quorate_client import Client
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.letters.enclosures import enclosures_for
from quorate_office.letters.wording import Wording
from quorate_office.meetings import door
from quorate_office.meetings.absence import TypedForm
from quorate_office.meetings.advance_codes import notice_for
from quorate_office.meetings.members import is_guest
from quorate_office.meetings.minutes import read_attendance

MembersArgument = Annotated[list[str], typer.Argument(metavar="MEMBER...", help=MEMBER_HELP)]


@with_settings
def check_in(
    settings: Settings, name: MeetingArgument, typed: MembersArgument, *, codes: CodesOption = None
) -> None:
    """Record that members have arrived.

    For the registrar. A member who arrives takes their proxy back. They vote from the next vote on.

    Example: quorate meeting check-in agm "Ada Lovelace" 1042
    """
    _set_attendance(settings, name, typed, codes, present=True)


@with_settings
def check_out(
    settings: Settings, name: MeetingArgument, typed: MembersArgument, *, codes: CodesOption = None
) -> None:
    """Record that members have left.

    For the registrar. The proxies that they hold do not count until they come back.

    Example: quorate meeting check-out agm "Ada Lovelace"
    """
    _set_attendance(settings, name, typed, codes, present=False)


def _set_attendance(
    settings: Settings, name: str, typed: list[str], codes: Path | None, *, present: bool
) -> None:
    with settings.client() as client:
        directory, members = find_members(client, codes, name, typed, guests=True)
        for member in members:
            movement = door.set_attendance(directory, name, member.number, present=present)
            for note in movement.notes:
                console.print_note(f"{movement.name}: {note}")
        verb = "checked in" if present else "checked out"
        lines = [f"{verb}: {member.display_name}" for member in members]
        fields: dict[str, object] = {"members": [member_json(member) for member in members]}
        _report(settings, client, name, fields, *lines)


@with_settings
def proxy(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    typed: MemberArgument,
    *,
    to: Annotated[
        str, name_option("--to", "MEMBER", "The member or guest who votes in their place.")
    ],
    guest: Annotated[
        bool, typer.Option("--guest", help="The holder is no member. --to is their full name.")
    ] = False,
    yes: Annotated[
        bool, typer.Option("--yes", help="With --guest: they are no member of a similar name.")
    ] = False,
    form: FormOption = False,
    instruct: InstructOption = None,
    replace: ReplaceOption = False,
    codes: CodesOption = None,
) -> None:
    """Record a member's proxy.

    For the registrar. It counts while its holder is present and the member is not. A guest checks
    in like a member, and gets their link from `quorate meeting link`.

    Example: quorate meeting proxy agm "Ada Lovelace" --to "Ben Okri"
    """
    with settings.client() as client:
        if form or instruct:
            directory, [member] = find_members(client, codes, name, [typed], guests=True)
            instructions = read_instructions(client.get_meeting(name), instruct or ())
            entered = TypedForm("", to, instructions, is_guest=guest, despite_look_alikes=yes)
            holder, given = enter_form(directory, name, member, entered, replace=replace)
        elif guest:
            directory, [member] = find_members(client, codes, name, [typed], guests=True)
            holder, given = door.give_proxy_to_guest(
                directory, name, member, to, despite_look_alikes=yes
            )
        else:
            directory, [member, holder] = find_members(
                client, codes, name, [typed, to], guests=True
            )
            given = door.give_proxy(directory, name, member, holder)
        if given.warning:
            console.warn(given.warning)
        fields = {
            "member": member_json(member),
            "holder": member_json(holder),
            "card": given.card,
            "guest": is_guest(holder),
        }
        who = f"the guest {holder.display_name}" if is_guest(holder) else holder.display_name
        _report(settings, client, name, fields, f"recorded: {who} represents {member.display_name}")


@with_settings
def revoke_proxy(
    settings: Settings, name: MeetingArgument, typed: MemberArgument, *, codes: CodesOption = None
) -> None:
    """End the proxy that a member has given.

    For the registrar. The holder keeps the ballot of a vote that is open.

    Example: quorate meeting revoke-proxy agm "Ada Lovelace"
    """
    with settings.client() as client:
        _, [member] = find_members(client, codes, name, [typed])
        door.revoke_proxy(client, name, member.number)
        line = f"revoked: the proxy of {member.display_name}"
        _report(settings, client, name, {"member": member_json(member)}, line)


def _report(
    settings: Settings, client: Client, name: str, fields: dict[str, object], *lines: str
) -> None:
    """Report a change, with the quorum after it."""
    meeting = client.get_meeting(name)
    document = {"meeting": name, "outcome": "DONE", **fields, **attendance_json(meeting)}
    console.print_result(document, *lines, attendance_line(meeting), as_json=settings.json)


@with_settings
def attendance(
    settings: Settings,
    name: MeetingArgument,
    *,
    everybody: Annotated[
        bool, typer.Option("--all", help="Also list the members who never came.")
    ] = False,
    codes: CodesOption = None,
) -> None:
    """List who is present, who is represented, and who has left.

    For the registrar.

    Example: quorate meeting attendance agm
    """
    folder = officer_folder(codes)
    member_list = code_list(codes)
    with settings.client() as client:
        meeting, attendees = read_attendance(client, folder, member_list, name, everybody=everybody)
    if meeting.is_attendance_deleted:  # or everybody would seem to have stayed away
        attendees = []
    elif not everybody:
        attendees = [attendee for attendee in attendees if attendee.took_part]
    if settings.json:
        entries = attendees_json(attendees)
        console.print_json({"meeting": name, **attendance_json(meeting), "members": entries})
        return

    rows = list[tuple[str, ...]]()
    for attendee, state in zip(attendees, states_of(attendees), strict=True):
        holder = attendee.holder.display_name if attendee.holder else ""
        rows.append((attendee.member.display_name, attendee.member.member_number, state, holder))
    if rows:
        console.print_table(("member", "number", "state", "proxy held by"), rows)
    console.print_line(attendance_line(meeting))


@with_settings
def link(
    settings: Settings,
    name: MeetingArgument,
    typed: MemberArgument,
    *,
    url: UrlOption = None,
    codes: CodesOption = None,
) -> None:
    """Print a member's personal link to the meeting, and to each election that is open in advance.

    For the registrar. Anybody who has the link can vote in the member's place. To send everybody
    theirs, use `quorate mail invite MEETING` or `quorate letters --election MEETING`.

    Example: quorate meeting link agm "Ada Lovelace"
    """
    with settings.client() as client:
        directory, [member] = find_members(client, codes, name, [typed], guests=True)
        meeting = client.get_meeting(name)
        letter = door.valid_letter(directory, meeting, member)
        if proxies := door.describe_proxies(directory, name, member.number):
            console.print_note(f"{member.display_name}: {proxies}")
        invitation = notice_for(directory, meeting, member, letter.name)
    mailing = organisation_of(codes, url).mailing(invitation)
    address = mailing.link(letter)
    enclosures = enclosures_for(mailing, Wording(SOURCE_LANGUAGE), letter)
    links = {enclosure.item.number: enclosure.link or None for enclosure in enclosures}
    document = {"meeting": name, "member": member_json(member), "link": address}
    lines = [f"item {number}: {link or 'not among its voters'}" for number, link in links.items()]
    console.print_result({**document, "item_links": links}, address, *lines, as_json=settings.json)
