"""How members are shown, and what is left to do once they have changed."""

from collections.abc import Sequence

from quorate_cli.showing import output
from quorate_cli.showing.shell import command_line
from quorate_client.fields.outcomes import PutMemberOutcome
from quorate_operations.members import Changed, in_words, tolerance_of
from quorate_proto.v1.members_pb2 import Member


def show(members: Sequence[Member], *, as_json: bool) -> None:
    """Show who they are."""
    if as_json:
        output.emit(_document(members))
        return
    columns = ["member", "address", "others find it at", "state"]
    rows = [
        [member.name, member.client_endpoint, member.peer_endpoint, _state(member)]
        for member in members
    ]
    output.table(columns, rows)
    for line in _tolerated(members):
        output.say(line)


def put(name: str, done: Changed, deed: str, *, as_json: bool) -> None:
    """Tell of a member that was added or replaced, and how its node is started."""
    if done.up_runs:
        to_do = "`quorate up`, which runs here, starts its node"
    elif done.settings is not None:
        start = command_line("quorate-node", "--config", str(done.settings))
        to_do = f"start its node: {start}"
    elif not done.files:
        to_do = "its folder was made elsewhere; cluster.toml has it now"
    else:
        [archive] = done.files
        to_do = f"unpack {archive} on its machine, and start it there as the others"
    already = " already" if done.outcome == PutMemberOutcome.UNCHANGED else ""
    lines = [f"{deed}{already}: {name}; it votes once it has caught up", to_do]
    _tell(name, done, lines, as_json=as_json)


def moved(name: str, done: Changed, *, as_json: bool) -> None:
    """Tell of a member that was moved, and what its machine needs."""
    [seat] = [member for member in done.members if member.name == name]
    files = " ".join(map(str, done.files))
    to_do = f"copy these into its folder there, if it is not this one, and restart it: {files}"
    if not done.files:
        to_do = "its folder is not here: write the new address into its node.toml, and restart it"
    already = " already" if done.outcome == PutMemberOutcome.UNCHANGED else ""
    lines = [f"moved{already}: {name} is looked for at {seat.client_endpoint}", to_do]
    _tell(name, done, lines, as_json=as_json)


def removed(name: str, done: Changed, *, as_json: bool) -> None:
    """Tell of a member that was removed."""
    folder = "; keep its folder for now" if done.needs else ", and its folder is of no more use"
    lines = [f"removed: {name}; its node ends by itself{folder}"]
    _tell(name, done, lines, as_json=as_json)


def _tell(name: str, done: Changed, lines: Sequence[str], *, as_json: bool) -> None:
    document = {
        "member": name,
        "outcome": done.outcome.name,
        "files": [str(file) for file in done.files],
        "settings": None if done.settings is None else str(done.settings),
        **_document(done.members),
        "needs": list(done.needs),
    }
    output.tell(document, *lines, *_tolerated(done.members), *done.needs, as_json=as_json)


def _tolerated(members: Sequence[Member]) -> Sequence[str]:
    """Say how many may fail, and why it is fewer now."""
    tolerance = tolerance_of(members)
    if tolerance.now == tolerance.once_complete:
        return [tolerance.words]
    missing = [member.name for member in members if not member.counts]
    count = "no majority is there, and no ballot is taken"
    if tolerance.now >= 0:
        count = f"{in_words(tolerance.now)} may fail"
    take = "takes" if len(missing) == 1 else "take"
    return [tolerance.words, f"until {', '.join(missing)} {take} part: {count}"]


def _state(member: Member) -> str:
    if member.learner:
        return "learner, catches up" if member.reachable else "learner, not started"
    if not member.reachable:
        return "no answer"
    return "votes" if member.counts else "catches up"


def _document(members: Sequence[Member]) -> dict[str, object]:
    tolerance = tolerance_of(members)
    return {
        "members": [
            {
                "name": member.name,
                "client": member.client_endpoint,
                "officer": member.officer_endpoint or None,
                "peer": member.peer_endpoint,
                "learner": member.learner,
                "reachable": member.reachable,
                "counts": member.counts,
            }
            for member in members
        ],
        "may_fail": tolerance.once_complete,
        "may_fail_now": tolerance.now if tolerance.now >= 0 else None,
        "advice": tolerance.words,
    }
