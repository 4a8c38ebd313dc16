"""The wording of errors about the officer's folder."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # Files in the officer's folder
    "file-missing": lazy("There is no file %(file)s."),
    "file-exists": lazy("%(file)s already exists. Move or delete it."),
    "file-unreadable": lazy("%(file)s cannot be read: %(reason)s"),
    "file-unwritable": lazy("%(file)s cannot be written: %(reason)s"),
    "file-too-large": lazy("%(file)s is too large. Is it the right file?"),
}
