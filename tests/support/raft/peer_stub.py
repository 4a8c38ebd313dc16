"""What lines between nodes have in common where a test has them only ask."""

from quorate_replication.raft.peer_rpc import OnNotification, Reply


class AskingLine:
    """See `quorate_node.cluster.peer_rpc.PeerChannel`; `ask` is the test's."""

    def __init__(self) -> None:
        self.reply: Reply | None = None
        self.on_notification: OnNotification = lambda _peer, _content: None

    def notify(self, peer: str, content: bytes) -> None:
        raise AssertionError(f"{peer} is told {content!r} unasked")

    def silent_s(self, _peer: str) -> float:
        return 0.0
