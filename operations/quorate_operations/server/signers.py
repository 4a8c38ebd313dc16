"""The secret ballots and meetings that depend on the present CA, and on certain nodes' keys."""

from quorate_client import Client, MeetingState
from quorate_office.meetings.meeting_key import charter_of
from quorate_operations.pki.inventory import unfinished_sealed_elections


def unfinished_signers(client: Client) -> dict[str, dict[str, bytes]]:
    """Return the public receipt keys that each one names, by its description and their nodes."""
    found = {
        f"the secret ballot {each.title!r}": each.nodes
        for each in unfinished_sealed_elections(client)
    }
    for meeting in client.list_meetings():
        if meeting.state != MeetingState.ENDED:
            terms = client.get_meeting(meeting.name).terms
            if terms.charter:
                found[f"the meeting {meeting.title!r}"] = charter_of(terms).nodes
    return {what: {node.name: node.key for node in nodes} for what, nodes in found.items()}
