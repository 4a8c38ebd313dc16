"""Settles the terms of an officer's election or meeting, for the desk, files, commands and Python.

A signed document keeps its meaning: without `audience` it is public, and without `codes` the roll
says who votes. So the defaults are written into a new one, here and nowhere else.

Rule 1. A new election or meeting has an electorate. Unless the officer has chosen otherwise, it
        has codes of its own, and only its members read it.
Rule 2. The course's rules stay for an ordinary election in a lab, in a cluster without imported
        members, and among sample members. It is public, and follows the roll.
Rule 3. A meeting's quorum counts those present or represented, unless the officer says otherwise.
Rule 4. Nothing opens among unequal weights until the officer has said whether they count.
Rule 5. Whatever is announced, frozen or created keeps its terms. A run-off or a repeat has the
        readers, codes and weighting of its first round.
Rule 6. A stored draft is settled again before it opens. In its definition, "public" looks the same
        whether the officer chose it or said nothing. So a draft that is public by choice also
        states `latecomers`, as a sign that it is settled.

What happens to rare weights depends on the ballots that a definition will have, so it is settled
where that is built: see rule 2 of `quorate_client.sealed.definition`.
"""

from collections.abc import Collection
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

from quorate_client import Client, LocalError, Meeting, WrittenElection
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_common.sample_members import GROUP, is_practice
from quorate_counting.decision import needs_meeting
from quorate_counting.definition import (
    ELECTION_CODES,
    LASTING_CODES,
    MEMBERS,
    PUBLIC,
    Definition,
    default_latecomers,
)
from quorate_counting.rules import Quorum
from quorate_office.election_toml import usual_complaints
from quorate_office.election_toml.sizes import require_room
from quorate_office.roll.voter_counts import count_voters, count_weights
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.meetings import MeetingTerms, VoteDraft

USUAL_CODES = ELECTION_CODES
USUAL_AUDIENCE = MEMBERS
USUAL_QUORUM_COUNTS: Final = "represented"
_IN_A_FILE = "write weighted = true to count them, or weighted = false for one vote each"
LACKS_WEIGHTING = Message(
    f"members have different weights, so it does not open until you choose: {_IN_A_FILE}",
    code="weights-unconfirmed",
)
VOTES_LACK_WEIGHTING = (
    f"members have different weights, so no vote opens until you choose: in the meeting's file, "
    f"{_IN_A_FILE}, and run `quorate meeting create FILE --replace`; or give a new vote "
    "--weighted or --one-vote-each"
)


def settle(client: Client, folder: Path | None, written: WrittenElection) -> WrittenElection:
    """Return an ordinary election with the terms that its draft gets. It is safe to repeat."""
    written = _with_stated_weighting(written)
    if _keeps_course_rules(client, folder, written.definition):
        return written
    written = with_usual_access(written)
    definition = written.definition
    if definition.audience == PUBLIC and definition.latecomers is None:  # rule 6
        voters = len(written.voters) or count_weights(client, definition.groups, folder).total()
        definition = replace(definition, latecomers=default_latecomers(voters))
    return replace(written, definition=definition)


def settle_file(written: WrittenElection, frozen: SealedDefinition | None) -> WrittenElection:
    """Return a secret ballot or a set with its terms. `frozen` is its setup's definition."""
    if frozen is None or frozen.title != written.name:
        return with_usual_access(_with_stated_weighting(written))
    # Rule 5: what the file leaves unsaid is as it was when the voters were fixed.
    definition = replace(written.definition, codes=written.definition.codes or frozen.codes)
    if frozen.audience and not written.is_public:
        definition = replace(definition, audience=MEMBERS)
    sealed = written.sealed
    if sealed and sealed.key_holder and sealed.complaints == usual_complaints(definition.questions):
        sealed = replace(sealed, complaints=frozen.complaints_s)
    if sealed and frozen.key_holder:
        small = sealed.small or frozen.small
        sealed = replace(sealed, small=small, min_class=sealed.min_class or frozen.min_class)
    return replace(written, definition=definition, sealed=sealed)


def with_usual_access(written: WrittenElection) -> WrittenElection:
    """Return the election with the codes and the audience of rule 1."""
    definition = replace(
        written.definition,
        codes=written.definition.codes or USUAL_CODES,
        audience=PUBLIC if written.is_public else USUAL_AUDIENCE,
    )
    parts = tuple(with_usual_access(part) for part in written.parts)
    return replace(written, definition=definition, parts=parts)


def of_draft(name: str, definition: Definition) -> WrittenElection:
    """Return a stored draft with what its officer has chosen (rule 6)."""
    is_settled = bool(definition.codes) and definition.latecomers is not None
    return WrittenElection(name, definition, is_public=is_settled and definition.audience == PUBLIC)


def inherit(client: Client, folder: Path | None, written: WrittenElection) -> WrittenElection:
    """Return a run-off or a repeat, which has its first round's definition, with its terms."""
    first = written.definition
    is_ordinary = written.sealed is None and not written.is_set
    has_unequal_weights = len(count_weights(client, first.groups, folder)) > 1
    written = replace(
        written,
        is_public=first.audience == PUBLIC,
        ignores_weights=has_unequal_weights and not first.weighted,
    )
    written = _with_stated_weighting(written)
    if is_ordinary and _keeps_course_rules(client, folder, first):
        return written
    # A first round without an electorate took the members' lasting codes.
    definition = replace(written.definition, codes=first.codes or LASTING_CODES)
    written = replace(written, definition=definition)
    if written.sealed is not None:
        sealed = replace(written.sealed, late_roll=False, reissues=None)
        return replace(written, sealed=sealed)
    return settle(client, folder, written) if is_ordinary else written


def _keeps_course_rules(client: Client, folder: Path | None, definition: Definition) -> bool:
    """Return whether rule 2 applies. The course has no election with settings for an electorate."""
    needs_electorate = definition.roll_call or definition.close_when_all_voted
    if needs_electorate or definition.named_voters or definition.has_electorate(sealed=False):
        return False
    if client.is_lab or is_practice(definition.groups):
        return True
    groups = {group for group, _ in count_voters(client, folder)}
    return groups <= {GROUP}


def _with_stated_weighting(written: WrittenElection) -> WrittenElection:
    """Copy an election's `weighted = false` to its questions, where a definition can state it."""
    if not written.ignores_weights:
        return written
    questions = tuple(
        replace(question, weighted=bool(question.weighted))
        for question in written.definition.questions
    )
    parts = tuple(_with_stated_weighting(part) for part in written.parts)
    definition = replace(written.definition, questions=questions)
    return replace(written, definition=definition, parts=parts)


def _states_weighting(definition: Definition) -> bool:
    """Return whether it says for every question if weights count.

    Named voters are a committee, which counts by heads unless the definition says otherwise.
    """
    if definition.weighted or definition.named_voters:
        return True
    return all(question.weighted is not None for question in definition.questions)


def lacks_weighting(definition: Definition, weights: Collection[int]) -> bool:
    """Return whether rule 4 keeps it from opening. `weights` are those that its voters have."""
    return len(weights) > 1 and not _states_weighting(definition)


def require_weighting(definition: Definition, weights: Collection[int]) -> None:
    """Raise LocalError if rule 4 keeps it from opening."""
    if lacks_weighting(definition, weights):
        raise LocalError(LACKS_WEIGHTING)


def require_openable(written: WrittenElection, weights: Collection[int]) -> None:
    """Raise LocalError by rule 4, or if the nodes would refuse a secret ballot or a set's part."""
    if written.sealed is not None and written.sealed.late_roll:
        problem = "remove late_roll: latecomers says how many members may be added"
        raise local_error(problem, code="setting-outdated", setting="late_roll")
    if written.sealed is not None and written.sealed.reissues is not None:
        problem = "remove reissues: any code that has not voted can be replaced"
        raise local_error(problem, code="setting-outdated", setting="reissues")
    require_weighting(written.definition, weights)
    require_room(written)
    if any(map(needs_meeting, written.definition.questions)):
        problem = "only a meeting's vote can have a majority or a quorum of those present"
        raise local_error(problem, code="rule-needs-meeting")


class Chosen(NamedTuple):
    """The officer's choices that a meeting's terms cannot tell from silence."""

    is_public: bool = False
    counts_ballots: bool = False
    """The quorum counts the ballots that were cast."""


NOTHING_CHOSEN = Chosen()


def settle_meeting(
    terms: MeetingTerms, chosen: Chosen, known: MeetingTerms | None = None
) -> MeetingTerms:
    """Return a meeting's terms. What they leave unsaid is as `known` has it, if it exists."""
    codes = terms.codes or (USUAL_CODES if known is None else known.codes)
    audience = terms.audience
    if audience == PUBLIC and not chosen.is_public:
        audience = USUAL_AUDIENCE if known is None else known.audience
    quorum = terms.quorum
    if not chosen.counts_ballots:
        quorum = settle_quorum(quorum, None if known is None else known.quorum)
    return replace(terms, codes=codes, audience=audience, quorum=quorum)


def settle_quorum(quorum: Quorum | None, like: Quorum | None) -> Quorum | None:
    """Return a meeting's quorum that may not say what it counts: as `like`, or else by rule 3."""
    if quorum is None or quorum.counts != "ballots":
        return quorum
    return replace(quorum, counts=USUAL_QUORUM_COUNTS if like is None else like.counts)


def vote_lacks_weighting(client: Client, meeting: Meeting, draft: VoteDraft) -> bool:
    """Return whether rule 4 keeps a meeting's vote from opening.

    A meeting without `codes` is older than that rule, and finishes with one vote each (rule 5).
    """
    terms = meeting.terms
    members = meeting.presence.members
    if not terms.codes or terms.weighted is False or members.weight == members.voters:
        return False
    if _states_weighting(draft.definition(terms, 0)):
        return False
    return len(count_weights(client, terms.groups)) > 1


def require_vote_weighting(client: Client, meeting: Meeting, draft: VoteDraft) -> None:
    """Raise LocalError if rule 4 keeps the vote from opening."""
    if vote_lacks_weighting(client, meeting, draft):
        raise local_error(VOTES_LACK_WEIGHTING, code="meeting-weights-unconfirmed")
