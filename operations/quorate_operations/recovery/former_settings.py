"""The old cluster's settings, which a restored one keeps. The desk's settings are in its store.

Rule 1: a backup has the settings that each node ran with, and those of the voting site and of the
installation. Backups up to version 0.7 have at most the site's.
Rule 2: if the old cluster's folder is at hand, its files count too, and win, since they may be
newer. It is recognised by its cluster id.
Rule 3: the new nodes inherit from the old ones as replacements do; see `members.inheritance`.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

from quorate_client import LocalError, Profile
from quorate_client.backups.archive import Archive
from quorate_client.backups.cluster_files import SERVER_SETTINGS, SITE, WEB_SETTINGS
from quorate_common.files.parsing import decode_text, parse_json, parse_toml
from quorate_operations.cluster_folder import (
    NODES,
    SETTINGS,
    read_node_settings,
    read_web_settings,
    to_toml,
)
from quorate_operations.members.inheritance import has_any_portal, inherit, portable_site_settings

SITE_PORTAL = "quorate_portal"
"""The installation's setting for a portal on the voting site."""
_OWN_PORTAL = "quorate_portal_domain"


@dataclass(frozen=True, slots=True)
class FormerSettings:
    """As much as is known of the old cluster's settings."""

    nodes: Mapping[str, Mapping[str, Any]]
    """The settings of each node, by its name."""
    site: Mapping[str, Any]
    """The content of `web.toml`."""
    server: Mapping[str, Any]
    """The installation's settings, as the playbooks name them."""
    is_course_login_off: bool

    @classmethod
    def gather(cls, archive: Archive, folders: Sequence[Path]) -> Self:
        """Collect them from a backup, and from those `folders` that are its cluster's.

        If there are several, the first wins.
        """
        nodes = {name: dict(settings) for name, settings in archive.node_settings.items()}
        seen = list(archive.node_settings.values())
        site: dict[str, Any] = {}
        server: dict[str, Any] = {}
        with suppress(KeyError, ValueError):  # a file that the site could not read had no effect
            site = parse_toml(decode_text(archive.files[SITE + WEB_SETTINGS]))
        with suppress(KeyError, ValueError):
            server = parse_json(archive.files[SITE + SERVER_SETTINGS])["settings"]

        for folder in _folders_of(archive.backup.header.cluster_id, reversed(folders)):
            for file in folder.glob(f"{NODES}/*/{SETTINGS}"):
                with suppress(LocalError):  # a damaged folder may be the reason for the restore
                    settings = read_node_settings(file.parent)
                    nodes.setdefault(file.parent.name, {}).update(settings)
                    seen.append(settings)
            with suppress(LocalError):
                site |= read_web_settings(folder)
        is_off = any(settings.get("course_login") is False for settings in seen)
        return cls(nodes, site, server, is_course_login_off=is_off)

    @property
    def had_portal(self) -> bool | None:
        """Whether members had a portal, or None if that is not known."""
        if SITE_PORTAL in self.server:
            return bool(self.server[SITE_PORTAL] or self.server.get(_OWN_PORTAL))
        return has_any_portal(self.site) if self.site else None

    def for_node(self, name: str) -> dict[str, object]:
        """Return the settings that a new node gets beside its identity and paths (rule 3)."""
        settings = inherit(self.nodes, name)
        if self.is_course_login_off:
            settings["course_login"] = False
        return settings

    def for_site(self, web_settings: bytes) -> bytes:
        """Return a new `web.toml` with the old settings that do not depend on the machine."""
        try:
            new = parse_toml(decode_text(web_settings))
        except ValueError:  # a damaged file is restored as it is, and the site reports it
            return web_settings
        kept = new | portable_site_settings(self.site)
        if "portal" in self.site:
            kept["portal"] = self.site["portal"]
        return web_settings if kept == new else to_toml(kept)  # as it is, it has its comments


def _folders_of(cluster_id: str, folders: Iterable[Path]) -> Iterator[Path]:
    """Yield the folders of the cluster that has this id, or had it before a recovery."""
    for folder in folders:
        with suppress(LocalError):
            profile = Profile.load(folder)
            if profile.folder and cluster_id in (profile.cluster_id, *profile.former_ids):
                yield profile.folder
