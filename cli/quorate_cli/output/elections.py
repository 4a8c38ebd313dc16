"""Output about an election: its questions, rules, sealed terms, state, times and turnout."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from itertools import zip_longest
from typing import Literal

from google.protobuf.timestamp_pb2 import Timestamp

from quorate_cli.output.questions import detail_lines, prose_lines, yes_no_words
from quorate_cli.output.times import format_iso, format_time
from quorate_client import ElectionDetails, ElectionState, SealedTerms
from quorate_client.api.clock import has_ended_early
from quorate_client.validation import from_microseconds
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES, MEMBERS, Definition
from quorate_counting.details import ChoiceDetails
from quorate_counting.publishing.rule_wording import (
    describe_reading,
    describe_rules,
    describe_tie_rule,
)
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_counting.result import QuorumCheck
from quorate_counting.rules import Headcount
from quorate_counting.shares import WeightUnit
from quorate_proto.v1.election_pb2 import Corrections, Election, Turnout
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.formats.definition import format_fingerprint

_RULES = {
    "close_by_hand": "officers may end it early",
    "publish_by_hand": "the result waits until an officer publishes it",
    "revote": "voters may vote again, and their last ballot counts",
    "weighted": "a ballot counts as often as its voter's weight says",
    "export": "the ballots may be published, without names",
    "roll_call": "it is a roll call: the minutes say who voted how",
    "by_hands": "it was a show of hands",
}
_CODES = {
    ELECTION_CODES: "it has its own list of voters, who get codes for this election alone",
    LASTING_CODES: "it has its own list of voters, who use their lasting codes",
}


def definition_lines(definition: Definition) -> Iterator[str]:
    """Yield the lines, without the election's name."""
    opens = definition.opens_us
    yield definition.title
    yield f"  for      {', '.join(definition.groups)}"
    yield (
        "  opens    "
        f"{format_time(from_microseconds(opens)) if opens else 'as soon as it is announced'}"
    )
    yield f"  ends     {format_time(from_microseconds(definition.ends_us))}"
    yield from (f"  note     {words}" for words in rule_lines(definition))
    yield from ballot_lines(definition)


def rule_lines(definition: Definition, *, is_public: bool = False) -> Iterator[str]:
    """Yield the rules that differ from the defaults. `is_public`: whatever its audience was."""
    yield from (words for term, words in _RULES.items() if getattr(definition, term))
    if definition.turnout == "officers":
        yield "only officers see how many have voted while it is open"
    yield from _access_lines(
        definition, members_only=definition.audience == MEMBERS and not is_public
    )


def _access_lines(
    definition: Definition | SealedDefinition, *, members_only: bool
) -> Iterator[str]:
    if definition.codes:
        yield _CODES[definition.codes]
    if definition.paper_s:
        yield f"paper ballots count too, until {_wait(definition.paper_s)} after the end"
    if definition.weight_unit:
        yield f"weights are shares, in units of {definition.weight_unit}"
    if definition.latecomers:
        yield f"up to {definition.latecomers:,} forgotten members may be added"
    if members_only:
        yield "only members, trustees and invited auditors can read it"
    if definition.officers_see_voters:
        yield "officers see who has voted"


def ballot_lines(
    definition: Definition | SealedDefinition, entitled: Headcount | None = None
) -> Iterator[str]:
    """Yield the description and the questions with their rules, each after a blank line."""
    if definition.description:
        yield from ("", *prose_lines(definition.description))
    for number, question in enumerate(definition.questions, 1):
        yield ""
        yield from question_lines(number, question)
        rules = describe_reading(question) + describe_rules(
            question,
            weighted=bool(question.weighted),
            entitled=entitled,
            weight_unit=definition.weight_unit,
        )
        yield from (f"   {sentence}" for sentence in rules + describe_tie_rule(question))


def question_lines(number: int, question: Question) -> Iterator[str]:
    """Yield a question as it stands on the ballot paper."""
    first, *rest = question.text.splitlines()
    yield f"{number}. {first}"
    yield from (f"   {line}" for line in (*rest, *prose_lines(question.description)))
    yield f"   ({_instructions(question)})"
    for choice, details in zip_longest(question.choices, question.details):
        yield f"     {choice}"
        yield from (
            f"       {line}".rstrip() for line in (_details_lines(details) if details else ())
        )


def _details_lines(details: ChoiceDetails) -> Iterator[str]:
    yield from detail_lines(details, None)
    files = (("a long statement", details.statement_file), ("a photo", details.photo))
    if attached := [what for what, digest in files if digest]:
        yield f"(with {' and '.join(attached)})"


def _instructions(question: Question) -> str:
    """Describe how to answer a question, and how it is counted."""
    least = question.min
    most = question.max
    every = len(question.choices)
    few = f"{most}" if least == most else f"up to {most}" if least == 1 else f"{least} to {most}"
    if question.kind == "choosing":
        task = "choose one" if most == 1 else f"choose {few}"
    elif question.kind == "ranking":
        task = "put them in order" if most == every else f"put {few} in order"
    elif question.counting_method.yes_or_no:
        task = f"answer for each: {yes_no_words(question)}"
    elif question.grades:
        task = f"give each a grade: {', '.join(question.grades)}"
    else:
        task = f"give each 0 to {question.best}"
    seats = f"; {question.seats} are elected" if question.seats > 1 else ""
    if seats and (question.counting_method.lists or question.seats > len(question.candidates)):
        seats = f"; {question.seats} seats"
    blank = "" if question.blank else "; it must be answered"
    rule = "" if question.counting_method is PLURALITY else f"; {question.method}"
    order = "; each voter sees another order" if question.shuffle else ""
    return f"{task}{seats}{rule}{blank}{order}"


_MAX_WEIGHTS_LISTED = 5  # weights
_MIN_TRUSTEES_FOR_RECOVERY = 3  # trustees at least, so that the others can rebuild a lost key


def sealed_terms_lines(terms: SealedTerms) -> Iterator[str]:
    """Yield the sealed terms of an election file."""
    yield from _key_holder("you") if terms.key_holder else _trustees(terms.trustees)
    yield from _waits(terms.wait_board, terms.wait_last, terms.complaints)
    yield from _small(terms.small, terms.min_cast)
    if terms.page:
        yield f"  page     {terms.page.hex()}"


def sealed_definition_lines(definition: SealedDefinition, *, frozen: bool = True) -> Iterator[str]:
    """Yield everything that trustees accept; with the fingerprint if it is `frozen`."""
    d = definition
    yield d.title
    if frozen:
        yield f"  fingerprint  {format_fingerprint(d.e)}"
    yield f"  for      {', '.join(d.groups)}"
    if d.opens_us:  # a meeting's vote opens when it is announced
        yield f"  opens    {format_time(from_microseconds(d.opens_us))}"
    yield f"  ends     {format_time(from_microseconds(d.ends_us))}"
    if d.close_by_hand:
        yield f"  note     {_RULES['close_by_hand']}"
    yield f"  voters   {_classes(d)}"
    yield f"  nodes    {', '.join(node.name for node in d.nodes)}"
    names = [trustee.name for trustee in d.trustees]
    yield from _key_holder(f"the officer ({names[0]})") if d.key_holder else _trustees(names)
    yield from _waits(d.wait_board_s, d.wait_last_s, d.complaints_s)
    yield from _small(d.small, d.min_cast)
    if d.page:
        yield f"  page     {d.page.hex()}"
    yield from (f"  note     {each}" for each in _access_lines(d, members_only=bool(d.audience)))
    replaced = "any that has not voted" if d.codes else f"{d.reissues} lost ones"
    yield f"  letters  {replaced} may be replaced"
    voters = sum(each.holders for each in d.classes)
    weight = sum(each.holders * each.weight for each in d.classes)
    yield from ballot_lines(d, Headcount(voters, weight))


def _wait(seconds: int) -> str:
    """Return a span of time in words: `1 day, 12:00:00`."""
    return str(timedelta(seconds=seconds)).removesuffix(", 0:00:00") if seconds else "none"


def _trustees(names: Sequence[str]) -> Iterator[str]:
    yield f"  opened   by {', then '.join(names)}"
    enough = len(names) // 2 + 1
    if len(names) == 1:
        yield "           who can find out who voted what"
    else:
        yield f"           {enough} of them together could find out who voted what"
    if len(names) < _MIN_TRUSTEES_FOR_RECOVERY:
        yield "           if a key is lost, no vote can be counted"


def _key_holder(who: str) -> Iterator[str]:
    yield f"  opened   by {who}, with one key; if it is lost, no vote can be counted"
    yield "           the officer, whoever controls the machine with the key, and whoever"
    yield "           serves the voting page could find out who voted what"


def _waits(board_s: int, last_s: int, complaints_s: int) -> Iterator[str]:
    yield f"  waits    {_wait(board_s)} before the first opens, {_wait(last_s)} before the last,"
    yield f"           {_wait(complaints_s)} for complaints about the outcome"


def _small(small: str, least: int) -> Iterator[str]:
    if small == "withhold" and least > 1:
        yield f"  note     fewer than {least} ballots of equal weight stay sealed, and don't count"
    elif small == "accept":
        yield "  note     every ballot counts; the only one of a weight can be read from the record"


def _classes(definition: SealedDefinition) -> str:
    count = sum(each.holders for each in definition.classes)
    if [each.weight for each in definition.classes] == [1]:
        return f"{count:,}"
    shown = [
        f"{each.holders:,} with {_weight(each.weight, definition.weight_unit)}"
        for each in definition.classes[:_MAX_WEIGHTS_LISTED]
    ]
    more = len(definition.classes) - len(shown)
    return f"{count:,}: {', '.join(shown)}{f', and {more} weights more' if more else ''}"


def _weight(weight: int, unit: str) -> str:
    return WeightUnit(unit).format(weight) if unit else f"{weight:,}"


def voting_period(election: Election) -> str:
    """Describe the voting period and, if known, the number of eligible voters."""
    ends = format_time(election.end_time.ToDatetime(UTC))
    state = election.state
    words = f"open until {ends}"
    if state == ElectionState.ANNOUNCED:
        words = f"open from {format_time(election.open_time.ToDatetime(UTC))} to {ends}"
    elif state != ElectionState.OPEN:
        words = f"closed since {ends}" + ", awaits paper ballots" * election.paper.awaited
    may = f"; {election.turnout.eligible:,} may vote" if election.HasField("turnout") else ""
    return f"{words}{may}"


_SECONDS = {"d": 86_400, "h": 3_600, "m": 60, "s": 1}
_PARTS = 2  # of a span of time: 3d 4h


def state_of(election: Election) -> str:
    """Return the state's name, or its number if only a newer cluster knows it."""
    return ElectionState(election.state).name.lower()


def end_of(election: Election) -> datetime:
    """Return when it ends."""
    return election.end_time.ToDatetime(UTC)


def summary_json(election: Election) -> dict[str, object]:
    """Return the JSON data that lists of elections show."""
    return {
        "name": election.name,
        "state": state_of(election),
        "end_time": format_iso(end_of(election)),
        "creator": election.creator,
        "groups": list(election.groups),
        "choices": list(election.choices),
        "annulled_because": election.annulled_because,
        "expire_time": _optional_time(election, "expire_time"),
        "delete_time": _optional_time(election, "delete_time"),
    } | ({"paper": _paper_json(election)} if election.HasField("paper") else {})


def _paper_json(election: Election) -> dict[str, object]:
    paper = election.paper
    fields = {name: getattr(paper, name) for name in ("awaited", "ballots", "late_marks", "marks")}
    return fields | {"deadline": format_iso(paper.deadline.ToDatetime(UTC))}


def _optional_time(election: Election, field: Literal["expire_time", "delete_time"]) -> str | None:
    at: Timestamp = getattr(election, field)
    return format_iso(at.ToDatetime(UTC)) if election.HasField(field) else None


def ballots_state(election: Election) -> str:
    """Return that it awaits paper, or when its ballots were or will be deleted; often ""."""
    if election.paper.awaited:
        return "awaits paper"
    if election.HasField("delete_time"):
        return f"deleted {election.delete_time.ToDatetime(UTC):%Y-%m-%d}"
    if election.HasField("expire_time"):
        return f"kept until {election.expire_time.ToDatetime(UTC):%Y-%m-%d}"
    return ""


def election_json(now: ElectionDetails) -> dict[str, object]:
    """Return all details of an election as JSON data."""
    election = now.election
    definition = now.definition
    return summary_json(election) | {
        "title": definition.title,
        "open_time": format_iso(election.open_time.ToDatetime(UTC))
        if election.HasField("open_time")
        else None,
        "cluster_time": None if now.cluster_time is None else format_iso(now.cluster_time),
        "turnout": turnout_json(election),
        "quorums": {key: check.as_json() for key, check in now.quorums.items()},
        **({"open_quorums": now.open_quorums} if now.definition.paper_s else {}),
        "withdrawn": withdrawn_names(definition.questions, now.withdrawn),
        "definition": definition.as_json(),
        "definition_hash": election.definition_hash.hex() or None,
        "sealed": format_fingerprint(election.sealed) if election.sealed else None,
        "members_only": election.members_only,
        "corrections": _corrections_json(election.corrections),
    }


def turnout_json(election: Election) -> Mapping[str, int] | None:
    """Return how many may vote and have voted; None while only officers may know."""
    if not election.HasField("turnout"):
        return None
    names = ["eligible", "voted"]
    if election.turnout.eligible_weight:  # it is a weighted election
        names += ["eligible_weight", "voted_weight"]
    return {name: getattr(election.turnout, name) for name in names}


def election_rows(now: ElectionDetails) -> Iterator[tuple[str, str]]:
    """Yield the label and value of each row above the questions."""
    election = now.election
    definition = now.definition
    yield "election", election.name
    if definition.title != election.name:
        yield "title", definition.title
    if election.sealed:
        yield "fingerprint", format_fingerprint(election.sealed)
    yield "state", state_of(election) + ", awaits paper ballots" * election.paper.awaited
    if election.annulled_because:
        yield "reason", election.annulled_because
    opens, ends = (t.ToDatetime(UTC) for t in (election.open_time, election.end_time))
    clock = now.cluster_time
    if election.HasField("open_time"):
        yield "opens", format_time(opens) + _countdown(clock, opens)
    if clock is not None and has_ended_early(election, clock):
        yield "end", f"{format_time(ends)}, but a wrong clock has ended it early"
    else:
        yield "end", format_time(ends) + _countdown(clock, ends)
    yield from _turnout_rows(election, definition)
    if election.HasField("delete_time"):
        yield "ballots", f"deleted {format_time(election.delete_time.ToDatetime(UTC))}"
    elif election.HasField("expire_time"):
        expires = format_time(election.expire_time.ToDatetime(UTC))
        unless = "" if election.HasField("finish_time") else ", or later if it finishes later"
        yield "ballots", f"will be deleted {expires}{unless}"
    yield from (("quorum", words) for words in _quorum_lines(now))
    yield from (
        ("withdrawn", words) for words in withdrawal_lines(definition.questions, now.withdrawn)
    )
    if election.creator:
        yield "creator", election.creator
    yield from (("group", group) for group in election.groups)
    yield from _correction_rows(election, definition.weight_unit)
    rules = rule_lines(definition, is_public=not election.members_only)
    yield from (("note", words) for words in rules)
    yield from (("note", warning) for warning in election.warnings)


def _turnout_rows(election: Election, definition: Definition) -> Iterator[tuple[str, str]]:
    turnout = election.turnout
    paper = election.paper
    if election.HasField("turnout") and (turnout.voted or not definition.by_hands):
        weighted = turnout.eligible_weight > 0 and bool(
            turnout.voted_weight or not definition.by_hands
        )
        yield "voted", format_turnout(turnout, weighted=weighted, unit=definition.weight_unit)
    if paper.marks:
        late = f" ({paper.late_marks:,} after the end)" * bool(paper.late_marks)
        yield "paper", f"marks: {paper.marks:,}{late}, ballots entered: {paper.ballots:,}"
    if paper.awaited:
        until = format_time(paper.deadline.ToDatetime(UTC))
        yield "paper", f"there is no result until an officer finishes the paper, or until {until}"
        yield "paper", "see `quorate paper enter`; without any papers, `quorate paper finish`"


def _correction_rows(election: Election, unit: str) -> Iterator[tuple[str, str]]:
    made = election.corrections
    if election.HasField("restore"):
        lost_after = format_time(election.restore.data_time.ToDatetime(UTC))
        yield "restored", f"to {lost_after}; later ballots count only if they were cast again"
    if made.added:
        yield "added", f"{made.added:,} of at most {made.may_add:,} forgotten members"
    if made.rekeyed:
        yield "replaced", f"codes: {made.rekeyed:,}"
    if made.disputed:
        weight = f", {'shares' if unit else 'weight'}: {_weight(made.disputed_weight, unit)}"
        weight *= made.disputed_weight > made.disputed
        what = "ballots or paper marks" if made.disputed_marks else "ballots"
        effect = "no ballot is taken out" if made.disputed_marks else "they still count"
        yield "disputed", f"{what}: {made.disputed:,}{weight}; {effect}"
    for end in made.extensions:
        yield "extended", f"to {format_time(end.ToDatetime(UTC))}"
    if made.closed_early:
        yield "closed", "early, by an officer"
    for each in made.notices:
        yield "notice", f"{format_time(each.time.ToDatetime(UTC))}: {each.text}"


def _corrections_json(made: Corrections) -> dict[str, object]:
    counts = ("added", "may_add", "rekeyed", "disputed", "disputed_weight", "closed_early")
    return {name: getattr(made, name) for name in counts} | {
        "extensions": [format_iso(end.ToDatetime(UTC)) for end in made.extensions],
        "notices": [
            {"text": each.text, "time": format_iso(each.time.ToDatetime(UTC))}
            for each in made.notices
        ],
    }


_QUORUM_UNITS = {
    "ballots": ("ballots", "votes"),
    "present": ("present", "votes present"),
    "represented": ("present or represented", "votes present or represented"),
}


def _quorum_lines(now: ElectionDetails) -> Iterator[str]:
    """Yield the turnout against each quorum, with its questions unless all share it."""
    sharing = dict[tuple[QuorumCheck, str], list[str]]()
    checks = now.quorums
    for question in now.definition.questions:
        if question.quorum and question.id in checks:
            key = checks[question.id], question.quorum.counts
            sharing.setdefault(key, []).append(question.id)
    for (check, counted), ids in sharing.items():
        (heads, votes), unit = _QUORUM_UNITS[counted], WeightUnit(now.definition.weight_unit)
        measures = (
            (check.heads, heads, WeightUnit()),
            (check.weight, votes.replace("votes", "shares") if unit else votes, unit),
        )
        counts = "; ".join(
            f"{each.format(of.voted)} {noun}, {each.format(of.needed)} needed"
            for of, noun, each in measures
            if of
        )
        which = "" if len(ids) == len(now.definition.questions) else f" ({', '.join(ids)})"
        state = "reached" if check.met else "not reached"
        if ids[0] in now.open_quorums:
            state = (
                "waits for paper" if now.election.paper.awaited else "depends on uncounted paper"
            )
        yield f"{state}: {counts}{which}"


def withdrawn_names(
    questions: Sequence[Question], withdrawn: Mapping[str, Sequence[int]]
) -> dict[str, list[str]]:
    """Return the names of the candidates who have withdrawn, by question id."""
    return {
        each.id: [name for at, name in enumerate(each.choices) if at in withdrawn[each.id]]
        for each in questions
        if each.id in withdrawn
    }


def withdrawal_lines(
    questions: Sequence[Question], withdrawn: Mapping[str, Sequence[int]]
) -> Iterator[str]:
    """Yield each candidate who has withdrawn, with the question's id if there are several."""
    for question_id, names in withdrawn_names(questions, withdrawn).items():
        yield from (f"{name} ({question_id})" if len(questions) > 1 else name for name in names)


def format_turnout(turnout: Turnout, *, weighted: bool = False, unit: str = "") -> str:
    """Return how many have voted, in words."""
    text = f"{turnout.voted} of {turnout.eligible}"
    if turnout.eligible:
        text += f" ({turnout.voted * 100 // turnout.eligible} %)"
    if weighted:
        voted, of = map(WeightUnit(unit).format, (turnout.voted_weight, turnout.eligible_weight))
        text += f", with {voted} of {of} {'shares' if unit else 'votes'}"
    return text


def format_duration(seconds: float) -> str:
    """Return a span of time in its two greatest parts: `3d 4h`, `59s`."""
    left = max(0, int(seconds))
    parts = list[str]()
    for unit, size in _SECONDS.items():
        if left >= size or parts:
            parts.append(f"{left // size}{unit}")
            left %= size
    return " ".join(parts[:_PARTS]) or "0s"


def _countdown(clock: datetime | None, moment: datetime) -> str:
    """Return how long it is until then, by the cluster's clock."""
    if clock is None or moment <= clock:
        return ""
    return f", in {format_duration((moment - clock) / timedelta(seconds=1))}"
