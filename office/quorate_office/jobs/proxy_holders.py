"""The background job that mails holders when they get or lose a proxy.

The store has the proxies that each holder knows of. A mail is due while the cluster has others, so
it does not matter where a proxy was given or why it ended. A holder who is checked in gets none,
since their phone lists their proxies.
"""

import json
import time
from collections import defaultdict
from collections.abc import Callable, Collection
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, Meeting, NotFound
from quorate_counting.publishing.sentences import Translate, join_names
from quorate_office.jobs.proxies import MAILS_PER_TURN, MAX_ATTEMPTS, RETRY_S
from quorate_office.jobs.proxy_mail import ProxyMail, can_send_now
from quorate_office.mail import Mailer
from quorate_office.meetings.members import MeetingMembers
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.former_names import meeting_row
from quorate_office.store.database import Store

POLL_S = 10
_FORGOTTEN_AFTER_S = 24 * 3600
"""A meeting whose start is longer ago is over, although nobody has ended it."""


class _Told(NamedTuple):
    """The members whose proxies a holder knows of, and the failed attempts to tell them more."""

    members: frozenset[int] = frozenset()
    failures: int = 0
    retry_at: float = 0


def tell_holders(folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]) -> None:
    """Send the mails that are due. One desk at a time calls this."""
    sender = mailer()
    if not sender.organisation.mail.is_set_up:
        return
    with connect() as client:
        for summary in unended_meetings(client):
            with suppress(NotFound):
                meeting = client.get_meeting(summary.name, numbers=True)
                if not _is_long_past(meeting):
                    _tell_holders_of(client, folder, sender, meeting)


def _is_long_past(meeting: Meeting) -> bool:
    start_s = max(meeting.began_us, meeting.terms.starts_us) / 1e6
    return 0 < start_s < time.time() - _FORGOTTEN_AFTER_S


def _tell_holders_of(client: Client, folder: Path, mailer: Mailer, meeting: Meeting) -> None:
    held = defaultdict[int, frozenset[int]](frozenset)
    for proxy in meeting.proxies:
        held[proxy.holder] |= {proxy.member}
    told = defaultdict(_Told, _read_told(folder, meeting))
    due = [
        number
        for number in sorted(held.keys() | told.keys())
        if held[number] != told[number].members and told[number].retry_at <= time.time()
    ]
    if not due:
        return

    directory = Directory(client, open_codes(mailer.codes, background=True))
    members = MeetingMembers(directory, meeting.terms)
    holders = [holder for holder in map(members.get, due) if holder and holder.email]
    for holder in holders[:MAILS_PER_TURN]:
        before = told[holder.number]
        after = _Told(held[holder.number])
        if holder.number not in meeting.present:
            if not can_send_now(folder, mailer):
                return
            try:
                _send(ProxyMail(directory, mailer, meeting, holder), members, before, after)
            except LocalError:  # the reply may quote the address, so it is not logged
                failures = before.failures + 1
                if failures <= MAX_ATTEMPTS:
                    after = _Told(before.members, failures, time.time() + RETRY_S * failures)
        _save_told(client, folder, meeting, holder, after)


def _send(mail: ProxyMail, members: MeetingMembers, before: _Told, after: _Told) -> None:
    names = members.names(before.members | after.members)
    lost = [names[number] for number in before.members - after.members if number in names]
    held = [names[number] for number in after.members if number in names]
    paragraphs = _describe_proxies(held, lost, mail.gettext)
    mail.send(mail.gettext("Proxies that you hold: %(title)s"), paragraphs)


def _describe_proxies(
    held: Collection[str], lost: Collection[str], gettext: Translate
) -> list[str]:
    sentences = list[str]()
    if lost:
        names = join_names(sorted(lost), gettext)
        sentences.append(gettext("You no longer vote for %(names)s.") % {"names": names})
    if not held:
        return [*sentences, gettext("You hold no proxy now.")]
    names = join_names(sorted(held), gettext)
    return [
        *sentences,
        gettext("At this meeting, you vote by proxy for %(names)s.") % {"names": names},
        gettext("A proxy counts only while you are checked in."),
        gettext("If you cannot come, tell the election officers."),
    ]


def _read_told(folder: Path, meeting: Meeting) -> dict[int, _Told]:
    sql = """SELECT holder, members, failures, retry_at
        FROM meetings JOIN holder_mails ON meeting = id WHERE meeting_id = ?"""
    with Store(folder, create=False) as store:
        rows = store.query(sql, (meeting.terms.meeting_id,))
    return {
        holder: _Told(frozenset(json.loads(members)), failures, retry_at)
        for holder, members, failures, retry_at in rows
    }


def _save_told(client: Client, folder: Path, meeting: Meeting, holder: Member, told: _Told) -> None:
    cluster = client.get_roll_head().cluster
    members = json.dumps(sorted(told.members))
    with Store(folder) as store, store.transaction():
        key = meeting_row(store, cluster, meeting)
        row = (key, holder.number, holder.login_id, members, told.failures, told.retry_at)
        store.query("REPLACE INTO holder_mails VALUES (?, ?, ?, ?, ?, ?)", row)
