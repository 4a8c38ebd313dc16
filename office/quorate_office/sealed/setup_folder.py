"""The officer's setup folder for a sealed election, and which step it is waiting for.

From `board.toml` the officer creates `board.draft.json`, `board.definition.json` and
`board.accepts.json`. Trustees' files go into the same folder under any name, and are recognised by
their content. Files of other elections are ignored.

The files are also documents of the office's store, which carries them to other desks. So they are
written through the store, but read from the folder. The trustees' links are in the store only.
"""

import re
import shutil
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import Enum, auto
from hashlib import sha256
from pathlib import Path
from secrets import token_bytes
from typing import NamedTuple, TypeVar

from quorate_client import LocalError, SealedTerms, WrittenElection
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_error, write_file, writing
from quorate_client.files.output import EXCHANGED, check_output
from quorate_office.election_toml import read_election_file
from quorate_office.folder.exclusive import exclusively
from quorate_office.nominations.declarations import Opening, plan_opening, read_declared
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.roll.credentials import CodeList, codes_in, open_codes
from quorate_office.roll.shares.weighting import with_list_unit
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.locks import is_shared, lease
from quorate_office.store.schema.documents import (
    ELECTION_FILES,
    MAX_ELECTION_FILE_BYTES,
    SETUPS,
    TRUSTEE_LINKS,
)
from quorate_office.store.schema.table import Table, is_document
from quorate_office.terms import settle_file
from quorate_office.votes.draft_files import is_kept_in_file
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
LOCK_TIMEOUT_S = 60

Read = TypeVar("Read")


@dataclass(frozen=True, slots=True)
class SetupFolder:
    """The setup folder that contains the election's TOML `file`.

    An electorate's secret is kept with the code list `codes_file`, by default that of the folder.
    """

    file: Path
    codes_file: Path | None = None

    def codes(self) -> CodeList:
        """Open the code list."""
        return open_codes(self.codes_file) if self.codes_file else codes_in(self.file.parent)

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

    @property
    def links_file(self) -> Path:
        """The name of the trustees' links. Only earlier releases made this file."""
        return self._sibling(".trustees") / "links.json"

    @classmethod
    def with_links(cls, folder: Path) -> "list[SetupFolder]":
        """Return the setups of a folder whose trustees were invited."""
        with Store(folder, create=False) as store:
            names = Documents(store, TRUSTEE_LINKS).names()
        return [cls((folder / name).parent.with_suffix(".toml")) for name in names]

    @contextmanager
    def locked(self) -> Generator[None]:
        """Hold the setup's lock, against other threads, processes and desks. Raises LocalError.

        The setups of a shared folder have one lease, and so they have one lock.
        """
        folder = self.file.parent
        prefix = "" if is_shared(folder) else f".{self.file.stem}"
        path = folder / f"{prefix}.setup.lock"
        busy = f"{self.file}: somebody else is working on this draft; try again in a moment"
        with ExitStack() as stack:
            try:
                stack.enter_context(exclusively(path, LOCK_TIMEOUT_S))
            except TimeoutError:
                raise local_error(busy, code="setup-busy") from None
            except OSError as error:
                raise write_error(path.parent, error) from error
            if not stack.enter_context(lease(folder, "setup", timeout_s=LOCK_TIMEOUT_S)):
                raise local_error(busy, code="setup-busy")
            yield

    @property
    def source(self) -> Source:
        """What its call for nominations knows it by."""
        return Source(SourceKind.FILE, self.file.name)

    @property
    def store_folder(self) -> Path:
        """The folder of the store that has its members and its nominations."""
        return (self.codes_file or self.file).parent

    def written(self) -> WrittenElection:
        """Read a sealed election or any set as it would open. Raises LocalError."""
        return self.opening().written

    def opening(self) -> Opening:
        """Like `written`, with the offices that are declared without a vote."""
        return plan_opening(self.store_folder, self.source, self.editable())

    def editable(self) -> WrittenElection:
        """Read the file with all its questions, and settle its terms. Raises LocalError."""
        written = read_election_file(self.file)
        if not is_kept_in_file(written):
            raise self._not_sealed()
        return with_list_unit(settle_file(written, self.definition()), self.codes)

    def election(self) -> tuple[WrittenElection, SealedTerms]:
        """Read the election's file. Raises LocalError, also if its ballots are not sealed."""
        written = self.written()
        if written.sealed is None:
            raise self._not_sealed()
        return written, written.sealed

    def _not_sealed(self) -> LocalError:
        problem = f"{self.file}: its ballots are not sealed"
        return local_error(problem, code="not-sealed", name=self.file.name)

    def file_hash(self) -> str:
        """Return the hash of the file and its declarations, or "" if it cannot be read."""
        with suppress(LocalError):
            file_hash = sha256(read_file(self.file, limit=MAX_ELECTION_FILE_BYTES))
            _, declared = read_declared(self.store_folder, self.source)
            for office in declared.values():
                file_hash.update(repr(office.declaration).encode())
            return file_hash.hexdigest()
        return ""

    @property
    def is_held(self) -> bool:
        """Whether the election's file can be read, and says that the officer holds the key."""
        with suppress(LocalError):
            _, terms = self.election()
            return bool(terms.key_holder)
        return False

    def has_outgrown(self, draft: Draft) -> bool:
        """Return whether the election's file has another name or other trustees than a draft."""
        with suppress(LocalError):
            written, terms = self.election()
            has_other_trustees = not terms.key_holder and draft.trustees != terms.trustees
            return draft.title != written.name or has_other_trustees
        return False

    def election_id(self) -> bytes | None:
        """Return the election's id, once there is a draft."""
        document = self.definition() or self.draft()
        return None if document is None else document.election_id

    def draft(self) -> Draft | None:
        """Return the draft, if it was made."""
        return _read_if_any(self.draft_file, Draft.read)

    def definition(self) -> Definition | None:
        """Return the definition, if the roll was frozen for it."""
        return _read_if_any(self.definition_file, Definition.read)

    def own_keys(self) -> PublicKeys | None:
        """Return the officer's public keys for the current draft, once any desk has made them."""
        keys = _read_if_any(self.own_keys_file, PublicKeys.read)
        if keys is None or keys.election_id != self.election_id():
            return None
        return keys

    def write_draft(self, title: str, trustees: tuple[str, ...]) -> tuple[Draft, bool]:
        """Write the draft, keeping any existing id. Return it, and whether the file changed."""
        existing = self.draft()
        election_id = token_bytes(ID_BYTES) if existing is None else existing.election_id
        draft = Draft(election_id, title, trustees)
        return draft, self.put(self.draft_file, draft.written)

    def put(self, file: Path, content: bytes) -> bool:
        """Write one of the officer's files. Return whether it changed."""
        if file.exists() and read_file(file, limit=MAX_BYTES) == content:
            return False
        check_output(file, EXCHANGED)
        put_document(file, content)
        return True

    def links(self) -> bytes | None:
        """Return the trustees' links as they are stored, if they were invited."""
        with Store(self.file.parent, create=False) as store:
            return Documents(store, TRUSTEE_LINKS).get(self._links_name)

    def put_links(self, content: bytes) -> None:
        """Store the trustees' links."""
        if content != self.links():
            with Store(self.file.parent) as store:
                Documents(store, TRUSTEE_LINKS).put(self._links_name, content)

    def clear(self) -> None:
        """Delete the officer's files, so that setup restarts with a new id.

        The definition goes last. After a kill, it tells the next run which election this was.
        """
        for file in (self.accepts_file, self.own_keys_file, self.draft_file, self.definition_file):
            delete_document(file)

    def delete(self) -> None:
        """Delete the links, the files that came by them, and last the election's file."""
        relayed = re.compile(rf"{re.escape(self.file.stem)}\.[0-9a-f]{{8}}\.\w+\.json")
        for path in self.file.parent.glob("*.json"):
            if relayed.fullmatch(path.name):
                delete_document(path)
        self.delete_links()
        delete_document(self.file)

    def delete_links(self) -> None:
        """Delete the trustees' links and addresses."""
        with Store(self.file.parent, create=False) as store:
            Documents(store, TRUSTEE_LINKS).delete(self._links_name)
        with writing(self.links_file), suppress(FileNotFoundError):
            shutil.rmtree(self.links_file.parent)

    def keys(self, draft: Draft) -> dict[str, Trustee]:
        """Return the trustees' keys received so far, by name."""
        trustees: dict[str, Trustee] = {}
        for path, keys in self._received(PublicKeys.read):
            name = keys.trustee.name
            if keys.election_id != draft.election_id or name not in draft.trustees:
                continue
            if trustees.setdefault(name, keys.trustee) != keys.trustee:
                text = (
                    f"two files have different keys for {name}; ask the trustee which is right, "
                    f"and remove the other: {path}"
                )
                raise local_error(text, code="trustee-keys-conflict", file=path, name=name)
        return trustees

    def accepts(self, definition: Definition) -> tuple[Accept, ...]:
        """Return the valid acceptances received so far, in trustee order."""
        valid = dict[int, Accept]()
        for _, received in self._received(Accepted.read):
            accept = received.accept
            if received.e != definition.e or accept.trustee > len(definition.trustees):
                continue
            problem = check_acceptance(definition, accept)
            if not problem:
                valid[accept.trustee] = accept
        return tuple(valid[number] for number in sorted(valid))

    def checked(self, definition: Definition, accepts: tuple[Accept, ...]) -> tuple[Signed, ...]:
        """Return the valid signatures on these acceptances received so far."""
        signatures = set[Signed]()
        for _, received in self._received(Checked.read):
            if received.e == definition.e:
                signatures.add(received.checked)
        message = checked_by(definition.e, encode_accepts(accepts))
        signers = trustees_as_signers(definition)
        return tuple(
            signature
            for signature in sorted(signatures)
            if valid_signers((signature,), signers, message)
        )

    def put_accepts(self, definition: Definition, accepts: tuple[Accept, ...]) -> bool:
        """Write the collected acceptances. Return whether the file changed."""
        return self.put(self.accepts_file, AllAccepted(definition.e, accepts).written)

    @property
    def _links_name(self) -> str:
        return self.links_file.relative_to(self.file.parent).as_posix()

    def _sibling(self, suffix: str) -> Path:
        return self.file.with_name(f"{self.file.stem}{suffix}")

    def _received(self, read: Callable[[bytes], Read]) -> Iterator[tuple[Path, Read]]:
        """Yield the files that `read` can parse, with their content."""
        for path in sorted(self.file.absolute().parent.glob("*.json"))[:MAX_FILES]:
            try:
                yield path, read(read_file(path, limit=MAX_BYTES))
            except (LocalError, ValueError):
                continue  # of another kind, or election


def put_document(file: Path, content: bytes) -> None:
    """Write an election's file or one of its setup, and its folder's store. Raises LocalError."""
    table = _table_of(file)
    if not is_document(table, file.name):
        write_file(file, content)
        return
    with Store(file.parent) as store:
        Documents(store, table).put(file.name, content)


def delete_document(file: Path) -> None:
    """Delete what `put_document` has written, if anything. Raises LocalError."""
    with Store(file.parent, create=False) as store:
        Documents(store, _table_of(file)).delete(file.name)


def _table_of(file: Path) -> Table:
    return ELECTION_FILES if file.suffix == ".toml" else SETUPS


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
    draft = folder.draft()
    definition = folder.definition()
    if draft is None or (definition is None and folder.has_outgrown(draft)):
        return SetupStatus(Step.DRAFT, [])
    if definition is None:
        missing = missing_keys(draft, folder)
        return SetupStatus(Step.KEYS if missing else Step.FREEZE, missing)
    now_us = now.astimezone(UTC).timestamp() * 1_000_000
    if definition.ends_us <= now_us:
        return SetupStatus(Step.THAW, [])
    names = [trustee.name for trustee in definition.trustees]
    accepts = folder.accepts(definition)
    accepted = {names[accept.trustee - 1] for accept in accepts}
    if missing := [name for name in names if name not in accepted]:
        return SetupStatus(Step.ACCEPT, missing)
    if not folder.accepts_file.exists():
        return SetupStatus(Step.COLLECT, [])
    checked = {names[signature.by - 1] for signature in folder.checked(definition, accepts)}
    missing = [name for name in names if name not in checked]
    return SetupStatus(Step.CHECK if missing else Step.ANNOUNCE, missing)


def missing_keys(draft: Draft, folder: SetupFolder) -> list[str]:
    """Return the trustees whose keys are not in the folder."""
    known = folder.keys(draft)
    return [name for name in draft.trustees if name not in known]
