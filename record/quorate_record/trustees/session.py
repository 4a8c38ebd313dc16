"""A trustee's session: the unlocked keys, the signing log, and the setup of the accepted election.

The signing log is a write-ahead record of what a key has signed or begun:

Rule 1: an entry is written once. Repeating an operation returns the stored bytes, and a conflicting
operation is refused.
Rule 2: an entry is synced to the file at the log's path before its operation takes effect.
Rule 3: the log of the machine that generated the keys has the entry `MADE`. A log without it
belongs to a second copy of the key: that was restored from paper, or the log was lost. Such a log
does not know what the first copy did.

Setup is to accept the definition, and then to check all acceptances:

Rule 4: a trustee's keys accept only one definition, ever. Another needs a new id and new keys.
Rule 5: accepting again, on any machine, gives the same bytes.
Rule 6: a trustee signs the check only if all have accepted, their own key decrypts a test message,
and all shares received match their commitments.
"""

import os
import secrets
from collections.abc import Callable, Generator, Iterable
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from quorate_common.files.locking import LockedFile
from quorate_common.files.reading import MIB, read_bytes
from quorate_common.files.writing import sync_file, sync_folder, write_all
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_record.crypto import hpke, trustee_keys
from quorate_record.crypto.trustee_keys import TrusteeKeys
from quorate_record.formats import signed_messages
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import Accept, acceptance_gaps, encode_accepts
from quorate_record.formats.signed_messages import Signed
from quorate_record.trustees.files import Accepted, AllAccepted, Checked

MAX_LOG_BYTES = 64 * MIB
MADE = "made"
"""The key of the log entry that says that the trustee's keys were generated on this machine."""


class SigningLog:
    """A write-once map from keys to bytes.

    `stored` are the existing lines. `write` appends a line, and returns when it is on disk.
    """

    def __init__(
        self, stored: Iterable[bytes] = (), write: Callable[[bytes], object] = lambda _: None
    ) -> None:
        self._entries = dict(map(_read_entry, stored))
        self._write = write

    @property
    def is_key_copy(self) -> bool:
        """Whether another copy of the trustee's key may have been used."""
        return MADE not in self._entries

    @property
    def keys(self) -> list[str]:
        """The keys of all entries, oldest first."""
        return list(self._entries)

    def get(self, key: str) -> bytes | None:
        """Return an entry's value."""
        return self._entries.get(key)

    def record_once(self, key: str, value: bytes) -> bytes:
        """Store a value unless the entry exists, and return the stored value."""
        if key not in self._entries:
            self._write(to_json({"heading": key, "said": to_base64(value)}))
            self._entries[key] = value
        return self._entries[key]

    def section(self, name: str) -> "SigningLog":
        """Return a log of its own within this one, for one vote of a meeting."""
        return _Section(self, f"{name} ")


class _Section(SigningLog):
    """The entries of another log that begin with a prefix."""

    def __init__(self, parent: SigningLog, prefix: str) -> None:
        super().__init__()
        self._parent = parent
        self._prefix = prefix

    @property
    def is_key_copy(self) -> bool:
        return self._parent.is_key_copy

    @property
    def keys(self) -> list[str]:
        section_keys = (key for key in self._parent.keys if key.startswith(self._prefix))
        return [key.removeprefix(self._prefix) for key in section_keys]

    def get(self, key: str) -> bytes | None:
        return self._parent.get(self._prefix + key)

    def record_once(self, key: str, value: bytes) -> bytes:
        return self._parent.record_once(self._prefix + key, value)


@contextmanager
def open_signing_log(file: Path) -> Generator[SigningLog]:
    """Open or create a signing log, with an exclusive lock.

    Raises BlockingIOError if it is locked, ValueError if it is corrupt, and OSError. Writing
    raises DisplacedError once the file was moved, deleted, replaced or mounted over.
    """
    with LockedFile(file, os.O_APPEND) as locked_file:
        descriptor = locked_file.descriptor
        sync_folder(file.parent)
        content = read_bytes(file, MAX_LOG_BYTES, regular_only=True)
        complete_lines = content[: content.rfind(b"\n") + 1]  # drop a torn last line
        os.ftruncate(descriptor, len(complete_lines))

        def write(line: bytes) -> None:
            write_all(descriptor, line + b"\n")
            sync_file(descriptor)
            locked_file.check_in_place()

        yield SigningLog(complete_lines.splitlines(), write)


def _read_entry(line: bytes) -> tuple[str, bytes]:
    """Return the key and the value in a line of the log, which calls them `heading` and `said`."""

    def read_fields(fields: FieldReader) -> tuple[str, bytes]:
        return fields.text("heading"), fields.data("said")

    return FieldReader.read(from_json(line), read_fields, "line")


DEFINITION = "definition"
"""The key of the log entry that holds the one accepted definition."""


class RefusedError(ValueError):
    """A rule forbids the operation, and nothing was done. The text says what to do."""


class TooEarlyError(RefusedError):
    """The operation is not allowed before `from_us`, in microseconds since 1970 UTC."""

    def __init__(self, reason: str, from_us: int) -> None:
        super().__init__(reason)
        self.from_us = from_us


@dataclass(frozen=True, slots=True)
class TrusteeSession:
    """A trustee's unlocked keys and signing log. The keys are valid for `election_id` only."""

    keys: TrusteeKeys
    election_id: bytes
    signing_log: SigningLog

    def definition(self) -> Definition:
        """Return the accepted definition. Raises RefusedError."""
        return accepted_definition(self.signing_log)

    def number_in(self, definition: Definition) -> int:
        """Return the trustee's number in an election, from 1. Raises RefusedError."""
        if definition.election_id != self.election_id:
            raise RefusedError("this definition is for another election, not the one of your key")
        for number, trustee in enumerate(definition.trustees, 1):
            if trustee == self.keys.public(trustee.name):
                return number
        raise RefusedError(
            "your keys are not in the definition: do not accept it, and tell the officer"
        )

    @property
    def number(self) -> int:
        """The trustee's number in the accepted election."""
        return self.number_in(self.definition())


def accepted_definition(signing_log: SigningLog) -> Definition:
    """Return the definition that was accepted with a key. Raises RefusedError."""
    accepted = signing_log.get(DEFINITION)
    if accepted is None:
        raise RefusedError("this key has accepted no definition yet, on this machine")
    return Definition.read(accepted)


# Keys of log entries.
_ACCEPTED = "accepted"
_CHECKED = "checked"

_TEST_MESSAGE = b"OK"


def accept(session: TrusteeSession, definition: Definition) -> Accepted:
    """Return the trustee's acceptance, with the deposit of key shares. Raises RefusedError."""
    number = session.number_in(definition)
    if session.signing_log.record_once(DEFINITION, definition.written) != definition.written:
        raise RefusedError(
            "this key has accepted another definition, and signing two would count as cheating: "
            "a new definition needs a new draft, and new keys of all trustees"
        )

    deposit = trustee_keys.make_deposit(definition, number, session.keys)
    unsigned = Accept(number, b"", deposit)
    signature = session.keys.signing.sign(unsigned.message(definition))
    acceptance = Accepted(definition.e, Accept(number, signature, deposit))
    return Accepted.read(session.signing_log.record_once(_ACCEPTED, acceptance.written))


def check(session: TrusteeSession, accepted: AllAccepted) -> Checked:
    """Check all acceptances and sign them. Raises RefusedError if one is invalid."""
    definition = session.definition()
    number = session.number
    if accepted.e != definition.e:
        raise RefusedError("these acceptances are for a different definition than yours")
    if problems := acceptance_gaps(definition, accepted.accepts):
        raise RefusedError("; ".join(problems))
    if accept(session, definition).accept not in accepted.accepts:
        raise RefusedError("your own acceptance is not the one that you made: who has your key?")

    # Rule 6: the trustee's own key must decrypt what is encrypted to it in the definition.
    opening_key = definition.trustees[number - 1].opening_key
    info = hpke.key_test_info(definition.e, number)
    box = hpke.seal(opening_key, info, _TEST_MESSAGE, ephemeral=secrets.token_bytes(32))
    if not opens_test_box(session, box):
        raise RefusedError("your key does not open what was sealed for it: it is damaged")

    for acceptance in accepted.accepts:
        if acceptance.deposit is None or acceptance.trustee == number:
            continue
        shares = trustee_keys.open_box(definition, acceptance.deposit, number, session.keys.deposit)
        if isinstance(shares, str):
            owner = definition.trustees[acceptance.trustee - 1].name
            raise RefusedError(f"the key backup of {owner} is invalid; tell the officer: {shares}")

    message = signed_messages.checked(definition.e, number, encode_accepts(accepted.accepts))
    checked = Checked(definition.e, Signed(number, session.keys.signing.sign(message)))
    if session.signing_log.record_once(_CHECKED, checked.written) != checked.written:
        raise RefusedError("you have checked other acceptances before: somebody accepted twice")
    return checked


def opens_test_box(session: TrusteeSession, box: bytes) -> bool:
    """Return whether the opening key decrypts a test message. A ballot never decrypts here."""
    info = hpke.key_test_info(session.definition().e, session.number)
    return hpke.unseal(session.keys.opening, info, box) == _TEST_MESSAGE
