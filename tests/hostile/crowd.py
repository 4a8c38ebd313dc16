"""Many connections of one attacker, each made again when the node ends it."""

import asyncio
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import Protocol, TypeVar

from hostile.line import Line, Target

AGAIN_S = 10.0  # after the node has hung up: these attackers hold, they do not flood


class Ended(Protocol):
    """Something that can be hung up."""

    begun: asyncio.Event
    """Whether it holds all that it ever will."""

    def close(self) -> None: ...


Held = TypeVar("Held", bound=Ended)


async def crowd(
    targets: Sequence[Target],
    each: int,
    work: Callable[[Held], Awaitable[None]],
    connect: Callable[[Target], Awaitable[Held]],
) -> None:
    """Hold `each` connections to every node, for ever."""

    async def hold(target: Target, begun: asyncio.Event) -> None:
        while True:
            try:
                held = await connect(target)
                held.begun = begun
                try:
                    await work(held)
                finally:
                    held.close()
            except (OSError, asyncio.IncompleteReadError):  # refused, or ended by the node
                begun.set()
                await asyncio.sleep(AGAIN_S)

    async with asyncio.TaskGroup() as tasks:
        begun = [asyncio.Event() for _ in range(each * len(targets))]
        for number, event in enumerate(begun):
            tasks.create_task(hold(targets[number % len(targets)], event))
        for event in begun:
            await event.wait()
        say_on()


async def callers(
    targets: Sequence[Target], each: int, work: Callable[[Line], Awaitable[None]]
) -> None:
    """Hold `each` connections of HTTP/2 to every node, for ever."""
    await crowd(targets, each, work, Line.open)


def say_on() -> None:
    """Tell the parent process that the attack is on."""
    sys.stdout.write("on\n")
    sys.stdout.flush()
