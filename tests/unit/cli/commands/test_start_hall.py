"""`quorate start --lan` serves a hall without HTTPS only if its user has agreed to that."""

from unittest.mock import Mock

import pytest

from quorate_cli.commands import start
from quorate_cli.main import main
from quorate_cli.options import prompts


@pytest.fixture
def run_start(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(start, "run_start", Mock())
    return start.run_start


def test_script_is_refused_with_both_options(run_start, capsys):
    assert main(["start", "club", "--lan"]) == 2
    assert "--certificate FILE --key FILE" in capsys.readouterr().err
    run_start.assert_not_called()
    for options in (["--yes"], ["--certificate", "site.pem", "--key", "site.key"]):
        assert main(["start", "club", "--lan", *options]) == 0
    assert run_start.call_count == 2


@pytest.mark.parametrize(("answer", "starts"), [("", False), ("y", True)])
def test_officer_is_asked_in_a_terminal(run_start, monkeypatch, answer, starts):
    for module in (start, prompts):
        monkeypatch.setattr(module, "in_terminal", lambda: True)
    monkeypatch.setattr(prompts, "ask_once", lambda _: answer)
    main(["start", "club", "--lan"])
    assert run_start.called == starts
