"""Lets a story's officers make elections and meetings as versions up to 0.7 did by default.

Those are public, and follow the roll or freeze it. Today's officers cannot make one, but every
later step must still serve the ones that exist. So only the settling of their terms is replaced.
"""

from contextlib import ExitStack, contextmanager
from unittest.mock import patch

from quorate_client import ActionOutcome, LocalError
from quorate_office import terms
from quorate_office.elections import repeating
from quorate_office.meetings import changes, file_import
from quorate_office.sealed import announcing, setup_folder


def _freeze_roll(client, setup, written):
    draft = setup.draft()
    for content in written.attachments.values():
        client.put_attachment(content)
    outcome = ActionOutcome.ROLL_DIFFERS
    while outcome == ActionOutcome.ROLL_DIFFERS:
        definition = client.define_sealed(written, draft.election_id, setup.keys(draft))
        outcome = client.freeze_roll(definition).outcome
    if outcome != ActionOutcome.DONE:
        raise LocalError(f"the roll was not frozen: {outcome.name}")
    return definition


@contextmanager
def older_terms(applies):
    """While `applies()`, whatever is written without `codes` stays without them."""
    keeps_course_rules = terms._keeps_course_rules  # noqa: SLF001
    with_usual_access = terms.with_usual_access
    inherit = terms.inherit
    settle_meeting = terms.settle_meeting
    write_electorate = announcing._write_electorate  # noqa: SLF001

    def is_older(document):
        return applies() and not document.codes

    def keeps_older_rules(client, folder, definition):
        return is_older(definition) or keeps_course_rules(client, folder, definition)

    def with_older_access(written):
        return written if is_older(written.definition) else with_usual_access(written)

    def inherit_older(client, folder, written):
        return written if is_older(written.definition) else inherit(client, folder, written)

    def settle_older_meeting(meeting, *others):
        return meeting if is_older(meeting) else settle_meeting(meeting, *others)

    def settle_older_file(written, frozen):
        # Only here does a definition that freezes the roll have today's stated weighting.
        return terms.settle_file(terms._with_stated_weighting(written), frozen)  # noqa: SLF001

    def fix_voters(client, setup, written, progress):
        if is_older(written.definition):
            return _freeze_roll(client, setup, written)
        return write_electorate(client, setup, written, progress)

    replacements = (
        (terms, "_keeps_course_rules", keeps_older_rules),
        (terms, "with_usual_access", with_older_access),
        (terms, "inherit", inherit_older),
        (repeating, "inherit", inherit_older),
        (changes, "settle_meeting", settle_older_meeting),
        (file_import, "settle_meeting", settle_older_meeting),
        (setup_folder, "settle_file", settle_older_file),
        (announcing, "_write_electorate", fix_voters),
    )
    with ExitStack() as stack:
        for module, name, replacement in replacements:
            stack.enter_context(patch.object(module, name, replacement))
        yield
