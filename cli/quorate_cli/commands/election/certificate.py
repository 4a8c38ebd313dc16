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
from quorate_client import Client
from quorate_client.files.output import CERTIFICATE, write_output
from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH, Certificate
from quorate_counting.publishing.export import write_certificate_page
from quorate_office.i18n import Edge, translations
from quorate_office.organisation.operator_site import operator_site
from quorate_office.publishing import fetch_publication, with_tellers, word_certificate
from quorate_office.results.code_count import count_in_folder
from quorate_office.results.named_votes import find_roll_call
from quorate_office.results.parts import join_certificates, list_parts
from quorate_office.results.rounds import with_rounds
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
    if zone is not None:
        stored = replace(stored, time_zone=zone)
    format_end = partial(stored.format_time, language=language_tag, edge=Edge.UNTIL)

    def certify(client: Client, election: str) -> Certificate:
        results = client.get_results(election)
        require_available(results)
        publication = fetch_publication(
            client, election, results, language=language_tag, format_end=format_end
        )
        publication = with_tellers(client, Path(), publication)
        site = operator_site(Path()) or stored.site
        result_page = f"{site.rstrip('/')}/result" if site else ""
        publication = with_rounds(client, publication, result_page)
        profile = settings.profile()
        is_officer = profile.lab or bool(profile.officers)
        return word_certificate(
            publication,
            organisation=organisation,
            language=language_tag,
            zone=stored.zone,
            conventions=stored.conventions,
            code_count=count_in_folder(client, Path(), election),
            roll_call=find_roll_call(client, publication, whole=True) if is_officer else None,
        )

    with settings.client() as client:
        vote = look_up_or_none(client, name)
        if vote is None:
            raise rejected("ELECTION_NOT_FOUND")
        require_announced(vote)
        if vote.is_annulled:
            raise rejected("ELECTION_ANNULLED", vote.annulled_because)
        parts = [
            certify(client, part) if isinstance(part, str) else part
            for part in list_parts(client, vote)
        ]
    gettext = translations(language_tag, stored.conventions).gettext
    words = join_certificates(vote, parts, gettext)
    page = write_certificate_page(words, language_tag)
    if to is None:
        console.print_bytes(page)
    else:
        write_output(to, page, CERTIFICATE)
        console.print_note(f"written: {to}")
