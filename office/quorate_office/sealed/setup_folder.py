"""The officer's setup folder for a sealed election, and which step it is waiting for.

From `board.toml` the officer creates `board.draft.json`, `board.definition.json` and
`board.accepts.json`. Trustees' files go into the same folder under any name, and are recognised by
their content. Files of other elections are ignored.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import Enum, auto
from pathlib import Path
from secrets import token_bytes
from typing import NamedTuple, TypeVar

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_file
from quorate_common.files.writing import PUBLIC
from quorate_record.formats.definition import ID_BYTES, Definition, Trustee
from quorate_record.formats.setup import (
    Accept,
    check_acceptance,
    encode_accepts,
    trustees_as_signers,
)
from quorate_record.formats.signed_messages import Signed, checked_by, valid_signers
from quorate_record.trustees.files import (
    MAX_BYTES,
    Accepted,
    AllAccepted,
    Checked,
    Draft,
    PublicKeys,
)

MAX_FILES = 1000

Read = TypeVar("Read")


@dataclass(frozen=True, slots=True)
class SetupFolder:
    """The setup folder that contains the election's TOML `file`."""

    file: Path

    @property
    def draft_file(self) -> Path:
        """The draft, for which trustees make their keys."""
        return self._sibling(".draft.json")

    @property
    def definition_file(self) -> Path:
        """The definition, which trustees accept."""
        return self._sibling(".definition.json")

    @property
    def accepts_file(self) -> Path:
        """The collected acceptances, which trustees check."""
        return self._sibling(".accepts.json")

    @property
    def own_keys_file(self) -> Path:
        """The officer's public keys, if the officer is the only trustee."""
        return self._sibling(".officer.json")

    def draft(self) -> Draft | None:
        """Return the draft, if it was made."""
        return _read_if_any(self.draft_file, Draft.read)

    def definition(self) -> Definition | None:
        """Return the definition, if the roll was frozen for it."""
        return _read_if_any(self.definition_file, Definition.read)

    def write_draft(self, title: str, trustees: tuple[str, ...]) -> tuple[Draft, bool]:
        """Write the draft, keeping any existing id. Return it, and whether the file changed."""
        present = self.draft()
        election_id = token_bytes(ID_BYTES) if present is None else present.election_id
        draft = Draft(election_id, title, trustees)
        return draft, self.put(self.draft_file, draft.written)

    def put(self, file: Path, content: bytes) -> bool:
        """Write one of the officer's files. Return whether it changed."""
        if file.exists() and read_file(file, limit=MAX_BYTES) == content:
            return False
        write_file(file, content, mode=PUBLIC)  # not secret, and meant to be shared
        return True

    def clear(self) -> None:
        """Delete the officer's files, so that setup restarts with a new id."""
        for made in (self.accepts_file, self.definition_file, self.own_keys_file, self.draft_file):
            made.unlink(missing_ok=True)

    def keys(self, draft: Draft) -> dict[str, Trustee]:
        """Return the trustees' keys received so far, by name."""
        found: dict[str, Trustee] = {}
        for path, keys in self._received(PublicKeys.read):
            name = keys.trustee.name
            if keys.election_id != draft.election_id or name not in draft.trustees:
                continue
            if found.setdefault(name, keys.trustee) != keys.trustee:
                raise local_error(
                    f"{path}: another file has different keys for {name}; ask the trustee "
                    "which file is right, and remove the other",
                    code="trustee-keys-conflict",
                    file=path,
                    name=name,
                )
        return found

    def accepts(self, definition: Definition) -> tuple[Accept, ...]:
        """Return the valid acceptances received so far, in trustee order."""
        sent = (of.accept for _, of in self._received(Accepted.read) if of.e == definition.e)
        valid = {
            accept.trustee: accept
            for accept in sent
            if accept.trustee <= len(definition.trustees)
            and not check_acceptance(definition, accept)
        }
        return tuple(valid[number] for number in sorted(valid))

    def checked(self, definition: Definition, accepts: tuple[Accept, ...]) -> tuple[Signed, ...]:
        """Return the valid signatures on these acceptances received so far."""
        found = sorted(
            {of.checked for _, of in self._received(Checked.read) if of.e == definition.e}
        )
        message = checked_by(definition.e, encode_accepts(accepts))
        signers = trustees_as_signers(definition)
        return tuple(each for each in found if valid_signers((each,), signers, message))

    def put_accepts(self, definition: Definition, accepts: tuple[Accept, ...]) -> bool:
        """Write the collected acceptances. Return whether the file changed."""
        return self.put(self.accepts_file, AllAccepted(definition.e, accepts).written)

    def _sibling(self, suffix: str) -> Path:
        return self.file.with_name(f"{self.file.stem}{suffix}")

    def _received(self, read: Callable[[bytes], Read]) -> Iterator[tuple[Path, Read]]:
        """Yield the files that `read` can parse, with their content."""
        for path in sorted(self.file.absolute().parent.glob("*.json"))[:MAX_FILES]:
            try:
                yield path, read(read_file(path, limit=MAX_BYTES))
            except (LocalError, ValueError):
                continue  # of another kind, or election


def _read_if_any(path: Path, read: Callable[[bytes], Read]) -> Read | None:
    if not path.exists():
        return None
    try:
        return read(read_file(path, limit=MAX_BYTES))
    except ValueError as error:
        raise local_error(
            f"{path}: {error}; remove the file to start again",
            code="setup-file-unreadable",
            file=path,
        ) from None


class Step(Enum):
    """The next step of the setup. After the announcement, see `SealedElection.stage`."""

    DRAFT = auto()
    """The officer writes the draft."""
    KEYS = auto()
    """Trustees make their keys."""
    FREEZE = auto()
    """The officer freezes the roll and writes the definition."""
    THAW = auto()
    """The end passed before the announcement, so the officer unfreezes the roll."""
    ACCEPT = auto()
    """Trustees accept the definition."""
    COLLECT = auto()
    """The officer collects the acceptances."""
    CHECK = auto()
    """Trustees check the collected acceptances."""
    ANNOUNCE = auto()
    """The officer announces it."""


class SetupStatus(NamedTuple):
    """The next step, and the trustees whose files for it are `missing`."""

    step: Step
    missing: list[str]


def setup_status(folder: SetupFolder, now: datetime) -> SetupStatus:
    """Return the status of an election that is not yet announced. Raises LocalError."""
    draft, definition = folder.draft(), folder.definition()
    if draft is None:
        return SetupStatus(Step.DRAFT, [])
    if definition is None:
        missing = missing_keys(draft, folder)
        return SetupStatus(Step.KEYS if missing else Step.FREEZE, missing)
    if definition.ends_us <= now.astimezone(UTC).timestamp() * 1_000_000:
        return SetupStatus(Step.THAW, [])
    names = [trustee.name for trustee in definition.trustees]
    found = folder.accepts(definition)
    accepted = {names[each.trustee - 1] for each in found}
    if missing := [name for name in names if name not in accepted]:
        return SetupStatus(Step.ACCEPT, missing)
    if not folder.accepts_file.exists():
        return SetupStatus(Step.COLLECT, [])
    checked = {names[each.by - 1] for each in folder.checked(definition, found)}
    missing = [name for name in names if name not in checked]
    return SetupStatus(Step.CHECK if missing else Step.ANNOUNCE, missing)


def missing_keys(draft: Draft, folder: SetupFolder) -> list[str]:
    """Return the trustees whose keys are not in the folder."""
    known = folder.keys(draft)
    return [name for name in draft.trustees if name not in known]
