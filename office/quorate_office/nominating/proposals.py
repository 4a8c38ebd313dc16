"""Naming a person, and matching the written name with a member.

A whole name that only one member has is matched at once. An officer matches any other.
"""

from collections.abc import Iterable
from unicodedata import normalize

from quorate_client.errors import local_error
from quorate_counting.display import visible
from quorate_office.meetings.walk_ins import look_alikes
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominations.records import Nomination, Proposal, StepKind, short_digest
from quorate_office.roll.directory import Directory, Member
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.folding import fold

MAX_NAME_CHARS = 100
SPARE_NAMES = 2
"""For each question, a member may name so many more people than it has seats."""
MAX_SUGGESTIONS = 5


def tidy_line(text: str, most: int) -> str:
    """Return a member's or an officer's text on one line, without hidden characters."""
    line = " ".join(visible(" ".join(text.split()), replacement=" ").split())
    if len(line) > most:
        raise local_error(f"shorten this to {most} characters", code="request-too-long", most=most)
    return normalize("NFC", line)


def _tidy_name(text: str) -> str:
    name = tidy_line(text, MAX_NAME_CHARS)
    if not fold(name):
        raise local_error("the name is missing", code="name-missing")
    return name


def propose(
    live: LiveCall, member: Member, office: int, written: str | None, *, is_on_paper: bool = False
) -> Nomination:
    """Record that a member names a person for an office, and return that nomination.

    With `written` None, they name themselves. A member who names themselves accepts too.
    """
    question = live.require_editable(office, by_officer=is_on_paper)
    if office not in live.offices_of(member):
        name = member.display_name
        problem = f"{name} may not vote on this question, and so may not nominate for it"
        raise local_error(problem, code="nominations-not-entitled", name=name)
    if written is None:
        written = ""
        blank = _blank_nomination(live, office, member)
    else:
        written = _tidy_name(written)
        blank = _blank_nomination(live, office, _whole_match(live.directory, written) or written)

    def insert() -> Nomination:
        nominations = [other for other in live.nominations() if other.office == office]
        own_names = _named_by(member, nominations)
        if fold(written) in own_names:
            return own_names[fold(written)]
        most = question.seats + SPARE_NAMES
        if written and not is_on_paper and len(own_names.keys() - {""}) >= most:
            problem = f"a member can name at most {most} people for this question"
            raise local_error(problem, code="nominations-too-many", most=most)

        nomination = next((other for other in nominations if other.id == blank.id), blank)
        if nomination.login == member.login_id and nomination.state == "asked":
            nomination = nomination._replace(
                state="accepted",
                changed_us=live.now_us,
                answered_us=live.now_us,
                is_on_paper=is_on_paper,
            )
        # Two desks that add the same nominee conflict on this row, and so one sees the other.
        live.records.put(live.call, nomination)
        latest_us = max((proposal.at_us for proposal in nomination.proposals), default=0)
        at_us = max(live.now_us, latest_us + 1)
        proposal = Proposal(member.login_id, written, member.display_name, at_us, is_on_paper)
        live.records.put_proposal(nomination, proposal)
        if is_on_paper:
            live.note_step(StepKind.ENTERED, nomination)
        return nomination

    return live.change(insert)


def _named_by(member: Member, nominations: Iterable[Nomination]) -> dict[str, Nomination]:
    """Return the nominations that a member has proposed, by the folded name that they wrote."""
    named = dict[str, Nomination]()
    for nomination in nominations:
        for proposal in nomination.proposals:
            if proposal.login == member.login_id:
                named[fold(proposal.written)] = nomination
    return named


def take_back(
    live: LiveCall, login: str, office: int, written: str, *, by_officer: bool = False
) -> None:
    """Delete a name that a member has written. An officer can delete only an entry from paper.

    A refused proposal stays in the record. The nomination goes with its last proposal, unless
    somebody has answered or refused it.
    """
    live.require_editable(office, by_officer=by_officer)

    def is_meant(proposal: Proposal) -> bool:
        is_allowed = not proposal.reason and (proposal.is_on_paper or not by_officer)
        return is_allowed and proposal.login == login and proposal.written == written

    def delete() -> None:
        for nomination in live.nominations():
            meant = list(filter(is_meant, nomination.proposals))
            if nomination.office != office or not meant:
                continue
            is_last = len(meant) == len(nomination.proposals)
            if is_last and not nomination.answered_us and not nomination.reason:
                live.records.delete(nomination)
            else:
                # Two desks that change one nomination conflict on this row.
                live.records.put(live.call, nomination)
                live.records.delete_proposal(nomination, meant[0])

    if written:  # members who have named themselves withdraw instead
        live.change(delete)


def _blank_nomination(live: LiveCall, office: int, person: Member | str) -> Nomination:
    """Return a new nomination of a member or of an unmatched name. Its id is always the same."""
    secret = live.call.secret.hex()  # so that an id, which is in links, names nobody
    if isinstance(person, str):
        nomination_id = short_digest(secret, office, "written", fold(person))
        return Nomination(nomination_id, office, "", person, "unmatched")
    nomination_id = short_digest(secret, office, "member", person.login_id)
    return Nomination(nomination_id, office, person.login_id, person.display_name, "asked")


def _exact_matches(directory: Directory, text: str) -> list[Member]:
    """Return the members who have this whole name, address or member number."""
    members = [directory.get(person.login_id) for person in directory.similar(text, text, text)]
    return [member for member in members if member is not None and member.number]


def _whole_match(directory: Directory, name: str) -> Member | None:
    """Return the one member who has this name."""
    members = _exact_matches(directory, name)
    namesakes = [member for member in members if name_key(member.display_name) == name_key(name)]
    return namesakes[0] if len(namesakes) == 1 else None


def suggest_members(directory: Directory, text: str) -> list[Member]:
    """Return the members whom a written name may mean."""
    members = _exact_matches(directory, text)
    members = members or directory.search(text, limit=MAX_SUGGESTIONS).members
    members = members or look_alikes(directory, text)
    return [member for member in members if member.number][:MAX_SUGGESTIONS]


def find_member(directory: Directory, typed: str) -> Member:
    """Return the one member who has a name, a part of it, an address or a member number."""
    text = _tidy_name(typed)
    members = _exact_matches(directory, text)
    members = members or directory.search(text, limit=MAX_SUGGESTIONS).members
    if not members:
        problem = f"{text!r} is not on the member list; check the spelling"
        raise local_error(problem, code="nominations-member-unknown", text=text)
    if len(members) > 1:
        problem = f"{text!r} fits several members; write the whole name, address or member number"
        raise local_error(problem, code="nominations-member-ambiguous", text=text)
    return members[0]


def match(live: LiveCall, nomination_id: str, written: str, person: Member | str) -> None:
    """Give a nomination's proposals that have one spelling to a member, or to a non-member's name.

    They join any nomination that this person has. This also corrects a wrong match.
    """
    if isinstance(person, str):
        person = _tidy_name(person)

    def move() -> None:
        nominations = {nomination.id: nomination for nomination in live.nominations()}
        old = nominations.get(nomination_id)
        if old is None:  # it was matched before
            return
        live.require_editable(old.office, by_officer=True)
        moving = [proposal for proposal in old.proposals if fold(proposal.written) == fold(written)]
        blank = _blank_nomination(live, old.office, person)
        new = nominations.get(blank.id, blank)
        # An erasure can leave an unmatched name without the member who wrote it.
        is_orphan = old.state == "unmatched" and not old.proposals
        if not written or not (moving or is_orphan):
            return
        if new.state == "unmatched":
            new = new._replace(name=blank.name, state="asked")
        live.records.put(live.call, new)
        if new.id == old.id:
            return
        for proposal in moving:
            live.records.delete_proposal(old, proposal)
            live.records.put_proposal(new, proposal._replace(reason=""))
        if len(moving) == len(old.proposals):
            _drop_unproposed(live, old)

    live.change(move)


def _drop_unproposed(live: LiveCall, nomination: Nomination) -> None:
    """Delete a nomination that nobody has made, unless its nominee has accepted meanwhile."""
    if nomination.state != "accepted" and not nomination.is_added:
        live.records.delete(nomination)
