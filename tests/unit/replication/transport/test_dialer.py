"""An outbound connection carries nothing before the peer's `Welcome`."""

from unittest.mock import Mock

from quorate_replication.transport.codec import encode, framed
from quorate_replication.transport.dialer import OutboundConnection
from quorate_replication.transport.messages import Proposed, Standing, Vote, Welcome


def test_nothing_is_sent_before_the_welcome() -> None:
    connection = OutboundConnection(Mock(), "n2", Mock(), handshake_s=1.0)
    assert not connection.send(Vote(1))


def test_proposed_shares_the_write_of_the_next_message() -> None:
    connection = OutboundConnection(Mock(), "n2", Mock(), handshake_s=1.0)
    connection.transport = Mock()
    connection.on_message(Welcome(bytes(16), Standing.VOTER))
    messages = (Proposed(1, 5, 2), Vote(2), Vote(3))
    for message in messages:
        assert connection.send(message)
    first, second, third = (framed(encode(message)) for message in messages)
    writes = [bytes(call.args[0]) for call in connection.transport.write.call_args_list]
    assert writes == [first + second, third]


def test_another_message_in_place_of_the_welcome_ends_the_connection() -> None:
    local = Mock()
    connection = OutboundConnection(local, "n2", Mock(), handshake_s=1.0)
    connection.on_message(Vote(1))
    assert (connection.closed, connection.why) == (True, "it said Vote out of turn")
    local.handshake.on_welcome.assert_not_called()
