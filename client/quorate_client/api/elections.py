"""Queries about elections and their results, and streams that report their changes."""

from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import aclosing, suppress
from datetime import UTC

from quorate_client import validation
from quorate_client.api.base import ClientBase, Listing
from quorate_client.errors import LocalError, NotFound
from quorate_client.models import ElectionDetails, GetResultsOutcome, Results
from quorate_client.tokens import Credential, VoterKey
from quorate_client.transport.streams import watch
from quorate_counting.definition import Definition, DefinitionError
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1 import election_pb2
from quorate_proto.v1.election_pb2 import (
    AnswerCount,
    Election,
    GetRemovalRequest,
    GetRoundsRequest,
    GetRoundsResponse,
    MyElection,
    Removal,
    WatchElectionResponse,
    WatchElectionsResponse,
)
from quorate_proto.v1.election_pb2_grpc import ElectionServiceStub

FEED_IDLE_TIMEOUT_S = 5.0  # the time between two heartbeats, plus a leader election


class ElectionsApi(ClientBase):
    """Read-only calls about elections."""

    async def get_election(self, name: str, *, as_officer: bool = False) -> Election:
        """Return an election, whose `state` is an ElectionState. Raises NotFound.

        With `as_officer`, the turnout is included even if voters may not see it yet.
        """
        response = await self._get_election(name, as_officer=as_officer)
        return response.election

    async def get_election_details(self, name: str, *, as_officer: bool = False) -> ElectionDetails:
        """Return an election with its definition and the cluster's time. Raises NotFound.

        With `as_officer`, the turnout is included even if voters may not see it yet.
        """
        response = await self._get_election(name, as_officer=as_officer)
        election = response.election
        cluster_time = response.cluster_time.ToDatetime(UTC)

        if response.definition:
            definition = _parse_definition(name, response.definition)
        else:  # some elections from `create_election` have none; see `get_definition`
            ends_us = election.end_time.ToMicroseconds()
            definition = Definition.of_one_choice(
                election.name, election.choices, election.groups, ends_us
            )
        return ElectionDetails(election, definition, cluster_time)

    async def get_definition(self, name: str) -> Definition | None:
        """Return an election's questions and rules. Raises NotFound.

        An election from `create_election` has an equivalent definition, or None if it ends after
        the year 2255.
        """
        response = await self._get_election(name)
        if not response.definition:
            return None
        return _parse_definition(name, response.definition)

    async def get_results(self, name: str) -> Results:
        """Return an election's results, which are empty unless the outcome is AVAILABLE.

        The results of a sealed election leave out withheld ballots, and all results leave out
        write-ins until their review. So also call `get_undecided`.
        """
        response = await self._read(
            lambda channel: ElectionServiceStub(channel).GetResults,
            election_pb2.GetResultsRequest(name=validation.text(name, "name")),
            name,
            is_missing=lambda response: response.outcome == GetResultsOutcome.ELECTION_NOT_FOUND,
        )
        unlike_votes = dict[str, dict[str, int]]()
        for entry in response.unlike_votes:
            unlike_votes.setdefault(entry.question_id, {})[entry.name] = entry.votes
        return Results(
            outcome=GetResultsOutcome(response.outcome),
            counts=response.counts,
            annulled_because=response.annulled_because,
            result=response.result,
            waits_for=response.waits_for,
            casting_votes=dict(response.casting_votes),
            write_ins=dict(response.write_ins),
            unlike_votes=unlike_votes,
            unlike_at_most=response.unlike_at_most,
            excess_votes=dict(response.excess_votes),
            annulment=response.annulment if response.HasField("annulment") else None,
        )

    async def get_removal(
        self, name: str = "", *, by: Credential | None = None, code_lookup: bytes = b""
    ) -> Removal | None:
        """Return why an election or a meeting is gone, until its name is used again.

        That is an election that was annulled before its first ballot, or a meeting that was
        deleted before its end. If it was for members only, a member gives their key or token as
        `by`, or the lookup key of their code. Without `name`, that code finds it.
        """
        request = GetRemovalRequest(
            name=validation.text(name, "name"),
            read_token=self._read_token(name),
            code_lookup=code_lookup,
            as_officer=self._is_reading_officer(),
        )
        call = self._new_call()
        if by is not None:
            request.token = await self._get_token(call, by)
        route, _ = self._listing_route()
        with suppress(NotFound):
            response = await call.run(
                route,
                lambda channel: ElectionServiceStub(channel).GetRemoval,
                request,
                mutates=False,
            )
            return response.removal
        return None

    async def get_rounds(self, name: str) -> GetRoundsResponse:
        """Return an election's run-offs as `later`, and the round that it follows as `earlier`.

        Raises NotFound.
        """
        self._check_open()
        return await self._read(
            lambda channel: ElectionServiceStub(channel).GetRounds,
            GetRoundsRequest(name=validation.text(name, "name")),
            name,
        )

    def list_elections(
        self, *, page_size: int = 100, past_decisions: bool = True
    ) -> Listing[Election]:
        """Return every election, in name order. Only officers get those for members only.

        `past_decisions=False` leaves out the decisions that are published or annulled, of which
        there may be thousands; see `list_decisions`.
        """
        omit_past_decisions = not validation.flag(past_decisions, "past_decisions")
        page_size = validation.page_size(page_size)
        route, is_officer = self._listing_route()

        async def fetch(page_token: str) -> tuple[Sequence[Election], str]:
            page = await self._new_call().run(
                route,
                lambda channel: ElectionServiceStub(channel).ListElections,
                election_pb2.ListElectionsRequest(
                    page_size=page_size,
                    page_token=page_token,
                    include_members_only=is_officer,
                    omit_past_decisions=omit_past_decisions,
                ),
                mutates=False,
            )
            return page.elections, page.next_page_token

        return Listing(fetch)

    async def list_decisions(  # noqa: PLR0913 - a page, and its filters
        self,
        *,
        skip: int = 0,
        page_size: int = 100,
        utc_offset_s: int = 0,
        name: str = "",
        year: int = 0,
        search: str = "",
        voters: Sequence[str] = (),
        deleted: bool = False,
    ) -> election_pb2.ListDecisionsResponse:
        """Return up to 200 decisions with their numbers, the latest first (any officer).

        A decision is a roll call among named voters. It is numbered within the year of its
        announcement. `utc_offset_s` is the offset of your time zone at New Year.

        `name`, `year` and `search` narrow the list. A search finds a number such as "2027/3", words
        of the wording or description, and the decisions of up to 5 `voters`, given by login id.
        `deleted` lists only those whose ballots are deleted.
        """
        request = election_pb2.ListDecisionsRequest(
            skip=skip,
            page_size=validation.page_size(page_size),
            utc_offset_s=utc_offset_s,
            name=validation.text(name, "name"),
            year=year,
            search=validation.text(search, "search"),
            voters=validation.texts(voters, "voters"),
            deleted=validation.flag(deleted, "deleted"),
        )
        return await self._query(
            lambda channel: ElectionServiceStub(channel).ListDecisions, request, as_officer=True
        )

    def list_my_elections(
        self, *, by: Credential, page_size: int = 100, include_deleted: bool = False
    ) -> Listing[MyElection]:
        """Return the elections for the voter's group, and whether the voter has voted in each.

        `include_deleted` adds those that have a `delete_time`. Their `voted` means nothing.
        The keys of a set's code list the ballots that it opens, in their order.
        """
        page_size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[MyElection], str]:
            if not isinstance(by, VoterKey) or by.election_set is None:
                return await fetch_as(by, page_token)
            ballots = list[MyElection]()
            for key in by.election_set.keys.values():
                listed, _ = await fetch_as(key, "")  # each key has one election
                ballots += listed
            return ballots, ""

        async def fetch_as(login: Credential, page_token: str) -> tuple[Sequence[MyElection], str]:
            page = await self._query_as(
                login,
                self._new_call(),
                lambda channel: ElectionServiceStub(channel).ListMyElections,
                election_pb2.ListMyElectionsRequest(
                    page_size=page_size, page_token=page_token, include_deleted=include_deleted
                ),
            )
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
        request.read_token = self._read_token(name)
        route = self._route_for(as_officer=as_officer)

        async def stream_changes() -> AsyncIterator[WatchElectionResponse]:
            # The loop repeats only to try again with a new read token.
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
                except NotFound:  # it may be for members only
                    if not await self._learn_read_token(name):
                        raise
                    request.read_token = self._read_token(name)
                else:
                    return

        return stream_changes()

    def list_answers(
        self, name: str, question_id: str, *, page_size: int = 100
    ) -> Listing[AnswerCount]:
        """Return how often each answer to a question was given, if the election publishes that."""
        page_size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[AnswerCount], str]:
            page = await self._read(
                lambda channel: ElectionServiceStub(channel).ListAnswers,
                election_pb2.ListAnswersRequest(
                    name=validation.text(name, "name"),
                    question_id=validation.text(question_id, "question_id"),
                    page_size=page_size,
                    page_token=page_token,
                ),
                name,
            )
            return page.answers, page.next_page_token

        return Listing(fetch)


class ElectionFeedApi(ClientBase):
    """The feed of changes, for a web server that caches elections. Mix it into an `AsyncClient`."""

    def watch_elections(self) -> AsyncIterator[WatchElectionsResponse]:
        """Yield a message at least every two seconds, without end.

        Its field `changed` says whether any election may have changed. Ballots are not changes,
        and check-ins at a meeting set only `attendance_changed`.

        The stream resumes at another node if one fails, and then begins with `changed`. Raises
        NotDone after `timeout_s` without any node.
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
