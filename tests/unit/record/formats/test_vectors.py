"""The published test vectors stay valid, and cover every version of definitions."""

import json
from hashlib import sha256

import pytest

from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import to_json
from quorate_record.audit.audit import audit
from quorate_record.audit.report import as_json
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support import second_reader, trust
from support.forgery.tampering import packed
from support.sealed.members_copy import members_copy_of
from support.trust import members_copy as copy_vectors
from support.trust.versions import FOLDER, MAKERS, OF_OUTCOME, parties_of, values_of

COPY_VALUES = json.loads(copy_vectors.VALUES.read_bytes())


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


def definition_of(name):
    files = archive.read((FOLDER / f"{name}.qrecord").read_bytes())
    return json.loads(files[archive.DEFINITION])


def test_empty_groups_and_elects_people_each_need_version_6():
    no_groups = definition_of("version-6-no-groups")
    people = definition_of("version-6-elects-people")
    assert no_groups["groups"] == []
    assert [question["elects_people"] for question in people["questions"]] == [True, False]
    for definition in (no_groups, people):
        assert definition["version"] == 6
        with pytest.raises(ValueError, match="version"):
            Definition.read(to_json(definition | {"version": 5}))


def test_the_members_copy_has_its_published_values():
    assert copy_vectors.values() == COPY_VALUES
    assert COPY_VALUES["members"]["sha256"] == COPY_VALUES["copies"][COPY_VALUES["record"]]
    files = archive.read(copy_vectors.MEMBERS.read_bytes())
    assert [vector["weight"] for vector in COPY_VALUES["weights"]] == [1, 3]
    for vector in COPY_VALUES["weights"]:
        hashes = files[archive.hashes_name(COPY_VALUES["layer"], vector["weight"])]
        assert hashes.hex() == vector["hashes"]
        assert len(hashes) == 32 * vector["kept"]
        assert merkle.root(map(bytes.fromhex, vector["entries"])).hex() == vector["after"]


@pytest.mark.parametrize("name", MAKERS)
def test_a_record_gives_its_published_members_copy_with_the_same_values(name):
    files = archive.read((FOLDER / f"{name}.qrecord").read_bytes())
    full_report, full = audit(files)
    published_hash = COPY_VALUES["copies"][name]
    assert full.needs_members_copy() is (published_hash is not None)
    if published_hash is None:
        return

    copy = members_copy_of(files)
    assert sha256(packed(copy, full.definition.e)).hexdigest() == published_hash
    report, _ = audit(copy)
    assert report.findings == []
    assert (full_report.is_recounted, report.is_recounted) == (True, False)
    for field in OF_OUTCOME:
        assert as_json(report)[field] == as_json(full_report)[field]


def test_folded_hashes_keep_the_signed_root_but_are_refused_and_blame_nobody():
    folded = COPY_VALUES["folded"]
    name = archive.hashes_name(COPY_VALUES["layer"], folded["weight"])
    written = copy_vectors.FOLDED.read_bytes()
    report, read = audit(archive.read(written))
    key = (COPY_VALUES["layer"], folded["weight"])
    assert read.files[name].hex() == folded["hashes"]
    assert merkle.root_of_leaves(read.leaves[key]) == read.openings[key].after
    assert read.openings[key].after.hex() == folded["root"]
    assert [finding.where for finding in report.findings] == [name]
    assert report.parties == folded["parties"] == []
