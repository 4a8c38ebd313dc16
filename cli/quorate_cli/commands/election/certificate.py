"""`quorate election certificate`: the result as a document to print and sign."""

from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import NameArgument, Settings, file_option, with_settings
from quorate_cli.options.locale import Language, check_zone, document_language, readable_settings
from quorate_cli.output import console
from quorate_cli.output.outcomes import rejected, require_available
from quorate_client.files.output import CERTIFICATE, write_output
from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH
from quorate_counting.publishing.export import write_certificate_page
from quorate_counting.publishing.parts import AwaitedPart
from quorate_counting.publishing.publication import Publication
from quorate_office.i18n import Edge
from quorate_office.organisation.operator_site import operator_site
from quorate_office.publishing import with_tellers, word_certificate
from quorate_office.results.decisions import describe_decision
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.results.named_votes import find_roll_call
from quorate_office.results.parts import read_parts
from quorate_office.votes.lookup import look_up_or_none
from quorate_office.votes.steps import require_announced


def _check_organisation(value: str) -> str:
    if len(value) > MAX_ORGANISATION_LENGTH:
        raise typer.BadParameter(f"must be at most {MAX_ORGANISATION_LENGTH} characters")
    return value


@with_settings
def certificate(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: NameArgument,
    *,
    to: Annotated[Path | None, file_option("--output", "Write the page to this file.")] = None,
    organisation: Annotated[
        str,
        typer.Option(
            "--organisation",
            metavar="TEXT",
            callback=_check_organisation,
            help="The body that voted. Default: a line to fill in by hand.",
            show_default=False,
        ),
    ] = "",
    language: Annotated[
        Language | None,
        typer.Option(
            "--language",
            help="Language of the certificate. Default: the organisation's; English if German.",
        ),
    ] = None,
    zone: Annotated[
        str | None,
        typer.Option(
            "--zone",
            metavar="NAME",
            callback=check_zone,
            help="Time zone for the dates, such as Europe/Berlin. Default: the organisation's.",
        ),
    ] = None,
) -> None:
    """Write the certificate of a result, to print and sign.

    It has the dates, the electorate, the turnout, each question's rules and result, the hashes and
    lines for signatures. In the folder where paper ballots were counted, it names the tellers.
    An officer's certificate of a roll call says who voted how.
    In a hosted desk's folder, it says how many codes that desk showed or redirected.
    Open the file in a browser to print it or to save it as a PDF.

    Example: quorate election certificate agm --organisation "Hill Rowing Club" --output agm.html
    """
    if settings.json:
        raise typer.BadParameter("a certificate is HTML; for JSON, use `quorate election result`")
    language_tag = language.value if language else document_language(Path())
    stored = readable_settings(Path())
    registers_zone = stored.time_zone  # --zone must not give a decision another number
    if zone is not None:
        stored = replace(stored, time_zone=zone)
    format_end = partial(stored.format_time, language=language_tag, edge=Edge.UNTIL)

    site = operator_site(Path()) or stored.site
    result_page = f"{site.rstrip('/')}/result" if site else ""
    profile = settings.profile()
    is_officer = profile.lab or bool(profile.officers)

    with settings.client() as client:
        vote = look_up_or_none(client, name)
        if vote is None:
            raise rejected("ELECTION_NOT_FOUND")
        require_announced(vote)
        if vote.is_annulled:
            raise rejected("ELECTION_ANNULLED", vote.annulled_because)
        results = read_parts(
            client, vote, language_tag, format_end, result_page, region=stored.region
        )
        for result in results:
            if isinstance(result, AwaitedPart):
                require_available(client.get_results(result.name))
                raise rejected("COUNTING")  # its result came just now
        first = results[0]
        roll_call = None
        decision = None
        if is_officer and isinstance(first, Publication):
            finder = LoginIdFinder.in_folder(client, Path())
            roll_call = find_roll_call(client, first, whole=True, finder=finder)
            if first.definition.is_decision:
                decision = describe_decision(client, name, registers_zone)
        words = word_certificate(
            vote,
            [with_tellers(client, Path(), result) for result in results],
            organisation=organisation,
            language=language_tag,
            zone=stored.zone,
            conventions=stored.conventions,
            facts=read_desk_facts(client, Path(), vote),
            roll_call=roll_call,
            decision=decision,
        )
    page = write_certificate_page(words, language_tag)
    if to is None:
        console.print_bytes(page)
    else:
        write_output(to, page, CERTIFICATE)
        console.print_note(f"written: {to}")
