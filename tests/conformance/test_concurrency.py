"""Concurrent calls: nothing acknowledged is lost, and nothing is counted twice."""

import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from threading import Barrier

import pytest

from support.nodes.cluster import eventually

from .course import Course, fresh, in_an_hour
from .course_client import CourseClient, Student

pytestmark = pytest.mark.cluster

VOTERS = 300
THREADS = 24


def test_300_voters_at_once_through_all_nodes_are_counted_as_acknowledged(course: Course) -> None:
    students = [Student(fresh("voter")) for _ in range(VOTERS)]
    choices = [f"choice {number}" for number in range(7)]
    picked = [choices[number * number % 7] for number in range(VOTERS)]
    nodes = [course.clients[number % 3] for number in range(VOTERS)]
    with ThreadPoolExecutor(THREADS) as pool:
        assert set(pool.map(register, nodes, students)) == {0}
        tokens = list(pool.map(login, nodes, students))
        for seconds in (2, 6, 18):
            election = course.election(tokens[0], choices=choices, end_s=time.time() + seconds)
            codes = list(pool.map(partial(vote, election), nodes, tokens, picked))
            eventually(partial(course.has_ended, election), "the election ends")
            accepted = [x for x, code in zip(picked, codes, strict=True) if code == 0]
            counted = [(choice, accepted.count(choice)) for choice in choices]
            assert [client.result(election) for client in course.clients] == [(0, counted)] * 3
            assert set(codes) <= {0, 2}  # 2: this machine was too slow, and says so
            if len(accepted) == VOTERS:
                return
    raise AssertionError("this machine is too slow for 300 ballots in 18 s")


def register(client: CourseClient, student: Student) -> int:
    return client.register(student)


def login(client: CourseClient, student: Student) -> bytes:
    return client.login(student)


def vote(election: str, client: CourseClient, token: bytes, choice: str) -> int:
    return client.vote(token, election, choice)


def at_once(barrier: Barrier, token: bytes, election: str, client: CourseClient) -> int:
    barrier.wait()
    return client.vote(token, election, "yes")


def test_two_ballots_of_one_voter_at_the_same_moment_are_one_0_and_one_4(course: Course) -> None:
    tokens = [course.student()[1] for _ in range(20)]

    def ballots(election: str) -> list[int]:
        codes: list[int] = []
        with ThreadPoolExecutor(3) as pool:
            for token in tokens:
                voting = partial(at_once, Barrier(3), token, election)
                three = list(pool.map(voting, course.clients))
                assert 2 in three or sorted(three) == [0, 4, 4]
                codes += three
        return codes

    election, _ = course.ended(ballots, tokens[0])
    assert course.any.result(election) == (0, [("yes", len(tokens)), ("no", 0)])


def test_one_name_created_by_many_at_once_is_one_election(course: Course) -> None:
    tokens = [course.student()[1] for _ in range(12)]
    name = fresh("election")

    def create(number: int) -> int:
        choices = [f"choice of {number}"]
        client = course.clients[number % 3]
        return client.create(tokens[number], name, ["students"], choices, in_an_hour())

    with ThreadPoolExecutor(12) as pool:
        created = list(pool.map(create, range(12)))
    assert Counter(created) == {0: 1, 3: 11}
    winner = created.index(0)
    assert course.any.vote(tokens[0], name, f"choice of {(winner + 1) % 12}") == 5
    assert course.any.vote(tokens[0], name, f"choice of {winner}") == 0


def test_one_name_registered_by_many_at_once_is_one_voter(course: Course) -> None:
    name = fresh("voter")
    students = [Student(name) for _ in range(12)]
    with ThreadPoolExecutor(12) as pool:
        codes = list(pool.map(register, course.clients * 4, students))
    assert Counter(codes) == {0: 1, 1: 11}
    alive = [student for student in students if _can_login(course, student)]
    assert len(alive) == 1


def _can_login(course: Course, student: Student) -> bool:
    challenge = course.any.pre_auth(student.name)
    return course.any.auth_code(student.name, student.key.sign(challenge)) is None
