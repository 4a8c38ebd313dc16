"""Naming, saving and loading the files of sealed elections and sets in an officer's folder."""

import re
from pathlib import Path

import tomli_w

from quorate_client import WrittenElection, validation
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, read_toml
from quorate_office.election_toml import ACCESS_FIELDS, SEALED_FIELDS, Table
from quorate_office.sealed.setup_folder import SetupFolder, put_document
from quorate_office.store.schema.documents import MAX_ELECTION_FILE_BYTES
from quorate_office.votes.draft_files import FILE_SUFFIX
from quorate_proto.signing.encoding import digest
from quorate_record.trustees.files import MAX_BYTES, Accepted, Checked, PublicKeys

MAX_NAME_CHARS = 60
_RESERVED_NAMES = {"cluster", "organisation", "web"}
"""The names of settings files that may be in the same folder."""
_WAITS = {"wait_board", "wait_last", "complaints", "opening_days"}
_ONLY_IN_FILES = set(SEALED_FIELDS) - {"sealed", "key_holder", "trustees", "min_class", *_WAITS}
"""The settings that the desk's form lacks. With `key_holder`, it has only one of the waits."""


def file_for(folder: Path, name: str) -> Path:
    """Return the path of a new election's file."""
    stem = _safe_name(name)
    if stem.lower() in _RESERVED_NAMES:
        stem += "-election"
    return folder / f"{stem}{FILE_SUFFIX}"


def save_election(folder: Path, name: str, table: Table, *, file: str = "") -> Path:
    """Write an election's file, and return its path.

    `file` names an existing file to update; settings that the form lacks are kept. For a new
    election, raises FileExistsError if a file of its name has different content. Raises
    LocalError if the file would be too long to read.
    """
    if file:
        setup, _ = load_setup(folder, file)
    else:
        setup = SetupFolder(file_for(folder, name))
    with setup.locked():
        if file:
            table = _settings_to_keep(setup, table) | table
        content = tomli_w.dumps(table).encode()
        validation.ballot_size(content, MAX_ELECTION_FILE_BYTES)
        is_taken = not file and setup.file.exists()
        if is_taken and read_file(setup.file, limit=MAX_ELECTION_FILE_BYTES) != content:
            raise FileExistsError(setup.file)
        put_document(setup.file, content)
    return setup.file


def _settings_to_keep(setup: SetupFolder, new_table: Table) -> Table:
    """Return the settings of an election's file that the desk's form lacks."""
    old_table = read_toml(setup.file, limit=MAX_ELECTION_FILE_BYTES)
    if new_table.get("sealed") is False:  # a set has a file either way
        return {}
    old_election = setup.editable()
    keys = set(_ONLY_IN_FILES)
    if any(part.definition.uses_weights for part in old_election.parts or [old_election]):
        keys.discard("small")  # the form asks for it then, or every ballot counts
    if "key_holder" in old_table and "key_holder" in new_table:
        keys |= _WAITS - {"complaints"}
    if new_table.keys() & ACCESS_FIELDS:  # it has its own list of voters then
        keys -= {"late_roll", "reissues"}  # they are only for a frozen roll
    return {key: old_table[key] for key in keys if key in old_table}


def load_setup(folder: Path, file: str) -> tuple[SetupFolder, WrittenElection]:
    """Return the setup directory and the election of a file. Raises LocalError."""
    if Path(file).name != file or not file.endswith(FILE_SUFFIX):
        raise local_error(f"{file}: is no election's file", code="setup-unknown", file=file)
    setup = SetupFolder(folder / file)
    return setup, setup.written()


def save_trustee_file(folder: Path, name: str, content: bytes, *, hosted: bool = False) -> Path:
    """Save a trustee's file. Raises LocalError if it is not one.

    Nobody can tidy a `hosted` desk's folder. There the content decides the file's name, so that
    names never clash, and a trustee's new keys replace their earlier ones.
    """
    for kind, ending in ((PublicKeys, "keys"), (Accepted, "accept"), (Checked, "checked")):
        try:
            parsed = kind.read(content)
        except ValueError:
            continue
        if hosted:
            identity = content
            if isinstance(parsed, PublicKeys):
                identity = parsed.election_id + parsed.trustee.name.encode()
            stem = f"trustee-{digest(identity).hex()[:16]}"
        else:
            # A trustee's files have the same names in every election.
            election_id = parsed.election_id if isinstance(parsed, PublicKeys) else parsed.e
            stem = f"{_safe_name(Path(name).name.partition('.')[0])}-{election_id.hex()[:8]}"
        path = folder / f"{stem}.{ending}.json"
        if not hosted and path.exists() and read_file(path, limit=MAX_BYTES) != content:
            problem = f"{path}: already exists, with different content"
            raise local_error(problem, code="trustee-file-differs", file=path)
        put_document(path, content)
        return path
    problem = f"{name}: is not a file that a trustee makes before an election"
    raise local_error(problem, code="trustee-file-invalid")


def _safe_name(name: str) -> str:
    """Return a file name that every file system accepts."""
    return re.sub(r"[^\w-]+", "-", name).strip("-")[:MAX_NAME_CHARS] or "sealed"
