"""The state that all sign-ins at one portal share.

Calls to the provider and to the cluster run in threads of their own, and never hold up the desk.
"""

import asyncio
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import NamedTuple, TypeVar

from quorate_client import QuorateError
from quorate_common.logs import once_a_minute
from quorate_office.sign_in import Provider, redirect_address
from quorate_office.sign_in.delivery import Deliverer, Delivery
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.oauth import RelyingParty
from quorate_office.sign_in.relying_party import relying_party
from quorate_office.sign_in.settings import SettingsReader
from quorate_web.desk.state import DeskSite

T = TypeVar("T")
PROVIDER_THREADS = 32
STEP_TIMEOUT_S = 25.0
"""For the provider, and again for the cluster. It includes the wait for a thread."""
MAX_REMEMBERED_FLOWS = 50_000
BATCH_S = 0.05
"""Sign-ins to one election wait this long for others, and then go to the cluster together."""
MAX_BATCH = 32
TITLES_S = 2.0
"""The elections' titles are cached, and waited for, this long."""


class _Batch(NamedTuple):
    """Sign-ins to one election. The task returns their deliveries, in the same order."""

    identities: list[Identity]
    task: asyncio.Task[list[Delivery]]


class _Titles(NamedTuple):
    """One reading of the public titles, by name. It may still be under way."""

    expires: float
    task: asyncio.Task[dict[str, str]]


class SignInService:
    """The settings, the provider's keys, and the connection to the cluster."""

    def __init__(self, desk: DeskSite, origin: str) -> None:
        self.is_secure = origin.startswith("https:")
        self.settings = SettingsReader(desk.folder)
        self.log = once_a_minute(__name__)
        self._redirect = redirect_address(origin)
        self._deliverer = Deliverer(desk.folder, desk.connect)
        self._party: RelyingParty | None = None
        self._provider_threads = ThreadPoolExecutor(PROVIDER_THREADS, "sign-in provider")
        self._office_thread = ThreadPoolExecutor(1, "sign-in")  # the store commits in turn anyway
        self._finished = dict[str, None]()  # an ordered set of flow ids
        self._batches = dict[str, _Batch]()  # those that take further sign-ins, by election
        self._turn = asyncio.Lock()
        self._titles: _Titles | None = None

    def finish(self, flow_id: str) -> bool:
        """Return whether a flow ends here for the first time. The provider checks that too."""
        if flow_id in self._finished:
            return False
        self._finished[flow_id] = None
        if len(self._finished) > MAX_REMEMBERED_FLOWS:
            oldest = next(iter(self._finished))
            del self._finished[oldest]
        return True

    async def at_provider(self, provider: Provider, work: Callable[[RelyingParty], T]) -> T:
        """Run `work` in a thread for the provider. Raises SignInError and TimeoutError."""
        party = self._party
        if party is None or party.provider != provider:
            party = relying_party(provider, self._redirect)
            self._party = party
        async with asyncio.timeout(STEP_TIMEOUT_S):
            return await asyncio.wrap_future(self._provider_threads.submit(work, party))

    async def at_office(self, work: Callable[[Deliverer], T]) -> T:
        """Run `work` in the thread for the store and cluster. Raises QuorateError, TimeoutError."""
        async with asyncio.timeout(STEP_TIMEOUT_S):
            return await asyncio.wrap_future(self._office_thread.submit(work, self._deliverer))

    async def deliver(self, identity: Identity, name: str) -> Delivery:
        """Return an account's link. Raises QuorateError and TimeoutError."""
        batch = self._batches.get(name)
        if batch is None or batch.task.done():  # a batch that is listed and done has timed out
            identities = list[Identity]()
            batch = _Batch(identities, asyncio.create_task(self._deliver_soon(identities, name)))
            self._batches[name] = batch
        index = len(batch.identities)
        batch.identities.append(identity)
        if len(batch.identities) == MAX_BATCH:
            del self._batches[name]
        deliveries = await asyncio.shield(batch.task)  # the others still need it if this one leaves
        return deliveries[index]

    async def _deliver_soon(self, identities: list[Identity], name: str) -> list[Delivery]:
        await asyncio.sleep(BATCH_S)
        async with asyncio.timeout(STEP_TIMEOUT_S), self._turn:  # a batch grows while it waits
            if len(identities) < MAX_BATCH:  # a full one was taken off the list by `deliver`
                del self._batches[name]
            return await self.at_office(lambda deliverer: deliverer.deliver(identities, name))

    async def public_title(self, name: str) -> str:
        """Return a title that anybody may read, or "". Every name costs the same time."""
        if self._titles is None or self._titles.expires < time.monotonic():
            task = asyncio.create_task(self._read_titles())
            self._titles = _Titles(time.monotonic() + TITLES_S, task)
        titles = await asyncio.shield(self._titles.task)
        return titles.get(name, "")

    async def _read_titles(self) -> dict[str, str]:
        with suppress(QuorateError, TimeoutError):
            return await asyncio.wait_for(self.at_office(Deliverer.public_titles), TITLES_S)
        return {}

    async def close(self) -> None:
        """Close the client, and let the threads end."""
        await asyncio.wrap_future(self._office_thread.submit(self._deliverer.close))
        for threads in (self._provider_threads, self._office_thread):
            threads.shutdown(wait=False, cancel_futures=True)
