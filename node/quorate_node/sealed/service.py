"""Wires together a node's components for sealed elections, and runs their background tasks."""

import asyncio
from collections.abc import Callable
from pathlib import Path

from quorate_common.files.pinning import Pin
from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.data_folder import DataFolder
from quorate_node.errors import SetupError, setup_errors
from quorate_node.sealed import receipt_key
from quorate_node.sealed.attestation import AttestationService, NodeInfo
from quorate_node.sealed.comparison import BoardComparer
from quorate_node.sealed.receipts import EagerSigner, ReceiptCollector, ReceiptSigner
from quorate_node.sealed.record.record_store import RecordStore
from quorate_node.sealed.scheduled_backups import ScheduledBackups
from quorate_node.sealed.signed_log import STATEMENTS, SignedLog
from quorate_replication import Replica
from quorate_replication.storage.pinned_disk import PinnedDisk


class SealedServices:
    """Receipts, attestations and records of one node.

    `clock_is_sane` returns whether this machine's clock agrees with the other members'.
    """

    def __init__(  # noqa: PLR0913, PLR0917 - all that it wires together
        self,
        replica: Replica,
        rpc: PeerRpc,
        record_store: RecordStore,
        node_info: NodeInfo,
        clock_is_sane: Callable[[], bool],
        backups: ScheduledBackups,
        data_folder: DataFolder,
    ) -> None:
        self._data_folder = data_folder
        self.backups = backups
        self.record_store = record_store
        self.receipts = ReceiptSigner(replica, data_folder.stop_node)
        self.eager_signer = EagerSigner(node_info.name, self.receipts, rpc)
        self.collector = ReceiptCollector(self.receipts, self.eager_signer, rpc.ask, rpc.on)
        comparer = BoardComparer(self.receipts, rpc.ask, rpc.on, rpc.silent_s)
        self._attestation = AttestationService(
            node_info, replica, self.receipts, comparer, record_store.documents, clock_is_sane
        )

    def open(self) -> None:
        """Load the receipt key and the signed log, and pin their files. Raises SetupError."""
        data_dir = self._data_folder.path
        key = receipt_key.load_or_create_key(data_dir)
        disk, signed_log = _open_signed_log(data_dir)
        self._data_folder.add_check(disk.check)
        self.receipts.check_files = disk.check_names
        self.receipts.open(key, signed_log, receipt_key.load_restored_keys(data_dir))

        # A record's file is written by its path and fetched again if lost. So the folder will do.
        self.record_store.open()
        records = Path(self.record_store.store.folder)
        with setup_errors(f"cannot use {records}"):
            self._data_folder.add_check(Pin(records).check)

    async def run(self) -> None:
        """Run the background tasks until cancelled."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.receipts.run(), name="signed log")
            tasks.create_task(self.receipts.remove_deleted(), name="deleted ballots")
            tasks.create_task(self.record_store.run(), name="record store")
            tasks.create_task(self._attestation.run(), name="attesting")


def _is_needed_at_start(name: str) -> bool:
    return name in (receipt_key.NAME, STATEMENTS)


def _open_signed_log(data_dir: Path) -> tuple[PinnedDisk, SignedLog]:
    """Open the signed log. Raises SetupError if it is unusable or its statements are damaged."""
    folder = receipt_key.receipts_dir(data_dir)
    try:
        disk = PinnedDisk(folder, _is_needed_at_start)
        signed_log = SignedLog(disk)
    except OSError as error:
        raise SetupError(f"cannot use {error.filename or folder}: {error.strerror}") from None
    if signed_log.damaged:
        raise SetupError(
            f"{folder / STATEMENTS} is damaged: what this node has signed of sealed elections can't"
            " be read. Move that file away and start the node again; it will report that it"
            " has lost its signed log"
        )
    return disk, signed_log
