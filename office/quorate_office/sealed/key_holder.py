"""Opening the ballots of an election whose key the officer holds, and publishing its result.

These are the ordinary steps of an officer and of a sole trustee, one after the other. Each first
looks at what is done, so all can be repeated after an interruption at any point.
"""

import shlex
import time
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from pathlib import Path

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    ElectionState,
    LocalError,
    NotDone,
    SealedElection,
    SealedStage,
)
from quorate_client.errors import local_error
from quorate_common.messages import message_of
from quorate_office.refusal import require_no_paper_awaited
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed import actions
from quorate_office.sealed.election_key import ElectionKey, WantedKey
from quorate_office.sealed.key_records import record_opening
from quorate_office.sealed.opening import agreed_record
from quorate_office.sealed.restored import require_resumed
from quorate_office.sealed.setups import require_sealed
from quorate_office.store.locks import is_shared
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_record.anonymity import ballots_needed
from quorate_record.audit.outcome import count_record
from quorate_record.audit.report import format_utc
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.formats.tally import Outcome, has_many_losses
from quorate_record.trustees import decrypt, session
from quorate_record.trustees.decrypt import AuditedRecord, DecryptionContext, LayerKey
from quorate_record.trustees.session import TooEarlyError, TrusteeSession

NODES_TIMEOUT_S = 120.0
"""For each step of the nodes. They wait a minute for a missing node before they sign the board."""
COUNT_STEPS = 3
"""The nodes sign the board (the list of ballots); the ballots are opened; the count is checked."""
TOO_FEW_TO_OPEN = "too-few-to-open"
"""The code of the error after which the officer can only annul the election."""
_TOO_FEW = "Too few ballots"
_LAYER = 1
"""The officer is the only trustee, so the ballots have one layer of encryption."""
_MINUTE_US = 60_000_000
_VOTING = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}
_DECIDED = {ElectionState.PUBLISHED, ElectionState.ANNULLED}
_PUBLISHED = {SealedStage.PROVISIONAL, SealedStage.FINAL}


def find_held(client: Client, folder: Path, vote: Vote) -> tuple[SealedElection, ElectionKey]:
    """Return an election whose key the officer holds, and the key's place. Raises LocalError.

    Of several parts, it is the first that has no published result, if there is one.
    """
    require_announced(vote)
    [part, *_] = _unpublished(vote) or vote.standing
    election = require_sealed(client, part)
    definition = election.definition
    if definition.meeting:
        problem = f"{vote.name}: is a meeting's vote; count it with `quorate meeting close`"
        raise local_error(problem, code="key-of-meeting")
    if not definition.key_holder:
        problem = f"{vote.name}: its trustees open the ballots, with `quorate trustee open`"
        raise local_error(problem, code="key-not-held")
    if vote.election_set is None:
        return election, ElectionKey.find(folder, definition.election_id)
    set_key = ElectionKey.find(folder, vote.election_set.terms.set_id)
    return election, set_key.for_part(definition.election_id)


def find_key(client: Client, folder: Path, vote: Vote) -> ElectionKey:
    """Like `find_held`, for the key's place alone. A set has it before all parts are announced."""
    if vote.election_set is not None and vote.is_sealed:
        return ElectionKey.find(folder, vote.election_set.terms.set_id)
    _, key = find_held(client, folder, vote)
    return key


def _unpublished(vote: Vote) -> list[Election]:
    return [part for part in vote.parts if part.state not in _DECIDED]


def is_key_spent(client: Client, vote: Vote) -> bool:
    """Return whether every part of a secret ballot is confirmed, annulled or deleted."""
    kept = [part for part in vote.parts if not part.HasField("delete_time")]
    if vote.unannounced or any(part.state not in _DECIDED for part in kept):
        return False
    published = [part for part in kept if part.state == ElectionState.PUBLISHED]
    return all(require_sealed(client, part).stage == SealedStage.FINAL for part in published)


def wanted_key(client: Client, vote: Vote) -> WantedKey:
    """Return the key that a backup must hold for a secret ballot. Raises NotFound."""
    if vote.election_set is None:
        return WantedKey.of(require_sealed(client, vote.leading).definition)
    terms = vote.election_set.terms
    return WantedKey(terms.set_id, terms.signing_key, vote.whole, client.officer_name())


def open_and_publish(  # noqa: PLR0913 - the officer's answers
    client: Client,
    folder: Path,
    vote: Vote,
    passphrase: str,
    *,
    never_opened: bool,
    progress: Progress = lambda _done, _total: None,
) -> ActionResult:
    """Open the ballots with the officer's key, check the count, and publish it.

    The outcome is ELECTION_OPEN until voting has ended. No part is opened while any awaits paper.
    `progress` counts COUNT_STEPS for each part. Raises LocalError and NotDone.
    """
    require_announced(vote)
    parts = _unpublished(vote) or vote.standing[:1]
    for part in parts:
        require_no_paper_awaited(part)
    refusals = list[LocalError]()
    for index, part in enumerate(parts):

        def report(done: int, before: int = index * COUNT_STEPS) -> None:
            progress(before + done, len(parts) * COUNT_STEPS)

        alone = replace(vote, parts=[part])
        try:
            result = _count(client, folder, alone, passphrase, report, never_opened=never_opened)
        except LocalError as error:
            if getattr(message_of(error), "code", "") != TOO_FEW_TO_OPEN:
                raise
            refusals.append(error)  # a small district does not hold up the others
            continue
        if result.outcome != ActionOutcome.DONE:
            return result
    if refusals:
        raise refusals[0]
    return ActionResult(ActionOutcome.DONE)


def _count(  # noqa: PLR0913 - the officer's answers
    client: Client,
    folder: Path,
    vote: Vote,
    passphrase: str,
    report: Callable[[int], None],
    *,
    never_opened: bool,
) -> ActionResult:
    """Count a vote's only part. `report` gets the number of steps that are done."""
    report(0)
    election, key = find_held(client, folder, vote)
    election = await_board(client, election)
    if election.stage == SealedStage.ANNULLED:
        return ActionResult(ActionOutcome.ELECTION_ANNULLED, election.response.annulled_because)
    if election.stage in _VOTING:
        return ActionResult(ActionOutcome.ELECTION_OPEN)
    if election.response.waits_for:
        with key.unlock(passphrase) as trustee:
            report(1)
            folders = [key.folder]
            if is_shared(folder):  # the other desks must learn which ballots were opened
                folders.append(folder)
            is_first = never_opened or key.is_tracked  # then `record_opening` decides
            open_ballots(client, folders, election, trustee, never_opened=is_first)
    report(2)
    return check_and_publish(client, election)


def await_board(client: Client, election: SealedElection) -> SealedElection:
    """Return an election that has ended, once its list of ballots is signed. Raises NotDone."""
    if election.stage in _VOTING and client.cluster_clock() < election.ends:
        return election
    if election.definition.paper_s:
        require_no_paper_awaited(client.get_election(election.definition.title))
    unsigned = {*_VOTING, SealedStage.CLOSED}
    return _wait_while(
        client, election, lambda latest: latest.stage in unsigned, "signed the list of ballots"
    )


def open_ballots(
    client: Client,
    folders: Iterable[Path],
    election: SealedElection,
    trustee: TrusteeSession,
    *,
    never_opened: bool,
) -> None:
    """Audit the record, decrypt the ballots and hand them in. Raises LocalError and NotDone.

    The ballots' hash is first recorded in the stores of `folders`.
    A restored key needs `never_opened`: the officer's word that no other copy opened other ballots.
    """
    require_resumed(election)
    audited = _audited(client, election.definition)
    if audited.turn > _LAYER:  # an earlier attempt has handed them in
        return
    if refusal := refusal_to_open(election.definition, len(audited.record.rows)):
        raise refusal
    session.accept(trustee, election.definition)  # a restored key has forgotten it
    now_us = time.time_ns() // 1000
    context = DecryptionContext(trustee, audited, now_us)
    try:
        decrypt.require_ready(context, _LAYER)
    except TooEarlyError as early:
        when = format_utc(early.from_us + _MINUTE_US - 1)  # rounded up to the minute
        raise local_error(
            f"{early}; try again after {when}", code="opening-too-early", when=when
        ) from None
    if not never_opened and decrypt.needs_statement(trustee, _LAYER):
        raise local_error(
            "this key comes from a backup; confirm with --never-opened that no other copy of it "
            "has opened other ballots",
            code="key-is-copy",
        )
    write_signing_log = partial(decrypt.begin, context, _LAYER, first=never_opened)
    for folder in folders:
        record_opening(folder, election.definition, audited.steps[_LAYER - 1], write_signing_log)
    files = decrypt.open_ballots(context, LayerKey(_LAYER, trustee.keys.opening))
    client.put_opening(election.definition.e, files)


def refusal_to_open(definition: Definition, ballots: int) -> LocalError | None:
    """Return the error for ballots so few that the totals would be the votes, if they are."""
    least = ballots_needed(definition, ballots)
    if not least or definition.small == "withhold":  # the count itself leaves those sealed
        return None
    command = shlex.join(["quorate", "election", "annul", definition.title, "--reason", _TOO_FEW])
    return local_error(
        f"{definition.title}: fewer than {least} ballots were cast, so the result would reveal the "
        f"votes, and nothing was opened; annul it: {command}",
        code="too-few-to-open",  # as a literal, so that the catalogues find it
        name=definition.title,
        least=least,
    )


def check_and_publish(client: Client, election: SealedElection) -> ActionResult:
    """Wait for the nodes' count, count again from the record, and publish if both agree."""
    if election.stage in _PUBLISHED:
        return ActionResult(ActionOutcome.DONE)
    require_resumed(election)
    election = _wait_while(
        client, election, lambda latest: bool(latest.response.waits_for), "stored the votes"
    )
    audited = _audited(client, election.definition)
    _require_no_heavy_losses(audited)
    election = _wait_while(
        client, election, lambda latest: latest.stage == SealedStage.OPENING, "counted"
    )
    if election.stage == SealedStage.ANNULLED:
        return ActionResult(ActionOutcome.ELECTION_ANNULLED, election.response.annulled_because)
    if audited.turn <= len(election.definition.trustees):
        raise NotDone("the record does not have the opened ballots yet; try again")
    actions_head = Outcome.read(election.response.outcome).actions
    recount = count_record(audited.record, audited.history, actions_head, audited.steps[-1])
    if recount.written != election.response.outcome:
        raise local_error(
            "nothing was published, because this desk and the servers count differently; ask your "
            "operator whether both have the same version",
            code="count-differs",
        )
    return client.submit_action_once(*actions.publication(election))


def _require_no_heavy_losses(audited: AuditedRecord) -> None:
    """Refuse to wait for a count that the nodes hold back until an officer decides."""
    last_layer = len(audited.record.definition.trustees)
    is_waived = any(override.layer > last_layer for override in audited.history.overrides)
    openings = audited.record.openings
    accounts = [account for (layer, _), account in openings.items() if layer == last_layer]
    if not is_waived and any(map(has_many_losses, accounts)):
        raise local_error(
            "many ballots could not be opened; let the count go on with "
            "`quorate election proceed`, or annul the election",
            code="many-unopened",
        )


def _wait_while(
    client: Client,
    election: SealedElection,
    is_waiting: Callable[[SealedElection], bool],
    awaited: str,
) -> SealedElection:
    """Poll the election while `is_waiting` holds. `awaited` names the nodes' step in an error."""
    definition = election.definition
    wait = _waiter(f"a majority of the nodes has not {awaited} yet")
    while is_waiting(election):
        wait()
        election = client.get_sealed_election(definition.title, e=definition.e)
    return election


def _audited(client: Client, definition: Definition) -> AuditedRecord:
    """Fetch the full record that a majority of the nodes has, and audit it."""
    wait = _waiter("a majority of the nodes does not have the same record yet")
    while (record := agreed_record(client, definition, full=True)) is None:
        wait()
    try:
        return AuditedRecord.read(archive.read(record), definition)
    except ValueError as error:
        raise local_error(str(error), code="record-invalid", reason=str(error)) from None


def _waiter(problem: str) -> Callable[[], None]:
    """Return a function that pauses between polls, and raises NotDone when the time is up."""
    deadline = time.monotonic() + NODES_TIMEOUT_S

    def wait() -> None:
        if time.monotonic() > deadline:
            raise NotDone(f"{problem}; see `quorate status`, and try again")
        time.sleep(actions.POLL_INTERVAL_S)

    return wait
