"""`quorate election draft` and `announce` for a file whose questions have groups."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import typer

from quorate_cli.commands.election import key_holder
from quorate_cli.commands.election.sealed_setup import next_step
from quorate_cli.options.actions import interrupt_hint, print_warnings, require_done, require_vote
from quorate_cli.options.codes import load_codes, require_code_list, setup_of
from quorate_cli.options.common import Settings
from quorate_cli.options.key_copies import Copies
from quorate_cli.options.prompts import confirm
from quorate_cli.output import console, elections
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import rejected
from quorate_cli.output.progress import electorate_progress
from quorate_cli.output.times import format_iso
from quorate_client import Client, NotFound
from quorate_office.elections import set_announcing, set_drafts
from quorate_office.elections.set_drafts import SetReview
from quorate_office.sealed import setups
from quorate_office.sealed.election_key import ElectionKey, remember_folder
from quorate_office.sealed.key_holder import find_key, wanted_key
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_record.formats.definition import format_fingerprint


def draft_set(settings: Settings, client: Client, file: Path) -> None:
    """Show who gets which questions. The file is the draft, so nothing is sent."""
    reviewed = set_drafts.review(client, setup_of(file, None))
    name = reviewed.written.name
    if reviewed.begun is None:
        _show(settings, reviewed)
        message = f"checked: {file}; to announce it: {next_step('announce', file)}"
    elif reviewed.is_done:
        message = f"already announced: {name}"
    else:
        message = f"its announcement was interrupted; to finish it: {next_step('announce', file)}"
    document = {
        "election": name,
        "outcome": "UNCHANGED",
        "parts": [
            {
                "election": part.written.name,
                "groups": part.written.definition.groups,
                "questions": [question.id for question in part.written.definition.questions],
                "voters": None if reviewed.begun else part.voters,
            }
            for part in reviewed.parts
        ],
        "warnings": reviewed.all_warnings,
    }
    console.print_result(document, message, as_json=settings.json)


def _show(settings: Settings, reviewed: SetReview) -> None:
    """Print the summary and the warnings. Raises LocalError if it cannot be announced."""
    console.print_preview(*_summary_lines(reviewed), as_json=settings.json)
    print_warnings(reviewed.all_warnings)
    reviewed.require_no_problem()


def _summary_lines(reviewed: SetReview) -> Iterator[str]:
    written = reviewed.written
    yield from elections.heading_lines(written.definition)
    yield f"  voters   {reviewed.voters:,}, each with one code for all their ballots"
    if written.sealed is None:
        yield f"  note     {elections.NOT_SEALED}"
    else:
        yield from elections.sealed_terms_lines(written.sealed)
    for number, part in enumerate(reviewed.parts):
        definition = part.written.definition
        yield ""
        yield part.written.name
        yield f"  for      {', '.join(definition.groups)}"
        yield f"  voters   {part.voters:,}"
        if number:  # all have the same
            definition = replace(definition, description="")
        yield from elections.ballot_lines(definition)


def announce_file(
    settings: Settings,
    setup: SetupFolder,
    words_from: Path | None,
    copies: Copies,
    *,
    yes: bool,
) -> None:
    """Announce the set in a file, or finish what an earlier run began."""
    with settings.client() as client:
        reviewed = set_drafts.review(client, setup)
        name = reviewed.written.name
        is_sealed = reviewed.written.sealed is not None
        if copies and not is_sealed:
            raise typer.BadParameter('--backup and --sheet need key_holder = "officer"')
        if reviewed.begun is None:
            _show(settings, reviewed)
            require_code_list(client, setup.codes(), reviewed.written.definition.codes)
            confirm(f"Announce {name}? It can't be changed afterwards.", yes=yes)
            with setup.locked():
                setups.forget_former_set(client, setup)
        passphrase = ""
        if is_sealed and not reviewed.is_done:
            passphrase = key_holder.get_passphrase(words_from, setups.key_of(setup))
        with (
            interrupt_hint(settings.election_command("show", name)),
            electorate_progress(shown=not settings.json) as report,
        ):
            result = set_announcing.announce(
                client, setup, passphrase, seen=reviewed.seen, makes_key=True, progress=report
            )
        require_done(result)
        vote = require_vote(client, name)
        key_id = wanted_key(client, vote).election_id if is_sealed else b""

    folder = setup.file.parent
    copy_facts = dict[str, str]()
    if is_sealed:
        remember_folder(folder, key_id)
    if copies:
        words = passphrase or key_holder.read_passphrase(words_from)
        key = ElectionKey.at(folder, key_id)
        copy_facts = key_holder.save_copies(folder, key, name, copies, words)
    _print_announced(settings, vote, reviewed.all_warnings, copy_facts, is_new=not reviewed.is_done)


def announce_named(
    settings: Settings, name: str, words_from: Path | None, codes: Path | None, *, yes: bool
) -> None:
    """Announce a set by its name. Raises Rejected if neither the cluster nor the folder has it."""
    with settings.client() as client:
        try:
            vote = look_up(client, name, drafts_in=Path())
        except NotFound:
            raise rejected("DRAFT_NOT_FOUND", name) from None
        if vote.is_set:
            _finish(settings, client, vote, words_from, codes)
            return
    if vote.file is None or not set_drafts.is_set_file(vote.file):
        raise rejected("DRAFT_NOT_FOUND", name)
    announce_file(settings, setup_of(vote.file, codes), words_from, {}, yes=yes)


def _finish(
    settings: Settings,
    client: Client,
    vote: Vote,
    words_from: Path | None,
    codes: Path | None,
) -> None:
    name = vote.name
    is_new = bool(vote.unannounced)
    if is_new:
        passphrase = ""
        if vote.is_sealed:
            key = find_key(client, Path(), vote)
            passphrase = key_holder.get_passphrase(words_from, key if key.exists else None)
        with interrupt_hint(settings.election_command("show", name)):
            require_done(set_announcing.finish(client, Path(), load_codes(codes), name, passphrase))
    _print_announced(settings, require_vote(client, name), (), {}, is_new=is_new)


def _print_announced(
    settings: Settings,
    vote: Vote,
    warnings: Sequence[str],
    copy_facts: dict[str, str],
    *,
    is_new: bool,
) -> None:
    name = vote.name
    document: dict[str, object] = {
        "election": name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "end_time": format_iso(vote.ends),
        "parts": [part.name for part in vote.parts],
        "warnings": warnings,
    }
    verb = "announced" if is_new else "already announced"
    lines = [f"{verb}: {name}, {elections.voting_period(vote.leading, with_voters=False)}"]
    lines += [f"  {'part':13}{part.name}" for part in vote.parts]
    if vote.election_set is not None and vote.is_sealed:
        fingerprint = format_fingerprint(vote.identity)
        key_path = str(ElectionKey.find(Path(), vote.election_set.terms.set_id).path)
        document |= {"e": fingerprint, "key": key_path, **copy_facts}
        lines += key_holder.key_lines(fingerprint, key_path, copy_facts)
    invite = command_line("quorate", "mail", "invite", *with_names(settings.flags(), name))
    lines.append(f"To invite the members: {invite}")
    if vote.is_sealed:
        open_command = command_line("quorate", *settings.election_command("open", name))
        lines.append(f"After the end: {open_command}")
    console.print_result(document, *lines, as_json=settings.json)
