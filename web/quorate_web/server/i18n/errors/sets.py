"""The desk's wording of errors about sets of elections."""

from collections.abc import Mapping

from quorate_web.server.i18n import Text, lazy

TEXTS: Mapping[str, Text] = {
    "set-changed-after-start": lazy(
        "The draft was changed after %(name)s began to open. Finish opening it on its own page, "
        "or annul it there."
    ),
    "set-definitions-missing": lazy(
        "This desk lacks the ballots of %(name)s. Finish opening it at the desk that began, or "
        "annul it."
    ),
    "set-foreign-group": lazy(
        "The group %(group)s may not vote in this election. Tick it for the election, or untick "
        "it for this question."
    ),
    "set-interrupted": lazy(
        "Opening %(name)s was interrupted. Ballots that are missing: %(missing)s of %(total)s. "
        "Finish opening it first."
    ),
    "set-with-trustees": lazy(
        "An election with questions for some groups cannot have trustees. Hold the key yourself, "
        "or make one election for each group."
    ),
    "set-with-lasting-codes": lazy(
        "An election with questions for some groups needs codes of its own, since a lasting code "
        "would link a member's ballots. Choose new codes for this election."
    ),
}
