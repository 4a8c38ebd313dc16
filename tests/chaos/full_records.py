"""The records of the further workloads, added to those of the shipped run."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Self

from chaos.sealed.results import count_kinds
from quorate_operations.chaos.run.records import NodeFinal, Op, Run
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from support.clubs.store_desks import StoreCall, StoreFinal


@dataclass(frozen=True, slots=True, kw_only=True)
class Backup:
    """When a backup was made: it holds everything as it was at some moment in between."""

    began_s: float
    ended_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Copy:
    """What a second cluster, restored from a backup, says in the end; `ops` are questions to it."""

    name: str
    backup: Backup
    finals: tuple[NodeFinal, ...]
    ops: tuple[Op, ...]
    store: StoreFinal | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class SealedElection:
    """What is left of a sealed election, for anybody to judge.

    `stage`: how far it came, by its name in `SealedStage`; `ballots`: every voter's files, with the
    receipts that they got; `records`: as they were fetched on the way, by when; `finals`: the
    record as each node has it when everything is mended; empty: it gave none; `marks`: the key
    of each acknowledged mark for a paper ballot, by number.
    """

    name: str
    e: bytes
    stage: str
    ballots: tuple[bytes, ...]
    records: Mapping[str, bytes]
    finals: Mapping[str, bytes]
    marks: Mapping[int, bytes] = field(default_factory=dict[int, bytes])


@dataclass(frozen=True, slots=True, kw_only=True)
class PaperFinal:
    """A node's marked numbers, its result's counts, and what that result states about paper."""

    marks: tuple[int, ...]
    counts: tuple[int, ...]
    stated: Mapping[str, int]


@dataclass(frozen=True, slots=True, kw_only=True)
class PaperElection:
    """A plain election in which phones voted for the first choice, and papers for the second.

    `races`: the outcomes of each number's mark and online ballot; `papers`: how many were
    acknowledged; `finals`: by node, when everything is mended.
    """

    name: str
    races: Mapping[int, tuple[str, str]]
    papers: int
    finals: Mapping[str, PaperFinal] = field(default_factory=dict[str, PaperFinal])


@dataclass(frozen=True, slots=True, kw_only=True)
class FullRun(Run):
    """A run with all further workloads."""

    copies: tuple[Copy, ...] = ()
    sealed: tuple[SealedElection, ...] = ()
    paper: tuple[PaperElection, ...] = ()
    proxy_votes: int = 0  # the meeting's votes that were judged, and had a ballot by proxy
    erased: int = 0  # voters whose election was deleted, and whose name was erased
    rekey_races: int = 0  # codes that an officer tried to replace while their holders voted
    decisions: int = 0  # of a board, each closed by its last ballot
    sets: int = 0  # of elections, each voted in and counted
    store_calls: tuple[StoreCall, ...] = ()
    stores: Mapping[str, StoreFinal] = field(default_factory=dict[str, StoreFinal])  # by node
    statements: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    """What each node wrote down about sealed elections before it signed it: its file."""

    @classmethod
    def extend(cls, run: Run, **further) -> Self:
        """Return a plain run with further records."""
        return cls(**{field.name: getattr(run, field.name) for field in fields(Run)}, **further)

    def further_figures(self) -> Mapping[str, object]:
        return {
            "proxy_votes": self.proxy_votes,
            "erased": self.erased,
            "rekey_races": self.rekey_races,
            "decisions": self.decisions,
            "sets": self.sets,
            "paper_races": sum(len(election.races) for election in self.paper),
            "store_commits": max((len(store.records) for store in self.stores.values()), default=0),
            "sealed": {
                "held": len(self.sealed),
                "final": self._sealed_to_their_end(),
                "ballots": sum(len(election.ballots) for election in self.sealed),
                **self._sealed_kinds(),
            },
        }

    def further_facts(self) -> Mapping[str, str]:
        final = self._sealed_to_their_end()
        return {
            "sealed elections": f"{len(self.sealed)} held, {final} to their end",
            "meeting": f"{self.proxy_votes} votes with ballots by proxy",
            "erased": f"{self.erased} voters, with their elections",
        }

    def _sealed_kinds(self) -> Counter[str]:
        """Return the kinds of votes in the sealed elections' outcomes."""
        kinds = Counter[str]()
        for election in self.sealed:
            written = max(election.finals.values(), key=len, default=b"")
            if not written:
                continue
            _, record = audit(archive.read(written))
            if record is not None and record.outcome is not None:
                kinds.update(count_kinds(record))
        return kinds

    def _sealed_to_their_end(self) -> int:
        return sum(election.stage == "FINAL" for election in self.sealed)
