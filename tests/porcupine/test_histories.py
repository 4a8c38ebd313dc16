"""Porcupine, an outside checker, accepts real chaos runs and rejects nodes with stale reads."""

import json
import re
import shutil
import subprocess
from dataclasses import asdict
from pathlib import Path

import pytest

from chaos.test_chaos import ALL_IS_WELL, PROMISE_BROKEN, chaos, report_of
from quorate_operations.chaos.run.records import Op

CRATE = Path(__file__).parent
TARGET = CRATE.parents[1] / ".cache/porcupine"
ACCEPTED, REJECTED, NO_VERDICT = 0, 1, 2

pytestmark = [
    pytest.mark.extended,
    pytest.mark.timeout(900),
    pytest.mark.skipif(not shutil.which("cargo"), reason="needs Rust 1.100, from rustup"),
]


def cargo(*arguments):
    ran = subprocess.run(
        ["cargo", *arguments], cwd=CRATE, capture_output=True, text=True, check=False
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr


@pytest.fixture(scope="module")
def judge():
    cargo("build", "--release", "--locked", f"--target-dir={TARGET}")

    def run(folder):
        command = [TARGET / "release/judge-history", folder / "history.jsonl"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    return run


def test_the_judge_passes_rustfmt_and_clippy():
    cargo("fmt", "--check")
    cargo("clippy", "--locked", f"--target-dir={TARGET}", "--", "--deny=warnings")


@pytest.mark.cluster
@pytest.mark.parametrize(
    "flags",
    [
        ("--seconds=60", "--seed=1"),
        ("--seconds=30", "--seed=2", "--nodes=5", "--light"),
        ("--seconds=20", "--seed=3", "--kinds=partition-leader,pause-follower,kill-all"),
    ],
)
def test_porcupine_accepts_a_real_run(judge, tmp_path, flags):
    status, output = chaos(tmp_path, *flags)
    assert status == ALL_IS_WELL, output
    verdict = judge(tmp_path)
    assert verdict.returncode == ACCEPTED, verdict
    [judged] = re.findall(r"histories: (\d+) linearizable, 0 not, 0 undecided", verdict.stdout)
    assert int(judged) > report_of(tmp_path)["ballots"]["acknowledged"] / 2 > 0


@pytest.mark.cluster
def test_porcupine_rejects_nodes_with_stale_reads(judge, tmp_path):
    """A seed does not fix the timing, so a run without a stale read is followed by another."""
    flags = ("--seconds=6", "--kinds=partition-leader,pause-follower", "--break=stale-reads")
    for seed in map(str, range(1, 6)):
        status, output = chaos(tmp_path / seed, *flags, "--light", "--seed", seed)
        verdict = judge(tmp_path / seed)
        if verdict.returncode != ACCEPTED:
            assert verdict.returncode == REJECTED, verdict
            assert "not linearizable: " in verdict.stdout
            assert status == PROMISE_BROKEN, output
            return
    pytest.fail("Porcupine accepted five runs of nodes with stale reads")


def call(kind, outcome, request_id="", *, end_us=0, lasts_s=0.5):
    return {"kind": kind, "outcome": outcome, "request_id": request_id, "end_us": end_us}, lasts_s


def write_history(folder, calls):
    """Write an election's creation, and then the calls. Each starts a second after the last."""
    creation = call("create", "CREATED", "first", end_us=100)
    with (folder / "history.jsonl").open("w") as history:
        for second, (fields, lasts_s) in enumerate([creation, *calls]):
            times = {"start_s": second, "end_s": second + lasts_s}
            op = Op(process="caller", election="board", voter="ada", **times, **fields)
            print(json.dumps(asdict(op)), file=history)


COUNTED = call("cast", "COUNTED", "a")
UNANSWERED = call("cast", "UNKNOWN", "a")
FOUND = call("check", "COUNTED", "a")
NOT_FOUND_YET = call("check", "NOT_COUNTED_YET", "a")
CLOSED = call("results", "AVAILABLE")
EXTENDED = call("extend", "EXTENDED", "later", end_us=200)

LEGAL = {
    "a repeat after the close": [COUNTED, CLOSED, COUNTED, FOUND],
    "a read during the cast": [call("cast", "COUNTED", "a", lasts_s=5), NOT_FOUND_YET, FOUND],
    "an unanswered cast that arrives late": [UNANSWERED, NOT_FOUND_YET, FOUND],
    "an unanswered cast that never arrives": [UNANSWERED, call("check", "NOT_COUNTED", "a")],
    "a second ballot that is refused": [COUNTED, call("cast", "ALREADY_CAST", "b")],
    "an extension": [EXTENDED, call("election", "OPEN", end_us=200), CLOSED, EXTENDED],
}
ILLEGAL = {
    "a stale read": [COUNTED, NOT_FOUND_YET],
    "a lost ballot": [COUNTED, call("check", "NOT_COUNTED", "a")],
    "an unanswered ballot that vanishes": [UNANSWERED, FOUND, NOT_FOUND_YET],
    "two ballots of one voter": [COUNTED, call("cast", "COUNTED", "b")],
    "a ballot from nowhere": [call("cast", "NOT_DONE", "a"), FOUND],
    "a refusal without a first ballot": [call("cast", "ALREADY_CAST", "b")],
    "a repeat that is refused": [COUNTED, call("cast", "ELECTION_CLOSED", "a")],
    "a ballot after the close": [CLOSED, COUNTED],
    "a reopened election": [CLOSED, call("results", "ELECTION_OPEN")],
    "a forgotten election": [call("election", "NOT_FOUND")],
    "a forgotten extension": [EXTENDED, call("election", "OPEN", end_us=100)],
    "two creators": [call("create", "CREATED", "second", end_us=100)],
}


@pytest.mark.parametrize("name", [*LEGAL, *ILLEGAL])
def test_the_model_tells_legal_histories_from_illegal_ones(judge, tmp_path, name):
    write_history(tmp_path, (LEGAL | ILLEGAL)[name])
    verdict = judge(tmp_path)
    assert verdict.returncode == (ACCEPTED if name in LEGAL else REJECTED), verdict


def test_an_answer_outside_the_model_gets_no_verdict(judge, tmp_path):
    write_history(tmp_path, [call("cast", "ON_PAPER", "a")])
    verdict = judge(tmp_path)
    assert verdict.returncode == NO_VERDICT
    assert '"cast" answered "ON_PAPER"' in verdict.stderr


@pytest.mark.parametrize(("content", "error"), [("", "no calls"), ("{}\n", "line 1")])
def test_a_file_that_is_no_history_gets_no_verdict(judge, tmp_path, content, error):
    (tmp_path / "history.jsonl").write_text(content)
    verdict = judge(tmp_path)
    assert verdict.returncode == NO_VERDICT
    assert error in verdict.stderr
