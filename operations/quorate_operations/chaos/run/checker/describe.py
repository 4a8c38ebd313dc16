"""Describing calls in words, so that a reader can find them in `history.jsonl`."""

from quorate_operations.chaos.run.records import Op

_ID_CHARACTERS = 12


def short_id(request_id: str) -> str:
    """Return enough of an id to search for it."""
    return request_id[:_ID_CHARACTERS] or "without id"


def describe(op: Op) -> str:
    """Return who made a call, what the answer was, and when."""
    call: str = op.kind
    if op.request_id:
        call += f" {short_id(op.request_id)}"
    if op.voter:
        call += f" by {op.voter}"
    if op.node:
        call += f" of {op.node}"
    return f"{call} told {op.outcome} at {op.start_s:.3f}-{op.end_s:.3f} s ({op.process})"
