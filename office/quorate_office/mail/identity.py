"""Separates an election's mail from that of an earlier election which had the same name."""

from collections.abc import Sequence

from quorate_office.mail.deliveries import Batch, Kind


def batches_about(batches: Sequence[Batch], identity: str, *, is_annulled: bool) -> list[Batch]:
    """Return those of a name's batches that belong to this election.

    An election that is annulled, and announced again unchanged, has the same identity. Members
    were told that the first is off, so the mail before its cancellation does not count.
    """
    own: list[Batch] = []
    for batch in batches:
        if batch.kind == Kind.CANCELLATION and not is_annulled:
            own.clear()
        elif batch.is_about(identity):
            own.append(batch)
    return own
