"""The wording of errors about mail, letters and their settings.

The keys are the codes of messages. Pages show these texts in place of the messages' own, and fill
the placeholders with the messages' parameters.
"""

from quorate_web.server.i18n import lazy

TEXTS = {
    # The organisation's settings, and mail
    "setting-colour": lazy("Choose a darker colour. White text must be easy to read on it."),
    "mail-not-imap": lazy("Enter the incoming mail server."),
    "mail-no-account": lazy("Set up your mail account first."),
    "mail-no-password": lazy("Enter the password of %(user)s in the mail settings."),
    "mail-no-tls": lazy("%(server)s offers no encryption, so nothing was sent. Try port 465."),
    "mail-reminder-time": lazy("Choose a time between now and the end of voting."),
    "mail-reminder-meeting": lazy("Choose a time between now and the start of the meeting."),
    "mail-not-changed": lazy("Nothing has changed since the members were last told."),
    "mail-meeting-not-ended": lazy("You can send the results once the meeting has ended."),
    "mail-not-cancelled": lazy("To cancel a meeting, first delete it in its settings."),
    "mail-not-for-meetings": lazy("A meeting has no such e-mail."),
    "mail-queue-unusable": lazy("The mail queue %(file)s cannot be used: %(reason)s"),
    "renewal-frozen": lazy(
        "The member list is frozen for this secret ballot, so it is too late for new codes."
    ),
    "renewal-refused": lazy("The codes could not be replaced: %(reason)s"),
    # Microsoft 365
    "microsoft-signed-out": lazy(
        "%(user)s is signed out of Microsoft 365. No e-mail goes out until you sign in again."
    ),
    "microsoft-lapsed": lazy(
        "Microsoft has ended the sign-in of %(user)s (%(error)s). No e-mail goes out until you "
        "sign in again."
    ),
    # Letters
    "code-list-invalid": lazy(
        "%(file)s is not a list of codes from this program. Move it to another folder."
    ),
    "code-list-changed": lazy(
        "Line %(line)s of %(file)s was changed. Only this program may write to that file."
    ),
    "address-invalid": lazy("%(address)s is not a web address such as https://vote.example.org/"),
    "letter-nobody": lazy("Nobody on this list gets a letter: %(file)s"),
    "letter-all-mailed": lazy("Everybody can be reached by e-mail, so nobody needs a letter."),
    "letter-voter-removed": lazy("no longer on the member list"),
    "letter-code-replaced": lazy("has a newer code, which is on another list"),
    "letter-voter-late": lazy("added too late to vote in this election"),
    "letter-voter-missing": lazy("not among this election's voters; you can add them"),
    "letter-voter-unlisted": lazy("on the member list, but not on this list"),
    # Settings
    "heartbeat-invalid": lazy(
        "Enter the whole address that the service gave you. It begins with https:// and has no "
        "user name or password."
    ),
}
