"""Plans a call's mail in the mail queue, which then sends it like any other.

A call has two batches. Its INVITATION goes to each member who may nominate, and later tells them
of its `Ending`. Its NOTICE has one delivery for each member with news. A delivery's `code_hash`
lists the ids of the facts that it tells, and it is sent again when there is a new one. So mail
follows from the store, and a crash loses none.
"""

import time
from collections.abc import Callable, Iterable, Mapping, Sequence

from quorate_common.address import is_local_url
from quorate_office.mail.planning import first_state
from quorate_office.mail.queue import Delivery, Kind, MailQueue, State, new_token
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.notices import Ending, News, address_of
from quorate_office.nominations.records import Call, short_digest
from quorate_office.roll.directory import Member

_PUBLIC_LINK = "public"
"""It counts as news, so that a link that worked only on the officer's computer is replaced."""
_CHANGED = "changed"
"""It marks the invitation of a member who was sent an earlier version of the call."""
_CLOSED = "closed"
_UNSENT = frozenset({State.WAITING, State.DEFERRED})


def batch_of(queue: MailQueue, call: Call, kind: Kind) -> int | None:
    """Return the id of one of a call's batches, if it has begun."""
    batches = [batch.id for batch in queue.batches(call.mail_name) if batch.kind == kind]
    return batches[-1] if batches else None


def stored_deliveries(queue: MailQueue, call: Call, kind: Kind) -> dict[str, Delivery]:
    """Return one batch's deliveries, by login id."""
    batch = batch_of(queue, call, kind)
    deliveries = [] if batch is None else queue.deliveries(batch)
    return {delivery.voter: delivery for delivery in deliveries}


def plan_invitations(live: LiveCall, portal: str, stored: Mapping[str, Delivery]) -> list[Delivery]:
    """Return the deliveries of the call itself, or once it is closed those of its ending."""
    planned = {
        login: old._replace(state=State.OUTDATED) if old.state in _UNSENT else old
        for login, old in stored.items()
    }
    if live.is_open:
        for member in live.entitled():
            old = stored.get(member.login_id)
            facts = _call_facts(live, member, old)
            planned[member.login_id] = _delivery(member, portal, old, facts)
        return list(planned.values())

    ending = Ending(live)
    readers = ending.readers()
    if ending.is_early:
        members = live.directory.search().members
        readers += [member for member in members if member.login_id in stored]
    for member in readers:
        old = stored.get(member.login_id)
        planned[member.login_id] = _delivery(
            member, portal, old, _ending_facts(live, ending, member)
        )
    return list(planned.values())


def _ending_facts(live: LiveCall, ending: Ending, member: Member) -> set[str]:
    """Return the ids of what a member must hear once nominations are over."""
    facts = {short_digest(office.text, office.elected) for office in ending.declarations(member)}
    if ending.is_early:
        facts.add(short_digest(_CLOSED, live.call.deadline_us))
    return facts


def has_ending(delivery: Delivery, live: LiveCall, ending: Ending, member: Member) -> bool:
    """Return whether a call is over, and a delivery was planned for what its member must hear."""
    facts = _ending_facts(live, ending, member)
    return not live.is_open and bool(facts) and facts <= set(delivery.code_hash.split())


def _call_facts(live: LiveCall, member: Member, old: Delivery | None) -> set[str]:
    """Return the ids of what the call tells a member: its terms, and each of their offices."""
    facts = {short_digest(live.call.deadline_us, live.call.seconders)}
    facts.update(str(office) for office in live.offices_of(member))
    if old is not None:
        is_outdated = old.state == State.SENT and not facts <= set(old.code_hash.split())
        if is_outdated or tells_of_change(old):
            facts.add(_CHANGED)
    return facts


def has_call(delivery: Delivery, live: LiveCall, member: Member) -> bool:
    """Return whether an invitation was planned for the call as it stands, and that is open."""
    may_nominate = live.is_open and bool(live.offices_of(member))
    return may_nominate and _call_facts(live, member, None) <= set(delivery.code_hash.split())


def has_news(delivery: Delivery, news: Sequence[News]) -> bool:
    """Return whether a member has news, and all of it was planned for this mail."""
    return bool(news) and {piece.id for piece in news} <= set(delivery.code_hash.split())


def tells_of_change(delivery: Delivery) -> bool:
    """Return whether an invitation replaces one with other terms or fewer offices."""
    return _CHANGED in delivery.code_hash.split()


def plan_news(
    live: LiveCall, portal: str, news: Mapping[str, Sequence[News]], stored: Mapping[str, Delivery]
) -> list[Delivery]:
    """Return the deliveries of the members' news."""
    planned = list[Delivery]()
    for login, pieces in news.items():
        if member := live.directory.get(login):
            facts = [piece.id for piece in pieces]
            planned.append(_delivery(member, portal, stored.get(login), facts))
    return planned


def _delivery(member: Member, portal: str, old: Delivery | None, facts: Iterable[str]) -> Delivery:
    """Return a member's delivery. A new address has a new link, and so gets the mail again."""
    address = address_of(member)
    known = set(old.code_hash.split()) if old else set[str]()
    due = set(facts)
    if _PUBLIC_LINK in known or not is_local_url(portal):
        due.add(_PUBLIC_LINK)
    told = " ".join(sorted(due))
    if old is not None and old.address == address and due <= known and old.state != State.OUTDATED:
        return old._replace(code_hash=told)
    state, _ = first_state(address)
    return Delivery(member.login_id, member.display_name, address, told, new_token(), state)


def save_plan(
    queue: MailQueue,
    call: Call,
    kind: Kind,
    deliveries: Sequence[Delivery],
    make_room: Callable[[int], None] = lambda _: None,
) -> None:
    """Store one batch's deliveries. `make_room` is as in `MailQueue.save`."""
    queue.save(
        batch_of(queue, call, kind),
        deliveries,
        election=call.mail_name,
        kind=kind,
        identity=call.mail_name,
        now=time.time(),
        make_room=make_room,
    )
