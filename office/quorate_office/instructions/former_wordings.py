"""Stores the wordings that a meeting's votes have had, for the instructions that refer to them.

Rule 1. An instruction is for one wording. It also counts for a wording that an officer has called
        a correction of that one, and so on from one correction to the next.
Rule 2. A former wording is stored before the cluster replaces it. A correction has an effect only
        once the vote has its wording, so a refused or interrupted change needs no undoing.
Rule 3. An answer follows its choices to their new places.
"""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple, cast

from quorate_client import Client, Meeting, MeetingVote
from quorate_counting.answers import Answer
from quorate_counting.written_names import join_votes, split_answer, with_written, written_votes
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.roll.former_names import meeting_row
from quorate_office.store.database import Store

Places = Sequence[Sequence[int]]
"""For each question, the new index of each of its former choices."""


class FormerWording(NamedTuple):
    """A wording that was replaced.

    Attributes:
        digest: its `wording_digest`.
        text: its words, on one line.
        corrected_to: the digest of the wording that replaced it, or "" if the meaning changed.
        places: where the correction has put the choices.
    """

    digest: str
    text: str
    corrected_to: str = ""
    places: Places = ()


FormerWordings = Mapping[str, Mapping[str, FormerWording]]
"""By the name of the vote, and then by digest."""


def save_former_wording(
    client: Client, folder: Path, meeting: Meeting, vote: str, former: FormerWording
) -> None:
    """Store a wording that is about to be replaced. Raises LocalError."""
    cluster = client.get_roll_head().cluster
    values = (vote, former.digest, former.text, former.corrected_to, json.dumps(former.places))
    with Store(folder) as store, store.transaction():
        key = meeting_row(store, cluster, meeting)
        store.query("REPLACE INTO former_wordings VALUES (?, ?, ?, ?, ?, ?)", (key, *values))


def read_former_wordings(folder: Path, meeting: Meeting) -> FormerWordings:
    """Return the former wordings of a meeting's votes. Raises LocalError."""
    with Store(folder, create=False) as store:
        return former_wordings_in(store, meeting)


def former_wordings_in(store: Store, meeting: Meeting) -> FormerWordings:
    """Like `read_former_wordings`, from a store that is open."""
    sql = """SELECT vote, digest, text, corrected_to, places
        FROM meetings JOIN former_wordings ON meeting = id WHERE meeting_id = ?"""
    by_vote = dict[str, dict[str, FormerWording]]()
    for vote, digest, text, corrected_to, places in store.query(sql, (meeting.terms.meeting_id,)):
        former = FormerWording(digest, text, corrected_to, json.loads(places))
        by_vote.setdefault(vote, {})[digest] = former
    return by_vote


def corrections_since(
    digest: str, vote: MeetingVote, wordings: FormerWordings
) -> list[Places] | None:
    """Return the corrections from a wording to the vote's own, or None if the meaning changed."""
    unused = dict(wordings.get(vote.name, {}))  # corrections may go in a circle
    current = wording_digest(vote.draft)
    corrections = list[Places]()
    while digest != current:
        former = unused.pop(digest, None)
        if former is None or not former.corrected_to:
            return None
        corrections.append(former.places)
        digest = former.corrected_to
    return corrections


def follow_choices(
    vote: MeetingVote, answers: Sequence[Answer | None], places: Places
) -> list[Answer | None]:
    """Return the same answers for a vote whose choices have moved to these places."""
    moved = list[Answer | None]()
    for question, answer, new_index in zip(vote.draft.questions, answers, places, strict=True):
        moved.append(_move_answer(question.kind, answer, new_index) if answer else answer)
    return moved


def _move_answer(kind: str, answer: Answer, new_index: Sequence[int]) -> Answer:
    if kind == "ranking":
        ranks = list[tuple[int, ...]]()
        for tied_choices in cast("Sequence[Sequence[int]]", answer):
            ranks.append(tuple(sorted(new_index[choice] for choice in tied_choices)))
        return tuple(ranks)
    if kind == "choosing":
        chosen, written = split_answer(answer)
        return with_written(sorted(new_index[choice] for choice in chosen), written)
    numbers, _ = split_answer(answer)
    scores = dict(zip(new_index, numbers, strict=True))
    moved_scores = [scores[choice] for choice in sorted(scores)]
    return join_votes(moved_scores, written_votes(answer))
