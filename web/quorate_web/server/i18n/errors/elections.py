"""The wording of errors about elections.

The keys are the codes of messages. Pages show these texts in place of the messages' own, and fill
the placeholders with the messages' parameters.
"""

from quorate_web.server.i18n import lazy

TEXTS = {
    "cluster-clock-ahead": lazy(
        "The election clock is ahead, and takes that time for the past. Set it back from the first "
        "page of the desk."
    ),
    # An officer's actions
    "end-passed": lazy("The end has passed: nobody could vote."),
    "reason-invalid": lazy("Enter a reason in one or two sentences. Voters will see it."),
    "not-finished": lazy("Voting has not ended yet."),
    "not-a-candidate": lazy("No candidate on the ballot has this name."),
    "question-unknown": lazy("The election has no such question."),
    "runoff-file-taken": lazy("This name is taken by the file %(file)s. Choose another one."),
    # A field of the election form, or a name
    "text-missing": lazy("Fill in this field."),
    "too-long": lazy("This is too long: it has %(size)s bytes, and %(most)s are allowed."),
    "name-length": lazy("A name may have at most %(most)s bytes."),
    "invisible-character": lazy(
        "This contains an invisible character (%(character)s). Type it again."
    ),
    "duplicate": lazy("This appears twice."),
    "list-empty": lazy("Enter at least one."),
    "list-too-long": lazy("There are %(count)s, and at most %(most)s are allowed."),
    "groups-missing": lazy("Choose at least one group."),
    "end-missing": lazy("Enter when voting ends."),
    "opens-after-end": lazy("Voting must open before it ends."),
    "time-out-of-range": lazy("That time is too far away."),
    "number-range": lazy("Enter a whole number from %(least)s to %(most)s."),
    "too-many-choices": lazy("This counting method allows at most %(most)s choices."),
    "min-above-max": lazy("This is more than the most that a voter may choose: %(most)s."),
    "irv-one-seat": lazy(
        "An instant run-off elects one candidate. To elect several, choose the single "
        "transferable vote."
    ),
    "grade-count": lazy("Enter 2 to %(most)s grades, the worst first."),
    "amount-missing": lazy("Enter a share such as 1/3, or a number."),
    "fraction-invalid": lazy("Enter an exact fraction such as 2/3, or a whole percentage."),
    "fraction-range": lazy("Enter a share above 0 and up to 1, such as 2/3."),
    "more-than-all": lazy("More than all is impossible. Choose “at least”."),
    "quorum-zero": lazy("Enter 1 or more. Leave it empty to have no quorum."),
    "quorum-needs-share": lazy(
        "A quorum of both voters and weight needs a share such as 1/2, not a number."
    ),
    "option-foreign": lazy(
        "This counting method does not have this option. Clear it, or choose another method."
    ),
    "motion-seats": lazy("A motion elects nobody. Clear this field."),
    "motion-ties": lazy(
        "A tied motion is rejected, unless the chair has a casting vote. Set this back to the "
        "first option."
    ),
    "yes-no-order": lazy(
        "Leave this empty for the usual answers. Your own words must keep their order: yes, no, "
        "abstain for a motion; no, abstain, yes for candidates."
    ),
    "answer-missing": lazy("Your own answers need both a yes and a no. Fill in this field."),
    "answers-misplaced": lazy(
        "“%(choice)s” is in the wrong position, so its votes would be counted wrongly. Edit the "
        "question, and keep this order: yes, no, abstain for a motion; no, abstain, yes for "
        "candidates."
    ),
    "casting-vote-majority": lazy(
        "A casting vote decides only where the majority is more than 1/2."
    ),
    "runoff-one": lazy("Enter 2 or more, or 0 for no run-off."),
    "runoff-needs-majority": lazy(
        "A run-off follows a missed majority. Enter the majority needed too."
    ),
    "default-option-missing": lazy("This needs a default option to compare with."),
    "default-option-seats": lazy(
        "A default option is for choosing one proposal. To elect people, offer “None of the "
        "above” instead."
    ),
    "trustee-count": lazy("Enter 1 to %(most)s trustees."),
    "duration-invalid": lazy("Enter a duration such as 12h, 1d or 1w (hours, days, weeks), or 0."),
    # Warnings about an election, from the nodes
    "group-empty": lazy("No member is in the group %(group)s."),
    "group-misspelled": lazy("No member is in the group %(group)s. Did you mean %(near)s?"),
    "one-choice": lazy("Question %(number)s has only one choice. Put each choice on its own line."),
    "weight-identifies": lazy(
        "Fewer than %(least)s voters share a weight (%(weights)s). The result may reveal how they"
        " voted."
    ),
    "with-weights": lazy(" with the weight %(weights)s"),
    "paper-spoilt-identifies": lazy(
        "Fewer than %(least)s people voted on paper%(of)s, and a spoilt answer marks a paper "
        "among the opened ballots. Whoever recounts can read its other answers, and tell whose "
        "they may be."
    ),
    "secrecy-refused": lazy(
        "Fewer than %(least)s voters have the weight %(weights)s, so this vote cannot open with "
        "“Keep rare weights secret”. Vote by heads (“One vote each”), or choose “Count every "
        "ballot”, which can reveal their votes."
    ),
    "secrecy-refused-for-all": lazy(
        "All weights differ, so this vote cannot open with “Keep rare weights secret”. With “Count "
        "every ballot”, whoever recounts can read each vote. Vote by heads (“One vote each”)."
    ),
    "secrecy-none": lazy(
        "All weights differ, so whoever recounts can read each member's vote. To keep them "
        "secret, vote by heads (“One vote each”)."
    ),
    "secrecy-rare-weights": lazy(
        "Fewer than %(least)s voters have the weight %(weights)s, so whoever recounts can work "
        "out their votes. To keep them secret, vote by heads (“One vote each”)."
    ),
    "rare-weights-limited": lazy(
        "This draft needs %(least)s voters of each weight, and these have fewer: %(weights)s. To "
        "count every ballot, edit it, leave “Fewest members who may vote” empty, and save it."
    ),
    "too-few-to-count": lazy(
        "Only %(count)s may vote, and fewer than %(least)s secret ballots are never opened. "
        "Choose “Ordinary ballots”."
    ),
    "too-few-to-open": lazy(
        "%(name)s has fewer than %(least)s ballots, so its result would reveal the votes. Nothing "
        "was opened. Annul it."
    ),
    "secrecy-quorum-refused": lazy(
        "The quorum adds up the ballots' weights, and fewer than %(least)s voters have the weight "
        "%(weights)s. So this vote cannot open with “Keep rare weights secret”. Let the quorum "
        "count heads, or a meeting's attendance."
    ),
    "secrecy-quorum-reveals": lazy(
        "The quorum adds up the ballots' weights, and fewer than %(least)s voters have the weight "
        "%(weights)s. So whoever recounts can work out their votes. Let the quorum "
        "count heads, or a meeting's attendance."
    ),
    # Warnings about a draft's rules
    "yes-no-candidates": lazy(
        "Yes and No would be counted like candidates, so a tie would not reject the proposal. "
        "Make this question a motion."
    ),
    "answers-unnamed": lazy(
        "It is unclear whether “%(choice)s” means yes or no. Edit the draft, and enter what each "
        "answer counts as."
    ),
    "seats-unstated": lazy(
        "The wording speaks of %(stated)s seats, but only one would be filled. Edit the draft, "
        "and enter the number under “Seats”."
    ),
    "nobody-candidate": lazy(
        "“%(choice)s” would be counted like a candidate, and could keep only one seat vacant. "
        "Remove it, and use the setting for none of the above."
    ),
    "seats-differ": lazy(
        "Question %(number)s speaks of %(stated)s, but elects %(seats)s. Enter %(stated)s under "
        "“Seats”, or change the text."
    ),
    "votes-unusable": lazy(
        "In question %(number)s, voters can use only %(usable)s of their %(votes)s votes. Give "
        "them fewer votes, or allow more for one candidate."
    ),
    "majority-below-half": lazy(
        "Question %(number)s could be adopted with fewer yes than no votes. The usual majority is "
        "more than 1/2."
    ),
    "majority-at-half": lazy(
        "Question %(number)s would be adopted in a tie. The usual majority is more than 1/2."
    ),
    "majority-unreachable": lazy(
        "Question %(number)s cannot reach its majority: it needs %(needed)s of the %(votes)s votes "
        "of the members. Change the rule or the groups, or import your voters."
    ),
    "quorum-unreachable": lazy(
        "The quorum cannot be reached: %(needed)s must vote, and only %(voters)s may. Lower the "
        "quorum, check the groups, or import your voters."
    ),
    "quorum-weight-unreachable": lazy(
        "The quorum cannot be reached: it needs a weight of %(needed)s, and all voters together "
        "have %(weight)s. Lower the quorum, check the groups, or import your voters."
    ),
    # An election's own list of voters
    "electorate-refused": lazy(
        "The list of voters was not changed (%(reason)s). Open “Check and repair” in the settings."
    ),
    "no-electorate": lazy(
        "%(name)s has no list of voters of its own. The member list says who may vote, so change "
        "that instead."
    ),
    "notice-needs-electorate": lazy(
        "This secret ballot has no list of voters of its own, so it takes no notices. Write to "
        "the members instead."
    ),
    "check-other-electorate": lazy(
        "A list of voters waits for an announcement that this desk does not have. If that was "
        "given up, the person who runs the servers can remove it by its id, %(id)s."
    ),
}
