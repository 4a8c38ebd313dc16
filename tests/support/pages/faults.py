"""Failures of nodes and web servers that a voter must survive. Each lasts for a `with` block."""

import signal
from collections.abc import Callable, Generator, Mapping
from contextlib import AbstractContextManager, contextmanager

from support.pages.council import Council


@contextmanager
def _node_killed(council: Council, *, is_leader: bool) -> Generator[None]:
    leader = council.cluster.leader()
    followers = [node for node in council.cluster.names if node != leader]
    name = leader if is_leader else followers[0]
    council.cluster.kill(name)
    try:
        yield
    finally:
        council.cluster.start(name)


@contextmanager
def _leader_frozen(council: Council) -> Generator[None]:
    name = council.cluster.leader()
    council.cluster.signal(name, signal.SIGSTOP)
    try:
        yield
    finally:
        council.cluster.signal(name, signal.SIGCONT)


@contextmanager
def _web_server_killed(council: Council) -> Generator[None]:
    site_url = council.site_urls[0]
    council.kill(site_url)
    try:
        yield
    finally:
        council.open(site_url)
        council.wait_open(site_url)


@contextmanager
def _web_server_frozen(council: Council) -> Generator[None]:
    council.signal(council.site_urls[0], signal.SIGSTOP)
    try:
        yield
    finally:
        council.signal(council.site_urls[0], signal.SIGCONT)


Death = Callable[[Council], AbstractContextManager[None]]
DEATHS: Mapping[str, Death] = {
    "a node is killed": lambda council: _node_killed(council, is_leader=False),
    "the leader is killed": lambda council: _node_killed(council, is_leader=True),
    "the leader is frozen": _leader_frozen,
    "this web server is killed": _web_server_killed,
    "this web server is frozen": _web_server_frozen,
}
"""The failures by description. "This web server" is the first one, which voters use."""
