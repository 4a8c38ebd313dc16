"""An honest voter's waiting time while unauthenticated clients attack every node.

A cluster of three nodes on this machine, with TLS, each in 512 MB where a cgroup may be made. The
voter casts a ballot over an open connection, over a new one with a new login each time,
and with the failover client, side by side. The attackers run on the same cores, as fast as these
let them: so the times are the worst case for a voter, not the limit of a node.

    PYTHONPATH=tests python -P benchmarks/under_attack.py --ballots 30 idle_connections silent_calls
"""

import argparse
import os
import platform
import statistics
import sys
import tempfile
from contextlib import nullcontext
from pathlib import Path

from hostile.attacks import ATTACKS
from hostile.nodes import SmallNodes, attacked
from hostile.voter import HonestVoter


def main() -> None:
    """Print a table in Markdown."""
    parser = argparse.ArgumentParser(description="An honest voter's latency under attack.")
    parser.add_argument("attacks", nargs="*", default=ATTACKS, metavar="ATTACK")
    parser.add_argument("--ballots", type=int, default=30, help="in each of three ways")
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        nodes = SmallNodes(Path(folder) / "cluster")
        try:
            with nodes:
                measure(nodes, given.attacks, given.ballots)
        finally:
            nodes.remove_groups()


def measure(nodes: SmallNodes, attacks: tuple[str, ...], ballots: int) -> None:
    """Cast ballots without an attack, then during each."""
    voter = HonestVoter(nodes.folder)
    ways = tuple(voter.cast(ballots))
    print(
        f"\n{platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}, "
        f"load {os.getloadavg()[0]:.1f}: `{' '.join(sys.argv)}`; "
        "milliseconds, median (range)\n"
    )
    print(f"| attack | {' | '.join(ways)} | most memory of a node |")
    print(f"|---|{'---|' * len(ways)}---|")
    for attack in (None, *attacks):
        with nullcontext() if attack is None else attacked(nodes.folder, attack):
            times = voter.cast(ballots)
        peak = max(nodes.peak_bytes(name) for name in nodes.names) >> 20
        cells = " | ".join(median_and_range(seconds) for seconds in times.values())
        print(f"| {(attack or 'none').replace('_', ' ')} | {cells} | {peak} MB |", flush=True)
        nodes.wait_ready()
    voter.close()


def median_and_range(seconds: list[float]) -> str:
    """Return the median and the range in milliseconds."""
    low, middle, high = min(seconds), statistics.median(seconds), max(seconds)
    return f"{middle * 1000:.0f} ({low * 1000:.0f} to {high * 1000:.0f})"


if __name__ == "__main__":
    main()
