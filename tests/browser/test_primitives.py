"""What everything rests on, in a browser: Python's bytes, and cases in which libraries differ."""

from collections.abc import Iterator

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PublicKey

from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.crypto import hpke
from quorate_record.crypto.onion import derive
from quorate_record.formats.x25519 import is_public_key
from support.browsers.booth import WITHOUT_CURVES, Booth
from support.browsers.tweetnacl import needs_library
from support.forgery import edwards
from support.vectors import exchanges, signatures, symmetric
from support.vectors.election_sets import VECTORS as SET_VECTORS

pytestmark = pytest.mark.long

FLAWS = """
const flaws = async (cases, read) => Promise.all(cases.map(async (each) => {
  try { await read(each); return ""; } catch (error) { return error.code ?? String(error); }
}));
"""
EXCHANGE = """return Promise.all(given.cases.map(async ([secret, point]) =>
  (await t.createExchange(secret))(point).catch((error) => error.name)));"""
READING_THE_TOP_BIT = """
crypto.subtle.importKey = (format, key, curve, ...others) => {
  const isMisread = format === "raw" && curve === "X25519" && key[31] & 0x80;
  const read = isMisread ? t.BASE_POINT : key;
  return SubtleCrypto.prototype.importKey.call(crypto.subtle, format, read, curve, ...others);
};"""
"""A script after which WebCrypto takes a point with the top bit for another point."""
SECRETS = [bytes(32), bytes(range(32)), bytes(range(31, -1, -1)), b"\x80" * 32, b"\xff" * 32]
"""WebKitGTK refuses a private key that begins with a zero byte."""


@pytest.fixture(
    params=["WebCrypto", pytest.param("TweetNaCl", marks=[pytest.mark.long, needs_library])]
)
def each_library(booth: Booth, request: pytest.FixtureRequest) -> Iterator[None]:
    if request.param == "TweetNaCl":
        booth.run(WITHOUT_CURVES)
    yield
    booth.run("delete crypto.subtle.importKey; delete crypto.subtle.generateKey;")


def test_a_set_has_the_codes_and_the_fingerprint_of_the_vectors(booth: Booth) -> None:
    parts = SET_VECTORS["parts"]
    derived = booth.run(
        """return [
          await Promise.all(given.electorates.map((id) => t.derivePartCode(given.code, id))),
          t.formatFingerprint(await t.setHash(given.hashes)),
        ];""",
        code=SET_VECTORS["code"],
        electorates=[bytes.fromhex(part["electorate"]) for part in parts],
        hashes=[bytes.fromhex(part["E"]) for part in parts],
    )
    assert derived == [[part["code"] for part in parts], SET_VECTORS["fingerprint"]]


def test_bytes_are_written_in_one_way(booth: Booth) -> None:
    data = [bytes(range(7, 7 + length)) for length in range(9)] + [bytes([255] * 5)]
    made = booth.run(
        "return given.data.map((each) => [t.toBase64(each), t.fromBase64(t.toBase64(each))]);",
        data=data,
    )
    assert made == [[to_base64(each), each] for each in data]
    # An unused bit that is not zero, padding, the other alphabet, a letter alone, a blank.
    odd = ["AB", "AAB", "AA==", "+/+/", "A", "AAAAA", "AA AA", "A\u0141"]
    found = booth.run(f"{FLAWS} return flaws(given.odd, t.fromBase64);", odd=odd)
    assert found == ["bytes-written"] * len(odd)


def test_json_is_written_as_python_does_and_in_no_other_way(booth: Booth) -> None:
    names = {"\u20ac": 1, "\r": 2, "\ufb33": 3, "1": 4, "\U0001f600": 5, "\x80": 6, "\xf6": 7}
    values: list[object] = [names, "\x0f\n'A'B\"\\/\u2028\x7f", [], {}, -1, 2**53 - 1, [[True]]]
    made = booth.run(
        "return given.values.map((each) => [t.toJson(each), t.fromJson(t.toJson(each))]);",
        values=values,
    )
    assert made == [[to_json(each), each] for each in values]
    spellings = [
        *(b"1.0", b"1e0", b"-0", b"01", b" 1", b"null", b"9007199254740992", b"NaN", b'{"a": 1}'),
        *(b'{"b":1,"a":1}', b'{"a":1,"a":1}', b'"\\u0041"', b'"\\/"', b'"\\ud800"', b"", b'"\xff"'),
        *(b"\xef\xbb\xbf1", b"[" * 17 + b"]" * 17, b"1.5"),
    ]
    found = booth.run(f"{FLAWS} return flaws(given.spellings, t.fromJson);", spellings=spellings)
    assert found == ["json-written"] * len(spellings)


@pytest.mark.usefixtures("each_library")
def test_keys_and_signatures_are_those_of_python(booth: Booth) -> None:
    cases = [(seed, bytes(length)) for seed in SECRETS for length in (0, 1, 300)]
    made = booth.run(
        """return Promise.all(given.cases.map(async ([seed, message]) => {
          const signer = await t.createSigner(seed);
          return [signer.publicKey, await signer.sign(message)];
        }));""",
        cases=cases,
    )
    keys = [(Ed25519PrivateKey.from_private_bytes(seed), message) for seed, message in cases]
    assert made == [[key.public_key().public_bytes_raw(), key.sign(each)] for key, each in keys]


@pytest.mark.usefixtures("each_library")
def test_a_key_exchange_gives_and_refuses_what_python_does(booth: Booth) -> None:
    def exchange(secret: bytes, point: bytes) -> bytes | str:
        try:
            return hpke.private_key(secret).exchange(X25519PublicKey.from_public_bytes(point))
        except ValueError:
            return "OperationError"

    points = [start + u for start in (0, edwards.P - 1, 2**255) for u in (0, 1, 2, 9)]
    cases = [(secret, u.to_bytes(32, "little")) for secret in SECRETS for u in points]
    made = booth.run(EXCHANGE, cases=cases)
    assert made == [exchange(*case) for case in cases]
    assert "OperationError" in made


def wrong_exchanges(booth: Booth, cases: list[exchanges.Exchange]) -> list[str]:
    """Return the names of the cases for which the booth has another result."""
    results = booth.run(EXCHANGE, cases=[(case.secret, case.point) for case in cases])
    pairs = zip(cases, results, strict=True)
    return [case.name for case, result in pairs if result != (case.shared or "OperationError")]


@pytest.mark.usefixtures("each_library")
def test_x25519_edge_cases_give_the_secrets_of_rfc_7748(booth: Booth) -> None:
    assert wrong_exchanges(booth, exchanges.cases()) == []


def test_the_top_bit_of_a_point_is_ignored_even_if_webcrypto_reads_it(booth: Booth) -> None:
    cases = [case for case in exchanges.cases() if case.point[-1] & 0x80]
    booth.run(READING_THE_TOP_BIT)
    try:
        assert wrong_exchanges(booth, cases) == []
    finally:
        booth.run("delete crypto.subtle.importKey;")


@pytest.mark.usefixtures("each_library")
def test_ed25519_edge_cases_get_the_verdicts_of_the_nodes(booth: Booth) -> None:
    cases = [*signatures.valid(), *signatures.invalid(), *signatures.of_small_order()]
    verdicts = booth.run(
        "return Promise.all(given.cases.map(([, ...signed]) => t.isSigned(...signed)));",
        cases=cases,
    )
    pairs = zip(cases, verdicts, strict=True)
    misjudged = [case.name for case, verdict in pairs if verdict != (case in signatures.valid())]
    assert not misjudged, "; ".join(misjudged)


@pytest.mark.usefixtures("each_library")
def test_a_signature_is_good_exactly_where_python_says_so(booth: Booth) -> None:
    cases = []
    message, secret, nonce = b"a ballot", 12345, 67890
    honest = edwards.multiply(secret, edwards.BASE)
    r = edwards.multiply(nonce, edwards.BASE)
    points = [honest, edwards.add(honest, edwards.torsion_point())]
    for key in map(edwards.encode, points):
        for first in map(edwards.encode, (r, edwards.add(r, edwards.torsion_point()))):
            for at in range(8):  # without cofactor, some hold by chance
                said = message + bytes([at])
                s = (nonce + edwards.challenge(first, key, said) * secret) % edwards.ORDER
                cases.append((key, said, first + s.to_bytes(32, "little")))
                cases.append((key, said, first + (s + edwards.ORDER).to_bytes(32, "little")))
    small = edwards.small_order_encodings()
    cases += [(key, b"", other + bytes(32)) for key in small for other in small]
    cases.append((b"\2" + bytes(31), b"", r[0].to_bytes(32) + bytes(32)))  # no point of the curve
    odd = [start + y for start in (0, edwards.P, 2**255) for y in (3, 4)]  # short, or not reduced
    cases += [(y.to_bytes(32, "little"), b"", edwards.encode(r) + b"\1" * 32) for y in odd]

    found = booth.run(
        "return Promise.all(given.cases.map(([key, m, s]) => t.isSigned(key, m, s)));", cases=cases
    )

    expected = [is_signed(*case) for case in cases]
    assert found == expected
    assert set(expected) == {True, False}


@pytest.mark.parametrize("verdict", [True, False, None])
def test_webcrypto_verifies_only_if_it_passes_the_probe(booth: Booth, verdict: bool | None) -> None:
    key = Ed25519PrivateKey.generate()
    found = booth.run(
        """const { verify } = await import(`/crypto/curves.js#${given.verdict}`); // not yet probed
        let asked = 0;
        crypto.subtle.verify = async (...all) => {
          asked += given.messages.includes(all[3]);
          return given.verdict ?? SubtleCrypto.prototype.verify.apply(crypto.subtle, all);
        };
        const verdicts = given.messages.map((each) => verify(given.key, each, given.signature));
        return [await Promise.all(verdicts).finally(() => delete crypto.subtle.verify), asked];""",
        verdict=verdict,
        key=key.public_key().public_bytes_raw(),
        messages=[b"yes", b"no"],
        signature=key.sign(b"yes"),
    )
    assert found == [[True, False], 2 if verdict is None else 0]


def test_something_is_sealed_to_the_keys_that_python_takes(booth: Booth) -> None:
    keys = [case.point for case in exchanges.cases()]
    keys += [key[:31] + bytes([key[31] | 128]) for key in keys]
    keys += [(2**255 - 19 + more).to_bytes(32, "little") for more in range(-1, 19)]
    found = booth.run("return given.keys.map((key) => t.isPublicKey(key));", keys=keys)
    assert found == [is_public_key(key) for key in keys]


@pytest.mark.usefixtures("each_library")
def test_what_is_sealed_in_a_browser_opens_in_python(booth: Booth) -> None:
    """`hpke.unseal` is the library's; RFC 9180's own vectors are in the unit tests."""
    own = hpke.private_key(bytes(range(32)))
    public, info = own.public_key().public_bytes_raw(), b"for this"
    plains = [bytes(length) for length in (0, 1, 16, 4096)]
    made = booth.run(
        """
        const { key, info, own } = given;
        return Promise.all(given.plains.map((plain) => t.seal(key, info, plain, own)));
        """,
        plains=plains,
        key=public,
        info=info,
        own=b"e" * 32,
    )
    assert made == [hpke.seal(public, info, plain, b"e" * 32) for plain in plains]
    assert [hpke.unseal(own, info, box) for box in made] == plains


def test_keys_are_derived_as_in_python(booth: Booth) -> None:
    cases = [(case.seed, case.salt, case.info) for case in symmetric.derivations()]
    made = booth.run(
        "return Promise.all(given.cases.map((each) => t.derive(...each)));", cases=cases
    )
    assert made == [derive(*case) for case in cases]


def test_trees_and_the_ways_to_their_roots_are_those_of_python(booth: Booth) -> None:
    entries = [b"entry %d" % number for number in range(20)]
    made = booth.run(
        """
        const some = given.entries.map((_, count) => given.entries.slice(0, count));
        const ways = given.paths.flatMap((paths, count) => paths.map((path, at) =>
          t.rootByPath(given.entries[at], at, count, path)));
        const wrong = given.paths.flatMap((paths, count) => paths.map((path, at) =>
          t.rootByPath(given.entries[at], at, count + 1, path)));
        const roots = some.map((each) => t.merkleRoot(each));
        return Promise.all([roots, ways, wrong].map((all) => Promise.all(all)));
        """,
        entries=entries,
        paths=[merkle.paths(entries[:count]) for count in range(20)],
    )
    roots = [merkle.root(entries[:count]) for count in range(20)]
    assert made[0] == roots
    assert made[1] == [root for count, root in enumerate(roots) for _ in range(count)]
    assert made[2] == [
        merkle.root_by_path(entries[at], at, count + 1, path)
        for count in range(20)
        for at, path in enumerate(merkle.paths(entries[:count]))
    ]
