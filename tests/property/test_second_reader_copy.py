"""The second reader, which knows only the manual, makes and judges members' copies as we do."""

import json
from functools import cache

import pytest

from quorate_record.audit.audit import audit
from quorate_record.crypto.onion import LayerOutput
from quorate_record.evidence import LayerEvidence, verify_evidence
from quorate_record.formats import archive
from support import second_reader, trust
from support.forgery.forging import record
from support.forgery.tampering import packed
from support.sealed import electorates, paper, written_in
from support.sealed.election import SealedElection
from support.sealed.insiders import ALLOWED, FORGERIES, counts, forge, sets
from support.sealed.members_copy import members_copy_of
from support.sealed.people import seed
from support.second_reader.basis import b64, jcs, sha, tag
from support.trust import members_copy as vectors
from support.trust.versions import FOLDER, INVALID, MAKERS

pytestmark = pytest.mark.long

COPIES = json.loads(vectors.VALUES.read_bytes())["copies"]
WRONG = FORGERIES | electorates.WRONG | paper.WRONG | written_in.WRONG
ABOUT_OPENINGS_OR_COUNTS = ("opening-wrong", "count-wrong", "outcome-wrong", "write-ins-wrong")
NEED_THE_VOTES = {
    "a seat moves",
    "a spoilt answer is left out of the heads",
    "a review leaves a question out",
    "a review has its questions in another order",
    "spellings in the order of UTF-16",
    "a spelling that nobody wrote",
    "a new name looks like a listed one",
    "two new names look alike",
    "a new name is no valid name",
    "a withdrawn candidate gets a write-in",
    "a withdrawn candidate returns as another",
    "a review invents votes",
    "a review steers the lot",
}
"""The forgeries whose members' copy is valid."""
HASHES = archive.hashes_name(3, 1)
LIST = archive.list_name(3, 1)


def pack(files):
    ordered = {name: files[name] for name in archive.sort_names(files)}
    return packed(ordered, sha(tag("election") + files[archive.DEFINITION]))


def copy_of(full):
    """Return the record with hashes in its last layer, whether or not it may have them."""
    files = archive.read(full)
    return pack(members_copy_of(files)) if archive.layers_in(files) else full


def flaw_of(written):
    """Return what the second reader finds wrong, and check that our audit agrees."""
    report, _ = audit(archive.read(written))
    flaw = second_reader.wrong(written)
    assert bool(flaw) is not report.is_good, (flaw, report.findings)
    return flaw


@cache
def honest():
    return forge({})


@pytest.mark.parametrize("name", MAKERS)
def test_it_makes_and_accepts_the_published_copy_of_a_kept_record(name):
    full = (FOLDER / f"{name}.qrecord").read_bytes()
    copy = second_reader.members_copy(full)
    assert (copy and sha(copy).hex()) == COPIES[name]
    if copy:
        assert copy == copy_of(full)
        assert flaw_of(copy) == ""
        assert second_reader.undecided(copy) == second_reader.undecided(full)
    elif copy_of(full) != full:
        assert flaw_of(copy_of(full)) == "hashes without a rare weight"


def test_it_agrees_on_the_other_kept_records():
    assert flaw_of(second_reader.members_copy(trust.record())) == ""
    assert flaw_of(vectors.MEMBERS.read_bytes()) == ""
    assert flaw_of(vectors.FOLDED.read_bytes()) == "hashes that are not intact"
    for name in INVALID:
        assert flaw_of(copy_of((FOLDER / f"{name}.qrecord").read_bytes()))


def forgery_case(name):
    """The gate has the forgeries of the parts that a copy changes."""
    is_in_gate = WRONG[name].code in ABOUT_OPENINGS_OR_COUNTS
    return pytest.param(name, marks=[] if is_in_gate else [pytest.mark.extended])


@pytest.mark.parametrize("name", [forgery_case(name) for name in WRONG])
def test_it_agrees_on_the_copy_of_a_forgery(name):
    assert (flaw_of(copy_of(WRONG[name].record())) == "") is (name in NEED_THE_VOTES)


@pytest.mark.parametrize("name", ALLOWED)
def test_it_accepts_the_copy_of_what_the_rules_allow(name):
    assert flaw_of(copy_of(forge(ALLOWED[name]))) == ""


def test_there_is_no_copy_before_the_last_layer():
    assert second_reader.members_copy(forge({}, until=2)) is None
    assert flaw_of(second_reader.members_copy(forge({}, until=3))) == ""


@pytest.mark.parametrize(("rows", "has_copy"), [(9, True), (10, False)])
def test_a_weight_is_rare_below_ten_rows(rows, has_copy):
    voters = {f"light{n}": 1 for n in range(10)} | {f"heavy{n}": 2 for n in range(rows)}
    election = SealedElection(voters, trustees=1)
    election.run()
    full = record(election.files(), election)
    assert (second_reader.members_copy(full) is not None) is has_copy
    assert flaw_of(copy_of(full)) == ("" if has_copy else "hashes without a rare weight")


def hold(replacements, trustees):
    """Return an election whose last trustee puts entries in place of others, and signs that."""
    election = SealedElection(trustees=trustees)
    election.begin()
    for name in election.voters:
        election.cast(name, [0])
    election.close()
    replaced = replacements(election)

    def cheat(opened):
        entries = sorted(replaced.get(entry, entry) for entry in opened.entries)
        return opened._replace(entries=tuple(entries))

    for layer in range(1, trustees + 1):
        election.open(layer, cheat)
    election.count()
    election.confirm()
    return election


def replaces_bobs_vote(election):
    return {election.ballots["bob"].layers[-1]: election.seal("bob", [2]).layers[-1]}


def swaps_bob_and_gil(election):
    """Bob has the weight 1, and Gil the weight 3."""
    bob = election.ballots["bob"].layers[-1]
    gil = election.ballots["gil"].layers[-1]
    return {bob: gil, gil: bob}


def complaint_of(election, name, written):
    randomness = seed("ballot", name, ([0],))
    return second_reader.complaint(written, election.numbers[name], randomness, [[0]])


def last_layer_evidence(election, name):
    """Return a voter's accusation of the last trustee, true or not, in both readers' forms."""
    ballot = election.ballots[name]
    e = election.definition.e
    layer = len(election.trustees)
    weight = election.weight(name)
    before, after = ballot.layers[-2:]
    ephemeral = ballot.ephemerals[-1]
    data = {"after": after, "before": before, "election": e, "ephemeral": ephemeral}
    fields = {field: b64(value) for field, value in data.items()}
    written = jcs(fields | {"kind": "layer", "layer": layer, "weight": weight})
    return LayerEvidence(e, layer, weight, before, after, ephemeral), written


def convictions(election, name, written):
    """Return whom each reader convicts by a voter's accusation."""
    ours, theirs = last_layer_evidence(election, name)
    _, read = audit(archive.read(written))
    return verify_evidence(ours, read).parties, second_reader.convicted(written, theirs)


@pytest.mark.parametrize("trustees", [1, 2])
@pytest.mark.parametrize("cheat", [replaces_bobs_vote, swaps_bob_and_gil])
def test_only_the_voters_entry_shows_a_replaced_or_moved_vote(cheat, trustees):
    election = hold(cheat, trustees)
    full = record(election.files(), election)
    for written in (full, copy_of(full)):
        assert flaw_of(written) == ""
        assert complaint_of(election, "bob", written) == last_layer_evidence(election, "bob")[1]
        assert convictions(election, "bob", written) == ((f"trustee t{trustees}",), trustees)
        assert complaint_of(election, "ada", written) is None
        assert convictions(election, "ada", written) == ((), None)


def folded(hashes):
    """Replace the first two leaves by their parent. With three leaves, the root stays the same."""
    assert len(hashes) == 3 * 32
    return vectors.fold(hashes)


@pytest.mark.parametrize("alter", [lambda hashes: hashes[32:], folded], ids=["missing", "folded"])
def test_altered_hashes_are_refused_and_convict_nobody(alter):
    election = hold(lambda _: {}, trustees=1)
    files = members_copy_of(election.files())
    name = archive.hashes_name(1, 3)
    written = pack(files | {name: alter(files[name])})
    assert flaw_of(written) == "hashes that are not intact"
    for voter in ("flo", "gil", "hal"):
        assert convictions(election, voter, written) == ((), None)


def test_a_leaf_that_the_trustee_signed_twice_is_refused():
    doubles = sets(outputs={3: lambda _, kept: LayerOutput((kept[0], *kept[:-1]), (), ())})
    assert flaw_of(copy_of(forge({"board": doubles}, until=3))) == "a leaf twice"


@pytest.mark.parametrize(
    ("added", "removed"),
    [
        pytest.param({LIST: LIST}, None, id="a list beside its hashes"),
        pytest.param({LIST: LIST}, HASHES, id="one list is left"),
        pytest.param({archive.hashes_name(2, 1): HASHES}, None, id="beside an earlier list"),
        pytest.param(
            {archive.hashes_name(2, 1): HASHES}, archive.list_name(2, 1), id="for an earlier list"
        ),
        pytest.param({archive.hashes_name(3, 2): HASHES}, None, id="of a weight that nobody has"),
    ],
)
def test_hashes_where_they_do_not_belong_are_refused(added, removed):
    files = archive.read(copy_of(honest()))
    sources = archive.read(honest()) | files
    files |= {name: sources[source] for name, source in added.items()}
    files.pop(removed, None)
    assert flaw_of(pack(files)) in ("the order of files", "a layer's files")


def changes_first_result(**fields):
    def change(election):
        first, *others = election.counted.questions
        return {"questions": ({**first, **fields}, *others)}

    return {"count": counts(change)}


def test_an_outcome_that_no_majority_has_signed_is_refused():
    unpublished = forge({}, until="count")
    assert flaw_of(unpublished) == ""
    assert flaw_of(copy_of(unpublished)) == "an outcome that no node has signed"

    files = archive.read(copy_of(honest()))
    signed = json.loads(files[archive.OUTCOME_SIGNED])
    alone = jcs(signed | {"nodes": signed["nodes"][:1]})
    assert flaw_of(pack(files | {archive.OUTCOME_SIGNED: alone})) == "no majority"

    outcome = json.loads(files[archive.OUTCOME])
    outcome["questions"][0]["counts"][0] += 1
    assert flaw_of(pack(files | {archive.OUTCOME: jcs(outcome)})) == "its hash"


def test_only_the_full_record_exposes_false_totals():
    def moves_a_vote(election):
        first, *others = election.counted.questions
        moved = list(first["counts"])
        moved[moved.index(max(moved))] += 1
        moved[moved.index(min(filter(None, moved)))] -= 1
        return {"questions": ({**first, "counts": moved}, *others)}

    full = forge({"count": counts(moves_a_vote)})
    assert flaw_of(full) == "the count: counts"
    assert flaw_of(copy_of(full)) == ""


@pytest.mark.parametrize(
    "fields",
    [{"id": "fee"}, {"winner": 0}, {"blank": "0"}, {"void": 0}, {"counts": [1]}, {"elected": [9]}],
    ids=str,
)
def test_a_signed_result_that_is_not_readable_is_refused(fields):
    assert flaw_of(copy_of(forge(changes_first_result(**fields)))).startswith("a result")


@pytest.mark.parametrize(
    "entry",
    [lambda election: election.lists[3, 1][0], lambda election: bytes(election.definition.padded)],
    ids=["a valid ballot", "no leaf"],
)
def test_a_false_invalid_entry_is_refused(entry):
    full = forge({"count": counts(lambda election: {"invalid": (entry(election),)})})
    assert flaw_of(copy_of(full)) == "the invalid ones"
