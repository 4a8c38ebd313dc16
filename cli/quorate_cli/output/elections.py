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
from quorate_counting.people import elects_people
from quorate_counting.publishing.rule_wording import (
    describe_reading,
    describe_rules,
    describe_tie_rule,
)
from quorate_counting.publishing.secrecy_notices import shares_notice
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_counting.result import QuorumCheck
from quorate_counting.rules import Headcount
from quorate_counting.shares import WeightUnit
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Corrections, Election, Paper, Turnout
from quorate_record.anonymity import fewest_to_open
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.formats.definition import format_fingerprint

_RULES = {
    "close_by_hand": "officers may end it early",
    "publish_by_hand": "the result waits until an officer publishes it",
    "revote": "voters may vote again, and their last ballot counts",
    "weighted": "a ballot counts as often as its voter's weight says",
    "export": "the ballots may be published, without names",
    "roll_call": "it is a roll call: each name stands beside its vote",
    "close_when_all_voted": "it closes as soon as everybody has voted",
    "by_hands": "it was a show of hands",
}
_CODES = {
    ELECTION_CODES: "it has its own list of voters, who get codes for this election alone",
    LASTING_CODES: "it has its own list of voters, who use their lasting codes",
}
_MAX_WEIGHTS_LISTED = 5
_MIN_TRUSTEES_FOR_RECOVERY = 3
"""With fewer trustees, the others cannot rebuild a lost key."""
_UNIT_SECONDS = {"d": 86_400, "h": 3_600, "m": 60, "s": 1}
_DURATION_PARTS = 2
_QUORUM_NOUNS = {
    "ballots": ("ballots", "votes"),
    "present": ("present", "votes present"),
    "represented": ("present or represented", "votes present or represented"),
}
"""For each thing that a quorum can count: the noun for its heads, and that for its weight."""
NOT_SEALED = "not sealed: anyone who runs a node or has its disk can find out who voted what"


def describe_named_voter(display_name: str, login_id: str) -> str:
    """Return a voter's name, with the login id if that differs, as it does for a namesake."""
    if display_name in {"", login_id}:
        return login_id
    return f"{display_name} (login id {login_id})"


def definition_lines(definition: Definition, voters: Sequence[str] = ()) -> Iterator[str]:
    """Yield the lines that describe a plain definition and its named voters, without its name."""
    yield from heading_lines(definition, voters)
    yield from ballot_lines(definition)


def heading_lines(definition: Definition, voters: Sequence[str] = ()) -> Iterator[str]:
    """Yield those of `definition_lines` that stand above the ballot."""
    opens = "as soon as it is announced"
    if definition.opens_us:
        opens = format_time(from_microseconds(definition.opens_us))
    yield definition.title
    if definition.named_voters:
        yield f"  for      {_describe_named(definition)}: {len(voters):,}"
        yield from _voter_lines(voters)
    else:
        yield f"  for      {', '.join(definition.groups)}"
    yield f"  opens    {opens}"
    yield f"  ends     {format_time(from_microseconds(definition.ends_us))}"
    for rule in rule_lines(definition):
        yield f"  note     {rule}"


def _voter_lines(voters: Sequence[str]) -> list[str]:
    return [f"           {voter}" for voter in voters]


def _describe_named(definition: Definition) -> str:
    return "named members" if definition.counts_by_weight else "named members, with one vote each"


def rule_lines(definition: Definition, *, is_public: bool = False) -> Iterator[str]:
    """Yield the rules that differ from the defaults.

    `is_public` overrides the definition's audience, since officers can make it public later.
    """
    for setting, rule in _RULES.items():
        if getattr(definition, setting):
            yield rule
    if definition.turnout == "officers":
        yield "only officers see how many have voted while it is open"
    members_only = definition.audience == MEMBERS and not is_public
    yield from _access_lines(definition, members_only=members_only)


def _access_lines(
    definition: Definition | SealedDefinition, *, members_only: bool
) -> Iterator[str]:
    if definition.codes:
        yield _CODES[definition.codes]
    if definition.paper_s:
        yield f"paper ballots count too, until {_span_in_words(definition.paper_s)} after the end"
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
        yield ""
        yield from prose_lines(definition.description)
    for number, question in enumerate(definition.questions, 1):
        yield ""
        yield from question_lines(number, question)
        rules = describe_reading(question) + describe_rules(
            question,
            weighted=bool(question.weighted),
            entitled=entitled,
            weight_unit=definition.weight_unit,
        )
        for sentence in rules + describe_tie_rule(question) + _describe_winners_word(question):
            yield f"   {sentence}"


def _describe_winners_word(question: Question) -> list[str]:
    if "elects_people" not in question.counting_method.options or question.default_option:
        return []
    word = "elected" if elects_people(question) else "chosen"
    return [f'The result calls the winners "{word}" (elects_people).']


def question_lines(number: int, question: Question) -> Iterator[str]:
    """Yield a question as it stands on the ballot paper."""
    first, *rest = question.text.splitlines()
    yield f"{number}. {first}"
    for line in (*rest, *prose_lines(question.description)):
        yield f"   {line}"
    yield f"   ({_instructions(question)})"
    for choice, details in zip_longest(question.choices, question.details):
        yield f"     {choice}"
        if details:
            for line in _details_lines(details):
                yield f"       {line}".rstrip()


def _details_lines(details: ChoiceDetails) -> Iterator[str]:
    yield from detail_lines(details, None)
    attached = list[str]()
    if details.statement_file:
        attached.append("a long statement")
    if details.photo:
        attached.append("a photo")
    if attached:
        yield f"(with {' and '.join(attached)})"


def _instructions(question: Question) -> str:
    """Describe how to answer a question, and how it is counted."""
    parts = [_task(question)]
    if question.seats > 1:
        if question.counting_method.lists or question.seats > len(question.candidates):
            parts.append(f"{question.seats} seats")
        else:
            word = "elected" if elects_people(question) else "chosen"
            parts.append(f"{question.seats} are {word}")
    if question.counting_method is not PLURALITY:
        parts.append(question.method)
    if question.write_ins:
        parts.append("voters may write in other names")
    if not question.blank:
        parts.append("it must be answered")
    if question.shuffle:
        parts.append("each voter sees another order")
    return "; ".join(parts)


def _task(question: Question) -> str:
    """Describe what the voter does with the choices."""
    if question.kind == "choosing":
        return "choose one" if question.max == 1 else f"choose {_how_many(question)}"
    if question.kind == "ranking":
        ranks_all = question.max == len(question.choices)
        return "put them in order" if ranks_all else f"put {_how_many(question)} in order"
    if question.counting_method.cumulative:
        return _cumulative_task(question)
    if question.counting_method.yes_or_no:
        limit = f"; yes to at most {question.max_yes}" if question.max_yes else ""
        return f"answer for each: {yes_no_words(question)}{limit}"
    if question.grades:
        return f"give each a grade: {', '.join(question.grades)}"
    return f"give each 0 to {question.best}"


def _cumulative_task(question: Question) -> str:
    votes = question.votes_to_spread
    task = "give one vote" if votes == 1 else f"spread up to {votes} votes"
    if question.min > 1 or question.max < min(votes, len(question.choices)):
        task += f" over {_how_many(question)} of the choices"
    if question.best < votes:
        task += f", at most {question.best} for one choice"
    return task


def _how_many(question: Question) -> str:
    if question.min == question.max:
        return str(question.max)
    if question.min == 1:
        return f"up to {question.max}"
    return f"{question.min} to {question.max}"


def sealed_terms_lines(terms: SealedTerms) -> Iterator[str]:
    """Yield the sealed terms of an election file."""
    if terms.key_holder:
        yield from _key_holder_lines("you")
    else:
        yield from _trustee_lines(terms.trustees)
    yield from _wait_lines(terms.wait_board, terms.wait_last, terms.complaints)
    yield from _rare_weight_lines(terms.small, terms.min_cast, key_holder=terms.key_holder)
    if terms.page:
        yield f"  page     {terms.page.hex()}"


def sealed_definition_lines(
    definition: SealedDefinition, *, frozen: bool = True, named: Sequence[str] = ()
) -> Iterator[str]:
    """Yield everything that trustees accept; with the fingerprint if it is `frozen`.

    Only officers know the `named` voters.
    """
    yield definition.title
    if frozen:
        yield f"  fingerprint  {format_fingerprint(definition.e)}"
    yield f"  for      {', '.join(definition.groups) or 'named members'}"
    yield from _voter_lines(named)
    if definition.opens_us:  # a meeting's vote opens when it is announced
        yield f"  opens    {format_time(from_microseconds(definition.opens_us))}"
    yield f"  ends     {format_time(from_microseconds(definition.ends_us))}"
    if definition.close_by_hand:
        yield f"  note     {_RULES['close_by_hand']}"

    classes = definition.classes
    voters = sum(weight_class.holders for weight_class in classes)
    total_weight = sum(weight_class.holders * weight_class.weight for weight_class in classes)
    yield f"  voters   {_voters_by_weight(definition, voters)}"
    yield f"  nodes    {', '.join(node.name for node in definition.nodes)}"
    names = [trustee.name for trustee in definition.trustees]
    if definition.key_holder:
        yield from _key_holder_lines(f"the officer ({names[0]})")
    else:
        yield from _trustee_lines(names)
    yield from _wait_lines(definition.wait_board_s, definition.wait_last_s, definition.complaints_s)
    has_write_ins = any(question.write_ins for question in definition.questions)
    if has_write_ins and definition.strict_review and definition.complaints_s:
        yield "           a review of write-ins starts the time for complaints again"
    yield from _rare_weight_lines(
        definition.small, definition.min_cast, key_holder=definition.key_holder
    )
    if len(definition.classes) > 1:
        yield f"  ballot   {shares_notice(counts_by_weight=definition.counts_by_weight)}"
    if definition.page:
        yield f"  page     {definition.page.hex()}"
    for rule in _access_lines(definition, members_only=bool(definition.audience)):
        yield f"  note     {rule}"
    replaced = "any that has not voted" if definition.codes else f"{definition.reissues} lost ones"
    yield f"  letters  {replaced} may be replaced"
    yield from ballot_lines(definition, Headcount(voters, total_weight))


def _span_in_words(seconds: int) -> str:
    """Return a span of time such as `1 day, 12:00:00`."""
    if not seconds:
        return "none"
    return str(timedelta(seconds=seconds)).removesuffix(", 0:00:00")


def _trustee_lines(names: Sequence[str]) -> Iterator[str]:
    yield f"  opened   by {', then '.join(names)}"
    majority = len(names) // 2 + 1
    if len(names) == 1:
        yield "           who can find out who voted what"
    else:
        yield f"           {majority} of them together could find out who voted what"
    if len(names) < _MIN_TRUSTEES_FOR_RECOVERY:
        yield "           if a key is lost, no vote can be counted"


def _key_holder_lines(holder: str) -> Iterator[str]:
    yield f"  opened   by {holder}, with one key; if it is lost, no vote can be counted"
    yield "           the officer, whoever controls the machine with the key, and whoever"
    yield "           serves the voting page could find out who voted what"


def _wait_lines(first_s: int, last_s: int, complaints_s: int) -> Iterator[str]:
    first = _span_in_words(first_s)
    last = _span_in_words(last_s)
    yield f"  waits    {first} before the first opens, {last} before the last,"
    yield f"           {_span_in_words(complaints_s)} for complaints about the outcome"


def _rare_weight_lines(policy: str, least: int, *, key_holder: str) -> Iterator[str]:
    """Yield what happens if so few ballots have one weight that they could be told apart."""
    if policy == "withhold" and least > 1:
        yield f"  note     fewer than {least} ballots of equal weight stay sealed, and don't count"
    elif policy == "accept":
        yield "  note     every ballot counts, whatever its weight"
    if policy != "withhold" and key_holder and least > 1:
        yield f"  note     with fewer than {fewest_to_open(least)} ballots in all, none is opened"


def _voters_by_weight(definition: SealedDefinition, voters: int) -> str:
    """Return the number of voters, and how many have each of the first few weights."""
    classes = definition.classes
    if [weight_class.weight for weight_class in classes] == [1]:
        return f"{voters:,}"
    parts = list[str]()
    for weight_class in classes[:_MAX_WEIGHTS_LISTED]:
        weight = _format_weight(weight_class.weight, definition.weight_unit)
        parts.append(f"{weight_class.holders:,} with {weight}")
    if unlisted := len(classes) - len(parts):
        parts.append(f"and {unlisted} weights more")
    return f"{voters:,}: {', '.join(parts)}"


def _format_weight(weight: int, unit: str) -> str:
    return WeightUnit(unit).format(weight) if unit else f"{weight:,}"


def voting_period(election: Election, *, with_voters: bool = True) -> str:
    """Describe the voting period and, if known, the number of eligible voters."""
    ends = format_time(election.end_time.ToDatetime(UTC))
    if election.state == ElectionState.ANNOUNCED:
        period = f"open from {format_time(election.open_time.ToDatetime(UTC))} to {ends}"
    elif election.state == ElectionState.OPEN:
        period = f"open until {ends}"
    else:
        period = f"closed since {ends}{_paper_suffix(election)}"
    if with_voters and election.HasField("turnout"):
        period += f"; {election.turnout.eligible:,} may vote"
    return period


def _paper_suffix(election: Election) -> str:
    return ", awaits paper ballots" if election.paper.awaited else ""


def state_of(election: Election) -> str:
    """Return the state's name, or its number if only a newer cluster knows it."""
    return ElectionState(election.state).name.lower()


def end_of(election: Election) -> datetime:
    """Return the election's end."""
    return election.end_time.ToDatetime(UTC)


def summary_json(election: Election) -> dict[str, object]:
    """Return the JSON data that lists of elections show."""
    document = vote_json(Vote.of_election(election))
    document["creator"] = election.creator
    document["choices"] = list(election.choices)
    document["expire_time"] = _optional_time(election, "expire_time")
    if election.close_when_all_voted:
        document["all_voted"] = election.all_voted
    if election.part_of:
        document["part_of"] = election.part_of
    return document


def vote_json(vote: Vote) -> dict[str, object]:
    """Return those of `summary_json` that a whole set has too. The others are empty."""
    document: dict[str, object] = {
        "name": vote.name,
        "state": vote.state.name.lower(),
        "end_time": format_iso(vote.ends) if vote.parts else None,
        "creator": "",
        "groups": list(vote.groups),
        "choices": [],
        "annulled_because": vote.annulled_because,
        "expire_time": None,
        "delete_time": _optional_time(vote.leading, "delete_time") if vote.is_deleted else None,
    }
    if vote.has_paper:
        document["paper"] = _paper_json(vote.paper)
    if vote.held:
        document["held"] = True
    return document


def _paper_json(paper: Paper) -> dict[str, object]:
    return {
        "awaited": paper.awaited,
        "ballots": paper.ballots,
        "late_marks": paper.late_marks,
        "marks": paper.marks,
        "deadline": format_iso(paper.deadline.ToDatetime(UTC)),
    }


def _optional_time(
    election: Election, field: Literal["open_time", "expire_time", "delete_time"]
) -> str | None:
    timestamp: Timestamp = getattr(election, field)
    return format_iso(timestamp.ToDatetime(UTC)) if election.HasField(field) else None


def ballots_state(election: Election) -> str:
    """Return the list's note on an election's ballots: awaited, deleted or expiring. Often ""."""
    if election.held:
        return "held after a restore"
    if election.paper.awaited:
        return "awaits paper"
    if election.HasField("delete_time"):
        return f"deleted {election.delete_time.ToDatetime(UTC):%Y-%m-%d}"
    if election.HasField("expire_time"):
        return f"kept until {election.expire_time.ToDatetime(UTC):%Y-%m-%d}"
    return ""


def election_json(details: ElectionDetails) -> dict[str, object]:
    """Return all details of an election as JSON data."""
    election = details.election
    definition = details.definition
    clock = details.cluster_time
    document = summary_json(election) | {
        "title": definition.title,
        "open_time": _optional_time(election, "open_time"),
        "cluster_time": None if clock is None else format_iso(clock),
        "turnout": turnout_json(election),
        "quorums": {question_id: check.as_json() for question_id, check in details.quorums.items()},
    }
    if definition.paper_s:
        document["open_quorums"] = details.open_quorums
    return document | {
        "withdrawn": withdrawn_names(definition.questions, details.withdrawn),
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


def election_rows(
    details: ElectionDetails, voters: Sequence[str] = ()
) -> Iterator[tuple[str, str]]:
    """Yield the label and value of each row above the questions. `voters` are named ones."""
    election = details.election
    definition = details.definition
    yield "election", election.name
    if definition.title != election.name:
        yield "title", definition.title
    if election.part_of:
        yield "part of", election.part_of
    if election.sealed:
        yield "fingerprint", format_fingerprint(election.sealed)
    yield "state", state_of(election) + _paper_suffix(election)
    if election.annulled_because:
        yield "reason", election.annulled_because
    yield from _time_rows(election, details.cluster_time)
    yield from _turnout_rows(election, definition)
    yield from _retention_rows(election)
    for line in _quorum_lines(details):
        yield "quorum", line
    for line in withdrawal_lines(definition.questions, details.withdrawn):
        yield "withdrawn", line
    if election.creator:
        yield "creator", election.creator
    yield from _voter_rows(details, voters)
    yield from _correction_rows(election, definition.weight_unit)
    rules = rule_lines(definition, is_public=not election.members_only)
    for note in (*rules, *election.warnings):
        yield "note", note


def _voter_rows(details: ElectionDetails, voters: Sequence[str]) -> Iterator[tuple[str, str]]:
    for group in details.election.groups:
        yield "group", group
    if details.election.named_voters:
        yield "for", _describe_named(details.definition)
    for voter in voters:
        yield "voter", voter


def _time_rows(election: Election, clock: datetime | None) -> Iterator[tuple[str, str]]:
    if election.HasField("open_time"):
        opens = election.open_time.ToDatetime(UTC)
        yield "opens", format_time(opens) + _countdown(clock, opens)
    ends = end_of(election)
    if election.all_voted:
        yield "end", f"{format_time(ends)}, when everybody had voted"
    elif clock is not None and has_ended_early(election, clock):
        yield "end", f"{format_time(ends)}, but a wrong clock has ended it early"
    else:
        yield "end", format_time(ends) + _countdown(clock, ends)


def _retention_rows(election: Election) -> Iterator[tuple[str, str]]:
    if election.HasField("delete_time"):
        yield "ballots", f"deleted {format_time(election.delete_time.ToDatetime(UTC))}"
    elif election.HasField("expire_time"):
        expires = format_time(election.expire_time.ToDatetime(UTC))
        unless = "" if election.HasField("finish_time") else ", or later if it finishes later"
        yield "ballots", f"will be deleted {expires}{unless}"


def _turnout_rows(election: Election, definition: Definition) -> Iterator[tuple[str, str]]:
    turnout = election.turnout
    paper = election.paper
    # A show of hands gets a turnout, or a weight, only once it has one.
    shows_turnout = turnout.voted > 0 or not definition.by_hands
    shows_weight = turnout.voted_weight > 0 or not definition.by_hands
    if election.HasField("turnout") and shows_turnout:
        weighted = turnout.eligible_weight > 0 and shows_weight
        yield "voted", format_turnout(turnout, weighted=weighted, unit=definition.weight_unit)
    if paper.marks:
        late = f" ({paper.late_marks:,} after the end)" if paper.late_marks else ""
        yield "paper", f"marks: {paper.marks:,}{late}, ballots entered: {paper.ballots:,}"
    if paper.awaited:
        until = format_time(paper.deadline.ToDatetime(UTC))
        yield "paper", f"there is no result until an officer finishes the paper, or until {until}"
        yield "paper", "see `quorate paper enter`; without any papers, `quorate paper finish`"


def _correction_rows(election: Election, unit: str) -> Iterator[tuple[str, str]]:
    corrections = election.corrections
    if election.HasField("restore"):
        lost_after = format_time(election.restore.data_time.ToDatetime(UTC))
        yield "restored", f"to {lost_after}; later ballots count only if they were cast again"
    if election.held:
        yield "held", "no result until an officer acts; see `quorate election restored`"
    if corrections.added:
        yield "added", f"{corrections.added:,} of at most {corrections.may_add:,} forgotten members"
    if corrections.rekeyed:
        yield "replaced", f"codes: {corrections.rekeyed:,}"
    if corrections.disputed:
        yield "disputed", _describe_disputes(corrections, unit)
    for end in corrections.extensions:
        yield "extended", f"to {format_time(end.ToDatetime(UTC))}"
    if corrections.closed_early:
        yield "closed", "early, by an officer"
    for notice in corrections.notices:
        yield "notice", f"{format_time(notice.time.ToDatetime(UTC))}: {notice.text}"
    for remark in corrections.remarks:
        yield "remark", f"{format_time(remark.time.ToDatetime(UTC))}: {remark.text}"


def _describe_disputes(corrections: Corrections, unit: str) -> str:
    amount = f"{corrections.disputed:,}"
    if corrections.disputed_weight > corrections.disputed:
        noun = "shares" if unit else "weight"
        amount += f", {noun}: {_format_weight(corrections.disputed_weight, unit)}"
    if corrections.disputed_marks:
        return f"ballots or paper marks: {amount}; no ballot is taken out"
    return f"ballots: {amount}; they still count"


def _corrections_json(corrections: Corrections) -> dict[str, object]:
    return {
        "added": corrections.added,
        "may_add": corrections.may_add,
        "rekeyed": corrections.rekeyed,
        "disputed": corrections.disputed,
        "disputed_weight": corrections.disputed_weight,
        "closed_early": corrections.closed_early,
        "extensions": [format_iso(end.ToDatetime(UTC)) for end in corrections.extensions],
        "notices": [
            {"text": notice.text, "time": format_iso(notice.time.ToDatetime(UTC))}
            for notice in corrections.notices
        ],
        "remarks": [
            {
                "text": remark.text,
                "time": format_iso(remark.time.ToDatetime(UTC)),
                "officer": remark.officer or None,
            }
            for remark in corrections.remarks
        ],
    }


def _quorum_lines(details: ElectionDetails) -> Iterator[str]:
    """Yield the turnout against each quorum, with its questions unless all share it."""
    questions = details.definition.questions
    checks = details.quorums
    ids_by_quorum = dict[tuple[QuorumCheck, str], list[str]]()
    for question in questions:
        if question.quorum and question.id in checks:
            quorum = (checks[question.id], question.quorum.counts)
            ids_by_quorum.setdefault(quorum, []).append(question.id)

    for (check, counted), question_ids in ids_by_quorum.items():
        if question_ids[0] not in details.open_quorums:
            state = "reached" if check.met else "not reached"
        elif details.election.paper.awaited:
            state = "waits for paper"
        elif details.election.held or details.election.incomplete:
            state = "depends on lost ballots"
        else:
            state = "depends on uncounted paper"
        figures = _quorum_figures(check, counted, WeightUnit(details.definition.weight_unit))
        line = f"{state}: {figures}"
        if len(question_ids) != len(questions):
            line += f" ({', '.join(question_ids)})"
        yield line


def _quorum_figures(check: QuorumCheck, counted: str, unit: WeightUnit) -> str:
    """Return how many heads and how much weight a quorum has, and needs."""
    heads_noun, weight_noun = _QUORUM_NOUNS[counted]
    if unit:
        weight_noun = weight_noun.replace("votes", "shares")
    figures = list[str]()
    if heads := check.heads:
        plain = WeightUnit()
        figures.append(
            f"{plain.format(heads.voted)} {heads_noun}, {plain.format(heads.needed)} needed"
        )
    if weight := check.weight:
        figures.append(
            f"{unit.format(weight.voted)} {weight_noun}, {unit.format(weight.needed)} needed"
        )
    return "; ".join(figures)


def withdrawn_names(
    questions: Sequence[Question], withdrawn: Mapping[str, Sequence[int]]
) -> dict[str, list[str]]:
    """Return the names of the candidates who have withdrawn, by question id."""
    names = dict[str, list[str]]()
    for question in questions:
        if question.id in withdrawn:
            choices = enumerate(question.choices)
            names[question.id] = [
                name for index, name in choices if index in withdrawn[question.id]
            ]
    return names


def withdrawal_lines(
    questions: Sequence[Question], withdrawn: Mapping[str, Sequence[int]]
) -> Iterator[str]:
    """Yield each candidate who has withdrawn, with the question's id if there are several."""
    for question_id, names in withdrawn_names(questions, withdrawn).items():
        for name in names:
            yield f"{name} ({question_id})" if len(questions) > 1 else name


def format_turnout(turnout: Turnout, *, weighted: bool = False, unit: str = "") -> str:
    """Return how many have voted, in words."""
    text = f"{turnout.voted} of {turnout.eligible}"
    if turnout.eligible:
        text += f" ({turnout.voted * 100 // turnout.eligible} %)"
    if weighted:
        weight_unit = WeightUnit(unit)
        voted = weight_unit.format(turnout.voted_weight)
        eligible = weight_unit.format(turnout.eligible_weight)
        text += f", with {voted} of {eligible} {'shares' if unit else 'votes'}"
    return text


def format_duration(seconds: float) -> str:
    """Return a span of time in its two greatest parts: `3d 4h`, `59s`."""
    left = max(0, int(seconds))
    parts = list[str]()
    for unit, size in _UNIT_SECONDS.items():
        if left >= size or parts:
            parts.append(f"{left // size}{unit}")
            left %= size
    return " ".join(parts[:_DURATION_PARTS]) or "0s"


def _countdown(clock: datetime | None, moment: datetime) -> str:
    """Return how long it is until then, by the cluster's clock."""
    if clock is None or moment <= clock:
        return ""
    return f", in {format_duration((moment - clock) / timedelta(seconds=1))}"
