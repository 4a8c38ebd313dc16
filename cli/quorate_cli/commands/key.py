"""`quorate key`: a voter's keys.

A voter has a key to log in with and, on the signed roll, a ballot key that signs sealed ballots.
Both are either derived from the code on the voter's letter, or made here and kept in a file.
"""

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

    You can then use the file wherever your lasting code works. Anyone who knows the code can derive
    the same keys, including the registrar. `quorate key replace` gives you keys that only you have.

    Example: quorate key from-code ada.pem
    """
    by, _ = load_voter(settings, voter, None, code_from, use_code=True)
    _require_lasting_code(by)
    with settings.client() as client:
        # A wrong name gives wrong keys. Find that out now, and not when the voter casts a ballot.
        client.get_my_entry(by=by)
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
    old_keys, _ = load_voter(settings, voter, key, code_from, use_code=key is None)
    _require_lasting_code(old_keys)
    # The new keys are saved before they are sent, and a repeated command takes the same ones.
    if not file.exists():
        write_key_files(file)
    new_keys = VoterKey.load(old_keys.name, file)
    _require_ballot_key(old_keys, key)
    _require_ballot_key(new_keys, file)
    with settings.client() as client:
        with_old_keys = _running_electorates(client, old_keys)
        outcome = client.replace_my_keys(by=old_keys, new=new_keys)
    require_outcome(outcome, ReplaceMyKeysOutcome.REPLACED)

    name = old_keys.name
    if with_old_keys:
        titles = ", ".join(map(quoted, with_old_keys))
        console.warn(f"keep your former code or key: only that votes in {titles}")
        message = f"replaced: {name} votes with {file} in all that is announced from now on"
    else:
        message = f"replaced: {name} votes with {file} from now on, and with nothing else"
    console.print_result({"voter": name, "file": str(file)}, message, as_json=settings.json)


def _running_electorates(client: Client, by: VoterKey) -> list[str]:
    """Return the running elections and meetings whose own lists of voters have these keys.

    Such a list keeps the keys that it was made with.
    """
    try:
        entries = client.list_my_elections(by=by)
        meetings = client.list_meetings(by=by)
    except (Unauthenticated, LocalError):  # the keys are replaced already, or the nodes are old
        return []
    running = {ElectionState.ANNOUNCED, ElectionState.OPEN}
    names = [
        entry.election.name for entry in entries if entry.number and entry.election.state in running
    ]
    for meeting in meetings:
        if meeting.state == MeetingState.ENDED:
            continue
        has_electorate = client.get_meeting(meeting.name).terms.has_electorate
        if has_electorate and client.my_meeting(meeting.name, by).is_member:
            names.append(meeting.name)
    return names


def _require_ballot_key(keys: VoterKey, file: Path | None) -> None:
    if keys.ballot_key is None:
        raise LocalError(f"{file}: has no ballot key, so its voter is not on the signed roll")


def _require_lasting_code(by: VoterKey) -> None:
    if by.electorate:
        raise LocalError(
            "this code is for one election or meeting, so vote with it directly; for keys of "
            "your own, ask an officer for your lasting code"
        )


def _describe_key(file: Path) -> tuple[dict[str, object], list[str]]:
    """Return a file's public keys as JSON data and as lines of text."""
    keys, _ = read_public_keys(file)
    public_key, ballot_key = keys
    raw = public_key.public_bytes(Encoding.Raw, PublicFormat.Raw)
    in_base64 = base64.b64encode(raw).decode()
    document: dict[str, object] = {
        "file": str(file),
        "public_key": raw.hex(),
        "public_key_base64": in_base64,
    }
    lines = [f"public key: {raw.hex()}", f"in base64:  {in_base64}"]
    if ballot_key is not None:
        ballot_key_hex = ballot_key.public_bytes_raw().hex()
        document["ballot_key"] = ballot_key_hex
        lines.append(f"ballot key: {ballot_key_hex}")
    return document, lines
