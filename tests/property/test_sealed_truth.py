"""Random sealed elections with trustees who cheat: audit, verify and complain say the truth.

A voter whose ballot was dropped has evidence that names the culprit. Nobody else has any.
"""

from collections.abc import Callable
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from quorate_record.audit.audit import audit
from quorate_record.crypto.onion import LayerOutput
from quorate_record.evidence import verify_evidence
from quorate_record.formats import archive
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import CheckState, check_ballot, complaint
from support import second_reader
from support.sealed import SealedElection
from support.sealed.people import public, seed

NAMES: list[str] = ["ada", "bob", "cyd", "dan", "eve", "flo", "gil"]


def cheat(random: Random, share: float) -> Callable[[LayerOutput], LayerOutput]:
    """Put rubbish in the place of some ballots: the numbers stay as they are."""

    def replace(opened: LayerOutput) -> LayerOutput:
        entries = (
            random.randbytes(len(entry)) if random.random() < share else entry
            for entry in opened.entries
        )
        return opened._replace(entries=tuple(sorted(entries)))

    return replace


def ballot_file(election: SealedElection, name: str, vote: int) -> BallotFile:
    key = public(election.ballot_key(name))
    row = next(row for row in election.board_rows if row.key == key)
    own = seed("ballot", name, ([vote],))
    number, weight = election.numbers[name], election.voters[name]
    return BallotFile(election.definition, number, weight, key, ([vote],), own, row.signature)


@pytest.mark.long
@given(
    trustees=st.integers(1, 4),
    weights=st.lists(st.integers(1, 2), min_size=1, max_size=len(NAMES)),
    cheats=st.lists(st.sampled_from([0, 0, 0.3, 1]), min_size=4, max_size=4),
    rng=st.integers(0, 2**32),
)
@settings(max_examples=max(settings().max_examples // 5, 5), deadline=None)
def test_a_voter_can_prove_who_dropped_their_ballot(
    trustees: int, weights: list[int], cheats: list[float], rng: int
) -> None:
    random = Random(rng)  # noqa: S311 - a test's
    voters: dict[str, int] = dict(zip(NAMES, weights, strict=False))
    election = SealedElection(voters, trustees=trustees, min_cast=1)
    election.begin()
    votes = {name: random.randrange(3) for name in voters if random.random() < 0.9}
    for name, vote in votes.items():
        election.cast(name, [vote])
    election.close()
    for layer in range(1, trustees + 1):
        election.open(layer, cheat(random, cheats[layer - 1]))
    lost = {
        name: next(
            (
                layer
                for layer in range(1, trustees + 1)
                if ballot.layers[layer] not in election.lists[layer, voters[name]]
            ),
            0,
        )
        for name, ballot in election.ballots.items()
    }
    many = sum(map(bool, lost.values())) > 3  # then officers would have to let it go on
    if not many:
        election.count()
    e = election.definition.e
    written = b"".join(archive.write(e, election.files()))

    report, book = audit(archive.read(written), e=e)

    assert book is not None
    assert bool(second_reader.wrong(written)) is not report.is_good
    assert report.is_good or many
    assert report.parties == []
    for name, vote in votes.items():
        file = ballot_file(election, name, vote)
        found = list(check_ballot(file, election.numbers[name], book))
        complained = complaint(file, book)
        assert any(look.state is CheckState.MISSING for look in found) is bool(lost[name])
        assert (complained is not None) is bool(lost[name])
        if complained is not None:
            assert verify_evidence(complained.evidence, book).parties == (f"trustee t{lost[name]}",)
