"""What a change of a vote means for absent members' instructions, and for the minutes.

Only an officer can tell whether a new wording has the same meaning. If it has, it is a correction:
the instructions stay. Otherwise they no longer count, and their members are asked again.
A wording that follows an amendment is never a correction: the members instructed without it.
"""

import logging
from collections.abc import Sequence
from difflib import SequenceMatcher
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, Meeting, MeetingVote, VoteDraft
from quorate_client.errors import local_error
from quorate_counting.questions import AWAITED_CANDIDATES, Question
from quorate_office.elections.decision_rules import Candidacy
from quorate_office.instructions.former_wordings import FormerWording, Places, save_former_wording
from quorate_office.letters.proxy_form import newer_ballot_rules, wording_digest
from quorate_office.mail.mailings import read_rows
from quorate_office.meetings.amendments import read_amendments
from quorate_office.meetings.minutes_notes import (
    keep_corrected,
    keep_former_candidates,
    keep_wording,
    whole_wording_of,
)
from quorate_office.meetings.proxy_requests import standing_requests
from quorate_office.roll.credentials import is_officers_folder
from quorate_office.store.database import expect_change
from quorate_proto.signing.folding import fold

_MIN_LIKENESS = 0.5
"""Names that share less than this are different names, and no two spellings of one."""
_MAX_RESPELLED = 30
"""Each of these names is compared with each other one."""
_MAX_COMPARED_CHARS = 200
log = logging.getLogger(__name__)


class Rewording(NamedTuple):
    """A vote, and the draft that is to replace it. `instructions` counts those that hold now."""

    vote: MeetingVote
    new: VoteDraft
    instructions: int
    follows_amendment: bool = False

    @property
    def changes_words(self) -> bool:
        """Whether members will read another wording."""
        return wording_digest(self.new) != wording_digest(self.vote.draft)

    @property
    def deletes_instructions(self) -> bool:
        """Whether it has instructions, and will take none: it becomes secret, or has no vote."""
        return self.instructions > 0 and (self.new.secret or not self.new.questions)

    @property
    def needs_answer(self) -> bool:
        """Whether instructions depend on the officer's answer whether the meaning changes."""
        return self.instructions > 0 and self.changes_words and not self.deletes_instructions

    @property
    def needs_decision(self) -> bool:
        """Whether it can end instructions that no amendment has ended, so an officer must say."""
        return (self.needs_answer or self.deletes_instructions) and not self.follows_amendment

    @property
    def places(self) -> Places | None:
        """The new places of the choices, or None if the change is more than a correction."""
        if self.follows_amendment:
            return None
        old_questions = self.vote.draft.questions
        new_questions = self.new.questions
        if not new_questions or len(new_questions) != len(old_questions):
            return None
        if _have_moved(old_questions, new_questions):
            return None
        places = list[Sequence[int]]()
        for old, new in zip(old_questions, new_questions, strict=True):
            new_indexes = _match_names(old.choices, new.choices)
            if new_indexes is None or _ballot_rules(old) != _ballot_rules(new):
                return None
            places.append(new_indexes)
        return places

    @property
    def respelled(self) -> list[tuple[str, str]]:
        """The old and the new name of each choice that a correction spells differently."""
        pairs = list[tuple[str, str]]()
        questions = zip(
            self.vote.draft.questions, self.new.questions, self.places or (), strict=False
        )
        for old, new, new_indexes in questions:
            for name, index in zip(old.choices, new_indexes, strict=True):
                if name != new.choices[index]:
                    pairs.append((name, new.choices[index]))
        return pairs


def count_instructions(folder: Path, meeting: Meeting, vote: MeetingVote) -> int:
    """Return how many members have an instruction for a vote as it is worded."""
    count = 0
    for request in standing_requests(folder, meeting):
        instruction = request.instructions.get(vote.name)
        if instruction is not None and instruction.fits(vote):
            count += 1
    return count


def plan_rewording(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote, new: VoteDraft
) -> Rewording:
    """Return what replacing a vote's draft would do. It changes nothing."""
    amendments = read_amendments(client, folder, meeting, vote)
    follows_amendment = any(amendment.needs_rewording for amendment in amendments)
    return Rewording(vote, new, count_instructions(folder, meeting, vote), follows_amendment)


def check_meaning(folder: Path, rewording: Rewording, *, is_correction: bool | None) -> None:
    """Raise LocalError unless the officer has said what becomes of instructions, and that can be.

    `is_correction` is None if they have not said.
    """
    name = rewording.vote.name
    count = rewording.instructions
    if rewording.needs_decision and rewording.deletes_instructions and is_correction is not False:
        raise local_error(
            f"{name}: a secret vote takes no instructions, so this deletes those of absent members "
            f"({count}); confirm that with --new-meaning",
            code="rewording-deletes",
            count=count,
        )
    if rewording.needs_decision and is_correction is None:
        options = "--new-meaning to end them"
        if rewording.places is not None:
            options = f"--same-meaning to keep them, or {options}"
        raise local_error(
            f"{name}: absent members have given instructions ({count}); give {options}",
            code="rewording-meaning-missing",
        )
    if is_correction:
        _require_correction(folder, rewording)


def _require_correction(folder: Path, rewording: Rewording) -> None:
    """Raise LocalError unless the instructions can stay."""
    if not is_officers_folder(folder):
        problem = "the instructions are beside the member list, which is not here; give --codes"
        raise LocalError(problem)
    if rewording.needs_answer and rewording.follows_amendment:
        raise LocalError(
            f"{rewording.vote.name}: the instructions cannot stay, because an amendment changes "
            "the meaning; save it as a change of meaning"
        )
    if rewording.needs_answer and rewording.places is None:
        raise local_error(
            f"{rewording.vote.name}: the instructions cannot stay, because the choices or the way "
            "to answer have changed; save it as a change of meaning",
            code="rewording-no-correction",
        )


def record_rewording(
    client: Client, folder: Path, meeting: Meeting, rewording: Rewording, *, is_correction: bool
) -> None:
    """Store the wording that is about to be replaced. Raises LocalError.

    Unless it is a correction, only a refused migration of the store raises.
    """
    vote = rewording.vote
    if vote.opened_us or not vote.draft.questions or not rewording.changes_words:
        return
    former = FormerWording(wording_digest(vote.draft), whole_wording_of(vote.draft))
    places = rewording.places if is_correction else None
    if places is not None:
        former = former._replace(corrected_to=wording_digest(rewording.new), places=places)
        save_former_wording(client, folder, meeting, vote.name, former)
        keep_corrected(client, folder, meeting, vote)
        return

    expect_change(folder)
    keep_wording(client, folder, meeting, vote, rewording.new)
    _record_candidates(client, folder, meeting, rewording)
    if not meeting.terms.max_proxies:
        return
    if not is_officers_folder(folder):
        log.warning("any instructions of absent members for %s no longer count", vote.name)
        return
    try:
        save_former_wording(client, folder, meeting, vote.name, former)
    except LocalError as error:  # the meeting must go on
        log.warning("holders will not see the earlier wording of %s: %s", vote.name, error)


def _record_candidates(
    client: Client, folder: Path, meeting: Meeting, rewording: Rewording
) -> None:
    """Store the candidates whom a change takes off a ballot that members have been shown."""
    new_questions = {question.id: question for question in rewording.new.questions}
    withdrawn = list[Candidacy]()
    is_rewritten = False
    for old in rewording.vote.draft.questions:
        new = new_questions.get(old.id)
        for name in _names_gone(old, new):
            if new is None or new.counting_method.is_motion or _is_respelled(name, old, new):
                is_rewritten = True
            else:
                withdrawn.append(Candidacy(old, name))
    if (withdrawn or is_rewritten) and not _is_being_drafted(client, folder, meeting):
        keep_former_candidates(
            client, folder, meeting, rewording.vote, withdrawn=withdrawn, is_rewritten=is_rewritten
        )


def _names_gone(old: Question, new: Question | None) -> list[str]:
    staying = {AWAITED_CANDIDATES, *(new.choices if new else ())}
    return [old.choices[choice] for choice in old.candidates if old.choices[choice] not in staying]


def _is_respelled(name: str, old: Question, new: Question) -> bool:
    added = [choice for choice in new.choices if choice not in old.choices]
    return len(added) <= _MAX_RESPELLED and _most_alike(name, added) is not None


def _is_being_drafted(client: Client, folder: Path, meeting: Meeting) -> bool:
    """Return whether a meeting has neither begun nor sent its members anything."""
    return not meeting.began_us and not read_rows(client, folder, meeting)


def _ballot_rules(question: Question) -> tuple[object, ...]:
    limits = (question.seats, question.min, question.max, question.top)
    return question.kind, question.grades, limits, newer_ballot_rules(question)


def _have_moved(old: Sequence[Question], new: Sequence[Question]) -> bool:
    """Return whether a vote's questions may be in another order."""
    if len(old) == 1:
        return False
    old_texts = [question.text for question in old]
    new_texts = [question.text for question in new]
    return _match_names(old_texts, new_texts) != list(range(len(old)))


def _match_names(old: Sequence[str], new: Sequence[str]) -> list[int] | None:
    """Return the new index of each old name, or None unless each has one clear counterpart."""
    removed = [name for name in old if name not in new]
    added = [name for name in new if name not in old]
    if len(removed) != len(added) or len(removed) > _MAX_RESPELLED:
        return None
    indexes = list[int]()
    for name in old:
        if name in new:
            indexes.append(new.index(name))
            continue
        respelled = _most_alike(name, added)
        if respelled is None or _most_alike(respelled, removed) != name:
            return None
        indexes.append(new.index(respelled))
    return indexes


def _most_alike(name: str, others: Sequence[str]) -> str | None:
    """Return the one other name that is most like this one, if it may be a spelling of it."""
    likeness = {other: _likeness(name, other) for other in others}
    highest = max(likeness.values(), default=0)
    best = [other for other in others if likeness[other] == highest]
    return best[0] if len(best) == 1 and highest >= _MIN_LIKENESS else None


def _likeness(first: str, second: str) -> float:
    first = fold(first)[:_MAX_COMPARED_CHARS]
    second = fold(second)[:_MAX_COMPARED_CHARS]
    return SequenceMatcher(None, first, second).ratio()
