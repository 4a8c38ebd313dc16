"""The wording of errors about an election's own list of voters, and about corrections."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "electorate-secret-missing": lazy(
        "The folder %(folder)s lacks the codes of %(name)s. Use the desk at which it was "
        "announced, or restore a backup from after the announcement."
    ),
    "electorate-empty": lazy(
        "Nobody on the member list is in this election's groups. Add members first."
    ),
    "code-of-former-member": lazy(
        "%(name)s is no longer on the member list. Add them again to replace their lasting code."
    ),
    "electorate-over": lazy("Voting has ended, so the list of voters cannot change."),
    "electorate-refused": lazy(
        "The list of voters was not changed (%(reason)s). Open “Check and repair” in the settings."
    ),
    "electorate-deleted": lazy("The ballots and the list of voters of this election are deleted."),
    "no-electorate": lazy(
        "%(name)s has no list of voters of its own. The member list says who may vote, so change "
        "that instead."
    ),
    "admit-other-group": lazy(
        "%(name)s is in the group %(group)s, and this vote is for %(groups)s. Change their group "
        "first."
    ),
    "admit-rare-weight": lazy(
        "%(name)s has the weight %(weight)s, which nobody else in this secret ballot has. The "
        "result would show their vote, so they cannot be added with it."
    ),
    "admit-group-missing": lazy("Choose their group: %(groups)s."),
    "notice-invalid": lazy(
        "The notice must have 1 to %(most)s bytes, and it has %(size)s. Most letters take one byte."
    ),
    "notice-needs-electorate": lazy(
        "This secret ballot has no list of voters of its own, so it takes no notices. Write to "
        "the members instead."
    ),
    "check-unannounced": lazy(
        "The announcement of %(name)s was interrupted, and has left a list of voters on the "
        "servers."
    ),
    "check-other-electorate": lazy(
        "A list of voters waits for an announcement that this desk does not have. If that was "
        "given up, the person who runs the servers can remove it by its id, %(id)s."
    ),
    "check-spent-codes": lazy(
        "This desk still has the codes of elections whose ballots are deleted."
    ),
    "lost-electorates": lazy(
        "The codes of some elections or meetings could not be read. Those that members have still"
        " work. To send or replace one, restore a backup."
    ),
}
