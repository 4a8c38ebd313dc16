"""Views of elections."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from quorate_counting.rules import Headcount
from quorate_node.application.queries import (
    ElectionView,
    Stage,
    VoterSelection,
    find_ballot,
    list_excluded,
    list_participants,
    list_voters,
)
from quorate_node.auth.audience import ANYBODY, INSIDER, Reader
from quorate_node.errors import Refusal
from quorate_node.sealed.record.archive import record_source
from quorate_proto.signing.encoding import to_base64
from quorate_replication import NotCommitted, Outcome
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.simple import SimpleBox, pack_ballot_paper
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.roll import voters
from support.fakes.lone_node import (
    TIMEOUT_S,
    LoneNode,
    board_election,
    delete_board,
    finish_board,
    hidden_board,
)
from support.sealed import SealedElection
from support.state import actions
from support.state.electorate_state import READ_TOKEN, OwnElection, with_login
from support.state.meeting_state import Hall
from support.state.state_commands import END, OTHER_KEY, register

TWO_VOTERS = {"ada": 1, "bob": 1}


def view(cluster_us: int, opens_us: int = 0, *, closed: bool = False) -> ElectionView:
    return ElectionView(
        name="board",
        creator="",
        box=SimpleBox(pack_ballot_paper(["all"], ["yes"]), [0]).summary("board", 9),
        end_us=9,
        closed=closed,
        annulled_because="",
        cluster_us=cluster_us,
        voted=Headcount(0, 0),
        opens_us=opens_us,
    )


def test_an_election_without_an_opening_time_is_open_before_the_first_clock_reading() -> None:
    assert view(NEVER_US).is_open
    assert not view(NEVER_US, closed=True).is_open
    assert [view(now, 5).is_open for now in (NEVER_US, 4, 5)] == [False, False, True]


async def test_token_for_a_replaced_key_lists_no_elections():
    node = LoneNode(board_election("ann"))
    token = node.token("ann", key_version=9)
    with pytest.raises(Refusal, match="the token is invalid or has expired"):
        await node.application.list_my_elections(token, "", 10, TIMEOUT_S)


async def test_hidden_election_is_listed_only_for_officers_and_members():
    node = LoneNode(hidden_board())
    application = node.application
    assert (await application.list_elections("", 10, TIMEOUT_S, ANYBODY)).records == []
    assert len((await application.list_elections("", 10, TIMEOUT_S, INSIDER)).records) == 1

    outsiders_page = await application.list_my_elections(node.token("zed"), "", 10, TIMEOUT_S)
    assert outsiders_page.records == []
    members_page = await application.list_my_elections(node.token("ada"), "", 10, TIMEOUT_S)
    assert [election.read_token for election in members_page.records] == [READ_TOKEN]


def test_ballot_of_a_hidden_election_is_found_only_by_its_id_or_the_read_token():
    club = hidden_board()
    club.given(with_login(actions.vote("ada", [0], request_id=b"ada's ballot")))
    assert find_ballot(club.state, "board", "ada", b"ada's ballot", ANYBODY).counted
    assert find_ballot(club.state, "board", "ada", b"a guess", ANYBODY) is None
    assert not find_ballot(club.state, "board", "ada", b"a guess", Reader(READ_TOKEN)).counted


@pytest.mark.parametrize(("officers_see_voters", "names"), [(True, ["ada"]), (False, None)])
def test_officers_see_who_voted_only_if_the_definition_says_so(officers_see_voters, names):
    election = OwnElection(trustees=1, officers_see_voters=officers_see_voters)
    election.begin()
    election.cast("ada", [0])
    selection = VoterSelection("", 10, electorate=election.electorate_id)
    page = list_participants(election.state, election.definition.title, selection)
    assert (None if page is None else [voter.name for voter in page.records]) == names


def test_nobody_is_listed_as_having_voted_in_an_unknown_or_deleted_election():
    machine = board_election("ann")
    delete_board(machine)
    for name in ("board", "unknown"):
        assert list_participants(machine.state, name, VoterSelection("", 10)) is None


def node_that_counts_in_process(machine) -> LoneNode:
    """Return a node whose results need no child process."""

    async def count(name):
        return actions.result_in(machine.state, name)

    node = LoneNode(machine)
    node.application.results.counter.result = count
    return node


async def test_result_is_withheld_while_open_and_until_it_is_published():
    machine = board_election(publish_by_hand=True)
    results = node_that_counts_in_process(machine).application.results
    assert (await results.find("board", TIMEOUT_S, unpublished=True)).stage is Stage.OPEN

    finish_board(machine)
    assert (await results.find("board", TIMEOUT_S)).stage is Stage.UNPUBLISHED
    assert (await results.find("board", TIMEOUT_S, unpublished=True)).stage is Stage.AVAILABLE


@pytest.mark.parametrize("limit", ["MAX_KEPT_RESULT_BYTES", "MAX_RESULT_BYTES"])
async def test_ballots_are_not_deleted_if_the_result_is_too_large_to_keep(limit, monkeypatch):
    machine = board_election()
    finish_board(machine)
    node = node_that_counts_in_process(machine)
    monkeypatch.setattr(limits, limit, 1)
    deletion = actions.act("delete", name="board").act
    assert await node.application.act(deletion, None, TIMEOUT_S) is Outcome.RESULT_TOO_LARGE
    assert not node.replica.proposed


class RecordsOf:
    """Stands in for a node's record store, with the documents that the test's election has."""

    def __init__(self, election: SealedElection) -> None:
        self._election = election

    async def progress(self, election_hash, *_):
        source = record_source(self._election.state, election_hash)
        if source is None:
            return None
        life = SimpleNamespace(outcome=self._election.counted)
        return SimpleNamespace(source=source, terms=self._election.definition, history=life)

    async def outcome(self, _progress):
        return self._election.counted.written


async def check_casting_vote(election: SealedElection, election_field: object = None):
    results = LoneNode(election).application.results
    results.record_store = RecordsOf(election)
    fields = {"election": election_field or to_base64(election.definition.e), "question": "fee"}
    return await results.check_sealed_tie(fields, TIMEOUT_S)


def sealed_motion() -> SealedElection:
    return SealedElection(TWO_VOTERS, trustees=1, questions=(actions.FEE,))


async def test_casting_vote_needs_a_known_sealed_election_with_an_outcome():
    election = sealed_motion()
    election.begin()
    assert await check_casting_vote(election, to_base64(bytes(32))) is Outcome.ELECTION_NOT_FOUND
    assert await check_casting_vote(election, 7) is Outcome.ELECTION_NOT_FOUND
    assert await check_casting_vote(election) is Outcome.ELECTION_OPEN
    election.give(election.about("annul", reason="a wrong list"))
    assert await check_casting_vote(election) is Outcome.ELECTION_ANNULLED


@pytest.mark.parametrize(("bobs_choice", "rejection"), [(1, None), (0, Outcome.NOT_TIED)])
async def test_casting_vote_in_a_sealed_election_needs_a_tie(bobs_choice, rejection):
    election = sealed_motion()
    election.run({"ada": [[0]], "bob": [[bobs_choice]]})
    assert await check_casting_vote(election) is rejection


async def test_node_without_a_majority_serves_only_results_that_cannot_change():
    async def lack_majority(*_):
        raise NotCommitted("no leader")

    machine = board_election()
    node = node_that_counts_in_process(machine)
    node.replica.read_latest = lack_majority
    for name in ("board", "unknown"):
        with pytest.raises(NotCommitted, match="no leader"):
            await node.application.results.find(name, TIMEOUT_S)
    finish_board(machine)
    assert (await node.application.results.find("board", TIMEOUT_S)).stage is Stage.AVAILABLE


def test_voter_is_excluded_only_from_an_open_election_of_their_group_that_lacks_their_entry():
    club = hidden_board()
    club.given(register("new", "staff", key=OTHER_KEY))

    def excluded_names():
        page = list_excluded(club.state, "board", VoterSelection("", 10))
        return [voter.name for voter in page.records]

    assert excluded_names() == ["new"]
    club.read(END)
    assert excluded_names() == []


@pytest.mark.parametrize("compared", [1, 2, 3, 100])
@pytest.mark.parametrize("size", [1, 2, 10])
def test_pages_of_excluded_voters_have_each_once_and_decode_nobody_else(
    compared, size, monkeypatch
):
    club = hidden_board()
    latecomers = ["abe", "new", "zoe"]
    for number, name in enumerate(latecomers):
        club.given(register(name, "staff", key=bytes([number + 101]) * 32))
    monkeypatch.setattr(limits, "MAX_SCANNED", compared)
    monkeypatch.setattr(voters, "from_record", decode := Mock(wraps=voters.from_record))

    pages = [list_excluded(club.state, "board", VoterSelection("", size))]
    while after := pages[-1].next_after:
        pages.append(list_excluded(club.state, "board", VoterSelection(after, size)))

    assert [voter.name for page in pages for voter in page.records] == latecomers
    assert max(len(page.records) for page in pages) <= size
    assert {call.args[0].name for call in decode.mock_calls} == {*latecomers, "zed"}


async def test_election_without_an_electorate_has_no_entry_and_excludes_nobody():
    node = LoneNode(board_election("ann"))
    page = await node.application.list_my_elections(node.token("ann"), "", 10, TIMEOUT_S)
    (election,) = page.records
    assert election.entry is None
    assert not election.excluded


def test_voting_card_is_not_listed_as_a_voter():
    hall = Hall(members=1)
    card = hall.new_card()
    assert list_voters(hall.state, VoterSelection("", 10, numbers=[card])).records == []
