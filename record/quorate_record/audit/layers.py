"""Checking the decryption mix net, layer by layer, for audits and for trustees' uploads.

Rule 1: a trustee is accountable for what they signed: the input and output lists, the undecryptable
ballots, the duplicates and the totals. They are not accountable for a file that was altered later.
Rule 2: the record cannot show that a trustee decrypted honestly. Only voters can check that, each
for their own ballot.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import digest
from quorate_record.audit.actions import ActionAuditor, ElectionHistory, KeyLoss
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
        accounts = [record.files.get(archive.account_name(layer, weight)) for weight in weights]
        whole = [account for account in accounts if account is not None]
        if len(whole) < len(weights):
            break
        steps.append(signed_messages.next_step(steps[-1], whole))
    return steps


def audit_layers(record: Record, report: Report) -> None:
    """Check every opening against what its own signature covers."""
    weights = record.weights()
    opened = 0
    for (layer, weight), opening in record.openings.items():
        name = archive.account_name(layer, weight)
        if (opening.layer, opening.weight) != (layer, weight):
            report.add_finding(name, "is of another layer or weight")
            continue
        by = signer_of(record, opening)
        if not by:
            report.add_finding(name, "is not signed by its trustee for the preceding files")
            continue
        opened += opening.taken
        if weight not in weights:
            at_fault = [by] if layer == 1 and record.has_intact_board else []
            report.add_finding(
                name, "is for ballots that must stay sealed, or do not exist", at_fault
            )
        elif not record.has_intact_list(layer, weight):
            report.add_finding(archive.list_name(layer, weight), "is not the list that was signed")
        else:
            for problem in _problems(record, opening):
                report.add_finding(name, problem, [by])
            _note_losses(opening, by, report)
    if record.openings:
        report.add_check("openings", opened, "every trustee signed their input and output lists")


def _note_losses(opening: Opening, by: str, report: Report) -> None:
    """Note dropped ballots. They blame nobody, but explain why there are fewer votes."""
    where = f"layer {opening.layer} ({by}), weight {opening.weight}"
    if opening.unopened:
        report.add_note(f"Did not open in {where}, and are not counted: {len(opening.unopened):,}.")
    if opening.surplus:
        report.add_note(f"Copies that were left out in {where}: {opening.surplus:,}.")


def missing_accounts(record: Record) -> Iterator[str]:
    """Yield the missing accounts of partly present layers: all weights are decrypted together."""
    there = archive.layers_in(record.files)
    for layer in sorted({layer for layer, _ in there}):
        for weight in record.weights():
            if (layer, weight) not in there:
                yield archive.account_name(layer, weight)


def signer_of(record: Record, opening: Opening) -> str:
    """Return who signed an opening, or "" unless it validly follows the previous step."""
    definition = record.definition
    previous = record.previous(opening.layer, opening.weight)
    if previous is None or opening.by > len(definition.trustees):
        return ""
    trustee = definition.trustees[opening.by - 1]
    if not is_signed(
        trustee.signing_key, opening.message(definition.e, previous), opening.signature
    ):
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


def unauthorized_substitutions(
    record: Record, steps: Sequence[bytes], history: ElectionHistory
) -> Iterator[tuple[str, str]]:
    """Find openings by a substitute trustee that the audit log does not authorize.

    `history` is as of the decryption of the last layer.
    """
    firsts: dict[int, Opening] = {}
    for (layer, weight), opening in openings_in(record, steps).items():
        name = archive.account_name(layer, weight)
        first = firsts.setdefault(layer, opening)
        if first.by != opening.by:
            yield name, "is by a different trustee than the layer's other weights"
        elif _signer_numbers(first.helpers) != _signer_numbers(opening.helpers):
            yield name, "has different helpers than the layer's other weights"
        if opening.by == layer:
            if opening.helpers:
                yield name, "has helpers, and nobody needed help"
        elif not any(
            _has_valid_helpers(record, opening, loss) for loss in history.active_losses(layer)
        ):
            yield name, "is by another trustee, without a loss that was declared and enough help"
        for helper in opening.helpers:
            if has_lost_key(record, history, helper.by, layer):
                yield name, f"has help from trustee {helper.by}, whose own key is lost"


def has_lost_key(record: Record, history: ElectionHistory, trustee: int, layer: int) -> bool:
    """Return whether a trustee cannot help with a layer, having lost their key before using it."""
    opened = any(of == trustee and each.by == trustee for (of, _), each in record.openings.items())
    return trustee <= layer and bool(history.active_losses(trustee)) and not opened


def missing_overrides(
    record: Record, steps: Sequence[bytes], then: ElectionHistory, history: ElectionHistory
) -> Iterator[tuple[bool, str, str]]:
    """Find where the tally continued after heavy losses or evidence, without an override.

    Yields whether the finding concerns a layer or the outcome, its location, and its text. `then`
    is the history as of the decryption of the last layer.
    """
    every = openings_in(record, steps)
    for layer in range(1, len(steps)):
        openings = [opening for (of, _), opening in every.items() if of == layer]
        goes_on = layer + 1 < len(steps) or record.outcome is not None
        is_layer = layer < len(record.definition.trustees)
        overrides = then.overrides if is_layer else history.overrides
        allowed = any(each.layer == layer + 1 for each in overrides)
        if goes_on and not allowed and any(map(has_many_losses, openings)):
            what = "lost many ballots, and officers did not allow the opening to continue"
            yield is_layer, f"layer {layer}", what
    overridden = {each for override in history.overrides for each in override.evidence}
    if record.outcome is not None and set(history.differs) - overridden:
        what = "a ballot is missing from the board, and officers did not overrule that"
        yield False, archive.ACTIONS, what


def _problems(record: Record, opening: Opening) -> Iterator[str]:
    """Find the errors in what a trustee signed."""
    taken = record.layer_input(opening.layer, opening.weight)
    if taken is None:
        return  # the input list is missing or altered, so nothing can be checked
    entries = record.lists[opening.layer, opening.weight]
    first = opening.layer == 1
    before = (
        merkle.root(taken) if first else record.openings[opening.layer - 1, opening.weight].after
    )
    if opening.before != before:
        yield "took different ballots than the previous list has"
    if not is_ascending(entries):
        yield "gave a list that is not in ascending order"
    if (opening.taken, opening.kept) != (len(taken), len(entries)):
        yield "miscounted the input or the output"
    if opening.taken != opening.kept + len(opening.unopened) + opening.surplus:
        yield "accounted for more or fewer ballots than the input has"
    if opening.surplus != sum(copies.count - 1 for copies in opening.copies):
        yield "counted the copies wrongly"
    copied = [copies.entry for copies in opening.copies]
    if not is_ascending(copied) or not set(copied) <= set(entries):
        yield "names copies that are not in the output"
    ascends = all(left <= right for left, right in pairwise(opening.unopened))
    if not ascends or Counter(opening.unopened) - Counter(taken):
        yield "names ballots as unopened that are not in the input"


def _has_valid_helpers(record: Record, opening: Opening, loss: KeyLoss) -> bool:
    """Return whether exactly the required number of trustees released shares for this loss."""
    definition = record.definition
    helpers = _signer_numbers(opening.helpers)
    message = signed_messages.helps(definition.e, opening.layer, opening.by, loss.message)
    good = valid_signers(opening.helpers, trustees_as_signers(definition), message)
    return (
        loss.by == opening.by
        and good == helpers
        and len(helpers) == definition.helpers
        and opening.by in helpers
        and opening.layer not in helpers
    )


def _signer_numbers(signed: Sequence[Signed]) -> frozenset[int]:
    return frozenset(each.by for each in signed)


def check_next_layer(files: Mapping[str, bytes], layer: int) -> tuple[list[str], bytes]:
    """Check a layer that a trustee uploads.

    `files` are the record so far and the new layer; of the earlier lists, only the previous layer's
    are needed. Returns the problems, and the step's hash, which is empty for an incomplete layer.
    """
    report = Report()
    own = f"layer-{layer}/"
    record = read_record(files, report)
    if record is None or record.board is None:
        return ["the record so far can't be read"], b""
    audit_layers(record, report)
    problems = [
        f"{each.where} {each.what}" for each in report.findings if each.where.startswith(own)
    ]
    weights = record.weights()
    given = [weight for of, weight in archive.layers_in(files) if of == layer]
    if given != weights:
        problems.append(f"layer {layer} must have the weights {weights}, and has {given}")
    steps = step_hashes(record)
    history = election_history(record, steps)
    problems += [
        f"{where} {what}"
        for where, what in unauthorized_substitutions(record, steps, history)
        if where.startswith(own)
    ]
    problems += [
        f"{where} {what}" for _, where, what in missing_overrides(record, steps, history, history)
    ]
    return problems, steps[layer] if len(steps) > layer else b""


def election_history(record: Record, steps: Sequence[bytes]) -> ElectionHistory:
    """Return the history of an election whose audit log has already passed the audit."""
    auditor = ActionAuditor(record.definition, record.officers, steps, lambda _: None)
    for _ in auditor.problems(record.actions):
        pass  # already reported
    return auditor.history
