"""The member who cannot come: making and withdrawing a request, and the officer's decision.

Each step is safe to repeat, and raises LocalError or MeetingRefused.
"""

import json
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, LocalError, Meeting, MeetingState, MeetingVote
from quorate_client.errors import local_error
from quorate_counting.answers import Answer
from quorate_counting.decision import check_quorum
from quorate_counting.display import visible
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.questions import YES_NO_GRADES
from quorate_counting.result import QuorumCheck
from quorate_counting.rules import Headcount, Presence
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings import door
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.minutes_votes import describe_answer
from quorate_office.meetings.proxy_requests import (
    Instruction,
    Request,
    change_requests,
    follow_meeting,
    read_requests,
    settle,
)
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.votes import is_unopened
from quorate_office.meetings.walk_ins import look_alikes
from quorate_office.roll.directory import Directory

MAX_TEXT_CHARS = 200
"""Of a holder's name, and of the reason for a refusal."""
PROMPT_MAILS = 6
MAIL_GAP_S = 3600
"""After that many mails to a member, the confirmation of a change waits this long."""


class StaleFormError(Exception):
    """The request has changed since its form was shown. Nothing was saved."""


class Sender(NamedTuple):
    """The member whose form it is. `login_key` is their code's, and empty for a paper form."""

    number: int
    login: str
    login_key: bytes = b""


def instructable(meeting: Meeting) -> list[MeetingVote]:
    """Return the votes for which a form takes instructions."""
    return [each for each in meeting.votes if is_unopened(each) and not each.draft.secret]


def instruct(vote: MeetingVote, answers: Sequence[Answer | None]) -> Instruction:
    """Return the instruction to give these valid answers to a vote as it is worded."""
    return Instruction(wording_digest(vote.draft), answers, _words(vote, answers, untranslated))


def describe(instruction: Instruction, vote: MeetingVote, gettext: Translate) -> str:
    """Return an instruction on one line, also if it is for an earlier wording."""
    words = [gettext(it) if it in YES_NO_GRADES else it for it in instruction.words]
    if instruction.fits(vote):
        words = _words(vote, instruction.answers, gettext)
    return " / ".join(words)


def _words(vote: MeetingVote, answers: Sequence[Answer | None], gettext: Translate) -> list[str]:
    return [
        describe_answer(question, answer, gettext, str)
        if answer
        else (gettext("No instruction") if answer is None else gettext("Blank"))
        for question, answer in zip(vote.draft.questions, answers, strict=True)
    ]


def _line(text: str) -> str:
    if len(text := " ".join(text.split())) > MAX_TEXT_CHARS:
        problem = f"shorten this to {MAX_TEXT_CHARS} characters"
        raise local_error(problem, code="request-too-long", most=MAX_TEXT_CHARS)
    return visible(text)


def submit(  # noqa: C901, PLR0913, PLR0917 - a whole form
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
    meeting = settle(client, folder, name)[0]
    holder = holder and _line(holder)
    if meeting.state == MeetingState.ENDED:
        raise MeetingRefused(ActionOutcome.MEETING_ENDED)
    if not meeting.terms.max_proxies:
        raise MeetingRefused(ActionOutcome.PROXY_LIMIT)
    if sender.login_key and meeting.state != MeetingState.PLANNED:
        raise MeetingRefused(ActionOutcome.MEETING_IN_USE)
    card = next((each.card for each in meeting.proxies if each.member == sender.number), 0)
    offered = {each.name: each for each in instructable(meeting)}

    def change(old: Request) -> Request:
        given = {vote: each for vote, each in instructions.items() if vote in offered}
        if not sender.login_key:  # the officer's form could not show these
            given = {
                v: it for v, it in old.instructions.items() if not it.fits(offered.get(v))
            } | given
        key = old.login_key if is_edit and old.stands else sender.login_key
        new = old._replace(instructions=given, login_key=key, reason="")
        if holder is None and old.stands:
            new = old.ended("withdrawn")
        elif holder is None:  # a member can also end a proxy that came from no request
            new = old.ended("withdrawn")._replace(card=card) if card and sender.login_key else old
        elif not old.stands:
            new = new._replace(state="waiting", holder=holder, card=-card or old.card)
        elif not card or holder.casefold() != old.holder.casefold():
            new = new._replace(state="waiting", holder=holder)
        if json.dumps(new, default=repr) == json.dumps(old, default=repr):  # as stored
            return old
        if old.at_us and seen != str(old.at_us):
            raise StaleFormError
        due = max(old.mail_due, 0) or time.time() + MAIL_GAP_S * (old.mails >= PROMPT_MAILS)
        return new._replace(at_us=max(old.at_us + 1, int(time.time() * 1e6)), mail_due=due)

    change_requests(client, folder, meeting, {sender.number: change}, login=sender.login)
    follow_meeting(client, folder, name)


def _is_as_seen(request: Request | None, seen: str) -> bool:
    return request is not None and request.stands and str(request.at_us) == seen


def _changed() -> LocalError:
    problem = "this request has changed since you saw it; check it again"
    return local_error(problem, code="request-changed")


def accept(  # noqa: PLR0913 - a request, and the decision
    directory: Directory, meeting: Meeting, number: int, seen: str, holder: str, *, is_guest: bool
) -> door.GivenProxy:
    """Give the proxy of a settled request to whom `holder` names. `seen` is its `at_us`."""
    client = directory.client
    folder = directory.store.folder
    name = meeting.name
    members = MeetingMembers(directory, meeting.terms, guests=True)

    def as_seen() -> Request | None:
        found = read_requests(folder, meeting, [number]).get(number)
        return found if _is_as_seen(found, seen) else None

    def change(now: Request) -> Request:
        if _is_as_seen(now, seen):
            return now.accepted(given.card)
        return now._replace(state="waiting" if now.stands else now.state, card=given.card)

    with directory.codes.locked():
        if (member := members.get(number)) is None or (request := as_seen()) is None:
            raise _changed()
        replace = request.state == "waiting"
        if not holder.strip():
            raise local_error("the name is missing", code="name-missing")
        if is_guest:
            _, given = door.give_proxy_to_guest(directory, name, member, holder, replace=replace)
        else:
            given = door.give_proxy(directory, name, member, members.find(holder), replace=replace)
        change_requests(client, folder, meeting, {number: change})
    if not as_seen():
        follow_meeting(client, folder, name)
        raise _changed()
    return given


def refuse(directory: Directory, meeting: Meeting, number: int, seen: str, reason: str) -> None:
    """Refuse a settled request. A proxy that came from it ends."""

    def change(now: Request) -> Request:
        if now.stands and not _is_as_seen(now, seen):
            raise _changed()
        return now.ended("refused", _line(reason)) if now.stands else now

    change_requests(directory.client, directory.store.folder, meeting, {number: change})
    follow_meeting(directory.client, directory.store.folder, meeting.name)


def suggest_holder(directory: Directory, members: MeetingMembers, request: Request) -> int:
    """Return the number of the one person whom a request seems to name, or 0."""
    with suppress(LocalError):
        return members.find(request.holder).number
    found = {each.number for each in look_alikes(directory, request.holder)}
    for word in () if found else filter(str.istitle, request.holder.split()[:8]):
        with suppress(LocalError):
            found.add(members.find(word.strip(",.()")).number)
    found.discard(request.member)
    return found.pop() if len(found) == 1 else 0


def expected(
    directory: Directory, meeting: Meeting, wanted: Mapping[int, int | str]
) -> tuple[Headcount, QuorumCheck | None]:
    """Return who attends if only the holders come. `wanted` adds holders, by number or name."""
    holders: dict[int, int | str] = {each.member: each.holder for each in meeting.proxies}
    held = Counter(holders.values())
    for member, holder in wanted.items():
        if held[holder] < meeting.terms.max_proxies:
            held[holders.get(member, "")] -= 1
            held[holder] += 1
            holders[member] = holder
    coming = {*holders.values()} - holders.keys()
    people = directory.by_numbers({n for n in (*holders, *coming) if isinstance(n, int)})

    def total(is_counted: Callable[[int], bool]) -> Headcount:
        weights = [each.weight for number, each in people.items() if is_counted(number)]
        return Headcount(len(weights), sum(weights))

    members = meeting.presence.members
    quorum = meeting.terms.quorum
    there = Presence(members, total(coming.__contains__), total(lambda n: holders.get(n) in coming))
    check = check_quorum(quorum, there.attending, members, there) if quorum else None
    return there.attending, check


def describe_request(request: Request, holder: str, gettext: Translate) -> list[str]:
    """Tell a member where their request stands. `holder` has their proxy now, if anybody has."""
    texts = {
        "waiting": gettext("We have your request. The election officers have yet to accept it."),
        "accepted": gettext("Your request is accepted.") if holder else "",
        "refused": gettext("Your request was refused."),
        "withdrawn": gettext("Your request is withdrawn."),
        "lapsed": gettext("Your request has lapsed, because your code was replaced."),
    }
    lines = [texts[request.state] if request.at_us else "", request.reason]
    if request.state == "waiting":
        named = request.holder or gettext("The chair of the meeting")
        lines.append(gettext("You named: %(name)s") % {"name": named})
    if holder:
        text = gettext("%(name)s holds your proxy, and votes for you while you are absent.")
        lines.append(text % {"name": holder})
    elif request.at_us and request.state != "waiting":
        lines.append(gettext("Nobody holds your proxy."))
    return [*filter(None, lines)]
