"""What members are told by mail or letter: the call, its end, and news of their nominations.

A member has at most one piece of news for each office that they are named for, and one for each
refusal. An officer's entry in their name renews it. Another member can cause more mail only by
taking a name back, which the portal limits.
"""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from quorate_client.validation import from_microseconds
from quorate_common import sample_members
from quorate_counting.publishing.desk_facts import Declaration
from quorate_office.i18n import Edge, translations
from quorate_office.letters.wording import Wording
from quorate_office.mail.message import Mail, one_line
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.links import NOMINEE_FIELD, link_of
from quorate_office.nominations.declarations import describe, heading
from quorate_office.nominations.records import (
    DeclaredOutcome,
    Nomination,
    Proposal,
    Step,
    StepKind,
    short_digest,
)
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.directory import Member
from quorate_office.roll.languages import language_of

_NEWS_FOR_US = 14 * 86_400 * 1_000_000
"""After this time, a member who joins or gets a new address is no longer sent an `Ending`."""
_IN_THEIR_NAME = frozenset(
    {StepKind.ACCEPTED, StepKind.DECLINED, StepKind.WITHDRAWN, StepKind.EDITED}
)


class News(NamedTuple):
    """A member's own nomination, or with `proposal` the refusal of a name that they wrote.

    `entry` is the latest answer or statement that an officer has entered for the nominee.
    """

    nomination: Nomination
    proposal: Proposal | None = None
    entry: Step | None = None

    @property
    def reason(self) -> str:
        """Why it was refused, or ""."""
        return (self.proposal or self.nomination).reason

    @property
    def id(self) -> str:
        """A text that changes when the member must be told again."""
        if self.entry is None:
            return short_digest(self.nomination.id, self.reason)
        return short_digest(self.nomination.id, self.reason, self.entry.at_us)


class Ending:
    """What members must hear once nominations are over: an early close, and declarations."""

    def __init__(self, live: LiveCall) -> None:
        self._live = live
        ballot = live.ballot
        moves = [step for step in live.records.steps(live.call) if not step.nomination]
        recent_us = live.now_us - _NEWS_FOR_US
        closes = [step for step in moves[-1:] if step.kind == StepKind.CLOSED]
        self.is_early = any(step.at_us > recent_us for step in closes)
        self._mailed = list[Declaration]()
        self._outcomes = list[DeclaredOutcome]()
        if not ballot.is_settled:
            mailed = [office for office in live.declared.values() if office.mailed_us > recent_us]
            self._mailed = [office.declaration for office in mailed]
        elif not ballot.is_annulled and ballot.ends_us > recent_us:
            outcomes = live.records.outcomes(ballot.election, ballot.identity)
            self._outcomes = [outcome for outcome in outcomes if outcome.untold_groups]

    @property
    def basis(self) -> object:
        """A value that changes with what any member must hear."""
        return self.is_early, self._mailed, self._outcomes

    def readers(self) -> list[Member]:
        """Return the members who have `declarations`, by name."""
        if not self._mailed and not self._outcomes:
            return []
        members = self._live.directory.search().members
        return [member for member in members if member.number and self.declarations(member)]

    def declarations(self, member: Member) -> list[Declaration]:
        """Return the declarations that concern a member, and that no ballot tells them."""
        if self._live.ballot.is_settled:
            untold = [
                outcome for outcome in self._outcomes if member.group in outcome.untold_groups
            ]
            return [outcome.declaration for outcome in untold]
        if not self._live.ballot.is_voter(member):
            return []
        return [
            declaration
            for declaration in self._mailed
            if member.group in declaration.groups or not declaration.groups
        ]


def news_by_login(live: LiveCall) -> dict[str, list[News]]:
    """Return each member's news about the offices that the ballot still has."""
    news = defaultdict[str, list[News]](list)
    steps = live.records.steps(live.call)
    entries = {step.nomination: step for step in steps if step.kind in _IN_THEIR_NAME}
    for nomination in live.nominations():
        if nomination.office not in live.keys:
            continue
        if nomination.login:
            news[nomination.login].append(News(nomination, entry=entries.get(nomination.id)))
        refused = {
            proposal.login: proposal
            for proposal in nomination.proposals
            if proposal.reason and proposal.login != nomination.login
        }
        for login, proposal in refused.items():
            news[login].append(News(nomination, proposal))
    return dict(news)


def address_of(member: Member) -> str:
    """Return the address that a member's mail goes to. Sample members get letters."""
    return "" if member.group == sample_members.GROUP else member.email


class Notice:
    """The texts for one member, in their language. `portal` is the address of the portal."""

    def __init__(
        self, live: LiveCall, organisation: Organisation, portal: str, member: Member
    ) -> None:
        self._live = live
        self.member = member
        own_language = language_of(live.directory.codes, member.login_id)
        self.language = own_language or organisation.language
        self._sender = replace(organisation, language=self.language)
        self.gettext = translations(self.language, organisation.conventions).gettext
        self.link = link_of(portal, live.call, member, own_language)
        self.title = one_line(live.ballot.title)
        self.greeting = Wording(self.language).plain("mail.greeting", name=member.display_name)
        deadline = from_microseconds(live.call.deadline_us)
        self._deadline = organisation.format_time(deadline, self.language, edge=Edge.UNTIL)

    def invitation(self) -> list[str]:
        """Return the paragraphs that call for nominations, if the member can nominate."""
        gettext = self.gettext
        live = self._live
        offices = live.offices_of(self.member)
        if not offices or not live.is_open:
            return []
        paragraphs = [
            gettext("You can nominate yourself or somebody else for:"),
            "\n".join(f"• {one_line(live.text(office))}" for office in offices),
            gettext("Nominations are open until %(when)s.") % {"when": self._deadline},
        ]
        if live.call.seconders:
            text = gettext("Seconders needed: %(count)s. To second somebody, name them too.")
            paragraphs.append(text % {"count": live.call.seconders})
        return paragraphs

    def declarations(self, declarations: Sequence[Declaration]) -> list[str]:
        """Return the paragraphs for offices that were declared without a vote."""
        if not declarations:
            return []
        lines = [one_line(describe(declaration, self.gettext)) for declaration in declarations]
        closed = self.gettext("Nominations closed on %(when)s.") % {"when": self._deadline}
        return [closed, heading(self.gettext), "\n".join(f"• {line}" for line in lines)]

    def news(self, news: Sequence[News]) -> list[str]:
        """Return the paragraphs for a member's news."""
        paragraphs = list[str]()
        for piece in news:
            paragraphs += self._describe(piece)
        return [one_line(paragraph) for paragraph in paragraphs]

    def _describe(self, news: News) -> list[str]:
        gettext = self.gettext
        nomination = news.nomination
        values = {"question": self._live.text(nomination.office), "when": self._deadline}
        if news.reason:
            reason = gettext("Reason: %(reason)s") % {"reason": news.reason}
            if news.proposal is None:
                text = gettext(
                    "The election officers have refused your nomination for “%(question)s”."
                )
                return [text % values, reason]
            text = gettext(
                "You named %(name)s for “%(question)s”. "
                "The election officers have refused this nomination."
            )
            return [text % {**values, "name": news.proposal.written}, reason]

        named = gettext("You are nominated for “%(question)s”.") % values
        entered = self._describe_entry(news)
        if nomination.is_out:
            return [named, *entered, gettext("You are not standing.")]
        if nomination.state == "accepted":
            sentences = [named, *(entered or [gettext("You have accepted.")])]
            advice = gettext("You can change your answer and your statement until %(when)s.")
            return [*sentences, advice % values] if self._live.is_open else sentences
        if self._live.is_open:
            advice = gettext(
                "Please accept or decline by %(when)s. "
                "Your name goes on the ballot only if you accept."
            )
            return [named, advice % values]
        return [
            named,
            gettext("The deadline has passed. Give your answer to the election officers."),
        ]

    def _describe_entry(self, news: News) -> list[str]:
        """Return what an officer has entered in the nominee's name, unless they have changed it."""
        entry = news.entry
        if entry is None or entry.at_us < news.nomination.changed_us:
            return []
        gettext = self.gettext
        sentences = {
            StepKind.ACCEPTED: gettext("The election officers have entered that you accept."),
            StepKind.DECLINED: gettext("The election officers have entered that you decline."),
            StepKind.WITHDRAWN: gettext("The election officers have entered that you withdraw."),
            StepKind.EDITED: gettext("The election officers have changed your statement or photo."),
        }
        return [sentences[entry.kind], gettext("If that is not your wish, tell them at once.")]

    def notes(self, *, has_link: bool = True) -> list[str]:
        """Return the small print."""
        notes = list[str]()
        if has_link:
            text = self.gettext(
                "This link is only for you. Do not pass it on. It cannot be used to vote."
            )
            notes.append(text)
        if self._sender.contact:
            notes.append(
                self.gettext("Contact: %(contact)s") % {"contact": one_line(self._sender.contact)}
            )
        return notes

    def ending_mail(self, declarations: Sequence[Declaration]) -> Mail:
        """Return the mail with some declarations, or else the one on an early close."""
        gettext = self.gettext
        subject = gettext("Result of the nominations: %(title)s")
        paragraphs = self.declarations(declarations)
        if not declarations:
            subject = gettext("Nominations are closed: %(title)s")
            text = gettext(
                "The election officers have closed nominations early, on %(when)s. "
                "Nominations that were made still count."
            )
            paragraphs = [text % {"when": self._deadline}]
        return compose_note(
            self._sender,
            subject % {"title": self.title},
            self.title,
            [one_line(self.greeting), *paragraphs],
            notes=self.notes(has_link=False),
        )

    def mail(self, news: Sequence[News] = (), *, is_changed: bool = False) -> Mail:
        """Return the mail with some news, or else the one that calls for nominations."""
        gettext = self.gettext
        link = self.link
        if any(piece.proposal is None for piece in news):
            link += f"&{NOMINEE_FIELD}=yes"
        if news:
            subject = gettext("Your nomination: %(title)s")
            paragraphs = self.news(news)
            label = gettext("See your nomination")
        else:
            subject = gettext("Call for nominations: %(title)s")
            paragraphs = self.invitation()
            if is_changed:
                change = gettext("This call has changed. Nominations that were made still count.")
                paragraphs.insert(0, change)
            label = gettext("Nominate a candidate")
        return compose_note(
            self._sender,
            subject % {"title": self.title},
            self.title,
            [one_line(self.greeting), *paragraphs],
            (label, link),
            notes=self.notes(),
        )
