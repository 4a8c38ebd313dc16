"""A server's output never makes it wait, and says how many lines were dropped."""

import logging
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate_common import output_queue
from quorate_common.output_queue import MAX_QUEUED_WRITES, drain, queue_output
from support.nodes.cluster import eventually
from support.processes.pipes import full_pipe


def test_lines_for_a_stalled_reader_are_dropped_and_counted(monkeypatch, caplog):
    total = 3 * MAX_QUEUED_WRITES
    reader, writer = full_pipe()
    with os.fdopen(reader) as source, ThreadPoolExecutor() as pool:
        with os.fdopen(writer, "w") as stream:
            monkeypatch.setattr(sys, "stderr", stream)
            with queue_output():
                for number in range(total):
                    sys.stderr.write(f"line {number}\n")
                reading = pool.submit(source.read)
                eventually(lambda: "were dropped" in caplog.text, "the loss is reported")
        numbers = [int(number) for number in re.findall(r"line (\d+)\n", reading.result())]
    dropped = sum(int(count) for count in re.findall(r"(\d+) lines were dropped", caplog.text))
    assert numbers == sorted(numbers)
    assert len(numbers) + dropped == total


def test_output_goes_on_after_a_full_disk(monkeypatch, tmp_path, caplog):
    caplog.set_level(logging.WARNING, output_queue.__name__)
    log = tmp_path / "log"
    with open("/dev/full", "w") as stream, log.open("w") as with_room:  # noqa: PTH123
        monkeypatch.setattr(sys, "stdout", stream)
        with queue_output():
            sys.stdout.write("lost\n")
            drain()
            os.dup2(with_room.fileno(), stream.fileno())
            sys.stdout.write("kept\n")
    assert log.read_text() == "kept\n"
    assert "1 lines were dropped" in caplog.text


@pytest.mark.long
@pytest.mark.parametrize("ending", ["sys.exit(74)", "fail_stop(DiskFailure('full'))"])
def test_a_process_exits_although_it_cannot_say_why(ending):
    program = (
        "import logging, sys\n"
        "from quorate_common.output_queue import queue_output\n"
        "from quorate_replication.errors import DiskFailure\n"
        "from quorate_replication.runtime import fail_stop\n"
        "with queue_output():\n"
        "    logging.error('nobody reads this')\n"
        f"    {ending}\n"
    )
    reader, writer = full_pipe()
    with os.fdopen(reader), os.fdopen(writer, "w") as stream:
        ended = subprocess.run(
            [sys.executable, "-c", program], stderr=stream, timeout=60, check=False
        )
    assert ended.returncode == 74


def test_the_reason_for_an_exit_stays_the_last_line_while_other_threads_log():
    program = (
        "import logging, threading\n"
        "from quorate_common.output_queue import exit_at_once, queue_output\n"
        "def report():\n"
        "    logging.critical('the reason')\n"
        "    other = threading.Thread(target=logging.error, args=['still starting'])\n"
        "    other.start()\n"
        "    other.join()\n"
        "with queue_output():\n"
        "    logging.error('starting')\n"
        "    exit_at_once(6, report)\n"
    )
    ended = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, timeout=60, check=False
    )
    assert ended.returncode == 6
    assert ended.stderr.splitlines() == ["ERROR:root:starting", "CRITICAL:root:the reason"]
