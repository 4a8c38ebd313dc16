"""A secret link reaches the browser through a private file, or not at all."""

import webbrowser
from unittest.mock import Mock

import pytest

from quorate_common import browser

LINK = "http://localhost/?secret=1&next=2"


@pytest.fixture
def open_browser(monkeypatch):
    """Stand in for the browser of a Linux machine with a display."""
    monkeypatch.setattr(browser, "MACOS", False)
    monkeypatch.setattr(browser, "WINDOWS", False)
    monkeypatch.setenv("DISPLAY", ":0")
    monkeypatch.delenv("WAYLAND_DISPLAY", raising=False)
    monkeypatch.setattr(webbrowser, "open", Mock(return_value=True))
    return webbrowser.open


def test_the_browser_is_given_a_private_file_and_not_the_link(open_browser, tmp_path):
    page = tmp_path / "open.html"
    assert browser.open_privately(LINK, page)
    open_browser.assert_called_once_with(page.as_uri())
    assert "secret=1&amp;next=2" in page.read_text()
    assert page.stat().st_mode & 0o777 == 0o600


def test_without_a_display_nothing_is_written_or_opened(open_browser, tmp_path, monkeypatch):
    monkeypatch.delenv("DISPLAY")
    assert not browser.open_privately(LINK, tmp_path / "open.html")
    assert not list(tmp_path.iterdir())
    open_browser.assert_not_called()


def test_no_browser_is_opened_if_the_file_cannot_be_written(open_browser, tmp_path):
    assert not browser.open_privately(LINK, tmp_path / "missing" / "open.html")
    open_browser.assert_not_called()
