"""The chair's page caches no result that a review of write-ins may have replaced."""

from unittest.mock import AsyncMock, Mock

from quorate_client import GetResultsOutcome, SealedStage, VoteState
from quorate_web.desk.meetings import screen
from support.fakes.fake_meeting import vote


async def test_result_that_was_read_just_before_review_and_confirmation_is_read_again(monkeypatch):
    unreviewed = Mock(counted=[], has_unreviewed=True)
    reviewed = Mock(counted=[], has_unreviewed=False)
    monkeypatch.setattr(screen, "read_publication", Mock(side_effect=[unreviewed, reviewed]))
    monkeypatch.setattr(screen, "describe_vote", lambda _, __, counted, ___: counted.publication)
    ctx = Mock(client=AsyncMock())
    ctx.desk.state.of.return_value = {}
    ctx.client.get_results.return_value.outcome = GetResultsOutcome.AVAILABLE
    ctx.client.get_sealed_election.return_value.stage = SealedStage.FINAL
    secret_vote = vote(VoteState.PUBLISHED, sealed=b"e")

    items = [await screen.read_item(ctx, Mock(), secret_vote) for _ in range(3)]

    assert items == [unreviewed, reviewed, reviewed]
