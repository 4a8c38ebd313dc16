"""An outbound connection carries nothing before the peer's `Welcome`."""

from unittest.mock import Mock

from quorate_replication.transport.dialer import OutboundConnection
from quorate_replication.transport.messages import Vote


def test_nothing_is_sent_before_the_welcome() -> None:
    connection = OutboundConnection(Mock(), "n2", Mock(), handshake_s=1.0)
    assert not connection.send(Vote(1))


def test_another_message_in_place_of_the_welcome_ends_the_connection() -> None:
    local = Mock()
    connection = OutboundConnection(local, "n2", Mock(), handshake_s=1.0)
    connection.on_message(Vote(1))
    assert (connection.closed, connection.why) == (True, "it said Vote out of turn")
    local.handshake.on_welcome.assert_not_called()
