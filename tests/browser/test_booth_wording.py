"""The booth reads, words and renders questions as Python does."""

import json
import re
from html import unescape
from itertools import combinations, product

import pytest

from quorate_counting import Question
from quorate_counting.paper import complete, display_order, offered
from quorate_counting.publishing.markdown import to_html, with_links
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sentences import display_names
from quorate_counting.questions import BYLAWS_VERSION
from quorate_counting.registry import METHODS
from quorate_office.i18n import LANGUAGES, translations
from support.browsers.booth import Booth, BoothError
from support.samples.informed import HOSTILE, ORDINARY, QUESTIONS

pytestmark = pytest.mark.long

BASE = {"id": "q", "text": "?", "choices": ["A", "B", "__proto__"]}
MOTION = {"id": "q", "text": "?", "method": "motion"}
SHARES = ({"at_least": "4/6"}, {"more_than": "1/2"}, {"at_least": "1/1"}, {"at_least": "3/7"})
BASES = ("yes+no", "yes+no+invalid", "ballots", "entitled", "present")
KINDS = (MOTION, BASE | {"method": "yes-no-abstain"}, BASE | {"method": "plurality"})
VARIANTS = [
    *(kind | {"majority": share | {"of": of}} for kind, share, of in product(KINDS, SHARES, BASES)),
    *(MOTION | {"quorum": {"at_least": "50/100", "by": by}} for by in ("heads", "weight", "both")),
    *(
        MOTION | {"quorum": rule | {"counts": counts}}
        for rule in ({"at_least": "1/2", "by": "both"}, {"more_than": 20, "by": "weight"})
        for counts in ("present", "represented")
    ),
    *(MOTION | {"quorum": {"more_than": 20, "by": by}} for by in ("heads", "weight")),
    *(MOTION | {flag: on} for flag in ("casting_vote", "weighted") for on in (True, False)),
    *(KINDS[2] | {"majority": {}, "runoff": n, "seats": s} for n in (0, 3) for s in (1, 2)),
    *(BASE | {"method": each, "none_of_the_above": True} for each in ("irv", "meek", "score")),
    *(
        MOTION | {"heads_majority": share | {"of": of}, "weighted": True}
        for share, of in zip(SHARES, BASES, strict=False)
    ),
    MOTION | {"majority": {"more_than": "1/2", "by": "both"}, "casting_vote": True},
    BASE | {"method": "schulze", "default_option": "No", "option_quorum": 5, "weighted": True},
    BASE | {"method": "sainte-lague", "seats": 1000, "list_sizes": [1, 2, 3]},
    BASE | {"method": "plurality", "seats": 4},
    BASE | {"method": "yes-no-abstain", "max_yes": 2},
    *(BASE | {"method": "cumulative", "votes": 3, "weighted": on} for on in (True, False)),
    BASE | {"method": "plurality", "ties": "reverse-ballot-order"},
    BASE | {"method": "schulze", "default_option": "No", "ratios": {"__proto__": "2:1"}},
    *(
        BASE | {"method": rule}
        for rule, each in METHODS.items()
        if each.scale != "grades"
        if not each.is_motion
    ),
]
ALL = [*QUESTIONS, *map(Question.from_json, VARIANTS)]
READ = "const questions = JSON.parse(given.questions).map((each) => t.question(each, 'q'));"


def written(*questions: Question) -> str:
    return json.dumps([question.as_json() for question in questions])


@pytest.mark.parametrize("unit", ["", "0.01"])
@pytest.mark.parametrize("language", LANGUAGES)
def test_rules_and_versions_agree(booth: Booth, language: str, unit: str) -> None:
    worded = booth.run(
        READ
        + """const { loadCatalogues, setLanguage } = await import("/ui/i18n.js");
        const { describeRules } = await import("/form/rules.js");
        setLanguage(given.language);
        await loadCatalogues();
        const { unit } = given;
        const versions = (each) => [t.needsVersion3(each), t.needsVersion5(each)];
        return questions.map((each) => [describeRules(each, unit), ...versions(each)]);""",
        questions=written(*ALL),
        language=language,
        unit=unit,
    )
    gettext = translations(language).gettext
    for question, (rules, is_newer, needs_version_5) in zip(ALL, worded, strict=True):
        names, weighted = display_names(question, gettext), bool(question.weighted)
        assert rules == describe_rules(
            question, weighted=weighted, gettext=gettext, names=names, weight_unit=unit
        )
        assert is_newer == (question.version > 1)
        assert needs_version_5 == (question.version == BYLAWS_VERSION)


@pytest.mark.parametrize(
    "change",
    [
        {"details": {"Ann": {"link": "javascript:alert(1)"}}},
        {"details": {"Ann": {"photo": "../sealed/site"}}},
        {"details": {"Eve": {"statement": "?"}}},
        {"none_of_the_above": "Eve"},
        {"majority": {"of": "ballots"}},
        {"method": "borda"},
    ],
)
def test_a_question_that_python_would_not_write_is_refused(
    booth: Booth, change: dict[str, object]
) -> None:
    with pytest.raises(BoothError):
        booth.run("t.question(given.question, 'q')", question=QUESTIONS[1].as_json() | change)


def test_markdown_gives_the_same_elements(booth: Booth) -> None:
    texts = [*HOSTILE, *ORDINARY]
    rendered = booth.run(
        """const { prose } = await import("/ui/markdown.js");
        return given.texts.map((text) => prose(text).innerHTML);""",
        texts=texts,
    )
    for text, html in zip(texts, rendered, strict=True):
        assert events(html) == events(to_html(text)), text


def test_addresses_in_a_wording_give_the_same_links(booth: Booth) -> None:
    texts = [
        "See https://example.org/a_(1).pdf?",
        "[It](http://example.org), <b>https://a.b/c</b>.",
    ]
    rendered = booth.run(
        """const { withLinks } = await import("/ui/markdown.js");
        const { make } = await import("/ui/dom.js");
        return given.texts.map((text) => make("p", {}, withLinks(text)).innerHTML);""",
        texts=texts,
    )
    for text, html in zip(texts, rendered, strict=True):
        assert events(html) == events(with_links(text)), text


def events(html: str) -> list[object]:
    """Return the tags and texts of some HTML, however it is escaped."""
    return [unescape(part) for part in re.split("(<[^>]*>)", html)]


def test_orders_and_withdrawals_agree(booth: Booth) -> None:
    cases = [
        (Question.from_json(BASE | {"method": method, "min": least, "blank": False} | more), gone)
        for method, least in product(("approval", "irv", "score"), (1, 3))
        for more in ({"shuffle": True}, {"shuffle": True, "none_of_the_above": True})
        for count in range(4)
        for gone in combinations(range(3), count)
    ]
    first = {"choosing": (0,), "ranking": ((0,),), "scoring": (4, -1, -1, -1)}
    answers = [() if 0 in gone else first[q.kind][: len(q.choices)] for q, gone in cases]
    found = booth.run(
        READ
        + """const { complete, offered, ordersOf } = await import("/form/offer.js");
        const orders = await ordersOf({ e: Uint8Array.of(171), questions }, "seed");
        return questions.map((question, at) => {
          const { min, max, blank } = offered(question, given.gone[at]);
          const answer = complete(question, given.answers[at], given.gone[at]);
          return [orders[at], min, max, blank, answer];
        });""",
        questions=written(*(question for question, _ in cases)),
        gone=[gone for _, gone in cases],
        answers=answers,
    )
    for (question, gone), answer, each in zip(cases, answers, found, strict=True):
        shown, order = offered(question, gone), display_order(question, "seedab")
        expected = [order, shown.min, shown.max, shown.blank, complete(question, answer, gone)]
        assert each == json.loads(json.dumps(expected))


@pytest.mark.parametrize(("age_ms", "requests"), [(1000, 0), (6000, 1)])
def test_a_ballot_opens_only_on_a_status_of_the_last_seconds(
    booth: Booth, age_ms: int, requests: int
) -> None:
    script = """const { keepStatus, recentStatus } = await import("/api/election.js");
        const [e, now, usual] = [new Uint8Array(32), Date.now, fetch];
        let requests = 0;
        Date.now = () => 0;
        keepStatus(t.toBase64(e), { stage: "OPEN", time: 1 });
        Date.now = () => given.age_ms;
        globalThis.fetch = async () => Response.json({ requests: ++requests });
        await recentStatus({ e }).finally(() => ([Date.now, globalThis.fetch] = [now, usual]));
        return requests;"""
    assert booth.run(script, age_ms=age_ms) == requests
