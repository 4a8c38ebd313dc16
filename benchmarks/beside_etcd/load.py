"""The load that both clusters get: `load/load.cpp`, which costs some microseconds a message."""

import os
import shutil
import struct
import subprocess
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

SOURCE = Path(__file__).parents[1] / "load" / "load.cpp"
NEEDED = "a C++ compiler and the packages libnghttp2-dev and libssl-dev"
_HEAD = struct.Struct("<4I")


class Way(StrEnum):
    """How messages go to a server."""

    CALLS = "calls"
    TALK = "talk"


@dataclass(frozen=True, slots=True)
class Answers:
    """The responses to a load.

    `bodies` are in the order of the messages, `took_ms` in that of the answers; `lasted_s` is from
    the first message to the last answer, and `cpu_s` what the load itself cost.
    """

    bodies: tuple[bytes, ...]
    took_ms: tuple[float, ...]
    lasted_s: float
    cpu_s: float


class Load:
    """The program, built in a folder."""

    def __init__(self, folder: Path) -> None:
        self._program = folder / "load"
        compiler = shutil.which("c++")
        if compiler is None:
            raise SystemExit(f"the load needs {NEEDED}")
        command = [compiler, "-std=c++17", "-O2", "-o", str(self._program), str(SOURCE)]
        if subprocess.run([*command, "-lnghttp2", "-lssl", "-lcrypto"], check=False).returncode:
            raise SystemExit(f"the load can't be built: it needs {NEEDED}")

    def __call__(  # noqa: PLR0913, PLR0917 - what is sent where, and how
        self,
        way: Way,
        ca: Path,
        path: str,
        outstanding: int,
        servers: Sequence[str],
        messages: Sequence[bytes],
    ) -> Answers:
        """Send messages to a gRPC method, so many at a time; return when all are answered."""
        framed = b"".join(len(each).to_bytes(4, "little") + each for each in messages)
        with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as output:
            given.write(framed)
            given.seek(0)
            command = [str(self._program), way, str(ca), path, str(outstanding), *servers]
            before = os.times()
            subprocess.run(command, stdin=given, stdout=output, check=True)
            after = os.times()
            output.seek(0)
            answers = output.read()
        cpu_s = sum(after[2:4]) - sum(before[2:4])
        return _read(answers, cpu_s)


def _read(output: bytes, cpu_s: float) -> Answers:
    (lasted_us,) = struct.unpack_from("<I", output, len(output) - 4)
    bodies, took_ms, place = dict[int, bytes](), list[float](), 0
    while place < len(output) - 4:
        number, took_us, status, size = _HEAD.unpack_from(output, place)
        place += _HEAD.size
        if status:
            raise SystemExit(f"message {number} was answered with gRPC's status {status}")
        bodies[number] = output[place : place + size]
        took_ms.append(took_us / 1000)
        place += size
    in_order = tuple(bodies[number] for number in sorted(bodies))
    return Answers(in_order, tuple(took_ms), lasted_us / 1e6, cpu_s)
