"""A meeting's TOML file: its rules, and one `[[questions]]` table for each prepared vote.

A question has the keys that it has in an election file, and those of `_VOTE_FIELDS`.
With `vote = false`, the table is an agenda item without a vote.
"""

import secrets
from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from operator import attrgetter
from pathlib import Path
from typing import NamedTuple, TypeVar, cast
from unicodedata import normalize

from quorate_client import Client, LocalError, Meeting, MeetingState, NotFound
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES, MEMBERS, PUBLIC
from quorate_office.agenda_numbers import renumbering_warning
from quorate_office.election_toml import (
    ElectionFileError,
    Table,
    check_keys,
    parse_election_table,
    read_time,
    read_toml_file,
)
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings import weighting
from quorate_office.meetings.changes import change_meeting, with_access_of, with_paper
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.minutes_notes import keep_wording, wording_of
from quorate_office.meetings.proxy_requests import follow_meeting, standing_requests
from quorate_office.meetings.votes import draft_of
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.shares.units import with_unit_of
from quorate_proto.signing.confusables import legibility_error
from quorate_record.formats.definition import SMALL_CLASS_POLICIES
from quorate_record.meetings import ID_BYTES, MAX_PROXIES_HELD, MeetingTerms, VoteDraft

_SHARED_FIELDS = ("name", "title", "description", "groups", "quorum")
_FIELDS = (
    *_SHARED_FIELDS,
    "starts",
    "max_proxies",
    "self_check_in",
    "weighted",
    "small",
    "codes",
    "audience",
    "officers_see_voters",
    "paper",
    "questions",
)
_VOTE_FIELDS = ("title", "secret", "roll_call", "small", "excluded", "vote")
_KINDS: Mapping[type, str] = {
    bool: "true or false",
    int: "a whole number",
    str: "a text in quotation marks",
    list: 'a list: ["one", "another"]',
}
T = TypeVar("T")

EXAMPLE = """\
name = "agm"                       # in links and commands
title = "Annual general meeting"
groups = ["members"]
# starts = 2030-03-14T19:00:00+01:00
quorum = { at_least = "1/2", counts = "represented" }  # or "present", or "ballots"
max_proxies = 2                    # for each holder; 0 allows none
self_check_in = true               # false: only at the door
# weighted = true                  # every vote counts by weight; false: one vote each
# codes = "election"               # a code for this meeting alone; or "lasting"
# audience = "members"             # only members see the agenda and results; or "public"
# officers_see_voters = true       # officers see who has voted in a secret vote
# paper = true                     # members may vote on paper too

# Each question is one vote.
[[questions]]
text = "Approve the accounts?"
method = "motion"
# excluded = ["Dee Dunn"]
# roll_call = true                 # the minutes say who voted how

[[questions]]
text = "Amend the statutes as circulated?"
method = "motion"
majority = { at_least = "2/3", of = "present" }

[[questions]]
text = "Who shall chair the cooperative?"
choices = ["Ann Archer", "Ben Bold", "Cyn Cole"]
majority = { more_than = "1/2" }   # or else a run-off
secret = true

# [[questions]]
# text = "Any other business"
# vote = false                     # only an item of the agenda
"""


class WrittenVote(NamedTuple):
    """A vote of the file. `excluded` has names, which the draft does not have as numbers yet.

    `small` is what the file says of its rare weights, or "".
    """

    draft: VoteDraft
    excluded: Sequence[str]
    small: str = ""


class WrittenMeeting(NamedTuple):
    """A meeting's file. Its terms have a new id. `warnings` name its rules that have no effect."""

    name: str
    terms: MeetingTerms
    votes: Sequence[WrittenVote]
    warnings: Sequence[str] = ()


class Saved(NamedTuple):
    """Whether saving a file changed anything, and the cluster's warnings of likely mistakes."""

    is_changed: bool
    warnings: Sequence[str]


def read_meeting_file(path: Path) -> WrittenMeeting:
    """Read a meeting's file. Raises LocalError with the line, the value and the limit."""
    return read_toml_file(path, _parse)


def _parse(table: Table) -> WrittenMeeting:
    check_keys(table, (), _FIELDS)
    shared = {key: table[key] for key in _SHARED_FIELDS if key in table}
    shared.setdefault("title", table.get("name"))
    shared |= {"sealed": False, "ends": "2200-01-01T00:00:00Z"}  # an election needs these
    rules = parse_election_table(shared | {"questions": [{"text": "?", "method": "motion"}]})
    max_proxies = _value(table, (), "max_proxies", 0)
    if not 0 <= max_proxies <= MAX_PROXIES_HELD:
        raise ElectionFileError(("max_proxies",), f"must be 0 to {MAX_PROXIES_HELD}")
    terms = MeetingTerms(
        meeting_id=secrets.token_bytes(ID_BYTES),
        title=rules.definition.title,
        groups=rules.definition.groups,
        quorum=rules.definition.questions[0].quorum,
        max_proxies=max_proxies,
        self_check_in=_value(table, (), "self_check_in", default=True),
        starts_us=read_time(table, "starts") if "starts" in table else 0,
        description=rules.definition.description,
        weighted=_value(table, (), "weighted", default=False) if "weighted" in table else None,
        codes=_either(table, "codes", ELECTION_CODES, LASTING_CODES),
        audience=_either(table, "audience", MEMBERS, PUBLIC) or PUBLIC,
        officers_see_voters=_value(table, (), "officers_see_voters", default=False),
    )
    terms = with_paper(terms, allowed=_value(table, (), "paper", default=False))
    shared.pop("quorum", None)  # the meeting's applies when a vote opens
    small = _small(table, (), "")
    questions = table.get("questions", [])
    if not isinstance(questions, list) or not all(isinstance(each, dict) for each in questions):
        raise ElectionFileError(("questions",), "write [[questions]] above each question")
    votes = [
        _vote(shared, each, number, small, weighted=bool(terms.weighted))
        for number, each in enumerate(cast("list[Table]", questions))
    ]
    warnings = [
        f"{rules.name}-{number}: small has no effect without secret = true"
        for number, (question, vote) in enumerate(zip(questions, votes, strict=True), 1)
        if "small" in question and not vote.draft.secret
    ]
    if small and not any(vote.draft.secret for vote in votes):
        warnings.append(
            f"{rules.name}: small applies to the secret votes in this file, which has none; "
            "choose again for each secret vote that you add"
        )
    return WrittenMeeting(rules.name, terms, votes, warnings)


def _vote(shared: Table, table: Table, number: int, small: str, *, weighted: bool) -> WrittenVote:
    place = ("questions", number)
    if not _value(table, place, "vote", default=True):
        return WrittenVote(_item(table, place), ())
    if table.get("quorum") is False:
        raise ElectionFileError((*place, "quorum"), "the meeting's quorum applies to every vote")
    asked = {key: value for key, value in table.items() if key not in _VOTE_FIELDS}
    if "sealed" in asked:
        raise ElectionFileError((*place, "sealed"), "in a meeting, write secret = true")
    try:
        election = parse_election_table(shared | {"weighted": weighted, "questions": [asked]})
    except ElectionFileError as problem:
        raise ElectionFileError((*place, *problem.place[2:]), str(problem)) from None
    [question] = election.definition.questions
    if question.attachments:
        problem_text = "a meeting's votes have no photos or long statements"
        raise ElectionFileError((*place, "details"), problem_text)
    excluded = _value(table, place, "excluded", list[object]())
    title = _value(table, place, "title", "")
    small = _small(table, place, small)
    if title and (problem_text := legibility_error(title) or ""):
        raise ElectionFileError((*place, "title"), problem_text)
    draft = draft_of(
        question,
        title=title,
        secret=_value(table, place, "secret", default=False),
        weighted=weighted,
    )
    roll_call = _value(table, place, "roll_call", default=False)
    if roll_call and draft.secret:
        problem_text = "cannot be used with secret = true: it publishes who voted how; remove one"
        raise ElectionFileError((*place, "roll_call"), problem_text)
    every_ballot = draft.secret and small == "accept"
    draft = replace(draft, count_every_ballot=every_ballot, roll_call=roll_call)
    return WrittenVote(_as_stored(draft, place), [str(each) for each in excluded], small)


def _item(table: Table, place: tuple[str | int, ...]) -> VoteDraft:
    check_keys(table, place, ("text", "description", "vote"))
    title = " ".join(_value(table, place, "text", "").split())
    if problem := legibility_error(title) if title else "is missing":
        raise ElectionFileError((*place, "text"), problem)
    description = _value(table, place, "description", "")
    return _as_stored(VoteDraft(title, (), description=description), place)


def _as_stored(draft: VoteDraft, place: tuple[str | int, ...]) -> VoteDraft:
    try:
        return VoteDraft.read(normalize("NFC", draft.written.decode()).encode())
    except ValueError as error:
        raise ElectionFileError(place, str(error)) from None


def _small(table: Table, place: tuple[str | int, ...], default: str) -> str:
    if "small" in table and table["small"] not in SMALL_CLASS_POLICIES:
        problem = (
            'must be "accept" to count every ballot, or "withhold" to keep rare weights secret'
        )
        raise ElectionFileError((*place, "small"), problem)
    return _value(table, place, "small", default)


def _either(table: Table, key: str, one: str, other: str) -> str:
    if key in table and table[key] not in (one, other):
        raise ElectionFileError((key,), f'must be "{one}" or "{other}"')
    return _value(table, (), key, "")


def _value(table: Table, place: tuple[str | int, ...], key: str, default: T) -> T:
    value = table.get(key, default)
    if type(value) is not type(default):
        raise ElectionFileError((*place, key), f"must be {_KINDS[type(default)]}")
    return value


def save_meeting(
    client: Client, letters: CodeList | None, written: WrittenMeeting, *, replaces: bool = False
) -> Saved:
    """Create the meeting and the votes that the cluster lacks.

    The file's first question is the vote NAME-1, and so on. Other votes stay, and follow a new
    rule of weighting. What differs from the file is an error unless `replaces` is set. Raises
    LocalError and MeetingRefused, after which nothing has changed.
    """
    name = written.name
    terms = written.terms
    folder = Path() if letters is None else letters.path.parent
    drafts = _drafts(client, letters, written)
    try:
        known: Meeting | None = client.get_meeting(name)
    except NotFound:
        known = None
    terms = replace(terms, weighted=_rule_to_store(client, known, written))
    terms = with_unit_of(letters, terms) if known is None else _as_change_of(known, terms)
    if written.terms.weighted is False:
        stored = {vote.name: vote.draft.digest for vote in known.votes} if known else {}
        drafts |= {
            vote: weighting.with_weighting(draft, weighted=False)
            for vote, draft in drafts.items()
            if weighting.weighting_of(draft) is None and draft.digest != stored.get(vote)
        }
    if known is not None:
        if not replaces:
            _refuse_differences(known, terms, drafts)
        elif terms.weighted != known.terms.weighted:
            drafts = weighting.follow_rule(known, weighted=terms.weighted) | drafts
        _refuse_shifts(folder, known, drafts)
        _keep_wordings(client, folder, known, drafts)
    with creating(letters, terms) if known is None else nullcontext():
        changed = change_meeting(client, name, known, terms, drafts)
    warnings = [f"{each}: {warning}" for each, found in changed.items() for warning in found]
    warnings += written.warnings if changed else ()
    if known is not None and written.terms.weighted:
        weighting.keep_rule(client, known)
    saved = client.get_meeting(name)
    if known is not None and (shifted := renumbering_warning(known, saved)):
        warnings.append(f"{name}: {shifted}")
    if problem := follow_members(client, letters, saved):
        warnings.append(f"{name}: not all members are in it yet: {problem}")
    follow_meeting(client, folder, name)
    without_small = {
        f"{name}-{number}" for number, vote in enumerate(written.votes, 1) if not vote.small
    }
    warnings += (
        f'{vote}: {weighting.WITHHOLDS}; small = "accept" counts every ballot'
        for vote, draft in drafts.items()
        if vote in changed
        and vote in without_small
        and weighting.sorts_by_weight(saved, draft)
        and not weighting.secrecy_risk(changed[vote])
    )
    if changed and written.terms.weighted and not weighting.rule_of(saved):
        warnings.append(
            f"{name}: weighted = true is not stored until all nodes are upgraded; repeat this "
            "command then, or add each vote with --weighted"
        )
    return Saved(bool(changed), warnings)


def _refuse_shifts(folder: Path, known: Meeting, drafts: Mapping[str, VoteDraft]) -> None:
    """Raise LocalError if a vote would part from its instructions, which stay with its name.

    Once any item moves, a new wording cannot be told from another motion.
    """
    old = {each.name: each.draft for each in known.agenda}
    shifted = {name for name, draft in drafts.items() if not draft.questions}
    for key in (wording_digest, attrgetter("title")):
        was, now = ({name: key(it) for name, it in each.items()} for each in (old, drafts))
        new = {name: it for name, it in now.items() if it != was.get(name)}
        if moved := {name for name, it in was.items() - now.items() if it in new.values()}:
            shifted |= moved | new.keys()
    if shifted := shifted & {n for it in standing_requests(folder, known) for n in it.instructions}:
        raise LocalError(
            f"the file moves or replaces {', '.join(sorted(shifted))}, for which absent members "
            "have given instructions; nothing was changed. Add, move or remove items at the desk"
        )


def _keep_wordings(
    client: Client, folder: Path, known: Meeting, drafts: Mapping[str, VoteDraft]
) -> None:
    """Store the wordings that the file replaces. A question that only moves is not reworded."""
    staying = {wording_of(it.draft) for it in known.votes} & set(map(wording_of, drafts.values()))
    for each in known.votes:
        new = drafts.get(each.name, each.draft)
        if staying.isdisjoint(map(wording_of, (each.draft, new))):
            keep_wording(client, folder, known, each, new)


def _as_change_of(known: Meeting, terms: MeetingTerms) -> MeetingTerms:
    """Return a file's terms with what the meeting keeps. Raises LocalError if that differs."""
    old = known.terms
    if (terms.paper or old.paper) and {terms.codes, old.codes} == {"", LASTING_CODES}:
        terms = replace(terms, codes=old.codes)  # `paper` has implied them
    if terms != with_access_of(old, terms):
        raise LocalError(
            f"{known.name}: codes, audience and officers_see_voters cannot change; nothing was "
            "changed. Delete the meeting and create it again, or make it public with "
            "`quorate meeting disclose`"
        )
    return replace(
        terms, meeting_id=old.meeting_id, charter=old.charter, weight_unit=old.weight_unit
    )


def _rule_to_store(client: Client, known: Meeting | None, written: WrittenMeeting) -> bool | None:
    """Return the file's rule of weighting, or None where older terms must do or say as much."""
    rule = written.terms.weighted
    if rule is None or (known is not None and known.terms.weighted is not None):
        return rule
    if known is None:
        is_needed = rule != weighting.implied_rule(vote.draft for vote in written.votes)
    else:
        is_needed = known.state != MeetingState.ENDED and rule != weighting.rule_of(known)
    return rule if is_needed and weighting.can_store_rule(client) else None


def _refuse_differences(
    known: Meeting, terms: MeetingTerms, drafts: Mapping[str, VoteDraft]
) -> None:
    """Raise LocalError if saving would overwrite something. A first rule of weighting does not."""
    same = {terms.digest, replace(terms, weighted=None).digest}
    differing = [] if known.terms.digest in same else [known.name]
    differing += (
        name
        for name, draft in drafts.items()
        if (vote := known.item(name)) and vote.draft.digest != draft.digest
    )
    if differing:
        raise LocalError(
            f"the cluster has another version of {', '.join(differing)}; nothing was changed. "
            "Add --replace to overwrite it with the file's"
        )


def _drafts(
    client: Client, letters: CodeList | None, written: WrittenMeeting
) -> dict[str, VoteDraft]:
    """Return the drafts by name, with the numbers of their excluded members."""
    drafts = {f"{written.name}-{at}": vote.draft for at, vote in enumerate(written.votes, 1)}
    if not any(vote.excluded for vote in written.votes):
        return drafts
    members = MeetingMembers(Directory(client, letters), written.terms)
    return {
        name: replace(draft, excluded=tuple(members.find(each).number for each in vote.excluded))
        for (name, draft), vote in zip(drafts.items(), written.votes, strict=True)
    }
