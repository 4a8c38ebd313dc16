"""The wording of errors about paper ballots."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "paper-awaited": lazy("The count waits for the paper ballots. Enter them first."),
    "paper-annulled": lazy("The election is annulled."),
    "paper-over": lazy("Voting is over, and no more paper ballots are taken."),
    "paper-refused": lazy("The servers have refused that (%(reason)s)."),
    "paper-scan-unknown": lazy(
        "This QR code belongs to none of these voters. It may be from another election. Search by "
        "name instead."
    ),
    "paper-confirmed": lazy("The tellers have confirmed the count, so it cannot change any more."),
    "paper-key-missing": lazy(
        "A member was marked at a desk that does not share its data with this one. Count the "
        "papers there."
    ),
    "paper-no-answer": lazy("Type the answer, or - for blank, or / for spoilt."),
    "paper-boxes": lazy(
        "Type %(count)s entries, one for each row from top to bottom, with - for an empty one."
    ),
    "paper-rank-gap": lazy("The ranking skips a number. Correct it, or type / for spoilt."),
    "paper-equal-ranks": lazy(
        "Two choices have the same number. Correct it, or type / for spoilt."
    ),
    "paper-one-choice": lazy("Only one choice is allowed. Correct it, or type / for spoilt."),
    "paper-choices": lazy(
        "%(least)s to %(most)s choices are allowed. Correct it, or type / for spoilt."
    ),
    "paper-twice": lazy("You have typed a number twice."),
    "paper-number": lazy("Use only the numbers from %(least)s to %(most)s."),
    "paper-weight": lazy(
        "Type the weight or share on the paper. Those of the marked members are %(weights)s."
    ),
    "paper-no-totals": lazy("Totals are not enough for this ballot. Enter the papers one by one."),
    "paper-all-zero": lazy("All totals are 0, so there is nothing to add."),
    "paper-member": lazy("This member is not marked, or has a paper already."),
    "paper-too-many": lazy(
        "That would make %(papers)s papers for %(marks)s marks. Count again, or mark the member "
        "whose mark is missing."
    ),
    "paper-too-many-of": lazy(
        "That would make %(papers)s papers of %(weight)s for %(marks)s marks. Check the weight or "
        "share, and count again."
    ),
    "paper-typed-at-desk": lazy(
        "Papers have been typed already. Finish the count, or remove them."
    ),
    "paper-tellers": lazy("Name two different tellers, each in at most %(most)s characters."),
    "paper-compare": lazy("Compare the marks with the return slips, and tick the box."),
    "paper-missing": lazy("Marks without a paper: %(missing)s. Enter the papers, or tick the box."),
    "paper-changed": lazy("A paper or a mark has changed meanwhile. Check the summary again."),
    "paper-overtaken": lazy(
        "Marks or papers were added elsewhere while this count was sent, so it is not finished. "
        "Check the numbers, and enter only the papers that they lack."
    ),
    "paper-too-late": lazy(
        "The election was closed when only %(counted)s of the %(papers)s papers were counted. If "
        "the others matter, annul it."
    ),
}
