"""The checks in the meetings' views that need no cluster."""

from unittest.mock import MagicMock

import pytest

from quorate_client import LocalError
from quorate_web.desk.meetings.meeting_request import require_confirmed, review_of
from quorate_web.desk.portal.sign_in_service import SignInService
from quorate_web.desk.refusals import DeskError
from quorate_web.server.form import Form


def test_vote_opens_only_if_the_page_has_named_everybody_who_loses_their_proxy():
    review = review_of(MagicMock(form=Form({"lost": ["1 2"]})))
    review({1: "Ada", 2: "Ben"})
    with pytest.raises(LocalError, match="the vote is not open"):
        review({1: "Ada", 3: "Cyn"})


def test_action_that_cannot_be_undone_needs_its_box_ticked():
    require_confirmed(MagicMock(form=Form({"sure": ["yes"]})))
    with pytest.raises(DeskError):
        require_confirmed(MagicMock(form=Form({})))


def test_sign_in_flow_finishes_only_once(tmp_path):
    service = SignInService(MagicMock(folder=tmp_path), "https://portal.example.org")
    assert service.finish("flow")
    assert not service.finish("flow")
