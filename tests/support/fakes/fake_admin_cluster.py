"""A stand-in for the cluster client, for tests of the officers' desk without nodes."""

import asyncio
import secrets
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Self, cast

from quorate_client import (
    ActionOutcome,
    ActionResult,
    AuditLog,
    AuditLogEntry,
    Client,
    ElectionDetails,
    GetResultsOutcome,
    NotFound,
    Profile,
    PutRollBatchOutcome,
    QuorateError,
    Results,
    RollChange,
    RollChanged,
    SealedElection,
)
from quorate_client.survey import Survey, merge_views
from quorate_common.data_format import MIN_FORMAT
from quorate_counting.definition import Definition
from quorate_counting.rounds import is_named_after
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.encoding import digest, to_json
from quorate_proto.signing.roll import Add, Reissue, Remove
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus
from quorate_proto.v1.election_pb2 import (
    Election,
    ElectionState,
    GetRoundsResponse,
    ListDecisionsResponse,
)
from quorate_proto.v1.office_pb2 import Draft
from quorate_proto.v1.record_pb2 import SEALED_STAGE_OPENING, GetSealedElectionResponse
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter, VoterDetails
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings


class OfficeStandIn:
    """Stands in for `AsyncClient`, whose methods it mirrors.

    A test sets the attributes to choose the answers, and reads the officer's actions from `acts`.
    If `error` is set, the next action takes effect and then raises it, as if its reply were lost.
    """

    profile = Profile.from_endpoints(["127.0.0.1:7401"], plaintext=True)

    def __init__(self) -> None:
        self.data_format = MIN_FORMAT
        self.drafts: dict[str, Definition] = {}
        self.slips = ["a slip"]
        self.warning_codes = []
        self.attachments: dict[str, bytes] = {}
        self.elections: dict[str, Definition] = {}
        self.state = ElectionState.ELECTION_STATE_OPEN
        self.voted = 1234
        self.results = Results(GetResultsOutcome.NOT_PUBLISHED, ())
        self.voters: dict[str, Voter] = {}
        self.acts: dict[bytes, tuple[str, object]] = {}
        self.outcome = ActionOutcome.DONE
        self.error: QuorateError | None = None
        self.sealed: SealedElection | None = None
        self.record = b""
        self.actions: list[AuditLogEntry] = []
        self.whole = True
        self.nodes: list[NodeStatus] = []

    def open_ballots(self, definition: SealedDefinition, record: Mapping[str, bytes]) -> None:
        """Put a sealed election into its counting stage, with these files as its record so far."""
        response = GetSealedElectionResponse(
            stage=SEALED_STAGE_OPENING,
            waits_for=definition.trustees[0].name,
            ends_us=definition.ends_us,
        )
        self.sealed = SealedElection(definition, is_identified=True, response=response)
        files = {name: record[name] for name in record if name != archive.CONTENTS}
        self.record = b"".join(archive.write(definition.e, files))
        questions = definition.questions
        self.elections[definition.title] = Definition(
            definition.title, questions, definition.groups, definition.ends_us
        )
        self.state = ElectionState.ELECTION_STATE_CLOSED

    def office(self, folder: Path) -> DeskSite:
        """Return a desk that uses this stand-in, and stores its files in `folder`."""
        settings = Settings(cluster=folder, time_zone="Europe/Berlin")
        return DeskSite(
            settings=settings,
            client=cast("ClusterClient", self),
            renderer=Renderer(settings),
            folder=folder,
            connect=lambda: cast("Client", _Threaded(self)),
        )

    def _act(
        self, action_id: bytes, what: str, subject: object, do: Callable[[], object]
    ) -> ActionResult:
        """Apply and record an action, unless its id is already recorded."""
        if self.outcome == ActionOutcome.DONE and action_id not in self.acts:
            do()
            self.acts[action_id] = what, subject
        if self.error is not None:
            error = self.error
            self.error = None
            raise error
        return ActionResult(self.outcome)

    async def cluster_status(self) -> GetClusterStatusResponse:
        return GetClusterStatusResponse(nodes=self.nodes)

    async def survey_nodes(self, status: GetClusterStatusResponse, **_: object) -> Survey:
        return merge_views([status], {})

    async def cluster_clock(self) -> datetime:
        return datetime(2030, 1, 1, 12, tzinfo=UTC)

    def _is_there(self, name: str, definition: bytes, action_id: bytes) -> bool:
        """Return whether the named draft has this hash, or the action is a retry."""
        draft = self.drafts.get(name)
        draft_hash = digest(to_json(draft.as_json())) if draft else b""
        return action_id in self.acts or draft_hash == definition

    async def put_draft(
        self, name: str, definition: Definition, *, replaces: bytes, act_id: bytes | None = None
    ) -> ActionResult:
        act_id = act_id or secrets.token_bytes(ID_BYTES)
        if not self._is_there(name, replaces, act_id):
            return ActionResult(ActionOutcome.DRAFT_CHANGED)
        return self._act(act_id, "draft", replaces, lambda: self.drafts.update({name: definition}))

    async def put_attachment(self, content: bytes) -> str:
        self.attachments[digest(content).hex()] = content
        return digest(content).hex()

    async def get_attachment(self, hashed: str) -> bytes:
        if hashed not in self.attachments:
            raise NotFound(hashed)
        return self.attachments[hashed]

    async def list_documents(self, _name: str) -> list[object]:
        return []

    async def drop_draft(self, name: str, *, replaces: bytes, act_id: bytes) -> ActionResult:
        if not self._is_there(name, replaces, act_id):
            return ActionResult(ActionOutcome.DRAFT_CHANGED)
        return self._act(act_id, "drop", replaces, lambda: self.drafts.pop(name))

    async def announce_election(
        self, name: str, definition: bytes, *, act_id: bytes | None
    ) -> ActionResult:
        act_id = act_id or secrets.token_bytes(ID_BYTES)
        if not self._is_there(name, definition, act_id):
            return ActionResult(ActionOutcome.DRAFT_CHANGED)
        return self._act(
            act_id,
            "announce",
            definition,
            lambda: self.elections.update({name: self.drafts.pop(name)}),
        )

    async def extend_as_officer(
        self, name: str, *, end_time: datetime, act_id: bytes
    ) -> ActionResult:
        return self._act(act_id, "extend", (name, end_time), lambda: None)

    async def close_election(self, name: str, *, act_id: bytes) -> ActionResult:
        return self._act(act_id, "close", name, lambda: None)

    async def publish_results(self, name: str, *, act_id: bytes) -> ActionResult:
        return self._act(act_id, "publish", name, lambda: None)

    async def annul_election(self, name: str, *, reason: str, act_id: bytes) -> ActionResult:
        return self._act(act_id, "annul", (name, reason), lambda: None)

    async def get_draft(self, name: str) -> Draft:
        if name not in self.drafts:
            raise NotFound(name)
        written = to_json(self.drafts[name].as_json())
        hashed = digest(written)
        title = self.drafts[name].title
        return Draft(
            name=name,
            title=title,
            definition=written,
            definition_hash=hashed,
            warnings=self.slips,
            warning_codes=self.warning_codes or [Draft.WarningCode() for _ in self.slips],
        )

    async def get_roll_head(self) -> Any:
        return _Threaded(self).get_roll_head()

    async def list_electorates(self) -> list[Any]:
        return []

    async def list_restores(self) -> list[Any]:
        return []

    async def list_held_elections(self) -> list[str]:
        return []

    async def list_freezes(self) -> list[Any]:
        return []

    async def list_decisions(self, **_: object) -> ListDecisionsResponse:
        return ListDecisionsResponse()

    async def put_voter_details(self, details: Iterable[VoterDetails]) -> None:
        """Keep nothing: the stand-in has no logins."""

    async def list_drafts(self, **_: object) -> AsyncIterator[Draft]:
        for name in self.drafts:
            yield await self.get_draft(name)

    async def list_elections(self, **_: object) -> AsyncIterator[Election]:
        for name in self.elections:
            yield await self.get_election(name)

    async def list_meetings(self) -> AsyncIterator[object]:
        for meeting in ():
            yield meeting

    async def find_set(self, name: str, **_: object) -> None:
        """Find nothing: the stand-in has no sets."""

    async def get_election(self, name: str) -> Election:
        if name not in self.elections:
            raise NotFound(name)
        election = Election(name=name, title=self.elections[name].title, state=self.state)
        election.end_time.FromMicroseconds(self.elections[name].ends_us)
        election.open_time.FromMicroseconds(self.elections[name].ends_us - 1)
        if self.sealed is not None:
            election.sealed = self.sealed.definition.e
        election.turnout.voted = self.voted
        election.turnout.eligible = 2000
        return election

    async def get_election_details(self, name: str, **_: object) -> ElectionDetails:
        clock = await self.cluster_clock()
        return ElectionDetails(await self.get_election(name), self.elections[name], clock)

    async def who_is_excluded(self, _name: str, **_: object) -> set[str]:
        return set()

    async def get_removal(self, *_: object, **__: object) -> None:
        return None

    async def get_rounds(self, name: str) -> GetRoundsResponse:
        """Find run-offs by their names alone. Real nodes compare the ballots too."""
        rounds = GetRoundsResponse()
        for other in self.elections:
            if is_named_after((other, other), (name, name)):
                runoff = Election(name=other, state=ElectionState.ELECTION_STATE_OPEN)
                rounds.later.add(election=runoff)
        return rounds

    async def get_results(self, _: str) -> Results:
        return self.results

    async def get_sealed_election(self, _: str, *, e: bytes) -> SealedElection:
        assert self.sealed is not None
        assert self.sealed.definition.e == e
        return self.sealed

    async def submit_action(
        self, what: str, said: Mapping[str, object], *, act_id: bytes
    ) -> ActionResult:
        return self._act(act_id, what, said, lambda: None)

    async def submit_action_once(self, what: str, said: Mapping[str, object]) -> ActionResult:
        return await self.submit_action(what, said, act_id=what.encode())

    async def fetch_record(self, _: bytes, path: Path, **__: object) -> None:
        await asyncio.to_thread(path.write_bytes, self.record)

    async def get_voter(self, name: str) -> Voter:
        if name not in self.voters:
            raise NotFound(name)
        return self.voters[name]

    async def list_voters(self, **_: object) -> AsyncIterator[Voter]:
        for voter in self.voters.values():
            yield voter

    async def change_roll(self, changes: Iterable[RollChange], **_: object) -> RollChanged:
        return self.change(changes)

    async def read_audit_log(self) -> AuditLog:
        return AuditLog(self.actions, bytes(32), self.whole)

    def change(self, changes: Iterable[RollChange]) -> RollChanged:
        """Apply additions, reissues and removals. Other changes are only counted."""
        applied = 0
        for act, name in changes:
            if isinstance(act, Add):
                self.voters[name] = Voter(
                    name=name,
                    group=act.group,
                    weight=act.weight,
                    number=act.number,
                    key_pairs=1,
                    public_key=act.login_key,
                    ballot_key=act.ballot_key,
                )
            elif isinstance(act, Reissue):
                voter = self.voters[name]
                voter.key_pairs = act.version
                voter.public_key = act.login_key
                voter.ballot_key = act.ballot_key
            elif isinstance(act, Remove):
                del self.voters[name]
            applied += 1
        return RollChanged(PutRollBatchOutcome.DONE, applied)


class _Threaded:
    """The synchronous `Client` of an `OfficeStandIn`, for code that runs in worker threads."""

    is_lab = True

    def __init__(self, cluster: OfficeStandIn) -> None:
        self._cluster = cluster

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def get_roll_log(self) -> list[bytes]:
        return []

    def list_voters(self, numbers: Iterable[int] | None = None, **_: object) -> list[Voter]:
        voters = self._cluster.voters.values()
        return [voter for voter in voters if numbers is None or voter.number in numbers]

    def list_elections(self, **options: object) -> Any:
        return self.__getattr__("list_elections")(**options)

    def __getattr__(self, name: str) -> Callable[..., Any]:
        """Return the stand-in's call of that name, made synchronous."""
        call = getattr(self._cluster, name)

        async def answer(*arguments: object, **options: object) -> Any:
            reply = call(*arguments, **options)
            if isinstance(reply, AsyncIterator):
                return [item async for item in reply]
            return await reply

        return lambda *arguments, **options: asyncio.run(answer(*arguments, **options))

    def get_voter(self, name: str) -> Voter:
        if name not in self._cluster.voters:
            raise NotFound(name)
        return self._cluster.voters[name]

    def get_roll_head(self) -> Any:
        return GetRollHeadResponse(cluster=bytes(16), data_format=self._cluster.data_format)

    def change_roll(
        self, changes: Iterable[RollChange], *, progress: Callable[[int], None] = lambda _: None
    ) -> RollChanged:
        if self._cluster.error is not None:
            raise self._cluster.error
        result = self._cluster.change(changes)
        progress(result.done)
        return result
