"""The certificate of a result: one printable document for the minutes, with lines to sign."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_counting.display import isolated
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.corrections import describe_corrections, describe_remarks
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate, join_names, untranslated
from quorate_counting.publishing.turnout import describe_turnout

MAX_ORGANISATION_LENGTH = 200


class NamedVotes(NamedTuple):
    """Who voted how in one question of a roll call.

    Attributes:
        lines: each answer, with those who gave it.
        note: why there are no lines.
    """

    heading: str
    lines: Sequence[tuple[str, str]]
    note: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Certificate:
    """The words of a certificate.

    Attributes:
        facts: labels with their values. An empty value is a line to fill in by hand.
        named_votes: one for each section, on an officer's certificate of a roll call.
        corrections: sentences on what officers have changed since the announcement.
        remarks: sentences on what they have added after the result.
        small_print: the heading of the small print below the signatures.
        hashes: labels with the values by which anybody can check the result. They are small print.
        about_sealed: see `Publication`. Its first two sentences are small print too.
        signers: the roles of those who sign.
        blanks: the labels of the lines that each signer fills in.
        parts: those of a set of elections, which has no `sections` of its own. It is signed once.
    """

    heading: str
    title: str
    facts: Sequence[tuple[str, str]]
    sections: Sequence[Section]
    named_votes: Sequence[NamedVotes] = ()
    corrections: Sequence[str] = ()
    remarks: Sequence[str] = ()
    small_print: str = ""
    hashes: Sequence[tuple[str, str]]
    about_sealed: Sequence[str]
    declaration: str
    signers: Sequence[str]
    blanks: Sequence[str]
    parts: Sequence["Certificate"] = ()


def certificate(
    publication: Publication,
    organisation: str,
    format_time: Callable[[int], str],
    gettext: Translate = untranslated,
    about_codes: Sequence[str] = (),
) -> Certificate:
    """Return a result's certificate. `format_time` takes microseconds since 1970 UTC.

    `about_codes` has the sentences of `code_count.describe_code_count`.
    """
    facts = list(_list_facts(publication, organisation.strip(), format_time, gettext))
    if about_codes and not publication.definition.by_hands:
        facts.append((gettext("Voting codes"), " ".join(about_codes)))
    result_label = gettext("Result hash")
    if publication.recounts:
        result_label = gettext("Result hash, before the review of write-ins")
    hashes = (
        (gettext("Election name"), isolated(publication.name)),
        (gettext("Election hash"), publication.definition_hash),
        (result_label, publication.digest),
    )
    return Certificate(
        heading=gettext("Certificate of result"),
        title=publication.title,
        facts=facts,
        sections=sections(publication, gettext),
        hashes=[(label, value) for label, value in hashes if value],
        corrections=describe_corrections(publication, gettext, format_time),
        remarks=describe_remarks(publication, gettext, format_time),
        small_print=gettext("For auditors"),
        about_sealed=publication.about_sealed,
        declaration=gettext("We certify that this is the result of the vote."),
        signers=(gettext("Election officer"), gettext("Chair or witness")),
        blanks=(gettext("Name"), gettext("Place and date"), gettext("Signature")),
    )


def set_certificate(
    name: str,
    title: str,
    fingerprint: str,
    parts: Sequence[Certificate | AnnulledPart],
    gettext: Translate = untranslated,
) -> Certificate:
    """Return one certificate for a set of elections. At least one of its `parts` has a result.

    A fact that is the same in all parts stands once, at the top. `fingerprint` is empty unless
    they are sealed.
    """
    counted = [part for part in parts if isinstance(part, Certificate)]
    own_labels = {gettext("Entitled to vote"), gettext("Turnout")}  # these are equal only by chance
    common = [
        (label, value)
        for label, value in counted[0].facts
        if label not in own_labels and all((label, value) in part.facts for part in counted)
    ]

    empty = replace(
        counted[0],
        facts=(),
        sections=(),
        named_votes=(),
        corrections=(),
        remarks=(),
        hashes=(),
        about_sealed=(),
    )

    def shortened(part: Certificate | AnnulledPart) -> Certificate:
        if isinstance(part, AnnulledPart):
            return replace(empty, title=part.title, remarks=[part.describe(gettext)])
        return replace(part, facts=[fact for fact in part.facts if fact not in common])

    return replace(
        empty,
        title=title,
        facts=common,
        hashes=[(gettext("Election name"), isolated(name))],
        about_sealed=[gettext("Secret ballot {}").format(fingerprint)] if fingerprint else [],
        parts=[shortened(part) for part in parts],
    )


def _list_facts(
    publication: Publication,
    organisation: str,
    format_time: Callable[[int], str],
    gettext: Translate,
) -> Iterator[tuple[str, str]]:
    """Yield the labels and values of `Certificate.facts`."""
    definition = publication.definition
    electorate = publication.electorate
    opened_us = publication.opened_us or definition.opens_us
    closed_us = publication.closed_us or definition.ends_us
    yield gettext("Organisation"), isolated(organisation) if organisation else ""
    yield gettext("Voting opened"), format_time(opened_us) if opened_us else ""
    yield gettext("Voting closed"), format_time(closed_us) if closed_us else ""

    entitled = join_names([isolated(group) for group in definition.groups], gettext)
    if electorate and electorate.voters:
        entitled = f"{electorate.voters} ({entitled})" if entitled else str(electorate.voters)
    yield gettext("Entitled to vote"), entitled

    yield gettext("Turnout"), " ".join(describe_turnout(publication, gettext))
    if publication.tellers:
        yield gettext("Tellers"), join_names(list(map(isolated, publication.tellers)), gettext)
