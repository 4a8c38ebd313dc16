"""Adds the flag that cures an error. The library's errors name none, since programs have none."""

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
"""By the code of the error's message."""


def with_flag_hint(error: BaseException) -> str:
    """Return an error's text for the terminal."""
    message = message_of(error)
    hint = _HINTS.get(message.code, "") if isinstance(message, Message) else ""
    text = str(error).strip().replace("`namesake=True`", "--namesake")
    return f"{text}; {hint}" if hint and hint not in text else text
