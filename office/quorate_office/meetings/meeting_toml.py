"""Reads a meeting's TOML file: its rules, and one `[[questions]]` table for each prepared vote.

A question has the keys that it has in an election file, and those of `_VOTE_FIELDS`.
With `vote = false`, the table is an agenda item without a vote. `file_import` stores the result.
"""

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple, TypeVar, cast
from unicodedata import normalize

from quorate_counting.definition import ELECTION_CODES, LASTING_CODES, MEMBERS, PUBLIC, Definition
from quorate_counting.questions import Question
from quorate_office.election_toml import (
    Ambiguity,
    ElectionFileError,
    Table,
    check_keys,
    find_ambiguities,
    parse_election_table,
    read_time,
    read_toml_file,
)
from quorate_office.election_toml.keys import subtable
from quorate_office.meetings.votes import draft_of
from quorate_office.terms import NOTHING_CHOSEN, Chosen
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
    "roll_call",
    "questions",
)
_VOTE_FIELDS = ("title", "secret", "roll_call", "small", "excluded", "vote", "in_advance")
_KINDS: Mapping[type, str] = {
    bool: "true or false",
    int: "a whole number",
    str: "a text in quotation marks",
    list: 'a list: ["one", "another"]',
}
T = TypeVar("T")
_Place = tuple[str | int, ...]
"""The path of a table in the file, by which an error finds its line."""

EXAMPLE = """\
name = "agm"                       # in links and commands
title = "Annual general meeting"
groups = ["members"]
# starts = 2030-03-14T19:00:00+01:00
quorum = { at_least = "1/2" }      # present or represented; or counts = "present", or "ballots"
max_proxies = 2                    # for each holder; 0 allows none
self_check_in = true               # false: only at the door
# weighted = true                  # every vote counts by weight; false: one vote each
# codes = "lasting"                # without it: a code for this meeting alone
# audience = "public"              # without it: only members see the agenda and results
# officers_see_voters = true       # officers see who has voted in a secret vote
# paper = true                     # members may vote on paper too
# roll_call = true                 # every vote that is not secret is a roll call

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
# yes = "Amend them"               # your own words for the answers
# no = "Leave them"
# abstain = "Abstain"

[[questions]]
text = "Who shall chair the cooperative?"
choices = ["Ann Archer", "Ben Bold", "Cyn Cole"]
majority = { more_than = "1/2" }   # or else a run-off
secret = true
# in_advance = true                # voting opens with the notice; it needs `starts`

# [[questions]]
# text = "Any other business"
# vote = false                     # only an item of the agenda
"""


class WrittenVote(NamedTuple):
    """A vote as the file has it."""

    draft: VoteDraft
    excluded: Sequence[str]
    """The names of the excluded members. The draft does not have their numbers yet."""
    small: str = ""
    """What to do with the ballots of rare weights: "accept", "withhold", or "" if not stated."""
    counts_ballots: bool = False
    """The file says that the vote's own quorum counts ballots."""
    ambiguities: Sequence[Ambiguity] = ()
    """These refuse a new vote. A meeting's file must still work for the votes that it has."""


class WrittenMeeting(NamedTuple):
    """A meeting's file. Its terms have a new id, and are not settled yet.

    `warnings` name likely mistakes in it.
    """

    name: str
    terms: MeetingTerms
    votes: Sequence[WrittenVote]
    warnings: Sequence[str] = ()
    chosen: Chosen = NOTHING_CHOSEN

    @property
    def votes_by_name(self) -> dict[str, WrittenVote]:
        """The votes by their names in the cluster: NAME-1, NAME-2 and so on."""
        return {f"{self.name}-{number}": vote for number, vote in enumerate(self.votes, 1)}


def read_meeting_file(path: Path) -> WrittenMeeting:
    """Read a meeting's file. Raises LocalError with the line, the value and the limit."""
    return read_toml_file(path, _parse)


def _parse(table: Table) -> WrittenMeeting:
    check_keys(table, (), _FIELDS)
    # The parser of election files checks the shared fields. It needs an end and a question too.
    shared = {key: table[key] for key in _SHARED_FIELDS if key in table}
    shared.setdefault("title", table.get("name"))
    shared |= {"sealed": False, "ends": "2200-01-01T00:00:00Z"}
    election = parse_election_table(shared | {"questions": [{"text": "?", "method": "motion"}]})
    terms = _parse_terms(table, election.definition)

    shared.pop("quorum", None)  # the meeting's applies when a vote opens
    small = _read_small(table, (), "")
    questions = table.get("questions", [])
    if not isinstance(questions, list) or not all(isinstance(item, dict) for item in questions):
        raise ElectionFileError(("questions",), "write [[questions]] above each question")
    votes = list[WrittenVote]()
    warnings = list[str]()
    for index, question in enumerate(cast("list[Table]", questions)):
        vote = _parse_vote(shared, question, index, small, terms)
        votes.append(vote)
        name = f"{election.name}-{index + 1}"
        if "small" in question and not vote.draft.secret:
            warnings.append(f"{name}: small has no effect without secret = true")
    if small and not any(vote.draft.secret for vote in votes):
        warnings.append(
            f"{election.name}: small applies to the secret votes in this file, which has none; "
            "choose again for each secret vote that you add"
        )
    is_public = table.get("audience") == PUBLIC
    chosen = Chosen(is_public=is_public, counts_ballots=_counts_ballots(table))
    return WrittenMeeting(election.name, terms, votes, warnings, chosen)


def _counts_ballots(table: Table) -> bool:
    """Return whether the table of a meeting or a vote says that its quorum counts ballots."""
    return subtable(table, "quorum").get("counts") == "ballots"


def _parse_terms(table: Table, definition: Definition) -> MeetingTerms:
    """Return the meeting's terms. `definition` has the fields that elections have too."""
    max_proxies = _read_value(table, (), "max_proxies", 0)
    if not 0 <= max_proxies <= MAX_PROXIES_HELD:
        raise ElectionFileError(("max_proxies",), f"must be 0 to {MAX_PROXIES_HELD}")
    return MeetingTerms(
        meeting_id=secrets.token_bytes(ID_BYTES),
        title=definition.title,
        groups=definition.groups,
        quorum=definition.questions[0].quorum,
        max_proxies=max_proxies,
        self_check_in=_read_value(table, (), "self_check_in", default=True),
        starts_us=read_time(table, "starts") if "starts" in table else 0,
        description=definition.description,
        weighted=_read_value(table, (), "weighted", default=False) if "weighted" in table else None,
        codes=_read_either(table, "codes", ELECTION_CODES, LASTING_CODES),
        audience=_read_either(table, "audience", MEMBERS, PUBLIC) or PUBLIC,
        officers_see_voters=_read_value(table, (), "officers_see_voters", default=False),
        roll_call=_read_value(table, (), "roll_call", default=False),
        paper=_read_value(table, (), "paper", default=False),
    )


def _parse_vote(
    shared: Table, table: Table, index: int, default_small: str, terms: MeetingTerms
) -> WrittenVote:
    weighted = bool(terms.weighted)
    place = ("questions", index)
    if not _read_value(table, place, "vote", default=True):
        return WrittenVote(_parse_item_without_vote(table, place), ())
    question = _parse_question(shared, table, place, weighted=weighted)
    excluded = _read_value(table, place, "excluded", list[object]())
    title = _read_value(table, place, "title", "")
    small = _read_small(table, place, default_small)
    if title and (problem := legibility_error(title)):
        raise ElectionFileError((*place, "title"), problem)
    secret = _read_value(table, place, "secret", default=False)
    in_advance = _read_value(table, place, "in_advance", default=False)
    is_usually_roll_call = terms.roll_call and not (secret or in_advance)
    roll_call = _read_value(table, place, "roll_call", default=is_usually_roll_call)
    if roll_call and secret:
        problem = "cannot be used with secret = true: it publishes who voted how; remove one"
        raise ElectionFileError((*place, "roll_call"), problem)

    draft = draft_of(question, title=title, secret=secret, weighted=weighted)
    draft = replace(draft, count_every_ballot=secret and small == "accept", roll_call=roll_call)
    draft = replace(draft, in_advance=in_advance)
    names = [str(name) for name in excluded]
    ambiguities = list(find_ambiguities(question, table, draft.title))
    return WrittenVote(_as_stored(draft, place), names, small, _counts_ballots(table), ambiguities)


def _parse_question(shared: Table, table: Table, place: _Place, *, weighted: bool) -> Question:
    """Parse a question as the only one of an election."""
    if table.get("quorum") is False:
        raise ElectionFileError((*place, "quorum"), "the meeting's quorum applies to every vote")
    fields = {key: value for key, value in table.items() if key not in _VOTE_FIELDS}
    if "groups" in fields:
        reason = "in a meeting, every vote is for all its groups; name members in excluded instead"
        raise ElectionFileError((*place, "groups"), reason)
    if "sealed" in fields:
        raise ElectionFileError((*place, "sealed"), "in a meeting, write secret = true")
    try:
        election = parse_election_table(shared | {"weighted": weighted, "questions": [fields]})
    except ElectionFileError as error:
        within_question = error.place[2:]  # after ("questions", 0)
        raise ElectionFileError((*place, *within_question), str(error)) from None
    [question] = election.definition.questions
    if question.attachments:
        problem = "a meeting's votes have no photos or long statements"
        raise ElectionFileError((*place, "details"), problem)
    return question


def _parse_item_without_vote(table: Table, place: _Place) -> VoteDraft:
    check_keys(table, place, ("text", "description", "vote"))
    title = " ".join(_read_value(table, place, "text", "").split())
    problem = legibility_error(title) if title else "is missing"
    if problem:
        raise ElectionFileError((*place, "text"), problem)
    description = _read_value(table, place, "description", "")
    return _as_stored(VoteDraft(title, (), description=description), place)


def _as_stored(draft: VoteDraft, place: _Place) -> VoteDraft:
    """Return a draft in Unicode's form NFC, and check it by writing it and reading it back."""
    try:
        return VoteDraft.read(normalize("NFC", draft.written.decode()).encode())
    except ValueError as error:
        raise ElectionFileError(place, str(error)) from None


def _read_small(table: Table, place: _Place, default: str) -> str:
    if "small" in table and table["small"] not in SMALL_CLASS_POLICIES:
        problem = (
            'must be "accept" to count every ballot, or "withhold" to keep rare weights secret'
        )
        raise ElectionFileError((*place, "small"), problem)
    return _read_value(table, place, "small", default)


def _read_either(table: Table, key: str, first: str, second: str) -> str:
    """Return a top-level value that must be one of two words, or "" if it is missing."""
    if key in table and table[key] not in (first, second):
        raise ElectionFileError((key,), f'must be "{first}" or "{second}"')
    return _read_value(table, (), key, "")


def _read_value(table: Table, place: _Place, key: str, default: T) -> T:
    """Return a value that must have the type of its default."""
    value = table.get(key, default)
    if type(value) is not type(default):
        raise ElectionFileError((*place, key), f"must be {_KINDS[type(default)]}")
    return value
