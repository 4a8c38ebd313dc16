"""Tampering with a copy of a record is detected, and blames nobody.

That takes records of several kinds: what nobody has done can't be turned against anybody.
"""

import io
import random
import tarfile
from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import islice, product
from typing import Any

import pytest
from hypothesis import settings

from quorate_proto.signing.actions import encode_row
from quorate_proto.signing.encoding import from_base64, from_json, to_base64, to_json
from quorate_record.audit import officers
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support import second_reader, trust
from support.forgery import tampering
from support.forgery.forging import closed_election, judged
from support.forgery.mutating import Mutator
from support.forgery.tampering import Altered
from support.sealed import SealedElection
from support.sealed.scenarios import annulled, eventful
from support.trust.stages import stage

pytestmark = pytest.mark.long

E = bytes.fromhex(trust.vectors()["E"])
LAST = (archive.FINAL, archive.ACTIONS)


def tiny() -> dict[str, bytes]:
    return archive.read(trust.record())


def assert_found(altered: Iterable[Altered]) -> int:
    count = 0
    for how, files in altered:
        written = tampering.packed(files, E)
        report, _ = audit(archive.read(written), e=E)
        assert report.findings, how
        assert not report.parties, (how, report.findings)
        assert second_reader.wrong(written), how
        count += 1
    return count


RECORDS: dict[str, Callable[[], bytes]] = {
    "another trustee opened": trust.record,
    "with acts of all kinds": lambda: held(eventful()),
    "annulled": lambda: held(annulled()),
    "closed": lambda: held(closed_election()),
}


def held(election: SealedElection) -> bytes:
    return tampering.packed(election.files(), election.definition.e)


@pytest.mark.parametrize("kind", RECORDS)
def test_tampering_without_a_key_blames_nobody(kind: str) -> None:
    assert_names_nobody(RECORDS[kind](), rng=1, times=75)


@pytest.mark.extended
@pytest.mark.parametrize("kind", RECORDS)
@pytest.mark.randomized
def test_tampering_on_fresh_seeds_blames_nobody(kind: str) -> None:
    """Every seed alters them otherwise. HYPOTHESIS_PROFILE=long makes it thousands of ways."""
    times = 3 * settings().max_examples
    assert_names_nobody(RECORDS[kind](), rng=random.randrange(2**32), times=times)  # noqa: S311


def assert_names_nobody(record: bytes, rng: int, times: int) -> None:
    """Alter a record in so many ways: nobody is at fault, and both readers say the same."""
    files = archive.read(record)
    e = Definition.read(files[archive.DEFINITION]).e
    assert audit(files, e=e)[0].is_good
    mutator = Mutator(files, random.Random(rng))  # noqa: S311 - a test's
    for altered in (mutator.altered() for _ in range(times)):
        written = tampering.packed(altered.files, e)
        report, _ = audit(archive.read(written), e=e)
        assert not report.parties, (rng, altered.how, report.findings)
        assert bool(second_reader.wrong(written)) is not report.is_good, (rng, altered.how)


def test_an_unaltered_record_passes() -> None:
    report, _ = audit(tiny(), e=E)
    assert report.is_good
    assert report.is_anchored
    assert not second_reader.wrong(trust.record())


def test_a_changed_field_is_found_and_blames_nobody() -> None:
    """The first row of each file; `test_a_change_to_any_field_is_found` has all rows."""
    assert assert_found(list(tampering.every_field(tiny(), rows=1))[::12]) > 50


@pytest.mark.parametrize(
    "sixth", [0, *(pytest.param(n, marks=pytest.mark.long) for n in range(1, 6))]
)
def test_a_change_to_any_field_is_found(sixth: int) -> None:
    assert assert_found(islice(tampering.every_field(tiny()), sixth, None, 6)) > 150


def test_a_row_or_ballot_that_is_dropped_doubled_or_moved_is_found() -> None:
    _, book = audit(tiny())
    assert book is not None
    lengths = {
        archive.list_name(*place): book.definition.entry_bytes(place[0]) for place in book.lists
    }
    assert assert_found(list(tampering.every_entry(tiny(), lengths))[::6]) > 10


def test_a_file_that_is_missing_is_found() -> None:
    """Except the final attestation: without it the record is an earlier one, and says so."""
    files = tiny()
    assert_found(
        Altered(f"{name} is gone", {other: files[other] for other in files if other != name})
        for name in files
        if name not in (archive.CONTENTS, archive.FINAL, archive.DEFINITION)
    )
    before = {name: files[name] for name in files if name != archive.FINAL}
    report, _ = audit(archive.read(tampering.packed(before, E)), e=E)
    assert report.reached.endswith("the nodes have not signed that yet: provisional")


def test_a_layer_with_one_weight_gone_is_found_even_if_it_is_the_last() -> None:
    """Else the record would pass for one from before the layer came off."""
    for layers in (1, 2, 3):
        files = stage(layers)
        for weight in (1, 3):
            gone = {name(layers, weight) for name in (archive.list_name, archive.account_name)}
            left = {name: data for name, data in files.items() if name not in gone}
            assert_found([Altered(f"weight {weight} of layer {layers}", left)])


def test_a_record_without_its_announcement_does_not_pass_for_one_that_nobody_announced() -> None:
    """The nodes publish the officer's act before most of them have signed: nothing is wrong."""
    election = SealedElection()
    election.begin()
    files = election.files()
    del files[archive.ANNOUNCEMENT]
    report = judged(files, election)
    assert report.is_good
    assert report.reached.startswith("an officer has announced it, and most nodes have yet to sign")


def test_a_record_has_one_canonical_encoding() -> None:
    files = tiny()
    board = files[archive.BOARD]
    spellings = {
        "a blank": board.replace(b":", b": ", 1),
        "a letter escaped": board.replace(b'"actions"', b'"\\u0061ctions"', 1),
        "a fraction": board.replace(b',"root"', b'.0,"root"', 1),
        "padding": board.replace(b'"}', b'="}', 1),
        "unused bits": board.replace(b'A"}', b'B"}', 1) if b'A"}' in board else board + b" ",
        "an end of line": board + b"\n",
    }
    assert_found(Altered(how, {**files, archive.BOARD: each}) for how, each in spellings.items())
    rows = files[archive.BOARD_ROWS]
    assert_found(
        [
            Altered("no end of the last line", {**files, archive.BOARD_ROWS: rows[:-1]}),
            Altered("an empty line", {**files, archive.BOARD_ROWS: rows + b"\n"}),
            Altered(
                "ends as on Windows", {**files, archive.BOARD_ROWS: rows.replace(b"\n", b"\r\n")}
            ),
        ]
    )


def test_an_archive_has_one_canonical_encoding() -> None:
    good = trust.record()
    assert (
        b"".join(archive.write(E, {n: d for n, d in tiny().items() if n != archive.CONTENTS}))
        == good
    )
    odd = [good + bytes(10240), good[:-512], good + b"x", good[:20000], b"", b"x" * 10240]
    for changes in ({"mode": 0o600}, {"mtime": 1}, {"uname": "me"}, {"uid": 1}, {"type": b"2"}):
        out = io.BytesIO()
        with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as written:
            for name, data in tiny().items():
                member = tarfile.TarInfo(name)
                member.size = len(data)
                for attribute, value in changes.items():
                    setattr(member, attribute, value)
                written.addfile(member, io.BytesIO(data))
        odd.append(out.getvalue())
    for each in odd:
        assert second_reader.wrong(each)
        with pytest.raises(archive.ArchiveError):
            archive.read(each)


def test_a_valid_record_of_another_election_fails_the_fingerprint_check() -> None:
    report, _ = audit(tiny(), e=bytes(20))
    assert not report.is_anchored
    assert report.findings
    assert not audit(tiny(), e=E[:4])[0].is_anchored, "a shortened E is none"


def test_unsigned_rows_are_noted() -> None:
    files = {name: data for name, data in tiny().items() if name != archive.FINAL}
    report, _ = audit(archive.read(tampering.packed(files, E)), e=E)
    assert any("came after what the nodes last signed" in note for note in report.notes)


@pytest.mark.filterwarnings("ignore::cryptography.utils.CryptographyDeprecationWarning")
def test_a_certificate_with_any_byte_altered_is_read_or_refused() -> None:
    """The library has many ways to say no."""
    said: Any = from_json(tiny()[archive.CERTIFICATES])
    ca, [officer] = from_base64(said["ca"]), map(from_base64, said["officers"])
    for at, flip in product(range(min(len(ca), len(officer))), (1, 64)):
        changed = [each[:at] + bytes([each[at] ^ flip]) + each[at + 1 :] for each in (ca, officer)]
        for pair in ((changed[0], officer), (ca, changed[1])):
            with suppress(ValueError):
                officers.read(officers.write(pair[0], [pair[1]]))


def test_an_altered_certificate_of_the_authority_is_found() -> None:
    """The definition has only its key."""
    said: Any = from_json(tiny()[archive.CERTIFICATES])
    ca = from_base64(said["ca"])
    year = ca.index(b"\x17\x0d") + 2  # when it begins to be good, in ASCII
    for at in (year, len(ca) - 1):
        other = ca[:at] + bytes([ca[at] ^ 1]) + ca[at + 1 :]
        written = to_json(said | {"ca": to_base64(other)})
        assert_found([Altered(f"byte {at}", {**tiny(), archive.CERTIFICATES: written})])


def test_rows_after_the_final_action_are_found() -> None:
    """They could say anything: the cluster's own have no signature."""
    row = encode_row(
        at_us=1,
        by=b"",
        action_id=b"",
        act_object=to_json({"election": to_base64(E), "node": 1}),
        signature=b"",
        what="restored",
    )
    rows = tiny()[archive.ACTIONS] + row + b"\n"
    assert_found([Altered("restored", {**tiny(), archive.ACTIONS: rows})])


def test_a_layers_file_that_nobody_signed_blames_nobody() -> None:
    """The nodes answer for the files that their outcome hashes, and for no others."""
    said: Any = from_json(tiny()[archive.account_name(1, 3)])
    for changes in (
        {"by": 2},
        {"surplus": 50},
        {"helpers": [{"signature": "A" * 86, "trustee": 2}]},
    ):
        more = {
            archive.list_name(1, 9): b"",
            archive.account_name(1, 9): to_json(said | {"weight": 9} | changes),
        }
        assert_found([Altered(str(changes), tiny() | more)])


def test_a_damaged_roll_blames_nobody_for_a_differing_ballot() -> None:
    election = eventful()
    for roll in (b"", election.files()[archive.ROLL].replace(b'"number":1,', b'"number":9,')):
        report = judged(election.files() | {archive.ROLL: roll}, election)
        assert report.findings
        assert report.parties == []


def test_a_layer_beyond_the_last_trustee_is_found() -> None:
    files = tiny()
    last = {name: data for name, data in files.items() if name.startswith("layer-3/weight-1")}
    for layer in "47":
        more = {name.replace("3", layer, 1): data for name, data in last.items()}
        assert_found([Altered(f"layer {layer}", files | more)])
