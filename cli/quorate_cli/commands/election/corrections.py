"""Correcting an election: `admit`, `replace-code`, `dispute`, `notice` and `remark`."""

from typing import Annotated

import typer

from quorate_cli.commands.roll_member import (
    EmailOption,
    GroupOption,
    MemberNumberOption,
    ShareOption,
    changing_roll,
)
from quorate_cli.options.actions import (
    action_id,
    interrupt_hint,
    offer_correction_mail,
    require_done,
)
from quorate_cli.options.codes import CodesOption, load_codes
from quorate_cli.options.common import RequestIdOption, Settings, name_argument, with_settings
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.codes import print_other_ballots, print_other_codes, warn_of_kept_ballots
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import Rejected, rejected
from quorate_cli.output.roll import part_note
from quorate_client import ActionOutcome, NotFound
from quorate_counting.definition import LASTING_CODES
from quorate_office.elections import corrections
from quorate_office.mail.enclosing import invited_with
from quorate_office.roll import members
from quorate_office.roll.credentials import CODES_FILE, CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.announced import Electorate, Replaced
from quorate_office.roll.latecomers import second_ballots
from quorate_office.roll.voter_counts import list_scale
from quorate_office.votes.lookup import look_up

ElectionArgument = Annotated[str, name_argument("ELECTION", "The election's or meeting's name.")]
MemberArgument = Annotated[
    str, name_argument("NAME", "The member's name, login id, member number or e-mail address.")
]


@with_settings
def admit(  # noqa: PLR0913 - a new member has that many properties
    settings: Settings,
    election: ElectionArgument,
    name: MemberArgument,
    *,
    yes: YesOption = False,
    codes: CodesOption = None,
    new: Annotated[
        bool,
        typer.Option("--new", help="First put them on the member list, with the options below."),
    ] = False,
    email: EmailOption = None,
    group: GroupOption = None,
    weight: ShareOption = None,
    member_number: MemberNumberOption = None,
    namesake: Annotated[
        bool, typer.Option("--namesake", help="Confirm that a similar member is another person.")
    ] = False,
) -> None:
    """Let a forgotten member vote in an election that is under way.

    For the registrar, in an election that has `codes` or `latecomers`. The result states how many
    were added. Safe to repeat.

    Example: quorate election admit board "Ada Lovelace" --yes

    Example: quorate election admit board "Ben Bold" --new --email ben@example.org
    """
    has_details = any(value is not None for value in (email, group, weight, member_number))
    if not new and (namesake or has_details):
        raise typer.BadParameter("details need --new; `quorate roll edit` changes a member")
    code_list = load_codes(codes)
    with settings.client() as client:
        votes = members.read_weight(client, code_list, weight or "") if new else 1
        vote = look_up(client, election, meetings=True).with_siblings
        electorate = corrections.require_electorate(client, code_list, vote)
        new_member = None
        if new:
            login = name
            new_member = corrections.NewMember(
                email=email or "",
                group=group or "",
                weight=votes,
                member_number=member_number or "",
                namesake=namesake,
            )
        else:
            login = _find_member(electorate, name)
        if weight:
            scale = list_scale(Directory(client, code_list))
            console.print_note(part_note(votes, scale._replace(total=scale.total + votes)))
        if new or electorate.lacks_ballot(login):
            warn_of_kept_ballots(login, second_ballots(client, vote, login))
            confirm(f"Let {login} vote in {election}? This cannot be undone.", yes=yes)
            vote = look_up(client, vote.name, meetings=True)  # it may have ended meanwhile
        with changing_roll(settings):
            member, is_new = corrections.admit(client, code_list, vote, login, new=new_member)
        print_other_ballots(member.login_id, electorate.other_ballots(member.login_id))
    if is_new:
        outcome = "DONE"
        message = f"admitted: {member.display_name} can vote in {election}"
    else:
        outcome = "UNCHANGED"
        message = f"unchanged: {member.display_name} is among the voters of {election} already"
    document = {"election": election, "outcome": outcome, "voter": member.login_id}
    advice = _how_to_invite(settings, code_list, electorate.name, member.login_id)
    console.print_result(document, message, advice, as_json=settings.json)


def _find_member(electorate: Electorate, name: str) -> str:
    """Return a member's login id. The error for an unknown one points to --new."""
    try:
        return corrections.find_login(electorate, name)
    except NotFound as error:
        hint = "for somebody who is not on it yet, add --new --email ADDRESS"
        raise NotFound(f"{error}; {hint}") from None


def _how_to_invite(settings: Settings, codes: CodeList, election: str, login: str) -> str:
    """Return a sentence with the command that gets a member their code, by mail or on paper."""
    letter = codes.get(login)
    meeting = invited_with(codes.path.parent, election)
    if letter is not None and letter.email:
        flags = list(settings.flags())
        if str(codes.path) != CODES_FILE:
            flags += ["--codes", str(codes.path)]
        words = ["invite", *with_names(flags, election)]
        if meeting != election:  # its own invitation would go to everybody once more
            words = ["resend", *with_names(flags, meeting, login)]
        command = command_line("quorate", "mail", *words)
        return f"To send the invitation: {command}"
    options = [f"--election={meeting}", f"--only={login}", "--output", "late-letter"]
    command = command_line("quorate", "letters", str(codes.path), *settings.flags(), *options)
    return f"They have no e-mail address. To print a letter: {command}"


@with_settings
def replace_code(
    settings: Settings, election: ElectionArgument, name: MemberArgument, codes: CodesOption = None
) -> None:
    """Give a member a new code for one election or meeting. The old code stops working.

    For the registrar, if a code went to the wrong person. A lost one is just sent again, with
    `quorate mail resend`. The result states how many were replaced. A lasting code is replaced for
    all elections. `quorate code reissue` replaces every code of a member.

    Example: quorate election replace-code board "Ada Lovelace"
    """
    code_list = load_codes(codes)
    with settings.client() as client:
        vote = look_up(client, election, meetings=True).with_siblings
        electorate = corrections.require_electorate(client, code_list, vote)
        login = corrections.find_login(electorate, name)
        with interrupt_hint(settings.election_command("show", election)):
            new_code = corrections.replace_code(client, code_list, vote, login)
    print_other_codes(new_code)
    replaced = new_code.here.outcome
    if replaced is None:
        raise new_code.failure
    if replaced == Replaced.OWN_KEYS:
        raise rejected("KEYS_ARE_HERS")
    if replaced == Replaced.HAS_VOTED:
        dispute_arguments = with_names(settings.flags(), election, login)
        dispute_command = command_line("quorate", "election", "dispute", *dispute_arguments)
        problem = f"the code of {login} has voted, and that ballot stays"
        if electorate.kind == LASTING_CODES:
            problem += "; they have a new code for later elections"
        raise Rejected("HAS_CAST", f"{problem}. If they did not cast it: {dispute_command}")
    console.print_result(
        {"election": election, "outcome": "DONE", "voter": login},
        f"replaced: the code of {login} for {election}",
        _how_to_invite(settings, code_list, electorate.name, login),
        as_json=settings.json,
    )


@with_settings
def dispute(
    settings: Settings,
    election: Annotated[str, name_argument("ELECTION", "The election, or a meeting's vote.")],
    name: MemberArgument,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Record that a member disowns their ballot, or their mark for paper.

    For the registrar. No ballot is taken out of the count. The result states the disputes, and
    whether they could have changed the outcome. Safe to repeat.

    Example: quorate election dispute board "Ada Lovelace" --yes
    """
    code_list = load_codes(codes)
    with settings.client() as client:
        vote = look_up(client, election, as_officer=True, meetings=True)
        electorate = corrections.require_electorate(client, code_list, vote)
        login = corrections.find_login(electorate, name)
        is_marked = corrections.is_marked(client, vote.standing, login)
        disputed = "paper mark" if is_marked else "ballot"
        confirm(f"Record that {login} disputes their {disputed}? This cannot be undone.", yes=yes)
        with interrupt_hint(settings.election_command("show", election)):
            outcome = require_done(corrections.record_dispute(client, code_list, vote, login))
    effect = "stays" if is_marked else "still counts"
    console.print_result(
        {"election": election, "outcome": outcome, "voter": login},
        f"recorded: the {disputed} of {login} in {election} is disputed; it {effect}",
        as_json=settings.json,
    )


@with_settings
def notice(
    settings: Settings,
    election: Annotated[str, name_argument("ELECTION", "The election's name.")],
    text: Annotated[str, typer.Argument(metavar="TEXT", help="The notice, of up to 500 bytes.")],
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Put a signed notice on the ballot, such as the right spelling of a name.

    For the registrar, until voting ends. Voters see it above the questions, and the result repeats
    it. It cannot be changed or removed. After the result, see `quorate election remark`.

    Example: quorate election notice board "Ben Bold's name is spelt Ben Boldt." --yes
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        vote = look_up(client, election)
        confirm(f"Put this notice on the ballot of {election}? It cannot be removed.", yes=yes)
        with interrupt_hint(settings.election_command("show", election)):
            result = corrections.post_notice(client, vote, text, action_id=repeated_id)
    if result.outcome == ActionOutcome.ELECTION_CLOSED and not result.refused_because:
        raise rejected("ELECTION_CLOSED", "to add to its result, see `quorate election remark`")
    outcome = require_done(result)
    document = {"election": election, "outcome": outcome}
    console.print_result(document, f"posted: the notice on {election}", as_json=settings.json)
    offer_correction_mail(settings, election)


@with_settings
def remark(
    settings: Settings,
    election: Annotated[str, name_argument("ELECTION", "The election, or a meeting's vote.")],
    text: Annotated[str, typer.Argument(metavar="TEXT", help="The remark, of up to 500 bytes.")],
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Add a signed remark to a result, such as that a winner has declined.

    For the registrar, once the result is published. That of a secret ballot must be confirmed. The
    result and its certificate show the remark with its time and the officer's name. The count stays
    as it is. The remark cannot be changed or removed. Safe to repeat.

    Example: quorate election remark board "Ben Bold has declined the seat." --yes
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        vote = look_up(client, election)
        confirm(f"Add this remark to the result of {election}? It cannot be removed.", yes=yes)
        with interrupt_hint(settings.election_command("show", election)):
            outcome = require_done(
                corrections.add_remark(client, vote, text, action_id=repeated_id)
            )
    mail_arguments = with_names(settings.flags(), vote.whole)
    mail_command = command_line("quorate", "mail", "results", *mail_arguments)
    console.print_result(
        {"election": election, "outcome": outcome},
        f"added: the remark on the result of {election}",
        f"To tell the members: {mail_command}",
        as_json=settings.json,
    )
