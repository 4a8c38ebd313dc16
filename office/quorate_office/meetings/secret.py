"""A meeting's secret votes: opening one, and taking it from the close to its published result.

A secret vote is a sealed election. After the close, the nodes agree on the *board*, its final list
of encrypted ballots. Then the tellers, or the chair's key alone, decrypt them.

Each step first looks at the cluster's state. So any machine that has the meeting's key can repeat
it, or continue what another one began.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Literal, NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    Meeting,
    MeetingResult,
    MeetingState,
    QuorateError,
    SealedElection,
    SealedStage,
    VoteState,
    validation,
)
from quorate_client.errors import local_error
from quorate_common.messages import message_of
from quorate_office.meetings.meeting_key import (
    Teller,
    charter_of,
    invite_tellers,
    is_kept,
    kept_backup,
    key_backup,
    list_tellers,
    needs_key,
    prepare,
    restore_key,
    retire,
    unlock,
)
from quorate_office.meetings.write_ins import votes_awaiting_review
from quorate_office.sealed import actions, key_holder
from quorate_office.sealed.election_key import ElectionKey
from quorate_record.formats.charter import Charter, sign_as_chair
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.session import TrusteeSession

__all__ = [
    "KeyStatus",
    "Progress",
    "advance_secret_vote",
    "count_vote",
    "finish",
    "invite_tellers",
    "is_finished",
    "is_kept",
    "key_backup",
    "list_tellers",
    "needs_key",
    "open_secret_vote",
    "prepare",
    "read_key_status",
    "restore_key",
    "uncounted_votes",
]

SLOW_BOARD_US = 5_000_000
"""A board that takes longer may be waiting for a node."""
_OUTDATED = {ActionOutcome.ROLL_DIFFERS, ActionOutcome.ATTENDANCE_DIFFERS}
"""Refusals of an announcement that a new attempt, with a new entitled set, can cure."""
_VOTING = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}
_OVER = {SealedStage.PROVISIONAL, SealedStage.FINAL, SealedStage.ANNULLED}
_FOR_OFFICERS = {"many-unopened", "key-refused"}
"""The codes of errors in the count that an officer must decide on."""


class Progress(NamedTuple):
    """How far a secret vote is. It is `done` once it is published or annulled.

    `name` is that of the teller or the missing nodes. An "officer" must let the count go on, or
    annul the vote, because ballots are missing or do not open.
    """

    done: bool
    waits_for: Literal["", "voting", "nodes", "missing-node", "teller", "officer", "paper"] = ""
    name: str = ""


@dataclass(frozen=True)
class KeyStatus:
    """How far a meeting's secret votes are set up, and whether this machine has their key.

    Attributes:
        charter: None until secret votes are set up.
        tellers: the invited tellers, with their secret links.
        is_kept: whether the store has the key's passphrase, so that its backup is a spare.
        is_finished: whether the meeting has ended, and all of its secret votes are final.
    """

    charter: Charter | None
    tellers: Sequence[Teller] = field(repr=False)
    needs_key: bool
    is_kept: bool
    is_passphrase_lost: bool
    has_backup: bool
    is_finished: bool


def read_key_status(client: Client, folder: Path, meeting: Meeting) -> KeyStatus:
    """Return the state of a meeting's secret votes, as this machine sees it."""
    terms = meeting.terms
    return KeyStatus(
        charter=charter_of(terms) if terms.charter else None,
        tellers=list_tellers(client, folder, terms),
        needs_key=needs_key(folder, terms),
        is_kept=is_kept(folder, terms),
        is_passphrase_lost=ElectionKey.at(folder, terms.meeting_id).is_passphrase_lost,
        has_backup=kept_backup(folder, terms) is not None,
        is_finished=meeting.state == MeetingState.ENDED and is_finished(client, meeting),
    )


def open_secret_vote(
    client: Client, folder: Path, meeting: str, vote: str, draft: bytes = b""
) -> ActionResult:
    """Fix who is entitled and announce the vote, as `Client.open_vote` does for a plain one.

    Raises LocalError if the key is missing, if the result would reveal how somebody voted, or if
    the nodes do not sign the vote in time.
    """
    current = client.get_meeting(meeting)
    if (prepared := current.vote(vote)) is None:
        return MeetingResult(ActionOutcome.DRAFT_NOT_FOUND)
    if prepared.sealed:
        return MeetingResult(ActionOutcome.VOTE_OPENED)
    charter = charter_of(current.terms)
    definition = prepared.draft.definition(current.terms, 0)
    define = partial(
        client.define_secret_vote,
        charter,
        vote,
        definition,
        count_every_ballot=prepared.draft.rare_weights_choice,
    )
    with unlock(folder, current.terms) as session:
        chair = session.keys.signing
    if prepared.state is VoteState.PREPARED and current.state is MeetingState.OPEN:
        # A refusal must come before the vote is shown as opening.
        define(client.get_entitled(meeting, vote))

    def attempt() -> ActionResult:
        opened = client.open_vote(meeting, vote, draft=draft or prepared.draft.digest)
        if opened.entitled is None:
            return opened
        unsigned = define(opened.entitled)
        signed = sign_as_chair(unsigned, chair)
        result = client.announce_sealed(signed, (), ())
        is_done = result.outcome is ActionOutcome.DONE
        if is_done and actions.await_signatures(client, signed) is SealedStage.ANNOUNCED:
            raise local_error(
                "most servers have not signed this vote yet; it opens when they do; if they were "
                "replaced since you set up secret votes, annul it and vote openly",
                code="secret-vote-unsigned",
            )
        return MeetingResult(result.outcome, refused_because=result.refused_because)

    for _ in range(actions.MAX_ATTEMPTS - 1):  # a new voting card changes the roll
        result = attempt()
        if result.outcome not in _OUTDATED:
            return result
    return attempt()


def count_vote(
    client: Client, folder: Path, meeting: str, vote: str, wait: Callable[[Progress], bool]
) -> Progress:
    """Advance a closed secret vote until it is done or needs an officer. Raises LocalError.

    `wait` pauses between the steps, and returns whether to go on.
    """
    while True:
        progress = advance_secret_vote(client, folder, meeting, vote)
        if progress.done or progress.waits_for in {"officer", "paper"} or not wait(progress):
            return progress


def advance_secret_vote(client: Client, folder: Path, meeting: str, vote: str) -> Progress:
    """Take the next step towards the published result. Call it until it is `done`.

    Raises LocalError if the key is needed and missing, or if the record fails its audit.
    """
    election = client.get_sealed_election(vote)
    if election.stage in _OVER:
        return Progress(done=True)
    if election.stage in _VOTING:
        return Progress(done=False, waits_for="voting")
    if election.stage is SealedStage.CLOSED:
        return _before_board(client, election)
    teller = election.response.waits_for
    if teller and not election.definition.key_holder:
        return Progress(done=False, waits_for="teller", name=teller)
    try:
        if teller:  # the only trustee is the chair's key
            _open_ballots(client, folder, client.get_meeting(meeting).terms, election)
        published = key_holder.check_and_publish(client, election)
    except LocalError as error:
        code = getattr(message_of(error), "code", "")
        if code in _FOR_OFFICERS:
            return Progress(done=False, waits_for="officer")
        if code == "key-busy":  # a desk or a command in this folder is counting it too
            return Progress(done=False, waits_for="nodes")
        raise
    if published.outcome is ActionOutcome.DONE:
        return Progress(done=True)
    return Progress(done=False, waits_for="nodes")


def _before_board(client: Client, election: SealedElection) -> Progress:
    """Return why a closed vote has no board yet."""
    definition = election.definition
    if definition.paper_s and client.get_election(definition.title).paper.awaited:
        return Progress(done=False, waits_for="paper")
    missing = _missing_nodes(client, election)
    return Progress(done=False, waits_for="missing-node" if missing else "nodes", name=missing)


def _missing_nodes(client: Client, election: SealedElection) -> str:
    """Return the names of the nodes whose receipts the others cannot compare with the board."""
    now_us = validation.timestamp(client.cluster_clock(), "now").ToMicroseconds()
    if now_us < election.response.ends_us + SLOW_BOARD_US:
        return ""
    with suppress(QuorateError):
        answering = {node.receipt_key for node in client.cluster_status().nodes}
        return ", ".join(
            node.name for node in election.definition.nodes if node.key not in answering
        )
    return ""


def _open_ballots(
    client: Client, folder: Path, terms: MeetingTerms, election: SealedElection
) -> None:
    """Open the ballots with the chair's key. A restored key has no paper to compare with."""
    definition = election.definition
    if not definition.meeting:
        _open_with_own_key(client, folder, election)
        return
    with unlock(folder, terms) as session:
        signing_log = session.signing_log.section(definition.e.hex())
        trustee = TrusteeSession(session.keys, definition.election_id, signing_log)
        key_holder.open_ballots(client, [folder], election, trustee, never_opened=True)


def _open_with_own_key(client: Client, folder: Path, election: SealedElection) -> None:
    """Open the ballots of an election that has opened with the notice."""
    key = ElectionKey.at(folder, election.definition.election_id)
    if not key.exists or key.needs_words():
        raise local_error(
            "this election's key is not here, or needs its passphrase; count it with "
            "`quorate election open`",
            code="advance-key-elsewhere",
        )
    with key.unlock() as trustee:
        key_holder.open_ballots(client, [folder], election, trustee, never_opened=key.is_tracked)


def finish(client: Client, folder: Path, meeting: str) -> list[str]:
    """Confirm the published secret votes of a meeting that has ended, and delete its key.

    Returns the votes that are not counted yet. The key stays until there is none. A vote that
    waits for the review of its write-ins stays provisional, and needs no key: see `write_ins.py`.
    """
    current = client.get_meeting(meeting)
    unreviewed = votes_awaiting_review(client, current)
    for name, election in _elections(client, current):
        if election.stage is SealedStage.PROVISIONAL and name not in unreviewed:
            client.submit_action_once(*actions.confirmation(election))
    uncounted = uncounted_votes(client, current)
    if current.state is MeetingState.ENDED and not uncounted:
        retire(client, folder, meeting, current.terms)
    return uncounted


def uncounted_votes(client: Client, meeting: Meeting) -> list[str]:
    """Return the names of the secret votes that were opened, and may still need the key."""
    return [name for name, election in _elections(client, meeting) if election.stage not in _OVER]


def is_finished(client: Client, meeting: Meeting) -> bool:
    """Return whether every secret vote that was opened is final or annulled."""
    final = _OVER - {SealedStage.PROVISIONAL}
    return all(election.stage in final for _, election in _elections(client, meeting))


def _elections(client: Client, meeting: Meeting) -> Iterator[tuple[str, SealedElection]]:
    for vote in meeting.votes:
        if vote.sealed:
            yield vote.name, client.get_sealed_election(vote.name, e=vote.sealed)
