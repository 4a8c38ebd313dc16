"""Requests for a proxy: an absent member makes or withdraws one, and an officer decides on it.

A request names a holder in free text, and may instruct them how to vote. Accepting it gives the
proxy. A form that an officer types in is accepted by that. `proxy_requests` stores the requests.

A form or a decision passes `seen`, the `at_us` of the request as it was shown, so that nobody
overwrites or accepts a version that they have not read. Each step is safe to repeat, and raises
LocalError or MeetingRefused.
"""

import json
import re
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, LocalError, Meeting, MeetingState, MeetingVote
from quorate_client.errors import local_error
from quorate_counting.answers import Answer
from quorate_counting.display import visible
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.questions import YES_NO_GRADES
from quorate_office.instructions.instruction import Instruction
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings import door
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import (
    Request,
    change_requests,
    follow_meeting,
    read_requests,
    settle,
)
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.votes import is_unopened
from quorate_office.results.answer_lines import describe_answer
from quorate_office.roll.directory import Directory, Member
from quorate_proto.signing.folding import fold

MAX_TEXT_CHARS = 200
"""The limit for a holder's name, and for the reason of a refusal."""
PROMPT_MAILS = 6
"""A member gets this many mails without delay."""
MAIL_GAP_S = 3600
"""After those, the confirmation of a change waits this long."""


class StaleFormError(Exception):
    """The request has changed since its form was shown. Nothing was saved."""


class Sender(NamedTuple):
    """The member whose form it is. `login_key` is their code's, and empty for a paper form."""

    number: int
    login: str
    login_key: bytes = b""


class TypedForm(NamedTuple):
    """A member's form, as an officer types it in.

    Attributes:
        holder: the holder's name, or "" for the chair.
        chair: who the chair is, or "" if nobody knows yet.
        is_guest: the holder, or the chair, is no member.
        despite_look_alikes: a new guest is none of the members who have a similar name.
        is_edit: it corrects a request, which still lapses with the code that made it.
    """

    seen: str
    holder: str
    instructions: Mapping[str, Instruction]
    chair: str = ""
    is_guest: bool = False
    despite_look_alikes: bool = False
    is_edit: bool = False


def instructable(meeting: Meeting) -> list[MeetingVote]:
    """Return the votes for which a form takes instructions."""
    in_hall = [vote for vote in meeting.votes if not vote.draft.in_advance]
    return [vote for vote in in_hall if is_unopened(vote) and not vote.draft.secret]


def instruct(vote: MeetingVote, answers: Sequence[Answer | None]) -> Instruction:
    """Return the instruction to give these valid answers to a vote as it is worded."""
    words = _describe_answers(vote, answers, untranslated)
    return Instruction(wording_digest(vote.draft), answers, words)


def describe(instruction: Instruction, vote: MeetingVote, gettext: Translate) -> str:
    """Return an instruction on one line, also if it is for an earlier wording."""
    if instruction.fits(vote):
        words = _describe_answers(vote, instruction.answers, gettext)
    else:
        words = [gettext(word) if word in YES_NO_GRADES else word for word in instruction.words]
    return " / ".join(words)


def _describe_answers(
    vote: MeetingVote, answers: Sequence[Answer | None], gettext: Translate
) -> list[str]:
    words = list[str]()
    for question, answer in zip(vote.draft.questions, answers, strict=True):
        if answer is None:
            words.append(gettext("No instruction"))
        elif not answer:
            words.append(gettext("Blank"))
        else:
            words.append(describe_answer(question, answer, gettext, str))
    return words


def _tidy_line(text: str) -> str:
    line = " ".join(text.split())
    if len(line) > MAX_TEXT_CHARS:
        problem = f"shorten this to {MAX_TEXT_CHARS} characters"
        raise local_error(problem, code="request-too-long", most=MAX_TEXT_CHARS)
    return visible(line)


def submit(  # noqa: PLR0913, PLR0917 - a whole form
    client: Client,
    folder: Path,
    name: str,
    sender: Sender,
    seen: str,
    holder: str | None,
    instructions: Mapping[str, Instruction],
    *,
    is_edit: bool = False,
) -> None:
    """Make or change a request. `holder` is empty for the chair, and None to withdraw it.

    An accepted request stays so if it names the same holder. Otherwise its proxy ends.
    A change raises StaleFormError unless `seen` is the request's `at_us`.
    `is_edit`: an officer corrects the request, which still lapses with the code that made it.
    """
    meeting, _ = settle(client, folder, name)
    if holder:
        holder = _tidy_line(holder)
    _require_taking_requests(meeting, sender)
    card = next((proxy.card for proxy in meeting.proxies if proxy.member == sender.number), 0)

    def change(old: Request) -> Request:
        if holder is None:
            new = _withdrawn(old, card, sender)
        else:
            new = _with_holder(old, holder, card)._replace(
                instructions=_instructions_to_store(meeting, old, instructions, sender),
                login_key=old.login_key if is_edit and old.stands else sender.login_key,
                reason="",
            )
        if _as_stored(new) == _as_stored(old):
            return old
        if old.at_us and seen != str(old.at_us):
            raise StaleFormError
        # The owner of a typed form gets one mail, when it is accepted, unless a proxy ends now.
        awaits_chair = not sender.login_key and new.state == "waiting" and not card
        mail_due = old.mail_due if awaits_chair else _confirmation_due(old)
        return new._replace(at_us=_next_version(old), mail_due=mail_due)

    change_requests(client, folder, meeting, {sender.number: change}, login=sender.login)
    follow_meeting(client, folder, name)


def type_in(
    directory: Directory, name: str, member: Member, form: TypedForm
) -> door.GivenProxy | None:
    """Store a form as accepted, and give its proxy. If that is refused, nothing is stored.

    Returns None if no proxy was given: it stands already, or the form waits for the chair's name.
    Raises StaleFormError like `submit`.
    """
    client = directory.client
    folder = directory.store.folder
    sender = Sender(member.number, member.login_id)
    holder = _tidy_line(form.holder or form.chair)
    with directory.codes.locked():
        meeting, requests = settle(client, folder, name)
        _require_taking_requests(meeting, sender)
        old = requests.get(member.number, Request(member.number, member.login_id))
        has_proxy = any(proxy.member == member.number for proxy in meeting.proxies)
        is_same_name = bool(form.holder) and holder.casefold() == old.holder.casefold()
        if holder and not (old.state == "accepted" and has_proxy and is_same_name):
            return _accept_typed(directory, meeting, member, old, form)
    arguments = (form.seen, form.holder, form.instructions)
    submit(client, folder, name, sender, *arguments, is_edit=form.is_edit)
    return None


def _accept_typed(
    directory: Directory, meeting: Meeting, member: Member, old: Request, form: TypedForm
) -> door.GivenProxy:
    """Give the proxy first, so that one change of the store makes one mail due."""
    client = directory.client
    folder = directory.store.folder
    name = _tidy_line(form.holder or form.chair)
    members = MeetingMembers(directory, meeting.terms, guests=True)
    holder = None if form.is_guest else members.find(name)
    written = name if holder is None else holder.display_name
    sender = Sender(member.number, member.login_id)
    new = old._replace(
        state="accepted",
        holder=written if form.holder else "",
        instructions=_instructions_to_store(meeting, old, form.instructions, sender),
        login_key=old.login_key if form.is_edit and old.stands else b"",
        reason="",
    )
    is_seen = not old.at_us or form.seen == str(old.at_us)
    if not is_seen and _as_stored(new) != _as_stored(old):
        raise StaleFormError

    replace = is_seen and old.stands
    if holder is None:
        _, given = door.give_proxy_to_guest(
            directory,
            meeting.name,
            member,
            name,
            replace=replace,
            despite_look_alikes=form.despite_look_alikes,
        )
    else:
        given = door.give_proxy(directory, meeting.name, member, holder, replace=replace)
    new = new._replace(card=given.card)

    def store(current: Request) -> Request:
        if _content(current) != _content(old):  # its member has changed it meanwhile
            return _without_proxy(current, given.card)
        if _as_stored(new) == _as_stored(old):
            return current
        return new._replace(at_us=_next_version(current), mail_due=time.time(), mails=current.mails)

    change_requests(client, folder, meeting, {member.number: store}, login=member.login_id)
    if read_requests(folder, meeting, [member.number])[member.number].state != "accepted":
        follow_meeting(client, folder, meeting.name)
        raise StaleFormError
    return given


def _content(request: Request) -> str:
    """Return what a member can change in a request, for comparing."""
    return json.dumps([request.stands, request.holder, request.instructions], default=repr)


def _next_version(request: Request) -> int:
    return max(request.at_us + 1, int(time.time() * 1e6))


def _without_proxy(request: Request, card: int) -> Request:
    """Return the request as not accepted, so that `settle` revokes this card."""
    return request._replace(state="waiting" if request.stands else request.state, card=card)


def _require_taking_requests(meeting: Meeting, sender: Sender) -> None:
    if meeting.state == MeetingState.ENDED:
        raise MeetingRefused(ActionOutcome.MEETING_ENDED)
    if not meeting.terms.max_proxies:
        raise MeetingRefused(ActionOutcome.PROXY_LIMIT)
    # Once the meeting has begun, only officers enter forms.
    if sender.login_key and meeting.state != MeetingState.PLANNED:
        raise MeetingRefused(ActionOutcome.MEETING_IN_USE)


def _withdrawn(old: Request, card: int, sender: Sender) -> Request:
    """Return the request after a withdrawal. `card` is that of the member's proxy, or 0."""
    if old.stands:
        return old.ended("withdrawn")
    if card and sender.login_key:  # a member can also end a proxy that came from no request
        return old.ended("withdrawn")._replace(card=card)
    return old


def _with_holder(old: Request, holder: str, card: int) -> Request:
    """Return the request that names this holder. `card` is that of the member's proxy, or 0."""
    if not old.stands:
        # The minus marks a proxy that is older than the request; see `Request.card`.
        return old._replace(state="waiting", holder=holder, card=-card if card else old.card)
    if card and holder.casefold() == old.holder.casefold():
        return old
    return old._replace(state="waiting", holder=holder)


def _instructions_to_store(
    meeting: Meeting, old: Request, submitted: Mapping[str, Instruction], sender: Sender
) -> dict[str, Instruction]:
    offered = {vote.name: vote for vote in instructable(meeting)}
    instructions = dict[str, Instruction]()
    if not sender.login_key:
        # An officer's form cannot show instructions for another wording, so it must not erase them.
        for name, instruction in old.instructions.items():
            if not instruction.fits(offered.get(name)):
                instructions[name] = instruction
    for name, instruction in submitted.items():
        if name in offered:
            instructions[name] = instruction
    return instructions


def _as_stored(request: Request) -> str:
    """Return a form for comparing: stored answers come back as lists, and new ones are tuples."""
    return json.dumps(request, default=repr)


def _confirmation_due(old: Request) -> float:
    """Return when to mail the confirmation of a change. A mail that is pending keeps its time."""
    if old.mail_due > 0:
        return old.mail_due
    delay_s = MAIL_GAP_S if old.mails >= PROMPT_MAILS else 0
    return time.time() + delay_s


def _is_as_seen(request: Request | None, seen: str) -> bool:
    return request is not None and request.stands and str(request.at_us) == seen


def _changed_error() -> LocalError:
    problem = "this request has changed since you saw it; check it again"
    return local_error(problem, code="request-changed")


def accept(  # noqa: PLR0913 - a request, and the decision
    directory: Directory, meeting: Meeting, number: int, seen: str, holder: str, *, is_guest: bool
) -> door.GivenProxy:
    """Accept a member's request, and give their proxy to the person whom `holder` names.

    The caller has run `settle`. If the member changes the request meanwhile, the proxy ends again.
    """
    client = directory.client
    folder = directory.store.folder
    name = meeting.name
    members = MeetingMembers(directory, meeting.terms, guests=True)

    def read_if_unchanged() -> Request | None:
        request = read_requests(folder, meeting, [number]).get(number)
        return request if _is_as_seen(request, seen) else None

    def record_card(current: Request) -> Request:
        if _is_as_seen(current, seen):
            return current.accepted(given.card)
        return _without_proxy(current, given.card)

    with directory.codes.locked():
        member = members.get(number)
        request = None if member is None else read_if_unchanged()
        if member is None or request is None:
            raise _changed_error()
        if not holder.strip():
            raise local_error("the name is missing", code="name-missing")
        replace = request.state == "waiting"
        if is_guest:
            # The page proposes a member of a similar name, so the officer has ruled that out.
            _, given = door.give_proxy_to_guest(
                directory, name, member, holder, replace=replace, despite_look_alikes=True
            )
        else:
            given = door.give_proxy(directory, name, member, members.find(holder), replace=replace)
        change_requests(client, folder, meeting, {number: record_card})
    if read_if_unchanged() is None:
        follow_meeting(client, folder, name)
        raise _changed_error()
    return given


def refuse(directory: Directory, meeting: Meeting, number: int, seen: str, reason: str) -> None:
    """Refuse a member's request. A proxy that came from it ends. The caller has run `settle`."""

    def change(current: Request) -> Request:
        if not current.stands:
            return current
        if not _is_as_seen(current, seen):
            raise _changed_error()
        return current.ended("refused", _tidy_line(reason))

    change_requests(directory.client, directory.store.folder, meeting, {number: change})
    follow_meeting(directory.client, directory.store.folder, meeting.name)


def describe_request(request: Request, holder: str, gettext: Translate) -> list[str]:
    """Return sentences on the state of a request. `holder` names who has the proxy, or is ""."""
    is_as_named = _is_named(holder, request.holder)
    texts = {
        "waiting": gettext("We have your request. The election officers have yet to accept it."),
        "accepted": gettext("Your request is accepted.") if is_as_named else "",
        "refused": gettext("Your request was refused."),
        "withdrawn": gettext("Your request is withdrawn."),
        "lapsed": gettext("Your request has lapsed, because your code was replaced."),
    }
    lines = [texts[request.state] if request.at_us else "", request.reason]
    named = request.holder or gettext("The chair of the meeting")
    you_named = gettext("You named: %(name)s") % {"name": named}
    if request.state == "waiting":
        lines.append(you_named)
    if holder:
        text = gettext("%(name)s holds your proxy, and votes for you while you are absent.")
        lines.append(text % {"name": holder})
        if request.state == "accepted" and not is_as_named:
            lines.append(you_named)
    elif request.at_us and request.state != "waiting":
        lines.append(gettext("Nobody holds your proxy."))
    return [line for line in lines if line]


def _is_named(holder: str, written: str) -> bool:
    """Return whether a member has written a holder's name, a part of it, or a phrase with it.

    Nothing records who the chair is, so a request for the chair names nobody.
    """
    holder_words = set(re.findall(r"\w+", fold(holder)))
    written_words = set(re.findall(r"\w+", fold(written)))
    if not holder_words or not written_words:
        return False
    return holder_words <= written_words or written_words <= holder_words
