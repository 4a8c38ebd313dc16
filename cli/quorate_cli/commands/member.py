"""`quorate member`: change the cluster's membership."""

from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from enum import StrEnum
from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.options.backups import (
    BackupsOption,
    ClusterKeyOption,
    receipt_keys_for,
    restored_key_lines,
)
from quorate_cli.options.common import Settings, folder_of, name_argument, non_empty, with_settings
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import CommandInterrupted, Rejected, RetryableError
from quorate_client import Client, NodeCondition, Purpose, PutMemberOutcome, Unknown
from quorate_operations.members.change import (
    Membership,
    MembershipChange,
    fault_tolerance,
    in_words,
)
from quorate_proto.v1.members_pb2 import Member


def _print_added(name: str, done: MembershipChange, verb: str, *, as_json: bool) -> None:
    """Print an added or replaced member, and how to start its node."""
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
    lines = [f"{verb}{already}: {name}; it votes once it has caught up", to_do]
    _print_change(name, done, lines, as_json=as_json)


def _print_change(
    name: str, done: MembershipChange, lines: Sequence[str], *, as_json: bool
) -> None:
    document = {
        "member": name,
        "outcome": done.outcome.name,
        "files": [str(file) for file in done.files],
        "settings": None if done.settings is None else str(done.settings),
        **_members_json(done.members),
        "needs": list(done.needs),
    }
    console.print_result(
        document, *lines, *_fault_tolerance_lines(done.members), *done.needs, as_json=as_json
    )


def _fault_tolerance_lines(members: Sequence[Member]) -> Sequence[str]:
    """Return how many members can fail, and why it is fewer right now."""
    tolerance = fault_tolerance(members)
    if tolerance.now == tolerance.once_complete:
        return [tolerance.summary]
    missing = [member.name for member in members if not member.counts]
    count = "there is no majority, so no ballots are accepted"
    if tolerance.now >= 0:
        count = f"{in_words(tolerance.now)} may fail"
    take = "takes" if len(missing) == 1 else "take"
    return [tolerance.summary, f"until {', '.join(missing)} {take} part: {count}"]


def _cut_off(client: Client, members: Sequence[Member]) -> set[str]:
    """Return the names of the members that run, but are cut off from the others."""
    if all(member.reachable for member in members):
        return set()
    conditions = client.survey_nodes(client.cluster_status()).conditions
    return {name for name in conditions if conditions[name] is NodeCondition.CUT_OFF}


def _state(member: Member, *, is_cut_off: bool) -> str:
    if is_cut_off:
        return "cut off"
    if member.learner:
        return "learner, catches up" if member.reachable else "learner, not started"
    if not member.reachable:
        return "no answer"
    return "votes" if member.counts else "catches up"


def _members_json(members: Sequence[Member]) -> dict[str, object]:
    tolerance = fault_tolerance(members)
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
        "advice": tolerance.summary,
    }


app = typer.Typer(help="List, add, remove, move and replace the cluster's nodes.")


_ADDRESS_HELP = (
    "The node's address: HOST or HOST:PORT. Append ,officer=HOST or ,peer=HOST if officers or "
    "other nodes use a different address."
)
NameArgument = Annotated[str, name_argument("NAME", "The node's name, such as n4.")]
AddressOption = Annotated[
    str | None, typer.Option("--address", metavar="HOST", parser=non_empty, help=_ADDRESS_HELP)
]

_TIMED_OUT = "timed out, so the change may or may not have been made"
_UNCONFIRMED = "the change stays undecided until a majority of the nodes is back"


class AddressRisk(StrEnum):
    """The risk that `--force` accepts when a member gets an address."""

    UNREACHABLE = "unreachable"


class RemovalRisk(StrEnum):
    """The risks that `--force` accepts when a member is removed."""

    NO_MAJORITY = "no-majority"
    SEALED_ELECTION = "sealed-election"


ForceReachOption = Annotated[
    AddressRisk | None,
    typer.Option(
        "--force",
        help="`unreachable`: continue although the other nodes cannot reach this address. The "
        "node takes no part until they can.",
    ),
]


@app.command("list")
@with_settings
def list_(settings: Settings) -> None:
    """List the members, and how many can fail. For the operator.

    Example: quorate member list
    """
    with settings.client() as client:
        members = client.list_members()
        cut_off = set() if settings.json else _cut_off(client, members)
    if settings.json:
        console.print_json(_members_json(members))
        return
    rows: list[tuple[str, ...]] = []
    for member in members:
        state = _state(member, is_cut_off=member.name in cut_off)
        rows.append((member.name, member.client_endpoint, member.peer_endpoint, state))
    console.print_table(("member", "address", "peer address", "state"), rows)
    console.print_line(*_fault_tolerance_lines(members))


@app.command()
@with_settings
def add(
    settings: Settings,
    name: NameArgument,
    address: AddressOption = None,
    force: ForceReachOption = None,
    *,
    yes: prompts.YesOption = False,
) -> None:
    """Add a node to the cluster, and create its folder. To add a voter, use `quorate roll add`.

    Once started, the node copies the data from the others and then votes. --address is required
    unless all nodes are on one host. In a terminal, it asks first. Safe to repeat.

    Example: quorate member add n4 --address 10.0.0.4
    """
    if not yes and prompts.in_terminal():
        console.print_note(
            "This adds a node: a server of the cluster. To add a person who votes, use"
            " `quorate roll add`."
        )
        prompts.confirm(f"Add a node named {name!r}?", yes=False)
    done = _put(settings, "add", name, address, force)
    _print_added(name, done, "added", as_json=settings.json)


@app.command()
@with_settings
def remove(
    settings: Settings,
    name: NameArgument,
    force: Annotated[
        list[RemovalRisk] | None,
        typer.Option(
            "--force",
            metavar="RISK",
            help="`no-majority`: continue although the remaining nodes have no majority online; "
            "no ballots are accepted until they do. `sealed-election`: continue although a "
            "running sealed election needs this node and may never be counted. Repeatable.",
        ),
    ] = None,
) -> None:
    """Remove a member. Its node exits by itself, with status 72.

    You can also remove the leader, or a member that is down.

    Example: quorate member remove n4
    """
    risks = force or []
    done = _change(
        settings,
        ["remove", name],
        [("--force", risk) for risk in risks],
        lambda members: members.remove(
            name,
            even_without_majority=RemovalRisk.NO_MAJORITY in risks,
            even_if_needed=RemovalRisk.SEALED_ELECTION in risks,
        ),
    )
    folder = "; keep its folder for now" if done.needs else ", and its folder is no longer needed"
    lines = [f"removed: {name}; its node stops by itself{folder}"]
    _print_change(name, done, lines, as_json=settings.json)


@app.command()
@with_settings
def move(
    settings: Settings,
    name: NameArgument,
    address: Annotated[
        str, typer.Option("--address", metavar="HOST", callback=non_empty, help=_ADDRESS_HELP)
    ],
    force: ForceReachOption = None,
) -> None:
    """Move a member and its data to another address.

    Writes new settings and a certificate that is valid for both addresses. Copy them to the node's
    machine and start it there.

    Example: quorate member move n2 --address 10.0.0.12
    """
    done = _put(settings, "move", name, address, force)
    [moved_member] = [member for member in done.members if member.name == name]
    files = " ".join(map(str, done.files))
    to_do = f"copy these into its folder there, if it is not this one, and restart it: {files}"
    if not done.files:
        to_do = "its folder is not here: write the new address into its node.toml, and restart it"
    already = " already" if done.outcome == PutMemberOutcome.UNCHANGED else ""
    lines = [f"moved{already}: {name} is now at {moved_member.client_endpoint}", to_do]
    _print_change(name, done, lines, as_json=settings.json)


@app.command()
@with_settings
def replace(  # noqa: PLR0913  one argument per option
    settings: Settings,
    name: NameArgument,
    address: AddressOption = None,
    force: ForceReachOption = None,
    *,
    backups: BackupsOption = None,
    key: ClusterKeyOption = None,
) -> None:
    """Replace a member whose machine or disk is lost.

    Creates a new folder for the node, which copies the data from the others before it votes. The
    old disk is refused from now on. The new folder gets the node's receipt key from the scheduled
    backups.

    Example: quorate member replace n2
    """
    keys: dict[str, bytes] = {}

    def put(members: Membership) -> MembershipChange:
        keys.update(receipt_keys_for(folder_of(settings.folder()), [name], backups, key))
        return members.put(
            "replace", name, address, even_unreachable=force is not None, receipt_key=keys.get(name)
        )

    paths = [(flag, str(path)) for flag, path in (("--backups", backups), ("--key", key)) if path]
    done = _change(
        settings, ["replace", name], [("--address", address), ("--force", force), *paths], put
    )
    console.print_note(*restored_key_lines(keys))
    _print_added(name, done, "replaced", as_json=settings.json)


def _put(
    settings: Settings, purpose: Purpose, name: str, address: str | None, force: AddressRisk | None
) -> MembershipChange:
    return _change(
        settings,
        [purpose, name],
        [("--address", address), ("--force", force)],
        lambda members: members.put(purpose, name, address, even_unreachable=force is not None),
    )


def _change(
    settings: Settings,
    words: list[str],
    options: Sequence[tuple[str, str | None]],
    change: Callable[[Membership], MembershipChange],
) -> MembershipChange:
    """Apply the change. Raises Rejected, naming the `--force` value if one would help."""
    if settings.endpoints is not None:
        raise typer.BadParameter("members are changed in the cluster's folder: give --cluster DIR")
    given_options = [word for option, value in options if value for word in (option, value)]
    verb, name = words
    again = ["member", verb, *with_names([*settings.flags(), *given_options], name)]
    forced = ("--force", RemovalRisk.NO_MAJORITY) in options
    with _retry_hint(again, _UNCONFIRMED if forced else _TIMED_OUT), settings.client() as client:
        done = change(Membership(folder_of(settings.folder()), settings.profile(), client))
    if done.reason:
        risk = {"UNREACHABLE": AddressRisk.UNREACHABLE, "NO_MAJORITY": RemovalRisk.NO_MAJORITY}
        accepted = risk.get(done.outcome.name)
        hint = "" if accepted is None else f"; to do it anyway: --force {accepted}"
        raise Rejected(done.outcome.name, f"{done.reason}{hint}")
    return done


@contextmanager
def _retry_hint(words: list[str], unknown: str) -> Generator[None]:
    """Add the command to repeat to an error whose outcome is unknown."""
    again = command_line("quorate", *words)
    try:
        yield
    except KeyboardInterrupt:
        raise CommandInterrupted(
            f"interrupted; it may have been done or not. It is safe to repeat: {again}"
        ) from None
    except Unknown as error:
        raise RetryableError(unknown, error.request_id, again) from None
