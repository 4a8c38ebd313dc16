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
    _("{shares}: {0} is not a whole number from 1 to {1}."): [
        ("The weight %(weight)s is not a whole number from 1 to %(most)s."),
    ],
    _("{shares}: enter a whole number from 1 to 1,000,000."): [
        ("A weight is a whole number from 1 to 1,000,000."),
    ],
    _(
        "A majority by both heads and {shares} needs a vote that is counted by {shares}. Choose "
        "that, or untick this rule."
    ): [
        (
            "A majority of both heads and shares needs a vote that is counted by weight. Choose "
            "that, or untick this rule."
        ),
    ],
    _(
        "Fewer than {0} voters have these amounts in {shares}: {1}. A rare amount can identify a "
        "voter. Group voters into bands of equal amounts, vote by heads (“One vote each”), or "
        "choose “Count every ballot”, which can reveal their votes."
    ): [
        (
            "Fewer than %(least)s voters have these weights: %(weights)s. A rare weight can "
            "identify a voter. Group voters into bands of equal weight, vote by heads (“One vote "
            "each”), or choose “Count every ballot”, which can reveal their votes."
        ),
    ],
    _(
        "Fewer than {0} of those who may vote hold {1} in {shares}, so the result would show their "
        "votes. Choose “Count every ballot”, give everybody one vote, or vote openly."
    ): [
        (
            "Fewer than %(least)s of those who may vote have the weight %(weights)s, so the result "
            "would show their votes. Choose “Count every ballot”, give everybody one vote, or "
            "vote openly."
        ),
    ],
    _("In one row, the number of members does not fit their amount in {shares}. Check both."): [
        ("In one row, the number of members does not fit their weight. Check both."),
    ],
    _("A quorum by both voters and {shares} needs a fraction such as 1/2, not a number."): [
        ("A quorum of both voters and weight needs a share such as 1/2, not a number."),
    ],
    _(
        "Fewer than {0} voters hold the same amount in {shares} ({1}). The result may reveal how "
        "they voted."
    ): [
        (
            "Fewer than %(least)s voters share a weight (%(weights)s). The result may reveal how "
            "they voted."
        ),
    ],
    _(" with {0} in {shares}"): [
        (" with the weight %(weights)s"),
    ],
    _(
        "Fewer than {0} voters hold {1} in {shares}, so this vote cannot open with “Keep rare "
        "amounts in {shares} secret”. Vote by heads (“One vote each”), or choose “Count every "
        "ballot”, which can reveal their votes."
    ): [
        (
            "Fewer than %(least)s voters have the weight %(weights)s, so this vote cannot open "
            "with “Keep rare weights secret”. Vote by heads (“One vote each”), or choose “Count "
            "every ballot”, which can reveal their votes."
        ),
    ],
    _(
        "All amounts in {shares} differ, so this vote cannot open with “Keep rare amounts in "
        "{shares} secret”. With “Count every ballot”, whoever recounts can read each vote. Vote by "
        "heads (“One vote each”)."
    ): [
        (
            "All weights differ, so this vote cannot open with “Keep rare weights secret”. With "
            "“Count every ballot”, whoever recounts can read each vote. Vote by heads (“One vote "
            "each”)."
        ),
    ],
    _(
        "All amounts in {shares} differ, so whoever recounts can read each member's vote. To keep "
        "them secret, vote by heads (“One vote each”)."
    ): [
        (
            "All weights differ, so whoever recounts can read each member's vote. To keep them "
            "secret, vote by heads (“One vote each”)."
        ),
    ],
    _(
        "Fewer than {0} voters hold {1} in {shares}, so whoever recounts can work out their votes. "
        "To keep them secret, vote by heads (“One vote each”)."
    ): [
        (
            "Fewer than %(least)s voters have the weight %(weights)s, so whoever recounts can work "
            "out their votes. To keep them secret, vote by heads (“One vote each”)."
        ),
    ],
    _(
        "This draft needs {0} voters with each amount in {shares}, and these have fewer: {1}. To "
        "count every ballot, edit it, leave “Fewest members who may vote” empty, and save it."
    ): [
        (
            "This draft needs %(least)s voters of each weight, and these have fewer: %(weights)s. "
            "To count every ballot, edit it, leave “Fewest members who may vote” empty, and save "
            "it."
        ),
    ],
    _(
        "The quorum counts by {shares}, and fewer than {0} voters hold {1}. So this vote cannot "
        "open with “Keep rare amounts in {shares} secret”. Let the quorum count heads, or a "
        "meeting's attendance."
    ): [
        (
            "The quorum adds up the ballots' weights, and fewer than %(least)s voters have the "
            "weight %(weights)s. So this vote cannot open with “Keep rare weights secret”. Let the "
            "quorum count heads, or a meeting's attendance."
        ),
    ],
    _(
        "The quorum counts by {shares}, and fewer than {0} voters hold {1}. So whoever recounts "
        "can work out their votes. Let the quorum count heads, or a meeting's attendance."
    ): [
        (
            "The quorum adds up the ballots' weights, and fewer than %(least)s voters have the "
            "weight %(weights)s. So whoever recounts can work out their votes. Let the quorum "
            "count heads, or a meeting's attendance."
        ),
    ],
    _(
        "The quorum cannot be reached: it needs {0} in {shares}, and all voters together have {1}. "
        "Lower the quorum, check the groups, or import your voters."
    ): [
        (
            "The quorum cannot be reached: it needs a weight of %(needed)s, and all voters "
            "together have %(weight)s. Lower the quorum, check the groups, or import your voters."
        ),
    ],
    _("Choose “Count every ballot” or “Keep rare amounts in {shares} secret”."): [
        ("Choose “Count every ballot” or “Keep rare weights secret”."),
    ],
    _(
        "Edit each secret vote, and choose “Count every ballot” or “Keep rare amounts in {shares} "
        "secret”."
    ): [
        ("Edit each secret vote, and choose “Count every ballot” or “Keep rare weights secret”."),
    ],
    _("Keep rare amounts in {shares} secret"): [
        ("Keep rare weights secret"),
    ],
    _(
        "Any amounts in {shares} are allowed. If only one member with an amount votes, whoever "
        "opens or recounts the ballots can read that vote."
    ): [
        (
            "Any weights are allowed. If only one member of a weight votes, whoever opens or "
            "recounts the ballots can read that vote."
        ),
    ],
    _(
        "Several members must hold each amount in {shares}. If too few of them vote, their ballots "
        "are withheld and not counted, and there may be no decision."
    ): [
        (
            "Several members must share each weight. If too few of them vote, their ballots are "
            "withheld and not counted, and there may be no decision."
        ),
    ],
    _("In a secret vote by {shares}, a rare amount can reveal a vote. What matters more?"): [
        ("In a secret vote with weights, a rare weight can reveal a vote. What matters more?"),
    ],
    _("That holds for each amount in {shares}."): [
        ("That holds for each weight."),
    ],
    _("{shares}: {0}, which is {1} of the total of {2}."): [
        ("The weight %(weight)s is %(part)s of all weights, which add up to %(total)s."),
        ("The share %(share)s is %(part)s of all shares, which add up to %(total)s."),
    ],
    _(
        "With the usual settings, an election keeps the voters and the amounts in {shares} that it "
        "opened with, but you can add forgotten members and replace codes. A meeting follows the "
        "member list."
    ): [
        (
            "With the usual settings, an election keeps the voters and weights that it opened "
            "with, but you can add forgotten members and replace codes. A meeting follows the "
            "member list."
        ),
    ],
    _(
        "Everybody who is in its groups now can vote, with the amount in {shares} that they have "
        "now. Later changes to the member list do not affect that."
    ): [
        (
            "Everybody who is in its groups now can vote, with the weight that they have now. "
            "Later changes to the member list do not affect that."
        ),
    ],
    _(
        "If you count every ballot, whoever recounts can read the vote of a member who is alone "
        "with their amount in {shares}."
    ): [
        (
            "If you count every ballot, whoever recounts can read the vote of a member who is "
            "alone with their weight."
        ),
    ],
    _(
        "Each paper shows its amount in {shares}, because the count needs it. Only one or two "
        "members have each of these:"
    ): [
        (
            "Each paper shows its weight or share, because the count needs it. Only one or two "
            "members have each of these:"
        ),
    ],
    _(
        "Each paper needs its member's amount in {shares}. Print it, or write it in when you hand "
        "the paper out."
    ): [
        (
            "Each paper needs its member's weight or share. Print it, or write it in when you hand "
            "the paper out."
        ),
    ],
    _("There is one paper for each amount in {shares}. Hand each member the one with theirs."): [
        ("There is one paper for each weight or share. Hand each member the one with theirs."),
    ],
    _(
        "Both come in the same order. Check that the amount in {shares} on each paper is that on "
        "its slip."
    ): [
        (
            "Both come in the same order. Check that the weight or share on each paper is that on "
            "its slip."
        ),
    ],
    _(
        "Count each paper once, whatever its amount in {shares}. Add the totals of each amount "
        "separately."
    ): [
        (
            "Count each paper once, whatever its weight. Add the totals of each weight or share "
            "separately."
        ),
    ],
    _(
        "The members hold {0} different amounts in {shares}, and at most {1} are allowed. Group "
        "voters into bands of equal amounts."
    ): [
        (
            "The members have %(count)s different weights, and at most %(most)s are allowed. Group "
            "voters into bands of equal weight."
        ),
    ],
    _(
        "Fewer than {0} ballots have {1} in {shares}. If voting ends now, these ballots ({2}) are "
        "withheld and not counted, and there may be no decision."
    ): [
        (
            "Fewer than %(least)s ballots have the weight %(weights)s. If voting ends now, these "
            "ballots (%(count)s) are withheld and not counted, and there may be no decision."
        ),
    ],
    _(
        "Those entitled have fewer votes than that today, and the members or their amounts in "
        "{shares} have changed since that time. If the numbers are right, undo that change first."
    ): [
        (
            "Those entitled have fewer votes than that today, and the members or their weights "
            "have changed since that time. If the numbers are right, undo that change first."
        ),
    ],
    _(
        "The members or their amounts in {shares} have changed since that time. The quorum and the "
        "majorities are reckoned with today's."
    ): [
        (
            "The members or their weights have changed since that time. The quorum and the "
            "majorities are reckoned with today's."
        ),
    ],
    _(
        "This vote has been edited since that time. Today's wording, majority and exclusions "
        "apply, and today's choice between heads and {shares}."
    ): [
        (
            "This vote has been edited since that time. Today's wording, majority, weighting and "
            "exclusions apply."
        ),
    ],
    _(
        "That makes {0} papers of {1} for {2} marks. Check the amount in {shares}, and count again."
    ): [
        (
            "That makes %(papers)s papers of %(weight)s for %(marks)s marks. Check the weight or "
            "share, and count again."
        ),
    ],
    _("Type the amount in {shares} on the paper. Those of the marked members are {0}."): [
        ("Type the weight or share on the paper. Those of the marked members are %(weights)s."),
    ],
    _(
        "{0} holds {1} in {shares}, which nobody else in this secret ballot does. The result would "
        "show their vote, so they cannot be added with it."
    ): [
        (
            "%(name)s has the weight %(weight)s, which nobody else in this secret ballot has. The "
            "result would show their vote, so they cannot be added with it."
        ),
    ],
    _(
        "The members' amounts have decimals, so a quorum by {shares} cannot be a fixed number. "
        "Write it as a fraction of the total, such as 1/2."
    ): [
        (
            "The members have shares with decimals, so a quorum by weight cannot be a fixed "
            'number. Write it as a fraction of all shares, such as "1/2".'
        ),
    ],
    _(
        "Only {0} voted online with {1} in {shares}. The tellers know the papers, so the result "
        "may show them how these members voted."
    ): [
        (
            "Only %(online)s voted online with the weight %(weights)s. The tellers know the "
            "papers, so the result may show them how these members voted."
        ),
    ],
    _(
        "Fewer than {0} people cast the ballots with {1} in {shares}. A holder of proxies knows "
        "their own, so the result can reveal the other votes."
    ): [
        (
            "Fewer than %(least)s people cast the ballots with the weight %(weights)s. A holder of "
            "proxies knows their own, so the result can reveal the other votes."
        ),
    ],
    _(
        "Even with trustees, officers and whoever recounts could see the vote of a member with a "
        "rare amount in {shares}. The totals can give it away too."
    ): [
        (
            "Even with trustees, officers and whoever recounts could see the vote of a member with "
            "a rare share. The totals can give it away too."
        ),
    ],
    _(
        "Where few voters hold the same amount in {shares}, this file has no single votes. For a "
        "recount, ask your operator for the full record."
    ): [
        (
            "Where few voters have the same share, this file has no single votes. For a recount, "
            "ask your operator for the full record."
        ),
    ],
    _(
        "This file can show how members with a rare amount in {shares} voted. Give it only to an "
        "auditor."
    ): [
        ("This file can show how members with a rare share voted. Give it only to an auditor."),
    ],
}
"""Each variant, with the English texts that it replaces."""
