"""The checks in the meetings' views that need no cluster."""

import asyncio
import inspect
from unittest.mock import AsyncMock, MagicMock

import pytest

from quorate_web.desk.fields import DeskForm, FormError
from quorate_web.desk.meetings import chair_actions, meeting_key
from quorate_web.desk.meetings.meetings import parse_terms
from quorate_web.desk.portal import absent
from quorate_web.desk.portal.sign_in_service import SignInService
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import require_confirmed
from quorate_web.server.form import Form


def run_view(endpoint, ctx):
    """Run a view without its wrappers, which would turn a refusal into a page."""
    return asyncio.run(inspect.unwrap(endpoint)(ctx))


def test_action_that_cannot_be_undone_needs_its_box_ticked():
    require_confirmed(MagicMock(form=Form({"sure": ["yes"]})))
    with pytest.raises(DeskError):
        require_confirmed(MagicMock(form=Form({})))


def test_casting_vote_without_an_answer_is_not_recorded_as_no():
    ctx = MagicMock(form=Form({"vote": ["agm-1"], "question": ["q1"]}))
    with pytest.raises(DeskError):
        run_view(chair_actions.casting_vote, ctx)
    ctx.desk.run.assert_not_called()


def test_deleting_the_key_is_refused_while_a_secret_vote_is_uncounted():
    ctx = MagicMock(form=Form({"sure": ["yes"]}))
    ctx.desk.run = AsyncMock(return_value=["agm-1"])
    with pytest.raises(DeskError):
        run_view(meeting_key.delete_key, ctx)


@pytest.mark.parametrize(
    ("is_member", "is_guest", "is_within_limit", "status"),
    [(False, False, True, 403), (True, True, True, 403), (True, False, False, 429)],
)
def test_portal_takes_a_proxy_form_only_from_a_member_within_their_limit(
    monkeypatch, is_member, is_guest, is_within_limit, status
):
    monkeypatch.setattr(absent, "read_form", AsyncMock(return_value=({"holder": ["Ben"]}, {})))
    monkeypatch.setattr(absent, "read_code", str)
    visit = MagicMock()
    visit.desk.client = AsyncMock()
    visit.desk.client.my_meeting.return_value = MagicMock(is_member=is_member, is_guest=is_guest)
    visit.desk.rate_limiter.allow.return_value = is_within_limit
    run_view(absent.form, visit)
    page, sent_status = visit.render_page.call_args.args
    assert (type(page), sent_status) == (absent.CodePage, status)
    visit.desk.run.assert_not_called()


def terms_with(**fields):
    filled = {name: [value] for name, value in fields.items()}
    return parse_terms(
        DeskForm({"title": ["AGM"], "groups": ["owners"], **filled}), bytes(16), "UTC"
    )


def test_the_answer_about_proxies_outranks_their_number():
    assert terms_with(proxies="yes", max_proxies="2").max_proxies == 2
    assert terms_with(proxies="no", max_proxies="2").max_proxies == 0
    assert terms_with(max_proxies="2").max_proxies == 0


@pytest.mark.parametrize("number", ["", "0", "101"])
def test_allowing_proxies_needs_their_number(number):
    with pytest.raises(FormError):
        terms_with(proxies="yes", max_proxies=number)


def test_sign_in_flow_finishes_only_once(tmp_path):
    service = SignInService(MagicMock(folder=tmp_path), "https://portal.example.org")
    assert service.finish("flow")
    assert not service.finish("flow")
