"""A meeting's minutes and its audit."""

import json
from pathlib import Path
from typing import Annotated
from zoneinfo import ZoneInfo

import typer

from quorate_cli.options.common import Settings, file_option, with_settings
from quorate_cli.options.locale import Language, check_zone
from quorate_cli.options.meeting import CodesOption, MeetingArgument, code_list, officer_folder
from quorate_cli.output import console
from quorate_cli.output.meetings import attendees_json, meeting_json, vote_json
from quorate_client import QuorateError
from quorate_client.files.io import write_file
from quorate_counting.publishing.export import write_json
from quorate_office.meetings.audit import audit_meeting
from quorate_office.meetings.minutes import Minutes, read_minutes
from quorate_office.meetings.minutes_page import write_minutes
from quorate_office.meetings.votes import is_unopened
from quorate_office.organisation import Organisation


@with_settings
def minutes(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: MeetingArgument,
    *,
    to: Annotated[Path | None, file_option("--output", "Write the minutes to this file.")] = None,
    language: Annotated[
        Language | None, typer.Option("--language", help="Language of the minutes.")
    ] = None,
    zone: Annotated[
        str | None,
        typer.Option(
            "--zone", metavar="NAME", callback=check_zone, help="Time zone, such as Europe/Berlin."
        ),
    ] = None,
    codes: CodesOption = None,
) -> None:
    """Write the minutes, to print and sign.

    For the registrar. They have the attendance, the proxies, and each vote's wording, rule,
    numbers, outcome and hashes. Open the file in a browser to print it. The organisation's name,
    and the default language and time zone, come from `quorate organisation set`.

    Example: quorate meeting minutes agm --output minutes.html
    """
    organisation = Organisation.load(officer_folder(codes))
    tag = language.value if language else organisation.language
    with settings.client() as client:
        found = read_minutes(client, officer_folder(codes), code_list(codes), name, language=tag)
    if settings.json:
        page = f"{json.dumps(_minutes_json(found), indent=2)}\n".encode()
    else:
        local = ZoneInfo(zone) if zone else organisation.zone
        page = write_minutes(found, organisation=organisation.name, language=tag, zone=local)
    if to is None:
        console.print_bytes(page)
    else:
        write_file(to, page, mode=None)
        console.print_note(f"written: {to}")


def _minutes_json(found: Minutes) -> dict[str, object]:
    votes = [
        {
            **vote_json(each.vote),
            "excluded_names": list(each.excluded),
            "annulled_because": each.annulled_because or None,
            "result": json.loads(write_json(each.publication)) if each.publication else None,
        }
        for each in found.votes
    ]
    listed = [each for each in found.attendance if each.stays or each.proxies]
    officers = [{"officer": each.officer, "by": each.by} for each in found.officers]
    more = {"votes": votes, "members": attendees_json(listed), "officers": officers}
    return meeting_json(found.meeting) | more | {"corrections": found.corrections._asdict()}


@with_settings
def audit(settings: Settings, name: MeetingArgument) -> None:
    """Check every vote of a meeting against the signed audit log.

    It checks who was entitled to each vote, and that nobody took part both in person and by proxy.
    Exits with 1 if it finds anything. `quorate audit` checks the record of a secret vote.

    Example: quorate meeting audit agm
    """
    with settings.client() as client:
        opened = [vote for vote in client.get_meeting(name).votes if not is_unopened(vote)]
        findings = audit_meeting(client, name)
    deleted = [vote.name for vote in opened if vote.deleted]
    opened = [vote for vote in opened if not vote.deleted]
    if settings.json:
        document = {"meeting": name, "passed": not findings, "votes": len(opened)}
        console.print_json({**document, "findings": findings, "deleted": deleted})
    else:
        verdict = "FAIL" if findings else f"PASS: votes checked in {name}: {len(opened)}"
        console.print_line(
            *(f"{vote}: deleted, so not checked" for vote in deleted), *findings, verdict
        )
    if findings:
        raise typer.Exit(QuorateError.exit_code)
