"""Saving an election as a draft, and announcing it. Every step is safe to repeat.

A plain election's draft is stored in the cluster, where only officers see it. A step names the
draft by the hash of its definition, so it never acts on a version that the officer has not seen.
A sealed election's draft is a file in the officer's folder; `sealed/announcing.py` announces it.
So is that of a set; see `set_drafts.py`.
"""

from collections.abc import Collection, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from secrets import token_bytes
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    NotFound,
    QuorateError,
    WrittenElection,
    validation,
)
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_common.sample_members import GROUP
from quorate_counting.definition import LASTING_CODES, Definition
from quorate_counting.questions import attachments_of
from quorate_office import terms
from quorate_office.election_toml import (
    Table,
    read_attachment,
    require_true_candidates,
    require_unambiguous,
    write_attachments,
)
from quorate_office.election_toml.sizes import fit_statements
from quorate_office.elections.refusals import EndPassedError
from quorate_office.nominations.checks import require_nominees
from quorate_office.nominations.declarations import Opening, keep_outcomes, plan_opening
from quorate_office.nominations.records import Source, SourceKind, forget_call
from quorate_office.refusal import Refused
from quorate_office.results.code_count import begin_count
from quorate_office.results.seats import note_new_vote
from quorate_office.results.tellers import register_paper
from quorate_office.roll import intents, named_voters
from quorate_office.roll.credentials import CodeList, codes_in
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates import writing
from quorate_office.roll.electorates.secret import make_secret, note_announced, stored_ids
from quorate_office.roll.electorates.upkeep import drop_unannounced
from quorate_office.roll.left_out import find_conflict, keep_left_out
from quorate_office.roll.member_sets import MemberSets
from quorate_office.roll.shares.units import settled_unit, share_settings
from quorate_office.roll.shares.weighting import with_list_unit
from quorate_office.roll.voter_counts import count_voters, count_weights, require_spelled_groups
from quorate_office.sealed.election_files import save_election
from quorate_office.sealed.setups import is_taken
from quorate_office.votes.documents import forget_draft
from quorate_office.votes.lookup import election_or_empty
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.encoding import digest, from_json, to_json
from quorate_proto.v1.office_pb2 import Draft

_DONE = ActionResult(ActionOutcome.DONE)
_TAKEN = Message("there is an election of that name already", code="election-name-taken")


def hash_of(definition: Definition) -> bytes:
    """Return the hash that identifies a draft, and the election that it becomes."""
    return digest(to_json(definition.as_json()))


def definition_of(draft: Draft) -> Definition:
    """Return a draft's definition."""
    return Definition.from_json(from_json(draft.definition))


def draft_or_empty(client: Client, name: str) -> Draft:
    """Return a draft, or one without a name if there is none."""
    try:
        return client.get_draft(name)
    except NotFound:
        return Draft()


def settled_draft(client: Client, folder: Path, draft: Draft) -> Draft:
    """Return a stored draft as it would open. One of an older version gets today's defaults."""
    if not draft.name:
        return draft
    definition = _plan_opening(client, folder, draft).written.definition
    settled = Draft()
    settled.CopyFrom(draft)
    settled.definition = to_json(definition.as_json())
    settled.definition_hash = hash_of(definition)
    return settled


def editable_draft(client: Client, folder: Path, draft: Draft) -> WrittenElection:
    """Like `settled_draft`, but with the questions that are declared without a vote."""
    return terms.settle(client, folder, terms.of_draft(draft.name, definition_of(draft)))


def _plan_opening(client: Client, folder: Path, draft: Draft) -> Opening:
    source = Source(SourceKind.DRAFT, draft.name)
    return plan_opening(folder, source, editable_draft(client, folder, draft))


def require_free_name(client: Client, name: str) -> None:
    """Raise Refused if an election or a set has this name."""
    if is_taken(client, name):
        raise Refused("NAME_TAKEN", _TAKEN)


def _require_one_election(written: WrittenElection) -> None:
    if written.is_set:
        raise LocalError(
            f"{written.name}: its questions have groups, so its draft is its file; announce that"
        )


def require_future_end(client: Client, definition: Definition) -> None:
    """Raise EndPassedError if the end has passed, by the cluster's clock."""
    ends = from_microseconds(definition.ends_us)
    if ends <= client.cluster_clock():
        problem = f"ends ({ends:%Y-%m-%dT%H:%M:%SZ}) has passed, so nobody could vote"
        raise EndPassedError(Message(f"{problem}; nothing was sent", code="end-passed"))


def require_weighting(client: Client, folder: Path, definition: Definition) -> None:
    """Raise LocalError if its voters have unequal weights, and it does not say how they count."""
    terms.require_weighting(definition, count_weights(client, definition.groups, folder))


def _require_groups(client: Client, folder: Path, definition: Definition) -> None:
    if definition.codes:  # without an electorate, a group can get its voters later
        require_spelled_groups(definition.groups, count_voters(client, folder))


def _require_voters(client: Client, codes: CodeList | None, definition: Definition) -> None:
    if not definition.codes or definition.named_voters:
        return
    voters = Directory(client, codes).count_signed(unsigned_too=True)
    if not any(group in definition.groups for group, _ in voters):
        raise writing.without_voters()


def _folder_of(codes: CodeList | None) -> Path:
    return Path() if codes is None else codes.path.parent


def group_sizes(directory: Directory) -> dict[str, int]:
    """Return the size of each group, by name. Sample members count only if there are no others."""
    sizes = directory.counts().by_group
    real_groups = {group: size for group, size in sizes.items() if group != GROUP}
    return real_groups or sizes


class SavedDraft(NamedTuple):
    """The outcome of saving, and the draft that has the name now, with its warnings."""

    act: ActionResult
    draft: Draft
    is_new: bool = False


def save_draft(
    client: Client,
    folder: Path,
    written: WrittenElection,
    *,
    replaces: bytes | None = None,
    codes: CodeList | None = None,
) -> SavedDraft:
    """Save the draft of a plain election, with its photos and statements. Raises LocalError.

    `replaces` is the hash of the draft that the officer has seen. Any other one stays, and the
    outcome is DRAFT_CHANGED. None replaces whichever there is. Named voters are kept in the store
    of `codes`, by default that of the folder.
    """
    _require_one_election(written)
    require_unambiguous(written)
    written = fit_statements(terms.settle(client, folder, written))
    if not written.definition.named_voters:
        return _save_definition(client, folder, written, replaces)
    if codes is None:
        codes = codes_in(folder)
    members = named_voters.resolve(client, codes, written.voters)
    saved = _save_definition(client, folder, written, replaces)
    if saved.act.outcome != ActionOutcome.DONE:
        return saved
    has_other_voters = named_voters.keep(codes, written.name, members)
    return saved._replace(is_new=saved.is_new or has_other_voters)


def _save_definition(
    client: Client, folder: Path, written: WrittenElection, replaces: bytes | None
) -> SavedDraft:
    validation.answer_order(written.definition.questions)  # also if this draft is there already
    require_future_end(client, written.definition)
    written = with_list_unit(written, lambda: codes_in(folder))
    name = written.name
    definition = written.definition
    stored = draft_or_empty(client, name)
    if stored.definition_hash == hash_of(definition):
        return SavedDraft(_DONE, stored)
    if stored.name and replaces not in {None, stored.definition_hash}:
        return SavedDraft(ActionResult(ActionOutcome.DRAFT_CHANGED), stored)
    for file_hash in attachments_of(definition.questions):
        if content := written.attachments.get(file_hash) or read_attachment(folder, file_hash):
            client.put_attachment(content)
    result = client.put_draft(name, definition, replaces=stored.definition_hash)
    stored = draft_or_empty(client, name)
    if stored.definition_hash == hash_of(definition):  # also if it was sent twice at once
        return SavedDraft(_DONE, stored, is_new=True)
    return SavedDraft(result, stored)


def save_sealed(
    client: Client, folder: Path, written: WrittenElection, table: Table, *, file: str = ""
) -> Path:
    """Write the file of a sealed election or a set as `save_election` does, with attachments."""
    validation.answer_order(written.definition.questions)
    require_future_end(client, written.definition)
    require_free_name(client, written.name)
    with_list_unit(written, lambda: codes_in(folder))  # only for its refusal of a wrong unit
    fetch_attachments(client, folder, written)
    return save_election(folder, written.name, table, file=file)


def fetch_attachments(client: Client, folder: Path, written: WrittenElection) -> None:
    """Store the attachments that only the cluster has. Raises NotFound if it lacks one too."""
    for file_hash in attachments_of(written.definition.questions):
        if file_hash not in written.attachments and not read_attachment(folder, file_hash):
            write_attachments(folder, {file_hash: client.get_attachment(file_hash)})


def announce(  # noqa: PLR0913 - a draft, and what its electorate needs
    client: Client,
    name: str,
    seen: bytes,
    *,
    action_id: bytes | None = None,
    codes: CodeList | None = None,
    progress: writing.Progress | None = None,
    seen_voters: Collection[str] | None = None,
    committee: str = "",
) -> ActionResult:
    """Announce the `settled_draft` whose hash the officer has seen, unless that is done.

    A draft with an electorate needs `codes`, whose store gets the secret. The hash does not cover
    named voters, so `seen_voters` has the login ids that the officer has seen. A decision is that
    of `committee`, or else of the only one that has exactly its voters. Raises LocalError.
    """
    folder = _folder_of(codes)
    stored = draft_or_empty(client, name)
    with ExitStack() as afterwards:
        if stored.name:
            opening = _plan_opening(client, folder, stored)
            definition = opening.written.definition
            if hash_of(definition) != seen:
                return ActionResult(ActionOutcome.DRAFT_CHANGED)
            _require_ready(client, codes, opening.written)
            keep_outcomes(folder, opening, seen)
            if seen != stored.definition_hash:  # if this is refused, so is the announcement
                client.put_draft(name, definition, replaces=stored.definition_hash)
                if opening.outcomes:
                    afterwards.callback(_put_back, client, stored, seen)
        return _announce_stored(
            client, name, seen, action_id, codes, progress, seen_voters, committee
        )


def _require_ready(client: Client, codes: CodeList | None, written: WrittenElection) -> None:
    folder = _folder_of(codes)
    definition = written.definition
    require_true_candidates(definition.questions, definition.title)
    _require_groups(client, folder, definition)
    require_nominees(client, folder, Source(SourceKind.DRAFT, written.name), written)
    require_weighting(client, folder, definition)
    if share_settings(codes).is_changing and definition.uses_weights:
        settled_unit(codes)  # raises while the unit of the members' shares is being changed


def _put_back(client: Client, stored: Draft, unannounced: bytes) -> None:
    """Give a draft its declared questions again, if its announcement has failed."""
    with suppress(QuorateError):  # the declarations also hold without their questions
        if draft_or_empty(client, stored.name).definition_hash == unannounced:
            client.put_draft(stored.name, definition_of(stored), replaces=unannounced)


def _announce_stored(  # noqa: PLR0913, PLR0917 - as `announce`
    client: Client,
    name: str,
    seen: bytes,
    action_id: bytes | None,
    codes: CodeList | None,
    progress: writing.Progress | None,
    seen_voters: Collection[str] | None,
    committee: str,
) -> ActionResult:
    if codes is not None and _has_electorate(client, name, seen):
        with intents.changing(client, codes):
            drop_unannounced(client, codes)
            draft = draft_or_empty(client, name)  # it may have changed while we waited for the lock
            if draft.definition_hash == seen and _has_voters(client, codes, draft, seen_voters):
                result = _announce_with_electorate(
                    client, codes, draft, action_id, progress, committee
                )
            elif draft.name:
                result = ActionResult(ActionOutcome.DRAFT_CHANGED)
            else:
                result = ActionResult(ActionOutcome.DRAFT_NOT_FOUND)
            named_voters.forget_spent(client, codes)
    else:
        result = client.announce_election(name, seen, act_id=action_id)

    is_draft_gone = result.outcome in {ActionOutcome.DRAFT_NOT_FOUND, ActionOutcome.NAME_TAKEN}
    if is_draft_gone and election_or_empty(client, name).definition_hash == seen:
        result = _DONE
    if result.outcome == ActionOutcome.DONE:
        note_new_vote(client, _folder_of(codes), name)
    return result


def _has_voters(
    client: Client, codes: CodeList, draft: Draft, logins: Collection[str] | None
) -> bool:
    """Return false if a draft's named voters are not the ones with these login ids."""
    if logins is None or not definition_of(draft).named_voters:
        return True
    members = named_voters.draft_voters(client, codes, draft.name)
    return {member.login_id for member in members} == set(logins)


def _has_electorate(client: Client, name: str, seen: bytes) -> bool:
    """Return whether the draft that was seen, or else the announced election, has an electorate."""
    draft = draft_or_empty(client, name)
    if draft.name:
        return draft.definition_hash == seen and definition_of(draft).has_electorate(sealed=False)
    return bool(election_or_empty(client, name).electorate)


def _announce_with_electorate(  # noqa: PLR0913, PLR0917 - as `announce`
    client: Client,
    codes: CodeList,
    draft: Draft,
    action_id: bytes | None,
    progress: writing.Progress | None,
    committee: str,
) -> ActionResult:
    """Write a new electorate, and announce with it. After a kill, the next attempt drops it."""
    definition = definition_of(draft)
    electorate_id = token_bytes(ID_BYTES)
    validation.answer_order(definition.questions)  # before the electorate is written
    require_future_end(client, definition)
    kind = definition.codes or LASTING_CODES
    rules = writing.Rules(groups=definition.groups, kind=kind, is_named=definition.named_voters)
    left_out: Sequence[Member] = ()
    if definition.named_voters:
        members = named_voters.require_draft_voters(client, codes, draft.name)
        logins = {member.login_id for member in members}
        candidates = writing.candidates_among(client, codes, logins)
        directory = Directory(client, codes)
        if definition.recusal:
            committee, left_out = find_conflict(directory, definition, logins, committee)
        if definition.is_decision:
            MemberSets(directory).log_decision(draft.name, electorate_id, logins, committee)
    else:
        candidates = rules.candidates(client, codes)
    make_secret(codes, electorate_id, draft=draft.name)
    try:
        if left_out:
            keep_left_out(codes, electorate_id, left_out)
        begin_count(client, codes, electorate_id, kind)
        head = writing.write(client, codes, electorate_id, rules, candidates, progress)
    except LocalError:
        drop_unannounced(client, codes)
        raise
    result = client.announce_election(
        draft.name, draft.definition_hash, act_id=action_id, electorate=(electorate_id, head)
    )
    if result.outcome == ActionOutcome.DONE:
        note_announced(codes, electorate_id)
        if definition.paper_s:
            register_paper(client, codes, client.get_election(draft.name))
    else:
        drop_unannounced(client, codes)
    return result


def discard(
    client: Client,
    codes: CodeList | None,
    name: str,
    replaces: bytes,
    *,
    action_id: bytes | None = None,
) -> ActionResult:
    """Delete the draft with the hash `replaces`, and what an interrupted announcement has left."""
    result = client.drop_draft(name, replaces=replaces, act_id=action_id)
    if codes is not None and name in stored_ids(codes).values():
        with codes.locked():
            drop_unannounced(client, codes)
    if codes is not None:
        named_voters.forget_spent(client, codes)
    if codes is not None and result.outcome == ActionOutcome.DONE:
        forget_call(codes.store.folder, Source(SourceKind.DRAFT, name))
    if result.outcome == ActionOutcome.DONE:
        forget_draft(client, _folder_of(codes), name)
    return result


class Progress(NamedTuple):
    """The progress of an earlier `create`. `is_blocked`: a different draft has the name."""

    is_announced: bool = False
    is_drafted: bool = False
    is_blocked: bool = False


def progress(client: Client, written: WrittenElection) -> Progress:
    """Return how far `create` has come with an election whose terms are settled.

    Raises Refused if another election has the name.
    """
    wanted_hash = hash_of(written.definition)
    election = election_or_empty(client, written.name)
    if election.definition_hash == wanted_hash:
        return Progress(is_announced=True)
    if election.name:
        raise Refused("NAME_TAKEN", _TAKEN)
    draft_hash = draft_or_empty(client, written.name).definition_hash
    if draft_hash == wanted_hash:
        return Progress(is_drafted=True)
    return Progress(is_blocked=bool(draft_hash))


def create(
    client: Client,
    written: WrittenElection,
    *,
    codes: CodeList | None = None,
    report: writing.Progress | None = None,
    committee: str = "",
) -> ActionResult:
    """Draft and announce a plain election without attachments, or finish doing so.

    The outcome is DRAFT_CHANGED if a different draft has the name. The result has the draft's
    warnings. An election with an electorate needs `codes`. Raises Refused and LocalError.
    """
    _require_one_election(written)
    written = terms.settle(client, _folder_of(codes), written)
    so_far = progress(client, written)
    if so_far.is_announced:
        return _DONE
    if so_far.is_blocked:
        return ActionResult(ActionOutcome.DRAFT_CHANGED)
    # These refusals come before it leaves a draft.
    require_unambiguous(written)
    require_true_candidates(written.definition.questions, written.definition.title)
    _require_groups(client, _folder_of(codes), written.definition)
    _require_voters(client, codes, written.definition)
    require_weighting(client, _folder_of(codes), written.definition)
    members = list[Member]()
    if written.definition.named_voters:
        members = named_voters.resolve(client, codes, written.voters)
    drafted = _DONE
    if not so_far.is_drafted:
        drafted = client.put_draft(written.name, written.definition, replaces=b"")
    # A parallel run may have drafted or announced this very election. `announce` finds that out.
    lost_race = drafted.outcome in {ActionOutcome.DRAFT_CHANGED, ActionOutcome.NAME_TAKEN}
    if drafted.outcome != ActionOutcome.DONE and not lost_race:
        return drafted
    wanted_hash = hash_of(written.definition)
    if members and codes is not None and not progress(client, written).is_blocked:
        named_voters.keep(codes, written.name, members)
    announced = announce(
        client, written.name, wanted_hash, codes=codes, progress=report, committee=committee
    )
    return ActionResult(announced.outcome, warnings=drafted.warnings)
