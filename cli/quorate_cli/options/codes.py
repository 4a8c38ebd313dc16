"""The option `--codes`, which names the code list. Its folder also has elections' own codes."""

from contextlib import suppress
from pathlib import Path
from typing import Annotated

from quorate_cli.options.common import file_option
from quorate_client import Client, LocalError
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.credentials import CODES_FILE, CodeList, codes_in, open_codes
from quorate_office.roll.roll_copy import PAGE_SIZE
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


def require_code_list(client: Client, codes: CodeList | None, kind: str) -> None:
    """Refuse to make codes of this `kind` in a folder from which members could not be sent them."""
    if codes is None or codes.exists or kind != ELECTION_CODES:
        return
    if any(voter.has_code_lookup for voter in client.list_voters(page_size=PAGE_SIZE)):
        raise LocalError(
            f"{codes.path} does not exist, so nobody could be sent a code from here; name the "
            "codes file of `quorate roll import` with --codes"
        )
