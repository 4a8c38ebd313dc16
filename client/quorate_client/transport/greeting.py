"""The beginning of TLS with a server, for what can be learnt of it; then one hangs up.

`ssl` does this on bytes in memory, so that those that the server sent can be looked at as well: one
that does not speak TLS answers all the same.
"""

import asyncio
import socket
import ssl

from quorate_client.profile import Officer

RECORD_BYTES = 16 * 1024 + 256  # the largest of TLS
_ALERT, _HANDSHAKE = 0x15, 0x16  # kinds of records
_CERTIFICATE_REQUEST = 13  # a kind of handshake message (RFC 5246, section 7.4)
_SETTINGS = 4  # the kind of the first frame of HTTP/2 without TLS, in its fourth byte


class Greeting:
    """A handshake on `stream`, as gRPC would do it with `host`.

    `authority`: the CA (PEM) that must have signed the server's certificate; none: nobody is
    trusted. `newest`: the highest version of TLS that is offered. `anybody`: to see who it is.
    `officer`: whose certificate is shown, if the server asks for one.
    """

    def __init__(  # noqa: PLR0913 - each is a setting of TLS
        self,
        stream: socket.socket,
        host: str,
        authority: str | None,
        newest: ssl.TLSVersion = ssl.TLSVersion.MAXIMUM_SUPPORTED,
        *,
        anybody: bool = False,
        officer: Officer | None = None,
    ) -> None:
        self._stream = stream
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.maximum_version = newest
        context.set_alpn_protocols(["h2"])
        if anybody:
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        if authority is not None:
            context.load_verify_locations(cadata=authority)
        if officer is not None:  # a key with a password fails; nobody is asked for it
            context.load_cert_chain(officer.certificate, officer.key, password=bytes)
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._heard = b""

    async def shake_hands(self) -> None:
        """Go as far as it goes. Raises SSLError and OSError."""
        loop = asyncio.get_running_loop()
        while True:
            try:
                self._tls.do_handshake()
            except ssl.SSLWantReadError:
                await loop.sock_sendall(self._stream, self._outgoing.read())
            else:
                return
            if not (data := await loop.sock_recv(self._stream, RECORD_BYTES)):
                raise ConnectionResetError
            self._heard += data
            self._incoming.write(data)

    @property
    def certificate(self) -> bytes | None:
        """What the server has shown (DER), after the handshake."""
        return self._tls.getpeercert(binary_form=True)

    @property
    def agreed_on_grpc(self) -> bool:
        """Whether the server chose HTTP/2 below TLS, as every gRPC server does."""
        return self._tls.selected_alpn_protocol() == "h2"

    @property
    def heard_tls(self) -> bool:
        """Whether the server answered in TLS, if only to refuse."""
        return self._heard[:1] in {bytes([_ALERT]), bytes([_HANDSHAKE])}

    @property
    def heard_plain_http2(self) -> bool:
        """Whether the server answered as gRPC does without TLS."""
        return self._heard[3:4] == bytes([_SETTINGS])

    @property
    def heard_wish_for_certificate(self) -> bool:
        """Whether the server asked who calls. It says so in secret from TLS 1.3 on."""
        records, messages = self._heard, b""
        while records[:1] == bytes([_HANDSHAKE]):
            end = 5 + int.from_bytes(records[3:5], "big")
            messages, records = messages + records[5:end], records[end:]
        while messages and messages[0] != _CERTIFICATE_REQUEST:
            messages = messages[4 + int.from_bytes(messages[1:4], "big") :]
        return bool(messages)
