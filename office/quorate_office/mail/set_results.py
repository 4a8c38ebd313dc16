"""The one result mail of a set: every part's outcome, with the reader's own ballots first."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from quorate_client import Client, SealedElection
from quorate_counting.publishing.other_rounds import describe_rounds
from quorate_counting.publishing.publication import Publication
from quorate_office.i18n import Edge, format_time, translations
from quorate_office.letters.agenda import one_line
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.meeting_changes import Passage
from quorate_office.letters.outcomes import describe_election
from quorate_office.letters.wording import Wording
from quorate_office.mail.participation import Participation, marked_for_paper
from quorate_office.publishing import describe_sealed
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.links import checking_link
from quorate_office.votes.vote import Vote
from quorate_proto.signing.codes import derive_part_code


@dataclass(frozen=True, slots=True)
class PartResult:
    """One part of a set. It has no `publication` if it is annulled.

    Attributes:
        codes: the code that each of its voters has for it, by login id. Empty for own keys.
        participation: who has voted in it.
    """

    election: Vote
    publication: Publication | None = None
    sealed: SealedElection | None = None
    codes: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    participation: Participation = field(default_factory=Participation)


def removed_parts(client: Client, vote: Vote) -> list[PartResult]:
    """Return what the nodes know of the parts that were annulled before their first ballot."""
    removals = filter(None, map(client.get_removal, vote.removed_parts))
    return [PartResult(Vote.of_removal(removal)) for removal in removals]


def with_part_voters(
    client: Client,
    results: Sequence[PartResult],
    electorate: Electorate,
    only: Collection[str] | None,
) -> list[PartResult]:
    """Add each part's voters to the results, or `only` these. `electorate` is the set's."""
    by_name = {part.name: part for part in electorate.parts}
    completed = list[PartResult]()
    for result in results:
        part = by_name.get(result.election.name)
        if part is None:  # it is annulled
            completed.append(result)
            continue
        participation = Participation(
            voted=part.voted(), on_paper=marked_for_paper(client, result.election.parts)
        )
        codes = {letter.name: letter.code for letter in part.letters(only)}
        completed.append(replace(result, codes=codes, participation=participation))
    return completed


class SetResultWriter:
    """Writes what differs between the readers of a set's result, in one language."""

    def __init__(self, results: Sequence[PartResult], mailing: Mailing, language: str) -> None:
        self._results = results
        self._mailing = mailing
        self._language = language
        self._wording = Wording(language, mailing.conventions)
        self._passages = [self._passage(result) for result in results]

    def _passage(self, result: PartResult) -> Passage:
        mailing = self._mailing
        heading = one_line(result.election.title)
        publication = result.publication
        if publication is None:
            annulled = translations(self._language).gettext("Annulled")
            reason = self._wording.annulled_because(result.election.annulled_because)
            return Passage(heading, [f"{annulled}. {reason}"])

        if result.sealed is not None:
            about_sealed = describe_sealed(result.sealed, self._language, self._format_end)
            publication = replace(publication, about_sealed=tuple(about_sealed))
        lines = describe_election(
            publication, self._language, mailing.zone, conventions=mailing.conventions
        )
        linked = replace(publication, result_page=f"{mailing.sites[0]}result")
        rounds = describe_rounds(linked, translations(self._language).gettext, one_line)
        lines += [note.text for note in rounds]
        if not rounds:
            return Passage(heading, lines)
        return Passage(heading, lines, rounds[-1].link, rounds[-1].label)

    def _format_end(self, end: datetime) -> str:
        local = end.astimezone(self._mailing.zone)
        region = self._mailing.conventions.region
        return format_time(local, self._language, region=region, edge=Edge.UNTIL)

    def passages(self, login: str) -> list[Passage]:
        """Return all parts' outcomes. A reader's own say whether a ballot stands in their name."""
        own = list[Passage]()
        others = list[Passage]()
        for result, passage in zip(self._results, self._passages, strict=True):
            participation = result.participation
            if login not in result.codes:
                others.append(passage)
            elif participation.voted is None and login not in participation.on_paper:
                own.append(passage)  # the mail says once how to look
            else:
                about_ballot = participation.about_election(login, self._wording)
                own.append(passage._replace(lines=[*passage.lines, about_ballot]))
        return own + others

    def link(self, login: str) -> str:
        """Return the link to the result, which also checks each of a reader's secret ballots."""
        link = self._mailing.page_url("result")
        for result in self._results:
            election = result.election
            code = result.codes.get(login)
            if election.is_sealed and code:
                part_code = derive_part_code(code, election.leading.electorate)
                link = checking_link(link, part_code, election.identity)
        return link
