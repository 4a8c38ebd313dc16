"""Kills and races, at the points where a command or the desk acts on the world outside it.

The points are calls to the cluster, transactions of the store, changes to files, and mails.

Rule 1. Commands and the desk share this process with the node. A context variable says whose code
        is running, and their tasks and jobs inherit it.
Rule 2. A killed program still unwinds, but every later point raises too. So its handlers have no
        effect, and it only gives up its locks, as a process does that ends.
Rule 3. In a race, one officer runs at a time. Turns change at points, and at a lock that is taken.
Rule 4. Only commands, forms and the jobs that forms start draw choices. Periodic jobs do not, so a
        seed replays.
Rule 5. Periodic jobs take the code list's lock at any time. A command that only reads then leaves
        unfinished changes to them. So a reading that the invariants check waits for that lock.
Rule 6. In Python 3.11, all objects of a class share the lock of a `cached_property`. Two programs
        would not, so it is taken away.
Rule 7. A process reads one workbook at a time. So no turn ends while one is read.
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
from contextlib import ExitStack, contextmanager, nullcontext
from contextvars import Context, ContextVar
from functools import cached_property
from itertools import count
from pathlib import Path
from unittest.mock import patch

from quorate_client import Client
from quorate_client.transport.call import Call
from quorate_counting.formats import workbook
from quorate_office.store.database import Store

TURN_S = 60
_STORE_CALLS = {"ReadRecords", "CommitRecords", "PutCommitPart", "PutLease"}
_WRITING = os.O_WRONLY | os.O_RDWR
_TEMPORARY = re.compile(r"\.\w+\.tmp$")
_CACHED = re.compile(r"\.(pyc|cache)\b")  # written only by the first run that needs them
_running = ContextVar("running", default=(None, False))
"""The running `Program`, or None, and whether the officer has asked for this work (rule 4)."""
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
    """Kills a program at one of its points, or at none. `victim` and `point` say which.

    As a context manager, it swallows the error that the victim's death causes in the block.
    """

    def __init__(self, choose):
        self._choose = choose
        self._serial = count()
        self._chance = choose.pick("chance of a kill", [0.6, 0.3, 0.1])
        self._is_armed = choose.chance("also before the cluster has acted")
        self.victim = None
        self.point = None

    def __enter__(self):
        Program.plan = self
        return self

    def __exit__(self, kind, *_):
        Program.plan = None
        return bool(self.victim) and kind is not None and issubclass(kind, Exception)

    def reach(self, program, point, *, changes):
        """Decide whether a program dies at a point. `changes` is false for a call that reads."""
        if point.startswith("after the call"):
            self._is_armed = True
        may_die = changes and self._is_armed and not self.victim
        if may_die and self._choose.chance(f"kill {next(self._serial)}", self._chance):
            self._kill(program, point)

    def _kill(self, program, point):
        self.victim = program
        self.point = point
        program.is_dead = True
        logging.disable()  # until `resume_logging`


class KillAtNewPoint(Kill):
    """Kills a program at its first point that is not in the list `used`, and adds it there.

    That list has each point with the number of times that the program had reached it.
    """

    def __init__(self, used):
        self._used = used
        self._reached = Counter()
        self.victim = None
        self.point = None

    def reach(self, program, point, *, changes):
        self._reached[point] += 1
        visit = point, self._reached[point]
        if changes and not self.victim and visit not in self._used:
            self._used.append(visit)
            self._kill(program, point)


def resume_logging():
    """Call it when a killed program has ended. Its errors are of no interest."""
    logging.disable(logging.NOTSET)


class Race:
    """Lets an officer at the command line and one at the desk take turns."""

    def __init__(self, choose):
        self._choose = choose
        self._serial = {"command line": count(), "desk": count()}
        self._chance = choose.pick("chance of a turn", [0.6, 0.3, 0.15])
        self._turn = choose.pick("first", self._serial)  # None once either has finished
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
        """Return a function that waits until the program may go on from this point."""
        place = program.place
        gives_way = self._choose.chance(f"{place} {next(self._serial[place])}", self._chance)
        return lambda: self._await_turn(place, gives_way=gives_way)

    def give_way(self, program):
        """Let the other officer go on, since they hold a lock that this program needs."""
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
    """Raise KilledError if the running program is dead now.

    In a race, return the function that waits for the program's turn. Otherwise return None.
    """
    program, is_asked = _running.get()
    if program is None:
        return None
    plan = Program.plan
    wait = None
    if plan and is_asked and not program.is_dead:
        wait = plan.reach(program, point, changes=changes)
    if program.is_dead:
        raise KilledError(point)
    return wait


def _unless_killed(excepthook):
    """A killed program's threads end silently with it, such as the one that renews a lease."""

    def report(error):
        if error.exc_type is not KilledError:
            excepthook(error)

    return report


def _may_wait():
    """A turn cannot end in a transaction, nor on an event loop, which the node may share."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return not _in_transaction.get()
    return False


def _pass(point):
    wait = _reach(point)
    if wait and _may_wait():
        wait()


def _calling(run):
    """Put a point before each call to the cluster, and one after each call that changes it."""

    async def at_points(self, route, method, request, *, mutates, **options):
        name = type(request).__name__.removesuffix("Request")
        may_wait = name not in _STORE_CALLS  # they hold the store's lock
        wait = _reach(f"before the call {name}", changes=mutates)
        if wait and may_wait:
            assert not _in_transaction.get(), "a transaction waits for the cluster"
            await asyncio.to_thread(wait)
        answer = await run(self, route, method, request, mutates=mutates, **options)
        if mutates:
            wait = _reach(f"after the call {name}")
            if wait and may_wait:
                await asyncio.to_thread(wait)
        return answer

    return at_points


def _casting(cast):
    """Put points around the casting of sealed papers. They go in a stream, which is no `Call`."""

    def at_points(*arguments, **options):
        _pass("before the call CastSealedBallots")
        answers = cast(*arguments, **options)
        _pass("after the call CastSealedBallots")
        return answers

    return at_points


def _transacting(transaction):
    """Put a point before each outermost transaction of a store on disk."""

    @contextmanager
    def at_points(self, **options):
        if self.is_on_disk and not _in_transaction.get():
            _pass("before a transaction")
        token = _in_transaction.set(True)
        try:
            with transaction(self, **options) as database:
                yield database
        finally:
            _in_transaction.reset(token)

    return at_points


def _in_a_transaction(function):
    """Let a function count as a transaction, in which no turn ends."""

    def marked(*arguments, **options):
        token = _in_transaction.set(True)
        try:
            return function(*arguments, **options)
        finally:
            _in_transaction.reset(token)

    return marked


def _changing(function, verb, is_change=lambda *_, **__: True):
    """Put a point before each call of a function for which `is_change` is true.

    Its first argument is the subject, which is usually a path. `is_change` gets the others.
    """

    def at_point(subject, *arguments, **options):
        program, _ = _running.get()
        if program and is_change(*arguments, **options):
            name = Path(subject).name if isinstance(subject, str | Path) else ""
            is_descriptor = isinstance(subject, int)
            if not is_descriptor and not _CACHED.search(name):
                stable_name = _TEMPORARY.sub(".tmp", name)  # without its random part
                _pass(f"before {verb} {stable_name}".strip())
        return function(subject, *arguments, **options)

    return at_point


def _is_writing_mode(mode="r", *_, **__):
    return any(letter in mode for letter in "wax+")


def _has_writing_flag(flags, *_, **__):
    return bool(flags & _WRITING)


@contextmanager
def awaiting_code_list():
    """Let the commands in this block wait for the code list's lock (rule 5)."""
    token = _awaits_code_list.set(True)
    try:
        yield
    finally:
        _awaits_code_list.reset(token)


def _locking(flock):
    """Let a racing program give way at a lock that is taken. Otherwise both would wait."""

    def giving_way(descriptor, operation):
        if _awaits_code_list.get() and _name_of(descriptor) == ".letters.csv.lock":
            return flock(descriptor, operation & ~fcntl.LOCK_NB)
        program, _ = _running.get()
        while program:
            plan = Program.plan
            if not isinstance(plan, Race):
                break
            try:
                return flock(descriptor, operation | fcntl.LOCK_NB)
            except BlockingIOError:
                if _may_wait():
                    plan.give_way(program)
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
    opening = _changing(io.open, "writing", _is_writing_mode)
    replacements = [
        (Call, "run", _calling(Call.run)),
        (Client, "cast_sealed_ballots", _casting(Client.cast_sealed_ballots)),
        (Store, "transaction", _transacting(Store.transaction)),
        (Store, "catch_up", _in_a_transaction(Store.catch_up)),
        (workbook, "run_limited", _in_a_transaction(workbook.run_limited)),  # rule 7
        (Store, "scrub", _changing(Store.scrub, "scrubbing the store")),
        (smtplib.SMTP, "mail", _changing(smtplib.SMTP.mail, "a mail")),
        (fcntl, "flock", _locking(fcntl.flock)),
        (weakref.finalize, "__call__", _finalizing(weakref.finalize.__call__)),
        (io, "open", opening),
        (os, "open", _changing(os.open, "writing", _has_writing_flag)),
        (os, "replace", _changing(os.replace, "renaming")),
        (os, "rename", _changing(os.rename, "renaming")),
        (os, "link", _changing(os.link, "renaming")),
        (os, "unlink", _changing(os.unlink, "deleting")),
        (os, "rmdir", _changing(os.rmdir, "deleting")),
    ]
    with ExitStack() as stack:
        for owner, name, replacement in replacements:
            stack.enter_context(patch.object(owner, name, replacement))
        no_lock = property(lambda _: nullcontext(), lambda *_: None)  # rule 6
        stack.enter_context(patch.object(cached_property, "lock", no_lock, create=True))
        stack.enter_context(patch("builtins.open", opening))
        stack.enter_context(patch("threading.excepthook", _unless_killed(threading.excepthook)))
        stack.callback(resume_logging)
        yield
