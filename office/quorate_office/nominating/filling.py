"""Makes a ballot's candidates follow the nominations: the desk's "Put on the ballot".

Rule 1. A nomination that is ready is added, behind the candidates that are there. One that was
        added and is no longer ready is taken off.
Rule 2. A candidate who was entered by hand stays. If they are a nominee too, they are not added
        again, and get the statement and the photo that they have sent.
Rule 3. An officer's later edits of a candidate stay, until the nominee changes their own.
Rule 4. No transaction spans the store and the draft. So a nomination is marked as added before the
        draft is saved, and unmarked only afterwards. Repeating the step then finishes it.
"""

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from typing import cast

from quorate_client.errors import local_error
from quorate_common.messages import message_of
from quorate_counting.details import ChoiceDetails
from quorate_counting.fields import QuestionError
from quorate_counting.people import without_needless_statement
from quorate_counting.questions import AWAITED_CANDIDATES, Question
from quorate_counting.registry import METHODS
from quorate_office.election_toml import Table, question_settings
from quorate_office.election_toml.attachments import prepare_statement
from quorate_office.elections.refusals import EndPassedError
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominations.records import Nomination
from quorate_office.roll.similarity import is_variant
from quorate_proto.signing.confusables import name_key

_YES_OR_NO = METHODS["yes-no-abstain/1"]
_OF_OTHER_BALLOTS = frozenset({"grades", "max", "method", "min", "top"})


@dataclass
class Slate:
    """One question's candidates as the nominations make them.

    `placed` has the nominations that concern the ballot, as they are to be marked afterwards.
    """

    question: Question
    names: list[str]
    details: dict[str, Table]
    placed: list[Nomination] = field(default_factory=list[Nomination])
    attachments: dict[str, bytes] = field(default_factory=dict[str, bytes])

    @property
    def is_uncontested(self) -> bool:
        """Whether it has candidates, but no more than seats, and voters cannot yet say no."""
        is_few = 0 < len(self.names) <= self.question.seats
        return is_few and not self.question.counting_method.yes_or_no


def plan_slate(live: LiveCall, office: int, nominations: Sequence[Nomination]) -> Slate:
    """Return what `put_on_ballot` would make of an editable office. Photos are not read."""
    question = live.require_editable(office, by_officer=True)
    listed = [question.choices[choice] for choice in question.candidates]
    details = cast("dict[str, Table]", question.as_json().get("details", {}))
    slate = Slate(question, [name for name in listed if name != AWAITED_CANDIDATES], details)
    own = [nomination for nomination in nominations if nomination.office == office]
    names = _ballot_names(live, own)
    on_ballot = _find_on_ballot(own, names, slate.names)
    # Those who leave come first, so that a namesake can take their place.
    for nomination in sorted(own, key=lambda nomination: nomination.is_ready(live.call)):
        name = on_ballot.get(nomination.id, "")
        if nomination.is_ready(live.call):
            _place(slate, nomination, name, names[nomination.id])
        elif nomination.ballot_name:
            if nomination.is_added and name:
                slate.names.remove(name)
                slate.details.pop(name, None)
            unmarked = nomination._replace(ballot_name="", ballot_digest="", is_added=False)
            slate.placed.append(unmarked)
    return slate


def _ballot_names(live: LiveCall, nominations: Sequence[Nomination]) -> dict[str, str]:
    """Return the names for one office's nominees, by id. Namesakes get something in brackets."""
    members = {nomination.id: live.directory.get(nomination.login) for nomination in nominations}
    names = dict[str, str]()
    for nomination in nominations:
        member = members[nomination.id]
        names[nomination.id] = nomination.name if member is None else member.display_name
    standing = [nomination for nomination in nominations if nomination.is_ready(live.call)]
    uses = Counter(name_key(names[nomination.id]) for nomination in standing)
    for place, nomination in enumerate(standing, 1):
        if uses[name_key(names[nomination.id])] > 1:
            member = members[nomination.id]
            addition = member.member_number if member and member.member_number else place
            names[nomination.id] += f" ({addition})"
    return names


def _find_on_ballot(
    nominations: Sequence[Nomination], names: dict[str, str], listed: Collection[str]
) -> dict[str, str]:
    """Return the candidate that each nominee is already, by id. An officer may have edited it."""
    found = dict[str, str]()
    unclaimed = list(listed)
    tests: tuple[Callable[[Nomination, str], bool], ...] = (
        lambda nomination, name: name == nomination.ballot_name,
        lambda nomination, name: name_key(name) == name_key(names[nomination.id]),
        lambda nomination, name: _is_edited(nomination.ballot_name, name),
    )
    for is_same in tests:
        for nomination in nominations:
            matches = [name for name in unclaimed if is_same(nomination, name)]
            is_relevant = nomination.ballot_name or nomination.state == "accepted"
            if matches and is_relevant and nomination.id not in found:
                found[nomination.id] = matches[0]
                unclaimed.remove(matches[0])
    return found


def _is_edited(placed: str, listed: str) -> bool:
    """Return whether a name that was put on the ballot may have become the listed one."""
    return bool(placed) and (listed.startswith(f"{placed} ") or is_variant(placed, listed))


def _place(slate: Slate, nomination: Nomination, listed_name: str, new_name: str) -> None:
    """Apply rules 1 to 3 to a nomination that is ready. `listed_name` is "" unless it is there."""
    name = listed_name or new_name
    is_added = bool(nomination.is_added) or not listed_name
    if not listed_name:
        slate.names.append(name)
    if not listed_name or nomination.ballot_digest != nomination.digest:
        details = slate.details.setdefault(name, Table())
        if nomination.statement or is_added:
            details.pop("statement", None)
            details.pop("statement_file", None)
        if is_added:
            details.pop("photo", None)
        details |= _details_of(nomination, slate.attachments)
    slate.placed.append(
        nomination._replace(ballot_name=name, ballot_digest=nomination.digest, is_added=is_added)
    )


def _details_of(nomination: Nomination, attachments: dict[str, bytes]) -> Table:
    """Return a nominee's details as a question has them. A long statement joins `attachments`."""
    details = Table()
    if nomination.photo:
        details["photo"] = nomination.photo
    statement = prepare_statement(nomination.statement)
    if not isinstance(statement, str):
        attachments[statement.digest] = statement.content
        details["statement_file"] = statement.digest
    elif statement:
        details["statement"] = statement
    return details


def _question_of(slate: Slate, *, as_yes_or_no: bool) -> Question:
    """Return the question with the slate's candidates. Its limits follow them where implied."""
    settings = question_settings(slate.question)
    has_no_candidate = not slate.names and not slate.question.write_ins
    settings["choices"] = [AWAITED_CANDIDATES] if has_no_candidate else slate.names
    if as_yes_or_no:
        foreign = {option for method in METHODS.values() for option in method.options}
        foreign = (foreign - _YES_OR_NO.options) | _OF_OTHER_BALLOTS
        settings = {name: value for name, value in settings.items() if name not in foreign}
        settings["method"] = _YES_OR_NO.name
    added_by_options = (settings.get("none_of_the_above"), settings.get("default_option"))
    settings["details"] = {
        name: details
        for name, details in slate.details.items()
        if name in slate.names or name in added_by_options
    }
    try:
        return without_needless_statement(Question.from_json(settings))
    except QuestionError as error:
        text = " ".join(slate.question.text.split())
        reason = message_of(error)
        problem = f"the nominees do not fit the question {text!r}; edit it first: {reason}"
        raise local_error(problem, code="nominations-misfit", text=text, reason=reason) from None


def put_on_ballot(live: LiveCall, yes_or_no: int | None = None) -> None:
    """Fill every office's question. Raises MeetingRefused too.

    The office `yes_or_no` becomes a vote of yes or no on each candidate, if it is uncontested.
    """
    save = live.ballot.save
    if save is None or not live.editable_offices:
        problem = "the ballot is fixed, and can no longer be changed"
        raise local_error(problem, code="nominations-ballot-fixed")
    changes = dict[str, Question]()
    attachments = dict[str, bytes]()
    placed = list[Nomination]()
    with live.records.store.reading():  # so that each photo is the one that its nomination names
        nominations = live.judged_nominations()
        for office in live.editable_offices:
            slate = plan_slate(live, office, nominations)
            as_yes_or_no = office == yes_or_no and slate.is_uncontested
            question = _question_of(slate, as_yes_or_no=as_yes_or_no)
            if question != slate.question:
                changes[live.keys[office]] = question
            attachments |= slate.attachments
            placed += slate.placed
        for nomination in placed:
            if nomination.photo and nomination.ballot_name:
                attachments[nomination.photo] = live.records.photo(nomination)

    if changes:
        added_before = {nomination.id for nomination in nominations if nomination.is_added}
        added = [
            nomination._replace(ballot_digest="")
            for nomination in placed
            if nomination.is_added and nomination.id not in added_before
        ]
        _mark(live, added)
        try:
            save(changes, attachments)
        except EndPassedError:
            problem = (
                "the draft's end has passed; choose “Edit the draft”, and set a later one first"
            )
            raise local_error(problem, code="nominations-end-passed") from None
    _mark(live, placed)


def _mark(live: LiveCall, placed: Sequence[Nomination]) -> None:
    """Store where nominations are on the ballot. Their other fields may have changed meanwhile."""

    def update() -> None:
        stored = {nomination.id: nomination for nomination in live.nominations()}
        for nomination in placed:
            if old := stored.get(nomination.id):
                new = old._replace(
                    ballot_name=nomination.ballot_name,
                    ballot_digest=nomination.ballot_digest,
                    is_added=nomination.is_added,
                )
                if new != old:
                    live.records.put(live.call, new)

    live.change(update)


def preview(live: LiveCall, nomination: Nomination, question: Question) -> Question:
    """Return a question whose only choice is a nominee, as the ballot will show them."""
    member = live.directory.get(nomination.login)
    name = nomination.name if member is None else member.display_name
    details = ChoiceDetails(statement=nomination.statement, photo=nomination.photo)
    return replace(question, choices=(name,), details=(details,))
