"""The secret ballots and meetings that depend on the present CA, and on certain nodes' keys."""

from quorate_client import Client, MeetingState
from quorate_office.meetings.meeting_key import charter_of
from quorate_office.sealed.unfinished import unfinished_sealed_elections


def unfinished_signers(client: Client) -> dict[str, dict[str, bytes]]:
    """Return the signers of each unfinished secret ballot and meeting, by its description.

    The signers are the nodes' public receipt keys, by node name.
    """
    signers = {}
    for definition in unfinished_sealed_elections(client):
        description = f"the secret ballot {definition.title!r}"
        signers[description] = {node.name: node.key for node in definition.nodes}
    for meeting in client.list_meetings():
        if meeting.state == MeetingState.ENDED:
            continue
        terms = client.get_meeting(meeting.name).terms
        if terms.charter:
            description = f"the meeting {meeting.title!r}"
            signers[description] = {node.name: node.key for node in charter_of(terms).nodes}
    return signers
