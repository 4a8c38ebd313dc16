"""`quorate page`: verify that the voting page being served is the announced one."""

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.verify import audited
from quorate_cli.options.common import Settings, file_argument, file_option, with_settings
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_client import Client, LocalError, NotFound
from quorate_client.files.io import write_file
from quorate_office.letters.mailing import parse_site_url
from quorate_office.page_check import (
    ServedPage,
    fetch_page,
    folder_manifest,
    installed_manifest,
    installed_trustee_page,
)
from quorate_proto.signing.encoding import digest
from quorate_record.audit.layers import election_history
from quorate_record.formats.booth_manifest import differences, hash_of, read_manifest
from quorate_record.formats.definition import HASH_BYTES, format_fingerprint, parse_fingerprint

app = typer.Typer(help="Check that a sealed election's voting page is genuine.")


def read_hash(value: str | None) -> bytes | None:
    """Read a page hash: 64 hexadecimal digits."""
    if value is None:
        return None
    try:
        found = bytes.fromhex(value)
    except ValueError:
        found = b""
    if len(found) != HASH_BYTES:
        raise typer.BadParameter("must be 64 hexadecimal digits, as `quorate page hash` prints")
    return found


HashOption = Annotated[
    str | None,
    typer.Option(
        "--hash",
        metavar="HEX",
        help="The page's hash. Default: that of the page in this installation.",
    ),
]


@app.command("hash")
@with_settings
def hash_(
    settings: Settings,
    folder: Annotated[
        Path | None,
        file_argument(
            "[FOLDER]", "Folder with the page's files. Default: the page in this installation."
        ),
    ] = None,
) -> None:
    """Print the hash of all files of the voting page.

    The hash changes whenever a new version of Quorate changes the page.

    Example: quorate page hash
    """
    listed = installed_manifest() if folder is None else folder_manifest(folder)
    document = {"hash": hash_of(listed).hex(), "files": len(read_manifest(listed))}
    console.print_result(document, hash_of(listed).hex(), as_json=settings.json)


@app.command()
@with_settings
def trustee(
    settings: Settings,
    save: Annotated[Path | None, file_option("--save", "Also write the page to this file.")] = None,
) -> None:
    """Print the SHA-256 hash of the trustee's page.

    The page is one file, which a trustee can save and use from disk. Every installation of this
    version of Quorate has the same one.

    Example: quorate page trustee --save quorate-trustee.html
    """
    content = installed_trustee_page()
    if save is not None:
        write_file(save, content)
    found = digest(content).hex()
    console.print_result({"hash": found, "size": len(content)}, found, as_json=settings.json)


@app.command()
@with_settings
def check(
    settings: Settings,
    url: Annotated[
        str, typer.Argument(metavar="URL", help="Address of the voting site, as on the letters.")
    ],
    election: Annotated[
        str | None,
        typer.Option(
            "--election",
            metavar="NAME",
            help="Compare with the page of this election: its name or its fingerprint.",
        ),
    ] = None,
    page_hash: HashOption = None,
) -> None:
    """Download the voting page and check that it is genuine.

    The expected hash comes from the election's definition, or from the latest one an officer has
    signed. You only see what is served to you at this moment, so check repeatedly and from several
    places.

    This command sends a browser's headers, but a server can still tell it from a browser: by its
    TLS handshake, by HTTP/1.1, and by which files it asks for and in what order.

    Exits with 0 if the page is genuine, otherwise with 1.

    Example: quorate page check https://vote.example.org --election "Board 2030"
    """
    wanted = read_hash(page_hash)
    site = parse_site_url(url)
    if wanted is not None and election is not None:
        raise typer.BadParameter("give --election or --hash, not both")
    if election is not None:
        wanted = _announced(settings, election)
        whose = f"the page of {election}"
    elif wanted is not None:
        whose = "the page of this hash"
    else:
        wanted = hash_of(installed_manifest())
        whose = "the page of this installation"
    served = fetch_page(site, settings.timeout_s)
    problems = [*served.problems, *_other_files(served, wanted)]
    is_same = not problems and served.hash == wanted
    document = {
        "address": served.address,
        "same": is_same,
        "hash": served.hash.hex(),
        "wanted": wanted.hex(),
        "differs": [{"file": name, "what": what} for name, what in problems],
    }
    lines = [f"  {name}  {what}" for name, what in problems]
    is_own = bool(served.manifest) and served.manifest == _own_manifest()
    if election is not None and not is_same and not served.problems and is_own:
        console.print_note(
            "The server has the page of this version of Quorate. If it was upgraded, an officer "
            f"signs the new page: {command_line('quorate', 'election', 'page', election)}"
        )
    verdict = "is" if is_same else "is NOT"
    console.print_result(
        document,
        f"{served.address} {verdict} {whose}",
        *lines,
        f"  wanted  {wanted.hex()}",
        *([] if is_same else [f"  served  {served.hash.hex() or 'no list of files'}"]),
        as_json=settings.json,
    )
    if not is_same:
        raise typer.Exit(1)


def _own_manifest() -> bytes:
    try:
        return installed_manifest()
    except LocalError:
        return b""


def _other_files(served: ServedPage, wanted: bytes) -> Sequence[tuple[str, str]]:
    """Return the files that differ, if this installation has the expected page."""
    own = _own_manifest()
    if not own or not served.manifest or hash_of(own) != wanted:
        return ()
    return list(differences(read_manifest(own), read_manifest(served.manifest)))


def _announced(settings: Settings, election: str) -> bytes:
    """Return the election's page hash: the latest signed one, or that of its definition."""
    with settings.client() as client:
        e = _e_of(client, election)
    if election != format_fingerprint(e):
        console.print_note(f"fingerprint  {format_fingerprint(e)}: compare it with a letter")
    report, record = audited(settings, e, None)
    if not report.is_good:
        raise LocalError(f"{election}: its record has errors; see `quorate audit`")
    pages = [record.definition.page, *election_history(record, ()).pages]
    if not pages[-1]:
        raise NotFound(
            f"{election}: no page hash has been signed for it; see `quorate election page`"
        )
    return pages[-1]


def _e_of(client: Client, election: str) -> bytes:
    """Return a sealed election's full hash, given its name or printed fingerprint."""
    try:
        typed = parse_fingerprint(election)
    except ValueError:
        typed = b""
    for each in client.list_elections():
        if each.sealed and (each.name == election or (typed and each.sealed.startswith(typed))):
            return each.sealed
    raise NotFound(f"{election}: there is no such sealed election")
