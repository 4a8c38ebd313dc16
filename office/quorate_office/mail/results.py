"""What the result mail of an election or a set says. A reader's own ballots come first."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cache

from quorate_client import Client, SealedElection
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_counting.publishing.parts import merge_sentences
from quorate_counting.publishing.publication import Publication
from quorate_office.i18n import Edge, format_time
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.meeting_changes import Passage
from quorate_office.letters.outcomes import lay_out, mail_phrasing
from quorate_office.letters.wording import Wording
from quorate_office.mail.participation import Participation, marked_for_paper
from quorate_office.publishing import describe_sealed
from quorate_office.results.named_votes import describe_roll_call
from quorate_office.results.reports import report_on
from quorate_office.results.roll_call import RollCall
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.links import checking_link
from quorate_office.votes.vote import Vote
from quorate_proto.signing.codes import derive_part_code
from quorate_proto.v1.election_pb2 import Election


@dataclass(frozen=True, slots=True)
class MailedPart:
    """One part of a vote. An annulled one has no `election`.

    Attributes:
        codes: in a set, the code that each of its voters has for it, by login id. Empty for own
            keys.
        participation: in a set, who has voted in it.
    """

    result: Publication | AnnulledPart
    election: Election | None = None
    sealed: SealedElection | None = None
    codes: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    participation: Participation = field(default_factory=Participation)


@dataclass(frozen=True, slots=True)
class MailedResult:
    """The result of an election or a set. Only a set needs its `vote`."""

    parts: Sequence[MailedPart]
    vote: Vote | None = None
    facts: DeskFacts = NO_FACTS
    roll_call: RollCall | None = None

    @property
    def publications(self) -> list[Publication]:
        """The results of the parts that stand."""
        return [part.result for part in self.parts if isinstance(part.result, Publication)]

    @property
    def is_set(self) -> bool:
        """Whether it is that of a whole set."""
        return self.vote is not None and self.vote.is_set


def with_part_voters(
    client: Client, result: MailedResult, electorate: Electorate, only: Collection[str] | None
) -> MailedResult:
    """Add each part's voters to a set's result, or `only` these. `electorate` is the set's."""
    by_name = {part.name: part for part in electorate.parts}
    completed = list[MailedPart]()
    for part in result.parts:
        voters = by_name.get(part.election.name) if part.election else None
        if part.election is None or voters is None:
            completed.append(part)
            continue
        participation = Participation(
            voted=voters.voted(), on_paper=marked_for_paper(client, [part.election])
        )
        codes = {letter.name: letter.code for letter in voters.letters(only)}
        completed.append(replace(part, codes=codes, participation=participation))
    return replace(result, parts=completed)


class ResultWriter:
    """Writes a result in one language. What many readers share is made only once."""

    def __init__(self, result: MailedResult, mailing: Mailing, language: str) -> None:
        self._result = result
        self._mailing = mailing
        self._language = language
        self._wording = Wording(language, mailing.conventions)
        results = [self._localized(part) for part in result.parts]
        phrasing = mail_phrasing(list(results), mailing, language)
        self._gettext = phrasing.gettext
        first = result.publications[0]
        named_votes = describe_roll_call(result.roll_call, first, self._gettext, phrasing.name)
        report = report_on(result.vote, results, phrasing, result.facts)
        self.report = report.with_named_votes(named_votes)
        self._passages_for = cache(self._lay_out)

    def _localized(self, part: MailedPart) -> Publication | AnnulledPart:
        if not isinstance(part.result, Publication):
            return part.result
        linked = replace(part.result, result_page=f"{self._mailing.sites[0]}result")
        if part.sealed is None:
            return linked
        region = self._mailing.conventions.region
        about_sealed = describe_sealed(part.sealed, self._language, self._format_end, region)
        return replace(linked, about_sealed=tuple(about_sealed))

    def _format_end(self, end: datetime) -> str:
        local = end.astimezone(self._mailing.zone)
        region = self._mailing.conventions.region
        return format_time(local, self._language, region=region, edge=Edge.UNTIL)

    def _own_parts(self, login: str) -> tuple[int, ...]:
        return tuple(index for index, part in enumerate(self._result.parts) if login in part.codes)

    def _lay_out(self, own: tuple[int, ...]) -> list[Passage]:
        report = self.report
        outcomes = sorted(report.outcomes, key=lambda outcome: outcome.part not in own)
        figures = sorted(report.figures, key=lambda counted: counted.part not in own)
        return lay_out(replace(report, outcomes=outcomes, figures=figures), self._gettext)

    def passages(self, login: str) -> list[Passage]:
        """Return the result as one reader gets it."""
        return self._passages_for(self._own_parts(login))

    def own_ballots(self, login: str) -> list[str]:
        """Return whether a ballot stands in a reader's name in each of their parts of a set."""
        own = self._own_parts(login)
        known = list[tuple[str, list[str]]]()
        for index in own:
            participation = self._result.parts[index].participation
            # Where officers may not know, the mail says once how to look.
            if participation.voted is not None or login in participation.on_paper:
                sentence = participation.about_election(login, self._wording)
                known.append((self.report.parts[index].label, [sentence]))
        return merge_sentences(known, self._gettext, total=len(own))

    def link(self, login: str, code: str) -> str:
        """Return the link to the result, which also checks each of a reader's secret ballots."""
        link = self._mailing.page_url("result")
        for part in self._result.parts:
            if not isinstance(part.result, Publication) or not part.result.about_sealed:
                continue
            own_code = code
            if self._result.is_set and part.election:
                set_code = part.codes.get(login)
                own_code = derive_part_code(set_code, part.election.electorate) if set_code else ""
            if own_code and part.result.definition_hash:
                link = checking_link(link, own_code, bytes.fromhex(part.result.definition_hash))
        return link
