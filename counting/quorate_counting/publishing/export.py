"""Writers for a result as JSON, CSV and standalone HTML.

The page needs no scripts or network, and its template escapes everything. The CSV has one row for
each choice in each round:

1. Every row has all columns, so that it can be filtered and sorted.
2. A cell that begins like a formula gets an apostrophe, against CSV injection. Control and
   bidi-override characters are escaped.
3. The CSV has every fact that the page and the terminal show.
4. Every `amount` is a number. It is 0 in a row that only has a text.
5. Weights are whole numbers. If they stand for shares, a row has their unit.
"""

import csv
import io
import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from functools import cache
from itertools import permutations

import jinja2

from quorate_counting.decision import with_casting_vote
from quorate_counting.display import visible
from quorate_counting.publishing.certificate import Certificate
from quorate_counting.publishing.charts import marks
from quorate_counting.publishing.corrections import (
    corrections_json,
    describe_corrections,
    describe_dispute,
)
from quorate_counting.publishing.markup import FILTERS
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import sections as sections  # noqa: PLC0414
from quorate_counting.publishing.sections import wording
from quorate_counting.publishing.sentences import CountWording, counts_label
from quorate_counting.publishing.turnout import describe_counting
from quorate_counting.publishing.verdict import outcome_json, verdict
from quorate_counting.questions import Question
from quorate_counting.result import HeadsCount, Result

TEMPLATES = jinja2.PackageLoader("quorate_counting.publishing")
"""The macros and styles of results, which the voting site shares."""


def write_json(publication: Publication) -> bytes:
    """Return indented JSON with the definition, the result and its digest.

    `outcomes` is present if the election uses anything that version 1 of definitions lacks.
    `counts` is present if it has one question, of the kind "choosing". The digest is of the
    canonical form (RFC 8785) of `result`. A casting vote follows the committed count and changes
    `result`, so the digest is then of `committed_result`.

    A sealed election, or one that allowed paper, has `undecided`: the ids of the questions whose
    outcome withheld or uncounted ballots could change. `outcomes` then says so too, while `result`
    stays as the nodes signed it.

    `corrections` is present if officers have changed anything since the announcement. `paper` is
    present if the election allowed paper, and `weight_unit` if its whole weights stand for shares.
    """
    document: dict[str, object] = {"election": publication.name, "outcome": "AVAILABLE"}
    has_doubts = any(each.withheld or each.papers for each in publication.results)
    has_withdrawn = any(each.withdrawn for each in publication.results)
    if publication.about_sealed or publication.paper or has_doubts:
        document["undecided"] = [question.id for question in publication.undecided]
    if publication.definition.version > 1 or has_withdrawn or has_doubts:
        document["outcomes"] = [
            outcome_json(*each, _wording(publication, *each)) for each in publication.counted
        ]
    [(question, result), *more] = publication.counted
    if question.kind == "choosing" and not more:
        document["counts"] = [
            {"choice": choice, "count": count}
            for choice, count in zip(question.choices, result.counts, strict=True)
        ]
    document |= {
        "voted": publication.voted,
        "digest": publication.digest or None,
        "committed": publication.committed,
        "definition": publication.definition.as_json(),
        **_result_json(publication),
    }
    if unit := publication.definition.weight_unit:
        document["weight_unit"] = unit
    if paper := publication.paper:
        numbers = asdict(paper) | {"missing": paper.missing}
        document["paper"] = {it: n for it, n in numbers.items() if n or it != "uncounted"}
    if publication.corrections:
        document["corrections"] = corrections_json(publication)
    if publication.about_sealed:
        first, *others = publication.about_sealed
        document["about_sealed"] = [_for_programs(first), *others]
    return (json.dumps(document, indent=2) + "\n").encode()


def _for_programs(fingerprint_note: str) -> str:
    """Programs find the fingerprint by the words before it, which the formats therefore keep."""
    return fingerprint_note.replace("Secret ballot", "Sealed election")


def _wording(publication: Publication, question: Question, result: Result) -> CountWording:
    return wording(publication, question, result, name=str, neutral=False)


def _result_json(publication: Publication) -> dict[str, object]:
    if not publication.content:
        return {"result": None}
    committed = json.loads(publication.content)
    if not any(result.casting_vote for result in publication.results):
        return {"result": committed}
    decided = list[object]()
    for (question, shown), written in zip(publication.counted, committed["questions"], strict=True):
        result = Result.from_json(question, written)
        if shown.casting_vote:
            result = with_casting_vote(question, result, yes=shown.casting_vote == "yes")
        decided.append(json.loads(result.canonical(question)))
    return {"result": committed | {"questions": decided}, "committed_result": committed}


COLUMNS = ("question", "text", "round", "what", "choice", "amount", "elected")
_FORMULA = ("=", "+", "-", "@")


def write_csv(publication: Publication) -> bytes:
    """Return the CSV in UTF-8, with the byte order mark that spreadsheets need.

    `question`, `round` and `choice` are empty in rows that belong to no single one. `elected` is
    the position among the winners, from 1.
    """
    text = io.StringIO(newline="")
    writer = csv.writer(text)
    writer.writerow(COLUMNS)
    for question, result in publication.counted:
        start = (question.id, " ".join(question.text.split()))
        rows = list(
            _csv_rows(question, result, str(verdict(_wording(publication, question, result))))
        )
        if dispute := describe_dispute(publication, question, result):
            rows.append(("", f"note: {dispute}", "", "", ""))
        for *labels, amount, elected in rows:
            writer.writerow(map(_escape_cell, (*start, *labels, amount or "0", elected)))
    for what, amount in _csv_election_rows(publication):
        writer.writerow(map(_escape_cell, ("", publication.title, "", what, "", amount, "")))
    return text.getvalue().encode("utf-8-sig")


def _csv_election_rows(publication: Publication) -> Iterator[tuple[str, str]]:
    """Yield the columns `what` and `amount`."""
    if publication.has_heads:
        yield "ballots", str(publication.voted)
    if paper := publication.paper:
        yield "paper ballots", str(paper.ballots)
        yield "late marks for paper", str(paper.late_marks)
        yield "missing papers", str(paper.missing)
        if paper.uncounted:
            yield "papers not counted in time", str(paper.uncounted)
    yield from ((f"note: {sentence}", "0") for sentence in describe_counting(publication))
    if unit := publication.definition.weight_unit:
        yield f"weight unit: {unit}", "0"
    if electorate := publication.electorate:
        yield "entitled", str(electorate.voters)
        if publication.definition.uses_weights and electorate.weight:
            if publication.voted_weight is not None and publication.has_weights:
                yield "weight of the ballots", str(publication.voted_weight)
            yield "weight of those entitled", str(electorate.weight)
    sealed = publication.about_sealed
    about_sealed = dict.fromkeys((*map(_for_programs, sealed[:1]), *sealed))
    for sentence in (*describe_corrections(publication, name=str), *about_sealed):
        yield f"note: {sentence}", "0"
    if publication.digest:
        yield f"SHA-256: {publication.digest}", "0"


def _csv_rows(question: Question, result: Result, outcome: str) -> Iterator[Sequence[str]]:
    """Yield the columns `round`, `what`, `choice`, `amount` and `elected`."""
    words = CountWording(question, result, question.choices)
    places = _places(result)
    for name, votes in _totals(result):
        yield "", name, "", words.figure(votes), ""
    for number, choice in enumerate(question.choices):
        amount = words.figure(result.counts[number]) if result.counts else ""
        what = counts_label(question) if result.counts else "place"
        if result.order:
            what = "place"
            amount = str(result.place(number) or "")
        yield "", what, choice, amount, places.get(number, "")
    for number, row in enumerate(result.grades):
        for grade, votes in zip(question.grades, row, strict=True):
            yield "", f"grade: {grade}", question.choices[number], words.figure(votes), ""
    for one, other in permutations(range(len(result.pairs)), 2):
        what = f"preferred to: {question.choices[other]}"
        yield "", what, question.choices[one], words.figure(result.pairs[one][other]), ""
    yield from _csv_round_rows(question, result, words)
    yield "", f"outcome: {outcome}", "", "", ""
    yield from _csv_rule_rows(words)
    yield "", f"method: {question.method}", "", "", ""
    if not question.counting_method.is_motion:
        yield "", "seats", "", str(question.seats), ""
    if result.quota:
        yield "", "quota", "", words.figure(result.quota // result.unit), ""
    for tie in result.ties:
        yield str(tie.round or ""), f"tie: {words.tie(tie)}", "", "", ""


def _totals(result: Result) -> Iterator[tuple[str, int]]:
    yield from (("valid", result.valid), ("blank", result.blank), ("void", result.void))
    if result.withheld:
        yield "withheld at most" if result.withheld_at_most else "withheld", result.withheld


def _csv_rule_rows(words: CountWording) -> Iterator[Sequence[str]]:
    """Yield the decision, and the figures of the question's rules."""
    result = words.result
    names = words.names
    for what, word in (("decision", result.decision), ("casting vote", result.casting_vote)):
        if word:
            yield "", f"{what}: {word}", "", "", ""
    amounts = [("base", "", result.base), ("needed", "", result.needed)] if result.needed else []
    amounts += [("needed", *each) for each in zip(names, result.needed_by_choice, strict=False)]
    amounts += _heads_amounts(result.heads, names) if result.heads else []
    if quorum := result.quorum:
        for by, attendance in (("heads", quorum.heads), ("weight", quorum.weight)):
            if attendance:
                amounts += [(f"quorum by {by}: voted", "", attendance.voted)]
                amounts += [(f"quorum by {by}: needed", "", attendance.needed)]
    for what, name, amount in amounts:
        yield "", what, name, words.figure(amount), ""
    if words.question.counting_method.lists:
        for name, seats in zip(names, result.seats_by_choice, strict=True):
            yield "", "seats won", name, str(seats), ""
    for choice in (*result.runoff, *result.dropped, *result.withdrawn):
        yield "", marks(words, choice)[-1], names[choice], "", ""


def _heads_amounts(heads: HeadsCount, names: Sequence[str]) -> list[tuple[str, str, int]]:
    totals = {"blank": heads.blank, "void": heads.void, "base": heads.base, "needed": heads.needed}
    return [
        *(("by heads: votes", *each) for each in zip(names, heads.counts, strict=True)),
        *((f"by heads: {what}", "", amount) for what, amount in totals.items()),
    ]


def _csv_round_rows(
    question: Question, result: Result, words: CountWording
) -> Iterator[Sequence[str]]:
    places = _places(result)
    for at, each in enumerate(result.rounds, 1):
        for number, choice in enumerate(question.choices):
            elected = places.get(number, "") if number in each.elected else ""
            yield str(at), each.step, choice, words.figure(each.votes[number], result.unit), elected
        yield str(at), "not transferable", "", words.figure(each.lost, result.unit), ""
        if each.cut:
            yield str(at), "decimals cut off", "", words.figure(each.cut, result.unit), ""
        if each.quota:
            yield str(at), "quota", "", words.figure(each.quota, result.unit), ""
        for choice, keep in zip(question.choices, each.keep, strict=False):
            yield str(at), "keep factor", choice, words.factor(keep), ""
        if each.of >= 0:
            yield str(at), f"step: {words.describe_step(each)}", "", "", ""


def _places(result: Result) -> dict[int, str]:
    """Return each winner's position. A list has that of its first seat."""
    return {choice: str(result.elected.index(choice) + 1) for choice in result.elected}


def _escape_cell(cell: str) -> str:
    shown = visible(cell)
    return f"'{shown}" if shown.startswith(_FORMULA) else shown


def write_page(publication: Publication) -> bytes:
    """Return the page in UTF-8."""
    return _render(it=publication, questions=sections(publication), certificate=None, language="en")


def write_certificate_page(certificate: Certificate, language: str = "en") -> bytes:
    """Return a certificate as a page in UTF-8. `language` is the tag of its texts."""
    return _render(it=certificate, certificate=certificate, language=language)


def page_environment() -> jinja2.Environment:
    """Return the environment of `page.html`, and of templates that extend it."""
    environment = jinja2.Environment(
        loader=TEMPLATES,
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters.update(FILTERS)
    return environment


@cache
def _page_template() -> jinja2.Template:
    return page_environment().get_template("page.html")


def _render(**variables: object) -> bytes:
    return _page_template().render(variables).encode()
