"""Election queries, and creating a voter's election with the registrar's certificate."""

import json
import os
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import aclosing, suppress
from dataclasses import replace
from datetime import UTC, datetime
from hashlib import sha256
from statistics import median_low

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.base import ClientBase, Listing
from quorate_client.api.status import StatusApi
from quorate_client.errors import LocalError, NotDone, NotFound, Unauthenticated, Unknown
from quorate_client.models import ActionOutcome, CreateElectionOutcome, ElectionDetails
from quorate_client.tokens import Credential
from quorate_client.transport.streams import watch
from quorate_counting.definition import Definition, DefinitionError
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.encoding import from_json, to_json
from quorate_proto.v1 import election_pb2
from quorate_proto.v1.election_pb2 import (
    AnswerCount,
    CreateElectionRequest,
    ListMyElectionsResponse,
    MyElection,
    WatchElectionResponse,
    WatchElectionsResponse,
)
from quorate_proto.v1.election_pb2_grpc import ElectionServiceStub


class ElectionQueries(StatusApi):
    """Read-only calls about elections."""

    async def get_election_details(self, name: str, *, as_officer: bool = False) -> ElectionDetails:
        """Return an election with its definition and the cluster's time. Raises NotFound.

        With `as_officer`, the turnout is included even if voters may not see it yet.
        """
        answer = await self._get_election(name, as_officer=as_officer)
        election = answer.election
        at = answer.cluster_time.ToDatetime(UTC) if answer.HasField("cluster_time") else None
        if answer.definition:
            return ElectionDetails(election, _parse_definition(name, answer.definition), at)
        plain = Definition.of_one_choice(
            election.name, election.choices, election.groups, election.end_time.ToMicroseconds()
        )
        return ElectionDetails(election, plain, at)

    async def get_definition(self, name: str) -> Definition | None:
        """Return an election's questions and rules. Raises NotFound.

        An election from `create_election` has an equivalent definition, or None if it ends after
        the year 2255.
        """
        answer = await self._get_election(name)
        return _parse_definition(name, answer.definition) if answer.definition else None

    async def cluster_clock(self) -> datetime:
        """Return the cluster's time, by which elections open and end: the members' median."""
        answer = await self._majority_view()
        clocks = [node.clock.ToDatetime(UTC) for node in answer.nodes if node.HasField("clock")]
        return median_low(clocks) if clocks else datetime.now(UTC)

    def list_my_elections(
        self, *, by: Credential, page_size: int = 100, include_deleted: bool = False
    ) -> Listing[MyElection]:
        """Return the elections for the voter's group, and whether the voter has voted in each.

        `include_deleted` adds those that have a `delete_time`. Their `voted` means nothing.
        """
        size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[MyElection], str]:
            call = self._new_call()

            async def send(token: bytes) -> ListMyElectionsResponse | Unauthenticated:
                request = election_pb2.ListMyElectionsRequest(
                    token=token,
                    page_size=size,
                    page_token=page_token,
                    include_deleted=include_deleted,
                )
                try:
                    return await call.run(
                        self._routes.clients(),
                        lambda channel: ElectionServiceStub(channel).ListMyElections,
                        request,
                        mutates=False,
                    )
                except Unauthenticated as refusal:
                    return refusal

            page = await self._tokens.send_as(
                by, call, send, lambda answer: isinstance(answer, Unauthenticated)
            )
            if isinstance(page, Unauthenticated):
                raise page
            return page.elections, page.next_page_token

        return Listing(fetch)

    def watch_election(
        self, name: str, *, as_officer: bool = False
    ) -> AsyncIterator[WatchElectionResponse]:
        """Yield an election's state now and after each change, until it is final.

        The stream resumes at another node if one fails. Raises NotDone after `timeout_s` without
        any node. Officers always see the turnout.
        """
        self._check_open()
        request = election_pb2.WatchElectionRequest(name=validation.text(name, "name"))
        request.read_token, route = self._read_token(name), self._route_for(as_officer=as_officer)

        async def changes() -> AsyncIterator[WatchElectionResponse]:
            while True:
                stream: AsyncGenerator[WatchElectionResponse] = watch(
                    route,
                    lambda channel: ElectionServiceStub(channel).WatchElection(request),
                    timeout_s=self._timeout_s,
                )
                try:
                    async with aclosing(stream):
                        async for change in stream:
                            yield change
                except NotFound:
                    if not await self._learn_read_token(name):
                        raise
                    request.read_token = self._read_token(name)
                else:
                    return

        return changes()

    def list_answers(
        self, name: str, question_id: str, *, page_size: int = 100
    ) -> Listing[AnswerCount]:
        """Return how often each answer to a question was given, if the election publishes that."""
        size = validation.page_size(page_size)

        async def fetch(token: str) -> tuple[Sequence[AnswerCount], str]:
            page = await self._read(
                lambda channel: ElectionServiceStub(channel).ListAnswers,
                election_pb2.ListAnswersRequest(
                    name=validation.text(name, "name"),
                    question_id=validation.text(question_id, "question_id"),
                    page_size=size,
                    page_token=token,
                ),
                name,
            )
            return page.answers, page.next_page_token

        return Listing(fetch)

    async def _get_election(
        self, name: str, *, as_officer: bool = False
    ) -> election_pb2.GetElectionResponse:
        return await self._read(
            lambda channel: ElectionServiceStub(channel).GetElection,
            election_pb2.GetElectionRequest(name=validation.text(name, "name")),
            name,
            as_officer=as_officer,
        )

    # Names of earlier releases.
    look_at = get_election_details


FEED_IDLE_TIMEOUT_S = 5.0  # a heartbeat's interval, and a leader election


class ElectionFeedApi(ClientBase):
    """The feed of changes, for a web server that caches elections. Mix it into an `AsyncClient`."""

    def watch_elections(self) -> AsyncIterator[WatchElectionsResponse]:
        """Yield whether any election may have `changed`: at least every two seconds, without end.

        Ballots are not changes, and check-ins at a meeting set only `attendance_changed`.
        The stream resumes at another node if one fails, and then begins with `changed`.
        Raises NotDone after `timeout_s` without any node, or if all are too old.
        """
        self._check_open()
        request = election_pb2.WatchElectionsRequest()
        return watch(
            self._routes.clients(),
            lambda channel: ElectionServiceStub(channel).WatchElections(request),
            timeout_s=self._timeout_s,
            idle_timeout_s=FEED_IDLE_TIMEOUT_S,
        )


def _parse_definition(name: str, definition: bytes) -> Definition:
    try:
        return Definition.from_json(from_json(definition))
    except DefinitionError as error:
        raise LocalError(f"{name}: {error}; a newer quorate may know it") from error


_REJECTIONS = {
    ActionOutcome.ID_TAKEN: CreateElectionOutcome.REQUEST_ID_REUSED,
    ActionOutcome.NAME_TAKEN: CreateElectionOutcome.NAME_TAKEN,
    ActionOutcome.DRAFT_CHANGED: CreateElectionOutcome.NAME_TAKEN,
    ActionOutcome.DRAFT_NOT_FOUND: CreateElectionOutcome.WITHDRAWN,
    ActionOutcome.END_TIME_PASSED: CreateElectionOutcome.END_TIME_INVALID,
    ActionOutcome.TOO_MUCH_TEXT: CreateElectionOutcome.TOO_MUCH_TEXT,
}
_QUOTA_EXCEEDED = CreateElectionOutcome.TOO_MANY_ELECTIONS  # for an election, a draft or an action
_INVALID_FIELDS = {
    "title": CreateElectionOutcome.NAME_INVALID,
    "groups": CreateElectionOutcome.GROUPS_INVALID,
    "questions": CreateElectionOutcome.CHOICES_INVALID,
}


class RegistrarCreation(ElectionQueries, AdminApi):
    """Creates a voter's election with the registrar's key, where voters may not create any.

    The registrar drafts it, announces it and transfers it to the voter. These are three ordinary
    signed actions, so the audit log shows who allowed it. Their ids derive from the request id, so
    a repeated request resumes where the first one stopped.
    """

    def _holds_registrar_key(self) -> bool:
        """Return whether the key is readable. Voters' copies of `cluster.toml` only name it."""
        registrar = self._profile.officers.get("registrar")
        return registrar is not None and os.access(registrar.key, os.R_OK)

    async def _create_as_registrar(
        self, request: CreateElectionRequest, voter: str
    ) -> CreateElectionOutcome:
        """Create the election for `voter`; without a name it stays the officers'."""
        if not request.groups or not request.choices:
            return CreateElectionOutcome.GROUPS_OR_CHOICES_MISSING
        groups = sorted(set(request.groups))
        ends_us = request.end_time.ToMicroseconds()
        definition = Definition.of_one_choice(request.name, request.choices, groups, ends_us)
        try:
            Definition.from_json(definition.as_json())
        except DefinitionError as error:
            field = error.member.partition("[")[0]
            return _INVALID_FIELDS.get(field, CreateElectionOutcome.END_TIME_INVALID)
        try:
            return await self._announce_for(voter, request.name, definition, request.request_id)
        except (NotDone, Unknown) as error:
            message = f"{request.name} may have been created or not ({error})"
            raise Unknown(message, request.request_id) from error

    async def _announce_for(
        self, voter: str, name: str, definition: Definition, request_id: bytes
    ) -> CreateElectionOutcome:
        def act_id(step: str) -> bytes:
            return sha256(f"create/{step}\0".encode() + request_id).digest()[:ID_BYTES]

        act = await self.put_draft(name, definition, act_id=act_id("draft"))
        if act.outcome is ActionOutcome.ID_TAKEN and (first := await self._find_definition(name)):
            definition = replace(definition, ends_us=first.ends_us)  # the first end stands
            act = await self.put_draft(name, definition, act_id=act_id("draft"))
        if act.outcome is not ActionOutcome.DONE:
            return _REJECTIONS.get(act.outcome, _QUOTA_EXCEEDED)
        act = await self.announce_election(name, definition, act_id=act_id("announce"))
        if act.outcome is not ActionOutcome.DONE:
            await self.drop_draft(name, replaces=sha256(to_json(definition.as_json())).digest())
            return _REJECTIONS.get(act.outcome, _QUOTA_EXCEEDED)
        announced = await self._find_definition(name)
        if announced is None or announced.as_json() != definition.as_json():
            return CreateElectionOutcome.WITHDRAWN
        if voter:
            await self.take_over_election(name, to=voter, act_id=act_id("take-over"))
        return CreateElectionOutcome.CREATED

    async def _find_definition(self, name: str) -> Definition | None:
        """Return the definition of the election or draft of this name."""
        with suppress(NotFound):
            election = await self._get_election(name)
            return Definition.from_json(json.loads(election.definition))
        with suppress(NotFound):
            return Definition.from_json(json.loads((await self.get_draft(name)).definition))
        return None
