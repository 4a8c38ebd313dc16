"""The rate and the daily limit, and the estimate that follows from them."""

import pytest

from quorate_office.mail.pacing import Pacer, estimate_s
from quorate_office.mail.queue import DAY_S
from quorate_office.organisation.mail_account import ASSUMED_REMOTE_S, MailAccount

NOW = 1_900_000_000.0


def test_the_rate_spaces_attempts_also_after_a_restart():
    pacer = Pacer(MailAccount(rate=30), [NOW - 9, NOW])
    assert pacer.rate_allows_at() == NOW + 2
    pacer.record(NOW + 5, handed_over=False)
    assert pacer.rate_allows_at() == NOW + 7


def test_the_daily_limit_frees_one_mail_a_day_after_each_handover():
    pacer = Pacer(MailAccount(daily_limit=2), [NOW - 60])
    pacer.record(NOW, handed_over=False)
    assert pacer.limit_allows_at() == 0
    pacer.record(NOW, handed_over=True)
    assert pacer.limit_allows_at() == NOW - 60 + DAY_S


@pytest.mark.parametrize(
    ("limits", "before", "minutes"),
    [({"rate": 30}, 0, 40), ({"daily_limit": 500}, 0, 2881), ({"daily_limit": 500}, 400, 4320)],
)
def test_estimate_for_1200_mails_follows_rate_and_daily_limit(limits, before, minutes):
    assert round(estimate_s(MailAccount(**limits), [NOW] * before, 1200, NOW) / 60) == minutes


@pytest.mark.parametrize("rate", [0, 1, 600])
@pytest.mark.parametrize("limit", [0, 1, 3, 2000])
def test_the_estimate_is_what_the_pacer_would_take(rate, limit):
    account, before = MailAccount(rate=rate, daily_limit=limit), [NOW - 80_000, NOW - 900, NOW - 1]
    pacer, at = Pacer(account, before), NOW
    for mails in range(4100):
        if mails < 10 or mails % 1000 in {0, 1, 997, 998}:
            assert estimate_s(account, before, mails, NOW) == pytest.approx(at - NOW, abs=0.01)
        at = max(at, pacer.rate_allows_at(), pacer.limit_allows_at())
        pacer.record(at, handed_over=True)
        at += ASSUMED_REMOTE_S
