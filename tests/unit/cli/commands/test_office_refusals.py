"""Options of `quorate organisation` and `quorate paper` that would leak a secret or miscount."""

from pathlib import Path

import pytest
import typer

from quorate_cli.commands.organisation import _new_heartbeat
from quorate_cli.commands.paper import _read_totals
from support.samples.paper_polls import asking, poll_of


def test_heartbeat_url_in_place_of_its_file_is_refused_and_not_repeated():
    with pytest.raises(typer.BadParameter, match="the URL is a secret") as refusal:
        _new_heartbeat(Path("https://monitor.example.invalid/private-part"), is_removed=False)
    assert "private-part" not in str(refusal.value)


@pytest.mark.parametrize(
    ("totals", "problem"),
    [
        (["Ann=1", "ann=2"], "it is given twice"),
        (["Eve=1"], "with a name on the ballot"),
        (["Ann="], "write CHOICE=N"),
    ],
)
def test_total_that_would_be_lost_is_refused(totals, problem):
    with pytest.raises(typer.BadParameter, match=problem):
        _read_totals(poll_of([asking("board")], 3), totals)
