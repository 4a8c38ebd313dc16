"""`quorate key`: voters' keys."""

import base64
from pathlib import Path
from typing import Annotated

import typer
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_cli.options.common import Settings, file_argument, file_option, with_settings
from quorate_cli.options.prompts import CodeFromOption, OptionalAsOption, load_voter
from quorate_cli.output import console
from quorate_cli.output.outcomes import require_outcome
from quorate_client import (
    Client,
    ElectionState,
    LocalError,
    MeetingState,
    ReplaceMyKeysOutcome,
    Unauthenticated,
    VoterKey,
)
from quorate_client.keys import PUBLIC_SUFFIX, read_public_keys, write_key_files
from quorate_counting.display import quoted

app = typer.Typer(help="Make, show or replace your voting key.")

FileArgument = Annotated[Path, file_argument("FILE", "The key file.")]


@app.command()
@with_settings
def new(settings: Settings, file: FileArgument) -> None:
    """Make a voter's key: the private key in FILE, the public key in FILE.pub.

    Keep FILE secret, and give FILE.pub to the registrar. Existing files are never overwritten.

    Example: quorate key new alice.pem
    """
    write_key_files(file)
    document, lines = _describe_key(file)
    lines.append(f"Keep {file} secret; give {file}{PUBLIC_SUFFIX} to the registrar.")
    console.print_result(document, *lines, as_json=settings.json)


@app.command()
@with_settings
def show(settings: Settings, file: FileArgument) -> None:
    """Show the public key of a private or public key file.

    Example: quorate key show alice.pem.pub
    """
    document, lines = _describe_key(file)
    if settings.json:
        console.print_json(document)
    else:
        console.print_line(*lines)


@app.command("from-code")
@with_settings
def from_code(
    settings: Settings,
    file: FileArgument,
    voter: OptionalAsOption = None,
    code_from: CodeFromOption = None,
) -> None:
    """Save the keys derived from the code on your letter in FILE.

    You can then vote with the file instead of the code. Anyone who knows the code can derive the
    same keys, including the registrar. `quorate key replace` gives you keys that only you have.

    Example: quorate key from-code ada.pem
    """
    by, _ = load_voter(settings, voter, None, code_from, use_code=True)
    _require_lasting(by)
    with settings.client() as client:
        client.get_my_entry(by=by)  # a wrong name has a wrong key, and would be found out too late
    if by.ballot_key is not None:
        write_key_files(file, (by.key, by.ballot_key))
    document, lines = _describe_key(file)
    lines.append(f"Keep {file} secret. With it, your login name is {quoted(by.name)}.")
    console.print_result(document | {"voter": by.name}, *lines, as_json=settings.json)


@app.command()
@with_settings
def replace(
    settings: Settings,
    *,
    file: FileArgument,
    voter: OptionalAsOption = None,
    key: Annotated[
        Path | None,
        file_option("--key", "Your current key file. Default: ask for the code on your letter."),
    ] = None,
    code_from: CodeFromOption = None,
) -> None:
    """Replace your code or keys with new keys that only you have.

    The new keys are saved in FILE. Your code stops working and the registrar cannot give you
    another, so keep FILE safe. After an interruption, run the same command again.

    Example: quorate key replace mine.pem
    """
    old, _ = load_voter(settings, voter, key, code_from, use_code=key is None)
    _require_lasting(old)
    if not file.exists():
        write_key_files(file)
    new = VoterKey.load(old.name, file)
    for kept, where in ((old, key), (new, file)):
        if kept.ballot_key is None:
            raise LocalError(f"{where}: has no ballot key, so its voter is not on the signed roll")
    with settings.client() as client:
        kept_in = _electorates_of(client, old)
        outcome = client.replace_my_keys(by=old, new=new)
    require_outcome(outcome, ReplaceMyKeysOutcome.REPLACED)
    message = f"replaced: {old.name} votes with {file} from now on, and with nothing else"
    if kept_in:
        message = f"replaced: {old.name} votes with {file} in all that is announced from now on"
        console.warn(f"keep your former code or key: only that votes in {', '.join(kept_in)}")
    console.print_result({"voter": old.name, "file": str(file)}, message, as_json=settings.json)


def _electorates_of(client: Client, by: VoterKey) -> list[str]:
    """Return the running elections and meetings whose electorates have these keys."""
    try:
        listed, meetings = client.list_my_elections(by=by), client.list_meetings(by=by)
    except (Unauthenticated, LocalError):  # the keys are replaced already, or the nodes are old
        return []
    running = {ElectionState.ANNOUNCED, ElectionState.OPEN}
    names = [it.election.name for it in listed if it.number and it.election.state in running]
    for each in meetings:
        if each.state != MeetingState.ENDED and client.get_meeting(each.name).terms.has_electorate:
            names += [each.name] * client.my_meeting(each.name, by).is_member
    return [*map(quoted, names)]


def _require_lasting(by: VoterKey) -> None:
    if by.electorate:
        raise LocalError(
            "this code is for one election or meeting, so vote with it directly; for keys of "
            "your own, ask an officer for your lasting code"
        )


def _describe_key(file: Path) -> tuple[dict[str, object], list[str]]:
    """Return a file's public keys as JSON data and as lines of text."""
    (public_key, ballot_key), _ = read_public_keys(file)
    raw = public_key.public_bytes(Encoding.Raw, PublicFormat.Raw)
    in_base64 = base64.b64encode(raw).decode()
    document: dict[str, object] = {"file": str(file), "public_key": raw.hex()}
    document["public_key_base64"] = in_base64
    lines = [f"public key: {raw.hex()}", f"in base64:  {in_base64}"]
    if ballot_key is not None:
        document["ballot_key"] = ballot_key.public_bytes_raw().hex()
        lines.append(f"ballot key: {document['ballot_key']}")
    return document, lines
