"""`quorate demo --live` and `quorate status --watch`, on real nodes."""

import json
import os
import re
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

from support.nodes.cluster import LocalCluster
from support.processes.terminal import Typist

pytestmark = [pytest.mark.cluster, pytest.mark.long]
QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
LEAVES_THE_SCREEN = "\x1b[?1049l"
COLOUR = re.compile(r"\x1b\[[\d;]*[39]\dm")


@contextmanager
def piped(scratch: Path, *words: str) -> Generator[subprocess.Popen[str]]:
    with subprocess.Popen(
        [*QUORATE, *words],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        bufsize=1,
        env=os.environ | {"TMPDIR": str(scratch)},
    ) as process:
        try:
            yield process
        finally:
            process.terminate()


def until(process: subprocess.Popen[str], kind: str):
    return next(event for event in map(json.loads, process.stdout) if event["event"] == kind)


def test_voting_stops_without_a_majority_and_every_ballot_is_counted(tmp_path: Path) -> None:
    line = f"TERM=xterm NO_COLOR=1 TMPDIR={tmp_path} quorate demo --live --voters 300; stty -a"
    with Typist(line) as user:
        user.until("ballots are accepted")
        user.type("k")
        user.until("leads (term 2)", "leads (term 3)", "leads (term 4)")
        user.type("pp")
        user.until("voting has stopped")
        user.until(" 20 waiting")
        user.type("r")
        user.until(" 0 waiting")
        user.type("123q")
        user.end()
    view, report = user.screen.split(LEAVES_THE_SCREEN)
    assert "turnout of demo" in view
    assert not COLOUR.search(user.screen)
    assert "PASS: every acknowledged ballot is counted once" in report
    assert re.search(r"\sicanon .*\secho ", report, re.DOTALL)
    assert not list(tmp_path.iterdir())


@pytest.mark.extended
def test_without_a_terminal_it_takes_keys_from_a_pipe_and_ctrl_c_compares(tmp_path: Path) -> None:
    with piped(tmp_path, "demo", "--live", "--json", "--voters", "300") as demo:
        until(demo, "serving")
        demo.stdin.write("12\n")
        until(demo, "no_majority")
        demo.send_signal(signal.SIGINT)
        report = until(demo, "report")
        assert demo.wait() == 0
    assert (report["passed"], report["killed"]) == (True, "n1, n2")
    counts = [Counter(node["counts"]) for node in report["nodes"].values()]  # some may have no vote
    assert counts == [Counter(report["told"]["acknowledged"])] * 3
    assert not list(tmp_path.iterdir())


@pytest.mark.extended
def test_watching_goes_on_without_a_majority(tmp_path: Path) -> None:
    with LocalCluster(tmp_path / "cluster") as cluster:
        words = ["status", "--watch", "--cluster", str(cluster.folder)]
        with piped(tmp_path, *words, "--json") as watch:
            first = until(watch, "serving")["leader"]
            cluster.kill(first)
            assert until(watch, "down")["node"] == first
            second = until(watch, "leads")["node"]
            cluster.kill(second)
            assert until(watch, "no_majority")["leader"] is None
            with Typist(f"TERM=xterm quorate {' '.join(words)}") as user:
                user.until("no majority: 1 of 3 nodes answering")
                user.type("q")
                assert user.end() == 0
            cluster.start(first)
            until(watch, "serving")
            watch.send_signal(signal.SIGINT)
            assert watch.wait() == 0
