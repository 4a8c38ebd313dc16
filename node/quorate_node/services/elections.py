"""`quorate.v1.ElectionService`: creating, changing, listing and watching elections."""

import asyncio
from contextlib import suppress
from hashlib import sha256
from time import monotonic

from google.protobuf.duration_pb2 import Duration

from quorate_counting.rules import Headcount
from quorate_node.admission.concurrency import StreamLimiter
from quorate_node.application.annulments import annulment_message
from quorate_node.application.queries import ElectionView, Stage, VotersElection
from quorate_node.application.removals import Inquirer
from quorate_node.application.rounds import Round
from quorate_node.application.voting import Application
from quorate_node.auth.audience import Reader, not_found
from quorate_node.auth.officers import OPERATOR, REGISTRAR, name_in_certificate
from quorate_node.errors import Refusal, invalid_field
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    add_warnings,
    call_timeout,
    check_offset,
    check_page,
    check_request_id,
    check_well_formed,
    outcome_table,
    page_token,
    timestamp,
    timestamp_us,
    unary_rpc,
    write_within,
)
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1 import election_pb2 as pb
from quorate_proto.v1 import election_pb2_grpc
from quorate_record.formats.definition import needs_weights
from quorate_replication import Outcome
from quorate_replication.state.commands.corrections import SignedRemark, Summary
from quorate_replication.state.election import Restore
from quorate_replication.state.removals import Removal

MIN_WATCH_INTERVAL_S = 1.0  # so that a watcher cannot time individual ballots
MAX_WATCH_INTERVAL_S = 5.0  # a heartbeat
WRITE_TIMEOUT_S = 10.0  # for the client to read one message

UNKNOWN = "election of that name"  # completes "there is no ..."
NOT_READ = "the client stopped reading the stream"


def election_message(view: ElectionView, *, officer: bool = False) -> pb.Election:
    """Return an election as the API shows it to anybody, or to an officer."""
    election = pb.Election(
        name=view.name,
        groups=view.groups,
        choices=view.choices,
        end_time=timestamp(view.end_us),
        creator=view.creator,
        state=_election_state(view),
        annulled_because=view.annulled_because,
        meeting=view.meeting,
        part_of=view.part_of,
        withdrawn={
            question_id: pb.Withdrawn(choices=choices)
            for question_id, choices in view.withdrawn.items()
        },
        electorate=view.electorate,
        members_only=view.members_only,
        corrections=_corrections_message(view.corrections),
        documents=view.documents,
        restore=None if view.restore is None else _restore_message(view.restore),
        held=view.is_held,
        incomplete=view.lacking is not None,
    )
    # Only an officer's election has a title. A plain one has `definition`, a sealed one its hash.
    if view.box.definition or view.box.e:
        election.title = view.title
        election.sealed = view.box.e
        election.named_voters = not election.groups
    if view.box.definition:
        election.definition_hash = sha256(view.box.definition).digest()
        terms = view.terms
        election.is_decision = terms.is_decision
        election.roll_call = terms.roll_call
        election.close_when_all_voted = terms.close_when_all_voted
        election.all_voted = view.all_voted

    if view.opens_us:
        election.open_time.CopyFrom(timestamp(view.opens_us))
    if view.announced_us:
        election.announce_time.CopyFrom(timestamp(view.announced_us))
    if view.finish_us is not None:
        election.finish_time.CopyFrom(timestamp(view.finish_us))
    if view.expire_us is not None:
        election.expire_time.CopyFrom(timestamp(view.expire_us))
    if view.deleted_us is not None:
        election.delete_time.CopyFrom(timestamp(view.deleted_us))

    # While voting goes on, only officers see the turnout, unless the definition makes it public.
    is_turnout_public = bool(view.box.definition) and view.terms.turnout == "everyone"
    shows_turnout = officer or is_turnout_public or (view.is_over and not view.is_held)
    if shows_turnout and not view.annulled_because and view.eligible is not None:
        election.turnout.CopyFrom(_turnout_message(view, view.eligible))
    if view.paper is not None:
        totals = view.paper._asdict() if shows_turnout else {}
        paper = pb.Paper(
            awaited=view.awaits_paper,
            deadline=timestamp(view.deadline_us),
            missing=_missing_papers_message(view),
            **totals,
        )
        election.paper.CopyFrom(paper)
    return election


def _missing_papers_message(view: ElectionView) -> pb.Paper.Missing | None:
    if view.missing_weight is None:
        return None
    return pb.Paper.Missing(confirmed=not view.has_uncounted_paper, weight=view.missing_weight)


def _restore_message(restore: Restore) -> pb.Restore:
    return pb.Restore(data_time=timestamp(restore.to_us), restore_time=timestamp(restore.at_us))


def _corrections_message(summary: Summary | None) -> pb.Corrections | None:
    """Return what officers have changed since the announcement, or None if every field is empty."""
    if summary is None or not any(summary):
        return None
    return pb.Corrections(
        added=summary.added,
        may_add=summary.may_add,
        rekeyed=summary.rekeyed,
        disputed=summary.disputed,
        disputed_weight=summary.disputed_weight,
        notices=(
            pb.Corrections.Notice(
                text=str(row.payload["text"]), time=timestamp(row.at_us), row=row.written
            )
            for row in summary.notices
        ),
        extensions=map(timestamp, summary.extensions_us),
        closed_early=summary.closed_early,
        disputed_marks=summary.disputed_marks,
        remarks=map(_remark_message, summary.remarks),
    )


def _remark_message(remark: SignedRemark) -> pb.Corrections.Remark:
    row = remark.row
    return pb.Corrections.Remark(
        text=str(row.payload["text"]),
        time=timestamp(row.at_us),
        row=row.written,
        officer=row.officer or name_in_certificate(remark.certificate),
    )


def _removal_message(removal: Removal) -> pb.Removal:
    return pb.Removal(
        name=removal.name,
        title=removal.title,
        groups=removal.groups,
        remove_time=timestamp(removal.at_us),
        is_meeting=removal.is_meeting,
        annulled_because=removal.reason,
        identity=removal.identity,
        part_of=removal.part_of,
    )


def _round_message(other: Round) -> pb.Round:
    source = other.source
    if not isinstance(source, Removal):
        return pb.Round(election=election_message(source), read_token=other.read_token)
    removed = pb.Election(
        name=source.name,
        title=source.title,
        state=pb.ELECTION_STATE_ANNULLED,
        annulled_because=source.reason,
    )
    return pb.Round(election=removed, read_token=other.read_token)


def _my_election_message(listed: VotersElection) -> pb.MyElection:
    message = pb.MyElection(
        election=election_message(listed.view),
        voted=listed.voted,
        excluded=listed.excluded,
        read_token=listed.read_token,
        needs_other_code=listed.needs_other_code,
        on_paper=listed.on_paper,
        has_common_weight=listed.has_common_weight,
        set_title=listed.set_title,
        set_ballots=[_my_election_message(ballot) for ballot in listed.set_ballots],
        set_annulled=[
            pb.AnnulledBallot(title=title, reason=reason) for title, reason in listed.set_annulled
        ],
    )
    if (entry := listed.entry) is not None:
        message.number = entry.number
        message.weight = entry.weight
        message.ballot_key = entry.ballot_key
    return message


async def watch_election(
    application: Application, name: str, reader: Reader, context: Context, *, officer: bool
) -> None:
    """Stream an election's status until it is final. Raises Refusal and NotCommitted."""
    last_sent = pb.Election()
    heartbeat_at = monotonic()  # the first message is due at once
    while True:
        if monotonic() >= heartbeat_at:
            # A linearizable read, so that an isolated node does not keep sending heartbeats.
            view = await application.get_election(name, call_timeout(context), reader)
        else:
            view = await application.get_local_election(name, reader)
        if view is None:
            raise not_found(UNKNOWN)

        election = election_message(view, officer=officer)
        if election != last_sent or monotonic() >= heartbeat_at:
            now = timestamp(application.now_us())
            message = pb.WatchElectionResponse(election=election, cluster_time=now)
            await write_within(context, message, WRITE_TIMEOUT_S, NOT_READ)
            last_sent = election
            heartbeat_at = monotonic() + MAX_WATCH_INTERVAL_S
        if _is_settled(view):
            return

        # Pause, and then wait for a change of the state, at most until the heartbeat is due.
        await asyncio.sleep(MIN_WATCH_INTERVAL_S)
        with suppress(TimeoutError):
            async with asyncio.timeout(max(0.0, heartbeat_at - monotonic())):
                await application.wait_for_change()


def _election_state(view: ElectionView) -> pb.ElectionState.ValueType:
    if view.annulled_because:
        return pb.ELECTION_STATE_ANNULLED
    if view.box.published:
        return pb.ELECTION_STATE_PUBLISHED
    if view.closed:
        return pb.ELECTION_STATE_CLOSED
    return pb.ELECTION_STATE_OPEN if view.is_open else pb.ELECTION_STATE_ANNOUNCED


def _is_settled(view: ElectionView) -> bool:
    """Return whether only an annulment can still change the election's status."""
    is_course_election = bool(view.box.counts)  # its running tally needs no publishing
    has_result = view.box.published or is_course_election
    return bool(view.annulled_because) or (view.closed and has_result)


def _turnout_message(view: ElectionView, eligible: Headcount) -> pb.Turnout:
    terms = view.terms
    voted = view.voted
    # A sealed election knows the weight of those who voted only if its ballots carry weights.
    is_sealed = bool(view.box.e)
    knows_weights = not is_sealed or (terms.version > 1 and needs_weights(terms.questions))
    weighted = terms.uses_weights and knows_weights
    return pb.Turnout(
        eligible=eligible.voters,
        voted=voted.voters,
        eligible_weight=eligible.weight if weighted else 0,
        voted_weight=voted.weight if weighted else 0,
        presence=b"" if view.presence is None else to_json(view.presence.as_json()),
    )


_CREATE_OUTCOMES = outcome_table(
    pb.CreateElectionOutcome,
    ACCEPTED="CREATED",
    GROUP_INVALID="GROUPS_INVALID",
    ELECTION_WITHDRAWN="WITHDRAWN",
)
_EXTEND_OUTCOMES = outcome_table(pb.ExtendElectionOutcome, ACCEPTED="EXTENDED")
_WITHDRAW_OUTCOMES = outcome_table(
    pb.WithdrawElectionOutcome, ACCEPTED="WITHDRAWN", ELECTION_ANNULLED="ALREADY_ANNULLED"
)
_SET_CREATORS_OUTCOMES = outcome_table(
    pb.SetCreatorsOutcome, ACCEPTED="SET", GROUP_INVALID="GROUPS_INVALID"
)
_RESULTS_OUTCOMES = {
    Stage.MISSING: pb.GET_RESULTS_OUTCOME_ELECTION_NOT_FOUND,
    Stage.OPEN: pb.GET_RESULTS_OUTCOME_ELECTION_OPEN,
    Stage.ANNULLED: pb.GET_RESULTS_OUTCOME_ELECTION_ANNULLED,
    Stage.AWAITS_PAPER: pb.GET_RESULTS_OUTCOME_AWAITS_PAPER,
    Stage.COUNTING: pb.GET_RESULTS_OUTCOME_COUNTING,
    Stage.OPENING: pb.GET_RESULTS_OUTCOME_BEING_OPENED,
    Stage.UNPUBLISHED: pb.GET_RESULTS_OUTCOME_NOT_PUBLISHED,
    Stage.AVAILABLE: pb.GET_RESULTS_OUTCOME_AVAILABLE,
}
MAX_WATCHES = 500
MAX_WATCHES_PER_CONNECTION = 20


class ElectionService(election_pb2_grpc.ElectionServiceServicer):
    """Creates, extends, withdraws and shows elections."""

    def __init__(self, application: Application, officers: OfficerAuthorizer) -> None:
        self._application = application
        self._officers = officers
        self._watches = StreamLimiter(MAX_WATCHES, MAX_WATCHES_PER_CONNECTION)

    @unary_rpc
    async def CreateElection(
        self, request: pb.CreateElectionRequest, context: Context
    ) -> pb.CreateElectionResponse:
        command = commands.CreateElection(
            request_id=check_request_id(request.request_id),
            name=request.name,
            groups=request.groups,
            choices=request.choices,
            end_us=timestamp_us(request.end_time),
        )
        outcome = await self._application.create(
            request.token, command, call_timeout(context), check_confusables=True
        )
        return pb.CreateElectionResponse(outcome=_CREATE_OUTCOMES[check_well_formed(outcome)])

    @unary_rpc
    async def FindSlips(
        self, request: pb.FindSlipsRequest, context: Context
    ) -> pb.FindSlipsResponse:
        """Return warnings about an election before it is created."""
        timeout_s = call_timeout(context)
        if not self._officers.has_role(context, REGISTRAR, OPERATOR):
            # Others need a valid login. This call raises Refusal without one.
            await self._application.signed_roll.get_entry(request.token, timeout_s)
            if self._application.verify_token(request.token).electorate:
                return pb.FindSlipsResponse()  # a login to an electorate cannot create elections
        warnings = await self._application.planned_warnings(
            request.groups, request.choices, timeout_s
        )
        return pb.FindSlipsResponse(warnings=warnings)

    @unary_rpc
    async def ExtendElection(
        self, request: pb.ExtendElectionRequest, context: Context
    ) -> pb.ExtendElectionResponse:
        command = commands.ExtendElection(
            request_id=check_request_id(request.request_id),
            name=request.name,
            end_us=timestamp_us(request.end_time),
        )
        outcome = await self._application.extend(request.token, command, call_timeout(context))
        return pb.ExtendElectionResponse(outcome=_EXTEND_OUTCOMES[check_well_formed(outcome)])

    @unary_rpc
    async def GetElection(
        self, request: pb.GetElectionRequest, context: Context
    ) -> pb.GetElectionResponse:
        reader = self._officers.reader(context, request.read_token)
        view = await self._application.get_election(request.name, call_timeout(context), reader)
        if view is None:
            raise not_found(UNKNOWN)

        is_officer = self._officers.has_role(context, REGISTRAR, OPERATOR)
        is_sealed = bool(view.box.e)
        election = election_message(view, officer=is_officer)
        if not view.closed:
            # For a sealed election, the warnings about weights depend on the ballots; see below.
            warnings = await self._application.definition_warnings(
                view.terms, weights=is_officer and not is_sealed
            )
            add_warnings(election, warnings)
        if is_officer and is_sealed and not view.is_over:
            warnings = await self._application.closing_warnings(
                view.box.e, is_open=not election.paper.awaited
            )
            add_warnings(election, warnings)
        return pb.GetElectionResponse(
            election=election,
            definition=view.as_definition(),
            cluster_time=timestamp(self._application.now_us()),
        )

    @unary_rpc
    async def ListMyElections(
        self, request: pb.ListMyElectionsRequest, context: Context
    ) -> pb.ListMyElectionsResponse:
        size, after = check_page(request.page_size, request.page_token)
        page = await self._application.list_my_elections(
            request.token, after, size, call_timeout(context)
        )
        return pb.ListMyElectionsResponse(
            elections=[
                _my_election_message(listed)
                for listed in page.records
                if listed.view.deleted_us is None or request.include_deleted
            ],
            next_page_token=page.next_after,
        )

    @unary_rpc
    async def WatchElection(  # type: ignore[override]  # writes its responses itself
        self, request: pb.WatchElectionRequest, context: Context
    ) -> None:
        is_officer = self._officers.has_role(context, REGISTRAR, OPERATOR)
        reader = self._officers.reader(context, request.read_token)
        async with self._watches.slot(context):
            await watch_election(
                self._application, request.name, reader, context, officer=is_officer
            )

    @unary_rpc
    async def WatchElections(  # type: ignore[override]  # writes its responses itself
        self, request: pb.WatchElectionsRequest, context: Context
    ) -> None:
        async with self._watches.slot(context):
            async for changes in self._application.watch_changes():
                now = timestamp(self._application.now_us())
                message = pb.WatchElectionsResponse(
                    changed=changes.elections,
                    attendance_changed=changes.attendance,
                    cluster_time=now,
                )
                await write_within(context, message, WRITE_TIMEOUT_S, NOT_READ)

    def end_watches(self) -> None:
        """End the watches, which would otherwise delay the node's shutdown."""
        self._watches.end_all()

    @unary_rpc
    async def ListElections(
        self, request: pb.ListElectionsRequest, context: Context
    ) -> pb.ListElectionsResponse:
        size, after = check_page(request.page_size, request.page_token)
        reader = self._officers.lister(context, include_members_only=request.include_members_only)
        page = await self._application.list_elections(
            after,
            size,
            call_timeout(context),
            reader,
            omit_past_decisions=request.omit_past_decisions,
        )
        return pb.ListElectionsResponse(
            elections=map(election_message, page.records), next_page_token=page.next_after
        )

    @unary_rpc
    async def ListDecisions(
        self, request: pb.ListDecisionsRequest, context: Context
    ) -> pb.ListDecisionsResponse:
        self._officers.check(context, REGISTRAR, OPERATOR)
        return await self._application.list_decisions(request, call_timeout(context))

    @unary_rpc
    async def GetResults(
        self, request: pb.GetResultsRequest, context: Context
    ) -> pb.GetResultsResponse:
        is_registrar = self._officers.has_role(context, REGISTRAR)
        reader = self._officers.reader(context, request.read_token)
        lookup = await self._application.results.find(
            request.name, call_timeout(context), reader, unpublished=is_registrar
        )
        reply = pb.GetResultsResponse(
            outcome=_RESULTS_OUTCOMES[lookup.stage], waits_for=lookup.waits_for
        )
        if lookup.view is not None and lookup.stage is Stage.ANNULLED:
            reply.annulled_because = lookup.view.annulled_because
            reply.annulment.CopyFrom(annulment_message(lookup.view))
        if lookup.view is not None and lookup.stage is Stage.AVAILABLE:
            reply.result = lookup.result
            reply.casting_votes.update(lookup.casting_votes)
            reply.write_ins.update(lookup.write_ins)
            if lookup.write_ins:
                unlike = await self._application.unlike.find(lookup.view, call_timeout(context))
                reply.unlike_at_most = unlike.at_most
                reply.excess_votes.update(dict(unlike.excess))
                for question_id, name, votes in unlike.votes:
                    reply.unlike_votes.add(question_id=question_id, name=name, votes=votes)
            choices = (*lookup.view.choices, *lookup.new_names)
            # `counts` is empty unless the election has a single choosing question.
            for choice, count in zip(choices, lookup.counts, strict=False):
                reply.counts.add(choice=choice, count=count)
        return reply

    @unary_rpc
    async def ListAnswers(
        self, request: pb.ListAnswersRequest, context: Context
    ) -> pb.ListAnswersResponse:
        size, start = check_offset(request.page_size, request.page_token)
        reader = self._officers.reader(context, request.read_token)
        page = await self._application.list_answers(
            request.name, request.question_id, start, size, call_timeout(context), reader
        )
        return pb.ListAnswersResponse(
            answers=[pb.AnswerCount(answer=answer, count=count) for answer, count in page.entries],
            next_page_token=page_token(page.next_start),
        )

    @unary_rpc
    async def WithdrawElection(
        self, request: pb.WithdrawElectionRequest, context: Context
    ) -> pb.WithdrawElectionResponse:
        self._officers.check(context, REGISTRAR)
        command = commands.WithdrawElection(
            request_id=check_request_id(request.request_id),
            name=request.name,
            reason=request.reason,
        )
        signer = self._officers.signer(context)
        outcome = await self._application.withdraw(
            command, signer, call_timeout(context), request.officer
        )
        reply = pb.WithdrawElectionResponse(outcome=_WITHDRAW_OUTCOMES[check_well_formed(outcome)])
        if outcome in (Outcome.ANNULLED, Outcome.ELECTION_ANNULLED):
            reply.annulled_because = await self._application.get_annulment_reason(request.name)
        return reply

    @unary_rpc
    async def GetCreators(
        self, request: pb.GetCreatorsRequest, context: Context
    ) -> pb.GetCreatorsResponse:
        creators = await self._application.get_creators(call_timeout(context))
        return pb.GetCreatorsResponse(
            groups=creators.groups, officers_alone=creators.officers_alone
        )

    @unary_rpc
    async def GetRemoval(
        self, request: pb.GetRemovalRequest, context: Context
    ) -> pb.GetRemovalResponse:
        bearer = None
        if request.token:
            with suppress(Refusal):  # a token from before a restore is as good as none
                bearer = self._application.verify_token(request.token)
        reader = self._officers.lister(context, include_members_only=request.as_officer)
        reader = reader._replace(read_token=request.read_token)
        inquirer = Inquirer(reader, bearer, request.code_lookup)
        removal = await self._application.get_removal(request.name, inquirer, call_timeout(context))
        if removal is None:
            raise not_found("removed election or meeting of that name")
        return pb.GetRemovalResponse(removal=_removal_message(removal))

    @unary_rpc
    async def GetRounds(
        self, request: pb.GetRoundsRequest, context: Context
    ) -> pb.GetRoundsResponse:
        reader = self._officers.reader(context, request.read_token)
        rounds = await self._application.rounds.find(request.name, call_timeout(context), reader)
        if rounds is None:
            raise not_found(UNKNOWN)
        return pb.GetRoundsResponse(
            earlier=None if rounds.earlier is None else _round_message(rounds.earlier),
            later=map(_round_message, rounds.later),
        )

    @unary_rpc
    async def GetSet(self, request: pb.GetSetRequest, context: Context) -> pb.GetSetResponse:
        reader = self._officers.reader(context, request.read_token)
        is_officer = self._officers.has_role(context, REGISTRAR, OPERATOR)
        view = await self._application.find_set(
            request.name, call_timeout(context), reader, is_officer=is_officer
        )
        if view is None:
            raise not_found("set of elections of that name")
        return pb.GetSetResponse(
            name=view.election_set.name,
            terms=view.election_set.terms.written,
            parts=[election_message(part, officer=is_officer) for part in view.parts],
            unannounced=view.unannounced,
            read_tokens=view.read_tokens,
        )

    @unary_rpc
    async def GetRetention(
        self, request: pb.GetRetentionRequest, context: Context
    ) -> pb.GetRetentionResponse:
        seconds = await self._application.get_retention_s(call_timeout(context))
        return pb.GetRetentionResponse(period=Duration(seconds=seconds) if seconds else None)

    @unary_rpc
    async def SetCreators(
        self, request: pb.SetCreatorsRequest, context: Context
    ) -> pb.SetCreatorsResponse:
        self._officers.check(context, REGISTRAR)
        if request.officers_alone and request.groups:
            raise invalid_field("groups", "must be empty when officers alone create elections")
        command = commands.SetCreators(
            request_id=check_request_id(request.request_id),
            groups=request.groups,
            officers_alone=request.officers_alone,
        )
        signer = self._officers.signer(context)
        outcome = await self._application.set_creators(
            command, signer, call_timeout(context), request.officer
        )
        return pb.SetCreatorsResponse(outcome=_SET_CREATORS_OUTCOMES[check_well_formed(outcome)])
