"""Finds out which of a sealed election's nodes can still sign for it.

The definition names its nodes by their receipt keys, and a majority of those keys must sign each
step until the election is final. A node with the same name and a new key signs nothing.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from typing import Self

from cryptography import x509

from quorate_client import Client
from quorate_client.sealed.definition import names_authority
from quorate_common.messages import Message
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_record.formats.definition import Definition


@dataclass(frozen=True, slots=True)
class SigningNodes:
    """The names of the election's nodes, grouped by the state of their receipt keys."""

    election: str
    needed: int
    can_sign: tuple[str, ...]
    """A node that answers holds the key."""
    unknown: tuple[str, ...]
    """The node does not answer, or does not report its key."""
    key_missing: tuple[str, ...]
    """The node was removed, or has another key now."""
    not_exported: tuple[str, ...]
    """The nodes of `can_sign` that have no record of an export of their key."""
    ca_replaced: bool = False
    """The definition names none of the cluster's CAs, as after a restore. No key helps then."""

    @classmethod
    def of(
        cls,
        definition: Definition,
        members: Iterable[NodeStatus],
        authorities: Collection[x509.Certificate] = (),
    ) -> Self:
        """Compare a definition with the nodes' status and, if given, the cluster's CAs."""
        is_ca_named = any(names_authority(authority, definition) for authority in authorities)
        statuses = list(members)
        by_key = {status.receipt_key: status for status in statuses if status.receipt_key}
        silent = {status.name for status in statuses if not status.receipt_key}
        holders = {node.name: by_key[node.key] for node in definition.nodes if node.key in by_key}
        others = [node.name for node in definition.nodes if node.name not in holders]
        return cls(
            election=definition.title,
            needed=definition.majority,
            can_sign=tuple(holders),
            unknown=tuple(name for name in others if name in silent),
            key_missing=tuple(name for name in others if name not in silent),
            not_exported=tuple(name for name in holders if not holders[name].receipt_key_exported),
            ca_replaced=bool(authorities) and not is_ca_named,
        )

    @property
    def is_stuck(self) -> bool:
        """Whether it cannot be finished, even if every silent node comes back with its key."""
        return self.ca_replaced or len(self.can_sign) + len(self.unknown) < self.needed

    @property
    def summary(self) -> str:
        """How many can sign, and why the others can't, in one line."""
        if self.ca_replaced:
            return "it was defined under a former CA, as before a restore; it cannot be finished"
        total = len(self.can_sign) + len(self.unknown) + len(self.key_missing)
        parts = [f"{len(self.can_sign)} of its {total} nodes can sign, and it needs {self.needed}"]
        if self.key_missing:
            parts.append(f"no member has the receipt key of {', '.join(self.key_missing)}")
        if self.unknown:
            parts.append(f"no answer from {', '.join(self.unknown)}")
        if self.is_stuck:
            parts.append("it cannot be finished")
        return "; ".join(parts)

    @property
    def advice(self) -> str:
        """The operator's next step. Empty if nothing is wrong, or if nodes are only silent."""
        if self.ca_replaced:
            return "annul it with `quorate election annul`, and hold it again"
        if not self.key_missing:
            return ""
        restore = (
            "stop each such node and restore its key: quorate backups receipt-key, or"
            " quorate node import-receipt-key"
        )
        return f"{restore}; without a copy, hold the election again" if self.is_stuck else restore


def receipt_key_warnings(client: Client, definition: Definition) -> list[Message]:
    """Return a warning for receipt keys that are gone, or that a lost disk would take with it."""
    statuses = client.cluster_status().nodes
    if not any(status.receipt_key for status in statuses):
        unchecked = "the nodes' receipt keys were not checked: only officers can see them"
        return [Message(unchecked, code="receipt-keys-unchecked")]
    nodes = SigningNodes.of(definition, statuses)
    warnings = list[Message]()
    if absent := ", ".join((*nodes.key_missing, *nodes.unknown)):
        warnings.append(Message(nodes.summary, code="receipt-keys-absent", nodes=absent))
    if unsaved := ", ".join(nodes.not_exported):
        loss = f"fewer than {nodes.needed} nodes keep their keys"
        if nodes.needed == 1:
            loss = "that key is lost"
        text = (
            f"no export of the receipt key is recorded for {unsaved}. If {loss}, this election "
            "cannot be finished. Ask the operator to start `quorate backups run`, or to run "
            "`quorate node export-receipt-key` for each"
        )
        warnings.append(Message(text, code="receipt-keys-unsaved", nodes=unsaved))
    return warnings
