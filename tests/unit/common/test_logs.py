"""Rate limiting for log lines."""

import logging

from quorate_common.logs import RateLimitedLog

LOG = logging.getLogger("quorate_common.test")


def test_suppressed_lines_are_counted_in_the_next_one(caplog):
    now = 0.0
    log = RateLimitedLog(LOG, lambda: now, burst=3, interval_s=5.0)
    for _ in range(100):
        log.warning("first")
    assert caplog.messages == ["first"] * 3
    now = 5.0
    log.warning("second")
    log.warning("one too many")
    assert caplog.messages[3:] == ["second (97 similar lines suppressed)"]


def test_each_message_can_have_its_own_limit(caplog):
    now = 0.0
    log = RateLimitedLog(LOG, lambda: now, burst=1, interval_s=60.0, per_message=True)
    for message in "abab":
        log.warning(message)
    now = 60.0
    log.warning("a")
    assert caplog.messages == ["a", "b", "a"]
