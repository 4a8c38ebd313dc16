"""`quorate member`: who the members of the cluster are."""

from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from enum import StrEnum
from typing import Annotated

import typer

from quorate_cli.asking.folders import folder_of
from quorate_cli.asking.options import NameArgument, Settings, given, with_settings
from quorate_cli.showing.operating import members as shown
from quorate_cli.showing.outcomes import Interruption, Rejected, Repeatable
from quorate_cli.showing.shell import command_line, with_names
from quorate_client.errors import Unknown
from quorate_client.methods.members import Purpose
from quorate_client.second_opinion import best_view
from quorate_client.sync import Client
from quorate_operations.certificates import old_copies
from quorate_operations.members import Changed, Members

app = typer.Typer(help="Show, add, remove, move and replace the members of the cluster.")


def _given_if_any(value: str | None) -> str | None:
    return None if value is None else given(value)


_WHERE = (
    "Where it is: HOST or HOST:PORT, and after it ,officer=HOST and ,peer=HOST if officers and the "
    "other members find it elsewhere."
)
AddressOption = Annotated[
    str | None,
    typer.Option(
        "--address",
        metavar="HOST",
        callback=_given_if_any,
        help=_WHERE,
    ),
]

_UNTOLD = "nobody said in time whether it is done"
_UNCONFIRMED = "whether it is done is open until a majority is back to decide it"


class Reach(StrEnum):
    """What `--force` accepts where a member gets an address."""

    UNREACHABLE = "unreachable"


class Majority(StrEnum):
    """What `--force` accepts where a member goes."""

    NO_MAJORITY = "no-majority"
    SEALED_ELECTION = "sealed-election"


ForceReachOption = Annotated[
    Reach | None,
    typer.Option(
        "--force",
        help="`unreachable`: though the other members can't reach that address now. If they never "
        "do, it takes no part.",
    ),
]


@app.command("list")
@with_settings
def list_(settings: Settings) -> None:
    """Show the members, and how many may fail (for the operator).

    Example: quorate member list
    """
    with settings.client() as client:
        first = client.list_members()
    members = best_view(settings.profile(), first, Client.list_members, tuple, settings.timeout_s)
    shown.show(members, as_json=settings.json)


@app.command()
@with_settings
def add(
    settings: Settings,
    name: NameArgument,
    address: AddressOption = None,
    force: ForceReachOption = None,
) -> None:
    """Add a member, and make the folder that its node needs.

    It gets everything from the others once its node is started, and then votes. It needs an
    address, unless all nodes are on one host. The same command again changes nothing.

    Example: quorate member add n4 --address 10.0.0.4
    """
    done = _put(settings, "add", name, address, force)
    shown.put(name, done, "added", as_json=settings.json)


@app.command()
@with_settings
def remove(
    settings: Settings,
    name: NameArgument,
    force: Annotated[
        list[Majority] | None,
        typer.Option(
            "--force",
            help="`no-majority`: though no majority of the others answers. No ballot is taken "
            "until one does. `sealed-election`: though one that is under way needs it, and may "
            "never be counted. Repeatable.",
        ),
    ] = None,
) -> None:
    """Remove a member; its node ends by itself, with status 72.

    The leader can be removed as well, and a member that is down.

    Example: quorate member remove n4
    """
    risks = force or []
    done = _change(
        settings,
        ["remove", name],
        [("--force", risk) for risk in risks],
        lambda members: members.remove(
            name,
            even_without_majority=Majority.NO_MAJORITY in risks,
            even_if_needed=Majority.SEALED_ELECTION in risks,
        ),
    )
    shown.removed(name, done, as_json=settings.json)


@app.command()
@with_settings
def move(
    settings: Settings,
    name: NameArgument,
    address: Annotated[str, typer.Option("--address", metavar="HOST", callback=given, help=_WHERE)],
    force: ForceReachOption = None,
) -> None:
    """Let a member be found at another address, with its data.

    Its node gets new settings and a certificate that is good at both addresses. Copy them to its
    machine, and start it there.

    Example: quorate member move n2 --address 10.0.0.12
    """
    done = _put(settings, "move", name, address, force)
    shown.moved(name, done, as_json=settings.json)


@app.command()
@with_settings
def replace(
    settings: Settings,
    name: NameArgument,
    address: AddressOption = None,
    force: ForceReachOption = None,
) -> None:
    """Put a new machine, or a new disk, in the place of a member's that is lost.

    It makes a new folder for the node, which gets everything from the others before it votes. The
    old disk is turned away from now on, should it come back.

    Example: quorate member replace n2
    """
    done = _put(settings, "replace", name, address, force)
    shown.put(name, done, "replaced", as_json=settings.json)


def _put(
    settings: Settings, purpose: Purpose, name: str, address: str | None, force: Reach | None
) -> Changed:
    if settings.endpoints is None and old_copies.can_sign(folder_of(settings.folder())):
        looks = (old_copies.trust,) if purpose == "move" else (old_copies.trust, old_copies.secret)
        old_copies.check_current(folder_of(settings.folder()), *looks)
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
    change: Callable[[Members], Changed],
) -> Changed:
    """Do it; raise Rejected if the cluster refused it, with the way to do it all the same."""
    if settings.endpoints is not None:
        raise typer.BadParameter("members are changed in the cluster's folder: give --cluster DIR")
    given_options = [word for option, value in options if value for word in (option, value)]
    verb, name = words
    again = ["member", verb, *with_names([*settings.flags(), *given_options], name)]
    forced = ("--force", Majority.NO_MAJORITY) in options
    with _repeatable(again, _UNCONFIRMED if forced else _UNTOLD), settings.client() as client:
        done = change(Members(folder_of(settings.folder()), settings.profile(), client))
    if done.reason:
        risk = {"UNREACHABLE": Reach.UNREACHABLE, "NO_MAJORITY": Majority.NO_MAJORITY}
        accepted = risk.get(done.outcome.name)
        way_out = "" if accepted is None else f"; to do it all the same: --force {accepted}"
        raise Rejected(done.outcome.name, f"{done.reason}{way_out}")
    return done


@contextmanager
def _repeatable(words: list[str], unknown: str) -> Generator[None]:
    """Name the command that finds out what became of a change: the same one."""
    again = command_line("quorate", *words)
    try:
        yield
    except KeyboardInterrupt:
        raise Interruption(
            f"interrupted; it may have been done or not. It is safe to repeat: {again}"
        ) from None
    except Unknown as error:
        raise Repeatable(unknown, error.request_id, again) from None
