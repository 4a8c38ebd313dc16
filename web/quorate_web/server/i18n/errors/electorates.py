"""The wording of errors about an election's own list of voters, and about corrections."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "electorate-refused": lazy(
        "The list of voters was not changed (%(reason)s). Open “Check and repair” in the settings."
    ),
    "no-electorate": lazy(
        "%(name)s has no list of voters of its own. The member list says who may vote, so change "
        "that instead."
    ),
    "notice-needs-electorate": lazy(
        "This secret ballot has no list of voters of its own, so it takes no notices. Write to "
        "the members instead."
    ),
    "check-other-electorate": lazy(
        "A list of voters waits for an announcement that this desk does not have. If that was "
        "given up, the person who runs the servers can remove it by its id, %(id)s."
    ),
}
