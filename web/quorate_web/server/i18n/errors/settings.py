"""The wording of errors about officers' accounts."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # Officers' accounts at a hosted desk
    "officer-name-invalid": lazy(
        "Enter a name of up to %(most)s characters. Use letters of one alphabet, digits, spaces, "
        "full stops, commas, hyphens and apostrophes."
    ),
    "officer-name-reserved": lazy("“%(name)s” is reserved. Enter the person's own name."),
    "officer-name-taken": lazy(
        "There is an officer named “%(name)s” already. Add something that tells the two apart."
    ),
    "officer-unknown": lazy("This officer has been removed."),
    "officer-locked-out": lazy(
        "That would lock you out. Add another passkey or another officer first."
    ),
    "officers-full": lazy(
        "A desk has at most %(most)s officers and invitations. Remove one first."
    ),
    "passkeys-full": lazy("You can have at most %(most)s passkeys. Remove one first."),
    "passkey-known": lazy("This passkey is registered already."),
}
