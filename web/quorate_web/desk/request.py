"""The desk's request context, its shared state, and the wording of refused actions."""

import asyncio
import logging
import secrets
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import wraps
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple, TypeVar, cast
from zoneinfo import ZoneInfo

from babel.localtime import LOCALTZ
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    InvalidRequest,
    LocalError,
    NotFound,
    PermissionDenied,
    PutRollBatchOutcome,
    QuorateError,
    RollChanged,
    SealedElection,
    Unknown,
    Untrusted,
    acting_for,
)
from quorate_common.address import is_local_url
from quorate_common.messages import message_of
from quorate_common.system import LINUX
from quorate_counting.definition import Definition
from quorate_counting.display import isolated
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rules import describe_rules, describe_tie_rule
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_office import practice
from quorate_office.mail.background import BackgroundSender
from quorate_office.organisation import Organisation
from quorate_office.roll.plan import Plan
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.v1.roll_pb2 import Voter
from quorate_web.server.forms import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.i18n.locales import to_zone
from quorate_web.server.messages import http_error_text
from quorate_web.server.rendering import Renderer
from quorate_web.server.request import (
    Endpoint,
    RequestContext,
    Site,
    Upload,
    read_form,
    redirect,
    service_unavailable,
)
from quorate_web.server.settings import Language, Settings

T = TypeVar("T")

CODES_FILE = "letters.csv"
PAGE_SIZE = 1000
MAX_RESPONSES = 30
MAX_UPLOADS = 2000
"""File fields of one form. The election form has one for each candidate's photo."""
_ZONES = "/zoneinfo/"


class StoredResponse(NamedTuple):
    """The response to a form, rendered in every language, with its HTTP status."""

    pages: Mapping[Language, str]
    status: int


class UploadedList(NamedTuple):
    """An uploaded voter list, with the form that came with it."""

    name: str
    content: bytes
    filled: FormFields


@dataclass(slots=True)
class RollImport:
    """A previewed import and its progress.

    `total` and `done` count changes of the roll. `messages` has the outcome once it has ended.
    `recoded` are those whom the officer chose for new codes. `resends`: these are being mailed.
    """

    id: str
    plan: Plan
    strike: bool
    total: int
    done: int = 0
    messages: tuple[Text, ...] = ()
    task: asyncio.Task[None] | None = None
    risks_second_ballot: bool = False
    without_code: Sequence[Voter] = ()
    recoded: Sequence[Voter] = ()
    resends: bool = False


class Notice(NamedTuple):
    """The outcome of an action, for the page that follows: a title, and paragraphs."""

    tone: str
    texts: Sequence[Text]


@dataclass(slots=True)
class SecretCount:
    """The count of a meeting's secret vote. `waits_for` and `name` are as in its `Progress`."""

    task: asyncio.Task[None] | None = None
    waits_for: str = ""
    name: str = ""
    problem: Text | None = None


class CountedVote(NamedTuple):
    """The result of a meeting's vote, and its sealed election if it was secret."""

    publication: Publication
    sealed: SealedElection | None


@dataclass(slots=True)
class LiveMeetings:
    """What the pages of meetings keep between requests. All of it can be read again."""

    notices: dict[str, Notice] = field(default_factory=dict[str, Notice])
    secret_counts: dict[str, SecretCount] = field(default_factory=dict[str, SecretCount])
    closed_by: dict[str, str] = field(default_factory=dict[str, str])
    results: dict[tuple[str, int], CountedVote] = field(
        default_factory=dict[tuple[str, int], CountedVote]
    )
    member_names: dict[int, str] = field(default_factory=dict[int, str])


@dataclass(slots=True)
class OfficerState:
    """One officer's unfinished work. `letter_forms` has the forms of letters to download."""

    roll: RollImport | None = None
    uploaded: UploadedList | None = None
    responses: dict[str, StoredResponse] = field(default_factory=dict[str, StoredResponse])
    letter_forms: dict[str, FormFields] = field(default_factory=dict[str, FormFields])


@dataclass(slots=True)
class DeskState:
    """The desk's in-memory state. The local desk's one officer has the empty name."""

    officers: defaultdict[str, OfficerState] = field(
        default_factory=lambda: defaultdict(OfficerState)
    )
    sender: BackgroundSender | None = None
    codes_lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    meetings: LiveMeetings = field(default_factory=LiveMeetings)


def keep_recent(recent: dict[str, T], key: str, value: T) -> None:
    """Store a value for a later request, and evict the oldest beyond MAX_RESPONSES."""
    recent[key] = value
    if len(recent) > MAX_RESPONSES:
        del recent[next(iter(recent))]


@dataclass(frozen=True, slots=True, kw_only=True)
class DeskSite(Site):
    """The site of one officer, or of several who share a hosted desk.

    `folder` holds letters and sealed elections' files. `connect` makes a synchronous client with
    the officer's certificate, for work in a thread.
    """

    folder: Path
    connect: Callable[[], Client]
    served_site: str = ""
    """The address of the voting site that `quorate start` runs beside this desk, if any."""
    hosted: bool = False
    """Whether the desk runs on a server, so that its officers have nothing but a browser."""
    state: DeskState = field(default_factory=DeskState)
    organisation: Organisation = field(default_factory=Organisation)

    def with_current_organisation(self) -> "DeskSite":
        """Return the desk with the name, logo and time zone that its folder has now.

        Raises LocalError.
        """
        organisation = Organisation.load(self.folder)
        hidden = self._server_folders()
        if (organisation, hidden) == (self.organisation, self.renderer.hidden):
            return self
        shown = {
            "organisation": organisation.name or Settings.model_fields["organisation"].default,
            "contact": organisation.contact,
            "logo": self.folder / organisation.logo if organisation.logo else None,
            "time_zone": organisation.time_zone or self.fallback_zone,
        }
        settings = self.settings.model_copy(update=shown)
        renderer = Renderer(settings, hidden)
        return replace(self, organisation=organisation, settings=settings, renderer=renderer)

    def _server_folders(self) -> tuple[Path, ...]:
        """Return the folders whose paths mean nothing to a hosted desk's officers."""
        folders = (self.settings.cluster, self.folder) if self.hosted else ()
        return tuple(path for each in folders for path in (each.absolute(), each) if path.name)

    @property
    def fallback_zone(self) -> str:
        """The time zone while the organisation has none. A server's own is never the officers'."""
        return "UTC" if self.hosted else local_zone()

    def read_session(self, cookies: Mapping[str, str]) -> None:
        """Ignore voter sessions. Cookies have no port, so a local voting site's arrives too."""

    @property
    def letters(self) -> Path:
        """The file with the voters' codes."""
        return self.folder / CODES_FILE

    async def run(self, work: Callable[[Client], T]) -> T:
        """Run `work` with a client in a thread, and return its result."""

        def done() -> T:
            with self.connect() as client:
                return work(client)

        return await asyncio.to_thread(done)

    async def run_with_codes(self, work: Callable[[Client], T]) -> T:
        """Like `run`, for work that changes the code list. Such work runs one at a time."""
        async with self.state.codes_lock:
            return await self.run(work)


def local_zone() -> str:
    """Return the name of this machine's time zone; UTC if it has none."""
    _, found, name = str(Path("/etc/localtime").resolve()).partition(_ZONES)
    if not LINUX:  # Babel knows where Windows and macOS keep it
        found = name = str(LOCALTZ)
    try:
        ZoneInfo(name)
    except (KeyError, ValueError, OSError):
        return "UTC"
    return name if found else "UTC"


def written(moment: datetime, zone: str) -> str:
    """Format a time for a form field. The zone has a field of its own."""
    return to_zone(moment, ZoneInfo(zone)).strftime("%Y-%m-%dT%H:%M")


UNKNOWN = (
    lazy("We cannot tell yet whether it was done"),
    lazy(
        "Press the button to find out. It completes the action if that is still needed. It "
        "can't be done twice."
    ),
)
_REFUSED = lazy("That was not done")
NO_FILE = lazy("Choose a file first.")

ACTION_ERRORS: Mapping[ActionOutcome, Text] = {
    ActionOutcome.ID_TAKEN: lazy(
        "This form was already sent with different content. Open it again."
    ),
    ActionOutcome.LOG_FULL: lazy(
        "The audit log is full, so officers cannot make any more changes."
    ),
    ActionOutcome.ELECTION_NOT_FOUND: lazy("There is no such election."),
    ActionOutcome.ELECTION_ANNULLED: lazy("The election is annulled."),
    ActionOutcome.ELECTION_CLOSED: lazy("The election is over."),
    ActionOutcome.ELECTION_OPEN: lazy("The ballots are being counted. Try again in a moment."),
    ActionOutcome.NOT_BY_HAND: lazy(
        "This election's rules do not allow that. It happens automatically at the end."
    ),
    ActionOutcome.NAME_TAKEN: lazy("There is an election of that name already."),
    ActionOutcome.DRAFT_NOT_FOUND: lazy("There is no such draft any more."),
    ActionOutcome.DRAFT_CHANGED: lazy(
        "Somebody has changed the draft since you saw it. Check it again."
    ),
    ActionOutcome.TOO_MANY_DRAFTS: lazy(
        "There are 100 drafts, which is the limit. Announce or discard some."
    ),
    ActionOutcome.END_TIME_INVALID: lazy("The end is too far away."),
    ActionOutcome.END_TIME_PASSED: lazy("The end has passed: nobody could vote."),
    ActionOutcome.END_TIME_NOT_LATER: lazy("The end can only be moved to a later time."),
    ActionOutcome.TOO_MANY_EXTENSIONS: lazy("The end was moved as often as is allowed."),
    ActionOutcome.VOTER_NOT_FOUND: lazy("There is no such voter on the roll."),
    ActionOutcome.VOTER_IN_ELECTION: lazy("This person cannot be erased yet"),
    ActionOutcome.ON_SIGNED_ROLL: lazy("The list of members has just changed. Try again."),
    ActionOutcome.TOO_MANY_ELECTIONS: lazy("The limit on the number of elections is reached."),
    ActionOutcome.TOO_MUCH_TEXT: lazy("The limit on the total text of all elections is reached."),
    ActionOutcome.ROLL_DIFFERS: lazy("The roll has changed meanwhile. Do it again."),
    ActionOutcome.ACT_REFUSED: lazy("That is against the rules of sealed elections."),
    ActionOutcome.QUESTION_NOT_FOUND: lazy("The election has no such question."),
    ActionOutcome.NOT_A_CANDIDATE: lazy("No candidate on the ballot has this name."),
    ActionOutcome.ALREADY_WITHDRAWN: lazy("The candidate has already withdrawn."),
    ActionOutcome.NOT_TIED: lazy("The motion is not tied, so the chair has no casting vote."),
    ActionOutcome.CASTING_VOTE_GIVEN: lazy("The casting vote has already been given."),
    ActionOutcome.ELECTION_DELETED: lazy(
        "The ballots are deleted, so this cannot change any more."
    ),
    ActionOutcome.NOT_FINAL: lazy("Confirm the result first."),
    ActionOutcome.AWAITS_CASTING_VOTE: lazy("A motion is tied. Record the casting vote first."),
    ActionOutcome.MEETING_NOT_ENDED: lazy("End the meeting first."),
    ActionOutcome.RESULT_TOO_LARGE: lazy("The result is too large to be kept without the ballots."),
    ActionOutcome.ANOTHER_VOTE_OPEN: lazy("Another vote is open. Close it first."),
    ActionOutcome.ATTENDANCE_DIFFERS: lazy("The list of members has just changed. Try again."),
    ActionOutcome.CARD_INVALID: lazy("The list of members has just changed. Try again."),
    ActionOutcome.MEETING_ENDED: lazy("The meeting has ended."),
    ActionOutcome.MEETING_FULL: lazy(
        "This meeting has reached its limit of votes, proxies or check-ins."
    ),
    ActionOutcome.MEETING_IN_USE: lazy(
        "This cannot change any more, because members have checked in or given proxies."
    ),
    ActionOutcome.MEETING_NOT_FOUND: lazy("This meeting has been deleted."),
    ActionOutcome.MEETING_NOT_OPEN: lazy("Begin the meeting first."),
    ActionOutcome.NOBODY_ENTITLED: lazy("Nobody who may vote is present. Check members in first."),
    ActionOutcome.NOT_A_MEMBER: lazy("This person is in none of the meeting's groups."),
    ActionOutcome.PROXY_CHAIN: lazy("Nobody can both give a proxy and hold one."),
    ActionOutcome.PROXY_EXISTS: lazy("This member has given a proxy already. Revoke it first."),
    ActionOutcome.PROXY_LIMIT: lazy("This member holds as many proxies as the meeting allows."),
    ActionOutcome.PROXY_NOT_FOUND: lazy("This proxy has ended already."),
    ActionOutcome.VOTE_OPENED: lazy("This vote has been opened, so it cannot change any more."),
}

RETRYABLE = frozenset({ActionOutcome.ELECTION_OPEN})
"""Outcomes that may change in a moment: here, a result that is still being counted."""

ROLL_ERRORS: Mapping[PutRollBatchOutcome, Text] = {
    PutRollBatchOutcome.CLUSTER_DIFFERS: lazy("That was signed for another installation."),
    PutRollBatchOutcome.SEQ_TAKEN: lazy("Somebody else is changing the roll. Try again."),
    PutRollBatchOutcome.SIGNATURE_INVALID: lazy("Your certificate does not allow this."),
    PutRollBatchOutcome.ACT_INVALID: lazy(
        "This program's version does not match the servers'. Update both."
    ),
    PutRollBatchOutcome.GROUP_INVALID: lazy("A group's name is too long, or not allowed."),
    PutRollBatchOutcome.WEIGHT_INVALID: lazy("A weight is a whole number from 1 to 1,000,000."),
    PutRollBatchOutcome.NUMBER_TAKEN: lazy("That number has been used before. Try again."),
    PutRollBatchOutcome.NUMBER_UNKNOWN: lazy("There is no such voter on the signed roll."),
    PutRollBatchOutcome.NAME_INVALID: lazy("The name is too long, or not allowed."),
    PutRollBatchOutcome.NAME_TAKEN: lazy("There is a voter of that name already."),
    PutRollBatchOutcome.KEYS_ARE_HERS: lazy(
        "This voter has made their own keys, and nobody else can replace them."
    ),
    PutRollBatchOutcome.VERSION_WRONG: lazy(
        "The voter's keys were changed in the meantime. Try again."
    ),
    PutRollBatchOutcome.PUBLIC_KEY_INVALID: lazy("That key is not valid."),
    PutRollBatchOutcome.KEY_TAKEN: lazy(
        "That key has been on the roll before. Each key can be used only once."
    ),
    PutRollBatchOutcome.ROLL_FULL: lazy("The roll is full."),
    PutRollBatchOutcome.ROLL_FROZEN: lazy("The roll is frozen for a sealed election."),
    PutRollBatchOutcome.HAS_CAST: lazy(
        "This voter has voted in a sealed election. Their keys cannot change until it is over."
    ),
}


class DeskError(LocalError):
    """An error with a translatable message."""

    def __init__(self, message: Text) -> None:
        super().__init__(message.text % message.values)
        self.message = message


def describe_error(error: QuorateError) -> Text:
    """Return the desk's wording of an error."""
    return error.message if isinstance(error, DeskError) else error_text(message_of(error))


def action_error(act: ActionResult) -> tuple[Text, ...]:
    """Return why an action was refused: a title, followed by paragraphs."""
    words = ACTION_ERRORS.get(act.outcome, error_text(act.outcome.name))
    texts = [_REFUSED, words]
    if act.annulled_because:
        texts.append(Text(act.annulled_because))
    if act.refused_because:
        texts.append(error_text(act.refused_because))
    return tuple(texts)


def roll_error(result: RollChanged) -> tuple[Text, ...]:
    """Return why the roll was not changed, or not as a whole."""
    texts = [_REFUSED, ROLL_ERRORS.get(result.outcome, error_text(result.outcome.name))]
    if result.refused is not None:
        texts.append(lazy("This concerns the voter %(name)s", name=result.refused.name))
    if result.refused_because:
        texts.append(error_text(result.refused_because))
    if result.done:
        texts.append(lazy("Changes made before this one: %(count)s", count=result.done))
    return tuple(texts)


log = logging.getLogger(__name__)

RESPONSE_PATH = "/answer"
LOGIN_PATH = "/open"
"""Responses here are never stored, since the client is not authenticated."""

_SECTIONS = {
    "meeting": "meetings",
    "meetings": "meetings",
    "roll": "members",
    "voter": "members",
    "letters": "mail",
    "mail": "mail",
    "log": "log",
    "settings": "settings",
}
"""The navigation's entry for the first part of a path. All other pages are about elections."""

_DONE = {ActionOutcome.DONE, ActionOutcome.ANNULLED}


class DeskContext(RequestContext):
    """The context of one desk request. `files` has the uploads by field name."""

    def __init__(self, request: Request, filled: FormFields, files: Mapping[str, Upload]) -> None:
        super().__init__(request, filled)
        self.files = files

    @property
    def desk(self) -> DeskSite:
        """The state that all desk requests share."""
        return cast("DeskSite", self.site)

    @property
    def officer(self) -> str:
        """The name of the officer who is signed in. The local desk has none."""
        return str(self.request.scope.get("state", {}).get("officer") or "")

    @property
    def own(self) -> OfficerState:
        """The state that only this officer's requests share."""
        return self.desk.state.officers[self.officer]

    @property
    def zone(self) -> str:
        """The name of the organisation's time zone, or else of the desk's `fallback_zone`."""
        return self.site.settings.time_zone

    def gettext(self, text: str) -> str:
        """Translate a text into the officer's language."""
        return self.site.renderer.localizers[self.language].catalogue.gettext(text)

    @property
    def action_id(self) -> bytes:
        """The idempotency key of this form's action. The same form gives the same key."""
        written = repr([(name, self.filled[name]) for name in sorted(self.filled)])
        return sha256(f"{self.request.url.path}\0{written}".encode()).digest()[:ID_BYTES]

    def render_desk(self, template: str, status: int = 200, **variables: object) -> Response:
        """Respond with a desk template, whose forms get a new id.

        The response to a POST is stored and redirected to, so reloading it or changing its language
        submits nothing.
        """
        template, form = f"desk/{template}", secrets.token_hex(ID_BYTES)
        served = self.desk.served_site
        needs_zone = bool(self.officer) and not self.desk.organisation.time_zone
        variables |= {
            "assumed_zone": self.zone if needs_zone and self.request.method == "GET" else "",
            "practising": practice.is_running(self.desk.folder),
            "hosted": self.desk.hosted,
            "officer": self.officer,
            "served_site": served,
            "local_site": served if is_local_url(served) else "",
            "invited_site": self.desk.organisation.site,
        }
        section = _SECTIONS.get(self.request.url.path.split("/")[1], "elections")
        variables = {"section": section} | variables
        if self.request.method != "POST" or self.request.url.path == LOGIN_PATH:
            return self.render(template, status, session=None, id=form, **variables)
        kept = secrets.token_urlsafe()
        variables |= {"asked_for": {"id": kept}, "is_form": False, "path": RESPONSE_PATH}
        variables |= {"id": form, "session": None}
        renderer, pages = self.site.renderer, dict[Language, str]()
        for language in renderer.localizers:
            pages[language] = renderer.render(template, language, variables)
        keep_recent(self.own.responses, kept, StoredResponse(pages, status))
        return redirect(RESPONSE_PATH, id=kept, language=self.chosen)

    def show_message(
        self,
        title: Text,
        *texts: Text,
        status: int = 200,
        again: FormFields | None = None,
        action: str = "",
    ) -> Response:
        """Respond with a message page that offers a next step."""
        action = action or self.request.url.path
        return self.render_desk(
            "message.html", status, title=title, texts=texts, again=again or {}, action=action
        )

    def after_action(self, act: ActionResult, done: Callable[[], Response]) -> Response:
        """Return `done()` if the action succeeded, or else show why it did not."""
        if act.outcome in _DONE:
            return done()
        again = self.filled if act.outcome in RETRYABLE else None
        return self.show_message(*action_error(act), status=409, again=again)


DeskPage = Callable[[DeskContext], Awaitable[Response]]


def desk_page(function: DeskPage) -> Endpoint:
    """Make an endpoint of a desk view, rendering the client's errors as pages."""

    @wraps(function)
    async def endpoint(request: Request) -> Response:
        with suppress(LocalError):  # the home page and the settings report a damaged file
            request.app.state.site = request.app.state.site.with_current_organisation()
        ctx = DeskContext(request, *await read_form(request, max_files=MAX_UPLOADS))
        try:
            with acting_for(ctx.officer):
                return await function(ctx)
        except NotFound:
            return ctx.show_message(lazy("This no longer exists"), status=404)
        except (LocalError, InvalidRequest, Untrusted) as error:
            return ctx.show_message(lazy("That can't be done"), describe_error(error), status=422)
        except PermissionDenied:
            return ctx.show_message(
                lazy("Your certificate does not allow this."),
                lazy("The desk needs a valid registrar's certificate. Ask your operator for one."),
                status=403,
            )
        except Unknown:
            return ctx.show_message(*UNKNOWN, status=503, again=ctx.filled)
        except QuorateError as error:
            log.warning("a request to the cluster failed: %s", error)
            return service_unavailable(ctx)

    return endpoint


@desk_page
async def answer(ctx: DeskContext) -> Response:
    """Show the stored response to a form."""
    kept = ctx.own.responses.get(ctx.query("id"))
    if kept is None:
        raise NotFound("it was kept for a while only")
    return ctx.html_response(kept.pages[ctx.language], kept.status)


async def http_error(request: Request, error: Exception) -> Response:
    """Render an HTTP error as a page."""
    status = error.status_code if isinstance(error, HTTPException) else 500
    return DeskContext(request, {}, {}).show_message(http_error_text(status), status=status)


def stated_rules(ctx: DeskContext, definition: Definition) -> list[tuple[Question, list[str]]]:
    """Return each question with its method and rules, as sentences in the officer's language."""
    gettext = ctx.gettext
    stated = list[tuple[Question, list[str]]]()
    for question in definition.questions:
        method = question.counting_method
        is_overruled = method is PLURALITY and question.majority  # most votes may not be enough
        sentences = [] if is_overruled else [f"{gettext(method.summary)}."]
        if not method.is_motion:
            sentences.append(gettext("Seats: {}.").format(question.seats))
        names = list(map(isolated, question.choices))
        weighted = definition.is_weighted(question)
        sentences += describe_rules(question, weighted=weighted, gettext=gettext, names=names)
        sentences += describe_tie_rule(question, gettext)
        if question.ties == "lot" and not method.is_motion:
            sentences.append(gettext("To hold a run-off instead, edit the question."))
        stated.append((question, sentences))
    return stated


def confirmed(ctx: DeskContext) -> bool:
    """Return whether the confirmation box is ticked."""
    return bool(form_value(ctx.filled, "sure"))
