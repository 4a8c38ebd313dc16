"""Unpacks a kept archive, and compares today's reports with those that the release printed."""

import json
import tarfile
from pathlib import Path

from release.user import User

MISSING = "<missing>"
MAY_DIFFER = (
    ".cluster_time",
    "election result budget --format json.committed",  # bf226af wrongly said false
)
CORRECTED = {"election show dredging.paper.marks": 2}  # 0.7 said 0 for every set


def unpack(archive: Path, folder: Path) -> User:
    with tarfile.open(archive) as files:
        files.extraction_filter = lambda member, _: member  # ours, and its modes matter
        files.extractall(folder)  # noqa: S202
    return User(folder)


def expected(user):
    return json.loads((user.folder / "expected.json").read_text())


def losses(was, now, path=""):
    """Yield what is missing or different in a JSON value. Objects may have gained fields."""
    if isinstance(was, dict) and isinstance(now, dict):
        for name, value in was.items():
            yield from losses(value, now.get(name, MISSING), f"{path}.{name}")
    elif isinstance(was, list) and isinstance(now, list) and len(was) == len(now):
        for index, pair in enumerate(zip(was, now, strict=True)):
            yield from losses(*pair, f"{path}[{index}]")
    elif CORRECTED.get(path, was) != now and not (path.endswith(MAY_DIFFER) and now != MISSING):
        yield f"{path}: was {was}, is {now}"


def counts(user, election):
    result = user.ask("election", "result", election, "--wait", "--format", "json")["result"]
    return [question["counts"] for question in result["questions"]]


def check_reports(user, *only):
    for command, was in expected(user)["reports"].items():
        if not only or command.startswith(only):
            wait = ["--wait"] if " result " in command else []  # a node that starts counts again
            lost = list(losses(was, user.ask(*command.split(), *wait), command))
            assert not lost, lost


def check_roll(user):
    user.run("roll", "export", "roll-today.csv")
    exports = [(user.folder / name).read_text() for name in ("roll-export.csv", "roll-today.csv")]
    assert exports[0] == exports[1]
