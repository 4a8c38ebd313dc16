"""The question before a command stops nodes that the majority depends on."""

from collections.abc import Collection

import typer

from quorate_cli.options import prompts
from quorate_client import Profile
from quorate_operations.supervisor.majority import missing_for_majority


def confirm_lost_majority(profile: Profile, stopping: Collection[str], *, yes: bool) -> None:
    """Ask before these nodes stop, if that takes the majority away because others are down."""
    if yes or not stopping:
        return
    missing = ", ".join(missing_for_majority(profile, stopping))
    if not missing:
        return
    names = ", ".join(stopping)
    risk = f"no ballot is accepted while {names} is stopped: without {missing}, no majority is left"
    if not prompts.in_terminal():
        raise typer.BadParameter(f"{risk}. Bring {missing} back first, or confirm with --yes")
    prompts.confirm(f"Warning: {risk}. Stop {names} all the same?", yes=False)
