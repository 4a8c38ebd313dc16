"""What differs on Windows, and the refusal of programs that need Linux."""

import pytest

from quorate_common import system


def test_a_server_without_linux_exits_with_one_line(capsys):
    with pytest.raises(SystemExit) as stopped:
        system.exit_for_lack_of_linux("quorate-node")
    assert stopped.value.code == 6
    assert capsys.readouterr().err.startswith("error: `quorate-node` needs Linux; run it on")


@pytest.mark.parametrize(
    ("word", "quoted"),
    [
        ("plain", "plain"),
        ("two words", "'two words'"),
        ("@name", "'@name'"),
        ("a,b", "'a,b'"),
        ("it's", "'it''s'"),
        ("it\u2019s", "'it\u2019\u2019s'"),
    ],
)
def test_words_are_quoted_for_powershell_on_windows(monkeypatch, word, quoted):
    monkeypatch.setattr(system, "WINDOWS", True)
    assert system.quote_word(word) == quoted


def test_a_backslash_is_part_of_a_path_on_windows(monkeypatch):
    monkeypatch.setattr(system, "WINDOWS", True)
    assert system.split_command(r"C:\tools\token.exe get") == [r"C:\tools\token.exe", "get"]
