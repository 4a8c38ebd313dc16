"""Checking the decryption mix net, layer by layer, for audits and for trustees' uploads.

Trustee 1 decrypts layer 1 of the board's ballots, trustee 2 decrypts layer 2 of that output, and so
on. For each weight, a trustee publishes the output list and a signed account (an `Opening`). If a
key is lost, another trustee decrypts its layer as a *substitute*, and `Opening.by` then differs
from the layer. *Helpers* are the trustees whose key shares rebuild the lost key.

Rule 1: a trustee is accountable for what they signed: the input and output lists, the undecryptable
ballots, the duplicates and the totals. They are not accountable for a file that was altered later.
Rule 2: the record cannot show that a trustee decrypted honestly. Only voters can check that, each
for their own ballot.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import digest
from quorate_record.audit.actions import (
    ActionAuditor,
    ElectionHistory,
    KeyLoss,
    overruled_evidence,
)
from quorate_record.audit.reader import Record, read_record
from quorate_record.audit.report import Report
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.setup import trustees_as_signers
from quorate_record.formats.signed_messages import Signed, valid_signers
from quorate_record.formats.tally import Opening, has_many_losses, is_ascending


def step_hashes(record: Record) -> list[bytes]:
    """Return the hash of every complete step: the board's, then one for each layer."""
    if record.board is None:
        return []
    steps = [digest(record.board.message(record.definition.e))]
    weights = record.weights()
    for layer in range(1, len(record.definition.trustees) + 1):
        names = [archive.account_name(layer, weight) for weight in weights]
        if not all(name in record.files for name in names):
            break
        accounts = [record.files[name] for name in names]
        steps.append(signed_messages.next_step(steps[-1], accounts))
    return steps


def audit_layers(record: Record, report: Report) -> None:
    """Check every opening against what its own signature covers."""
    weights = record.weights()
    ballots_opened = 0
    for (layer, weight), opening in record.openings.items():
        name = archive.account_name(layer, weight)
        if opening.layer != layer or opening.weight != weight:
            report.add_finding(name, "is of another layer or weight")
            continue
        signer = signer_of(record, opening)
        if not signer:
            report.add_finding(name, "is not signed by its trustee for the preceding files")
            continue
        ballots_opened += opening.taken
        if weight not in weights:
            # The trustee is at fault only if the board that they signed for proves this.
            at_fault = [signer] if layer == 1 and record.has_intact_board else []
            report.add_finding(
                name, "is for ballots that must stay sealed, or do not exist", at_fault
            )
        elif not record.has_intact_list(layer, weight):
            name_of = archive.hashes_name if (layer, weight) in record.leaves else archive.list_name
            report.add_finding(name_of(layer, weight), "is not the list that was signed")
        else:
            for problem in _opening_problems(record, opening):
                report.add_finding(name, problem, [signer])
            _note_losses(opening, signer, report)
    if record.openings:
        report.add_check(
            "openings", ballots_opened, "every trustee signed their input and output lists"
        )


def _note_losses(opening: Opening, signer: str, report: Report) -> None:
    """Note dropped ballots. They blame nobody, but explain why there are fewer votes."""
    where = f"layer {opening.layer} ({signer}), weight {opening.weight}"
    if opening.unopened:
        report.add_note(f"Did not open in {where}, and are not counted: {len(opening.unopened):,}.")
    if opening.surplus:
        report.add_note(f"Copies that were left out in {where}: {opening.surplus:,}.")


def missing_accounts(record: Record) -> Iterator[str]:
    """Yield the missing accounts of partly present layers: all weights are decrypted together."""
    present = archive.layers_in(record.files)
    for layer in sorted({layer for layer, _ in present}):
        for weight in record.weights():
            if (layer, weight) not in present:
                yield archive.account_name(layer, weight)


def signer_of(record: Record, opening: Opening) -> str:
    """Return the party that signed an opening, or "" unless it validly follows the step before."""
    definition = record.definition
    previous = record.previous(opening.layer, opening.weight)
    if previous is None or opening.by > len(definition.trustees):
        return ""
    trustee = definition.trustees[opening.by - 1]
    message = opening.message(definition.e, previous)
    if not is_signed(trustee.signing_key, message, opening.signature):
        return ""
    return f"trustee {trustee.name}"


def openings_in(record: Record, steps: Sequence[bytes]) -> dict[tuple[int, int], Opening]:
    """Return the openings that the steps hash. Anybody could have added others to this copy."""
    weights = record.weights()
    return {
        (layer, weight): opening
        for (layer, weight), opening in record.openings.items()
        if layer < len(steps) and weight in weights
    }


def openings_of_layer(openings: Mapping[tuple[int, int], Opening], layer: int) -> list[Opening]:
    """Return one layer's openings, from a mapping by layer and weight."""
    return [opening for (its_layer, _), opening in openings.items() if its_layer == layer]


def unauthorized_substitutions(
    record: Record, steps: Sequence[bytes], history: ElectionHistory
) -> Iterator[tuple[str, str]]:
    """Yield the file and the reason for each substitute's opening that the log does not authorize.

    `history` is as of the decryption of the last layer.
    """
    first_by_layer: dict[int, Opening] = {}
    for (layer, weight), opening in openings_in(record, steps).items():
        name = archive.account_name(layer, weight)
        first = first_by_layer.setdefault(layer, opening)
        if first.by != opening.by:
            yield name, "is by a different trustee than the layer's other weights"
        elif _signer_numbers(first.helpers) != _signer_numbers(opening.helpers):
            yield name, "has different helpers than the layer's other weights"

        losses = history.active_losses(layer)
        if opening.by == layer:
            if opening.helpers:
                yield name, "has helpers, and nobody needed help"
        elif not any(_has_valid_helpers(record, opening, loss) for loss in losses):
            yield name, "is by another trustee, without a loss that was declared and enough help"
        for helper in opening.helpers:
            if has_lost_key(record, history, helper.by, layer):
                yield name, f"has help from trustee {helper.by}, whose own key is lost"


def has_lost_key(record: Record, history: ElectionHistory, trustee: int, layer: int) -> bool:
    """Return whether a trustee cannot help with a layer, having lost their key before using it."""
    # The format bars no trustee of a later layer from helping, even one with a declared loss.
    if trustee > layer or not history.active_losses(trustee):
        return False
    own_layer = openings_of_layer(record.openings, trustee)
    return not any(opening.by == trustee for opening in own_layer)


class MissingOverride(NamedTuple):
    """A point at which the tally went on, although that needed the officers' permission."""

    is_before_count: bool
    """Whether a further layer needed the override, which must then be in the outcome's log."""
    where: str
    what: str


def missing_overrides(
    record: Record,
    steps: Sequence[bytes],
    history_at_count: ElectionHistory,
    history: ElectionHistory,
) -> Iterator[MissingOverride]:
    """Yield where the tally continued after heavy losses or evidence, without an override.

    `history_at_count` is the history as of the decryption of the last layer.
    """
    openings = openings_in(record, steps)
    for layer in range(1, len(steps)):
        has_gone_on = layer + 1 < len(steps) or record.outcome is not None
        # An override must precede the layer that it allows. That for the count follows the last
        # layer, so it is looked for in the whole history.
        has_next_layer = layer < len(record.definition.trustees)
        overrides = history_at_count.overrides if has_next_layer else history.overrides
        is_allowed = any(override.layer == layer + 1 for override in overrides)
        lost_many = any(map(has_many_losses, openings_of_layer(openings, layer)))
        if lost_many and has_gone_on and not is_allowed:
            what = "lost many ballots, and officers did not allow the opening to continue"
            yield MissingOverride(has_next_layer, f"layer {layer}", what)

    missing_ballots = set(history.differs) - overruled_evidence(history.overrides)
    if record.outcome is not None and missing_ballots:
        what = "a ballot is missing from the board, and officers did not overrule that"
        yield MissingOverride(is_before_count=False, where=archive.ACTIONS, what=what)


def _opening_problems(record: Record, opening: Opening) -> Iterator[str]:
    """Yield the errors in what a trustee signed."""
    inputs = record.layer_input(opening.layer, opening.weight)
    if inputs is None:
        return  # the input list is missing or altered, so nothing can be checked
    output_count, is_ordered = _measure_output(record, opening)

    if opening.layer == 1:
        input_root = merkle.root(inputs)
    else:
        input_root = record.openings[opening.layer - 1, opening.weight].after
    if opening.before != input_root:
        yield "took different ballots than the previous list has"
    if not is_ordered:
        yield "gave a list that is not in ascending order"

    if opening.taken != len(inputs) or opening.kept != output_count:
        yield "miscounted the input or the output"
    if opening.taken != opening.kept + len(opening.unopened) + opening.surplus:
        yield "accounted for more or fewer ballots than the input has"
    if opening.surplus != sum(copies.count - 1 for copies in opening.copies):
        yield "counted the copies wrongly"

    duplicates = [copies.entry for copies in opening.copies]
    are_in_output = record.output_has(opening.layer, opening.weight, duplicates)
    if not is_ascending(duplicates) or not are_in_output:
        yield "names copies that are not in the output"
    # The board may have equal ballots, so the unopened ones may repeat, as often as the input does.
    is_sorted = all(left <= right for left, right in pairwise(opening.unopened))
    if not is_sorted or not Counter(opening.unopened) <= Counter(inputs):
        yield "names ballots as unopened that are not in the input"


def _measure_output(record: Record, opening: Opening) -> tuple[int, bool]:
    """Return the number of ballots in a trustee's output, and whether they may be ascending."""
    leaves = record.leaves.get((opening.layer, opening.weight))
    if leaves is not None:
        return len(leaves), len(set(leaves)) == len(leaves)  # hashes show repeats, but no order
    entries = record.lists[opening.layer, opening.weight]
    return len(entries), is_ascending(entries)


def _has_valid_helpers(record: Record, opening: Opening, loss: KeyLoss) -> bool:
    """Return whether exactly the required number of trustees released shares for this loss."""
    definition = record.definition
    helpers = _signer_numbers(opening.helpers)
    message = signed_messages.helps(definition.e, opening.layer, opening.by, loss.message)
    valid_helpers = valid_signers(opening.helpers, trustees_as_signers(definition), message)
    return (
        loss.by == opening.by
        and valid_helpers == helpers
        and len(helpers) == definition.helpers
        and opening.by in helpers
        and opening.layer not in helpers
    )


def _signer_numbers(signatures: Sequence[Signed]) -> frozenset[int]:
    return frozenset(signed.by for signed in signatures)


def check_next_layer(files: Mapping[str, bytes], layer: int) -> tuple[list[str], bytes]:
    """Check a layer that a trustee uploads.

    `files` are the record so far and the new layer; of the earlier lists, only the previous layer's
    are needed. Returns the problems, and the step's hash, which is empty for an incomplete layer.
    """
    report = Report()
    record = read_record(files, report)
    if record is None or record.board is None:
        return ["the record so far can't be read"], b""

    # Earlier lists may be left out, so only the findings in this layer's files count.
    folder = f"layer-{layer}/"
    audit_layers(record, report)
    findings = [finding for finding in report.findings if finding.where.startswith(folder)]
    problems = [f"{finding.where} {finding.what}" for finding in findings]

    weights = record.weights()
    uploaded = [weight for its_layer, weight in archive.layers_in(files) if its_layer == layer]
    if uploaded != weights:
        problems.append(f"layer {layer} must have the weights {weights}, and has {uploaded}")

    steps = step_hashes(record)
    history = election_history(record, steps)
    for where, what in unauthorized_substitutions(record, steps, history):
        if where.startswith(folder):
            problems.append(f"{where} {what}")
    for _, where, what in missing_overrides(record, steps, history, history):
        problems.append(f"{where} {what}")
    return problems, steps[layer] if len(steps) > layer else b""


def election_history(record: Record, steps: Sequence[bytes]) -> ElectionHistory:
    """Return the history of an election whose audit log has already passed the audit."""
    # The problems are ignored here, so the auditor needs no way to look up ballots.
    auditor = ActionAuditor(record.definition, record.officers, steps, lambda _: None)
    for _ in auditor.problems(record.actions):
        pass  # checking the rows builds the history
    return auditor.history
