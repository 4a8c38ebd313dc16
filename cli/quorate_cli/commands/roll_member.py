"""`quorate roll add`, `edit` and `list`: single members."""

from collections.abc import Generator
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
    exposed_codes_warning,
    group_change_warning,
    latecomers_warning,
    part_note,
)
from quorate_client import LocalError
from quorate_counting.shares import WeightUnit
from quorate_office.i18n import LANGUAGES
from quorate_office.roll import members
from quorate_office.roll.credentials import CodeList, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.languages import language_of, own_languages, parse_language, set_language
from quorate_office.roll.latecomers import find_latecomers
from quorate_office.roll.shares.notation import is_share
from quorate_office.roll.shares.units import weight_unit
from quorate_office.roll.voter_counts import list_scale


def _check_weight(text: str | None) -> str | None:
    if text is not None and not is_share(text.lstrip("+-")):
        raise typer.BadParameter(f"{text!r} is not a number")
    return text


def _check_language(text: str | None) -> str | None:
    if text and not parse_language(text):
        raise typer.BadParameter(f"{text!r} is not one of the languages {', '.join(LANGUAGES)}")
    return text and parse_language(text)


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
    with settings.client() as client, changing_roll(settings):
        member = members.add_member(
            client,
            letters := open_codes(codes),
            name,
            group=group or "",
            weight=members.read_weight(client, letters, weight or ""),
            email=email or "",
            member_number=member_number or "",
            namesake=namesake,
        )
        set_language(letters, member.login_id, language)
        if weight:
            console.print_note(part_note(member.weight, list_scale(Directory(client, letters))))
        for late in find_latecomers(client, [member.login_id]):
            console.print_note(latecomers_warning(late))
    lines = f"added: {_describe(member, letters)}", f"the code is in {codes}"
    console.print_result(
        _as_json(member, weight_unit(letters), letters), *lines, as_json=settings.json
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
        bool, typer.Option("--keep-codes", help="Replace no code because of a new address.")
    ] = False,
) -> None:
    """Change one member. They keep their login id.

    For the registrar. An empty address or member number deletes it. While a sealed election has
    frozen the roll, only the group and the weight cannot change. A new address replaces the
    member's codes in the elections and meetings under way that have `codes`.

    Example: quorate roll edit "Ada Lovelace" --name "Ada King" --codes letters.csv
    """
    if all(value is None for value in (name, email, member_number, group, weight, language)):
        raise typer.BadParameter(
            "give --name, --email, --member-number, --group, --language or --weight"
        )
    with settings.client() as client, changing_roll(settings):
        edited = members.correct_member(
            client,
            letters := existing_codes(codes),
            login,
            display_name=name,
            email=email,
            member_number=member_number,
            group=group,
            weight=None if weight is None else members.read_weight(client, letters, weight),
            keeps_codes=keep_codes,
        )
        member = edited.member
        set_language(letters, member.login_id, language)
        if weight:
            console.print_note(part_note(member.weight, list_scale(Directory(client, letters))))
        print_renewals(edited.renewed)
        if group is not None:
            warn_of_kept_ballots(client, member.login_id)
        for late in find_latecomers(client, [member.login_id] * (group is not None)):
            console.print_note(latecomers_warning(late))
        if edited.is_code_exposed:
            console.print_note(exposed_codes_warning([client.get_voter(login)]))
        for election in edited.elections:
            console.print_note(group_change_warning(election))
    saved = f"saved: {_describe(member, letters)}"
    console.print_result(
        _as_json(member, weight_unit(letters), letters), saved, as_json=settings.json
    )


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
    letters = None if codes is None else existing_codes(codes)
    with settings.client() as client:
        directory = Directory(client, letters)
    found = directory.search(text, group=group or "").members
    counts = members.count_by_group(found)
    unit = weight_unit(codes_here() if letters is None else letters)
    if settings.json:
        console.print_json(
            {"members": [_as_json(each, unit, letters) for each in found], "groups": counts}
        )
        return
    own = own_languages(letters)
    rows = [
        (m.display_name, m.login_id, m.group, unit.format(m.weight), m.member_number, m.email)
        + (own.get(m.login_id, ""),) * bool(own)
        for m in found
    ]
    weight = "share" if unit else "weight"
    titles = ("name", "login id", "group", weight, "member number", "e-mail")
    console.print_table(titles + ("language",) * bool(own), rows)
    groups = "".join(f", {count:,} in {name}" for name, count in counts.items())
    groups += f"; shares: {unit.format(sum(each.weight for each in found))}" if unit else ""
    console.print_line(f"{len(found):,} of {directory.counts().total:,}{groups}")


def existing_codes(path: Path) -> CodeList:
    """Read a codes file. Raises LocalError if there is none."""
    if not (letters := open_codes(path)).exists:
        raise LocalError(f"{path}: no such file; `quorate roll import --codes` creates it")
    return letters


def codes_here() -> CodeList | None:
    """Return this folder's code list, for the unit of the shares, unless it is damaged."""
    with suppress(LocalError):
        return load_codes(None)
    return None


def _as_json(member: members.Member, unit: WeightUnit, codes: CodeList | None) -> dict[str, object]:
    language = codes is not None and language_of(codes, member.login_id)
    further = {"share": unit and unit.format(member.weight), "language": language}
    return member._asdict() | {key: value for key, value in further.items() if value}


def _describe(member: members.Member, letters: CodeList) -> str:
    facts = [member.group, describe_weight(member.weight, weight_unit(letters)), member.email]
    facts.append(language_of(letters, member.login_id))
    if member.login_id != member.display_name:
        facts.append(f"login id {member.login_id}")
    return f"{member.display_name} ({', '.join(filter(None, facts))})"


@contextmanager
def changing_roll(settings: Settings) -> Generator[None]:
    """Report a refusal as a rejection, and say how to check the outcome after Ctrl-C."""
    try:
        with interrupt_hint(["roll", "list", *settings.flags()]):
            yield
    except members.RollRefused as error:
        name = str(error.result.outcome)
        words = outcome_message(name, error.result.refused_because, of_voter=True)
        raise Rejected(name, f"{words}; nothing was changed") from error
