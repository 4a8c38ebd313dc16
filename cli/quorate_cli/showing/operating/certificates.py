"""What `quorate certificate` tells."""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path

from quorate_cli.showing.shell import command_line, with_names
from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_operations.certificates.change import Change
from quorate_operations.certificates.listing import AUTHORITY, SOON, Listed
from quorate_operations.certificates.new_authority import STEPS, Step
from quorate_operations.certificates.places import certificates
from quorate_operations.certificates.renewing import Renewal

COLUMNS = ("who", "role", "until", "days", "good for")
_DONE = {
    1: "every folder trusts a new CA beside the old one",
    2: "everybody has a certificate of the new CA",
    3: "the old CA is forgotten: this is done",
}
_NEXT = {
    1: "who has a copy of ca.pem needs the new one before the last step: voters, officers",
    2: "officers need their new files, and voters the new ca.pem, before the next and last step",
}


def row(each: Listed, now: datetime) -> list[str]:
    """Return a certificate's line."""
    days = "revoked" if each.revoked else "expired" if each.end <= now else str(each.days_left(now))
    role = "removed" if each.removed else each.role
    return [each.name, role, f"{each.end:%Y-%m-%d}", days, " ".join(each.hosts)]


def document(
    listed: Sequence[Listed], elsewhere: Sequence[str], now: datetime
) -> dict[str, object]:
    """Return all of them for programs."""
    certificates = [
        {
            "name": each.name,
            "role": each.role,
            "good_for": list(each.hosts),
            "end": each.end.isoformat(),
            "days_left": each.days_left(now),
            "needs_renewal": each.needs_renewal(now),
            "revoked": each.revoked,
            "removed": each.removed,
            "number": each.number,
            "files": [str(file) for file in each.files],
        }
        for each in listed
    ]
    return {"certificates": certificates, "elsewhere": list(elsewhere)}


def warnings(
    listed: Sequence[Listed], elsewhere: Sequence[str], directory: Path, now: datetime
) -> Iterator[str]:
    """Say what needs attention."""
    ending = [each for each in listed if each.needs_renewal(now)]
    renew = ["quorate", "certificate", "renew", str(directory)]
    if any(each.role == AUTHORITY for each in ending):
        yield f"the CA ends soon, and every certificate with it: {command_line(*renew, '--ca')}"
    if names := [each.name for each in ending if each.role != AUTHORITY]:
        what = "ends soon" if len(names) == 1 else "end soon"
        yield f"what {', '.join(names)} holds {what}, or has ended: {command_line(*renew)}"
    if elsewhere:
        yield f"the folders of {', '.join(elsewhere)} are not here (--also)"


def officers_warnings(profile: Profile) -> Iterator[str]:
    """Say which of the officers' certificates that somebody calls with ends soon, or has ended."""
    now = datetime.now(UTC)
    for role, officer in profile.officers.items():
        try:
            end = certificates(officer.certificate)[0].not_valid_after_utc
        except LocalError:
            continue  # who needs it is told
        if end - now <= SOON:
            when = "has expired, on" if end <= now else "ends on"
            who = "whoever keeps ca.key can renew it"
            yield f"the {role}'s certificate {when} {end:%Y-%m-%d} ({officer.certificate}); {who}"


def renewal_lines(renewal: Renewal) -> Iterator[str]:
    """Say who has new certificates, and what is left to do."""
    names = ", ".join(dict.fromkeys(name for name, _ in renewal.renewed))
    yield f"renewed until {renewal.end:%Y-%m-%d}: {names}"
    if renewal.end == renewal.authority_end:
        yield "no certificate outlives the CA, which ends then; for a new one: renew --ca"
    yield from change_lines(renewal.change)
    if any(role != "node" for _, role in renewal.renewed):
        yield "an officer who has her files elsewhere needs the new ones"


def renewal_document(renewal: Renewal) -> dict[str, object]:
    """Return the same for programs."""
    renewed = [{"name": name, "role": role} for name, role in renewal.renewed]
    end = renewal.end.isoformat()
    again = [{"name": name, "role": role} for name, role in renewal.let_in_again]
    return {
        "renewed": renewed,
        "let_in_again": again,
        "end": end,
        **change_document(renewal.change),
    }


def renewal_warnings(renewal: Renewal, directory: Path) -> Iterator[str]:
    """Say who had been revoked, and is let in again."""
    for name in dict.fromkeys(name for name, _ in renewal.let_in_again):
        undo = command_line(
            "quorate", "certificate", "revoke", *with_names((), str(directory), name)
        )
        yield f"{name} had been revoked, and has access again with the new key; to undo it: {undo}"


def cut_off_lines(name: str, directory: Path) -> Iterator[str]:
    """Say what follows for a member whose present key was revoked, and the ways out."""
    yield (
        f"warning: that was the key that {name} works with: the others hang up on it, and the "
        "cluster has one member less to lose"
    )
    renew = command_line("quorate", "certificate", "renew", str(directory), name)
    yield f"if its machine is still yours, give it a new key: {renew}"
    replace = command_line("quorate", "--cluster", str(directory), "member", "replace", name)
    yield f"if it was stolen: {replace}"


def step_lines(step: Step, directory: Path) -> Iterator[str]:
    """Say how far the new CA is, and what comes next."""
    yield f"step {step.number} of {STEPS}: {_DONE[step.number]}"
    yield from change_lines(step.change)
    if step.number in _NEXT:
        yield _NEXT[step.number]
        again = command_line("quorate", "certificate", "renew", str(directory), "--ca")
        yield f"then: {again}"


def step_document(step: Step) -> dict[str, object]:
    """Return the same for programs."""
    finished = step.number == STEPS
    return {"step": step.number, "finished": finished, **change_document(step.change)}


def officer_lines(name: str, role: str, folder: Path) -> Iterator[str]:
    """Say where an officer's folder is, and how she uses it."""
    yield f"{name} is {role}; her certificate and key are in {folder}"
    yield "give her that folder, and nobody else; she uses it like this:"
    yield command_line("quorate", "--cluster", str(folder), "status")


def change_lines(change: Change) -> Iterator[str]:
    """Say which files must be copied where; those of nodes on this machine are in their place."""
    for name, files in change.to_copy.items():
        names = ", ".join(file.name for file in files)
        yield f"copy to the folder of {name} on its machine: {names} (from {files[0].parent})"


def change_document(change: Change) -> dict[str, object]:
    """Return the same for programs."""
    return {
        "files": [str(file) for file in change.files],
        "to_copy": {name: [str(file) for file in files] for name, files in change.to_copy.items()},
        "elsewhere": list(change.elsewhere),
    }
