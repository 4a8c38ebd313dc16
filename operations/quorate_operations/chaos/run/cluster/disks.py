"""A disk for each node: an ext4 image on a loop device, which can be filled, frozen or cut off.

Without root the disk is a plain folder, and only its data folder can be moved away.
"""

import asyncio
import contextlib
import os
import shutil
import signal
import subprocess
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from quorate_operations.chaos.run.tools import ToolError, run_tool, why_not_as_root
from quorate_operations.chaos.run.waiting import eventually

SIZE_MB = 256  # enough for two snapshots after an hour; the image is sparse
_TOOLS = ("mount", "umount", "losetup", "mkfs.ext4", "fsfreeze")
_MKFS = ("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0")
# By default the kernel commits every five seconds, and a power cut would lose less.
_MOUNT_OPTIONS = "loop,noatime,commit=300"
_FILL_STEPS_BYTES = (2**20, 2**16, 2**12)
# The fields of /sys/block/DEVICE/stat; see the kernel's Documentation/block/stat.rst.
_COMPLETED_WRITES_FIELD = 4
_IN_FLIGHT_FIELD = 8

# A shell does the freezing, so that the disk thaws even if this program is killed. $0 is the mount
# point, and the arguments are pairs of seconds: frozen, and thawed.
_FREEZE_SCRIPT = """
trap 'fsfreeze -u "$0" 2>/dev/null' EXIT
trap 'exit 0' TERM INT HUP
while [ $# -gt 1 ]; do
    fsfreeze -f "$0" || exit 1
    sleep "$1"
    fsfreeze -u "$0"
    sleep "$2"
    shift 2
done
"""


class Stall(NamedTuple):
    """A time in which all writes wait, and the time after it in which they pass."""

    frozen_s: float
    thawed_s: float


@cache
def why_not() -> str:
    """Return why the nodes cannot have their own disks here, or "" if they can."""
    if reason := why_not_as_root(_TOOLS):
        return reason
    return "" if _succeeds("losetup", "--find") else "needs loop devices"


def unmount_below(folder: Path) -> None:
    """Thaw and unmount every disk in or below `folder`."""
    for mount_point in reversed(_mounted_devices()):
        if mount_point.is_relative_to(folder):
            _succeeds("fsfreeze", "-u", str(mount_point))  # fails if it is not frozen
            _succeeds("umount", "--lazy", str(mount_point))


class Disk:
    """One node's disk, whose files are in `folder`. Its methods raise ToolError."""

    def __init__(self, folder: Path) -> None:
        self.is_image = not why_not()
        self.mount_point = folder / "mount"
        self.data = self.mount_point / "data"
        """The node's data folder."""
        self._image = folder / "disk.img"
        self._captured_image = folder / "captured.img"
        self._moved_data = folder / "moved"
        self._ballast = self.mount_point / "ballast"

    async def create(self) -> None:
        """Create the disk, with an empty data folder."""
        self.mount_point.mkdir(parents=True)
        if self.is_image:
            await run_tool("truncate", f"--size={SIZE_MB}M", str(self._image))
            await run_tool(*_MKFS, str(self._image))
            await self._mount()
        self.data.mkdir(0o700)

    async def capture(self) -> None:
        """Copy the image, which holds only what a power cut would leave. Pause the node first."""

        async def copy_without_write() -> bool:
            before = self._write_counters()
            await run_tool("cp", "--sparse=always", str(self._image), str(self._captured_image))
            return self._write_counters() == before

        await eventually(copy_without_write, "a disk is copied without a write in between")

    async def roll_back(self) -> None:
        """Replace the disk by what `capture` copied. Kill the node first."""

        async def unmount() -> bool:
            try:
                await run_tool("umount", str(self.mount_point))
            except ToolError:  # the killed node's files are still open
                return False
            return True

        await eventually(unmount, f"{self.mount_point} can be unmounted")
        self._captured_image.replace(self._image)
        await self._mount()

    async def freeze(self, stalls: Sequence[Stall]) -> None:
        """Apply the stalls one after another. The disk ends thawed, also after a cancellation."""
        command = ["sh", "-c", _FREEZE_SCRIPT, str(self.mount_point)]
        for stall in stalls:
            command += [f"{stall.frozen_s:.3f}", f"{stall.thawed_s:.3f}"]
        process = await asyncio.create_subprocess_exec(
            *command,
            stdin=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.DEVNULL,
            start_new_session=True,
        )
        try:
            if await process.wait():
                raise ToolError(f"fsfreeze -f {self.mount_point} failed")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)
            await process.wait()

    def fill(self) -> None:
        """Use up all free space."""
        if not self.is_image:
            raise ToolError(f"{self.mount_point} is on this machine's own disk, and is not filled")
        with self._ballast.open("wb") as ballast:
            for step_bytes in _FILL_STEPS_BYTES:
                with contextlib.suppress(OSError):  # less than one step is free
                    while True:
                        end = ballast.seek(0, os.SEEK_END)
                        os.posix_fallocate(ballast.fileno(), end, step_bytes)

    def make_room(self) -> None:
        """Undo `fill`."""
        self._ballast.unlink(missing_ok=True)

    def move_data_away(self) -> None:
        """Copy the data folder and delete it, as `mv` does between disks. Pause the node first."""
        try:
            shutil.copytree(self.data, self._moved_data, symlinks=True)
            shutil.rmtree(self.data)
        except OSError as error:
            raise ToolError(f"{self.data} cannot be moved: {error}") from error

    async def put_data_back(self) -> None:
        """Undo `move_data_away`, in place of anything that is there now."""
        if not self._moved_data.exists():
            return
        await run_tool("rm", "-rf", str(self.data))
        await run_tool("mv", str(self._moved_data), str(self.data))
        if self.is_image:  # a later power cut must not lose the copy
            await run_tool("sync", "--file-system", str(self.data))

    async def _mount(self) -> None:
        paths = (str(self._image), str(self.mount_point))
        await run_tool("mount", "-t", "ext4", "-o", _MOUNT_OPTIONS, *paths)

    def _write_counters(self) -> tuple[str, str]:
        """Return the device's completed writes, and its requests in flight."""
        device = _mounted_devices()[self.mount_point]
        fields = Path("/sys/block", device.name, "stat").read_text().split()
        return fields[_COMPLETED_WRITES_FIELD], fields[_IN_FLIGHT_FIELD]


def _mounted_devices() -> dict[Path, Path]:
    """Return the device at each mount point, in the order of mounting."""
    devices: dict[Path, Path] = {}
    for line in Path("/proc/self/mounts").read_text().splitlines():
        device, mount_point, *_ = line.split()
        devices[Path(mount_point.replace(r"\040", " "))] = Path(device)
    return devices


def _succeeds(*command: str) -> bool:
    result = subprocess.run(command, capture_output=True, check=False)  # noqa: S603  no shell
    return result.returncode == 0
