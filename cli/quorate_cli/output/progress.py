"""Progress bars, shown only in a terminal."""

import sys
from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager

from rich.console import Console
from rich.progress import (
    BarColumn,
    FileSizeColumn,
    MofNCompleteColumn,
    Progress,
    SpinnerColumn,
    TextColumn,
    TimeElapsedColumn,
    TransferSpeedColumn,
)


@contextmanager
def count_progress(what: str, total: int, *, shown: bool) -> Generator[Callable[[int], None]]:
    """Yield a callback that takes the number of items done, out of `total`."""
    if not shown or sys.stderr is None or not sys.stderr.isatty():
        yield lambda _: None
        return
    columns = (TextColumn(what), BarColumn(), MofNCompleteColumn(), TimeElapsedColumn())
    with Progress(*columns, console=Console(stderr=True), transient=True) as progress:
        task = progress.add_task("", total=total)
        yield lambda done: progress.update(task, completed=done)


@contextmanager
def electorate_progress(
    what: str = "voters", *, shown: bool
) -> Generator[Callable[[int, int], None]]:
    """Yield a callback that takes the items done and their total. The first shows the bar."""
    with ExitStack() as stack:
        bars = list[Callable[[int], None]]()

        def step(done: int, total: int) -> None:
            if not bars:
                bars.append(stack.enter_context(count_progress(what, total, shown=shown)))
            bars[0](done)

        yield step


@contextmanager
def download_progress(*, shown: bool) -> Generator[Callable[[int], None] | None]:
    """Yield a callback that takes the bytes received, or None if no bar is shown."""
    if not shown or sys.stderr is None or not sys.stderr.isatty():
        yield None
        return
    columns = (
        SpinnerColumn(),
        TextColumn("receiving"),
        FileSizeColumn(),
        TransferSpeedColumn(),
    )
    with Progress(*columns, console=Console(stderr=True), transient=True) as progress:
        task = progress.add_task("", total=None)
        yield lambda size: progress.update(task, completed=size)
