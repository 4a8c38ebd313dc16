"""The variants of the desk's texts for an own word for shares. See `shares_word` for the rules."""


def _(text: str) -> str:
    """Mark a text for translation."""
    return text


REPLACED_TEXTS = {
    _("{shares} in all: {0}."): [
        ("The shares add up to %(total)s."),
        ("Their shares add up to %(total)s."),
        ("Their weights add up to %(total)s."),
    ],
    _("{shares}: {0}, needed: {1}."): [
        ("Shares: %(voted)s, needed: %(needed)s."),
        ("Weight: %(voted)s, needed: %(needed)s."),
    ],
    _("Count the ballots by {shares}"): [("Count each ballot with its voter's weight")],
    _("by their voters' {shares}"): [("by their voters' weights")],
    _("of the total in {shares}"): [("of the total weight")],
    _("of the members and of the total in {shares}"): [("of the members and of the weight")],
    _("of the voters and of the total in {shares}"): [("of the voters and of the weight")],
    _("Add up the {shares} of the members who voted for each choice."): [
        ("Add up the shares of the members who voted for each choice."),
        ("Add up the weights of the members who voted for each choice."),
    ],
    _("Each voter has one vote, whatever their {shares}."): [
        ("Each voter has one vote, whatever their weight.")
    ],
    _("It needs a majority by both heads and {shares}"): [
        ("It needs a majority of both heads and shares")
    ],
    _("Tick “It needs a majority by both heads and {shares}”, or clear this."): [
        ("Tick “It needs a majority of both heads and shares”, or clear this.")
    ],
    _("If you leave it empty, the majority by heads is the same as that by {shares}."): [
        ("If you leave it empty, heads need the same majority as shares.")
    ],
    _("The ballots are counted twice: by {shares}, and with one vote each."): [
        ("The ballots are counted twice: by weight, and with one vote each.")
    ],
    _("Secret votes now count by {shares}"): [("Secret votes now count by weight")],
    _("Members differ in {shares}. Edit the draft, and choose “By {shares}” or “One vote each”."): [
        (
            "Members have different weights. Edit the draft, and choose “By weight” or “One vote "
            "each”."
        )
    ],
    _(
        "Members differ in {shares}. In the meeting's settings, choose “By {shares}” or “One vote "
        "each”."
    ): [
        (
            "Members have different weights. In the meeting's settings, choose “By weight” or “One "
            "vote each”."
        )
    ],
    _("Enter the member's {shares}."): [("Enter the member's share.")],
    _("Here each paper counts once. The result is counted by {shares}."): [
        ("Here each paper counts once. The result applies the weights.")
    ],
    _("Trustees hold the keys instead of you. Rare amounts in {shares} can still reveal votes."): [
        ("Trustees hold the keys instead of you. Rare shares can still reveal votes.")
    ],
}
"""Each variant, with the English texts that it replaces."""
