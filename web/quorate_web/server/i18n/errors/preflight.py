"""The wording of the findings of the check before opening."""

from quorate_web.server.i18n import lazy

TEXTS = {
    "check-site-ok": lazy("Your voting site answers at %(address)s, with a valid certificate."),
    "check-site-lan": lazy(
        "Your voting site answers at %(address)s. Only devices in the same network can open it, "
        "so members cannot vote from home."
    ),
    "check-site-missing": lazy("The voting site has no address yet. Invitations need one."),
    "check-site-loopback": lazy(
        "Invitations would lead to %(address)s, which works on this computer only. Change that "
        "before you go on: Quorate cannot move to a server while an election or meeting is "
        "unfinished."
    ),
    "check-site-plain": lazy(
        "%(address)s is not encrypted. Secret votes need an address that begins with https://."
    ),
    "check-site-down": lazy(
        "The server at %(address)s answers, but its voting site is not working (error %(status)s)."
    ),
    "check-site-misdirected": lazy(
        "The server at %(address)s answers, but was not set up for this address."
    ),
    "check-site-foreign": lazy(
        "%(address)s shows another website, or a voting site that has not been upgraded yet."
    ),
    "check-site-other-cluster": lazy(
        "%(address)s is the voting site of another installation. Your members cannot vote there."
    ),
    "check-mail-ok": lazy("%(host)s accepts your mail account. No e-mail was sent."),
    "check-sign-in-ok": lazy("%(name)s answers. Nobody was signed in."),
    "check-mail-missing": lazy(
        "No mail account is connected, so no e-mail can be sent. Printed letters work without one."
    ),
    "check-mail-closed": lazy("%(host)s takes no mail at the moment: %(reply)s"),
    "check-backup-ok": lazy("A recent backup is stored on another machine."),
    "check-backup-none": lazy(
        "There is no backup yet. If the disk fails, your members and all votes are lost."
    ),
    "check-backup-no-target": lazy(
        "Backups are not copied to another machine. If the disk fails, they are lost with it."
    ),
    "check-backup-not-arrived": lazy(
        "A place for backups is set up, but no backup has arrived there yet."
    ),
    "check-backup-failing": lazy("Copying backups to the other machine fails: %(reason)s"),
    "check-backup-stale": lazy("Backups have stopped arriving on the other machine."),
    # Connections
    "check-no-name": lazy(
        "The name %(host)s was not found. Check its spelling and your internet connection."
    ),
    "check-refused": lazy("%(host)s refused the connection. Nothing is running at that port."),
    "check-timeout": lazy(
        "The connection to %(host)s timed out. The server may be off, or behind a firewall."
    ),
    "check-broken": lazy("The connection to %(host)s failed: %(reason)s"),
    "check-no-tls": lazy(
        "No encrypted connection to %(host)s is possible. It may have no certificate yet, or the "
        "port is wrong."
    ),
    "check-expired": lazy("The certificate of %(host)s has expired."),
    "check-other-name": lazy("The certificate of %(host)s is for another name."),
    "check-untrusted": lazy("The certificate of %(host)s is not from a trusted issuer."),
    "check-no-cluster": lazy("Your own servers did not answer, so this could not be tested."),
    "check-skipped": lazy("Your operator has switched off the test of %(host)s."),
}
