"""Packed mail reads like whole mail, and follows changed addresses and erasures."""

import time
from datetime import UTC, datetime
from unittest.mock import Mock
from zoneinfo import ZoneInfo

import pytest

from quorate_client import ElectionState
from quorate_office.erasure.stores import StoredPeople
from quorate_office.mail import Kind, Search, State, packs
from quorate_office.mail.packing import BOUNCE_WINDOW_S, PACK_AFTER_S, pack_election, pack_old_mail
from quorate_office.mail.planning import failed_addresses, reconcile
from quorate_office.mail.queue import DAY_S, MailQueue
from quorate_office.nominations.records import MAIL_PREFIX
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import FIRST_NUMBER, CodeList
from quorate_office.store import salvage
from quorate_proto.v1.election_pb2 import Election
from support.fakes.lookups import hold

NOON = datetime(2027, 3, 1, 12, tzinfo=UTC).timestamp()
HOUR_S = 3600
ADDRESSES = {
    "ada": "ada@example.org",
    "ben": "ben@example.org",
    "cyn": "",
    "dan": "dan@example.org",
}


class Office:
    """A folder with four members, of whom cyn has no address."""

    def __init__(self, folder):
        self.folder = folder
        self.codes = CodeList(folder / "letters.csv", live=True)
        self.queue = MailQueue(self.codes.store)
        letters = [
            Letter(FIRST_NUMBER + index, login, "members", 1, "", "00" * 16, address, login.title())
            for index, (login, address) in enumerate(ADDRESSES.items())
        ]
        self.codes.rows.change(letters)

    def letters(self, code="first"):
        return [letter._replace(code=code) for letter in self.codes.rows]

    def send(self, batch=None, *, election="board", at=NOON, code="first", repeat=()):
        """Plan and send an invitation. Returns the batch, and who got a mail."""
        known = self.queue.deliveries(batch or 0)
        letters = self.letters(code)
        planned = list(reconcile(known, letters, Kind.INVITATION, repeat=repeat, failures={}))
        batch = self.queue.save(
            batch, planned, election=election, kind=Kind.INVITATION, identity="", now=at
        )
        waiting = [delivery for delivery in planned if delivery.state == State.WAITING]
        for delivery in waiting:
            self.queue.begin_sending(delivery.token, at)
            self.queue.finish(delivery.token, State.SENT, "250 Ok", at, refund=False)
        return batch, [delivery.voter for delivery in waiting]

    def pack(self, batch, zone=UTC):
        return self.queue.pack([batch], zone)

    def change(self, login, **changes):
        self.codes.rows.change([self.codes.rows.get(login)._replace(**changes)])

    def record(self, batch):
        """Return the name, address and state of each voter's mail."""
        deliveries = self.queue.deliveries(batch)
        return sorted((delivery.name, delivery.address, delivery.state) for delivery in deliveries)

    def rows(self, table):
        return self.queue.store.query(f"SELECT * FROM {table}")  # noqa: S608


@pytest.fixture
def office(tmp_path):
    with MailQueue.open(tmp_path):  # creates the store
        return Office(tmp_path)


def bounce(office, batch, login, at=NOON):
    [delivery] = office.queue.deliveries(batch, [login])
    return office.queue.mark_bounced(delivery.token, State.BOUNCED, "no such user", at)


def test_packing_keeps_the_record_and_leaves_failures_whole(office):
    batch, _ = office.send()
    bounce(office, batch, "dan")
    record = office.record(batch)
    counts = office.queue.counts(batch)
    failure = office.queue.deliveries(batch, ["dan"])

    assert office.pack(batch) == 3
    assert office.record(batch) == record
    assert office.queue.counts(batch) == counts
    assert office.queue.last_sent(batch) == NOON
    assert sorted(office.queue.voters(batch)) == list(ADDRESSES)
    assert office.queue.deliveries(batch, ["dan"]) == failure
    assert len(office.rows("mail_deliveries")) == 1
    assert office.queue.unpacked_batches() == []


@pytest.mark.parametrize(
    "search",
    [Search(), Search("ben"), Search(category="sent"), Search(category="post"), Search(limit=2)],
)
def test_pages_of_a_batch_are_the_same_after_packing(office, search):
    batch, _ = office.send()
    bounce(office, batch, "dan")

    def page():
        rows, total = office.queue.listing(batch, search, hidden=["ada"])
        return [(delivery.voter, delivery.state) for delivery in rows], total

    before = page()
    office.pack(batch)
    assert before[0]
    assert page() == before


def test_packed_mail_is_not_sent_again_even_after_a_corrected_name(office):
    batch, _ = office.send()
    office.pack(batch)
    office.change("ada", shown_as="Ada King")
    office.change("ben", shown_as="Ben Bold")
    assert office.send(batch) == (batch, [])
    assert office.rows("mail_deliveries") == []


def test_resend_new_address_and_new_code_each_replace_the_packed_mail(office):
    batch, _ = office.send()
    office.pack(batch)
    assert office.send(batch, repeat=["ada"]) == (batch, ["ada"])
    office.change("cyn", email="cyn@example.org")
    assert office.send(batch) == (batch, ["cyn"])
    office.pack(batch)
    assert sorted(office.send(batch, code="second")[1]) == list(ADDRESSES)
    assert office.queue.counts(batch) == {State.SENT: 4}
    assert office.rows("mail_packs") == []


def test_each_mail_keeps_the_address_that_it_went_to(office):
    first, _ = office.send(election="first")
    office.change("ada", email="second@example.org")
    office.pack(first)
    second, _ = office.send(election="second")
    office.pack(second)
    office.change("ada", email="third@example.org")

    packed = office.queue.packs.deliveries([first, second], ["ada"])
    addresses = [delivery.address for delivery in packed]
    assert addresses == ["ada@example.org", "second@example.org"]
    office.queue.forget("first")
    assert [row[1] for row in office.rows("mail_addressees")] == ["second@example.org"]


def test_member_who_is_dropped_or_renumbered_stays_on_record(office):
    batch, _ = office.send()
    record = office.record(batch)
    office.pack(batch)
    office.codes.rows.change([], drop=["ada"])
    office.change("ben", number=FIRST_NUMBER + 99)
    assert office.record(batch) == record
    assert office.send(batch) == (batch, [])


def test_mail_to_somebody_without_a_number_stays_whole(office):
    batch, _ = office.send()
    office.codes.rows.change([], drop=["ada"])
    assert office.pack(batch) == 3
    assert office.queue.deliveries(batch, ["ada"])[0].reply == "250 Ok"
    assert office.queue.unpacked_batches() == []


def test_day_is_that_of_the_organisations_zone(office):
    zone = ZoneInfo("Pacific/Auckland")  # its day ends at 11:00 UTC
    batch, _ = office.send(at=NOON - 2 * HOUR_S)
    office.send(batch, at=NOON, repeat=["ben"])
    office.pack(batch, zone)
    deliveries = office.queue.deliveries(batch, ["ada", "ben"])
    assert [datetime.fromtimestamp(mail.changed, zone).day for mail in deliveries] == [1, 2]


def test_bounce_after_packing_is_ignored(office):
    batch, _ = office.send()
    [delivery] = office.queue.deliveries(batch, ["ada"])
    office.pack(batch)
    assert not office.queue.mark_bounced(delivery.token, State.BOUNCED, "no such user", NOON)
    assert office.queue.counts(batch)[State.SENT] == 3


def test_later_packed_mail_still_shows_that_an_address_works(office):
    first, _ = office.send(election="first")
    bounce(office, first, "ada")
    bounce(office, first, "ben", at=NOON + 3 * DAY_S)
    second, _ = office.send(election="second", at=NOON + 2 * DAY_S)
    office.pack(second)
    failures = failed_addresses(office.queue.troubled_deliveries([first, second]))
    assert list(failures) == [("ben", "ben@example.org")]


def test_packed_mail_hides_no_failure_of_the_same_day(office):
    first, _ = office.send(election="first")
    second, _ = office.send(election="second")
    bounce(office, second, "ada", at=NOON + HOUR_S)
    office.send(first, at=NOON + 2 * HOUR_S, repeat=["ben"])
    office.pack(first)
    failures = failed_addresses(office.queue.troubled_deliveries([first, second]))
    assert list(failures) == [("ada", "ada@example.org")]


def test_the_command_leaves_a_call_for_nominations_to_the_desk(office):
    office.send(election=f"{MAIL_PREFIX}1")
    assert pack_election(office.folder, f"{MAIL_PREFIX}1", UTC) == 0
    assert office.rows("mail_packs") == []


def test_shared_store_packs_no_mail_of_a_list_that_other_desks_lack(office):
    batch, _ = office.send()
    office.queue.store.query("UPDATE codes SET list = 'other.csv' WHERE login = 'ada'")
    assert office.queue.packs.count_packable(batch) == 4
    office.queue.store.query("INSERT INTO office_head (id, head) VALUES (1, x'')")
    assert office.pack(batch) == 3
    assert not office.queue.deliveries(batch, ["ada"])[0].is_packed


def test_daily_limit_counts_packed_mail_for_at_most_a_minute_longer(office):
    now = time.time()
    batch, _ = office.send(at=now)
    office.pack(batch)
    assert office.rows("mail_handovers") == []
    assert office.queue.handovers(now) == [now] * 3
    assert office.queue.handovers(now, 2) == [now] * 2
    assert len(office.queue.handovers(now + DAY_S - 1)) == 3
    assert office.queue.handovers(now + DAY_S + 61) == []


def test_erasure_counts_and_removes_packed_mail_and_former_addresses(office):
    batch, _ = office.send()
    office.pack(batch)
    office.change("ada", email="second@example.org")
    people = StoredPeople(office.folder, ["letters.csv"], [])
    rows = people.rows_of("ada", ["address", "token", "state"])
    assert [row["address"] for row in rows if "token" in row] == ["ada@example.org"]

    people.erase("ada")
    assert [name for name, _, _ in office.record(batch)] == ["Ben", "Cyn", "Dan"]
    assert office.queue.counts(batch)[State.SENT] == 2
    assert FIRST_NUMBER not in office.queue.packs.numbers(batch, State.SENT)
    assert office.rows("mail_addressees") == []


def test_interrupted_packing_loses_nothing_and_goes_on(office, monkeypatch):
    batch, _ = office.send()
    record = office.record(batch)
    hashes = Mock(side_effect=["", "", KeyboardInterrupt])  # the second part is interrupted

    with monkeypatch.context() as patch:
        patch.setattr(packs, "_PACKED_AT_ONCE", 2)
        patch.setattr(packs, "short_code_hash", hashes)
        with pytest.raises(KeyboardInterrupt):
            office.pack(batch)
    assert office.record(batch) == record
    assert office.pack(batch) == 2
    assert office.record(batch) == record


def test_repair_keeps_packed_mail(office, monkeypatch):
    batch, _ = office.send()
    record = office.record(batch)
    office.pack(batch)
    monkeypatch.setattr(salvage, "is_damaged", lambda _: True)
    salvage.salvage(office.folder)
    assert office.record(batch) == record
    assert list(salvage.losses(office.folder).values()) == [[]]


@pytest.mark.parametrize(
    ("state", "ended_ago_s", "sent_ago_s", "is_packed"),
    [
        (ElectionState.PUBLISHED, PACK_AFTER_S + HOUR_S, BOUNCE_WINDOW_S + HOUR_S, True),
        (ElectionState.OPEN, PACK_AFTER_S + HOUR_S, BOUNCE_WINDOW_S + HOUR_S, False),
        (ElectionState.PUBLISHED, PACK_AFTER_S - HOUR_S, BOUNCE_WINDOW_S + HOUR_S, False),
        (ElectionState.PUBLISHED, PACK_AFTER_S + HOUR_S, BOUNCE_WINDOW_S - HOUR_S, False),
    ],
    ids=["old", "still open", "ended lately", "may still bounce"],
)
def test_desk_packs_only_old_mail_of_an_election_that_is_long_over(
    office, state, ended_ago_s, sent_ago_s, is_packed
):
    now = int(time.time())
    office.send(at=now - sent_ago_s)
    client = Mock()
    end_time = {"seconds": now - ended_ago_s}
    hold(client, Election(name="board", state=state, end_time=end_time))
    pack_old_mail(client, office.folder, UTC)
    assert bool(office.rows("mail_packs")) == is_packed
