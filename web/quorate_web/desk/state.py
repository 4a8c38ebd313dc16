"""The state that the desk's requests share.

`DeskSite` has the settings and clients, and is replaced when the organisation changes. `DeskState`
is in memory for as long as the process runs, and has an `OfficerState` for each officer.
"""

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
    """Holds one object of each class, so that a feature can declare its state in its own module."""

    _by_class: dict[type, object] = field(default_factory=dict[type, object], init=False)

    def of(self, kind: type[T]) -> T:
        """Return the object of a class. The first call makes it."""
        if kind not in self._by_class:
            self._by_class.setdefault(kind, kind())
        return cast("T", self._by_class[kind])


@dataclass(slots=True)
class OfficerState(_TaskStates):
    """One officer's unfinished work."""

    responses: dict[str, StoredResponse] = field(default_factory=dict[str, StoredResponse])
    """The responses to their last forms, by the `id` in the address of each."""
    letter_forms: dict[str, FormFields] = field(default_factory=dict[str, FormFields])
    """The forms of letters that they have yet to download."""


@dataclass(slots=True)
class DeskState(_TaskStates):
    """The desk's in-memory state."""

    officers: defaultdict[tuple[str, bool], OfficerState] = field(
        default_factory=lambda: defaultdict(OfficerState)
    )
    """By the officer's name, and whether their role is limited: see `DeskContext.own`."""
    jobs: Runner = field(default_factory=Runner)
    erasures_elsewhere: int = 0
    """The number of other desks' erasures of members at the last request."""

    def forget_people(self) -> None:
        """Drop all unfinished work, since it may name an erased member.

        A previewed import would even add that member again.
        """
        self.officers.clear()


def keep_recent(recent: dict[str, T], key: str, value: T) -> None:
    """Store a value for a later request, and evict the oldest beyond MAX_RESPONSES."""
    recent[key] = value
    if len(recent) > MAX_RESPONSES:
        oldest = next(iter(recent))
        del recent[oldest]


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
    """The origin of a hosted desk's portal, if that has a host name of its own."""
    state: DeskState = field(default_factory=DeskState)
    organisation: Organisation = field(default_factory=Organisation)

    def with_current_organisation(self) -> "DeskSite":
        """Return the desk with the name, logo and time zone that its folder has now.

        Raises LocalError.
        """
        organisation = Organisation.load(self.folder)
        hidden = self._server_folders()
        if organisation == self.organisation and hidden == self.renderer.hidden:
            return self
        branding = {
            "organisation": organisation.name or Settings.model_fields["organisation"].default,
            "contact": organisation.contact,
            "logo": self.folder / organisation.logo if organisation.logo else None,
            "time_zone": organisation.time_zone or self.fallback_zone,
            "region": organisation.region,
            "shares_word": organisation.shares_word,
            "sign_in": organisation.sign_in,
        }
        settings = self.settings.model_copy(update=branding)
        renderer = Renderer(settings, hidden)
        return replace(self, organisation=organisation, settings=settings, renderer=renderer)

    def _server_folders(self) -> tuple[Path, ...]:
        """Return the folders whose paths mean nothing to a hosted desk's officers."""
        if not self.hosted:
            return ()
        paths = list[Path]()
        for folder in (self.settings.cluster, self.folder):
            paths += [folder.absolute(), folder]  # A message may write it in either way.
        return tuple(path for path in paths if path.name)  # `.` and `/` have no name.

    @property
    def sign_in_with(self) -> str:
        """The name of the members' provider, if they can sign in at this desk's portal."""
        return self.organisation.sign_in if self.portal_url else ""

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
        """Open the code list. Call it in a thread, since it may have to read a changed file."""
        return open_codes(self.codes_file, background=True)

    async def members(self, work: Callable[[Directory], T]) -> T:
        """Like `run`, but `work` gets the directory of the members as they are now."""
        return await self.run(lambda client: work(Directory(client, self.codes())))

    async def run(self, work: Callable[[Client], T]) -> T:
        """Run `work` with a client in a thread, and return its result."""

        def run_with_client() -> T:
            with self.connect() as client:
                return work(client)

        return await asyncio.to_thread(run_with_client)


def local_zone() -> str:
    """Return the name of this machine's time zone; UTC if it has none."""
    if LINUX:  # /etc/localtime links to a file such as /usr/share/zoneinfo/Europe/Berlin.
        _, _, name = str(Path("/etc/localtime").resolve()).partition(_ZONES)
    else:  # Babel knows where Windows and macOS keep it.
        name = str(LOCALTZ)
    try:
        ZoneInfo(name)
    except (KeyError, ValueError, OSError):
        return "UTC"
    return name or "UTC"
