"""Test vectors for the definition versions after the first.

`python -m support.trust.versions` writes those that are missing. A written record never changes.
"""

import json
import random
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from quorate_counting import Question, QuestionError
from quorate_counting.registry import METHODS
from quorate_office.roll.electorates.secret import derive_code
from quorate_proto.signing.codes import derive_lookup
from quorate_proto.signing.electorate import electorate_message, read_request_message
from quorate_proto.signing.encoding import digest, from_base64, to_json
from quorate_record.audit.audit import audit
from quorate_record.audit.layers import step_hashes
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report, as_json
from quorate_record.formats import archive
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import PADDED_STEP, WeightClass, max_ballot_bytes
from support import trust
from support.forgery.forging import record
from support.sealed import SealedElection, bylaws, electorates, paper, written_in
from support.sealed.insiders import forge, signs
from support.sealed.memory_cluster import VOTERS
from support.sealed.secret_vote import honest_record
from support.second_reader import answers
from support.second_reader.basis import WrongError
from support.second_reader.rules import needs_version_5

FOLDER = Path(__file__).parent / "records"
TWO_THIRDS = {"at_least": "2/3"}
CORNERS: dict[str, dict[str, Any]] = {
    "no-quorum": {"quorum": {"at_least": "1/1", "by": "both"}, "weighted": False},
    "blank": {"threshold": {"at_least": "1/3"}},
    "withdrawn": {"seats": 4, "threshold": {"at_least": "1/3"}},
    "none": {"none_of_the_above": "B", "majority": TWO_THIRDS | {"of": "ballots"}},
    "one-seat": {"seats": 1, "default_option": "D", "ratios": {"A": "3:1"}, "casting_vote": True},
    "run-off": {"seats": 1, "none_of_the_above": "A", "majority": {"at_least": "1/1"}},
    "ties": {"ties": "none", "weighted": False, "details": {"A": {"statement": "Vote for me."}}},
}
"""Each method is asked in each corner, with those of its fields that the method takes."""


def questions(corner: str, fields: dict[str, Any]) -> list[Question]:
    asked = []
    for method in METHODS.values():
        name = method.short_name
        if name == "cumulative":  # it needs version 5
            continue
        choices = list("ABC" if method.is_motion else "ABCD")
        taken = {"id": f"{name}:{corner}", "text": "?", "choices": choices, "method": name}
        taken |= {"grades": ["bad", "fair", "good"]} if method.scale == "grades" else {}
        asked.append(with_fields(taken, fields))
    return asked


def limited_questions() -> list[Question]:
    """Return the questions of version 5 in each corner, with each of their limits."""
    kinds: dict[str, tuple[str, dict[str, Any]]] = {
        "cumulative": ("cumulative", {}),
        "capped": ("cumulative", {"votes": 12, "max_per_candidate": 10}),
        "max-yes": ("yes-no-abstain", {"max_yes": 2}),
    }
    asked = []
    for corner, fields in (CORNERS | {"lot": {"seats": 3, "weighted": False}}).items():
        for name, (method, limits) in kinds.items():
            taken = bylaws.ask(f"{name}:{corner}", method, choices=list("ABCD"), **limits).as_json()
            asked.append(with_fields(taken, fields))
    return asked


def with_fields(taken: dict[str, Any], fields: dict[str, Any]) -> Question:
    """Return a question with two seats, and with those of the fields that its method takes."""
    for field, value in ({"seats": 2} | fields).items():
        with suppress(QuestionError):
            taken = Question.from_json(taken | {field: value}).as_json()
    return Question.from_json(taken)


def limited_answer(rng: random.Random, question: Question) -> list[object]:
    """Draw answers until one keeps the question's limits."""
    written = question.as_json()
    while True:
        numbers = rng.choices(range(answers.highest(written) + 1), k=len(question.choices))
        with suppress(WrongError):
            answers.check_answer(written, numbers)
            return list(numbers)


def answer(rng: random.Random, question: Question) -> list[object]:
    choices = range(len(question.choices))
    named = rng.sample(choices, rng.randint(1, question.max))
    if question.id.endswith(":blank"):
        return []
    if needs_version_5(question.as_json()):
        return limited_answer(rng, question)
    if question.kind == "scoring":
        return [rng.randint(0, question.best) if each in named else -1 for each in choices]
    return [[each] for each in named] if question.kind == "ranking" else sorted(named)


def hold(asked: list[Question], **changes: Any) -> bytes:
    """Return a record in which Ada does not vote, and Bob's ballot is invalid."""
    padded = (max_ballot_bytes(asked) // PADDED_STEP + 1) * PADDED_STEP
    election = SealedElection(trustees=1, questions=tuple(asked), padded=padded, **changes)
    rng = random.Random(1)  # noqa: S311 - repeatable answers
    election.begin()
    election.cast("bob")
    for name in list(VOTERS)[2:]:
        election.cast(name, *(answer(rng, each) for each in asked))
    for each in asked:
        if each.id.endswith(":withdrawn") and each.candidates:
            election.give(election.about("withdraw-candidate", question=each.id, withdrawn="A"))
    election.close()
    election.open(1)
    election.count()
    election.confirm()
    return record(election.files(), election)


def other_ca() -> bytes:
    return from_base64(json.loads(trust.member(archive.CERTIFICATES))["ca"])


MAKERS = {
    "version-2": lambda: hold(
        [each for each in questions("basic", {}) if each.version == 1], other_cas=(other_ca(),)
    ),
    "version-3": lambda: hold(
        [each for corner in CORNERS.items() for each in questions(*corner)], key_holder="officer"
    ),
    "version-3-meeting-by-heads": honest_record,
    "version-3-meeting-withheld": lambda: honest_record(weighted=True),
    "version-4": lambda: hold(
        questions("heads", {"weighted": False}),
        by_heads=True,
        classes=(WeightClass(1, len(VOTERS)),),
    ),
    "version-4-meeting": lambda: honest_record(weighted=True, count_every_ballot=True),
    "version-4-electorate": lambda: electorates.honest_record("corrections"),
    "version-4-electorate-meeting": lambda: electorates.honest_record("corrections in a meeting"),
    "version-4-paper": lambda: paper.honest_record("paper by post"),
    "version-4-paper-meeting": lambda: paper.honest_record("paper in the hall"),
    "version-4-paper-uncounted": lambda: paper.honest_record("the deadline for paper passes"),
    "version-4-paper-casting-vote": lambda: paper.honest_record(
        "a casting vote beside an uncounted paper"
    ),
    "version-5": lambda: hold(limited_questions()),
    "version-5-paper": lambda: bylaws.honest_record("owners vote by post"),
    "version-5-paper-uncounted": lambda: bylaws.honest_record("an owner's paper is not counted"),
    "version-5-paper-meeting": lambda: bylaws.honest_record("owners vote in the hall"),
    **{
        f"version-5-write-ins{ending}": partial(written_in.honest_record, name)
        for ending, name in (
            ("", "a write-in wins"),
            ("-unreviewed", "write-ins await their review"),
            ("-uncounted", "a write-in beside an uncounted paper"),
            ("-meeting", "a write-in wins in the hall"),
            ("-invalid", "invalid written names"),
        )
    },
    **{
        f"version-6{ending}": partial(written_in.honest_record, name)
        for ending, name in (
            ("", "written names get cumulative votes"),
            ("-unreviewed", "cumulative write-ins await their review"),
            ("-invalid", "invalid votes for written names"),
            ("-complaints", "version 6 waits for complaints about its review"),
        )
    },
    "version-6-no-groups": lambda: forge({}, by=electorates.WithElectorate, groups=()),
    "version-6-elects-people": lambda: hold(
        [
            bylaws.ask("board", "plurality", elects_people=True),
            bylaws.ask("caterer", "irv", elects_people=False),
        ]
    ),
}
INVALID = {
    "invalid-row-signed": lambda: forge(
        {"publish": signs("lengthen", opening_days=0)}, by=paper.WithPaper
    ),
    "invalid-row-unsigned": lambda: forge(
        {"publish": signs("disputed", number=50)}, by=paper.WithPaper
    ),
}
"""Records with an invalid row between the outcome and the final attestation."""
OF_OUTCOME = (
    "undecided",
    "uncounted",
    "uncounted_weight",
    "missing_could_change",
    "disputed_could_change",
)


def values_of(written: bytes) -> dict[str, object]:
    """Audit a record, and return what a reader computes on the way."""
    report, read = audit(archive.read(written))
    assert report.findings == []
    d = read.definition
    charter = Charter.of(read.definition)
    return {
        "version": d.version,
        "E": d.e.hex(),
        **({"M": charter.hash.hex()} if charter else {}),
        "board_message": read.board.message(d.e).hex(),
        "steps": [step.hex() for step in step_hashes(read)],
        "outcome_hash": read.outcome.hash.hex(),
        **(electorate_values(read, report) if d.codes and not d.paper_s else {}),
        **({"paper": report.paper.as_json()} if report.paper else {}),
        **{name: as_json(report)[name] for name in OF_OUTCOME},
    }


def parties_of(written: bytes) -> dict[str, object]:
    [finding] = audit(archive.read(written))[0].findings
    return {"where": finding.where, "parties": list(finding.parties)}


def electorate_values(read: Record, report: Report) -> dict[str, object]:
    """Return the electorate's messages, and the way from its secret to Bob's two key pairs."""
    d = read.definition
    messages = [b""]
    for seq, row in enumerate(read.roll, 1):
        acts = map(to_json, json.loads(row)["acts"])
        messages.append(
            electorate_message(d.cluster, d.electorate_id, seq, digest(messages[-1]), acts)
        )
    bob = read.people[2]
    salt = electorates.salt_of("bob")
    codes = [derive_code(electorates.SECRET, salt, version) for version in (1, 2)]
    return {
        "electorate_id": d.electorate_id.hex(),
        "batch_messages": [each.hex() for each in messages[1:]],
        "corrections": report.corrections.as_json(),
        "secret": electorates.SECRET.hex(),
        "read_token": electorates.READ_TOKEN.hex(),
        "read_request_message": read_request_message("", d.e).hex(),
        "entry": {
            "number": 2,
            "name": "bob",
            "salt": salt.hex(),
            "name_hash": bob.name.hex(),
            "codes": codes,
            "lookup_keys": [derive_lookup(code).hex() for code in codes],
            "ballot_keys": [key.hex() for key in (*bob.former_keys, bob.ballot_key)],
        },
    }


def main() -> None:
    FOLDER.mkdir(exist_ok=True)
    for name, make in (MAKERS | INVALID).items():
        if not (path := FOLDER / f"{name}.qrecord").exists():
            path.write_bytes(make())
        values = (values_of if name in MAKERS else parties_of)(path.read_bytes())
        path.with_suffix(".json").write_text(json.dumps(values, indent=1) + "\n")


if __name__ == "__main__":
    main()
