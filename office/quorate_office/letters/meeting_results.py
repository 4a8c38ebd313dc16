"""The results of a meeting's agenda as one report, for its mail, its letters and its minutes."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile
from typing import NamedTuple

from quorate_client import Client, Meeting, MeetingVote, SealedElection, VoteState
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.conduct import NO_CHANGES, MemberChanges
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_counting.publishing.headline import Headline
from quorate_counting.publishing.parts import Part, Phrasing
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import NO_PART, Outcome, Report, report
from quorate_counting.publishing.sentences import Translate
from quorate_office.letters.agenda import AgendaItem, one_line
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.meeting_changes import Passage
from quorate_office.letters.outcomes import lay_out, mail_phrasing
from quorate_office.letters.wording import Wording
from quorate_office.publishing import describe_sealed, find_publication
from quorate_office.results.annulments import read_annulment
from quorate_office.results.rounds import with_later_rounds
from quorate_office.sealed.restored import REASON
from quorate_office.votes.advance import as_item
from quorate_office.votes.agenda_numbers import amended_number, vote_numbers


class ItemResult(NamedTuple):
    """An item of a meeting. It has a `publication` only if its result is published.

    `amends` is the number of the motion, if the item is an amendment. An election that was held in
    advance has its own `read_token`, unless it is public.
    """

    number: str
    vote: MeetingVote
    publication: Publication | None = None
    sealed: SealedElection | None = None
    annulment: AnnulledPart | None = None
    amends: str = ""
    read_token: bytes = b""


class MeetingResults(NamedTuple):
    """All that a meeting's report is made of."""

    items: Sequence[ItemResult] = ()
    facts: DeskFacts = NO_FACTS
    member_changes: MemberChanges = NO_CHANGES


def read_items(client: Client, meeting: Meeting) -> list[ItemResult]:
    """Return every item of a meeting's agenda, with what has become of it."""
    numbers = vote_numbers(meeting)
    items = [
        ItemResult(numbers[vote.name], vote, amends=amended_number(meeting, vote.name))
        for vote in meeting.agenda
    ]
    return [_with_result(client, meeting, item) for item in items]


def _with_result(client: Client, meeting: Meeting, item: ItemResult) -> ItemResult:
    vote = item.vote
    if vote.state == VoteState.ANNULLED:
        annulment = read_annulment(vote.draft.title, client.get_results(vote.election))
        return item._replace(annulment=annulment)
    if vote.state != VoteState.PUBLISHED:
        return item
    sealed = client.get_sealed_election(vote.election, e=vote.sealed) if vote.sealed else None
    publication = find_publication(client, vote.election)
    if publication is not None:
        publication = with_later_rounds(client, as_item(publication, meeting))
    read_token = client.get_read_token(vote.election) if vote.has_own_election else b""
    return item._replace(publication=publication, sealed=sealed, read_token=read_token)


def meeting_report(
    results: MeetingResults,
    phrasing: Phrasing,
    language: str,
    *,
    with_wording: bool,
    region: str = "",
) -> Report:
    """Return the report, which has a part for each item.

    An outcome has its item's number and title, and `with_wording` its questions' whole text too.
    """
    gettext = phrasing.gettext
    items = results.items
    parts = [_as_part(item, gettext, language, region) for item in items]
    whole = report("", parts, phrasing, results.facts, results.member_changes)
    declared_items = {declaration.item for declaration in results.facts.declarations}
    outcomes = list[Outcome]()
    for outcome in whole.outcomes:
        if outcome.part == NO_PART:  # declared without a vote
            outcomes.insert(_place_of(outcome, outcomes), outcome)
            continue
        item = items[outcome.part]
        if item.vote.draft.questions or item.number not in declared_items:
            outcomes.append(_with_item(outcome, item, gettext, language, with_wording=with_wording))
    return replace(whole, outcomes=outcomes)


def _place_of(declared: Outcome, outcomes: Sequence[Outcome]) -> int:
    """Return where an outcome belongs among others. Each text begins with its item's number."""

    def whole_number(outcome: Outcome) -> int:
        return int("".join(takewhile(str.isdecimal, outcome.text)) or 0)

    return sum(whole_number(outcome) <= whole_number(declared) for outcome in outcomes)


def _as_part(item: ItemResult, gettext: Translate, language: str, region: str) -> Part:
    publication = item.publication
    if publication and item.sealed:
        about_sealed = tuple(describe_sealed(item.sealed, language, region=region))
        publication = replace(publication, about_sealed=about_sealed)
    label = gettext("Item {}").format(item.number)
    return Part(label, publication=publication, annulment=item.annulment)


def _with_item(
    outcome: Outcome, item: ItemResult, gettext: Translate, language: str, *, with_wording: bool
) -> Outcome:
    colon = gettext(":")
    draft = item.vote.draft
    if outcome.question is not None and len(draft.questions) > 1:
        wording = f"{one_line(draft.title)}{colon} {one_line(outcome.text)}"
    else:
        wording = AgendaItem(draft).wording(is_whole=with_wording, colon=colon)
    if item.amends:
        wording = f"{gettext('Amendment to item {}').format(item.amends)}{colon} {wording}"

    headline = outcome.headline
    if not draft.questions:
        headline = Headline(Wording(language).plain("meeting.without_vote"), "dash")
    elif item.vote.state in {VoteState.PREPARED, VoteState.OPENING}:
        headline = Headline(gettext("Not put to the vote"), "dash")
    elif item.annulment and item.annulment.reason == REASON:
        reason = gettext(
            "The voting system failed, and was restored from a backup that may lack ballots."
        )
        headline = replace(headline, notes=[reason])
    return outcome._replace(district="", text=f"{item.number}. {wording}", headline=headline)


def describe_results(results: MeetingResults, mailing: Mailing, language: str) -> list[Passage]:
    """Return the passages of a meeting's results. A counted vote links to its full result."""
    if not results.items:
        return []
    phrasing = mail_phrasing([item.publication for item in results.items], mailing, language)
    shown = meeting_report(
        results, phrasing, language, with_wording=True, region=mailing.conventions.region
    )
    votes = [item.vote for item in results.items]
    links = {
        figures.part: _result_url(mailing, results.items[figures.part]) for figures in shown.figures
    }
    labelled = [
        figures._replace(label=_label_figures(figures.label, votes[figures.part], phrasing.gettext))
        for figures in shown.figures
    ]
    link_label = Wording(language).plain("mail.results.open")
    return lay_out(replace(shown, figures=labelled), phrasing.gettext, links, link_label)


def _result_url(mailing: Mailing, item: ItemResult) -> str:
    if item.vote.has_own_election and mailing.ballot is not None:
        mailing = mailing.about(replace(mailing.ballot, read_token=item.read_token))
    return mailing.page_url("result", item.vote.election)


def _label_figures(label: str, vote: MeetingVote, gettext: Translate) -> str:
    label = f"{label}{gettext(':')} {one_line(vote.draft.title)}"
    return f"{label}\n{gettext('Secret vote')}." if vote.draft.secret else label
