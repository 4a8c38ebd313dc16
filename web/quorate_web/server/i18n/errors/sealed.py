"""The wording of errors about sealed elections.

The keys are the codes of messages. Pages show these texts in place of the messages' own, and fill
the placeholders with the messages' parameters.
"""

from quorate_web.server.i18n import lazy

TEXTS = {
    # Sealed elections
    "not-sealed": lazy("%(name)s is not a secret ballot."),
    "secret-needs-https": lazy(
        "Secret votes need HTTPS, and this hall's voting site has none. No phone could cast this "
        "vote. Hold an ordinary vote, or start Quorate with a certificate of your own."
    ),
    "no-eligible-voters": lazy(
        "Nobody on the member list is in this election's groups. Add members first."
    ),
    "key-not-held": lazy("The trustees open the ballots of this election."),
    "key-of-meeting": lazy("This is a meeting's vote. Count it on the meeting's page."),
    "key-refused": lazy("The key may not be used for this: %(reason)s"),
    "key-is-copy": lazy("Confirm that no other copy of this key has counted other ballots."),
    "passphrase-wrong": lazy("That is not the passphrase of this key. Check all six words."),
    "passphrase-lost": lazy(
        "The desk's data has lost the passphrase of this key, so no vote can be counted. Ask your "
        "operator for a newer backup, or annul the vote and hold it again."
    ),
    "key-typed": lazy(
        "This desk does not have the passphrase of this draft's key. Start again with a new key."
    ),
    "key-not-shared": lazy(
        "No key was made, because the servers hold the data of another desk. Ask your operator to "
        "let this desk join that one, or replace it."
    ),
    "key-not-in-service": lazy(
        "No key was made, because the servers were restored. First finish the steps on the desk's "
        "first page."
    ),
    "backup-invalid": lazy(
        "This is not the backup of a key. Choose the file whose name ends in .secret, or type the "
        "four lines of the printed sheet."
    ),
    "key-elsewhere": lazy("The key was made at another desk. Restore it here from its backup."),
    "changed-after-freeze": lazy(
        "The draft was changed after its voters were fixed. Start again with a new key."
    ),
    "election-name-taken": lazy("There is an election of that name already."),
    "opening-too-early": lazy("Voters first have time to check their ballots, until %(when)s."),
    "many-unopened": lazy(
        "Many ballots could not be read. Continue the count below, or annul the election."
    ),
    "record-invalid": lazy("Nothing was published, because the check failed: %(reason)s"),
    "weights-unconfirmed": lazy(
        "Members have different weights. Edit the draft, and choose “By weight” or “One vote each”."
    ),
    "too-few-voters": lazy(
        "Only %(count)s may vote, and the minimum is %(least)s. With so few voters the result can"
        " reveal how somebody voted. If they accept that, enter %(count)s under “Fewest "
        "members who may vote”, which “Show all options” reveals."
    ),
    "rare-weights": lazy(
        "Fewer than %(least)s voters have these weights: %(weights)s. A rare weight can identify "
        "a voter. Group voters into bands of equal weight, vote by heads (“One vote each”), or "
        "choose “Count every ballot”, which can reveal their votes."
    ),
    "ballot-too-long": lazy(
        "The ballot is too long. Ask fewer questions, or give them fewer choices."
    ),
    "former-ca-unknown": lazy(
        "Older signatures of %(officers)s cannot be checked here. Ask the operator to put "
        "former-cas.pem into the desk's cluster folder, and to start the desk again."
    ),
    "restored-on-hold": lazy(
        "This vote is on hold since the servers were restored. Resume it on the desk's first page."
    ),
    "restored-uncountable": lazy(
        "It was restored without the old servers' keys. Ask your operator to restore a scheduled "
        "backup, or annul it and hold it again."
    ),
    "repeat-file-taken": lazy("The file %(file)s is in the way. Discard that draft first."),
    "ca-changed": lazy(
        "The servers have new certificates, which this election does not know. Discard the draft,"
        " and start with a new one."
    ),
    "nodes-unreachable": lazy(
        "These servers do not answer: %(nodes)s. Ask the operator to start them, or to replace one "
        "that is lost, and try again."
    ),
    "lab-cannot-seal": lazy(
        "This is a practice installation without officers' certificates. It cannot hold secret "
        "ballots."
    ),
    "setup-file-unreadable": lazy("%(file)s cannot be read. Remove it to start again."),
    "setting-outdated": lazy(
        "The election's file has the setting “%(setting)s”, which no longer applies. Remove it "
        "from the file."
    ),
    "setup-ended": lazy("The end has passed: nobody could vote."),
    "setup-frozen": lazy("This election's voters are already fixed."),
    "setup-not-drafted": lazy("The trustees need a new draft. Open the election's page again."),
    "setup-not-frozen": lazy(
        "This election's voters are not fixed yet. Open the election's page again."
    ),
    "receipt-keys-unchecked": lazy("The servers' receipt keys could not be checked."),
    "receipt-keys-absent": lazy(
        "These servers do not answer, or have lost their receipt key: %(nodes)s. Ask your operator "
        "whether this election can be finished."
    ),
    "receipt-keys-unsaved": lazy(
        "These servers have no record of a backup of their receipt key. If too many of them lose "
        "their disks, this election cannot be finished. Ask your operator to export the keys of: "
        "%(nodes)s"
    ),
    "setup-unknown": lazy("There is no file %(file)s."),
    "no-outcome": lazy("Nothing is counted yet."),
}
