"""A transport that keeps mail in a folder instead of sending it, for practice elections."""

import shutil
from collections.abc import Callable
from email import message_from_bytes, policy
from hashlib import sha256
from pathlib import Path

from quorate_client.files.io import read_file, write_file, writing
from quorate_office.mail.message import Mail
from quorate_office.mail.replies import Attempt, Outcome

_MAX_MAIL_BYTES = 4 << 20


class Outbox:
    """One election's kept mail, as numbered `.eml` files that any mail program opens."""

    def __init__(self, parent: Path, election: str) -> None:
        self.folder = parent / f"outbox-{sha256(election.encode()).hexdigest()[:12]}"

    def send(self, recipient: str, content: bytes, before_body: Callable[[], None]) -> Attempt:  # noqa: ARG002 - a transport's interface
        """Keep a mail. It is not handed over, so it does not count towards the account's limits."""
        with writing(self.folder):
            for folder in (self.folder.parent, self.folder):  # but never the officer's own
                folder.mkdir(0o700, exist_ok=True)
        numbers = (int(file.stem) for file in self._files() if file.stem.isdecimal())
        next_number = max(numbers, default=0) + 1
        write_file(self.folder / f"{next_number:06}.eml", content)
        return Attempt(Outcome.SENT)

    def close(self) -> None:
        """Do nothing: there is no connection."""

    def mails(self) -> list[Mail]:
        """Return the kept mails, oldest first. Raises LocalError."""
        return [_parse(read_file(file, limit=_MAX_MAIL_BYTES)) for file in self._files()]

    def clear(self) -> None:
        """Delete the kept mails."""
        shutil.rmtree(self.folder, ignore_errors=True)

    def _files(self) -> list[Path]:
        return sorted(self.folder.glob("*.eml"))


def _parse(content: bytes) -> Mail:
    message = message_from_bytes(content, policy=policy.default)

    def body(subtype: str) -> str:
        part = message.get_body((subtype,))
        return str(part.get_content()).replace("\r\n", "\n") if part else ""

    return Mail(str(message["To"]), str(message["Subject"]), body("plain"), body("html"))
