"""The wording of errors about shares, and about the settings for paper and double majorities.

The keys are the codes of messages. Pages show these texts in place of the messages' own, and fill
the placeholders with the messages' parameters.
"""

from quorate_web.server.i18n import lazy

TEXTS = {
    # A member's share
    "share-decimal": lazy("%(whole)s.%(decimals)s"),
    "share-ambiguous": lazy("The share %(share)s may have decimals or thousands."),
    "share-invalid": lazy("%(share)s is not a valid share. Write a number such as %(example)s."),
    "share-too-fine": lazy(
        "The share %(share)s cannot be kept exactly in steps of %(unit)s, and is never rounded. "
        "Correct it, or import the whole member list with finer shares or with fractions."
    ),
    "share-too-large": lazy(
        "The share %(share)s is above the limit of %(most)s. Correct it, or give all shares fewer "
        "digits."
    ),
    "share-missing": lazy("%(name)s has no share. Every member of this list needs one."),
    "share-empty": lazy("Enter the member's share."),
    # The totals of a show of hands
    "hands-impossible": lazy(
        "These hands cannot add up to %(total)s, since those entitled have from %(least)s to "
        "%(most)s each. Enter the sum of what they hold, or tick the members."
    ),
    # The list's unit
    "weight-unit-partial": lazy(
        "These shares need steps of %(unit)s, unlike those that you have. So your file must have "
        "every member, and it lacks %(names)s. Add them to the file, or choose to remove them."
    ),
    "weight-unit-in-use": lazy(
        "These shares need other steps than those that you have, and %(names)s is under way. "
        "Import the list when that is over."
    ),
    "weight-unit-in-rule": lazy(
        "These shares would change the meaning of a quorum in %(names)s. First "
        "write that quorum as a fraction, such as 1/2."
    ),
    # Settings
    "heads-majority-unweighted": lazy(
        "A majority of both heads and shares needs a vote that is counted by weight. Choose that, "
        "or untick this rule."
    ),
}
