"""The wording of errors about mail and letters."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # The organisation's settings, and mail
    "setting-not-a-line": lazy("Enter one line of text, with at most %(most)s characters."),
    "setting-count": lazy("Enter a whole number from 0 to %(most)s."),
    "setting-zone": lazy("There is no time zone called %(zone)s."),
    "setting-logo": lazy("Choose an SVG, PNG, WebP or JPEG file of at most %(most)s KiB."),
    "setting-colour": lazy("Choose a darker colour. White text must be easy to read on it."),
    "setting-no-site": lazy("Enter the address of the voting site in the settings first."),
    "mail-address-invalid": lazy(
        "%(address)s is not an e-mail address. Write it as ada@example.org."
    ),
    "mail-text-too-long": lazy("The text has more than %(most)s characters. Shorten it."),
    "mail-no-account": lazy("Set up your mail account first."),
    "mail-no-password": lazy("Enter the password of %(user)s in the mail settings."),
    "mail-waits-for-login": lazy(
        "This e-mail waits for a desk that can sign in as %(user)s. Enter the password in the "
        "mail settings, or ask your operator to set the token command at every desk."
    ),
    "mail-password-missing": lazy("Enter the password."),
    "mail-not-imap": lazy("Enter the incoming mail server."),
    "mail-operator-account": lazy(
        "Your operator has set up this account. Ask them to change its servers."
    ),
    "mail-token-failed": lazy("The command for the login token failed: %(reason)s"),
    "mail-unreachable": lazy(
        "%(server)s cannot be reached (%(reason)s). Check its address and port."
    ),
    "mail-no-tls": lazy("%(server)s offers no encryption, so nothing was sent. Try port 465."),
    "mail-login-refused": lazy(
        "The mail server refused the login. Check the user name and password: %(reply)s"
    ),
    "mail-token-refused": lazy(
        "The mail server refused the sign-in. Ask your administrator whether the account has a "
        "mailbox, and may send by SMTP: %(reply)s"
    ),
    "mail-busy": lazy("Other mail is being sent. Try again when that has ended."),
    "mail-not-open": lazy("Voting in %(name)s has not begun, so there is nobody to remind."),
    "mail-not-extended": lazy("The end of %(name)s has not moved. Give more time first."),
    "mail-over": lazy("Voting in %(name)s is over, so nobody is invited or reminded."),
    "mail-meeting": lazy("%(name)s is a meeting. Its only mail is the invitation."),
    "meeting-over": lazy("%(name)s has ended, so nobody is invited."),
    "mail-no-result": lazy("The result of %(name)s is not published."),
    "mail-not-a-recipient": lazy(
        "%(name)s has no e-mail address or no valid code, or may not vote in this election."
    ),
    "mail-reminder-time": lazy("Choose a time between now and the end of voting."),
    "mail-too-many-reminders": lazy("You can schedule at most %(most)s reminders."),
    "mail-bounces-unreadable": lazy("Returned mail cannot be read from %(mailbox)s: %(reason)s"),
    "mail-queue-unusable": lazy("The mail queue %(file)s cannot be used: %(reason)s"),
    "renewal-other-election": lazy(
        "New codes would break the links of the election %(name)s, which is under way."
    ),
    "renewal-frozen": lazy(
        "The member list is frozen for this secret ballot, so it is too late for new codes."
    ),
    "renewal-refused": lazy("The codes could not be replaced: %(reason)s"),
    "mail-server-invalid": lazy("Write the mail server as %(example)s, without user or password."),
    # Microsoft 365
    "microsoft-application-id": lazy(
        "Copy the “Application (client) ID” from the application's overview. It has 36 characters."
    ),
    "microsoft-tenant-id": lazy(
        "Copy the “Directory (tenant) ID” from the application's overview. It has 36 characters."
    ),
    "microsoft-no-tenant": lazy(
        "Microsoft does not know this tenant. Copy the “Directory (tenant) ID” again."
    ),
    "microsoft-no-application": lazy(
        "Microsoft finds no active application with this ID in this tenant. Copy both IDs again "
        "from the application's overview."
    ),
    "microsoft-not-public": lazy(
        "The application may not sign in with a code yet. Under its “Authentication”, turn on "
        "“Allow public client flows”."
    ),
    "microsoft-no-consent": lazy(
        "The application may not use the mailbox yet. Under its “API permissions”, your "
        "administrator must add those of step 3, and choose “Grant admin consent”."
    ),
    "microsoft-blocked": lazy(
        "Your organisation's security settings forbid this sign-in. Ask your administrator to "
        "allow “device code flow” for this account, or use another provider."
    ),
    "microsoft-wrong-user": lazy(
        "This account may not use the application. Sign in with an account of your organisation, "
        "or ask your administrator to assign it to the application."
    ),
    "microsoft-declined": lazy(
        "The sign-in was declined at Microsoft. Get a new code, and accept what Microsoft asks."
    ),
    "microsoft-code-expired": lazy("The code has expired. Get a new one, and enter it at once."),
    "microsoft-refused": lazy(
        "Microsoft has refused the sign-in. Try again, or give your administrator this error "
        "code: %(error)s"
    ),
    "microsoft-unreachable": lazy(
        "Microsoft cannot be reached at %(host)s (%(reason)s). Check the desk's internet "
        "connection, and try again."
    ),
    "microsoft-smtp-off": lazy(
        "Microsoft 365 lets no program send from this mailbox yet. In the Microsoft 365 admin "
        "center, your administrator opens the user, “Mail”, “Manage email apps”, and ticks "
        "“Authenticated SMTP”. Microsoft's reply: %(reply)s"
    ),
    "microsoft-send-as": lazy(
        "Your account may not send as %(sender)s. Enter its own address in the mail settings, or "
        "ask your administrator for the permission “Send as”. Microsoft's reply: %(reply)s"
    ),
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
    "code-list-busy": lazy("Somebody else is changing %(file)s. Try again in a moment."),
    "code-list-changed": lazy(
        "Line %(line)s of %(file)s was changed. Only this program may write to that file."
    ),
    "election-over": lazy("%(name)s is over, so no letters are needed."),
    "address-invalid": lazy("%(address)s is not a web address such as https://vote.example.org/"),
    "address-has-path": lazy(
        "%(address)s has a path. Give the voting site a host name of its own, such as "
        "https://vote.example.org."
    ),
    "letter-nobody": lazy("Nobody on this list gets a letter: %(file)s"),
    "letter-all-mailed": lazy("Everybody can be reached by e-mail, so nobody needs a letter."),
    "letter-voter-removed": lazy("no longer on the member list"),
    "letter-code-replaced": lazy("has a newer code, which is on another list"),
    "letter-voter-late": lazy("added too late to vote in this election"),
    "letter-voter-missing": lazy("not among this election's voters; you can add them"),
    "letter-voter-unlisted": lazy("on the member list, but not on this list"),
}
