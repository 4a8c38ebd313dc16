"""People before their terminals: what they type, and what they are told."""

import json

import pytest

from quorate_cli.main import main


class Desk:
    """An officer before her terminal, in that directory."""

    def __init__(self, capsys: pytest.CaptureFixture[str]) -> None:
        self._capsys = capsys

    def type(self, *words: str, exit_code: int = 0) -> str:
        """Return all that is printed."""
        code = main(words)
        told = "".join(self._capsys.readouterr())
        assert code == exit_code, told
        return told

    def ask(self, *words: str) -> dict[str, object]:
        """Return the document."""
        assert main([*words, "--json"]) == 0
        document: dict[str, object] = json.loads(self._capsys.readouterr().out)
        return document
