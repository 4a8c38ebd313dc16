"""The proxy form without a name, which the desk prints."""

import asyncio
import inspect
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import AsyncMock, MagicMock

from quorate_office.letters.mailing import LetterElection
from quorate_office.organisation.settings import Organisation
from quorate_web.desk.meetings.proxy_requests import blank_form
from support.fakes.fake_meeting import TERMS


def test_date_of_the_meeting_is_in_the_organisations_time_zone():
    starts = datetime(2031, 3, 15, 2, tzinfo=UTC)
    terms = replace(TERMS, starts_us=int(starts.timestamp()) * 1_000_000)
    ctx = MagicMock(zone="America/Los_Angeles")
    ctx.desk.organisation = Organisation()
    ctx.desk.portal_url = "https://portal.example.org"
    ctx.desk.run = AsyncMock(return_value=(LetterElection.of_meeting("agm", terms), True))
    response = asyncio.run(inspect.unwrap(blank_form)(ctx))
    assert "Friday, 14 March 2031, 19:00 PDT" in response.body.decode()
