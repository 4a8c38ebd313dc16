"""The wording of errors about a show of hands, and about a vote that waits for paper."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "hands-vote-over": lazy(
        "This vote is over. To replace its result by a show of hands, annul it first."
    ),
    "hands-time-missing": lazy("The meeting has ended. Enter when the show of hands was held."),
    "hands-time-outside": lazy("Enter a time during the meeting, and not in the future."),
    "hands-needs-upgrade": lazy(
        "To enter it again after the meeting, every server needs version 0.5. Ask your operator."
    ),
    "hands-unfit": lazy("In one row, the number of members does not fit their weight. Check both."),
    "vote-awaits-paper": lazy("A vote waits for its paper ballots. Enter them first, or annul it."),
}
