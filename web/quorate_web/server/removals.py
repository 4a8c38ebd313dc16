"""Finds what to tell a visitor who came for an election or a meeting that officers have removed."""

from contextlib import suppress

from quorate_client import QuorateError
from quorate_proto.v1.election_pb2 import Removal
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.i18n import lazy
from quorate_web.server.messages import MessageTexts, annulled


async def find_removal(
    client: ClusterClient, name: str, *, login: bytes = b"", code_lookup: bytes = b""
) -> Removal | None:
    """Return the removal that this visitor may read. If no node answers, there is none."""
    if name or code_lookup:
        with suppress(QuorateError):
            return await client.get_removal(name, by=login or None, code_lookup=code_lookup)
    return None


def describe_removal(removal: Removal) -> MessageTexts:
    """Return the message for an annulled election or a cancelled meeting."""
    if removal.is_meeting:
        cancelled = lazy("The meeting “%(title)s” does not take place.", title=removal.title)
        return lazy("This meeting is cancelled"), cancelled
    title, *reason = annulled(removal.annulled_because)
    no_vote = lazy(
        "There is no vote in “%(title)s”. If it is held again, you will get a new invitation.",
        title=removal.title,
    )
    return title, *reason, no_vote
