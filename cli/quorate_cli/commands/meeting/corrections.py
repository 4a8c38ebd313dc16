"""The commands `replace-code`, `dispute` and `disclose` of a meeting."""

from typing import Annotated

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    MemberArgument,
    VoteArgument,
    find_members,
    flags_with_codes,
    vote_name,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.codes import print_other_codes
from quorate_cli.output.meetings import member_json
from quorate_office.meetings import codes as meeting_codes
from quorate_office.meetings.door import describe_proxies
from quorate_office.meetings.members import is_guest
from quorate_office.meetings.refusals import require
from quorate_office.meetings.votes import opened_vote


@with_settings
def replace_code(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    typed: MemberArgument,
    *,
    email: Annotated[
        str | None, typer.Option("--email", metavar="ADDRESS", help="Their corrected address.")
    ] = None,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Give a member a new code, if theirs went to the wrong person.

    For the registrar. The old code stops working. The proxies that they hold move to the new one.

    Example: quorate meeting replace-code agm "Ada Lovelace" --email ada@example.org
    """
    with settings.client() as client:
        directory, [member] = find_members(client, codes, name, [typed], guests=True)
        if email and is_guest(member):
            raise typer.BadParameter("a guest has no e-mail address here; leave out --email")
        if proxies := describe_proxies(directory, name, member.number):
            console.print_note(f"{member.display_name}: {proxies}")
        confirm(f"Replace the code of {member.display_name}?", yes=yes)
        meeting = client.get_meeting(name)
        new_code = meeting_codes.replace_code(directory, meeting, member, email=email or "")
    print_other_codes(new_code)
    if new_code.here.outcome is None:
        raise new_code.failure
    flags = flags_with_codes(settings, codes)
    if is_guest(member):
        words = ["meeting", "link", *console.with_names(flags, name, member.display_name)]
    else:
        words = ["mail", "invite", *console.with_names(flags, name)]
    invite = console.command_line("quorate", *words)
    console.print_result(
        {"meeting": name, "outcome": "DONE", "member": member_json(member)},
        f"replaced: the code of {member.display_name}",
        f"Send them the new one: {invite}",
        as_json=settings.json,
    )


@with_settings
def dispute(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    typed: MemberArgument,
    *,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Record that somebody else has voted with a member's code.

    For the registrar. The ballots still count, also those that it cast as a proxy. The result and
    the minutes say how many are disputed.

    Example: quorate meeting dispute agm 2 "Ada Lovelace"
    """
    with settings.client() as client:
        _, [member] = find_members(client, codes, name, [typed], guests=True)
        meeting = client.get_meeting(name)
        vote = opened_vote(meeting, vote_name(client, name, which))
        confirm(f"Record the dispute of {member.display_name}? This cannot be undone.", yes=yes)
        ballots = meeting_codes.dispute(client, meeting, vote, member)
    document = {"meeting": name, "vote": vote.name, "outcome": "DONE", "disputed": ballots}
    console.print_result(
        document | {"member": member_json(member)},
        f"ballots that {member.display_name} disputes in {vote.draft.title}: {ballots}",
        as_json=settings.json,
    )


@with_settings
def disclose(settings: Settings, name: MeetingArgument, *, yes: YesOption = False) -> None:
    """Make a meeting that is for members only public, with its votes.

    For the registrar.

    Example: quorate meeting disclose agm
    """
    with settings.client() as client:
        is_new = client.get_meeting(name).members_only
        if is_new:
            confirm(f"Let everybody read {name} and its results? This cannot be undone.", yes=yes)
            require(client.disclose(name))
    document = {"meeting": name, "outcome": "DONE" if is_new else "UNCHANGED"}
    console.print_result(document, f"public: {name}", as_json=settings.json)
