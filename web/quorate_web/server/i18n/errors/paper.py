"""The wording of errors about paper ballots.

The keys are the codes of messages. Pages show these texts in place of the messages' own, and fill
the placeholders with the messages' parameters.
"""

from quorate_web.server.i18n import lazy

TEXTS = {
    "paper-awaited": lazy("The count waits for the paper ballots. Enter them first."),
    "paper-typed-at-desk": lazy(
        "Papers have been typed already. Finish the count, or remove them."
    ),
    "paper-tellers": lazy("Name two different tellers, each in at most %(most)s characters."),
    "paper-compare": lazy("Compare the marks with the return slips, and tick the box."),
    "paper-missing": lazy("Marks without a paper: %(missing)s. Enter the papers, or tick the box."),
}
