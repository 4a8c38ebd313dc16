"""Remembers who has a printed letter, so that nobody counts as invited without one.

The members' roll numbers are kept in the table of the organisation's words, `mail_words`, under
kinds that no mail has: `printed-0`, `printed-50000` and so on. So they are shared, backed up and
forgotten with the election's mail, and an earlier release passes over them. All letters about a
meeting are also in its `Mailings`. An election's cancellations are under `cancelled-0` and so on.
"""

import json
from collections.abc import Collection
from functools import partial
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple

from quorate_common.recent import Recent
from quorate_office.letters.recipients import printed_numbers
from quorate_office.mail.annulment_mail import CANCELLATION_LETTERS
from quorate_office.mail.enclosing import EnclosedIds, log_enclosures
from quorate_office.mail.mailings import Mailings
from quorate_office.mail.meeting_mail import MeetingMail
from quorate_office.mail.packs import Packs
from quorate_office.mail.queue import Batch, Kind, State
from quorate_office.roll.code_log import Channel, log_sent_ids
from quorate_office.roll.directory import members_version
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.store.schema.mail import CATEGORY_OF
from quorate_office.votes.vote import Vote

_NUMBERS_PER_ROW = 50_000  # in a shared store, a row must fit into one record of the cluster
_UNREACHED = """SELECT number FROM (
        SELECT m.* FROM mail_deliveries d CROSS JOIN members m ON m.login = d.voter
        WHERE batch = ? AND category IN (?, ?) AND +email = address
        UNION ALL SELECT m.* FROM json_each(?) CROSS JOIN members m ON number = value
        WHERE +email = ''
    ) WHERE voter IS NOT NULL"""
"""The roll numbers of a batch's members in two categories, whose address has not changed since.

The list has the packed ones without an address.
"""
_CAN_SIGN_IN = """SELECT number FROM json_each(?) CROSS JOIN members m ON number = value
    CROSS JOIN member_accounts a ON a.login = m.login WHERE +account_key != ''"""
_recent_unreached = Recent[frozenset[int]](16)


class Printed(NamedTuple):
    """Letters for an election or a meeting, by login id. `identity` is as in `identity_of`.

    `code_ids` and `enclosed` have those of their codes, for `roll.code_log`.
    """

    election: str
    identity: str
    logins: Collection[str]
    kind: Kind = Kind.INVITATION
    meeting: MeetingMail | None = None
    code_ids: Collection[bytes] = ()
    enclosed: EnclosedIds = MappingProxyType({})

    def save(self, folder: Path, channel: Channel = Channel.PRINTED) -> None:
        """Add them to those that were printed before. Raises LocalError.

        The `channel` of a table for a mail merge is EXPORTED.
        """
        with Store(folder, create=True) as store:
            retrying(partial(self._save, store, channel))

    def _save(self, store: Store, channel: Channel) -> None:
        with store.transaction() as database:
            log_sent_ids(store, self.election, channel, self.code_ids)
            log_enclosures(store, self.election, self.enclosed)
            sql = "SELECT number FROM json_each(?) CROSS JOIN members ON login = value"
            rows = store.query(sql, (json.dumps(list(self.logins)),))
            new_numbers = {number for (number,) in rows}
            if self.meeting:
                self.meeting.keep_edition(store)
                mailings = self.meeting.mailings(store)
                mailings.add_letters(self.kind, self.meeting.digest, new_numbers)
            if self.meeting and self.kind != Kind.INVITATION:
                return
            prefix = CANCELLATION_LETTERS if self.kind == Kind.CANCELLATION else "printed"
            earlier = printed_numbers(store, self.election, self.identity, prefix)
            numbers = sorted(new_numbers | earlier)
            for start in range(0, len(numbers), _NUMBERS_PER_ROW):
                text = " ".join(map(str, numbers[start : start + _NUMBERS_PER_ROW]))
                row = (self.election, f"{prefix}-{start}", self.identity, text)
                database.execute("REPLACE INTO mail_words VALUES (?, ?, ?, ?)", row)


def count_letters(
    folder: Path, election: Vote, invitation: Batch | None, *, signs_in: bool
) -> tuple[int, int]:
    """Return how many members have a letter, and how many whom the invitation missed lack one.

    With `signs_in`, a member who has an account needs none. Raises LocalError.
    """
    with Store(folder, create=False) as store:
        printed = printed_numbers(store, election.name, election.identity.hex())
        due = _unreached(store, invitation) - printed if invitation else frozenset[int]()
        if signs_in:
            rows = store.query(_CAN_SIGN_IN, (json.dumps(list(due)),))
            due -= {number for (number,) in rows}
    return len(printed), len(due)


def count_due_letters(folder: Path, meeting: Vote, batch: Batch) -> int:
    """Return how many members a meeting's later mail has missed, and no letter has told.

    Raises LocalError.
    """
    with Store(folder, create=False) as store:
        printed = Mailings(store, meeting.name, meeting.identity).printed(Kind(batch.kind))
        return len(_unreached(store, batch) - printed)


def _unreached(store: Store, batch: Batch) -> frozenset[int]:
    """Keep the numbers until the mail or the members change, since many pages ask for them."""
    with store.reading():
        mails = store.query("SELECT * FROM mail_counts WHERE batch = ?", (batch.id,))
        key = (members_version(store), batch.created, tuple(mails))
        return _recent_unreached.get(key, lambda: _find_unreached(store, batch))


def _find_unreached(store: Store, batch: Batch) -> frozenset[int]:
    categories = (CATEGORY_OF[State.NO_ADDRESS], CATEGORY_OF[State.REFUSED])
    packed = json.dumps(list(Packs(store).numbers(batch.id, State.NO_ADDRESS)))
    rows = store.query(_UNREACHED, (batch.id, *categories, packed))
    return frozenset(number for (number,) in rows)
