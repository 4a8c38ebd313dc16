"""The option `--codes`, which names the code list. Its folder also has elections' own codes."""

from contextlib import suppress
from pathlib import Path
from typing import Annotated

from quorate_cli.options.common import file_option
from quorate_cli.output import console
from quorate_client import LocalError
from quorate_office.roll.credentials import CODES_FILE, CodeList, codes_in, open_codes
from quorate_office.sealed.setup_folder import SetupFolder

CodesOption = Annotated[
    Path | None,
    file_option(
        "--codes",
        "The codes file from `quorate roll import`. An election's own codes are kept in its "
        f"folder. Default: {CODES_FILE}.",
        "FILE.csv",
    ),
]


def load_codes(given: Path | None) -> CodeList:
    """Return the code list that was named, or else that of the current folder."""
    return codes_in(Path()) if given is None else open_codes(given)


def setup_of(file: Path, given: Path | None) -> SetupFolder:
    """Return an election's setup, with the code list that it is to use.

    Unless one is `given`, that is the list beside the election's file, or else this folder's.
    """
    if given is not None or file.parent == Path():
        return SetupFolder(file, given)
    with suppress(LocalError):  # an election that needs the list reports a damaged one
        if not codes_in(file.parent).exists:
            codes_here = load_codes(None)
            if codes_here.exists:
                given = codes_here.path
    return SetupFolder(file, given)


def warn_if_empty(codes: CodeList) -> None:
    """Warn before an election's codes are put into a folder that has no members' addresses."""
    if not codes.exists:
        console.warn(
            f"{codes.path} does not exist, and only its folder will have this election's codes; to "
            "mail or print them, name the codes file of `quorate roll import` with --codes"
        )
