"""The audit of an officer's review of write-ins, which is counted again from the ballots.

The audit shows what the review did. Whether a spelling really means that person is for people to
judge, from the row in the audit log.
"""

from collections.abc import Callable, Sequence

from quorate_counting.questions import Question
from quorate_counting.result import Result, WriteIns
from quorate_counting.write_ins import CountInput
from quorate_proto.signing.encoding import from_json
from quorate_record.audit.report import Report
from quorate_record.formats import archive
from quorate_record.write_in_review import Review, accepted_in, count_review, results_in


def apply_review(
    count_inputs: Sequence[CountInput], results: list[Result], review: Review, report: Report
) -> list[Result]:
    """Return the results after a review. Report an invalid one, which changes no result."""
    try:
        recounted = count_review(count_inputs, accepted_in(review))
    except ValueError as error:
        report.add_finding(archive.ACTIONS, f"has an invalid review of write-ins: {error}")
        return results
    if recounted != review:
        report.add_finding(archive.ACTIONS, "has a review of write-ins that was counted wrongly")
        return results

    reviewed_results = results_in(review)
    shown_results: list[Result] = []
    for count_input, result in zip(count_inputs, results, strict=True):
        question = count_input.question
        if written := reviewed_results.get(question.id):
            shown_results.append(Result.from_json(question, from_json(written)))
        else:
            shown_results.append(result)
    report.add_note("An officer has decided whom the written names mean; the audit log has how.")
    return shown_results


def describe_write_ins(
    question: Question, write_ins: WriteIns, format_count: Callable[[int], str]
) -> str:
    """Return a phrase with the write-in votes, and where a review has moved them."""
    total = f"write-in votes: {format_count(write_ins.votes)}"
    if not write_ins.is_reviewed:
        return f"{total}, not reviewed"
    moves = zip(question.choices, write_ins.moved, strict=True)
    parts = [f"{format_count(votes)} moved to {name}" for name, votes in moves if votes]
    parts.append(f"{format_count(write_ins.void)} voided")
    return f"{total} ({', '.join(parts)})"
