"""A result that standard output does not take goes to standard error."""

from pathlib import Path

from quorate_node.commands import streams


def test_a_result_goes_to_standard_error_if_standard_output_is_closed(capsys, monkeypatch):
    monkeypatch.setattr("sys.stdout", None)
    streams.print_result("a result\n")
    assert capsys.readouterr().err == "a result\n"


def test_a_result_goes_to_standard_error_if_standard_output_is_full(capsys, monkeypatch):
    with Path("/dev/full").open("w") as full:  # closing it would fail if it were still full
        monkeypatch.setattr("sys.stdout", full)
        streams.print_result("a result\n")
    assert capsys.readouterr().err == "a result\n"
