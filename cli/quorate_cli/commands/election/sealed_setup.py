"""Setting up a sealed election: `quorate election draft`, `freeze`, `collect` and `page`.

Each step reads the files beside the election's TOML file, writes one new file and prints the next
step. Every step is safe to repeat.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated

from quorate_cli.commands.page import HashOption, read_hash
from quorate_cli.options.actions import interrupt_hint, print_warnings, require_done
from quorate_cli.options.codes import CodesOption, require_code_list, setup_of
from quorate_cli.options.common import (
    NameArgument,
    Settings,
    file_argument,
    with_settings,
)
from quorate_cli.options.mailer import mailer_beside
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.elections import (
    definition_lines,
    describe_named_voter,
    sealed_definition_lines,
    sealed_terms_lines,
)
from quorate_cli.output.progress import electorate_progress
from quorate_client import Client
from quorate_office.checks.page_check import installed_manifest
from quorate_office.elections.capacity import setup_warnings
from quorate_office.elections.manage import approve_page
from quorate_office.jobs.single_mail import advance_relay
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.sealed import announcing, setups
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import join_names
from quorate_office.votes.lookup import look_up
from quorate_record.formats.booth_manifest import hash_of
from quorate_record.formats.definition import format_fingerprint

FileArgument = Annotated[Path, file_argument("FILE.toml", "The file that describes the election.")]


def next_step(command: str, file: Path) -> str:
    """Return the command of the next step, to be pasted."""
    return command_line("quorate", "election", command, str(file))


def relay_files(settings: Settings, file: Path, *, mail: bool = False) -> bool:
    """Exchange files with trustees who have links. Returns whether there are any."""
    relay = TrusteeRelay(file)
    if not relay.is_used:
        return False
    with settings.client() as client:
        progress = (
            advance_relay(client, mailer_beside(file), relay) if mail else relay.advance(client)
        )
    for name, contact in progress.contacts.trustees.items():
        if mail and contact.problem:
            console.warn(f"the mail to {name} was not sent: {contact.problem}")
    return True


def describe_named_voters(client: Client, setup: SetupFolder) -> list[str]:
    """Return the voters whom a sealed election's file names, until its electorate is written."""
    if setup.definition() is not None:
        return []
    written, _ = setup.election()
    members = setups.named_members(client, setup, written)
    return [describe_named_voter(member.display_name, member.login_id) for member in members]


def draft_sealed(settings: Settings, client: Client, file: Path) -> None:
    """Write the draft that trustees need to make their keys. Nothing is sent."""
    setup = setup_of(file, None)
    drafted = setups.draft(client, setup)
    require_done(drafted.act)
    warnings = (*drafted.act.warnings, *setup_warnings(client, setup))
    written, terms = setup.election()
    console.print_preview(
        *definition_lines(written.definition, describe_named_voters(client, setup)),
        "",
        *sealed_terms_lines(terms),
        as_json=settings.json,
    )
    print_warnings(warnings)
    if terms.key_holder:  # there are no trustees who would need a draft
        document = {"election": written.name, "outcome": "UNCHANGED", "warnings": warnings}
        message = f"checked: {file}; to announce it: {next_step('announce', file)}"
        console.print_result(document, message, as_json=settings.json)
        return
    document = {
        "election": written.name,
        "outcome": "DONE" if drafted.is_new else "UNCHANGED",
        "draft": str(setup.draft_file),
        "keys_missing": drafted.missing,
        "warnings": warnings,
    }
    verb = "drafted" if drafted.is_new else "unchanged"
    instructions = _key_instructions(setup, drafted.missing)
    console.print_result(
        document, f"{verb}: {setup.draft_file}", *instructions, as_json=settings.json
    )


@with_settings
def freeze(
    settings: Settings, file: FileArgument, yes: YesOption = False, codes: CodesOption = None
) -> None:
    """Fix the voters of a sealed election, and write its definition.

    For the registrar, once all trustees have sent their keys. Shows what the trustees will accept,
    and asks you to confirm. The election gets its own list of voters, and you can go on
    changing the member list.

    Example: quorate election freeze board.toml
    """
    setup = setup_of(file, codes)
    relay_files(settings, file)
    with settings.client() as client:
        review = announcing.review_freeze(client, setup)
        if not review.is_done:
            preview = review.definition
            named = describe_named_voters(client, setup)
            lines = sealed_definition_lines(preview, frozen=False, named=named)
            console.print_preview(*lines, as_json=settings.json)
            print_warnings([*review.warnings, *setup_warnings(client, setup, preview)])
            require_code_list(client, setup.codes(), preview.codes)
            confirm("Fix this election's list of voters?", yes=yes)
            with (
                interrupt_hint(["log", *settings.flags()]),
                electorate_progress(shown=not settings.json) as report,
            ):
                require_done(announcing.freeze(client, setup, seen=review.seen, progress=report))
    has_links = relay_files(settings, file, mail=True)
    _print_frozen(settings, setup, is_new=not review.is_done, has_links=has_links)


def _print_frozen(settings: Settings, setup: SetupFolder, *, is_new: bool, has_links: bool) -> None:
    """Report the definition's file, and how the trustees get to accept it."""
    definition = setups.require_definition(setup)
    fingerprint = format_fingerprint(definition.e)
    names = join_names([trustee.name for trustee in definition.trustees])
    verb = "written" if definition.codes else "frozen"
    if not is_new:
        verb = f"already {verb}"
    lines = [f"{verb}: {setup.definition_file}", f"  fingerprint  {fingerprint}"]
    if has_links:
        lines.append(
            f"{names} can now accept it. Next: {next_step('trustees', setup.file)} --watch"
        )
    else:
        lines += [
            f"Give that file to {names}. Each trustee reviews it and sends you a file back:",
            f"  quorate trustee accept {setup.definition_file.name}",
            f"Put these beside {setup.file}, and then: {next_step('collect', setup.file)}",
        ]
    document = {
        "election": definition.title,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "e": fingerprint,
        "definition": str(setup.definition_file),
    }
    console.print_result(document, *lines, as_json=settings.json)


def _key_instructions(setup: SetupFolder, missing: Sequence[str]) -> Iterator[str]:
    if missing:
        draft = setup.draft_file
        yield f"The keys of {join_names(missing)} are missing."
        yield f"Give them {draft.name}. Each trustee makes a key and sends you a file back:"
        yield f"  quorate trustee new {draft.name}"
        yield f"Put these beside {setup.file}, and then: {next_step('freeze', setup.file)}"
    else:
        yield f"All trustees' keys are here. Next: {next_step('freeze', setup.file)}"


@with_settings
def collect(settings: Settings, file: FileArgument) -> None:
    """Collect the trustees' acceptances into one file for them to check.

    Example: quorate election collect board.toml
    """
    setup = SetupFolder(file)
    is_new = setups.collect(setup)
    definition = setups.require_definition(setup)
    document = {
        "election": definition.title,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "accepts": str(setup.accepts_file),
    }
    names = join_names([trustee.name for trustee in definition.trustees])
    console.print_result(
        document,
        f"all have accepted: {setup.accepts_file}",
        f"Give that file to {names}.",
        "Each checks it, and gives you a file back:",
        f"  quorate trustee check {setup.accepts_file.name}",
        f"Put these beside {file}, and then: {next_step('announce', file)}",
        as_json=settings.json,
    )


@with_settings
def page(settings: Settings, name: NameArgument, page_hash: HashOption = None) -> None:
    """Sign the hash of a sealed election's voting page.

    For the registrar. Needed if the page was not known at `freeze`, or has changed with an upgrade.
    The latest signed hash applies, and the record lists all of them.

    Example: quorate election page "Board 2030"
    """
    hash_to_sign = read_hash(page_hash) or hash_of(installed_manifest())
    with settings.client() as client:
        vote = look_up(client, name)
        with interrupt_hint(settings.election_command("status", name)):
            approval = approve_page(client, vote, hash_to_sign)
        outcome = "UNCHANGED" if approval is None else require_done(approval)
    document = {"election": name, "outcome": outcome, "hash": hash_to_sign.hex()}
    verb = "signed" if outcome == "DONE" else "unchanged"
    message = f"{verb}: the page of {name} is {hash_to_sign.hex()}"
    console.print_result(document, message, as_json=settings.json)
