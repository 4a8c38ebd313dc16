"""The audit blames a cheating trustee, and never an honest one.

The trustees here sign anything at all: the record goes around the state machine, which would have
refused most of it.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any, cast

import pytest

from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_record.crypto.onion import LayerOutput, open_layer
from quorate_record.formats import archive, audit_log, signed_messages
from quorate_record.formats.signed_messages import Head, Signed
from quorate_record.formats.tally import Opening
from support.forgery.forging import judged
from support.sealed import SealedElection
from support.sealed.scenarios import lost


@pytest.fixture(scope="module")
def honest() -> SealedElection:
    election = SealedElection()
    election.run()
    return election


def test_an_honest_election_is_good_at_every_step() -> None:
    election = SealedElection()

    def assert_good(reached: str) -> None:
        report = judged(election.files(), election)
        assert report.is_good, report.findings
        assert report.reached.startswith(reached)

    election.begin()
    assert_good("announced")
    for name in election.voters:
        election.cast(name, [0])
    election.close()
    assert_good("closed; 0 of 3")
    for layer in (1, 2, 3):
        election.open(layer)
        assert_good(f"closed; {layer} of 3")
    election.count()
    assert_good("provisional")
    election.confirm()
    assert_good("final")


@pytest.mark.parametrize("trustees", [1, 2, 7])
def test_an_honest_election_passes_with_any_number_of_trustees(trustees: int) -> None:
    election = SealedElection({"ada": 1, "bob": 1}, trustees=trustees, min_cast=1)
    election.run()
    report = judged(election.files(), election)
    assert report.is_good, report.findings


def test_an_election_without_ballots_passes_the_audit() -> None:
    election = SealedElection()
    election.begin()
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    report = judged(election.files(), election)
    assert report.is_good, report.findings


# ---------------------------------------------------------------------- trustees

Helpers = tuple[int, ...]
Change = Callable[[Opening, Sequence[bytes]], tuple[dict[str, Any], Sequence[bytes]]]


def without_first(_: Opening, entries: Sequence[bytes]) -> tuple[dict[str, Any], Sequence[bytes]]:
    return {"kept": len(entries) - 1}, entries[1:]


CHEATS: dict[str, Change] = {
    "drops a ballot": without_first,
    "drops a ballot, and says that it was a copy": lambda o, entries: (
        {"kept": o.kept - 1, "surplus": 1},
        entries[1:],
    ),
    "does not sort": lambda _, entries: ({}, entries[::-1]),
    "took others": lambda _, entries: ({"before": bytes(32)}, entries),
    "takes more than there were": lambda o, entries: (
        {"taken": o.taken + 1, "kept": o.kept + 1},
        entries,
    ),
    "says that an invented ballot did not open": lambda o, entries: (
        {"kept": o.kept - 1, "unopened": (b"no ballot",)},
        entries[1:],
    ),
    "lists copies that are not there": lambda o, entries: (
        {"copies": ({"count": 2, "entry": "AAAA"},), "surplus": 1, "kept": o.kept - 1},
        entries[1:],
    ),
}


@pytest.mark.parametrize("cheat", CHEATS)
@pytest.mark.parametrize("layer", [1, 3])
def test_a_trustee_who_gives_a_false_account_is_named(
    honest: SealedElection, cheat: str, layer: int
) -> None:
    files = up_to(honest, layer)
    own = honest.trustees[layer - 1].signing
    name, listed = archive.account_name(layer, 1), archive.list_name(layer, 1)
    opening = Opening.read(files[name])
    size = honest.definition.entry_bytes(layer)
    entries = [files[listed][at : at + size] for at in range(0, len(files[listed]), size)]
    changed, others = CHEATS[cheat](opening, entries)
    forged = replace(opening, after=Head.of(others).root, signature=bytes(64))
    said: Any = from_json(forged.written)
    for member, value in changed.items():
        said[member] = _as_json(value)
    forged = Opening.read(to_json(said))
    previous = files.get(
        archive.account_name(layer - 1, 1), honest.board.message(honest.definition.e)
    )
    signature = own.sign(forged.message(honest.definition.e, previous))
    files[name] = replace(forged, signature=signature).written
    files[listed] = b"".join(others)

    report = judged(files, honest)

    assert report.parties == [f"trustee t{layer}"], report.findings


def _as_json(value: object) -> object:
    if isinstance(value, bytes):
        return to_base64(value)
    if isinstance(value, tuple):
        return [_as_json(each) for each in cast("tuple[object, ...]", value)]
    return value


def up_to(election: SealedElection, layer: int) -> dict[str, bytes]:
    """Return the record as it was when a layer had just come off."""
    files = election.files()
    after = [f"layer-{later}/" for later in range(layer + 1, 8)]
    late = (archive.OUTCOME, archive.OUTCOME_SIGNED, archive.FINAL)
    kept = {n: data for n, data in files.items() if n not in late and n[:8] not in after}
    rows = [row for row in files[archive.ACTIONS].splitlines(keepends=True) if b"hash" not in row]
    return kept | {archive.ACTIONS: b"".join(rows)}


def open_for(election: SealedElection, layer: int, by: int, helpers: Mapping[int, Helpers]) -> None:
    """Let a trustee open for another one, with help of these for each weight."""
    d, files = election.definition, dict[str, bytes]()
    loss = audit_log.read(election.state.audit_log.after(len(election.state.audit_log) - 1, 1)[0])
    help_for = signed_messages.helps(d.e, layer, by, loss.message(d.cluster))
    for weight in election.weights(withheld=False):
        given = election.sealed_for(layer, weight)
        opened = open_layer(d, layer, weight, election.trustees[layer - 1].opening, given)
        account = replace(
            election.account(layer, weight, given, opened),
            by=by,
            helpers=tuple(
                Signed(each, election.trustees[each - 1].signing.sign(help_for))
                for each in helpers[weight]
            ),
        )
        message = account.message(d.e, election.accounts[layer - 1, weight])
        signed = replace(account, signature=election.trustees[by - 1].signing.sign(message))
        files[archive.list_name(layer, weight)] = b"".join(opened.entries)
        files[archive.account_name(layer, weight)] = signed.written
    election.hand_in(layer, files)


@pytest.mark.parametrize(
    ("others", "parties"), [((1, 3, 4), []), ((3, 4, 5), ["node n1", "node n2"])]
)
def test_no_more_trustees_help_than_are_needed_even_if_each_weight_has_enough(
    others: Helpers, parties: list[str]
) -> None:
    """The nodes are accountable for accepting a layer with too many helpers."""
    election = SealedElection(trustees=5)
    election.begin()
    for name in election.voters:
        election.cast(name, [0])
    election.close()
    election.open(1)
    election.give(lost(election, 2, 3))
    open_for(election, 2, 3, {1: (1, 3, 4), 3: others})
    for layer in (3, 4, 5):
        election.open(layer)
    election.count()
    assert judged(election.files(), election).parties == parties


def test_ballots_of_a_small_class_stay_sealed_or_their_trustee_is_named(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    election = SealedElection(small="withhold", min_cast=4)
    election.run()
    report = judged(election.files(), election)
    assert report.is_good, report.findings
    assert "So few ballots had a weight of 3 that they stay sealed." in report.notes

    curious = SealedElection(small="withhold", min_cast=4)

    def all_weights(*, withheld: bool) -> list[int]:
        return [] if withheld else [1, 3]

    monkeypatch.setattr(curious, "weights", all_weights)
    curious.begin()
    for name in curious.voters:
        curious.cast(name, [0])
    curious.close()
    curious.open(1)
    assert judged(curious.files(), curious).parties == ["trustee t1"]


@pytest.mark.parametrize(("rubbish", "copies"), [(4, 0), (2, 2)])
def test_the_layer_after_many_lost_ballots_needs_an_officers_override(
    rubbish: int, copies: int
) -> None:
    """Lost are those that did not open, and copies, together."""
    voters = dict.fromkeys("abcdefgh", 1)
    election = SealedElection(voters)
    election.begin()
    listed = list(voters)
    size = election.definition.entry_bytes(0)
    for number, name in enumerate(listed):
        if number < rubbish:
            election.give(election.casting(name, bytes([number]) * size))
        else:
            election.cast(name, [0])

    def lose(opened: LayerOutput) -> LayerOutput:
        kept = opened.entries[copies:]
        booked = ((kept[0], copies + 1),) if copies else ()
        return opened._replace(entries=kept, copies=booked)

    election.close()
    election.open(1, lose)
    report = judged(election.files(), election)
    assert report.is_good
    where = "layer 1 (trustee t1), weight 1"
    assert f"Did not open in {where}, and are not counted: {rubbish}." in report.notes
    assert (f"Copies that were left out in {where}: 2." in report.notes) == bool(copies)
    election.open(2)
    assert not judged(election.files(), election).is_good
    step = to_base64(election.held.step_hashes()[1])
    election.give(election.about("go-on", evidence=[], layer=2, step=step))
    assert judged(election.files(), election).is_good
