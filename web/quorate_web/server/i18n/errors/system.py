"""The operating system's usual reasons, which other messages quote as their `reason`."""

from quorate_web.server.i18n import lazy

_REASONS = (
    lazy("Connection refused"),
    lazy("Name or service not known"),
    lazy("Network is unreachable"),
    lazy("No route to host"),
    lazy("No space left on device"),
    lazy("No such file or directory"),
    lazy("Permission denied"),
    lazy("Read-only file system"),
    lazy("Temporary failure in name resolution"),
    lazy("timed out"),
)
REASONS = {reason.text: reason for reason in _REASONS}
