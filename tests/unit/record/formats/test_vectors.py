"""The published test vectors stay valid, and cover every version of definitions."""

import json

import pytest

from quorate_proto.signing.encoding import to_json
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support import second_reader, trust
from support.trust.versions import FOLDER, MAKERS, values_of


@pytest.mark.parametrize("name", MAKERS)
def test_a_record_passes_both_readers_with_its_published_values(name):
    written = (FOLDER / f"{name}.qrecord").read_bytes()
    assert values_of(written) == json.loads((FOLDER / f"{name}.json").read_bytes())
    assert second_reader.wrong(written) == ""


def test_every_version_has_a_record():
    first = json.loads(trust.member(archive.DEFINITION))
    later = {json.loads(path.read_bytes())["version"] for path in FOLDER.glob("*.json")}
    newest = max(later)
    assert {first["version"], *later} == set(range(1, newest + 1))
    with pytest.raises(ValueError, match=f"version: .* 1 to {newest}"):
        Definition.read(to_json(first | {"version": newest + 1}))
