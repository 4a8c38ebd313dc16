"""Casts that wait long beside a healthy majority: which are reported, and with what."""

import io
from dataclasses import replace

import pytest
from rich.console import Console

from chaos.hand_made import GOOD, call, fault, run
from quorate_cli.output.chaos_report import print_report
from quorate_operations.chaos.run.records import Attempt, Fault, Op, Run
from quorate_operations.chaos.run.report.document import build_document
from quorate_operations.chaos.run.report.page import render_page
from quorate_operations.chaos.run.report.slow_casts import find_slow_casts

OUTAGE = fault(20, 30, "kill-all", majority=False)
ATTEMPTS = (
    Attempt(node="n2", start_s=40, end_s=43.25, result="it stopped responding"),
    Attempt(node="n3", start_s=43.25, end_s=47.5, result="answered"),
)
SLOW_STREAM = replace(call(40, 47.5, request_id="ab"), by_stream=True, attempts=ATTEMPTS)


def printed(shown: Run, *, brief: bool) -> str:
    screen = io.StringIO()
    print_report(shown, GOOD, Console(file=screen, width=80), brief=brief)
    return screen.getvalue()


@pytest.mark.parametrize(
    ("op", "faults", "is_reported"),
    [
        pytest.param(call(10, 15.1), [], True, id="without a fault"),
        pytest.param(call(10, 15), [], False, id="exactly the limit"),
        pytest.param(call(10, 16), [fault(10, 12)], True, id="the fault leaves a majority"),
        pytest.param(call(10, 30, "UNKNOWN"), [], True, id="never answered"),
        pytest.param(call(10, 16, "ALREADY_CAST"), [], True, id="rejected"),
        pytest.param(call(10, 16, kind="results"), [], False, id="no cast"),
        pytest.param(call(19, 31), [OUTAGE], False, id="during an outage"),
        pytest.param(call(31, 39), [OUTAGE], False, id="the majority is new"),
        pytest.param(call(35, 40.5), [OUTAGE], True, id="the majority has settled"),
        pytest.param(call(25, 41), [replace(OUTAGE, ready_s=38)], False, id="nodes start slowly"),
        pytest.param(call(25, 41), [OUTAGE], True, id="long after its outage"),
        pytest.param(call(14, 31), [OUTAGE], True, id="long before its outage"),
        pytest.param(call(16, 39), [OUTAGE], False, id="briefly before and after"),
        pytest.param(call(35, 41), [OUTAGE, fault(22, 34, majority=False)], False, id="overlap"),
    ],
)
def test_cast_is_slow_only_by_its_wait_beside_a_settled_majority(
    op: Op, faults: list[Fault], *, is_reported: bool
) -> None:
    assert bool(find_slow_casts(run([op], faults))) is is_reported


def test_document_has_each_attempt_and_still_passes() -> None:
    document = build_document(run([SLOW_STREAM], [OUTAGE, fault(39, 44)]), GOOD)
    assert document["passed"]
    overlapping = {
        "kind": "kill-leader",
        "target": "n1",
        "start_s": 39,
        "end_s": 44,
        "majority": True,
    }
    slow_cast = {
        "process": "p",
        "request_id": "ab",
        "by_stream": True,
        "start_s": 40,
        "waited_s": 7.5,
        "outcome": "COUNTED",
        "faults": [overlapping],
        "attempts": [
            {"node": "n2", "start_s": 40, "end_s": 43.25, "result": "it stopped responding"},
            {"node": "n3", "start_s": 43.25, "end_s": 47.5, "result": "answered"},
        ],
    }
    assert document["slow_casts"] == {"count": 1, "longest": [slow_cast]}


def test_terminal_and_page_show_each_attempt() -> None:
    shown = run([SLOW_STREAM], [fault(39, 44)])
    for text in (printed(shown, brief=True), printed(shown, brief=False), render_page(shown, GOOD)):
        assert "1 cast waited longer than 5 s although a healthy majority stood" in text
        for words in ("stream of p", "it stopped responding", "43.25", "3.25", "4.25", "PASSED"):
            assert words in text


def test_of_many_slow_casts_the_longest_are_shown_and_the_others_counted() -> None:
    shown = run([call(10, 16 + number) for number in range(60)])
    page = render_page(shown, GOOD)
    assert "60 casts waited longer than 5 s" in page
    assert "the longest took 65.0 s" in page
    assert "the attempts of 50 more" in page


def test_quick_refusals_of_a_node_share_a_row_and_long_attempts_do_not() -> None:
    attempts = [
        Attempt(node="n1", start_s=40 + second, end_s=40.1 + second, result=f"wait {9 - second} s")
        for second in range(4)
    ]
    attempts += [
        Attempt(node="n1", start_s=start_s, end_s=start_s + 2, result="no answer in time")
        for start_s in (44, 46)
    ]
    shown = run([replace(call(40, 48), attempts=tuple(attempts))])
    lines = [" ".join(line.split()) for line in printed(shown, brief=True).splitlines()]
    assert [line for line in lines if line.startswith("n1")] == [
        "n1, 4 times wait 9 s 40.00 3.10",
        "n1 no answer in time 44.00 2.00",
        "n1 no answer in time 46.00 2.00",
    ]
