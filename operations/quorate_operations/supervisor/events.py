"""The events of `quorate up`. Class and field names are part of its JSON output.

Each event's `line` is plain text for the operator, and `style` is its colour. The caller must
escape control characters.
"""

from dataclasses import dataclass
from typing import ClassVar

from quorate_operations.processes.spawn import CLEAN_EXIT


@dataclass(frozen=True, slots=True)
class Started:
    """The process of a node, a web server or the desk was started."""

    style: ClassVar[str] = ""
    name: str
    pid: int

    @property
    def line(self) -> str:
        return f"{self.name} started (pid {self.pid})"


@dataclass(frozen=True, slots=True)
class Died:
    """A process exited without being asked to by the supervisor.

    It is restarted in `restart_in_s` seconds, or never if that is None.
    """

    style: ClassVar[str] = "red"
    name: str
    how: str
    last_line: str
    restart_in_s: float | None

    @property
    def line(self) -> str:
        if self.how == CLEAN_EXIT:
            line = f"{self.name} stopped ({self.how})"
        else:
            line = f"{self.name} died: {self.how}"
        if self.restart_in_s is not None:
            line += f"; back in {self.restart_in_s:g} s"
        if self.last_line:
            line += f"; its last line: {self.last_line}"
        return line


@dataclass(frozen=True, slots=True)
class Restarting:
    """A node has stopped for `quorate node restart`, and is started again at once."""

    style: ClassVar[str] = ""
    name: str

    @property
    def line(self) -> str:
        return f"{self.name} is restarting, as requested"


@dataclass(frozen=True, slots=True)
class Unfit:
    """A process exited because of its configuration or data, and is not restarted."""

    style: ClassVar[str] = "red"
    name: str
    why: str
    to_do: str = ""
    """Advice on how to fix it, if there is any."""

    @property
    def line(self) -> str:
        if not self.to_do:
            return f"{self.name} stays down: {self.why}"
        return f"{self.name} stays down: {self.why.rstrip('.')}; {self.to_do}"


@dataclass(frozen=True, slots=True)
class Left:
    """A node exited because it was removed from the cluster."""

    style: ClassVar[str] = ""
    name: str

    @property
    def line(self) -> str:
        return f"{self.name} has ended: it was removed from the cluster"


@dataclass(frozen=True, slots=True)
class Unrecorded:
    """`run.json` cannot be written. The supervisor keeps trying."""

    style: ClassVar[str] = "yellow"
    why: str

    @property
    def line(self) -> str:
        return f"{self.why}; the nodes keep running without it"


@dataclass(frozen=True, slots=True)
class BackupFailed:
    """`quorate start` only: a scheduled backup failed. It keeps trying."""

    style: ClassVar[str] = "yellow"
    why: str

    @property
    def line(self) -> str:
        return f"no backup was made: {self.why}"


@dataclass(frozen=True, slots=True)
class BackupCopied:
    """`quorate start` only: the first off-site copy since the start, or since a failure."""

    style: ClassVar[str] = "green"
    target: str

    @property
    def line(self) -> str:
        return f"A backup was copied to {self.target}, and checked there."


@dataclass(frozen=True, slots=True)
class Notice:
    """`quorate start` only: something that the officer should know or do. It keeps running."""

    style: ClassVar[str] = "yellow"
    text: str

    @property
    def line(self) -> str:
        return self.text


@dataclass(frozen=True, slots=True)
class NodeRow:
    """A node's status when the cluster became ready."""

    name: str
    endpoint: str
    officer_endpoint: str | None
    role: str
    ready: bool
    running: bool = True


@dataclass(frozen=True, slots=True)
class Ready:
    """The cluster has a leader that accepts requests."""

    style: ClassVar[str] = "green"
    leader: str
    term: int
    nodes: tuple[NodeRow, ...]

    @property
    def line(self) -> str:
        return f"ready: {self.leader} leads (term {self.term})"


@dataclass(frozen=True, slots=True)
class Leading:
    """The leader changed."""

    style: ClassVar[str] = ""
    leader: str
    term: int

    @property
    def line(self) -> str:
        return f"{self.leader} leads now (term {self.term})"


@dataclass(frozen=True, slots=True)
class Waiting:
    """There is still no ready leader, `seconds` after the start."""

    style: ClassVar[str] = "yellow"
    seconds: float

    @property
    def line(self) -> str:
        return f"no leader after {self.seconds:.0f} s; check the nodes' logs in the folder logs/"


@dataclass(frozen=True, slots=True)
class Stopping:
    """The nodes are being stopped."""

    style: ClassVar[str] = ""
    reason: str

    @property
    def line(self) -> str:
        return f"{self.reason}: stopping the nodes"


@dataclass(frozen=True, slots=True)
class Stopped:
    """All nodes have stopped."""

    style: ClassVar[str] = ""

    @property
    def line(self) -> str:
        return "stopped"


@dataclass(frozen=True, slots=True)
class Opened:
    """`quorate start` only: the desk and the site answer. A restarted desk has a new link.

    With `lan`, `site` is the address on the local network. `notes` are for the officer.
    """

    style: ClassVar[str] = "green"
    link: str
    site: str
    local_only: bool
    folder: str
    already_running: bool
    lan: bool = False
    off_site: str = ""
    """The target to which backups are copied, without its credentials."""
    notes: tuple[str, ...] = ()

    @property
    def line(self) -> str:
        return "Quorate is already running." if self.already_running else "Quorate is running."


Event = (
    Started
    | Died
    | Restarting
    | Unfit
    | Left
    | Unrecorded
    | BackupFailed
    | BackupCopied
    | Notice
    | Ready
    | Leading
    | Waiting
    | Stopping
    | Stopped
)
