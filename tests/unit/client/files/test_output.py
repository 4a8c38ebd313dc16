"""A command's file is private, and replaces only a file of its own kind."""

import os

import pytest

from quorate_client import LocalError
from quorate_client.files.output import (
    EXCHANGED,
    OPENING,
    RECORD,
    RESULT,
    check_output,
    write_output,
)
from quorate_record.formats import archive
from quorate_record.trustees.files import Draft
from quorate_record.trustees.keystore import KeyFile

CODES = b"\xef\xbb\xbfnumber,name,group,weight,code,salt\r\n1,ada,members,1,ABCD,00\r\n"
RESULT_CSV = b"\xef\xbb\xbfquestion,text,round,what,choice,amount,elected\r\n"


def test_file_of_another_kind_is_kept_until_it_is_removed(tmp_path):
    file = tmp_path / "letters.csv"
    file.write_bytes(CODES)
    with pytest.raises(LocalError, match="is not a result; choose another name, or remove it"):
        write_output(file, RESULT_CSV, RESULT)
    assert file.read_bytes() == CODES
    file.unlink()
    write_output(file, RESULT_CSV, RESULT)
    assert file.stat().st_mode & 0o777 == 0o600


def test_file_of_another_kind_is_kept_behind_a_link(tmp_path):
    (tmp_path / "letters.csv").write_bytes(CODES)
    (tmp_path / "result.csv").symlink_to("letters.csv")
    with pytest.raises(LocalError, match="already exists"):
        write_output(tmp_path / "result.csv", RESULT_CSV, RESULT)


def test_file_without_a_kind_replaces_only_an_empty_file(tmp_path):
    file = tmp_path / "codes.csv"
    file.touch(0o644)
    write_output(file, CODES)
    assert file.stat().st_mode & 0o777 == 0o600
    with pytest.raises(LocalError, match="already exists; choose another name"):
        write_output(file, CODES)


def test_write_protected_file_is_kept(tmp_path, monkeypatch):
    file = tmp_path / "result.csv"
    file.write_bytes(RESULT_CSV)
    monkeypatch.setattr(os, "access", lambda *_: False)  # root may write to any file
    with pytest.raises(LocalError, match="cannot be written: Permission denied"):
        check_output(file, RESULT)


def test_trustees_file_replaces_an_earlier_one_but_never_a_key(tmp_path):
    file = tmp_path / "ada.keys.json"
    file.write_bytes(Draft(bytes(16), "board", ("Ada",)).written)
    check_output(file, EXCHANGED)
    file.write_bytes(KeyFile.lock(bytes(32), bytes(16), "board", "Ada", "").written)
    with pytest.raises(LocalError, match="already exists"):
        check_output(file, EXCHANGED)


@pytest.mark.parametrize(
    ("name", "kind", "other_kind"),
    [("definition.json", RECORD, OPENING), ("layer-1/weight-1.list", OPENING, RECORD)],
)
def test_record_and_opened_ballots_do_not_replace_each_other(tmp_path, name, kind, other_kind):
    file = tmp_path / "archive"
    file.write_bytes(b"".join(archive.write(bytes(32), {name: b"content"})))
    check_output(file, kind)
    with pytest.raises(LocalError, match="already exists"):
        check_output(file, other_kind)
