"""A set's codes and fingerprint are those that the format's documentation describes."""

from hashlib import sha256

from quorate_proto.signing.codes import derive_part_code, make_code
from quorate_proto.signing.encoding import tag
from quorate_record.election_sets import Part, SetTerms
from quorate_record.formats.definition import format_fingerprint
from support.vectors.election_sets import VECTORS


def test_each_part_has_the_documented_code():
    code = VECTORS["code"]
    for part in VECTORS["parts"]:
        electorate_id = bytes.fromhex(part["electorate"])
        by_formula = sha256(tag("part-code") + code[:25].encode() + electorate_id).digest()[:16]
        assert derive_part_code(code, electorate_id) == make_code(by_formula) == part["code"]


def test_fingerprint_is_that_of_the_documented_hash():
    parts = tuple(
        Part(part["code"], bytes.fromhex(part["electorate"]), bytes.fromhex(part["E"]))
        for part in VECTORS["parts"]
    )
    terms = SetTerms(bytes(16), "Congress", parts)
    by_formula = sha256(tag("election-set") + b"".join(part.definition_hash for part in parts))
    assert terms.hash.hex() == by_formula.hexdigest() == VECTORS["hash"]
    assert format_fingerprint(terms.hash) == VECTORS["fingerprint"]
