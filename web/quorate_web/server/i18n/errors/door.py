"""The wording of errors about the door, guests and officers' roles."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "door-no-code": lazy(
        "This desk has no valid code of %(name)s. An officer can give them a new one."
    ),
    "guest-impossible": lazy(
        "This meeting has no member list of its own, so only members can hold proxies."
    ),
    "guest-is-member": lazy(
        "%(name)s is a member, so clear the box below. For another person of that name, add "
        "something that tells them apart."
    ),
}
