"""Marks a code list during a long import, so that officers hear of an import that was killed."""

from quorate_common.messages import Message
from quorate_office.roll.credentials import CodeList


def import_warnings(codes: CodeList | None) -> list[Message]:
    """Return a warning if the last import has not finished."""
    if codes is None or not _is_marked(codes):
        return []
    text = (
        "the last import has not finished, so members may be missing; if it was interrupted, "
        "import the same file again"
    )
    return [Message(text, code="import-unfinished")]


def mark_import(codes: CodeList, *, is_unfinished: bool) -> None:
    """Set or clear the mark."""
    if is_unfinished == _is_marked(codes):
        return
    if is_unfinished:
        sql = "INSERT INTO unfinished_imports VALUES (?)"
    else:
        sql = "DELETE FROM unfinished_imports WHERE list = ?"
    with codes.saving(), codes.store.transaction() as database:
        database.execute(sql, (codes.rows.name,))


def _is_marked(codes: CodeList) -> bool:
    sql = "SELECT 1 FROM unfinished_imports WHERE list = ?"
    return bool(codes.store.query(sql, (codes.rows.name,)))
