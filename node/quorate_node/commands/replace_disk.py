"""`quorate-node replace`: mark an empty data folder as the replacement of a lost disk.

It does the first step of `quorate-node --replace` and exits. This suits containers and system
services, whose command line is fixed.
"""

import secrets
from pathlib import Path

from quorate_node.cluster.bootstrap import listed_members
from quorate_node.commands import receipt_keys, streams
from quorate_node.config import NodeConfig, load_config, lock_data_dir
from quorate_node.data_folder import DataFolder
from quorate_node.errors import SetupError
from quorate_node.process import check_setup
from quorate_replication.errors import EngineStartError
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.transport.messages import INCARNATION_BYTES, Standing

_EPILOG = """\
Never use this if the old disk may come back. Replace one node at a time, with the others ready.

exit status:
  0   done, or it was done before
  6   the data folder is not empty, or a file or a setting is wrong; nothing was changed
  75  the node still runs, or its disk is not there yet; nothing was changed
"""


def main(arguments: list[str]) -> int:
    """Mark an empty data folder; return the exit status."""
    description = (
        "Mark a node's empty data folder as the replacement of a disk that was lost: on its next "
        "start the node copies everything from the others, and votes once caught up."
    )
    parser = streams.make_parser("quorate-node replace", description, _EPILOG)
    parser.add_argument("--config", type=Path, required=True, help="the node's TOML file")
    key_help = (
        "read its receipt key from standard input, as `quorate backups receipt-key` prints it"
    )
    parser.add_argument("--with-receipt-key", action="store_true", help=key_help)
    args = parser.parse_args(arguments)
    config = load_config(args.config, {})
    check_setup(config)
    key = receipt_keys.read_piped_key() if args.with_receipt_key else None
    with lock_data_dir(config.data_dir):
        _mark_as_replacement(config)
        DataFolder(config.data_dir).remove_note()
        if key is not None:
            message = receipt_keys.import_key(config.data_dir, key)
            streams.print_result(f"{config.name}: {message}\n")
    streams.print_result(f"{config.name} has a new disk: it will catch up before it votes\n")
    return 0


def _mark_as_replacement(config: NodeConfig) -> None:
    """Mark the folder. Raises SetupError if it already holds a member's data."""
    disk = OsDisk(config.data_dir)
    if BOOTSTRAP_MARKER in disk.names():
        raise SetupError(f"{config.data_dir} is new and replaces no disk: just start {config.name}")
    try:
        identity = NodeIdentity.open(
            disk,
            cluster_id=config.cluster_id,
            name=config.name,
            listed=listed_members(config),
            fresh_incarnation=secrets.token_bytes(INCARNATION_BYTES),
            replacing=True,
        )
    except EngineStartError as error:
        raise SetupError(str(error)) from None
    if identity.standing is not Standing.REPLACING:
        raise SetupError(
            f"{config.data_dir} is not empty: it holds the data of {config.name}; nothing was"
            " changed"
        )
