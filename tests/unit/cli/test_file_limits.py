"""Commands refuse oversized files with a clear error, and leave nothing behind on a full disk."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_client.files.ballot_file import SavedBallot, lock_ballot
from quorate_client.keys import write_key_files
from quorate_counting.formats.table import Row
from quorate_node.config import load_config
from quorate_node.errors import SetupError
from quorate_office.bundles.files import open_bundle_log, read_bundle
from quorate_office.election_toml import line_of
from quorate_office.letters.render import write_folder
from quorate_web.server.settings import load_settings
from support.disks.full_disk import room_for
from support.samples.member_lists import find_entries, read_rows

DEEP_TOML = ["a = " + "[" * 5000, "a." * 3000 + "a = 1"]


@pytest.mark.parametrize("text", DEEP_TOML, ids=["arrays", "dotted key"])
def test_every_program_refuses_deep_toml(terminal, text):
    file = Path("deep.toml")
    file.write_text(text)
    assert "nested more than 32" in terminal.ask("election", "draft", "deep.toml", exit_code=6)[1]
    assert "nested more than 32" in terminal.run("status", "--cluster", "deep.toml", exit_code=6)[1]
    with pytest.raises(SetupError, match="nested more than 32"):
        load_config(file, {})
    with pytest.raises(LocalError, match="nested more than 32"):
        load_settings(file)


def test_an_invisible_character_in_an_election_file_is_named(terminal):
    Path("board.toml").write_text('name = "Board"\rtitle =\N{NO-BREAK SPACE}"Board"\r')
    _, error = terminal.ask("election", "draft", "board.toml", exit_code=6)
    assert "line 2, column 8: invalid value; there is a no-break space here" in error


@pytest.mark.extended
def test_the_search_for_a_line_number_gives_up_on_a_huge_broken_list():
    assert line_of("a = [[\n" + "1,\n" * 2000 + "]]\nb = 1\n", ("a",)) == 0


def test_a_node_refuses_endless_settings():
    with pytest.raises(SetupError, match="larger than 1 MiB"):
        load_config(Path("/dev/zero"), {})


@pytest.mark.long
@pytest.mark.parametrize(
    ("size", "expected"),
    [(51_200, "cut off, or is not a record"), (9 << 30, "larger than 8 GiB")],
)
def test_an_audit_needs_no_more_memory_than_its_file(tmp_path, size, expected):
    record = tmp_path / "board.qrecord"
    record.touch()
    os.truncate(record, size)
    quorate = Path(sys.executable).with_name("quorate")
    limited = ["sh", "-c", 'ulimit -v 4000000; exec "$@"', "-"]
    ran = subprocess.run(
        [*limited, quorate, "audit", record], capture_output=True, text=True, check=False
    )
    assert expected in ran.stdout + ran.stderr


def test_reading_a_bundle_stops_after_ten_bad_lines(terminal):
    Path("bad.jsonl").write_bytes(b"\n \n" + b"x\n" * 100_000)
    _, error = terminal.ask("ballots", "cast", "bad.jsonl", exit_code=6)
    assert (
        "line 12: not a JSON object (column 1); line 13 and later lines were not checked" in error
    )


@pytest.mark.parametrize(
    ("encoding", "end"), [("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r")]
)
def test_a_bundle_is_read_whichever_editor_saved_it(tmp_path, encoding, end):
    line = '{"election": "lunch", "voter": "Zoë", "key": "k.pem", "choice": "soup"}'
    (tmp_path / "b").write_bytes(end.join(["", line, line]).encode(encoding))
    _, ballots = read_bundle(tmp_path / "b")
    assert [(each.line, each.voter) for each in ballots] == [(2, "Zoë"), (3, "Zoë")]


def test_a_line_of_a_bundle_has_a_limit(terminal):
    Path("long.jsonl").write_bytes(b"[" + b"[]," * 400_000 + b"[]]")
    _, error = terminal.ask("ballots", "cast", "long.jsonl", exit_code=6)
    assert "line 1: longer than 1 MiB" in error


@pytest.mark.parametrize("content", ["[" * 5000, "[]", "null", '{"ballot_ids": 1}'], ids=len)
def test_a_damaged_bundle_log_is_refused(tmp_path, content):
    (tmp_path / "b.cast").write_text(content + "\n")
    with pytest.raises(LocalError, match="not the log of a bundle"):  # noqa: SIM117
        with open_bundle_log(tmp_path / "b", b"", 1):
            pass


@pytest.mark.long
def test_checking_a_roll_stops_after_many_mistakes():
    rows = [Row(1, ["name", "weight"]), *(Row(n, ["Ada", "x"]) for n in range(2, 20_000))]
    findings = find_entries(rows, Path("roll.csv")).findings
    assert findings[0].text.startswith("the check stopped after 10,000 errors")
    assert len(findings) == 10_001


def test_a_roll_has_a_limit_of_lines(tmp_path):
    (tmp_path / "roll.csv").write_bytes(b"a\n" * 5_000_001)
    with pytest.raises(LocalError, match="more than 5,000,000 lines"):
        read_rows(tmp_path / "roll.csv")


@pytest.mark.parametrize("room", [0, 100])
def test_a_key_can_be_made_again_after_the_disk_was_full(tmp_path, room):
    with pytest.raises(LocalError, match="cannot be written"), room_for(room):
        write_key_files(tmp_path / "key.pem")
    assert not list(tmp_path.iterdir())
    write_key_files(tmp_path / "key.pem")


def test_no_ballot_is_begun_with_half_a_ballot_file(tmp_path):
    wanted = SavedBallot("lunch", "alice", b"", "soup")
    with pytest.raises(LocalError, match="cannot be written"):  # noqa: SIM117
        with room_for(10), lock_ballot(tmp_path / "ballot.json", wanted):
            pass
    assert not list(tmp_path.iterdir())


def test_letters_go_onto_a_fresh_volume_whole_or_not_at_all(tmp_path):
    (tmp_path / "lost+found").mkdir()
    files = {"short": ["a"], "long": ["a" * 100]}
    with pytest.raises(LocalError, match="cannot be written"), room_for(10):
        write_folder(tmp_path, files)
    assert [path.name for path in tmp_path.iterdir()] == ["lost+found"]
    write_folder(tmp_path, files)
    assert (tmp_path / "long").read_text() == "a" * 100
