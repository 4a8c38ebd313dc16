"""`--backup` and `--sheet`: encrypted copies of the key of an election or a meeting."""

from collections.abc import Mapping
from pathlib import Path

import typer

from quorate_client.files.output import check_output, write_output
from quorate_office.organisation.settings import Organisation
from quorate_office.sealed.key_sheet import write_sheet
from quorate_record.trustees.keystore import KeyFile

Copies = Mapping[str, Path]
"""The files to write, by the name of their option: "backup" or "sheet"."""


def parse_copies(backup: Path | None, sheet: Path | None) -> Copies:
    """Return the copies that were asked for. Raises LocalError if one would replace a file."""
    if backup and sheet and backup.resolve() == sheet.resolve():
        raise typer.BadParameter("--backup and --sheet need different files")
    copies = {kind: path for kind, path in (("backup", backup), ("sheet", sheet)) if path}
    for path in copies.values():
        check_output(path)
    return copies


def write_copies(
    copies: Copies, key_file: KeyFile, folder: Path, title: str, *, is_meeting: bool
) -> None:
    """Write the copies of `key_file`, which has a passphrase. `folder` is the officer's."""
    if "backup" in copies:
        write_output(copies["backup"], key_file.written)
    if "sheet" in copies:
        language = Organisation.load(folder).for_officers.language
        page = write_sheet(key_file, title, is_meeting=is_meeting, language=language)
        write_output(copies["sheet"], page)
