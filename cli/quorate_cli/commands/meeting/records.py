"""The commands for after a meeting: `minutes` and `audit`."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Annotated
from zoneinfo import ZoneInfo

import typer

from quorate_cli.options.common import Settings, file_option, with_settings
from quorate_cli.options.locale import Language, check_zone
from quorate_cli.options.meeting import (
    CodesOption,
    MeetingArgument,
    code_list,
    officer_folder,
    vote_name,
)
from quorate_cli.output import console
from quorate_cli.output.documents import document_json
from quorate_cli.output.meetings import agenda_json, attendees_json, meeting_json, vote_json
from quorate_client import Client, QuorateError
from quorate_client.files.output import AUDITORS_SHEET, MINUTES, write_output
from quorate_counting.answers import Answer
from quorate_counting.publishing.export import write_json
from quorate_office.meetings import minutes_notes as notes
from quorate_office.meetings.amendments import Amendment
from quorate_office.meetings.attendance import Attendee
from quorate_office.meetings.audit import audit_meeting
from quorate_office.meetings.members import is_guest
from quorate_office.meetings.minutes import Minutes, NamedBallot, VoteRecord, read_minutes
from quorate_office.meetings.minutes_page import Document, write_minutes
from quorate_office.meetings.votes import is_unopened
from quorate_office.organisation.settings import Organisation


def _text_option(flag: str, metavar: str, text: str) -> object:
    return typer.Option(flag, metavar=metavar, help=text, show_default=False)


@with_settings
def minutes(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    *,
    to: Annotated[Path | None, file_option("--output", "Write the minutes to this file.")] = None,
    for_members: Annotated[
        bool, typer.Option("--for-members", help="Leave out the lists of attendance and proxies.")
    ] = False,
    for_auditors: Annotated[
        bool, typer.Option("--for-auditors", help="Write the sheet with the rules and hashes.")
    ] = False,
    language: Annotated[
        Language | None, typer.Option("--language", help="Language of the minutes.")
    ] = None,
    zone: Annotated[
        str | None,
        typer.Option(
            "--zone", metavar="NAME", callback=check_zone, help="Time zone, such as Europe/Berlin."
        ),
    ] = None,
    chair: Annotated[str | None, _text_option("--chair", "NAME", "Who chaired.")] = None,
    secretary: Annotated[
        str | None, _text_option("--secretary", "NAME", "Who took the minutes.")
    ] = None,
    tellers: Annotated[
        list[str] | None, _text_option("--teller", "NAME", "Who counted. Repeat it for each.")
    ] = None,
    note: Annotated[
        str | None, _text_option("--note", "TEXT", "The chair's notes on the whole meeting.")
    ] = None,
    vote_notes: Annotated[
        list[str] | None,
        _text_option("--vote-note", "VOTE=TEXT", "A note on one vote, by its name or number."),
    ] = None,
    codes: CodesOption = None,
) -> None:
    """Write the minutes, to print and sign.

    For the registrar. They have the attendance, the proxies, and each vote's wording, numbers and
    outcome. Open the file in a browser to print it. The organisation's name, and the default
    language and time zone, come from `quorate organisation set`.

    Names and notes are kept in your folder for the next time, and for the desk. An empty text
    removes one.

    Example: quorate meeting minutes agm --chair "Ada Abel" --output minutes.html
    """
    document = _choose_document(settings, for_members=for_members, for_auditors=for_auditors)
    folder = officer_folder(codes)
    organisation = Organisation.load(folder)
    tag = language.value if language else organisation.language
    texts = {
        notes.CHAIR: chair,
        notes.SECRETARY: secretary,
        notes.TELLERS: ", ".join(teller for teller in tellers if teller) if tellers else None,
        notes.GENERAL: note,
    }
    changed = {field: text for field, text in texts.items() if text is not None}
    with settings.client() as client:
        if changed or vote_notes:
            meeting = client.get_meeting(name)
            changed |= _parse_vote_notes(client, name, vote_notes or ())
            notes.save_notes(client, folder, meeting, changed)
        region = "" if settings.json else organisation.region
        content = read_minutes(client, folder, code_list(codes), name, language=tag, region=region)

    if settings.json:
        page = f"{json.dumps(_minutes_json(content), indent=2)}\n".encode()
    else:
        time_zone = ZoneInfo(zone) if zone else organisation.zone
        page = write_minutes(
            content,
            document=document,
            organisation=organisation.name,
            language=tag,
            zone=time_zone,
            conventions=organisation.conventions,
        )
    if to is None:
        console.print_bytes(page)
        return
    write_output(to, page, AUDITORS_SHEET if for_auditors else MINUTES)
    console.print_note(f"written: {to}")
    if not (settings.json or for_auditors) and notes.CHAIR not in content.notes:
        console.print_note(_names_hint(content))


def _choose_document(settings: Settings, *, for_members: bool, for_auditors: bool) -> Document:
    if [for_members, for_auditors, settings.json].count(True) > 1:
        raise typer.BadParameter("give only one of --for-members, --for-auditors and --json")
    if for_members:
        return Document.FOR_MEMBERS
    return Document.FOR_AUDITORS if for_auditors else Document.MINUTES


def _names_hint(content: Minutes) -> str:
    hint = "They name no chair: add --chair, --secretary and --teller, or write them by hand."
    logged = ", ".join(dict.fromkeys(row.officer for row in content.officers))
    return f"{hint} The audit log names {logged}." if logged else hint


def _parse_vote_notes(client: Client, name: str, typed: Sequence[str]) -> dict[str, str]:
    """Return the texts of `--vote-note` by their field in the notes."""
    parts = [option.partition("=") for option in typed]
    if not all(vote.strip() and equals_sign for vote, equals_sign, _ in parts):
        raise typer.BadParameter('write the vote and its note, such as --vote-note "2=Amended."')
    return {
        notes.vote_field(vote_name(client, name, vote.strip())): text for vote, _, text in parts
    }


def _minutes_json(content: Minutes) -> dict[str, object]:
    members = list[Attendee]()
    guests = list[Attendee]()
    for attendee in content.attendance:
        if attendee.took_part:
            group = guests if is_guest(attendee.member) else members
            group.append(attendee)

    document = meeting_json(content.meeting)
    document["votes"] = [_record_json(content, record) for record in content.votes]
    document["agenda"] = [
        item | {"note": content.notes.get(notes.vote_field(name))}
        for name, item in agenda_json(content.meeting).items()
    ]
    document["members"] = attendees_json(members)
    document["guests"] = attendees_json(guests)
    document["officers"] = [{"officer": row.officer, "by": row.by} for row in content.officers]
    for field in (notes.CHAIR, notes.SECRETARY, notes.TELLERS, notes.GENERAL):
        document[field] = content.notes.get(field)
    document["documents"] = [document_json(attached) for attached in content.meeting.documents]
    document["corrections"] = content.corrections._asdict()
    return document


def _record_json(content: Minutes, record: VoteRecord) -> dict[str, object]:
    lost_proxies = [{"member": member, "holder": holder} for member, holder in record.lost_proxies]
    amendments = record.history.amendments if record.history else ()
    return {
        **vote_json(record.vote),
        "excluded_names": list(record.excluded),
        "instructed": record.instructed or 0,
        "lost_proxies": lost_proxies,
        "earlier_wordings": list(record.earlier),
        "withdrawn": list(record.withdrawn),
        "amendments": [_amendment_json(amendment) for amendment in amendments],
        "corrected_wordings": list(record.corrected),
        "annulled_hands": record.annulled_hands.as_json() if record.annulled_hands else None,
        "annulled_because": record.annulment.reason if record.annulment else None,
        "result": json.loads(write_json(record.publication)) if record.publication else None,
        "note": content.notes.get(notes.vote_field(record.vote.name)),
        "tellers": list(record.tellers),
        "roll_call_votes": [_named_ballot_json(record, ballot) for ballot in record.roll_call],
    }


def _amendment_json(amendment: Amendment) -> dict[str, object]:
    return {
        "vote": amendment.last.name,
        "outcome": amendment.outcome,
        "in_wording": amendment.is_in_wording,
    }


def _named_ballot_json(record: VoteRecord, ballot: NamedBallot) -> dict[str, object]:
    fields = ballot._asdict() | {"holder": ballot.holder or None}
    if ballot.answers is not None:
        fields["answers"] = [
            _without_spellings(answer, record.accepted.get(question.id, {}))
            for question, answer in zip(record.vote.draft.questions, ballot.answers, strict=True)
        ]
    return fields


def _without_spellings(answer: Answer | int, name_by_spelling: Mapping[str, str]) -> object:
    """Return an answer with the accepted name of each write-in, or None if it has none."""
    if isinstance(answer, int):  # a spoilt paper
        return answer
    entries = list[object]()
    for entry in answer:
        match entry:
            case str(spelling):
                entries.append({"write_in": name_by_spelling.get(spelling)})
            case [str(spelling), votes]:
                entries.append({"write_in": name_by_spelling.get(spelling), "votes": votes})
            case _:
                entries.append(entry)
    return entries


@with_settings
def audit(settings: Settings, name: MeetingArgument) -> None:
    """Check every vote of a meeting against the signed audit log.

    It checks who was entitled to each vote, and that nobody took part both in person and by proxy.
    It compares shows of hands and marks for paper with what officers signed, and counts each roll
    call again. Exits with 1 if it finds anything. `quorate audit` checks a secret vote's record.

    Example: quorate meeting audit agm
    """
    with settings.client() as client:
        opened = [vote for vote in client.get_meeting(name).votes if not is_unopened(vote)]
        findings = audit_meeting(client, name)
    deleted = [vote.name for vote in opened if vote.deleted]
    checked = len(opened) - len(deleted)
    if settings.json:
        document = {"meeting": name, "passed": not findings, "votes": checked}
        console.print_json({**document, "findings": findings, "deleted": deleted})
    else:
        skipped = [f"{vote}: deleted, so not checked" for vote in deleted]
        verdict = "FAIL" if findings else f"PASS: votes checked in {name}: {checked}"
        console.print_line(*skipped, *findings, verdict)
    if findings:
        raise typer.Exit(QuorateError.exit_code)
