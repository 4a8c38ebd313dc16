"""The keys that an election's file may have, and hints for unknown or misplaced ones."""

from collections.abc import Sequence
from dataclasses import fields
from difflib import get_close_matches
from typing import cast

from quorate_client import SealedTerms
from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import Question
from quorate_office.election_toml.errors import ElectionFileError, FieldPath, Table

SEALED_FIELDS = ("sealed", *(field.name for field in fields(SealedTerms)))
TERMS = (
    "close_by_hand",
    "close_when_all_voted",
    "publish_by_hand",
    "revote",
    "roll_call",
    "weighted",
    "weight_unit",
    "turnout",
    "export",
)
"""The settings of the whole election for how it is voted, counted and published."""
ACCESS_FIELDS = ("codes", "audience", "latecomers", "officers_see_voters", "paper")
"""The settings for who may vote and read, and by which means."""
_BASIC_FIELDS = ("name", "title", "description", "groups", "voters", "opens", "ends", "quorum")
ELECTION_FIELDS = (*_BASIC_FIELDS, *TERMS, *ACCESS_FIELDS, *SEALED_FIELDS, "questions")
ANSWER_FIELDS = ("yes", "no", "abstain")
QUESTION_FIELDS = (*(field.name for field in fields(Question)), *ANSWER_FIELDS, "groups")
DETAILS_FIELDS = tuple(field.name for field in fields(ChoiceDetails))
_RULE_FIELDS = {
    "quorum": ("at_least", "more_than", "by", "counts"),
    "majority": ("at_least", "more_than", "of", "by"),
    "heads_majority": ("at_least", "more_than", "of"),
    "threshold": ("at_least", "more_than"),
}
_SYNONYMS = {
    "abstain": ("abstention",),
    "at_least": ("min", "minimum"),
    "audience": ("members_only", "private", "public", "visibility"),
    "casting_vote": ("chair", "chair_decides", "tie_break"),
    "choices": ("answers", "candidates", "options"),
    "close_when_all_voted": ("all_voted", "auto_close", "close_early"),
    "elects_people": ("chosen", "elected", "elects", "people"),
    "ends": ("close", "closes", "closing", "deadline", "end_date", "until"),
    "groups": ("district", "districts", "electorate", "only_for", "voters"),
    "latecomers": ("additions", "admit", "late"),
    "link": ("homepage", "url", "website"),
    "max_per_candidate": ("cap", "max_votes_per_candidate", "per_candidate"),
    "max_yes": ("max_yes_votes", "yes_limit", "yes_votes"),
    "more_than": ("above", "over"),
    "no": ("against",),
    "none_of_the_above": ("nota", "reopen_nominations", "ron"),
    "of": ("base", "by"),
    "opens": ("begin", "begins", "from", "start", "start_date", "starts"),
    "paper": ("mail", "paper_ballots", "post", "postal"),
    "photo": ("image", "picture"),
    "roll_call": ("named", "recorded", "recorded_vote"),
    "sealed": ("anonymous", "encrypted", "secret"),
    "seats": ("elect", "places", "positions", "vacancies", "winners"),
    "shuffle": ("random", "random_order", "randomise", "randomize"),
    "statement": ("bio", "description", "text"),
    "text": ("name", "prompt", "question", "title"),
    "voters": ("committee", "members", "names"),
    "votes": ("max_votes", "total_votes", "votes_per_voter"),
    "write_ins": ("allow_write_ins", "other", "write_in_candidates"),
    "yes": ("for",),
}
"""Words that people try for a key, and that are not spelled like it."""
DETAILS_HEADING = '[questions.details."Ann Archer"]'
HEADING = "stands in two pairs of brackets above each question: [[questions]]"
"""The end of the message for a mistyped `[[questions]]`."""
_MIN_SIMILARITY = 0.7


def check_headings(table: Table) -> None:
    """Report a key under the wrong heading, which would otherwise be reported as missing."""
    questions = table.get("questions", [])
    if not isinstance(questions, list):
        raise ElectionFileError(("questions",), HEADING)
    for key, value in table.items():
        is_extra_heading = isinstance(value, dict) and "name" in value  # such as [election]
        if is_extra_heading and key not in ELECTION_FIELDS:
            raise ElectionFileError((key,), "remove this heading: the settings stand at the top")
        if key == "details":
            raise ElectionFileError((key,), f"belongs to a question: write {DETAILS_HEADING}")
        if key in QUESTION_FIELDS and key not in ELECTION_FIELDS:
            raise ElectionFileError((key,), "belongs to a question: below its [[questions]]")
    for index, question in enumerate(cast("list[object]", questions)):
        if isinstance(question, dict):
            _check_no_election_keys(cast("Table", question), ("questions", index), table)


def _check_no_election_keys(question: Table, place: FieldPath, election: Table) -> None:
    """Report an election's setting that stands below a question, so that TOML puts it there."""
    for key in question:
        if key == "groups" and _all_have_groups(election):
            continue
        is_of_question = key in QUESTION_FIELDS and key != "groups"
        if key in ELECTION_FIELDS and key not in election and not is_of_question:
            reason = "belongs to the election: above the first [[questions]]"
            raise ElectionFileError((*place, key), reason)


def _all_have_groups(election: Table) -> bool:
    """Return whether the election needs no groups of its own, or may not have any."""
    questions = cast("list[object]", election["questions"])
    have_groups = (isinstance(question, dict) and "groups" in question for question in questions)
    return "voters" in election or all(have_groups)


def check_keys(table: Table, place: FieldPath, known: Sequence[str]) -> None:
    """Raise ElectionFileError for a key that is not `known`, with the likely one."""
    for key in table:
        if key not in known:
            raise ElectionFileError((*place, key), _unknown_key_hint(key, known))


def _unknown_key_hint(key: str, known: Sequence[str]) -> str:
    synonyms = [name for name in known if key in _SYNONYMS.get(name, ())]
    if key == "roll_call" and known == QUESTION_FIELDS:
        return "belongs to the election: above the first [[questions]]"
    if key == "close_when_all_voted" and known != QUESTION_FIELDS:
        return "is only for an election: in a meeting, the chair closes each vote"
    if not synonyms and key in QUESTION_FIELDS:
        return "belongs to the question: on a line of its own, directly below its [[questions]]"
    if known == QUESTION_FIELDS and key in DETAILS_FIELDS:
        return f"belongs to a choice: below a heading such as {DETAILS_HEADING}"
    if known == QUESTION_FIELDS and key in _RULE_FIELDS["majority"]:
        return 'belongs inside a rule: majority = { at_least = "2/3", of = "ballots" }'
    likely = synonyms or get_close_matches(key.lower(), known, n=1, cutoff=_MIN_SIMILARITY)
    hint = f"perhaps {likely[0]}" if likely else f"there are {', '.join(known)}"
    return f"is not known here ({hint})"


def subtable(table: Table, key: str) -> Table:
    """Return a nested table. Any other value is left for the definition's parser to refuse."""
    value = table.get(key)
    return cast("Table", value) if isinstance(value, dict) else {}


def check_rule_keys(table: Table, place: FieldPath) -> None:
    """Raise ElectionFileError for an unknown key in a quorum, a majority or a threshold."""
    for key, known in _RULE_FIELDS.items():
        check_keys(subtable(table, key), (*place, key), known)
