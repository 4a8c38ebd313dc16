"""Why a member is turned away, in words, and which refusals end its node: never one that passes."""

from quorate_replication.errors import FailStop, NotWelcome, Removed
from quorate_replication.wire.messages import Refusal

IN_SHORT = {
    Refusal.WRONG_CLUSTER: "it belongs to another cluster",
    Refusal.NOT_A_MEMBER: "it does not count this member among its own",
    Refusal.OTHER_INCARNATION: "it knows this member with another disk",
    Refusal.OTHER_START: "it knows a later start of this member's disk",
    Refusal.REMOVED: "this member was removed",
    Refusal.TOO_OLD: "this member's program is too old",
}
_FOR_GOOD = {
    Refusal.OTHER_INCARNATION: (
        "{peer} knows {name} with another disk: either this data folder was emptied or is an old"
        " copy, or what {peer} has noted is wrong. Delete nothing yet: run `quorate-node check` on"
        " the folders of both. If {peer}'s is whole, put the right folder of {name} back; only if"
        " that is lost for good, start {name} with an empty one and --replace"
    ),
    Refusal.OTHER_START: (
        "{peer} has met a later start of {name} than this one, or one that had more: this data"
        " folder is an older copy that was put back, or another copy of it runs elsewhere. Ballots"
        " could be lost with it, so no node starts from it any more. Use the newest folder; only if"
        " that is lost for good, move this one away, and start {name} with an empty one and"
        " --replace"
    ),
    Refusal.REMOVED: (
        "{name} was removed from the cluster, or its disk replaced, as {peer} says: its data are of"
        " no use any more. Unless `quorate member list` shows another {name}, you can take them"
        " away and add it again: quorate member add {name}"
    ),
    Refusal.TOO_OLD: (
        "the cluster of {peer} writes what this program can't read: install on {name} the version"
        " that the other nodes run"
    ),
}


def is_for_good(refusal: Refusal) -> bool:
    """Tell whether asking again does not help."""
    return refusal in _FOR_GOOD


def ending(refusal: Refusal, peer: str, name: str, folder: str) -> FailStop:
    """Return why a node ends that was turned away for good, and the way out.

    None of them costs a good copy of the data.
    """
    kind = Removed if refusal is Refusal.REMOVED else NotWelcome
    return kind(f"{_FOR_GOOD[refusal].format(peer=peer, name=name)} (its data: {folder})")
