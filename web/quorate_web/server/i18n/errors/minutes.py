"""The wording of errors about the names and notes in a meeting's minutes."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "note-too-long": lazy("This text has %(size)s characters. Shorten it to %(most)s."),
    "note-hidden": lazy("This text has an invisible character. Type it again instead of pasting."),
    "notes-deleted": lazy("The names and notes were deleted with the meeting's votes."),
}
