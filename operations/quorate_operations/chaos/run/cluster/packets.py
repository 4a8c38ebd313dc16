"""Dropping packets with iptables.

The whole filter table is replaced, so this works only in a private network namespace.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from quorate_operations.chaos.run.cluster import namespace
from quorate_operations.chaos.run.tools import ToolError, run_tool


class Flow(NamedTuple):
    """The packets between a caller's address and a port, in both directions."""

    caller_host: str
    port: int


class PacketFilter:
    """The flows whose packets are dropped. Its methods raise ToolError."""

    def __init__(self) -> None:
        self._probabilities: dict[Flow, float] = {}

    async def drop(self, flows: Iterable[Flow], probability: float = 1.0) -> None:
        """Drop each packet of these flows with this probability."""
        for flow in flows:
            self._probabilities[flow] = probability
        await self._apply()

    async def accept(self, flows: Iterable[Flow]) -> None:
        """Stop dropping the packets of these flows."""
        dropped = self._probabilities.keys() & set(flows)
        for flow in dropped:
            del self._probabilities[flow]
        if dropped:
            await self._apply()

    async def _apply(self) -> None:
        if reason := namespace.why_not():
            raise ToolError(f"packets cannot be dropped here: {reason}")
        await run_tool("iptables-restore", stdin=_filter_table(self._probabilities).encode())


def _filter_table(probabilities: Mapping[Flow, float]) -> str:
    lines = ["*filter", ":INPUT ACCEPT [0:0]", ":FORWARD ACCEPT [0:0]", ":OUTPUT ACCEPT [0:0]"]
    for (host, port), probability in sorted(probabilities.items()):
        action = "-j DROP"
        if probability < 1:
            action = f"-m statistic --mode random --probability {probability:.4f} {action}"
        lines.append(f"-A INPUT -i lo -s {host} -p tcp --dport {port} {action}")
        lines.append(f"-A INPUT -i lo -d {host} -p tcp --sport {port} {action}")
    lines.append("COMMIT")
    return "\n".join(lines) + "\n"
