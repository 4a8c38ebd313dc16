"""The wording of errors about the door, guests and officers' roles."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "door-group": lazy("Choose one of the meeting's groups."),
    "door-no-code": lazy(
        "This desk has no valid code of %(name)s. An officer can give them a new one."
    ),
    "door-shut": lazy("The meeting is not in progress, so nobody can check in."),
    "guest-gives": lazy("%(name)s is a guest, and has no vote to give away."),
    "guest-impossible": lazy(
        "This meeting has no member list of its own, so only members can hold proxies."
    ),
    "guest-is-member": lazy(
        "%(name)s is a member, so clear the box below. For another person of that name, add "
        "something that tells them apart."
    ),
    "guests-full": lazy("A meeting has at most %(most)s guests."),
    "officer-last-administrator": lazy(
        "That would lock you out. Make another officer an administrator first."
    ),
    "officer-no-administrator": lazy("Only an administrator can do that."),
}
