"""Every kind of vote goes through every verb. `crossing/table.py` has the cells."""

import re
from collections import Counter
from contextlib import closing
from pathlib import Path

import pytest
import typer

from lifecycle.crossing import entry_points, figures
from lifecycle.crossing.at_desk import AtDesk
from lifecycle.crossing.at_terminal import AtTerminal
from lifecycle.crossing.cells import play_cells
from lifecycle.crossing.kinds import KINDS
from lifecycle.crossing.table import REFUSALS, TABLE, WORKS
from lifecycle.crossing.verbs import VERBS
from lifecycle.crossing.votes import CROWD, MEMBERS
from lifecycle.crossing.year import Year
from lifecycle.world import World
from quorate_cli.app import build
from quorate_office.votes.vote import VoteKind
from quorate_web.desk.app import ROUTES

MANUAL = Path(__file__).parents[2] / "docs"
_ONLY_EXTENDED = {
    "advance",
    "secret-advance",
    "unopposed",
    "unopposed-secret",
    "unopposed-set",
    "conflict",
    "meeting",
    "ordinary-set",
    "run-off",
    "secret-run-off",
    "district-run-off",
}
"""Each of these differs in one respect from a kind that the gate has."""


@pytest.fixture
def world():
    with closing(World()) as started:
        started.start(lambda _: None)
        yield started
        started.crashes.check()


def _at_its_level(kind):
    marks = [pytest.mark.extended] if kind in _ONLY_EXTENDED else []
    return pytest.param(kind, marks=marks)


@pytest.mark.long
@pytest.mark.parametrize("kind", [_at_its_level(kind) for kind in TABLE])
def test_kind_takes_every_verb_at_the_desk(world, kind):
    faults = play_cells(Year(world, AtDesk), kind)
    assert not faults, "\n\n".join(faults)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("kind", TABLE)
def test_kind_takes_every_verb_by_commands(world, kind):
    faults = play_cells(Year(world, AtTerminal), kind)
    assert not faults, "\n\n".join(faults)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("kind", TABLE)
def test_kind_exports_its_ballots_in_a_larger_club(world, kind):
    year = Year(world, AtTerminal, MEMBERS + CROWD)
    vote = KINDS[kind](year)
    year.hold(vote)
    for part in vote.parts_of(CROWD[0]):
        figures.check_blt(year.officer.export_ballots(part, "blt"), part)
        figures.check_abif(year.officer.export_ballots(part, "abif"), part)


def test_table_has_a_cell_for_each_kind_and_verb():
    assert list(TABLE) == list(KINDS)
    for cells in TABLE.values():
        assert list(cells) == list(VERBS)
    assert list(entry_points.BY_VERB) == list(VERBS)


def test_each_kind_that_the_office_knows_is_in_the_table():
    assert entry_points.BY_VOTE_KIND.keys() == {kind.name for kind in VoteKind}
    for kinds in entry_points.BY_VOTE_KIND.values():
        assert kinds.split()
        assert set(kinds.split()) <= TABLE.keys()


def test_each_cell_works_or_names_a_refusal():
    cells = set()
    for cells_by_verb in TABLE.values():
        cells.update(cells_by_verb.values())
    assert cells == {WORKS, *REFUSALS}


@pytest.mark.parametrize("refusal", REFUSALS.values(), ids=REFUSALS)
def test_manual_states_each_refusal(refusal):
    page = (MANUAL / refusal.page).read_text()
    assert refusal.words in " ".join(page.split())


def _is_about_a_vote(path):
    first_segment = re.match(r"/[\w-]*", path)[0]
    return first_segment not in entry_points.OTHER_SUBJECTS.split()


def _commands():
    root = build()
    context = typer.Context(root)
    names = set()
    for group_name in entry_points.COMMAND_GROUPS:
        group = root.get_command(context, group_name)
        names.update(f"{group_name}:{command}" for command in group.list_commands(context))
    return names


def _formats():
    """Return the formats of a result. The page that lists them is generated from the command."""
    page = (MANUAL / "reference/cli/election.md").read_text()
    choices = re.search(r"`--format FORMAT`.* One of (.*)", page)[1]
    return {f"--format={choice}" for choice in re.findall(r"\w+", choices)}


def test_each_route_and_command_for_a_vote_has_one_verb_or_a_reason():
    listed = Counter()
    for names in (*entry_points.BY_VERB.values(), *entry_points.WITHOUT_VERB.values()):
        listed.update(names.split())
    routes = {route.path for route in ROUTES}
    commands = _commands() | _formats()
    about_a_vote = set(filter(_is_about_a_vote, routes)) | commands
    unlisted = about_a_vote - listed.keys()
    assert not unlisted, "add these to crossing/entry_points.py"
    assert not listed.keys() - routes - commands, "the product no longer has these"
    assert [name for name, times in listed.items() if times > 1] == []
