"""The mails that tell a trustee, or the officer, that it is their turn.

They never have the election's fingerprint, which trustees must compare by another channel.
"""

from collections.abc import Sequence

from quorate_office.i18n import translations
from quorate_office.letters.wording import Wording
from quorate_office.mail.compose import html_template
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation.colour import USUAL_COLOUR
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.turns import Turn


def compose_turn(
    organisation: Organisation, title: str, turn: Turn, address: str, link: str
) -> Mail:
    """Return the mail that gives a trustee their task and their link."""
    organisation = organisation.for_officers
    phrase = Wording(organisation.language).plain
    title = one_line(title)
    paragraphs = [phrase("mail.greeting", name=one_line(turn.trustee))]
    if turn.owner:
        paragraphs.append(phrase("trustee.lost", name=one_line(turn.owner)))
    paragraphs.append(phrase(f"trustee.{turn.task}.text", title=title))
    notes = [phrase("trustee.keep"), phrase("trustee.saved")]
    if organisation.contact:
        notes.append(phrase("letter.ask", contact=one_line(organisation.contact)))
    subject = phrase(f"trustee.{turn.task}.subject", title=title)
    button = (phrase("trustee.button"), link)
    mail = compose_note(organisation, subject, title, paragraphs, button, notes=notes)
    return mail._replace(to=address)


def compose_officer_turn(
    organisation: Organisation, title: str, task: str, trustee: str, desk: str
) -> Mail:
    """Return the mail for one of `Progress.officer_turns`. `desk` is a hosted desk's address."""
    organisation = organisation.for_officers
    phrase = Wording(organisation.language).plain
    title = one_line(title)
    paragraphs = [phrase(f"officer.{task}", title=title, name=one_line(trustee))]
    subject = phrase("officer.subject", title=title)
    button = (phrase("officer.button"), desk)
    return compose_note(organisation, subject, title, paragraphs, button)


def compose_note(  # noqa: PLR0913 - one for each part of the mail
    organisation: Organisation,
    subject: str,
    title: str,
    paragraphs: Sequence[str],
    button: tuple[str, str] = ("", ""),
    *,
    notes: Sequence[str] = (),
) -> Mail:
    """Return a mail without a recipient. `button` has a label and a link; notes follow it."""
    sender = one_line(organisation.name)
    label, link = button
    html = html_template().render(
        language=organisation.language,
        subject=subject,
        organisation=sender,
        colour=organisation.colour or USUAL_COLOUR,
        logo="",
        title=title,
        paragraphs=paragraphs,
        button=label,
        link=link,
        facts=(),
        notes=notes,
        reference=(),
        small_print="",
    )
    colon = translations(organisation.language).gettext(":")
    button_text = f"{label}{colon}\n{link}" if link else ""
    blocks = [*paragraphs, button_text, *notes, sender]
    text = "\n\n".join(block for block in blocks if block)
    return Mail("", subject, f"{text}\n", html)
