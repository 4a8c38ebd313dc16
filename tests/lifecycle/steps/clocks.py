"""The machine's clock is wrong for so long that the nodes believe it."""

from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.installation import wait_until

NOTICE = "The election clock is ahead"
LEAP = timedelta(days=40)
"""Longer than any election lasts, with its time for paper."""


def wrong_clock(world, _choose):
    """The clock leaps ahead and is corrected. The officer then sets the cluster's clock back."""
    if not world.club.open_elections:
        raise NothingToDoError
    world.log(f"the clock is {LEAP.days} days ahead, and ends {world.club.open_elections}")
    world.clock.shift(LEAP)
    world.club.pass_time(world.now)
    wait_until(world.installation.is_ready, "the node trusts its clock")
    world.settle()

    world.clock.shift(-LEAP)
    wait_until(lambda: _desk_reports_it(world), "the desk reports the cluster's clock")
    world.officer.set_clock_back()
    assert not _desk_reports_it(world), "the notice stays"
    world.settle()


def _desk_reports_it(world):
    return NOTICE in world.installation.browser.get("/").text
