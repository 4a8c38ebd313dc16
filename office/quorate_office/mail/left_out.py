"""The mails to the directors whom a decision leaves out. They never get a code.

Each is queued together with the voters' invitation, result or cancellation. So it goes out no
matter which desk or command begins that batch. `jobs.left_out` writes them.
"""

from quorate_office.mail.audience import Audience
from quorate_office.mail.deliveries import Kind
from quorate_office.mail.singles import Single
from quorate_office.roll.directory import Directory
from quorate_office.roll.left_out import read_left_out

_SHARED_KINDS = frozenset({Kind.INVITATION, Kind.RESULTS, Kind.CANCELLATION})


def mails_to_left_out(directory: Directory, audience: Audience, kind: Kind) -> list[Single]:
    """Return the mails that go with a new batch. Raises QuorateError."""
    if kind not in _SHARED_KINDS or audience.election.decision is None:
        return []
    electorate_id = directory.client.get_election(audience.election.name).electorate
    logins = read_left_out(directory.store, electorate_id)
    # The code list still has a member who has left the member list.
    letters = directory.codes.get_all(logins).values()
    key = f"{kind} {audience.occasion(kind)}"
    return [Single(letter.name, letter.display_name, letter.email, key) for letter in letters]


def kind_of(key: str) -> Kind:
    """Return the kind of the batch that a mail stands for."""
    kind, _, _ = key.partition(" ")
    return Kind(kind)
