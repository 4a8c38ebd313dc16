"""`quorate meeting hands`: entering a show of hands."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Annotated

import typer

from quorate_cli.commands.meeting.chair import readable_codes, repeat_hint, show_result
from quorate_cli.options.common import Settings, with_settings
from quorate_cli.options.meeting import CodesOption, MeetingArgument, VoteArgument, officer_folder
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.meetings import vote_json
from quorate_cli.output.results import result_lines
from quorate_client import LocalError, validation
from quorate_counting.display import quoted
from quorate_counting.questions import MOTION_CHOICES
from quorate_counting.shares import WeightUnit
from quorate_office.meetings.hands import (
    HandsPlan,
    enter_hands,
    plan_hands,
    preview_hands,
    read_total,
)
from quorate_proto.signing.confusables import name_key
from quorate_record.offline_votes import Hands

_MOTION_WORDS = ("for", "against", "abstain")
_SECOND = {"heads": "--heads", "weights": "--weight"}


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
    held: Annotated[
        str | None,
        typer.Option("--held", metavar="TIME", help="When it was held, with a zone. Default: now."),
    ] = None,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Enter a show of hands, and show its result.

    For the registrar. In a weighted vote the totals are weights or shares. One that you leave out
    is 0. It shows the outcome, and asks. A vote that is open is annulled first. Safe to repeat.

    Example: quorate meeting hands agm 2 --for 12 --against 3 --abstain 1

    Example: quorate meeting hands agm 3 --total Ann=9 --total Ben=7 --held 2030-03-14T19:40+01:00
    """
    held_us = _read_time(held)
    with settings.client() as client, repeat_hint(settings, name):
        plan = plan_hands(client, name, which, held_us=held_us)
        given = zip(_MOTION_WORDS, (in_favour, against, abstain), strict=True)
        first = [*(f"{word}={text}" for word, text in given if text is not None), *(total or ())]
        totals = _read_hands(plan, first, {"heads": heads or [], "weights": weight or []})
        preview = preview_hands(plan, totals)
        if not plan.is_entered:
            if not yes:
                console.print_preview(*result_lines(preview), "", as_json=settings.json)
            console.warn(*_warnings(plan, is_tied=bool(preview.results[0].ties) and not yes))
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
            letters=readable_codes(codes),
        )
        vote, outcome = entered.vote, "DONE" if entered.is_new else "UNCHANGED"
        line = f"{'entered' if entered.is_new else 'already entered'}: {vote.name}"
        line += f", in place of the annulled {entered.annulled}" * bool(entered.annulled)
        facts = {"meeting": name, "outcome": outcome, "annulled": entered.annulled or None}
        if vote.draft.publish_by_hand:
            line += f"; `quorate election publish {vote.name}` shows its result"
            console.print_result(facts | vote_json(vote), line, as_json=settings.json)
        else:
            show_result(
                settings,
                client,
                vote,
                wait=True,
                facts=facts | {"vote": vote.name},
                first=[line, ""],
            )


def _warnings(plan: HandsPlan, *, is_tied: bool) -> Iterator[str]:
    if plan.annuls and (ballots := plan.vote.ballots + plan.vote.paper_marks):
        yield f"this annuls the open vote and its ballots ({ballots}); the minutes show both votes"
    if plan.has_changed:
        yield (
            "the members or their weights have changed since that time; the quorum and the "
            "majorities are reckoned with today's"
        )
    if is_tied and plan.question.ties == "lot":
        yield "the computer will draw lots to break the tie"


def _read_time(text: str | None) -> int:
    try:
        moment = None if text is None else validation.parse_time(text)
    except ValueError as problem:
        raise typer.BadParameter(f"{text!r} {problem}", param_hint="--held") from None
    return max(1, validation.timestamp(moment, "--held").ToMicroseconds()) if moment else 0


def _read_hands(plan: HandsPlan, first: Sequence[str], seconds: dict[str, list[str]]) -> Hands:
    """Return the totals. `first` are those in the measure that the vote is counted in."""
    counted_in, *others = plan.measures
    if not first:
        is_motion = plan.question.counting_method.is_motion
        flags = "--for, --against and --abstain" if is_motion else "--total CHOICE=N"
        raise typer.BadParameter(f"give the totals with {flags}")
    for measure, flag in _SECOND.items():
        if measure in others and not seconds[measure]:
            example = quoted(f"{plan.question.choices[0]}=5")
            raise typer.BadParameter(f"its rules need the {measure} too, such as {flag} {example}")
        if seconds[measure] and measure not in others:
            raise typer.BadParameter(
                f"this vote needs only one kind of total: its {counted_in}", param_hint=flag
            )
    typed = seconds | {counted_in: first}
    return Hands(*(_read_totals(plan, each, typed[each]) for each in Hands._fields))


def _read_totals(plan: HandsPlan, measure: str, pairs: Iterable[str]) -> tuple[int, ...]:
    choices, unit = plan.question.choices, WeightUnit(plan.meeting.terms.weight_unit)
    places = {"abstain": len(choices)}
    if plan.question.counting_method.is_motion:
        for words in (MOTION_CHOICES, _MOTION_WORDS):
            places |= {name_key(word): at for at, word in enumerate(words)}
    places |= {name_key(choice): at for at, choice in enumerate(choices)}
    totals = dict[int, int]()
    for pair in pairs:
        choice, _, text = pair.rpartition("=")
        at = choices.index(choice) if choice in choices else places.get(name_key(choice))
        if at is None:
            known = ", ".join(map(quoted, choices))
            raise typer.BadParameter(f"{quoted(pair)} is not CHOICE=N; the choices are {known}")
        if at in totals:
            raise typer.BadParameter(f"{quoted(choice)} has two totals")
        try:
            totals[at] = read_total(text, measure, unit)
        except LocalError as error:
            raise typer.BadParameter(f"{quoted(choice)}: {error}") from None
    return tuple(totals.get(at, 0) for at in range(len(choices) + 1)) if totals else ()
