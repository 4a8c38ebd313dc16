"""The command `quorate meeting withdraw`."""

from typing import Annotated

from quorate_cli.options.common import Settings, name_argument, name_option, with_settings
from quorate_cli.options.meeting import CodesOption, MeetingArgument, VoteArgument, officer_folder
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.options.untold import warn_of_untold_changes
from quorate_cli.output import console
from quorate_office.meetings import withdrawals
from quorate_office.meetings.rewording import count_instructions
from quorate_office.meetings.votes import find_vote


@with_settings
def withdraw(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    candidate: Annotated[str, name_argument("CANDIDATE", "The candidate's name on the ballot.")],
    *,
    question_id: Annotated[
        str | None, name_option("--question", "ID", "The question's id, if they stand in several.")
    ] = None,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Take a candidate who has withdrawn off the ballot of a vote that has not opened.

    For the registrar. The minutes record it. Absent members' instructions for the vote no longer
    count. If there are any, it asks, or needs --yes.

    Example: quorate meeting withdraw agm 3 "Ben Okri"
    """
    folder = officer_folder(codes)
    with settings.client() as client:
        meeting = client.get_meeting(name)
        vote = find_vote(meeting, which)
        candidacy = withdrawals.find_candidacy(vote, candidate, question_id)
        if count := count_instructions(folder, meeting, vote):
            console.warn(f"{vote.name}: this ends the instructions of absent members ({count})")
            confirm(f"Withdraw {candidacy.name} anyway?", yes=yes)
        withdrawals.withdraw(client, folder, meeting, vote, candidacy)
        warn_of_untold_changes(client, codes, name)
    document = {
        "meeting": name,
        "vote": vote.name,
        "outcome": "DONE",
        "question": candidacy.question.id,
        "candidate": candidacy.name,
    }
    line = f"withdrawn: {candidacy.name} from {vote.name}, {vote.draft.title}"
    console.print_result(document, line, as_json=settings.json)
