from collections.abc import Sequence
from typing import Protocol

from _typeshed import SupportsWrite

from . import x25519 as x25519

class _Reader(Protocol):
    def read(self, size: int, /) -> bytes: ...

class DecryptError(Exception): ...

def encrypt(plaintext: bytes, recipients: Sequence[x25519.Recipient]) -> bytes: ...
def encrypt_io(
    reader: _Reader, writer: SupportsWrite[bytes], recipients: Sequence[x25519.Recipient]
) -> None: ...
def decrypt_io(
    reader: _Reader, writer: SupportsWrite[bytes], identities: Sequence[x25519.Identity]
) -> None: ...
