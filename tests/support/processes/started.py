"""Records the processes that asyncio starts."""

import asyncio

import pytest


def record_started(monkeypatch: pytest.MonkeyPatch) -> list[asyncio.subprocess.Process]:
    """Return a list that gets every process started from now on."""
    started = list[asyncio.subprocess.Process]()
    start = asyncio.create_subprocess_exec

    async def recording(*words, **options):
        started.append(await start(*words, **options))
        return started[-1]

    monkeypatch.setattr(asyncio, "create_subprocess_exec", recording)
    return started
