"""The nodes of a stage as a cluster: what they say of themselves, and when they are at one."""

import asyncio

from chaos.node_processes import Crew
from chaos.node_status import Views, agreed_leader
from chaos.nodes import NodeEnded
from chaos.tools import eventually
from quorate_client import AsyncClient, Profile, QuorateError
from quorate_proto.v1 import cluster_pb2


class Company(Crew):
    """See `Crew`. Nobody can be asked before there is a `profile`."""

    _profile: Profile | None = None
    _views: Views | None = None

    @property
    def profile(self) -> Profile:
        """The whole cluster as its clients see it now."""
        assert self._profile is not None, "the stage is not set up"
        return self._profile

    def _see(self, profile: Profile) -> None:
        """Take a new profile, or the first."""
        self._profile = profile
        if self._views is None:
            self._views = Views(profile)
        else:
            self._views.follow(profile)

    async def status(
        self, name: str, *, include_digest: bool = False, timeout_s: float = 1.0
    ) -> cluster_pb2.NodeStatus | None:
        """Return what a node says of itself; None if it does not answer."""
        assert self._views is not None, "the stage is not set up"
        return await self._views.status(name, include_digest=include_digest, timeout_s=timeout_s)

    async def wait_ready(self, *names: str, timeout_s: float = 30.0) -> None:
        """Wait until these nodes (or the healthy ones) are ready, and follow one leader in a term.

        Raises NodeEnded, with its last line, if one ends or does not become ready.
        """
        said: dict[str, str] = {}

        async def at_one() -> bool:
            waiting = names or self.healthy
            for name in waiting:
                if not self.running(name):
                    raise NodeEnded(self.ending(name))
            answers = await asyncio.gather(*(self.status(name) for name in waiting))
            views = [answer for answer in answers if answer is not None]
            said.update(
                (name, "nothing" if view is None else view.not_ready_reason)
                for name, view in zip(waiting, answers, strict=True)
            )
            leaders = {(view.term, view.leader_name) for view in views}
            if any(leader in self.faulty for _, leader in leaders):  # they have yet to notice
                return False
            return len(leaders) == 1 and [view.ready for view in views] == [True] * len(waiting)

        try:
            await eventually(at_one, "all are ready", timeout_s, poll_s=0.05)
        except TimeoutError:
            told = "; ".join(f"{name} says: {why}" for name, why in said.items() if why)
            raise NodeEnded(
                f"not ready after {timeout_s:g} s: {told or 'they follow different leaders'}"
            ) from None

    async def find_leader(self) -> str:
        """Return whom a majority takes for the leader now; empty if there is none."""
        answers = await asyncio.gather(*(self.status(name, timeout_s=0.5) for name in self.healthy))
        views = [answer for answer in answers if answer is not None]
        leader = agreed_leader(views, len(self.names))
        return leader if leader in self.healthy and self.running(leader) else ""

    async def leader(self, timeout_s: float = 30.0) -> str:
        """Return the leader, waiting for one. Raises TimeoutError."""

        async def found() -> str | None:
            return await self.find_leader() or None

        return await eventually(found, "a majority agrees on a leader", timeout_s)

    async def wait_counted(self, name: str, timeout_s: float = 60.0) -> None:
        """Wait until a member votes, and its copy counts. Raises NodeEnded, or TimeoutError."""

        async def counts() -> bool:
            if not self.running(name):
                raise NodeEnded(self.ending(name))
            try:
                async with AsyncClient(self.profile, timeout_s=5.0) as operator:
                    members = await operator.list_members()
            except QuorateError:
                return False
            return any(member.counts for member in members if member.name == name)

        await eventually(counts, f"{name} votes", timeout_s, poll_s=0.1)
