"""The mail that tells a trustee that it is their turn.

It never has the election's fingerprint, which trustees must compare by another channel.
"""

from quorate_office.letters.wording import Wording
from quorate_office.mail.compose import html_template
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation import Organisation
from quorate_office.relay.turns import Turn


def compose_turn(
    organisation: Organisation, title: str, turn: Turn, address: str, link: str
) -> Mail:
    """Return the mail for one turn."""
    say, title, sender = (
        Wording(organisation.language).plain,
        one_line(title),
        one_line(organisation.name),
    )
    subject = say(f"trustee.{turn.task}.subject", title=title)
    paragraphs = [
        say("mail.greeting", name=one_line(turn.trustee)),
        *([say("trustee.lost", name=one_line(turn.owner))] if turn.owner else []),
        say(f"trustee.{turn.task}.text", title=title),
    ]
    button, notes = say("trustee.button"), [say("trustee.keep"), say("trustee.saved")]
    if organisation.contact:
        notes.append(say("letter.ask", contact=one_line(organisation.contact)))
    html = html_template().render(
        language=organisation.language,
        subject=subject,
        organisation=sender,
        logo="",
        title=title,
        paragraphs=paragraphs,
        button=button,
        link=link,
        facts=(),
        notes=notes,
        reference=(),
        small_print="",
    )
    text = "\n\n".join(filter(None, (*paragraphs, f"{button}:\n{link}", *notes, sender)))
    return Mail(address, subject, f"{text}\n", html)
