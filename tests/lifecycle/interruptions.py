"""Kills and races, at the points where a command or the desk acts on the world outside it.

The points are calls to the cluster, transactions of the store, changes to files, and mails.

Rule 1. Commands and the desk share this process with the node. A context variable says whose code
        is running, and their tasks and jobs inherit it.
Rule 2. A killed program still unwinds, but every later point raises too. So its handlers have no
        effect, and it only gives up its locks, as a process does that ends.
Rule 3. In a race, one officer runs at a time. Turns change at points, and at a lock that is taken.
Rule 4. Only commands, forms and the jobs that forms start draw choices. Periodic jobs do not, so a
        seed replays.
Rule 5. Those jobs take the code list's lock at any time, and a command that only reads then leaves
        open changes to them. So the reading that is checked waits for that lock.
Rule 6. In Python 3.11, all objects of a class share the lock of a `cached_property`. Two programs
        would not, so it is taken away.
"""

import asyncio
import fcntl
import io
import logging
import os
import re
import smtplib
import threading
import weakref
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from contextvars import Context, ContextVar
from functools import cached_property
from itertools import count
from pathlib import Path
from unittest.mock import patch

from quorate_client import Client
from quorate_client.transport.call import Call
from quorate_office.store.database import Store

TURN_S = 60
_STORE_CALLS = {"ReadRecords", "CommitRecords", "PutCommitPart", "PutLease"}
_WRITING = os.O_WRONLY | os.O_RDWR
_TEMPORARY = re.compile(r"\.\w+\.tmp$")
_CACHED = re.compile(r"\.(pyc|cache)\b")  # written only by the first run that needs them
_running = ContextVar("running", default=(None, False))
_in_transaction = ContextVar("in_transaction", default=False)
_awaits_code_list = ContextVar("awaits_code_list", default=False)


class KilledError(Exception):
    """The program is dead."""


class Program:
    """One run of a command, or of the desk. `place` is "command line" or "desk"."""

    plan = None
    """The kill or race in progress."""

    def __init__(self, place):
        self.place = place
        self.is_dead = False

    @contextmanager
    def running(self, *, is_asked=True):
        token = _running.set((self, is_asked))
        try:
            yield
        finally:
            _running.reset(token)


class Kill:
    """Kills a program at one of its points, or at none. `victim` and `point` say which."""

    def __init__(self, choose):
        self._choose, self._serial = choose, count()
        self._chance = choose.one("chance of a kill", [0.6, 0.3, 0.1])
        self._is_due = choose.chance("also before the cluster has acted")
        self.victim = self.point = None

    def __enter__(self):
        Program.plan = self
        return self

    def __exit__(self, kind, *_):
        Program.plan = None
        return bool(self.victim) and kind is not None and issubclass(kind, Exception)

    def reach(self, program, point, *, changes):
        self._is_due |= point.startswith("after the call")
        may_die = changes and self._is_due and not self.victim
        if may_die and self._choose.chance(f"kill {next(self._serial)}", self._chance):
            self.victim = program
            self.point = point
            program.is_dead = True
            logging.disable()  # until `resume_logging`


class KillAtNewPoint(Kill):
    """Kills a program at its first point that `used` lacks, and adds that."""

    def __init__(self, used):
        self._used, self._reached = used, Counter()
        self.victim = self.point = None

    def reach(self, program, point, *, changes):
        self._reached[point] += 1
        if changes and not self.victim and (key := (point, self._reached[point])) not in self._used:
            self._used.append(key)
            self.victim = program
            self.point = point
            program.is_dead = True
            logging.disable()


def resume_logging():
    """Call it when a killed program has ended. Its errors are of no interest."""
    logging.disable(logging.NOTSET)


class Race:
    """Lets an officer at the command line and one at the desk take turns."""

    def __init__(self, choose):
        self._choose, self._serial = choose, {"command line": count(), "desk": count()}
        self._chance = choose.one("chance of a turn", [0.6, 0.3, 0.15])
        self._turn = choose.one("first", self._serial)
        self._changed = threading.Condition()
        self.turns = 1

    def run(self, at_command_line, at_desk):
        """Run both functions, and return their results."""
        Program.plan = self
        try:
            with ThreadPoolExecutor() as threads:
                other = threads.submit(self._take_part, "desk", at_desk)
                return self._take_part("command line", at_command_line), other.result()
        finally:
            Program.plan = None

    def _take_part(self, place, work):
        try:
            self._await_turn(place, gives_way=False)
            return work()
        finally:
            with self._changed:
                self._turn = None
                self._changed.notify_all()

    def reach(self, program, _point, **_):
        place = program.place
        gives_way = self._choose.chance(f"{place} {next(self._serial[place])}", self._chance)
        return lambda: self._await_turn(place, gives_way=gives_way)

    def is_blocked(self, program):
        self._await_turn(program.place, gives_way=True)

    def _await_turn(self, place, *, gives_way):
        with self._changed:
            if gives_way and self._turn == place:
                [self._turn] = self._serial.keys() - {place}
                self.turns += 1
                self._changed.notify_all()
            is_mine = self._changed.wait_for(lambda: self._turn in {place, None}, TURN_S)
            assert is_mine, f"the officer at the {place} never gets a turn"


def _reach(point, *, changes=True):
    """Raise KilledError if the running program is dead now. Return what waits for its turn."""
    (program, is_asked), plan, wait = _running.get(), Program.plan, None
    if program and plan and is_asked and not program.is_dead:
        wait = plan.reach(program, point, changes=changes)
    if program and program.is_dead:
        raise KilledError(point)
    return wait


def _unless_killed(report):
    """A killed program's threads end with it, such as the one that renews a lease."""
    return lambda error: error.exc_type is KilledError or report(error)


def _may_wait():
    """A turn cannot end in a transaction, nor on an event loop, which the node may share."""
    with suppress(RuntimeError):
        return not asyncio.get_running_loop()
    return not _in_transaction.get()


def _pass(point):
    if (wait := _reach(point)) and _may_wait():
        wait()


def _calling(run):
    async def at_points(self, route, method, request, *, mutates, **options):
        name = type(request).__name__.removesuffix("Request")
        may_wait = name not in _STORE_CALLS  # they hold the store's lock
        if (wait := _reach(f"before the call {name}", changes=mutates)) and may_wait:
            assert not _in_transaction.get(), "a transaction waits for the cluster"
            await asyncio.to_thread(wait)
        answer = await run(self, route, method, request, mutates=mutates, **options)
        if mutates and (wait := _reach(f"after the call {name}")) and may_wait:
            await asyncio.to_thread(wait)
        return answer

    return at_points


def _casting(cast):
    """Sealed papers go in a stream, which is no `Call`."""

    def at_points(*arguments, **options):
        _pass("before the call CastSealedBallots")
        answers = cast(*arguments, **options)
        _pass("after the call CastSealedBallots")
        return answers

    return at_points


def _transacting(transaction):
    @contextmanager
    def at_points(self, **options):
        is_seen = self.is_on_disk and not _in_transaction.get()
        if is_seen:
            _pass("before a transaction")
        token = _in_transaction.set(True)
        try:
            with transaction(self, **options) as database:
                yield database
        finally:
            _in_transaction.reset(token)

    return at_points


def _in_a_transaction(function):
    def marked(*arguments):
        token = _in_transaction.set(True)
        try:
            return function(*arguments)
        finally:
            _in_transaction.reset(token)

    return marked


def _changing(function, verb, is_change=lambda *_, **__: True):
    def at_point(subject, *arguments, **options):
        if _running.get()[0] and is_change(*arguments, **options):
            name = Path(subject).name if isinstance(subject, str | Path) else ""
            if not isinstance(subject, int) and not _CACHED.search(name):
                _pass(f"before {verb} {_TEMPORARY.sub('.tmp', name)}".strip())
        return function(subject, *arguments, **options)

    return at_point


@contextmanager
def awaiting_code_list():
    """Let the commands in this block wait for the code list's lock (rule 5)."""
    token = _awaits_code_list.set(True)
    try:
        yield
    finally:
        _awaits_code_list.reset(token)


def _locking(flock):
    def giving_way(descriptor, operation):
        if _awaits_code_list.get() and _name_of(descriptor) == ".letters.csv.lock":
            return flock(descriptor, operation & ~fcntl.LOCK_NB)
        while (program := _running.get()[0]) and isinstance(plan := Program.plan, Race):
            try:
                return flock(descriptor, operation | fcntl.LOCK_NB)
            except BlockingIOError:
                if _may_wait():
                    plan.is_blocked(program)
                if operation & fcntl.LOCK_NB:
                    raise
        return flock(descriptor, operation)

    return giving_way


def _name_of(descriptor):
    return Path(f"/proc/self/fd/{descriptor}").readlink().name


def _finalizing(finalize):
    """The garbage collector runs finalizers at any time, in the midst of any program."""

    def without_points(*arguments):
        return Context().run(finalize, *arguments)

    return without_points


@contextmanager
def points():
    """Put the points into the running code."""
    opening = _changing(io.open, "writing", lambda mode="r", *_, **__: bool({*mode} & {*"wax+"}))
    replacements = [
        (Call, "run", _calling(Call.run)),
        (Client, "cast_sealed_ballots", _casting(Client.cast_sealed_ballots)),
        (Store, "transaction", _transacting(Store.transaction)),
        (Store, "catch_up", _in_a_transaction(Store.catch_up)),
        (Store, "scrub", _changing(Store.scrub, "scrubbing the store")),
        (smtplib.SMTP, "mail", _changing(smtplib.SMTP.mail, "a mail")),
        (fcntl, "flock", _locking(fcntl.flock)),
        (weakref.finalize, "__call__", _finalizing(weakref.finalize.__call__)),
        (io, "open", opening),
        (os, "open", _changing(os.open, "writing", lambda flags, *_, **__: flags & _WRITING)),
        *((os, it, _changing(getattr(os, it), "renaming")) for it in ("replace", "rename", "link")),
        *((os, it, _changing(getattr(os, it), "deleting")) for it in ("unlink", "rmdir")),
    ]
    with ExitStack() as stack:
        for each in replacements:
            stack.enter_context(patch.object(*each))
        no_lock = property(lambda _: nullcontext(), lambda *_: None)
        stack.enter_context(patch.object(cached_property, "lock", no_lock, create=True))
        stack.enter_context(patch("builtins.open", opening))
        stack.enter_context(patch("threading.excepthook", _unless_killed(threading.excepthook)))
        stack.callback(resume_logging)
        yield
