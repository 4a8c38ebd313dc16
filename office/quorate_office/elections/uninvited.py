"""Counts the members whom a running election still has to invite.

The election's page shows them first, and an officer who ends the voting early is warned of them.

Rule 1. Nobody is left to invite once all have voted. A meeting's vote and a set's part have no
        invitations of their own.
Rule 2. A member who can sign in needs no invitation.
Rule 3. Where the invitations cannot be counted, as with lasting codes, the members are those whom
        the invitation mail is known to have missed, and who have no letter.
"""

from pathlib import Path

from quorate_client import Client, LocalError
from quorate_office.mail.identity import batches_about
from quorate_office.mail.printed import count_letters
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.organisation.settings import Organisation
from quorate_office.results.invitations import count_invitations, count_uninvited_among
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.votes.vote import Vote

_CANNOT_SIGN_IN = """SELECT login FROM codes c WHERE email = '' AND NOT EXISTS (
    SELECT 1 FROM member_accounts a WHERE a.login = c.login AND +account_key != '')"""


def count_uninvited(client: Client, folder: Path, vote: Vote) -> int:
    """Return how many members have neither mail nor letter. Look the vote up as an officer.

    It is 0 in a folder without a usable store, which knows of nobody.
    """
    has_own_invitations = not vote.meeting and not vote.is_part
    if not has_own_invitations or not _has_ballots_left(vote):
        return 0
    if not (folder / STORE_FILE).exists():
        return 0
    try:
        signs_in = bool(Organisation.load(folder).sign_in)
        with Store(folder, create=False) as store:
            uninvited = _count_in_log(client, store, vote, signs_in=signs_in)
            return _count_missed(store, vote, signs_in=signs_in) if uninvited is None else uninvited
    except LocalError:  # other pages and commands report a damaged store
        return 0


def _has_ballots_left(vote: Vote) -> bool:
    return any(part.turnout.voted < part.turnout.eligible for part in vote.running)


def _count_in_log(client: Client, store: Store, vote: Vote, *, signs_in: bool) -> int | None:
    invitations = count_invitations(client, store, vote, vote.standing)
    if invitations is None:
        return None
    if not signs_in or not invitations.neither:
        return invitations.neither
    logins = [login for (login,) in store.query(_CANNOT_SIGN_IN)]
    return count_uninvited_among(client, store, vote, logins)


def _count_missed(store: Store, vote: Vote, *, signs_in: bool) -> int:
    """Apply rule 3."""
    same_name = MailQueue(store).batches(vote.name)
    batches = batches_about(same_name, vote.identity.hex(), is_annulled=False)
    invitations = [batch for batch in batches if batch.kind == Kind.INVITATION]
    if not invitations:
        return 0
    _, missed = count_letters(store.folder, vote, invitations[-1], signs_in=signs_in)
    return missed
