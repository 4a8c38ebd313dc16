"""Holds a sealed election on real nodes, through the client's public methods."""

import secrets
import time
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    Client,
    PutRollBatchOutcome,
    RollChange,
    SealedStage,
    VoterKey,
    validation,
)
from quorate_client.models import ActionOutcome, SealedTerms, WrittenElection
from quorate_client.sync import download_record
from quorate_counting import Question
from quorate_counting.definition import Definition as Asked
from quorate_office.sealed.actions import confirmation, publication
from quorate_proto.signing.encoding import digest, to_base64
from quorate_proto.signing.roll import Add, hash_name
from quorate_proto.v1 import record_pb2, record_pb2_grpc
from quorate_record.audit.audit import audit
from quorate_record.crypto import trustee_keys
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import Accept, encode_accepts
from quorate_record.formats.signed_messages import Signed
from quorate_record.trustees.decrypt import (
    AuditedRecord,
    DecryptionContext,
    LayerKey,
    begin,
    open_ballots,
    require_ready,
)
from quorate_record.trustees.session import DEFINITION, MADE, SigningLog, TrusteeSession
from support.nodes.cluster import LocalCluster, eventually

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
TRUSTEES = ("tess", "tom", "tina")
VOTING_S = 20.0
STAGE_S = 120.0


@dataclass(frozen=True, slots=True)
class Announced:
    """An open election, with the keys of its voters and trustees, and the voters' numbers."""

    definition: Definition
    voters: dict[str, VoterKey]
    numbers: dict[str, int]
    trustees: tuple[TrusteeKeys, ...]


def announce(
    client: Client,
    title: str,
    names: Sequence[str],
    *,
    seconds: float,
    questions: Sequence[Question] = (CHAIR,),
) -> Announced:
    """Enroll new voters, and open an election for `seconds`. `client` must be a registrar's."""
    voters = {
        name: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
        for name in names
    }
    numbers = {name: secrets.randbelow(2**40) + 1 for name in names}
    enroll(client, voters, numbers)
    return hold(client, title, voters, numbers, seconds=seconds, questions=questions)


def hold(  # noqa: PLR0913 - one argument for each setting
    client: Client,
    title: str,
    voters: dict[str, VoterKey],
    numbers: dict[str, int],
    *,
    seconds: float,
    questions: Sequence[Question] = (CHAIR,),
    description: str = "",
    close_by_hand: bool = False,
) -> Announced:
    """Open an election for `seconds`, for voters who are already on the roll."""
    ends = client.cluster_clock() + timedelta(seconds=seconds)
    ends_us = validation.timestamp(ends, "ends").ToMicroseconds()
    terms = SealedTerms(TRUSTEES, min_cast=1, min_class=1, wait_board=0, wait_last=0, complaints=0)
    more = {"description": description, "close_by_hand": close_by_hand}
    asked = Asked(title, tuple(questions), ("staff",), ends_us, **more)
    written = WrittenElection(title, asked, terms)
    election_id = secrets.token_bytes(16)
    trustees = tuple(derive_keys(secrets.token_bytes(32), election_id) for _ in TRUSTEES)
    public = {name: keys.public(name) for name, keys in zip(TRUSTEES, trustees, strict=True)}
    definition = client.define_sealed(written, election_id, public)
    assert client.freeze_roll(definition).outcome == ActionOutcome.DONE
    accepts, checked = accepted(definition, trustees)
    assert client.announce_sealed(definition, accepts, checked).outcome == ActionOutcome.DONE
    eventually(
        lambda: client.get_sealed_election(title).stage == SealedStage.OPEN,
        "most nodes sign that they hold the election",
    )
    return Announced(definition, voters, numbers, trustees)


def enroll(client: Client, voters: dict[str, VoterKey], numbers: dict[str, int]) -> None:
    """Put these voters on the roll, in the group "staff"."""
    changes = []
    for name, key in voters.items():
        number = numbers[name]
        add = Add(number, "staff", 1, *key.public_pair, hash_name(name, number, bytes(16)))
        changes.append(RollChange(add, name))
    assert client.change_roll(changes).outcome == PutRollBatchOutcome.DONE


def accepted(
    definition: Definition, trustees: Sequence[TrusteeKeys]
) -> tuple[list[Accept], list[Signed]]:
    """Return each trustee's signed acceptance, and their signatures on all acceptances."""
    accepts: list[Accept] = []
    for number, keys in enumerate(trustees, 1):
        bare = Accept(number, b"", trustee_keys.make_deposit(definition, number, keys))
        accepts.append(Accept(number, keys.signing.sign(bare.message(definition)), bare.deposit))
    everything = encode_accepts(accepts)
    checked = [
        Signed(number, keys.signing.sign(signed_messages.checked(definition.e, number, everything)))
        for number, keys in enumerate(trustees, 1)
    ]
    return accepts, checked


def await_trustees(client: Client, title: str, folder: Path) -> Announced:
    """Hold an election with one ballot, and wait until the trustees can open it.

    The ballot's file is written to `folder`.
    """
    held = announce(client, title, [title], seconds=VOTING_S)
    election = client.get_sealed_election(title, e=held.definition.e)
    client.seal_vote(election, [[0]], folder / "one.ballot", by=held.voters[title])
    assert client.cast_sealed(folder / "one.ballot").is_cast
    eventually(
        lambda: client.get_sealed_election(title).stage == SealedStage.OPENING,
        "the trustees can open the ballot",
        3 * VOTING_S,
    )
    return held


def at_desk(definition: Definition, keys: TrusteeKeys) -> TrusteeSession:
    """Return the session of a trustee who has made these keys and accepted the definition."""
    session = TrusteeSession(keys, definition.election_id, SigningLog())
    session.signing_log.record_once(MADE, b"")
    session.signing_log.record_once(DEFINITION, definition.written)
    return session


def opened(
    definition: Definition, keys: TrusteeKeys, layer: int, record: bytes
) -> dict[str, bytes]:
    """Let a trustee open their layer of a record, and return the files that they hand in."""
    session = at_desk(definition, keys)
    context = DecryptionContext(
        session, AuditedRecord.read(archive.read(record), definition), time.time_ns() // 1000
    )
    require_ready(context, layer)
    begin(context, layer)
    return open_ballots(context, LayerKey(layer, session.keys.opening))


def count(held: Announced, folder: Path, client: Client) -> bytes:
    """Close the election, let all trustees open, and return the outcome that the nodes count."""
    e = held.definition.e
    name = held.definition.title

    def wait_for(stage: SealedStage) -> None:
        eventually(lambda: client.get_sealed_election(name).stage == stage, f"{stage}", STAGE_S)

    closed = client.submit_action("close-early", {"election": to_base64(e)})
    assert closed.outcome == ActionOutcome.DONE
    wait_for(SealedStage.OPENING)
    for layer, keys in enumerate(held.trustees, 1):
        client.fetch_record(e, folder / "record")
        record = (folder / "record").read_bytes()
        client.put_opening(e, opened(held.definition, keys, layer, record))
    wait_for(SealedStage.COUNTED)
    return client.get_sealed_election(name).response.outcome


def finish(held: Announced, folder: Path, client: Client) -> None:
    """Count the election, and let officers publish and confirm its outcome."""
    outcome = count(held, folder, client)
    fields = {"election": to_base64(held.definition.e), "hash": to_base64(digest(outcome))}
    for action in ("outcome", "confirm"):
        assert client.submit_action(action, fields).outcome == ActionOutcome.DONE


def fetch(cluster: LocalCluster, held: Announced, node: str) -> bytes:
    """Return the record as one node has it. Wait if the node is still counting."""
    request = record_pb2.FetchRecordRequest(election=held.definition.e)

    def download() -> bytes | None:
        with cluster.channel(node) as channel:
            parts = record_pb2_grpc.RecordServiceStub(channel).FetchRecord(request, timeout=60)
            try:
                return b"".join(part.data for part in parts)
            except grpc.RpcError as error:
                # Two nodes suffice to publish an outcome, so the third may learn of it first.
                if "does not have the outcome yet" not in error.details():
                    raise
                return None

    return eventually(download, f"{node} has the outcome")


def same_record(cluster: LocalCluster, held: Announced) -> bytes:
    """Check that all nodes have the same record and that it passes the audit. Return it."""
    first, *others = cluster.processes

    def distinct_records() -> set[bytes]:
        # A node with a new disk adds a note to the record some time later. So the fetches count
        # only if the first node's record did not change meanwhile.
        before = fetch(cluster, held, first)
        other_records = {fetch(cluster, held, name) for name in others}
        if fetch(cluster, held, first) != before:
            return set()
        return {before, *other_records}

    [record] = eventually(distinct_records, "the record stops changing")
    report, _ = audit(archive.read(record), e=held.definition.e)
    assert report.findings == []
    return record


def set_peers(client: Client, title: str, stage: SealedStage) -> None:
    """Wait until the election has reached this stage."""
    eventually(lambda: client.get_sealed_election(title).stage == stage, f"it is {stage.name}", 90)


def final_record(client: Client, election_hash: bytes, *, full: bool = False) -> bytes:
    """Return a confirmed or annulled election's record, once the nodes have signed its end.

    The stage changes with the officer's action, a moment before they do.
    """

    def signed_record() -> bytes | None:
        content = download_record(client, election_hash, full=full)
        return content if archive.FINAL in archive.read(content) else None

    return eventually(signed_record, "the nodes sign the end")


def publish(client: Client, held: Announced) -> None:
    """Let an officer publish what the nodes have counted, and confirm it."""
    title = held.definition.title
    set_peers(client, title, SealedStage.COUNTED)
    for make_action in (publication, confirmation):
        action = make_action(client.get_sealed_election(title))
        assert client.submit_action_once(*action).outcome == ActionOutcome.DONE
    set_peers(client, title, SealedStage.FINAL)
