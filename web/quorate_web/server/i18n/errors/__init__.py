"""The pages' wording of errors and warnings from the lower layers, by their stable code.

A message has one text, where it is raised. `quorate_web.i18n.update` extracts it to EXTRACTED_FILE.
The modules here word only those whose text suits no page, as when it explains a flag or a file.
"""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate_common.messages import Message
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2 import Draft
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import (
    elections,
    mail,
    meetings,
    members,
    paper,
    sealed,
    shares,
    store,
)

EXTRACTED_FILE = Path(__file__).with_name("extracted.json")
DESK_TEXTS: Mapping[str, Text] = {
    **elections.TEXTS,
    **mail.TEXTS,
    **meetings.TEXTS,
    **members.TEXTS,
    **paper.TEXTS,
    **sealed.TEXTS,
    **shares.TEXTS,
    **store.TEXTS,
}
ERROR_TEXTS: Mapping[str, Text] = {
    **{code: Text(text) for code, text in json.loads(EXTRACTED_FILE.read_bytes()).items()},
    **DESK_TEXTS,
}


def error_text(message: str) -> Text:
    """Return the pages' wording of a message. One without a known code stays English."""
    if not isinstance(message, Message) or message.code not in ERROR_TEXTS:
        return Text(message, untranslated=True)
    params = {
        name: error_text(value) if isinstance(value, Message) else str(value)
        for name, value in message.params.items()
    }
    return Text(ERROR_TEXTS[message.code].text, dict(params))


def warning_texts(subject: Election | Draft, code: str = "") -> list[Text]:
    """Return a node's warnings, or those with one code. Older nodes send only English."""
    codes: Sequence[Election.WarningCode | Draft.WarningCode] = subject.warning_codes
    if len(codes) != len(subject.warnings):
        return [error_text(text) for text in subject.warnings if not code]
    return [
        error_text(Message(text, detail.code, **detail.params))
        for text, detail in zip(subject.warnings, codes, strict=True)
        if code in {"", detail.code}
    ]
