"""The error for a step that the cluster's state or rules do not allow."""

from quorate_client import LocalError
from quorate_common.messages import Message


class Refused(LocalError):  # noqa: N818 - an outcome, shown as one
    """Nothing was sent. `outcome` names the reason, as the cluster's outcomes do."""

    exit_code = 3
    code = "rejected"

    def __init__(self, outcome: str, message: Message) -> None:
        super().__init__(message)
        self.outcome = outcome

    def __str__(self) -> str:
        return f"rejected ({self.args[0]})"
