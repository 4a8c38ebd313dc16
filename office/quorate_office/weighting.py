"""What the roll's weights mean for an election: its definition, and the ballots that it withholds.

`weighted = false` is the default for a whole election, so the canonical form omits it. Only a
question can state it, in version 2. The questions get it only if the roll has weights: every other
election keeps its bytes.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate_client import Client, LocalError, NotFound, SealedStage, WrittenElection
from quorate_client.sealed.definition import VoterCounts, replay_roll, weights_in
from quorate_common.messages import Message
from quorate_counting.definition import Definition
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.units import with_unit


def count_voters(client: Client, folder: Path | None = None) -> VoterCounts:
    """Count the signed roll's voters. Without a folder that has a code list, this reads it all."""
    with suppress(LocalError):  # a damaged code list is no reason to hold up an election
        if folder is not None and (codes := open_codes(folder / CODES_FILE)).exists:
            return Directory(client, codes).count_signed()
    return Counter(replay_roll(client.get_roll_log()).values())


def count_weights(
    client: Client, groups: Collection[str], folder: Path | None = None
) -> Counter[int]:
    """Return how many voters of these groups have each weight, as `count_voters` finds them."""
    return weights_in(count_voters(client, folder), groups)


def state_weighting(written: WrittenElection, weights: Mapping[int, int]) -> WrittenElection:
    """Return the election with `weighted = false` in its questions, if the roll needs that."""
    definition = written.definition
    if not written.ignores_weights or definition.states_weighting or weights.keys() <= {1}:
        return written
    return replace(written, definition=with_one_vote_each(definition))


def with_list_unit(written: WrittenElection, open_list: Callable[[], CodeList]) -> WrittenElection:
    """Return the election with the member list's unit, if it uses weights. Raises LocalError."""
    letters = None
    with suppress(LocalError):  # as in `count_voters`
        letters = open_list() if written.definition.uses_weights else None
    return replace(written, definition=with_unit(written.definition, letters))


def with_one_vote_each(definition: Definition) -> Definition:
    """Return the definition with `weighted = false` in every question."""
    questions = tuple(replace(each, weighted=False) for each in definition.questions)
    return replace(definition, questions=questions)


def withholding_warning(client: Client, name: str) -> Message | None:
    """Return a warning if ending an election now would leave some of its ballots sealed."""
    try:
        election = client.get_election(name, as_officer=True)
    except NotFound:  # closing it reports that
        return None
    if not election.sealed:
        return None
    for text, detail in zip(election.warnings, election.warning_codes, strict=False):
        if detail.code == "would-withhold":
            return Message(text, detail.code, **detail.params)
    sealed = client.get_sealed_election(name, e=election.sealed)
    terms = sealed.definition
    if sealed.stage is not SealedStage.OPEN or not terms.withheld({1: election.turnout.voted}):
        return None
    return Message(
        f"fewer than {terms.min_cast} ballots are cast. If voting ends now, they are withheld and "
        "not counted",
        code="would-withhold-all",
        least=terms.min_cast,
    )
