"""Checks that each unfinished sealed election still has enough nodes to sign its receipts."""

from collections.abc import Iterator

from quorate_client import Client, NotDone, QuorateError
from quorate_operations.doctor.model import (
    CALL_TIMEOUT_S,
    Finding,
    Target,
    not_applicable,
    note,
    problem,
    skipped,
    warning,
)
from quorate_operations.members.signers import signing_nodes


def check_sealed(target: Target) -> Iterator[Finding]:
    """Compare each election's receipt keys with those that the nodes hold."""
    try:
        with Client(target.profile, timeout_s=CALL_TIMEOUT_S) as client:
            elections = signing_nodes(client, client.cluster_status().nodes, target.profile.ca)
    except NotDone:
        yield skipped("sealed", "the cluster does not answer")
        return
    except QuorateError as error:
        yield skipped("sealed", str(error))
        return
    if not elections:
        yield not_applicable("sealed", "no sealed election is under way")
    for signers in elections:
        where = f"sealed election {signers.election!r}"
        if signers.is_stuck:
            yield problem("sealed-stuck", where, signers.summary, signers.advice)
        elif signers.key_missing or signers.unknown:
            yield warning("sealed-signers-missing", where, signers.summary, signers.advice)
        else:
            yield note("sealed-signers", where, signers.summary)
        if signers.not_exported:
            what = f"no export of the receipt key is recorded for {', '.join(signers.not_exported)}"
            todo = (
                "quorate backups run backups, or on each machine: quorate node export-receipt-key"
            )
            yield warning("receipt-key-not-exported", where, what, todo)
