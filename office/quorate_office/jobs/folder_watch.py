"""The desk's job that notices a displaced folder or store, also while no page is open."""

from functools import partial
from pathlib import Path

from quorate_office.folder_pins import pins_of
from quorate_office.jobs.runner import Runner
from quorate_office.sealed.election_key import FOLDER as KEY_FOLDER
from quorate_office.store.database import check_in_place

POLL_S = 0.5


def schedule(runner: Runner, folder: Path) -> None:
    """Start the job, within `pinning`. Its failure is the warning in the desk's log."""
    runner.every("folder", POLL_S, partial(check_folder_in_place, folder))


def check_folder_in_place(folder: Path) -> None:
    """Raise FolderDisplacedError unless the next start would find what is saved now."""
    pins = pins_of(folder)
    check_in_place(pins)
    pins.pin(KEY_FOLDER)  # a command may have made it
