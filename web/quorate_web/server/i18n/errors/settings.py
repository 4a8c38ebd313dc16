"""The wording of errors about officers' accounts and about alerts."""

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
    # Alerts
    "alerts-too-many": lazy("Enter at most %(most)s addresses."),
    "alerts-damaged": lazy("The settings for alerts are damaged. Enter them again."),
    "heartbeat-invalid": lazy(
        "Enter the whole address that the service gave you. It begins with https:// and has no "
        "user name or password."
    ),
    "heartbeat-failed": lazy("The heartbeat did not reach %(host)s: %(reason)s"),
}
