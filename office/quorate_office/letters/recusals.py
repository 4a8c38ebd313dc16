"""What a decision's description, and those whom it leaves out, are told of a conflict."""

from quorate_counting.publishing.sentences import Translate
from quorate_counting.rules import Recusal
from quorate_office.letters.agenda import one_line

_PARAGRAPH_BREAK = "\n\n"


def with_recusal_note(description: str, recusal: Recusal, reason: str, gettext: Translate) -> str:
    """Return a description that begins with their number and the `reason`, which is one line."""
    sentence = gettext(
        "{count} of the {size} directors are left out of this decision because of a conflict of "
        "interest. The reason: {reason}"
    )
    if recusal.left_out == 1:
        sentence = gettext(
            "1 of the {size} directors is left out of this decision because of a conflict of "
            "interest. The reason: {reason}"
        )
    note = sentence.format(count=recusal.left_out, size=recusal.size, reason=reason)
    return f"{note}{_PARAGRAPH_BREAK}{description}" if description else note


def without_recusal_note(description: str) -> str:
    """Undo `with_recusal_note`."""
    _, _, own_words = description.partition(_PARAGRAPH_BREAK)
    return own_words


def describe_being_left_out(title: str, committee: str, gettext: Translate) -> tuple[str, str]:
    """Return the subject and the first paragraph of the mail in place of an invitation."""
    subject = gettext("You are left out of a decision: {title}")
    news = gettext(
        "“{committee}” is asked for the decision below. An election officer has left you out "
        "because of a conflict of interest, so you cannot vote on it. You will get the result. If "
        "you think that this is wrong, tell the other members now."
    )
    committee = committee or gettext("Board or committee")  # data format 9 keeps no name
    return subject.format(title=one_line(title)), news.format(committee=one_line(committee))
