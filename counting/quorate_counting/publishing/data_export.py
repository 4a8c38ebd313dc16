"""Writers for a result as JSON and CSV.

The CSV has one figure or fact in each row, such as a choice's votes in one round. Its column `what`
says which. Its rules:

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
from collections.abc import Iterator
from dataclasses import asdict
from itertools import permutations
from typing import NamedTuple

from quorate_counting.decision import with_casting_vote
from quorate_counting.display import visible
from quorate_counting.publishing.charts import marks
from quorate_counting.publishing.corrections import (
    corrections_json,
    describe_corrections,
    describe_dispute,
    describe_remarks,
)
from quorate_counting.publishing.publication import PaperCount, Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.sentences import CountWording, counts_label
from quorate_counting.publishing.turnout import describe_counting
from quorate_counting.publishing.verdict import (
    describe_tied_winners,
    find_tied_winners,
    outcome_json,
    verdict,
)
from quorate_counting.questions import Question
from quorate_counting.result import Result

COLUMNS = ("question", "text", "round", "what", "choice", "amount", "elected")
"""The header of the CSV."""
_FORMULA_STARTS = ("=", "+", "-", "@")


class _CsvRow(NamedTuple):
    """A row of the CSV, without the two columns that name its question."""

    what: str
    choice: str = ""
    amount: str = "0"
    elected: str = ""
    round: str = ""


def write_json(publication: Publication) -> bytes:
    """Return indented JSON with the definition, the result and its digest.

    `outcomes` is present if the election uses anything that version 1 of definitions lacks.
    `counts` is present if it has one question, of the kind "choosing". The digest is of the
    canonical form (RFC 8785) of `result`. A casting vote follows the committed count and changes
    `result`, so the digest is then of `committed_result`.

    A sealed election, or one that allowed paper, has `undecided`: the ids of the questions whose
    outcome withheld or uncounted ballots could change. `outcomes` then says so too, while `result`
    stays as the nodes signed it. The same holds for ballots that a restore may have lost.

    An election that allowed write-ins has `undecided` too, and `write_ins` with an entry for each
    question that got any. After their review, `outcomes` and `counts` follow the recount.

    `corrections` is present if officers have changed anything since the announcement. `paper` is
    present if the election allowed paper, and `weight_unit` if its whole weights stand for shares.
    `tied_winners` is present if the count does not rank some of a question's winners.
    `all_voted` is present if the election was to close when all had voted, and says whether it did.
    """
    document: dict[str, object] = {"election": publication.name, "outcome": "AVAILABLE"}
    has_doubts = any(
        result.withheld or result.papers or result.lost for result in publication.results
    )
    has_withdrawn = any(result.withdrawn for result in publication.results)
    takes_write_ins = any(question.write_ins for question in publication.definition.questions)
    if publication.about_sealed or publication.paper or has_doubts or takes_write_ins:
        document["undecided"] = [question.id for question in publication.undecided]
    if publication.definition.version > 1 or has_withdrawn or has_doubts:
        document["outcomes"] = [
            outcome_json(question, result, _build_wording(publication, question, result))
            for question, result in publication.counted
        ]

    first_question, first_result = publication.counted[0]
    if first_question.kind == "choosing" and len(publication.results) == 1:
        document["counts"] = [
            {"choice": choice, "count": count}
            for choice, count in zip(first_question.choices, first_result.counts, strict=True)
        ]

    document |= {
        "voted": publication.voted,
        "digest": publication.digest or None,
        "committed": publication.committed,
        "definition": publication.definition.as_json(),
        **_result_json(publication),
        **_tied_winners_json(publication),
    }
    if takes_write_ins:
        document["write_ins"] = _write_ins_json(publication)
    if unit := publication.definition.weight_unit:
        document["weight_unit"] = unit
    if publication.paper:
        document["paper"] = _paper_json(publication.paper)
    if publication.definition.close_when_all_voted:
        document["all_voted"] = publication.all_voted
    if publication.corrections:
        document["corrections"] = corrections_json(publication)
    if publication.about_sealed:
        fingerprint_note, *other_notes = publication.about_sealed
        document["about_sealed"] = [_reword_for_programs(fingerprint_note), *other_notes]
    return (json.dumps(document, indent=2) + "\n").encode()


def _paper_json(paper: PaperCount) -> dict[str, object]:
    numbers = asdict(paper) | {"missing": paper.missing}
    if not paper.uncounted:
        del numbers["uncounted"]
    return numbers


def _tied_winners_json(publication: Publication) -> dict[str, object]:
    """Return the field `tied_winners`, if there are any: each group's names, by question id."""
    groups_by_id: dict[str, list[list[str]]] = {}
    for question, result in publication.counted:
        for winners in find_tied_winners(question, result):
            names = [question.choices[winner] for winner in winners]
            groups_by_id.setdefault(question.id, []).append(names)
    return {"tied_winners": groups_by_id} if groups_by_id else {}


def _write_ins_json(publication: Publication) -> dict[str, object]:
    """Return the write-in votes by question id, with what their review did with them."""
    recounts = dict(publication.recounts)
    entries = dict[str, object]()
    for question, result in publication.counted:
        write_ins = result.write_ins
        if write_ins is None:
            continue
        entry: dict[str, object] = {"votes": write_ins.votes, "reviewed": write_ins.is_reviewed}
        if write_ins.is_reviewed:
            gains = zip(question.choices, write_ins.moved, strict=True)
            entry["moved"] = [{"choice": name, "count": votes} for name, votes in gains if votes]
            entry["void"] = write_ins.void
            entry["void_could_change"] = write_ins.void_could_change
            unlike = zip(question.choices, write_ins.unlike, strict=False)
            entry["unlike"] = [{"choice": name, "count": votes} for name, votes in unlike if votes]
            entry["unlike_at_most"] = write_ins.unlike_at_most
        if question.id in recounts:
            entry["result"] = json.loads(recounts[question.id])
        entries[question.id] = entry
    return entries


def _reword_for_programs(fingerprint_note: str) -> str:
    """Return the note on the fingerprint as JSON and CSV have it.

    People read "Secret ballot", but programs look for "Sealed election" to find the fingerprint.
    """
    return fingerprint_note.replace("Secret ballot", "Sealed election")


def _build_wording(publication: Publication, question: Question, result: Result) -> CountWording:
    """Return the wording for programs, with plain names."""
    return wording(publication, question, result, name=str, neutral=False)


def _result_json(publication: Publication) -> dict[str, object]:
    """Return the field `result`, and `committed_result` if a casting vote has changed it."""
    if not publication.content:
        return {"result": None}
    committed = json.loads(publication.content)
    if not any(result.casting_vote for result in publication.results):
        return {"result": committed}

    # Apply the casting votes to the committed results. `publication.results` have them already, but
    # have also been changed for withheld and uncounted ballots, which `result` must not show.
    decided = list[object]()
    written_results = committed["questions"]
    questions = publication.definition.questions  # without the new names, as they were counted
    for question, shown, written in zip(
        questions, publication.results, written_results, strict=True
    ):
        result = Result.from_json(question, written)
        if shown.casting_vote:
            result = with_casting_vote(question, result, yes=shown.casting_vote == "yes")
        decided.append(json.loads(result.canonical(question)))
    return {"result": committed | {"questions": decided}, "committed_result": committed}


def write_csv(publication: Publication, *further_parts: Publication) -> bytes:
    """Return the CSV in UTF-8, with the byte order mark that spreadsheets need.

    `question`, `round` and `choice` are empty in rows that belong to no single one. `elected` is
    the position among the winners, from 1. The `further_parts` of a set follow in the same table.
    """
    output = io.StringIO(newline="")
    writer = csv.writer(output)
    writer.writerow(COLUMNS)

    def write_row(question_id: str, text: str, row: _CsvRow) -> None:
        cells = (question_id, text, row.round, row.what, row.choice, row.amount, row.elected)
        writer.writerow(map(_escape_cell, cells))

    for part in (publication, *further_parts):
        for question, result in part.counted:
            text = " ".join(question.text.split())
            for row in _question_rows(part, question, result):
                write_row(question.id, text, row)
        for row in _election_rows(part):
            write_row("", part.title, row)
    return output.getvalue().encode("utf-8-sig")


def _election_rows(publication: Publication) -> Iterator[_CsvRow]:
    """Yield the turnout, the notes and the digest."""
    if publication.has_heads:
        yield _CsvRow("ballots", amount=str(publication.voted))
    if publication.paper:
        yield from _paper_rows(publication.paper)
    for sentence in describe_counting(publication):
        yield _CsvRow(f"note: {sentence}")

    if unit := publication.definition.weight_unit:
        yield _CsvRow(f"weight unit: {unit}")
    if electorate := publication.electorate:
        yield _CsvRow("entitled", amount=str(electorate.voters))
        if publication.definition.uses_weights and electorate.weight:
            if publication.voted_weight is not None and publication.has_weights:
                yield _CsvRow("weight of the ballots", amount=str(publication.voted_weight))
            yield _CsvRow("weight of those entitled", amount=str(electorate.weight))

    for sentence in _list_notes(publication):
        yield _CsvRow(f"note: {sentence}")
    if publication.digest:
        yield _CsvRow(f"SHA-256: {publication.digest}")


def _paper_rows(paper: PaperCount) -> Iterator[_CsvRow]:
    yield _CsvRow("paper ballots", amount=str(paper.ballots))
    yield _CsvRow("late marks for paper", amount=str(paper.late_marks))
    yield _CsvRow("missing papers", amount=str(paper.missing))
    if paper.uncounted:
        yield _CsvRow("papers not counted in time", amount=str(paper.uncounted))


def _list_notes(publication: Publication) -> list[str]:
    """Return the corrections, the remarks, and the notes on a sealed election.

    The note on its fingerprint comes for programs first, and then for people if that differs.
    """
    notes = describe_corrections(publication, name=str)
    notes += describe_remarks(publication, name=str)
    if publication.about_sealed:
        fingerprint_note = _reword_for_programs(publication.about_sealed[0])
        notes += dict.fromkeys((fingerprint_note, *publication.about_sealed))
    return notes


def _question_rows(
    publication: Publication, question: Question, result: Result
) -> Iterator[_CsvRow]:
    """Yield all rows of one question."""
    # Amounts are whole weights (rule 5), so this wording lacks the election's unit.
    words = CountWording(question, result, question.choices)
    yield from _total_rows(words)
    yield from _choice_rows(words)
    yield from _write_in_rows(words)
    yield from _round_rows(words)
    yield _CsvRow(f"outcome: {verdict(_build_wording(publication, question, result))}")
    yield from _decision_rows(words)

    yield _CsvRow(f"method: {question.method}")
    if not question.counting_method.is_motion:
        yield _CsvRow("seats", amount=str(question.seats))
    yield from _limit_rows(question)
    if result.quota:
        yield _CsvRow("quota", amount=words.figure(result.quota // result.unit))
    for tie in result.ties:
        yield _CsvRow(f"tie: {words.tie(tie)}", round=str(tie.round) if tie.round else "")
    for sentence in describe_tied_winners(words):
        yield _CsvRow(f"note: {sentence}")
    if dispute := describe_dispute(publication, question, result):
        yield _CsvRow(f"note: {dispute}")


def _limit_rows(question: Question) -> Iterator[_CsvRow]:
    """Yield the cumulative votes or the yes votes that one ballot may have."""
    if question.counting_method.cumulative:
        yield _CsvRow("votes on each ballot", amount=str(question.votes_to_spread))
        yield _CsvRow("most votes for one candidate", amount=str(question.best))
    if question.max_yes:
        yield _CsvRow("most yes votes on each ballot", amount=str(question.max_yes))


def _total_rows(words: CountWording) -> Iterator[_CsvRow]:
    """Yield the valid, blank, void and withheld votes."""
    result = words.result
    yield _CsvRow("valid", amount=words.figure(result.valid))
    yield _CsvRow("blank", amount=words.figure(result.blank))
    yield _CsvRow("void", amount=words.figure(result.void))
    if result.withheld:
        label = "withheld at most" if result.withheld_at_most else "withheld"
        yield _CsvRow(label, amount=words.figure(result.withheld))


def _choice_rows(words: CountWording) -> Iterator[_CsvRow]:
    """Yield each choice's total or place, its grades, and its pairwise comparisons."""
    question = words.question
    result = words.result
    names = question.choices
    for choice, name in enumerate(names):
        position = _position_among_winners(result, choice)
        if result.counts and not result.order:
            yield _CsvRow(
                counts_label(question), name, words.figure(result.counts[choice]), position
            )
        else:
            yield _CsvRow("place", name, str(result.place(choice)), position)

    for choice, votes_by_grade in enumerate(result.grades):
        for grade, votes in zip(question.grades, votes_by_grade, strict=True):
            yield _CsvRow(f"grade: {grade}", names[choice], words.figure(votes))

    for choice, rival in permutations(range(len(result.pairs)), 2):
        votes = result.pairs[choice][rival]
        yield _CsvRow(f"preferred to: {names[rival]}", names[choice], words.figure(votes))


def _write_in_rows(words: CountWording) -> Iterator[_CsvRow]:
    """Yield the write-in votes: all of them, or after a review those moved and those voided."""
    write_ins = words.result.write_ins
    if write_ins is None:
        return
    if not write_ins.is_reviewed:
        yield _CsvRow("write-in votes not reviewed", amount=words.figure(write_ins.votes))
        return
    for name, votes in zip(words.question.choices, write_ins.moved, strict=True):
        if votes:
            yield _CsvRow("write-in votes moved", name, words.figure(votes))
    yield _CsvRow("write-in votes void", amount=words.figure(write_ins.void))


def _round_rows(words: CountWording) -> Iterator[_CsvRow]:
    """Yield the figures of every round."""
    result = words.result
    names = words.question.choices
    for number, count_round in enumerate(result.rounds, 1):
        rows = list[_CsvRow]()
        for choice, name in enumerate(names):
            votes = words.figure(count_round.votes[choice], result.unit)
            is_elected = choice in count_round.elected
            position = _position_among_winners(result, choice) if is_elected else ""
            rows.append(_CsvRow(count_round.step, name, votes, position))
        rows.append(_CsvRow("not transferable", amount=words.figure(count_round.lost, result.unit)))
        if count_round.cut:
            cut = words.figure(count_round.cut, result.unit)
            rows.append(_CsvRow("decimals cut off", amount=cut))
        if count_round.quota:
            rows.append(_CsvRow("quota", amount=words.figure(count_round.quota, result.unit)))
        for name, keep in zip(names, count_round.keep, strict=False):
            rows.append(_CsvRow("keep factor", name, words.factor(keep)))
        if count_round.of >= 0:
            rows.append(_CsvRow(f"step: {words.describe_step(count_round)}"))

        for row in rows:
            yield row._replace(round=str(number))


def _decision_rows(words: CountWording) -> Iterator[_CsvRow]:
    """Yield the decision, and the figures of the question's rules."""
    result = words.result
    names = words.names
    if result.decision:
        yield _CsvRow(f"decision: {result.decision}")
    if result.casting_vote:
        yield _CsvRow(f"casting vote: {result.casting_vote}")

    if result.needed:
        yield _CsvRow("base", amount=words.figure(result.base))
        yield _CsvRow("needed", amount=words.figure(result.needed))
    for name, needed in zip(names, result.needed_by_choice, strict=False):
        yield _CsvRow("needed", name, words.figure(needed))
    yield from _heads_rows(words)
    yield from _quorum_rows(words)

    if words.question.counting_method.lists:
        for name, seats in zip(names, result.seats_by_choice, strict=True):
            yield _CsvRow("seats won", name, str(seats))
    for choice in (*result.runoff, *result.dropped, *result.withdrawn):
        # The last of a choice's marks says that it goes to the run-off, was dropped or withdrew.
        yield _CsvRow(marks(words, choice)[-1], names[choice])


def _heads_rows(words: CountWording) -> Iterator[_CsvRow]:
    """Yield a motion's count by heads, if it needs two majorities."""
    heads = words.result.heads
    if heads is None:
        return
    for name, votes in zip(words.names, heads.counts, strict=True):
        yield _CsvRow("by heads: votes", name, words.figure(votes))
    yield _CsvRow("by heads: blank", amount=words.figure(heads.blank))
    yield _CsvRow("by heads: void", amount=words.figure(heads.void))
    yield _CsvRow("by heads: base", amount=words.figure(heads.base))
    yield _CsvRow("by heads: needed", amount=words.figure(heads.needed))


def _quorum_rows(words: CountWording) -> Iterator[_CsvRow]:
    quorum = words.result.quorum
    if quorum is None:
        return
    for measure, attendance in (("heads", quorum.heads), ("weight", quorum.weight)):
        if attendance:
            yield _CsvRow(f"quorum by {measure}: voted", amount=words.figure(attendance.voted))
            yield _CsvRow(f"quorum by {measure}: needed", amount=words.figure(attendance.needed))


def _position_among_winners(result: Result, choice: int) -> str:
    """Return a winner's position from 1, or "". A list has the position of its first seat."""
    return str(result.elected.index(choice) + 1) if choice in result.elected else ""


def _escape_cell(cell: str) -> str:
    """Return a cell that a spreadsheet shows as it is, and does not run as a formula (rule 2)."""
    escaped = visible(cell)
    return f"'{escaped}" if escaped.startswith(_FORMULA_STARTS) else escaped
