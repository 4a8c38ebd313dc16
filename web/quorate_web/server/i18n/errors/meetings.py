"""The wording of errors about meetings."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # A meeting's members and votes
    "proxy-not-secret": lazy(
        "This desk lacks the holder's code, so this proxy cannot vote in secret."
    ),
    "meeting-code-used": lazy(
        "The code of %(name)s has voted in the open vote, and that ballot stays. Replace the code "
        "after the vote. If they did not cast the ballot, note a dispute below."
    ),
    "vote-unknown": lazy("This vote has been deleted."),
    "vote-not-opened": lazy("Voting has not opened yet."),
    "vote-opening": lazy("This vote is not open yet. Wait, or annul it."),
    "vote-open": lazy("This vote is still open. Close it first."),
    "vote-over": lazy("This vote is over. You can repeat it."),
    "vote-without-ballots": lazy("Nobody has voted yet. To stop this vote, annul it."),
    "vote-too-few-ballots": lazy(
        "With fewer than %(least)s ballots, a secret vote cannot be counted. Wait for more, or "
        "annul it."
    ),
    "vote-unfinished": lazy("A vote has no result yet. Finish or annul it first."),
    "vote-uncounted": lazy("Nothing is counted yet."),
    # Secret votes in a meeting
    "charter-unknown": lazy("This meeting's secret votes need a newer version of Quorate."),
    "meeting-key-missing": lazy(
        "The meeting's key is not at this desk. Restore it from its backup, under Secret votes."
    ),
    "tellers-invalid": lazy("Enter up to %(most)s different names, one on each line."),
    "secret-vote-rare-weights": lazy(
        "Fewer than %(least)s of those who may vote have the weight %(weights)s, so the result "
        "would show their votes. Choose “Count every ballot”, give everybody one vote, or vote "
        "openly."
    ),
}
