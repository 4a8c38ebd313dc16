"""The limits on one member's forms about nominations. The nominations are a stand-in."""

import inspect
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from quorate_web.desk.portal import nominate
from quorate_web.server.middleware.rate_limit import RateLimiter

FIELDS = {"office": ["0"], "written": ["Ben"], "named_for": ["0"], "named": ["Ben"]}


@pytest.fixture
def post(monkeypatch):
    """Return a function that posts a form, and returns whether it was accepted."""
    visit = Mock()
    visit.desk.rate_limiter = RateLimiter()
    visit.desk.state.of.return_value = AsyncMock()
    view = Mock(named=[SimpleNamespace(office=0, written="Ben", reason="")])
    monkeypatch.setattr(nominate, "read_member_view", Mock(return_value=view))
    monkeypatch.setattr(nominate, "read_form", AsyncMock(return_value=(FIELDS, {})))
    monkeypatch.setattr(nominate, "proposals", Mock())
    monkeypatch.setattr(nominate, "answers", Mock())
    monkeypatch.setattr(nominate, "_go", Mock(return_value=True))
    monkeypatch.setattr(nominate, "_show", AsyncMock(return_value=False))

    async def send(endpoint, login, photo):
        async def as_member(_, work):
            return work(Mock(), Mock(login_id=login))

        monkeypatch.setattr(nominate, "_as_member", as_member)
        upload = Mock(photo=photo, is_too_large=False)
        monkeypatch.setattr(nominate, "_receive", AsyncMock(return_value=upload))
        return await inspect.unwrap(endpoint)(visit)

    return send


@pytest.mark.parametrize(
    ("endpoint", "photo", "limit"),
    [
        (nominate.propose, b"", 30),
        (nominate.answer, b"", 30),
        (nominate.answer, b"photo", 10),
        (nominate.take_back, b"", 3),
    ],
    ids=["names", "answers", "photos", "names taken back"],
)
async def test_member_past_a_limit_is_refused_and_others_are_not(post, endpoint, photo, limit):
    accepted = [await post(endpoint, "ann", photo) for _ in range(limit + 1)]
    assert accepted == [True] * limit + [False]
    assert await post(endpoint, "cy", photo)
