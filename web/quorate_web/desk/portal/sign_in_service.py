"""What sign-ins share at one portal. They have threads of their own, and never hold up the desk."""

import asyncio
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import TypeVar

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
MAX_BATCH = 32
"""Sign-ins to one election wait this long for others, and then go to the cluster together."""
TITLES_S = 2.0
"""The elections' titles are kept, and waited for, this long."""

_Batch = tuple[list[Identity], asyncio.Task[list[Delivery]]]


class SignInService:
    """The settings, the provider's keys, and the way to the cluster."""

    def __init__(self, desk: DeskSite, origin: str) -> None:
        self.is_secure, self._redirect = origin.startswith("https:"), redirect_address(origin)
        self.settings, self.log = SettingsReader(desk.folder), once_a_minute(__name__)
        self._deliverer = Deliverer(desk.folder, desk.connect)
        self._party: RelyingParty | None = None
        self._provider_threads = ThreadPoolExecutor(PROVIDER_THREADS, "sign-in provider")
        self._office_thread = ThreadPoolExecutor(1, "sign-in")  # the store commits in turn anyway
        self._finished = dict[str, None]()
        self._batches = dict[str, _Batch]()
        self._turn = asyncio.Lock()
        self._titles: tuple[float, asyncio.Task[dict[str, str]]] | None = None

    def finish(self, flow_id: str) -> bool:
        """Return whether a flow ends here for the first time. The provider checks that too."""
        if flow_id in self._finished:
            return False
        self._finished[flow_id] = None
        if len(self._finished) > MAX_REMEMBERED_FLOWS:
            del self._finished[next(iter(self._finished))]
        return True

    async def at_provider(self, provider: Provider, work: Callable[[RelyingParty], T]) -> T:
        """Return the result of `work`. Raises SignInError and TimeoutError."""
        if (party := self._party) is None or party.provider != provider:
            party = self._party = relying_party(provider, self._redirect)
        async with asyncio.timeout(STEP_TIMEOUT_S):
            return await asyncio.wrap_future(self._provider_threads.submit(work, party))

    async def at_office(self, work: Callable[[Deliverer], T]) -> T:
        """Return the result of `work`. Raises QuorateError and TimeoutError."""
        async with asyncio.timeout(STEP_TIMEOUT_S):
            return await asyncio.wrap_future(self._office_thread.submit(work, self._deliverer))

    async def deliver(self, identity: Identity, name: str) -> Delivery:
        """Return an account's link. Raises QuorateError and TimeoutError."""
        if name not in self._batches or self._batches[name][1].done():  # it has timed out
            new = list[Identity]()
            self._batches[name] = new, asyncio.create_task(self._deliver_soon(new, name))
        identities, task = self._batches[name]
        identities.append(identity)
        if (count := len(identities)) == MAX_BATCH:
            del self._batches[name]
        return (await asyncio.shield(task))[count - 1]

    async def _deliver_soon(self, identities: list[Identity], name: str) -> list[Delivery]:
        await asyncio.sleep(BATCH_S)
        async with asyncio.timeout(STEP_TIMEOUT_S), self._turn:  # a batch grows while it waits
            if len(identities) < MAX_BATCH:
                del self._batches[name]
            return await self.at_office(lambda it: it.deliver(identities, name))

    async def public_title(self, name: str) -> str:
        """Return a title that anybody may read, or "". Every name costs the same time."""
        if self._titles is None or self._titles[0] < time.monotonic():
            self._titles = time.monotonic() + TITLES_S, asyncio.create_task(self._read_titles())
        return (await asyncio.shield(self._titles[1])).get(name, "")

    async def _read_titles(self) -> dict[str, str]:
        with suppress(QuorateError, TimeoutError):
            return await asyncio.wait_for(self.at_office(Deliverer.public_titles), TITLES_S)
        return {}

    async def close(self) -> None:
        """Close the client, and let the threads end."""
        await asyncio.wrap_future(self._office_thread.submit(self._deliverer.close))
        for threads in (self._provider_threads, self._office_thread):
            threads.shutdown(wait=False, cancel_futures=True)
