"""Creating a voter's election with the registrar's key reports outcomes as `create_election`."""

from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from quorate_client import ActionOutcome, ActionResult, CreateElectionOutcome, NotDone, Unknown
from quorate_client.api.admin import hash_definition
from quorate_client.api.registrar_creation import create_as_registrar, holds_registrar_key
from quorate_counting.definition import Definition
from quorate_proto.v1.election_pb2 import CreateElectionRequest

REQUEST_ID = b"r" * 16
END = datetime(2100, 1, 1, tzinfo=UTC)
LUNCH = Definition.of_one_choice("lunch", ["soup"], ["staff"], int(END.timestamp()) * 10**6)
DONE = ActionResult(ActionOutcome.DONE)


@pytest.fixture
def admin():
    return SimpleNamespace(
        put_draft=AsyncMock(return_value=DONE),
        announce_election=AsyncMock(return_value=DONE),
        drop_draft=AsyncMock(),
        take_over_election=AsyncMock(),
    )


async def create(admin, *, stored=LUNCH, voter="ada", **changes):
    fields = {"name": "lunch", "groups": ["staff"], "choices": ["soup"], "end_time": END}
    request = CreateElectionRequest(request_id=REQUEST_ID, **(fields | changes))
    return await create_as_registrar(admin, AsyncMock(return_value=stored), request, voter)


async def test_election_is_transferred_only_if_the_voter_is_known(admin):
    assert await create(admin, voter="") is CreateElectionOutcome.CREATED
    admin.take_over_election.assert_not_called()
    assert await create(admin) is CreateElectionOutcome.CREATED
    assert admin.take_over_election.call_args.kwargs["to"] == "ada"


@pytest.mark.parametrize(
    ("changes", "outcome"),
    [
        ({"groups": []}, CreateElectionOutcome.GROUPS_OR_CHOICES_MISSING),
        ({"choices": []}, CreateElectionOutcome.GROUPS_OR_CHOICES_MISSING),
        ({"name": ""}, CreateElectionOutcome.NAME_INVALID),
        ({"groups": [""]}, CreateElectionOutcome.GROUPS_INVALID),
        ({"choices": ["soup", "soup"]}, CreateElectionOutcome.CHOICES_INVALID),
        ({"end_time": END.replace(year=9000)}, CreateElectionOutcome.END_TIME_INVALID),
    ],
)
async def test_invalid_election_is_not_drafted(admin, changes, outcome):
    assert await create(admin, **changes) is outcome
    admin.put_draft.assert_not_called()


@pytest.mark.parametrize(
    ("rejection", "outcome"),
    [
        (ActionOutcome.NAME_TAKEN, CreateElectionOutcome.NAME_TAKEN),
        (ActionOutcome.ID_TAKEN, CreateElectionOutcome.REQUEST_ID_REUSED),
        (ActionOutcome.TOO_MANY_DRAFTS, CreateElectionOutcome.TOO_MANY_ELECTIONS),
    ],
)
async def test_rejected_draft_is_not_announced(admin, rejection, outcome):
    admin.put_draft.return_value = ActionResult(rejection)
    assert await create(admin, stored=None) is outcome
    admin.announce_election.assert_not_called()


async def test_rejected_announcement_leaves_no_draft(admin):
    admin.announce_election.return_value = ActionResult(ActionOutcome.END_TIME_PASSED)
    assert await create(admin) is CreateElectionOutcome.END_TIME_INVALID
    admin.drop_draft.assert_called_once_with("lunch", replaces=hash_definition(LUNCH))


async def test_repeated_request_keeps_the_first_end_time(admin):
    admin.put_draft.side_effect = [ActionResult(ActionOutcome.ID_TAKEN), DONE]
    assert await create(admin, end_time=END.replace(year=2101)) is CreateElectionOutcome.CREATED
    assert admin.announce_election.call_args.args == ("lunch", LUNCH)


@pytest.mark.parametrize("stored", [None, replace(LUNCH, groups=("board",))])
async def test_election_that_was_removed_or_replaced_since_is_not_transferred(admin, stored):
    assert await create(admin, stored=stored) is CreateElectionOutcome.WITHDRAWN
    admin.take_over_election.assert_not_called()


@pytest.mark.parametrize("error", [NotDone("no leader"), Unknown("no answer", b"an action's id")])
async def test_failed_action_makes_the_whole_request_unknown(admin, error):
    admin.announce_election.side_effect = error
    with pytest.raises(Unknown, match="lunch may have been created or not") as raised:
        await create(admin)
    assert raised.value.request_id == REQUEST_ID


def test_profile_that_only_names_the_registrars_key_does_not_hold_it(registrar_profile):
    assert holds_registrar_key(registrar_profile)
    assert not holds_registrar_key(replace(registrar_profile, officers={}))
    registrar_profile.officers["registrar"].key.unlink()
    assert not holds_registrar_key(registrar_profile)
