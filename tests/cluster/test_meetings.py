"""A general meeting through the client, on real nodes: a crowd, a race, a kill and a restore."""

import asyncio
import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

import grpc
import pytest

from quorate_cli.output.elections import _quorum_lines
from quorate_client import (
    ActionOutcome,
    AsyncClient,
    AttendanceKind,
    CastBallotOutcome,
    CheckBallotOutcome,
    CheckInOutcome,
    Client,
    InvalidRequest,
    MeetingState,
    NotFound,
    RollChange,
    Unauthenticated,
    VoterKey,
    VoteState,
)
from quorate_client.api.elections import ElectionFeedApi
from quorate_counting.definition import Definition
from quorate_counting.rules import Majority, Quorum, Threshold
from quorate_office.elections.restores import settle
from quorate_operations.recovery.recover import restore
from quorate_proto.signing.codes import derive_card_code, make_code
from quorate_proto.signing.roll import Add
from quorate_proto.v1 import meeting_pb2
from quorate_proto.v1.meeting_pb2_grpc import MeetingServiceStub
from quorate_proto.v1.roll_pb2 import VoterDetails
from quorate_record.meetings import card_name
from support.nodes.cluster import LocalCluster
from support.state.meeting_state import MOTION, TERMS, motion

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MEMBERS = range(1, 121)
CODES = {number: make_code(number.to_bytes(2) * 8) for number in MEMBERS}
COUNTED, NOT_ENTITLED = CastBallotOutcome.COUNTED, CastBallotOutcome.NOT_ENTITLED
YES, NO = [[0]], [[1]]
OFFICERS_CALLS = {
    "SetAttendance": meeting_pb2.SetAttendanceRequest(request_id=bytes(16), member=1, present=True),
    "ListAttendance": meeting_pb2.ListAttendanceRequest(),
    "CheckProxy": meeting_pb2.CheckProxyRequest(),
}


class Follower(AsyncClient, ElectionFeedApi):
    pass


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("meetings") / "cluster") as running:
        yield running


@pytest.fixture(scope="module")
def client(cluster):
    with Client(cluster.folder) as connected:
        yield connected


@pytest.fixture(scope="module")
def keys(client):
    cluster_id = client.get_roll_head().cluster
    made = {n: VoterKey.from_code(f"m{n}", CODES[n], cluster_id) for n in MEMBERS}
    client.change_roll(
        RollChange(Add(n, "staff", 1, *key.public_pair, bytes(32)), key.name)
        for n, key in made.items()
    )
    client.put_voter_details(VoterDetails(number=n, display_name=f"Member {n}") for n in MEMBERS)
    return made


def begin(client, name, **terms):
    assert client.put_meeting(name, replace(TERMS, meeting_id=name.encode().ljust(16), **terms))
    assert client.begin_meeting(name)


def counts(client, vote):
    assert client.close_election(vote).outcome == ActionOutcome.DONE
    return json.loads(client.wait_results(vote).result)["questions"][0]


def test_a_holder_sees_and_casts_a_ballot_for_each_member(client, keys):
    begin(client, "spring", quorum=Quorum(Threshold(4), counts="represented"))
    given = client.give_proxy("spring", 2, 1, holder_code=CODES[1])
    assert (given.code, given.derived) == (derive_card_code(CODES[1], given.card), True)
    assert client.give_proxy("spring", 2, 1, holder_code=CODES[1]) == given
    printed = client.give_proxy("spring", 3, 1, holder_code=CODES[9])  # not the holder's code
    assert printed
    assert not printed.derived
    rows = client.get_roll_head().rows
    assert client.give_proxy("spring", 4, 1).outcome == ActionOutcome.PROXY_LIMIT
    assert client.get_roll_head().rows == rows
    assert len(client.list_voters(page_size=1000)) == len(MEMBERS)

    mine = client.check_in("spring", keys[1]).mine
    assert [held.display_name for held in mine.holds] == ["Member 2", "Member 3"]
    assert mine.token_ends > datetime.now(UTC) + timedelta(hours=11)
    assert client.my_meeting("spring", mine.token).token == mine.token
    assert client.my_meeting("spring", keys[2]).represented_by == "Member 1"
    assert not client.get_meeting("spring").quorum.met
    assert client.set_attendance("spring", 5)
    assert client.get_meeting("spring").quorum.met

    vote = client.put_vote("spring", motion(majority=Majority(of="present"))).name
    assert client.open_vote("spring", vote, draft=bytes(32)).outcome == ActionOutcome.DRAFT_CHANGED
    entitled = client.open_vote("spring", vote).entitled
    assert client.open_vote("spring", vote).outcome == ActionOutcome.VOTE_OPENED
    cast = client.cast_vote(vote, YES, by=mine.token, card=given.card)
    checked = client.check_ballot(
        vote, voter=card_name(given.card), ballot_id=cast.receipt.ballot_id
    )
    assert checked.outcome == CheckBallotOutcome.COUNTED
    ballots = client.my_meeting("spring", mine.token).ballots
    assert [(each.member, each.voted) for each in ballots] == [(1, False), (2, True), (3, False)]
    card = client.voter_by_code(card_name(printed.card), printed.code)
    assert client.cast_vote(vote, YES, by=card).outcome == COUNTED
    assert client.revoke_proxy("spring", 3)

    meeting = client.get_meeting("spring", numbers=True)
    assert (meeting.current.state, meeting.current.ballots) == (VoteState.OPEN, 2)
    assert (meeting.present, len(meeting.proxies), meeting.entitled) == ({1, 5}, 1, entitled)
    details = client.get_election_details(vote)
    assert (details.election.meeting, details.election.turnout.eligible) == ("spring", 4)
    assert list(_quorum_lines(details)) == ["reached: 4 present or represented, 4 needed"]
    result = counts(client, vote)
    assert (result["decision"], result["needed"]) == ("rejected", 3)
    assert client.get_meeting("spring").current.state == VoteState.PUBLISHED

    assert client.end_meeting("spring")
    assert client.check_in("spring", keys[6]).outcome == CheckInOutcome.MEETING_ENDED
    assert not client.my_meeting("spring", keys[1]).token
    kinds = [event.kind for event in client.list_attendance("spring", page_size=2)]
    given_twice, arrived_twice = [AttendanceKind.PROXY_GIVEN] * 2, [AttendanceKind.ARRIVED] * 2
    assert kinds == [*given_twice, *arrived_twice, AttendanceKind.PROXY_ENDED]
    assert ("spring", MeetingState.ENDED) in [(m.name, m.state) for m in client.list_meetings()]
    assert not [action.error for action in client.read_audit_log().actions if action.error]


@pytest.mark.usefixtures("keys")
def test_a_proxy_given_again_with_the_holders_code_gets_the_derived_keys(client):
    begin(client, "renewal")
    printed = client.give_proxy("renewal", 3, 1)
    old = client.voter_by_code(card_name(printed.card), printed.code)
    for _ in range(2):
        renewed = client.give_proxy("renewal", 3, 1, holder_code=CODES[1])
        assert (renewed.card, renewed.derived) == (printed.card, True)
    assert client.get_my_entry(by=client.voter_by_code(old.name, renewed.code)).key_pairs == 2
    with pytest.raises(Unauthenticated):
        client.my_meeting("renewal", old)


def test_invalid_meeting_calls_get_a_specific_error_or_warning(cluster, client, keys):
    begin(client, "errors")
    with pytest.raises(NotFound):
        client.get_meeting("nowhere")
    with pytest.raises(Unauthenticated):
        client.my_meeting("errors", b"no token")
    assert client.check_in("nowhere", keys[1]).outcome == CheckInOutcome.MEETING_NOT_FOUND
    assert client.set_attendance("errors", 0).outcome == CheckInOutcome.NOT_A_MEMBER
    assert client.open_vote("errors", "none").outcome == ActionOutcome.DRAFT_NOT_FOUND
    with pytest.raises(InvalidRequest, match="title"):
        client.put_vote("errors", replace(motion(), title=""))
    outside = Definition("t", (replace(MOTION, majority=Majority(of="present")),), ("staff",), 1)
    with pytest.raises(InvalidRequest, match="only a meeting's vote"):
        client.put_draft("outside", outside)
    typo = client.put_meeting("typo", replace(TERMS, groups=("Staff",)))
    assert typo.warnings == ("nobody on the roll is in the group Staff; there is staff",)
    [warning] = client.put_vote("errors", motion(quorum=Quorum(Threshold(500)))).warnings
    assert (warning.code, warning.params["needed"]) == ("quorum-unreachable", "500")
    vote = client.put_vote("errors", motion(), act_id=b"a" * 16)
    assert client.put_vote("errors", motion(), act_id=b"a" * 16) == vote
    assert client.delete_vote("errors", vote.name)
    assert client.delete_meeting("errors")
    for method, request in OFFICERS_CALLS.items():
        with cluster.channel("n1") as channel, pytest.raises(grpc.RpcError) as refused:
            getattr(MeetingServiceStub(channel), method)(request, timeout=10)
        assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED


async def crowd_votes(cluster, keys, vote, cards):
    """Members arrive while the vote opens. All cast at once, with holders, as the leader dies."""
    async with Follower(cluster.folder) as client:
        feed = client.watch_elections()
        await anext(feed)
        assert all(await asyncio.gather(*(client.check_in("agm", keys[n]) for n in range(1, 61))))
        async for message in feed:
            if message.attendance_changed:
                assert not message.changed
                break
        await feed.aclose()
        late = [client.check_in("agm", keys[n]) for n in range(61, 121)]
        assert all(await asyncio.gather(*late[:5], client.open_vote("agm", vote), *late[5:]))
        leader = await asyncio.to_thread(cluster.leader)
        casts = asyncio.gather(
            *(client.cast_vote(vote, YES, by=keys[n]) for n in MEMBERS),
            *(client.cast_vote(vote, NO, by=keys[n - 60], card=card) for n, card in cards.items()),
        )
        await asyncio.sleep(0)
        await asyncio.to_thread(cluster.kill, leader)
        return leader, [each.outcome for each in await casts]


def test_members_who_race_their_holders_count_once_through_a_kill_and_a_restore(
    cluster, client, keys, tmp_path
):
    begin(client, "agm")
    cards = {n: client.give_proxy("agm", n, n - 60).card for n in range(61, 121, 6)}
    vote = client.put_vote("agm", motion()).name
    leader, outcomes = asyncio.run(crowd_votes(cluster, keys, vote, cards))
    own = dict(zip(MEMBERS, outcomes, strict=False))
    by_card = dict(zip(cards, outcomes[len(MEMBERS) :], strict=True))
    assert set(outcomes) == {COUNTED, NOT_ENTITLED}
    assert all({own[n], by_card[n]} == {COUNTED, NOT_ENTITLED} for n in cards)
    cluster.start(leader)
    cluster.wait_ready()

    before, backup = client.get_meeting("agm", numbers=True), client.backup(tmp_path / "backup")
    assert before.current.ballots == before.current.presence.voting.voters
    expected = [list(each.values()).count(COUNTED) for each in (own, by_card)]
    assert counts(client, vote)["counts"] == [*expected, 0]
    cluster.same_digest()

    make = partial(restore, backup.path, key=cluster.folder / "backup.key")
    new = LocalCluster(tmp_path / "new", nodes=1, make=make)
    with new, Client(new.folder) as restored:
        assert restored.get_meeting("agm", numbers=True) == before
        assert restored.cast_vote(vote, NO, by=keys[1]).outcome == CastBallotOutcome.ALREADY_CAST
        [noted] = restored.list_restores()
        assert settle(restored, tmp_path, noted.restore_time.ToMicroseconds())
        assert counts(restored, vote)["counts"] == [*expected, 0]
        assert restored.check_in("agm", keys[2], present=False)
        assert restored.give_proxy("agm", 2, 3, holder_code=CODES[3]).derived
        assert restored.open_vote("agm", restored.put_vote("agm", motion()).name).entitled.proxies
