"""The wording of errors about the officer's folder."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # The store
    "store-busy": lazy("Another command or desk is saving a change. Try again in a moment."),
    "store-full": lazy("The disk is full, so this was not saved. Free some space, and try again."),
    "store-damaged": lazy(
        "The file %(file)s is damaged. Close the desk, and run “quorate doctor” in its folder."
    ),
    "store-newer": lazy("A newer version of Quorate has written %(file)s. Upgrade this one."),
    "store-unusable": lazy(
        "The file %(file)s cannot be used (%(reason)s). Check its permissions and the free space."
    ),
    # Files in the officer's folder
    "file-missing": lazy("There is no file %(file)s."),
    "file-exists": lazy("%(file)s already exists. Move or delete it."),
    "file-unreadable": lazy("%(file)s cannot be read: %(reason)s"),
    "file-unwritable": lazy("%(file)s cannot be written: %(reason)s"),
    "file-too-large": lazy("%(file)s is too large. Is it the right file?"),
}
