"""The table of `quorate`'s commands.

The lists of commands in the help and in completion need only this table, so they import no command.

To add a command, write it in `commands/` and list it in `ROLES`. If it needs Linux, also list it in
`linux_only.py`.
"""

from typing import NamedTuple


class CommandEntry(NamedTuple):
    """The location of a command's code, and its line in the help."""

    module: str
    """A module of `commands/`."""
    attribute: str
    """The function, the `typer.Typer` group or the `GroupTable` in that module."""
    summary: str
    """The first paragraph of the command's own help. A test keeps the two equal."""


class Subcommand(NamedTuple):
    """The location of a subcommand's code, and its heading in the group's help."""

    module: str
    """A module of the group's package."""
    function: str
    panel: str | None = None


class GroupTable(NamedTuple):
    """A group of commands that are imported only when they are used."""

    help: str
    commands: dict[str, Subcommand]


ROLES = {
    "Commands for voters": {
        "vote": CommandEntry("vote", "vote", "Cast a ballot, or check one with --check."),
        "verify": CommandEntry("verify", "verify", "Check that your sealed ballot was counted."),
        "complain": CommandEntry(
            "verify", "complain", "Save evidence that your sealed ballot was dropped."
        ),
        "key": CommandEntry("key", "app", "Make, show or replace your voting key."),
    },
    "Commands for officers": {
        "start": CommandEntry(
            "start", "start", "Start here: run Quorate on this machine, and open your desk."
        ),
        "move": CommandEntry(
            "move",
            "move",
            "Move from this computer to a server, and print the link to your desk there.",
        ),
        "desk": CommandEntry("desk", "app", "Manage the roll and elections in your browser."),
        "organisation": CommandEntry(
            "organisation",
            "app",
            "Set your organisation's name, voting site and mail account once.",
        ),
        "practice": CommandEntry("practice", "app", "Try an election with sample members."),
        "election": CommandEntry(
            "election", "app", "Create and manage elections, and see their results."
        ),
        "meeting": CommandEntry("meeting", "app", "Hold a general meeting, with votes by phone."),
        "document": CommandEntry(
            "document", "app", "Attach PDF files to a meeting, an agenda item or an election."
        ),
        "paper": CommandEntry(
            "paper", "app", "Mark members for paper ballots, and count the papers."
        ),
        "roll": CommandEntry(
            "roll", "app", "Import and export the roll: the list of who may vote."
        ),
        "voter": CommandEntry(
            "voter", "app", "Add, remove and list single voters who have their own keys."
        ),
        "mail": CommandEntry("mail", "app", "E-mail invitations, reminders and results to voters."),
        "letters": CommandEntry(
            "letters", "letters", "Write voters' letters, ready to print or mail-merge."
        ),
        "code": CommandEntry(
            "voter", "code_app", "Replace the code of a voter who lost their letter."
        ),
        "ballots": CommandEntry(
            "ballots",
            "app",
            "Cast many ballots at once, such as those of a polling station.",
        ),
        "count": CommandEntry(
            "count", "count", "Count ballot files from another election. Needs no cluster."
        ),
        "log": CommandEntry(
            "audit_log", "log", "Show the audit log: what officers did, oldest first."
        ),
    },
    "Commands for trustees and auditors": {
        "trustee": CommandEntry(
            "trustee",
            "app",
            "Make your trustee key and open ballots. Only `next` needs a network.",
        ),
        "record": CommandEntry(
            "record", "app", "Download or witness the record of a sealed election."
        ),
        "audit": CommandEntry(
            "record",
            "audit_record",
            "Check the record of a sealed election. Needs no cluster.",
        ),
        "page": CommandEntry(
            "page", "app", "Check that a sealed election's voting page is genuine."
        ),
    },
    "Commands for operators": {
        "server": CommandEntry(
            "server", "app", "Install, upgrade and restore your rented servers."
        ),
        "init": CommandEntry(
            "cluster", "init", "Create a cluster's folder: keys, certificates and settings."
        ),
        "up": CommandEntry("cluster", "up", "Run a cluster's nodes on this machine until Ctrl-C."),
        "down": CommandEntry(
            "cluster", "down", "Stop a cluster's nodes and web servers on this machine."
        ),
        "status": CommandEntry(
            "status", "status", "Show each node's role and whether it is ready."
        ),
        "doctor": CommandEntry(
            "doctor", "doctor", "Find problems in a cluster or node, and suggest fixes."
        ),
        "node": CommandEntry(
            "node", "app", "Add, list or remove nodes, or run, restart and check one."
        ),
        "upgrade": CommandEntry("upgrade", "app", "Try a new version while you can still go back."),
        "certificate": CommandEntry(
            "certificate", "app", "List, renew, issue and revoke certificates."
        ),
        "secret": CommandEntry("secret", "app", "Rotate the secret that signs login tokens."),
        "clock": CommandEntry("clock", "app", "Set the cluster's clock back after a wrong time."),
        "backup": CommandEntry(
            "backup", "backup", "Back up a running cluster to an encrypted file."
        ),
        "backups": CommandEntry(
            "backups", "app", "Make, list and check scheduled, encrypted backups."
        ),
        "restore": CommandEntry("backup", "restore", "Create a new cluster from a backup."),
        "recover": CommandEntry(
            "recover",
            "recover",
            "Rebuild a cluster that has lost most of its disks for good.",
        ),
        "deploy": CommandEntry("deploy", "app", "Run single steps of the Ansible playbooks."),
        "compose": CommandEntry(
            "compose",
            "app",
            "Print a Docker Compose override for a larger new cluster.",
        ),
        "chaos": CommandEntry(
            "chaos", "app", "Test fault tolerance: kill, pause or cut off nodes."
        ),
        "demo": CommandEntry(
            "demo", "demo", "Run a demo election that survives a crash of the leader."
        ),
    },
    "Commands for everyone": {
        "help": CommandEntry(
            "help", "show_help", "Explain a command, as -h or --help after it does."
        ),
        "completion": CommandEntry(
            "help",
            "completion",
            "Print the script that lets Tab complete commands and options.",
        ),
    },
}
"""The commands by name, under the headings and in the order of `quorate help --all`."""

COMMANDS = {name: entry for entries in ROLES.values() for name, entry in entries.items()}
ROLE_BY_COMMAND = {name: role for role, entries in ROLES.items() for name in entries}

READING_COMMANDS = {
    "audit": (),
    "backup": (),
    "backups": ("run", "list", "check", "check-target"),
    "desk": ("status",),
    "doctor": (),
    "election": (
        "certificate",
        "codes",
        "drafts",
        "electorate",
        "freezes",
        "link",
        "list",
        "mine",
        "result",
        "show",
        "status",
        "voters",
        "watch",
    ),
    "log": (),
    "mail": ("schedule", "status"),
    "meeting": ("attendance", "audit", "link", "list", "minutes", "result", "show"),
    "organisation": ("show",),
    "paper": ("marks",),
    "record": ("fetch",),
    "roll": ("export", "list"),
    "status": (),
    "verify": (),
    "vote": (),
    "voter": ("list",),
}
"""The commands that mostly read an officers' store, each with those of its subcommands that do.

They, and every dry run, get a copy of a store of an older version. Any other command migrates it
before its first step, so that a refusal leaves nothing half done.
"""
CHANGING_OPTIONS = ("repair", "run")
"""The parameters with which one of those commands is no reader."""
