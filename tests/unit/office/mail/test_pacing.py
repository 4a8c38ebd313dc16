"""The rate and the daily limit, and the estimate that follows from them."""

import pytest

from quorate_office.mail.pacing import Pacer, estimate_s
from quorate_office.mail.queue import DAY_S
from quorate_office.mail_account import MailAccount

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
def test_the_estimate_for_1200_mails(limits, before, minutes):
    assert round(estimate_s(MailAccount(**limits), [NOW] * before, 1200, NOW) / 60) == minutes
