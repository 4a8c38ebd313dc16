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


def _has_terminal() -> bool:
    return sys.stderr is not None and sys.stderr.isatty()


@contextmanager
def count_progress(what: str, total: int, *, shown: bool) -> Generator[Callable[[int], None]]:
    """Yield a callback that takes the number of items done, out of `total`."""
    if not shown or not _has_terminal():
        yield lambda _: None
        return
    columns = (TextColumn(what), BarColumn(), MofNCompleteColumn(), TimeElapsedColumn())
    with Progress(*columns, console=Console(stderr=True), transient=True) as progress:
        task = progress.add_task("", total=total)
        yield lambda completed: progress.update(task, completed=completed)


@contextmanager
def electorate_progress(
    what: str = "voters", *, shown: bool
) -> Generator[Callable[[int, int], None]]:
    """Yield a callback that takes the number of items done, and their total.

    The bar appears at the first call, because the total is not known earlier.
    """
    with ExitStack() as stack:
        update_bar: Callable[[int], None] | None = None

        def step(completed: int, total: int) -> None:
            nonlocal update_bar
            if update_bar is None:
                update_bar = stack.enter_context(count_progress(what, total, shown=shown))
            update_bar(completed)

        yield step


@contextmanager
def download_progress(*, shown: bool) -> Generator[Callable[[int], None] | None]:
    """Yield a callback that takes the bytes received, or None if no bar is shown."""
    if not shown or not _has_terminal():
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
