"""Moves a draft whose questions have gained or lost their groups.

A plain election's draft is in the cluster, and a set's is a file. Save the new one, let its
nominations and documents follow, and only then drop the old one: an interruption then loses
nothing. Everything here raises LocalError.
"""

from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError, WrittenElection
from quorate_office.election_toml import Table
from quorate_office.elections import drafting, set_announcing, set_drafts
from quorate_office.roll.credentials import codes_in
from quorate_office.sealed.election_files import load_setup
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.v1.office_pb2 import Draft


class UnseenDraftError(LocalError):
    """The cluster has a draft of that name, which the officer has not seen."""

    def __init__(self, draft: Draft) -> None:
        super().__init__(f"{draft.name}: there is a draft of that name already")
        self.draft = draft


def name_of_edited(client: Client, folder: Path, *, file: str, replaces: bytes) -> str:
    """Return the name of the draft in `file` or with the hash `replaces`, or "" for a new one."""
    if file:
        with suppress(LocalError):
            _, written = load_setup(folder, file)
            return written.name
    drafts = client.list_drafts() if replaces else []
    names = [draft.name for draft in drafts if draft.definition_hash == replaces]
    return names[0] if len(names) == 1 else ""


def save_file(  # noqa: PLR0913 - a draft, and where it was before
    client: Client,
    folder: Path,
    written: WrittenElection,
    table: Table,
    *,
    file: str,
    replaces: bytes,
) -> Path:
    """Write a draft's file. `replaces` is the hash of the cluster's draft that the officer saw.

    Raises UnseenDraftError, and FileExistsError as `save_election` does.
    """
    if not written.is_set:
        return drafting.save_sealed(client, folder, written, table, file=file)
    namesake = drafting.draft_or_empty(client, written.name)
    if namesake.name and namesake.definition_hash != replaces:
        raise UnseenDraftError(namesake)
    path = drafting.save_sealed(client, folder, written, table, file=file)
    setup = SetupFolder(path)
    if written.sealed is None and setup.draft() is not None:  # it was secret, and has a key
        set_announcing.thaw(client, setup)
    return path


def drop_cluster_draft(
    client: Client, folder: Path, written: WrittenElection, replaces: bytes
) -> None:
    """Delete the draft that has become a set, perhaps under another name, if there is one."""
    if not written.is_set:
        return
    names = [draft.name for draft in client.list_drafts() if draft.definition_hash == replaces]
    if written.name in names:
        names = [written.name]
    if len(names) == 1:  # of several equal drafts, any may be the one that was edited
        drafting.discard(client, codes_in(folder), names[0], replaces)


def drop_set_file(client: Client, folder: Path, file: str) -> None:
    """Delete the file of a draft that is now in the cluster, if that is the draft of a set."""
    try:
        setup, written = load_setup(folder, file)
        is_set_draft = written.is_set and set_drafts.find_begun(client, setup, written) is None
    except LocalError:  # there is no such file, or an earlier click has deleted it
        return
    if is_set_draft:
        set_announcing.discard(client, setup)
