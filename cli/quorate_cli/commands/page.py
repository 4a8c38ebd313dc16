"""`quorate page`: verify that the voting page being served is the announced one.

A sealed ballot is encrypted by the page in the voter's browser, so a changed page could reveal it.
The page's manifest lists its files with their hashes, and the page's hash is that of the manifest.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.verify import load_audited_record
from quorate_cli.options.common import Settings, file_argument, file_option, with_settings
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_client import Client, LocalError, NotFound
from quorate_client.files.output import TRUSTEE_PAGE, write_output
from quorate_office.checks.page_check import (
    ServedPage,
    fetch_page,
    folder_manifest,
    installed_manifest,
    installed_trustee_page,
)
from quorate_office.letters.mailing import parse_site_url
from quorate_proto.signing.encoding import digest
from quorate_record.audit.layers import election_history
from quorate_record.formats.booth_manifest import (
    INSTALL_TWEETNACL,
    LACKS_TWEETNACL,
    differences,
    hash_of,
    read_manifest,
)
from quorate_record.formats.definition import HASH_BYTES, format_fingerprint, parse_fingerprint

app = typer.Typer(help="Check that a sealed election's voting page is genuine.")


def read_hash(value: str | None) -> bytes | None:
    """Read a page hash: 64 hexadecimal digits."""
    if value is None:
        return None
    try:
        page_hash = bytes.fromhex(value)
    except ValueError:
        page_hash = b""
    if len(page_hash) != HASH_BYTES:
        raise typer.BadParameter("must be 64 hexadecimal digits, as `quorate page hash` prints")
    return page_hash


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
    manifest = installed_manifest() if folder is None else folder_manifest(folder)
    page_hash = hash_of(manifest).hex()
    document = {"hash": page_hash, "files": len(read_manifest(manifest))}
    console.print_result(document, page_hash, as_json=settings.json)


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
        write_output(save, content, TRUSTEE_PAGE)
    page_hash = digest(content).hex()
    console.print_result(
        {"hash": page_hash, "size": len(content)}, page_hash, as_json=settings.json
    )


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
        wanted = _announced_hash(settings, election)
        expected_page = f"the page of {election}"
    elif wanted is not None:
        expected_page = "the page of this hash"
    else:
        wanted = hash_of(installed_manifest())
        expected_page = "the page of this installation"

    served = fetch_page(site, settings.timeout_s)
    problems = [*served.problems, *_differing_files(served, wanted)]
    is_genuine = not problems and served.hash == wanted
    if election is not None and not is_genuine and _is_installed_page(served):
        console.print_note(
            "The server has the page of this version of Quorate. If it was upgraded, an officer "
            f"signs the new page: {command_line('quorate', 'election', 'page', election)}"
        )
    if served.lacks_library:
        console.print_note(f"{LACKS_TWEETNACL}; to install it, {INSTALL_TWEETNACL}")

    document = {
        "address": served.address,
        "same": is_genuine,
        "hash": served.hash.hex(),
        "wanted": wanted.hex(),
        "differs": [{"file": name, "what": problem} for name, problem in problems],
    }
    verdict = "is" if is_genuine else "is NOT"
    lines = [f"{served.address} {verdict} {expected_page}"]
    lines += [f"  {name}  {problem}" for name, problem in problems]
    lines.append(f"  wanted  {wanted.hex()}")
    if not is_genuine:
        lines.append(f"  served  {served.hash.hex() or 'no list of files'}")
    console.print_result(document, *lines, as_json=settings.json)
    if not is_genuine:
        raise typer.Exit(1)


def _installed_manifest_or_empty() -> bytes:
    try:
        return installed_manifest()
    except LocalError:
        return b""


def _is_installed_page(served: ServedPage) -> bool:
    """Return whether the server has exactly the page of this installation."""
    if served.problems or not served.manifest:
        return False
    return served.manifest == _installed_manifest_or_empty()


def _differing_files(served: ServedPage, wanted: bytes) -> Sequence[tuple[str, str]]:
    """Return each file that differs, and how. That needs the expected page in this installation."""
    manifest = _installed_manifest_or_empty()
    if not manifest or not served.manifest or hash_of(manifest) != wanted:
        return ()
    return list(differences(read_manifest(manifest), read_manifest(served.manifest)))


def _announced_hash(settings: Settings, election: str) -> bytes:
    """Return the election's page hash: the latest signed one, or that of its definition."""
    with settings.client() as client:
        election_hash = _find_election_hash(client, election)
    fingerprint = format_fingerprint(election_hash)
    if election != fingerprint:  # so far, only the cluster says that this is the election
        console.print_note(f"fingerprint  {fingerprint}: compare it with a letter")
    report, record = load_audited_record(settings, election_hash, None)
    if not report.is_good:
        raise LocalError(f"{election}: its record has errors; see `quorate audit`")
    later_hashes = election_history(record, ()).pages
    page_hash = later_hashes[-1] if later_hashes else record.definition.page
    if not page_hash:
        raise NotFound(
            f"{election}: no page hash has been signed for it; see `quorate election page`"
        )
    return page_hash


def _find_election_hash(client: Client, name_or_fingerprint: str) -> bytes:
    """Return a sealed election's full hash, of which the fingerprint is the beginning."""
    try:
        hash_prefix = parse_fingerprint(name_or_fingerprint)
    except ValueError:
        hash_prefix = None
    for election in client.list_elections():
        if not election.sealed:
            continue
        has_fingerprint = hash_prefix is not None and election.sealed.startswith(hash_prefix)
        if has_fingerprint or election.name == name_or_fingerprint:
            return election.sealed
    raise NotFound(f"{name_or_fingerprint}: there is no such sealed election")
