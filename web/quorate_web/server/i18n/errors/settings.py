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
    "passkeys-full": lazy("You can have at most %(most)s passkeys. Remove one first."),
    # Alerts
    "alerts-too-many": lazy("Enter at most %(most)s addresses."),
    "heartbeat-invalid": lazy(
        "Enter the whole address that the service gave you. It begins with https:// and has no "
        "user name or password."
    ),
    "heartbeat-failed": lazy("The heartbeat did not reach %(host)s: %(reason)s"),
}
