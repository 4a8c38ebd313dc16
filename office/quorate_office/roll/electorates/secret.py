"""Stores an electorate's secret, and derives its codes and read token. It raises LocalError.

Rule 1. The secret is stored before anything derived from it is sent, and is never replaced.
Rule 2. A code also depends on its entry's salt and key version, which only the cluster has. So a
        refused or killed replacement loses no code, and erasing the salt ends the derivation.
Rule 3. To shut out a former officer, another secret is appended. New codes come from the last one.
"""

from collections.abc import Iterable
from secrets import token_bytes

from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_client.errors import local_error
from quorate_office.roll.credentials import CodeList
from quorate_office.store.locks import retrying
from quorate_proto.signing.codes import RANDOM_BYTES, check_of_lookup, derive_lookup, make_code
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import tag, u64
from quorate_proto.v1.roll_pb2 import Voter

SECRET_BYTES = 32
_CODE = tag("election-code")
_VERSIONS_IN_A_SET = range(1, 65)  # four entries, with the nodes' limit of 16 key pairs each
_READ_TOKEN = tag("election-read-token")


def make_secret(
    codes: CodeList, electorate_id: bytes, *, draft: str = "", shared: bytes | None = None
) -> bytes:
    """Return an electorate's secret, which is made if there is none. A set's parts have one."""

    def make() -> None:
        row = (electorate_id, shared or token_bytes(SECRET_BYTES), draft)
        with codes.saving():
            codes.store.query("INSERT OR IGNORE INTO electorates VALUES (?, ?, ?)", row)

    if find_secret(codes, electorate_id) is None:
        retrying(make)
    return require_secret(codes, electorate_id)


def find_secret(codes: CodeList, electorate_id: bytes) -> bytes | None:
    """Return an electorate's secret, if this folder has it."""
    rows = codes.store.query("SELECT secret FROM electorates WHERE id = ?", (electorate_id,))
    return bytes(rows[0][0]) if rows else None


def require_secret(codes: CodeList, electorate_id: bytes, name: str = "this election") -> bytes:
    """Return an electorate's secret. Another desk of a shared folder may have just made it."""
    if find_secret(codes, electorate_id) is None and codes.store.is_shared:
        codes.store.catch_up()
    secret = find_secret(codes, electorate_id)
    if secret is None:
        folder = codes.path.absolute().parent
        text = (
            f"the folder {folder} lacks the codes of {name}; use the desk at which it was "
            "announced, or restore a backup from after the announcement"
        )
        raise local_error(text, code="electorate-secret-missing", folder=folder, name=name)
    return secret


def append_secret(codes: CodeList, *electorate_ids: bytes) -> None:
    """Add a secret that no former officer has, from which all new codes come (rule 3)."""

    def append() -> None:
        new_secret = token_bytes(SECRET_BYTES)
        with codes.store.transaction() as database:
            for electorate_id in electorate_ids:
                # The column holds all secrets so far, since older codes must stay derivable.
                all_secrets = require_secret(codes, electorate_id) + new_secret
                sql = "UPDATE electorates SET secret = ? WHERE id = ?"
                database.execute(sql, (all_secrets, electorate_id))

    retrying(append)


def stored_ids(codes: CodeList) -> dict[bytes, str]:
    """Return the ids of this folder's electorates, each with the name of its draft, if any."""
    return dict(codes.store.query("SELECT id, draft FROM electorates ORDER BY rowid"))


def note_announced(codes: CodeList, electorate_id: bytes) -> None:
    """Unlink a secret from its draft, whose name may be used again."""
    sql = "UPDATE electorates SET draft = '' WHERE id = ?"
    retrying(lambda: codes.store.query(sql, (electorate_id,)))


def delete_secrets(codes: CodeList, ids: Iterable[bytes]) -> None:
    """Delete these electorates' secrets, the notes of replaced codes, and who was left out."""
    rows = [(electorate_id,) for electorate_id in stored_ids(codes).keys() & set(ids)]

    def delete() -> None:
        with codes.store.transaction() as database:
            database.executemany("DELETE FROM electorates WHERE id = ?", rows)
            database.executemany("DELETE FROM misdirected WHERE electorate = ?", rows)
            database.executemany("DELETE FROM left_out WHERE electorate = ?", rows)

    if rows:
        retrying(delete)


def derive_code(secret: bytes, salt: bytes, version: int) -> str:
    """Return a new code for an entry's key pair. The first has the `version` 1."""
    latest_secret = secret[-SECRET_BYTES:]
    return make_code(_derive(latest_secret, _CODE + salt + u64(version), RANDOM_BYTES))


def current_code(secret: bytes, entry: Voter, *, is_of_set: bool = False) -> tuple[str, int]:
    """Return an entry's code and its version. The code is "" if this folder lacks its secret.

    The entry's `code_check` tells which of the appended secrets it comes from. Without a check, the
    latest is taken.
    """
    # An entry gets a new key pair with each new code, so their count is the code's version. In a
    # set it need not be, since an entry that is added late gets the code that its member has.
    versions = (entry.key_pairs, *_VERSIONS_IN_A_SET) if is_of_set else (entry.key_pairs,)
    for version in versions:
        for end in range(len(secret), 0, -SECRET_BYTES):
            code = derive_code(secret[:end], entry.salt, version)
            if not entry.code_check or entry.code_check == check_of_lookup(derive_lookup(code)):
                return code, version
    return "", entry.key_pairs


def read_token_of(codes: CodeList, electorate_id: bytes) -> bytes:
    """Return the read token whose hash a sealed definition has, if it is for members only."""
    first_secret = require_secret(codes, electorate_id)[:SECRET_BYTES]
    return _derive(first_secret, _READ_TOKEN, READ_TOKEN_BYTES)


def _derive(secret: bytes, info: bytes, length: int) -> bytes:
    return HKDF(algorithm=SHA256(), length=length, salt=None, info=info).derive(secret)
