"""The wording of errors about the officer's folder."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # The store
    "store-busy": lazy("Another command or desk is saving a change. Try again in a moment."),
    "store-full": lazy(
        "The disk is full. Free some space. Then check whether your change was made, "
        "and repeat it if not."
    ),
    "store-damaged": lazy("The file %(file)s is damaged. Open “Check and repair” in the settings."),
    "store-newer": lazy("A newer version of Quorate has written %(file)s. Upgrade this one."),
    "store-on-network": lazy(
        "%(folder)s is a network folder, where the desk cannot keep its data safely. Move the "
        "folder to this computer's own disk."
    ),
    "store-unusable": lazy(
        "The file %(file)s cannot be used (%(reason)s). Check its permissions and the free space."
    ),
    # A shared store
    "store-unavailable": lazy(
        "Too few of the servers answer. Try again in a moment. If it lasts, tell the person who "
        "runs them."
    ),
    "store-unsupported": lazy(
        "The servers run an older version. Ask the person who runs them to finish the upgrade."
    ),
    "store-outcome-unknown": lazy(
        "The servers did not confirm the change. When they answer again, check whether it was "
        "made, and repeat it if not."
    ),
    "store-conflict": lazy("Another desk changed the same thing just now. Try again."),
    "lease-lost": lazy(
        "This desk was out of reach for a while, and another has taken this work over. Check what "
        "was done, and try again."
    ),
    "store-diverged": lazy(
        "This desk and the servers have different data. Choose the copy to keep, under “Sharing” "
        "in the settings."
    ),
    "store-foreign": lazy(
        "The servers keep another office's data, so this desk cannot change anything. Ask one of "
        "its officers for the handover file."
    ),
    "store-refused": lazy(
        "The desk needs a valid registrar's certificate. Ask your operator for one."
    ),
    "store-quota": lazy(
        "The servers have no room for this change. Import a long list in parts, or delete old "
        "elections with their mail."
    ),
    "store-untrusted": lazy(
        "The servers' copy of this office is incomplete, or was tampered with. Tell the person who "
        "runs them, and use a desk that has the data."
    ),
    "store-record-size": lazy("This file is too large to be shared. Use a smaller one."),
    "share-exists": lazy(
        "The servers keep another office's data already. To work with it, ask one of its officers "
        "for the handover file."
    ),
    "share-none": lazy("The servers keep no shared office yet. Turn sharing on at its desk."),
    "recovery-key-missing": lazy(
        "This key of the backups does not open the office. Ask an officer for the handover file."
    ),
    "not-shared": lazy("This office is not shared. Turn sharing on in the settings first."),
    "join-not-empty": lazy("This folder has an office already. Choose an empty one."),
    "handover-invalid": lazy("This is not a handover file, or it is damaged. Ask for a new one."),
    "office-key-damaged": lazy(
        "The file %(file)s is damaged. Replace it with the handover file from another desk."
    ),
    "renewal-sealed": lazy(
        "The member list is frozen for the secret ballot %(name)s. Replace the codes when it "
        "has ended. If you suspect misuse, annul it."
    ),
    # Checking and repairing the store
    "check-damaged": lazy(
        "The file %(file)s is damaged. A repair keeps that file, and saves all that can be read."
    ),
    "check-other-list": lazy(
        "Nobody in %(file)s is a member here. The file may belong to another organisation."
    ),
    "check-stale": lazy("The desk's member list for %(file)s differs from the one on the servers."),
    "check-unfinished": lazy("Changes to members in %(file)s that were left unfinished: %(count)s"),
    "check-in-doubt": lazy(
        "Changes to members that the servers never confirmed: %(count)s. They are dropped with "
        "the next change to the member list."
    ),
    "check-kept": lazy(
        "The damaged file is kept as %(file)s. Any sending of e-mails is paused. The file has "
        "codes and names, so delete it once you have dealt with any losses."
    ),
    "lost-mails": lazy(
        "E-mails for %(name)s that had gone out, and now count as not sent: %(count)s. Sending "
        "again repeats them."
    ),
    "lost-mail": lazy(
        "Some or all records of sent e-mails could not be read. If you send an e-mail again, "
        "members may get it twice, and the daily limit may be exceeded."
    ),
    "lost-codes": lazy(
        "Some or all codes could not be read, and are taken from the file with the codes. That "
        "may lack the last changes. Check the members whom you changed last."
    ),
    "lost-imports": lazy(
        "What earlier imports noted may be missing. Check the next import's preview. Make new "
        "codes where an unfinished import has changed an address."
    ),
    "lost-accounts": lazy(
        "The officers' accounts could not be read. If this desk runs on a server, it must be "
        "restarted, and its officers must be invited again."
    ),
    "lost-other": lazy("Some or all of the saved data “%(name)s” could not be read."),
    # Files in the officer's folder
    "file-missing": lazy("There is no file %(file)s."),
    "file-exists": lazy("%(file)s already exists. Move or delete it."),
    "file-unreadable": lazy("%(file)s cannot be read: %(reason)s"),
    "file-too-large": lazy("%(file)s is too large. Is it the right file?"),
}
