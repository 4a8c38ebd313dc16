"""Getting a version of Quorate as a wheel, and running it in an environment of its own.

This file imports only the standard library. After a server's Python has changed, the package's
`quorate` runs it as a script, since none of the installed libraries load any more.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Sequence
from importlib.metadata import Distribution
from importlib.util import find_spec
from pathlib import Path

HANDED_OVER = "QUORATE_UPGRADE_HANDED_OVER"
"""Set for the new version, which must not fetch its source again."""
_LIBRARIES = Path(__file__).parents[2]
_CHECKOUT = _LIBRARIES.parent
_IN_WHEEL = "quorate_operations/shipped"
_GIT_URL = re.compile(r"(?:git\+)?((?:\w+://[^/]*/|[\w.-]+@[\w.-]+:)[^@]+)(?:@(\w[\w./-]*))?")
_APT = """
export DEBIAN_FRONTEND=noninteractive
dpkg --configure -a; apt-get -q update
apt-get -qy -o DPkg::Lock::Timeout=300 install --no-install-recommends "$@"
"""


class BootstrapError(OSError):
    """A source or a tool cannot be had. The message says why."""


def is_checkout() -> bool:
    """Return whether this program runs from a checkout."""
    return (_CHECKOUT / "scripts/make-deb").exists()


def shipped() -> Path:
    """Return the folder with this version's manual, playbooks, locks and `scripts/make-deb`."""
    return _CHECKOUT if is_checkout() else _LIBRARIES / _IN_WHEEL


def cache() -> Path:
    """Return the private folder for tools, packages and the log."""
    folder = Path.home() / ".cache/quorate-server"
    folder.mkdir(0o700, parents=True, exist_ok=True)
    return folder


def tool(name: str, *, debian: str = "", pypi: str = "") -> str:
    """Return a program's path. If it is missing, install it from Debian, or else from PyPI."""
    own = cache() / "tools-{}.{}".format(*sys.version_info)
    path = f"{os.environ.get('PATH', os.defpath)}:{sys.prefix}/bin:{own}/bin"
    if debian and (os.geteuid() == 0 or not pypi) and not shutil.which(name, path=path):
        _from_debian(debian)
    if pypi and not shutil.which(name, path=path):
        if not find_spec("ensurepip"):
            _from_debian("python3-venv")
        _run(f"installing {name}", sys.executable, "-m", "venv", own)
        _run(f"installing {name}", own / "bin/python", "-m", "pip", "install", pypi)
    if found := shutil.which(name, path=path):
        return found
    raise BootstrapError(f"this computer lacks {name}; install the package {debian}")


def _from_debian(package: str) -> None:
    if shutil.which("apt-get"):
        sudo = ["sudo", "-p", f"Password for sudo, to install {package}: "] if os.geteuid() else []
        _run(f"installing {package}", *sudo, "sh", "-c", _APT, "sh", package)


def wheel_of(source: str | None, scratch: Path) -> Path:
    """Return the wheel of a checkout, a wheel or `URL[@REF]` of git. None means this program."""
    if source is None and not is_checkout():
        return _pack_installed(scratch)
    path = Path(source or _CHECKOUT).absolute()
    if source and not path.exists() and (url := _GIT_URL.fullmatch(source)):
        git = tool("git", debian="git")
        path = scratch / "source"
        _run("fetching the source", git, "clone", "--quiet", "--", url[1], path)
        _run("fetching the source", git, "-C", path, "checkout", "--quiet", url[2] or "HEAD", "--")
    if path.match("quorate-*.whl") and zipfile.is_zipfile(path):
        return path
    if not (lock := path / "requirements-build.lock").exists():
        raise BootstrapError("the source must be Quorate's checkout, its wheel, or its git URL")
    build = ("build", "--wheel", "--python", sys.executable, "--directory", path)
    _uv("building Quorate", *build, "--build-constraints", lock.name, "--out-dir", scratch)
    return next(scratch.glob("*.whl"))


def _pack_installed(scratch: Path) -> Path:
    [own] = Distribution.discover(name="quorate", path=[str(_LIBRARIES)])
    wheel = scratch / f"quorate-{own.version}-py3-none-any.whl"
    with zipfile.ZipFile(wheel, "w", strict_timestamps=False) as archive:
        for file in own.files or ():
            if file.parts[0].startswith("quorate_") and file.suffix != ".pyc":
                archive.write(_LIBRARIES / file, file)
        metadata = f"quorate-{own.version}.dist-info"
        for name in ("METADATA", "WHEEL", "entry_points.txt"):
            archive.write(_LIBRARIES / metadata / name, f"{metadata}/{name}")
        names = [*archive.namelist(), f"{metadata}/RECORD"]
        archive.writestr(names[-1], "".join(f"{name},,\n" for name in names))
    return wheel


def hand_over(source: str | None, options: Sequence[str]) -> int:
    """Let the version in `source` run its own `quorate server upgrade`. Return its exit status."""
    with tempfile.TemporaryDirectory(dir=cache()) as folder:
        wheel = wheel_of(source, Path(folder))
        venv = Path(folder, "venv")
        with zipfile.ZipFile(wheel) as archive:
            if f"{_IN_WHEEL}/requirements.lock" not in archive.namelist():
                raise BootstrapError(f"{wheel.name} is too old: name version 0.5 or newer")
            lock = archive.extract(f"{_IN_WHEEL}/requirements.lock", folder)
        _uv("installing the new version", "venv", "--python", sys.executable, venv)
        for what in (("--require-hashes", "--requirement", lock), ("--no-deps", wheel)):
            _uv("installing the new version", "pip", "install", "--python", venv, *what)
        path = f"{os.environ.get('PATH', os.defpath)}:{sys.prefix}/bin"
        return subprocess.call(  # noqa: S603 - no shell
            [venv / "bin/quorate", "server", "upgrade", *options],
            env=os.environ | {HANDED_OVER: "1", "PATH": path, "PYTHONPATH": ""},
        )


def _uv(what: str, *words: str | Path) -> None:
    _run(what, tool("uv", pypi="uv"), "--quiet", *words)


def _run(what: str, *command: str | Path) -> None:
    ended = subprocess.run(  # noqa: S603 - no shell
        command,
        env={"UV_NATIVE_TLS": "1", "UV_SYSTEM_CERTS": "1", **os.environ},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
    )
    if ended.returncode:
        cause = " ".join((ended.stderr or ended.stdout).split())[-600:]
        raise BootstrapError(f"{what} failed: {cause}")


if __name__ == "__main__":
    given = sys.argv[1:]
    try:
        sys.exit(hand_over(given.pop(0) if given and not given[0].startswith("-") else None, given))
    except OSError as error:
        sys.stderr.write(f"error: {error}\n")
        sys.exit(6)
