"""The English texts of letters, mail and their small print, with translation and formatting.

Rule 1. Every inserted value is escaped and isolated with `<bdi>`, so that a right-to-left name
        cannot reorder the text around it.
Rule 2. No text is assembled from parts of sentences, because languages order them differently.

In `TEXTS`, braces are placeholders. A key that ends in `.one` is the form for a count of 1.
`locale` is the Babel locale, which each language sets like any other text.
Translations are in `quorate_office.i18n`.
"""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial

from babel.lists import format_list
from babel.units import format_unit
from markupsafe import Markup, escape

from quorate_counting.definition import ELECTION_CODES
from quorate_counting.display import visible
from quorate_counting.people import elects_people
from quorate_counting.publishing import markup
from quorate_counting.publishing.sentences import decimal, display_names, format_weight
from quorate_office.i18n import (
    LANGUAGES,
    USUAL_CONVENTIONS,
    Conventions,
    Edge,
    format_time,
    minute_after,
    translate_keyed,
    translations,
)
from quorate_office.i18n.plurals import inflect
from quorate_office.letters.agenda import AgendaItem, needed_majority, one_line
from quorate_office.letters.annulled import AnnulledElection
from quorate_office.letters.mailing import LetterElection, Mailing
from quorate_office.roll.codes_file import Letter
from quorate_office.sealed.restored import REASON as RESTORE_REASON
from quorate_record.meetings import guest_name

_INDENT = "\n" + "\N{NO-BREAK SPACE}" * 4  # HTML would drop ordinary spaces

TEXTS: Mapping[str, str] = {
    "locale": "en_GB",
    "colon": ":",
    # In brackets, it ends the name of the ballot that all districts share.
    "set.common": "common questions",
    # Printed letters. Mail shares some of these.
    "letter.invitation": "Your voting code",
    "letter.period": "You can vote from {opens} until {ends}.",
    "letter.until": "You can vote until {ends}.",
    "letter.ahead": (
        "Keep this letter for future elections. We will tell you when there is one. If its "
        "invitation has its own code, use that instead."
    ),
    "letter.scan": "Scan the QR code with your phone. Or open this address, and enter your code:",
    "letter.scan_several": (
        "Scan the QR code with your phone. Or open one of these addresses, and enter your code:"
    ),
    "letter.servers": "If the site does not respond, try these:",
    "letter.compare": "If the voting page shows other details, do not vote, and tell us:",
    "letter.own_keys": (
        "You have made keys of your own, so you get no code, and any earlier code is no longer "
        "valid. Vote with your key file, as “What you should know” explains."
    ),
    "letter.secret": "Your code",
    "letter.election": "Fingerprint",
    "letter.number": "Your number",
    "letter.ask": "Questions? {contact}",
    "letter.keep": (
        "The code is yours alone. Keep this letter to yourself, and keep it until the result is "
        "known."
    ),
    "letter.print": "Print single-sided, so that no two letters share a sheet.",
    "letter.documents": "Documents",
    "letter.small_print": "What you should know",
    "letter.scan_label": "QR code with your voting link",
    "letter.weight": "Your weight",
    "letter.share": "Your share",
    "letter.paper": "To vote on paper, ask us.",
    "letter.login": "Login name",
    # Invitations to a meeting.
    "meeting.subject": "Invitation: {title}",
    "meeting.text": "You are invited to “{title}”.",
    "meeting.starts": "The meeting begins on {starts}.",
    "meeting.how": (
        "Bring your phone, and open your link at the meeting. Each question appears by itself."
    ),
    "meeting.paper": "Without a phone, you can vote on paper there.",
    "meeting.agenda": "To be voted on:",
    "meeting.items": "Agenda:",
    "meeting.no_vote": "{item} (no vote)",
    "meeting.secret": "{item} (secret vote)",
    "meeting.roll_call": "{item} (roll call)",
    "meeting.candidates": "Candidates: {names}",
    "meeting.options": "Options: {names}",
    "meeting.in_advance": "You can vote on this item before the meeting.",
    "meeting.annex": "The next sheet has the whole agenda.",
    "meeting.more": "Your link shows the whole agenda.",
    "meeting.absent": "I cannot come",
    "meeting.proxy": "If you cannot come, somebody can vote for you. Ask us for a proxy form.",
    "meeting.open": "Open the meeting",
    "meeting.fingerprint": "Meeting fingerprint",
    # A meeting's later mailings. Their keys have the kind of mail.
    "meeting.correction.subject": "Changes to the meeting: {title}",
    "meeting.correction.text": "The meeting “{title}” has changed since we last wrote to you.",
    "meeting.reminder.subject": "Reminder: {title}",
    "meeting.reminder.text": "We would like to remind you of the meeting “{title}”.",
    "meeting.results.subject": "Results: {title}",
    "meeting.results.text": "The meeting “{title}” has ended. These are its results.",
    "meeting.minutes.subject": "Minutes: {title}",
    "meeting.minutes.text": (
        "The minutes of the meeting “{title}” are enclosed. Its results are also below."
    ),
    "meeting.ballot.cast": (
        "A ballot was cast in your name in these items: {items}. If neither you nor your proxy "
        "voted, tell the chair at once, and also somebody independent of them."
    ),
    "meeting.ballot.none": "No ballot was cast in your name in the votes that were not secret.",
    "meeting.cancellation.subject": "Cancelled: {title}",
    "meeting.cancellation.text": "The meeting “{title}” is cancelled.",
    "meeting.cancelled": "It will not take place on {starts}.",
    "meeting.cancelled_ballots": "Ballots that were cast in advance do not count.",
    "meeting.changed": "Please note these changes since we last wrote to you.",
    "meeting.without_vote": "Item without a vote",
    # An election whose link goes out with a meeting's notice.
    "advance.heading": "Vote now on item {number}: {title}",
    "advance.text": (
        "This election has its own link and code. Vote from home or at the meeting, until the "
        "chair closes it. You vote once, and a proxy cannot vote for you."
    ),
    "advance.vote": "Vote on item {number}",
    "advance.code": "Your code for item {number}",
    "advance.no_entry": "You are not on this election's list of voters. Ask us to add you.",
    "advance.sheet": "Your code for item {number} is on a separate sheet.",
    "change.advance_open": "Voting on this item is now open.",
    "change.advance_annulled": (
        "The election in advance was annulled. Its earlier link and code no longer work."
    ),
    "change.before": "Before: {text}",
    "change.now": "Now: {text}",
    "change.title": "Title",
    "change.time": "Date and time",
    "change.notes": "Place and notes",
    "change.rules": "Rules of the meeting",
    "change.anywhere": "You can check in from anywhere, with your link.",
    "change.at_door": "You can check in only at the door.",
    "change.item": "Item {number}",
    "change.added": "New on the agenda: item {number}",
    "change.removed": "No longer on the agenda",
    "change.wording": "Item {number}: wording",
    "change.choices": "Item {number}: candidates or options",
    "change.item_rules": "Item {number}: rules of the vote",
    "change.open_vote": "Vote, not secret",
    "change.seats": "Seats: {seats}",
    "change.marks": "Choices on a ballot: {least} to {most}",
    "change.order": "New order of the agenda",
    "change.renumbered": "{item} (was item {number})",
    "lapsed.heading": "Please give your instructions again",
    "lapsed.text": "These items have changed, so your instructions for them no longer hold:",
    "lapsed.holder": "Without new ones, the person who votes for you decides.",
    "lapsed.open": "Open your proxy form",
    "lapsed.paper": "To give them, send us a new proxy form.",
    # Mail to trustees, and to the officer who waits for them.
    "trustee.button": "Open your trustee page",
    "trustee.keep": (
        "The link is yours alone, and the same in every mail. Do not pass it on. Always use the "
        "same browser and device."
    ),
    "trustee.saved": (
        "If you use a saved copy of the page or the command line, go there instead of following "
        "the link. Never give your backup to the website then."
    ),
    "trustee.lost": "The key of {name} is reported lost.",
    "trustee.keys.subject": "Please make your key: {title}",
    "trustee.keys.text": (
        "You are a trustee of “{title}”. The trustees keep the votes secret: the ballots can be "
        "opened only with their keys. Please make your key, on a device that only you use. It "
        "takes a few minutes."
    ),
    "trustee.accept.subject": "Please review and accept: {title}",
    "trustee.accept.text": (
        "All trustees have made their keys. Please review the election. Before you accept it, "
        "compare the fingerprint on your page with the other trustees, in person or by phone."
    ),
    "trustee.check.subject": "One last check before voting: {title}",
    "trustee.check.text": (
        "All trustees have accepted. Please let your page check their signatures and your key. "
        "Voting cannot open until every trustee has done so."
    ),
    "trustee.look.subject": "Please open your page now: {title}",
    "trustee.look.text": (
        "Your key is needed soon, after a waiting period. The wait begins when you open your "
        "page, so please do that now. The page tells you when to come back."
    ),
    "trustee.open.subject": "Your turn to open the ballots: {title}",
    "trustee.open.text": (
        "Voting has ended, and it is your turn to open the ballots. Your page checks everything "
        "first, and asks you before it opens them."
    ),
    "trustee.stand_in.subject": "Can you stand in? {title}",
    "trustee.stand_in.text": (
        "One trustee has to open the ballots instead. Agree with the others who does, and offer "
        "it on your page."
    ),
    "trustee.object.subject": "Your key is declared lost: {title}",
    "trustee.object.text": (
        "The election officer has declared your key lost, so another trustee will open the "
        "ballots instead. If that is right, you need do nothing. If you still have your key, "
        "object on your page at once, and phone the other trustees."
    ),
    "trustee.help.subject": "Please help with a lost key: {title}",
    "trustee.help.text": (
        "Your share is needed to rebuild it. First ask its owner, in person or by phone, whether "
        "it is really lost. Do not rely on this mail."
    ),
    "trustee.destroy.subject": "Please destroy your key: {title}",
    "trustee.destroy.text": (
        "“{title}” is over, and your key is no longer needed. Please destroy it and its backup, "
        "so that the votes stay secret for good. Thank you for your help."
    ),
    "officer.subject": "The trustees are waiting for you: {title}",
    "officer.button": "Open the desk",
    "officer.freeze": (
        "All trustees of “{title}” have made their keys. They can go on once you have taken the "
        "next step, on the election's page at the desk."
    ),
    "officer.announce": (
        "All trustees have checked “{title}”. Members can vote once you have announced it, on the "
        "election's page at the desk."
    ),
    "officer.late": (
        "The end of “{title}” has passed, and it was never announced. Set a new end at the desk, "
        "or give it up."
    ),
    "officer.lost": (
        "{name} reports that their key for “{title}” is lost. Ask them in person or by phone, and "
        "then confirm it at the desk. Until then, the votes cannot be counted."
    ),
    "officer.offer": (
        "A trustee offers to stand in for a lost key of “{title}”. The count goes on once you have "
        "confirmed that at the desk."
    ),
    # Mail to voters.
    "mail.greeting": "Hello {name},",
    "mail.invitation.subject": "Please vote: {title}",
    "mail.invitation.text": "You are invited to vote in “{title}”.",
    "mail.reminder.subject": "Reminder: {title}",
    "mail.reminder.text": "There is still time to vote in “{title}”.",
    "mail.reminder.done": "If you have already voted, thank you.",
    "mail.extension.subject": "More time to vote: {title}",
    "mail.extension.text": "Voting in “{title}” now ends later than we first said.",
    "mail.correction.subject": "Change to the ballot: {title}",
    "mail.correction.text": "The ballot of “{title}” has changed.",
    "mail.cancellation.subject": "Annulled: {title}",
    "mail.cancellation.text": "The election “{title}” is annulled.",
    "mail.annulled.reason": "An election officer gave this reason: “{reason}”",
    "mail.annulled.restore": "The voting system failed, and its backup may lack ballots.",
    "mail.annulled.next": (
        "No ballot in it counts, and it has no result. If it is held again, you will get a new "
        "invitation."
    ),
    "mail.revote": "You may vote again until then; your last ballot counts.",
    "mail.no_revote": "If you have already voted, your ballot stands. You cannot vote again.",
    "mail.restore.subject": "Please check your vote: {title}",
    "mail.restore.text": (
        "Our voting system failed during “{title}”, and we had to restore it from a backup. We "
        "are sorry for the trouble."
    ),
    "restore.lost": (
        "Ballots that were cast after {time} and before {restored} were lost, even if you have a "
        "receipt."
    ),
    "restore.check": (
        "Please open your link. If the page says that you have voted, your ballot counts. If it "
        "shows an empty ballot, or you changed your vote in that time, please vote again. Nobody "
        "is counted twice."
    ),
    "runoff.title": "{title}: run-off",
    "repeat.title": "Repeat: {title}",
    "repeat.subject": "Please vote again: {title}",
    "repeat.text": (
        "Our voting system failed, and we had to restore it from a backup. Ballots in “{title}” "
        "may have been lost, so we are holding it again. Please vote now, even if you have voted "
        "before: your earlier ballot does not count here. We are sorry for the trouble."
    ),
    "mail.addressee": "{name} – {subject}",  # noqa: RUF001 - a dash
    "mail.requested": (
        "Somebody entered your address to have this link sent again. If that was not you, there "
        "is nothing to do: only you got this e-mail."
    ),
    "set.one_code": "Your code opens all your ballots in this election, one after the other.",
    "set.done": (
        "If you have cast all your ballots, thank you. Otherwise your link goes on where you "
        "stopped."
    ),
    "set.left": "You have not cast all your ballots yet. Still open for you: {titles}",
    "set.annulled": "This concerns only this ballot. Your others in the election still count.",
    "mail.notice.subject": "Coming up: {title}",
    "mail.notice.text": "You will soon be invited to vote in “{title}”.",
    "mail.notice.next": (
        "Your voting link will come to this address. If you prefer another one, please tell us now."
    ),
    "mail.results.subject": "Result: {title}",
    "mail.results.text": "The votes in “{title}” are counted. Thank you to all who took part.",
    "mail.results.check": "See the result and check your vote",
    "mail.results.open": "See the full result",
    "mail.ballot.cast": (
        "A ballot was cast in your name. If you did not vote, tell the election officers at once, "
        "and also somebody independent of them."
    ),
    "mail.ballot.paper": (
        "An officer has noted that you voted on paper. If you did not, tell the election officers "
        "at once, and also somebody independent of them."
    ),
    "mail.ballot.none": "No ballot was cast in your name.",
    "mail.ballot.look": (
        "To see whether a secret ballot was cast in your name, open the link in your invitation, "
        "and look under “My elections”."
    ),
    "mail.vote": "Open your ballot",
    "mail.typed": "If the link fails, enter the code at {page}",
    "mail.servers": "If the site does not respond, try these links:",
    "mail.keep": "Do not forward this e-mail: its link is yours alone.",
    "mail.sample_name": "Sample Member",
    "mail.test.subject": "[Test] {subject}",
    "mail.test.title": "Your mail account works",
    "mail.test.text": "Quorate can send e-mail through your account.",
    # The small print.
    "code.title": "Your code.",
    "code.keep": (
        "Anyone with your code or your link can vote in your place. If the page says “already "
        "voted” though you have not, contact us."
    ),
    "code.sealed": (
        "We created it, so we know it and could vote before you. The page would then say that you"
        " have already voted. If so, complain, and not only to us. Keys that only you know must "
        "be made before the member list is frozen. It is too late for this election; for the next "
        "one: {command}"
    ),
    "code.election": "It works for this election only.",
    "code.meeting": "It works for this meeting only.",
    "code.electorate": (
        "We created it, so we know it and could vote before you. The page would then say that you"
        " have already voted. If so, complain, and not only to us. Keys that only you know must "
        "be made before an election is announced. For the next one: {command}"
    ),
    "code.plain": (
        "We created it, so we know it and could vote before you. To prevent that, make your own "
        "keys before you vote: {command}"
    ),
    "code.ahead": (
        "We created it, so we know it and could vote before you. To prevent that, make your own "
        "keys now. Once the member list is frozen for an election, it is too late: {command}"
    ),
    "page.title": "The page.",
    "page.sealed": (
        "Its operator could send you a false page that reads or changes your vote. So check your "
        "ballot on another device. That reveals a changed vote, but not one that was only read. "
        "The command line does not have this weakness."
    ),
    "page.plain": (
        "This is not a secret ballot. Anyone who runs the page or its servers, or has their "
        "disks, can find out how you voted, and could change your vote."
    ),
    "page.meeting": (
        "Unless a vote is secret, anyone who runs the page or its servers, or has their disks, "
        "can find out how you voted, and could change your vote. A secret vote is encrypted on "
        "your phone, but the page's operator could send you a false page that reads or changes it."
    ),
    "roll_call.title": "Roll calls.",
    "roll_call.text": (
        "In a roll call, your name and your answer go into the minutes. Its ballot says so before "
        "you vote."
    ),
    "roll_call.election": (
        "Your name stands beside your vote. When voting has closed, the officers see who voted how "
        "and who did not vote. The certificate and the mail with the result list these names."
    ),
    "paper.title": "Paper ballots.",
    "paper.text": (
        "Once an officer has noted that you vote on paper, you cannot vote online. If the page "
        "says so though you did not ask for paper, contact us at once. Tellers type the papers "
        "in, and nobody can follow a paper into the count. The tellers know the papers, so only "
        "the other online ballots hide an online vote from them."
    ),
    "attendance.title": "What is recorded.",
    "attendance.text": (
        "The minutes show when you arrived and left, and whom you represented or who represented "
        "you. The numbers of those who were entitled to each vote are public."
    ),
    "trustees.meeting": (
        "Secret votes are opened by {names}, who could find out, against the rules, how each of "
        "you voted."
    ),
    "trustees.title": "Who opens the ballots.",
    "trustees.one": "{names}, who could also find out how each of you voted.",
    "trustees.officer": (
        "Secret ballot, but an officer or whoever runs the servers could find out your vote."
    ),
    "trustees.many": (
        "{names}, in this order. Any {enough} of them together could find out, against the "
        "rules, how each of you voted."
    ),
    "early.title": "The end.",
    "early.text": "The officers may end voting early, so do not wait until the last moment.",
    "look.title": "Check your ballot.",
    "look.file": (
        "After voting ends, open your link again in the same browser. It keeps your ballot, "
        "encrypted with your code. Anyone with both can see how you voted, so on a shared device "
        "save the ballot file instead, and keep it private."
    ),
    "look.board": "You have {wait} to check before opening starts.",
    "look.no_board": "Opening starts as soon as voting ends, without waiting for your check.",
    "look.last": "You have {wait} more before ballots can be read.",
    "look.no_last": (
        "The last step is not delayed: if a ballot is missing, others may be read before that "
        "is known."
    ),
    "look.absent": "If you do not vote, check that nobody voted for you: {command}",
    "ballots.title": "Several ballots.",
    "ballots.text": (
        "Some questions are only for some groups, so you may get several ballots. Each is counted "
        "and published by itself. The fewer vote on a ballot, the more its result reveals."
    ),
    "weight.title": "Your weight.",
    "weight.same": "Your ballot counts {times}, as do those of all {holders} voters.",
    "weight.secret": (
        "Votes count by shares. The totals can give your vote away, and whoever recounts may see "
        "it."
    ),
    "weight.quorum": "The quorum counts by shares, so whoever recounts may see your vote.",
    "weight.shares": (
        "Where ballots are weighted, yours counts with the share on your invitation. If few "
        "others with the same share vote, the result can reveal how you voted."
    ),
    "weight.share": "Voters with a share of {share}: {holders}.",
    "weight.class": "Voters with weight {weight}: {holders}.",
    "weight.plain": (
        "Your ballot counts once, or as many times as the weight on your invitation. If few "
        "others of your weight vote, the result can reveal how you voted."
    ),
    "weight.times": "{count} times",
    "weight.times.one": "once",
    "small.title": "Low turnout.",
    "small.withhold": (
        "If fewer than {least} ballots of one weight are cast, they are never opened, and do "
        "not count."
    ),
    "small.all": "If fewer than {least} ballots are cast, they stay locked and do not count.",
    "small.accept": (
        "Even if fewer than {least} ballots of one weight are cast, they are opened and "
        "counted. Then others may find out how these people voted."
    ),
    "published.title": "What is published.",
    "published.weights": (
        "The numbers that voted, with their weights, and the totals. The votes may be published "
        "too, shuffled and without numbers. No names, but anyone with the list of voters knows "
        "your number."
    ),
    "published.text": (
        "The numbers that voted, with their weights, and all votes, shuffled and without numbers."
        " No names, but anyone with the list of voters knows your number."
    ),
    "audience.title": "Who can read it.",
    "audience.text": (
        "The questions and the results are for members, for those who count or check the votes, "
        "and for anyone to whom they pass a link. We can make them public later."
    ),
    "voters.title": "Who has voted.",
    "voters.text": "The election officers can see who has voted, while voting is still open.",
    "late.title": "Forgotten members.",
    "late.text": (
        "Until voting ends, we can add members who were forgotten, and replace a code that has "
        "not been used. The result says how often we did."
    ),
    "roll.title": "Your entry on the list of voters.",
    "roll.text": (
        "It has your number, and your name only in a form that others cannot read. Ask us if you "
        "want to check it."
    ),
    "typed.title": "Without the page.",
    "typed.text": (
        "On a computer with Quorate, type this: {command} If your invitation has a login name, add "
        "{login}. With keys of your own, replace the word {code} by {key_file}"
    ),
}


_DURATION_UNITS = {"duration-day": 86_400, "duration-hour": 3_600, "duration-minute": 60}
"""Babel's name of each unit, with its seconds."""


class Wording:
    """The letters' texts in one language. Raises ValueError for an unknown language."""

    def __init__(self, language: str, conventions: Conventions = USUAL_CONVENTIONS) -> None:
        if language not in LANGUAGES:
            raise ValueError(f"no language is called {language!a}")
        self._language = language
        self._translations = translations(language, conventions)
        self._conventions = conventions
        self._locale = self._text("locale")

    def _text(self, key: str) -> str:
        return translate_keyed(self._language, f"letter:{key}", TEXTS[key], self._conventions)

    def __call__(self, key: str, *, count: int | None = None, **values: object) -> Markup:
        """Return the text with this key, filled with `values`. `count` selects the plural form."""
        if count is not None:
            values["count"] = self.number(count)
        text = inflect(self._text(f"{key}.one" if count == 1 else key), values)
        return escape(text).format(**{name: _isolate(value) for name, value in values.items()})

    def plain(self, key: str, **values: str) -> str:
        """Return the text with this key without markup, for the text part of a mail."""
        return self._text(key).format(**values)

    def reworded(self, text: str, subject: str = "") -> tuple[str, str]:
        """Return an invitation's text and subject, translated if they are the standard repeat.

        The invitation to a repeated election is stored like an officer's own words, in one
        language. It is recognised by its text, so that each voter gets it in theirs. An officer's
        own words stay as they are.
        """
        if not text:
            return text, subject
        for language in LANGUAGES:
            original = Wording(language, self._conventions)
            before, _, after = original.plain("repeat.text", title="\0").partition("\0")
            if text.startswith(before) and text.endswith(after):
                title = text.removeprefix(before).removesuffix(after)
                if subject == original.plain("repeat.subject", title=title):
                    subject = self.plain("repeat.subject", title=title)
                return self.plain("repeat.text", title=title), subject
        return text, subject

    def standard(self, ballot: LetterElection, kind: str, part: str, title: str) -> str:
        """Return the "subject" or the "text" of a kind of mail, without markup."""
        if ballot.meeting is None:
            prefix = f"mail.{kind}"
        else:
            prefix = "meeting" if kind == "invitation" else f"meeting.{kind}"
        return self.plain(f"{prefix}.{part}", title=title)

    def cancelled(self, mailing: Mailing) -> str:
        """Return why an election is annulled, or when a meeting was to be, without markup."""
        if isinstance(mailing.ballot, AnnulledElection):
            reason = self.annulled_because(mailing.ballot.annulment.reason)
            counts = " ".join(self._annulled_counts(mailing, mailing.ballot))
            what_follows = self.plain("mail.annulled.next")
            if mailing.ballot.is_part:
                what_follows += " " + self.plain("set.annulled")
            if not counts:
                return f"{reason} {what_follows}"
            return f"{reason}\n\n{counts}\n\n{what_follows}"
        if mailing.ballot is None or not mailing.ballot.opens_us:
            return ""
        starts = self._local_time(mailing, mailing.ballot.opens_us)
        sentences = [self.plain("meeting.cancelled", starts=starts)]
        if any(item.draft.election for item in mailing.ballot.agenda):
            sentences.append(self.plain("meeting.cancelled_ballots"))
        return " ".join(sentences)

    def _annulled_counts(self, mailing: Mailing, election: AnnulledElection) -> list[str]:
        """Return what the count of an election, or those of a set's parts, had shown."""
        gettext = self._translations.gettext
        format_local = partial(self._local_time, mailing)
        sentences = election.annulment.describe_count(gettext, format_local, one_line)
        for part in election.counted_parts:
            sentences.append(one_line(part.title) + self.plain("colon"))
            sentences += part.describe_count(gettext, format_local, one_line)
        return sentences

    def annulled_because(self, reason: str) -> str:
        """Return the sentence with an officer's or a restore's reason, without markup."""
        key = "mail.annulled.restore" if reason == RESTORE_REASON else "mail.annulled.reason"
        return self.plain(key, reason=one_line(reason))

    def period(self, mailing: Mailing) -> str:
        """Return the sentence on when to vote, without markup."""
        ballot = mailing.ballot
        if ballot is None:
            return self.plain("letter.ahead")
        if ballot.meeting is not None:
            when = self._meeting_time(mailing, ballot.opens_us)
            paper_key = "meeting.paper"
        else:
            when = self._voting_time(mailing, ballot)
            if ballot.election_set is not None:
                when = f"{when} {self.plain('set.one_code')}"
            paper_key = "letter.paper"
        return f"{when} {self.plain(paper_key)}" if ballot.paper else when

    def loss(self, mailing: Mailing) -> list[str]:
        """Return which ballots a restore has lost and what to do, without markup; often nothing."""
        ballot = mailing.ballot
        if ballot is None or not ballot.restored_at_us:
            return []
        time = self._local_time(mailing, ballot.restored_to_us)
        lost_until = minute_after(mailing.local(ballot.restored_at_us))
        restored = format_time(lost_until, self._language, region=mailing.conventions.region)
        return [
            self.plain("restore.lost", time=time, restored=restored),
            self.plain("restore.check"),
        ]

    def agenda(self, ballot: LetterElection, fits: Callable[[str], bool] = lambda _: True) -> str:
        """Return a meeting's votes with their `particulars`, without markup; "" if it has none.

        If their whole wording is too long for `fits`, it has their titles, or only the first ones.
        """
        if not ballot.agenda:
            return ""
        heading = self._agenda_heading(ballot.agenda)
        whole = "\n".join([heading, *self._agenda_entries(ballot, is_whole=True)])
        if fits(whole):
            return whole
        entries = self._agenda_entries(ballot, is_whole=False)
        return _first_that_fit(heading, entries, self.plain("meeting.more"), fits)

    def agenda_before_annex(self, items: Sequence[AgendaItem], fits: Callable[[str], bool]) -> str:
        """Return the titles that fit into a letter which has the `agenda` on another sheet."""
        lines = self._agenda_lines(items, is_whole=False)
        return _first_that_fit(
            self._agenda_heading(items), lines, self.plain("meeting.annex"), fits
        )

    def particulars(self, item: AgendaItem, weight_unit: str = "") -> list[str]:
        """Return an item's candidates and required majority, a line each, without markup."""
        gettext = self._translations.gettext
        questions = item.draft.questions
        lines: list[str] = []
        for question in questions:
            own_lines: list[str] = []
            if not question.counting_method.is_motion:
                key = "meeting.candidates" if elects_people(question) else "meeting.options"
                names = ", ".join(map(one_line, display_names(question, gettext)))
                own_lines.append(self.plain(key, names=names))
                if question.seats > 1:
                    own_lines.append(self.plain("change.seats", seats=str(question.seats)))
            if majority := needed_majority(question, gettext, weight_unit):
                own_lines.append(" ".join(majority))
            if own_lines and len(questions) > 1:
                lines.append(one_line(question.text))
            lines += own_lines
        return lines

    def _agenda_heading(self, items: Sequence[AgendaItem]) -> str:
        are_all_votes = all(item.draft.questions for item in items)
        return self.plain("meeting.agenda" if are_all_votes else "meeting.items")

    def _agenda_entries(self, ballot: LetterElection, *, is_whole: bool) -> Iterator[str]:
        """Yield each item's line, with its particulars indented below it."""
        in_advance = {advance.item.number for advance in ballot.advance}
        lines = self._agenda_lines(ballot.agenda, is_whole=is_whole)
        for item, line in zip(ballot.agenda, lines, strict=True):
            below = [] if item.publication else self.particulars(item, ballot.weight_unit)
            if item.number in in_advance:
                below.append(self.plain("meeting.in_advance"))
            yield _INDENT.join([line, *below])

    def _agenda_lines(self, items: Sequence[AgendaItem], *, is_whole: bool) -> Iterator[str]:
        for number, item in enumerate(items, 1):
            line = item.wording(is_whole=is_whole, colon=self.plain("colon"))
            if item.draft.secret:
                line = self.plain("meeting.secret", item=line)
            elif item.draft.roll_call:
                line = self.plain("meeting.roll_call", item=line)
            elif not item.draft.questions:
                line = self.plain("meeting.no_vote", item=line)
            line = f"{item.number or number}. {line}"
            yield "\n".join([line, *item.outcomes(self._translations.gettext)])

    def _voting_time(self, mailing: Mailing, ballot: LetterElection) -> str:
        ends = self._local_time(mailing, ballot.ends_us, Edge.UNTIL)
        if not ballot.opens_us:
            return self.plain("letter.until", ends=ends)
        opens = self._local_time(mailing, ballot.opens_us)
        return self.plain("letter.period", opens=opens, ends=ends)

    def _meeting_time(self, mailing: Mailing, starts_us: int) -> str:
        how = self.plain("meeting.how")
        if not starts_us:
            return how
        begins = self.plain("meeting.starts", starts=self._local_time(mailing, starts_us))
        return f"{begins} {how}"

    def _local_time(self, mailing: Mailing, time_us: int, edge: Edge = Edge.START) -> str:
        region = mailing.conventions.region
        return format_time(mailing.local(time_us), self._language, region=region, edge=edge)

    def reference(self, ballot: LetterElection | None, letter: Letter) -> list[str]:
        """Return the lines at an invitation's foot, for voters who check. They have no markup."""
        facts = [] if ballot is None else list(self._election_facts(ballot, letter))
        # An election's own code identifies its voter, who then needs no login name.
        if not (letter.code and ballot is not None and ballot.codes == ELECTION_CODES):
            facts.append(("letter.login", visible(letter.name)))
        colon = self.plain("colon")
        lines = [f"{self.plain(key)}{colon} {value}" for key, value in facts]
        if ballot is not None and ballot.e:
            return [self.plain("letter.compare"), *lines]
        return lines

    def _election_facts(self, ballot: LetterElection, letter: Letter) -> Iterator[tuple[str, str]]:
        """Yield the key of each fact's label, with its value."""
        if ballot.e:
            key = "letter.election" if ballot.sealed else "meeting.fingerprint"
            yield key, ballot.e
        if ballot.sealed is not None and ballot.election_set is None:  # each part has another
            yield "letter.number", str(letter.number)
        if ballot.weight_unit and (ballot.weighted or ballot.meeting):
            if letter.name != guest_name(letter.number):
                yield "letter.share", self.share(letter.weight, ballot.weight_unit)
        elif ballot.weighted and letter.weight != 1:
            yield "letter.weight", self.number(letter.weight)

    def number(self, amount: int) -> str:
        """Format a number with thousands separators."""
        return decimal(amount, 0, self._translations.gettext)

    def share(self, weight: int, unit: str) -> str:
        """Format a weight as the share that it stands for."""
        return format_weight(weight, unit, self._translations.gettext)

    def names(self, names: Sequence[str]) -> Markup:
        """Format a list of names, such as `Ann, Ben and Cyn`."""
        return Markup(format_list([_isolate(name) for name in names], locale=self._locale))  # noqa: S704 - of escaped names

    def format_duration(self, seconds: int) -> Markup:
        """Format a duration in the largest unit that divides it, such as `36 hours`.

        If none does, it is rounded up to minutes.
        """
        dividing = (unit for unit, unit_s in _DURATION_UNITS.items() if seconds % unit_s == 0)
        unit = next(dividing, "duration-minute")
        amount = math.ceil(seconds / _DURATION_UNITS[unit])
        return escape(format_unit(amount, unit, locale=self._locale))


def _first_that_fit(
    heading: str, entries: Iterable[str], pointer: str, fits: Callable[[str], bool]
) -> str:
    """Return as many of an agenda's entries as fit, and a sentence that points to the whole."""
    kept: list[str] = []
    for entry in entries:
        if not fits("\n".join([heading, *kept, entry, pointer])):
            break
        kept.append(entry)
    if kept:
        return "\n".join([heading, *kept, pointer])
    return pointer if fits(pointer) else ""


def _isolate(value: object) -> Markup:
    """Escape a user's text, and isolate its writing direction."""
    return markup.name(value) if type(value) is str else escape(value)
