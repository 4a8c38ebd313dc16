"""The commands of `docs/quickstart-terminal.md`, and a shell to type them into."""

import re
import shlex
import sys
from pathlib import Path

from support.processes.terminal import Typist

_PAGE = (Path(__file__).parents[3] / "docs/quickstart-terminal.md").read_text()
_FENCED = re.findall(r"(?ms)^```(\w*)\n(.*?)^```$", _PAGE)
# Blocks without a language hold the commands. The last of them is for Docker Compose.
*_BLOCKS, _COMPOSE = [code for language, code in _FENCED if not language]
BY_HAND = "".join(_BLOCKS).splitlines()
UNDER_COMPOSE = _COMPOSE.splitlines()

_PROMPTS = [f"[{status}]> " for status in range(256)]  # the prompt shows the last exit status
_ANSWERS = {"your choice (": "1", "cast it? ": "yes"}
_SCRIPT = f"""#!{sys.executable}
import sys
from quorate_cli.main import main
sys.exit(main())
"""


class Session(Typist):
    """An interactive bash with `quorate` on its path. Its user votes for the first choice."""

    def __init__(self, folder: Path) -> None:
        program = folder / "bin" / "quorate"
        program.parent.mkdir()
        program.write_text(_SCRIPT)
        program.chmod(0o755)
        path = shlex.quote(str(program.parent))
        super().__init__(f"PATH={path}:$PATH TERM=dumb HISTFILE= PS1='[$?]> ' exec bash --norc -i")
        self.until(*_PROMPTS)

    def run(self, line: str, status: int = 0) -> str:
        """Type a line, answer its questions, check its exit status, and return its output."""
        before = len(self.screen)
        self.type(line)
        while (prompt := self.until(*_ANSWERS, *_PROMPTS)) in _ANSWERS:
            self.type(_ANSWERS[prompt])
        assert prompt == _PROMPTS[status], self.screen
        return self.screen[before:]


def assert_counted(result: str) -> None:
    assert re.search(r"The lake\s+2\b", result), result
