"""Generated member lists give the people, addresses, weights and exit statuses of each release.

A release imports a list and its successor. Today's program then imports both, and the second alone
as after an upgrade. A difference is a fault, unless it is one of `CORRECTIONS`.
"""

import json
import sys
from collections.abc import Callable, Collection, Sequence
from contextlib import ExitStack
from itertools import count
from pathlib import Path
from subprocess import PIPE, Popen
from typing import NamedTuple

import pytest

from quorate_client import Client
from quorate_office.roll.apply import RollUpdater
from release.member_lists import CHANGES, LAYOUTS, Case
from release.user import RELEASES, User
from support.nodes.cluster import LocalCluster
from support.processes.former_program import REPOSITORY, FormerProgram, why_not

MISSING = next(filter(None, map(why_not, RELEASES)), "")
pytestmark = [
    pytest.mark.long,
    pytest.mark.cluster,
    pytest.mark.skipif(bool(MISSING), reason=MISSING),
]

V0_2, V0_3, V0_4 = RELEASES[:3]
TODAY, REFUSED, LOCAL_ERROR = "today", "refused", 6


class Person(NamedTuple):
    """`was` is the name under which the first import gave them their code, or ""."""

    was: str
    name: str
    email: str
    weight: int


class Outcome(NamedTuple):
    status: int
    people: frozenset[Person]


LISTS = ("CHANGELOG.md", "docs/reference/versions.md")


class Correction(NamedTuple):
    """A difference from some releases. `listed` is its wording in one of the `LISTS`.

    Today's outcome is that of the release `like`, or else a refusal that changes nothing.
    """

    listed: str
    releases: Collection[str]
    applies: Callable[[Case], bool]
    like: str = REFUSED

    def covers(self, case, commit):
        return commit in self.releases and self.applies(case)


def _has(case, *fields):
    return all(map(LAYOUTS[case.layout].has, fields))


def _half_matches(case):
    is_number = _has(case, "number")
    return case.is_voting and {
        "a spelling": not is_number,
        "a surname": not _has(case, "number", "email"),
        "a reused number": is_number,
        "another number": is_number and not _has(case, "email"),
    }.get(case.change, False)


def _replaces_a_name(case):
    return case.is_voting and {
        "a first name": not _has(case, "number", "email"),
        "a surname and address": True,
        "a leaver and a newcomer": not _has(case, "number"),
        "a reused number": True,
    }.get(case.change, False)


_UNREAD_NUMBERS = ("French", "Dutch", "owners")
"""The layouts whose column of numbers has a heading that no release reads."""


def _is_doubt(case):
    has_number = _has(case, "number") and case.layout not in _UNREAD_NUMBERS
    has_account = _has(case, "account")
    has_one_detail = has_number != _has(case, "email")
    return {
        "a spelling": not has_number,
        "a surname": has_one_detail or has_account,
        "a first name": has_one_detail or has_account,
        "a surname and address": has_number or has_account,
        "a reused number": has_number,
        "another number": has_number and has_one_detail,
    }.get(case.change, False)


_RENAMES = ("a spelling", "a surname", "a first name", "a surname and address", "a reused number")
CORRECTIONS = (
    Correction("may be other people's", RELEASES, lambda case: case.layout == "supervisors"),
    Correction("[half matches]", RELEASES, _half_matches),
    Correction("any new name in a whole list that lacks another", RELEASES, _replaces_a_name),
    Correction("agrees with a member only in part", RELEASES, _is_doubt),
    Correction(
        "A changed name keeps its code only with the same number",
        [V0_2, V0_3],
        lambda case: case.change in _RENAMES and (_has(case, "number") or _has(case, "email")),
        like=V0_4,
    ),
    Correction(
        "Takes a known name under another number for that member",
        [V0_3],
        lambda case: case.change == "another number" and _has(case, "number"),
        like=V0_4,
    ),
    Correction("`Parts` as weights", [V0_2, V0_3], lambda case: case.layout == "parts", like=V0_4),
    Correction(
        "Reads addresses under headings such as `Work email`",
        [V0_3],
        lambda case: case.layout == "work addresses",
        like=V0_4,
    ),
)
AFTER_AN_UPGRADE = (
    Correction(
        "0.2 stored none",
        [V0_2],
        lambda case: case.is_voting and case.change == "a leaver and a newcomer",
    ),
    Correction(
        "agrees with a member only in part", [V0_2], lambda case: case.change == "a spelling"
    ),
    Correction("[half matches]", [V0_2], lambda case: case.is_voting and case.change in _RENAMES),
    Correction(
        "a latecomer's `5%` can mean 5 or 0.05",
        [V0_4],
        lambda case: (case.layout, case.change) == ("some percentages", "a latecomer alone"),
    ),
)
"""Second lists that may be refused, because the release kept too little of the first."""

_IDENTIFYING = ("names", "numbers", "addresses", "everything", "user names")
CASES = [
    *(Case(layout, change, is_voting=False) for layout in _IDENTIFYING for change in CHANGES),
    *(Case(layout, change, is_voting=True) for layout in _IDENTIFYING for change in CHANGES),
    *(
        Case(layout, change, is_voting=False)
        for layout in LAYOUTS
        for change in ("other votes", "a latecomer alone", "a spelling")
        if layout not in _IDENTIFYING
    ),
]
IN_GATE = {
    *(Case(layout, "other votes", is_voting=False) for layout in LAYOUTS.keys() - _IDENTIFYING),
    *(Case("numbers", change, is_voting=True) for change in (*_RENAMES, "a leaver and a newcomer")),
    *(Case(layout, "a spelling", is_voting=False) for layout in ("everything", "user names")),
    *(Case("names", it, is_voting=True) for it in ("a first name", "a leaver and a newcomer")),
}


class Program:
    """One process for all commands of a release, since starting it costs more than an import."""

    _SERVE = """if True:
        import json, os, sys
        from quorate_cli.main import main
        commands, answers = os.fdopen(os.dup(0)), os.fdopen(os.dup(1), "w")
        os.dup2(2, 1)
        for line in commands:
            folder, *words = json.loads(line)
            os.chdir(folder)
            print(main(words), file=answers, flush=True)
    """

    def __init__(self, stack: ExitStack, log: Path, python: Sequence[str]) -> None:
        pipes = {"stdin": PIPE, "stdout": PIPE, "stderr": stack.enter_context(log.open("w"))}
        command = [*python, "-c", self._SERVE]
        self._process = stack.enter_context(Popen(command, cwd=log.parent, text=True, **pipes))

    def run(self, folder: Path, *words: str) -> int:
        print(json.dumps([str(folder), *words]), file=self._process.stdin, flush=True)
        return int(self._process.stdout.readline())


class Replay:
    """One cluster, whose roll is emptied for each pair of imports."""

    def __init__(self, stack: ExitStack, root: Path) -> None:
        self._cluster = stack.enter_context(LocalCluster(root / "cluster", nodes=1)).folder
        self._client = stack.enter_context(Client(self._cluster))
        self._root, self._runs, self._done = root, count(), {}
        pythons = {commit: FormerProgram(root / commit, commit).python for commit in RELEASES}
        self._programs = {
            name: Program(stack, root / f"{name}.log", python)
            for name, python in (pythons | {TODAY: [sys.executable]}).items()
        }
        ballot = ("--group=voting", "--choice=Rose", "--choice=Will", "--for=1d", "--yes")
        assert self._programs[TODAY].run(root, "election", "create", "chair", *ballot) == 0

    def outcomes(self, case, *programs):
        if (case, programs) not in self._done:
            self._done[case, programs] = list(self._run(case, programs))
        return self._done[case, programs]

    def _run(self, case, programs):
        RollUpdater(self._client, None).remove(self._client.list_voters())
        (folder := self._root / f"run-{next(self._runs)}").mkdir()
        group, first = "voting" if case.is_voting else "members", None
        for program, (content, flags) in zip(programs, case.imports(), strict=True):
            (folder / "list.csv").write_bytes(content)
            files = (
                "list.csv",
                "--codes=codes.csv",
                f"--cluster={self._cluster}",
                f"--group={group}",
            )
            # With the upgrade steps, today's program reads a list as the releases did.
            # Without --migrate-store, it would watch each older folder for a desk, for 1.5 s.
            steps = ()
            if program == TODAY:
                steps = ("--keep-codes", "--migrate-store", *LAYOUTS[case.layout].answers)
            status = self._programs[program].run(folder, "roll", "import", *files, *flags, *steps)
            listed = User(folder).table("codes.csv") if (folder / "codes.csv").exists() else []
            rows = {row["name"]: row for row in listed}
            names = {row["code"]: row.get("display_name") or row["name"] for row in listed}
            first = names if first is None else first
            people = (
                Person(first.get(row["code"], ""), names[row["code"]], row.get("email", ""), weight)
                for row, weight in ((rows[v.name], v.weight) for v in self._client.list_voters())
            )
            yield Outcome(status, frozenset(people))


@pytest.fixture(scope="module")
def replay(tmp_path_factory):
    with ExitStack() as stack:
        yield Replay(stack, tmp_path_factory.mktemp("replay"))


def pairs():
    """Yield each case with each release that has its flags. The gate has the newest release."""
    for case in CASES:
        has_unit = any("--weight-unit" in flag for flag in LAYOUTS[case.layout].flags)
        for commit in RELEASES[RELEASES.index(V0_4) * has_unit :]:
            is_in_gate = case in IN_GATE and commit == RELEASES[-1]
            marks = () if is_in_gate else pytest.mark.extended
            yield pytest.param(case, commit, marks=marks, id=f"{case}-{commit}")


def without_addresses(outcomes):
    return [(status, {each._replace(email="") for each in people}) for status, people in outcomes]


def is_refused(outcomes):
    first, second = outcomes
    before = first.people if first.status == 0 else frozenset()
    return second == Outcome(LOCAL_ERROR, before)


@pytest.mark.parametrize(("case", "commit"), list(pairs()))
def test_two_imports_end_as_they_did(replay, case, commit):
    was, now = replay.outcomes(case, commit, commit), replay.outcomes(case, TODAY, TODAY)
    like = next((each.like for each in CORRECTIONS if each.covers(case, commit)), commit)
    if like == REFUSED:
        assert is_refused(now)
    elif like == V0_2:  # it kept no addresses
        assert without_addresses(now) == without_addresses(was)
    else:
        assert now == replay.outcomes(case, like, like)
    assert now[0].people or like == REFUSED

    upgraded = replay.outcomes(case, commit, TODAY)
    if is_refused(upgraded):
        assert is_refused(now) or any(each.covers(case, commit) for each in AFTER_AN_UPGRADE)
        return
    # To recognise somebody by, 0.2 kept no numbers, and 0.3 no accounts.
    kept_too_little = commit == V0_2 or (commit == V0_3 and case.layout == "user names")
    assert like != REFUSED or kept_too_little
    allowed = [now, was]
    if like == V0_4:
        allowed.append(replay.outcomes(case, commit, like))
    assert without_addresses(upgraded)[1] in [without_addresses(each)[1] for each in allowed]


@pytest.mark.parametrize("correction", CORRECTIONS + AFTER_AN_UPGRADE, ids=lambda each: each.listed)
def test_each_correction_is_listed_for_users(correction):
    assert any(correction.listed in (REPOSITORY / page).read_text("utf-8") for page in LISTS)
    assert any(map(correction.applies, CASES))
