"""Writes the mails to the directors whom a decision leaves out; see `mail.left_out`."""

from dataclasses import replace

from quorate_client import Client, ElectionState
from quorate_office.i18n import translations
from quorate_office.letters.recusals import describe_being_left_out
from quorate_office.letters.wording import Wording
from quorate_office.mail import Delivery, Kind, Mail, Mailer
from quorate_office.mail.audience import whole_wording
from quorate_office.mail.dispatch import Source
from quorate_office.mail.left_out import kind_of
from quorate_office.mail.message import one_line
from quorate_office.relay.turn_mail import compose_note
from quorate_office.results.decisions import describe_decision
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.languages import language_of


def director_mails(client: Client, mailer: Mailer, name: str) -> Source:
    """Return the source of a decision's mails. Once it is annulled, only that is still told."""
    codes = open_codes(mailer.codes, background=True)
    details = client.get_election_details(name, as_officer=True)
    is_annulled = details.election.state == ElectionState.ANNULLED
    label = describe_decision(client, name, mailer.organisation.time_zone)

    def compose_notice(letter: Letter, language: str) -> Mail | None:
        if label is None:  # the name is now that of another election
            return None
        sender = replace(mailer.organisation, language=language)
        gettext = translations(language, sender.conventions).gettext
        subject, news = describe_being_left_out(details.definition.title, label.committee, gettext)
        greeting = Wording(language).plain("mail.greeting", name=one_line(letter.display_name))
        paragraphs = [greeting, news, *whole_wording(details.definition)]
        if sender.contact:
            paragraphs.append(Wording(language).plain("letter.ask", contact=sender.contact))
        mail = compose_note(sender, subject, label.heading(gettext), paragraphs)
        return mail._replace(to=letter.email)

    def compose(delivery: Delivery) -> Mail | None:
        kind = kind_of(delivery.code_hash)
        letter = codes.get(delivery.voter)
        if letter is None or is_annulled != (kind == Kind.CANCELLATION):
            return None
        language = language_of(codes, letter.name) or mailer.organisation.language
        if kind == Kind.INVITATION:
            return compose_notice(letter, language)
        subject = mailer.subject(client, name, kind)
        composer = mailer.composer(subject, kind, mailer.words(name, kind), language)
        return composer.compose(letter, letter.email)

    return Source(compose)
