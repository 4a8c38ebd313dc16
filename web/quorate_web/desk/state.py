"""The state that the desk's requests share."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple, TypeVar, cast
from zoneinfo import ZoneInfo

from babel.localtime import LOCALTZ

from quorate_client import Client
from quorate_common.system import LINUX
from quorate_office.jobs.runner import Runner
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.sharing import State
from quorate_web.server.form import FormFields
from quorate_web.server.rendering import Renderer
from quorate_web.server.request import Site
from quorate_web.server.settings import Language, Settings

T = TypeVar("T")
MAX_RESPONSES = 30
WRITABLE = frozenset({State.LOCAL, State.CURRENT, State.RESTORED})
"""The states in which the store takes changes."""
_ZONES = "/zoneinfo/"


class StoredResponse(NamedTuple):
    """The response to a form, rendered in every language, with its HTTP status."""

    pages: Mapping[Language, str]
    status: int


@dataclass(slots=True)
class _TaskStates:
    """Holds one object of each class, so that each task declares its own state."""

    _by_class: dict[type, object] = field(default_factory=dict[type, object], init=False)

    def of(self, kind: type[T]) -> T:
        """Return the object of a class. The first call makes it."""
        if kind not in self._by_class:
            self._by_class.setdefault(kind, kind())
        return cast("T", self._by_class[kind])


@dataclass(slots=True)
class OfficerState(_TaskStates):
    """One officer's unfinished work. `letter_forms` has the forms of letters to download."""

    responses: dict[str, StoredResponse] = field(default_factory=dict[str, StoredResponse])
    letter_forms: dict[str, FormFields] = field(default_factory=dict[str, FormFields])


@dataclass(slots=True)
class DeskState(_TaskStates):
    """The desk's in-memory state. The local desk's one officer has the empty name."""

    officers: defaultdict[str, OfficerState] = field(
        default_factory=lambda: defaultdict(OfficerState)
    )
    jobs: Runner = field(default_factory=Runner)
    erasures_elsewhere: int = 0

    def forget_people(self) -> None:
        """Drop what may have an erased name. A previewed import would even add it again."""
        self.officers.clear()


def keep_recent(recent: dict[str, T], key: str, value: T) -> None:
    """Store a value for a later request, and evict the oldest beyond MAX_RESPONSES."""
    recent[key] = value
    if len(recent) > MAX_RESPONSES:
        del recent[next(iter(recent))]


@dataclass(frozen=True, slots=True, kw_only=True)
class DeskSite(Site):
    """The site of one officer, or of several who share a hosted desk.

    `folder` holds letters and sealed elections' files. `connect` lends a synchronous client with
    the officer's certificate, for work in a thread.
    """

    folder: Path
    connect: Callable[[], Client]
    served_site: str = ""
    """The address of the voting site that `quorate start` runs beside this desk, if any."""
    hosted: bool = False
    """Whether the desk runs on a server, so that its officers have nothing but a browser."""
    portal_url: str = ""
    """The address of a hosted desk's public pages for members, if it has them."""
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
    def sign_in_with(self) -> str:
        """The name of the members' provider, if they can sign in at this desk's portal."""
        return self.portal_url and self.organisation.sign_in

    @property
    def fallback_zone(self) -> str:
        """The time zone while the organisation has none. A server's own is never the officers'."""
        return "UTC" if self.hosted else local_zone()

    def read_session(self, cookies: Mapping[str, str]) -> None:
        """Ignore voter sessions. Cookies have no port, so a local voting site's arrives too."""

    @property
    def codes_file(self) -> Path:
        """The file with the voters' codes."""
        return self.folder / CODES_FILE

    def codes(self) -> CodeList:
        """Open the code list. Call it in a thread: it may have a changed file to take up."""
        return open_codes(self.codes_file, background=True)

    async def members(self, work: Callable[[Directory], T]) -> T:
        """Like `run`, with the members as they are now."""
        return await self.run(lambda client: work(Directory(client, self.codes())))

    async def run(self, work: Callable[[Client], T]) -> T:
        """Run `work` with a client in a thread, and return its result."""

        def done() -> T:
            with self.connect() as client:
                return work(client)

        return await asyncio.to_thread(done)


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
