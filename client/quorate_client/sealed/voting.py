"""What voters, and whoever looks at the record, do with a sealed election."""

import os
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from secrets import token_bytes

from quorate_client.errors import NotDone, Unknown
from quorate_client.fields import arguments
from quorate_client.methods.roll import RollKeeping
from quorate_client.sealed import keeping, trusting
from quorate_client.sealed.asking import AskingAll
from quorate_client.sealed.comparing import agreed_weight, count_alike
from quorate_client.sealed.envelope import Envelope
from quorate_client.sealed.hearing import Hearing, SealedCast, majority_of
from quorate_client.sealed.record_file import RecordWriter, read_record
from quorate_client.sealed.trusting import SealedElection
from quorate_client.tokens import VoterKey
from quorate_client.transport.downloads import download
from quorate_proto.signing.writing import digest
from quorate_proto.v1 import record_pb2, sealed_pb2
from quorate_proto.v1.record_pb2_grpc import RecordServiceStub
from quorate_proto.v1.sealed_pb2_grpc import SealedBallotServiceStub
from quorate_record.papers import messages
from quorate_record.papers.definition import Definition
from quorate_record.sealing.sealing import SEED_BYTES, seal_ballot
from quorate_record.voters.ballot_file import BallotFile


class SealedVoting(RollKeeping):
    """See `aio.AsyncClient`."""

    async def get_sealed_election(self, name: str, *, e: bytes = b"") -> SealedElection:
        """Return a sealed election; NotFound, also for one that is not sealed.

        Args:
            name: its name; "" if the whole hash is known.
            e: at least the first 20 bytes of the hash that names it, as `read_printed` takes them
                from a letter; Untrusted if this is another election.
        """
        answer = await self._ask(
            lambda channel: RecordServiceStub(channel).GetSealedElection,
            record_pb2.GetSealedElectionRequest(name=arguments.text(name, "name"))
            if name
            else record_pb2.GetSealedElectionRequest(election=e),
        )
        return trusting.read(answer, e, self._profile)

    async def seal_vote(
        self,
        election: SealedElection,
        vote: Sequence[object],
        file: str | os.PathLike[str],
        *,
        by: VoterKey,
    ) -> BallotFile:
        """Seal a vote, and write it into a new file; `cast_sealed` sends it.

        Raises Untrusted if the election lacks a signature, or the roll has other keys than hers;
        NotDone if no majority of the nodes tells the same weight.

        Args:
            election: as `get_sealed_election` returns it. Compare `printed` with the letter first,
                unless it `is_named`.
            vote: the answers to all questions, as `cast_vote` takes them.
            file: gets what is needed to cast the ballot, to find it later, and to complain. With
                the published record it shows how she voted.
            by: the voter, with her ballot key.
        """
        self._check_open()
        path = arguments.path(file, "file")
        election.check()
        entry = await self.get_my_entry(by=by)
        trusting.check_entry(entry, by)
        if by.ballot_key is None:
            raise ValueError("no ballot key")  # never: it was checked
        key = entry.ballot_key
        definition, seed = election.definition, token_bytes(SEED_BYTES)
        weight = await self._weight_of(by, definition, entry.weight)
        sealed = seal_ballot(definition, weight, key, vote, seed)
        signature = by.ballot_key.sign(messages.ballot(definition.e, key, sealed.cast))
        ballot = BallotFile(definition, entry.number, weight, key, tuple(vote), seed, signature)
        keeping.keep_new(path, ballot)
        return ballot

    async def _weight_of(self, by: VoterKey, definition: Definition, told: int) -> int:
        """Return her weight. `told`: by one node, which will do if there is no other to tell."""
        nodes, weights = self._given_nodes, {of.weight for of in definition.classes}
        if weights == {told} or len(nodes) < definition.majority:
            return told
        return await agreed_weight(
            self._routes.clients(),
            await self._tokens.get(self._call(), by),
            nodes=nodes,
            majority=majority_of(nodes, definition),
            timeout_s=self._timeout_s,
        )

    async def cast_sealed(
        self,
        file: str | os.PathLike[str],
        *,
        repeated: bool = True,
        progress: Callable[[SealedCast], None] | None = None,
    ) -> SealedCast:
        """Send the ballot in a file, until a majority of the nodes has signed for it.

        It needs no login, and may be repeated at any time: the same ballot is counted once. If the
        answer is ACCEPTED but not `is_cast`, some signatures are still missing: repeat it. The file
        gets the receipt.

        Args:
            file: as `seal_vote` has written it.
            repeated: it may have been sent before; then it is never certain that it was not.
            progress: told when the ballot is accepted, and signatures are missing.
        """
        self._check_open()
        path = arguments.path(file, "file")
        ballot = keeping.read_sealed_ballot(path)
        envelope = Envelope.of(ballot)
        hearing = Hearing(envelope, self._given_nodes, ballot.receipt)

        def hear(node: str, answer: sealed_pb2.CastSealedBallotResponse) -> bool:
            hearing.hear(node, answer)
            result = hearing.result
            if progress is not None and result is not None and not hearing.is_over:
                progress(result)
            return hearing.is_over

        if not hearing.is_over:
            try:
                definite, why = await self._send(envelope, hear)
            finally:  # whatever was signed stays, also after Ctrl-C
                _keep(path, ballot, hearing.result)
            if hearing.result is None:
                raise _unanswered(ballot, hearing.doubts or why, definite=definite and not repeated)
        result = hearing.result
        if result is None:
            raise NotDone("no node has answered")
        return result

    async def fetch_record(
        self,
        e: bytes,
        file: str | os.PathLike[str],
        *,
        progress: Callable[[int], None] | None = None,
    ) -> int:
        """Write the record of a sealed election into a file; return its size in bytes.

        It tells no node whose ballot is looked for. Nothing in it is checked but that it is what a
        node has sent: `quorate_record.audit` judges it.

        Args:
            e: the hash that names the election, 32 bytes.
            file: it is there whole, or not at all; an older one is replaced.
            progress: told how many bytes have come.
        """
        self._check_open()
        with RecordWriter(arguments.path(file, "file"), e) as writer:

            def take(part: record_pb2.FetchRecordResponse) -> bool:
                is_whole = writer.take(part)
                if progress is not None:
                    progress(writer.request.offset)
                return is_whole

            await download(
                self._routes.clients(),
                lambda channel: RecordServiceStub(channel).FetchRecord,
                writer.request,
                take,
                timeout_s=self._timeout_s,
                resumes=True,
            )
            return writer.finish()

    async def compare_record(self, e: bytes, file: str | os.PathLike[str]) -> int:
        """Return how many nodes have the same record as a file, byte for byte.

        One node alone could leave out what came last. Trustees and auditors want more than half.

        Args:
            e: the hash that names the election, 32 bytes.
            file: as `fetch_record` has written it.
        """
        self._check_open()
        record = read_record(arguments.path(file, "file"))
        request = record_pb2.FetchRecordRequest(
            election=e, offset=len(record), sha256=digest(record)
        )
        return await count_alike(self._routes.clients(), request, self._timeout_s)

    async def _send(
        self, ballot: Envelope, hear: Callable[[str, sealed_pb2.CastSealedBallotResponse], bool]
    ) -> tuple[bool, str]:
        """Ask the nodes until that is enough, or the time is over.

        Returns whether each attempt that failed has certainly done nothing, and why the last did.
        """
        asking = AskingAll(
            self._routes.clients(),
            lambda channel: SealedBallotServiceStub(channel).CastSealedBallot,
            ballot.request,
            hear,
        )
        await asking.ask(self._given_nodes, self._timeout_s)
        return asking.is_definite, asking.why or "no node has answered in time"

    @property
    def _given_nodes(self) -> list[str]:
        return [node.client for node in self._profile.nodes]


def _keep(path: Path, ballot: BallotFile, result: SealedCast | None) -> None:
    """Put the receipt beside its ballot, if it has more signatures now."""
    if result is not None and result.signed and result.receipt != ballot.receipt:
        keeping.keep_receipt(path, replace(ballot, receipt=result.receipt))


def _unanswered(ballot: BallotFile, why: str, *, definite: bool) -> NotDone | Unknown:
    if definite:
        return NotDone(f"{why}; try again, or look at the nodes' logs")
    return Unknown(
        f"it may have been done or not ({why}); repeat it with the same file",
        ballot.signature[:16],
    )
