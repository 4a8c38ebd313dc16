"""Sealed voting: which responses the client trusts, and what the ballot file keeps."""

import stat
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any, cast

import pytest

from quorate_client import (
    CastSealedBallotOutcome,
    Client,
    LocalError,
    NotDone,
    NotFound,
    Profile,
    SealedElection,
    Unknown,
    Untrusted,
)
from quorate_client.profile import Node
from quorate_client.sealed import quorum
from quorate_client.sealed.files import Envelope
from quorate_client.sealed.quorum import QuorumEvaluator, quorum_size
from quorate_proto.signing.encoding import digest, from_json, to_json
from quorate_proto.v1 import sealed_pb2
from quorate_proto.v1.record_pb2 import FetchRecordRequest
from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest, CastSealedBallotResponse
from quorate_record.formats import archive
from quorate_record.formats.definition import parse_fingerprint
from quorate_record.voters.ballot_file import BallotFile
from support import trust
from support.fakes import fake_sealed
from support.fakes.client_fakes import FakeCluster, Fault

NAME = "Board 2027"
LETTER = "UY75-BWHO-EULZ-E24J-TLXP-MWDF-QP4V-ALKM"
VOTE = [[1]]
CLOSED = CastSealedBallotResponse(outcome=sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_ELECTION_CLOSED)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeCluster]:
    monkeypatch.setattr(quorum, "ATTEMPT_TIMEOUT_S", 0.5)
    with FakeCluster() as cluster:
        cluster.state.sealed.announce()
        cluster.state.entry = fake_sealed.entry("ada")
        yield cluster


def client_of(cluster: FakeCluster, timeout_s: float = 20.0) -> Client:
    return Client(cluster.profile, timeout_s=timeout_s)


def sealed_in(client: Client, file: Path) -> BallotFile:
    election = client.get_sealed_election(NAME)
    return client.seal_vote(election, VOTE, file, by=fake_sealed.voter("ada"))


def test_a_ballot_is_cast_when_most_nodes_have_signed_and_its_file_has_the_receipt(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    file = tmp_path / "a.ballot"
    with client_of(cluster) as client:
        written = sealed_in(client, file)
        assert not cluster.asked(CastSealedBallotRequest)  # it is on the disk before it is sent
        assert BallotFile.read(file.read_bytes()) == written
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        cast = client.cast_sealed(file)
    assert cast.is_cast
    assert (cast.signed, cast.nodes) == (3, 3)
    kept = BallotFile.read(file.read_bytes())
    assert kept.receipt is not None
    assert kept.receipt.signers(kept.definition) == {1, 2, 3}
    [asked] = cluster.asked(CastSealedBallotRequest)
    assert (asked.ballot, asked.signature) == (written.sealed().cast, written.signature)


def test_one_node_cannot_have_a_ballot_sealed_for_another_weight(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    false = fake_sealed.entry("ada")
    (false.weight,) = {of.weight for of in fake_sealed.definition().classes} - {false.weight}
    with client_of(cluster) as client:
        client.get_my_entry(by=b"a token")
        next(node for node in cluster.nodes if node.seen).false_entry = false  # it is asked again
        assert sealed_in(client, tmp_path / "a.ballot").weight == cluster.state.entry.weight


def test_one_node_cannot_change_the_weight_if_all_voters_have_the_same(
    cluster: FakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    true, false = cluster.state.entry.weight, fake_sealed.entry("ada")
    false.weight = 99
    with client_of(cluster) as client:
        client.get_my_entry(by=b"a token")
        next(node for node in cluster.nodes if node.seen).false_entry = false
        election = client.get_sealed_election(NAME)
        hers = tuple(of for of in election.definition.classes if of.weight == true)
        election = replace(election, definition=replace(election.definition, classes=hers))

        def signed(_: object) -> None:
            """Nobody has signed this other definition."""

        monkeypatch.setattr(type(election), "check", signed)
        file, ada = tmp_path / "a.ballot", fake_sealed.voter("ada")
        assert client.seal_vote(election, VOTE, file, by=ada).weight == true


@pytest.mark.long
def test_nodes_that_need_longer_than_an_attempt_are_given_the_time(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    with client_of(cluster, 60.0) as client:
        sealed_in(client, tmp_path / "a.ballot")
        for node in cluster.nodes:
            node.takes_s = 1.1 * quorum.ATTEMPT_TIMEOUT_S
        assert client.cast_sealed(tmp_path / "a.ballot").is_cast


def test_signatures_are_gathered_from_several_nodes_and_a_silent_one_is_not_waited_for(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    cluster.state.sealed.signing = set()
    cluster.nodes[0].faults.append(Fault.FREEZE)
    told: list[tuple[int, int]] = []
    with client_of(cluster) as client:
        ballot = sealed_in(client, tmp_path / "a.ballot")
        asked = CastSealedBallotRequest(
            election=ballot.definition.e,
            key=ballot.key,
            ballot=ballot.sealed().cast,
            signature=ballot.signature,
        )
        for name in ("n2", "n3"):
            cluster.state.sealed.answers[name] = CastSealedBallotResponse(
                outcome=sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_ACCEPTED,
                receipt=fake_sealed.receipt_for(asked, name).written,
            )
        cast = client.cast_sealed(
            tmp_path / "a.ballot", progress=lambda now: told.append((now.signed, now.nodes))
        )
    assert cast.is_cast
    assert cast.signed == 2
    assert told[0] == (1, 3)


@pytest.mark.long
def test_a_receipt_with_too_few_signatures_is_completed_by_a_later_call(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    cluster.state.sealed.signing = {"n2"}
    file = tmp_path / "a.ballot"
    with client_of(cluster, 1.0) as client:
        sealed_in(client, file)
        cast = client.cast_sealed(file)
        assert cast.outcome == CastSealedBallotOutcome.ACCEPTED
        assert not cast.is_cast
        cluster.state.sealed.signing = {"n3"}
        assert client.cast_sealed(file).is_cast  # n2's signature was kept
        cluster.everywhere(*[Fault.DENY] * 9)
        assert client.cast_sealed(file).is_cast  # nobody is asked again


def test_one_node_that_says_closed_or_already_cast_is_not_believed(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    lie = CastSealedBallotResponse(
        outcome=sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_ALREADY_CAST,
        ballot=digest(b"another"),
        signature=bytes(64),
    )
    for number, answer in enumerate((CLOSED, lie)):
        cluster.state.sealed.answers = {"n1": answer}
        with client_of(cluster) as client:
            sealed_in(client, tmp_path / f"{number}.ballot")
            assert client.cast_sealed(tmp_path / f"{number}.ballot").is_cast


def test_a_refusal_by_most_nodes_is_believed_whatever_one_of_them_says(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    accepted = CastSealedBallotResponse(outcome=sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_ACCEPTED)
    cluster.state.sealed.answers = {"n1": accepted, "n2": CLOSED, "n3": CLOSED}
    with client_of(cluster) as client:
        sealed_in(client, tmp_path / "a.ballot")
        cast = client.cast_sealed(tmp_path / "a.ballot")
    assert cast.outcome == CastSealedBallotOutcome.ELECTION_CLOSED


def test_nodes_missing_from_the_profile_are_no_majority(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    with client_of(cluster) as client:
        ballot = sealed_in(client, tmp_path / "a.ballot")
    hearing = QuorumEvaluator(Envelope.of(ballot), ["a:1", "b:1", "c:1"])
    for node in ("a:1", "a:2", "a:3"):
        hearing.add_response(node, CLOSED)
    assert hearing.result is None
    hearing.add_response("b:1", CLOSED)
    assert hearing.result is not None


def test_a_file_from_before_the_cluster_grew_needs_a_majority_of_its_own_nodes() -> None:
    definition = fake_sealed.definition()
    five = tuple(replace(definition.nodes[0], name=f"n{number}") for number in range(5))
    grown = replace(definition, nodes=five)
    assert [quorum_size("abcdefg"[:count], grown) for count in (1, 3, 4, 5, 7)] == [3, 2, 3, 3, 3]


@pytest.mark.parametrize(("listed", "defined"), [(3, 5), (5, 3)])
def test_the_weight_takes_the_smaller_majority_of_the_profile_and_the_election(
    cluster: FakeCluster, tmp_path: Path, monkeypatch, listed: int, defined: int
) -> None:
    """The cluster has grown since cluster.toml was written, or since the election's freeze."""
    with client_of(cluster) as client:
        election = client.get_sealed_election(NAME)
    first = election.definition.nodes[0]
    nodes = tuple(replace(first, name=f"n{number}") for number in range(defined))
    election = replace(election, definition=replace(election.definition, nodes=nodes))
    monkeypatch.setattr(type(election), "check", lambda _: None)  # nobody signed this definition
    with FakeCluster() as gone:
        dead = [Node(f"dead{at}", node.endpoint) for at, node in enumerate(gone.nodes)]
    profile = Profile((*cluster.profile.nodes[:2], *dead[: listed - 2]), lab=True)
    with Client(profile, timeout_s=20) as client:
        ballot = client.seal_vote(election, VOTE, tmp_path / "a", by=fake_sealed.voter("ada"))
    assert ballot.weight == cluster.state.entry.weight


def test_already_cast_is_believed_if_the_voter_signed_the_other_ballot(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    cluster.state.sealed.answers = {
        node.name: fake_sealed.another_ballot() for node in cluster.nodes
    }
    with client_of(cluster) as client:
        sealed_in(client, tmp_path / "a.ballot")
        cast = client.cast_sealed(tmp_path / "a.ballot")
    assert cast.outcome == CastSealedBallotOutcome.ALREADY_CAST
    assert len(cluster.asked(CastSealedBallotRequest)) == 1


@pytest.mark.long
def test_a_cast_without_a_response_is_definite_only_if_nothing_can_have_been_applied(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    file = tmp_path / "a.ballot"
    with client_of(cluster) as client:
        sealed_in(client, file)
    with client_of(cluster, 0.6) as client:
        cluster.everywhere(*[Fault.MAYBE] * 99)
        with pytest.raises(Unknown):
            client.cast_sealed(file, repeated=False)
    for node in cluster.nodes:
        node.die()
    # A client that is still connected may send before it learns that the nodes are dead.
    with client_of(cluster, 0.6) as client:
        with pytest.raises(NotDone):
            client.cast_sealed(file, repeated=False)
        with pytest.raises(Unknown):  # an earlier command may have done it
            client.cast_sealed(file)


def test_the_election_on_the_letter_is_found_and_no_other(cluster: FakeCluster) -> None:
    with client_of(cluster) as client:
        election = client.get_sealed_election(NAME, e=parse_fingerprint(LETTER.lower()))
        assert election.is_identified
        assert election.fingerprint == LETTER
        with pytest.raises(Untrusted, match=LETTER):
            client.get_sealed_election(NAME, e=bytes(20))
        with pytest.raises(NotFound):
            client.get_sealed_election("lunch")


def test_without_a_letter_the_nodes_and_their_keys_must_be_those_of_the_cluster_file(
    cluster: FakeCluster,
) -> None:
    keys = {node.name: node.key for node in fake_sealed.definition().nodes}
    right = [Node(node.name, node.endpoint, None, keys[node.name]) for node in cluster.nodes]
    wrong = [*right[:2], replace(right[2], receipt_key=keys["n1"])]
    unsaid = [*right[:2], replace(right[2], receipt_key=None)]
    for nodes, named in ((right, True), (wrong, False), (unsaid, False), (right[:2], False)):
        with Client(Profile(tuple(nodes), lab=True)) as client:
            assert client.get_sealed_election(NAME).is_identified is named


LACKING: list[tuple[str, Callable[[Any], Any], str]] = [
    ("accepts", lambda signed: signed[1:], "trustee tess has not accepted"),
    ("checked", lambda signed: signed[:2], "trustee tina has not signed their check"),
    ("nodes", lambda signed: signed[:1], "1 of 3 nodes have signed"),
    ("act", lambda act: act | {"signature": act["signature"][::-1]}, "no officer has signed"),
    ("act", lambda act: act | {"what": "extend"}, "was not announced"),
]


@pytest.mark.parametrize(("member", "change", "told"), LACKING)
def test_nothing_is_sealed_to_an_election_that_lacks_a_signature(
    cluster: FakeCluster, tmp_path: Path, member: str, change: Callable[[Any], Any], told: str
) -> None:
    announced = cluster.state.sealed.announced[NAME]
    said = cast("dict[str, Any]", from_json(trust.member("announcement.json")))
    announced.announcement = to_json(said | {member: change(said[member])})
    with client_of(cluster) as client, pytest.raises(Untrusted, match=told):
        sealed_in(client, tmp_path / "a.ballot")
    assert not list(tmp_path.iterdir())


def test_a_file_that_has_a_ballot_is_never_overwritten(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    file = tmp_path / "a.ballot"
    with client_of(cluster) as client:
        first = sealed_in(client, file)
        with pytest.raises(LocalError, match="exists"):
            sealed_in(client, file)
        assert BallotFile.read(file.read_bytes()) == first
        file.write_bytes(file.read_bytes().replace(b'"vote":[[1]]', b'"vote":[[0]]'))
        with pytest.raises(LocalError, match="changed"):
            client.cast_sealed(file)


def fetched(cluster: FakeCluster, file: Path) -> list[int]:
    """Fetch the record, and return where each node was asked to begin."""
    with client_of(cluster) as client:
        election: SealedElection = client.get_sealed_election(NAME)
        assert client.fetch_record(election.definition.e, file) == len(cluster.state.sealed.record)
    return [asked.offset for asked in cluster.asked(FetchRecordRequest)]


def test_a_records_download_resumes_at_another_node_when_one_dies(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    cluster.state.sealed.breaks_off = {"n1": 2, "n2": 2, "n3": 1}
    begun = fetched(cluster, tmp_path / "a.qrecord")
    assert 0 in begun
    assert len(set(begun)) == 4  # each of them went on where the one before had ended
    assert (tmp_path / "a.qrecord").read_bytes() == trust.record()
    assert archive.read((tmp_path / "a.qrecord").read_bytes())
    assert [each.name for each in tmp_path.iterdir()] == ["a.qrecord"]


def test_compare_record_counts_the_nodes_with_the_same_record(
    cluster: FakeCluster, tmp_path: Path
) -> None:
    file = tmp_path / "a.qrecord"
    file.write_bytes(trust.record())
    cluster.state.sealed.hides = {"n2": 20_480}
    with client_of(cluster) as client:
        e = client.get_sealed_election(NAME).definition.e
        assert client.compare_record(e, file) == 2
        assert client.compare_record(e, file, enough=1) == 1
        file.write_bytes(trust.record()[:20_480])
        assert client.compare_record(e, file) == 1
