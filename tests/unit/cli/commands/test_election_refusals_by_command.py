"""The election commands' refusals that protect ballots, records and files."""

import pytest


@pytest.mark.parametrize(
    ("arguments", "exit_code", "message"),
    [
        (["retention", "6m"], 2, "ambiguous"),
        (["resume", "board"], 2, "--no-record"),
        (["announce", "board.toml", "--sheet", "alice.pem"], 6, "already exists"),
    ],
)
def test_command_that_could_destroy_data_is_refused(terminal, arguments, exit_code, message):
    _, errors = terminal.ask("election", *arguments, exit_code=exit_code)
    assert message in errors
