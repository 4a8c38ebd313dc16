"""A name server for the nodes of a stage: `n1.test` is this machine, or gets no answer at all.

Only in a network and mounts of this process's own (see `namespace.py`), since it takes port 53 and
covers /etc/resolv.conf. The resolver keeps its default timeouts, as it does in a container.
"""

import socket
import struct
import threading
from collections.abc import Callable
from pathlib import Path
from socketserver import BaseRequestHandler, UDPServer

from quorate_operations.chaos.run.cluster import namespace
from quorate_operations.chaos.run.cluster.relays import HOST
from quorate_operations.chaos.run.tools import run_tool

DOMAIN = "test"
_PORT = 53
_RESOLVER_SETTINGS = "/etc/resolv.conf"

# RFC 1035, section 4.1
_HEADER = struct.Struct("!6H")  # id, flags, and the sizes of the four sections
_TYPE_AND_CLASS = struct.Struct("!2H")
_RECORD = struct.Struct("!3HIH4s")  # name, type, class, time to live, length, address
_RESPONSE = 0x8180
_NO_SUCH_NAME = 0x0003
_NAME_OF_QUESTION = 0xC000 | _HEADER.size
_TYPE_A = 1
_CLASS_IN = 1


def host_of(node: str) -> str:
    """Return the host name of a node."""
    return f"{node}.{DOMAIN}"


class NameServer(UDPServer):
    """Answers in a thread, so that a lookup that blocks the event loop gets its answer too."""

    def __init__(self) -> None:
        if reason := namespace.why_not():
            raise RuntimeError(f"no names are served here: {reason}")
        super().__init__((HOST, _PORT), _Handler)
        self.is_answered: Callable[[str], bool] = _always
        """Tells, for a node's name, whether a query gets an answer."""
        threading.Thread(target=self.serve_forever, daemon=True).start()

    async def become_resolver(self, folder: Path) -> None:
        """Have every lookup come here. The settings are kept in `folder`. Raises ToolError."""
        settings = folder / "resolv.conf"
        settings.write_text(f"nameserver {HOST}\n")
        await run_tool("mount", "--bind", str(settings), _RESOLVER_SETTINGS)

    def heal(self) -> None:
        """Answer for every node again."""
        self.is_answered = _always

    async def close(self) -> None:
        """Stop answering, and uncover the machine's settings."""
        self.shutdown()
        self.server_close()
        await run_tool("umount", _RESOLVER_SETTINGS)


class _Handler(BaseRequestHandler):
    server: NameServer

    def handle(self) -> None:
        query, connection = self.request
        labels, name_end = _read_name(query)
        is_node = labels[1:] == [DOMAIN]
        if is_node and not self.server.is_answered(labels[0]):
            return
        record_type, _ = _TYPE_AND_CLASS.unpack_from(query, name_end)
        records = []
        if is_node and record_type == _TYPE_A:
            address = socket.inet_aton(HOST)
            records.append(
                _RECORD.pack(_NAME_OF_QUESTION, _TYPE_A, _CLASS_IN, 0, len(address), address)
            )
        query_id = _HEADER.unpack_from(query)[0]
        flags = _RESPONSE if is_node else _RESPONSE | _NO_SUCH_NAME
        header = _HEADER.pack(query_id, flags, 1, len(records), 0, 0)
        question = query[_HEADER.size : name_end + _TYPE_AND_CLASS.size]
        connection.sendto(b"".join([header, question, *records]), self.client_address)


def _read_name(query: bytes) -> tuple[list[str], int]:
    """Return the labels of the name that is asked for, and the offset after it."""
    labels = []
    offset = _HEADER.size
    while length := query[offset]:
        label = query[offset + 1 : offset + 1 + length]
        labels.append(label.decode().lower())
        offset += 1 + length
    return labels, offset + 1


def _always(_: str) -> bool:
    return True
