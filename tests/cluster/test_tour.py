"""The quickstart, typed line by line into a terminal."""

import re
import sys
from pathlib import Path

import pytest

from support.cluster import free_ports
from support.terminal import Typist

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

QUICKSTART = Path(__file__).parents[2] / "docs/quickstart-terminal.md"
PROMPTS = [f"[{status}]> " for status in range(256)]
ANSWERS = {"your choice (1 to 2): ": "1", "cast it? ": "yes"}
SCRIPT = f"""#!{sys.executable}
import sys
from quorate_cli.main import main
sys.exit(main())
"""


def tour() -> list[str]:
    """Return the lines that the page tells you to paste."""
    page = QUICKSTART.read_text()
    blocks: list[str] = re.findall(r"^```\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
    return "".join(blocks).splitlines()


def test_the_quickstart_works_line_by_line(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program = tmp_path / "bin" / "quorate"
    program.parent.mkdir()
    program.write_text(SCRIPT)
    program.chmod(0o755)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    monkeypatch.setenv("TERM", "dumb")
    activate, *lines, result, end = tour()
    assert activate == ". .venv/bin/activate"
    told: dict[str, list[str]] = {}
    with Typist(f"PATH='{program.parent}':$PATH PS1='[$?]> ' exec bash --norc -i") as typist:
        typist.until(*PROMPTS)
        try:
            for line in (*lines, result):
                typist.type(hurried(line))
                while (prompt := typist.until(*ANSWERS, *PROMPTS)) in ANSWERS:
                    typist.type(ANSWERS[prompt])
                told.setdefault(line, []).append(prompt)
        finally:
            typist.type(f"{end}; wait")
            typist.until(*PROMPTS)
    done, refused = PROMPTS[0], PROMPTS[3]
    second = 'quorate vote "New chair" --as grace --key grace.pem'
    unlike = {line: prompts for line, prompts in told.items() if set(prompts) != {done}}
    assert unlike == {second: [done, refused], result: [refused]}, typist.screen


def hurried(line: str) -> str:
    """Take free ports, and don't wait for the end: the result is refused, since it is too early."""
    first = free_ports(9)
    ports = f"--client-port {first} --officer-port {first + 3} --peer-port {first + 6}"
    line = line.replace("--client-port 7401", ports)
    return line.replace(" --wait", "") if " result " in line else line
