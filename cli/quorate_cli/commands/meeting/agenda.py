"""The commands that change a meeting's agenda: `add`, `reword` and `remove`."""

from dataclasses import replace
from pathlib import Path
from secrets import token_bytes
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.actions import action_id, interrupt_hint
from quorate_cli.options.common import (
    RequestIdOption,
    Settings,
    check_names,
    name_option,
    with_settings,
)
from quorate_cli.options.count_rules import parse_share, usage_error
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    VoteArgument,
    find_members,
    officer_folder,
    print_vote_warnings,
    readable_codes,
    vote_name,
)
from quorate_cli.options.rewording import MeaningQuestion, SameMeaningOption
from quorate_cli.options.untold import warn_of_untold_changes
from quorate_cli.output import console
from quorate_cli.output.meetings import vote_json, vote_traits
from quorate_client import Client, LocalError, Meeting, MeetingVote, VoteResult
from quorate_counting import Question, QuestionError
from quorate_counting.answer_words import answers_field, named_answers
from quorate_counting.publishing.rule_wording import (
    describe_reading,
    describe_rules,
    describe_tie_rule,
    describe_vote_limits,
)
from quorate_office.election_toml import (
    Ambiguity,
    ElectionFileError,
    find_ambiguities,
    names_answers,
    question_settings,
    with_listed_answers,
)
from quorate_office.elections.closing import Doubt
from quorate_office.meetings import agenda, exclusions, roll_calls, weighting
from quorate_office.meetings.rewording import plan_rewording
from quorate_office.meetings.votes import (
    draft_of,
    find_item,
    find_vote,
    is_unopened,
    items_meant_by,
    retitled,
)
from quorate_office.votes.advance import in_hall
from quorate_office.votes.agenda_numbers import amended_number, renumbering_warning, vote_numbers
from quorate_proto.signing.actions import ID_BYTES
from quorate_record.meetings import VoteDraft

_ADVICE = {
    "answers-unnamed": "name them with --yes-answer and --no-answer instead",
    "nobody-candidate": "name it in none_of_the_above, in the meeting's file",
    "seats-unstated": "give --seats {stated}, or --seats 1",
    "yes-no-candidates": "leave out --candidate to put a motion",
}
_IN_ADVANCE = "Voting opens with the notice, in an election of its own."
_ROLL_CALL = "The minutes say how each member voted."

CandidatesOption = Annotated[
    list[str] | None,
    typer.Option(
        "--candidate", metavar="NAME", help="A candidate. Repeatable. Without any, it is a motion."
    ),
]
SeatsOption = Annotated[
    int | None, typer.Option("--seats", metavar="N", min=1, help="How many are elected.")
]
MethodOption = Annotated[
    str | None,
    typer.Option(
        "--method",
        metavar="METHOD",
        help="How candidates are counted, such as cumulative. By default the most votes win.",
    ),
]
VotesOption = Annotated[
    int | None,
    typer.Option(
        "--votes",
        metavar="N",
        min=1,
        help="For cumulative: each voter's votes. By default one for each seat.",
    ),
]
MaxPerCandidateOption = Annotated[
    int | None,
    typer.Option(
        "--max-per-candidate",
        metavar="N",
        min=0,
        help="For cumulative: the most votes for one candidate, or 0 for no limit.",
    ),
]
MaxYesOption = Annotated[
    int | None,
    typer.Option(
        "--max-yes",
        metavar="N",
        min=0,
        help="For yes-no-abstain: each voter's most yes votes, or 0 for no limit.",
    ),
]
WriteInsOption = Annotated[
    bool | None,
    typer.Option("--write-ins/--no-write-ins", help="Whether voters may write in other names."),
]
MajorityOption = Annotated[
    str | None,
    typer.Option("--majority", metavar="SHARE", help='The votes needed, such as "at least 2/3".'),
]
BaseOption = Annotated[
    str | None,
    typer.Option(
        "--majority-of",
        metavar="BASE",
        help="With --majority: yes+no (default), ballots, present or entitled.",
    ),
]
ExcludeOption = Annotated[
    list[str] | None,
    typer.Option(
        "--exclude", metavar="MEMBER", help="A member who takes no part in this vote. Repeatable."
    ),
]
WeightedOption = Annotated[
    bool | None,
    typer.Option(
        "--weighted/--one-vote-each",
        help="Count by the members' weights, or by heads. A new vote follows the meeting's rule.",
    ),
]
RareWeightsOption = Annotated[
    bool | None,
    typer.Option(
        "--count-every-ballot/--keep-rare-weights-secret",
        help="In a weighted secret vote: open the ballots of a rare weight, or withhold them. "
        "Without tellers, every ballot counts by default.",
    ),
]
YesAnswerOption = Annotated[
    str | None,
    typer.Option("--yes-answer", metavar="TEXT", help="Your own words for the answer Yes."),
]
NoAnswerOption = Annotated[
    str | None,
    typer.Option("--no-answer", metavar="TEXT", help="Your own words for the answer No."),
]
AbstainAnswerOption = Annotated[
    str | None,
    typer.Option(
        "--abstain-answer",
        metavar="TEXT",
        help="Your own words for Abstain. A new motion with own answers has none without it.",
    ),
]
PositionOption = Annotated[
    int | None, typer.Option("--position", metavar="N", min=1, help="Its place in the list.")
]


@with_settings
def add(  # noqa: PLR0913 - a vote has that many properties
    settings: Settings,
    name: MeetingArgument,
    text: Annotated[str, typer.Argument(metavar="TEXT", help="The motion or question.")],
    *,
    candidates: CandidatesOption = None,
    seats: SeatsOption = None,
    method: MethodOption = None,
    votes: VotesOption = None,
    max_per_candidate: MaxPerCandidateOption = None,
    max_yes: MaxYesOption = None,
    write_ins: WriteInsOption = None,
    yes_answer: YesAnswerOption = None,
    no_answer: NoAnswerOption = None,
    abstain_answer: AbstainAnswerOption = None,
    majority: MajorityOption = None,
    base: BaseOption = None,
    casting_vote: Annotated[
        bool, typer.Option("--casting-vote", help="The chair decides a tied motion.")
    ] = False,
    weighted: WeightedOption = None,
    count_every_ballot: RareWeightsOption = None,
    secret: Annotated[bool, typer.Option("--secret", help="Seal the ballots.")] = False,
    roll_call: Annotated[
        bool | None,
        typer.Option(
            "--roll-call/--no-roll-call",
            help=f"{_ROLL_CALL} Default: as the meeting, or as the motion that it amends.",
        ),
    ] = None,
    in_advance: Annotated[bool, typer.Option("--in-advance", help=_IN_ADVANCE)] = False,
    no_vote: Annotated[bool, typer.Option("--no-vote", help="An item without a vote.")] = False,
    exclude: ExcludeOption = None,
    position: PositionOption = None,
    amends: Annotated[
        str | None,
        name_option("--amends", "VOTE", "Put it before this motion, as an amendment to it."),
    ] = None,
    codes: CodesOption = None,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Add a motion or an election to a meeting.

    For the registrar. Further rules, such as grades, need the meeting's file.

    Example: quorate meeting add agm "Buy the field?" --majority "at least 2/3" --majority-of
    present

    Example: quorate meeting add agm "Who shall chair?" --candidate Ann --candidate Ben --secret
    """
    options = _ballot_fields(votes, max_per_candidate, max_yes, write_ins=write_ins)
    options |= _answer_fields(yes_answer, no_answer, abstain_answer)
    has_rules = any(
        [candidates, seats, majority, casting_vote, secret, roll_call, exclude, in_advance]
    )
    has_weighting = weighted is not None or count_every_ballot is not None
    if no_vote and (has_rules or has_weighting or method or options):
        raise typer.BadParameter("--no-vote takes no rules for a vote; leave them out")
    if amends and (position or no_vote):
        raise typer.BadParameter("--amends takes neither --position nor --no-vote")
    usual_method = "plurality" if candidates or write_ins else "motion"
    fields: dict[str, object] = {"id": "q1", "method": method or usual_method, **options}
    if casting_vote:
        fields["casting_vote"] = True
    fields |= _question_fields(text, candidates, seats, majority, base)
    question = _parse_question(fields)
    for ambiguity in find_ambiguities(question, fields, title=""):
        raise _ambiguity_error(ambiguity)

    with settings.client() as client:
        meeting = client.get_meeting(name)
        if amends:
            amends = _motion_before_place(meeting, amends)
        excluded = _member_numbers(client, codes, name, exclude)
        draft = draft_of(question, secret=secret, excluded=excluded)
        draft = replace(draft, in_advance=in_advance)
        if roll_call is None and not in_advance:
            motion = find_item(meeting, amends) if amends else None
            roll_call = roll_calls.inherited(meeting, motion, secret=secret)
        draft = _with_roll_call(draft, roll_call=roll_call)
        draft = weighting.weigh(meeting, draft, weighted=weighted)
        if no_vote:
            draft = VoteDraft(" ".join(text.split()), ())
        elif weighted is None and weighting.is_mixed(meeting):
            console.warn(
                "this vote counts by heads, while others of this meeting count by weight; choose "
                "with --weighted or --one-vote-each, which `quorate meeting reword` takes too"
            )
        draft = _with_rare_weights(client, meeting, draft, count_every_ballot=count_every_ballot)
        with interrupt_hint(["meeting", "show", name, *settings.flags()]):
            result = _store(client, meeting, draft, position, amends, action_id(request_id_hex))
        _report(settings, client, name, result, "added")
        _warn_of_new_numbers(client, meeting)
        warn_of_untold_changes(client, codes, name)
        _warn_of_lost_proxies(client, codes, meeting, draft)
        is_default = count_every_ballot is None and _must_choose(client, meeting, draft)
        _advise_on_weights(settings, meeting, result, is_default=is_default)


def _motion_before_place(meeting: Meeting, typed: str) -> str:
    """Return the name of the motion that a digit means, if only one of its two can be amended.

    Each amendment moves its motion down the list, so `--amends 1` would next mean the amendment.
    """
    motions = [
        item
        for item in items_meant_by(meeting, typed)
        if is_unopened(item) and not amended_number(meeting, item.name)
    ]
    return motions[0].name if len(motions) == 1 else typed


def _store(  # noqa: PLR0913, PLR0917 - a vote and its place
    client: Client,
    meeting: Meeting,
    draft: VoteDraft,
    position: int | None,
    amends: str | None,
    request_id: bytes | None,
) -> VoteResult:
    if not amends:
        return agenda.add_vote(client, meeting, draft, position=position or 0, action_id=request_id)
    motion = vote_name(client, meeting.name, amends)
    return agenda.add_amendment(client, meeting, draft, motion, request_id or token_bytes(ID_BYTES))


@with_settings
def reword(  # noqa: PLR0913 - a vote has that many properties
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    text: Annotated[str | None, typer.Argument(metavar="[TEXT]", help="The new wording.")] = None,
    *,
    candidates: CandidatesOption = None,
    seats: SeatsOption = None,
    votes: VotesOption = None,
    max_per_candidate: MaxPerCandidateOption = None,
    max_yes: MaxYesOption = None,
    write_ins: WriteInsOption = None,
    yes_answer: YesAnswerOption = None,
    no_answer: NoAnswerOption = None,
    abstain_answer: AbstainAnswerOption = None,
    majority: MajorityOption = None,
    base: BaseOption = None,
    secret: Annotated[
        bool | None, typer.Option("--secret/--not-secret", help="Seal the ballots, or do not.")
    ] = None,
    roll_call: Annotated[
        bool | None, typer.Option("--roll-call/--no-roll-call", help=_ROLL_CALL)
    ] = None,
    in_advance: Annotated[
        bool | None, typer.Option("--in-advance/--in-meeting", help=_IN_ADVANCE)
    ] = None,
    weighted: WeightedOption = None,
    count_every_ballot: RareWeightsOption = None,
    exclude: ExcludeOption = None,
    exclude_nobody: Annotated[
        bool, typer.Option("--exclude-nobody", help="Let the excluded members take part again.")
    ] = False,
    position: PositionOption = None,
    same_meaning: SameMeaningOption = None,
    codes: CodesOption = None,
) -> None:
    """Change a vote that has not opened.

    For the registrar. What you leave out stays. --candidate and --exclude replace their lists.

    Example: quorate meeting reword agm 2 "Buy the field for at most 90,000 euros?"
    """
    options = _ballot_fields(votes, max_per_candidate, max_yes, write_ins=write_ins)
    options |= _answer_fields(yes_answer, no_answer, abstain_answer)
    changes = _question_fields(text, candidates, seats, majority, base) | options
    has_rules = any([candidates, seats, options, majority, secret, roll_call, weighted, exclude])
    find = find_vote if has_rules or in_advance else find_item
    with settings.client() as client:
        meeting = client.get_meeting(name)
        vote = find(meeting, vote_name(client, name, which))
        draft = vote.draft
        if not draft.questions:
            draft = replace(draft, title=" ".join((text or draft.title).split()))
        elif changes:
            draft = _with_changed_question(vote, changes)
        if exclude or exclude_nobody:
            draft = replace(draft, excluded=_member_numbers(client, codes, name, exclude))
        if secret is not None:
            usual_roll_call = roll_calls.after_change(meeting, draft, secret=secret)
            draft = replace(draft, secret=secret, roll_call=usual_roll_call)
        draft = _with_advance(meeting, draft, in_advance=in_advance)
        draft = _with_roll_call(draft, roll_call=roll_call)
        if weighted is not None:
            draft = weighting.weigh(meeting, draft, weighted=weighted)
        # A vote that was secret and weighted before keeps its choice about rare weights.
        had_choice = weighting.sorts_by_weight(meeting, vote.draft)
        if count_every_ballot is not None or not had_choice:
            draft = _with_rare_weights(
                client, meeting, draft, count_every_ballot=count_every_ballot
            )

        folder = officer_folder(codes)
        meaning = MeaningQuestion(same_meaning=same_meaning)
        is_correction = meaning.is_correction(plan_rewording(client, folder, meeting, vote, draft))
        result = agenda.reword_vote(
            client,
            folder,
            meeting,
            vote,
            draft,
            position=position or 0,
            is_correction=is_correction,
        )
        _report(settings, client, name, result, "changed")
        meaning.report()
        _warn_of_new_numbers(client, meeting)
        warn_of_untold_changes(client, codes, name)
        _warn_of_lost_proxies(client, codes, meeting, draft)
        is_unchosen = count_every_ballot is None and not had_choice
        is_default = is_unchosen and _must_choose(client, meeting, draft)
        _advise_on_weights(settings, meeting, result, is_default=is_default)


def _with_changed_question(vote: MeetingVote, changes: dict[str, object]) -> VoteDraft:
    """Return a vote's draft with these fields of its only question replaced."""
    draft = vote.draft
    if len(draft.questions) > 1:
        raise LocalError(f"{vote.name} has several questions; remove it, and add it again")
    [old] = draft.questions
    fields = old.as_json()
    if "choices" in changes or "seats" in changes:
        fields.pop("max", None)  # it follows from both
    elif "max" not in question_settings(old):
        del fields["max"]  # it is the default, which also follows from write-ins
    if names_answers(changes):
        fields.pop(answers_field(old), None)
        fields |= named_answers(old)
    new = _parse_question(fields | changes)
    for ambiguity in find_ambiguities(new, fields | changes, title=""):
        cause = "text" if ambiguity.key == "seats" else ambiguity.key
        if cause in changes:  # what the vote had before stays
            raise _ambiguity_error(ambiguity)
    if new.seats != old.seats:
        _warn_of_fixed_limit(new, changes)
    return replace(draft, title=retitled(draft, new.text), questions=(new,))


def _warn_of_fixed_limit(question: Question, changes: dict[str, object]) -> None:
    """Warn of a number that an officer may expect to follow the seats, and that does not."""
    if question.votes and "votes" not in changes:
        console.warn(f"the votes for each voter stay at {question.votes}; --votes changes them")
    if question.max_yes not in {0, question.seats} and "max_yes" not in changes:
        console.warn(f"the limit on yes votes stays at {question.max_yes}; --max-yes changes it")


@with_settings
def remove(
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    *,
    yes: prompts.YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Remove a vote that has not opened.

    For the registrar. The numbers of the later votes move up, and their names stay. To keep the
    numbers, reword the vote or leave it unopened. If absent members have given instructions for it,
    it asks, or needs --yes.

    Example: quorate meeting remove agm 4
    """

    def accepts(doubt: Doubt) -> bool:
        console.warn(*doubt.messages)
        prompts.confirm("Remove the vote anyway?", yes=yes)
        return True

    with settings.client() as client:
        meeting = client.get_meeting(name)
        vote = find_item(meeting, vote_name(client, name, which))
        agenda.remove_vote(client, meeting, vote.name, officer_folder(codes), accepts=accepts)
        _warn_of_new_numbers(client, meeting)
        warn_of_untold_changes(client, codes, name)
    document = {"meeting": name, "vote": vote.name, "outcome": "DONE"}
    line = f"removed: {vote.name}, {vote.draft.title}"
    console.print_result(document, line, as_json=settings.json)


def _warn_of_new_numbers(client: Client, before: Meeting) -> None:
    if warning := renumbering_warning(before, client.get_meeting(before.name)):
        console.warn(warning)


def _member_numbers(
    client: Client, codes: Path | None, name: str, typed: list[str] | None
) -> tuple[int, ...]:
    if not typed:
        return ()
    _, members = find_members(client, codes, name, typed)
    return tuple(member.number for member in members)


def _with_roll_call(draft: VoteDraft, *, roll_call: bool | None) -> VoteDraft:
    if roll_call is not None:
        draft = replace(draft, roll_call=roll_call)
    if draft.secret and draft.roll_call:
        raise typer.BadParameter(
            "a vote cannot be both secret and a roll call; `quorate meeting reword` takes "
            "--not-secret and --no-roll-call"
        )
    return draft


def _with_advance(meeting: Meeting, draft: VoteDraft, *, in_advance: bool | None) -> VoteDraft:
    """Return the draft with the mark. A roll call that it only has from the meeting gives way."""
    if in_advance is False:
        return in_hall(draft)
    if not (in_advance or draft.in_advance):
        return draft
    has_own_roll_call = draft.roll_call and not meeting.terms.roll_call
    return replace(draft, in_advance=True, roll_call=has_own_roll_call)


def _must_choose(client: Client, meeting: Meeting, draft: VoteDraft) -> bool:
    """Return whether a vote withholds rare weights only because its draft does not say."""
    if draft.rare_weights_choice is not None or not weighting.sorts_by_weight(meeting, draft):
        return False
    return weighting.asks_about_rare_weights(meeting, client.get_roll_head().data_format)


def _with_rare_weights(
    client: Client, meeting: Meeting, draft: VoteDraft, *, count_every_ballot: bool | None
) -> VoteDraft:
    """Apply the choice for a weighted secret vote. If one is needed, ask in a terminal."""
    if count_every_ballot is not None:
        data_format = client.get_roll_head().data_format
        return weighting.with_rare_weights(
            draft, data_format, count_every_ballot=count_every_ballot
        )
    if not prompts.in_terminal() or not _must_choose(client, meeting, draft):
        return draft
    console.print_note(
        "1  Count every ballot. Whoever recounts can read the votes of rare weights.",
        "2  Keep rare weights secret. Their ballots are withheld, and there may be no decision.",
        "3  Vote by heads. Everybody has one vote, so no weight can reveal it.",
    )
    answer = ""
    while answer not in {"1", "2", "3"}:
        answer = prompts.ask("Choose 1, 2 or 3: ")
    if answer == "3":
        return weighting.weigh(meeting, draft, weighted=False)
    return replace(draft, count_every_ballot=answer == "1")


def _warn_of_lost_proxies(
    client: Client, codes: Path | None, meeting: Meeting, draft: VoteDraft
) -> None:
    if draft.excluded:
        warnings = exclusions.warnings(client, readable_codes(codes), meeting, draft.excluded)
        console.warn(*warnings.values())


def _advise_on_weights(
    settings: Settings, meeting: Meeting, result: VoteResult, *, is_default: bool
) -> None:
    """Offer a vote by heads where weights would reveal votes, or else explain the default."""
    risk = weighting.secrecy_risk(result.warnings)
    if weighting.is_about_quorum(risk):  # the vote is by heads already
        return
    if risk:
        words = ["reword", meeting.name, result.name, "--one-vote-each", *settings.flags()]
        command = console.command_line("quorate", "meeting", *words)
        console.print_note(f"To vote by heads: {command}")
    elif is_default and not prompts.in_terminal():
        console.warn(f"{weighting.WITHHOLDS}; --count-every-ballot counts them")


def _question_fields(
    text: str | None,
    candidates: list[str] | None,
    seats: int | None,
    majority: str | None,
    base: str | None,
) -> dict[str, object]:
    """Return the question's fields that the options give."""
    if base and not majority:
        raise typer.BadParameter('--majority-of needs --majority, such as "more than 1/2"')
    if text is not None and not text.strip():
        raise typer.BadParameter("must not be empty", param_hint="TEXT")
    rule = parse_share(majority, "--majority")
    if base:
        rule |= {"of": base}
    fields = {"text": text, "choices": check_names(candidates), "seats": seats, "majority": rule}
    return {key: value for key, value in fields.items() if value}


def _ballot_fields(
    votes: int | None, max_per_candidate: int | None, max_yes: int | None, *, write_ins: bool | None
) -> dict[str, object]:
    """Return the fields that these options give. 0 and off give None, which removes a field."""
    given = {
        "votes": votes,
        "max_per_candidate": max_per_candidate,
        "max_yes": max_yes,
        "write_ins": write_ins,
    }
    return {key: value or None for key, value in given.items() if value is not None}


def _answer_fields(yes: str | None, no: str | None, abstain: str | None) -> dict[str, object]:
    """Return the named answers, as a file has them."""
    given = {"yes": yes, "no": no, "abstain": abstain}
    check_names([word for word in given.values() if word is not None])
    return {key: word for key, word in given.items() if word is not None}


def _ambiguity_error(ambiguity: Ambiguity) -> typer.BadParameter:
    """Return the refusal, with options in place of the advice for a file."""
    reason = ambiguity.reason
    text: str = reason
    if advice := _ADVICE.get(reason.code):
        problem, _, _ = reason.rpartition("; ")
        text = f"{problem}; {advice.format(**reason.params)}"
    return typer.BadParameter(
        text, param_hint="TEXT" if ambiguity.key == "seats" else "--candidate"
    )


def _parse_question(fields: dict[str, object]) -> Question:
    """Return a question. An error names the argument or option that is at fault."""
    stated = {key: value for key, value in fields.items() if value is not None}
    try:
        return Question.from_json(with_listed_answers(stated, ()))
    except ElectionFileError as error:
        [key] = error.place
        option = "--candidate" if key == "choices" else f"--{key}-answer"
        raise typer.BadParameter(str(error), param_hint=option) from None
    except QuestionError as error:
        path, _, reason = str(error).partition(": ")
        field, _, _ = path.partition("[")  # such as "choices[2]"
        if hint := {"text": "TEXT", "choices": "--candidate"}.get(field):
            raise typer.BadParameter(reason, param_hint=hint) from None
        raise usage_error(error) from None


def _report(settings: Settings, client: Client, name: str, result: VoteResult, verb: str) -> None:
    """Print the vote as the cluster has stored it, with its rules."""
    meeting = client.get_meeting(name)
    print_vote_warnings(client, meeting, result.warnings, result.name)
    vote = find_item(meeting, result.name)
    place = meeting.agenda.index(vote) + 1
    number = vote_numbers(meeting)[vote.name]
    noun = "vote" if vote.draft.questions else "item"
    rules = list[str]()
    for question in vote.draft.questions:
        rules += describe_vote_limits(question)
        rules += describe_reading(question)
        rules += describe_rules(question, weight_unit=meeting.terms.weight_unit)
        rules += describe_tie_rule(question)
    console.print_result(
        {"meeting": name, "outcome": "DONE", "number": place, **vote_json(vote)},
        f"{verb}: {noun} {number} ({vote.name}{vote_traits(meeting, vote)}), {vote.draft.title}",
        *(f"  {rule}" for rule in rules),
        as_json=settings.json,
    )
