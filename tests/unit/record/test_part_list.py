"""A part's record passes the audit with its set's fingerprint, if the set's list is beside it."""

import json
from dataclasses import replace

import pytest

from quorate_record.__main__ import main
from quorate_record.formats import archive
from quorate_record.formats.definition import format_fingerprint
from quorate_record.formats.part_list import PartList
from support.forgery.tampering import packed
from support.trust.stages import DEFINITION_READ, E, stage

OTHER = replace(DEFINITION_READ, title="South")
PARTS = PartList((OTHER.e, E, bytes(32)))


@pytest.fixture
def audit(tmp_path, capsys):
    """Audits files of a folder that has an honest record, a false one, and the list."""
    (tmp_path / "north.qrecord").write_bytes(packed(stage(0), E))
    unsigned = packed(stage(0) | {archive.DEFINITION: OTHER.written}, OTHER.e)
    (tmp_path / "south.qrecord").write_bytes(unsigned)
    (tmp_path / "any name.qparts").write_bytes(PARTS.written)

    def run(*names, parts=PARTS, options=()):
        paths = [str(tmp_path / name) for name in names]
        status = main(["audit", *paths, "--fingerprint", format_fingerprint(parts.hash), *options])
        output = capsys.readouterr()
        return status, " ".join((output.out + output.err).split())

    return run


@pytest.mark.parametrize("named", [(), ("any name.qparts",)])
def test_part_passes_with_the_fingerprint_of_its_set(audit, tmp_path, named):
    (tmp_path / "another election.qparts").write_bytes(PartList((E, OTHER.e)).written)
    (tmp_path / "damaged.qparts").write_bytes(b"\xff")
    status, output = audit("north.qrecord", *named)
    assert status == 0
    assert "This is ballot 2 of 3 in the election that you named" in output


@pytest.mark.parametrize(
    "hashes",
    [
        PARTS.hashes[::-1],
        PARTS.hashes[:2],
        (*PARTS.hashes, E),
        (OTHER.e[:16], OTHER.e[16:], E, bytes(32)),
        (),
    ],
    ids=["reordered", "shortened", "extended", "cut differently", "empty"],
)
def test_part_fails_with_a_changed_list(audit, tmp_path, hashes):
    (tmp_path / "any name.qparts").write_bytes(PartList(hashes).written)
    status, output = audit("north.qrecord")
    assert status == 1
    assert "This is not the election that you named" in output


def test_record_that_is_not_on_the_true_list_fails(audit, tmp_path):
    without_north = PartList((OTHER.e, bytes(32)))
    (tmp_path / "any name.qparts").write_bytes(without_north.written)
    assert audit("north.qrecord", parts=without_north)[0] == 1


def test_each_part_gets_its_report_and_one_bad_part_fails_all(audit):
    status, output = audit("south.qrecord", "north.qrecord", options=["--json"])
    document = json.loads(output)
    assert status == 1
    assert not document["good"]
    assert [part["good"] for part in document["parts"]] == [False, True]


def test_list_of_voters_is_refused_for_several_parts(audit, tmp_path):
    (tmp_path / "voters.csv").write_text("number\n")
    options = ["--roll", str(tmp_path / "voters.csv")]
    status, output = audit("south.qrecord", "north.qrecord", options=options)
    assert status == 2
    assert "give --roll with one record" in output


def test_list_alone_is_refused(audit):
    status, output = audit("any name.qparts")
    assert status == 2
    assert "name the records too" in output
