"""What one voter, and officers, can do to everybody's elections: on one real node."""

import secrets
from collections.abc import Iterator
from time import time

import grpc
import pytest
from google.protobuf.timestamp_pb2 import Timestamp

from conformance.course_client import CourseClient, Student
from quorate_proto.v1 import (
    ballot_pb2,
    ballot_pb2_grpc,
    election_pb2,
    election_pb2_grpc,
    roll_pb2_grpc,
)
from quorate_proto.v1 import roll_pb2 as roll
from support.nodes.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ANN, BOB = Student("ann"), Student("bob")
SOON = Timestamp(seconds=int(time()) + 3600)
PAGE_BYTES = 64 << 10


class Office:
    """One node, its registrar, and two voters with tokens."""

    def __init__(self, cluster: LocalCluster, officer: grpc.Channel, voter: grpc.Channel) -> None:
        self.cluster = cluster
        self.roll = roll_pb2_grpc.RollServiceStub(officer)
        self.registrar = election_pb2_grpc.ElectionServiceStub(officer)
        self.elections = election_pb2_grpc.ElectionServiceStub(voter)
        self.ballots = ballot_pb2_grpc.BallotServiceStub(voter)
        for student in (ANN, BOB):
            assert self.register(student.name, key=student.public_key) == 1
        ca = (cluster.folder / "ca.pem").read_bytes()
        credentials = grpc.ssl_channel_credentials(ca)
        self.course = CourseClient(cluster.endpoints["n1"], credentials=credentials, timeout_s=10)
        self.ann, self.bob = self.course.login(ANN), self.course.login(BOB)

    def register(self, name: str, *, key: bytes, same_key: bool = False) -> int:
        request = roll.RegisterVoterRequest(
            request_id=new_id(), name=name, group=ANN.group, public_key=key, same_key=same_key
        )
        return self.roll.RegisterVoter(request, timeout=10).outcome

    def create(self, name: str, *choices: str) -> int:
        request = election_pb2.CreateElectionRequest(
            request_id=new_id(),
            name=name,
            groups=[ANN.group],
            choices=choices or ("yes", "no"),
            end_time=SOON,
            token=self.ann,
        )
        return self.elections.CreateElection(request, timeout=10).outcome

    def withdraw(self, name: str) -> election_pb2.WithdrawElectionResponse:
        request = election_pb2.WithdrawElectionRequest(
            request_id=new_id(), name=name, reason="the wrong list"
        )
        return self.registrar.WithdrawElection(request, timeout=10)

    def cast(self, name: str, ballot_id: bytes) -> ballot_pb2.CastBallotResponse:
        request = ballot_pb2.CastBallotRequest(
            request_id=ballot_id, election_name=name, choice="yes", token=self.bob
        )
        return self.ballots.CastBallot(request, timeout=10)


def new_id() -> bytes:
    return secrets.token_bytes(16)


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    folder = tmp_path_factory.mktemp("share") / "cluster"
    with (
        LocalCluster(folder, nodes=1) as cluster,
        cluster.officer_channel("n1", "registrar") as officer,
        cluster.channel("n1") as voter,
    ):
        office = Office(cluster, officer, voter)
        with office.course:
            yield office


def refusal(call: grpc.RpcError) -> str:
    assert call.code() is grpc.StatusCode.INVALID_ARGUMENT
    return str(call.details())


# ------------------------------------------------------------------ officers


def test_a_withdrawn_election_is_gone_for_every_asker(office: Office) -> None:
    assert office.create("slip") == election_pb2.CREATE_ELECTION_OUTCOME_CREATED
    assert office.withdraw("slip").outcome == election_pb2.WITHDRAW_ELECTION_OUTCOME_WITHDRAWN
    assert office.course.result("slip") == (1, [])
    assert office.course.vote(office.bob, "slip", "yes") == 2
    with pytest.raises(grpc.RpcError) as caught:
        office.elections.GetElection(election_pb2.GetElectionRequest(name="slip"), timeout=10)
    assert caught.value.code() is grpc.StatusCode.NOT_FOUND
    assert office.create("slip", "other") == election_pb2.CREATE_ELECTION_OUTCOME_CREATED


def test_an_annulled_election_tells_every_asker_why(office: Office) -> None:
    ballot_id, why = new_id(), "the wrong list"
    office.create("void")
    assert office.cast("void", ballot_id).outcome == ballot_pb2.CAST_BALLOT_OUTCOME_COUNTED
    withdrawn = office.withdraw("void")
    assert withdrawn.outcome == election_pb2.WITHDRAW_ELECTION_OUTCOME_ANNULLED
    assert withdrawn.annulled_because == why
    again = office.withdraw("void")
    assert again.outcome == election_pb2.WITHDRAW_ELECTION_OUTCOME_ALREADY_ANNULLED
    assert again.annulled_because == why
    cast = office.cast("void", ballot_id)
    assert cast.outcome == ballot_pb2.CAST_BALLOT_OUTCOME_ELECTION_ANNULLED
    assert cast.annulled_because == why
    request = ballot_pb2.CheckBallotRequest(
        election_name="void", voter_name=BOB.name, ballot_id=ballot_id
    )
    checked = office.ballots.CheckBallot(request, timeout=10)
    assert checked.outcome == ballot_pb2.CHECK_BALLOT_OUTCOME_ELECTION_ANNULLED
    assert checked.annulled_because == why
    results = office.elections.GetResults(election_pb2.GetResultsRequest(name="void"), timeout=10)
    assert results.outcome == election_pb2.GET_RESULTS_OUTCOME_ELECTION_ANNULLED
    assert (results.annulled_because, len(results.counts)) == (why, 0)
    shown = office.elections.GetElection(election_pb2.GetElectionRequest(name="void"), timeout=10)
    assert shown.election.state == election_pb2.ELECTION_STATE_ANNULLED
    assert shown.election.annulled_because == why
    assert office.course.result("void") == (1, [])
    assert office.course.vote(office.ann, "void", "yes") == 2


def test_only_the_registrar_withdraws_and_says_who_may_create(office: Office) -> None:
    office.create("mine")
    withdraw = election_pb2.WithdrawElectionRequest(request_id=new_id(), name="mine", reason="x")
    keep = election_pb2.SetCreatorsRequest(request_id=new_id(), groups=["board"])
    with office.cluster.officer_channel("n1", "operator") as channel:
        operator = election_pb2_grpc.ElectionServiceStub(channel)
        for stub in (operator, office.elections):
            with pytest.raises(grpc.RpcError) as caught:
                stub.WithdrawElection(withdraw, timeout=10)
            assert caught.value.code() is grpc.StatusCode.PERMISSION_DENIED
            with pytest.raises(grpc.RpcError) as caught:
                stub.SetCreators(keep, timeout=10)
            assert caught.value.code() is grpc.StatusCode.PERMISSION_DENIED


def test_voters_create_no_elections_when_that_is_kept_for_others(office: Office) -> None:
    def set_creators(*groups: str) -> None:
        request = election_pb2.SetCreatorsRequest(request_id=new_id(), groups=groups)
        outcome = office.registrar.SetCreators(request, timeout=10).outcome
        assert outcome == election_pb2.SET_CREATORS_OUTCOME_SET
        known = office.elections.GetCreators(election_pb2.GetCreatorsRequest(), timeout=10)
        assert tuple(known.groups) == groups

    set_creators("board")
    try:
        assert office.create("not me") == election_pb2.CREATE_ELECTION_OUTCOME_NOT_A_CREATOR
        assert office.course.create(office.ann, "not me", [ANN.group], ["yes"], 2e9) == 3
    finally:
        set_creators()
    assert office.create("me") == election_pb2.CREATE_ELECTION_OUTCOME_CREATED


# ------------------------------------------------------------------ look-alikes


def test_what_nobody_could_tell_apart_is_refused_with_words(office: Office) -> None:
    office.create("Zoë's")
    for name, choices, why in (
        ("Zoe\u0308's", ["a"], "looks the same as that of the election"),
        ("trailing ", ["a"], "ends with a space"),
        ("lunch", ["B", "B\u3164"], "U+3164, HANGUL FILLER"),
        ("lunch", ["Zoë", "Zoe\u0308"], "look the same"),
    ):
        with pytest.raises(grpc.RpcError) as caught:
            office.create(name, *choices)
        assert why in refusal(caught.value)
    assert office.course.create(office.ann, "trailing ", [ANN.group], ["B", "B\u3164"], 2e9) == 0


def test_a_key_is_one_voters_unless_the_registrar_means_it(office: Office) -> None:
    with pytest.raises(grpc.RpcError) as caught:
        office.register("bert", key=BOB.public_key)
    assert "the key of the voter 'bob'" in refusal(caught.value)
    with pytest.raises(grpc.RpcError) as caught:
        office.register("bob ", key=Student("bert").public_key)
    assert "with a space" in refusal(caught.value)
    assert office.register("bert", key=BOB.public_key, same_key=True) == 1


# ------------------------------------------------------------------ pages


def test_a_list_is_told_in_small_pages(office: Office) -> None:
    large = [f"{number:070}" for number in range(190)]
    for number in range(9):
        assert office.create(f"large {number}", *large) == 1
    token, names = "", list[str]()
    while True:
        request = election_pb2.ListElectionsRequest(page_size=1000, page_token=token)
        page = office.elections.ListElections(request, timeout=10)
        assert page.ByteSize() <= PAGE_BYTES
        names += [election.name for election in page.elections]
        if not (token := page.next_page_token):
            break
    assert names == sorted(set(names))
    assert {f"large {number}" for number in range(9)} <= set(names)


def test_a_ballot_paper_has_a_limit(office: Office) -> None:
    outcome = office.create("huge", *(f"{number:0200}" for number in range(100)))
    assert outcome == election_pb2.CREATE_ELECTION_OUTCOME_BALLOT_PAPER_TOO_LARGE
