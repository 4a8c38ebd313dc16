"""Plays the cells of one kind, and collects those that fail."""

import traceback

from lifecycle.crossing.kinds import KINDS
from lifecycle.crossing.table import REFUSALS, TABLE, WORKS
from lifecycle.crossing.verbs import VERBS
from lifecycle.installation import RefusedError

_ESSENTIAL = {"invite", "close", "count"}
"""If one of these verbs fails, the later ones have nothing to work on."""


def play_cells(year, kind):
    """Take one vote through all verbs. Return a line for each fault, which names its cell."""
    vote = KINDS[kind](year)
    year.subject = vote
    faults = []
    for verb, cell in TABLE[kind].items():
        fault = _fault_of(year, vote, verb, cell)
        if fault:
            faults.append(f"{kind} / {verb}: {fault}")
        faults += [f"{kind} / {verb}, on the way: {text}" for text in year.broken_links]
        year.broken_links.clear()
        if fault and verb in _ESSENTIAL:
            faults.append(f"{kind}: the verbs after {verb} were not tried")
            break
    return faults


def _fault_of(year, vote, verb, cell):
    """Play one cell, and describe how it differs from the table. If it does not, return ""."""
    try:
        VERBS[verb](year, vote)
    except RefusedError as refusal:
        return f"it is refused: {refusal}" if cell == WORKS else ""
    except Exception:  # noqa: BLE001 - the other cells still get their turn
        return traceback.format_exc(limit=-3)
    return "" if cell == WORKS else f"it works, although the manual says {REFUSALS[cell]}"
