"""Adds to an error the command-line flag that fixes it.

The libraries' errors name no flags, because the desk and other programs show them too.
"""

from quorate_common.messages import Message, message_of

_CLUSTER = "check --cluster"
_HINTS = {
    "group-missing": "see --group",
    "mail-no-account": "for this command alone, give --smtp and --from",
    "mail-no-password": "for this command alone, give --password-from",
    "share-empty": "give it with --weight",
    "share-none": _CLUSTER,
    "store-foreign": _CLUSTER,
    "store-refused": "give its folder with --cluster",
}
"""The hint for an error, by the code of its message."""


def with_flag_hint(error: BaseException) -> str:
    """Return an error's text for the terminal."""
    text = str(error).strip().replace("`namesake=True`", "--namesake")
    message = message_of(error)
    if not isinstance(message, Message):
        return text
    hint = _HINTS.get(message.code)
    if hint is None or hint in text:
        return text
    return f"{text}; {hint}"
