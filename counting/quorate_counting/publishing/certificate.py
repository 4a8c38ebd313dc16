"""The certificate of a result: one printable document for the minutes, with lines to sign."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_counting.display import isolated
from quorate_counting.publishing.parts import Phrasing
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import Report
from quorate_counting.publishing.sentences import Translate, join_names

MAX_ORGANISATION_LENGTH = 200

Facts = Sequence[tuple[str, str]]
"""Labels with their values. An empty value is a line to fill in by hand."""


class References(NamedTuple):
    """The values by which anybody can check one election, or a whole set."""

    hashes: Facts
    fingerprint: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Certificate:
    """The words of a certificate.

    Attributes:
        issuer: the body that voted, which stands above the outcomes.
        setting: when voting took place, who could vote and who counted the papers.
        signers: the roles of those who sign. A set is signed once.
        blanks: the labels of the lines that each signer fills in.
        small_print: the heading of the `references`, below the signatures.
    """

    heading: str
    issuer: Facts
    report: Report
    setting: Facts
    declaration: str
    signers: Sequence[str]
    blanks: Sequence[str]
    small_print: str
    references: Sequence[References]

    @property
    def title(self) -> str:
        """The title of the vote."""
        return self.report.title


def certificate(
    report: Report,
    organisation: str,
    phrasing: Phrasing,
    *,
    set_name: str = "",
    set_fingerprint: str = "",
) -> Certificate:
    """Return the certificate of a report, of whose parts at least one has a result."""
    gettext = phrasing.gettext
    publications = [part.publication for part in report.parts if part.publication]
    references = [_list_references(publication, gettext) for publication in publications]
    if set_name:
        fingerprint = gettext("Secret ballot {}").format(set_fingerprint) if set_fingerprint else ""
        hashes = [(gettext("Election name"), isolated(set_name))]
        references.insert(0, References(hashes, fingerprint))
    issuer = organisation.strip()
    return Certificate(
        heading=gettext("Certificate of result"),
        issuer=[(gettext("Organisation"), isolated(issuer) if issuer else "")],
        report=report,
        setting=list(_list_setting(publications, phrasing)),
        declaration=gettext("We certify that this is the result of the vote."),
        signers=(gettext("Election officer"), gettext("Chair or witness")),
        blanks=(gettext("Name"), gettext("Place and date"), gettext("Signature")),
        small_print=gettext("For auditors"),
        references=references,
    )


def _list_references(publication: Publication, gettext: Translate) -> References:
    result_label = gettext("Result hash")
    if publication.recounts:
        result_label = gettext("Result hash, before the review of write-ins")
    hashes = (
        (gettext("Election name"), isolated(publication.name)),
        (gettext("Election hash"), publication.definition_hash),
        (result_label, publication.digest),
    )
    fingerprint = publication.about_sealed[0] if publication.about_sealed else ""
    return References([(label, value) for label, value in hashes if value], fingerprint)


def _list_setting(
    publications: Sequence[Publication], phrasing: Phrasing
) -> Iterator[tuple[str, str]]:
    """Yield `Certificate.setting`. A set runs from its first opening to its last close."""
    gettext = phrasing.gettext
    opened_us = min(part.opened_us or part.definition.opens_us for part in publications)
    closed_us = max(part.closed_us or part.definition.ends_us for part in publications)
    yield gettext("Voting opened"), phrasing.format_time(opened_us) if opened_us else ""
    yield gettext("Voting closed"), phrasing.format_time(closed_us) if closed_us else ""

    # The number of those entitled is in the turnout, among the figures.
    groups = dict.fromkeys(group for part in publications for group in part.definition.groups)
    if groups:
        yield gettext("Entitled to vote"), join_names(list(map(isolated, groups)), gettext)
    tellers = dict.fromkeys(teller for part in publications for teller in part.tellers)
    if tellers:
        yield gettext("Tellers"), join_names(list(map(isolated, tellers)), gettext)
