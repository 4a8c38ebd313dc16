"""Before the last trustee has opened the ballots, no node has anything that tells a choice.

Everything that a node has is searched, byte by byte, for whatever could tell one, however it might
be written: its folder (journal, snapshots, receipts, lists), its log at the level debug, its
metrics, its memory, and a backup. When all is opened, the same search finds the votes.
"""

import re
import sys
from base64 import b64encode
from collections.abc import Iterator
from functools import partial
from itertools import chain, product
from pathlib import Path
from typing import cast

import pytest

from quorate_client import Client, SealedStage
from quorate_counting import Question
from quorate_proto.signing.encoding import to_json
from quorate_record.voters.ballot_file import BallotFile
from support.nodes.backup_files import decrypted
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.on_nodes import TRUSTEES, Announced, announce, opened
from support.services.monitoring import get

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAME = "Board"
OPEN_S = 15.0
CHOICES = 12
ORDER = Question(
    "order", "In which order?", tuple(f"item {each}" for each in range(CHOICES)), "schulze", max=12
)
VOTES = {
    "ada": [[each] for each in (7, 2, 11, 3, 0, 9, 5, 1, 10, 4, 8, 6)],
    "bob": [[each] for each in (4, 10, 6, 1, 8, 11, 0, 5, 2, 9, 3, 7)],
}
PIECE_BYTES = 64 << 20
WORD = 8
MAPPED = re.compile(r"([0-9a-f]+)-([0-9a-f]+) r")


class Talkative(LocalCluster):
    """Nodes that log all they can."""

    def start(self, name: str, *flags: str, prefix: tuple[str, ...] = ()) -> None:
        """Start one node."""
        super().start(name, "--log-level", "debug", *flags, prefix=prefix)


def spellings(secret: bytes) -> Iterator[bytes]:
    """Yield how some bytes may stand anywhere: as they are, in hex, or within base64."""
    yield secret
    yield secret.hex().encode()
    yield secret.hex().upper().encode()
    for shift in range(3):
        whole = b64encode(bytes(shift) + secret)
        inner = whole[4 if shift else 0 : len(whole) // 4 * 4 - 4]
        yield inner
        yield inner.translate(bytes.maketrans(b"+/", b"-_"))


def telling(ballot: BallotFile) -> set[bytes]:
    """Return everything that tells a choice, or by which it can be found in the end."""
    sealed, [answer] = ballot.sealed(), ballot.answers
    numbers = [number for [number] in cast("list[list[int]]", answer)]
    secrets = [
        ballot.seed,
        sealed.tracker.encode(),
        sealed.layers[-1].rstrip(),
        to_json(answer),
        bytes(numbers),
        *(layer[:48] for layer in sealed.layers[1:]),
        *sealed.ephemerals,
    ]
    written = {str(answer).encode(), str(numbers).encode(), to_json(numbers)}
    return written.union(*map(spellings, secrets))


def memory(pid: int) -> Iterator[bytes]:
    """Yield all that a process has in its memory."""
    maps = Path(f"/proc/{pid}/maps").read_text()
    with Path(f"/proc/{pid}/mem").open("rb", buffering=0) as whole:
        for start, end in MAPPED.findall(maps):
            at, until = int(start, 16), int(end, 16)
            while at < until:
                try:
                    whole.seek(at)
                    piece = whole.read(min(PIECE_BYTES, until - at))
                except (OSError, ValueError, OverflowError):
                    break  # the kernel's own pages
                yield piece
                at += len(piece) or until


def files(folder: Path) -> Iterator[bytes]:
    """Yield what the files of a folder hold."""
    yield from (path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file())


def places(cluster: LocalCluster, backup: Path) -> Iterator[tuple[str, Iterator[bytes]]]:
    """Yield everything that can be searched, and what it is."""
    yield "the backup", iter([decrypted(backup, cluster.folder)])
    for name, process in cluster.processes.items():
        yield f"the folder of {name}", files(cluster.folder / "nodes" / name)
        yield f"the log of {name}", iter([cluster.log(name).read_bytes()])
        yield f"the metrics of {name}", iter([get(cluster, name, "/metrics")[1].encode()])
        yield f"the memory of {name}", memory(process.pid)


def found(pieces: Iterator[bytes], wanted: set[bytes]) -> set[bytes]:
    """Return which of these bytes are there.

    Hundreds of searches through a node's memory take a minute, so one pass rules out most of them.
    Wherever 15 bytes or more stand, one of their first eight windows of 8 bytes is an aligned word.
    """
    windows = {
        each: {int.from_bytes(each[at : at + WORD], sys.byteorder) for at in range(WORD)}
        for each in wanted
        if len(each) >= 2 * WORD - 1
    }
    every_window = set().union(*windows.values())
    seen = set[bytes]()
    for piece in pieces:
        words = memoryview(piece)[: len(piece) // WORD * WORD].cast("Q")
        present = every_window.intersection(words)
        possible = (each for each in wanted if each not in windows or windows[each] & present)
        seen.update(each for each in possible if each in piece)
    return seen


@pytest.mark.parametrize("length", [12, 14, 15, 16, 48])
def test_the_search_finds_bytes_wherever_they_stand(length: int) -> None:
    needle, other = bytes(range(1, length + 1)), bytes(range(1, length)) + b"?"
    for before, after in product(range(2 * WORD), repeat=2):
        assert found(iter([bytes(before) + needle + bytes(after)]), {needle, other}) == {needle}


def vote(client: Client, held: Announced, folder: Path) -> list[BallotFile]:
    """Let everybody vote."""
    election = client.get_sealed_election(NAME, e=held.definition.e)
    for name, order in VOTES.items():
        file = folder / f"{name}.ballot"
        client.seal_vote(election, [order], file, by=held.voters[name])
        assert client.cast_sealed(file).is_cast
    return [BallotFile.read((folder / f"{name}.ballot").read_bytes()) for name in VOTES]


def test_no_node_has_anything_that_tells_a_choice_before_the_last_trustee_opens(
    tmp_path: Path,
) -> None:
    with Talkative(tmp_path / "cluster") as cluster, Client(cluster.folder) as client:
        held = announce(client, NAME, [*VOTES], seconds=OPEN_S, questions=(ORDER,))
        ballots = vote(client, held, tmp_path)
        secrets = set(chain.from_iterable(map(telling, ballots)))
        public = {ballot.sealed().cast for ballot in ballots}

        def at(stage: SealedStage) -> bool:
            return client.get_sealed_election(NAME).stage == stage

        eventually(partial(at, SealedStage.OPENING), "the nodes agree on the board", 60)
        backup = client.backup(tmp_path / "backup").path
        for where, pieces in places(cluster, backup):
            seen = found(pieces, secrets | public)
            assert not seen & secrets, f"{where} tells a choice"
            if where.startswith(("the folder", "the memory", "the backup")):
                assert seen == public, f"{where} was not searched"

        for layer, keys in enumerate(held.trustees, 1):
            record = tmp_path / f"{layer}.qrecord"
            client.fetch_record(held.definition.e, record)
            layers = opened(held.definition, keys, layer, record.read_bytes())
            client.put_opening(held.definition.e, layers)
        assert len(held.trustees) == len(TRUSTEES)
        eventually(partial(at, SealedStage.COUNTED), "the nodes have counted", 60)
        votes = {ballot.sealed().layers[-1].rstrip() for ballot in ballots}
        for name in cluster.names:
            seen = found(files(cluster.folder / "nodes" / name), secrets)
            assert votes <= seen, "the search would have found nothing"
