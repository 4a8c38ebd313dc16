"""Marks a member list during a long import, so that officers hear of one that was killed."""

from quorate_common.messages import Message
from quorate_office.roll.credentials import CodeList


def import_warnings(letters: CodeList | None) -> list[Message]:
    """Return a warning if the list is marked."""
    sql = "SELECT 1 FROM unfinished_imports WHERE list = ?"
    if letters is None or not letters.store.query(sql, (letters.rows.name,)):
        return []
    text = (
        "the last import has not finished, so members may be missing; if it was interrupted, "
        "import the same file again"
    )
    return [Message(text, code="import-unfinished")]


def mark_import(letters: CodeList, *, is_unfinished: bool) -> None:
    """Set or clear the mark."""
    if is_unfinished != bool(import_warnings(letters)):
        sql = "DELETE FROM unfinished_imports WHERE list = ?"
        if is_unfinished:
            sql = "INSERT INTO unfinished_imports VALUES (?)"
        with letters.saving(), letters.store.transaction() as database:
            database.execute(sql, (letters.rows.name,))
