"""Import paths of earlier releases, which keep working through an import hook.

An old path gives the same objects as the new one, without a warning. Our own code uses only the new
paths. A name that was renamed in a module that did not move has a plain alias in that module.
"""

import importlib
import pkgutil
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType

MOVED_MODULES = {
    "quorate_client.fields.answers": "quorate_client.models",
    "quorate_client.fields.arguments": "quorate_client.validation",
    "quorate_client.fields.outcomes": "quorate_client.models",
    "quorate_client.files.backup_file": "quorate_client.files.backup",
    "quorate_client.files.definition_file": "quorate_office.election_toml",
    "quorate_client.files.sealed_terms": "quorate_office.election_toml",
    "quorate_client.methods.many_ballots": "quorate_client.api.voting",
    "quorate_client.methods.proof": "quorate_client.api.audit_log",
    "quorate_client.methods.roll": "quorate_client.api.roll",
    "quorate_client.roll.carrying_out": "quorate_office.roll.apply",
    "quorate_client.roll.entries": "quorate_office.roll.csv_import",
    "quorate_client.roll.exporting": "quorate_office.roll.csv_table",
    "quorate_client.roll.letters": "quorate_office.roll.credentials",
    "quorate_client.roll.plan": "quorate_office.roll.plan",
    "quorate_client.roll.table": "quorate_office.roll.csv_table",
    "quorate_client.sealed.envelope": "quorate_client.sealed.files",
    "quorate_client.sealed.hearing": "quorate_client.sealed.quorum",
    "quorate_client.sealed.office.defining": "quorate_client.sealed.definition",
    "quorate_client.sealed.office.dossier": "quorate_office.sealed.setup_folder",
    "quorate_client.sealed.office.steps": "quorate_office.sealed.setup_folder",
    "quorate_client.sealed.outcomes": "quorate_client.models",
    "quorate_client.sealed.trusting": "quorate_client.sealed.verify_election",
    "quorate_client.transport.listing": "quorate_client.api.base",
    "quorate_office.attachments": "quorate_office.election_toml.attachments",
    "quorate_office.mail_account": "quorate_office.organisation.mail_account",
    "quorate_office.markdown": "quorate_counting.publishing.markdown",
    "quorate_office.microsoft_account": "quorate_office.organisation.microsoft_account",
    "quorate_office.practice": "quorate_office.elections.practice",
    "quorate_proto.signing.members": "quorate_proto.signing.encoding",
    "quorate_record.papers.announcement": "quorate_record.formats.setup",
    "quorate_record.papers.definition": "quorate_record.formats.definition",
    "quorate_record.papers.deposit": "quorate_record.formats.setup",
    "quorate_record.papers.messages": "quorate_record.formats.signed_messages",
    "quorate_record.papers.receipts": "quorate_record.formats.ballots",
    "quorate_record.papers.signatures": "quorate_record.formats.signed_messages",
    "quorate_record.sealing.sealing": "quorate_record.crypto.onion",
}
"""The module that replaces each old module."""

MOVED_NAMES: dict[str, str] = {
    "quorate_client.fields.answers:Act": "quorate_client:ActionResult",
    "quorate_client.fields.answers:Action": "quorate_client:AuditLogRow",
    "quorate_client.fields.answers:ElectionNow": "quorate_client:ElectionDetails",
    "quorate_client.fields.outcomes:ActOutcome": "quorate_client:ActionOutcome",
    "quorate_client.methods.proof:ActionLog": "quorate_client:AuditLog",
    "quorate_client.methods.proof:ReadAction": "quorate_client:AuditLogEntry",
    "quorate_client.methods.roll:Change": "quorate_client:RollChange",
    "quorate_client.files.definition_file:read_definition": (
        "quorate_office.election_toml:read_election_file"
    ),
    "quorate_client.roll.carrying_out:Carrier": "quorate_office.roll.apply:RollUpdater",
    "quorate_client.roll.letters:Letters": "quorate_office.roll.credentials:CodeList",
    "quorate_client.sealed.office.defining:define": (
        "quorate_client.sealed.definition:build_definition"
    ),
    "quorate_client.sealed.office.dossier:Dossier": (
        "quorate_office.sealed.setup_folder:SetupFolder"
    ),
    "quorate_client.sealed.office.steps:standing": (
        "quorate_office.sealed.setup_folder:setup_status"
    ),
}
"""Names that the replacing module lacks, as `"old.module:OldName": "new.module:NewName"`."""


class _OldPathImporter:
    """Finds and loads the old modules, and the old packages that contained them."""

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        is_package = any(old.startswith(f"{name}.") for old in MOVED_MODULES)
        if is_package or name in MOVED_MODULES:
            return ModuleSpec(name, self, is_package=is_package)  # type: ignore[arg-type]
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python create an empty module."""

    def exec_module(self, module: ModuleType) -> None:
        """Fill an old module with its replacement's names, and with the names that moved."""
        replacement = MOVED_MODULES.get(module.__name__)
        if replacement:
            for name, value in vars(importlib.import_module(replacement)).items():
                if not name.startswith("__"):
                    setattr(module, name, value)

        for old_path, new_path in MOVED_NAMES.items():
            old_module, _, old_name = old_path.partition(":")
            if old_module == module.__name__:
                setattr(module, old_name, pkgutil.resolve_name(new_path))


_IMPORTER = _OldPathImporter()


def install_old_paths() -> None:
    """Install the import hook, once. It comes last, so a module that exists always wins."""
    if _IMPORTER not in sys.meta_path:
        sys.meta_path.append(_IMPORTER)
