"""Ballots that a browser makes are those that Python makes, byte for byte.

Many cases go to the browser at once: the way there and back costs more than what is done there.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_counting import Question
from quorate_proto.signing.encoding import digest, to_base64, to_json
from quorate_record.crypto.onion import LayerInput, open_layer
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import archive, ballots, signed_messages
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import Definition
from quorate_record.voters.ballot_file import BallotFile
from support.browsers.booth import Booth, BoothError
from support.forgery import tampering
from support.trust import member, vectors

pytestmark = pytest.mark.long

TRUST = vectors()
CLUSTER = bytes.fromhex(TRUST["cluster"])
DEFINITION = Definition.read(member(archive.DEFINITION))
CODED = [voter for voter in TRUST["voters"] if voter["code"] is not None]
CODE: str = CODED[0]["code"]
RECEIPTS = {each["key"]: each for each in TRUST["receipts"]["receipts"]}
READ = "const definition = await t.readDefinition(given.definition);"
KEYS = "const keys = await t.deriveVoterKeys(given.code, definition.cluster, given.name);"


def file_of(ballot: dict[str, Any]) -> BallotFile:
    """Return a voter's file, with her receipt if she has one."""
    key, seed, signature = (bytes.fromhex(ballot[each]) for each in ("key", "seed", "signature"))
    said = RECEIPTS.get(to_base64(key))
    receipt = None if said is None else Receipt.from_bytes(to_json(said))
    number, weight, vote = ballot["number"], ballot["weight"], tuple(ballot["vote"])
    return BallotFile(DEFINITION, number, weight, key, vote, seed, signature, receipt)


FILES = [file_of(ballot) for ballot in TRUST["ballots"]]


def test_every_layer_is_sealed_to_the_same_bytes(booth: Booth) -> None:
    made = booth.run(
        f"""{READ} return Promise.all(given.ballots.map((each) => t.sealBallot(
          definition, each.weight, t.fromHex(each.key), each.vote, t.fromHex(each.seed))));""",
        definition=DEFINITION.written,
        ballots=TRUST["ballots"],
    )
    for sealed, ballot in zip(made, TRUST["ballots"], strict=True):
        assert [each.hex() for each in sealed["layers"]] == ballot["c"]
        assert [each.hex() for each in sealed["ephemerals"]] == ballot["ephemerals"]
        assert (sealed["tracker"], sealed["cast"].hex()) == (ballot["tracker"], ballot["c"][0])


def test_a_file_that_python_wrote_is_read_and_written_again(booth: Booth) -> None:
    written = [file.written for file in FILES]
    made = booth.run(
        """
        const read = await Promise.all(given.files.map(t.readBallotFile));
        return [await Promise.all(read.map(t.writeBallotFile)), read.map((each) => each.signers)];
        """,
        files=written,
    )
    assert made[0] == written
    signers = [file.receipt.signers(DEFINITION) if file.receipt else () for file in FILES]
    assert made[1] == [sorted(each) for each in signers]


def test_a_changed_file_is_refused_where_python_refuses_it(booth: Booth) -> None:
    cases = [files["a.json"] for _, files in _changed(FILES[0].written)]
    found = booth.run(
        """
        const isRead = (file) => t.readBallotFile(file).then(() => true, () => false);
        return Promise.all(given.cases.map(isRead));
        """,
        cases=cases,
    )
    assert found == [_is_read(case) for case in cases]
    assert not all(found)


def _changed(written: bytes) -> Iterator[tampering.Altered]:
    """Change all but the definition, which has its own test."""
    for altered in tampering.every_field({"a.json": written}):
        if ".definition" not in altered.how:
            yield altered


def _is_read(case: bytes) -> bool:
    try:
        BallotFile.read(case)
    except ValueError:
        return False
    return True


MAKE = f"""
{READ}{KEYS}
const ballot = await t.makeBallot({{
  definition, number: given.number, weight: given.weight, signer: keys.ballot, vote: given.vote,
}});
"""


def made_by(name: str, **more: object) -> dict[str, object]:
    """Return what `MAKE` takes."""
    voter = next(each for each in CODED if each["name"] == name)
    ballot = next(each for each in TRUST["ballots"] if each["name"] == name)
    own = {"code": voter["code"], "name": name, "vote": [[1]]}
    return own | {
        "definition": DEFINITION.written,
        "number": ballot["number"],
        "weight": ballot["weight"],
        **more,
    }


def test_a_ballot_that_was_made_in_a_browser_is_opened_by_the_trustees(booth: Booth) -> None:
    own = made_by("ada")
    file = BallotFile.read(booth.run(f"{MAKE} return t.writeBallotFile(ballot);", **own))
    assert (file.number, file.weight, file.answers) == (own["number"], own["weight"], ([1],))
    given = [LayerInput(file.sealed().cast, file.key)]
    for layer, trustee in enumerate(TRUST["trustees"], 1):
        keys = derive_keys(bytes.fromhex(trustee["seed"]), DEFINITION.election_id)
        opened = open_layer(DEFINITION, layer, file.weight, keys.opening, given)
        given = [LayerInput(entry) for entry in opened.entries]
    vote = ballots.read(DEFINITION, given[0].box)
    assert vote == ballots.Vote(file.sealed().tracker, ((1,),))


@pytest.mark.parametrize("vote", [[[2]], [[0, 1]], [[-1]], [["0"]], [0], [], [[0.5]]])
def test_an_answer_that_would_not_count_is_not_sealed(booth: Booth, vote: list[object]) -> None:
    with pytest.raises(BoothError) as caught:
        booth.run(f"{MAKE} return null;", **made_by("ada", vote=vote))
    assert caught.value.code == "vote-invalid"


def test_a_written_name_changes_no_length_and_survives_in_the_file(booth: Booth) -> None:
    asked = {"id": "q", "text": "?", "choices": ["A"], "method": "plurality", "write_ins": True}
    definition = replace(DEFINITION, questions=(Question.from_json(asked),), padded=192)
    answers = [[], [0], ['Zoë "Z" \\ \U0001f600'], ["é" * 50]]
    made = booth.run(
        f"""{READ} {KEYS}
        const {{ openBallotStore }} = await import("/voter/ballot_store.js");
        const store = await openBallotStore(given.code, definition);
        const voter = {{ definition, number: 1, weight: 1, signer: keys.ballot }};
        const made = [];
        for (const answer of given.answers) {{
          const ballot = await t.makeBallot({{ ...voter, vote: [answer] }});
          await store.save(ballot);
          const lengths = [ballot.cast.length, Object.values(localStorage).join("").length];
          const hasBackupCode = await t.backupCodeOf(ballot).then(() => true, () => false);
          made.push([await t.writeBallotFile(await store.load()), lengths, hasBackupCode]);
        }}
        store.remove();
        return made;""",
        definition=definition.written,
        code=CODE,
        name="ada",
        answers=answers,
    )
    files, lengths, has_backup_code = zip(*made, strict=True)
    assert [BallotFile.read(file).answers[0] for file in files] == answers
    assert len(set(map(tuple, lengths))) == 1
    assert has_backup_code == (True, True, False, False)


def test_a_ballot_is_made_again_from_its_slip_and_from_no_other(booth: Booth) -> None:
    slip, again, wrong = booth.run(
        f"""
        {MAKE}
        const made = (text, of = keys) =>
          t.ballotFromBackupCode(text, definition, of, given.number, given.weight);
        const codeOf = (promise) => promise.then(() => "", (flaw) => flaw.code);
        const slip = await t.backupCodeOf(ballot);
        const again = await made(` ${{slip.toLowerCase().replaceAll("-", " ")}}`);
        const others = Array.from(slip, (letter, at) =>
          slip.slice(0, at) + (letter === "7" ? "8" : "7") + slip.slice(at + 1));
        const strange = await t.deriveVoterKeys(given.code, definition.cluster, "eve");
        const wrong = await Promise.all([
          ...others.filter((_, at) => slip[at] !== "-").map((each) => codeOf(made(each))),
          codeOf(made("")), codeOf(made(slip, strange)), codeOf(made(slip.slice(0, -1))),
        ]);
        const isSame = t.equal(await t.writeBallotFile(again), await t.writeBallotFile(ballot));
        return [slip, isSame, wrong];
        """,
        **made_by("ada"),
    )
    assert set(slip) <= set("0123456789ABCDEFGHJKMNPQRSTVWXYZ-"), (
        "letters of which QR codes are short"
    )
    assert len(slip.replace("-", "")) == 60
    assert again
    assert set(wrong) == {"slip-wrong"}


# ---------------------------------------------------------------------- what nodes answer

HEAR = """
const quorum = new t.Quorum(await t.readBallotFile(given.file));
const heard = [];
for (const [node, answer] of given.answers) {
  await quorum.add(node, answer);
  heard.push([quorum.result, quorum.isOver]);
}
return [heard, await t.writeBallotFile(quorum.ballot), quorum.doubt?.code ?? ""];
"""
ACCEPTED, CLOSED, ALREADY_CAST = 1, 9, 11


def answer(outcome: int, **more: bytes) -> dict[str, object]:
    said = {name: to_base64(more.get(name, b"")) for name in ("receipt", "ballot", "signature")}
    return {"outcome": outcome, "annulled_because": "", **said}


def receipts() -> tuple[BallotFile, list[bytes]]:
    """Return a file without a receipt, and for it one of each node that has signed."""
    whole = FILES[0]
    assert whole.receipt is not None
    [proof] = whole.receipt.proofs
    alone = [replace(proof, signatures=(each,)) for each in proof.signatures]
    told = [replace(whole.receipt, proofs=(each,)).written for each in alone]
    return replace(whole, receipt=None), told


def test_a_ballot_is_cast_when_a_majority_has_signed_and_the_file_has_their_receipt(
    booth: Booth,
) -> None:
    file, [first, second] = receipts()
    strange = FILES[1].receipt
    assert strange is not None
    answers = [
        ("n1", answer(ACCEPTED)),
        ("n2", answer(ACCEPTED, receipt=strange.written)),
        ("n1", answer(ACCEPTED, receipt=first)),
        ("n3", answer(ACCEPTED, receipt=first)),
        ("n2", answer(CLOSED)),
        ("n3", answer(ALREADY_CAST, receipt=second, ballot=digest(file.sealed().cast))),
    ]
    heard, written, _ = booth.run(HEAR, file=file.written, answers=answers)
    assert [result["signed"] for result, _ in heard] == [0, 0, 1, 1, 1, 2]
    assert [(result["isCast"], is_over) for result, is_over in heard] == [
        *[(False, False)] * 5,
        (True, True),
    ]
    read = BallotFile.read(written)
    assert read.receipt is not None
    assert len(read.receipt.signers(DEFINITION)) == DEFINITION.majority


def test_a_refusal_is_believed_when_a_majority_gives_it(booth: Booth) -> None:
    file, _ = receipts()
    answers = [(node, answer(CLOSED)) for node in ("n1", "n1", "n2")]
    heard, _, doubts = booth.run(HEAR, file=file.written, answers=answers)
    assert [result for result, _ in heard[:2]] == [None, None]
    assert (heard[2][0]["outcome"], heard[2][1]) == (CLOSED, True)
    assert doubts == "answer-alone"


def test_another_ballot_is_believed_with_the_voters_own_signature(booth: Booth) -> None:
    file, _ = receipts()
    seed = next(each["ballot_seed"] for each in CODED if each["number"] == file.number)
    other = digest(b"another ballot")
    signature = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(seed)).sign(
        signed_messages.ballot_by_hash(DEFINITION.e, file.key, other)
    )
    answers = [
        ("n1", answer(ALREADY_CAST, ballot=other, signature=file.signature)),
        ("n2", answer(ALREADY_CAST, ballot=other, signature=signature)),
    ]
    heard, _, doubts = booth.run(HEAR, file=file.written, answers=answers)
    assert heard[0] == [None, False]
    assert (heard[1][0]["outcome"], heard[1][1]) == (ALREADY_CAST, True)
    assert booth.run(HEAR, file=file.written, answers=answers[:1])[2] == "answer-unproven"
    assert doubts
