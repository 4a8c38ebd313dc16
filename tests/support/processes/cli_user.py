"""Runs `quorate` commands in the test's process, as an officer would type them."""

import json

import pytest

from quorate_cli.main import main


class Desk:
    """An officer's terminal in the current directory."""

    def __init__(self, capsys: pytest.CaptureFixture[str]) -> None:
        self._capsys = capsys

    def type(self, *words: str, exit_code: int = 0) -> str:
        """Run a command, check its exit code, and return standard output and error together."""
        code = main(words)
        output = "".join(self._capsys.readouterr())
        assert code == exit_code, output
        return output

    def ask(self, *words: str) -> dict[str, object]:
        """Run a command with `--json`, and return the parsed output."""
        assert main([*words, "--json"]) == 0
        document: dict[str, object] = json.loads(self._capsys.readouterr().out)
        return document
