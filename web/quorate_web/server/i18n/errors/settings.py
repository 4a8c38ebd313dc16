"""The wording of errors about officers' accounts and about alerts."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # Alerts
    "heartbeat-invalid": lazy(
        "Enter the whole address that the service gave you. It begins with https:// and has no "
        "user name or password."
    ),
    "sign-in-setting-missing": lazy("Fill in this field."),
}
