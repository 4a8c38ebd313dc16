"""The real node, voting site and desk, run in this process.

They share one event loop, since gRPC wakes every loop for every call. A server reports that it has
started by putting the function that stops it into a queue, `stoppers`.
"""

import asyncio
import signal
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from queue import SimpleQueue
from unittest.mock import patch

import uvicorn
import uvloop

from lifecycle.interruptions import KilledError
from quorate_client.event_loop import silence_late_grpc_errors
from quorate_node.config import load_config
from quorate_node.process import serve
from quorate_web.desk.__main__ import main as desk_main
from quorate_web.server.cluster import make_client
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app

_RAFT = {"heartbeat_s": 0.03, "election_timeout_min_s": 0.1, "election_timeout_max_s": 0.2}

_BELIEVE_LEAPS = {"clock_leap_wait_s": 0, "clock_start_wait_s": 0}  # days pass by leaps


class _Loop(uvloop.Loop):
    def add_signal_handler(self, number, callback, *_):
        """Keep the node's handler, since only the main thread gets signals."""
        if number == signal.SIGTERM:
            self.terminate = callback

    def submit(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self)


@contextmanager
def event_loop():
    """Yield an event loop that runs in a thread of its own."""
    loop = _Loop()
    # The desk's threads wait for the node, which needs a thread of the same pool to count.
    loop.set_default_executor(ThreadPoolExecutor(max_workers=64))
    stop = asyncio.Event()

    def run():
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            silence_late_grpc_errors(runner).run(stop.wait())

    with ThreadPoolExecutor() as threads:
        threads.submit(run)
        try:
            yield loop
        finally:
            loop.call_soon_threadsafe(stop.set)


@contextmanager
def _serving(loop, running, stoppers):
    """Wait until a server has started, and stop it after the block. Raise its errors.

    `running` is the future of its whole run.
    """
    running.add_done_callback(stoppers.put)
    stop = stoppers.get()
    assert stop is not running, running.result()  # it has ended before it started
    try:
        yield
    finally:
        loop.call_soon_threadsafe(stop)
        running.result()


@contextmanager
def node(loop, settings, raft=_RAFT):
    """Run the node whose `node.toml` is `settings`."""
    stoppers = SimpleQueue()
    config = load_config(settings, {"raft": raft, **_BELIEVE_LEAPS})
    # A node tunes its process before it starts, and the collector once it listens.
    # Neither may happen to the tests' process, and the second tells that the node has started.
    with ExitStack() as stack:
        with (
            patch("quorate_node.process.prepare_process", lambda: None),
            patch("quorate_node.process.freeze_gc", lambda: stoppers.put(loop.terminate)),
        ):
            stack.enter_context(_serving(loop, loop.submit(serve(config)), stoppers))
        yield


def _server_class(loop, stoppers, program=None):
    """Return a uvicorn server class that serves on `loop`, and whose requests run as `program`."""

    class Server(uvicorn.server.Server):
        def run(self, sockets):
            app = self.config.app

            async def as_program(scope, receive, send):
                with program.running(is_asked=scope.get("method") == "POST"):
                    await app(scope, receive, send)

            self.config.app = as_program
            loop.submit(self.serve(sockets)).result()

        async def main_loop(self):
            stop = asyncio.Event()
            stoppers.put(stop.set)
            await stop.wait()

    return Server


@contextmanager
def site(loop, cluster):
    """Yield the voting site's address. It follows no feed, so no answer comes from a cache."""
    stoppers = SimpleQueue()
    settings = Settings(cluster=cluster)
    listener = socket.create_server(("127.0.0.1", 0))

    async def run():
        async with make_client(settings) as client:
            app = make_app(settings, client)
            config = uvicorn.Config(
                app, ws="none", lifespan="off", log_config=None, access_log=False
            )
            server_class = _server_class(loop, stoppers)
            await server_class(config).serve([listener])

    with listener, _serving(loop, loop.submit(run()), stoppers):
        yield f"http://127.0.0.1:{listener.getsockname()[1]}"


@contextmanager
def desk(loop, folder, program):
    """Yield the desk's link. It starts as `quorate desk` starts it."""
    stoppers = SimpleQueue()
    link = folder.with_suffix(".link")
    arguments = [f"--cluster={folder / 'cluster'}", f"--folder={folder}", f"--link-file={link}"]

    def run():
        with program.running(is_asked=False), suppress(KilledError):
            desk_main([*arguments, "--no-browser"])

    with (
        patch("uvicorn.Server", _server_class(loop, stoppers, program)),
        ThreadPoolExecutor() as threads,
        _serving(loop, threads.submit(run), stoppers),
    ):
        yield link.read_text()
