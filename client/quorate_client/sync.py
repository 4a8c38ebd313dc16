"""The synchronous client, which runs an `AsyncClient` in a private event loop."""

import asyncio
import inspect
import os
import tempfile
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterator
from contextlib import contextmanager
from contextvars import copy_context
from functools import wraps
from pathlib import Path
from types import GenericAlias
from typing import (
    Any,
    Concatenate,
    ParamSpec,
    Protocol,
    Self,
    TypeVar,
    cast,
    get_args,
    get_origin,
    overload,
)

from quorate_client.aio import AsyncClient
from quorate_client.api.base import Listing
from quorate_client.errors import UsageError, closed_error
from quorate_client.event_loop import silence_late_grpc_errors
from quorate_client.fork import check_not_forked, has_broken_grpc
from quorate_client.profile import Profile
from quorate_client.sealed.files import read_record
from quorate_proto.v1.election_pb2 import WatchElectionResponse

P = ParamSpec("P")
T = TypeVar("T")
T_co = TypeVar("T_co", covariant=True)


class _Method(Protocol[P, T_co]):
    """A function in `Client`'s body. Not every type checker binds a plain `Callable` there."""

    @overload
    def __get__(self, client: None, owner: type) -> "Callable[Concatenate[Client, P], T_co]": ...
    @overload
    def __get__(self, client: "Client", owner: type) -> Callable[P, T_co]: ...


def _blocking(method: Callable[Concatenate[AsyncClient, P], Awaitable[T]]) -> _Method[P, T]:
    """Return the synchronous form of a method, with the same parameters and documentation."""

    @wraps(method)
    def blocking(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return self._run(method, self._client, *args, **kwargs)

    # From Python 3.14 on, `Mock(spec=Client)` follows `__wrapped__`, and would find a coroutine.
    del vars(blocking)["__wrapped__"]
    vars(blocking)["__signature__"] = inspect.signature(method)

    return_type: object = method.__annotations__["return"]
    if get_origin(return_type) is Listing:  # awaiting a Listing gives a list
        list_type = GenericAlias(list, get_args(return_type))
        blocking.__annotations__ = method.__annotations__ | {"return": list_type}
    return cast("_Method[P, T]", blocking)


class Client:
    """A synchronous client of a cluster. Use it with `with`, from one thread at a time.

    It has the arguments and methods of `AsyncClient`, which documents them in full. Ctrl-C cancels
    a call and raises KeyboardInterrupt.

    gRPC does not survive a fork. In a process that was forked while a client was connected, every
    call raises UsageError. Start workers with `multiprocessing.get_context("spawn")`.
    """

    def __init__(
        self,
        profile: Profile | str | os.PathLike[str],
        *,
        timeout_s: float = 30.0,
        attempt_timeout_s: float = 2.0,
    ) -> None:
        self._client = AsyncClient(
            profile, timeout_s=timeout_s, attempt_timeout_s=attempt_timeout_s
        )
        self._runner = asyncio.Runner()
        self._in_use = threading.Lock()
        self._closed = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def is_lab(self) -> bool:
        """Whether the cluster is a lab, in which everybody is an officer."""
        return self._client.is_lab

    @property
    def profile(self) -> Profile:
        """The cluster's profile."""
        return self._client.profile

    def close(self) -> None:
        """Close every connection and the event loop."""
        if self._closed or has_broken_grpc():  # after a fork, both belong to the parent process
            return
        with self._exclusive():
            try:
                self._release()
            finally:
                self._closed = True

    add_remark = _blocking(AsyncClient.add_remark)
    put_set = _blocking(AsyncClient.put_set)
    give_up_set = _blocking(AsyncClient.give_up_set)
    announce_election = _blocking(AsyncClient.announce_election)
    announce_sealed = _blocking(AsyncClient.announce_sealed)
    annul_election = _blocking(AsyncClient.annul_election)
    attach_document = _blocking(AsyncClient.attach_document)
    authenticate = _blocking(AsyncClient.authenticate)
    backup = _blocking(AsyncClient.backup)
    begin_meeting = _blocking(AsyncClient.begin_meeting)
    cast_ballot = _blocking(AsyncClient.cast_ballot)
    cast_ballots = _blocking(AsyncClient.cast_ballots)
    cast_sealed = _blocking(AsyncClient.cast_sealed)
    cast_sealed_ballots = _blocking(AsyncClient.cast_sealed_ballots)
    cast_vote = _blocking(AsyncClient.cast_vote)
    change_electorate = _blocking(AsyncClient.change_electorate)
    change_roll = _blocking(AsyncClient.change_roll)
    check_ballot = _blocking(AsyncClient.check_ballot)
    check_in = _blocking(AsyncClient.check_in)
    close_election = _blocking(AsyncClient.close_election)
    cluster_clock = _blocking(AsyncClient.cluster_clock)
    cluster_status = _blocking(AsyncClient.cluster_status)
    commit_records = _blocking(AsyncClient.commit_records)
    compare_record = _blocking(AsyncClient.compare_record)
    count_papers = _blocking(AsyncClient.count_papers)
    create_election = _blocking(AsyncClient.create_election)
    define_secret_vote = _blocking(AsyncClient.define_secret_vote)
    define_sealed = _blocking(AsyncClient.define_sealed)
    read_cluster_facts = _blocking(AsyncClient.read_cluster_facts)
    delete_election = _blocking(AsyncClient.delete_election)
    delete_meeting = _blocking(AsyncClient.delete_meeting)
    delete_vote = _blocking(AsyncClient.delete_vote)
    disclose = _blocking(AsyncClient.disclose)
    drop_draft = _blocking(AsyncClient.drop_draft)
    drop_electorate = _blocking(AsyncClient.drop_electorate)
    end_meeting = _blocking(AsyncClient.end_meeting)
    enter_hands = _blocking(AsyncClient.enter_hands)
    erase_voter = _blocking(AsyncClient.erase_voter)
    extend_as_officer = _blocking(AsyncClient.extend_as_officer)
    reopen_election = _blocking(AsyncClient.reopen_election)
    extend_election = _blocking(AsyncClient.extend_election)
    fetch_record = _blocking(AsyncClient.fetch_record)
    find_warnings = _blocking(AsyncClient.find_warnings)
    finish_paper = _blocking(AsyncClient.finish_paper)
    freeze_roll = _blocking(AsyncClient.freeze_roll)
    get_attachment = _blocking(AsyncClient.get_attachment)
    get_creators = _blocking(AsyncClient.get_creators)
    get_definition = _blocking(AsyncClient.get_definition)
    get_document = _blocking(AsyncClient.get_document)
    get_draft = _blocking(AsyncClient.get_draft)
    get_election = _blocking(AsyncClient.get_election)
    get_election_details = _blocking(AsyncClient.get_election_details)
    get_entitled = _blocking(AsyncClient.get_entitled)
    get_meeting = _blocking(AsyncClient.get_meeting)
    get_my_entry = _blocking(AsyncClient.get_my_entry)
    get_public_record = _blocking(AsyncClient.get_public_record)
    get_read_token = _blocking(AsyncClient.get_read_token)
    get_receipt_keys = _blocking(AsyncClient.get_receipt_keys)
    get_relay = _blocking(AsyncClient.get_relay)
    get_removal = _blocking(AsyncClient.get_removal)
    get_rounds = _blocking(AsyncClient.get_rounds)
    find_set = _blocking(AsyncClient.find_set)
    get_results = _blocking(AsyncClient.get_results)
    get_undecided = _blocking(AsyncClient.get_undecided)
    get_retention = _blocking(AsyncClient.get_retention)
    get_roll_head = _blocking(AsyncClient.get_roll_head)
    get_roll_log = _blocking(AsyncClient.get_roll_log)
    get_sealed_election = _blocking(AsyncClient.get_sealed_election)
    get_voter = _blocking(AsyncClient.get_voter)
    give_casting_vote = _blocking(AsyncClient.give_casting_vote)
    list_write_ins = _blocking(AsyncClient.list_write_ins)
    preview_write_ins = _blocking(AsyncClient.preview_write_ins)
    review_write_ins = _blocking(AsyncClient.review_write_ins)
    give_proxy = _blocking(AsyncClient.give_proxy)
    is_marked_for_paper = _blocking(AsyncClient.is_marked_for_paper)
    list_actions = _blocking(AsyncClient.list_actions)
    list_answers = _blocking(AsyncClient.list_answers)
    list_attendance = _blocking(AsyncClient.list_attendance)
    list_drafts = _blocking(AsyncClient.list_drafts)
    list_decisions = _blocking(AsyncClient.list_decisions)
    list_elections = _blocking(AsyncClient.list_elections)
    list_electorates = _blocking(AsyncClient.list_electorates)
    list_entries = _blocking(AsyncClient.list_entries)
    list_meetings = _blocking(AsyncClient.list_meetings)
    list_members = _blocking(AsyncClient.list_members)
    list_my_elections = _blocking(AsyncClient.list_my_elections)
    list_paper_marks = _blocking(AsyncClient.list_paper_marks)
    list_roll_call = _blocking(AsyncClient.list_roll_call)
    list_voters = _blocking(AsyncClient.list_voters)
    mark_paper = _blocking(AsyncClient.mark_paper)
    record_shown_code = _blocking(AsyncClient.record_shown_code)
    show_vote = _blocking(AsyncClient.show_vote)
    who_has_voted = _blocking(AsyncClient.who_has_voted)
    who_is_excluded = _blocking(AsyncClient.who_is_excluded)
    my_meeting = _blocking(AsyncClient.my_meeting)
    make_charter = _blocking(AsyncClient.make_charter)
    officer_name = _blocking(AsyncClient.officer_name)
    open_vote = _blocking(AsyncClient.open_vote)
    plan_erasure = _blocking(AsyncClient.plan_erasure)
    post_notice = _blocking(AsyncClient.post_notice)
    publish_results = _blocking(AsyncClient.publish_results)
    list_documents = _blocking(AsyncClient.list_documents)
    put_attachment = _blocking(AsyncClient.put_attachment)
    put_commit_part = _blocking(AsyncClient.put_commit_part)
    put_draft = _blocking(AsyncClient.put_draft)
    put_lease = _blocking(AsyncClient.put_lease)
    put_meeting = _blocking(AsyncClient.put_meeting)
    put_member = _blocking(AsyncClient.put_member)
    put_note = _blocking(AsyncClient.put_note)
    put_opening = _blocking(AsyncClient.put_opening)
    put_relay = _blocking(AsyncClient.put_relay)
    put_relay_file = _blocking(AsyncClient.put_relay_file)
    read_audit_log = _blocking(AsyncClient.read_audit_log)
    put_vote = _blocking(AsyncClient.put_vote)
    put_voter_details = _blocking(AsyncClient.put_voter_details)
    read_as = _blocking(AsyncClient.read_as)
    read_records = _blocking(AsyncClient.read_records)
    record_backup = _blocking(AsyncClient.record_backup)
    report_scheduler = _blocking(AsyncClient.report_scheduler)
    record_dispute = _blocking(AsyncClient.record_dispute)
    register_voter = _blocking(AsyncClient.register_voter)
    remove_member = _blocking(AsyncClient.remove_member)
    replace_my_keys = _blocking(AsyncClient.replace_my_keys)
    revoke_proxy = _blocking(AsyncClient.revoke_proxy)
    seal_vote = _blocking(AsyncClient.seal_vote)
    set_attendance = _blocking(AsyncClient.set_attendance)
    set_creator_groups = _blocking(AsyncClient.set_creator_groups)
    set_creators = _blocking(AsyncClient.set_creators)
    set_clock_back = _blocking(AsyncClient.set_clock_back)
    set_retention = _blocking(AsyncClient.set_retention)
    stream_backup = _blocking(AsyncClient.stream_backup)
    submit_action = _blocking(AsyncClient.submit_action)
    submit_action_once = _blocking(AsyncClient.submit_action_once)
    survey_nodes = _blocking(AsyncClient.survey_nodes)
    take_over_election = _blocking(AsyncClient.take_over_election)
    list_freezes = _blocking(AsyncClient.list_freezes)
    list_held_elections = _blocking(AsyncClient.list_held_elections)
    list_restores = _blocking(AsyncClient.list_restores)
    resume_election = _blocking(AsyncClient.resume_election)
    unfreeze_roll = _blocking(AsyncClient.unfreeze_roll)
    unregister_voter = _blocking(AsyncClient.unregister_voter)
    use_read_token = _blocking(AsyncClient.use_read_token)
    voter_by_code = _blocking(AsyncClient.voter_by_code)
    wait_results = _blocking(AsyncClient.wait_results)
    withdraw_candidate = _blocking(AsyncClient.withdraw_candidate)
    withdraw_document = _blocking(AsyncClient.withdraw_document)
    withdraw_election = _blocking(AsyncClient.withdraw_election)

    def watch_election(
        self, name: str, *, as_officer: bool = False
    ) -> Iterator[WatchElectionResponse]:
        """Yield an election's state now and after each change, until it is final."""
        return self._iterate(self._client.watch_election(name, as_officer=as_officer))

    def _iterate(self, messages: AsyncIterator[T]) -> Iterator[T]:
        """Yield the messages of an asynchronous stream, running the event loop for each one."""
        while (message := self._run(anext, messages, None)) is not None:
            yield message

    def _run(self, method: Callable[P, Awaitable[T]], *args: P.args, **kwargs: P.kwargs) -> T:
        """Call an asynchronous method in the event loop, and return its result."""
        # The result leaves through this list and not as the task's result. To restore the SIGINT
        # handler, Python computes the task's `repr`, which takes 0.4 s for a message of 2 MB.
        results = list[T]()

        async def call_method() -> None:
            results.append(await method(*args, **kwargs))

        with self._exclusive():
            self._wait(call_method())
        return results.pop()

    def _wait(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a coroutine to its end. A pool's client overrides this and `_release`."""
        # The caller's context carries `acting_for` and `reading_with`.
        silence_late_grpc_errors(self._runner).run(work, context=copy_context())

    def _release(self) -> None:
        """Close the connections, and then the event loop."""
        with self._runner:
            self._wait(self._client.close())

    @contextmanager
    def _exclusive(self) -> Generator[None]:
        """Reserve the event loop for one call. Raises UsageError if that is impossible."""
        check_not_forked()
        if self._closed:
            raise closed_error()
        if _in_event_loop():
            raise UsageError("an event loop runs in this thread; use AsyncClient there")
        if not self._in_use.acquire(blocking=False):
            raise UsageError("another thread is using this client; give each thread its own")
        try:
            yield
        finally:
            self._in_use.release()


def _in_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


def download_record(
    client: Client, e: bytes, progress: Callable[[int], None] | None = None, *, full: bool = False
) -> bytes:
    """Return the unverified record of the sealed election with hash `e`, leaving no file behind."""
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        path = Path(folder) / "fetched.qrecord"
        client.fetch_record(e, path, full=full, progress=progress)
        return read_record(path)
