"""The client's exceptions.

    QuorateError           the base class; its message is one line: what is wrong, what to do
    +-- LocalError         a file, profile, key, address or certificate is wrong; nothing was done
    |   +-- UsageError     the request makes no sense on any machine
    +-- Unauthenticated    the voter's signature was refused
    +-- PermissionDenied   the call needs an officer's certificate
    +-- InvalidRequest     the cluster found the request malformed; nothing was done
    +-- NotFound           the election, draft or voter does not exist
    +-- Untrusted          a node could not prove its response; nothing was sent
    +-- NotDone            definite failure: nothing was changed
    |   +-- Unsupported    the cluster must finish an upgrade first
    +-- Unknown            indefinite failure: repeat the call with the same request id
        +-- Interrupted    Ctrl-C ended the call

A rejection (election closed, ballot already cast) is not an exception: methods return it as an
outcome. A wrong argument raises TypeError or ValueError before anything is sent.
"""

from typing import ClassVar

from quorate_common.messages import Message


class QuorateError(Exception):
    """The base class of the client's errors. The message is one line, written for users."""

    exit_code: ClassVar[int] = 1  # the exit status of a command that ends with this error
    code: ClassVar[str] = "internal"  # the error's name in JSON output


class LocalError(QuorateError):
    """A file, profile, key, address or certificate is wrong; nothing was done.

    Repeating the call unchanged does not help.
    """

    exit_code = 6
    code = "local"


def local_error(text: str, /, code: str, **params: object) -> LocalError:
    """Return a LocalError whose text is a `Message`, which a front end can reword by its code."""
    return LocalError(Message(text, code, **params))


class UsageError(LocalError, ValueError):
    """The request makes no sense, such as a malformed endpoint or a call on a closed client."""

    exit_code = 2
    code = "usage"


def closed_error() -> UsageError:
    """Return the error for a call on a closed client."""
    return UsageError("this client is closed; make a new one")


class Unauthenticated(QuorateError):  # noqa: N818 - an outcome's name
    """The voter's signature was refused: wrong key, or a name that is not on the roll."""

    exit_code = 7
    code = "unauthenticated"


class PermissionDenied(QuorateError):  # noqa: N818 - an outcome's name
    """The call needs an officer's certificate, which is missing or has the wrong role."""

    exit_code = 7
    code = "permission_denied"


class InvalidRequest(QuorateError):  # noqa: N818 - an outcome's name
    """The cluster found the request malformed; nothing was done."""

    exit_code = 2
    code = "invalid_request"


class NotFound(QuorateError):  # noqa: N818 - an outcome's name
    """The election, draft or voter does not exist."""

    exit_code = 3
    code = "not_found"


class Untrusted(QuorateError):  # noqa: N818 - an outcome's name
    """A node's response lacks a signature or contradicts the voter's data; nothing was sent."""

    code = "untrusted"


class NotDone(QuorateError):  # noqa: N818 - an outcome's name
    """A definite failure: the cluster was not reached or refused, and nothing was changed."""

    exit_code = 4
    code = "not_done"


class Unsupported(NotDone):
    """The cluster must finish an upgrade before it can do this; nothing was changed."""


class Unknown(QuorateError):  # noqa: N818 - an outcome's name
    """The request may or may not have taken effect. Repeat it safely with `request_id`."""

    exit_code = 5
    code = "unknown"

    def __init__(self, message: str, request_id: bytes) -> None:
        super().__init__(message)
        self.request_id = request_id


class Interrupted(Unknown):
    """Ctrl-C was pressed while the request was in flight."""

    exit_code = 130
    code = "interrupted"
