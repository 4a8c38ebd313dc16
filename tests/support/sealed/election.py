"""A sealed election in memory, from the first ballot to the final attestation.

A test calls `run`, or takes the steps one by one. `files` then returns the election's record.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from quorate_counting import Headcount
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import digest, to_base64, u64
from quorate_record.audit import officers as certificates
from quorate_record.crypto.onion import (
    LayerInput,
    LayerOutput,
    SealedBallot,
    open_layer,
    seal_ballot,
)
from quorate_record.formats import archive, audit_log, signed_messages, tally
from quorate_record.formats.ballots import Board, BoardRow
from quorate_record.formats.setup import Announcement
from quorate_record.formats.signed_messages import Head, Signed
from quorate_record.formats.tally import Copies, Opening, split_entries
from quorate_replication.state.ballot_box.sealed import (
    SIGNATURE_BYTES,
    Attested,
    is_signed_by_voter,
)
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.outcome import Outcome
from support.sealed.memory_cluster import ENDS, VOTERS, Town
from support.sealed.people import authority, officer, public, seed
from support.state.state_commands import SECOND

Cheat = Callable[[LayerOutput], LayerOutput]


class SealedElection(Town):
    """An election with a method for each step. `run()` takes all steps honestly."""

    def __init__(self, voters: Mapping[str, int] = VOTERS, **more: Any) -> None:
        super().__init__(voters, **more)
        self.ballots: dict[str, SealedBallot] = {}
        self.lists: dict[tuple[int, int], tuple[bytes, ...]] = {}
        self.accounts: dict[tuple[int, int], bytes] = {}
        self.counted: tally.Outcome | None = None

    def begin(self) -> None:
        """Do everything that comes before the first ballot."""
        self.enroll()
        self.freeze()
        self.define()
        self.accept()
        self.announce()
        self.attest(pb.Attest.KIND_ANNOUNCED)
        self.wait(self.definition.opens_us)

    def run(self, votes: Mapping[str, Sequence[object]] | None = None) -> None:
        """Hold the election. Voters who are not in `votes` choose by their number."""
        self.begin()
        votes = votes or {}
        for name, number in self.numbers.items():
            answers = votes.get(name, [[number % 3]])
            self.cast(name, *answers)
        self.close()
        for layer in range(1, len(self.trustees) + 1):
            self.open(layer)
        self.count()
        self.confirm()

    # ------------------------------------------------------------------ ballots

    def weight(self, name: str) -> int:
        return self.definition.ballot_weight(self.numbers[name], self.voters[name])

    def seal(self, name: str, *answers: object) -> SealedBallot:
        key = public(self.ballot_key(name))
        randomness = seed("ballot", name, answers)
        return seal_ballot(self.definition, self.weight(name), key, answers, randomness)

    def casting(self, name: str, ballot: bytes, signature: bytes | None = None) -> pb.Command:
        """Return the command that casts a ballot. Its voter signs it, unless one is given."""
        key = self.ballot_key(name)
        message = signed_messages.ballot(self.definition.e, public(key), ballot)
        cast = pb.CastSealed(
            election=self.definition.e,
            number=self.numbers[name],
            key=public(key),
            ballot=ballot,
            signature=key.sign(message) if signature is None else signature,
        )
        return pb.Command(cast_sealed=cast)

    def cast(self, name: str, *answers: object) -> Outcome:
        ballot = self.seal(name, *answers)
        outcome = self.do(self.casting(name, ballot.cast), at_us=self.now_us)
        if outcome is Outcome.ACCEPTED:
            self.ballots[name] = ballot
        return outcome

    # ------------------------------------------------------------------ the board

    def rows(self) -> list[BoardRow]:
        """Return the board as honest nodes make it."""
        election = self.state.sealed(self.definition.e)
        assert election is not None
        rows: list[BoardRow] = []
        for name, cast in election.participation.in_order():
            voter = self.signed.roll.get(name)
            assert voter is not None
            if not is_signed_by_voter(self.definition.e, voter.ballot_key, cast):
                continue
            signature = cast[:SIGNATURE_BYTES]
            ballot = cast[SIGNATURE_BYTES:]
            weight = self.definition.ballot_weight(voter.number, voter.weight)
            rows.append(BoardRow(voter.number, voter.ballot_key, ballot, signature, weight))
        return sorted(rows)

    def close(self) -> None:
        """Advance to the election's end, and let a majority sign the board."""
        self.wait(max(self.now_us, ENDS))
        self.board_rows = self.rows()
        ballots = Head.of(row.written for row in self.board_rows)
        self.attest(pb.Attest.KIND_BOARD, u64(ballots.count) + ballots.root)

    @property
    def board(self) -> Board:
        held = self.held
        assert held.ballots is not None
        assert held.roll is not None
        assert held.actions is not None
        signed = _signed(held.attested[pb.Attest.KIND_BOARD])
        return Board(held.actions, held.ballots, held.roll, signed)

    # ------------------------------------------------------------------ the layers

    def weights(self, *, withheld: bool) -> list[int]:
        """Return the weights that are opened, or those that stay sealed."""
        ballot_counts = Counter(row.weight for row in self.board_rows)
        sealed = set[int]()
        if self.definition.small == "withhold":
            minimum = self.definition.min_cast
            sealed = {weight for weight, count in ballot_counts.items() if count < minimum}
        return sorted(sealed if withheld else ballot_counts.keys() - sealed)

    def sealed_for(self, layer: int, weight: int) -> list[LayerInput]:
        """Return the encrypted entries of one weight that a layer's trustee has to open."""
        if layer > 1:
            return [LayerInput(entry) for entry in self.lists[layer - 1, weight]]
        return [LayerInput(row.ballot, row.key) for row in self.board_rows if row.weight == weight]

    def open(self, layer: int, cheat: Cheat = lambda opened: opened) -> None:
        """Decrypt a layer as its trustee. `cheat` may alter the output before it is signed."""
        keys = self.trustees[layer - 1]
        files = dict[str, bytes]()
        for weight in self.weights(withheld=False):
            given = self.sealed_for(layer, weight)
            opened = cheat(open_layer(self.definition, layer, weight, keys.opening, given))
            account = self.account(layer, weight, given, opened)
            files[archive.list_name(layer, weight)] = b"".join(opened.entries)
            files[archive.account_name(layer, weight)] = account.written
        self.hand_in(layer, files)

    def hand_in(self, layer: int, files: Mapping[str, bytes]) -> None:
        """Commit the hashes of a trustee's files as the next step."""
        step = pb.PutStep(election=self.definition.e, layer=layer)
        for _, weight in archive.layers_in(files):
            entries = files[archive.list_name(layer, weight)]
            account = files[archive.account_name(layer, weight)]
            length = self.definition.entry_bytes(layer)
            self.lists[layer, weight] = tuple(split_entries(entries, length))
            self.accounts[layer, weight] = account
            step.files.add(
                weight=weight,
                list=digest(entries),
                list_size=len(entries),
                account=digest(account),
                account_size=len(account),
            )
        accounts = [self.accounts[place] for place in archive.layers_in(files)]
        step.step = signed_messages.next_step(self.held.step_hashes()[-1], accounts)
        self.give(pb.Command(put_step=step))

    def account(
        self, layer: int, weight: int, given: Sequence[LayerInput], opened: LayerOutput
    ) -> Opening:
        """Return a trustee's signed account of decrypting one list."""
        account = Opening(
            layer=layer,
            weight=weight,
            before=merkle.root(entry.box for entry in given),
            after=merkle.root(opened.entries),
            taken=len(given),
            kept=len(opened.entries),
            surplus=opened.surplus,
            unopened=opened.unopened,
            copies=tuple(Copies(times, entry) for entry, times in opened.copies),
            by=layer,
        )
        previous = self.accounts.get((layer - 1, weight), self.board.message(self.definition.e))
        message = account.message(self.definition.e, previous)
        return replace(account, signature=self.trustees[layer - 1].signing.sign(message))

    # ------------------------------------------------------------------ the outcome

    def circumstances(self) -> tally.Circumstances:
        """Return the facts that honest nodes need for the count, besides the ballots."""
        election = self.state.sealed(self.definition.e)
        assert election is not None
        return tally.Circumstances(
            self.state.eligible.size(election),
            Headcount(len(self.board_rows), sum(row.weight for row in self.board_rows)),
            history_of(self.state, self.held).withdrawn,
            self.weights(withheld=True),
        )

    def count(self) -> None:
        """Count the votes, let a majority sign, and an officer publish."""
        last = len(self.trustees)
        held = self.held
        assert held.counted_actions is not None
        lists = {
            weight: entries for (layer, weight), entries in self.lists.items() if layer == last
        }
        standing = (held.counted_actions, held.step_hashes()[-1])
        self.counted = tally.tally(self.definition, lists, self.circumstances(), standing)
        self.attest(pb.Attest.KIND_OUTCOME, self.counted.hash)
        self.give(self.about("outcome", hash=to_base64(self.counted.hash)))

    def confirm(self) -> None:
        """Let the time for complaints pass, and an officer confirm."""
        assert self.counted is not None
        self.wait(self.now_us + (self.definition.complaints_s + 1) * SECOND)
        self.give(self.about("confirm", hash=to_base64(self.counted.hash)))
        self.attest(pb.Attest.KIND_FINAL)

    # ------------------------------------------------------------------ the record

    def files(self) -> dict[str, bytes]:
        """Return the record's files, but for its list of contents."""
        held = self.held
        rows = list(held.record_log(self.state.audit_log.freeze()).rows())
        announced = _signed(held.attested[pb.Attest.KIND_ANNOUNCED])
        announcement = Announcement(
            tuple(self.accepts), audit_log.read(held.act), tuple(self.checked), announced
        )
        roll = self.signed.log.rows[: (held.roll or self.definition.roll).count]
        files = {
            archive.DEFINITION: self.definition.written,
            archive.CERTIFICATES: certificates.write(authority()[1], [officer()[1]]),
            archive.ANNOUNCEMENT: announcement.written,
            archive.roll_name(has_electorate=bool(self.electorate_id)): _lines(roll),
            archive.ACTIONS: _lines(rows),
        }
        if held.meeting_terms:
            files[archive.TERMS] = held.meeting_terms
        if held.ballots is not None:
            files[archive.BOARD_ROWS] = _lines([row.written for row in self.board_rows])
            files[archive.BOARD] = self.board.written
        for place, account in self.accounts.items():
            files[archive.list_name(*place)] = b"".join(self.lists[place])
            files[archive.account_name(*place)] = account
        if self.counted is not None:
            files[archive.OUTCOME] = self.counted.written
            files[archive.OUTCOME_SIGNED] = self._attested(pb.Attest.KIND_OUTCOME, "outcome")
        if held.last_actions is not None:
            files[archive.FINAL] = self._attested(pb.Attest.KIND_FINAL, "confirm", "annul")
        return files

    def _attested(self, kind: int, *what: str) -> bytes:
        rows = map(audit_log.read, self.state.audit_log.after(0, len(self.state.audit_log)))
        act = next(row for row in rows if row.what in what and row.is_about(self.definition.e))
        return tally.Attestation(act, _signed(self.held.attested[kind])).written


def _signed(attested: Attested) -> tuple[Signed, ...]:
    return tuple(Signed(by, signature) for by, signature in attested.signatures)


def _lines(rows: Sequence[bytes]) -> bytes:
    return b"".join(row + b"\n" for row in rows)
