"""The checks of trustees' openings. In the tiny record, tina decrypts layer 2 for tom."""

from dataclasses import replace

import pytest

from quorate_proto.signing import merkle
from quorate_record.audit.actions import ElectionHistory, KeyLoss, Override
from quorate_record.audit.layers import (
    audit_layers,
    check_next_layer,
    election_history,
    has_lost_key,
    missing_overrides,
    step_hashes,
    unauthorized_substitutions,
)
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Finding, Report
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.signed_messages import Signed
from quorate_record.formats.tally import Copies, Opening
from support.trust.stages import E, desk_of, stage, whole

TESS, TOM, TINA = 1, 2, 3
SIGNING_KEYS = {trustee: desk_of(trustee).keys.signing for trustee in (TESS, TOM, TINA)}
FIRST = (1, 1)
"""The layer and weight of an opening that took 6 ballots, kept 5 and dropped a copy."""
UNSIGNED = "is not signed by its trustee for the preceding files"


@pytest.fixture(scope="module")
def tiny(audited_record) -> Record:
    return audited_record("tiny")


@pytest.fixture(scope="module")
def history(tiny: Record) -> ElectionHistory:
    return election_history(tiny, step_hashes(tiny))


def signed_by_tess(record: Record, **changes: object) -> Opening:
    opening = replace(record.openings[FIRST], **changes)
    signature = SIGNING_KEYS[TESS].sign(opening.message(E, record.board.message(E)))
    return replace(opening, signature=signature)


def findings_in(record: Record, opening: Opening, place=FIRST, **changes: object) -> list[Finding]:
    """Return the findings in a record whose only opening is this one."""
    report = Report()
    audit_layers(replace(record, openings={place: opening}, **changes), report)
    return report.findings


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"before": bytes(32)}, "took different ballots than the previous list has"),
        ({"taken": 7}, "miscounted the input or the output"),
        ({"kept": 4}, "miscounted the input or the output"),
        ({"surplus": 0, "copies": ()}, "accounted for more or fewer ballots than the input has"),
        ({"copies": ()}, "counted the copies wrongly"),
        ({"copies": (Copies(2, b"other"),)}, "names copies that are not in the output"),
        ({"unopened": (b"other",)}, "names ballots as unopened that are not in the input"),
    ],
)
def test_false_account_blames_its_trustee(tiny: Record, changes, problem) -> None:
    findings = findings_in(tiny, signed_by_tess(tiny, **changes))
    assert Finding("layer-1/weight-1.json", problem, ("trustee tess",)) in findings


def test_unsorted_parts_of_an_account_are_found(tiny: Record) -> None:
    outputs = tiny.lists[FIRST][::-1]
    opening = signed_by_tess(
        tiny,
        after=merkle.root(outputs),
        copies=(Copies(2, outputs[0]), Copies(2, outputs[1])),
        unopened=tuple(sorted(tiny.cast[1][:2], reverse=True)),
    )
    problems = {finding.what for finding in findings_in(tiny, opening, lists={FIRST: outputs})}
    assert problems >= {
        "gave a list that is not in ascending order",
        "names copies that are not in the output",
        "names ballots as unopened that are not in the input",
    }


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"layer": 2}, "is of another layer or weight"),
        ({"weight": 3}, "is of another layer or weight"),
        ({"signature": bytes(64)}, UNSIGNED),
        ({"by": 4}, UNSIGNED),
    ],
)
def test_altered_account_blames_nobody(tiny: Record, changes, problem) -> None:
    opening = replace(tiny.openings[FIRST], **changes)
    assert findings_in(tiny, opening) == [Finding("layer-1/weight-1.json", problem)]


def test_account_without_its_predecessor_counts_as_unsigned(tiny: Record) -> None:
    findings = findings_in(tiny, tiny.openings[FIRST], board=None)
    assert findings == [Finding("layer-1/weight-1.json", UNSIGNED)]


def test_altered_output_list_blames_nobody(tiny: Record) -> None:
    findings = findings_in(tiny, tiny.openings[FIRST], lists={FIRST: tiny.lists[FIRST][1:]})
    assert findings == [Finding("layer-1/weight-1.list", "is not the list that was signed")]


def test_altered_input_is_not_held_against_the_trustee(tiny: Record) -> None:
    assert findings_in(tiny, tiny.openings[FIRST], rows=tiny.rows[1:]) == []


def test_account_of_a_weight_without_ballots_blames_its_trustee(tiny: Record) -> None:
    (finding,) = findings_in(tiny, signed_by_tess(tiny, weight=2), place=(1, 2))
    assert finding.what == "is for ballots that must stay sealed, or do not exist"
    assert finding.parties == ("trustee tess",)


def substitution_problems(record: Record, history: ElectionHistory, place, **changes) -> list[str]:
    openings = {**record.openings, place: replace(record.openings[place], **changes)}
    altered = replace(record, openings=openings)
    return [what for _, what in unauthorized_substitutions(altered, step_hashes(record), history)]


def help_from(loss: KeyLoss, *helpers: int) -> tuple[Signed, ...]:
    message = signed_messages.helps(E, loss.layer, TINA, loss.message)
    return tuple(Signed(helper, SIGNING_KEYS[helper].sign(message)) for helper in helpers)


UNAUTHORIZED = "is by another trustee, without a loss that was declared and enough help"


@pytest.mark.parametrize(
    ("place", "changes", "problem"),
    [
        ((2, 3), {"by": TOM}, "is by a different trustee than the layer's other weights"),
        ((2, 3), {"helpers": ()}, "has different helpers than the layer's other weights"),
        ((1, 3), {"helpers": (Signed(TINA, bytes(64)),)}, "has helpers, and nobody needed help"),
        ((1, 3), {"by": TINA}, UNAUTHORIZED),
        ((2, 3), {"helpers": (Signed(TESS, bytes(64)), Signed(TINA, bytes(64)))}, UNAUTHORIZED),
        ((3, 3), {"helpers": (Signed(TOM, bytes(64)),)}, "has help from trustee 2, whose own key"),
    ],
)
def test_unauthorized_substitution_is_found(tiny, history, place, changes, problem) -> None:
    problems = substitution_problems(tiny, history, place, **changes)
    assert any(actual.startswith(problem) for actual in problems)


@pytest.mark.parametrize("helpers", [(TINA,), (TOM, TINA)], ids=["too few", "with the owner"])
def test_substitute_needs_exactly_the_threshold_of_other_trustees(tiny, history, helpers) -> None:
    signatures = help_from(history.losses[0], *helpers)
    assert UNAUTHORIZED in substitution_problems(tiny, history, (2, 3), helpers=signatures)


def test_substitute_must_be_the_one_that_the_loss_names(tiny, history) -> None:
    other_loss = replace(history, losses=[history.losses[0]._replace(by=TESS)])
    assert substitution_problems(tiny, history, (2, 3)) == []
    assert UNAUTHORIZED in substitution_problems(tiny, other_loss, (2, 3))


@pytest.mark.parametrize("layer", [1, 3])
def test_going_on_after_many_losses_needs_an_override(tiny, history, layer: int) -> None:
    opening = replace(tiny.openings[layer, 1], surplus=4)
    record = replace(tiny, openings={**tiny.openings, (layer, 1): opening})
    steps = step_hashes(record)
    (missing,) = missing_overrides(record, steps, history, history)
    assert missing.where == f"layer {layer}"
    assert missing.is_before_count == (layer == 1)

    allowed = replace(history, overrides=[Override(layer + 1, steps[layer], ())])
    assert list(missing_overrides(record, steps, allowed, allowed)) == []


@pytest.mark.parametrize("missing_file", [archive.DEFINITION, archive.BOARD])
def test_upload_is_refused_without_a_readable_record(missing_file: str) -> None:
    files = stage(1)
    del files[missing_file]
    assert check_next_layer(files, 1) == (["the record so far can't be read"], b"")


def test_upload_is_refused_unless_it_has_every_weight() -> None:
    files = {name: content for name, content in stage(1).items() if "weight-3" not in name}
    assert check_next_layer(whole(files), 1) == (
        ["layer 1 must have the weights [1, 3], and has [1]"],
        b"",
    )


def test_upload_by_a_substitute_is_refused_without_a_declared_loss() -> None:
    problems, _ = check_next_layer(stage(2), 2)
    assert problems == [f"layer-2/weight-{weight}.json {UNAUTHORIZED}" for weight in (1, 3)]


def test_only_a_key_that_was_lost_before_its_use_keeps_a_trustee_from_helping(tiny, history):
    assert has_lost_key(tiny, history, TOM, layer=3)
    assert not has_lost_key(tiny, history, TOM, layer=1)
    assert not has_lost_key(replace(tiny, openings={}), history, TESS, layer=3)
    lost_after_use = replace(history, losses=[KeyLoss(TESS, TINA, bytes(16), b"")])
    assert not has_lost_key(tiny, lost_after_use, TESS, layer=3)
