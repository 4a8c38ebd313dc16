"""The last part of an audit: recounting the decrypted ballots, and reporting progress."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from quorate_counting import Headcount, Question, Result
from quorate_counting.decision import awaits_casting_vote, missed_majorities, with_casting_vote
from quorate_counting.doubts import Assessment, Doubts, assess
from quorate_counting.publishing import sentences
from quorate_counting.publishing.corrections import describe_effect
from quorate_counting.publishing.verdict import brief_verdict, outcome_json
from quorate_counting.questions import YES
from quorate_record.audit.actions import SECOND_US, ElectionHistory
from quorate_record.audit.blame import Coverage
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report, format_utc
from quorate_record.formats import archive, ballots, tally
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import Outcome

DAY_US = 24 * 3600 * SECOND_US
_MAX_CHOICES_SHOWN = 10  # choices in a sentence


def audit_outcome(
    record: Record,
    steps: Sequence[bytes],
    history: ElectionHistory,
    coverage: Coverage,
    report: Report,
) -> None:
    """Recount the ballots and check the published outcome."""
    outcome = record.outcome
    if history.outcome and (outcome is None or record.outcome_signed is None):
        report.add_finding(
            archive.OUTCOME_SIGNED, "or the outcome is missing, and officers published it"
        )
    _audit_final_action(record, history, coverage, report)
    if outcome is None:
        return
    if len(steps) <= len(record.definition.trustees):
        report.add_finding(
            archive.OUTCOME, "is present before all layers were opened", coverage.outcome
        )
        return
    _recount(record, outcome, steps[-1], history, coverage, report)
    if history.outcome and history.outcome != outcome.hash:
        report.add_finding(archive.ACTIONS, "the officers' action names a different outcome")
    signed = record.outcome_signed
    if signed is not None:
        rows = {row.written for row in record.actions if row.is_about(record.definition.e)}
        if signed.act.what != "outcome" or signed.act.written not in rows:
            report.add_finding(archive.OUTCOME_SIGNED, "its action is not in the audit log")


def _audit_final_action(
    record: Record, history: ElectionHistory, coverage: Coverage, report: Report
) -> None:
    """Check the action that confirms or annuls, and that nothing follows it."""
    if record.final is not None and record.final.act != history.final_action:
        report.add_finding(
            archive.FINAL, "is not the first action that confirms or annuls", coverage.final
        )
    if history.final_action is None:
        return
    rows = record.actions.index(history.final_action) + 1
    if record.final is not None and len(record.actions) > rows:
        report.add_finding(archive.ACTIONS, f"continues after the final action, row {rows}")
    if history.final_action.what == "annul":
        board = record.board
        outcome = record.outcome
        if board is not None and board.actions.count >= rows:
            report.add_finding(
                archive.BOARD, "was signed after the election was annulled", coverage.board
            )
        if outcome is not None and outcome.actions.count >= rows:
            what = "was counted after the election was annulled"
            report.add_finding(archive.OUTCOME, what, coverage.outcome)


def report_progress(
    record: Record, history: ElectionHistory, steps: Sequence[bytes], report: Report
) -> None:
    """Report how far the election has progressed, and any irregularities."""
    report.reached = _progress(record, history, len(steps) - 1)
    is_waiting = history.final_action is None and len(steps) <= len(record.definition.trustees)
    if record.board is not None and is_waiting:
        report.due_us = history.closed_us + history.opening_days * DAY_US
    if history.differs:
        missing = f"Ballots with a receipt that are missing from the board: {len(history.differs)}."
        report.add_note(missing, first=True)
    if record.definition.meeting:
        report.add_note("Attendance and proxies rest on the officers' word.")
    elif history.closed_early:
        report.add_note(
            f"An officer ended the voting early, on {format_utc(history.ends_us)}, as the "
            "definition allows."
        )
    if record.definition.key_holder:
        report.add_note(
            f"The officer {record.definition.trustees[0].name} alone holds the key. Anyone with "
            "that key can read how each voter voted."
        )
    if record.withheld():
        weights = ", ".join(map(record.definition.format_weight, record.withheld()))
        report.add_note(f"So few ballots had a weight of {weights} that they stay sealed.")
    for name, times in Counter(name for name, _ in history.seen).items():
        steps_seen = "a step" if times == 1 else f"{times} steps"
        report.add_note(f"Auditor {name} saw {steps_seen} when it was published.")


def describe_closest_margin(record: Record) -> str:
    """Return a space and a sentence with the smallest winning margin, or "" if there is none."""
    margins = list(_margins(record))
    if not margins:
        return ""
    margin, is_weight = min(margins)
    by = record.definition.format_weight(margin) if is_weight else f"{margin:,}"
    return f" The closest decision was by {by}."


def _margins(record: Record) -> Iterator[tuple[int, bool]]:
    """Yield each winning margin, and whether it is a weight."""
    try:
        results = tally.results(record.definition, record.outcome) if record.outcome else []
    except ValueError:
        return
    for question, result in zip(record.definition.questions, results, strict=False):
        lost = [votes for at, votes in enumerate(result.counts) if at not in result.elected]
        is_weight = tally.is_weighted(question)
        if question.counting_method.is_motion:
            for each in missed_majorities(result) or (result, result.heads):
                if each and each.needed:
                    surplus = each.counts[YES] - each.needed
                    yield max(surplus + 1, -surplus), is_weight and each is result
        elif question.counting_method.most_votes_win and result.elected and lost:
            yield min(result.counts[at] for at in result.elected) - max(lost), is_weight


def _progress(record: Record, history: ElectionHistory, layers_off: int) -> str:
    if history.final_action is not None:
        is_annulled = history.final_action.what == "annul"
        if record.final is not None:
            return "annulled" if is_annulled else "final"
        # An officer could have replaced an annulment with a confirmation in this copy.
        done = "annulled" if is_annulled else "confirmed"
        return f"{done} by an officer, and the nodes have not signed that yet: provisional"
    if record.outcome is not None:
        if history.outcome:
            return "provisional: counted, and complaints may still come"
        return "counted, and not published by the officers yet"
    if record.board is not None:
        return f"closed; {layers_off} of {len(record.definition.trustees)} layers are opened"
    if record.announcement is None:
        if not history.announced:
            return "defined, and not announced yet: nobody may vote"
        # Nodes publish it like this until most of them have signed, so nothing need be wrong.
        lacks = "most nodes have yet to sign that, or this copy lacks it"
        return f"an officer has announced it, and {lacks}: nobody may vote"
    return "closed; no board yet" if history.closed_us else "announced; not closed yet"


def count_record(record: Record, history: ElectionHistory, actions: Head, step: bytes) -> Outcome:
    """Count the opened ballots. `actions` and `step` are the outcome's fields of these names."""
    given = tally.Circumstances(
        record.electorate(), record.voted(), history.withdrawn, record.withheld()
    )
    return tally.tally(record.definition, _last_lists(record), given, (actions, step))


def _last_lists(record: Record) -> dict[int, Sequence[bytes]]:
    last = len(record.definition.trustees)
    return {weight: record.lists.get((last, weight), ()) for weight in record.weights()}


def _recount(  # noqa: PLR0913, PLR0917 - a record, and what the audit knows of it
    record: Record,
    outcome: Outcome,
    step: bytes,
    history: ElectionHistory,
    coverage: Coverage,
    report: Report,
) -> None:
    last = len(record.definition.trustees)
    lists = _last_lists(record)
    counted = count_record(record, history, outcome.actions, step)
    if counted.written == record.files[archive.OUTCOME]:
        _report_results(record, history, _decided(record, counted, history, report), report)
        report.add_check(
            "votes", sum(map(len, lists.values())), "counted again, with the same outcome"
        )
        for note in _notes(record, outcome):
            report.add_note(note)
    elif outcome.step == step:  # otherwise the mismatch is already reported
        whole = all(record.has_intact_list(last, weight) for weight in lists)
        wrong = ", ".join(_differences(counted, outcome)) or "its encoding is not canonical"
        at_fault = coverage.outcome if whole else ()
        report.add_finding(archive.OUTCOME, f"was counted wrongly: {wrong}", at_fault)


def _decided(
    record: Record, outcome: Outcome, history: ElectionHistory, report: Report
) -> Iterator[Result]:
    """Yield the results after the casting votes, and report those that had no tie to decide."""
    results = tally.results(record.definition, outcome)
    for question, result in zip(record.definition.questions, results, strict=True):
        yes = history.casting_votes.get(question.id)
        if yes is not None and awaits_casting_vote(question, result):
            yield with_casting_vote(question, result, yes=yes)
            continue
        if yes is not None:
            what = f"has a casting vote on the question {question.id!r}, which is not tied"
            report.add_finding(archive.ACTIONS, what)
        yield result


def withheld_ballots(record: Record) -> Headcount:
    """Return the number of ballots on the board that stay sealed, and their weight."""
    weights = [weight for weight in record.withheld() for _ in record.cast[weight]]
    return Headcount(len(weights), sum(weights))


def doubts_of(record: Record, history: ElectionHistory) -> Doubts:
    """Return the doubts about the count of a record that has a board."""
    disputed = set(history.disputed)
    cast = {row.number: row.weight for row in record.rows}
    absent = {
        number: record.definition.ballot_weight(number, record.people[number].weight)
        for number in (record.marks.keys() & record.people.keys()) - cast.keys()
    }
    weights = cast | absent  # a false mark takes a vote even without a paper
    return Doubts(
        withheld=withheld_ballots(record),
        papers=Headcount(len(absent), sum(absent.values())),
        is_paper_done=history.papers is not None,
        disputed=Headcount(len(disputed), sum(weights.get(each, 0) for each in disputed)),
        disputed_marks=len(disputed & record.marks.keys()),
    )


def _report_results(
    record: Record, history: ElectionHistory, results: Iterable[Result], report: Report
) -> None:
    doubts = doubts_of(record, history)
    for question, result in zip(record.definition.questions, results, strict=True):
        assessed = assess(question, result, doubts, weighted=tally.is_weighted(question))
        report.results.append(_sentence(record, question, assessed, doubts))
        report.outcomes.append(outcome_json(question, assessed.result))
        if doubts.disputed.voters:
            report.disputed_could_change[question.id] = assessed.disputes.could_change
        if assessed.result.papers and doubts.is_paper_done:
            report.missing_could_change[question.id] = assessed.result.papers.could_change
        if result.casting_vote and assessed.result.decision == "undecided":
            report.add_note(f"The casting vote on the question {question.id!r} decides nothing.")


def _notes(record: Record, outcome: Outcome) -> Iterator[str]:
    if outcome.electorate is not None and outcome.voted is not None:
        entitled = outcome.electorate.voters
        voted = outcome.voted.voters
        yield f"By the signed roll, {entitled:,} were entitled to vote, and {voted:,} voted."
    reasons = Counter(str(ballots.read(record.definition, each)) for each in outcome.invalid)
    for reason, times in reasons.items():
        yield f"{times} of the opened ballots are invalid, and not counted: {reason}."
    if outcome.duplicates:
        yield f"{len(outcome.duplicates)} trackers came more than once; each of their votes counts."


def _differences(counted: Outcome, outcome: Outcome) -> list[str]:
    parts = ("duplicates", "electorate", "invalid", "questions", "voted", "withheld")
    return [part for part in parts if getattr(counted, part) != getattr(outcome, part)]


def _sentence(record: Record, question: Question, assessed: Assessment, doubts: Doubts) -> str:
    """Return the outcome with its rules, and the votes."""
    result = assessed.result
    unit = record.definition.weight_unit if tally.is_weighted(question) else ""
    words = sentences.CountWording(
        question, result, question.choices, weighted=bool(unit), weight_unit=unit
    )
    figure = record.definition.format_weight if unit else "{:,}".format
    said = brief_verdict(words).removesuffix(".")
    if doubts.disputed.voters:
        said += ". " + describe_effect(words, assessed.disputes, of_marks=doubts.disputed_marks > 0)
    parts = [f"{question.text or question.id} {said.removesuffix('.')}"]
    if result.counts and len(result.counts) <= _MAX_CHOICES_SHOWN:
        counts = zip(question.choices, result.counts, strict=True)
        listed = ", ".join(f"{choice} {figure(count)}" for choice, count in counts)
        parts.append(f"{words.measured(sentences.counts_label(question))}: {listed}")
    parts.append(f"{figure(result.blank)} blank")
    if result.void and record.definition.paper_s:
        parts.append(f"{figure(result.void)} spoilt or void")
    return "; ".join(parts)
