"""Adding, removing, moving and replacing members from the cluster's folder.

A member is a node of the cluster here, and not a person.

Rule 1: every check that can refuse a change runs before anything is changed.
Rule 2: the cluster decides first. Then the node's folder and the client profile are updated.
"""

import datetime as dt
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import cast

from quorate_client import (
    Client,
    LocalError,
    Profile,
    Purpose,
    PutMember,
    PutMemberOutcome,
    RemoveMemberOutcome,
)
from quorate_client.files.io import read_toml
from quorate_common.files.staging import NewContent
from quorate_office.sealed.unfinished import unfinished_sealed_elections
from quorate_operations.cluster_folder import (
    FORMER,
    PROFILE,
    SETTINGS,
    check_writable,
    replace_files,
    to_toml,
)
from quorate_operations.members.fault_tolerance import fault_tolerance
from quorate_operations.members.inheritance import local_settings
from quorate_operations.members.new_node import (
    add_node,
    all_on_host,
    generate_files,
    known_nodes,
    plan_new_node,
)
from quorate_operations.members.signers import (
    check_removable,
    receipt_key_warnings,
    signer_warnings,
)
from quorate_operations.pki import staleness
from quorate_operations.pki.issue import issue_node, load_signing_keys
from quorate_operations.pki.store import NODE_CERTIFICATE, CertificateStore
from quorate_operations.processes.process_table import lock_holder
from quorate_operations.provision.plan import METRICS, NodePlan
from quorate_operations.supervisor.before_start import LOCK_FILE
from quorate_proto.v1.members_pb2 import Member
from quorate_record.formats.definition import Definition


def member_settings(member: Member) -> Mapping[str, str]:
    """Return a member's `[[members]]` entry for `node.toml`."""
    entry = {"name": member.name, "client": member.client_endpoint}
    if member.officer_endpoint:
        entry["officer"] = member.officer_endpoint
    entry["peer"] = member.peer_endpoint
    return entry


def update_profile(directory: Path, members: Sequence[Member], *, moved: str = "") -> None:
    """Make the client profile list exactly these members. Raises LocalError.

    Addresses in the profile are kept, because clients may reach the cluster by other routes. The
    exception is the member named `moved`.
    """
    file = directory / PROFILE
    profile = read_toml(file)
    known = {node["name"]: node for node in profile["nodes"] if node["name"] != moved}
    nodes = []
    for member in members:
        reported = dict(member_settings(member))
        del reported["peer"]  # clients have no use for it
        nodes.append(known.get(member.name, reported))
    if nodes != profile["nodes"]:
        replace_files([NewContent(file, to_toml({**profile, "nodes": nodes}))])


def update_moved_node(
    directory: Path, node: NodePlan, settings: Mapping[str, object], members: Sequence[Member]
) -> tuple[Path, ...]:
    """Update a moved node's listeners, and add its new hosts to its certificate.

    Its other `settings` are kept. Returns the files to copy to its machine. Raises LocalError.
    """
    issue_node(directory, node.name, node.hosts, dt.datetime.now(dt.UTC))
    listen = dict(cast(Mapping[str, str], settings["listen"]))
    listen |= {kind: address for kind, address in node.listening.items() if kind != METRICS}
    updated = {**settings, "listen": listen, "members": list(map(member_settings, members))}
    folder = directory / "nodes" / node.name
    replace_files([NewContent(folder / SETTINGS, to_toml(updated))])
    return tuple(folder / file for file in ("node.key", NODE_CERTIFICATE, SETTINGS))


@dataclass(frozen=True, slots=True)
class MembershipChange:
    """The result of a membership change.

    Attributes:
        outcome: the outcome that the cluster gave.
        members: the members afterwards.
        reason: why the change was refused. Nothing was changed then.
        files: the files to copy to the node's machine.
        settings: the settings with which to start the node on this machine.
        up_runs: whether a running `quorate up` will start it.
        needs: warnings about what unfinished sealed elections need beyond a majority.
    """

    outcome: PutMemberOutcome | RemoveMemberOutcome
    members: Sequence[Member] = ()
    reason: str = ""
    files: tuple[Path, ...] = ()
    settings: Path | None = None
    up_runs: bool = False
    needs: tuple[str, ...] = ()


class Membership:
    """Changes the members of the cluster in `directory`, which `client` is connected to."""

    def __init__(self, directory: Path, profile: Profile, client: Client) -> None:
        self._directory = directory.absolute()
        self._profile = profile
        self._client = client

    def put(
        self,
        purpose: Purpose,
        name: str,
        address: str | None,
        *,
        even_unreachable: bool = False,
        receipt_key: bytes | None = None,
    ) -> MembershipChange:
        """Add, move or replace a member, and write its node's files. Raises QuorateError.

        `address` has the form of `quorate init --node`. None keeps the current address, or takes
        the next free ports if all nodes share one host. `receipt_key` (PEM) goes into a replaced
        member's new folder.
        """
        self._check_not_stale(purpose)
        before = self._client.list_members()
        known = _find(before, name)
        if known is None and purpose != "add":
            return _not_found(PutMemberOutcome.MEMBER_NOT_FOUND, before, name)
        unlisted = all(node.name != name for node in self._profile.nodes)
        if purpose == "add" and known is not None and unlisted and not _never_joined(known):
            return self._adopt_member(before, known, address)

        # An interrupted `add` may have left the folder of a removed member of that name.
        recreate = known is None or purpose == "replace" or (purpose == "add" and unlisted)
        node = self._plan_node(before, name, address, recreate=recreate)
        settings = local_settings(self._directory, name) if purpose == "move" else None
        self._check_writable(name, recreate=recreate)
        if recreate and name not in _reachable(before):  # else the cluster refuses it
            _check_unused(self._directory / "nodes" / name)
        sealed = self._unfinished_elections(before) if recreate else []

        answer = self._client.put_member(
            name,
            purpose,
            client=node.client,
            officer=node.officer or "",
            peer=node.peer,
            even_unreachable=even_unreachable,
        )
        if answer.outcome not in (PutMemberOutcome.PUT, PutMemberOutcome.UNCHANGED):
            return MembershipChange(answer.outcome, reason=answer.reason)
        if purpose == "move":
            return self._finish_move(answer, node, settings)
        change = self._create_node(answer, name, recreate=recreate, receipt_key=receipt_key)
        if purpose != "replace":
            return _with_signer_warnings(change, sealed)
        if receipt_key:
            return change
        return replace(change, needs=tuple(receipt_key_warnings(name, sealed)))

    def remove(
        self, name: str, *, even_without_majority: bool = False, even_if_needed: bool = False
    ) -> MembershipChange:
        """Remove a member and keep its folder. Raises QuorateError.

        `even_if_needed` removes it even if a sealed election cannot be finished without it.
        """
        before = self._client.list_members()
        if _find(before, name) is None:
            listed = {node.name for node in self._profile.nodes}
            if name not in listed and not (self._directory / "nodes" / name).is_dir():
                return _not_found(RemoveMemberOutcome.MEMBER_NOT_FOUND, before, name)
            update_profile(self._directory, before)  # completes an earlier removal
            return MembershipChange(RemoveMemberOutcome.REMOVED, before)
        check_writable(self._directory)
        sealed = self._unfinished_elections(before)
        if not even_if_needed:
            check_removable(name, sealed, self._client)
        answer = self._client.remove_member(name, even_without_majority=even_without_majority)
        members = answer.members
        outcome = answer.outcome
        if outcome == RemoveMemberOutcome.MEMBER_NOT_FOUND:  # removed by an earlier attempt
            members = self._client.list_members()
            outcome = RemoveMemberOutcome.REMOVED
        if outcome != RemoveMemberOutcome.REMOVED:
            return MembershipChange(outcome, reason=answer.reason)
        update_profile(self._directory, members)
        return _with_signer_warnings(MembershipChange(outcome, members), sealed)

    def _check_not_stale(self, purpose: Purpose) -> None:
        """Raise LocalError if the folder would give a node outdated credentials."""
        if not staleness.can_sign(self._directory):
            return
        checks = [staleness.stale_trust]
        if purpose != "move":  # a moved node keeps the secret that it has
            checks.append(staleness.stale_secret)
        staleness.check_not_stale(self._directory, *checks)

    def _finish_move(
        self, answer: PutMember, node: NodePlan, settings: Mapping[str, object] | None
    ) -> MembershipChange:
        """Update the profile, and the moved node's folder if its `settings` are here."""
        files: tuple[Path, ...] = ()
        if settings is not None:
            files = update_moved_node(self._directory, node, settings, answer.members)
        update_profile(self._directory, answer.members, moved=node.name)
        return MembershipChange(answer.outcome, answer.members, files=files)

    def _adopt_member(
        self, members: Sequence[Member], known: Member, address: str | None
    ) -> MembershipChange:
        """Add a running member to the profile only. A second folder would be a second node."""
        if address is not None:
            asked = self._plan_node(members, known.name, address, recreate=False)
            if asked.client != known.client_endpoint:
                raise LocalError(f"{known.name} is a member at {known.client_endpoint}: move it")
        update_profile(self._directory, members)
        return MembershipChange(PutMemberOutcome.UNCHANGED, members)

    def _unfinished_elections(self, members: Sequence[Member]) -> list[Definition]:
        """Return the unfinished sealed elections, or none if there is no majority to ask."""
        has_majority = fault_tolerance(members).now >= 0
        return unfinished_sealed_elections(self._client) if has_majority else []

    def _check_writable(self, name: str, *, recreate: bool) -> None:
        """Raise LocalError if a folder that the change will write to is not writable."""
        subfolders = ["", f"nodes/{name}"]
        if recreate:
            subfolders += ["nodes", "archives", FORMER]
        for subfolder in subfolders:
            if (self._directory / subfolder).exists():
                check_writable(self._directory / subfolder)

    def _plan_node(
        self, members: Sequence[Member], name: str, address: str | None, *, recreate: bool
    ) -> NodePlan:
        """Plan a member at the given address, else its current one, else the next free ports.

        Raises LocalError if its files cannot be generated here.
        """
        load_signing_keys(CertificateStore.of(self._directory), dt.datetime.now(dt.UTC))
        nodes = known_nodes(self._directory, self._profile, list(map(member_settings, members)))
        others = [node for node in nodes if node.name != name]
        former = next((node for node in nodes if node.name == name), None)
        known = _find(members, name)
        if address is None and known is not None:
            address = _format_address(known)
        elif former is None and address is not None and all_on_host(others, address):
            address = None  # on the shared host, take the next free ports
        node = plan_new_node(others, name, address, lab=self._profile.lab, former=former)
        if recreate:
            generate_files(self._directory, self._profile, node, others)  # fails before any change
        return node

    def _create_node(
        self, answer: PutMember, name: str, *, recreate: bool, receipt_key: bytes | None
    ) -> MembershipChange:
        """Write the folder of a node that the cluster has admitted, and update the profile."""
        member = next(member for member in answer.members if member.name == name)
        members = list(map(member_settings, answer.members))
        new_node = add_node(
            self._directory,
            name,
            _format_address(member),
            members,
            recreate=recreate,
            receipt_key=receipt_key,
        )
        update_profile(self._directory, answer.members, moved=name)
        if new_node.archive is not None:
            return MembershipChange(answer.outcome, answer.members, files=(new_node.archive,))
        settings = new_node.folder / "node.toml"
        up_runs = lock_holder(self._directory / LOCK_FILE) is not None
        return MembershipChange(answer.outcome, answer.members, settings=settings, up_runs=up_runs)


def _never_joined(member: Member) -> bool:
    return member.learner and not member.reachable


def _with_signer_warnings(
    change: MembershipChange, sealed: Sequence[Definition]
) -> MembershipChange:
    names = [member.name for member in change.members]
    return replace(change, needs=tuple(signer_warnings(sealed, names)))


def _check_unused(folder: Path) -> None:
    """Raise LocalError if a process, such as a frozen node, still uses the folder."""
    for lock in folder.glob("*/lock"):  # whatever its data folder is called
        if pid := lock_holder(lock):
            raise LocalError(
                f"{folder} is in use by a node that does not answer: stop process {pid}"
            )


def _reachable(members: Sequence[Member]) -> set[str]:
    return {member.name for member in members if member.reachable}


def _find(members: Sequence[Member], name: str) -> Member | None:
    return next((member for member in members if member.name == name), None)


def _format_address(member: Member) -> str:
    """Format a member's addresses as `--address` takes them."""
    officer = f",officer={member.officer_endpoint}" if member.officer_endpoint else ""
    return f"{member.client_endpoint}{officer},peer={member.peer_endpoint}"


def _not_found(
    outcome: PutMemberOutcome | RemoveMemberOutcome, members: Sequence[Member], name: str
) -> MembershipChange:
    names = ", ".join(member.name for member in members)
    return MembershipChange(outcome, reason=f"there is no member {name}; the members are {names}")
