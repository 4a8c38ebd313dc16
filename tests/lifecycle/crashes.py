"""Notices errors that the product only logs, such as a background job's: no officer sees those."""

import logging
import traceback
from contextlib import contextmanager

from lifecycle.interruptions import KilledError


class Crashes(logging.Handler):
    """Collects the unexpected exceptions in the log. Those of a killed program do not count."""

    def __init__(self):
        super().__init__(logging.ERROR)
        self._reports = []

    def emit(self, record):
        error = record.exc_info[1] if record.exc_info else None
        if record.name.startswith("quorate") and error and not _follows_kill(error):
            self._reports.append(
                "".join([f"{record.getMessage()}\n", *traceback.format_exception(error)])
            )

    def check(self):
        assert not self._reports, f"the log says: {self._reports[0]}"


def _follows_kill(error):
    return error is not None and (
        isinstance(error, KilledError) or _follows_kill(error.__context__)
    )


@contextmanager
def watching_log():
    """Yield the `Crashes` of a block."""
    crashes = Crashes()
    logging.getLogger().addHandler(crashes)
    try:
        yield crashes
    finally:
        logging.getLogger().removeHandler(crashes)
