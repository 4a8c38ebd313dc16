"""An officer attaches documents, and withdraws every second one.

Whatever dies meanwhile, each acknowledged document is listed once, and every node serves its file
in the end. That includes the nodes that were dead during its upload, and those that joined later.
"""

import asyncio
import random
import secrets
from collections.abc import Mapping
from functools import partial
from hashlib import sha256

from chaos.load.clients import LoadClient
from chaos.load.leavers import PAUSE_S, insist
from chaos.load.officer import answer_to
from quorate_client import AsyncClient, QuorateError
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Recorder
from support.samples.documents import pdf

MAX_DOCUMENTS = 40
MAX_BYTES = 300_000  # several chunks


class Documents:
    """One document after another, each for a draft of its own."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self._recorder = recorder
        self._rng = rng
        self._files: dict[str, bytes | None] = {}  # by draft; None once it is withdrawn

    async def keep_attaching(self, client: LoadClient, stopping: asyncio.Event) -> None:
        """Go on until it is time to stop."""
        while await sleep_unless(stopping, self._rng.uniform(0, PAUSE_S)):
            if len(self._files) == MAX_DOCUMENTS:
                return
            name = f"documents-{len(self._files):04}"
            content = pdf(name, self._rng.randrange(MAX_BYTES))
            attach = partial(client.attach_document, name, "Budget.pdf", content)
            attached = await answer_to(partial(attach, action_id=secrets.token_bytes(16)))
            if attached is None:  # as before an upgrade
                continue
            self._expect(name, attached.outcome.name, "DONE")
            self._files[name] = content
            if len(self._files) % 2 == 0:
                await self._withdraw(client, name)

    async def check(self, clients: Mapping[str, AsyncClient]) -> None:
        """Ask each node alone for every document."""
        for node, client in clients.items():
            for name, content in self._files.items():
                try:
                    listed = await client.list_documents(name)
                    files = [await client.get_document(name, entry.sha256) for entry in listed]
                except QuorateError as error:
                    self._recorder.unexpected.append(f"{node} does not serve {name}: {error}")
                    continue
                hashes = [sha256(file).hexdigest() for file in files]
                due = [sha256(content).hexdigest()] if content else []
                self._expect(f"{name} at {node}", hashes, due)

    async def _withdraw(self, client: LoadClient, name: str) -> None:
        for document in await insist(partial(client.list_documents, name)):
            withdraw = partial(client.withdraw_document, document)
            withdrawn = await insist(partial(withdraw, action_id=secrets.token_bytes(16)))
            self._expect(name, withdrawn.outcome.name, "DONE")
        self._files[name] = None

    def _expect(self, name: str, answer: object, due: object) -> None:
        if answer != due:
            self._recorder.unexpected.append(f"{name} got {answer!r} instead of {due!r}")
