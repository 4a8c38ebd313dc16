"""`quorate roll add`, `edit` and `list`: single members."""

from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import interrupt_hint
from quorate_cli.options.codes import load_codes
from quorate_cli.options.common import Settings, file_option, name_option, with_settings
from quorate_cli.output import console
from quorate_cli.output.codes import print_renewals, warn_of_kept_ballots
from quorate_cli.output.outcomes import Rejected, outcome_message
from quorate_cli.output.roll import (
    describe_weight,
    group_change_warning,
    latecomers_warning,
    part_note,
)
from quorate_client import Client, LocalError
from quorate_counting.shares import WeightUnit
from quorate_office.i18n import LANGUAGES
from quorate_office.registrar.changes import MemberInput, create_member, update_member
from quorate_office.roll import members
from quorate_office.roll.credentials import CodeList, open_codes
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.languages import language_of, own_languages, parse_language
from quorate_office.roll.latecomers import find_latecomers, kept_ballots
from quorate_office.roll.shares.notation import is_share
from quorate_office.roll.shares.units import weight_unit
from quorate_office.roll.voter_counts import list_scale


def _check_weight(text: str | None) -> str | None:
    if text is not None and not is_share(text.lstrip("+-")):
        raise typer.BadParameter(f"{text!r} is not a number")
    return text


def _check_language(text: str | None) -> str | None:
    if not text:
        return text
    language = parse_language(text)
    if not language:
        raise typer.BadParameter(f"{text!r} is not one of the languages {', '.join(LANGUAGES)}")
    return language


_LANGUAGE_HELP = "The language of their mail and letters, such as fr. Empty: the organisation's."
LanguageOption = Annotated[
    str | None, typer.Option("--language", help=_LANGUAGE_HELP, callback=_check_language)
]
_CODES_HELP = "The codes file from `quorate roll import`, which also has the addresses."
RequiredCodesOption = Annotated[Path, file_option("--codes", _CODES_HELP, "FILE.csv")]
EmailOption = Annotated[
    str | None, typer.Option("--email", metavar="ADDRESS", help="The e-mail address.")
]
MemberNumberOption = Annotated[
    str | None,
    typer.Option("--member-number", metavar="TEXT", help="The organisation's own number."),
]
GroupOption = Annotated[str | None, name_option("--group", "GROUP", "The member's group.")]
ShareOption = Annotated[
    str | None,
    typer.Option(
        "--weight",
        metavar="N",
        help="The weight of the member's ballots, or their share if the list has shares.",
        callback=_check_weight,
    ),
]


@with_settings
def add(  # noqa: PLR0913 - a member has that many properties
    settings: Settings,
    *,
    name: Annotated[str, typer.Argument(metavar="NAME", help="The member's name.")],
    codes: RequiredCodesOption,
    email: EmailOption = None,
    member_number: MemberNumberOption = None,
    group: GroupOption = None,
    weight: ShareOption = None,
    language: LanguageOption = None,
    namesake: Annotated[
        bool,
        typer.Option("--namesake", help="Confirm that a similar member is another person."),
    ] = False,
) -> None:
    """Add one member, and save their code in the codes file.

    For the registrar.

    Example: quorate roll add "Ada Lovelace" --email ada@example.org --codes letters.csv
    """
    typed = MemberInput(
        name=name,
        email=email,
        member_number=member_number,
        group=group,
        weight=weight,
        language=language,
    )
    with settings.client() as client, changing_roll(settings):
        code_list = open_codes(codes)
        member = create_member(client, code_list, typed, is_namesake=namesake).member
        if weight:
            _print_part_of_total(client, code_list, member)
        _warn_if_late(client, member)
    console.print_result(
        _as_json(member, weight_unit(code_list), code_list),
        f"added: {_describe(member, code_list)}",
        f"the code is in {codes}",
        as_json=settings.json,
    )


@with_settings
def edit(  # noqa: PLR0913 - a member has that many properties
    settings: Settings,
    *,
    login: Annotated[
        str, typer.Argument(metavar="LOGIN-ID", help="As `quorate roll list` shows it.")
    ],
    codes: RequiredCodesOption,
    name: Annotated[
        str | None, typer.Option("--name", metavar="NAME", help="The name that people see.")
    ] = None,
    email: EmailOption = None,
    member_number: MemberNumberOption = None,
    group: GroupOption = None,
    weight: ShareOption = None,
    language: LanguageOption = None,
    keep_codes: Annotated[
        bool, typer.Option("--keep-codes", help="Let links to the former address go on working.")
    ] = False,
) -> None:
    """Change one member. They keep their login id.

    For the registrar. An empty address or member number deletes it. While a sealed election has
    frozen the roll, only the group and the weight cannot change. A new address replaces every
    code of the member that has not voted. If one cannot be replaced, the exit status is 3.

    Example: quorate roll edit "Ada Lovelace" --name "Ada King" --codes letters.csv
    """
    typed = MemberInput(
        name=name,
        email=email,
        member_number=member_number,
        group=group,
        weight=weight,
        language=language,
    )
    if typed == MemberInput():
        raise typer.BadParameter(
            "give --name, --email, --member-number, --group, --language or --weight"
        )
    with settings.client() as client, changing_roll(settings):
        code_list = existing_codes(codes)
        saved = update_member(client, code_list, login, typed, keep_codes=keep_codes)
        member = saved.member
        if weight:
            _print_part_of_total(client, code_list, member)
        print_renewals(saved.address_renewals)
        if group is not None:
            warn_of_kept_ballots(member.login_id, kept_ballots(client, member.login_id))
            _warn_if_late(client, member)
        for election in saved.affected_elections:
            console.print_note(group_change_warning(election))
    saved.address_renewals.require_replaced()
    console.print_result(
        _as_json(member, weight_unit(code_list), code_list),
        f"saved: {_describe(member, code_list)}",
        as_json=settings.json,
    )


def _print_part_of_total(client: Client, codes: CodeList, member: Member) -> None:
    console.print_note(part_note(member.weight, list_scale(Directory(client, codes))))


def _warn_if_late(client: Client, member: Member) -> None:
    for latecomers in find_latecomers(client, [member.login_id]):
        console.print_note(latecomers_warning(latecomers))


@with_settings
def list_(
    settings: Settings,
    text: Annotated[
        str, typer.Argument(metavar="[TEXT]", help="Search in names, numbers and addresses.")
    ] = "",
    codes: Annotated[Path | None, file_option("--codes", _CODES_HELP, "FILE.csv")] = None,
    group: Annotated[str | None, name_option("--group", "GROUP", "Only this group.")] = None,
) -> None:
    """List or search the members, and count them by group.

    Example: quorate roll list lovelace --codes letters.csv
    """
    code_list = None if codes is None else existing_codes(codes)
    with settings.client() as client:
        directory = Directory(client, code_list)
    matches = directory.search(text, group=group or "").members
    group_sizes = members.count_by_group(matches)
    unit = weight_unit(codes_here() if code_list is None else code_list)
    if settings.json:
        documents = [_as_json(member, unit, code_list) for member in matches]
        console.print_json({"members": documents, "groups": group_sizes})
        return

    _print_members(matches, unit, own_languages(code_list))
    summary = f"{len(matches):,} of {directory.counts().total:,}"
    for group_name, size in group_sizes.items():
        summary += f", {size:,} in {group_name}"
    if unit:
        total_weight = sum(member.weight for member in matches)
        summary += f"; shares: {unit.format(total_weight)}"
    console.print_line(summary)


def _print_members(matches: Sequence[Member], unit: WeightUnit, languages: dict[str, str]) -> None:
    """Print a table of members. It has a column for languages only if somebody has their own."""
    titles = ["name", "login id", "group", "share" if unit else "weight", "member number", "e-mail"]
    if languages:
        titles.append("language")
    rows = list[list[str]]()
    for member in matches:
        row = [
            member.display_name,
            member.login_id,
            member.group,
            unit.format(member.weight),
            member.member_number,
            member.email,
        ]
        if languages:
            row.append(languages.get(member.login_id, ""))
        rows.append(row)
    console.print_table(titles, rows)


def existing_codes(path: Path) -> CodeList:
    """Read a codes file. Raises LocalError if there is none."""
    codes = open_codes(path)
    if not codes.exists:
        raise LocalError(f"{path}: no such file; `quorate roll import --codes` creates it")
    return codes


def codes_here() -> CodeList | None:
    """Return this folder's code list, for the unit of the shares, unless it is damaged."""
    with suppress(LocalError):
        return load_codes(None)
    return None


def _as_json(member: Member, unit: WeightUnit, codes: CodeList | None) -> dict[str, object]:
    document: dict[str, object] = member._asdict()
    if unit:
        document["share"] = unit.format(member.weight)
    language = "" if codes is None else language_of(codes, member.login_id)
    if language:
        document["language"] = language
    return document


def _describe(member: Member, codes: CodeList) -> str:
    facts = [
        member.group,
        describe_weight(member.weight, weight_unit(codes)),
        member.email,
        language_of(codes, member.login_id),
    ]
    if member.login_id != member.display_name:
        facts.append(f"login id {member.login_id}")
    return f"{member.display_name} ({', '.join(fact for fact in facts if fact)})"


@contextmanager
def changing_roll(settings: Settings) -> Generator[None]:
    """Report a refusal as a rejection, and say how to check the outcome after Ctrl-C."""
    try:
        with interrupt_hint(["roll", "list", *settings.flags()]):
            yield
    except members.RollRefused as error:
        outcome = str(error.result.outcome)
        reason = outcome_message(outcome, error.result.refused_because, of_voter=True)
        raise Rejected(outcome, f"{reason}; nothing was changed") from error
