"""What programs that embed the client rely on: names, types, numbers, and the two clients alike."""

import asyncio
import inspect
import subprocess
import sys
import threading
from collections.abc import AsyncIterator, Callable, Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, get_args, get_origin, get_type_hints
from unittest.mock import AsyncMock, Mock

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

import quorate_client
from quorate_client import (
    AsyncClient,
    CastBallotOutcome,
    Client,
    LocalError,
    Profile,
    Unknown,
    UsageError,
    VoterKey,
)
from quorate_client.api.base import Listing
from quorate_client.models import Outcome
from quorate_client.transport import batching
from quorate_common.batching import BATCHED_METHODS
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_proto.v1 import (
    ballot_pb2,
    election_pb2,
    meeting_pb2,
    members_pb2,
    office_pb2,
    record_pb2,
    roll_pb2,
    sealed_pb2,
)
from quorate_proto.v1.attachment_pb2 import Document
from quorate_proto.v1.cluster_pb2 import ReportSchedulerRequest
from quorate_proto.v1.roll_pb2 import VoterDetails
from quorate_proto.v1.store_pb2 import CommitRecordsRequest
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.offline_votes import Hands, PaperStack
from support import trust
from support.fakes.client_fakes import FakeCluster, Fault
from support.nodes.cluster import eventually
from support.state.meeting_state import TERMS, motion

KEY = Ed25519PrivateKey.generate()
BOTH = VoterKey("ada", KEY, Ed25519PrivateKey.generate())
TOKEN = b"a token"
PROFILE = Profile.from_endpoints(["127.0.0.1:1"], plaintext=True)
LUNCH = Definition("Lunch", (Question("1", "What?", ("soup",), "plurality"),), ("g",), ends_us=1)
SEALED = SealedDefinition.read(trust.member("definition.json"))
ARGUMENTS: dict[str, tuple[tuple[object, ...], dict[str, object]]] = {
    "authenticate": (("ada", KEY), {}),
    "cast_ballot": (("lunch", "soup"), {"by": TOKEN}),
    "cast_ballots": (((),), {}),
    "check_ballot": (("lunch",), {"voter": "ada", "ballot_id": b"i" * 16}),
    "create_election": (
        ("lunch",),
        {"groups": ["g"], "choices": ["soup"], "end_time": datetime.now(UTC), "by": TOKEN},
    ),
    "find_warnings": ((), {"groups": ["g"], "choices": ["soup"], "by": TOKEN}),
    "extend_election": (("lunch",), {"end_time": datetime.now(UTC), "by": TOKEN}),
    "register_voter": (("ada",), {"group": "g", "key": KEY.public_key()}),
    "get_election": (("lunch",), {}),
    "who_is_excluded": (("lunch",), {}),
    "who_has_voted": (("lunch",), {}),
    "get_results": (("lunch",), {}),
    "get_rounds": (("lunch",), {}),
    "get_undecided": (("lunch",), {}),
    "wait_results": (("lunch",), {}),
    "unregister_voter": (("ada",), {}),
    "get_voter": (("ada",), {}),
    "plan_erasure": (("ada",), {}),
    "erase_voter": (("ada",), {}),
    "change_roll": (([],), {}),
    "voter_by_code": (("ada", "1TCHB-GTBYN-XBF8E-V18KC-MYP96A"), {}),
    "get_my_entry": ((), {"by": BOTH}),
    "put_voter_details": (([VoterDetails(number=1)],), {}),
    "put_relay": ((bytes(16), ["t" * 43]), {}),
    "commit_records": ((CommitRecordsRequest(request_id=bytes(16)),), {}),
    "put_commit_part": ((bytes(16), 0, b""), {}),
    "put_lease": (("jobs", bytes(16), 1000), {}),
    "get_relay": (("t" * 43,), {}),
    "put_relay_file": (("t" * 43, b"{}"), {}),
    "replace_my_keys": ((), {"by": BOTH, "new": BOTH}),
    "withdraw_election": (("lunch",), {"reason": "a slip"}),
    "set_creators": ((["staff"],), {}),
    "put_member": (("n4", "add"), {}),
    "remove_member": (("n4",), {}),
    "backup": (("monday.backup",), {}),
    "cast_vote": (("lunch", [[0]]), {"by": TOKEN}),
    "submit_action": (("close", {"name": "lunch"}), {}),
    "put_draft": (("lunch", LUNCH), {}),
    "drop_draft": (("lunch",), {"replaces": bytes(32)}),
    "get_draft": (("lunch",), {}),
    "announce_election": (("lunch", LUNCH), {}),
    "extend_as_officer": (("lunch",), {"end_time": datetime.now(UTC)}),
    "reopen_election": (("lunch",), {"end_time": datetime.now(UTC)}),
    "close_election": (("lunch",), {}),
    "publish_results": (("lunch",), {}),
    "annul_election": (("lunch",), {"reason": "a slip"}),
    "delete_election": (("lunch",), {}),
    "set_clock_back": ((), {}),
    "set_retention": ((None,), {}),
    "take_over_election": (("lunch",), {}),
    "withdraw_candidate": (("lunch", "1", "soup"), {}),
    "list_write_ins": (("lunch",), {}),
    **dict.fromkeys(("preview_write_ins", "review_write_ins"), (("lunch", {"1": {"a": "A"}}), {})),
    "give_casting_vote": (("lunch", "1"), {"yes": True}),
    "get_attachment": (("0" * 64,), {}),
    "put_attachment": ((b"text",), {}),
    "attach_document": (("lunch", "Menu.pdf", b"%PDF-1.7"), {}),
    "withdraw_document": ((Document(name="lunch", file_name="Menu.pdf"),), {}),
    "list_documents": (("lunch",), {}),
    "get_document": (("lunch", bytes(32)), {}),
    "set_creator_groups": ((None,), {}),
    "watch_election": (("lunch",), {}),
    "list_my_elections": ((), {"by": TOKEN}),
    "get_election_details": (("lunch",), {}),
    "get_definition": (("lunch",), {}),
    "list_answers": (("lunch", "1"), {}),
    "get_sealed_election": (("lunch",), {}),
    "seal_vote": ((None, [], "a.ballot"), {"by": BOTH}),
    "cast_sealed": (("a.ballot",), {}),
    "cast_sealed_ballots": (((),), {}),
    "fetch_record": ((bytes(32), "lunch.qrecord"), {}),
    "compare_record": ((bytes(32), "lunch.qrecord"), {}),
    "define_sealed": ((None, bytes(16), {}), {}),
    "freeze_roll": ((SEALED,), {}),
    "unfreeze_roll": ((bytes(16),), {}),
    "resume_election": (("board",), {"record": None}),
    "announce_sealed": ((SEALED, (), ()), {}),
    "submit_action_once": (("thaw", {"id": "A"}), {}),
    "put_opening": ((bytes(32), {"layer-1/weight-1.json": b"", "layer-1/weight-1.list": b""}), {}),
    "record_backup": ((timedelta(hours=1), ()), {}),
    "report_scheduler": ((ReportSchedulerRequest(),), {}),
    "stream_backup": ((None,), {}),
    "survey_nodes": ((None,), {}),
    "put_note": (("here", {}), {}),
    "change_electorate": ((bytes(16), ()), {}),
    "disclose": (("lunch",), {}),
    "add_remark": (("lunch", "The soup has declined."), {}),
    "find_set": (("lunch",), {}),
    "put_set": (("lunch", Mock(written=b"{}", digest=bytes(32))), {}),
    "give_up_set": (("lunch", bytes(16)), {}),
    "read_cluster_facts": ((), {}),
    "post_notice": (("lunch", "Read soup for soap."), {}),
    **dict.fromkeys(("read_as", "use_read_token"), ((TOKEN,), {})),
    **dict.fromkeys(("mark_paper", "is_marked_for_paper", "record_dispute"), (("lunch", 1), {})),
    "count_papers": (("lunch", PaperStack((), bytes(16))), {"before": 0}),
    "finish_paper": (("lunch",), {"marks": 0, "papers": 0}),
    **dict.fromkeys(("list_paper_marks", "list_roll_call"), (("lunch",), {})),
    "enter_hands": (("agm", "fee", Hands((1, 0))), {}),
    **dict.fromkeys(("drop_electorate", "list_entries"), ((bytes(16),), {})),
    "put_meeting": (("agm", TERMS), {}),
    "put_vote": (("agm", motion()), {}),
    "give_proxy": (("agm", 1, 2), {}),
    "define_secret_vote": ((None, "fee", LUNCH, None), {}),
    "make_charter": ((bytes(16), bytes(32), ()), {}),
    **dict.fromkeys(("check_in", "my_meeting"), (("agm", TOKEN), {})),
    **dict.fromkeys(("record_shown_code", "revoke_proxy", "set_attendance"), (("agm", 1), {})),
    **dict.fromkeys(
        ("delete_vote", "get_entitled", "open_vote", "show_vote"), (("agm", "fee"), {})
    ),
    **dict.fromkeys(
        ("begin_meeting", "delete_meeting", "end_meeting", "get_meeting", "list_attendance"),
        (("agm",), {}),
    ),
}


def methods(client: type) -> dict[str, Callable[..., Any]]:
    members = inspect.getmembers(client, inspect.isfunction)
    return {name: method for name, method in members if not name.startswith("_")}


def answer_of(method: Callable[..., Any]) -> object:
    """Return what the caller gets, after `await` or with `async for` if that is needed."""
    told = get_type_hints(method)["return"]
    if get_origin(told) is Listing:
        [item] = get_args(told)
        return list[item]  # type: ignore[valid-type] # known only here
    if get_origin(told) is AsyncIterator:
        [item] = get_args(told)
        return Iterator[item]  # type: ignore[valid-type] # as above
    return told


def test_both_clients_have_the_same_methods_with_the_same_arguments_and_answers() -> None:
    mine, theirs = methods(Client), methods(AsyncClient)
    assert mine.keys() == theirs.keys()
    for name, method in (mine | {"__init__": Client.__init__}).items():
        other = getattr(AsyncClient, name)
        same = inspect.signature(method).parameters == inspect.signature(other).parameters
        assert same, f"{name} takes different arguments"
        assert answer_of(method) == answer_of(other), f"{name} answers differently"


@pytest.mark.parametrize("name", sorted(methods(Client).keys() - {"close"}))
async def test_every_method_of_a_closed_client_raises_a_usage_error(name: str) -> None:
    arguments, options = ARGUMENTS.get(getattr(Client, name).__name__, ((), {}))
    client = AsyncClient(PROFILE)
    await client.close()
    await client.close()
    with pytest.raises(UsageError, match="closed"):
        await getattr(client, name)(*arguments, **options)

    def in_thread() -> None:  # where no event loop runs
        client = Client(PROFILE)
        client.close()
        client.close()
        with pytest.raises(UsageError, match="closed"):
            getattr(client, name)(*arguments, **options)

    await asyncio.to_thread(in_thread)


async def test_a_ballot_in_flight_is_unknown_when_its_client_is_closed() -> None:
    with FakeCluster() as cluster:
        cluster.everywhere(Fault.FREEZE)
        client = AsyncClient(cluster.profile)
        ballot = asyncio.create_task(client.cast_ballot("lunch", "soup", by=TOKEN))
        asked = partial(cluster.asked, ballot_pb2.CastBallotRequest)
        await asyncio.to_thread(eventually, lambda: asked() or None, "a node is asked")
        await client.close()
        with pytest.raises(Unknown, match="closed"):
            await ballot


async def test_the_synchronous_client_suggests_async_client_inside_an_event_loop() -> None:
    client = Client(PROFILE)
    for call in (client.cluster_status, client.close):
        with pytest.raises(UsageError, match="AsyncClient"):
            call()
    await asyncio.to_thread(client.close)


def test_a_second_thread_that_uses_a_busy_client_gets_a_usage_error() -> None:
    with FakeCluster() as cluster, Client(cluster.profile) as client:
        entered, leave = threading.Event(), threading.Event()

        class Slow(str):
            """A name whose checking takes as long as the test wants."""

            __slots__ = ()

            def encode(self, *_: object, **__: object) -> bytes:
                entered.set()
                leave.wait()
                return b""

        other = threading.Thread(target=client.get_results, args=(Slow("lunch"),))
        other.start()
        entered.wait()
        try:
            with pytest.raises(UsageError, match="another thread"):
                client.get_results("lunch")
        finally:
            leave.set()
            other.join()


async def test_a_listing_can_be_awaited_or_iterated() -> None:
    with FakeCluster() as cluster:
        async with AsyncClient(cluster.profile) as client:
            for name in ("a", "b", "c"):
                await client.register_voter(name, group="g", key=KEY.public_key())
            at_once = await client.list_voters()
            assert [voter.name for voter in at_once] == ["a", "b", "c"]
            assert [voter async for voter in client.list_voters()] == at_once


@pytest.mark.parametrize(
    ("module", "name"),
    [
        (ballot_pb2, "CastBallotOutcome"),
        (ballot_pb2, "CheckBallotOutcome"),
        (election_pb2, "CreateElectionOutcome"),
        (election_pb2, "ElectionState"),
        (election_pb2, "ExtendElectionOutcome"),
        (election_pb2, "GetResultsOutcome"),
        (meeting_pb2, "CheckInOutcome"),
        (meeting_pb2, "MeetingState"),
        (meeting_pb2, "VoteState"),
        (office_pb2, "ActOutcome"),
        (roll_pb2, "RegisterVoterOutcome"),
        (roll_pb2, "UnregisterVoterOutcome"),
        (members_pb2, "PutMemberOutcome"),
        (members_pb2, "RemoveMemberOutcome"),
        (record_pb2, "SealedStage"),
        (sealed_pb2, "CastSealedBallotOutcome"),
    ],
)
def test_outcomes_have_the_names_and_numbers_of_the_contract(module: Any, name: str) -> None:
    contract = dict(getattr(module, name).items())
    prefix = next(iter(contract)).removesuffix("UNSPECIFIED")
    client_name = "ActionOutcome" if name == "ActOutcome" else name
    kind: type[Outcome] = getattr(quorate_client, client_name)
    assert {f"{prefix}{each.name}": each.value for each in kind} == {
        known: number for known, number in contract.items() if number
    }


def test_the_client_batches_every_method_that_nodes_offer_for_it():
    offered = {
        f"/quorate.v1.{of}/{name}" for of, names in BATCHED_METHODS.items() for name in names
    }
    assert {method.path for method in batching._METHODS.values()} == offered  # noqa: SLF001


def test_outcomes_are_shown_by_name_and_equal_their_numbers() -> None:
    assert f"{CastBallotOutcome.COUNTED}" == str(CastBallotOutcome.COUNTED) == "COUNTED"
    assert CastBallotOutcome.COUNTED == ballot_pb2.CAST_BALLOT_OUTCOME_COUNTED
    assert hash(CastBallotOutcome.COUNTED) == hash(ballot_pb2.CAST_BALLOT_OUTCOME_COUNTED)


async def test_an_outcome_of_a_newer_cluster_is_kept_as_its_number() -> None:
    with FakeCluster() as cluster:
        cluster.state.cast_outcome = ballot_pb2.CastBallotOutcome.ValueType(99)
        async with AsyncClient(cluster.profile) as client:
            answer = await client.cast_ballot("lunch", "soup", by=TOKEN)
    assert answer.outcome == 99
    assert str(answer.outcome) == "OUTCOME_99"


FORBIDDING = """
import asyncio, sys
for name in [name for name in sys.modules if name.partition(".")[0] == "subprocess"]:
    del sys.modules[name]

class Forbids:
    def find_spec(self, name, path=None, target=None):
        if name.partition(".")[0] in {"subprocess", "typer", "rich", "quorate_node"}:
            raise ImportError(f"the client imported {name}")

sys.meta_path.insert(0, Forbids())
import quorate_client
client = quorate_client.Client(quorate_client.Profile.from_endpoints(["[::1]:1"], plaintext=True))
client.close()
"""


@pytest.mark.long
def test_the_library_needs_neither_processes_nor_the_command_line() -> None:
    subprocess.run([sys.executable, "-c", FORBIDDING], check=True, timeout=60)


def test_usage_error_is_a_local_error_and_a_value_error() -> None:
    assert issubclass(UsageError, LocalError)
    assert issubclass(UsageError, ValueError)


def test_async_client_lists_every_group_of_calls_with_voting_first() -> None:
    groups = AsyncClient.__mro__[1:-2]  # without itself, `ClientBase` and `object`
    assert AsyncClient.__bases__ == groups
    assert "cast_ballot" in vars(groups[0])


@pytest.mark.parametrize("client", [Client, AsyncClient])
def test_no_method_group_hides_a_method_of_another(client: type) -> None:
    names = [name for base in client.__mro__ for name in vars(base) if not name.startswith("__")]
    assert sorted(names) == sorted(set(names))


def test_mock_of_the_synchronous_client_has_no_coroutines():
    """From Python 3.14 on, `Mock` unwraps each method to see whether it is one."""
    assert not inspect.iscoroutinefunction(inspect.unwrap(Client.cast_ballot))
    assert not isinstance(Mock(spec=Client).cast_ballot, AsyncMock)
    assert inspect.signature(Client.cast_ballot) == inspect.signature(AsyncClient.cast_ballot)
