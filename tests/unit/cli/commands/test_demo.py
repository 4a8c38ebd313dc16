"""The demo's text report."""

import io

import pytest

from quorate_cli.output.demo import print_report
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_operations.demo.checker import DemoReport, NodeAnswer, VoterOutcomes


def report(found: tuple[str, ...]) -> DemoReport:
    return DemoReport(
        voters=3,
        seed=7,
        choices=("a", "b", "[red]c"),
        outcomes=VoterOutcomes(acknowledged={"a": 2, "b": 1}, rejected={}, not_cast={}, unknown=0),
        answers={"n1": NodeAnswer({"a": 2}), "n3": NodeAnswer({}, error="gone")},
        problems=found,
        killed="n1",
        longest_wait_s=1.25,
        took_s=9.5,
    )


@pytest.mark.parametrize(("found", "verdict"), [((), "PASS"), (("n3: gone",), "FAIL")])
def test_the_report_shows_the_verdict(found: tuple[str, ...], verdict: str) -> None:
    stream = io.StringIO()
    print_report(report(found), TolerantConsole(stream))
    text = stream.getvalue()
    assert verdict in text
    assert all(problem in text for problem in found)
    assert "[red]c" in text
    assert "1.25 s" in text
