"""The variants of members' texts for an own word for shares. See `shares_word` for the rules."""


def _(text: str) -> str:
    """Mark a text for translation."""
    return text


REPLACED_TEXTS = {
    _("{shares}"): [
        ("Weight"),
        ("Share"),
        ("Your share"),
        ("Your weight"),
        ("Their shares"),
        ("Their weight"),
        ("Shares"),
        ("Number of votes"),
    ],
    _("{shares}."): [("Your weight.")],
    _("{shares}: {0}"): [("weight {}"), ("{} shares"), ("weight %(weight)s"), ("share %(share)s")],
    _("{shares}: {0}."): [
        ("Your share is %(share)s."),
        ("This ballot has a share of %(share)s."),
        ("This ballot has a weight of %(weight)s."),
        ("Their weight is {}."),
        ("Your ballot counts %(count)s times."),
    ],
    _("{shares}: 1."): [("Your ballot counts once.")],
    _("{shares}, on the questions that count them: {0}."): [
        ("On weighted questions your ballot counts %(count)s times."),
    ],
    _("By {shares}"): [("By weight"), ("By shares")],
    _("By {shares}: {0}"): [("By weight: {}"), ("By shares: {}")],
    _("Partly by {shares}"): [("Partly by weight")],
    _("{0} by {shares}"): [("{} by weight"), ("{} by shares")],
    _("{0}, counted by {shares}"): [("{}, counted by weight"), ("{}, counted by shares")],
    _("By {shares}, that is {0} of {1} ({2})."): [("By weight, that is {} of {} ({}).")],
    _("Votes are counted by {shares}."): [
        ("Votes are counted by weight."),
        ("Each ballot counts with its voter's weight."),
        ("Each ballot counts with its voter's share."),
    ],
    _("{shares} of those who voted: {0} of {1} ({2})."): [
        ("A weight of {} of {} voted ({})."),
        ("{} of {} shares voted ({})."),
    ],
    _("{shares} of those who voted: {0}."): [("Shares that voted: {voted}.")],
    _("{shares} of those present or represented: {0} of {1}."): [
        ("Shares present or represented: %(part)s of %(whole)s.")
    ],
    _("needed in {shares}: {0}"): [("%(count)s shares needed"), ("a weight of %(count)s needed")],
    _("The quorum in {shares} was {0}."): [
        ("The quorum was a weight of {needed}."),
        ("The quorum was {needed} shares."),
    ],
    _("The quorum in {shares} was {0}. {shares} of those who voted: {1}."): [
        ("The quorum was a weight of {needed}, and {voted} was cast.")
    ],
    _("The quorum in {shares} was {0} of {1}, that is {2}."): [
        ("The quorum was {share} of all {of} shares, that is {needed}."),
        ("The quorum was {share} of the total weight of {of}, that is {needed}."),
    ],
    _("The quorum in {shares} was {0} of {1}, that is {2}. {shares} of those who voted: {3}."): [
        ("The quorum was {share} of the total weight of {of}, that is {needed}; {voted} was cast.")
    ],
    _("those who vote must hold {0} in {shares}"): [
        ("ballots with a total weight of {} must be cast"),
        ("{} shares must vote"),
    ],
    _("those who vote must hold {0} of the total in {shares}"): [
        ("{} of the total weight must be cast"),
        ("{} of all shares must vote"),
    ],
    _("those present must hold {0} in {shares}"): [
        ("a weight of {} must be present"),
        ("{} shares must be present"),
    ],
    _("those present must hold {0} of the total in {shares}"): [
        ("{} of the total weight must be present"),
        ("{} of all shares must be present"),
    ],
    _("those present or represented must hold {0} in {shares}"): [
        ("a weight of {} must be present or represented"),
        ("{} shares must be present or represented"),
    ],
    _("those present or represented must hold {0} of the total in {shares}"): [
        ("{} of the total weight must be present or represented"),
        ("{} of all shares must be present or represented"),
    ],
    _("The majority by {shares} was missed."): [
        ("The majority by weight was missed."),
        ("The majority by shares was missed."),
    ],
    _("The annulled totals by {shares}: {0}."): [("The annulled totals by weight: {}.")],
    _("{shares} of the disputed votes: {0}."): [("The disputed weight is {}.")],
    _("Changes in {shares} after the meeting began: {0}."): [
        ("Weights changed after the meeting began: {}.")
    ],
    _("Voters who hold {0} in {shares}: {1}."): [
        ("Voters with a share of {share}: {holders}."),
        ("Voters with weight {weight}: {holders}."),
    ],
    _(
        "Votes count by {shares}. The totals can give your vote away, and whoever recounts may "
        "see it."
    ): [
        (
            "Votes count by shares. The totals can give your vote away, and whoever recounts may "
            "see it."
        )
    ],
    _("The quorum counts by {shares}, so whoever recounts may see your vote."): [
        ("The quorum counts by shares, so whoever recounts may see your vote.")
    ],
    _(
        "In a count by {shares}, your ballot counts once, or with the amount on your "
        "invitation. If few who vote hold the same amount in {shares} as you, the result can "
        "reveal how you voted."
    ): [
        (
            "Where ballots are weighted, yours counts with the share on your invitation. If few "
            "others with the same share vote, the result can reveal how you voted."
        ),
        (
            "Your ballot counts once, or as many times as the weight on your invitation. If few "
            "others of your weight vote, the result can reveal how you voted."
        ),
    ],
    _(
        "Ballots that their voters say they did not cast: {count}, with {weight} in {shares} "
        "in all. They count."
    ): [
        (
            "Ballots that their voters say they did not cast: {count}, with a weight of {weight} "
            "in all. They count."
        )
    ],
    _(
        "Even if fewer than {least} ballots with the same amount in {shares} are cast, they "
        "are opened and counted. Then others may find out how these people voted."
    ): [
        (
            "Even if fewer than {least} ballots of one weight are cast, they are opened and "
            "counted. Then others may find out how these people voted."
        )
    ],
    _(
        "If fewer than {least} ballots have the same amount in {shares}, they stay locked and "
        "do not count."
    ): [
        (
            "If fewer than %(least)s ballots have the same weight, they stay locked and do not "
            "count."
        ),
    ],
    _(
        "If fewer than {least} ballots with the same amount in {shares} are cast, they are "
        "never opened, and do not count."
    ): [
        (
            "If fewer than {least} ballots of one weight are cast, they are never opened, and do "
            "not count."
        )
    ],
    _(
        "In any election, the result itself can reveal your vote: if very few vote, if all "
        "agree, or if ballots are weighted and few others have your amount in {shares}. "
        "Whether you voted is no secret from the officers."
    ): [
        (
            "In any election, the result itself can reveal your vote: if very few vote, if all "
            "agree, or if ballots are weighted and few others have your weight. Whether you voted "
            "is no secret from the officers."
        )
    ],
    _(
        "Not secret: the servers' operators could read your vote, and a rare amount in "
        "{shares} can reveal it."
    ): [
        (
            "Not secret: the servers' operators could read your vote, and a rare weight can reveal "
            "it."
        )
    ],
    _("So few ballots had {} in {shares} that they stay unopened, and don't count."): [
        ("So few ballots had weight {} that they stay unopened, and don't count.")
    ],
    _(
        "The numbers that voted, with their amounts in {shares}, and all votes, shuffled and "
        "without numbers. No names, but anyone with the list of voters knows your number."
    ): [
        (
            "The numbers that voted, with their weights, and all votes, shuffled and without "
            "numbers. No names, but anyone with the list of voters knows your number."
        )
    ],
    _(
        "Too few ballots have the same amount in {shares} as yours, so they stay locked and do "
        "not count."
    ): [("Too few ballots have the same weight as yours, so they stay locked and do not count.")],
    _(
        "Votes that their voters dispute: {count}, with {weight} in {shares} in all. Marks for "
        "paper among them: {marks}. No ballot is taken out of the count."
    ): [
        (
            "Votes that their voters dispute: {count}, with a weight of {weight} in all. Marks for "
            "paper among them: {marks}. No ballot is taken out of the count."
        )
    ],
    _(
        "Votes withheld: {}. Too few ballots have their amount in {shares} to keep them "
        "secret, so they stay unopened."
    ): [
        (
            "Votes withheld: {}. Too few ballots have their weight to keep them secret, so they "
            "stay unopened."
        )
    ],
    _(
        "Your ballot was encrypted for {sealed} in {shares}, but the list of voters has "
        "{weight}, so it does not open."
    ): [
        (
            "Your ballot was encrypted for a weight of {sealed}, but the list of voters has "
            "{weight}, so it does not open."
        )
    ],
    _("A name that few voters write can show your amount in {shares}, and so who you are."): [
        ("A name that few voters write can show your share, and so who you are.")
    ],
    _(
        "The numbers that voted, with their amounts in {shares}, and the totals. The votes may be "
        "published too, shuffled and without numbers. No names, but anyone with the list of voters "
        "knows your number."
    ): [
        (
            "The numbers that voted, with their weights, and the totals. The votes may be "
            "published too, shuffled and without numbers. No names, but anyone with the list of "
            "voters knows your number."
        )
    ],
    _(
        "Your browser has not recounted the votes. Few ballots have one of the amounts in "
        "{shares}, so members get hashes in place of the votes. Compare the record's totals with "
        "the result page:"
    ): [
        (
            "Your browser has not recounted the votes. One weight has few ballots, so members get "
            "hashes in place of the votes. Compare the record's totals with the result page:"
        )
    ],
}
"""Each variant, with the English texts that it replaces."""
