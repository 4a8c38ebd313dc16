"""The options with which `quorate meeting proxy` takes a member's form."""

from typing import Annotated

import typer

from quorate_client import LocalError
from quorate_office.meetings import absence
from quorate_office.meetings.door import GivenProxy
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import settle
from quorate_office.roll.directory import Directory, Member

FormOption = Annotated[
    bool, typer.Option("--form", help="The member has sent a form. They get one mail about it.")
]
InstructOption = Annotated[
    list[str] | None,
    typer.Option(
        "--instruct",
        metavar="VOTE=ANSWER",
        help="An instruction on the member's form, such as 2=No. Implies --form. Repeatable.",
    ),
]
ReplaceOption = Annotated[
    bool, typer.Option("--replace", help="With a form: it replaces the member's earlier one.")
]


def enter_form(
    directory: Directory, name: str, member: Member, form: absence.TypedForm, *, replace: bool
) -> tuple[Member, GivenProxy]:
    """Accept a member's form, and return its holder and its proxy. Raises LocalError."""
    client = directory.client
    if not form.holder.strip():
        raise LocalError("name the holder with --to")
    meeting, requests = settle(client, directory.store.folder, name)
    earlier = requests.get(member.number)
    if earlier and (replace or not earlier.stands):
        form = form._replace(seen=str(earlier.at_us))
    try:
        given = absence.type_in(directory, name, member, form)
    except absence.StaleFormError:
        problem = f"{member.display_name} has sent another form; add --replace if this one is newer"
        raise LocalError(problem) from None

    members = MeetingMembers(directory, meeting.terms, guests=True)
    for proxy in client.get_meeting(name, numbers=True).proxies:
        if proxy.member == member.number and (holder := members.get(proxy.holder)):
            return holder, given or GivenProxy(proxy.card, None)
    raise LocalError("the proxy has just been ended; enter the form again")
