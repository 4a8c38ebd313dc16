"""`quorate-node receipt-key`: export or import a node's receipt key.

The receipt key signs the receipts and attestations of sealed elections, whose definitions list it.
With an exported copy, a node that has lost its disk can still sign for those elections.

Rule 1: outside the data folder the key is encrypted, with a passphrase from standard input. Only
a pipe from `quorate backups receipt-key` carries it in the clear.
Rule 2: a replaced key is kept beside the new one, because a definition may name it.
"""

import sys
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_common.files.reading import MIB, format_size, read_bytes
from quorate_common.files.writing import atomic_write
from quorate_node.commands import streams
from quorate_node.config import load_config, lock_data_dir
from quorate_node.errors import SetupError
from quorate_node.sealed import receipt_key
from quorate_replication.storage.disk import OsDisk, replace_file

MIN_PASSPHRASE_CHARACTERS = 12
"""The minimum is high, because an exported file can be attacked offline."""
_EPILOG = """\
The passphrase is the first line of standard input; `quorate node` asks for it. With
`import -`, standard input is the output of `quorate backups receipt-key` instead.

exit status:
  0   done
  6   a file, the passphrase or a setting is wrong; nothing was changed
  75  import: the node still runs
"""


def main(arguments: list[str]) -> int:
    """Export or import the key, and return the exit status."""
    description = (
        "Export the key that a node signs receipts with, or bring it back after its disk was lost."
        " Definitions of sealed elections name it."
    )
    parser = streams.make_parser("quorate-node receipt-key", description, _EPILOG)
    parser.add_argument("action", choices=["export", "import"])
    parser.add_argument("file", type=Path, help="the encrypted key (PEM)")
    parser.add_argument("--config", type=Path, required=True, help="the node's TOML file")
    args = parser.parse_args(arguments)
    config = load_config(args.config, {})
    if args.action == "export":
        message = _export(config.data_dir, args.file)
    else:
        with lock_data_dir(config.data_dir):
            key = read_piped_key() if str(args.file) == "-" else _read_export(args.file)
            message = import_key(config.data_dir, key)
    streams.print_result(f"{config.name}: {message}\n")
    return 0


def _export(data_dir: Path, target: Path) -> str:
    """Write the key to a new, encrypted file, and return a line for the operator."""
    if not receipt_key.has_key(data_dir):
        raise SetupError(
            f"{data_dir} has no receipt key yet: the node creates it on its first start"
        )
    if target.exists():
        raise SetupError(f"{target} already exists; choose another name")
    key = receipt_key.load_or_create_key(data_dir)
    passphrase = _read_passphrase()
    try:
        atomic_write(target, receipt_key.to_encrypted_pem(key, passphrase), replace=False)
    except OSError as error:
        raise SetupError(f"cannot write {target}: {error.strerror}") from None
    _note_exported(data_dir, key)
    return f"its receipt key is in {target}; keep it away from this machine"


def _read_export(source: Path) -> Ed25519PrivateKey:
    try:
        pem = read_bytes(source, receipt_key.MAX_KEY_BYTES)
    except OSError as error:
        raise SetupError(f"cannot read {source}: {error.strerror}") from None
    return receipt_key.from_pem(pem, _read_passphrase(), str(source))


def read_piped_key() -> Ed25519PrivateKey:
    """Read the output of `quorate backups receipt-key`. Raises SetupError."""
    pem = sys.stdin.buffer.read(receipt_key.MAX_KEY_BYTES)
    return receipt_key.from_pem(pem, None, "standard input")


def import_key(data_dir: Path, key: Ed25519PrivateKey) -> str:
    """Put a key into a locked data folder, and return what was done. Raises SetupError."""
    try:
        if receipt_key.has_key(data_dir):
            old_key = receipt_key.load_or_create_key(data_dir)
            if old_key.private_bytes_raw() == key.private_bytes_raw():
                _note_exported(data_dir, key)
                return "it already has this receipt key"
            _keep_former_key(data_dir, old_key)
        receipt_key.save_key(data_dir, key)
    except OSError as error:
        raise SetupError(f"cannot write in {data_dir}: {error.strerror}") from None
    _note_exported(data_dir, key)
    return "its receipt key is restored"


def _keep_former_key(data_dir: Path, old_key: Ed25519PrivateKey) -> None:
    """Copy the file of the key that is about to be replaced (rule 2). Raises OSError."""
    public_hex = old_key.public_key().public_bytes_raw().hex()
    folder = receipt_key.receipts_dir(data_dir)
    pem = read_bytes(folder / receipt_key.NAME)
    replace_file(OsDisk(folder), f"former-{public_hex[:16]}.pem", pem)


def _note_exported(data_dir: Path, key: Ed25519PrivateKey) -> None:
    """Record that a copy of the key exists elsewhere. A failure is only a warning."""
    try:
        receipt_key.mark_exported(data_dir, key.public_key().public_bytes_raw())
    except OSError as error:  # the export itself succeeded
        streams.print_error(
            f"warning: cannot record in {data_dir} that a copy exists: {error.strerror}\n"
        )


def _read_passphrase() -> str:
    """Read the passphrase from standard input. Raises SetupError."""
    passphrase = sys.stdin.readline(MIB + 1).rstrip("\n")
    if len(passphrase) > MIB:
        raise SetupError(f"the passphrase is longer than {format_size(MIB)}")
    if len(passphrase) < MIN_PASSPHRASE_CHARACTERS:
        raise SetupError(
            f"the passphrase must have at least {MIN_PASSPHRASE_CHARACTERS} characters"
        )
    return passphrase
