"""The pipe between a node and its log file."""

import os
from pathlib import Path

import pytest

from quorate_operations.chaos.run.cluster.log_pipe import LogPipe
from quorate_operations.chaos.run.cluster.node_process import NodeProcess
from quorate_operations.chaos.run.waiting import eventually


@pytest.mark.parametrize("stalls_before_the_start", [False, True])
async def test_stalled_pipe_takes_no_byte_until_it_resumes(
    tmp_path: Path, *, stalls_before_the_start: bool
) -> None:
    log = tmp_path / "n1.log"
    pipe = LogPipe(log)
    if stalls_before_the_start:
        pipe.stall()
        output = pipe.open()
    else:
        output = pipe.open()
        pipe.stall()
    assert os.get_blocking(output), "a node would get an error instead of waiting"
    os.set_blocking(output, False)
    with pytest.raises(BlockingIOError):
        os.write(output, b"x")

    async def is_read() -> bool:
        return log.exists()

    pipe.resume()
    await eventually(is_read, "the pipe is read again")
    os.write(output, b"a line\n")
    os.close(output)
    pipe.close()
    assert log.read_bytes() == b"a line\n"


async def test_ended_process_has_its_whole_output_in_the_log(tmp_path: Path) -> None:
    process = NodeProcess("n1", tmp_path / "n1.log")
    await process.start(["sh", "-c", "seq 30000; echo last words >&2; exit 3"], {})
    await process.wait()
    assert process.describe_exit() == "n1 ended (3): last words"
    assert len(process.log.read_text().splitlines()) == 30001
