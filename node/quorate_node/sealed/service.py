"""Wires together a node's components for sealed elections, and runs their background tasks."""

import asyncio
from collections.abc import Callable
from pathlib import Path

from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.errors import SetupError
from quorate_node.sealed.attestation import AttestationService, NodeInfo
from quorate_node.sealed.comparison import BoardComparer
from quorate_node.sealed.receipt_key import load_or_create_key, load_restored_keys, receipts_dir
from quorate_node.sealed.receipts import EagerSigner, ReceiptCollector, ReceiptSigner
from quorate_node.sealed.record.record_store import RecordStore
from quorate_node.sealed.scheduled_backups import ScheduledBackups
from quorate_node.sealed.signed_log import STATEMENTS, SignedLog
from quorate_replication import Replica
from quorate_replication.storage.disk import OsDisk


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
    ) -> None:
        self.backups = backups
        self.record_store = record_store
        self.receipts = ReceiptSigner(replica)
        self.eager_signer = EagerSigner(node_info.name, self.receipts, rpc)
        self.collector = ReceiptCollector(self.receipts, self.eager_signer, rpc.ask, rpc.on)
        comparer = BoardComparer(self.receipts, rpc.ask, rpc.on, rpc.silent_s)
        self._attestation = AttestationService(
            node_info, replica, self.receipts, comparer, record_store.documents, clock_is_sane
        )

    def open(self, data_dir: Path) -> None:
        """Load the receipt key and the signed log. Raises SetupError."""
        key = load_or_create_key(data_dir)
        signed_log = _open_signed_log(data_dir)
        restored_keys = load_restored_keys(data_dir)
        self.receipts.open(key, signed_log, restored_keys)
        self.record_store.open()

    async def run(self) -> None:
        """Run the background tasks until cancelled."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.receipts.run(), name="signed log")
            tasks.create_task(self.receipts.remove_deleted(), name="deleted ballots")
            tasks.create_task(self.record_store.run(), name="record store")
            tasks.create_task(self._attestation.run(), name="attesting")


def _open_signed_log(data_dir: Path) -> SignedLog:
    """Open the signed log. Raises SetupError if it is unusable or its statements are damaged."""
    folder = receipts_dir(data_dir)
    try:
        signed_log = SignedLog(OsDisk(folder))
    except OSError as error:
        raise SetupError(f"cannot use {error.filename or folder}: {error.strerror}") from None
    if signed_log.damaged:
        raise SetupError(
            f"{folder / STATEMENTS} is damaged: what this node has signed of sealed elections can't"
            " be read. Move that file away and start the node again; it will report that it"
            " has lost its signed log"
        )
    return signed_log
