"""The mails that tell a trustee, or the officer, that it is their turn.

They never have the election's fingerprint, which trustees must compare by another channel.
"""

from collections.abc import Sequence

from quorate_office.letters.wording import Wording
from quorate_office.mail.compose import html_template
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.turns import Turn


def compose_turn(
    organisation: Organisation, title: str, turn: Turn, address: str, link: str
) -> Mail:
    """Return the mail for one turn."""
    organisation = organisation.for_officers
    say = Wording(organisation.language).plain
    title = one_line(title)
    paragraphs = [
        say("mail.greeting", name=one_line(turn.trustee)),
        *([say("trustee.lost", name=one_line(turn.owner))] if turn.owner else []),
        say(f"trustee.{turn.task}.text", title=title),
    ]
    notes = [say("trustee.keep"), say("trustee.saved")]
    if organisation.contact:
        notes.append(say("letter.ask", contact=one_line(organisation.contact)))
    subject = say(f"trustee.{turn.task}.subject", title=title)
    button = say("trustee.button"), link
    return _mail(organisation, subject, title, paragraphs, button, notes)._replace(to=address)


def compose_officer_turn(
    organisation: Organisation, title: str, task: str, trustee: str, desk: str
) -> Mail:
    """Return the mail for one of `Progress.officer_turns`. `desk` is a hosted one's address."""
    organisation = organisation.for_officers
    say = Wording(organisation.language).plain
    title = one_line(title)
    paragraphs = [say(f"officer.{task}", title=title, name=one_line(trustee))]
    subject = say("officer.subject", title=title)
    return _mail(organisation, subject, title, paragraphs, (say("officer.button"), desk), ())


def compose_note(
    organisation: Organisation,
    subject: str,
    title: str,
    paragraphs: Sequence[str],
    button: tuple[str, str] = ("", ""),
) -> Mail:
    """Return any other single mail. `button` has a label and a link."""
    return _mail(organisation, subject, title, paragraphs, button, ())


def _mail(  # noqa: PLR0913, PLR0917 - all that it is made of
    organisation: Organisation,
    subject: str,
    title: str,
    paragraphs: Sequence[str],
    button: tuple[str, str],
    notes: Sequence[str],
) -> Mail:
    sender, (label, link) = one_line(organisation.name), button
    html = html_template().render(
        language=organisation.language,
        subject=subject,
        organisation=sender,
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
    text = "\n\n".join(filter(None, (*paragraphs, link and f"{label}:\n{link}", *notes, sender)))
    return Mail("", subject, f"{text}\n", html)
