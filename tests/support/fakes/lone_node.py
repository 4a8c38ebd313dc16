"""A node's application layer over a state machine in memory, without Raft, threads or sockets."""

import asyncio
from dataclasses import replace
from typing import NamedTuple

import grpc
import pytest

from quorate_common.data_format import LATEST_FORMAT
from quorate_node.application.voting import Application
from quorate_node.auth.secrets import ClusterSecret
from quorate_node.auth.tokens import TokenIssuer
from quorate_node.errors import OUTCOME_KEY
from quorate_node.services.common import OfficerAuthorizer
from quorate_replication import EngineStatus, NotCommitted
from quorate_replication.cluster_config import ClusterConfig
from support.clubs.registrar import CLUSTER
from support.fakes.node_clock import LoneMachine, believing
from support.state import actions
from support.state.electorate_state import READ_TOKEN, Club
from support.state.meeting_state import TERMS, Hall, put_meeting
from support.state.state_commands import END, NOON, Machine, register

TIMEOUT_S = 30.0
REQUEST_ID = b"r" * 16
FORGED_TOKEN = b"x" * 80
OFFICERS = OfficerAuthorizer(lab=False, is_revoked=lambda _: False)


class LoneReplica:
    """A replica that is always current, and applies each command as it is proposed."""

    changes = 0

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.data_format = LATEST_FORMAT
        self.proposed = []
        self.stops_after_proposing = False
        """Whether reads fail once a command is in the log, as on a node that is stopping."""

    @property
    def status(self):
        configuration = ClusterConfig(format=self.data_format)
        listing_version = self.machine.state.listing_version
        return EngineStatus(configuration=configuration, cache_token=listing_version)

    @property
    def cluster_us(self):
        return self.machine.state.clock.now_us

    def peek(self, query):
        return query(self.machine.state)

    async def read(self, query):
        if self.stops_after_proposing and self.proposed:
            raise NotCommitted("this node is stopping")
        return query(self.machine.state)

    async def read_latest(self, query, _timeout_s):
        return await self.read(query)

    async def barrier(self, _timeout_s):
        """Return at once, since this replica never lags."""

    async def wait_for_change(self, _since=None):
        await asyncio.Event().wait()

    async def propose(self, command, _timeout_s):
        self.proposed.append(command)
        return self.machine.do(command, at_us=max(NOON, self.cluster_us))

    async def propose_all(self, commands, timeout_s):
        return [await self.propose(command, timeout_s) for command in commands]


class LoneNode:
    """A node's `Application` over a `Machine`.

    Its clock follows cluster time. Set `clock_is_sane` to False to make the node distrust it.
    """

    def __init__(self, machine: Machine | None = None, *, data_format: int = LATEST_FORMAT) -> None:
        self.machine = machine or Machine()
        self.replica = LoneReplica(self.machine)
        self.replica.data_format = data_format
        self.clock_is_sane = True
        self.tokens = TokenIssuer([ClusterSecret(bytes(32))], CLUSTER.hex(), None)
        self.clock = believing(LoneMachine(self.now_us, lambda: self.clock_is_sane))
        self.application = Application(self.replica, self.tokens, self.clock, course_login=True)

    def now_us(self) -> int:
        return max(NOON, self.replica.cluster_us)

    def token(self, name: str, *, key_version: int = 1, electorate: bytes = b"") -> bytes:
        token, _ = self.tokens.token(name, key_version, self.now_us(), electorate)
        return token


class Caller:
    """Stands in for a gRPC call's context. With roles, the caller is an officer."""

    def __init__(self, *roles: str, certificate: bytes | None = None) -> None:
        uris = [f"urn:quorate:officer:{role}".encode() for role in roles]
        self._auth = {"peer_uri": uris}
        if certificate is not None:
            self._auth["x509_pem_cert"] = [certificate]
        self.written = []
        self.status = None

    def auth_context(self):
        return self._auth

    def peer(self):
        return "ipv4:192.0.2.1:50000"

    def time_remaining(self):
        return None

    def trailing_metadata(self):
        return None

    async def write(self, response):
        self.written.append(response)

    async def abort(self, code, details, trailing_metadata):
        self.status = Status(code, details, dict(trailing_metadata)[OUTCOME_KEY])
        raise grpc.aio.AbortError(details)


class Status(NamedTuple):
    """How a call was aborted."""

    code: grpc.StatusCode
    message: str
    outcome: str


async def expect_status(method, request, caller: Caller | None = None) -> Status:
    """Call a service's method, which must abort, and return its status."""
    caller = caller or Caller()
    with pytest.raises(grpc.aio.AbortError):
        await method(request, caller)
    return caller.status


def board_election(*voters: str, **settings) -> Machine:
    """Return a machine with the open election "board", and these voters in its group."""
    machine = Machine()
    machine.read(NOON)
    definition = actions.define(actions.CHAIR, **settings)
    machine.given(*map(register, voters))
    machine.given(actions.draft(definition), actions.announce(definition))
    return machine


def finish_board(machine: Machine) -> None:
    """Let the election "board" end, and record its result."""
    machine.read(END)
    machine.given(actions.record_result(machine.state))


def delete_board(machine: Machine) -> None:
    """Finish the election "board", and delete its ballots."""
    finish_board(machine)
    machine.given(actions.delete(machine.state))


def hidden_board() -> Club:
    """Return a club whose election "board" is for members only. Zed is in none of its groups."""
    club = Club()
    club.read(NOON)
    club.announce(audience="members", turnout="officers")
    club.given(register("zed", "guests"))
    return club


def hall_with_hidden_meeting() -> Hall:
    """Return a hall with the public meeting "agm" and the meeting "private" for members only."""
    hall = Hall(members=3)
    terms = replace(TERMS, meeting_id=b"p" * 16, audience="members", codes="lasting")
    command = put_meeting(terms, name="private")
    command.act.read_token = READ_TOKEN
    hall.given(command)
    return hall
