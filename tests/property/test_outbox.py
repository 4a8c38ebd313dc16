"""Queued mail arrives or is listed, whatever the server answers and whenever a desk is killed.

The store, the queue and the dispatcher are real. The clock, the mail server and the nodes are not.
"""

import time
from collections import Counter
from contextlib import ExitStack, contextmanager, nullcontext
from email import message_from_bytes
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import pytest
import time_machine
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from quorate_office import sharing
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.mail import dispatch
from quorate_office.mail.carrier import Carrier
from quorate_office.mail.deliveries import FAILED, Delivery, Kind, SingleKind, State, new_token
from quorate_office.mail.dispatch import Dispatcher, Source
from quorate_office.mail.ledger import CLAIM_S, ClaimingLedger
from quorate_office.mail.message import Mail
from quorate_office.mail.queue import DAY_S, MailQueue
from quorate_office.mail.replies import Attempt, Outcome
from quorate_office.mail.singles import Single, post, read_single_mail, send_again
from quorate_office.nominations.records import MAIL_PREFIX
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.store.replication.connection import connection_of
from support.fakes.fake_store import KEY, FakeNodes

pytestmark = pytest.mark.long

CALL = f"{MAIL_PREFIX}1"
REPLIES = {
    "deferred": Attempt(Outcome.DEFERRED, "451 4.3.0 Try again later"),
    "down": Attempt(Outcome.UNAVAILABLE, "421 4.3.2 Shutting down"),
    "wrong password": Attempt(Outcome.BLOCKED, "535 5.7.8 Bad credentials"),
    "provider's limit": Attempt(Outcome.LIMITED, "550 5.4.5 Daily limit exceeded"),
    "no such user": Attempt(Outcome.REFUSED, "550 5.1.1 No such user"),
    "spam": Attempt(Outcome.REJECTED, "554 5.7.1 Spam"),
}
KILLS = ("kill before the body", "kill before sending", "kill after sending")


class Killed(BaseException):
    pass


class World:
    """One or two desks, and the mail server. `script` has its next answers, and then it works."""

    def __init__(self, root, clock, account, desks):
        self.clock = clock
        self.account = account
        self.folders = [root / f"desk{index}" for index in range(desks)]
        self.dispatchers = [self.new_dispatcher() for _ in self.folders]
        self.script = []
        self.arrivals = []  # the time and the recipient of each
        self.posted = {}  # the kind of each recipient's mail
        self.untrue = set()
        self.may_repeat = Counter()
        self.is_killed = False
        nodes = FakeNodes()
        for folder in self.folders:
            folder.mkdir()
            if desks > 1:
                (folder / KEY_FILE).write_bytes(KEY.written())
                connection_of(folder).call = lambda work, _timeout_s=None: work(nodes)

    def new_dispatcher(self):
        dispatcher = Dispatcher()
        dispatcher.stop = self
        return dispatcher

    # As a dispatcher's `stop`, it lets the time pass.
    def is_set(self):
        return False

    def wait(self, seconds):
        self.clock.shift(seconds + 1e-3)
        return False

    @contextmanager
    def queue(self, desk):
        with MailQueue.open(self.folders[desk % len(self.folders)]) as queue:
            with queue.store.transaction():  # a desk's follower would have read the others' changes
                pass
            yield queue

    def post(self, desk, kind, count):
        recipients = [f"m{len(self.posted) + index}" for index in range(count)]
        self.posted |= dict.fromkeys(recipients, kind)
        if isinstance(kind, SingleKind):
            mails = [Single(name, name, f"{name}@example.org", "key") for name in recipients]
            for repeating_desk in (desk, desk + 1):
                with self.queue(repeating_desk) as queue:
                    post(queue, "board", kind, mails)
            return
        deliveries = [
            Delivery(name, name, f"{name}@example.org", "", new_token(), State.WAITING)
            for name in recipients
        ]
        with self.queue(desk) as queue:
            batch = next((batch.id for batch in queue.batches(CALL) if batch.kind == kind), None)
            queue.save(
                batch, deliveries, election=CALL, kind=kind, identity="", now=1, only=recipients
            )

    def outdate(self, index):
        arrived = {recipient for _, recipient in self.arrivals}
        if waiting := sorted(self.posted.keys() - arrived):
            self.untrue.add(waiting[index % len(waiting)])

    def compose(self, delivery):
        if delivery.voter in self.untrue:
            return None
        return Mail(delivery.address, delivery.voter, "text", "<p>text</p>")

    def work(self, desk):
        desk %= len(self.folders)
        carrier = Carrier(self.folders[desk], Organisation("Club", mail=self.account))
        carrier.transport = lambda _: self
        self.is_killed = False
        with self.queue(desk) as queue:
            try:
                self.dispatchers[desk].send(queue, carrier, lambda _: Source(self.compose))
            except Killed:
                self.dispatchers[desk] = self.new_dispatcher()
                unrecorded = {
                    delivery.voter
                    for delivery in self.deliveries(queue)
                    if delivery.state == State.SENDING
                }
                self.may_repeat.update(unrecorded)

    def deliveries(self, queue):
        return [mail for batch in queue.all_batches() for mail in queue.deliveries(batch.id)]

    # As a transport, it follows the script.
    def send(self, _recipient, content, before_body):
        step = self.script.pop(0) if self.script else "ok"
        if step == "officer sends again":  # while this round is under way
            send_again(self.folders[-1], "board")
        if step in REPLIES:
            return REPLIES[step]
        self.die_if(step == "kill before the body")
        before_body()
        self.die_if(step == "kill before sending")
        self.arrivals.append((time.time(), message_from_bytes(content)["Subject"]))
        self.die_if(step == "kill after sending")
        return Attempt(Outcome.SENT, "250 Ok")

    def die_if(self, condition):
        if condition:
            self.is_killed = True
            raise Killed

    def close(self):
        pass


@contextmanager
def world_with(account, desks):
    with TemporaryDirectory() as root, ExitStack() as stack:
        clock = stack.enter_context(time_machine.travel(1_800_000_000, tick=False))
        world = World(Path(root), clock, account, desks)
        settle = ClaimingLedger.settle

        def settle_unless_killed(ledger, **options):  # a killed process records nothing more
            if not world.is_killed:
                settle(ledger, **options)

        stack.enter_context(patch.object(ClaimingLedger, "settle", settle_unless_killed))
        # The desks take turns here. tests/cluster/test_single_mail.py has real leases.
        stack.enter_context(patch.object(sharing, "lease", lambda *_: nullcontext(sharing.Lease())))
        stack.enter_context(patch.object(dispatch, "MAX_ATTEMPTS", 4))
        yield world


DESKS = st.integers(0, 1)
KINDS = st.sampled_from([*SingleKind, Kind.NOTICE, Kind.INVITATION])
ANSWERS = st.lists(st.sampled_from(["ok", "officer sends again", *REPLIES, *KILLS]), max_size=8)
STEPS = st.one_of(
    st.tuples(st.just("post"), DESKS, KINDS, st.integers(1, 12)),
    st.tuples(st.just("work"), DESKS, ANSWERS),
    st.tuples(st.just("wait"), st.sampled_from([1, 20, 700, DAY_S])),
    st.tuples(st.just("outdate"), st.integers(0, 50)),
    st.tuples(st.just("send again"), DESKS),
)


def take(world, step):
    match step:
        case ("post", desk, kind, count):
            world.post(desk, kind, count)
        case ("work", desk, answers):
            world.script = list(answers)
            world.work(desk)
        case ("wait", seconds):
            world.wait(seconds)
        case ("outdate", index):
            world.outdate(index)
        case ("send again", desk):
            with world.queue(desk) as queue:
                send_again(queue.store.folder, "board")


@settings(suppress_health_check=[HealthCheck.too_slow], deadline=None, max_examples=30)
@given(
    rate=st.sampled_from([0, 6, 120]),
    daily_limit=st.sampled_from([0, 3, 10]),
    desks=st.integers(1, 2),
    steps=st.lists(STEPS, min_size=4, max_size=14),
)
@example(
    rate=0,
    daily_limit=10,
    desks=2,
    steps=[
        ("post", 0, Kind.INVITATION, 12),
        ("post", 0, SingleKind.PAPER_MARK, 12),
        ("work", 0, ["ok", "deferred", "kill after sending"]),
        ("work", 1, ["wrong password"]),
    ],
)
def test_each_mail_arrives_once_or_is_listed_and_no_limit_is_passed(
    rate, daily_limit, desks, steps
):
    account = MailAccount("smtp://mail.test", "", "vote@example.org", rate, daily_limit)
    with world_with(account, desks) as world:
        for step in steps:
            take(world, step)
        world.script = []
        for day in range(len(world.posted) + 3):
            world.wait(DAY_S + CLAIM_S)
            world.work(day)
            with world.queue(day) as queue:
                if not queue.pending_batches():
                    break
        with world.queue(0) as queue:
            states = {delivery.voter: delivery.state for delivery in world.deliveries(queue)}
        reported = sum(mail.batch.failed for mail in read_single_mail(world.folders[0], "board"))

    arrived = Counter(recipient for _, recipient in world.arrivals)
    for recipient in world.posted:
        assert arrived[recipient] <= 1 + world.may_repeat[recipient]
        if recipient in world.untrue:
            assert not arrived[recipient]
            assert states[recipient] in {State.OUTDATED, *FAILED}
        elif states[recipient] not in FAILED:
            assert states[recipient] == State.SENT
            assert arrived[recipient]
    singles = [name for name, kind in world.posted.items() if isinstance(kind, SingleKind)]
    assert reported == sum(states[name] in FAILED for name in singles)
    check_limits(world.arrivals, rate, daily_limit)


def check_limits(arrivals, rate, daily_limit):
    times = [arrived_at for arrived_at, _ in arrivals]
    if daily_limit:
        for first, last in zip(times, times[daily_limit:], strict=False):
            assert last - first >= DAY_S
    if rate:
        for earlier, later in pairwise(times):
            assert later - earlier >= 60 / rate - 1e-3


def test_single_mails_go_first_and_a_mailing_leaves_room_for_them():
    with world_with(MailAccount("smtp://mail.test", "", "vote@example.org", 0, 20), 1) as world:
        world.post(0, Kind.INVITATION, 30)
        world.post(0, SingleKind.PROXY_HOLDER, 1)
        world.work(0)
        assert world.arrivals[0][1] == "m30"
        assert len(world.arrivals) == 18
        world.post(0, SingleKind.PAPER_MARK, 3)
        world.work(0)
        assert [recipient for _, recipient in world.arrivals[18:]] == ["m31", "m32"]
        [_, marks] = read_single_mail(world.folders[0], "board")
        assert (marks.batch.pending, marks.problem.code) == (1, "mail-at-limit")


def test_a_wrong_password_is_tried_ever_more_rarely_however_much_mail_waits():
    with world_with(MailAccount("smtp://mail.test", "", "vote@example.org"), 1) as world:
        world.post(0, SingleKind.PAPER_MARK, 50)
        world.script = ["wrong password"] * 100
        for _ in range(3600 // 10):
            world.work(0)
            world.wait(10)
        assert 100 - len(world.script) == 11  # at 0, 15, 45, 105, 225, 465 and 945 s, and so on
        world.script = []
        send_again(world.folders[0], "board")
        world.work(0)
        assert len(world.arrivals) == 50


def test_a_mail_that_the_server_keeps_deferring_is_given_up_and_can_be_sent_again():
    with world_with(MailAccount("smtp://mail.test", "", "vote@example.org"), 1) as world:
        world.post(0, SingleKind.PAPER_MARK, 1)
        world.script = ["deferred"] * dispatch.MAX_ATTEMPTS
        for _ in range(dispatch.MAX_ATTEMPTS + 1):
            world.work(0)
            world.wait(700)
        [marks] = read_single_mail(world.folders[0], "board")
        [failed] = marks.failed
        assert (failed.state, failed.reply) == (State.GIVEN_UP, REPLIES["deferred"].reply)
        assert not world.arrivals
        assert send_again(world.folders[0], "board") == 1
        world.work(0)
        assert len(world.arrivals) == 1


@pytest.mark.parametrize("desks", [1, 2])
def test_sending_again_during_a_round_repeats_nothing(desks):
    with world_with(MailAccount("smtp://mail.test", "", "vote@example.org"), desks) as world:
        world.post(0, SingleKind.PAPER_MARK, 30)
        world.script = ["deferred"] * 30
        world.work(0)
        world.wait(700)
        world.script = ["officer sends again"]
        for _ in range(2):
            world.work(0)
        assert len(world.arrivals) == 30


def test_wrong_addresses_fail_once_the_server_has_taken_mail_and_a_policy_does_not():
    with world_with(MailAccount("smtp://mail.test", "", "vote@example.org"), 1) as world:
        for answers in (["ok"], ["no such user"] * 3, ["spam"]):
            world.post(0, SingleKind.PAPER_MARK, len(answers))
            world.script = answers
            world.work(0)
        [marks] = read_single_mail(world.folders[0], "board")
        assert marks.batch.counts == {State.SENT: 1, State.REFUSED: 3, State.WAITING: 1}


def test_a_slow_account_whose_server_refuses_everybody_blames_no_address():
    with world_with(MailAccount("smtp://mail.test", "", "vote@example.org", 10), 1) as world:
        world.post(0, SingleKind.PAPER_MARK, 40)
        world.script = ["no such user"] * 40
        world.work(0)
        [marks] = read_single_mail(world.folders[0], "board")
        assert marks.batch.counts == {State.WAITING: 40}
