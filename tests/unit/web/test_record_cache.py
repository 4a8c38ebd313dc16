"""The web server's cache of sealed elections."""

import asyncio

import pytest

from quorate_client import NotFound
from quorate_web.site.record_cache import RecordCache

KNOWN, UNKNOWN = b"k" * 32, b"u" * 32


class CountingClient:
    """Knows one election, and counts how often it is asked."""

    feed_version, calls = 1, 0
    get_record_digest = fetch_record = staticmethod(lambda *_: None)

    async def get_sealed_election(self, _name, *, e):
        self.calls += 1
        await asyncio.sleep(0)
        if e != KNOWN:
            raise NotFound("no such election")
        return "the election"


@pytest.mark.asyncio
async def test_phones_that_ask_at_once_for_a_new_election_cost_one_call():
    client = CountingClient()
    cache = RecordCache(client)
    found = await asyncio.gather(*(cache.get(KNOWN) for _ in range(50)))
    assert (client.calls, len(set(found))) == (1, 1)


@pytest.mark.asyncio
async def test_concurrent_requests_for_an_unknown_election_all_get_not_found():
    cache = RecordCache(CountingClient())
    found = await asyncio.gather(*(cache.get(UNKNOWN) for _ in range(3)), return_exceptions=True)
    assert [type(each) for each in found] == [NotFound] * 3
