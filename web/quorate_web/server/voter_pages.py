"""The voters' pages that any view can answer with: a message, the login form, and "not found"."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.page import Page
from quorate_web.server.session import Session


@dataclass(frozen=True, kw_only=True)
class MessagePage(Page):
    """A message, with a next step."""

    template = "message.html"

    title: Text
    texts: Sequence[Text]
    again: FormFields | None = None
    """The fields that "Try again" posts. If empty, it reloads the page. None: no such button."""
    action: str = ""
    """Where "Try again" posts to, if not to the same address."""


@dataclass(frozen=True, kw_only=True)
class ForeignBallotPage(MessagePage):
    """The refusal of another voter's ballot. Its language links repeat nothing of that form."""

    is_form: bool = False
    path: str = "/elections"


@dataclass(frozen=True, kw_only=True)
class RefusedCodePage(MessagePage):
    """The answer to the code of something removed. Its language links send `posted` again."""

    posted: FormFields


@dataclass(frozen=True, kw_only=True)
class LoginPage(Page):
    """The form for a voter's code."""

    template = "login.html"

    carried: FormFields
    """The fields of a ballot that was filled in before the login ended."""
    error: Text | None
    errors: Mapping[str, Text]
    """The errors that the page's script can show, by their kind."""
    logins: Sequence[Session]
    """The logins that the browser has, to switch to."""
    name: str
    """The name that was typed, for an older letter."""
    next: str
    """The election that the voter came for. `meeting` and `result` are the other targets."""
    meeting: str
    result: str
    has_lost_login: bool
    """Whether the voter comes from a page that needs a login."""
    saw_no_cookie: bool
    """Whether the browser may have that login, and has only withheld its cookies."""
    is_form: bool
    """Whether changing the language sends the form again, to `path`."""
    path: str


@dataclass(frozen=True, kw_only=True)
class NotFoundPage(Page):
    """The page for an election that does not exist, or that the visitor may not read."""

    template = "not_found.html"

    name: str
