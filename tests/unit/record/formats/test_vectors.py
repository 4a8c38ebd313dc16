"""The published test vectors stay valid, and cover every version of definitions."""

import json

import pytest

from quorate_proto.signing.encoding import to_json
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support import second_reader, trust
from support.trust.versions import FOLDER, MAKERS, parties_of, values_of


@pytest.mark.parametrize("name", MAKERS)
def test_a_record_passes_both_readers_with_its_published_values(name):
    written = (FOLDER / f"{name}.qrecord").read_bytes()
    assert values_of(written) == json.loads((FOLDER / f"{name}.json").read_bytes())
    assert second_reader.wrong(written) == ""
    assert second_reader.undecided(written) == values_of(written)["undecided"]


def test_a_casting_vote_beside_an_uncounted_paper_is_valid_and_decides_nothing():
    report, _ = audit(archive.read((FOLDER / "version-4-paper-casting-vote.qrecord").read_bytes()))
    assert (report.findings, report.outcomes[0]["decision"]) == ([], "undecided")
    assert "The casting vote on the question 'roof' decides nothing." in report.notes


@pytest.mark.parametrize(("name", "nodes"), [("signed", 2), ("unsigned", 0)])
def test_nodes_answer_for_a_row_after_the_outcome_unless_it_is_about_ballots(name, nodes):
    path = FOLDER / f"invalid-row-{name}.qrecord"
    found = parties_of(path.read_bytes())
    assert found == json.loads(path.with_suffix(".json").read_bytes())
    assert len(found["parties"]) == nodes


def test_every_version_has_a_record():
    first = json.loads(trust.member(archive.DEFINITION))
    later = {json.loads(path.read_bytes())["version"] for path in FOLDER.glob("version-*.json")}
    newest = max(later)
    assert {first["version"], *later} == set(range(1, newest + 1))
    with pytest.raises(ValueError, match=f"version: .* 1 to {newest}"):
        Definition.read(to_json(first | {"version": newest + 1}))
