"""Adding, removing, moving and replacing members, from the cluster's folder.

Rule 1: everything that can be refused is looked at before anything is changed.
Rule 2: the cluster decides, then the folder follows: a node's own folder, and the clients' profile.
"""

import datetime as dt
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.fields.answers import PutMember
from quorate_client.fields.outcomes import PutMemberOutcome, RemoveMemberOutcome
from quorate_client.methods.members import Purpose
from quorate_client.profile import Profile
from quorate_client.second_opinion import best_view
from quorate_client.sync import Client
from quorate_operations.certificates.nodes import under_way
from quorate_operations.certificates.places import Places
from quorate_operations.certificates.renewing import check_time
from quorate_operations.certificates.signers import load_signers
from quorate_operations.joining import add_node, check_makeable
from quorate_operations.joining.habits import settings_here
from quorate_operations.joining.neighbours import all_at, known_nodes, plan_joiner
from quorate_operations.members.following import as_settings, follow, move_folder
from quorate_operations.members.signers import check_without, needs, needs_key
from quorate_operations.members.tolerance import tolerance_of
from quorate_operations.processes.process_table import holder_of
from quorate_operations.provision.folder import check_writable
from quorate_operations.provision.layout import FORMER
from quorate_operations.provision.plan import NodePlan
from quorate_operations.up.lock import LOCK_FILE
from quorate_proto.v1.members_pb2 import Member
from quorate_record.papers.definition import Definition


@dataclass(frozen=True, slots=True)
class Changed:
    """What was done: the outcome, by the name that the contract has for it.

    `files`: what the node's machine needs a copy of. `settings`: with which its node is started on
    this machine, which an `up` that runs does. `reason`: why it was refused; nothing was done then.
    `needs`: what sealed elections that are under way need beside a majority, a sentence each.
    """

    outcome: PutMemberOutcome | RemoveMemberOutcome
    members: Sequence[Member] = ()
    reason: str = ""
    files: tuple[Path, ...] = ()
    settings: Path | None = None
    up_runs: bool = False
    needs: tuple[str, ...] = ()


class Members:
    """The members of the cluster in `directory`, as `client` reaches it."""

    def __init__(self, directory: Path, profile: Profile, client: Client) -> None:
        self._directory = directory.absolute()
        self._profile = profile
        self._client = client

    def put(
        self, purpose: Purpose, name: str, address: str | None, *, even_unreachable: bool = False
    ) -> Changed:
        """Add, move or replace a member, and make what its node needs. Raises QuorateError.

        `address`: as `quorate init --node` has it; None: where it is, or the next ports of the one
        host that all nodes have.
        """
        before = self._client.list_members()
        known = _find(before, name)
        if known is None and purpose != "add":
            return _unknown(PutMemberOutcome.MEMBER_NOT_FOUND, before, name)
        unlisted = all(node.name != name for node in self._profile.nodes)
        if purpose == "add" and known is not None and unlisted and not _never_came(known):
            return self._added_elsewhere(before, known, address)
        # An `add` that broke off may have left the folder of a removed one of that name.
        anew = known is None or purpose == "replace" or (purpose == "add" and unlisted)
        node = self._planned(before, name, address, anew=anew)
        settings = settings_here(self._directory, name) if purpose == "move" else None
        self._check_writable(name, anew=anew)
        if anew and not self._is_heard(before, name):  # else the cluster refuses it
            _check_unused(self._directory / "nodes" / name)
        sealed = self._sealed(before) if anew else []
        answer = self._client.put_member(
            name,
            purpose,
            client=node.client,
            officer=node.officer or "",
            peer=node.peer,
            even_unreachable=even_unreachable,
        )
        if answer.outcome not in (PutMemberOutcome.PUT, PutMemberOutcome.UNCHANGED):
            return Changed(answer.outcome, reason=answer.reason)
        if purpose != "move":
            done = self._laid_out(answer, name, anew=anew)
            if purpose == "replace":
                return replace(done, needs=tuple(needs_key(name, sealed)))
            return _with_needs(done, sealed)
        files: tuple[Path, ...] = ()
        if settings is not None:
            files = move_folder(self._directory, node, settings, answer.members)
        follow(self._directory, answer.members, moved=name)
        return Changed(answer.outcome, answer.members, files=files)

    def remove(
        self, name: str, *, even_without_majority: bool = False, even_if_needed: bool = False
    ) -> Changed:
        """Remove a member; its folder stays. Raises QuorateError.

        `even_if_needed`: though a sealed election can't be finished without it.
        """
        before = self._client.list_members()
        if _find(before, name) is None:
            listed = {node.name for node in self._profile.nodes}
            if name not in listed and not (self._directory / "nodes" / name).is_dir():
                return _unknown(RemoveMemberOutcome.MEMBER_NOT_FOUND, before, name)
            follow(self._directory, before)
            return Changed(RemoveMemberOutcome.REMOVED, before)
        check_writable(self._directory)
        sealed = self._sealed(before)
        if not even_if_needed:
            check_without(name, sealed, self._profile, self._client)
        answer = self._client.remove_member(name, even_without_majority=even_without_majority)
        members, outcome = answer.members, answer.outcome
        if outcome == RemoveMemberOutcome.MEMBER_NOT_FOUND:  # by an earlier try of this call
            members, outcome = self._client.list_members(), RemoveMemberOutcome.REMOVED
        if outcome != RemoveMemberOutcome.REMOVED:
            return Changed(outcome, reason=answer.reason)
        follow(self._directory, members)
        return _with_needs(Changed(outcome, members), sealed)

    def _added_elsewhere(
        self, members: Sequence[Member], known: Member, address: str | None
    ) -> Changed:
        """Let the profile know of a member that runs: a second folder would be a second node."""
        if address is not None:
            asked = self._planned(members, known.name, address, anew=False)
            if asked.client != known.client_endpoint:
                raise LocalError(f"{known.name} is a member at {known.client_endpoint}: move it")
        follow(self._directory, members)
        return Changed(PutMemberOutcome.UNCHANGED, members)

    def _sealed(self, members: Sequence[Member]) -> list[Definition]:
        """Return the sealed elections under way; without a majority nothing is read or changed."""
        best = best_view(self._profile, members, Client.list_members, tuple)
        return under_way(self._client) if tolerance_of(best).now >= 0 else []

    def _is_heard(self, members: Sequence[Member], name: str) -> bool:
        """Tell whether a member answers; one that is cut off says so of itself, too."""
        if name not in _reachable(members):
            return False
        return name in _reachable(best_view(self._profile, members, Client.list_members, tuple))

    def _check_writable(self, name: str, *, anew: bool) -> None:
        """Raise LocalError if the folder could not follow the cluster, wherever that writes."""
        for below in ("", f"nodes/{name}", *(("nodes", "archives", FORMER) if anew else ())):
            if (self._directory / below).exists():
                check_writable(self._directory / below)

    def _planned(
        self, members: Sequence[Member], name: str, address: str | None, *, anew: bool
    ) -> NodePlan:
        """Return where a member will be: as asked, else where it is, else at the next ports.

        Raises LocalError if what it needs then can't be made here.
        """
        now = dt.datetime.now(dt.UTC)
        check_time(load_signers(Places.of(self._directory), now).current.certificate, now)
        nodes = known_nodes(self._directory, self._profile, list(map(as_settings, members)))
        others = [node for node in nodes if node.name != name]
        former = next((node for node in nodes if node.name == name), None)
        known = _find(members, name)
        if address is None and known is not None:
            address = _spelled(known)
        elif former is None and address is not None and all_at(others, address):
            address = None  # the one host that all have: ports of its own
        node = plan_joiner(others, name, address, lab=self._profile.lab, former=former)
        if anew:
            check_makeable(self._directory, self._profile, node, others)
        return node

    def _laid_out(self, answer: PutMember, name: str, *, anew: bool) -> Changed:
        seat = next(member for member in answer.members if member.name == name)
        members = list(map(as_settings, answer.members))
        joiner = add_node(self._directory, name, _spelled(seat), members, anew=anew)
        follow(self._directory, answer.members, moved=name)
        if joiner.archive is not None:
            return Changed(answer.outcome, answer.members, files=(joiner.archive,))
        settings = joiner.folder / "node.toml"
        up_runs = holder_of(self._directory / LOCK_FILE) is not None
        return Changed(answer.outcome, answer.members, settings=settings, up_runs=up_runs)


def _never_came(member: Member) -> bool:
    return member.learner and not member.reachable


def _with_needs(done: Changed, sealed: Sequence[Definition]) -> Changed:
    return replace(done, needs=tuple(needs(sealed, [member.name for member in done.members])))


def _check_unused(folder: Path) -> None:
    """Raise LocalError if a node has a folder that is to be put aside: a frozen one, say."""
    for lock in folder.glob("*/lock"):  # whatever its data folder is called
        if pid := holder_of(lock):
            raise LocalError(f"{folder} is in use by a node that nobody hears: end process {pid}")


def _reachable(members: Sequence[Member]) -> set[str]:
    return {member.name for member in members if member.reachable}


def _find(members: Sequence[Member], name: str) -> Member | None:
    return next((member for member in members if member.name == name), None)


def _spelled(member: Member) -> str:
    """Write a member's addresses as `--address` has them."""
    officer = f",officer={member.officer_endpoint}" if member.officer_endpoint else ""
    return f"{member.client_endpoint}{officer},peer={member.peer_endpoint}"


def _unknown(
    outcome: PutMemberOutcome | RemoveMemberOutcome, members: Sequence[Member], name: str
) -> Changed:
    names = ", ".join(member.name for member in members)
    return Changed(outcome, reason=f"there is no member {name}; the members are {names}")
