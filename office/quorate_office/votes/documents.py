"""Attaching and withdrawing documents: the PDF files of a meeting, an agenda item or an election.

The cluster keeps a document under the name of what it is attached to, also if that is a draft in
the officer's folder. So a draft's documents must follow it to a new name, and go when it goes.
"""

import re
import unicodedata
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from quorate_client import ActionOutcome, ActionResult, Client, NotFound, Unsupported
from quorate_client.errors import local_error
from quorate_common.attachments import MAX_DOCUMENT_BYTES, MAX_FILE_NAME_BYTES, PDF_PREFIX
from quorate_common.files.reading import MIB
from quorate_counting.display import quoted
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_proto.v1.attachment_pb2 import Document

_SUFFIX = ".pdf"
_DONE = ActionResult(ActionOutcome.DONE)


def file_name_for(path: str) -> str:
    """Return the name under which members save a file: its own, as far as that is safe."""
    name = re.split(r"[/\\]", unicodedata.normalize("NFC", path))[-1]
    stem = name[: -len(_SUFFIX)] if name.lower().endswith(_SUFFIX) else name
    stem = "".join(character if character.isprintable() else " " for character in stem)
    stem = stem.encode()[: MAX_FILE_NAME_BYTES - len(_SUFFIX)].decode(errors="ignore")
    return (" ".join(stem.split()).lstrip(". ") or "document") + _SUFFIX


def require_pdf(file_name: str, content: bytes) -> None:
    """Raise LocalError unless a file is a PDF within the limit."""
    if len(content) > MAX_DOCUMENT_BYTES:
        most = MAX_DOCUMENT_BYTES // MIB
        raise local_error(
            f"{file_name} is larger than {most} MiB; save it with smaller pictures, or split it",
            code="document-too-large",
            file_name=file_name,
            most=most,
        )
    if not content.startswith(PDF_PREFIX):
        raise local_error(
            f"{file_name} is not a PDF file; export or print it as a PDF, and attach that",
            code="document-not-pdf",
            file_name=file_name,
        )


def is_known(client: Client, folder: Path, name: str) -> bool:
    """Return whether a meeting, an agenda item, an election, a set or a draft has this name."""
    with suppress(NotFound):
        look_up(client, name, meetings=True, drafts_in=folder)
        return True
    with suppress(NotFound):
        client.get_read_token(name)  # only this call finds an item that has not opened
        return True
    return False


def require_known(client: Client, folder: Path, name: str) -> None:
    """Raise NotFound unless the name `is_known`."""
    if not is_known(client, folder, name):
        raise NotFound(f"there is no meeting, agenda item, election or draft {quoted(name)}")


def look_up_whole(client: Client, folder: Path, name: str) -> Vote:
    """Look up a name. An agenda item gives its meeting, and a part its set. Raises NotFound."""
    try:
        vote = look_up(client, name, meetings=True, drafts_in=folder)
    except NotFound:
        client.get_read_token(name)  # so that an unknown name does not read every meeting
        for listed in client.list_meetings():
            if client.get_meeting(listed.name).item(name) is not None:
                return look_up(client, listed.name, meetings=True)
        raise
    return vote if vote.whole == name else look_up(client, vote.whole, meetings=True)


def attach(  # noqa: PLR0913 - a file, and where it belongs
    client: Client,
    folder: Path,
    name: str,
    path: str,
    content: bytes,
    *,
    action_id: bytes | None = None,
) -> ActionResult:
    """Attach the file from `path`, unless that is done. Raises LocalError and NotFound."""
    require_pdf(Path(path).name, content)
    require_known(client, folder, name)
    file_name = file_name_for(path)
    digest = sha256(content).digest()
    for document in _own_documents(client, name):
        if document.file_name == file_name and document.sha256 == digest:
            return _DONE
        if document.file_name == file_name or document.sha256 == digest:
            return ActionResult(ActionOutcome.DOCUMENT_EXISTS)  # spares the upload
    return client.attach_document(name, file_name, content, action_id=action_id)


def find(client: Client, name: str, file_name: str) -> Document:
    """Return the available document with this file name, of those listed with a name.

    Its own comes before that of an item or a part. Raises NotFound and LocalError.
    """
    file_name = unicodedata.normalize("NFC", file_name)
    listed = client.list_documents(name)
    matches = [document for document in listed if document.available]
    matches = [document for document in matches if document.file_name == file_name]
    matches = [document for document in matches if document.name == name] or matches
    if not matches:
        raise NotFound(f"{name} has no document {quoted(file_name)}, or it is withdrawn")
    if len(matches) > 1:
        names = ", ".join(document.name for document in matches)
        raise local_error(
            f"several documents have this file name; name one of these instead: {names}",
            code="document-ambiguous",
            names=names,
        )
    return matches[0]


def follow_draft(client: Client, folder: Path, former_name: str, name: str) -> None:
    """Give a draft the documents of the one that it was saved from, under another name."""
    if former_name in {"", name}:
        return
    for document in _own_documents(client, former_name):
        content = client.get_document(former_name, document.sha256)
        client.attach_document(name, document.file_name, content)
    forget_draft(client, folder, former_name)


def forget_draft(client: Client, folder: Path, name: str) -> None:
    """Remove a deleted draft's documents, unless another draft or an election has its name."""
    documents = _own_documents(client, name)
    if documents and not is_known(client, folder, name):
        for document in documents:
            client.withdraw_document(document)


def _own_documents(client: Client, name: str) -> list[Document]:
    """Return the available documents that are attached to this very name."""
    try:
        listed = client.list_documents(name)
    except (NotFound, Unsupported):  # nodes of an older version have none
        return []
    return [document for document in listed if document.name == name and document.available]
