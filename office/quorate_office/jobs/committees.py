"""The job that keeps committees in step with the member list, and the mails to their members."""

import json
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from quorate_client import Client
from quorate_office.committees.membership import Committees
from quorate_office.i18n import translations
from quorate_office.letters.wording import Wording
from quorate_office.mail import Delivery, Mail, Mailer
from quorate_office.mail.committee_notices import News
from quorate_office.mail.deliveries import SingleKind
from quorate_office.mail.dispatch import Source
from quorate_office.mail.message import one_line
from quorate_office.relay.turn_mail import compose_note
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.languages import language_of
from quorate_office.store.database import Store

POLL_S = 10


def follow_member_list(
    folder: Path, connect: Callable[[], Client], mailer: Callable[[], Mailer]
) -> None:
    """Queue the mails about removals and new addresses. One desk at a time calls this."""
    with Store(folder, create=False) as store:
        if not store.query("SELECT 1 FROM set_members LIMIT 1"):
            return
    with connect() as client:
        directory = Directory(client, open_codes(mailer().codes, background=True))
        Committees(directory).follow_member_list()


def notice_mails(kind: SingleKind, _client: Client, mailer: Mailer, _name: str) -> Source:
    """Return the source of one kind of mail. Each tells of the past, so none is outdated."""
    codes = open_codes(mailer.codes, background=True)

    def compose(delivery: Delivery) -> Mail:
        news = News(*json.loads(delivery.code_hash))
        language = language_of(codes, delivery.voter) or mailer.organisation.language
        sender = replace(mailer.organisation, language=language)
        gettext = translations(language, sender.conventions).gettext
        if kind == SingleKind.COMMITTEE_LEFT:
            subject = gettext("You were taken out of {committee}")
            sentence = gettext(
                "An election officer took you out of “{committee}” ({when}). You will not be "
                "asked in its next decisions."
            )
        else:
            subject = gettext("Your address has changed: {committee}")
            sentence = gettext(
                "Your e-mail address was changed in the member list ({when}). Your links to "
                "decisions of “{committee}” no longer come to this address."
            )

        committee = one_line(news.committee)
        when = sender.format_time(datetime.fromtimestamp(news.at_s, UTC))
        paragraphs = [
            Wording(language).plain("mail.greeting", name=one_line(delivery.name)),
            sentence.format(committee=committee, when=when),
            gettext("If you did not expect this, tell its other members."),
        ]
        if sender.contact:
            paragraphs.append(gettext("Contact: %(contact)s") % {"contact": sender.contact})
        mail = compose_note(sender, subject.format(committee=committee), committee, paragraphs)
        return mail._replace(to=delivery.address)

    return Source(compose)
