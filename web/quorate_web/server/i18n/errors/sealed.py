"""The wording of errors about sealed elections."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # Sealed elections
    "not-sealed": lazy("%(name)s is not a secret ballot."),
    "secret-needs-https": lazy(
        "Secret votes need HTTPS, and this hall's voting site has none. No phone could cast this "
        "vote. Hold an ordinary vote, or start Quorate with a certificate of your own."
    ),
    "no-eligible-voters": lazy(
        "No member is in the groups that may vote. Import your member list first."
    ),
    "key-missing": lazy("The election's key is missing or damaged: %(file)s"),
    "key-unsaved": lazy("Save the backup first."),
    "key-not-held": lazy("The trustees open the ballots of this election."),
    "key-of-meeting": lazy("This is a meeting's vote. Count it on the meeting's page."),
    "key-maker-unknown": lazy(
        "This desk does not know who made this key, so nobody can save it here. Use the backup "
        "that you have, or ask the server's operator."
    ),
    "key-of-other": lazy("Only %(name)s, who made this key, can save a backup of it."),
    "key-older-than-passkeys": lazy(
        "Your passkeys were replaced after this key was made, so you cannot save it here. Use "
        "the backup that you have, or ask the server's operator."
    ),
    "key-log-unusable": lazy("The file %(file)s cannot be used. Move it away, and try again."),
    "key-refused": lazy("The key may not be used for this: %(reason)s"),
    "key-opened-other": lazy(
        "A copy of this key has begun to count other ballots, so these stay closed. If these are "
        "the right ones, annul the vote and hold it again."
    ),
    "key-is-copy": lazy("Confirm that no other copy of this key has counted other ballots."),
    "passphrase-wrong": lazy("That is not the passphrase of this key. Check all six words."),
    "backup-invalid": lazy(
        "This is not the backup of a key. Choose the file whose name ends in .secret, or type the "
        "four lines of the printed sheet."
    ),
    "sheet-typo": lazy("Line %(line)s has a typo. Compare it with the printed sheet."),
    "sheet-incomplete": lazy("Line %(line)s is missing. Type all four lines of the printed sheet."),
    "key-elsewhere": lazy("The key was made at another desk. Restore it here from its backup."),
    "backup-foreign": lazy("This is the backup of another key. Choose this election's."),
    "changed-after-freeze": lazy(
        "The draft was changed after the member list was frozen for it. Start again with a new key."
    ),
    "election-name-taken": lazy("There is an election of that name already."),
    "opening-too-early": lazy("Voters first have time to check their ballots, until %(when)s."),
    "many-unopened": lazy(
        "Many ballots could not be read. Continue the count below, or annul the election."
    ),
    "count-differs": lazy(
        "Nothing was published, because this desk and the servers count differently. Ask your "
        "operator whether both have the same version."
    ),
    "record-invalid": lazy("Nothing was published, because the check failed: %(reason)s"),
    "weights-unconfirmed": lazy(
        "Members have different weights. Edit the draft, and choose “By weight” or “One vote each”."
    ),
    "too-many-weights": lazy(
        "The members have %(count)s different weights, and at most %(most)s are allowed. Group"
        " voters into bands of equal weight."
    ),
    "too-few-voters": lazy(
        "Only %(count)s may vote, and the minimum is %(least)s. With so few voters the result can"
        " reveal how somebody voted. If they accept that, enter %(count)s under “Fewest voters "
        "who share a weight”."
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
    "audit-log-foreign": lazy(
        "The audit log has signatures from another installation. Secret ballots need a new "
        "installation."
    ),
    "meeting-ca-changed": lazy(
        "The servers were restored or have new certificates since the secret votes were set up. "
        "Vote openly, or create a new meeting for the remaining secret votes."
    ),
    "restored-on-hold": lazy(
        "This vote is on hold since the servers were restored. Resume it on the desk's first page."
    ),
    "restored-uncountable": lazy(
        "It was restored without the old servers' keys. Ask your operator to restore a scheduled "
        "backup, or annul it and hold it again."
    ),
    "restored-record-other": lazy(
        "%(file)s is a record of %(name)s. Choose only one for each election that is on hold."
    ),
    "not-restored": lazy("No restore has lost any ballots of %(name)s."),
    "repeat-not-due": lazy(
        "%(name)s is still open, or is a meeting's vote. It cannot be held again here."
    ),
    "repeat-file-taken": lazy("The file %(file)s is in the way. Discard that draft first."),
    "repeat-refused": lazy("The servers have refused the draft: %(reason)s"),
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
    "certificate-foreign": lazy(
        "Your certificate does not belong to the servers that this folder is for."
    ),
    "trustee-keys-conflict": lazy(
        "Two files have different keys for %(name)s. Ask the trustee which is right, and remove "
        "the other: %(file)s"
    ),
    "setup-file-unreadable": lazy("%(file)s cannot be read. Remove it to start again."),
    "setup-busy": lazy("Somebody else is working on this draft. Try again in a moment."),
    "setup-ended": lazy("The end has passed: nobody could vote."),
    "setup-frozen": lazy("The member list is already frozen for this election."),
    "setup-not-drafted": lazy("The trustees need a new draft. Open the election's page again."),
    "setup-not-frozen": lazy(
        "The member list is not frozen for this election. Open the election's page again."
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
    "no-runoff": lazy("No question of %(name)s needs a run-off."),
    "no-outcome": lazy("Nothing is counted yet."),
    "opening-invalid": lazy("This file does not hold one trustee's opened ballots."),
}
