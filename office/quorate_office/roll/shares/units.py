"""Stores the unit of the member list's weights, and passes it on to drafts and meetings.

Rule 1. All weights of a list have one unit, which the store keeps with the rest of its scale.
Rule 2. An import that changes the unit marks the list before it changes any weight, and unmarks it
        after the last. Until then nothing else reads or writes a share.
Rule 3. A definition that uses weights states the list's unit. If the list is not here, or has
        never had shares, it keeps its own: a copy of the codes file alone has no unit.
Rule 4. The unit changes only for the whole list at once, and not while votes are counted by it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from quorate_client import ActionOutcome, ActionResult, Client, Meeting, MeetingState
from quorate_client.errors import LocalError, local_error
from quorate_common.messages import Message
from quorate_counting.answer_words import misplaced
from quorate_counting.definition import Definition
from quorate_counting.formats.model import listing
from quorate_counting.rules import Quorum
from quorate_counting.shares import WeightUnit
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.reading import Scale
from quorate_office.votes.vote import RUNNING
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.office_pb2 import Draft
from quorate_record.meetings import MeetingTerms, VoteDraft

_PAGE_SIZE = 1000


class UnitError(LocalError):
    """A rule or a share has no clear meaning in the list's unit."""


class ShareSettings(NamedTuple):
    """The stored settings of a list's shares.

    Attributes:
        unit: the share that the weight 1 stands for.
        sums: whether imports add up an owner's lines.
        is_changing: the mark of rule 2.
        decimal_mark: as in `Scale`. Earlier releases did not store it.
        whole: likewise.
    """

    unit: WeightUnit = WeightUnit()
    sums: bool = False
    is_changing: bool = False
    decimal_mark: str = ""
    whole: int = 0

    def scale(self, holders: Mapping[int, int]) -> Scale:
        """Return the scale of a list that has so many members of each weight."""
        total = sum(weight * members for weight, members in holders.items())
        return Scale(self.unit, self.decimal_mark, self.whole, total, max(holders, default=0))

    def save(self, codes: CodeList) -> None:
        """Store the settings with the list."""
        if self == share_settings(codes):
            return
        settings = (codes.rows.name, self.unit.text, int(self.sums), int(self.is_changing))
        scale = (codes.rows.name, self.decimal_mark, self.whole)
        with codes.saving(), codes.store.transaction() as database:
            database.execute("REPLACE INTO share_settings VALUES (?, ?, ?, ?)", settings)
            database.execute("REPLACE INTO share_scales VALUES (?, ?, ?)", scale)


def share_settings(codes: CodeList | None) -> ShareSettings:
    """Return a list's stored settings, or the defaults."""
    return _stored(codes) or ShareSettings()


def _stored(codes: CodeList | None) -> ShareSettings | None:
    if codes is None:
        return None
    sql = """SELECT unit, sums, is_changing, mark, whole
        FROM share_settings LEFT JOIN share_scales USING (list) WHERE list = ?"""
    rows = codes.store.query(sql, (codes.rows.name,))
    if not rows:
        return None
    unit, sums, is_changing, mark, whole = rows[0]
    return ShareSettings(WeightUnit(unit), bool(sums), bool(is_changing), mark or "", whole or 0)


def weight_unit(codes: CodeList | None) -> WeightUnit:
    """Return the unit in which to show a list's weights. It is empty for whole weights."""
    return share_settings(codes).unit


def settled_unit(codes: CodeList | None) -> WeightUnit:
    """Return the unit, to store a share or to count by. Raises LocalError (rule 2)."""
    settings = share_settings(codes)
    if settings.is_changing:
        raise _unfinished()
    return settings.unit


def with_unit(definition: Definition, codes: CodeList | None) -> Definition:
    """Return the definition with the list's unit, by rule 3. Raises LocalError."""
    if not definition.uses_weights:
        return replace(definition, weight_unit="")
    if _stored(codes):
        definition = replace(definition, weight_unit=settled_unit(codes).text)
    has_decimal_shares = "." in definition.weight_unit
    if has_decimal_shares and _has_fixed_weight(definition):
        raise _fixed_weight_error()
    return definition


def with_unit_of(codes: CodeList | None, terms: MeetingTerms) -> MeetingTerms:
    """Return a meeting's terms with the list's unit, as in rule 3. Raises LocalError."""
    if not _stored(codes):
        return terms
    return replace(terms, weight_unit=settled_unit(codes).text)


def check_rules(terms: MeetingTerms, drafts: Iterable[VoteDraft]) -> None:
    """Raise LocalError for a quorum whose number could mean shares as well as weights."""
    if "." in terms.weight_unit and _has_fixed_weights(terms, drafts):
        raise _fixed_weight_error()


def _fixed_weight_error() -> UnitError:
    text = (
        "the members have shares with decimals, so a quorum by weight cannot be a "
        'fixed number; write it as a fraction of all shares, such as "1/2"'
    )
    return UnitError(Message(text, code="weight-rule-fixed"))


def _is_fixed(quorum: Quorum | None) -> bool:
    """Return whether a quorum is a number of weights, whose meaning depends on the unit."""
    return quorum is not None and quorum.by != "heads" and not quorum.threshold.denominator


def _has_fixed_weight(definition: Definition) -> bool:
    return any(_is_fixed(question.quorum) for question in definition.questions)


def _has_fixed_weights(terms: MeetingTerms, drafts: Iterable[VoteDraft]) -> bool:
    definitions = (draft.definition(terms, 0) for draft in drafts)
    return _is_fixed(terms.quorum) or any(map(_has_fixed_weight, definitions))


def check_unit_can_change(client: Client) -> None:
    """Raise LocalError if something depends on the present unit (rule 4)."""
    if names := list(_counting_by_unit(client)):
        raise local_error(
            f"the unit of the shares cannot change while {listing(names)} is under way; import "
            "the list afterwards. Nothing was done",
            code="weight-unit-in-use",
            names=listing(names),
        )
    names = [
        draft.name
        for draft, definition in _weighted_drafts(client)
        if _has_fixed_weight(definition)
    ]
    for meeting in _planned_meetings(client):
        if _has_fixed_weights(meeting.terms, (vote.draft for vote in meeting.votes)):
            names.append(meeting.name)
    if names:
        raise local_error(
            f"another unit would change the meaning of a quorum in {listing(names)}; "
            'first write it as a fraction, such as "1/2". Nothing was done',
            code="weight-unit-in-rule",
            names=listing(names),
        )


def _counting_by_unit(client: Client) -> Iterator[str]:
    """Yield the names of the open meetings, and of the unfinished elections that use weights."""
    for meeting in client.list_meetings():
        if meeting.state == MeetingState.OPEN:
            yield meeting.name
    for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        is_current = election.state in RUNNING
        if (is_current or election.paper.awaited) and not election.meeting:
            details = client.get_election_details(election.name, as_officer=True)
            if details.definition.uses_weights:
                yield election.name


def _weighted_drafts(client: Client) -> Iterator[tuple[Draft, Definition]]:
    for listed in client.list_drafts(page_size=_PAGE_SIZE):
        draft = client.get_draft(listed.name)
        definition = Definition.from_json(from_json(draft.definition))
        if definition.uses_weights:
            yield draft, definition


def _planned_meetings(client: Client) -> list[Meeting]:
    return [
        client.get_meeting(summary.name)
        for summary in client.list_meetings()
        if summary.state == MeetingState.PLANNED
    ]


def spread_unit(client: Client, unit: WeightUnit) -> None:
    """Give the drafts and the planned meetings a new unit. Raises LocalError; then repeat it."""
    results = list[ActionResult]()
    for draft, definition in _weighted_drafts(client):
        # A draft with a misplaced answer gets the unit when it is corrected.
        if definition.weight_unit == unit.text or any(map(misplaced, definition.questions)):
            continue
        changed = replace(definition, weight_unit=unit.text)
        results.append(client.put_draft(draft.name, changed, replaces=draft.definition_hash))
    for meeting in _planned_meetings(client):
        if meeting.terms.weight_unit != unit.text:
            terms = replace(meeting.terms, weight_unit=unit.text)
            results.append(client.put_meeting(meeting.name, terms, replaces=meeting.terms.digest))
    if any(result.outcome != ActionOutcome.DONE for result in results):
        raise _unfinished()


def _unfinished() -> UnitError:
    text = "an import of new shares has not finished; import the whole member list again"
    return UnitError(Message(text, code="weight-unit-changing"))
