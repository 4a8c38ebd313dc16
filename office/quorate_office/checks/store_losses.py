"""Tells an officer which data the repair of a damaged store has lost, and what to do about it."""

from collections.abc import Iterator
from pathlib import Path

from quorate_common.messages import Message
from quorate_office.store import salvage

_MAIL = Message(
    "some or all records of sent mail could not be read; sending a mail again may reach members "
    "twice, and the daily limit may be exceeded",
    code="lost-mail",
)
_CODES = Message(
    "some or all codes could not be read, and are taken from the codes file; that may lack the "
    "last changes, so check the members whom you changed last",
    code="lost-codes",
)
_MEETINGS = Message(
    "some or all names of those who attended past meetings could not be read; the minutes may "
    "show today's names, or numbers",
    code="lost-meetings",
)
_MAILINGS = Message(
    "some records of meetings' mailings could not be read; the minutes may lack them, and members "
    "may not be told of a change; send the invitations of planned meetings again",
    code="lost-mailings",
)
_LOST = {
    **dict.fromkeys(("mail_batches", "mail_deliveries", "mail_handovers"), _MAIL),
    **dict.fromkeys(("mail_packs", "mail_addressees", "mail_packed_handovers"), _MAIL),
    **dict.fromkeys(("code_lists", "codes", "erased_numbers", "intents"), _CODES),
    **dict.fromkeys(("meetings", "meeting_names"), _MEETINGS),
    **dict.fromkeys(("meeting_mailings", "meeting_editions"), _MAILINGS),
    "meeting_notes": Message(
        "the officers' names or the chair's notes in some minutes may be missing; enter them again",
        code="lost-notes",
    ),
    **dict.fromkeys(
        ("mail_words", "mail_reminders"),
        Message(
            "your own texts for e-mails or scheduled reminders may be missing; enter them again",
            code="lost-words",
        ),
    ),
    **dict.fromkeys(
        ("import_settings", "seen_values", "corrections", "exposed_codes"),
        Message(
            "what earlier imports noted may be missing; check the next import's preview, and make "
            "new codes where an unfinished import has changed an address",
            code="lost-imports",
        ),
    ),
    "electorates": Message(
        "the codes of some elections or meetings could not be read; those that members have still "
        "work; to send or replace one, restore a backup",
        code="lost-electorates",
    ),
    **dict.fromkeys(
        ("disclosures", "code_counts", "renumberings"),
        Message(
            "the count of the codes that this desk showed or redirected could not be read; "
            "certificates may give no number",
            code="lost-code-counts",
        ),
    ),
    **dict.fromkeys(
        ("code_logs", "code_log_rows"),
        Message(
            "the count of invited members could not be read; certificates may give no number",
            code="lost-invitations",
        ),
    ),
    **dict.fromkeys(
        ("member_sets", "set_members", "set_addresses", "last_decision"),
        Message(
            "boards and committees may be missing or lack members; check them before the next vote",
            code="lost-sets",
        ),
    ),
    "left_out": Message(
        "the names of directors who were left out of decisions may be missing; roll calls show "
        "them as erased, and they get no result",
        code="lost-left-out",
    ),
    "mail_automatic": Message(
        "the results of open decisions may not be mailed by themselves; send them from their pages",
        code="lost-automatic-mail",
    ),
    "draft_voters": Message(
        "the named voters of drafts may be missing; check your drafts", code="lost-draft-voters"
    ),
    "mail_password": Message(
        "the mail password or Microsoft sign-in, and the settings for alerts, may be missing; "
        "enter them again",
        code="lost-password",
    ),
    "accounts": Message(
        "the officers' accounts could not be read; if this desk runs on a server, it must be "
        "restarted, and its officers must be invited again",
        code="lost-accounts",
    ),
    "attachments": Message(
        "candidates' photos or statements may be missing; check your drafts",
        code="lost-attachments",
    ),
    "trustee_links": Message(
        "the links of trustees may be missing; make new ones where a secret ballot is under way",
        code="lost-links",
    ),
    "tellers": Message(
        "the tellers of a meeting may be missing; check each meeting that has not ended",
        code="lost-tellers",
    ),
    "turnout": Message(
        "the charts of the turnout may have gaps; no ballot is affected", code="lost-turnout"
    ),
    "practice": Message(
        "a practice election that is under way may no longer be marked as one", code="lost-practice"
    ),
    "losses": Message("the report of an earlier repair may be missing", code="lost-report"),
}
"""The consequence of losing a table or a document of the store, by its name."""


def describe_losses(folder: Path) -> Iterator[str]:
    """Yield what each earlier repair of the store has lost, and where its damaged file is."""
    for index, (damaged_file, losses) in enumerate(salvage.losses(folder).items()):
        # The first repair cannot have lost the report of an earlier one.
        real_losses = [loss for loss in losses if index > 0 or loss.subject != "losses"]
        yield from dict.fromkeys(_describe_loss(loss) for loss in real_losses)
        text = (
            f"the damaged file is kept as {damaged_file}; any sending of e-mails is paused; the "
            "file has codes and names, so delete it once you have dealt with any losses"
        )
        yield Message(text, code="check-kept", file=damaged_file)


def _describe_loss(loss: salvage.Loss) -> str:
    if loss.election:
        text = (
            f"{loss.election}: e-mails ({loss.kind}) that had gone out, and now count as not sent: "
            f"{loss.mails}; sending again repeats them"
        )
        return Message(text, code="lost-mails", name=loss.election, count=loss.mails)
    text = f"some or all of the saved data {loss.subject!r} could not be read"
    return _LOST.get(loss.subject) or Message(text, code="lost-other", name=loss.subject)
