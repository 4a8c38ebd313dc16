"""Offices that are filled without a vote, or left vacant: what that means for a ballot.

Rule 1. A draft keeps a declared question, so the declaration can be taken back. Only the election
        that opens lacks it, and states the declaration in its description. A meeting's vote changes
        at once, since members get the agenda long before it opens.
Rule 2. A declaration holds while its question and its nominees are as they were, and nominations
        are closed. Otherwise nothing opens. It also holds if its question is removed.
Rule 3. Opening stores the declarations under the election's identity. Results read only those, and
        never the description. So none can be added or changed afterwards.
"""

import json
import re
from bisect import insort
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain, count
from pathlib import Path
from typing import NamedTuple

from quorate_client import LocalError, WrittenElection
from quorate_counting.definition import Definition
from quorate_counting.publishing.desk_facts import Declaration
from quorate_counting.publishing.parts import Phrasing
from quorate_counting.publishing.report import declared_outcome
from quorate_counting.publishing.sentences import Translate
from quorate_counting.questions import MAX_TEXT_BYTES, Question
from quorate_office.i18n import translations
from quorate_office.nominations.offices import districts_of, keyed_questions, locate_offices
from quorate_office.nominations.records import (
    Call,
    Declared,
    DeclaredOutcome,
    Nomination,
    Records,
    Source,
    find_call,
    question_key,
    short_digest,
    vote_in,
)
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.locks import retrying
from quorate_record.meetings import VoteDraft

_SIGN = "\N{BLACK DIAMOND}"
"""It begins the heading of the declarations, so that they are found in any language."""
_STATED = re.compile(rf"(?:\A|\n\n)\*\*{_SIGN} .+\*\*(?:\n- .+)+")


class Opening(NamedTuple):
    """A draft as it would open, with the declarations that would belong to its result."""

    written: WrittenElection
    outcomes: Sequence[DeclaredOutcome] = ()


def is_as_declared(office: Declared, question: Question, district: Collection[str]) -> bool:
    """Return whether a question still has all that a declaration has taken from it."""

    def essence(asked: Question) -> object:
        alternatives = (asked.write_ins, asked.none_of_the_above, asked.default_option)
        return asked.text, asked.seats, asked.choices, alternatives

    declared = Question.from_json(json.loads(office.declaration.question))
    return essence(question) == essence(declared) and set(district) == set(
        office.declaration.groups
    )


def digest_nominees(call: Call, nominations: Iterable[Nomination]) -> str:
    """Return a text that changes with those of an office's nominees who are not out."""
    standing = [nomination for nomination in nominations if not nomination.is_out]
    return short_digest(sorted((nominee.id, nominee.is_ready(call)) for nominee in standing))


def describe(declaration: Declaration, gettext: Translate) -> str:
    """Return a declaration on one line, for a ballot or a mail."""
    outcome = declared_outcome(declaration, Phrasing(gettext, name=str))
    office = f"{outcome.text} ({outcome.district})" if outcome.district else outcome.text
    _, *figures = outcome.headline.notes  # a heading has the first
    return " ".join([f"{office} \N{EN DASH} {outcome.headline.as_text(gettext)}.", *figures])


def heading(gettext: Translate) -> str:
    """Return the words above the lines of `describe`."""
    return declared_outcome(Declaration("", ()), Phrasing(gettext)).headline.notes[0]


def without_declarations(description: str) -> str:
    """Return a description as its officer wrote it, for a copy or a further round."""
    return _STATED.sub("", description).lstrip("\n") if _SIGN in description else description


def with_declarations(description: str, declared: Sequence[Declared]) -> str:
    """Return a description that ends with these declarations, and has no others."""
    own_text = without_declarations(description)
    if not declared:
        return own_text
    gettext = translations(declared[0].language).gettext
    lines = [f"**{_SIGN} {heading(gettext)}**"]
    lines += [f"- {describe(office.declaration, gettext)}" for office in declared]
    return "\n\n".join(filter(None, [own_text, "\n".join(lines)]))


def with_declared_questions(
    parts: Sequence[Definition], declarations: Iterable[Declaration]
) -> list[Definition]:
    """Return an election's ballots with the questions that were declared, for a copy."""
    part_of = {frozenset(part.groups): part for part in parts}
    everybody = frozenset[str]().union(*part_of)
    # A secret ballot states "one vote each" in every question, but its draft did not.
    asked = [question for part in parts for question in part.questions]
    is_unweighted = all(question.weighted is False for question in asked)
    for declaration in declarations:
        question = Question.from_json(json.loads(declaration.question))
        others = [other for part in part_of.values() for other in part.questions]
        # The cluster never got its candidates' photos and long statements.
        question = replace(_with_free_id(question, others), details=())
        if is_unweighted and question.weighted is None and not parts[0].weighted:
            question = replace(question, weighted=False)

        groups = frozenset(declaration.groups) or everybody
        new_part = replace(parts[0], groups=tuple(sorted(groups)), questions=())
        part = part_of.get(groups, new_part)
        questions = list(part.questions)
        insort(questions, question, key=_place)
        part_of[groups] = replace(part, questions=tuple(questions))
    return list(part_of.values())


def _place(question: Question) -> tuple[int, str]:
    """Return a key that sorts the usual ids, such as "q9" and "q10", as their draft did."""
    return len(question.id), question.id


def fitting(description: str, declared: Sequence[Declared]) -> list[Declared]:
    """Return as many declarations as a description has room for."""
    stated = list[Declared]()
    for office in declared:
        if len(with_declarations(description, [*stated, office]).encode()) <= MAX_TEXT_BYTES:
            stated.append(office)
    return stated


def _with_free_id(question: Question, others: Iterable[Question]) -> Question:
    """Return a question with an id of its own. Ids follow the order, so another may have its id."""
    taken_ids = {other.id for other in others}
    ids = chain([question.id], (f"q{number}" for number in count(1)))
    free_id = next(question_id for question_id in ids if question_id not in taken_ids)
    return replace(question, id=free_id)


def with_question(draft: VoteDraft, declared: Declared) -> VoteDraft:
    """Return the draft of a meeting's vote with a declared question back in its place."""
    former = VoteDraft.read(declared.former_vote.encode())
    keys = [question_key(question.id, vote_in(declared.key)) for question in former.questions]
    place = keys.index(declared.key)
    question = former.questions[place]
    if not draft.questions:
        return replace(
            former, title=draft.title, description=draft.description, questions=(question,)
        )
    questions = list(draft.questions)
    if question not in questions:  # an interruption may have left it on the agenda
        questions.insert(place, _with_free_id(question, questions))
    return replace(draft, questions=tuple(questions))


def read_declared(folder: Path, source: Source) -> tuple[Call | None, dict[int, Declared]]:
    """Return the call of a draft or a meeting, and its declarations by office.

    An unusable store counts as empty. It is reported where it is needed.
    """
    if (folder / STORE_FILE).exists():
        with suppress(LocalError), Store(folder, create=False) as store:
            records = Records(store)
            if call := records.call(source):
                return call, records.declared(call)
    return None, {}


def plan_opening(folder: Path, source: Source, draft: WrittenElection) -> Opening:
    """Return a draft without its declared questions.

    A question that has changed since stays, and so do all if none would be left. The checks before
    opening then refuse the draft. Of a set, a single part may be left.
    """
    call, declared = read_declared(folder, source)
    if call is None:
        return Opening(draft)
    decided_ids = _decided_ids(call, declared, draft)
    if len(decided_ids) == len(draft.definition.questions):
        return Opening(draft)

    parts = [_without_questions(part, decided_ids) for part in draft.parts or [draft]]
    parts = [part for part in parts if part.definition.questions]
    ballots = [part.definition.groups for part in parts]
    everybody = draft.definition.groups
    told_groups = {office: set[str]() for office in declared}
    for index, part in enumerate(parts):
        groups = part.definition.groups
        own = [office for office in declared.values() if _is_on(office, groups, ballots)]
        stated = fitting(part.definition.description, own)
        for office in stated:
            told_groups[office.office].update(groups)
        description = with_declarations(part.definition.description, stated)
        parts[index] = replace(part, definition=replace(part.definition, description=description))

    outcomes = list[DeclaredOutcome]()
    voting_groups = set(chain.from_iterable(ballots))
    for office in declared.values():
        declaration = office.declaration
        concerned = set(declaration.groups or everybody)
        # If only some districts vote, an office for everybody is not theirs alone to fill again.
        if not concerned <= voting_groups:
            declaration = declaration._replace(groups=tuple(sorted(concerned)))
        untold = sorted(concerned - told_groups[office.office])
        outcomes.append(DeclaredOutcome(declaration, untold))
    return Opening(_joined(_without_questions(draft, decided_ids), parts), outcomes)


def _decided_ids(call: Call, declared: Mapping[int, Declared], draft: WrittenElection) -> set[str]:
    """Return the ids of the questions that are declared, and have not changed since."""
    questions = keyed_questions(draft.definition.questions)
    districts = districts_of(draft)
    decided_ids = set[str]()
    for office, key in locate_offices(call, questions).items():
        district = districts.get(key, ())
        if office in declared and is_as_declared(declared[office], questions[key], district):
            decided_ids.add(questions[key].id)
    return decided_ids


def _without_questions(written: WrittenElection, ids: Collection[str]) -> WrittenElection:
    kept = tuple(question for question in written.definition.questions if question.id not in ids)
    return replace(written, definition=replace(written.definition, questions=kept))


def _is_on(office: Declared, ballot: Sequence[str], ballots: Iterable[Sequence[str]]) -> bool:
    """Return whether a declaration belongs on a ballot. Each ballot is given by its groups.

    A district's is on a wider ballot only for members who get no ballot of that district.
    """
    district = set(office.declaration.groups)
    if not district or district.issuperset(ballot):
        return True
    served = {group for groups in ballots if district.issuperset(groups) for group in groups}
    return not (district - served).isdisjoint(ballot)


def _joined(whole: WrittenElection, parts: Sequence[WrittenElection]) -> WrittenElection:
    """Return the election of these parts. The only secret ballot that is left of a set is no set.

    The only ordinary ballot stays a part, since the draft of an ordinary election is no file.
    """
    if whole.is_set and (len(parts) > 1 or whole.sealed is None):
        return replace(whole, parts=tuple(parts))
    return replace(whole, definition=parts[0].definition, parts=())


def carry_declarations(
    folder: Path, annulled: str, identity: bytes, repeat: Source, name: str
) -> None:
    """Move an annulled election's call to its repeat, if the call has declarations."""

    def carry() -> None:
        with Store(folder) as store, store.transaction():
            records = Records(store)
            for call in records.calls():
                if (
                    call.election == annulled
                    and records.declared(call)
                    and not records.call(repeat)
                ):
                    records.put_call(call._replace(source=repeat, election=name))
                    _keep_groups(records, call, records.outcomes(annulled, identity))

    if find_call(folder, annulled):
        retrying(carry)


def _keep_groups(records: Records, call: Call, outcomes: Sequence[DeclaredOutcome]) -> None:
    """Give each office the groups of its outcome. A repeat lacks the groups that had no ballot."""
    opened = {outcome.declaration.question: outcome.declaration for outcome in outcomes}
    for declared in records.declared(call).values():
        if declaration := opened.get(declared.declaration.question):
            records.put_declared(call, declared._replace(declaration=declaration))


def keep_outcomes(folder: Path, opening: Opening, identity: bytes) -> None:
    """Store the declarations of an election that is about to open with this `Vote.identity`."""

    def keep() -> None:
        with Store(folder) as store, store.transaction():
            Records(store).put_outcomes(opening.written.name, identity, opening.outcomes)

    if opening.outcomes:
        retrying(keep)
