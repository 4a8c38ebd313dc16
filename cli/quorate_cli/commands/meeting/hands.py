"""`quorate meeting hands`: entering a show of hands.

The totals are a tuple with one entry for each choice, and a last one for blank votes. A vote may
need them in two *measures*: by heads, and by weights.
"""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.meeting.amendments import next_step, rewording_advice
from quorate_cli.commands.meeting.chair import for_members, repeat_hint, show_result
from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    VoteArgument,
    find_members,
    officer_folder,
    readable_codes,
    vote_name,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.meetings import vote_json
from quorate_cli.output.results import result_lines
from quorate_client import Client, LocalError, validation
from quorate_counting.answer_words import meaning_of
from quorate_counting.display import quoted
from quorate_counting.naming import find_choice
from quorate_counting.publishing.percentages import percentage
from quorate_counting.questions import MOTION_CHOICES
from quorate_counting.shares import WeightUnit
from quorate_office.meetings.hands import (
    Entered,
    HandsPlan,
    add_up,
    doubt_about_hands,
    enter_hands,
    plan_hands,
    preview_hands,
    read_total,
    scale_of,
    warn_of_left_out,
)
from quorate_office.roll.shares.reading import Scale
from quorate_proto.signing.confusables import name_key
from quorate_record.offline_votes import Hands

_NO_VOTE = "none"
_MEASURE_FLAGS = {"heads": "--heads", "weights": "--weight"}
"""The options for the totals in a vote's second measure."""


def _total(flag: str, description: str) -> object:
    return typer.Option(flag, metavar="N", help=description)


def _totals(flag: str, description: str) -> object:
    return typer.Option(flag, metavar="CHOICE=N", help=f"{description} Repeatable.")


@with_settings
def hands(  # noqa: PLR0913 - one option for each kind of total
    settings: Settings,
    name: MeetingArgument,
    which: VoteArgument,
    *,
    in_favour: Annotated[str | None, _total("--for", "The yes votes on a motion.")] = None,
    against: Annotated[str | None, _total("--against", "The no votes on a motion.")] = None,
    abstain: Annotated[str | None, _total("--abstain", "The abstentions.")] = None,
    total: Annotated[list[str] | None, _totals("--total", "The votes for a candidate.")] = None,
    heads: Annotated[
        list[str] | None, _totals("--heads", "The members, if a weighted vote needs them too.")
    ] = None,
    weight: Annotated[
        list[str] | None, _totals("--weight", "The weight, if a vote by heads needs it too.")
    ] = None,
    member: Annotated[
        list[str] | None,
        typer.Option(
            "--member",
            metavar="CHOICE=NAME",
            help="One person's hand, in place of totals, such as against=Ann. It also counts for "
            "their proxies, unless you name those. Repeatable.",
        ),
    ] = None,
    others: Annotated[
        str | None,
        typer.Option(
            "--others",
            metavar="CHOICE",
            help="The choice of all who are entitled and not named, or `none` if they did not "
            "vote. It is needed unless you name everybody.",
        ),
    ] = None,
    held: Annotated[
        str | None,
        typer.Option(
            "--held",
            metavar="TIME",
            help="When it was held, with a zone. Default: now, or as first entered.",
        ),
    ] = None,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Enter a show of hands, and show its result.

    For the registrar. In a weighted vote the totals are weights or shares. One that you leave out
    is 0. With --member or --others, it adds them up for you. It shows the outcome, and asks. A vote
    that is open is annulled first. Safe to repeat.

    Example: quorate meeting hands agm 2 --for 12 --against 3 --abstain 1

    Example: quorate meeting hands agm 2 --member against=Ann --others for

    Example: quorate meeting hands agm 3 --total Ann=9 --total Ben=7 --held 2030-03-14T19:40+01:00
    """
    held_us = _read_time(held)
    motion_totals = {"for": in_favour, "against": against, "abstain": abstain}
    main_totals = [f"{word}={text}" for word, text in motion_totals.items() if text is not None]
    main_totals += total or ()
    with settings.client() as client, repeat_hint(settings, name):
        which = vote_name(client, name, which)
        plan = plan_hands(client, name, which, held_us=held_us)
        warnings = list[str]()
        if not member and others is None:
            scale = scale_of(plan, readable_codes(codes))
            second_totals = {"heads": heads or [], "weights": weight or []}
            totals = _read_hands(plan, scale, main_totals, second_totals)
            warnings += warn_of_left_out(plan, totals)
        elif main_totals or heads or weight:
            raise typer.BadParameter("give totals, or --member and --others, and not both")
        else:
            totals = _add_up(client, codes, plan, member or (), others)

        preview = preview_hands(plan, totals)
        doubt = doubt_about_hands(client, officer_folder(codes), readable_codes(codes), plan)
        if doubt:
            warnings += doubt.messages
            warnings += rewording_advice(settings, client, codes, name, plan.vote.name)
        if not plan.is_entered:
            if totals.weights:
                console.print_note(_describe_weights(plan, totals))
            if not yes:
                console.print_preview(*result_lines(preview), "", as_json=settings.json)
                if preview.results[0].ties and plan.question.ties == "lot":
                    console.warn("the computer will draw lots to break the tie")
            console.warn(*warnings)
            confirm("Enter this result?", yes=yes)

        entered = enter_hands(
            client,
            officer_folder(codes),
            name,
            which,
            totals,
            held_us=held_us,
            seen=plan.vote.draft.digest.hex(),
            shown=preview,
            gettext=for_members(codes),
            codes=readable_codes(codes),
            accepts=lambda latest: yes or latest == doubt,
        )
        _report(settings, client, name, entered, warnings)
        console.print_note(*next_step(settings, client, codes, name, entered.vote.name))


def _report(
    settings: Settings, client: Client, name: str, entered: Entered, warnings: Sequence[str]
) -> None:
    vote = entered.vote
    line = f"{'entered' if entered.is_new else 'already entered'}: {vote.name}"
    if entered.annulled:
        line += f", in place of the annulled {entered.annulled}"
    facts = {
        "meeting": name,
        "outcome": "DONE" if entered.is_new else "UNCHANGED",
        "annulled": entered.annulled or None,
        "warnings": list(warnings),
    }
    if vote.draft.publish_by_hand:
        line += f"; `quorate election publish {vote.name}` shows its result"
        console.print_result(facts | vote_json(vote), line, as_json=settings.json)
    else:
        facts["vote"] = vote.name
        show_result(settings, client, vote, wait=True, facts=facts, first=[line, ""])


def _describe_weights(plan: HandsPlan, totals: Hands) -> str:
    unit = WeightUnit(plan.meeting.terms.weight_unit)
    entitled = plan.presence.voting.weight
    parts = (
        f"{quoted(choice)} {unit.format(total)} ({percentage(total, entitled)})"
        for choice, total in zip((*plan.question.choices, "blank"), totals.weights, strict=True)
        if total
    )
    return f"note: of the {unit.format(entitled)} that those entitled hold: {', '.join(parts)}"


def _read_time(text: str | None) -> int:
    """Return the time of `--held` in microseconds, or 0 without it."""
    if text is None:
        return 0
    try:
        moment = validation.parse_time(text)
    except ValueError as problem:
        raise typer.BadParameter(f"{text!r} {problem}", param_hint="--held") from None
    return max(1, validation.timestamp(moment, "--held").ToMicroseconds())  # 0 would mean now


def _read_hands(
    plan: HandsPlan, scale: Scale, main: Sequence[str], second: dict[str, list[str]]
) -> Hands:
    """Return the totals from texts of the form CHOICE=N.

    `main` are those in the measure that the vote is counted in. `second` has the others by measure.
    """
    counted_in, *also_needed = plan.measures
    if not main:
        is_motion = plan.question.counting_method.is_motion
        flags = "--for, --against and --abstain" if is_motion else "--total CHOICE=N"
        raise typer.BadParameter(f"give the totals with {flags}")
    for measure, flag in _MEASURE_FLAGS.items():
        if measure in also_needed and not second[measure]:
            example = quoted(f"{plan.question.choices[0]}=5")
            raise typer.BadParameter(f"its rules need the {measure} too, such as {flag} {example}")
        if second[measure] and measure not in also_needed:
            raise typer.BadParameter(
                f"this vote needs only one kind of total: its {counted_in}", param_hint=flag
            )
    typed = second | {counted_in: main}
    return Hands(
        heads=_read_totals(plan, scale, "heads", typed["heads"]),
        weights=_read_totals(plan, scale, "weights", typed["weights"]),
    )


def _add_up(
    client: Client, codes: Path | None, plan: HandsPlan, pairs: Sequence[str], others: str | None
) -> Hands:
    """Return the totals from texts of the form CHOICE=NAME, and the choice of everybody else."""
    not_voting = {_NO_VOTE: plan.not_voting}
    indexes = list[int]()
    names = list[str]()
    for pair in pairs:
        choice, _, name = pair.rpartition("=")
        indexes.append(
            _choice_index(plan, choice, f"{quoted(pair)} is not CHOICE=NAME", not_voting)
        )
        names.append(name)
    _, members = find_members(client, codes, plan.meeting.name, names, guests=True)
    named = [
        (index, member.number, member.display_name)
        for index, member in zip(indexes, members, strict=True)
    ]
    others_index = None
    if others is not None:
        others_index = _choice_index(plan, others, f"{quoted(others)} is no choice", not_voting)
    totals, unnamed = add_up(plan, named, others_index)
    if others is not None:
        console.print_note(f"note: members who are not named, and count as {others}: {unnamed}")
    return totals


def _choice_index(plan: HandsPlan, choice: str, problem: str, further: dict[str, int]) -> int:
    """Return a typed choice's index in the totals. `further` has more words with their indexes."""
    choices = plan.question.choices
    if choice in choices:
        return choices.index(choice)
    indexes = further | {name_key(name): index for index, name in enumerate(choices)}
    if name_key(choice) in indexes:
        return indexes[name_key(choice)]
    index = find_choice(plan.question, choice)
    if index is not None:
        return index
    meaning = meaning_of(choice)
    if plan.question.counting_method.is_motion and meaning in MOTION_CHOICES[: len(choices)]:
        raise typer.BadParameter(
            f"{quoted(choice)} could mean two of the answers; write the whole answer with --total, "
            f"--member or --others: {', '.join(map(quoted, choices))}"
        )
    if meaning == "Abstain":
        return len(choices)  # a blank vote
    raise typer.BadParameter(f"{problem}; the choices are {', '.join(map(quoted, choices))}")


def _read_totals(
    plan: HandsPlan, scale: Scale, measure: str, pairs: Iterable[str]
) -> tuple[int, ...]:
    totals = dict[int, int]()
    for pair in pairs:
        choice, _, text = pair.rpartition("=")
        index = _choice_index(plan, choice, f"{quoted(pair)} is not CHOICE=N", {})
        if index in totals:
            raise typer.BadParameter(f"{quoted(choice)} has two totals")
        try:
            totals[index] = read_total(text, measure, scale)
        except LocalError as error:
            raise typer.BadParameter(f"{quoted(choice)}: {error}") from None
    if not totals:
        return ()
    return tuple(totals.get(index, 0) for index in range(len(plan.question.choices) + 1))
