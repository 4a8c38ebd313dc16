"""The wording of errors about a show of hands, and about a vote that waits for paper."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "hands-secret": lazy("A secret vote cannot be a show of hands, which everybody sees."),
    "hands-roll-call": lazy("A roll call cannot be a show of hands, whose totals name nobody."),
    "hands-unsuitable": lazy(
        "A show of hands needs one question, in which everybody chooses one answer."
    ),
    "hands-vote-over": lazy(
        "This vote is over. To replace its result by a show of hands, annul it first."
    ),
    "hands-time-missing": lazy("The meeting has ended. Enter when the show of hands was held."),
    "hands-time-outside": lazy("Enter a time during the meeting, and not in the future."),
    "hands-changed": lazy("The attendance has changed, and with it the outcome. Look at it again."),
    "hands-needs-upgrade": lazy(
        "To enter it again after the meeting, every server needs version 0.5. Ask your operator."
    ),
    "hands-terms-changed": lazy(
        "The meeting's settings have changed since that time. Today's quorum rule applies."
    ),
    "hands-draft-changed": lazy(
        "This vote has been edited since that time. Today's wording, majority, weighting and "
        "exclusions apply."
    ),
    "hands-members-changed": lazy(
        "The members or their weights have changed since that time. The quorum and the majorities "
        "are reckoned with today's."
    ),
    "hands-member-added": lazy("%(name)s was added."),
    "hands-member-removed": lazy("%(name)s was removed."),
    "hands-weight-changed": lazy("%(name)s had %(old)s, and now has %(new)s."),
    "hands-more-changed": lazy("Further members who changed: %(count)s."),
    "hands-none": lazy("All totals are 0. Enter how many voted for each choice."),
    "hands-too-many": lazy(
        "That is %(total)s votes, and only %(most)s members were entitled. Check the numbers and "
        "the attendance."
    ),
    "hands-too-many-now": lazy(
        "Those entitled have fewer votes than that today, and the members or their weights have "
        "changed since that time. If the numbers are right, undo that change first."
    ),
    "hands-too-heavy": lazy(
        "That adds up to %(total)s, and those entitled had only %(most)s. Check the numbers and "
        "the attendance."
    ),
    "hands-unfit": lazy("In one row, the number of members does not fit their weight. Check both."),
    "vote-awaits-paper": lazy("A vote waits for its paper ballots. Enter them first, or annul it."),
}
