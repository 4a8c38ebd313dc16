"""What a voter types, and what she votes in: codes, definitions and announcements.

Many cases go to the browser at once: the way there and back costs more than what is done there.
"""

import unicodedata
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from itertools import product
from typing import Any, cast

import pytest

from quorate_counting import Question, check
from quorate_proto.signing.confusables import code_spellings, lookalikes
from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_proto.signing.login import login_message
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import Announcement, announcement_gaps
from support.browsers.booth import Booth, BoothError
from support.forgery import tampering
from support.samples.confusables import TYPED_AND_ENROLLED
from support.trust import member, vectors

pytestmark = pytest.mark.long

TRUST = vectors()
CLUSTER = bytes.fromhex(TRUST["cluster"])
DEFINITION = Definition.read(member(archive.DEFINITION))
CODED = [voter for voter in TRUST["voters"] if voter["code"] is not None]
CODE: str = CODED[0]["code"]


def test_a_code_gives_the_same_keys_and_no_page_can_copy_them(booth: Booth) -> None:
    made = booth.run(
        """
        return Promise.all(given.voters.map(async ({ code, name }) => {
          const keys = await t.deriveVoterKeys(await t.readCode(code), given.cluster, ` ${name} `);
          return [keys.login.publicKey, keys.ballot.publicKey, Object.keys(keys.ballot)];
        }));
        """,
        voters=CODED,
        cluster=CLUSTER,
    )
    assert made == [
        [bytes.fromhex(each["login_key"]), bytes.fromhex(each["ballot_key"]), ["publicKey", "sign"]]
        for each in CODED
    ]


def test_a_name_is_looked_for_as_it_is_typed_and_then_with_plain_blanks(booth: Booth) -> None:
    typed = [" Ada ", "Ada \u00a0Lovelace", "Zoe\u0308 B"]
    made = booth.run("return given.typed.map(t.spellings);", typed=typed)
    assert made == [["Ada"], ["Ada \u00a0Lovelace", "Ada Lovelace"], ["Zo\u00eb B"]]


def test_the_browser_tries_the_same_spellings_as_the_client(booth: Booth) -> None:
    typed = [unicodedata.normalize("NFC", name) for pair in TYPED_AND_ENROLLED for name in pair]
    made = booth.run("return given.typed.map(t.spellings);", typed=typed)
    assert made == list(map(lookalikes, typed))
    typed += ["jürgen müller", "ÄNNE O'NEILL-ROTH", "ann"]
    made = booth.run("return given.typed.map(t.codeSpellings);", typed=typed)
    assert made == list(map(code_spellings, typed))


def test_a_code_is_read_however_it_is_typed(booth: Booth) -> None:
    typed: dict[str, str] = TRUST["codes_read"]
    made = booth.run("return Promise.all(given.typed.map(t.readCode));", typed=list(typed))
    assert made == list(typed.values())


@pytest.mark.parametrize(
    ("typed", "flaw"),
    [
        (CODE[:-1], "code-length"),
        (f"{CODE}0", "code-length"),
        ("", "code-length"),
        (CODE.replace("C", "U"), "code-letters"),
        (f"{CODE[:-1]}\u0391", "code-letters"),  # a Greek alpha
        (f"{CODE[:-1]}\u017f", "code-letters"),  # a long s, whose capital is S
        (CODE[1] + CODE[0] + CODE[2:], "code-wrong"),
    ],
)
def test_a_slip_in_a_code_is_told_without_the_code(booth: Booth, typed: str, flaw: str) -> None:
    with pytest.raises(BoothError) as caught:
        booth.run("return t.readCode(given.typed);", typed=typed)
    assert caught.value.code == flaw
    assert CODE[2:20] not in str(caught.value)


def test_a_login_signs_the_same_bytes(booth: Booth) -> None:
    authorities = [None, bytes(range(32))]
    made = booth.run(
        "return given.authorities.map((of) => t.loginMessage(of, given.name, given.challenge));",
        authorities=authorities,
        name="Zo\u00eb",
        challenge=b"c" * 32,
    )
    assert made == [login_message(each, "Zo\u00eb", b"c" * 32) for each in authorities]


def test_a_definition_is_read_with_its_e(booth: Booth) -> None:
    made = booth.run(
        """
        const definition = await t.readDefinition(given.definition);
        return { ...definition, first: t.readFingerprint(definition.printed.toLowerCase()) };
        """,
        definition=DEFINITION.written,
    )
    assert (made["e"], made["printed"]) == (DEFINITION.e, TRUST["E_printed"])
    assert (made["written"], made["majority"]) == (DEFINITION.written, DEFINITION.majority)
    assert made["first"] == DEFINITION.e[:20]
    assert [each["opening_key"] for each in made["trustees"]] == [
        each.opening_key for each in DEFINITION.trustees
    ]


def test_the_definition_of_a_cluster_with_a_new_ca_is_read_and_only_as_version_2(
    booth: Booth,
) -> None:
    later = replace(DEFINITION, other_cas=(b"a former CA", b"the next one"))
    cases = [
        later.written,
        to_json(cast("dict[str, Any]", from_json(later.written)) | {"version": 1}),
        to_json(cast("dict[str, Any]", from_json(later.written)) | {"other_cas": list[str]()}),
        to_json(cast("dict[str, Any]", from_json(DEFINITION.written)) | {"version": 2}),
    ]
    found = booth.run(
        """
        return Promise.all(given.cases.map((each) =>
          t.readDefinition(each).then(({ e }) => e, (flaw) => flaw.code)));
        """,
        cases=cases,
    )
    assert found == [later.e, *["member-wrong"] * 3]


def test_a_definition_that_python_reads_is_read_and_no_weak_key_is_taken(booth: Booth) -> None:
    """The page leaves questions' own rules, and what else does not fit, to those who signed."""
    cases = [
        files[archive.DEFINITION]
        for _, files in tampering.every_field({archive.DEFINITION: DEFINITION.written})
    ]
    weak = to_base64(bytes(32))
    for kind, member_name in (("nodes", "receipt_key"), ("trustees", "opening_key")):
        said = cast("dict[str, Any]", from_json(DEFINITION.written))
        said[kind][0][member_name] = weak
        cases.append(to_json(said))
    found = booth.run(
        """
        return Promise.all(given.cases.map(async (each) => {
          try { return (await t.readDefinition(each)).e; } catch (flaw) { return flaw.code; }
        }));
        """,
        cases=cases,
    )
    for case, read in zip(cases, found, strict=True):
        with suppress(ValueError):
            assert read == Definition.read(case).e
    assert found[-2:] == ["member-wrong"] * 2


def test_an_answer_may_be_given_exactly_where_python_counts_it(booth: Booth) -> None:
    choices = ("Ann", "Ben", "Cyn")
    questions = [
        Question("q", "Who?", choices, method, least, most, blank=blank)
        for method in ("approval", "irv", "plurality", "schulze", "score", "scottish-stv", "star")
        for least, most in ((1, 1), (1, 3), (2, 2))
        for blank in (True, False)
    ]
    questions += [
        Question("q", "Who?", choices, "score", 1, 3, top=9),
        Question("q", "Who?", choices, "majority-judgment", 1, 3, grades=("bad", "good")),
    ]
    numbers = [-1, 0, 1, 2, 3, 5, 9]
    answers: list[object] = [[list(each) for each in ranks] for ranks in _rankings()]
    answers += [list(each) for length in (0, 1, 2, 3) for each in product(numbers, repeat=length)]
    answers += [[True], ["0"], [[]], [0, [1]], 0, "", {}]
    definition = cast("dict[str, Any]", from_json(DEFINITION.written))
    written = to_json(definition | {"questions": [each.as_json() for each in questions]})
    found = booth.run(
        """
        const { questions } = await t.readDefinition(given.written);
        return questions.map((question) => given.answers.map((each) => t.isAnswer(question, each)));
        """,
        written=written,
        answers=answers,
    )
    assert found == [[not check(question, each) for each in answers] for question in questions]


def _rankings() -> Iterator[tuple[tuple[int, ...], ...]]:
    """Yield two ranks of up to two choices each, good and bad ones."""
    ranks = [each for length in (1, 2) for each in product(range(4), repeat=length)]
    yield from ((rank,) for rank in ranks)
    yield from product(ranks, repeat=2)


def test_a_ballot_is_sealed_only_where_python_would(booth: Booth) -> None:
    written = member(archive.ANNOUNCEMENT)
    altered = list(tampering.every_field({archive.ANNOUNCEMENT: written}))
    cases = [written, *(files[archive.ANNOUNCEMENT] for _, files in altered)]
    found = booth.run(
        """
        const definition = await t.readDefinition(given.definition);
        return Promise.all(given.cases.map((each) => t.missingSignatures(definition, each)));
        """,
        definition=DEFINITION.written,
        cases=cases,
    )
    assert found[0] == []
    for case, lacks in zip(cases, found, strict=True):
        assert bool(lacks) >= bool(_lacks(case)), (case, lacks)


def _lacks(written: bytes) -> list[str]:
    try:
        return announcement_gaps(DEFINITION, Announcement.read(written))
    except ValueError:
        return ["unreadable"]
