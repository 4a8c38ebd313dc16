"""Queues the mails that tell a member of a change to their seat on a board or a committee.

Each change gets a batch of its own. So a later change cannot replace a mail that still waits.
"""

import json
import secrets
import time
from collections.abc import Iterable
from typing import NamedTuple

from quorate_office.mail.deliveries import SingleKind
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.singles import Single, post
from quorate_office.store.database import Store

MAIL_PREFIX = "committees:"
"""It begins the names of these batches, which belong to no election."""
_ID_BYTES = 8


class Notice(NamedTuple):
    """A mail to one member. It goes to `address`, even if the member list has another by then."""

    login_id: str
    display_name: str
    address: str
    committee: str


class News(NamedTuple):
    """What a mail tells. As JSON, it is the mail's key."""

    committee: str
    at_s: int


def post_notices(store: Store, kind: SingleKind, notices: Iterable[Notice]) -> None:
    """Queue the mails about one change, in the caller's transaction. Raises LocalError."""
    mails = list[Single]()
    for notice in notices:
        key = json.dumps(News(notice.committee, int(time.time())))
        mails.append(Single(notice.login_id, notice.display_name, notice.address, key))
    post(MailQueue(store), MAIL_PREFIX + secrets.token_hex(_ID_BYTES), kind, mails)
