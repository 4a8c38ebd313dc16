"""Members sign in with the organisation's account, and get the link that mail would bring them.

`flow` sends the browser to the provider, and `oidc` or `github` turns its return into an
`identity`. `pins` matches that with a member, and `delivery` hands out the member's link. Those who
get none are listed in `attempts`, for an officer to decide.
"""

from quorate_office.sign_in.attempts import (
    MAX_ATTEMPTS,
    Attempt,
    count_attempts,
    dismiss_attempts,
    get_attempt,
    link_attempt,
    list_attempts,
    suggestions,
)
from quorate_office.sign_in.errors import Cause, SignInError
from quorate_office.sign_in.flow import public_link, redirect_address
from quorate_office.sign_in.pins import (
    Pin,
    Reason,
    accept_name,
    count_other_names,
    count_pins,
    list_other_names,
    pin_of,
    unpin,
)
from quorate_office.sign_in.relying_party import check_provider
from quorate_office.sign_in.settings import (
    Kind,
    Provider,
    load_provider,
    remove_provider,
    save_provider,
)
from quorate_office.sign_in.trial import Tested, last_test, test_link

__all__ = [
    "MAX_ATTEMPTS",
    "Attempt",
    "Cause",
    "Kind",
    "Pin",
    "Provider",
    "Reason",
    "SignInError",
    "Tested",
    "accept_name",
    "check_provider",
    "count_attempts",
    "count_other_names",
    "count_pins",
    "dismiss_attempts",
    "get_attempt",
    "last_test",
    "link_attempt",
    "list_attempts",
    "list_other_names",
    "load_provider",
    "pin_of",
    "public_link",
    "redirect_address",
    "remove_provider",
    "save_provider",
    "suggestions",
    "test_link",
    "unpin",
]
