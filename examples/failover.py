"""Hold an election on three nodes, kill the leader halfway, and check every ballot."""

import asyncio
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Generator
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    AsyncClient,
    CastBallotOutcome,
    CheckBallotOutcome,
    QuorateError,
    RegisterVoterOutcome,
    VoterKey,
)
from quorate_counting.definition import Definition
from quorate_counting.questions import Question

QUORATE = Path(sys.executable).with_name("quorate")
FIRST_PORT = os.environ.get("FIRST_PORT", "8401")
ELECTION = "lunch"
GROUP = "staff"
CHOICES = ("soup", "pizza", "salad")
VOTERS = 100
AT_ONCE = 10
STARTING = ("started", "waiting")  # the events of `quorate up` before its nodes are ready


async def hold_election(folder: Path) -> bool:
    """Return whether every voter's ballot was acknowledged, and counted exactly once."""
    async with AsyncClient(folder) as client:  # as the registrar, whose certificate is there
        voters = [await register(client, f"voter-{number}") for number in range(VOTERS)]
        await open_election(client)
        print(f"{len(voters)} voters are casting their ballots, {AT_ONCE} at a time.")

        leader = await find_leader(client)
        slots = asyncio.Semaphore(AT_ONCE)
        acknowledged: Counter[str] = Counter()
        ballot_ids: dict[str, bytes] = {}

        async def vote(voter: VoterKey) -> None:
            choice = random.choice(CHOICES)
            async with slots:
                # If a node dies, the client repeats the request on another, under the same id.
                ballot = await client.cast_ballot(ELECTION, choice, by=voter)
            expect(ballot.outcome, CastBallotOutcome.COUNTED)
            acknowledged[choice] += 1
            ballot_ids[voter.name] = ballot.receipt.ballot_id
            if len(ballot_ids) == VOTERS // 2:  # other ballots are on their way at this moment
                kill(folder, leader)
                print(f"Killed the leader, {leader}, after {len(ballot_ids)} ballots.")

        await asyncio.gather(*map(vote, voters))
        print(f"The new leader is {await find_leader(client)}.")

        expect((await client.close_election(ELECTION)).outcome, ActionOutcome.DONE)
        results = await client.wait_results(ELECTION)
        checks = [
            await client.check_ballot(ELECTION, voter=name, ballot_id=ballot_id)
            for name, ballot_id in ballot_ids.items()
        ]

    counted = Counter({count.choice: count.count for count in results.counts})
    for choice in CHOICES:
        print(f"  {choice}: {acknowledged[choice]} acknowledged, {counted[choice]} counted")
    confirmed = sum(check.outcome == CheckBallotOutcome.COUNTED for check in checks)
    print(f"The cluster confirms {confirmed} of {len(checks)} receipts.")
    return counted == acknowledged and confirmed == len(voters)


async def register(client: AsyncClient, name: str) -> VoterKey:
    """Make a voter's key, and register its public half."""
    key = Ed25519PrivateKey.generate()
    outcome = await client.register_voter(name, group=GROUP, key=key.public_key())
    expect(outcome, RegisterVoterOutcome.REGISTERED)
    return VoterKey(name, key)


async def open_election(client: AsyncClient) -> None:
    """Announce an election that the registrar may close early."""
    ends = await client.cluster_clock() + timedelta(hours=1)
    definition = Definition(
        title="Lunch",
        questions=(Question("dish", "What do we eat?", CHOICES, "plurality"),),
        groups=(GROUP,),
        ends_us=int(ends.timestamp()) * 1_000_000,
        close_by_hand=True,
    )
    expect((await client.put_draft(ELECTION, definition)).outcome, ActionOutcome.DONE)
    expect((await client.announce_election(ELECTION, definition)).outcome, ActionOutcome.DONE)


async def find_leader(client: AsyncClient) -> str:
    """Return the leader's name, as the node that answers knows it."""
    status = await client.cluster_status()
    return next(node.leader_name for node in status.nodes if node.name == status.answered_by)


def expect(outcome: object, wanted: object) -> None:
    """Stop at a rejection. The client returns those, and raises only if there is no decision."""
    if outcome != wanted:
        raise QuorateError(f"the cluster answered {outcome}, not {wanted}")


def kill(folder: Path, name: str) -> None:
    """Kill a node without warning. `quorate up` lists the processes in run.json."""
    nodes = json.loads((folder / "run.json").read_bytes())["nodes"]
    os.kill(next(node["pid"] for node in nodes if node["name"] == name), signal.SIGKILL)


@contextmanager
def three_nodes() -> Generator[Path]:
    """Run a new cluster, and yield its folder. Stop and delete it afterwards."""
    with tempfile.TemporaryDirectory(prefix="quorate-example-") as temporary:
        folder = Path(temporary, "cluster")
        init: list[str | Path] = [QUORATE, "init", folder, "--client-port", FIRST_PORT]
        subprocess.run(init, stdout=subprocess.DEVNULL, check=True)
        with subprocess.Popen([QUORATE, "up", folder, "--json"], stdout=subprocess.PIPE) as up:
            try:
                events = map(json.loads, up.stdout or ())
                event = next(event for event in events if event.get("event") not in STARTING)
                if event.get("event") != "ready":
                    raise QuorateError(f"a node did not start: {event.get('why', event)}")
                yield folder
            finally:
                up.terminate()
                up.communicate()


def main() -> int | str:
    """Return the exit status, or an error's text."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # clean up as after Ctrl-C
    print("Starting three nodes.")
    try:
        with three_nodes() as folder:
            passed = asyncio.run(hold_election(folder))
    except (QuorateError, subprocess.CalledProcessError) as error:
        return f"error: {error}"
    except KeyboardInterrupt:
        return 130
    if not passed:
        return "error: the count differs from the acknowledged ballots"
    print("Every acknowledged ballot was counted exactly once.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
