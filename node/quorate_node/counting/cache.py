"""Counts each election when it ends, and caches the results.

This concerns unsealed elections with a definition, whose ballot box is a `ContestBox`. The box has
profiles: a profile maps each distinct answer to a question to the votes that it got. A result is
canonical JSON, so that the nodes can compare theirs by hash.

Rule 1: every node counts independently. The first committed result is authoritative. A node that
counts a different one stops with exit status 70 rather than answer.
Rule 2: one election is counted at a time. A small one (see `work`) is counted in a thread, and any
other in a child process, since 100,000 rankings take seconds. Both run `result_of`.
Rule 3: the state holds only the hashes of results. After a restart a node recounts on demand.
Once the ballots are deleted, the state holds the result itself.
"""

import asyncio
import json
import logging
import sys
import zlib
from asyncio.subprocess import DEVNULL, PIPE, Process
from collections.abc import AsyncGenerator, Callable, Iterable
from contextlib import asynccontextmanager, suppress
from functools import partial
from hashlib import sha256
from typing import NamedTuple, TypeVar

from quorate_counting.answers import Profile
from quorate_counting.questions import Question
from quorate_node.counting.child import LENGTH, result_of
from quorate_node.counting.work import is_small
from quorate_node.timers import wait_for_change
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import ClusterError, Elections, Outcome, Replica
from quorate_replication.errors import FailStop
from quorate_replication.runtime import fail_stop
from quorate_replication.state.ballot_box.contest import ContestBox, CountFacts, profile_layout
from quorate_replication.state.election import Deletion, holds

log = logging.getLogger(__name__)

_T = TypeVar("_T")

MAX_CACHED_RESULTS = 100
"""A result takes a few kilobytes, or hundreds if it has many rounds."""
COUNT_TIMEOUT_S = 3600.0
PAUSE_S = 1.0  # after a child process failed
RETRY_S = 0.25
TIMEOUT_S = 5.0
# The program of a child process. `{}` stands for the module with its `main`.
_CHILD = """\
from quorate_common.startup import importing
with importing():
    from {} import main
main()"""


class _FrozenElection(NamedTuple):
    """An immutable copy of a finished election."""

    request_id: bytes
    """The id of the action that announced it, by which its result is cached."""
    contest: ContestBox
    facts: CountFacts
    deletion: Deletion | None = None
    """If the ballots were deleted, this has the compressed result that replaced them."""


class ResultCache:
    """Counts elections and caches their results."""

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._results: dict[bytes, bytes] = {}  # by the announcing action's id, newest last
        self._lock = asyncio.Lock()

    async def run(self) -> None:
        """Count every finished election, until cancelled."""
        while True:
            since = self._replica.changes
            uncounted = await self._replica.read(_list_uncounted)
            for name in uncounted:
                await self._commit_hash(name)
            await wait_for_change(self._replica, since, RETRY_S if uncounted else None)

    async def result(self, name: str) -> bytes | None:
        """Return the result of a finished election, or None if there is no such election."""
        async with self._lock:
            frozen = await self._replica.read(lambda state: _freeze(state, name))
            if frozen is None:
                return None
            result = self._results.get(frozen.request_id)
            if result is None:
                result = await _count(frozen)
                self._remember(frozen.request_id, result)

        committed_hash = frozen.contest.result  # empty until some node's hash is committed
        if committed_hash and committed_hash != sha256(result).digest():
            _stop_on_mismatch(name)
        return result

    def _remember(self, request_id: bytes, result: bytes) -> None:
        """Cache a result, and drop the oldest ones beyond `MAX_CACHED_RESULTS`."""
        self._results[request_id] = result
        while len(self._results) > MAX_CACHED_RESULTS:
            oldest_id = next(iter(self._results))
            del self._results[oldest_id]

    async def _commit_hash(self, name: str) -> None:
        """Propose a result's hash, which the state compares with the other nodes'."""
        result = await self.result(name)
        if result is None:
            return
        command = pb.RecordResult(name=name, digest=sha256(result).digest())
        with suppress(ClusterError):  # retried until some node's hash is committed
            outcome = await self._replica.propose(pb.Command(record_result=command), TIMEOUT_S)
            if outcome is Outcome.RESULT_DIFFERS:
                _stop_on_mismatch(name)


def _stop_on_mismatch(name: str) -> None:
    """Stop the process, because this node's result differs from the committed one (rule 1)."""
    fail_stop(
        FailStop(f"this node has counted another result of {name!r} than the cluster has committed")
    )


def _list_uncounted(state: Elections) -> list[str]:
    """Return the names of the elections to count. One that a restore holds must wait."""
    return [name for name in state.uncounted if not state.is_held(state.elections[name])]


def _freeze(state: Elections, name: str) -> _FrozenElection | None:
    """Return a copy of an election, unless it is unknown, sealed, annulled, open or held."""
    election = state.elections.get(name)
    if not holds(election, ContestBox) or election.annulled_because:
        return None
    if not election.box.closed or state.is_held(election):
        return None
    facts = state.count_facts(election)
    return _FrozenElection(election.request_id, election.box.copy(), facts, election.deletion)


async def _count(frozen: _FrozenElection) -> bytes:
    """Return an election's result, from a thread or a child process (rule 2).

    A count that fails is repeated until it succeeds.
    """
    if frozen.deletion is not None:  # rule 3
        return zlib.decompress(frozen.deletion.result)

    box = frozen.contest
    if _fits_in_thread(frozen):
        # `definition` is the definition's bytes, and `terms` the same when parsed.
        profiles = [_to_profile(stored.in_order()) for stored in box.profiles]
        count = partial(result_of, box.definition, box.terms, profiles, frozen.facts)
        result = await try_in_thread(count)
        if result is not None:
            return result

    while True:
        async with child_process("quorate_node.counting.child", COUNT_TIMEOUT_S) as child:
            result, _ = await asyncio.gather(_read_output(child), _write_input(child, frozen))
            if await child.wait() == 0:
                return result
        log.warning("counting an election failed with status %s: trying again", child.returncode)
        await asyncio.sleep(PAUSE_S)


def _to_profile(answers: Iterable[tuple[str, int]]) -> Profile:
    """Convert answers and their weights from the state, which keeps the bytes as Latin-1 text."""
    return {packed.encode("latin-1"): weight for packed, weight in answers}


def _fits_in_thread(frozen: _FrozenElection) -> bool:
    """Return whether the count is estimated to be small enough for a thread."""
    box = frozen.contest
    definition = box.terms
    answer_counts: list[tuple[Question, int]] = []
    for (question_index, _), profile in zip(profile_layout(definition), box.profiles, strict=True):
        answer_counts.append((definition.questions[question_index], len(profile)))
    total_weight = max(box.weight, frozen.facts.voted.voters)
    return is_small(answer_counts, total_weight)


async def try_in_thread(work: Callable[[], _T]) -> _T | None:
    """Run small work in a thread. Return None if it fails: the caller then uses a child process.

    So a failure has the same effect whatever the size of the work.
    """
    try:
        return await asyncio.to_thread(work)
    except Exception as error:  # noqa: BLE001 - its text may hold a choice
        log.warning("work in a thread failed with %s: starting a process", type(error).__name__)
        return None


@asynccontextmanager
async def child_process(module: str, timeout_s: float) -> AsyncGenerator[Process]:
    """Run a module's `main` in a child process, with pipes, for the duration of a block.

    After the timeout the block ends without an exception. The child is killed when the block ends.
    """
    child = await asyncio.create_subprocess_exec(
        sys.executable, "-P", "-c", _CHILD.format(module), stdin=PIPE, stdout=PIPE, stderr=DEVNULL
    )
    try:
        with suppress(TimeoutError):
            async with asyncio.timeout(timeout_s):
                yield child
    finally:
        with suppress(ProcessLookupError):
            child.kill()
        await child.wait()


async def _read_output(child: Process) -> bytes:
    assert child.stdout is not None  # noqa: S101 - it is a pipe
    return await child.stdout.read()


async def _write_input(child: Process, frozen: _FrozenElection) -> None:
    """Send an election to the child. If the child has died, its exit status will show that."""
    assert child.stdin is not None  # noqa: S101 - it is a pipe
    with suppress(ConnectionError):
        for part in _input_parts(frozen):
            child.stdin.write(LENGTH.pack(len(part)) + part)
            await child.stdin.drain()
            await asyncio.sleep(0)  # yield to other tasks: `drain` rarely blocks
    child.stdin.close()


def _input_parts(frozen: _FrozenElection) -> Iterable[bytes]:
    """Yield the parts of the child's input, as `counting.child` describes them."""
    yield frozen.contest.definition
    yield json.dumps(frozen.facts).encode()
    for chunk in frozen.contest.profile_chunks():
        yield chunk.SerializeToString()
