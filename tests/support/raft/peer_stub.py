"""A base class for stand-ins of the channel between nodes, in tests that only send requests."""

from quorate_replication.raft.peer_rpc import OnNotification, Reply


class AskingLine:
    """A `quorate_node.cluster.peer_rpc.PeerChannel` without `ask`, which a subclass supplies."""

    def __init__(self) -> None:
        self.reply: Reply | None = None
        self.on_notification: OnNotification = lambda _peer, _content: None

    def notify(self, peer: str, content: bytes) -> None:
        raise AssertionError(f"{peer} is told {content!r} unasked")

    def silent_s(self, _peer: str) -> float:
        return 0.0
