"""The ballot that a browser has cast last, which its receipt cookie names."""

import re

from quorate_client.files.ballot_file import SavedBallot
from quorate_proto.v1.election_pb2 import MyElection
from quorate_web.server import messages
from quorate_web.server.request import RequestContext
from quorate_web.server.session import RECEIPT_COOKIE

_BALLOT_ID = re.compile(r"[0-9a-f]{32,128}")


def is_ballot_id(text: str) -> bool:
    """Return whether a text is a ballot's number in hexadecimal."""
    return _BALLOT_ID.fullmatch(text) is not None and len(text) % 2 == 0


def last_ballot(ctx: RequestContext) -> SavedBallot | None:
    """Return the ballot in the cookie, or None if there is none or another voter is logged in."""
    match ctx.cookies.get_personal(ctx.request.cookies, RECEIPT_COOKIE):
        case [str(election), str(ballot_id), str(voter)] if is_ballot_id(ballot_id):
            if ctx.session is not None and ctx.session.voter != voter:
                return None
            return SavedBallot(election, voter, bytes.fromhex(ballot_id))
        case _:
            return None


def advice_on_ballot(ctx: RequestContext, mine: MyElection) -> messages.MessageTexts:
    """Return what to say about the voter's online ballot, unless this browser has cast it."""
    if not mine.voted or mine.on_paper:
        return ()
    contact = ctx.site.settings.contact
    if mine.election.sealed:  # only the booth knows whether the browser has that ballot
        return (messages.if_not_you(contact),)
    return () if has_voted_here(ctx, mine) else messages.cast_elsewhere(contact)


def has_voted_here(ctx: RequestContext, mine: MyElection) -> bool:
    """Return whether this browser cast its last ballot in this election, or in its set."""
    ballot = last_ballot(ctx)
    names = {listed.election.name for listed in (mine, *mine.set_ballots)}
    return ballot is not None and ballot.election in names
