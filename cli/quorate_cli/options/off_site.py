"""Asks for an off-site target, one part at a time. Passwords are typed unseen."""

import typer

from quorate_cli.options.prompts import ask, ask_once, ask_secret, in_terminal
from quorate_cli.output import console
from quorate_client import LocalError
from quorate_operations.backups.target import ENVIRONMENT, Target, is_target

_USUAL_FOLDER = "quorate"


def ask_target() -> Target:
    """Return the off-site target in the environment, or ask until the answers make one."""
    if target := Target.from_environment():
        return target
    if not in_terminal():
        raise typer.BadParameter(
            f"cannot ask for the off-site target without a terminal; set {ENVIRONMENT}"
        )
    console.print_note(
        "Which kind of storage is the off-site target?",
        "  sftp    a server or a storage box that you reach by SSH",
        "  webdav  Nextcloud, or another cloud drive",
        "  s3      a bucket",
        "  url     type the whole target as one URL, unseen",
    )
    while True:
        try:
            return _ask_once()
        except LocalError as error:
            console.print_note(f"Try again: {error}.")


def _ask_once() -> Target:
    kind = ask("Kind: ")
    if is_target(kind):
        return Target.parse(kind)
    match kind.lower():
        case "sftp":
            return _ask_sftp()
        case "webdav":
            return _ask_webdav()
        case "s3":
            return _ask_s3()
        case "url":
            return Target.parse(ask_secret("URL (it is not shown): "))
        case _:
            raise LocalError("type sftp, webdav, s3 or url")


def _ask_sftp() -> Target:
    host = ask("Host, with :PORT unless that is 22: ")
    user = ask("User: ")
    password = ask_secret("Password (it is not shown; press Enter for a key instead): ")
    key = "" if password else ask("The full path of a private key without a passphrase: ")
    folder = _ask_folder()
    if not folder.startswith(("/", "~")):
        folder = f"~/{folder}"
    target = Target.from_parts("sftp", host, user, password, folder, key=key)
    target.private_key()  # A mistyped path is reported while the user can still correct it.
    return target


def _ask_webdav() -> Target:
    address = ask("Host and path, such as cloud.example.org/remote.php/dav/files/ada: ")
    user = ask("User: ")
    password = _ask_password("Password")
    return Target.from_parts("webdav", address, user, password, _ask_folder())


def _ask_s3() -> Target:
    host = ask("Host, such as s3.example.org: ")
    access_key = ask("Access key: ")
    secret = _ask_password("Secret key")
    bucket = ask("Bucket, or BUCKET/FOLDER: ")
    region = ask_once("Region, if your provider names one: ")
    return Target.from_parts("s3", host, access_key, secret, bucket, region=region)


def _ask_password(label: str) -> str:
    password = ""
    while not password:
        password = ask_secret(f"{label} (it is not shown): ")
    return password


def _ask_folder() -> str:
    return ask_once(f"Folder [{_USUAL_FOLDER}]: ") or _USUAL_FOLDER
