"""Waiting calls are evicted on timeout, or oldest first when the list is full."""

from quorate_node.admission.concurrency import WaitList


class Room:
    def __init__(self) -> None:
        self.now = 0.0
        self.out: list[str] = []
        self.waiting = WaitList[str](
            capacity=2, timeout_s=5, grace_s=1, now=lambda: self.now, evict=self.out.append
        )


def test_a_wait_ends_at_the_timeout() -> None:
    room = Room()
    room.waiting.enter("ann")
    room.now = 5
    room.waiting.expire()
    assert not room.out
    room.now = 5.1
    room.waiting.expire()
    assert room.out == ["ann"]
    assert len(room.waiting) == 0


def test_a_full_list_evicts_the_oldest_after_the_grace_period() -> None:
    room = Room()
    for name in ("ann", "bob", "eve"):
        room.waiting.enter(name)
    assert not room.out, "a burst is no crowd"
    room.now = 1.1
    room.waiting.enter("zoe")
    assert room.out == ["ann", "bob"]


def test_a_call_that_left_is_not_evicted() -> None:
    room = Room()
    room.waiting.enter("ann")
    room.waiting.leave("ann")
    room.waiting.leave("ann")
    room.now = 100
    room.waiting.expire()
    assert not room.out
