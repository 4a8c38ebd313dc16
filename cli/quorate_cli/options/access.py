"""`--read-with` and `QUORATE_READ_TOKEN`: reading an election that is for members only."""

import json
import os
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import parse_qsl

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import Client, LocalError, VoterKey
from quorate_client.files.io import read_file_or_pipe
from quorate_proto.signing.codes import read_code
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import from_base64
from quorate_record.voters.ballot_file import MAX_BYTES

TOKEN_VARIABLE = "QUORATE_READ_TOKEN"  # noqa: S105 - a name
HINT = "if it is for members only, give a file with your code or link: --read-with FILE"


@dataclass(slots=True)
class Access:
    """What the user has shown so far, for every client of one command."""

    readers: list[VoterKey | Ed25519PrivateKey] = field(default_factory=list)
    read_token: bytes = field(default=b"", repr=False)
    is_loaded: bool = False

    def grant(self, client: Client, file: Path | None) -> None:
        """Let a client read with all of it. `file` is read once. Raises LocalError."""
        if not self.is_loaded:
            if file is not None:
                self._load(client, read_file_or_pipe(file, MAX_BYTES), str(file))
            elif given := os.environ.get(TOKEN_VARIABLE):
                self._load(client, os.fsencode(given), TOKEN_VARIABLE)
            self.is_loaded = True
        if self.read_token:
            client.use_read_token(self.read_token)
        for each in self.readers:
            client.read_as(each)

    def _load(self, client: Client, content: bytes, source: str) -> None:
        is_utf16 = content.startswith((b"\xff\xfe", b"\xfe\xff"))  # as PowerShell writes it
        text = content.decode("utf-16" if is_utf16 else "utf-8-sig", "replace").strip()
        fields = _fields(text)
        with suppress(ValueError):
            if len(token := from_base64(fields.get("t", ""))) == READ_TOKEN_BYTES:
                self.read_token = self.read_token or token
                return
        try:
            code = read_code(fields.get("code", ""))
        except ValueError:
            raise LocalError(
                f"{source}: must hold your code, the whole link from your mail or from an "
                "officer, or your ballot file"
            ) from None
        self.readers.append(client.voter_by_code(fields.get("name", ""), code))


def _fields(text: str) -> dict[str, str]:
    """Return a link's fields. A ballot file has a token `t`; other text may be that or a code."""
    if text.startswith("{"):
        with suppress(ValueError, RecursionError):
            return {"t": str(json.loads(text).get("read_token", ""))}
    if "#" in text:
        return dict(parse_qsl(text.partition("#")[2]))
    return {"t": text, "code": text}
