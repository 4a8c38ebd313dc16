"""`FieldReader` refuses a field of the wrong type or size, and names it."""

import pytest

from quorate_proto.signing.encoding import FieldReader, MemberError, decode_entries, from_base64


@pytest.mark.parametrize(
    ("method", "limits", "value", "reason"),
    [
        ("text", (), 1, "must be a string"),
        ("text", (1,), "é", "has 2 bytes; 0 to 1 are allowed"),
        ("data", (), "A", "must be bytes in base64url"),
        ("data", (2,), "AA", "must have 2 bytes, not 1"),
        ("integer", (0, 5), True, "must be a whole number from 0 to 5"),
        ("integer", (0, 5), -1, "must be a whole number from 0 to 5"),
        ("integer", (0, 5), 6, "must be a whole number from 0 to 5"),
        ("flag", (), 1, "must be true or false"),
        ("array", (), "ab", "must be a list"),
        ("array", (1, 2), [], "has 0 entries; 1 to 2 are allowed"),
        ("array", (1, 2), [1, 2, 3], "has 3 entries; 1 to 2 are allowed"),
        ("mapping", (), [], "must be a JSON object"),
        ("inner", (FieldReader.finish,), [], "must be a JSON object"),
    ],
)
def test_invalid_field_is_refused_with_its_path(method, limits, value, reason: str) -> None:
    read = getattr(FieldReader({"field": value}, "document"), method)
    with pytest.raises(MemberError) as raised:
        read("field", *limits)
    assert raised.value.member == "document.field"
    assert raised.value.reason == reason


@pytest.mark.parametrize(
    ("written", "reason"),
    [(1, "must be a base64url string"), ("AB", "must be canonical"), ("AA==", "must be canonical")],
)
def test_only_canonical_base64url_is_decoded(written: object, reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        from_base64(written)


def test_invalid_entry_of_a_list_is_refused_with_its_label() -> None:
    assert decode_entries(["AA", "AQ"], "hash", 1) == (b"\0", b"\1")
    with pytest.raises(MemberError, match="hash: must have 1 bytes, not 0"):
        decode_entries(["AA", ""], "hash", 1)
