"""Mistakes on the command line: status 2, one line in our words, and the limit with its number."""

import pytest

from quorate_cli.options import common
from quorate_replication.state import limits
from support.processes.terminal import AS_ALICE, Terminal

CREATE = ("election", "create", "e", "--group", "g", "--choice", "a", "--for", "1h", *AS_ALICE)


def test_command_line_limits_equal_those_of_the_cluster() -> None:
    assert common.MAX_NAME_BYTES == limits.MAX_NAME_BYTES
    assert {common.MAX_TEXTS} == {limits.MAX_CHOICES, limits.MAX_GROUPS}


@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (("vote", "lunch", "soup", "--as", "alice"), "to vote, you must also give --key FILE"),
        (("voter", "register", "bob", "--group", "g"), "--key is missing"),
        (("voter", "register", "--group", "g", "--key", "k"), "NAME is missing"),
        (("election",), "the command is missing"),
        (("election", "creators", "--group", ""), "--group: must not be empty"),
        (("node",), "the command is missing"),
        (("chaos",), "the command is missing"),
        (("secret",), "the command is missing"),
        (("vot",), "there is no command 'vot' (perhaps 'vote', 'voter')"),
        (("status", "--wiat"), "there is no option --wiat (perhaps --ca, --wait, --watch)"),
        (("status", "now"), "too many arguments: now"),
        (("status", "--timeout"), "--timeout needs a value"),
        (("status", "--timeout", "abc"), "--timeout must be a number"),
        (("status", "--timeout", "0"), "--timeout: must be 0.1 to 604800 seconds"),
        (("status", "--timeout", "1e9"), "--timeout: must be 0.1 to 604800 seconds"),
        (("demo", "--seconds", "1e9"), "--seconds must be 604800 or less"),
        (("chaos", "kill-leader", "--timeout", "1e9"), "--timeout: must be 0.1 to 604800 seconds"),
        (("demo", "--voters", "1.5"), "--voters must be a whole number"),
        (("demo", "--voters", "30000"), "--voters must be 20000 or less"),
        (("init", "c", "--nodes", "0"), "a cluster has 1 to 9 nodes, not 0"),
        (("init", "c", "--client-port", "0"), "client port 0 of n1 is not in 1..65535"),
        (("init", "c", "--host", ""), "'' is neither an IP address nor a DNS name"),
        (("compose", "--nodes", "99"), "docker-compose.yml has 3 nodes, and a cluster at most 9: "),
        ((*CREATE, "--choice", "a"), "--choice: 'a' is given twice"),
        ((*CREATE, *["--choice=b"] * 200), "--choice: there are 201, and 200 are allowed"),
        (
            (*CREATE, "--choice", "選" * 90),
            "選選選...' is too long: 270 bytes of UTF-8, and 256 are allowed",
        ),
    ],
)
def test_usage_error_names_what_is_wrong(
    terminal: Terminal, words: tuple[str, ...], complaint: str
) -> None:
    out, err = terminal.run(*words, exit_code=2)
    assert out == ""
    assert err.startswith("error: ")
    assert complaint in err
    assert err.count("\n") == 1
    assert "Input should" not in err


@pytest.mark.parametrize(
    "words",
    [
        ("status", "--endpoints", ""),
        ("--cluster", "", "status"),
        ("chaos", "show", "--cluster="),
        ("vote", "lunch", "--ballot", "", "--key", "alice.pem"),
        ("key", "new", ""),
        ("secret", "rotate", "c", "--also", ""),
        ("node", "run", "--config", ""),
    ],
)
def test_empty_option_value_selects_no_default_file_or_cluster(
    terminal: Terminal, words: tuple[str, ...]
) -> None:
    _, err = terminal.run(*words, exit_code=2)
    assert "must not be empty" in err


def test_spaces_in_a_name_are_preserved(terminal: Terminal) -> None:
    _, err = terminal.run("status", "--cluster", "two  blanks", exit_code=6)
    assert err.startswith("error: two  blanks/cluster.toml: ")
