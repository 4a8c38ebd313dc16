"""Announcing and opening an election whose key the officer holds.

Both run the ordinary steps of an officer and of a sole trustee, one after the other. Each step
first looks at what is done, so both can be repeated after an interruption at any point.
"""

import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    NotDone,
    NotFound,
    SealedElection,
    SealedStage,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_client.sealed.definition import ClusterFacts, build_definition
from quorate_client.sealed.files import read_record
from quorate_office.sealed import actions
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.restored import require_resumed
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.encoding import digest
from quorate_record.audit.outcome import count_record
from quorate_record.audit.report import format_utc
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import archive
from quorate_record.formats.definition import ID_BYTES, Definition
from quorate_record.formats.tally import Outcome, has_many_losses
from quorate_record.trustees import decrypt, session
from quorate_record.trustees.decrypt import AuditedRecord, DecryptionContext, LayerKey
from quorate_record.trustees.files import AllAccepted, Draft, PublicKeys
from quorate_record.trustees.session import TooEarlyError, TrusteeSession

NODES_TIMEOUT_S = 120.0
"""For each step of the nodes. They wait a minute for a missing node before they sign the board."""
_LAYER = 1
_VOTING = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}
_PUBLISHED = {SealedStage.PROVISIONAL, SealedStage.FINAL}


def key_of(setup: SetupFolder, election_id: bytes) -> ElectionKey:
    """Return the key of an election that is being set up."""
    return ElectionKey.at(setup.file.parent, election_id)


def is_announced(client: Client, definition: Definition) -> bool:
    """Return whether the cluster has exactly this election."""
    try:
        return client.get_election(definition.title).sealed == definition.e
    except NotFound:
        return False


def review(client: Client, setup: SetupFolder, written: WrittenElection) -> Definition:
    """Return the definition to show before `announce`. Raises LocalError if it cannot be held.

    Until the roll is frozen, the definition has placeholders for the election's id and key.
    """
    begun = setup.definition()
    if begun is not None and _is_of_another_election(client, begun, written):
        setup.clear()
    elif begun is not None:
        if _describes(client, begun, written):
            return begun
        if not is_announced(client, begun):
            raise local_error(
                f"{setup.file}: was changed after the roll was frozen for it; "
                "first run `quorate election thaw` with it",
                code="changed-after-freeze",
            )
    with suppress(NotFound):
        client.get_election(written.name)
        raise local_error(
            f"there is an election named {written.name} already; choose another name",
            code="election-name-taken",
        )
    election_id, name = bytes(ID_BYTES), client.officer_name()
    placeholder = derive_keys(digest(b""), election_id).public(name)
    return client.define_sealed(written, election_id, {name: placeholder})


def _is_of_another_election(client: Client, begun: Definition, written: WrittenElection) -> bool:
    """Return whether the file was used before: on another cluster, or under another name."""
    if begun.cluster != client.get_roll_head().cluster:
        return True
    return begun.title != written.name and is_announced(client, begun)


def _describes(client: Client, begun: Definition, written: WrittenElection) -> bool:
    """Return whether the file still gives this definition."""
    roll = client.get_roll_log()[: begun.roll.count]
    facts = ClusterFacts(
        begun.cluster, begun.ca, begun.nodes, roll, begun.opens_us, begun.other_cas
    )
    trustees = {each.name: each for each in begun.trustees}
    again = build_definition(written, begun.election_id, trustees, facts)
    return replace(again, salt=begun.salt) == begun


def make_key(
    client: Client, setup: SetupFolder, written: WrittenElection, passphrase: str
) -> ElectionKey:
    """Return the election's key. It is made under `passphrase` if there is none yet."""
    if (begun := setup.definition()) is not None:
        return key_of(setup, begun.election_id)
    draft, _ = setup.write_draft(written.name, (client.officer_name(),))
    key = key_of(setup, draft.election_id)
    key.create(draft, passphrase)
    return key


def announce(
    client: Client, setup: SetupFolder, written: WrittenElection, trustee: TrusteeSession
) -> ActionResult:
    """Freeze the roll, accept the definition with the key, and announce it. Call `review` first."""
    definition = setup.definition()
    if definition is None:
        name = client.officer_name()
        setup.put(setup.draft_file, Draft(trustee.election_id, written.name, (name,)).written)
        public = PublicKeys(trustee.election_id, trustee.keys.public(name))
        setup.put(setup.own_keys_file, public.written)
        definition = actions.define(client, setup, written)
        definition, frozen = actions.freeze(client, setup, written, definition)
        if frozen.outcome != ActionOutcome.DONE:
            return frozen
        setup.put(setup.definition_file, definition.written)
    accepts = (session.accept(trustee, definition).accept,)
    checked = session.check(trustee, AllAccepted(definition.e, accepts)).checked
    return client.announce_sealed(definition, accepts, (checked,))


def abandon(client: Client, setup: SetupFolder) -> ActionResult:
    """Undo an unfinished setup: unfreeze the roll if need be, and delete the key."""
    draft, begun = setup.draft(), setup.definition()
    if draft is not None:
        thawed = client.unfreeze_roll(draft.election_id)
        if thawed.outcome not in {ActionOutcome.DONE, ActionOutcome.ACT_REFUSED}:
            return thawed
        if begun is not None and is_announced(client, begun):  # asked last, so nothing can race
            return thawed
        setup.clear()
        key_of(setup, draft.election_id).delete()
    return ActionResult(ActionOutcome.DONE)


def await_board(client: Client, election: SealedElection) -> SealedElection:
    """Return an election that has ended, once its list of ballots is signed. Raises NotDone."""
    if election.stage in _VOTING and client.cluster_clock() < election.ends:
        return election
    before = {*_VOTING, SealedStage.CLOSED}
    return _await(client, election, lambda it: it.stage in before, "signed the list of ballots")


def open_ballots(
    client: Client, election: SealedElection, trustee: TrusteeSession, *, never_opened: bool
) -> None:
    """Audit the record, decrypt the ballots and hand them in. Raises LocalError and NotDone.

    A restored key needs `never_opened`: the officer's word that no other copy opened other ballots.
    """
    require_resumed(election)
    audited = _audited(client, election.definition)
    if audited.turn > _LAYER:
        return
    session.accept(trustee, election.definition)  # a restored key has forgotten it
    context = DecryptionContext(trustee, audited, time.time_ns() // 1000)
    try:
        decrypt.require_ready(context, _LAYER)
    except TooEarlyError as early:
        when = format_utc(early.from_us + 59_999_999)
        raise local_error(
            f"{early}; try again after {when}", code="opening-too-early", when=when
        ) from None
    if not never_opened and decrypt.needs_statement(trustee, _LAYER):
        raise local_error(
            "this key comes from a backup; confirm with --never-opened that no other copy of it "
            "has opened other ballots",
            code="key-is-copy",
        )
    decrypt.begin(context, _LAYER, first=never_opened)
    files = decrypt.open_ballots(context, LayerKey(_LAYER, trustee.keys.opening))
    client.put_opening(election.definition.e, files)


def check_and_publish(client: Client, election: SealedElection) -> ActionResult:
    """Wait for the nodes' count, count again from the record, and publish if both agree."""
    if election.stage in _PUBLISHED:
        return ActionResult(ActionOutcome.DONE)
    require_resumed(election)
    election = _await(client, election, lambda it: bool(it.response.waits_for), "stored the votes")
    audited = _audited(client, election.definition)
    _require_no_heavy_losses(audited)
    election = _await(client, election, lambda it: it.stage == SealedStage.OPENING, "counted")
    if election.stage == SealedStage.ANNULLED:
        return ActionResult(ActionOutcome.ELECTION_ANNULLED, election.response.annulled_because)
    if audited.turn <= len(election.definition.trustees):
        raise NotDone("the record does not have the opened ballots yet; try again")
    head = Outcome.read(election.response.outcome).actions
    counted = count_record(audited.record, audited.history, head, audited.steps[-1])
    if counted.written != election.response.outcome:
        raise local_error(
            "the nodes' count differs from the count of the record on this machine, so nothing "
            "was published; use the same version of Quorate as the nodes, or ask an auditor",
            code="count-differs",
        )
    return client.submit_action_once(*actions.publication(election))


def _require_no_heavy_losses(audited: AuditedRecord) -> None:
    """Refuse to wait for a count that the nodes hold back until an officer decides."""
    last = len(audited.record.definition.trustees)
    is_waived = any(each.layer > last for each in audited.history.overrides)
    accounts = (each for (layer, _), each in audited.record.openings.items() if layer == last)
    if not is_waived and any(map(has_many_losses, accounts)):
        raise local_error(
            "many ballots could not be opened; let the count go on with "
            "`quorate election proceed`, or annul the election",
            code="many-unopened",
        )


def _await(
    client: Client, election: SealedElection, waits: Callable[[SealedElection], bool], what: str
) -> SealedElection:
    """Return the election once it no longer `waits` for the nodes."""
    definition = election.definition
    wait = _waiter(f"a majority of the nodes has not {what} yet")
    while waits(election):
        wait()
        election = client.get_sealed_election(definition.title, e=definition.e)
    return election


def _audited(client: Client, definition: Definition) -> AuditedRecord:
    """Fetch the record that a majority of the nodes has, and audit it."""
    wait = _waiter("a majority of the nodes does not have the same record yet")
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        path = Path(folder) / f"record{archive.SUFFIX}"
        client.fetch_record(definition.e, path)
        majority = definition.majority
        while client.compare_record(definition.e, path, enough=majority) < majority:
            wait()
            client.fetch_record(definition.e, path)
        record = read_record(path)
    try:
        return AuditedRecord.read(archive.read(record), definition)
    except ValueError as error:
        raise local_error(str(error), code="record-invalid", reason=str(error)) from None


def _waiter(problem: str) -> Callable[[], None]:
    """Return a function that pauses between polls, and raises NotDone when the time is up."""
    until = time.monotonic() + NODES_TIMEOUT_S

    def wait() -> None:
        if time.monotonic() > until:
            raise NotDone(f"{problem}; see `quorate status`, and try again")
        time.sleep(actions.POLL_INTERVAL_S)

    return wait
