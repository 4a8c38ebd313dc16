"""Write-ins in the booth: names, answers and counts agree with Python's; the form reads them."""

import json
import random
from collections import Counter
from dataclasses import asdict
from itertools import product
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.answers import SPOILT, SPOILT_PACKED, check
from quorate_counting.doubts import Doubts, assess
from quorate_counting.paper import complete, offered
from quorate_counting.write_ins import CountInput, list_spellings, recount, with_new_names
from quorate_counting.written_names import check_name, tidy_name, with_written, with_written_votes
from quorate_proto.signing.folding import fold, spell_out
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.resemblance import find_look_alikes, find_unlike
from support.browsers.booth import Booth, BoothError, serving
from support.samples.spellings import ALIKE, UNLIKE
from support.sealed import written_in
from support.sealed.insiders import forge
from support.trust.versions import FOLDER

pytestmark = pytest.mark.long

BOOTH = Path(__file__).parents[2] / "web/quorate_web/booth"
CHOICES = ["Ann", "Ben", "Cyn"]
ASKED = {"id": "q", "text": "Who?", "choices": CHOICES, "method": "plurality", "write_ins": True}
# By code point the last two are ascending, and by UTF-16 they are not.
SPELLINGS = ["Ann", "ann", "B.EN", "Zoe", "zoe", "Z. Park", "Éva", "éva", "\uff3a", "\U0001f600"]
SEED = b"lot"
COUNT = """
const { countReviewed, withNewNames } = await import("/counting/write_ins.js");
const people = ([voters, weight]) => ({ voters: BigInt(voters), weight: BigInt(weight) });
async function judge(question, result, given) {
  const isReadable = t.isResult(question, result, Boolean(result.write_ins?.moved));
  if (!isReadable) throw new Error(`unreadable: ${JSON.stringify(result)}`);
  const extended = withNewNames(question, result);
  const { undecided, papers, disputed, voided } = await t.assess(extended, result, {
    withheld: people(given.withheld), papers: people(given.papers),
    disputed: people(given.disputed), isPaperDone: given.is_paper_done, disputedMarks: 0n });
  return [result, Boolean(undecided), papers, disputed, voided, undecided === "write-ins"];
}
return JSON.stringify(await Promise.all(JSON.parse(given.cases).map(async (each) => {
  const question = t.question(each.question, "q");
  const profile = each.profile.map(([answer, weight]) => ({ answer, weight: BigInt(weight) }));
  const context = { entitled: people(each.entitled), voted: people(each.voted),
    invalid: BigInt(each.doubts.withheld[1]), withdrawn: each.withdrawn };
  const signed = await t.count(question, profile, given.seed, context);
  const accepted = new Map(each.accepted);
  const reviewed = await countReviewed(question, profile, given.seed, context, accepted);
  return [
    await judge(question, signed, each.doubts),
    reviewed && (await judge(question, reviewed, each.doubts)),
  ];
})));
"""
CHECK_COUNT = """
const { checkCount } = await import("/audit/recount.js");
const reader = await t.openRecord(given.record, () => {});
const steps = await t.readSteps(reader);
const signed = { definition: t.toBase64(reader.definition.e), questions: steps.outcome.questions };
const page = { ...signed, voted: steps.board.rows.length, write_ins: given.reviewed };
await checkCount(reader, steps, JSON.stringify(page));
return reader.findings.map(({ code }) => code);
"""
SHOW_FORM = """async (question, definition) => {
  const { loadCatalogues } = await import("/ui/i18n.js");
  const { questionFieldset } = await import("/form/question.js");
  const { readVote } = await import("/form/answers.js");
  await loadCatalogues();
  const form = document.createElement("form");
  const order = [...question.choices.keys()];
  form.append(questionFieldset(question, 0, 1, { order, withdrawn: [] }, definition));
  document.body.replaceChildren(form);
  globalThis.read = () => {
    const { vote, errors } = readVote([question], new FormData(form), [[]]);
    return errors[0]?.code ?? vote[0];
  };
}"""


@pytest.fixture(scope="module")
def page(chromium):
    with serving(BOOTH) as address, chromium.new_page(bypass_csp=True) as page:
        page.goto(f"{address}/blank")
        yield page


def test_names_are_tidied_and_checked_as_in_python(booth: Booth) -> None:
    characters = [*range(0x100), 0x1680, 0x180E, *range(0x2000, 0x2070), 0x3000, 0xD800, 0xFEFF]
    texts = [f"{letter}e{letter}\u0301 {letter} b{letter}" for letter in map(chr, characters)]
    texts += ["", *(letter * size for letter in 'x"\\é' for size in (50, 51, 100, 101))]
    found = booth.run(
        """const { isWrittenName, tidyName } = await import("/formats/written_names.js");
        return JSON.parse(given.texts).map((text) => [tidyName(text), isWrittenName(text)]);""",
        texts=json.dumps(texts),
    )
    assert found == [[tidy_name(text), not check_name(text)] for text in texts]


def test_answers_are_checked_and_completed_as_in_python(booth: Booth) -> None:
    variants = [
        {},
        {"write_ins": False, "seats": 2},
        {"seats": 2, "min": 2, "blank": False},
        {"seats": 2, "min": 4, "method": "approval"},
        {"choices": ["Ann"], "seats": 2, "method": "cumulative"},
        {"choices": ["Ann"], "seats": 3, "min": 2, "max_per_candidate": 1, "method": "cumulative"},
        {"choices": [], "seats": 2, "method": "cumulative"},
        {"choices": [], "seats": 2},
    ]
    questions = [Question.from_json(ASKED | variant) for variant in variants]
    entries = [0, 2, 3, " Zoe", *SPELLINGS[-2:], ("Zoe", 0), ("Zoe", 1), ("Yan", 2)]
    answers = [answer for size in range(4) for answer in product(entries, repeat=size)]
    cases = [
        (question, withdrawn)
        for question, withdrawn in product(questions, [[], [0], [1, 2], [0, 1, 2]])
        if set(withdrawn) <= set(question.candidates)
    ]
    found = booth.run(
        """const { complete, offered } = await import("/form/offer.js");
        const [cases, answers] = JSON.parse(given.all);
        return JSON.stringify(cases.map(([question, withdrawn]) => answers.map((answer) =>
          t.isAnswer(offered(question, withdrawn), answer) && complete(question, answer, withdrawn),
        )));""",
        all=json.dumps([[(question.as_json(), gone) for question, gone in cases], answers]),
    )
    for (question, withdrawn), completions in zip(cases, json.loads(found), strict=True):
        shown = offered(question, withdrawn)
        for answer, completion in zip(answers, completions, strict=True):
            expected = not check(shown, answer) and list(complete(question, answer, withdrawn))
            assert completion == json.loads(json.dumps(expected)), (question, withdrawn, answer)


def random_question(rng: random.Random) -> Question:
    base = rng.choice(["yes+no", "yes+no+invalid", "ballots", "entitled"])
    fields = ASKED | {
        "choices": CHOICES[: rng.randint(0, 3)],
        "method": rng.choice(["plurality", "approval", "cumulative"]),
        "seats": rng.randint(1, 3),
        "ties": rng.choice(["lot", "lot", "none", "ballot-order", "reverse-ballot-order"]),
    }
    options = {
        "majority": {"more_than": "1/2", "of": base},
        "none_of_the_above": True,
        "quorum": {"at_least": "3/4"},
    }
    if fields["method"] == "cumulative":
        del options["majority"]
        fields |= rng.choice([{}, {"votes": 4}, {"votes": 4, "max_per_candidate": 2}])
    chosen_options = {name: value for name, value in options.items() if rng.random() < 0.3}
    return Question.from_json(fields | chosen_options)


def random_answer(rng: random.Random, question: Question, write_in_chance: float):
    if rng.random() < 0.05:
        return SPOILT
    name_count = rng.randint(1, question.max_write_ins) if rng.random() < write_in_chance else 0
    if question.counting_method.cumulative:
        rows = [*range(len(question.choices)), *rng.sample(SPELLINGS, name_count)]
        given = Counter(
            rng.choices(rows, k=rng.randint(0, question.votes_to_spread)) if rows else ()
        )
        votes = {row: min(given[row], question.best) for row in rows}
        listed = [votes.pop(choice) for choice in range(len(question.choices))]
        return with_written_votes(listed, votes.items())
    room = min(question.max - name_count, len(question.choices))
    chosen = rng.sample(range(len(question.choices)), rng.randint(0, room))
    return with_written(chosen, rng.sample(SPELLINGS, name_count))


def judged(question: Question, result, doubts: Doubts) -> list[object]:
    shown, disputes = assess(with_new_names(question, result), result, doubts, weighted=True)
    is_undecided = shown.decision == "undecided"
    papers = shown.papers.could_change
    written = shown.write_ins
    causes = [written.void_could_change, written.could_change_alone]
    return [result.as_json(question), is_undecided, papers, disputes.could_change, *causes]


def random_case(rng: random.Random):
    """Return a count's input for the browser, and Python's results before and after a review."""
    question = random_question(rng)
    write_in_chance = rng.choice([0.1, 0.7])
    first_answer = (SPELLINGS[3],)
    if question.counting_method.cumulative:
        first_answer = with_written_votes([0] * len(question.choices), [(SPELLINGS[3], 1)])
    profile = Counter({first_answer: 1})
    weights = rng.choice([[1], [1, 2, 30], [2**60]])
    for _ in range(rng.choice([2, 6, 20])):
        profile[random_answer(rng, question, write_in_chance)] += rng.choice(weights)
    withheld = rng.choice([0, 0, 0, 1])
    doubts = Doubts(
        withheld=Headcount(withheld, withheld),
        papers=Headcount(1, 2),
        is_paper_done=rng.random() < 0.7,
        disputed=Headcount(1, 1),
    )
    voted = Headcount(len(profile) + withheld, profile.total() + withheld)
    entitled = Headcount(voted.voters + 2, voted.weight + 3)
    withdrawn = [choice for choice in question.candidates if rng.random() < 0.1]
    given = {"entitled": entitled, "voted": voted, "withdrawn": withdrawn}
    context = Context(weighted=True, invalid=withheld, **given)
    packed = {
        SPOILT_PACKED if answer == SPOILT else pack(question, answer): weight
        for answer, weight in profile.items()
    }

    names = [*question.choices, "Zoe Park", "Éva", "éva", rng.choice(["Max", "zoe-park", "Max "])]
    spellings = [*list_spellings(question, packed), *(["Nobody"] if rng.random() < 0.03 else [])]
    accepted = {spelling: rng.choice(names) for spelling in spellings if rng.random() < 0.8}
    try:
        result = recount(CountInput(question, packed, SEED, context), accepted)
    except ValueError:
        reviewed = None
    else:
        reviewed = judged(question, result, doubts)
    case = {
        "question": question.as_json(),
        "profile": [(answer, str(weight)) for answer, weight in profile.items()],
        "entitled": list(map(str, entitled)),
        "voted": list(map(str, voted)),
        "withdrawn": withdrawn,
        "doubts": asdict(doubts),
        "accepted": list(accepted.items()),
    }
    return case, [judged(question, count(question, packed, SEED, context), doubts), reviewed]


@pytest.mark.parametrize("size", [120, pytest.param(2000, marks=pytest.mark.extended)])
def test_counts_reviews_and_doubts_are_those_of_python(booth: Booth, size: int) -> None:
    rng = random.Random(size)  # noqa: S311 - repeatable cases
    pairs = [random_case(rng) for _ in range(size)]
    found = booth.run(COUNT, cases=json.dumps([case for case, _ in pairs]), seed=SEED)
    for (case, expected), results in zip(pairs, json.loads(found), strict=True):
        assert results == expected, json.dumps(case)
    assert {reviewed is None for _, (_, reviewed) in pairs} == {True, False}


def test_names_resemble_each_other_as_in_python(booth: Booth) -> None:
    texts = sorted({text for pair in (*ALIKE, *UNLIKE) for text in pair})
    pairs = [list(pair) for pair in product(texts, repeat=2)]
    for letter in map(chr, range(0xC0, 0x2B0)):
        spellings = (fold(letter), spell_out(letter))
        pairs += [[f"{letter}x", f"{plain}x"] for plain in spellings if plain.isascii()]
    rivals = ["Tom Park", "Ann"]
    found = booth.run(
        """const { findLookAlikes, findUnlike } = await import("/audit/resemblance.js");
        return JSON.parse(given.pairs).map((pair) => [
          findUnlike(given.rivals, new Map([pair])).size,
          findLookAlikes([], pair).length,
        ]);""",
        pairs=json.dumps(pairs),
        rivals=rivals,
    )
    for pair, counts in zip(pairs, found, strict=True):
        unlike = find_unlike(rivals, dict([pair]))
        assert counts == [len(unlike), len(list(find_look_alikes([], pair)))], pair


def test_audit_lists_the_spellings_as_in_python(booth: Booth) -> None:
    review = written_in.reviews(written_in.REVIEW | {"chair": {"Zoe Park": "Ann"}})
    records = [forge({"announcement": written_in.DEE, "publish": review}, **written_in.WRITTEN)]
    records += [file.read_bytes() for file in sorted(FOLDER.glob("version-6*.qrecord"))]
    for record in records:
        found = booth.run(
            """const { spellings } = await t.verifyElection(given.record);
            return spellings.flat().map(({ spelling, votes, name, isUnlike }) =>
              [spelling, Number(votes), name || null, isUnlike]);""",
            record=record,
        )
        report, _ = audit(archive.read(record))
        assert found == [
            [entry.spelling, entry.votes, entry.counts_for, entry.unlike]
            for entry in report.write_ins
        ]


@pytest.mark.parametrize("name", ["nodes review write-ins", "a review invents votes"])
def test_the_voters_check_believes_no_unsigned_or_miscounted_review(booth: Booth, name) -> None:
    forgery = written_in.WRONG[name]
    assert booth.run(CHECK_COUNT, record=forgery.record()) == [forgery.code]


def test_the_voters_check_believes_no_review_that_the_record_lacks(booth: Booth) -> None:
    reviewed, earlier = (
        (FOLDER / f"version-5-write-ins{ending}.qrecord").read_bytes()
        for ending in ("", "-unreviewed")
    )
    invented = {"chair": {"counts": [0, 9]}}
    assert booth.run(CHECK_COUNT, record=reviewed) == []
    assert booth.run(CHECK_COUNT, record=reviewed, reviewed=invented) == ["result-other"]
    with pytest.raises(BoothError, match="record-unreadable"):  # its server may only be behind
        booth.run(CHECK_COUNT, record=earlier, reviewed=invented)


def test_with_unequal_weights_the_note_says_that_a_name_can_show_the_voter(page: Page) -> None:
    definition = {"classes": [{"weight": 1}, {"weight": 2}]}
    page.evaluate(
        f"(given) => ({SHOW_FORM})(...given)", [Question.from_json(ASKED).as_json(), definition]
    )
    expect(page.get_by_label("Another person's name")).to_have_accessible_description(
        "A name that few voters write can show your share, and so who you are."
    )


def test_a_written_name_never_silently_overrules_a_tick(page: Page) -> None:
    page.evaluate(SHOW_FORM, Question.from_json(ASKED).as_json())
    field = page.get_by_label("Another person's name")
    expect(field).to_have_accessible_description(
        "The election's record shows what you write, together with your other answers."
    )
    page.get_by_label("Somebody else").check()
    assert page.evaluate("read()") == "answer-name-missing"
    page.get_by_label("Ann").check()
    field.fill(" Zoe\u200b  Park ")
    expect(page.get_by_label("Somebody else")).to_be_checked()
    assert page.evaluate("read()") == ["Zoe Park"]
    for other in ("Ann", "No answer"):
        page.get_by_label(other).check()
        assert page.evaluate("read()") == "answer-name-too"
    field.fill("é" * 51)
    assert page.evaluate("read()") == "answer-name-long"


def test_each_written_name_uses_a_choice_and_reveals_the_next_field(page: Page) -> None:
    page.evaluate(SHOW_FORM, Question.from_json(ASKED | {"seats": 2}).as_json())
    fields = page.get_by_role("textbox")
    expect(fields).to_have_count(1)
    page.get_by_label("Cyn").check()
    fields.first.fill("Zoe")
    fields.nth(1).fill("Zoe ")
    assert page.evaluate("read()") == [2, "Zoe"]
    fields.nth(1).fill("Max")
    assert page.evaluate("read()") == "answer-between"
    page.get_by_label("Cyn").uncheck()
    assert page.evaluate("read()") == ["Max", "Zoe"]


def test_a_written_name_gets_several_cumulative_votes(page: Page) -> None:
    question = Question.from_json(ASKED | {"method": "cumulative", "seats": 3})
    page.evaluate(SHOW_FORM, question.as_json())
    names = page.get_by_role("textbox")
    expect(names).to_have_count(1)
    names.first.fill("Zoe")
    assert page.evaluate("read()") == "answer-name-votes"
    for label in ("Another person's name (1)", "Another person's name (1)", "Ben"):
        page.get_by_role("button", name=f"One vote more: {label}").click()
    expect(page.get_by_role("status")).to_contain_text("Votes left: 0 of 3")
    assert page.evaluate("read()") == [0, 1, 0, ["Zoe", 2]]
    page.get_by_role("spinbutton", name="Votes: Another person's name (2)").fill("1")
    assert page.evaluate("read()") == "answer-name-votes"
    names.nth(1).fill("Max")
    assert page.evaluate("read()") == "answer-votes"


def test_a_question_without_a_candidate_asks_for_a_name(page: Page) -> None:
    page.evaluate(SHOW_FORM, Question.from_json(ASKED | {"choices": []}).as_json())
    expect(page.get_by_text("Nobody was nominated")).to_be_visible()
    assert page.evaluate("read()") == []
    page.get_by_role("textbox", name="Name").fill("Zoe")
    assert page.evaluate("read()") == ["Zoe"]


def test_a_shared_browser_tells_every_voter_the_same_about_a_review(page: Page) -> None:
    moved = {"spelling": "Zoe", "name": "Ann", "isUnlike": True}
    unreviewed, wrote_nothing, wrote_zoe = page.evaluate(
        """async (cases) => {
          await (await import("/ui/i18n.js")).loadCatalogues();
          const { mayBeMisread, renderDecisions } = await import("/views/verdict.js");
          return cases.map((verdict) =>
            [mayBeMisread(verdict, true), renderDecisions(verdict, true).textContent ?? ""]);
        }""",
        [{"decisions": decisions} for decisions in (None, [], [moved])],
    )
    assert unreviewed == [False, ""]
    assert wrote_nothing == wrote_zoe
    is_in_doubt, text = wrote_zoe
    assert is_in_doubt
    assert "open your own link again" in text


def test_summary_warns_once_of_a_withdrawn_candidate_who_is_written_in(page: Page) -> None:
    page.evaluate(
        """async (question) => {
          await (await import("/ui/i18n.js")).loadCatalogues();
          const { voteSummary } = await import("/form/summary.js");
          document.body.replaceChildren(voteSummary([question], [["ann", "cyn"]], { q: [2] }));
        }""",
        Question.from_json(ASKED | {"seats": 2}).as_json(),
    )
    expect(page.get_by_text("has withdrawn")).to_have_text(
        ["Cyn has withdrawn. Your ballot is counted without them."]
    )
    expect(page.get_by_text("already on the ballot")).to_contain_text(["Ann"])
