"""The passages of a result's mail, without a cluster or a mail server."""

from datetime import UTC, tzinfo

from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_counting.publishing.publication import Publication
from quorate_office.letters.mailing import LetterElection, Mailing
from quorate_office.mail.results import MailedPart, MailedResult, ResultWriter


def result_mail(
    publication: Publication, language: str = "en", zone: tzinfo = UTC, facts: DeskFacts = NO_FACTS
) -> list[str]:
    """Return the text of each passage."""
    election = LetterElection.of_plain(publication.name, publication.definition, 2**50)
    mailing = Mailing("Club", "", ("https://vote.example.org/",), zone, election)
    writer = ResultWriter(MailedResult([MailedPart(publication)], facts=facts), mailing, language)
    return [passage.text for passage in writer.passages("ada")]
