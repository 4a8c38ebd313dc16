"""Admission and eviction of connections."""

from quorate_common.connection_limiter import (
    ConnectionLimiter,
    ConnectionLimits,
    Overflow,
    evict_random,
)


def test_idle_connections_are_evicted_before_new_ones_and_busy_ones_never():
    limiter = ConnectionLimiter(ConnectionLimits(3, 3))
    assert [limiter.admit(name) for name in ("busy", "new", "idle")] == [None] * 3
    limiter.mark_busy("busy")
    limiter.mark_idle("idle")
    for name, evicted in (("a", "idle"), ("b", "new"), ("c", None)):
        assert limiter.admit(name) == Overflow(3, is_per_address=False, evicted=evicted)
        limiter.mark_busy(name)
    assert "c" not in limiter


def test_favoured_connections_outlast_idle_ones_and_a_flood_of_new_ones():
    limiter = ConnectionLimiter(ConnectionLimits(32, 32))
    for number in range(32):
        limiter.admit(number)
        limiter.mark_idle(number, is_favoured=number < 31)
    assert [limiter.admit(name).evicted for name in "abcde"] == [31, 0, 1, "a", "b"]


def test_an_address_at_its_limit_evicts_its_own_connection():
    limiter = ConnectionLimiter(ConnectionLimits(9, 1))
    limiter.admit("other", "192.0.2.2")
    limiter.admit("first", "192.0.2.1")
    assert limiter.admit("second", "192.0.2.1") == Overflow(1, is_per_address=True, evicted="first")
    assert limiter.admit("proxy") is limiter.admit("proxy again") is None


def test_random_eviction_always_admits_the_new_connection():
    limiter = ConnectionLimiter(ConnectionLimits(4, 4), evict_random)
    for number in range(100):
        limiter.admit(number)
        assert number in limiter
    assert sum(number in limiter for number in range(100)) == 4


def test_trim_evicts_only_what_exceeds_a_limit():
    limiter = ConnectionLimiter(ConnectionLimits(9, 1))
    limiter.sync({"closed": "x"})
    limiter.sync({"a": "x", "b": "y", "c": "y"})
    assert limiter.is_over_limit
    assert limiter.trim("abc") == ["b"]
    assert not limiter.is_over_limit


def test_capped_limits_keep_their_proportion():
    assert ConnectionLimits(1000, 100).capped(50) == ConnectionLimits(50, 5)
    assert ConnectionLimits(1000, 100).capped(5000) == ConnectionLimits(1000, 100)
    assert ConnectionLimits(1000, 100).capped(-3) == ConnectionLimits(1, 1)


def test_an_address_below_its_own_limit_still_meets_the_total_limit():
    limiter = ConnectionLimiter(ConnectionLimits(total=2, per_address=2))
    limiter.admit("first", "a")
    limiter.admit("second", "b")
    assert limiter.admit("third", "b") == Overflow(2, is_per_address=False, evicted="first")
